"""A failed join reports a specific `cause` code, and suggests a fix."""

import json
import subprocess

from tests.harness import timing
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import TIMEOUT
from tests.harness.rack import until


def cause_of(host, line):
    """The error's cause code, from the last line that the command prints with -o json."""
    run = subprocess.run(host.command(f"{line} -o json", TIMEOUT), stdin=subprocess.DEVNULL,
                         text=True, capture_output=True, timeout=DEADLINE)
    assert run.returncode != 0, run.stdout
    return json.loads(run.stderr.splitlines()[-1])["error"]["cause"]


class JoinErrorCausesTest(RackTest):
    @timing.test(limit=1)  # an attempt to join ends after 1.5 s
    def test_each_kind_of_join_failure_has_its_own_cause_code_or_hint(self):
        host, other = self.rack.add(), self.rack.add("--cluster=blue")
        other.flags.remove("--join=10.22.0.1")
        host.start()
        assert cause_of(host, "join 10.22.0.2") == "peer_refuses"
        assert cause_of(host, "join 10.22.0.1") == "own_address"
        assert cause_of(host, "join 10.9.9.9") == "peer_unreachable"
        host.says("join 10.9.9.9", 1, "ip route get 10.9.9.9")
        host.says("join fd00::9", 1, "join a peer that has an IPv4 address")
        assert cause_of(host, "join nowhere.test") == "name_server_silent"
        other.start()
        assert cause_of(host, "join 10.22.0.2") == "other_cluster"
        host.says("doctor", 3, "belongs to cluster 'blue'", "set the same 'cluster' on both hosts")

    def test_a_join_command_that_prints_json_is_diagnosed(self):
        host = self.rack.add()
        host.flags = ["""--join=exec:printf '[\\n  "10.22.0.2"\\n]\\n'"""]
        host.start()
        until(lambda: host.get("/v1/status")["join"].get("problem", {}).get("cause"),
              "join_command_output")
        assert "host is up" not in host.says("doctor", 3, "not JSON", "| jq -r")
