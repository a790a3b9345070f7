"""`GET /v1/services?usable=1` lists the instances that clients should send requests to."""

import concurrent.futures

from tests.harness.rack import RackTest
from tests.harness.rack import until

USABLE = "/v1/services?usable=1"


def ports(answer):
    return sorted(int(each["address"].rpartition(":")[2]) for each in answer["services"])


class UsableInstancesTest(RackTest):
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

    def test_a_long_poll_returns_after_synchronization_and_after_a_zone_change(self):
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
