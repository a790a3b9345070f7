"""Failed and delayed requests behind HAProxy. README.md has the method."""

import collections
import concurrent.futures
import contextlib
import dataclasses
import http.client
import os
import random
import signal
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from bench.dns.queries import spread
from hosts import CHECK_S, DNS_PORT, DOMAIN, PORT, SERVICE, Host, Subject, Table, wait_until
from tests.harness import unpacked
from tests.harness.agents import DEADLINE, Failure, wait_for

APP = str(Path(__file__).with_name("app.py"))
RATE = 20        # requests a second, for each backend
TIMEOUT_S = 10   # of a client
DELAYED_S = 0.5  # a successful request that takes longer is delayed
TAIL_S = 3       # the load continues after an event, because HAProxy resolves only once a second

# The port and the settings of each backend. The first has those of src/manual/dns.md.
BACKENDS: dict[str, tuple[int, list[str]]] = {
    "redispatch": (8000, ["timeout connect 1s", "retries 10", "option redispatch 1",
                          "option http-server-close"]),
    "defaults": (8001, [])}


def haproxy_config(ip: str) -> str:
    sections = {
        "global": ["maxconn 1000"],
        "defaults": ["mode http", "timeout connect 5s", "timeout client 50s", "timeout server 50s"],
        "resolvers agent": [f"nameserver agent {ip}:{DNS_PORT}", "accepted_payload_size 65535"]}
    for port, settings in BACKENDS.values():
        sections[f"listen web{port}"] = [
            f"bind {ip}:{port}", *settings,
            "default-server resolvers agent init-addr none resolve-opts allow-dup-ip",
            f"server-template web 1-128 _{SERVICE}._tcp.service.{DOMAIN}"]
    return "".join("\n  ".join([name, *lines]) + "\n" for name, lines in sections.items())


@dataclasses.dataclass(frozen=True)
class Result:
    pid: int | None  # of the application that responded; None if the request failed
    begin: float
    end: float

    @property
    def outcome(self) -> str:
        if self.pid is None:
            return "failed"
        return "delayed" if self.end - self.begin > DELAYED_S else "normal"


def post(ip: str, port: int) -> Result:
    begin, pid = time.monotonic(), None
    connection = http.client.HTTPConnection(ip, port, timeout=TIMEOUT_S)
    with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
        connection.request("POST", "/")
        if (response := connection.getresponse()).status == 200:
            pid = int(response.read())
    return Result(pid, begin, time.monotonic())


@contextlib.contextmanager
def load(ip: str) -> Iterator[list[tuple[str, Result]]]:
    """Sends requests at a fixed rate. After the block, the list has each backend and result."""
    results: list[tuple[str, Result]] = []
    requests: list[tuple[str, concurrent.futures.Future[Result]]] = []
    stopping = threading.Event()

    def send() -> None:
        due = time.monotonic()
        while not stopping.wait((due := due + 1 / RATE) - time.monotonic()):
            for backend, (port, _) in BACKENDS.items():
                requests.append((backend, pool.submit(post, ip, port)))

    with concurrent.futures.ThreadPoolExecutor(len(BACKENDS) * RATE * TIMEOUT_S) as pool:
        sender = pool.submit(send)
        try:
            yield results
        finally:
            stopping.set()
            sender.result()
    results += [(backend, request.result()) for backend, request in requests]


class Site(contextlib.ExitStack):
    """One host with HAProxy, and several hosts with one instance of the application each."""

    def __init__(self, subject: Subject, instances: int) -> None:
        super().__init__()
        self.title = subject.title
        self.directory = self.enter_context(tempfile.TemporaryDirectory(prefix="muster-consul-"))
        self.hosts = [subject.kind(subject.program, self.directory, number, 1)
                      for number in range(1, instances + 2)]
        for host in self.hosts:
            self.callback(host.close)
        self.balancer, *self.app_hosts = self.hosts
        self.pids: dict[Host, int] = {}  # of the applications that are running
        self.chance = random.Random(3)   # both programs get the same pauses

    def start(self, haproxy: list[str]) -> None:
        self.balancer.flags += self.balancer.listener_flags()
        for host in self.hosts:
            host.launch()
        config = Path(self.directory, "haproxy.cfg")
        config.write_text(haproxy_config(self.balancer.ip))
        self.balancer.spawn(*haproxy, "-db", "-f", str(config))
        self.wait_for_members()
        for host in self.app_hosts:
            host.define_app()

    def wait_for_members(self) -> None:
        wait_until(self.hosts, lambda host: host.alive_members() == len(self.hosts), "all members")

    def wait_for_list(self) -> None:
        names = {host.name for host in self.pids}
        wait_until([self.balancer], lambda host: host.query(SERVICE).hosts == names,
                   f"{SERVICE} on {sorted(names)}")

    def start_app(self, host: Host) -> None:
        def find_fault() -> str:
            if (pid := post(host.ip, PORT).pid) is None:
                return f"the application of {host.name} does not respond:\n{host.end_of_log()}"
            self.pids[host] = pid
            return ""
        host.start_app(sys.executable, APP, host.ip, str(PORT))
        wait_for(find_fault)

    def find_balancer_fault(self) -> str:
        for port, _ in BACKENDS.values():
            used = {post(self.balancer.ip, port).pid for _ in range(2 * len(self.pids))}
            if used != set(self.pids.values()):
                return f"HAProxy does not use all instances:\n{self.balancer.end_of_log()}"
        return ""

    def recover(self) -> None:
        """Starts whatever is not running, and waits until HAProxy uses all instances."""
        for host in self.app_hosts:
            if host.has_crashed:
                host.reboot()
                self.wait_for_members()
            if host not in self.pids:
                self.start_app(host)
        self.wait_for_list()
        wait_for(self.find_balancer_fault)

    # ---- the events ----

    def deploy(self, host: Host) -> None:
        with host.drained_and_stopped():
            self.start_app(host)

    def crash_app(self, host: Host) -> None:
        os.kill(self.pids.pop(host), signal.SIGKILL)
        host.app.wait(DEADLINE)

    def crash_host(self, host: Host) -> None:
        host.crash()
        self.crash_app(host)

    def measure(self, event: Callable[[Host], None],
                host: Host) -> collections.Counter[tuple[str, str]]:
        """Returns the number of requests by backend and outcome."""
        self.recover()
        with load(self.balancer.ip) as results:
            time.sleep(1 + self.chance.uniform(0, CHECK_S))
            begin = time.monotonic()
            event(host)
            self.wait_for_list()
            time.sleep(TAIL_S)
            last_second = time.monotonic() - 1
        for backend, result in results:
            if result.outcome != "normal" and (result.end < begin or result.begin > last_second):
                raise Failure(f"{self.title}: the backend '{backend}' had a {result.outcome} "
                              "request before or long after the event; run this on an idle "
                              f"machine\n{self.balancer.end_of_log()}")
        return collections.Counter((backend, result.outcome) for backend, result in results)


def measure_site(subject: Subject, roots: list[str],
                 instances: int) -> dict[tuple[str, str], list[str]]:
    """Returns the cells for failed and delayed requests, by event and backend."""
    cells = {}
    with Site(subject, instances) as site:
        site.start(unpacked.command("haproxy", roots))
        for name, event in (("deployment", site.deploy), ("application crash", site.crash_app),
                            ("host crash", site.crash_host)):
            samples = [site.measure(event, host) for host in site.app_hosts]
            for backend in BACKENDS:
                cells[name, backend] = [spread([each[backend, outcome] for each in samples], "g")
                                        for outcome in ("failed", "delayed")]
    return cells


def compare(subjects: list[Subject], roots: list[str], instances: int) -> Table:
    """Measures both programs at the same time, because they mostly wait."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        muster, consul = pool.map(lambda each: measure_site(each, roots, instances), subjects)
    titles = [title for each in subjects for title in (f"{each.title}: failed", "delayed")]
    return [["requests, min / median / max", "HAProxy", *titles],
            *([*key, *muster[key], *consul[key]] for key in muster)]
