"""Each host runs both Consul and Muster, so both get the same services and the same faults."""

import re

from tests.harness import agents
from tests.harness.rack import Host
from tests.harness.rack import Rack
from tests.harness.rack import RemovedRackTest
from tests.harness.rack import meet
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.system.consul import differences
from tests.system.consul.catalog import Catalog
from tests.system.consul.catalog import all_routes
from tests.system.consul.catalog import listen
from tests.system.consul.catalog import register
from tests.system.consul.real_consul import Consul

MUSTER_PORT = 8501
QUERIES = """
    catalog/node/n2 catalog/node/N3 catalog/node/none catalog/nodes?node-meta=rack:n2
    catalog/services?node-meta=rack:n3 catalog/service/db catalog/service/bare catalog/service/none
    catalog/service/web?tag=primary catalog/service/web?node-meta=rack:n2 catalog/service/
    health/service/db health/service/bare health/service/none health/service/WEB health/service/
    health/service/web?passing health/service/web?passing=1 health/service/web?passing=false
    health/service/web?tag=PRIMARY health/service/web?tag=primary&tag=v%3D2 health/service/web?tag=v
    health/service/web?node-meta=rack:n2 health/service/web?dc=dc1&stale health/service/web?dc=dc2
    health/service/web?passing=x health/service/web?index=x health/service/web?wait=5
    health/service/web?index=1&wait=1m0s health/service/web?stale&consistent
    health/service/web?filter=Service.Port==1 health/service/web?near=n2 health/service/consul
    health/checks/db health/checks/none health/checks/web?node-meta=rack:n2 health/node/n2
    health/node/n3 health/node/none health/state/passing health/state/warning health/state/critical
    health/state/any?node-meta=rack:n2 health/state/ agent/members?wan=1 agent/service/none
    agent/service/none?hash=1 kv/key session/list coordinate/nodes""".split()


class Twins:
    """The two clusters. Both are read on the first host."""

    def __init__(self, rack: Rack, size: int) -> None:
        self.hosts = [rack.add(f"--consul-http=127.0.0.1:{MUSTER_PORT}") for _ in range(size)]
        self.consul = {host: Consul(host, node_meta={"rack": host.name}) for host in self.hosts}
        self.rows: set[str | None] = set()  # those that have explained a difference
        for host in self.hosts:
            until(self.consul[host].is_ready)
            host.flags.append(f"--tag=rack={host.name}")
            host.start()
        meet(self.hosts)
        self._catalogs = self.consul[self.hosts[0]], Catalog(self.hosts[0], port=MUSTER_PORT)

    def register(self, host: Host, name: str, port: int, *tags: str, weight: int = 1,
                 address: str = "") -> None:
        register(host, f"{name}:{port}", tags=tags, weight=weight, address=address, check="tcp",
                 every="1s")
        self.consul[host].put(
            "service/register", ID=f"{name}-{host.ip}-{port}", Name=name, Port=port, Tags=tags,
            Meta=dict(tag.split("=") for tag in tags if re.match(r"\w+=", tag)), Address=address,
            Weights={"Passing": weight, "Warning": 1},
            Check={"TCP": f"{host.ip}:{port}", "Interval": "1s"})

    def maintenance(self, host: Host, port: int | None, enable: bool) -> None:
        """Of an instance of `web`, or without a port, of the host."""
        host.succeeds("maintenance", f"web:{port}" if port else "--all",
                      "--reason=disk" if enable else "--end")
        path = f"service/maintenance/web-{host.ip}-{port}" if port else "maintenance"
        self.consul[host].put(f"{path}?enable={enable}&reason=disk")

    def compare(self, situation: str, passing: str, row: str | None = None) -> None:
        """Waits until these instances pass in Consul, and the manual has each difference.

        At least one of the differences must belong to `row`.
        """
        paths = all_routes(self.hosts[0]) + QUERIES
        requests = [("PUT", "kv/written"), *(("GET", path) for path in paths)]

        def unexplained() -> str:
            found = [(each.row(), each) for method, path in requests
                     for each in differences.between(f"{situation} {method} {path}", *(
                         catalog.request(path, method) for catalog in self._catalogs))]
            rows = {title for title, _ in found}
            if None in rows:
                return "".join(f"\n{each}" for title, each in found if not title)
            self.rows |= rows
            return f"no difference belongs to '{row}'" if row and row not in rows else ""

        until(lambda: sorted(self._catalogs[0].instances()), passing.split())
        agents.wait_for(unexplained)


class OracleTest(RemovedRackTest):
    @with_tolerance(4)
    def test_each_difference_from_consul_is_a_row_of_the_manual(self):
        twins = Twins(self.rack, 4)
        first, second, third, fourth = twins.hosts
        twins.register(first, "web", 8080, "v=2", "primary", "traefik.enable=true")
        twins.register(second, "web", 8080, "primary")
        twins.register(second, "web", 8081, weight=3)
        twins.register(second, "db", 5432, address=second.ip)
        twins.register(third, "web", 8080, "v=2")
        twins.register(fourth, "web", 8080)
        register(first, "bare:81", tags=["from-tag=1", "from-meta=1"])
        twins.consul[first].put("service/register", ID=f"bare-{first.ip}-81", Name="bare", Port=81,
                                Tags=["from-tag=1"], Meta={"from-meta": "1"})
        twins.compare("starting", "")

        for host, port in (second, 5432), *((host, 8080) for host in twins.hosts):
            self.enterContext(listen(host, port))
        with listen(second, 8081):
            twins.compare("healthy", "n1:8080 n2:8080 n2:8081 n3:8080 n4:8080")
        twins.compare("broken", "n1:8080 n2:8080 n3:8080 n4:8080")

        twins.consul[fourth].stop()
        fourth.stop()
        twins.compare("left", "n1:8080 n2:8080 n3:8080")

        twins.maintenance(second, 8081, True)
        twins.compare("stopped", "n1:8080 n2:8080 n3:8080", "Stopped instances")
        second.succeeds("deregister web:8081")
        twins.consul[second].put(f"service/deregister/web-{second.ip}-8081")
        twins.compare("deregistered", "n1:8080 n2:8080 n3:8080")

        for enable, passing in (True, "n3:8080"), (False, "n1:8080 n2:8080 n3:8080"):
            twins.maintenance(first, 8080, enable)
            twins.maintenance(second, None, enable)
            twins.compare("maintenance", passing)

        for port in 8080, None:
            twins.maintenance(third, port, True)
        twins.compare("overlapping", "n1:8080 n2:8080", "Maintenance")
        for port in None, 8080:
            twins.maintenance(third, port, False)
        twins.compare("recovered", "n1:8080 n2:8080 n3:8080")

        third.power_off()
        twins.consul[third].kill()
        twins.compare("failed", "n1:8080 n2:8080", "Failed hosts")

        first.drop("iif eth0 th dport { 7946, 8301 }", "iif eth0 th sport { 7946, 8301 }")
        twins.compare("blocked", "n1:8080", "Blocked gossip")
        assert twins.rows == set(differences.ROWS)
