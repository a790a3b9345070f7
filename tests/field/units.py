"""A program under a supervisor that acts like the systemd units of the package."""

import contextlib
import dataclasses
import os
import signal
import subprocess
import threading
from collections.abc import Callable
from pathlib import Path

from tests.harness.agents import Failure
from threads import background

STOP_TIMEOUT = 90  # seconds, as in systemd


@dataclasses.dataclass(frozen=True)
class UnitFile:
    command: list[str]
    restart_after: float                # seconds
    final_codes: tuple[int, ...] = ()   # no restart after these


Spawn = Callable[..., "subprocess.Popen[bytes]"]


class Unit:
    def __init__(self, file: UnitFile, spawn: Spawn, logs: Path,
                 on_exit: Callable[[int, bool], None], on_start: Callable[[], None]) -> None:
        """It writes to `logs`.out and .log. `on_exit` gets the code, and whether it is wanted."""
        self._file, self._spawn, self._logs = file, spawn, logs
        self._on_exit, self._on_start = on_exit, on_start
        self._process: subprocess.Popen[bytes] | None = None
        self._supervisor: threading.Thread | None = None
        self._unwanted, self._spawning = threading.Event(), threading.Lock()
        self._switching = threading.Lock()

    def is_active(self) -> bool:
        return self._supervisor is not None and self._supervisor.is_alive()

    def pid(self) -> int | None:
        process = self._process
        return process.pid if process and process.returncode is None else None

    def last_words(self) -> str:
        lines = Path(f"{self._logs}.log").read_text(errors="replace").splitlines()
        return " | ".join(lines[-3:])[-400:]

    def start(self) -> None:
        with self._switching:
            if not self.is_active():
                self._unwanted.clear()
                self._supervisor = background(self._supervise)

    def send(self, number: int) -> None:
        if self._process:
            self._process.send_signal(number)

    def disable(self) -> None:
        """It is not started again, and its end is wanted."""
        with self._spawning:
            self._unwanted.set()

    def stop(self, number: int = signal.SIGTERM) -> None:
        with self._switching:
            self.disable()
            if not self._supervisor:
                return
            self.send(number)
            self._supervisor.join(STOP_TIMEOUT)
            if self.is_active():
                self.send(signal.SIGABRT)  # unlike SIGKILL, this end is a finding
                self._supervisor.join(STOP_TIMEOUT)
            if self.is_active():
                raise Failure(f"{self._logs.name} does not end")

    def _supervise(self) -> None:
        while True:
            with (self._spawning, open(f"{self._logs}.out", "ab") as out,
                  open(f"{self._logs}.log", "ab") as log):
                if self._unwanted.is_set():
                    return
                self._on_start()
                self._process = process = self._spawn(
                    self._file.command, stdin=subprocess.DEVNULL, stdout=out, stderr=log)
            code = process.wait()
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            self._on_exit(code, self._unwanted.is_set())
            if code in self._file.final_codes or self._unwanted.wait(self._file.restart_after):
                return
