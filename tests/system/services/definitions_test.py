"""Service definitions with several health checks or valueless tags (src/manual/checks.md)."""

import json
import os
import subprocess

from tests.harness import programs
from tests.harness.machine import PYTHON
from tests.harness.machine import children
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import ReleasedTest
from tests.harness.rack import read
from tests.harness.rack import until

GRPC_SERVER = """
import concurrent.futures, grpc, os, sys
def check(request, context):
    return bytes([8, 1 if os.path.exists(sys.argv[1]) else 2])  # SERVING or NOT_SERVING
server = grpc.server(concurrent.futures.ThreadPoolExecutor(), [grpc.method_handlers_generic_handler(
    "grpc.health.v1.Health", {"Check": grpc.unary_unary_rpc_method_handler(check)})])
server.add_insecure_port("127.0.0.1:50051")
server.start()
server.wait_for_termination()
"""
COUNT_SRV_RECORDS = r"""
import socket, sys
name = b"".join(bytes([len(label)]) + label.encode() for label in sys.argv[1].split("."))
client = socket.socket(type=socket.SOCK_DGRAM)
client.sendto(b"\0\1\1\0\0\1" + bytes(6) + name + b"\0\0\x21\0\1", ("127.0.0.1", 8600))
print(client.recv(512)[7])
"""


def start(rack, config):
    host = rack.add("--config=" + write(f"{rack.folder}/muster.toml", config))
    host.start()
    return host


def table(name, port, **values):
    values = {"name": name, "port": port, "every": "200ms", **values}
    return "[[service]]\n" + "".join(f"{key} = {json.dumps(values[key])}\n" for key in values)


def put(host, service, **body):
    return host.get(f"/v1/services/{service}", "PUT", json.dumps(body))


def states(host):
    return {each["service"]: each["reason"] or each["status"]
            for each in host.get("/v1/services").get("services", [])}


def serve(host, port):
    return host.spawn(PYTHON, "-m", "http.server", str(port), "--directory", host.rack.folder)


def run(host, *flags):
    """Waits for the start, because `muster run` rejects a port that is already in use."""
    runner = host.spawn(*host.command("run", "--every=200ms", *flags, "--", "sleep", "600"))
    until(lambda: bool(children(runner.pid)))


def records(host, name):
    return int(subprocess.check_output(
        [*host.namespace, PYTHON, "-c", COUNT_SRV_RECORDS, f"{name}.service.muster.internal"],
        timeout=DEADLINE))


class ServiceDefinitionsTest(RackTest):
    def test_a_service_with_several_checks_reports_the_failing_one(self):
        checks = ["tcp:9000", "http:/ready?token=secret"]
        ready = write(f"{self.rack.folder}/ready", "")
        host = start(self.rack, table("file", 8080, check=checks))
        put(host, "api:8080", check=checks, every="200ms", check_host="web")
        run(host, "--service=run:8080", "--check", json.dumps(checks))

        def expect(state):
            until(lambda: states(host), dict.fromkeys(["api", "file", "run"], state))
        serve(host, 8080)
        admin = serve(host, 9000)
        expect("up")
        os.remove(ready)
        expect("check 2 (http:/ready): HTTP status 404")
        write(ready, "")
        expect("up")
        admin.kill()
        expect("check 1 (tcp:9000): connection refused")
        assert "no process is listening on TCP port 9000" in host.muster("doctor")

    def test_exec_checks_get_the_service_name_and_address_in_their_environment(self):
        note = (f"exec:echo $MUSTER_SERVICE_IP $MUSTER_SERVICE_PORT >{self.rack.folder}/"
                "$MUSTER_SERVICE_NAME.txt")
        host = start(self.rack, table("file", 1, check=[note, "exec:/bin/false secret"]))
        run(host, "--service=run:2", "--address=10.22.0.77", "--check", note)
        until(lambda: states(host), {
            "run": "up", "file": "check 2 (exec:false): the health check failed with exit code 1"})
        until(lambda: read(f"{self.rack.folder}/file.txt").split(), [host.ip, "1"])
        until(lambda: read(f"{self.rack.folder}/run.txt").split(), ["10.22.0.77", "2"])

    def test_invalid_checks_and_tags_are_rejected(self):
        host, = self.rack.start(1)
        for body, error in [
                ({"check": []}, "is empty"),
                ({"check": [""]}, "not a valid"),
                ({"check": ["tcp"] * 9}, "the limit is 8"),
                ({"check": ["tcp", "http:/" + "a" * 1000]}, "the limit is 1000"),
                ({"check": ["tcp", "none"]}, "cannot be combined"),
                ({"check": ["tcp", {"http": "/"}]}, "must be a string"),
                ({"check": ["tcp", "exec:true"]}, "is a command"),
                ({"check": '["exec:true"]'}, "is a command"),
                ({"check": ["tcp", "http://10.22.0.99/"]}, "may only connect"),
                ({"check": ["tcp", "tcp:2"], "check_status": "200"}, "has no effect"),
                ({"check": "[tcp, tcp:2]"}, "double-quoted"),
                ({"check": "tcp:65536"}, "from 1 to 65535"),
                ({"tags": ["a", "a=1"]}, "'a' is given twice"),
                ({"tags": ["a b"]}, "a tag key must")]:
            self.assertIn(error, json.dumps(put(host, "web:1", **body)))
        assert states(host) == {}

    def test_dns_matches_a_valueless_tag_unless_a_tag_value_matches(self):
        host = start(self.rack, 'dns = "127.0.0.1:8600"\n' +
                     table("db", 1, check="none", tags=["Primary"]))
        answer = put(host, "db:2", check="none", tags=["v=2", "primary"])
        assert answer["tags"] == {"primary": "", "v": "2"}
        run(host, "--service=db:3", "--check=none", "--tag=primary")
        put(host, "db:4", tags={"primary": "false"})
        put(host, "other:1", tags={"role": "primary"})
        until(lambda: records(host, "db"), 4)
        assert records(host, "primary.db") == records(host, "_db._primary") == 3
        put(host, "db:4", tags={"role": "primary"})
        until(lambda: records(host, "primary.db"), 1)
        put(host, "db:4", status="down")
        until(lambda: records(host, "primary.db"), 0)
        host.get("/v1/services/db:4", "DELETE")
        until(lambda: records(host, "primary.db"), 3)

    def test_the_manuals_grpc_check_follows_the_status_of_a_real_server(self):
        section = read(f"{programs.TOP}/src/manual/checks.md").split("### gRPC")[1]
        host = start(self.rack, section.split("```")[1].removeprefix("toml") + 'every = "200ms"')
        serving = write(f"{self.rack.folder}/serving", "")
        host.spawn(PYTHON, "-c", GRPC_SERVER, serving)
        until(lambda: states(host), {"orders": "up"})
        os.remove(serving)
        until(lambda: states(host), {"orders": "the health check failed with exit code 1"})


class DefinitionRollbackTest(ReleasedTest):
    def test_services_with_newer_check_types_are_hidden_during_a_rollback(self):
        host, = self.rack.start(1)
        serve(host, 8080)
        checks = {"list": ["tcp", "http:/"], "port": "tcp:8080", "none": "none", "one": ["tcp"],
                  "again": "none"}
        for name, check in checks.items():
            put(host, f"{name}:8080", check=check, tags=["primary"], weight=2)
        all_up = dict.fromkeys(checks, "up")
        until(lambda: states(host), all_up)

        def switch_to(program):
            host.stop()
            host.program = program
            host.start()
        switch_to(self.level_5_release)
        until(lambda: states(host), {"one": "up"})
        assert "service.dropped service=list:8080" in host.log()
        put(host, "again:8080", status="down", reason="newer", weight=3)
        switch_to(self.rack.program)
        until(lambda: states(host), {**all_up, "again": "newer"})
