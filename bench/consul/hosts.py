"""An agent of Muster or of Consul, behind one interface."""

import abc
import contextlib
import dataclasses
import http.client
import json
import os
import subprocess
import time
from pathlib import Path
from typing import Any

from tests.harness.agents import DEADLINE, AgentHost, Connection, Failure

PORT = 8080  # of every service; nothing listens there, and no service has a health check


@dataclasses.dataclass(frozen=True)
class Listing:
    """The response to a query for the healthy instances of a service."""
    hosts: frozenset[str]
    index: str
    received: float  # time.monotonic(), before the body was parsed


def nft(script: str) -> None:
    if subprocess.run(["nft", script]).returncode:
        raise Failure(f"nftables has rejected '{script}'")


def prepare_crashes() -> None:
    """The kernel would reject packets for a killed process, but a crashed host sends nothing."""
    nft("add table ip bench; add set ip bench dead { type ipv4_addr; }; "
        "add chain ip bench input { type filter hook input priority 0; }; "
        "add rule ip bench input ip saddr @dead drop; add rule ip bench input ip daddr @dead drop")


class Host(AgentHost, abc.ABC):
    """Subclasses supply only flags, routes and field names, so both get the same client."""

    NETWORK: str
    INDEX_HEADER: str
    NEEDS_QUORUM: bool
    READ_MODES: dict[str, str]  # the name of each mode, and its query parameter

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
    def connection(self, seconds: float) -> http.client.HTTPConnection: ...

    @abc.abstractmethod
    def register(self, service: str, seconds: float = DEADLINE) -> None: ...

    @abc.abstractmethod
    def query_path(self, service: str) -> str: ...

    @abc.abstractmethod
    def hosts_in(self, response: Any) -> frozenset[str]: ...

    @abc.abstractmethod
    def alive_members(self) -> int: ...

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
        return Listing(self.hosts_in(json.loads(content)), headers[self.INDEX_HEADER], received)

    def crash(self) -> None:
        nft(f"add element ip bench dead {{ {self.ip} }}")
        self.kill()

    def reboot(self) -> None:
        nft(f"delete element ip bench dead {{ {self.ip} }}")
        self.launch()

    def require_running(self) -> None:
        if self.agent.poll() is not None:
            raise Failure(f"the agent of {self.name} has exited:\n{self.end_of_log()}")

    def private_mib(self) -> float:
        lines = Path(f"/proc/{self.agent.pid}/smaps_rollup").read_text().splitlines()
        return sum(int(line.split()[1]) for line in lines
                   if line.startswith(("Private_Clean:", "Private_Dirty:"))) / 1024


class MusterHost(Host):
    NETWORK = "127.0.1"
    INDEX_HEADER = "Muster-Version"
    NEEDS_QUORUM = False
    READ_MODES = {"default": ""}

    def cluster_flags(self, seeds: list[str]) -> list[str]:
        return [f"--bind={self.ip}", f"--advertise={self.ip}", *(f"--join={ip}" for ip in seeds)]

    def connection(self, seconds: float) -> http.client.HTTPConnection:
        return Connection(self.socket, seconds)

    def register(self, service: str, seconds: float = DEADLINE) -> None:
        self.call("PUT", f"/v1/services/{service}:{PORT}", {}, seconds)

    def query_path(self, service: str) -> str:
        return f"/v1/services?name={service}&status=up"

    def hosts_in(self, response: Any) -> frozenset[str]:
        return frozenset(each["member"]["name"] for each in response["services"])

    def alive_members(self) -> int:
        return len(json.loads(self.call("GET", "/v1/members?status=alive")[0])["members"])


class ConsulHost(Host):
    NETWORK = "127.0.2"
    INDEX_HEADER = "X-Consul-Index"
    NEEDS_QUORUM = True
    READ_MODES = {"default": "", "stale": "&stale"}
    HTTP_PORT = 8500
    ALIVE = 1

    def cluster_flags(self, seeds: list[str]) -> list[str]:
        return [f"-bind={self.ip}", f"-client={self.ip}", "-hcl=disable_update_check = true",
                *(f"-retry-join={ip}" for ip in seeds if ip != self.ip), "-retry-interval=1s",
                *(["-server", f"-bootstrap-expect={len(seeds)}"] if self.is_server else [])]

    def all_flags(self) -> list[str]:
        return [f"-node={self.name}", f"-data-dir={self.data}", *self.flags]

    def connection(self, seconds: float) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(self.ip, self.HTTP_PORT, timeout=seconds)

    def register(self, service: str, seconds: float = DEADLINE) -> None:
        self.call("PUT", "/v1/agent/service/register", {"Name": service, "Port": PORT}, seconds)

    def query_path(self, service: str) -> str:
        return f"/v1/health/service/{service}?passing"

    def hosts_in(self, response: Any) -> frozenset[str]:
        return frozenset(each["Node"]["Node"] for each in response)

    def alive_members(self) -> int:
        members = json.loads(self.call("GET", "/v1/agent/members")[0])
        return sum(each["Status"] == self.ALIVE for each in members)
