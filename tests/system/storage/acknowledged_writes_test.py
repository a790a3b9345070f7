"""Each change that the agent acknowledges is on disk, or the agent warns that it is not."""

import json
import os
import re

from tests.harness import routes
from tests.harness import timing
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import save
from tests.harness.rack import sh
from tests.harness.rack import until

# Each route that can change something: a request, and how its effect shows.
CHANGES = {
    "PUT /v1/self/tags": ("/v1/self/tags", {"tags": {"role": "kept"}}, "/v1/members", '"kept"'),
    "PUT /v1/services/{name}": ("/v1/services/new:80", {}, "/v1/services", '"new"'),
    "PUT /v1/services/{name}/maintenance": (
        "/v1/services/new:80/maintenance", {}, "/v1/services", '"draining"'),
    "DELETE /v1/services/{name}/maintenance": (
        "/v1/services/new:80/maintenance", "", "/v1/services", "!draining"),
    "PUT /v1/maintenance": ("/v1/maintenance", {}, "/v1/services", '"draining"'),
    "DELETE /v1/maintenance": ("/v1/maintenance", "", "/v1/services", "!draining"),
    "DELETE /v1/services/{name}": ("/v1/services/old:80", "", "/v1/services?status=up", "!old"),
    "POST /v1/user-events": ("/v1/user-events", {"name": "v", "key": "k", "payload": "kept",
                                                 "retain": True}, "/v1/retained", '"kept"'),
    "POST /v1/user-events/batch": ("/v1/user-events/batch", {"events": [
        {"name": "v", "key": "b", "payload": "batched", "retain": True}]},
        "/v1/retained", '"batched"'),
    "GET /v1/events": ("/v1/events?cursor=new", "", "/v1/cursors", '"new"'),
    "PUT /v1/cursors/{name}": ("/v1/cursors/moved", {"after": "1-1"}, "/v1/cursors", '"1-1"'),
    "DELETE /v1/cursors/{name}": ("/v1/cursors/old", "", "/v1/cursors", "!old"),
}
# These store nothing in the data folder, or have tests of their own.
OTHERS = """DELETE /v1/members/{name}, POST /v1/members/{name}/ping, PUT /v1/self/away,
    POST /v1/join, POST /v1/leave, POST /v1/reload, POST /v1/restart, POST /v1/reachability,
    POST /v1/doctor, DELETE /v1/presence/{name}, POST /v1/keys, POST /v1/queries,
    POST /v1/queries/{name}/answer, POST /v1/services/{name}/retire,
    PUT /v1/services/{name}/check"""


def prepare(host):
    host.start()
    host.get("/v1/services/old:80", "PUT", "{}")
    for name in ("old", "moved"):
        routes.open_stream(host, f"/v1/events?cursor={name}&from_start=1")


def request_of(route):
    target, body, _, _ = CHANGES[route]
    return route.split()[0], target, json.dumps(body) if body != "" else ""


class AcknowledgedWritesTest(RackTest):
    @timing.test(limit=0.1)  # the agent waits only 200 ms for the write of an event
    def test_each_acknowledged_change_survives_sigkill(self):
        host = self.rack.add()
        prepare(host)
        writes = {each for each in routes.all_routes(host) if not each.startswith("GET")}
        assert writes - set(CHANGES) == set(re.split(r",\s+", OTHERS))
        for route, (_, _, where, shown) in CHANGES.items():
            method, target, body = request_of(route)
            status, headers = routes.open_stream(host, target, body, method)
            assert status == 200 and "only in memory" not in headers, (route, headers)
            host.kill()
            host.start()
            text = routes.ask(host, "GET", where)[2]
            is_kept = f'"{shown[1:]}"' not in text if shown[0] == "!" else shown in text
            with timing.never_retried():
                assert is_kept, (route, text)

    def test_on_a_full_disk_each_change_warns_that_it_is_only_in_memory(self):
        host = self.rack.add()
        sh(f"mkdir -m 700 {host.data}; mount -t tmpfs -o size=2m,mode=700 disk {host.data}")
        prepare(host)
        # Its log has grown enough for some more changes.
        host.stop()
        host.start()
        sh(f"cat /dev/zero > {host.data}/filler 2>/dev/null || true")
        for route in CHANGES:
            status, header, text = routes.ask(host, *request_of(route))
            assert (status, "only in memory" in header) == (200, True), (route, header, text)
        host.says("tags set a=b", 0, "only in memory", "No space left")
        os.remove(f"{host.data}/filler")
        until(lambda: host.muster("tags rm a"), "0 role=kept")

    def test_each_file_that_was_emptied_is_reported(self):
        host = self.rack.start(2)[0]
        host.get("/v1/services/web:80", "PUT", "{}")
        host.get("/v1/user-events", "POST", '{"name": "deploy"}')
        save(self.rack.hosts)
        host.stop()
        # A spare copy, which the agent writes again, and files that are empty in a healthy
        # folder, too.
        silent = ("identity.bak", "identity.reserve", "lock", "presence.db.lock", "servers.jsonl")
        files = [each for each in sorted(os.listdir(host.data))
                 if os.path.isfile(f"{host.data}/{each}") and not each.endswith(("-wal", "-shm"))]
        assert {"events.db", "history.jsonl", "members.jsonl", "services.json"} <= set(files), files
        for name in set(files) - set(silent):
            logged = len(host.log())
            os.truncate(f"{host.data}/{name}", 0)
            host.start()
            until(lambda: (name, any(name in line and "level=warning" in line
                                     for line in host.log()[logged:].splitlines())),
                  (name, True))
            meet(self.rack.hosts)
            host.stop()
