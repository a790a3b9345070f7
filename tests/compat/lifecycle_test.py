"""Released agents and commands agree with this version about instances, also after a rollback."""

import itertools
import re
import socket
import unittest
from pathlib import Path
from typing import NamedTuple

import releases
from cluster import Cluster
from tests.harness import agents
from tests.harness import programs

REFUSED = "connection refused"
DISCONNECTED = "the process that registered it disconnected"
CHECK_FAILED = "the health check failed with exit code 1"
FAILED = "the application failed with exit code 3"
STOPPED = "the application stopped with exit code 0"
CHECKED_PORT = 8000  # the other instances have port 1
CHECKED = {"check": "tcp", "every": "200ms"}


class State(NamedTuple):
    status: str
    reason: str = ""
    phase: str | None = None
    failing: bool = False
    crashes: int = 0


UP, DRAINING = State("up"), State("draining")
CRASHED = State("down", FAILED, "broken", failing=True, crashes=1)


def registered(reason, phase, crashes=0):
    """The state of an instance that is down, but still registered."""
    return State("down", reason, phase, failing=True, crashes=crashes)


def states(host):
    return {each["service"]: State(each["status"], each["reason"], each.get("phase"),
                                   each.get("failing", False), each.get("crashes", 0))
            for each in host.ask("GET", "/v1/services")["services"]}


def events(host, name):
    """The status and reason of each service.* event of this service."""
    types = "service.up,service.draining,service.down"
    found = host.ask("GET", f"/v1/history?type={types}&name={name}")
    return [(each["to"], each.get("reason", "")) for each in found]


def bytes_received(host):
    counters = re.findall(r'^muster_(?:udp|tcp)_bytes_total\{direction="in"\} (\d+)$',
                          host.ask_text("GET", "/metrics"), re.MULTILINE)
    assert len(counters) == 2, counters
    return sum(map(int, counters))


class Application:
    """A `muster run` command of this program, whose check and exit the test controls."""

    def __init__(self, host, program, name, *flags, passes=True):
        self.passing, self.code = Path(host.folder, f"{name}.passes"), Path(host.folder, name)
        self.code.unlink(missing_ok=True)
        if passes:
            self.pass_check()
        command = host.command(f"run --service={name}:1 --every=200ms", *flags,
                               f"--check=exec:test -e {self.passing}",
                               f"--check-timeout={agents.DEADLINE}s")
        script = f"until test -s {self.code}; do sleep 0.2; done; exit $(cat {self.code})"
        self.process = host.spawn(program, *command[1:], "--", "sh", "-c", script)

    def pass_check(self):
        self.passing.touch()

    def exit(self, code):
        self.code.write_text(str(code))
        assert self.process.wait(agents.DEADLINE) == code


class Hosts(unittest.TestCase):
    """`owner` has the instances, and all of `readers` must show them."""
    old = ""
    knows_failing = True  # 0.14.0 added the field `failing`, and crashes that stay listed

    def setUp(self):
        self.new = programs.tested()
        self.unused = iter(self.enterContext(Cluster(self.new, False)).hosts)
        self.readers = {}  # the program of each host
        self.wanted = {}
        self.wanted_events = {}

    def start(self, program, peer=None):
        host = next(self.unused)
        if peer:
            host.peers = [peer.address]
        host.install(program)
        host.start()
        self.readers[host] = program
        return host

    def start_owner(self, program):
        self.owner = self.start(program)
        self.listener = self.enterContext(
            socket.create_server((self.owner.address, CHECKED_PORT), backlog=4096))

    def replace(self, program, in_place=False):
        self.owner.install(program)
        if in_place:
            self.owner.succeeds("restart")
        else:
            self.owner.stop()
            self.owner.start()
        self.assertTrue(self.owner.runs_installed_program())
        self.readers[self.owner] = program

    def put(self, name, port=1, **body):
        self.owner.ask("PUT", f"/v1/services/{name}:{port}", body)

    def hold(self, name, port=1, body="{}"):
        """Returns a function that disconnects."""
        connection = agents.Connection(self.owner.socket)
        self.addCleanup(connection.close)
        connection.request("PUT", f"/v1/services/{name}:{port}?hold=1", body)
        response = connection.getresponse()
        self.assertEqual(response.status, 200)
        return lambda: (response.close(), connection.close())

    def expect(self, **changes):
        """Waits until all readers show these changes, and no others. None: it is not listed."""
        for name, state in changes.items():
            before = self.wanted.pop(name, None)
            if state:
                self.wanted[name] = state
            now = (state or State("down", "it was removed"))[:2]
            if now != before[:2] if before else now[0] != "down":
                self.wanted_events.setdefault(name, []).append(now)
        for host, program in self.readers.items():
            wanted = self.wanted if program == self.new else {
                name: state._replace(phase=None, crashes=0,
                                     failing=state.failing and self.knows_failing)
                for name, state in self.wanted.items()}
            agents.wait_for(lambda: self.difference(host, wanted))

    def difference(self, host, wanted):
        shown = states(host)
        return [f"{host.name} shows {name} as {shown.get(name)}, not {wanted.get(name)}"
                for name in sorted(shown | wanted) if shown.get(name) != wanted.get(name)]


class MixedCluster(Hosts):
    def test_older_members_agree_about_the_instances_of_a_new_host(self):
        self.start_owner(self.new)
        reader, older = self.start(self.new), self.start(self.old)
        self.change_registered_instances()
        self.end_instances()

        # The set now has the phases of ended instances. Once they are gone, it is patched again.
        late = self.start(self.old)
        self.expect()
        disconnect = self.hold("closed")
        self.hold("bare")
        self.put("killed")
        self.put("old_crash")
        self.expect(closed=UP, bare=UP, killed=UP,
                    old_crash=State("up", crashes=self.wanted["old_crash"].crashes))
        self.owner.succeeds("maintenance expired:1")
        self.put("flaky", status="down", reason="third")
        self.expect(expired=registered(REFUSED, "stopped"), flaky=registered("third", "broken", 3))

        for host in self.readers.keys() - {late}:
            for name in "starting", "expired":  # a reader may have seen "not checked yet" before
                self.assertIn(events(host, name), ([], [("down", REFUSED)]), host.name)
            for name, wanted in self.wanted_events.items():
                self.assertEqual(events(host, name), wanted, f"{name} on {host.name}")
        self.assertEqual(events(late, "expired"), [])

        # An older member passes the phases on, also those of ended instances.
        self.put("closed", status="draining")
        disconnect()
        self.expect(closed=State("down", DISCONNECTED, "stopped"))
        for host in self.owner, reader:
            host.kill()
            del self.readers[host]
        self.start(self.new, older)
        self.expect()

    def change_registered_instances(self):
        """These changes travel as patches, if all members are at least 0.14.0."""
        self.put("starting", **CHECKED, start_period="24h")
        self.put("expired", **CHECKED, start_period="1s")
        self.put("checked", CHECKED_PORT, **CHECKED)
        for name in "flaky", "paused", "removed":
            self.put(name)
        slow = Application(self.owner, self.new, "slow", "--start-period=0s", passes=False)
        self.expect(starting=registered(REFUSED, "starting"), expired=registered(REFUSED, "broken"),
                    slow=registered(CHECK_FAILED, "broken"), checked=UP, flaky=UP, paused=UP,
                    removed=UP)

        slow.pass_check()
        self.put("flaky", status="down", reason="first")
        self.put("paused", status="draining")
        self.owner.succeeds("deregister removed:1")
        self.expect(slow=UP, flaky=registered("first", "broken"), paused=DRAINING, removed=None)
        self.put("flaky", status="up")
        self.put("paused", status="down", reason="by hand")
        self.expect(flaky=UP, paused=registered("by hand", "stopped"))
        self.put("flaky", status="down", reason="second")
        self.expect(flaky=registered("second", "broken", 2))
        self.put("flaky", status="up")
        self.expect(flaky=State("up", crashes=2))

    def end_instances(self):
        disconnects = [self.hold("bare"), self.hold("closed"),
                       self.hold("holder", CHECKED_PORT, '{"check": "tcp"}')]
        runs = {name: Application(self.owner, program, name) for name, program in (
            ("crash", self.new), ("done", self.new), ("killed", self.old), ("old_crash", self.old),
            ("old_done", self.old))}
        self.expect(bare=UP, closed=UP, holder=UP, **dict.fromkeys(runs, UP))
        self.put("closed", status="draining")
        self.expect(closed=DRAINING)

        for disconnect in disconnects:
            disconnect()
        runs.pop("killed").process.kill()
        for name, application in runs.items():
            application.exit(3 if name.endswith("crash") else 0)
        agents.wait_for(lambda: states(self.owner)["holder"] == UP)
        self.listener.close()
        # Before 0.14.0, `muster run` reported only the exit code, and no crash stayed listed.
        is_recent = self.knows_failing
        self.expect(
            **dict.fromkeys(("bare", "killed"), State("down", DISCONNECTED, "broken")),
            closed=State("down", DISCONNECTED, "stopped"), checked=registered(REFUSED, "broken"),
            holder=CRASHED._replace(reason=DISCONNECTED), crash=CRASHED,
            done=State("down", STOPPED, "stopped"),
            old_done=State("down", STOPPED if is_recent else "exit code 0", "stopped"),
            old_crash=CRASHED if is_recent else State("down", "exit code 3", "broken"))

    def test_a_new_member_infers_the_phases_on_an_older_host(self):
        self.start_owner(self.old)
        reader = self.start(self.new)

        def expect(**wanted):
            def shown():
                return {name: state.phase or state.status for name, state in states(reader).items()}

            agents.wait_for(lambda: shown() != wanted and f"the phases are {shown()}")
            self.assertEqual(*({name: (state.status, state.reason) for name, state in each.items()}
                               for each in (states(reader), states(self.owner))))

        self.put("checked", CHECKED_PORT, **CHECKED)
        disconnects = [self.hold("bare"), self.hold("closed")]
        crash, done, old_crash, old_done = (
            Application(self.owner, program, name, *flags) for name, program, *flags in (
                ("crash", self.new, "--start-period=5m"), ("done", self.new),
                ("old_crash", self.old), ("old_done", self.old)))
        slow = Application(self.owner, self.new, "slow", "--start-period=0s", passes=False)
        agents.wait_for(lambda: "slow:1 has not come up within" not in self.owner.log())
        self.put("closed", status="draining")
        expect(checked="up", bare="up", closed="draining", crash="up", done="up", old_crash="up",
               old_done="up")

        self.listener.close()
        for disconnect in disconnects:
            disconnect()
        for application, code in (crash, 3), (done, 0), (old_crash, 3), (old_done, 0):
            application.exit(code)
        slow.pass_check()
        ended = dict(checked="broken", bare="broken", closed="stopped", crash="broken",
                     done="stopped", old_crash="broken", old_done="stopped")
        expect(**ended, slow="up")
        for host in self.readers:
            self.assertEqual(events(host, "slow"), [("up", "")])

        # The events that the older agent has stored get the same phases after an upgrade.
        self.replace(self.new)
        stored = self.owner.ask("GET", "/v1/history?type=service.down")
        phases = {each["service"]["name"]: each["service"]["phase"] for each in reversed(stored)}
        self.assertEqual({name: phases.get(name) for name in ended}, ended)


class Rollback(Hosts):
    def test_instances_survive_a_rollback_and_a_second_upgrade(self):
        self.start_owner(self.new)
        self.put("api")
        self.put("checked", CHECKED_PORT, **CHECKED, start_period="24h")
        self.put("down", status="down", reason="why")
        disconnect = self.hold("holder", CHECKED_PORT, '{"check": "tcp"}')
        crash = Application(self.owner, self.new, "crash")
        Application(self.owner, self.new, "running")
        self.expect(api=UP, checked=UP, down=registered("why", "broken"), holder=UP, crash=UP,
                    running=UP)
        disconnect()  # its port stays open, as if another process had taken it
        crash.exit(3)
        crashes = {"holder": CRASHED._replace(reason=DISCONNECTED), "crash": CRASHED}
        self.expect(**crashes)

        for in_place, program in itertools.product((True, False), (self.old, self.new)):
            self.replace(program, in_place)
            if not self.knows_failing:
                self.wanted = {name: self.wanted[name] for name in self.wanted.keys() - crashes}
            self.expect()
            for name in crashes:
                self.assertEqual(events(self.owner, name).count(("up", "")), 1, name)
            self.assertIn(FAILED, self.owner.run("history -o wide")[1])
            self.assertEqual(self.owner.ask("GET", "/v1/history?type=history.lost"), [])
        self.assertNotIn("service.dropped", self.owner.log())

    def difference(self, host, wanted):
        """An agent that does not keep crashes may list them until it gives up on their holders."""
        shown = states(host)
        ended = {name: shown[name] for name in ("holder", "crash")
                 if name in shown and shown[name].status == "down"}
        return super().difference(host, ended | wanted)


class Patches(Hosts):
    def test_the_older_member_preserves_the_listing_byte(self):
        """Otherwise, the hash of each patched set would differ, and it would pull the whole set."""
        self.start_owner(self.new)
        older = self.start(self.old)
        names, filler, outages = [f"s{number}" for number in range(60)], "x" * 400, range(2, 12)
        for name in names:
            self.put(name, status="down", tags={"filler": filler})
        self.put("flaky")
        self.put("flaky", status="down")
        self.expect(**dict.fromkeys([*names, "flaky"], registered("", "broken")))
        before = bytes_received(older)
        for outage in outages:
            self.put("flaky", status="up")
            self.put("flaky", status="down", reason=str(outage))
            self.expect(flaky=registered(str(outage), "broken", outage))
        whole_sets = len(outages) * len(names) * len(filler)
        self.assertLess(bytes_received(older) - before, whole_sets / 2)


class FirstRelease(Hosts):
    def test_the_first_release_restores_registrations_that_were_saved_with_a_crash(self):
        self.start_owner(self.new)
        self.put("api")
        crash = Application(self.owner, self.new, "crash")
        self.expect(api=UP, crash=UP)
        crash.exit(3)
        self.expect(crash=CRASHED)
        self.replace(self.old)
        self.assertEqual(states(self.owner), {"api": UP})


def load_tests(loader, *_):
    released = releases.all_programs()
    suite = unittest.TestSuite()
    for base, version in ((MixedCluster, 7), (MixedCluster, 9), (Rollback, 7), (Rollback, 9),
                          (Patches, 9), (FirstRelease, 1)):
        commit = releases.COMMITS[version]
        case = type(f"lifecycle_{base.__name__}_with_{commit}", (base,),
                    {"old": released[commit], "knows_failing": version >= 9})
        suite.addTests(loader.loadTestsFromTestCase(case))
    return suite
