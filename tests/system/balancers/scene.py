"""A cluster with two hosts for the balancers: one uses feeds, and the other one uses DNS."""

import sys
from pathlib import Path

from tests.harness import agents
from tests.harness import recipes
from tests.harness import warning_lines
from tests.system.balancers import checker
from tests.system.balancers import packages
from tests.system.balancers.checker import Balancer
from tests.system.balancers.edge import Edge
from tests.system.balancers.model import Instance
from tests.system.balancers.model import Model
from tests.system.balancers.model import Source
from tests.system.balancers.model import WEB

BACKEND = [sys.executable, "-IS", str(Path(__file__).with_name("backend.py"))]
SEEDS = ["--join=10.0.1.11", "--join=10.0.1.12"]


def ip_of(number):
    """The hosts have the addresses that the manual uses. The first one is number 1."""
    return f"10.0.1.{10 + number}"


def place(host, flags=SEEDS):
    host.move(ip_of(len(host.rack.hosts)))
    host.flags = [flag for flag in host.flags if not flag.startswith("--join")]
    host.flags += [f"--advertise={host.ip}", *flags]
    return host


def has_traefik():
    """The recipes of an older checkout may lack it."""
    return bool(packages.conda_command("traefik")) and (
        recipes.IS_OWN or recipes.has(recipes.BALANCERS, "/etc/traefik/traefik.yml"))


class Scene:
    def __init__(self, own_rack, prefer_conda=False):
        self.rack = own_rack
        self.model = Model()
        self.fed = Edge(own_rack, prefer_conda)
        place(self.fed.host)
        self.fed.expose_metrics()
        self.resolving = Edge(own_rack, prefer_conda)
        place(self.resolving.host)
        self.fed.host.start()
        self.resolving.host.start()
        self.balancers = []

    def add_host(self, flags=SEEDS):
        return place(self.rack.add(), flags)

    def flag_of(self, address):
        """While this file exists, the backend fails its health check."""
        return Path(f"{self.rack.folder}/unhealthy-{address}")

    def backend(self, ip, *ports):
        return [*BACKEND, str(self.flag_of(f"{ip}:{ports[0]}")), ip, *map(str, ports)]

    def offer(self, host, services, **fields):
        """Serves and registers each (name, port). Returns the process and the instances."""
        process = host.spawn(*self.backend(host.ip, *(port for _, port in services)))
        for name, port in services:
            host.ask("PUT", f"/v1/services/{name}:{port}", fields or {"status": "up"})
        number = self.rack.hosts.index(host) + 1
        instances = [self.model.add(Instance(name, number, host.ip, port))
                     for name, port in services]
        self.model.note_change()
        return process, instances

    def start_balancers(self, with_traefik=True):
        """As in the manual, an instance of `web` must be up."""
        self.fed.host.succeeds("wait --for service=web>=1")
        self.fed.set_up_nginx()
        self.fed.set_up_haproxy()
        self.resolving.set_up_dns_balancers()
        self.balancers = [
            Balancer("nginx by feed", self.fed, 80, Source.FEED),
            Balancer("nginx by template", self.fed, 8088, Source.TEMPLATE),
            Balancer("HAProxy by feed", self.fed, 8000, Source.FEED),
            Balancer("nginx by DNS", self.resolving, 80, Source.ADDRESSES),
            Balancer("HAProxy by DNS", self.resolving, 8000, Source.SRV)]
        if with_traefik and has_traefik():
            self.fed.set_up_traefik()
            self.balancers.append(Balancer("Traefik", self.fed, 8090, Source.TEMPLATE))

    def questions(self, services=()):
        """Each balancer, with each service that it should be asked for."""
        names = sorted({WEB, *services, *(each.service for each in self.model.instances.values())})
        return [(balancer, name) for balancer in self.balancers
                for name in (names if balancer.source is Source.TEMPLATE else [WEB])]

    def fault(self, balancer, service):
        return balancer.fault(service, self.model.expected(balancer.source, service))

    def faults(self, services=()):
        return [fault for each in self.questions(services) if (fault := self.fault(*each))]

    def wait_for_balancers(self, services=()):
        """Waits until each has been right once. A failure names all that are still wrong."""
        for balancer, service in self.questions(services):
            try:
                agents.wait_for(lambda: self.fault(balancer, service))
            except agents.Failure as failure:
                others = [self.fault(other, name) for other, name in self.questions(services)
                          if name == service and other is not balancer]
                raise agents.Failure("\n".join(filter(None, [str(failure), *others]))) from None
        self.model.note_settled()

    def check_warnings(self, *expected):
        """Fails if a feed or `muster run` has printed a warning that matches no pattern."""
        found = [f"{host.name}: {line}" for host in self.rack.hosts
                 for line in warning_lines.unexpected(host.log(), expected)]
        assert not found, "\n".join(["unexpected warnings:", *found])

    def wait_for_targets(self):
        agents.wait_for(lambda: checker.fault_of_targets(self.fed, self.model))
