"""Test programs that embed a member and run on the hosts of a rack, controlled through a socket."""

import contextlib
import dataclasses
import functools
import os
import pickle
import shutil
import socket
import subprocess
import sys
from pathlib import Path

from tests.harness import agents
from tests.harness import rack
from tests.harness.programs import TOP
from tests.harness.rack import until
from tools.examples.library import muster

SOURCES = Path(__file__).resolve().parent / "programs"
HEADERS = f"-I{TOP}/src/embed/include"
STRICT = ["-Wall", "-Wextra", "-Werror", "-pedantic"]
TOLERANCE = 4  # in seconds, for the tests that need a short one
# A sanitized library needs this shared object, which a program must load before any other.
SANITIZER_RUNTIME = os.environ.get("SANITIZER_RUNTIME")


def with_runtime(*command: str, finds_leaks: bool = True) -> list[str]:
    """The command for a program that loads the library, which may be sanitized."""
    if not SANITIZER_RUNTIME:
        return list(command)
    options = f"{os.environ.get('ASAN_OPTIONS', '')}:detect_leaks={finds_leaks:d}"
    return ["env", f"LD_PRELOAD={SANITIZER_RUNTIME}", f"ASAN_OPTIONS={options}", *command]


def succeed(*command, **options):
    """All that the command prints."""
    done = subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=10 * agents.DEADLINE, **options)
    assert done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout}"
    return done.stdout


def error_of(function, *arguments, **options):
    try:
        function(*arguments, **options)
    except muster.Error as error:
        return error
    raise AssertionError(f"no error for {arguments}")


def write_key(host, key):
    """Returns the path of the key file."""
    path = Path(f"{host.data}.keys")
    path.touch(0o600)
    path.write_text(key, encoding="ascii")
    return path


def settings_of(host):
    """The flags of the host's agent as settings, but no data folder."""
    return [flag.removeprefix("--") for flag in host.all_flags()
            if not flag.startswith("--data-dir=")]


class Program:
    """A process on a host. Its last argument is a socket, through which the test talks to it."""

    def __init__(self, host, command, kind):
        self.host = host
        self.output = f"{host.data}.output"
        self.socket, other = socket.socketpair(type=kind)
        self.socket.settimeout(2 * agents.DEADLINE)
        with other, open(self.output, "ab") as output:
            self.process = subprocess.Popen(
                [*host.namespace, *command, str(other.fileno())], env=host.environment,
                pass_fds=[other.fileno()], stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        host.processes.append(self.process)

    def ended(self):
        return AssertionError(f"the program on {self.host.name} has ended with "
                              f"{self.process.wait(agents.DEADLINE)}: {rack.read(self.output)}")

    def kill(self):
        self.process.kill()
        self.process.wait()

    def end(self):
        """The program returns from main()."""
        self.socket.shutdown(socket.SHUT_RDWR)
        if self.process.wait(agents.DEADLINE) != 0:
            raise self.ended()

    def check_silence(self):
        self.socket.close()
        assert not rack.read(self.output), f"{self.host.name} printed {rack.read(self.output)}"


class PythonProgram(Program):
    """It has the methods of muster.Node, and those of programs/host.py."""

    def __init__(self, host):
        # Python itself does not free all its memory when it exits.
        command = with_runtime(sys.executable, "-BS", f"{SOURCES}/host.py", finds_leaks=False)
        super().__init__(host, command, socket.SOCK_STREAM)
        self.answers = self.socket.makefile("rb")
        self.seen = []

    def __getattr__(self, name):
        return functools.partial(self.call, name)

    def call(self, name, *arguments, **options):
        self.socket.sendall(pickle.dumps((name, arguments, options)))
        try:
            answer = pickle.load(self.answers)
        except EOFError:
            raise self.ended() from None
        if isinstance(answer, Exception):
            raise answer
        return answer

    def check_silence(self):
        self.answers.close()
        super().check_silence()

    def statuses(self, service=None):
        """Such as ["n1 alive"]."""
        return sorted(f"{each.name} {each.status}" for each in self.members(service))

    def events(self, kind=None):
        """All events so far, or those of a type. The report of a failed test shows the last."""
        new = self.waiting_events()
        with open(self.host.log_file, "a", encoding="utf-8") as log:
            log.writelines(f"{each.type} {each.member and each.member.name} {each.name} "
                           f"{each.detail}\n" for each in new)
        self.seen += new
        return [each for each in self.seen if kind in (None, each.type)]

    def event(self, kind, about=None):
        """Waits for an event of this type, about the member with this name."""
        def found():
            return [each for each in self.events(kind)
                    if about is None or each.member.name == about]
        agents.wait_for(lambda: not found() and f"{self.host.name} has no event {kind}")
        return found()[-1]


@dataclasses.dataclass(frozen=True)
class Outcome:
    code: int
    cause: str
    text: str


class CProgram(Program):
    """programs/host.c, which lists its commands."""

    def __init__(self, host, program):
        super().__init__(host, with_runtime(program), socket.SOCK_SEQPACKET)

    def send(self, *words):
        with contextlib.suppress(ConnectionError):  # answer() says how it has ended
            self.socket.send("\n".join(map(str, words)).encode())

    def call(self, *words):
        self.send(*words)
        return self.answer()

    def answer(self):
        try:
            answer = self.socket.recv(4096).decode()
        except ConnectionError:
            answer = ""
        if not answer:
            raise self.ended()
        code, cause, text = answer.split("\n", 2)
        return Outcome(int(code), cause, text)

    def succeeds(self, *words):
        outcome = self.call(*words)
        assert outcome.code == muster.OK, f"{words}: {outcome}"


class LibraryTest(rack.RackTest):
    """All members have a key. A program that prints anything makes its test fail."""

    def setUp(self):
        super().setUp()
        self.folder = self.rack.folder
        self.library = f"{self.folder}/libmuster.so.0"
        self.install_library(os.environ["TESTED_LIBRARY"])
        os.symlink("libmuster.so.0", f"{self.folder}/libmuster.so")
        if SANITIZER_RUNTIME:  # for the linker
            os.symlink(SANITIZER_RUNTIME, f"{self.folder}/{Path(SANITIZER_RUNTIME).name}")
        self.key = self.new_key()

    def install_library(self, path):
        """Programs that start from now on load this one."""
        shutil.copy(path, f"{self.library}.new")
        os.replace(f"{self.library}.new", self.library)

    def new_key(self):
        return succeed(self.rack.program, "keygen")

    def build(self, compiler, name, *arguments, headers=HEADERS):
        """Returns the path of the result. `-lmuster` finds the library."""
        succeed(compiler, headers, f"-L{self.folder}", f"-Wl,-rpath,{self.folder}", "-o", name,
                *map(str, arguments), cwd=self.folder)
        return f"{self.folder}/{name}"

    def check_every_method(self, program):
        """Runs a build of programs/every_method.cpp."""
        files = [write_key(self.rack.add(), self.key) for _ in range(2)]
        self.assertEqual(succeed(*with_runtime(program), *files, self.new_key().strip()), "")

    def add_host(self, *settings):
        host = self.rack.add(*(f"--{each}" for each in ("restart-grace=0s", *settings)))
        host.flags.append(f"--key-file={write_key(host, self.key)}")
        host.environment["LD_LIBRARY_PATH"] = self.folder
        return host

    def start_agent(self, *settings):
        host = self.add_host(*settings)
        host.start()
        return host

    def watch(self, program):
        self.addCleanup(program.check_silence)
        return program

    def python_on(self, host):
        return self.watch(PythonProgram(host))

    def start_member(self, *settings, host=None):
        """A member in Python that is ready, on a new host unless one is given."""
        program = self.python_on(host or self.add_host())
        program.open(*settings_of(program.host), *settings)
        program.ready(agents.DEADLINE)
        return program

    def start_cluster(self, *settings):
        """Two agents, and a member in Python with these settings."""
        first, second = self.start_agent(), self.start_agent()
        member = self.start_member(*settings)
        self.meet([first, second], [member])
        return first, second, member

    def meet(self, hosts, members):
        """Waits until these agents and members show all hosts of the rack as alive."""
        for host in hosts:
            until(host.members, rack.places(self.rack.hosts))
        for member in members:
            until(member.statuses, [f"{host.name} alive" for host in self.rack.hosts])


def shown(agent, name):
    """The status and the reason of each member with this name, as the agent lists them."""
    members = agent.ask("GET", "/v1/members")["members"]
    return sorted((each["status"], each["reason"]) for each in members if each["name"] == name)


def statuses(agent, name):
    return [status for status, _ in shown(agent, name)]


def failures(agent):
    """The members that have ever failed, in the agent's history."""
    events = agent.ask("GET", "/v1/history")
    return [each["member"]["name"] for each in events if each["type"] == "member.failed"]
