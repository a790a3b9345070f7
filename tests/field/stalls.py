"""Measures how long the machine stalls. Agents that get no processor break every promise."""

import contextlib
import socket
from collections.abc import Callable

from tests.harness import agents, timing

PERIOD = 0.5  # seconds


def stall_meter(idle_agent: agents.AgentHost, pids: Callable[[], list[int]]) -> timing.StallMeter:
    """Nothing is done to `idle_agent`. `pids` are those of the other agents."""
    def ask_idle_agent() -> None:
        with contextlib.suppress(TimeoutError), socket.socket(socket.AF_UNIX) as client:
            client.settimeout(agents.DEADLINE)
            client.connect(idle_agent.socket)
            client.sendall(b"GET /v1/health/live HTTP/1.0\r\nHost: muster\r\n\r\n")
            client.recv(4096)

    # Listing interfaces waits for a lock of the kernel that all network namespaces share.
    return timing.StallMeter(pids, [socket.if_nameindex, ask_idle_agent], PERIOD)
