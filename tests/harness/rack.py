"""Hosts on one switch. Each has a network namespace, and an agent with --profile local."""

import contextlib
import json
import os
import shutil
import signal
import tempfile
import time
import unittest

from tests.harness import agents
from tests.harness import remedies
from tests.harness import switches
from tests.harness import timing

TOP = "/run/rack"
PROGRAM = f"{TOP}/muster"  # a copy that all users reach
DEADLINE = agents.DEADLINE
TIMEOUT = f"--timeout={DEADLINE}s"  # for a command

sh = switches.sh


def prepare(program):
    """Only in a mount namespace of its own."""
    switches.prepare(TOP)
    shutil.copy(program, PROGRAM)
    sh("mount -t tmpfs faketime /dev/shm")  # a killed libfaketime leaves files there


def until(look, wanted=True, seconds=DEADLINE):
    """Waits until the function returns this."""
    end = time.monotonic() + seconds
    while (seen := look()) != wanted:
        assert time.monotonic() < end, f"after {seconds} s it is {seen!r}, not {wanted!r}"
        time.sleep(0.1)


def stays(look, wanted=True, seconds=4):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert (seen := look()) == wanted, f"it became {seen!r}, from {wanted!r}"
        time.sleep(0.05)


def read(path):
    try:
        with open(path, encoding="utf-8") as file:
            return file.read()
    except FileNotFoundError:
        return ""


class Host(agents.AgentHost):
    def __init__(self, rack, number):
        super().__init__(rack.program, f"n{number}", f"{rack.folder}/n{number}",
                         ["--join=10.22.0.1"])
        self.rack = rack
        self.ip = f"10.22.0.{number}"
        self._network = switches.Network(rack.bridge, self.name, self.ip)
        self.network, self.namespace = self._network.name, list(self._network.words)
        self.processes, self.may_crash = rack.processes, rack.may_crash

    # ---- the machine ----

    def sh(self, script):
        self._network.sh(script)

    def entered(self):
        return self._network.entered()

    def drop(self, *rules):
        """Replaces the firewall for what comes in."""
        self._network.drop(*rules)

    def delayed(self, round_trip: float) -> contextlib.AbstractContextManager[None]:
        """Gives the host a link with this round-trip time, in seconds."""
        return self._network.delayed(self.ip, round_trip)

    def power_off(self):
        self.drop("iif eth0")
        self.kill()

    def power_on(self):
        self.drop()
        self.start()

    def kill_all(self):
        """Kills every process of the host, including those that other programs have started."""
        def kill():
            for pid in (pids := self._network.processes()):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return pids
        until(kill, [])

    def remove(self):
        self.kill_all()
        self._network.delete()

    def move(self, ip):
        self._network.move(self.ip, ip)
        self.ip = ip

    def add_ipv6(self, is_only=False):
        """Returns the new address. With `is_only`, the host loses IPv4."""
        ip = f"fd22::{self.name[1:]}"
        self.sh(f"ip address add {ip}/64 dev eth0 nodad")
        if is_only:
            self.sh(f"ip address del {self.ip}/24 dev eth0")
            self.ip = ip
        return ip

    # ---- the agent ----

    def all_flags(self):
        has_own = any(flag.startswith("--tolerance") for flag in self.flags)
        tolerance = [] if has_own else [f"--tolerance={self.rack.tolerance}s"]
        return ["--profile=local", *tolerance, *super().all_flags()]

    def begin_shutdown(self):
        """Sends SIGTERM to the agent, if it runs without a wrapper. Returns whether it did."""
        if not hasattr(self, "agent") or self.agent.poll() is not None:
            return False
        if not read(f"/proc/{self.agent.pid}/comm").startswith("muster"):
            return False
        # A later SIGCONT could discard the SIGSTOP that LeakSanitizer waits for at exit.
        self.agent.send_signal(signal.SIGCONT)
        self.agent.terminate()
        return True

    def reinstall(self):
        shutil.rmtree(self.data)
        self.start()

    def get(self, path, method="GET", body=None):
        try:
            return json.loads(self.request(method, path, body).text)
        except OSError:
            return {}

    def offer_web(self):
        answer = self.get("/v1/services/web:8080", "PUT", '{"check": "tcp", "every": "200ms"}')
        assert answer.get("service") == "web", answer

    def command(self, line, *words):
        """Commands are those of the program under test, whichever program the agent runs."""
        return [self.rack.program, *super().command(line, *words)[1:]]

    def run(self, line, *words, stdin=""):
        line = line if "--timeout" in " ".join([line, *words]) else f"{TIMEOUT} {line}"
        code, said = super().run(line, *words, stdin=stdin)
        remedies.type_all(self, said)
        return code, said

    def muster(self, line):
        """The exit code, and all that the command prints, on one line."""
        code, said = self.run(line)
        return f"{code} {' '.join(said.split())}"

    def says(self, line, code, *parts):
        """Waits until the command ends so."""
        def look():
            self.said = self.muster(line)
            fits = self.said.startswith(f"{code} ") and all(part in self.said for part in parts)
            return (code, parts) if fits else self.said
        until(look, (code, parts))
        return self.said

    def members(self, status="alive"):
        """Such as ["n1 10.22.0.1"]."""
        found = self.get(f"/v1/members?status={status}").get("members", [])
        return sorted(f"{each['name']} {each['address'].rpartition(':')[0].strip('[]')}"
                      for each in found)


def places(some):
    return sorted(f"{host.name} {host.ip}" for host in some)


def meet(some, seconds=DEADLINE):
    """Waits until each shows exactly these hosts as alive."""
    for host in some:
        until(host.members, places(some), seconds)


def save(some):
    """Waits until each has the others on its disk."""
    def states(members):
        return {each["id"]: each["status"] for each in members if not each.get("self")}
    for host in some:
        until(lambda: states(map(json.loads, read(f"{host.data}/members.jsonl").splitlines())) ==
              states(host.get("/v1/members")["members"]))


class Rack:
    def __init__(self, tolerance=DEADLINE):
        self.tolerance = tolerance  # in seconds
        self.folder = tempfile.mkdtemp(dir=TOP)
        self.switch = os.path.basename(self.folder)
        self.program = f"{self.folder}/muster"
        self.hosts, self.processes = [], []
        self.may_crash = False  # see AgentHost; set it before adding hosts
        os.chmod(self.folder, 0o755)
        os.link(PROGRAM, self.program)
        self.bridge = switches.Switch(self.switch)

    def close(self):
        """Stops the agents gracefully, so that each test also checks their shutdown."""
        with contextlib.ExitStack() as cleanups:
            for host in self.hosts:
                cleanups.callback(host.close)
            for host in [host for host in self.hosts if host.begin_shutdown()]:
                host.agent.wait(DEADLINE)

    def remove(self):
        """Like close(), but also frees the networks and files. For runs with hundreds of racks."""
        self.close()
        for host in self.hosts:
            host.remove()
        self.bridge.delete()
        shutil.rmtree(self.folder)

    def add(self, *flags):
        """One more host. Its agent does not run yet."""
        self.hosts.append(Host(self, len(self.hosts) + 1))
        self.hosts[-1].flags += flags
        return self.hosts[-1]

    def start(self, count, *flags):
        for _ in range(count):
            self.add(*flags).start()
        meet(self.hosts)
        return list(self.hosts)


def with_tolerance(seconds=1):
    """For a test that waits for a member to be marked failed, or asserts that none is.

    A stall can make a healthy member exceed such a short tolerance, so this is a timing test.
    """
    def decorate(method):
        method.tolerance = seconds
        return timing.test(limit=seconds / 2)(method)
    return decorate


class RackTest(unittest.TestCase):
    """Each test has a rack of its own. Load cannot reach the default tolerance of its agents."""

    def setUp(self):
        method = getattr(self, self._testMethodName)
        self.rack = Rack(getattr(method, "tolerance", DEADLINE))
        self.addCleanup(self.clean_up, self.rack)

    def clean_up(self, rack):
        rack.close()


class RemovedRackTest(RackTest):
    """Also ends the workers of servers, and frees the networks and files."""

    def clean_up(self, rack):
        rack.remove()


class ReleasedTest(RackTest):
    """Runs only with `tests/system/run --released`, because the releases may have to be built."""

    def setUp(self):
        super().setUp()
        self.first_release = os.environ["FIRST_RELEASE"]
        self.last_release = os.environ["LAST_RELEASE"]
        self.level_5_release = os.environ["LEVEL_5_RELEASE"]  # 0.12.0
