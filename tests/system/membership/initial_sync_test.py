"""An agent that has not synchronized with its cluster yet warns that its lists may be incomplete.

tests/unit/member/standing_test.cc covers the rules in detail.
"""

import concurrent.futures
import os
import signal
import time

from tests.harness import timing
from tests.harness.rack import RackTest
from tests.harness.rack import stays
from tests.harness.rack import until


def value(host):
    return [each["payload"] for each in host.get("/v1/retained")["events"]]


class InitialSyncTest(RackTest):
    def test_the_first_lists_after_a_start_are_complete_or_have_a_warning(self):
        first, second = self.rack.start(2)
        first.ask("PUT", "/v1/services/web:80", {})
        first.succeeds("send config 1 --key a --retain")
        for start in (second.start, second.reinstall) * 2:
            second.kill()
            start()
            for route, field in (("services", "services"), ("retained", "events")):
                answer = second.get(f"/v1/{route}")
                assert len(answer[field]) == 1 or "warning" in answer, answer

    def test_200_requests_that_wait_for_the_join_all_get_a_response_with_a_warning(self):
        first = self.rack.start(1)[0]
        first.agent.send_signal(signal.SIGSTOP)
        second = self.rack.add()
        second.start()
        with concurrent.futures.ThreadPoolExecutor(200) as pool:
            for answer in pool.map(second.get, ["/v1/services"] * 200):
                assert "has not joined" in answer.get("warning", ""), answer
        for command in ("members", "services", "retained", "owner job"):
            assert "warning: this agent has not joined" in second.muster(command), command

    @timing.test(limit=2)
    def test_two_new_hosts_do_not_complete_their_sync_from_each_other_without_the_values(self):
        first, = self.rack.start(1)
        first.succeeds("send config value --key db --retain")
        first.succeeds("send note")  # a lone agent pushes its last event to its first peer
        time.sleep(10)  # a member counts as settled after this time
        # Only the join gets through.
        first.drop("meta l4proto udp",
                   "tcp dport 7946 tcp flags syn limit rate over 1/hour burst 1 packets")
        second, third = self.rack.add(), self.rack.add()
        third.flags = [f"--join={second.ip}"]
        second.start()
        until(lambda: second.get("/v1/status")["members"]["alive"], 2)
        third.start()
        stays(lambda: second.get("/v1/status")["state"] == "syncing" or value(second) != [])
        first.drop()
        for host in second, third:
            until(lambda: value(host), ["value"])

    def test_the_newest_retained_value_wins_when_standalone_hosts_join(self):
        first, older, newer = (self.rack.add() for _ in range(3))
        for host in (older, first, first, first, newer):
            host.flags = []
            if not os.path.exists(host.data):
                host.start()
            host.succeeds(f"send config {host.name} --key a --retain")
        older.succeeds(f"join {first.ip}")
        until(lambda: value(older), [first.name])
        newer.succeeds(f"join {first.ip}")
        for host in self.rack.hosts:
            until(lambda: value(host), [newer.name])

    @timing.test(limit=0.15)
    def test_a_request_that_waits_for_the_join_returns_within_the_command_timeout(self):
        for line in "members", "services", "retained", "member n1", "wait --for count>=1":
            host = self.rack.add()
            host.flags = ["--join=10.22.0.99"]
            host.start()
            said = host.muster(f"{line.replace('n1', host.name)} --timeout 1s")
            self.assertRegex(said, "^0 .*warning: ", line)
            host.kill()
