"""What happens to the queued events of a handler that is edited or removed."""

import contextlib
import json
import re
from pathlib import Path

from tests.harness.agents import Connection
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import stays
from tests.harness.rack import until

NUMBERS = ["1", "2", "3", "4", "5"]


class HandlerBacklogTest(RackTest):
    def setUp(self):
        super().setUp()
        self.config = f"{self.rack.folder}/muster.toml"
        self.host = self.rack.add(f"--config={self.config}")
        self.gate = Path(f"{self.rack.folder}/gate")
        self.script = write(f"{self.rack.folder}/handler", f"""#!/bin/sh
            cat >>{self.rack.folder}/got-$1
            until [ -e {self.gate} ]; do sleep 0.1; done""", 0o755)

    def handler(self, name, program=None, match='type = "user", name = "job"'):
        return (f'[[handler]]\nmatch = {{ {match} }}\ntimeout = "{DEADLINE}s"\n'
                f'run = ["{program or self.script}", "{name}"]\n')

    def got(self, name):
        lines = read(f"{self.rack.folder}/got-{name}").split("\n")[:-1]
        return [json.loads(line)["payload"] for line in lines]

    def lost(self):
        metrics = self.host.request("GET", "/metrics").text
        return int(re.search(r"\nmuster_handler_events_lost_total (\d+)", metrics)[1])

    def are_cursors_saved(self):
        """A stream with a cursor begins when all cursors are on disk, or else it has a warning."""
        with contextlib.closing(Connection(self.host.socket)) as connection:
            connection.request("GET", "/v1/events?cursor=probe")
            return "Muster-Warning" not in connection.getresponse().headers

    def start_with_backlog(self, *handlers):
        write(self.config, "".join(handlers))
        self.host.start()
        for number in NUMBERS:
            self.host.succeeds("send job", number)
            self.host.succeeds("send other")

    def test_a_new_argument_keeps_the_backlog_and_its_order(self):
        self.start_with_backlog(self.handler("old"))
        until(lambda: self.got("old"), ["1"])
        write(self.config, self.handler("new"))
        self.assertRegex(self.host.muster("reload"), "^0 .*note: the handler .* takes over")
        stays(lambda: self.got("new"), [], 0.5)
        self.gate.touch()
        until(lambda: self.got("new"), NUMBERS[1:])
        self.assertEqual((self.got("old"), self.lost()), (["1"], 0))
        self.assertEqual(len(self.host.ask("GET", "/v1/cursors")["cursors"]), 1)

    def test_a_corrected_path_gets_the_backlog_after_each_kind_of_restart(self):
        self.gate.touch()
        self.start_with_backlog(self.handler("0", "/missing"))
        for name, end in enumerate((self.host.stop, self.host.kill), 1):
            end()
            write(self.config, self.handler(name, "/missing"))
            self.host.start()
            until(self.are_cursors_saved)
        write(self.config, self.handler("last"))
        self.host.succeeds("restart")
        until(lambda: self.got("last"), NUMBERS)
        self.assertEqual((self.host.log().count("handler.changed"), self.lost()), (3, 0))

    def test_a_removed_handler_loses_its_backlog_with_a_warning_until_it_is_restored(self):
        self.start_with_backlog(self.handler("old"))
        until(lambda: self.got("old"), ["1"])
        write(self.config, self.handler("new", match='type = "user"'))
        self.assertRegex(self.host.muster("reload"), r"^0 .*warning: .* are lost \(4\)")
        self.assertEqual(self.lost(), 4)
        self.gate.touch()
        self.host.succeeds("restart")
        write(self.config, self.handler("old"))
        self.host.succeeds("reload")
        until(lambda: self.got("old"), NUMBERS)
        self.assertEqual((self.got("new"), self.host.log().count("handler.lost")), ([], 1))

    def test_a_restored_handler_gets_its_own_backlog_and_that_of_the_one_it_replaces(self):
        self.gate.touch()
        self.start_with_backlog(self.handler("a"))
        until(lambda: self.got("a"), NUMBERS)
        for text, number in ("", "6"), (self.handler("b", "/missing"), "7"):
            write(self.config, text)
            self.host.succeeds("reload")
            self.host.succeeds("send job", number)
        write(self.config, self.handler("a"))
        self.assertNotIn("lost", self.host.muster("reload"))
        until(lambda: self.got("a"), [*NUMBERS, "6", "7"])

    def test_the_backlog_counts_as_lost_if_two_new_handlers_could_inherit_it(self):
        self.gate.touch()
        self.start_with_backlog(self.handler("old", "/missing"))
        self.host.stop()
        write(self.config, self.handler("a") + self.handler("b"))
        self.host.start()
        until(self.lost, 5)
        self.host.succeeds("send job 6")
        until(lambda: (self.got("a"), self.got("b")), (["6"], ["6"]))

    def test_a_handler_without_a_backlog_is_removed_without_a_warning(self):
        self.gate.touch()
        self.start_with_backlog(self.handler("old"))
        until(lambda: self.got("old"), NUMBERS)
        write(self.config, "")
        self.assertNotIn("warning", self.host.muster("reload"))
        self.assertEqual(self.lost(), 0)
