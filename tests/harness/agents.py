"""Starts a real agent, talks to it, and stops it."""

import contextlib
import dataclasses
import http.client
import json
import os
import re
import shlex
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Container, Iterable, Sequence
from pathlib import Path
from typing import Any

DEADLINE = 120  # seconds; it only detects a hang, so load must not be able to reach it
LOG_LINES = 15  # of each host, in a report
WEB_SERVER = str(Path(__file__).resolve().parents[1] / "e2e/harness/web_server.py")

CRASH_SIGNALS = (signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV,
                 signal.SIGSYS, signal.SIGTRAP)
# The first line of a sanitizer's report, or of the agent's own crash report.
CRASH_REPORT = re.compile(r"^.*(?:(?:ERROR|WARNING): \w+Sanitizer|:\d+: runtime error: "
                          r"|event\W+agent\.crashed)", re.MULTILINE)
CRASH_REPORT_BYTES = 8000


class Failure(AssertionError):
    """A test or a benchmark cannot go on."""


class SafetyFailure(Failure):
    """A crash, a sanitizer report, or a forbidden loss or duplicate. It is never retried."""


def check_for_crash(name: str, exit_code: int | None, output: str) -> None:
    if report := CRASH_REPORT.search(output):
        raise SafetyFailure(f"{name} has crashed:\n{output[report.start():][:CRASH_REPORT_BYTES]}")
    if exit_code and -exit_code in CRASH_SIGNALS:
        raise SafetyFailure(f"{name} has crashed with {signal.Signals(-exit_code).name}")


def wait_for(find_fault: Callable[[], object]) -> None:
    """Waits until the function finds no fault."""
    end = time.monotonic() + DEADLINE
    while fault := find_fault():
        if time.monotonic() > end:
            raise Failure(f"still after {DEADLINE} s: {fault}")
        time.sleep(0.1)


def clean_environment() -> dict[str, str]:
    """The environment of this process, without the settings of other agents."""
    return {name: value for name, value in os.environ.items() if not name.startswith("MUSTER_")}


class Connection(http.client.HTTPConnection):
    """To the API socket of an agent."""

    def __init__(self, path: str, seconds: float = DEADLINE) -> None:
        super().__init__("muster", timeout=seconds)
        self.path = path

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.path)


@dataclasses.dataclass(frozen=True)
class Answer:
    status: int
    headers: http.client.HTTPMessage
    text: str


class AgentHost:
    """One agent, and the programs beside it. All of them write to one log.

    A test may change the attributes before it starts the agent. It must call close().
    """

    agent: subprocess.Popen[bytes]  # from launch() on

    def __init__(self, program: str, name: str, data: str, flags: Iterable[str] = ()) -> None:
        self.program, self.name, self.data, self.flags = program, name, data, list(flags)
        self.socket = f"{data}/agent.sock"
        self.log_file = f"{data}.log"
        self.namespace: list[str] = []  # words that enter the host's network, such as nsenter
        self.before: list[str] = []     # more words in front of each program, such as prlimit
        self.environment = clean_environment()
        self.directory: Path | None = None  # the working directory of its programs
        self.processes: list[subprocess.Popen[bytes]] = []
        self.may_crash = False  # for a test that crashes one of the processes on purpose
        self.final_log: str | None = None  # from close() on, because the file may then be removed
        REPORTED.hosts.append(self)

    # ---- processes ----

    def spawn(self, *command: str) -> subprocess.Popen[bytes]:
        with open(self.log_file, "ab") as log:
            process = subprocess.Popen(
                [*self.namespace, *self.before, *command], cwd=self.directory,
                env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.processes.append(process)
        return process

    def close(self) -> None:
        """Kills all its processes. Fails if one of them has crashed."""
        for process in reversed(self.processes):
            process.kill()
            process.wait()
        self.final_log = self.log()
        self.check_for_crashes()

    def check_for_crashes(self) -> None:
        if not self.may_crash:
            check_for_crash(f"a process of {self.name}", None, self.log())
            for process in self.processes:
                check_for_crash(str(process.args), process.poll(), "")

    def log(self) -> str:
        try:
            return Path(self.log_file).read_text(encoding="utf-8", errors="replace")
        except FileNotFoundError:
            return self.final_log or ""

    def end_of_log(self) -> str:
        return "".join(f"{self.name}: {line}\n" for line in self.log().splitlines()[-LOG_LINES:])

    # ---- the agent ----

    def all_flags(self) -> list[str]:
        return [f"--name={self.name}", f"--data-dir={self.data}", *self.flags]

    def launch(self, *variables: str, only: Sequence[str] = ()) -> subprocess.Popen[bytes]:
        """Does not wait. `variables` are arguments of `env`, and `only` replaces all flags."""
        self.agent = self.spawn("env", *variables, self.program, "agent",
                                *(only or self.all_flags()))
        return self.agent

    def start(self, *variables: str) -> None:
        """Returns when the agent answers."""
        self.launch(*variables)
        wait_for(lambda: self.why_not("live"))

    def why_not(self, health: str) -> str:
        """`health` is "live" or "ready". The result is empty if the agent says that it is."""
        if self.agent.poll() is not None:
            self.check_for_crashes()
            raise Failure(f"{self.name} has ended:\n{self.end_of_log()}")
        try:
            answer = self.ask("GET", f"/v1/health/{health}", expected=(200, 503))
        except OSError as error:
            return f"{self.name} does not answer: {error}"
        return "" if answer.get(health) else f"{self.name} is not {health}: {answer}"

    def kill(self) -> None:
        self.agent.kill()
        self.agent.wait()

    def stop(self) -> None:
        self.agent.terminate()
        if code := self.agent.wait(DEADLINE):
            self.check_for_crashes()
            raise Failure(f"{self.name} has stopped with exit code {code}")

    # ---- its API ----

    def request(self, method: str, path: str, body: str | None = None) -> Answer:
        with contextlib.closing(Connection(self.socket)) as connection:
            connection.request(method, path, body)
            answer = connection.getresponse()
            return Answer(answer.status, answer.headers, answer.read().decode())

    def ask_text(self, method: str, path: str, body: object = None,
                 expected: Container[int] = (200,)) -> str:
        """Sends the body as JSON. Fails if the answer has another status."""
        answer = self.request(method, path, None if body is None else json.dumps(body))
        if answer.status not in expected:
            raise Failure(f"{self.name}: {method} {path}: {answer.status} {answer.text}")
        return answer.text

    def ask(self, method: str, path: str, body: object = None,
            expected: Container[int] = (200,)) -> Any:
        return json.loads(self.ask_text(method, path, body, expected))

    # ---- its commands ----

    def command(self, line: str, *words: str) -> list[str]:
        """A command for this agent. `line` is split as by a shell, and `words` are not."""
        return [self.program, f"--agent={self.socket}", *shlex.split(line), *words]

    def run(self, line: str, *words: str, stdin: str = "") -> tuple[int, str]:
        """The exit code of a command, and all that it prints."""
        done = subprocess.run(self.command(line, *words), env=self.environment, text=True,
                              input=stdin or None, stdin=None if stdin else subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=2 * DEADLINE)
        if not self.may_crash:
            check_for_crash(f"{self.name}: muster {line}", done.returncode, done.stdout)
        return done.returncode, done.stdout

    def succeeds(self, line: str, *words: str) -> None:
        code, said = self.run(line, *words)
        if code != 0:
            raise Failure(f"{self.name}: muster {' '.join([line, *words])}: {said}")


class Reported(threading.local):
    """The hosts that this thread has made. The report of a failed test shows their logs."""

    def __init__(self) -> None:
        self.hosts: list[AgentHost] = []

    def forget_closed(self) -> None:
        self.hosts = [host for host in self.hosts if host.final_log is None]

    def logs(self) -> str:
        return "".join(host.end_of_log() for host in self.hosts)


REPORTED = Reported()
