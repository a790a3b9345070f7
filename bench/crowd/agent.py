"""A real agent, and what it takes of its host."""

import ctypes
import os
import re
import subprocess
import time
from pathlib import Path
from typing import Any

from tests.harness.agents import AgentHost, Answer

TRIES = 5  # of a request that the agent puts off
LIBC = ctypes.CDLL(None, use_errno=True)


def build(target: str, path: str) -> str:
    """Builds a target, and returns its program, which has this path below bazel-bin."""
    here = Path(__file__).resolve().parent
    subprocess.run(["bazel", "build", "--noshow_progress", target], cwd=here, check=True)
    run = subprocess.run(["bazel", "info", "bazel-bin"], cwd=here, check=True, text=True,
                         stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    return os.path.join(run.stdout.strip(), path)


class Agent(AgentHost):
    def __init__(self, binary: str, folder: str, ip: str, *flags: str) -> None:
        super().__init__(binary, f"bench-{ip}", f"{folder}/{ip}",
                         [f"--bind={ip}", f"--advertise={ip}", "--datastore=none", *flags])
        self.ip = ip

    def request(self, method: str, path: str, body: str | None = None) -> Answer:
        for _ in range(TRIES - 1):
            answer = super().request(method, path, body)
            if answer.status != 429 or not (pause := answer.headers["Retry-After"]):
                return answer
            time.sleep(int(pause))  # the disk is behind with events
        return super().request(method, path, body)

    def status(self) -> dict[str, Any]:
        return self.ask("GET", "/v1/status")

    def cpu_ms(self) -> float:
        clock = ctypes.c_int()
        LIBC.clock_getcpuclockid(self.agent.pid, ctypes.byref(clock))
        return time.clock_gettime(clock.value) * 1000

    def memory_mib(self, field: str) -> float:
        with open(f"/proc/{self.agent.pid}/status", encoding="ascii") as status:
            return int(re.findall(rf"{field}:\s*(\d+)", status.read())[0]) / 1024

    def forget_peak(self) -> None:
        with open(f"/proc/{self.agent.pid}/clear_refs", "w", encoding="ascii") as file:
            file.write("5")
