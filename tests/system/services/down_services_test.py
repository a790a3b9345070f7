"""A service's host explains why it is down, but other hosts receive only the short reason."""

import json
import os
import signal

from tests.harness import timing
from tests.harness.machine import PYTHON
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import ReleasedTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.system.services.down_reasons import logged
from tests.system.services.down_reasons import reasons

LAG = "s behind"
SECRET = "hunter2"
CHECK_EXIT = "the health check failed with exit code"


def write_probe(rack):
    """Writes a failing health check whose output differs each time."""
    return write(f"{rack.folder}/probe", f'#!/bin/sh\necho "replica is $$ {LAG}" >&2\nexit 1\n',
                 0o755)


def start_with_checks(rack, **checks):
    host = rack.add(f"--config={rack.folder}/muster.toml")
    write(f"{rack.folder}/muster.toml", "".join(
        f'[[service]]\nname = "{name}"\nport = 8080\ncheck = "{check}"\nevery = "200ms"\n'
        f'check-timeout = "{DEADLINE}s"\n' for name, check in checks.items()))
    host.start()
    return host


def server(ip):
    return [PYTHON, "-m", "http.server", "8080", "--bind", ip]


def listen(host, ip):
    program = host.spawn(*server(ip))
    until(lambda: ":1F90 " in read(f"/proc/{program.pid}/net/tcp"))
    return program


def failing(host):
    services = host.get("/v1/services").get("services", [])
    return sorted(each["service"] for each in services if each.get("failing"))


def restart_an_hour_later(host):
    host.stop()
    files = [f"{host.data}/{name}.json" for name in ("services", "extended")]
    for path in filter(os.path.exists, files):
        saved = json.loads(read(path))
        for each in saved["services"]:
            each["since_us"] -= 3600 * 10**6
        write(path, json.dumps(saved), 0o600)
    host.start()


def run_until_told(host, service, code):
    """Returns the process, and a function that makes the application exit with this code."""
    gate = f"{host.rack.folder}/{service}"
    process = host.spawn(*host.command(f"run --service {service} --check exec:true -- sh -c"),
                         f"until test -e {gate}; do sleep 0.1; done; exit {code}")
    host.says(f"services {service.split(':')[0]}", 0, "1 up")
    return process, lambda: (write(gate, ""), process.wait())


class OlderDownServicesTest(ReleasedTest):
    def test_failing_instances_with_an_older_agent_and_after_a_rollback(self):
        new, old = self.rack.add(), self.rack.add()
        old.program = self.level_5_release
        for host in (new, old):
            host.start()
        meet(self.rack.hosts)
        new.get("/v1/services/db:1", "PUT", '{"status": "down", "deregister_after": "30m"}')
        for host, service in ((new, "new:2"), (old, "old:3")):
            run_until_told(host, service, 3)[1]()
        for host in (new, old):
            until(lambda: sorted(reasons(host)), ["db", "new", "old"])
        assert failing(new) == ["db", "new"]
        new.stop()
        new.program = old.program
        new.start()
        until(lambda: sorted(reasons(new)), ["db", "old"])
        new.program = self.rack.program
        restart_an_hour_later(new)
        until(lambda: "service.deregistered service=db:1" in new.log())


class DownServicesTest(RackTest):
    def test_failing_instances_stay_listed_and_stopped_ones_expire(self):
        host, = self.rack.start(1)
        host.offer_web()
        run_until_told(host, "crash:1", 3)[1]()
        run_until_told(host, "done:2", 0)[1]()
        run_until_told(host, "stop:3", 0)[0].terminate()
        broken = {"web": "connection refused", "crash": "the application failed with exit code 3"}
        until(lambda: reasons(host), broken | {
            "done": "the application stopped with exit code 0",
            "stop": "the application stopped with signal 15 (SIGTERM)"})
        assert failing(host) == ["crash", "web"]
        host.says("history -o jsonl", 0, '"failing":true')
        restart_an_hour_later(host)
        _, late = self.rack.start(1)
        until(lambda: reasons(late), broken)
        assert 'muster_services{status="down"} 2' in late.request("GET", "/metrics").text
        run_until_told(host, "crash:4", 0)
        host.says("deregister web:8080", 0)
        until(lambda: reasons(late), {})

    def test_a_failure_during_startup_stays_listed(self):
        host, = self.rack.start(1)
        run_until_told(host, "shop:1", 0)[1]()
        run_until_told(host, "held:2", 0)
        for service, program, code in (("shop:1", "false", 1), ("held:2", "false", 1),
                                       ("done:3", "true", 0), ("typo:4", "/missing", 127)):
            command = host.command(f"run --service {service} --check exec:false -- {program}")
            assert host.spawn(*command).wait() == code
        # The agent is paused from the start of one application until after the end of the next.
        for service in ("paused:5", "unseen:6"):
            command = host.command(f"run --service {service} --check exec:false -- sh -c")
            assert host.spawn(*command, f"kill -STOP {host.agent.pid}; exit 1").wait(DEADLINE) == 1
        host.agent.send_signal(signal.SIGCONT)
        failed = "the application failed with exit code 1"
        until(lambda: reasons(host), {"shop": failed, "paused": failed, "unseen": failed,
                                      "typo": "the application failed to start"})
        assert failing(host) == ["paused", "shop", "typo", "unseen"]
        assert "cannot start '/missing'" in host.log()

    def test_a_crash_in_maintenance_is_an_incident_until_deregistration(self):
        host, = self.rack.start(1)

        def ongoing():
            incidents = host.get("/v1/incidents")["incidents"]
            return [each["ongoing"] for each in incidents if each["failure"] and each["services"]]

        _, crash = run_until_told(host, "shop:1", 3)
        host.says("maintenance shop:1", 0)
        crash()
        until(ongoing, [True])
        host.says("deregister shop:1", 0)
        until(ongoing, [False])

    def test_deregister_after_removes_only_failing_instances(self):
        host, = self.rack.start(1)

        def put(service, after, **fields):
            body = json.dumps({"deregister_after": after, **fields})
            return host.request("PUT", f"/v1/services/{service}", body).status

        for bad in ("soon", "0s", "-1s", "366d", 5):
            assert put("bad:1", bad) == 400, bad
        assert put("held:1?hold=1", "1m") == 400
        assert {put("up:1", "1s"), put("kept:2", "1s"), put("kept:2", "", status="down"),
                put("later:3", "30m", check="tcp"), put("dead:4", "1s", check="tcp")} == {200}
        until(lambda: sorted(reasons(host)), ["kept", "later"])
        restart_an_hour_later(host)
        until(lambda: sorted(reasons(host)), ["kept"])
        host.says("services up", 0, "1 up")

    def test_the_output_of_a_check_is_only_in_the_log(self):
        host = start_with_checks(self.rack, db=f"exec:{write_probe(self.rack)}")
        other = self.rack.add()
        other.start()
        meet(self.rack.hosts)
        until(lambda: reasons(other), {"db": f"{CHECK_EXIT} 1"})
        until(lambda: [LAG in line for line in logged(host, "db")], [True])
        stays(lambda: len(logged(host, "db")), 1, seconds=1)
        host.says("doctor", 3, f"services wrong db:8080 is down: {CHECK_EXIT} 1", "agent's log")
        assert "db:8080" not in other.muster("doctor")
        for each in self.rack.hosts:
            for line in ("doctor", "services", "status", "history"):
                assert LAG not in each.muster(f"{line} -o json"), line
        assert LAG not in other.log() + read(f"{host.data}/services.json")

    @timing.test(limit=0.5)  # the search for a cause ends after 1 s
    def test_a_missing_program_is_named_without_its_arguments(self):
        host = start_with_checks(self.rack, path=f"exec:/no/such --password {SECRET}",
                                 name=f"exec:no-such {SECRET}", quote=f"exec:test {SECRET} -gt 1")
        until(lambda: reasons(host),
              {"path": f"{CHECK_EXIT} 127", "name": f"{CHECK_EXIT} 127",
               "quote": f"{CHECK_EXIT} 2"})
        said = host.says("doctor", 3, "there is no program /no/such", "no program no-such in $PATH",
                         "for path:8080: install it")
        until(lambda: "there is no program /no/such" in str(logged(host, "path")))
        until(lambda: "output=" in str(logged(host, "quote")))
        assert SECRET not in said + host.log()

    def test_doctor_reports_a_service_that_listens_only_on_loopback(self):
        host = start_with_checks(self.rack, web="tcp")
        host.says("doctor", 3, "no process is listening on TCP port 8080")
        program = listen(host, "127.0.0.1")
        host.says("doctor", 3, "listens on 127.0.0.1:8080", f"listen on {host.ip} or on 0.0.0.0")
        assert reasons(host) == {"web": "connection refused"}
        program.kill()
        program.wait()
        listen(host, "0.0.0.0")
        host.says("doctor", 0, "services ok 1 service on this host, none down")

    def test_a_long_running_service_is_listed_as_down_if_it_fails_after_a_start(self) -> None:
        healthy = write(f"{self.rack.folder}/healthy", "")
        host = start_with_checks(self.rack, db=f"exec:test -e {healthy}")
        host.says("services", 0, "1 up")
        host.stop()
        saved = json.loads(read(f"{host.data}/extended.json"))
        saved["services"][0]["since_us"] -= 3600 * 10**6
        write(f"{host.data}/extended.json", json.dumps(saved), 0o600)
        os.remove(healthy)
        host.start()
        until(lambda: reasons(host), {"db": f"{CHECK_EXIT} 1"})

    def test_the_history_does_not_report_a_pending_first_check_as_a_failure(self) -> None:
        gate = write(f"{self.rack.folder}/gate", "exit 0")
        host = start_with_checks(self.rack, db=f"exec:sh {gate}")
        other = self.rack.add()
        other.start()
        meet(self.rack.hosts)
        other.says("services", 0, "1 up")
        host.stop()
        until(lambda: reasons(other), {"db": "the member left"})
        write(gate, f"until test -e {gate}.open; do sleep 0.1; done; exit 1")
        host.start()
        other.says("history -o jsonl", 0, '"reason":"not checked yet"')
        write(f"{gate}.open", "")
        said = other.says("history", 0, f"went down: {CHECK_EXIT} 1")
        assert "not checked yet" not in said, said

    def test_instances_without_a_check_are_logged_after_a_crash_and_a_reboot(self) -> None:
        host, = self.rack.start(1)
        host.get("/v1/services/db:5432", "PUT")
        host.get("/v1/services/job:9000", "PUT", '{"status": "down"}')
        host.offer_web()
        host.stop()
        host.start()
        assert "services.unchecked" not in host.log()
        for changes in ({"has_stopped": False}, {"saved_us": 1}):
            host.stop()
            before = host.log().count("services.unchecked services=db:5432 ")
            saved = json.loads(read(f"{host.data}/services.json"))
            write(f"{host.data}/services.json", json.dumps(saved | changes), 0o600)
            host.start()
            host.says("services db", 0, "1 up")
            until(lambda: host.log().count("services.unchecked services=db:5432 "), before + 1)

    def test_changing_an_instance_of_muster_run_warns_that_it_is_temporary(self) -> None:
        host, = self.rack.start(1)
        host.spawn(*host.command("run --service web:8080 --tag v=1 --check exec:true -- sleep 999"))
        host.says("services web", 0, "1 up")
        host.get("/v1/services/db:5432", "PUT")

        def warns(service: str, body: str) -> bool:
            answer = host.request("PUT", f"/v1/services/{service}?update=1", body)
            assert answer.status == 200, answer
            return "lasts only until" in answer.headers.get("Muster-Warning", "")

        assert not warns("db:5432", '{"weight": 9}')
        assert not warns("web:8080", '{"check": "", "status": "up"}')
        assert warns("web:8080", '{"weight": 9}')
        assert warns("web:8080", '{"tags": {"v": "2"}}')
        host.says("restart", 0)
        until(lambda: "service.replaced service=web:8080" in host.log())

    def test_instances_that_have_long_been_down_count_towards_the_limit(self) -> None:
        host, = self.rack.start(1)
        for port in range(9201, 9265):
            host.get(f"/v1/services/p:{port}", "PUT", '{"status": "down"}')
        restart_an_hour_later(host)
        host.says("services --status down --expect 64", 0)
        refusal = host.request("PUT", "/v1/services/web:80").text
        assert "that is down (p:9201, " in refusal and "and 59 more" in refusal, refusal
        host.says("doctor", 3, "a limit has been reached: 64 of 64 local services")
        host.says("deregister p:9201", 0)
        assert host.request("PUT", "/v1/services/web:80").status == 200

    def test_doctor_passes_with_the_maximum_of_64_local_services_if_all_are_healthy(self) -> None:
        host, = self.rack.start(1)
        for port in range(9201, 9265):
            host.get(f"/v1/services/p:{port}", "PUT", "{}")
        host.says("doctor", 0, "64 of 64 local services")

    def test_doctor_explains_why_a_service_registered_through_the_api_is_down(self):
        host, = self.rack.start(1)
        assert "services" not in [each["name"] for each in host.get("/v1/doctor", "POST")["checks"]]
        listen(host, "127.0.0.1")
        host.offer_web()
        until(lambda: "listens on 127.0.0.1:8080" in str(logged(host, "web")))
        host.says("doctor", 3,
                  "web:8080 is down: connection refused (the service listens on 127.0.0.1")
        host.get("/v1/services/web:8080", "PUT", '{"check": "", "status": "draining"}')
        host.says("doctor", 0, "services ok")
        host.get("/v1/services/web:8080", "DELETE")
        host.get("/v1/services/job:9000", "PUT", '{"status": "down", "reason": "paused"}')
        said = host.says("doctor", 3, "job:9000 is down: paused")
        assert said.count("try:") == said.count("try: muster why job") == 1, said

    @timing.test(limit=0.5)  # the search for a cause ends after 1 s
    def test_muster_run_says_why_its_service_is_not_up(self):
        host, = self.rack.start(1)
        host.spawn(*host.command("run --service web:8080 --"), *server("127.0.0.1"))
        for port, check in ((1, write_probe(self.rack)), (2, "/no/such")):
            host.spawn(*host.command(f"run --service db:{port} --check exec:{check} "
                                     f"--check-timeout {DEADLINE}s -- sleep 999"))
        for part in ("listens on 127.0.0.1:8080", "the check printed: replica is",
                     "there is no program /no/such"):
            until(lambda: part in host.log())
