"""The measurements. ../README.md has their method."""

import argparse
import contextlib
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence

from bench.crowd.agent import Agent
from bench.crowd.clients import Clients, Follower, Reader
from bench.crowd.members import Cluster, Members, Script
from tests.harness.agents import Failure
from tests.harness.networks import enter_own_network

AGENT = "127.0.0.1"
SERVICES = 47  # that the waiters share
TAG_CHANGES = 10
# Events, and the pause after each. A lone event takes a system call for each follower.
PACES = {"each alone": (20, 0.2), "50 a second": (200, 0.02), "without a pause": (200, 0.0)}
COMMANDS = (["members"], ["status"], ["services"], ["history"], ["send", "bench.command"])
LATE_MS = 100


class Crowd:
    """The agent with all its clients."""

    def __init__(self, settings: argparse.Namespace, agent: Agent) -> None:
        self.settings, self.agent = settings, agent
        self.clients = Clients()
        self.readers: list[Reader] = []
        self.waiters: list[Reader] = []
        self.followers: list[Follower] = []
        self.tags = 0
        self.rows: list[tuple[str, ...]] = []
        self.lags_ms: list[float] = []
        self.failed: list[str] = []  # commands
        self.begin = time.monotonic()

    def report(self, figure: str, measured: str, check: str = "", is_met: object = True) -> None:
        verdict = check and ("met" if is_met else "MISSED")
        self.rows.append((figure, measured, check, verdict))
        print(f"{time.monotonic() - self.begin:3.0f} s  {figure}: {measured}", file=sys.stderr)

    def add_members(self, stack: contextlib.ExitStack) -> Members:
        members = Members(Cluster(AGENT, "0.1.0"))  # that version confirms no bursts
        stack.callback(members.stop)
        members.do(Script.tell, [AGENT], range(1, self.settings.members - 1))
        count = self.settings.members
        self.clients.read_until(lambda: self.agent.status()["members"]["alive"] == count,
                                f"the agent shows {count} members as alive", 20)
        return members

    def connect(self) -> None:
        path, settings, add = self.agent.socket, self.settings, self.clients.add
        for i in range(SERVICES):
            self.agent.ask("PUT", f"/v1/services/s{i}:{8000 + i}", {"status": "up"})
        time.sleep(1)
        before = self.agent.memory_mib("RssAnon")
        for i in range(settings.waiters):
            self.waiters.append(add(Reader(path, f"/v1/services?name=s{i % SERVICES}&")))
            self.clients.read_until(lambda: self.waiters[-1].answers, "a list of services")
        for _ in range(settings.readers):
            self.readers.append(add(Reader(path, "/v1/members?")))
            self.clients.read_until(lambda: self.readers[-1].answers, "the list of members")
        for _ in range(settings.followers):
            self.followers.append(add(Follower(path)))
            self.clients.read_until(lambda: self.followers[-1].count(b"hello"), "a stream begins")
        self.clients.read_for(1)
        after = self.agent.memory_mib("RssAnon")
        self.report("private memory without / with the clients", f"{before:.1f} / {after:.1f} MiB")

    def change_tag(self, commands: Sequence[list[str]] = ()) -> list[str]:
        """Returns when all clients know. Runs the commands meanwhile, and returns failed ones."""
        answers = [reader.answers for reader in self.readers]
        updates = [follower.count(b"member.updated") for follower in self.followers]
        self.tags += 1
        self.agent.ask("PUT", "/v1/self/tags", {"tags": {"round": str(self.tags)}})
        running = [self.agent.spawn(*self.agent.command(*words)) for words in commands]
        self.clients.read_until(
            lambda: all(each.answers > old for each, old in zip(self.readers, answers))
            and all(each.count(b"member.updated") > old
                    for each, old in zip(self.followers, updates))
            and all(each.poll() is not None for each in running), "all know of a changed tag")
        return [words[0] for words, each in zip(commands, running) if each.returncode != 0]

    def measure_tags(self) -> None:
        cpu, memory = [], []
        answers = sum(waiter.answers for waiter in self.waiters)
        for _ in range(TAG_CHANGES):
            self.agent.forget_peak()
            cpu_before, memory_before = self.agent.cpu_ms(), self.agent.memory_mib("VmRSS")
            self.change_tag()
            self.clients.read_for(1)
            cpu.append(self.agent.cpu_ms() - cpu_before)
            memory.append(self.agent.memory_mib("VmHWM") - memory_before)
        median = statistics.median(cpu)
        self.report("a changed tag: CPU, least / median / most",
                    f"{min(cpu):.0f} / {median:.0f} / {max(cpu):.0f} ms")
        self.report("a changed tag: more memory, at most", f"{max(memory):.1f} MiB")
        woken = sum(waiter.answers for waiter in self.waiters) - answers
        self.report("a changed tag: readers of a service that were woken", str(woken), "0",
                    woken == 0)

    def cost_of_event_us(self, events: int, pause_s: float) -> float:
        wanted = [each.count(b"user") + events for each in self.followers]
        before = self.agent.cpu_ms()
        for _ in range(events):
            next_at = time.monotonic() + pause_s
            self.agent.ask("POST", "/v1/user-events", {"name": "bench", "payload": "x" * 100})
            self.clients.read_for(next_at - time.monotonic())
        self.clients.read_until(lambda: all(each.count(b"user") >= count for each, count
                                            in zip(self.followers, wanted)), "all events")
        self.clients.read_for(0.5)
        return (self.agent.cpu_ms() - before) * 1000 / events

    def measure_events(self, alone_us: dict[str, float]) -> None:
        for how, (events, pause_s) in PACES.items():
            whole = self.cost_of_event_us(events, pause_s) / len(self.followers)
            cost = whole - alone_us[how] / len(self.followers)
            self.report(f"an event, {how}: more CPU for each follower (all CPU)",
                        f"{cost:.1f} ({whole:.1f}) us")

    def run_commands(self) -> None:
        self.failed = [name for _ in range(3) for name in self.change_tag(COMMANDS)]
        for target in "/metrics", "/v1/health/live":
            self.agent.ask_text("GET", target)

    def report_probes(self, members: Members) -> None:
        notes = members.do(Script.watch, None)
        delays, missing, probes = notes.delays, notes.missing, notes.probes
        slowest = 1000 * max(delays)
        self.report("probes of the agent by a member: median / slowest ack",
                    f"{1000 * statistics.median(delays):.1f} / {slowest:.1f} ms, {missing} missing",
                    f"<= {LATE_MS} ms, 0 missing", slowest <= LATE_MS and missing == 0)
        lag = max(self.lags_ms)
        self.report("probes by the agent: lag of its timers, p99",
                    f"{lag:.1f} ms, {probes} probes", f"<= {LATE_MS} ms", lag <= LATE_MS and probes)
        suspected = self.followers[0].count(b"member.suspected")
        self.report("members suspected", str(suspected), "0", suspected == 0)

    def measure(self, stack: contextlib.ExitStack) -> None:
        members = self.add_members(stack)
        self.report("members alive", str(self.settings.members))
        time.sleep(10)  # the agent passes the news on, and saves its list
        alone_us = {how: self.cost_of_event_us(*pace) for how, pace in PACES.items()}
        members.do(Script.watch, (AGENT, self.agent.agent.pid))
        for step in (self.connect, self.measure_tags, lambda: self.measure_events(alone_us),
                     self.run_commands):
            step()
            self.lags_ms.append(self.agent.status()["loop_lag_ms"]["p99"])
        self.report_probes(members)
        failed = self.failed
        if self.agent.run("leave")[0] != 0:
            failed.append("leave")
        self.report("commands that failed", " ".join(failed) or "none", "none", not failed)


def main(settings: argparse.Namespace) -> int:
    try:
        enter_own_network()
        with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
            # The agent gets the limit of descriptors as it was, and must raise it by itself.
            agent = Agent(settings.binary, folder, AGENT)
            stack.callback(agent.close)
            agent.start()
            _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
            resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
            crowd = Crowd(settings, agent)
            crowd.measure(stack)
    except (Failure, OSError, subprocess.SubprocessError) as failure:
        print(f"bench/crowd: {failure}", file=sys.stderr)
        return 1
    print(f"{settings.members} members, {settings.readers} readers of the list, "
          f"{settings.waiters} of a service, {settings.followers} followers\n")
    for row in [("figure", "measured", "must hold", ""), ("---",) * 4, *crowd.rows]:
        print("|", " | ".join(row), "|")
    return 1 if any(row[3] == "MISSED" for row in crowd.rows) else 0
