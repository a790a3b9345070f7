# The application for puma.
require 'net/http'

run(lambda do |request|
  Net::HTTP.get('127.0.0.1', '/', 9000) if request['PATH_INFO'] == '/hold'
  [200, {}, []]
end)
