"""Requests to the Consul catalog of a host, and instances for it to list."""

import contextlib
import http.client
import json
import re
import socket
import ssl
import subprocess
from collections.abc import Sequence
from typing import Any

from tests.harness.agents import Answer
from tests.harness.rack import DEADLINE
from tests.harness.rack import Host
from tests.harness.rack import until

PAGE = "from-consul"
PORT = 8500
ENABLED = f"--consul-http=127.0.0.1:{PORT}"


def all_routes(host: Host) -> list[str]:
    """A path for each of the 16 routes, on a host that has the instance web:8080."""
    return f"""catalog/datacenters catalog/nodes catalog/node/{host.name} catalog/services
        catalog/service/web health/service/web health/checks/web health/node/{host.name}
        health/state/any agent/self agent/members agent/services agent/service/web-{host.ip}-8080
        agent/checks status/leader status/peers""".split()


def receive(connection: http.client.HTTPConnection) -> Answer:
    with contextlib.closing(connection):
        response = connection.getresponse()
        return Answer(response.status, response.headers, response.read().decode())


class Catalog:
    """A client on `host`. Its paths are relative to /v1/."""

    def __init__(self, host: Host, ip: str = "127.0.0.1", port: int = PORT,
                 tls: ssl.SSLContext | None = None) -> None:
        self._host, self._address, self._tls = host, (ip, port), tls

    def send(self, path: str, method: str = "GET", body: str | None = None,
             headers: dict[str, str] | None = None) -> http.client.HTTPConnection:
        """Does not wait for the response."""
        connection = (
            http.client.HTTPSConnection(*self._address, timeout=DEADLINE, context=self._tls)
            if self._tls else http.client.HTTPConnection(*self._address, timeout=DEADLINE))
        with self._host.entered():
            connection.request(method, f"/v1/{path}", body, headers or {})
        return connection

    def request(self, path: str, method: str = "GET", body: str | None = None,
                headers: dict[str, str] | None = None) -> Answer:
        return receive(self.send(path, method, body, headers))

    def is_ready(self) -> bool:
        try:
            return self.request("catalog/services").status == 200
        except ConnectionError:
            return False

    def get(self, path: str) -> Any:
        response = self.request(path)
        assert response.status == 200, (path, response.status, response.text)
        return json.loads(response.text)

    def index(self, path: str) -> int:
        return int(self.request(path).headers["X-Consul-Index"])

    def block(self, *paths: str) -> list[http.client.HTTPConnection]:
        """Starts blocking queries, and waits until Muster has accepted them."""
        def accepted() -> int:
            return int(re.findall(r'muster_consul_requests_total{result="accepted"} (\d+)',
                                  self._host.ask_text("GET", "/metrics"))[0])

        targets = [f"{path}?wait=10m&index={self.index(path)}" for path in paths]
        before = accepted()
        queries = list(map(self.send, targets))
        until(accepted, before + len(paths))
        return queries

    def instances(self, query: str = "web?passing") -> list[str]:
        """Such as ["n1:8080"], in the order of the response."""
        return [f"{each['Node']['Node']}:{each['Service']['Port']}"
                for each in self.get(f"health/service/{query}")]

    def critical(self, service: str = "web") -> dict[str, list[str]]:
        """The kinds of critical checks of each instance, such as {"n1:8080": ["serfHealth"]}."""
        return {f"{each['Node']['Node']}:{each['Service']['Port']}":
                sorted(check["CheckID"].partition(":")[0] for check in each["Checks"]
                       if check["Status"] == "critical")
                for each in self.get(f"health/service/{service}")}


def register(host: Host, instance: str = "web:8080", **fields: object) -> None:
    host.ask("PUT", f"/v1/services/{instance}", fields)


def listen(host: Host, port: int = 8080) -> socket.socket:
    """Passes TCP health checks until it is closed."""
    with host.entered():
        return socket.create_server((host.ip, port), backlog=4096)


def run_idle(host: Host, port: int, drain: str = "0s",
             tags: Sequence[str] = ()) -> subprocess.Popen[bytes]:
    """Starts an instance of `web` under `muster run`, without a server."""
    return host.spawn(*host.command(f"run --service web:{port} --check none --drain {drain}",
                                    *(f"--tag={tag}" for tag in tags), "--", "sleep", "1h"))
