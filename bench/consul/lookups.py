"""Lookups a second at one agent, over HTTP and DNS. README.md has the method."""

import collections
import contextlib
import json
import re
import statistics
import subprocess
import tempfile
import urllib.request
from collections.abc import Iterator
from pathlib import Path

from bench.dns.queries import spread
from hosts import DNS_PORT, DOMAIN, PORT, SERVICE, ConsulHost, Host, Subject, Table, wait_until
from tests.harness import unpacked
from tests.harness.agents import DEADLINE, Failure

INSTANCES = 10
CONNECTIONS, DNS_QUERIES = 8, 20  # in use at the same time
ROUNDS, SECONDS = 3, 3
CATALOG_ROUNDS, CATALOG_SECONDS = 7, 1
NAME = f"{SERVICE}.service.{DOMAIN}"
DNS = "DNS"
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Clients:
    def __init__(self, roots: list[str], directory: str) -> None:
        self.roots, self.questions = roots, Path(directory, "questions")
        self.questions.write_text(f"{NAME} SRV\n")

    def run(self, program: str, *arguments: str) -> str:
        done = subprocess.run([*unpacked.command(program, self.roots), *arguments], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=DEADLINE)
        if done.returncode:
            raise Failure(f"{program} has exited with code {done.returncode}:\n{done.stdout}")
        return done.stdout

    def get_all_instances(self, host: Host) -> bool:
        records = self.run("dig", f"@{host.ip}", f"-p{DNS_PORT}", "+short", "+ignore",
                           "+bufsize=4096", NAME, "SRV")
        bodies = [host.call("GET", host.query_path(SERVICE) + parameter)[0]
                  for parameter in host.LOOKUP_MODES.values()]
        lists = [records.splitlines(), *(host.hosts_in(json.loads(body)) for body in bodies)]
        return all(len(each) == INSTANCES for each in lists)

    def http_rate(self, url: str, seconds: int = SECONDS) -> float:
        output = self.run("wrk", "-t1", f"-c{CONNECTIONS}", f"-d{seconds}", url)
        rate = re.search(r"Requests/sec: +([1-9]\d*)", output)
        if not rate or "Non-2xx" in output or "Socket errors" in output:
            raise Failure(f"not all requests for {url} have succeeded:\n{output}")
        return float(rate[1])

    def dns_rate(self, host: Host) -> float:
        output = self.run("dnsperf", "-e", f"-s{host.ip}", f"-p{DNS_PORT}", f"-d{self.questions}",
                          f"-q{DNS_QUERIES}", f"-l{SECONDS}")
        figures = dict(re.findall(r"^ +([\w ]+): +(?:NOERROR )?([\d.]+)", output, re.MULTILINE))
        if figures.get("Response codes") != figures["Queries sent"]:
            raise Failure(f"not all DNS queries to {host.ip} have succeeded:\n{output}")
        return float(figures["Queries per second"])


def start(host: Host, clients: Clients) -> None:
    host.flags += host.listener_flags()
    host.launch()
    wait_until([host], lambda each: not each.query(SERVICE).hosts, "its services")
    for number in range(INSTANCES):
        host.register(SERVICE, port=PORT + number)
    wait_until([host], clients.get_all_instances, f"{INSTANCES} instances over HTTP and DNS")


@contextlib.contextmanager
def started(subjects: list[Subject], roots: list[str],
            has_catalog: bool = False) -> Iterator[tuple[Clients, Host, Host]]:
    """`subjects` are Muster and Consul, and `roots` are the directories of unpacked packages."""
    with contextlib.ExitStack() as stack:
        def new_directory() -> str:
            return stack.enter_context(tempfile.TemporaryDirectory(prefix="muster-consul-"))

        clients = Clients(roots, new_directory())
        muster, consul = (each.kind(each.program, new_directory(), 1, 1) for each in subjects)
        if has_catalog:
            muster.flags.append(f"--consul-http={muster.ip}:{ConsulHost.HTTP_PORT}")
        for host in muster, consul:
            stack.callback(host.close)
            start(host, clients)
        yield clients, muster, consul


def headings(subjects: list[Subject]) -> list[str]:
    return ["lookups a second, min / median / max", *(each.title for each in subjects), "ratio"]


def row(title: str, ours: list[float], theirs: list[float]) -> list[str]:
    ratio = statistics.median(ours) / statistics.median(theirs)
    return [title, spread(ours, ",.0f"), spread(theirs, ",.0f"), f"{ratio:.1f}"]


def compare(subjects: list[Subject], roots: list[str]) -> Table:
    rates: dict[tuple[Host, str], list[float]] = collections.defaultdict(list)
    with started(subjects, roots) as (clients, muster, consul):
        for host in [muster, consul] * ROUNDS:
            url = f"http://{host.ip}:{host.HTTP_PORT}{host.query_path(SERVICE)}"
            for mode, parameter in host.LOOKUP_MODES.items():
                rates[host, mode].append(clients.http_rate(url + parameter))
            rates[host, DNS].append(clients.dns_rate(host))
    return [headings(subjects),
            *(row(f"HTTP, Consul with `{mode}` reads", rates[muster, "default"],
                  rates[consul, mode]) for mode in consul.LOOKUP_MODES),
            row(DNS, rates[muster, DNS], rates[consul, DNS])]


def compare_catalogs(subjects: list[Subject], roots: list[str]) -> Table:
    """Both programs get the same request of Consul's API."""
    rates: dict[Host, list[float]] = collections.defaultdict(list)
    with started(subjects, roots, has_catalog=True) as (clients, muster, consul):
        path = consul.query_path(SERVICE) + consul.READ_MODES["stale"]
        for host in [muster, consul] * CATALOG_ROUNDS:
            url = f"http://{host.ip}:{consul.HTTP_PORT}{path}"
            rates[host].append(clients.http_rate(url, CATALOG_SECONDS))
            with DIRECT.open(url, timeout=DEADLINE) as response:
                if len(json.load(response)) != INSTANCES:
                    raise Failure(f"{url} does not list {INSTANCES} instances")
    return [headings(subjects), row(f"`{path}`", rates[muster], rates[consul])]
