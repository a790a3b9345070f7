"""The library neither changes the state of the process that embeds it nor terminates it."""

import contextlib
import os
import random
import signal
import socket
import struct
from pathlib import Path

import pytest

from tests.harness import agents
from tests.harness import timing
from tests.harness.rack import read
from tests.harness.rack import sh
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.system.library.embedded import CProgram
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import SOURCES
from tests.system.library.embedded import TOLERANCE
from tests.system.library.embedded import error_of
from tests.system.library.embedded import failures
from tests.system.library.embedded import settings_of
from tests.system.library.embedded import shown
from tests.system.library.embedded import statuses
from tools.examples.library import muster

PORT = 7946
STRANGER = "10.22.0.100"
SIGNALS_OF_LIBC = {32, 33}  # glibc takes them for itself when a program starts its first thread


def status(path):
    return dict(line.split(":\t", 1) for line in read(f"{path}/status").splitlines()
                if ":\t" in line)


def signals(mask):
    return {number for number in range(1, 65) if int(mask, 16) >> number - 1 & 1} - SIGNALS_OF_LIBC


def descriptors(program):
    """What each one is."""
    found = {}
    for each in Path(f"/proc/{program.process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            found[int(each.name)] = os.readlink(each)
    return found


def threads(program):
    """Without the main thread."""
    pid = str(program.process.pid)
    return [each for each in Path(f"/proc/{pid}/task").iterdir() if each.name != pid]


def state(program):
    path = f"/proc/{program.process.pid}"
    fields = status(path)
    return {**{name: signals(fields[name]) for name in ("SigCgt", "SigIgn", "SigBlk", "ShdPnd")},
            "name": fields["Name"], "umask": fields["Umask"], "limits": read(f"{path}/limits"),
            "directory": os.readlink(f"{path}/cwd")}


class HostProcessTest(LibraryTest):
    def setUp(self):
        super().setUp()
        self.program = self.build("gcc", "host", "-std=c99", "-Wall", "-Wextra", "-Werror",
                                  SOURCES / "host.c", "-lmuster")

    def start_c(self, host):
        program = self.watch(CProgram(host, self.program))
        program.succeeds("nothing")
        return program

    def start_pair(self, *settings):
        """An agent, and a C program whose member has joined it."""
        agent, host = self.start_agent(), self.add_host()
        host.flags += [f"data-dir={host.data}", *settings]
        program = self.start_c(host)
        program.succeeds("open", *settings_of(host))
        program.succeeds("ready")
        self.meet([agent], [])
        return agent, program

    def plug_in(self):
        """Connects the test's own network to the switch."""
        switch = self.rack.switch
        sh(f"ip link add eth0 up type veth peer name stranger netns {switch}\n"
           f"ip address add {STRANGER}/24 dev eth0; ip -n {switch} link set stranger master br0 up")
        self.addCleanup(sh, "ip link del eth0")

    def check_libuv_pipe_remains(self, before, program):
        """libuv opens one pipe for the whole process."""
        after = descriptors(program)
        added = [after.pop(number) for number in set(after) - set(before)]
        self.assertEqual(after, before)
        self.assertRegex(" ".join(added), r"^(|(pipe:\S+) \2)$")

    def test_signals_limits_threads_and_descriptors_stay_as_they_were(self):
        agent, host = self.start_agent(), self.add_host()
        program = self.start_c(host)
        before, had = state(program), descriptors(program)
        program.succeeds("open", *settings_of(host), f"data-dir={host.data}", "join=localhost:1")
        program.succeeds("ready")
        self.meet([agent], [])
        agent.succeeds("keys rotate")
        self.assertEqual(state(program), before)
        self.assertTrue(threads(program))
        blockable = set(range(1, 65)) - SIGNALS_OF_LIBC - {signal.SIGKILL, signal.SIGSTOP}
        for mask in filter(None, (status(thread).get("SigBlk") for thread in threads(program))):
            self.assertEqual(signals(mask), blockable)
        program.succeeds("leave")
        program.succeeds("close")
        self.assertEqual(state(program), before)
        until(lambda: threads(program), [])
        self.check_libuv_pipe_remains(had, program)
        program.end()

    def test_200_opens_and_closes_leak_nothing(self):
        host = self.add_host()
        program = self.start_c(host)
        before = descriptors(program)
        for number in range(200):
            folder = [f"data-dir={host.data}"] if number % 4 == 0 else []
            program.succeeds("open", *settings_of(host), *folder)
            if number % 10 == 0:
                self.assertEqual(program.call("join", "localhost:1").code, muster.FAILED)
            program.succeeds("close")
            outcome = program.call("open", *settings_of(host), "bind=10.22.0.99")
            self.assertIn("cannot listen", outcome.text)
        until(lambda: threads(program), [])
        self.check_libuv_pipe_remains(before, program)
        program.end()

    def test_a_program_may_end_without_a_close(self):
        agent, program = self.start_pair()
        program.end()
        until(lambda: shown(agent, "n2"), [("failed", "process gone")])

    def test_a_child_of_fork_does_not_disturb_the_member(self):
        agent, program = self.start_pair()
        program.succeeds("fork")
        for command in ["ready"], ["offer", "web:80"], ["leave"]:
            self.assertEqual(program.call(*command).code, muster.STOPPED)
        program.succeeds("close")
        agent.succeeds("send after-the-fork --wait 2")
        self.assertEqual(shown(agent, "n2"), [("alive", "")])

    def test_a_child_of_fork_takes_over_from_its_dead_parent(self):
        agent, program = self.start_pair()
        program.succeeds("fork")
        program.kill()
        until(lambda: shown(agent, "n2"), [("failed", "process gone")])
        program.succeeds("open", *settings_of(program.host))
        program.succeeds("ready")
        until(lambda: statuses(agent, "n2"), ["alive"])
        program.succeeds("leave")
        program.succeeds("close")

    def test_closed_standard_descriptors_are_an_error(self):
        host = self.add_host()
        for closed in [0], [1], [2], [0, 1], [0, 1, 2]:
            program = self.start_c(host)
            for number in closed:
                program.succeeds("close-descriptor", number)
            before = descriptors(program)
            self.assertEqual(program.call("open", *settings_of(host)).cause, "stdio_closed")
            self.assertEqual(descriptors(program), before)
            program.end()

    @pytest.mark.unsanitized("the preloaded runtime needs free descriptors to check virtual calls")
    def test_too_few_descriptors_are_an_error(self):
        host = self.add_host()
        settings = [*settings_of(host), f"data-dir={host.data}"]
        codes = []
        for limit in range(3, 40):
            program = self.start_c(host)
            before = descriptors(program)
            program.succeeds("limit-descriptors", limit)
            outcome = program.call("open", *settings)
            codes.append(outcome.code)
            if outcome.code != muster.OK:
                self.assertEqual(outcome.code, muster.FAILED, outcome)
                self.assertRegex(outcome.text, "(?i)descriptors|too many open files")
                program.succeeds("limit-descriptors", 100)
                program.succeeds("open", *settings)
            program.succeeds("close")
            self.check_libuv_pipe_remains(before, program)
            program.end()
        self.assertEqual((codes[0], codes[-1]), (muster.FAILED, muster.OK))

    @with_tolerance(TOLERANCE)
    def test_the_member_survives_file_descriptor_exhaustion(self):
        agent, program = self.start_pair()
        self.plug_in()
        program.succeeds("limit-descriptors", 3)
        with contextlib.ExitStack() as stack:
            for _ in range(5):
                stack.enter_context(socket.create_connection((program.host.ip, PORT)))
            self.assertEqual(program.call("join", agent.ip).code, muster.FAILED)
        program.succeeds("limit-descriptors", 100)
        program.succeeds("join", agent.ip)
        agent.succeeds("keys rotate")
        self.assertEqual(failures(agent), [])

    @timing.test(limit=0.5)  # an attempt to join ends after 1.5 s
    def test_a_peer_that_hangs_up_causes_no_sigpipe(self):
        self.plug_in()
        peer, program = self.start_c(self.add_host()), self.start_c(self.add_host())
        for each in peer, program:
            each.succeeds("open", f"name={each.host.name}")
            each.succeeds("ready")
        with socket.create_connection((peer.host.ip, PORT), agents.DEADLINE) as connection:
            hello = connection.recv(65536)

        # The connection is gone when the member reads this hello, and writes its request.
        with socket.create_server((STRANGER, PORT)) as server:
            server.settimeout(agents.DEADLINE)
            program.send("join", STRANGER)
            with server.accept()[0] as connection:
                connection.recv(65536)
                program.process.send_signal(signal.SIGSTOP)
                until(lambda: {status(each)["State"][0] for each in threads(program)}, {"T"})
                connection.sendall(hello)
                connection.shutdown(socket.SHUT_WR)
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        program.process.send_signal(signal.SIGCONT)
        self.assertEqual(program.answer().code, muster.FAILED)
        pending = [signals(status(each)["SigPnd"]) for each in threads(program)]
        self.assertIn({signal.SIGPIPE}, pending, "the test has broken no pipe")
        program.succeeds("join", peer.host.ip)
        program.succeeds("close")
        program.end()

    @with_tolerance(TOLERANCE)
    def test_malformed_packets_and_debug_logging_write_nothing_to_stdout_or_stderr(self):
        agent, host = self.start_agent(), self.add_host()
        # Without a key, garbage gets as far as protobuf, which has a log of its own.
        plain = self.rack.add()
        plain.flags, plain.environment = [], host.environment
        self.plug_in()
        chance = random.Random(1)
        for member in [self.start_member("log-level=debug", host=each) for each in (host, plain)]:
            address = (member.host.ip, PORT)
            with socket.socket(type=socket.SOCK_DGRAM) as datagrams:
                for size in range(0, 1400, 14):
                    datagrams.sendto(chance.randbytes(size), address)
            for text in b"GET / HTTP/1.1\r\n\r\n", chance.randbytes(3), chance.randbytes(1000):
                with socket.create_connection(address) as connection:
                    connection.sendall(text)
            until(lambda: member.counters()["packets_rejected"] > 0)
            self.assertEqual(error_of(member.join, STRANGER, agents.DEADLINE).code, muster.FAILED)
            member.leave(agents.DEADLINE)
            member.event("self.stopped")
            self.assertTrue(member.events("log"))
            self.assertNotIn(self.key.strip(), member.host.log())
            member.close()
            member.end()
        self.assertEqual(failures(agent), [])
