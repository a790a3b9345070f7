"""Real clients of Consul. Each one follows the healthy instances of `web` on its host's agent.

A function starts its client, and returns a function that lists the client's current addresses.
"""

import functools
import json
import os
import tomllib
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.harness import recipes
from tests.harness import unpacked
from tests.harness.machine import PYTHON
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import Host
from tests.harness.rack import read
from tests.harness.rack import until
from tests.system.consul.catalog import PAGE

Addresses = Callable[[], list[str]]

HERE = Path(__file__).parent
TAGS = tomllib.loads(recipes.containing(PAGE, "[[service]]"))["service"][0]["tags"]
TRAEFIK_PORT = 8000
TRAEFIK_CONFIG = f"""
global: {{ checkNewVersion: false, sendAnonymousUsage: false }}
api: {{ insecure: true }}
entryPoints:
  web: {{ address: "127.0.0.1:{TRAEFIK_PORT}" }}
  traefik: {{ address: "127.0.0.1:8001" }}
"""
SCRAPE_CONFIG = """
scrape_configs:
  - job_name: web
    consul_sd_configs: [{ server: "127.0.0.1:8500", tags: [primary], %s }]
    relabel_configs:
      - source_labels: [__meta_consul_service, __meta_consul_health, __meta_consul_node,
                        __meta_consul_dc, __meta_consul_service_metadata_version]
        regex: web;passing;n.;dc1;2
        action: keep
"""


def _get(host: Host, port: int, path: str) -> Any:
    with host.entered(), urllib.request.urlopen(f"http://127.0.0.1:{port}{path}",
                                                timeout=DEADLINE) as response:
        return json.load(response)


def _targets(host: Host, port: int) -> list[str]:
    return [each["labels"]["instance"]
            for each in _get(host, port, "/api/v1/targets")["data"]["activeTargets"]]


def _saved(path: str) -> list[str]:
    return ["{Address}:{Port}".format(**each["Service"]) for each in json.loads(read(path) or "[]")]


def traefik(host: Host) -> Addresses:
    config = write(f"{host.data}.traefik.yml",
                   recipes.containing(PAGE, "consulCatalog") + TRAEFIK_CONFIG)
    host.spawn(os.environ["TRAEFIK_PROGRAM"], f"--configfile={config}")
    return lambda: [each["url"].removeprefix("http://") for each in _get(
        host, 8001, "/api/http/services/web@consulcatalog")["loadBalancer"]["servers"]]


def prometheus(host: Host) -> Addresses:
    config = write(f"{host.data}.prometheus.yml", SCRAPE_CONFIG % "refresh_interval: 1s")
    host.spawn(os.environ["PROMETHEUS_PROGRAM"], f"--config.file={config}", "--log.level=warn",
               f"--storage.tsdb.path={host.data}.tsdb", "--web.listen-address=127.0.0.1:9090")
    return functools.partial(_targets, host, 9090)


def vmagent(host: Host) -> Addresses:
    config = write(f"{host.data}.vmagent.yml", SCRAPE_CONFIG % "")
    host.spawn(*unpacked.command("vmagent"), f"-promscrape.config={config}", "-loggerLevel=ERROR",
               "-promscrape.consulSDCheckInterval=200ms", "-httpListenAddr=127.0.0.1:8429",
               "-remoteWrite.url=http://127.0.0.1:1", f"-remoteWrite.tmpDataPath={host.data}.queue")
    return functools.partial(_targets, host, 8429)


def consul_watch(host: Host) -> Addresses:
    path = f"{host.data}.watch.json"
    host.spawn(os.environ["CONSUL_PROGRAM"], "watch", "-type=service", "-service=web",
               "-passingonly=true", f"cat > {path}.new && mv {path}.new {path}")
    return functools.partial(_saved, path)


def npm_client(host: Host) -> Addresses:
    path = f"{host.data}.npm.json"
    host.spawn("env", f"NODE_PATH={os.environ['CONSUL_NODE_MODULES']}", "node",
               str(HERE / "programs/watch.cjs"), path)
    return functools.partial(_saved, path)


def python_client(host: Host) -> Addresses:
    path = f"{host.data}.python.json"
    package, = unpacked.find("usr/lib/python3/dist-packages/consul")
    host.spawn("env", f"PYTHONPATH={os.path.dirname(package)}", PYTHON,
               str(HERE / "programs/watch.py"), path)
    return functools.partial(_saved, path)


ALL = (traefik, prometheus, vmagent, consul_watch, npm_client, python_client)


class Readers:
    def __init__(self, host: Host, *clients: Callable[[Host], Addresses]) -> None:
        self._clients = {client.__name__: client(host) for client in clients}

    def _differing(self, expected: list[str]) -> dict[str, object]:
        found: dict[str, object] = {}
        for name, addresses in self._clients.items():
            try:
                found[name] = sorted(addresses())
            except OSError as error:
                found[name] = error
        return {name: each for name, each in found.items() if each != expected}

    def wait_for(self, *instances: tuple[Host, int]) -> None:
        expected = sorted(f"{host.ip}:{port}" for host, port in instances)
        until(lambda: self._differing(expected), {})
