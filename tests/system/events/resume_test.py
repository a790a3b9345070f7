"""Readers resume an event stream from an event ID or a cursor."""

import contextlib
import json

from tests.harness import agents
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until


def first_lines(host, path, count, headers=None):
    """Returns the HTTP status of a stream, and its first lines."""
    with contextlib.closing(agents.Connection(host.socket)) as connection:
        connection.request("GET", path, headers={"Accept": "application/jsonl", **(headers or {})})
        response = connection.getresponse()
        count = count if response.status == 200 else 0
        return response.status, [json.loads(response.readline()) for _ in range(count)]


class ResumeTest(RackTest):
    def test_an_event_id_is_valid_after_a_restart_but_not_with_a_new_data_directory(self):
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

    def test_a_cursor_reader_gets_each_event_once_although_the_agent_is_killed(self):
        sender, host = self.rack.start(2)
        got = f"{self.rack.folder}/got"
        # The second event kills the agent, so that the reader cannot confirm it.
        script = f"cat >>{got}; test $(grep -c payload {got}) != 2 || kill -9 {host.agent.pid}"
        reader = host.spawn(*host.command(f"events --type=user --cursor=c --exec='{script}'"))
        everything = host.spawn(*host.command("events --cursor=all -o name"))
        host.says("cursors list", 0, "2 cursors")
        for number in "123":
            sender.says(f"send a {number}", 0)
        host.agent.wait(DEADLINE)
        until(lambda: host.log().count("lost the connection to the agent"), 2)
        sender.says("send a 4", 0)
        host.start()
        until(lambda: [json.loads(line)["payload"] for line in read(got).splitlines()],
              list("1234"))
        host.says("leave", 0)
        assert (reader.wait(DEADLINE), everything.wait(DEADLINE)) == (5, 5)
        assert host.log().count("lost the connection to the agent") == 2
