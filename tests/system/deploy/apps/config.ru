# The application for puma.
require 'net/http'

run(lambda do |request|
  [200, {}, request['PATH_INFO'] == '/hold' ? [Net::HTTP.get('127.0.0.1', '/', 9000)] : []]
end)
