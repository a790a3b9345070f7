"""The parts of the API that clients rely on: `usable=1`, and idle connections."""

import concurrent.futures
import contextlib
import time

from tests.harness import agents
from tests.harness.rack import RackTest
from tests.harness.rack import until

USABLE = "/v1/services?usable=1"


def ports(answer):
    return sorted(int(each["address"].rpartition(":")[2]) for each in answer["services"])


class UsableTest(RackTest):
    def test_draining_instances_are_usable_only_if_their_service_has_no_other(self):
        first, second = self.rack.start(2)
        first.ask("PUT", "/v1/services/web:1", {"status": "draining", "tags": {"v": "1"}})
        first.ask("PUT", "/v1/services/db:3", {})
        for status, expected in ("up", [2, 3]), ("draining", [1, 2, 3]), ("down", [1, 3]):
            second.ask("PUT", "/v1/services/web:2", {"status": status})
            until(lambda: ports(first.get(USABLE)), expected)
            self.assertEqual(ports(first.get(f"{USABLE}&name=Web&tag=v=1")), [1])
        self.assertEqual(set(first.get(f"{USABLE}&name=none")),
                         {"version", "services", "local_zone"})
        first.ask("GET", f"{USABLE}&status=up", expected=[400])
        first.ask("GET", "/v1/services?usable=maybe", expected=[400])

    def test_a_blocking_read_of_usable_instances_follows_synchronization_and_zone(self):
        seed, host = self.rack.add(), self.rack.add()
        host.start()
        answer = host.get(USABLE)
        self.assertTrue(answer["keep_last"])

        def follow(field):
            nonlocal answer
            answer = host.ask("GET", f"{USABLE}&wait=5m&index={answer['version']}")
            return answer.get(field)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            synchronized = pool.submit(until, lambda: follow("keep_last"), None)
            seed.start()
            synchronized.result()
        host.succeeds("tags set zone=a")
        until(lambda: follow("local_zone"), "a")

    def test_an_idle_connection_stays_usable(self):
        host, = self.rack.start(1)
        connections = {path: self.enterContext(contextlib.closing(agents.Connection(host.socket)))
                       for path in ("/v1/members", "/v1/members?index=1&wait=1ms")}
        for pause in 0, 6:
            time.sleep(pause)
            for path, connection in connections.items():
                connection.request("GET", path)
                response = connection.getresponse()
                response.read()
                self.assertEqual((response.status, response.headers["Keep-Alive"]),
                                 (200, "timeout=75"))
