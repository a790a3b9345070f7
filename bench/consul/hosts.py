"""An agent of Muster or of Consul, behind one interface."""

import abc
import contextlib
import dataclasses
import http.client
import json
import os
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from tests.harness.agents import DEADLINE, AgentHost, Connection, Failure, wait_for

SERVICE, PORT = "web", 8080
DOMAIN, DNS_PORT = "consul", 8600  # Consul's defaults, so that both programs get the same queries
CHECK_S = 2  # between two health checks of the application
DRAIN_S = 2  # from the start of a deployment to the application's SIGTERM

Table = list[list[str]]  # the first row has the headings


@dataclasses.dataclass(frozen=True)
class Listing:
    """The response to a query for the healthy instances of a service."""
    hosts: frozenset[str]
    index: str
    received: float  # time.monotonic(), before the body was parsed


def nft(script: str) -> None:
    if subprocess.run(["nft", script]).returncode:
        raise Failure(f"nftables has rejected '{script}'")


@contextlib.contextmanager
def crash_filter() -> Iterator[None]:
    """The kernel would reject packets for a killed process, but a crashed host sends nothing."""
    nft("add table ip bench; add set ip bench dead { type ipv4_addr; }; "
        "add chain ip bench input { type filter hook input priority 0; }; "
        "add rule ip bench input ip saddr @dead drop; add rule ip bench input ip daddr @dead drop")
    yield
    nft("delete table ip bench")


class Host(AgentHost, abc.ABC):
    """Subclasses supply only flags, routes and field names, so both get the same client."""

    NETWORK: str
    HTTP_PORT: int
    INDEX_HEADER: str
    NEEDS_QUORUM: bool
    READ_MODES: dict[str, str]  # the name of each mode, and its query parameter
    LOOKUP_MODES: dict[str, str]  # the same for the measurement of lookups a second

    app: subprocess.Popen[bytes]  # from start_app() on
    has_crashed = False

    def __init__(self, program: str, directory: str, number: int, servers: int) -> None:
        """The first `servers` hosts are the join addresses, and the servers of Consul."""
        super().__init__(program, f"host-{number}", f"{directory}/{number}")
        self.ip, self.is_server = f"{self.NETWORK}.{number}", number <= servers
        self.flags = self.cluster_flags([f"{self.NETWORK}.{i + 1}" for i in range(servers)])
        self.before = ["setpriv", "--pdeathsig=KILL"]
        self.environment = {"PATH": os.defpath}  # GOGC and others would change the defaults

    @abc.abstractmethod
    def cluster_flags(self, seeds: list[str]) -> list[str]: ...

    @abc.abstractmethod
    def listener_flags(self) -> list[str]:
        """The additional flags with which the agent serves DNS, and HTTP over TCP."""

    @abc.abstractmethod
    def connection(self, seconds: float) -> http.client.HTTPConnection: ...

    @abc.abstractmethod
    def register(self, service: str, seconds: float = DEADLINE, port: int = PORT) -> None: ...

    @abc.abstractmethod
    def query_path(self, service: str) -> str: ...

    @abc.abstractmethod
    def hosts_in(self, response: Any) -> list[str]: ...

    @abc.abstractmethod
    def alive_members(self) -> int: ...

    @abc.abstractmethod
    def define_app(self) -> None:
        """Prepares the agent before the application's first start."""

    @abc.abstractmethod
    def start_app(self, *command: str) -> None: ...

    @abc.abstractmethod
    def drained_and_stopped(self) -> contextlib.AbstractContextManager[None]:
        """Stops the application gracefully. The block must start it and wait until it responds."""

    def call(self, method: str, path: str, body: object = None,
             seconds: float = DEADLINE) -> tuple[bytes, http.client.HTTPMessage]:
        try:
            with contextlib.closing(self.connection(seconds)) as connection:
                connection.request(method, path, None if body is None else json.dumps(body))
                response = connection.getresponse()
                content = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"{self.name}: {method} {path}: {error}") from error
        if response.status != 200:
            raise Failure(f"{self.name}: {method} {path}: {response.status} {content.decode()}")
        return content, response.headers

    def query(self, service: str, mode: str = "default", index: str = "",
              seconds: float = DEADLINE) -> Listing:
        """With an index, this is a blocking query."""
        path = self.query_path(service) + self.READ_MODES[mode]
        content, headers = self.call("GET", f"{path}&wait=5m&index={index}" if index else path,
                                     seconds=seconds)
        received = time.monotonic()
        hosts = frozenset(self.hosts_in(json.loads(content)))
        return Listing(hosts, headers[self.INDEX_HEADER], received)

    def crash(self) -> None:
        nft(f"add element ip bench dead {{ {self.ip} }}")
        self.kill()
        self.has_crashed = True

    def reboot(self) -> None:
        nft(f"delete element ip bench dead {{ {self.ip} }}")
        self.launch()
        self.has_crashed = False

    def require_running(self) -> None:
        if self.agent.poll() is not None:
            raise Failure(f"the agent of {self.name} has exited:\n{self.end_of_log()}")

    def private_mib(self) -> float:
        lines = Path(f"/proc/{self.agent.pid}/smaps_rollup").read_text().splitlines()
        return sum(int(line.split()[1]) for line in lines
                   if line.startswith(("Private_Clean:", "Private_Dirty:"))) / 1024


@dataclasses.dataclass(frozen=True)
class Subject:
    """One of the two programs that are compared."""
    kind: type[Host]
    program: str
    title: str  # its name and version


def wait_until(hosts: list[Host], holds: Callable[[Host], bool], what: str) -> None:
    def find_fault() -> str:
        for host in hosts:
            host.require_running()
        try:
            return next((f"{host.name} does not list {what}" for host in hosts
                         if not holds(host)), "")
        except Failure as failure:
            return str(failure)
    wait_for(find_fault)


class MusterHost(Host):
    NETWORK = "127.0.1"
    INDEX_HEADER = "Muster-Version"
    NEEDS_QUORUM = False
    READ_MODES = LOOKUP_MODES = {"default": ""}
    HTTP_PORT = 7980

    def cluster_flags(self, seeds: list[str]) -> list[str]:
        return [f"--bind={self.ip}", f"--advertise={self.ip}", *(f"--join={ip}" for ip in seeds)]

    def listener_flags(self) -> list[str]:
        return [f"--http={self.ip}:{self.HTTP_PORT}", f"--dns={self.ip}:{DNS_PORT}",
                f"--dns-domain={DOMAIN}"]

    def connection(self, seconds: float) -> http.client.HTTPConnection:
        return Connection(self.socket, seconds)

    def register(self, service: str, seconds: float = DEADLINE, port: int = PORT) -> None:
        self.call("PUT", f"/v1/services/{service}:{port}", {}, seconds)

    def query_path(self, service: str) -> str:
        return f"/v1/services?name={service}&status=up"

    def hosts_in(self, response: Any) -> list[str]:
        return [each["member"]["name"] for each in response["services"]]

    def alive_members(self) -> int:
        return len(json.loads(self.call("GET", "/v1/members?status=alive")[0])["members"])

    def define_app(self) -> None:
        """Nothing is needed, because `muster run` registers the application."""

    def start_app(self, *command: str) -> None:
        self.app = self.spawn(*self.command(f"run --service {SERVICE}:{PORT} --check http:/ "
                                            f"--every {CHECK_S}s --drain {DRAIN_S}s --", *command))

    @contextlib.contextmanager
    def drained_and_stopped(self) -> Iterator[None]:
        self.app.terminate()
        self.app.wait(DEADLINE)
        yield


class ConsulHost(Host):
    NETWORK = "127.0.2"
    INDEX_HEADER = "X-Consul-Index"
    NEEDS_QUORUM = True
    READ_MODES = {"default": "", "stale": "&stale"}
    LOOKUP_MODES = {**READ_MODES, "cached": "&cached"}
    HTTP_PORT = 8500
    ALIVE = 1

    def cluster_flags(self, seeds: list[str]) -> list[str]:
        return [f"-bind={self.ip}", f"-client={self.ip}", "-hcl=disable_update_check = true",
                *(f"-retry-join={ip}" for ip in seeds if ip != self.ip), "-retry-interval=1s",
                *(["-server", f"-bootstrap-expect={len(seeds)}"] if self.is_server else [])]

    def listener_flags(self) -> list[str]:
        return []

    def all_flags(self) -> list[str]:
        return [f"-node={self.name}", f"-data-dir={self.data}", *self.flags]

    def connection(self, seconds: float) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(self.ip, self.HTTP_PORT, timeout=seconds)

    def register(self, service: str, seconds: float = DEADLINE, port: int = PORT) -> None:
        self.call("PUT", "/v1/agent/service/register",
                  {"Name": service, "ID": f"{service}-{port}", "Port": port}, seconds)

    def query_path(self, service: str) -> str:
        return f"/v1/health/service/{service}?passing"

    def hosts_in(self, response: Any) -> list[str]:
        return [each["Node"]["Node"] for each in response]

    def alive_members(self) -> int:
        members = json.loads(self.call("GET", "/v1/agent/members")[0])
        return sum(each["Status"] == self.ALIVE for each in members)

    def define_app(self) -> None:
        check = {"HTTP": f"http://{self.ip}:{PORT}/", "Interval": f"{CHECK_S}s"}
        self.call("PUT", "/v1/agent/service/register",
                  {"Name": SERVICE, "Port": PORT, "Check": check})

    def start_app(self, *command: str) -> None:
        self.app = self.spawn(*command)

    @contextlib.contextmanager
    def drained_and_stopped(self) -> Iterator[None]:
        maintenance = f"/v1/agent/service/maintenance/{SERVICE}"
        self.call("PUT", f"{maintenance}?enable=true")
        time.sleep(DRAIN_S)
        self.app.terminate()
        self.app.wait(DEADLINE)
        yield
        self.call("PUT", f"{maintenance}?enable=false")
