"""Measures how long the machine stalls. Agents that get no processor break every promise."""

import contextlib
import socket
import time
from collections.abc import Callable
from pathlib import Path

from tests.harness import agents
from threads import background

PERIOD = 0.5  # seconds


class StallMeter:
    def __init__(self, idle_agent: agents.AgentHost, pids: Callable[[], list[int]]) -> None:
        """Nothing is done to `idle_agent`. `pids` are those of the other agents."""
        self._idle_agent, self._pids = idle_agent, pids
        self._longest = 0.0
        self._queued: dict[int, float] = {}

    def start(self) -> None:
        # Listing interfaces waits for a lock of the kernel that all network namespaces share.
        for probe in (socket.if_nameindex, self._ask_idle_agent, self._read_run_queues):
            background(self._repeat, probe)

    def reset(self) -> None:
        self._longest = 0

    def longest(self) -> float:
        return self._longest

    def _repeat(self, probe: Callable[[], object]) -> None:
        while True:
            due = time.monotonic() + PERIOD
            time.sleep(PERIOD)
            probe()
            self._record(time.monotonic() - due)

    def _record(self, seconds: float) -> None:
        self._longest = max(self._longest, seconds)

    def _ask_idle_agent(self) -> None:
        with contextlib.suppress(TimeoutError), socket.socket(socket.AF_UNIX) as client:
            client.settimeout(agents.DEADLINE)
            client.connect(self._idle_agent.socket)
            client.sendall(b"GET /v1/health/live HTTP/1.0\r\nHost: muster\r\n\r\n")
            client.recv(4096)

    def _read_run_queues(self) -> None:
        for pid in self._pids():
            with contextlib.suppress(OSError):
                queued = int(Path(f"/proc/{pid}/schedstat").read_text().split()[1]) / 1e9
                self._record(queued - self._queued.get(pid, queued))
                self._queued[pid] = queued
