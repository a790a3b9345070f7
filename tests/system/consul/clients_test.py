"""Real clients follow a cluster: vmagent, or all six at the same time with `--conda`."""

import os

from tests.harness.rack import RemovedRackTest
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.system.consul import readers
from tests.system.consul.catalog import ENABLED
from tests.system.consul.catalog import Catalog
from tests.system.consul.catalog import register
from tests.system.consul.catalog import run_idle
from tests.system.consul.readers import TAGS

CLIENTS = readers.ALL if "CONSUL_PROGRAM" in os.environ else [readers.vmagent]


class ClientsTest(RemovedRackTest):
    @with_tolerance()
    def test_clients_follow_deployments_faults_and_restarts(self):
        first, second, edge = self.rack.start(3, ENABLED)
        until(Catalog(edge).is_ready)
        register(first, tags=TAGS)
        old = run_idle(second, 8080, tags=TAGS)
        clients = readers.Readers(edge, *CLIENTS)
        clients.wait_for((first, 8080), (second, 8080))

        # A deployment.
        new = run_idle(second, 8081, tags=TAGS)
        old.terminate()
        clients.wait_for((first, 8080), (second, 8081))

        # Maintenance.
        first.succeeds("maintenance web:8080")
        clients.wait_for((second, 8081))
        first.succeeds("maintenance web:8080 --end")
        clients.wait_for((first, 8080), (second, 8081))

        # A crash.
        new.kill()
        clients.wait_for((first, 8080))

        # A restart of the clients' agent.
        edge.succeeds("restart")
        register(second, "web:8082", tags=TAGS)
        clients.wait_for((first, 8080), (second, 8082))

        # A wiped agent, which does not know the clients' indexes.
        edge.kill()
        register(second, "web:8083", tags=TAGS)
        edge.reinstall()
        clients.wait_for((first, 8080), (second, 8082), (second, 8083))

        # Two dead hosts of three. An error for `db` would make Traefik abandon each refresh.
        register(first, "db:5432", tags=["traefik.enable=true"])
        until(lambda: Catalog(edge).instances("db"), ["n1:5432"])
        first.power_off()
        second.power_off()
        register(edge, tags=TAGS)
        clients.wait_for((edge, 8080))
