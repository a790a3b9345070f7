-- Keeps entities in memory until an event says that they have changed.

local cjson = require("cjson")

local entities = ngx.shared.entities -- by path
local state = ngx.shared.state

local EVENT = "entity.changed" -- its payload is the path
local SILENCE_MS = 25000 -- the agent sends a heartbeat every 10 s
local PAUSE_S = 0.5
local GROUPS = 4096

local M = {}

-- Counts the changes of a group of paths. One counter for each path would need more memory than
-- there is.
local function counter(path)
  return "changes " .. ngx.crc32_short(path) % GROUPS
end

local function changes(path)
  return (state:get("changes") or 0) + (state:get(counter(path)) or 0)
end

local function drop(path)
  state:incr(counter(path), 1, 0)
  entities:delete(path)
end

local function drop_all()
  state:incr("changes", 1, 0)
  entities:flush_all()
end

-- Answers from memory, or asks the origin through the location `origin`.
function M.serve(origin)
  local path = ngx.var.request_uri
  local is_connected = state:get("is_connected")
  local body = is_connected and entities:get(path)
  if body then
    ngx.header["X-Cache"] = "HIT"
    ngx.print(body)
    return
  end

  local before = changes(path)
  local answer = ngx.location.capture(origin .. path)
  if is_connected and answer.status == ngx.HTTP_OK then
    entities:set(path, answer.body)
    -- The entity changed while the answer was on its way, so the answer can be old.
    if changes(path) ~= before then entities:delete(path) end
  end
  ngx.status = answer.status
  ngx.header["X-Cache"] = "MISS"
  ngx.print(answer.body)
end

local last_warning -- An agent that is not ready repeats it at each attempt.

local function warn(warning)
  if not warning or warning == last_warning then return end
  last_warning = warning
  ngx.log(ngx.WARN, "muster: ", warning)
end

-- Sends a request to the agent, and returns the connection behind the header of the answer.
local function get(agent, target)
  local connection = ngx.socket.tcp()
  connection:settimeouts(1000, 1000, SILENCE_MS)
  assert(connection:connect(agent))
  assert(connection:send("GET " .. target .. " HTTP/1.0\r\nAccept: application/jsonl\r\n\r\n"))
  local status = assert(connection:receive("*l"))
  repeat
    local line = assert(connection:receive("*l"))
    warn(line:match("^Muster%-Warning: (.*)"))
  until line == ""
  assert(status:find(" 200 ", 1, true), status)
  return connection
end

local function read_events(agent)
  local ready = get(agent, "/v1/health/ready") -- whether it has joined the cluster
  for _, warning in ipairs(cjson.decode(assert(ready:receive("*a"))).warnings or {}) do
    warn(warning)
  end
  ready:close()
  local connection = get(agent, "/v1/events?type=user&name=" .. EVENT)
  while not ngx.worker.exiting() do
    local event = cjson.decode(assert(connection:receive("*l")))
    warn(event.warning)
    if event.type == "user" then
      drop(event.payload)
    else
      -- `hello` begins a connection. Nobody knows what changed before it. `gap` says that events
      -- are lost.
      drop_all()
      state:set("is_connected", true)
      last_warning = nil
      ngx.log(ngx.NOTICE, "muster: memory is used from now on, after the event ", event.type)
    end
  end
end

-- Reads events until the connection breaks, and then begins again.
local function follow(is_exiting, agent, last_problem)
  if is_exiting then return end
  state:set("is_connected", false)
  local _, problem = pcall(read_events, agent)
  -- After a reload of nginx, another worker reads the events.
  if ngx.worker.exiting() then return end
  state:set("is_connected", false)
  if problem ~= last_problem then
    ngx.log(ngx.WARN, "muster: no events, so memory is not used: ", problem)
  end
  assert(ngx.timer.at(PAUSE_S, follow, agent, problem))
end

-- Call it in each worker. One of them reads the events for all.
function M.follow(agent)
  if ngx.worker.id() == 0 then assert(ngx.timer.at(0, follow, agent)) end
end

return M
