"""An agent does not trust an index or an id from before its data folder was replaced."""

import contextlib
import json

from tests.harness import agents
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest

LISTS = ("/v1/members", "/v1/members/n1", "/v1/status", "/v1/services")


def first_lines(host, path, count, headers=None):
    """The status of a stream, and its first lines."""
    with contextlib.closing(agents.Connection(host.socket)) as connection:
        connection.request("GET", path, headers={"Accept": "application/jsonl", **(headers or {})})
        response = connection.getresponse()
        count = count if response.status == 200 else 0
        return response.status, [json.loads(response.readline()) for _ in range(count)]


class PositionsTest(RackTest):
    def test_a_long_poll_with_an_index_of_another_run_returns_immediately(self):
        [host] = self.rack.start(1)
        for restart in host.reinstall, host.start, host.reinstall:
            indexes = {path: host.request("GET", path).headers["Muster-Version"] for path in LISTS}
            host.stop()
            restart()
            for path, index in indexes.items():
                # A request that waits would outlast the deadline of its connection.
                answer = host.request("GET", f"{path}?wait={3 * DEADLINE}s&index={index}")
                self.assertEqual(answer.status, 200)
                self.assertNotEqual(answer.headers["Muster-Version"], index)

    def test_an_event_id_outlasts_a_restart_but_not_the_data_folder(self):
        [host] = self.rack.start(1)
        host.succeeds("send first")
        _, [_, first] = first_lines(host, "/v1/events?type=user&from_start=1", 2)
        after_first = {"Last-Event-ID": first["id"]}
        host.succeeds("restart")
        host.succeeds("send second")
        _, [_, second] = first_lines(host, "/v1/events?type=user", 2, after_first)
        self.assertEqual(second["name"], "second")

        host.stop()
        host.reinstall()
        host.ask("POST", "/v1/user-events/batch", {"events": [{"name": "new"}] * 50})
        self.assertEqual(first_lines(host, "/v1/events", 1, after_first)[0], 404)
        first_lines(host, "/v1/events?cursor=job&from_start=1", 1)
        host.ask("PUT", "/v1/cursors/job", {"after": first["id"]}, expected=(404,))

    def test_the_id_of_a_replaced_member_is_known_after_a_later_one_has_left(self):
        first, host = self.rack.start(2)
        old = host.get("/v1/status")["id"]
        host.stop()
        host.reinstall()
        first.says("wait --for alive=n2", 0)
        host.stop()
        agents.wait_for(lambda: old in first.request("GET", "/v1/members").text)
        for line in f"wait --for left={old}", f"member {old}", f"force-leave {old} --prune":
            first.succeeds(line)
        self.assertEqual(first.run(f"wait --for left={'0' * 31}1")[0], 3)
