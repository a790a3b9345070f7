"""Each cause has its code and its remedy, and each time limit is kept."""

import json
import re
import subprocess

from tests.harness import routes
from tests.harness import timing
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import TIMEOUT
from tests.harness.rack import until

GENERAL = {"bad_value", "not_found", "conflict", "forbidden", "busy", "unavailable", "failed"}


def cause_of(host, line):
    """From the last line that a command prints with -o json."""
    run = subprocess.run(host.command(f"{line} -o json", TIMEOUT), stdin=subprocess.DEVNULL,
                         text=True, capture_output=True, timeout=DEADLINE)
    assert run.returncode != 0, run.stdout
    return json.loads(run.stderr.splitlines()[-1])["error"]["cause"]


class CausesTest(RackTest):
    def test_each_error_of_each_route_has_a_cause(self):
        host = self.rack.start(1)[0]
        causes = set()
        for route in routes.all_routes(host):
            if route in routes.ENDING:
                continue
            method, path = route.split()
            path = re.sub(r"{\w+}", "web:1" if "services" in path else "nobody", path)
            for query, body in ("", b"{}"), ("?odd=1", b"{}"), ("", b"["), ("", b'{"odd": 1}'):
                status, _, text = routes.ask(host, method, path + query, body)
                if status < 400:
                    continue
                error = json.loads(text)["error"]
                assert error["cause"] not in GENERAL, (route, error)
                assert error["cause"] != "bad_field" or "'" in error["message"], (route, error)
                causes.add(error["cause"])
        assert causes >= {"bad_parameter", "bad_json", "bad_field", "no_such_member"}, causes

    def test_an_error_names_the_field_and_never_its_value(self):
        host = self.rack.start(1)[0]
        for path, body, words in (
                ("user-events", {"name": "a", "payload": {"id": "SECRET"}},
                 "'payload' must be a str"),
                ("user-events", {"payload": "SECRET"}, "the field 'name' is missing"),
                ("user-events", {"name": "a", "ttl": "SECRET"}, "unknown field 'ttl'"),
                ("join", {"addresses": ["a"], "keys": "SECRET"}, "'keys' must be an array"),
                ("join", ["SECRET"], "the body is a JSON array")):
            error = host.get(f"/v1/{path}", "POST", json.dumps(body))["error"]
            assert words in error["message"] and "SECRET" not in str(error), error

    @timing.test(limit=1)  # an attempt to join ends after 1.5 s
    def test_each_failed_join_has_its_own_remedy(self):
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

    def test_a_join_command_that_prints_json_is_told_so(self):
        host = self.rack.add()
        host.flags = ["""--join=exec:printf '[\\n  "10.22.0.2"\\n]\\n'"""]
        host.start()
        until(lambda: host.get("/v1/status")["join"].get("problem", {}).get("cause"),
              "join_command_output")
        assert "host is up" not in host.says("doctor", 3, "not JSON", "| jq -r")

    def test_a_time_limit_ends_a_command_whatever_it_waits_for(self):
        host = self.rack.start(1)[0]
        for number in range(3):
            host.says(f"send job {number}", 0)
        # None of these could end by itself in the time that this test waits.
        for line in ("events --type user --from-start --exec 'sleep 600'",
                     f"feed prometheus --service web --allow-empty --to {host.data}.json "
                     "--exec 'sleep 600'",
                     "join 'exec:sleep 600'", "send job -", "keys add -",
                     "config check /dev/stdin"):
            with subprocess.Popen(host.command(f"{line} --timeout 300ms"), stdin=subprocess.PIPE,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as run:
                try:
                    code = run.wait(DEADLINE)
                finally:
                    run.kill()
                assert code in (1, 4) and b"300ms" in run.stderr.read(), line
