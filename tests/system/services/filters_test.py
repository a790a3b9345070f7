"""Negated tag filters, and filters that can never match."""

import json
from pathlib import Path

from tests.harness.rack import RackTest
from tests.harness.rack import ReleasedTest
from tests.harness.rack import until

NEVER = "can never match"
TAGGED = ["members", "services", "owner job", "owners job", "query a", "query a -o json",
          "wait --for service=web==0", "feed nginx --service web --to - --once --allow-empty"]
HANDLER = '[[handler]]\nmatch = {{ type = "query", tags = {} }}\nrun = ["/bin/echo", "{}"]\n'


class FiltersTest(RackTest):
    def test_negated_tag_filters_select_everything_that_does_not_match(self):
        config = Path(f"{self.rack.folder}/muster.toml")
        config.write_text(HANDLER.format('["role!=d."]', "wrong") +
                          HANDLER.format('["!role"]', "wrong") +
                          HANDLER.format('["role", "role!=web", "!other"]', "selected"))
        host, = self.rack.start(1, "--tag=role=db", f"--config={config}")
        for port, tags in {81: {"a.t": "stable"}, 82: {"a.t": "canary"}, 83: {}}.items():
            host.get(f"/v1/services/web:{port}", "PUT", json.dumps({"tags": tags}))
        host.says("wait --for service=web==3", 0)
        for tag, ports in {"a.t!=canary": [81, 83], "a.t!=can.*|stable": [83], "!a.t": [83],
                           "a.t!=can": [81, 82, 83], "a.t=canary|a!=b": [82]}.items():
            for line in ("services", "feed nginx --service web --to - --once",
                         "feed prometheus --service web --to - --once"):
                said = host.says(f"{line} --tag {tag}", 0)
                assert [port for port in (81, 82, 83) if f"{host.ip}:{port}" in said] == ports, said
                assert NEVER not in said, said
            host.says(f"wait --for service=web=={len(ports)} --tag {tag}", 0)
            assert host.get(f"/v1/owner/a?service=web&tag={tag}")["candidates"] == len(ports)
        host.says("members --tag role!=web --expect 1", 0)
        host.says("members --tag !role --expect 0", 0)
        host.says("query a --tag role!=web", 0, "selected")
        host.says("query a --tag role!=db", 3, "no live member")

    def test_impossible_filters_warn_once_and_keep_the_exit_code(self):
        host, = self.rack.start(1)
        for line in TAGGED:
            code, said = host.run(f"{line} --tag role:web")
            assert (code, said.count(NEVER)) == (host.run(f"{line} --tag a=b")[0], 1), (line, said)
        for line in ("members a,b", "members ^n1", "members n[+]", "services a|b", "retained a+",
                     "services a,web:http", "services web:65536", "members --tag !a=b",
                     "members --tag !a*", "wait --for service=web!=0", "wait --for left=n*",
                     "query a --member n+*", "events --name a|b --timeout 100ms"):
            assert host.run(line)[1].count(NEVER) == 1, line
        for line in ("members a.b~1a*", "members [!+]?", "services a.b,web:8*,", "services [a:]b",
                     "retained a:b/c", "members --tag a/b==c,d", f"wait --for alive={host.ip}"):
            assert NEVER not in host.run(line)[1], line
        assert "warning" not in host.get("/v1/services?tag=role:web")
        assert [host.get("/v1/sd/prometheus?service=a|b") for _ in range(2)] == [[], []]
        until(lambda: host.log().count("event=http.filter"), 1)


class OlderFiltersTest(ReleasedTest):
    def test_an_older_agent_rejects_negated_filters(self):
        host = self.rack.add()
        host.program = self.level_5_release
        host.start()
        for line in TAGGED:
            host.says(f"{line} --tag a!=b", 1, "too old", "0.14.0")
        host.says("services --tag a:b", 0, NEVER)
