"""The manual's migration from Consul, and its rolling deployment behind Traefik."""

import collections
import concurrent.futures
import contextlib
import http.client
import json
import os
import subprocess
import threading
import time

from tests.harness import programs
from tests.harness import recipes
from tests.harness import timing
from tests.harness.machine import PYTHON
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import Host
from tests.harness.rack import RemovedRackTest
from tests.harness.rack import meet
from tests.harness.rack import until
from tests.system.consul import readers
from tests.system.consul.catalog import ENABLED
from tests.system.consul.catalog import PAGE
from tests.system.consul.catalog import Catalog
from tests.system.consul.catalog import register
from tests.system.consul.real_consul import Consul

SERVER = (PYTHON, f"{programs.TOP}/tests/harness/address_server.py", "8080")
REQUESTS, PAUSE = 1000, 0.02


def through_traefik(host: Host) -> str:
    """The IP address of the backend that has responded, or else the error."""
    connection = http.client.HTTPConnection("127.0.0.1", readers.TRAEFIK_PORT, timeout=DEADLINE)
    with host.entered(), contextlib.closing(connection):
        connection.request("GET", "/", headers={"Host": "shop.example.com"})
        return connection.getresponse().read().decode()


def load(host: Host, done: threading.Event) -> collections.Counter[str]:
    responses: collections.Counter[str] = collections.Counter()
    while responses.total() < REQUESTS or not done.is_set():
        responses[through_traefik(host)] += 1
        time.sleep(PAUSE)
    return responses


class MigrationTest(RemovedRackTest):
    def test_running_traefik_and_prometheus_move_from_consul_to_muster(self):
        hosts = first, second, edge = [self.rack.add() for _ in range(3)]
        service = recipes.containing(PAGE, "[[service]]")
        consuls = []
        for host in hosts:
            host.spawn(*SERVER)
            consuls.append(Consul(host, **json.loads(recipes.containing(PAGE, '"service":'))))
            host.flags.append(f"--config={write(f'{host.data}.toml', service)}")
            host.start()
        meet(hosts)
        until(consuls[-1].is_ready)
        clients = readers.Readers(edge, readers.traefik, readers.prometheus)
        clients.wait_for(*((host, 8080) for host in hosts))

        for host, consul in reversed(list(zip(hosts, consuls))):
            consul.stop()
            write(f"{host.data}.toml", f"{recipes.containing(PAGE, 'consul-http')}\n{service}")
            host.succeeds("restart")
        second.succeeds("maintenance web:8080")
        clients.wait_for((first, 8080), (edge, 8080))
        assert {through_traefik(edge) for _ in range(4)} == {first.ip, edge.ip}

    @timing.test(limit=1)
    def test_a_rolling_deployment_behind_traefik_fails_no_request(self):
        hosts = self.rack.start(3, ENABLED)
        edge, instances = hosts[0], [(host, 8080) for host in hosts]
        recipe = recipes.containing(PAGE, "muster run").replace("\\\n", "")
        line = recipe.removeprefix("sudo muster ").partition(" -- ")[0]

        def start(host):
            return host.spawn(*host.command(line, "--", *SERVER))

        applications = list(map(start, hosts))
        until(Catalog(edge).is_ready)
        traefik = readers.Readers(edge, readers.traefik)
        traefik.wait_for(*instances)
        done = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
            stack.callback(done.set)
            responses = pool.submit(load, edge, done)
            for host, application in zip(hosts, applications):
                application.terminate()
                application.wait(DEADLINE)
                start(host)
                host.succeeds("wait --for service=web>=3")
            traefik.wait_for(*instances)
        print(responses.result())
        assert set(responses.result()) == {host.ip for host in hosts}

    def test_the_consul_command_lists_the_cluster_and_shows_why_a_write_fails(self):
        host, = self.rack.start(1, ENABLED)
        register(host, tags=["primary"])
        until(Catalog(host).is_ready)
        for line, code, text in (("members", 0, f"n1 {host.ip}:7946 alive client"),
                                 ("catalog datacenters", 0, "dc1"),
                                 ("catalog nodes -service=web", 0, f"{host.ip} dc1"),
                                 ("catalog services -tags", 0, "web primary"),
                                 ("services register -name=db -port=1", 1, "muster run"),
                                 ("kv get key", 1, "501")):
            done = subprocess.run([*host.namespace, os.environ["CONSUL_PROGRAM"], *line.split()],
                                  capture_output=True, text=True, timeout=DEADLINE)
            output = " ".join((done.stdout + done.stderr).split())
            assert (done.returncode, text in output) == (code, True), (line, output)
