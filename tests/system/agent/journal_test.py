"""If standard error is the journal, Muster's warnings and errors start with their priority."""

import json
import os

from tests.harness import checked_services as checked
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until


def lines_with(part, text):
    return [line for line in text.splitlines() if part in line]


class JournalTest(RackTest):
    def add(self, *flags, journal=""):
        """By default, JOURNAL_STREAM names the standard error of the host's processes."""
        host = self.rack.add(*flags)
        status = os.stat(write(journal or host.log_file, ""))
        host.environment["JOURNAL_STREAM"] = f"{status.st_dev}:{status.st_ino}"
        return host

    def test_the_agent_adds_the_priority_only_to_lines_for_the_journal(self):
        path = f"{self.rack.folder}/agent.log"
        text, as_json = self.add(), self.add("--log-format=json")
        to_file = self.add(f"--log-file={path}")
        redirected = self.add(journal=f"{self.rack.folder}/journal")
        for host in self.rack.hosts:
            checked.configure(host, checked.service("db", 1, "tcp", start_period="1h"),
                              checked.service("worker", 1, "none"))
            host.start()
        for log, warning, info in ((text.log, "<4>level=warning ", "level=info "),
                                   (as_json.log, "<4>{", "{"),
                                   (lambda: read(path), "time=", "time="),
                                   (redirected.log, "time=", "time=")):
            for event, start in ("service.down", warning), ("member.joined", info):
                until(lambda: bool(lines_with(event, log())))
                assert lines_with(event, log())[0].startswith(start), log()
        assert json.loads(lines_with("service.down", as_json.log())[0][3:])["level"] == "warning"
        assert "<4>" not in read(path) + redirected.log()
        assert "service.down" not in to_file.log()

    def test_each_line_of_a_start_error_has_the_priority(self):
        for flags in [], ["--log-format=json"], [f"--log-file={self.rack.folder}/agent.log"]:
            host = self.add("--http=10.22.0.99:7980", *flags)
            assert host.launch().wait(DEADLINE) != 0
            for part in "cannot listen on", "wait until its interface is up":
                assert {line[:3] for line in lines_with(part, host.log())} == {"<3>"}, host.log()

    def test_muster_run_does_not_touch_the_lines_of_the_application(self):
        host = self.add()
        host.start()
        host.spawn(*host.command("run --service web:8080 --start-period 1ms -- sh -c"),
                   "echo 'warning: mine' >&2; echo 'error: mine'; exec sleep 999")
        until(lambda: lines_with("mine", host.log()), ["warning: mine", "error: mine"])
        for part in "web:8080 has not come up", "increase --start-period":
            until(lambda: {line[:3] for line in lines_with(part, host.log())}, {"<4>"})
        assert host.spawn(*host.command("run --service job:1 -- /no/program")).wait(DEADLINE) == 127
        assert lines_with("/no/program", host.log())[0].startswith("<3>error: "), host.log()
