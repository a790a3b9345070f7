"""Oversized requests are rejected, and slow readers use little of the agent's memory."""

import json
import re
import socket

import pytest

from tests.harness import routes
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import with_tolerance

TOO_MUCH = {
    "at most 1024": [json.dumps({f"k{n}": 1 for n in range(30_000)}), json.dumps([{}] * 90_000)],
    "at most 32 levels": ["[" * 400_000],
    r"larger than \d+ bytes": [" " * 6_400_000],
}


@pytest.mark.unsanitized("limits and measures memory")
class ResourceLimitsTest(RackTest):
    @with_tolerance()
    def test_each_route_rejects_an_oversized_request_and_names_the_limit(self):
        first, second = self.rack.add(), self.rack.add()
        first.before = ["prlimit", "--data=200000000", "--cpu=20"]
        for host in self.rack.hosts:
            host.start()
        meet(self.rack.hosts)
        for route in routes.all_routes(first):
            method, path = route.replace("{name}", "web:80").split()
            status, _, text = routes.ask(first, method, f"{path}?{'a' * 9000}")
            assert (status, "at most 8192" in text) == (413, True), (route, text)
            if route in routes.ENDING or method not in ("PUT", "POST"):
                continue
            # Some routes read no body.
            reads_json = "not JSON" in routes.ask(first, method, path, "?")[2]
            for limit, bodies in TOO_MUCH.items():
                if route == "POST /v1/user-events/batch":
                    limit = limit.replace("1024", "12000")
                for body in bodies if reads_json or "bytes" in limit else []:
                    status, _, text = routes.ask(first, method, path, body)
                    assert status in (400, 413) and re.search(limit, text), (route, limit, text)
        assert "member.failed" not in second.log()

    def test_slow_readers_of_a_large_response_do_not_each_get_a_copy_in_memory(self):
        host = self.rack.add("--event-history-bytes=1GiB")
        host.start()
        for key in range(200):
            value = {"name": "v", "key": f"k{key}", "retain": True,
                     "payload": f"{key}." * (200_000 if key < 4 else 5000)}
            assert "id" in host.get("/v1/user-events", "POST", json.dumps(value))

        def resident():
            return int(re.search(r"VmRSS:\s+(\d+)",
                                 read(f"/proc/{host.agent.pid}/status"))[1]) * 1024

        size, before = len(routes.ask(host, "GET", "/v1/retained")[2]), resident()
        readers = [socket.socket(socket.AF_UNIX) for _ in range(30)]
        for reader in readers:
            reader.settimeout(DEADLINE)
            reader.connect(host.socket)
            reader.sendall(b"GET /v1/retained HTTP/1.1\r\nHost: muster\r\n\r\n")
            assert reader.recv(12).endswith(b"200")
        grown = resident() - before
        for reader in readers:
            reader.close()
        assert size > 4_000_000 and grown < 3 * size, (size, grown)
