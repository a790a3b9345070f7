"""A cluster of member.c or member.go, what its members know, and what they cost."""

import dataclasses
import os
import socket
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from tests.harness.agents import Failure

PORT = 7946  # the default of both libraries
# Seconds. memberlist mends a lost message only at its next full exchange, every 30 s.
DEADLINE = 120

Schedstat = dict[str, tuple[int, int]]  # by thread: nanoseconds on a core, and how often it got one


def wait_for(find_fault: Callable[[], str]) -> None:
    end = time.monotonic() + DEADLINE
    while fault := find_fault():
        if time.monotonic() > end:
            raise Failure(f"still after {DEADLINE} s: {fault}")
        time.sleep(0.2)


@dataclasses.dataclass(frozen=True)
class News:
    time_ns: int
    is_up: bool
    name: str


class Member:
    """One process. Each start has a new log."""

    def __init__(self, program: Path, name: str, ip: str, key: bytes) -> None:
        self.program, self.name, self.ip = program, name, ip
        self.folder = program.parent / name
        self.folder.mkdir()
        (self.folder / "keys").touch(0o600)
        (self.folder / "keys").write_bytes(key)
        self.process: subprocess.Popen[bytes] | None = None

    def start(self, *peer: str) -> None:
        with open(self.folder / "out", "wb") as out, open(self.folder / "err", "wb") as err:
            # No other variables, because GOGC and others would change the defaults.
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig=KILL", self.program, self.name, self.ip,
                 self.folder / "keys", *peer],
                env={"PATH": os.defpath}, stdin=subprocess.DEVNULL, stdout=out, stderr=err)

    def kill(self) -> None:
        if self.process:
            self.process.kill()

    def close(self) -> None:
        self.kill()
        if self.process:
            self.process.wait()

    def proc(self) -> Path:
        """Its folder in /proc. Fails if the process has ended."""
        if not self.process or self.process.poll() is not None:
            raise Failure(f"{self.name} has ended: {(self.folder / 'err').read_text()}")
        return Path(f"/proc/{self.process.pid}")

    def why_not_listening(self) -> str:
        self.proc()
        with socket.socket() as probe:
            return f"{self.name} does not listen" if probe.connect_ex((self.ip, PORT)) else ""

    def news(self) -> list[News]:
        """About the others. The last line may be incomplete."""
        self.proc()
        lines = map(str.split, (self.folder / "out").read_text().split("\n")[:-1])
        return [News(int(at), what == "up", name) for at, what, name in lines if name != self.name]

    def sees_up(self) -> set[str]:
        latest = {news.name: news.is_up for news in self.news()}
        return {self.name} | {name for name, is_up in latest.items() if is_up}

    def schedstat(self) -> Schedstat:
        fields = {task.name: (task / "schedstat").read_text().split()
                  for task in (self.proc() / "task").iterdir()}
        return {thread: (int(ran), int(turns)) for thread, (ran, _, turns) in fields.items()}

    def memory(self, *fields: str) -> int:
        """The sum of these fields of smaps_rollup, in bytes."""
        lines = map(str.split, (self.proc() / "smaps_rollup").read_text().splitlines())
        return 1024 * sum(int(words[1]) for words in lines if words[0].rstrip(":") in fields)

    def code_size(self) -> int:
        """Bytes in the files of the program and of all its shared libraries."""
        maps = (line.split(maxsplit=5) for line in (self.proc() / "maps").read_text().splitlines())
        files = {words[-1] for words in maps if "x" in words[1] and words[-1].startswith("/")}
        return sum(Path(file).stat().st_size for file in files)


class Cluster:
    def __init__(self, program: Path, network: str, size: int, key: bytes) -> None:
        self.members = [Member(program, f"{program.name}-{i}", f"{network}.{i}", key)
                        for i in range(1, size + 1)]
        self.checked_ns = 0

    def start(self) -> None:
        first, *others = self.members
        first.start()
        wait_for(first.why_not_listening)  # memberlist tries a join only once
        for member in others:
            member.start(first.ip)

    def close(self) -> None:
        for member in self.members:
            member.close()

    def why_not_whole(self) -> str:
        names = {member.name for member in self.members}
        for member in self.members:
            if missing := names - member.sees_up():
                return f"{member.name} does not see {', '.join(sorted(missing))}"
        return ""

    def why_not_known(self, victim: Member) -> str:
        return next((f"{member.name} still sees {victim.name}" for member in self.members
                     if member is not victim and victim.name in member.sees_up()), "")

    def failures(self, victim: Member | None = None) -> list[int]:
        """When the others reported the victim, since the last call. Fails at any other report."""
        since, self.checked_ns = self.checked_ns, time.time_ns()
        times = []
        for member in self.members:
            for news in [] if member is victim else member.news():
                if news.is_up or news.time_ns < since:
                    continue
                if not victim or news.name != victim.name:
                    raise Failure(f"{member.name} has reported {news.name} as failed, though it "
                                  "runs; repeat this on a machine with less load")
                times.append(news.time_ns)
        return times
