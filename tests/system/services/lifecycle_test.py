"""The short form of tests/lifecycle: real agents must agree with what happened to an application.

TEST_SEED selects which ways of registering get each fate, and the order of the steps of a reboot.
"""

import collections
import json
import os
import random
import re
import signal
import socket

from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import until

SEED = int(os.environ.get("TEST_SEED", 1))
UNHELD_CHECKED = ("config", "api-check")
CHECKED = (*UNHELD_CHECKED, "held-check")
REPORTING = ("api-status", "client", "held-crash")
CURL = ("bare", "client", "held-check", "held-crash")
WAYS = ("run", *UNHELD_CHECKED, "api-status", *CURL)
CRASHING = ("run", "held-check", "held-crash")  # for these, a disconnect is a lasting crash

Row = collections.namedtuple("Row", "status phase failing crashes", defaults=(None, False, 0))
UP = Row("up")


def rows(host):
    services = json.loads(host.run("services -o json")[1])["services"]
    return {each["service"]: Row(each["status"], each.get("phase"), each.get("failing", False),
                                 each.get("crashes", 0)) for each in services}


def failures(host):
    """The failures of instances. A pause of the agent is a failure too, but has no service."""
    incidents = host.get("/v1/incidents")["incidents"]
    return [each for each in incidents if each["failure"] and each["services"]]


def problems(host):
    metrics = host.request("GET", "/metrics").text
    return set(re.findall(r'muster_service_problems{service="(.*)",problem="(.*)"} 1', metrics))


class App:
    """An application whose health the test controls. Most steps wait until its agent knows."""

    def __init__(self, host, name, way, port, start_period="1h"):
        self.host, self.name, self.way, self.port = host, name, way, port
        self.start_period = start_period
        self.key = f"{name}:{port}"
        self.files = f"{host.rack.folder}/{name}"
        self.process = self.listener = None

    def status(self):
        services = self.host.get("/v1/services").get("services", [])
        return [each["status"] for each in services if each["service"] == self.name]

    def put(self, **fields):
        query = "?update=1" if self.way in CURL else ""
        self.host.ask("PUT", f"/v1/services/{self.key}{query}", fields)

    def hold(self, **fields):
        query = "hold=1&crash=1" if self.way == "held-crash" else "hold=1"
        self.process = self.host.spawn(
            "curl", "-sSN", "--unix-socket", self.host.socket, "-X", "PUT", "-d",
            json.dumps(fields), f"http://muster/v1/services/{self.key}?{query}")

    def deploy(self):
        check = {"check": "tcp", "every": "200ms", "start_period": self.start_period}
        if self.way == "config":
            with open(f"{self.host.rack.folder}/muster.toml", "a", encoding="utf-8") as file:
                file.write(f'[[service]]\nname = "{self.name}"\nport = {self.port}\n'
                           f'every = "200ms"\nstart-period = "{self.start_period}"\n')
            self.host.succeeds("reload")
        elif self.way == "api-check":
            self.put(**check)
        self.launch()

    def launch(self):
        if self.way == "run":
            script = f"read code < {self.files}.exit; exit $code"
            if not os.path.exists(f"{self.files}.exit"):
                os.mkfifo(f"{self.files}.exit")
            self.process = self.host.spawn(*self.host.command(
                f"run --service {self.key} --every 200ms --failures 1 --drain 0s "
                f"--start-period {self.start_period} --check-timeout {DEADLINE}s --check",
                f"exec:test -e {self.files}.healthy", "--", "sh", "-c", script))
        elif self.way == "held-check":
            self.hold(check="tcp", every="200ms", start_period=self.start_period)

    def close_port(self):
        if os.path.exists(f"{self.files}.healthy"):
            os.remove(f"{self.files}.healthy")
        if self.listener:
            self.listener.close()
            self.listener = None

    def become_ready(self):
        if self.way == "run":
            write(f"{self.files}.healthy", "")  # `muster run` refuses a port that is in use
        else:
            with self.host.entered():
                self.listener = socket.create_server((self.host.ip, self.port), backlog=4096)
        if self.way == "api-status":
            self.put(status="up")
        elif self.way in CURL and self.way != "held-check":
            self.hold()

    def start(self):
        self.deploy()
        self.become_ready()
        until(self.status, ["up"])

    def hang(self):
        self.close_port()
        if self.way in REPORTING:
            self.put(status="down", reason="overloaded")

    def crash(self):
        if self.way == "run":
            write(f"{self.files}.exit", "1\n")
        elif self.way in CURL:
            self.process.kill()
        if self.process:
            self.process.wait(DEADLINE)
        if self.way == "held-check":
            # Otherwise, the check could fail before the disconnect, and be counted as well.
            until(lambda: "up" in self.status(), False)
        self.close_port()

    def shut_down(self):
        if self.way == "run":
            self.process.terminate()
            self.process.wait(DEADLINE)
            return
        self.put(check="", status="draining")
        if self.way == "api-status":
            self.put(status="down", reason="shut down")
        self.crash()


# Each fate returns what the agents must list.

def slow_start(app):
    app.deploy()
    return None if app.way == "run" else Row("down", "starting", True)


def never_up(app):
    app.start_period = "1s"
    app.deploy()
    return Row("down", "broken", True)


def hang(app):
    app.start()
    app.hang()
    return Row("down", "broken", True)


def crash(app):
    app.start()
    app.crash()
    return Row("down", "broken", app.way not in ("bare", "client"), int(app.way in CRASHING))


def crash_loop(app):
    app.start()
    for _ in range(3):
        app.crash()
        until(app.status, ["down"])
        app.launch()
        app.become_ready()
        until(app.status, ["up"])
    return Row("up", crashes=3)


def planned_stop(app):
    app.start()
    app.shut_down()
    return Row("down", "stopped", app.way == "api-status")


def broken_release(app):
    app.start_period = "1s"
    app.start()
    app.host.succeeds(f"maintenance {app.key}")
    app.close_port()
    app.host.succeeds(f"maintenance {app.key} --end")
    assert app.status() != ["up"]
    return Row("down", "broken", True)


FATES = {
    slow_start: ("run", *CHECKED),
    never_up: ("run", *CHECKED),
    hang: ("run", *CHECKED, *REPORTING),
    crash: ("run", *UNHELD_CHECKED, *CURL),
    crash_loop: (*UNHELD_CHECKED, *CRASHING),
    planned_stop: ("run", "held-check", *REPORTING),
    broken_release: UNHELD_CHECKED,
}


class LifecycleTest(RackTest):
    def setUp(self):
        super().setUp()
        print(f"to repeat this test, set TEST_SEED={SEED}")
        self.random = random.Random(SEED)
        self.own = self.rack.add("--config=" + write(f"{self.rack.folder}/muster.toml", ""))
        self.own.start()
        _, self.other = self.rack.start(1)

    def add_app(self, name, way, port):
        app = App(self.own, name, way, port)
        self.addCleanup(app.close_port)
        return app

    def test_all_agents_report_the_expected_state_after_each_kind_of_exit(self):
        truth = {}
        for fate, candidates in FATES.items():
            # `muster run` is the most common way, so it gets every fate that it can have.
            chosen = [way for way in candidates if way == "run"]
            chosen += self.random.sample([way for way in candidates if way != "run"], 2)
            for way in chosen:
                name = f"{fate.__name__}.{way}"
                truth[name] = fate(self.add_app(name, way, 9000 + len(truth)))
        listed = {name: row for name, row in truth.items() if row}
        broken = {name for name, row in listed.items() if row.phase == "broken"}
        looping = {name for name, row in listed.items() if row.crashes >= 3}
        until(lambda: rows(self.own), listed)
        for host in self.rack.start(1):
            until(lambda: rows(host), listed)
            assert problems(host) == ({(name, "broken") for name in broken} |
                                      {(name, "crash_loop") for name in looping})
            until(lambda: broken - {name for each in failures(host) if each["ongoing"]
                                    for name in each["services"]}, set())
            accused = {name for each in failures(host) for name in each["services"]}
            assert accused <= broken | looping
            events = map(json.loads, host.run("history -o jsonl")[1].splitlines())
            assert {each["type"] for each in events if "never_up.run" in
                    each.get("service", {}).get("name", "")} == {"instance.changed"}

        # A starting instance that has never been up is reported too.
        reported = broken | {name for name, row in listed.items() if row.phase == "starting"}
        said = self.own.says("doctor", 3, f"and {len(reported) - 5} more")
        assert set(re.findall(r"(\S+):\d+ is down", said)) <= reported
        for host in self.rack.hosts[1:]:
            assert " is down" not in host.muster("doctor")

    def test_a_stop_while_the_agent_is_paused_is_no_crash(self):
        apps = [self.add_app(f"web{number}", "run", 9000 + number) for number in range(3)]
        for app in apps:
            app.start()
        until(lambda: rows(self.other), {app.name: UP for app in apps})
        self.own.agent.send_signal(signal.SIGSTOP)
        for app in apps:
            app.process.terminate()
        for app in apps:
            app.process.wait(DEADLINE)
        self.own.agent.send_signal(signal.SIGCONT)
        for host in self.rack.hosts:
            until(lambda: rows(host), {app.name: Row("down", "stopped") for app in apps})
            assert (failures(host), problems(host)) == ([], set())
        self.own.says("doctor", 0, "none broken")

    def test_an_announced_reboot_is_no_failure(self):
        apps = [self.add_app(way, way, 9000 + number) for number, way in enumerate(WAYS)]
        for app in apps:
            app.start()
        self.own.succeeds("away --for 1h")
        stops = [self.own.stop, *(app.crash for app in apps)]
        for stop in self.random.sample(stops, len(stops)):
            stop()
        until(lambda: set(rows(self.other).values()), {Row("down", "stopped")})

        # curl does not reconnect, so it cannot start before the agent.
        early = [app for app in apps
                 if app.way in ("run", *UNHELD_CHECKED) and self.random.random() < 0.5]
        for app in early:
            app.launch()
            app.become_ready()
        self.own.start()
        meet(self.rack.hosts)
        for app in [app for app in apps if app not in early]:
            if app.way in UNHELD_CHECKED:
                until(lambda: rows(self.other)[app.name], Row("down", "starting", True))
                self.own.says("doctor", 0, f"{app.key} is starting")
            app.launch()
            app.become_ready()
        for host in self.rack.start(1):
            until(lambda: rows(host), {app.name: UP for app in apps})
            assert (failures(host), problems(host)) == ([], set())

    def expect_no_false_up_after_downtime(self, stop_agent):
        """The kernel keeps running, as in the reboot of a container."""
        ways = [way for way in WAYS if way != "api-status"]
        apps = [self.add_app(way, way, 9000 + number) for number, way in enumerate(ways)]
        for app in apps:
            app.start()
        until(lambda: rows(self.other), {app.name: UP for app in apps})
        self.own.succeeds("away --for 1h")
        until(lambda: set(rows(self.other).values()), {Row("down", "stopped")})
        until(lambda: bool(re.search(r'"was_away": ?true', read(f"{self.own.data}/extended.json"))))
        stop_agent()
        for app in apps:
            app.crash()
        self.own.start()
        expected = {way: Row("down", "stopped") for way in ways}
        expected |= {way: Row("down", "starting", True) for way in UNHELD_CHECKED}
        for host in self.rack.hosts:
            until(lambda: rows(host), expected)
            assert (failures(host), problems(host)) == ([], set())
            history = host.says("history -o jsonl", 0, "self.started")
            since_downtime = re.split(r'"(?:member\.away|self\.started)"', history)[-1]
            assert '"service.up"' not in since_downtime

    def test_an_application_that_stops_after_the_agent_during_downtime_is_never_up(self):
        self.expect_no_false_up_after_downtime(self.own.stop)

    def test_no_instance_is_up_after_a_reset_during_downtime(self):
        self.expect_no_false_up_after_downtime(self.own.kill)
