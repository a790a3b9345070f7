"""The measurements. ../README.md has their method."""

import argparse
import contextlib
import ctypes
import dataclasses
import functools
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence

from tests.compat import tomorrow
from tests.harness import unpacked
from tests.harness.agents import AgentHost, Failure
from tests.harness.networks import enter_own_network

DOMAIN = "muster.internal"
MUSTER_PORT, UNBOUND_PORT = 8600, 8601
SERVICES, INSTANCES = 1000, 3
GROUPS = 16  # of hosts with the same services; a host can have 64
RATE = 10_000
AGENT, SEED, PROBER = "127.0.0.1", "127.1.0.1", "127.0.0.2"
PING_EVERY_S = 0.05
PATIENCE_S = 60
LATE_MS = 100
LIBC = ctypes.CDLL(None)


def wait_until(is_true: Callable[[], object], what: str) -> None:
    end = time.monotonic() + PATIENCE_S
    while not is_true():
        if time.monotonic() > end:
            raise Failure(f"waited {PATIENCE_S} s in vain until {what}")
        time.sleep(0.1)


def knows_all(agent: AgentHost) -> bool:
    return len(agent.ask("GET", "/v1/services")["services"]) == SERVICES * INSTANCES


def cpu_seconds(pid: int) -> float:
    clock = ctypes.c_int()
    if LIBC.clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise Failure(f"the server with process id {pid} has ended")
    return time.clock_gettime(clock.value)


def spread(values: Sequence[float], form: str) -> str:
    figures = min(values), statistics.median(values), max(values)
    return " / ".join(format(each, form) for each in figures)


@dataclasses.dataclass
class Run:
    """Of dnsperf."""
    rate: float
    cpu_us: float  # of the server, for each query
    lost: int


class Bench:
    def __init__(self, settings: argparse.Namespace, roots: list[str], folder: str,
                 stack: contextlib.ExitStack) -> None:
        self.settings, self.roots, self.folder, self.stack = settings, roots, folder, stack
        self.rows: list[tuple[str, ...]] = []
        self.records = self.offer_services()
        # It starts last, because it shows the lag of its last 256 timers, and that work was hard.
        self.host = self.start_agent("bench", AGENT, f"--dns={AGENT}:{MUSTER_PORT}",
                                     f"--join={SEED}")
        wait_until(lambda: knows_all(self.host), "the agent knows all services")

    def report(self, figure: str, measured: str, check: str = "", is_met: object = True) -> None:
        self.rows.append((figure, measured, check, check and ("met" if is_met else "MISSED")))

    def write(self, name: str, lines: Sequence[str]) -> str:
        with open(f"{self.folder}/{name}", "w", encoding="ascii") as file:
            file.writelines(f"{line}\n" for line in lines)
        return file.name

    # ---- the servers ----

    def start_agent(self, name: str, address: str, *flags: str) -> AgentHost:
        agent = AgentHost(self.settings.binary, name, f"{self.folder}/{name}",
                          [f"--bind={address}", f"--advertise={address}", "--datastore=none",
                           *flags])
        self.stack.callback(agent.close)
        agent.start()
        return agent

    def offer_services(self) -> list[str]:
        """Starts the hosts of the services. Returns the same as records of a zone."""
        records, agents = [], []
        for i in range(GROUPS * INSTANCES):
            node, address = f"n{i}.node.{DOMAIN}.", f"127.1.0.{i + 1}"
            agent = self.start_agent(f"n{i}", address)
            agents.append(agent)
            records.append(f"{node} 0 A {address}")
            for number in range(i % GROUPS, SERVICES, GROUPS):
                name, port = f"s{number}.service.{DOMAIN}.", 8000 + number
                agent.ask("PUT", f"/v1/services/s{number}:{port}", {"status": "up"})
                records += [f"{name} 0 A {address}", f"{name} 0 SRV 1 1 {port} {node}"]
        # Joined earlier, each agent would get each of the 3,000 changes.
        for agent in agents[1:]:
            agent.succeeds("join", SEED)
        for agent in agents:
            wait_until(functools.partial(knows_all, agent), "all hosts know all services")
        return records

    def start_unbound(self, records: list[str]) -> int:
        """Returns its process id."""
        soa = f"{DOMAIN}. 0 SOA ns.{DOMAIN}. hostmaster.{DOMAIN}. 1 3600 600 86400 0"
        config = self.write("unbound.conf", [
            "server:", f"interface: {AGENT}@{UNBOUND_PORT}", 'username: ""', 'chroot: ""',
            'pidfile: ""', f'directory: "{self.folder}"', "use-syslog: no", "verbosity: 0",
            'module-config: "iterator"', f'local-zone: "{DOMAIN}." static',
            *(f'local-data: "{each}"' for each in [soa, *records])])
        process = subprocess.Popen([*unpacked.command("unbound", self.roots), "-d", "-c", config])
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process.pid

    def dig(self, port: int, questions: str) -> list[str]:
        run = subprocess.run([*unpacked.command("dig", self.roots), f"@{AGENT}", "-p", str(port),
                              "+noall", "+answer", "-f", questions], text=True,
                             stdout=subprocess.PIPE, timeout=60)
        return sorted(" ".join(line.split()) for line in run.stdout.splitlines())

    # ---- the load ----

    def load(self, port: int, pid: int, seconds: int, *flags: str,
             meanwhile: Callable[[], None] = lambda: time.sleep(0.1)) -> Run:
        before = cpu_seconds(pid)
        command = [*unpacked.command("dnsperf", self.roots), "-s", AGENT, "-p", str(port), "-d",
                   f"{self.folder}/questions", "-l", str(seconds), "-t", "1", *flags]
        with tempfile.TemporaryFile("w+") as out, subprocess.Popen(command, stdout=out) as dnsperf:
            while dnsperf.poll() is None:
                meanwhile()
            out.seek(0)
            text = out.read()
        cpu = cpu_seconds(pid) - before
        said = dict(re.findall(r"^ +([\w ]+): +(?:NOERROR )?([\d.]+)", text, re.MULTILINE))
        answered = int(said.get("Queries completed", 0))
        if dnsperf.returncode or not answered or said.get("Response codes") != str(answered):
            raise Failure(f"not all answers on port {port} are NOERROR: {text[-700:]}")
        return Run(float(said["Queries per second"]), cpu * 1e6 / answered,
                   int(said["Queries lost"]))

    def compare(self, unbound: int) -> None:
        servers = [("Muster", MUSTER_PORT, self.host.agent.pid),
                   ("unbound", UNBOUND_PORT, unbound)]
        runs: dict[str, list[Run]] = {name: [] for name, _, _ in servers}
        for _ in range(self.settings.pairs):
            for name, port, pid in servers:
                runs[name].append(run := self.load(port, pid, self.settings.seconds))
                print(f"{name}: {run.rate:,.0f} a second, {run.cpu_us:.1f} us", file=sys.stderr)
            servers.reverse()
        for name, some in runs.items():
            self.report(f"{name}: queries a second", spread([each.rate for each in some], ",.0f"))
            self.report(f"{name}: CPU a query", spread([each.cpu_us for each in some], ".1f")
                        + f" us, {sum(each.lost for each in some)} queries lost")
        pairs = list(zip(runs["Muster"], runs["unbound"]))
        rates = [ours.rate / theirs.rate for ours, theirs in pairs]
        costs = [ours.cpu_us / theirs.cpu_us for ours, theirs in pairs]
        self.report("Muster to unbound: queries a second", spread(rates, ".2f"))
        self.report("Muster to unbound: CPU a query", spread(costs, ".2f"))

    def lag_ms(self) -> float:
        return self.host.ask("GET", "/v1/status")["loop_lag_ms"]["p99"]

    def probe_under_load(self) -> None:
        prober = tomorrow.Member(PROBER, "prober")
        self.stack.callback(prober.stop)
        prober.join(AGENT)
        target = tomorrow.fixed(9, int(self.host.ask("GET", "/v1/status")["id"][:16], 16))
        delays_ms: list[float] = []
        lags_ms = [self.lag_ms()]

        def ping() -> None:
            """A missing ack counts as a second."""
            prober.heard.clear()
            begin = time.monotonic()
            prober.send(AGENT, tomorrow.PING, target)
            while time.monotonic() < begin + 1 and not any(
                    peer == AGENT and each[1] == tomorrow.ACK for peer, each in prober.heard):
                time.sleep(0.0002)
            delays_ms.append((time.monotonic() - begin) * 1000)
            if len(delays_ms) % 100 == 0:
                lags_ms.append(self.lag_ms())
            time.sleep(PING_EVERY_S)

        run = self.load(MUSTER_PORT, self.host.agent.pid, 10 * self.settings.seconds,
                        "-Q", str(RATE), meanwhile=ping)
        lag = max([*lags_ms, self.lag_ms()])
        self.report(f"at {RATE:,} a second: answered", f"{run.rate:,.0f} a second, {run.lost} lost,"
                    f" {run.cpu_us:.1f} us each", "all", run.rate >= 0.99 * RATE and not run.lost)
        self.report("the same: acks", spread(delays_ms, ".1f") + " ms", f"<= {LATE_MS} ms",
                    max(delays_ms) <= LATE_MS)
        self.report("the same: lag of timers, p99", f"{lag:.1f} ms; before: {lags_ms[0]:.1f} ms",
                    f"<= {LATE_MS} ms", lag <= LATE_MS)

    def measure(self) -> None:
        unbound = self.start_unbound(self.records)
        questions = [f"s{number}.service.{DOMAIN} {kind}" for number in range(SERVICES)
                     for kind in ("A", "AAAA", "SRV")]
        self.write("questions", questions)
        sample = self.write("sample", questions[::31])
        wait_until(lambda: self.dig(MUSTER_PORT, sample) == self.dig(UNBOUND_PORT, sample),
                   "Muster and unbound give the same answers")
        time.sleep(5)  # the agents pass the news on, and save their lists
        # The lag of timers is that of the recent past, so the full load comes last.
        self.probe_under_load()
        self.compare(unbound)


def main(settings: argparse.Namespace) -> int:
    try:
        roots = [unpacked.unpack("muster-dns", unpacked.PACKAGES),
                 unpacked.unpack("muster-dnsperf", ["dnsperf"])]
        enter_own_network()
        with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
            bench = Bench(settings, roots, folder, stack)
            bench.measure()
    except (Failure, OSError, subprocess.SubprocessError) as failure:
        print(f"bench/dns: {failure}", file=sys.stderr)
        return 1
    print(f"{SERVICES:,} services with {INSTANCES} instances each, {settings.pairs} pairs of "
          f"{settings.seconds} s\n")
    for row in [("figure", "least / median / most", "must hold", ""), ("---",) * 4, *bench.rows]:
        print("|", " | ".join(row), "|")
    return 1 if any(row[3] == "MISSED" for row in bench.rows) else 0
