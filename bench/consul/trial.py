"""Registrations, crashes and idle cost on one cluster. README.md has the method."""

import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import os
import random
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from bench.dns.queries import cpu_seconds
from hosts import SERVICE, Host, Listing, wait_until
from tests.harness.agents import DEADLINE, Failure

SETTLE_S = 10    # from a complete cluster to the idle measurement
PAUSE_S = 0.1    # from the start of a blocking query to the change, and between retries
READ_S = 10      # without a quorum, Consul holds a read for 7 s before it responds with an error
DEATHS = 2

REGISTRATION = "a registration is seen on another host, ms"
CRASH = "a crashed host's service is gone on another host, s"
CPU, MEMORY = "an ordinary idle agent: CPU, % of a core", "the same: private memory, MiB"
SERVER_CPU = "an idle Consul server, or the agent in its place: CPU, % of a core"
SERVER_MEMORY = "the same host: private memory, MiB"
FIRST_AFTER_DEATHS = "a registration right after the first two hosts died, ms"
AFTER_DEATHS = "further registrations without these hosts, ms"
READ_AFTER_DEATHS = "a read of older registrations without these hosts"
FIGURES = (REGISTRATION, CRASH, CPU, MEMORY, SERVER_CPU, SERVER_MEMORY, FIRST_AFTER_DEATHS,
           AFTER_DEATHS, READ_AFTER_DEATHS)


@dataclasses.dataclass(frozen=True)
class Watch:
    """A client that waits for the hosts of a service to change from `before` to `after`."""
    reader: Host
    service: str
    before: set[str]
    after: set[str]

    def index_of(self, listing: Listing) -> str:
        if listing.hosts != self.before:
            raise Failure(f"{self.reader.name} lists {self.service} on {sorted(listing.hosts)}, "
                          f"but {sorted(self.before)} was expected")
        return listing.index

    def read_index(self, mode: str) -> str:
        return self.index_of(self.reader.query(self.service, mode))

    def follow(self, mode: str, index: str, seconds: float = DEADLINE,
               retries: bool = False) -> float | None:
        """When a blocking query returned the change, or None if none did in time."""
        end = time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0:
            try:
                listing = self.reader.query(self.service, mode, index, left)
            except Failure:
                if not retries:
                    raise
                time.sleep(PAUSE_S)
                continue
            if listing.hosts == self.after:
                return listing.received
            index = self.index_of(listing)
        return None


class Trial(contextlib.ExitStack):
    def __init__(self, kind: type[Host], program: str, settings: argparse.Namespace) -> None:
        super().__init__()
        self.settings, self.modes = settings, list(kind.READ_MODES)
        self.keeps_quorum = not kind.NEEDS_QUORUM or settings.servers > 2 * DEATHS
        self.pool = self.enter_context(concurrent.futures.ThreadPoolExecutor())
        directory = self.enter_context(tempfile.TemporaryDirectory(prefix="muster-consul-"))
        self.hosts = [
            self.enter_context(contextlib.closing(kind(program, directory, i, settings.servers)))
            for i in range(1, settings.agents + 1)]
        self.ordinary = self.hosts[settings.servers:]
        self.names = {host.name for host in self.ordinary}
        # By figure and read mode: the samples, or a text in their place.
        self.samples: dict[tuple[str, str], list[float]] = collections.defaultdict(list)
        self.texts: dict[tuple[str, str], str] = {}

    def run(self) -> None:
        steps = {"start": self.start, "idle": self.measure_idle,
                 "registrations": self.measure_healthy_registrations,
                 "crashes": self.measure_crashes, "two dead hosts": self.measure_deaths}
        for name, step in steps.items():
            begin, idle = time.monotonic(), idle_core_seconds()
            step()
            seconds = time.monotonic() - begin
            print(f"  {name}: {seconds:.0f} s, with {(idle_core_seconds() - idle) / seconds:.1f} "
                  f"of {os.cpu_count()} cores idle", flush=True)

    # ---- waiting ----

    def wait_for_members(self) -> None:
        wait_until(self.hosts, lambda host: host.alive_members() == len(self.hosts), "all members")

    def wait_for_instances(self, names: set[str]) -> None:
        wait_until(self.hosts,
                   lambda host: all(host.query(SERVICE, mode).hosts == names
                                    for mode in self.modes),
                   f"{SERVICE} on {sorted(names)}")

    def start(self) -> None:
        for host in self.hosts:
            host.launch()
        self.wait_for_members()
        self.wait_for_instances(set())  # Consul must have a leader
        for host in self.ordinary:
            host.register(SERVICE)
        self.wait_for_instances(self.names)

    def time_change(self, watch: Watch, modes: list[str], pause: float,
                    action: Callable[[], None]) -> dict[str, float]:
        """By read mode: the seconds from the start of the action until the client has seen it."""
        clients = {mode: self.pool.submit(watch.follow, mode, watch.read_index(mode))
                   for mode in modes}
        time.sleep(PAUSE_S + pause)
        begin = time.monotonic()
        action()
        return {mode: seconds_since(begin, client.result(), watch)
                for mode, client in clients.items()}

    # ---- the figures; their fixed seeds give both programs the same hosts and pauses ----

    def measure_idle(self) -> None:
        time.sleep(SETTLE_S)
        begin, before = time.monotonic(), [cpu_seconds(host.agent.pid) for host in self.hosts]
        time.sleep(self.settings.idle)
        used = [cpu_seconds(host.agent.pid) - old for host, old in zip(self.hosts, before)]
        seconds = time.monotonic() - begin
        for host, cpu in zip(self.hosts, used):
            host.require_running()
            cpu_figure, memory = (SERVER_CPU, SERVER_MEMORY) if host.is_server else (CPU, MEMORY)
            self.samples[cpu_figure, "default"].append(100 * cpu / seconds)
            self.samples[memory, "default"].append(host.private_mib())

    def measure_registrations(self, figure: str, prefix: str, mode: str) -> None:
        chance = random.Random(1)
        for number in range(self.settings.registrations):
            writer, reader = chance.sample(self.ordinary, 2)
            watch = Watch(reader, f"{prefix}-{mode}-{number}", set(), {writer.name})
            seconds = self.time_change(watch, [mode], chance.uniform(0, PAUSE_S),
                                       functools.partial(writer.register, watch.service))
            self.samples[figure, mode].append(1000 * seconds[mode])

    def measure_healthy_registrations(self) -> None:
        for mode in self.modes:
            self.measure_registrations(REGISTRATION, "early", mode)

    def measure_crashes(self) -> None:
        chance = random.Random(2)
        # A host that crashes repeatedly would be subject to Muster's flap damping.
        for victim in chance.sample(self.ordinary, self.settings.crashes):
            reader = chance.choice([host for host in self.ordinary if host is not victim])
            watch = Watch(reader, SERVICE, self.names, self.names - {victim.name})
            # Both programs probe once a second, so the crash falls anywhere in that period.
            times = self.time_change(watch, self.modes, 1 + chance.random(), victim.crash)
            for mode, seconds in times.items():
                self.samples[CRASH, mode].append(seconds)
            victim.reboot()
            self.wait_for_members()
            self.wait_for_instances(self.names)

    def measure_deaths(self) -> None:
        writer, reader = self.ordinary[-2:]
        watch = Watch(reader, "first-after-deaths", set(), {writer.name})
        patience = DEADLINE if self.keeps_quorum else self.settings.patience
        indexes = {mode: watch.read_index(mode) for mode in self.modes}
        time.sleep(1)  # as before each crash
        for host in self.hosts[:DEATHS]:
            host.crash()
        clients = {mode: self.pool.submit(watch.follow, mode, index, PAUSE_S + patience, True)
                   for mode, index in indexes.items()}
        time.sleep(PAUSE_S)
        begin = time.monotonic()
        with contextlib.suppress(Failure):  # Consul's agent stores it, even if it responds late
            writer.register(watch.service, patience)
        for mode, client in clients.items():
            if self.keeps_quorum:
                seconds = seconds_since(begin, client.result(), watch)
                self.samples[FIRST_AFTER_DEATHS, mode].append(1000 * seconds)
            elif client.result() is None:
                self.texts[FIRST_AFTER_DEATHS, mode] = f"not seen in {patience} s"
            else:
                raise Failure(f"{reader.name} has seen a registration without a quorum")
        for mode in self.modes:
            if self.keeps_quorum:
                self.measure_registrations(AFTER_DEATHS, "late", mode)
            self.texts[READ_AFTER_DEATHS, mode] = self.read_after_deaths(reader, mode)

    def read_after_deaths(self, reader: Host, mode: str) -> str:
        try:
            listing = reader.query(SERVICE, mode, seconds=READ_S)
        except Failure as failure:
            if self.keeps_quorum:
                raise
            print(f"  without a quorum: {failure}", flush=True)
            return "fails"
        Watch(reader, SERVICE, self.names, self.names).index_of(listing)
        return "succeeds"


def seconds_since(begin: float, received: float | None, watch: Watch) -> float:
    if received is None:
        raise Failure(f"{watch.reader.name} has not seen the change of {watch.service} "
                      f"in {DEADLINE} s")
    if received < begin:
        raise Failure(f"{watch.reader.name} has listed {watch.service} on {sorted(watch.after)} "
                      "before that was true")
    return received - begin


def idle_core_seconds() -> float:
    """Of all cores of the machine together."""
    return float(Path("/proc/uptime").read_text().split()[1])
