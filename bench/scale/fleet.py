"""Measures real agents among scripted members. README.md has the method of each figure."""

import contextlib
import re
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from bench.crowd.agent import Agent
from bench.crowd.members import Cluster, Members, Script, loop_seconds
from bench.crowd.messages import ALIVE, DOWN, FAILED, LEFT, SUSPECT, UP
from tests.harness.agents import DEADLINE, Failure

DAY_S = 86_400
REPLACED, MISSED = 100, 20
SETTLING_S = 60  # among 10,000 members, an agent saves its lists 50 s after a change
# After so many changes, an agent writes the history anew, and its lists (for each member).
CHANGES_PER_CUT, KEPT_BY_CUT, CHANGES_PER_MEMBER = 21_000, 9000, 4


def until(holds: Callable[[], bool], what: str) -> float:
    """Returns the seconds that it took."""
    began = time.monotonic()
    while not holds():
        if time.monotonic() - began > DEADLINE:
            raise Failure(f"not within {DEADLINE} s: {what}")
        time.sleep(0.25)
    return time.monotonic() - began


def services(agent: Agent, status: str) -> int:
    metrics = agent.ask_text("GET", "/metrics")
    return int(re.findall(rf'^muster_services{{status="{status}"}} (\d+)', metrics, re.M)[0])


def members(agent: Agent, status: str) -> int:
    return int(agent.status()["members"][status])


class Fleet(contextlib.ExitStack):
    """A source among `size` scripted members, and the agent that is measured."""

    def __init__(self, binary: str, size: int, is_encrypted: bool = False) -> None:
        super().__init__()
        self.size, self.next_member = size, size + 1
        folder = self.enter_context(tempfile.TemporaryDirectory())
        flags = [f"--max-members={max(20_000, 2 * size)}"]
        self.key_file = f"{folder}/key" if is_encrypted else ""
        if is_encrypted:
            Path(self.key_file).touch(0o600)
            Path(self.key_file).write_bytes(subprocess.check_output([binary, "keygen"]))
            flags.append(f"--key-file={self.key_file}")
        self.source = Agent(binary, folder, "127.0.0.1", *flags)
        self.agent = Agent(binary, folder, "127.0.0.2", *flags, "--join=127.0.0.1",
                           "--tag=zone=eu-west-1a")
        self.callback(self.source.close)
        self.callback(self.agent.close)
        self.both = [self.source.ip, self.agent.ip]
        self.stall = 0.0

    def begin(self) -> None:
        self.source.start()
        scripted = Members(Cluster(self.source.ip, self.source.status()["version"], self.key_file,
                                   {self.agent.ip: self.agent.data}))
        self.callback(scripted.stop)
        self.do = scripted.do
        self.do(Script.tell, [self.source.ip], range(1, self.size + 1))
        self.do(Script.publish, [self.source.ip], range(1, self.size + 1))
        until(lambda: services(self.source, "up") == 3 * self.size, "the source has all services")

    def new_members(self, count: int) -> range:
        self.next_member += count
        return range(self.next_member - count, self.next_member)

    def watch(self, is_on: bool) -> None:
        notes = self.do(Script.watch, (self.agent.ip, self.agent.agent.pid) if is_on else None)
        self.stall = max(self.stall, notes.stall)

    def add_week_of_churn(self, hosts: int) -> None:
        """Half of them have a removal, as older agents send it."""
        gone = self.new_members(hosts)
        self.do(Script.publish, [self.source.ip], gone[::2])
        self.do(Script.publish, [self.source.ip], gone[1::2], None)

    def join(self) -> dict[str, float]:
        self.agent.launch()
        self.watch(True)
        until(lambda: not self.agent.why_not("ready"), "the agent is ready")
        until(lambda: services(self.agent, "up") == 3 * self.size, "the agent has all services")
        time.sleep(3)
        self.watch(False)
        traffic = self.agent.status()["traffic"]
        return {"join_s": self.agent.cpu_ms() / 1000, "mib": self.agent.memory_mib("RssAnon"),
                "join_mb": (int(traffic["udp_bytes_in"]) + int(traffic["tcp_bytes_in"])) / 1e6}

    def replace_hosts(self) -> float:
        """Returns the milliseconds of the loop for each."""
        before = loop_seconds(self.agent.agent.pid)
        for k, new in enumerate(self.new_members(REPLACED)):
            for state in (SUSPECT, FAILED) if k % 2 else (LEFT,):
                self.do(Script.gossip, self.both, 3 * k + 2, state)
            self.do(Script.gossip, self.both, new, ALIVE)
            time.sleep(0.03)
            self.do(Script.publish, self.both, [new])
            time.sleep(0.03)
        used = loop_seconds(self.agent.agent.pid) - before
        until(lambda: services(self.agent, "up") == 3 * self.size, "the new hosts are listed")
        return 1000 * used / REPLACED

    def repair(self) -> float:
        down = services(self.agent, "down")
        self.do(Script.publish, [self.source.ip], range(4, 4 + 3 * MISSED, 3), DOWN)
        return until(lambda: services(self.agent, "down") == down + MISSED, "the repair")

    def written_bytes(self) -> int:
        io = Path(f"/proc/{self.agent.agent.pid}/io").read_text(encoding="ascii")
        return int(re.findall(r"^write_bytes: (\d+)", io, re.M)[0])

    def disk_mb_a_day(self, seconds: int) -> float:
        """At first, the agent finishes what the join has begun. That does not count."""
        before = 0
        for second in range(SETTLING_S + seconds):
            before = self.written_bytes() if second == SETTLING_S else before
            self.do(Script.publish, self.both, [100 + second // 2 * 3], UP if second % 2 else DOWN)
            time.sleep(1)
        steady = (self.written_bytes() - before) / seconds
        folder = Path(self.agent.data)
        line = len((folder / "history.jsonl").read_bytes().splitlines()[-1])
        rewrites = (line * KEPT_BY_CUT / CHANGES_PER_CUT
                    + (folder / "servers.jsonl").stat().st_size / (CHANGES_PER_MEMBER * self.size))
        return (steady + rewrites) * DAY_S / 1e6

    def lose_zone(self) -> None:
        zone, failed = range(3, self.size + 1, 3), members(self.agent, "failed")
        up = services(self.agent, "up")
        self.watch(True)
        self.do(Script.tell, self.both, zone, SUSPECT)
        self.do(Script.tell, self.both, zone, FAILED)
        time.sleep(4)
        until(lambda: members(self.agent, "failed") == failed + len(zone), "the zone has failed")
        until(lambda: services(self.agent, "up") == up - 3 * len(zone), "its services are down")
        time.sleep(2)
        self.watch(False)

    def restart(self) -> float:
        """Returns the longest time without an answer to probes, until it has all lists again."""
        up = services(self.agent, "up")
        self.watch(True)
        self.agent.succeeds("restart")
        until(lambda: services(self.agent, "up") == up, "the agent has all services again")
        return float(self.do(Script.watch, None).silence)


def measure(binary: str, size: int, is_encrypted: bool, disk_seconds: int) -> dict[str, float]:
    with Fleet(binary, size, is_encrypted) as fleet:
        fleet.begin()
        figures = fleet.join()
        figures["replaced_ms"] = fleet.replace_hosts()
        figures["repair_s"] = fleet.repair()
        if disk_seconds:
            figures["disk_mb"] = fleet.disk_mb_a_day(disk_seconds)
        fleet.lose_zone()
        figures["restart_s"] = fleet.restart()
    return {**figures, "stall_ms": 1000 * fleet.stall}


def join_mb(binary: str, size: int, gone: int) -> float:
    with Fleet(binary, size) as fleet:
        fleet.begin()
        fleet.add_week_of_churn(gone)
        figures = fleet.join()
    return figures["join_mb"]
