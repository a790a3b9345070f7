"""How the Consul catalog shows each phase of an instance, and incomplete or stale lists."""

import select

from tests.harness.rack import RemovedRackTest
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.system.consul.catalog import ENABLED
from tests.system.consul.catalog import Catalog
from tests.system.consul.catalog import listen
from tests.system.consul.catalog import receive
from tests.system.consul.catalog import register
from tests.system.consul.catalog import run_idle


class LifecycleTest(RemovedRackTest):
    def start(self):
        """Returns the host for the instances. The catalog is read on another one."""
        self.reader, host = self.rack.start(2, ENABLED)
        self.catalog = Catalog(self.reader)
        until(self.catalog.is_ready)
        return host

    def wait_for_critical(self, *checks):
        until(self.catalog.critical, {"n2:8080": list(checks)})
        assert self.catalog.instances() == ([] if checks else ["n2:8080"])

    def test_starting_broken_and_maintained_instances_are_critical(self):
        host = self.start()
        register(host, check="tcp", every="200ms", start_period="1h")
        self.wait_for_critical("service")
        with listen(host):
            self.wait_for_critical()
            for target, check in (("web:8080", "_service_maintenance"),
                                  ("--all", "_node_maintenance")):
                host.succeeds(f"maintenance {target}")
                self.wait_for_critical(check)
                host.succeeds(f"maintenance {target} --end")
                self.wait_for_critical()
        self.wait_for_critical("service")

    def test_stopping_and_stopped_instances_are_omitted_but_a_crashed_one_is_critical(self):
        host = self.start()
        crashed, stopped = run_idle(host, 8080), run_idle(host, 8081)
        stopping = run_idle(host, 8082, drain="10m")
        until(self.catalog.instances, ["n2:8080", "n2:8081", "n2:8082"])
        stopping.terminate()
        stopped.terminate()
        crashed.kill()
        until(lambda: [each["status"] for each in self.reader.get("/v1/services")["services"]],
              ["down", "down", "draining"])
        self.wait_for_critical("service")

    def test_a_member_that_has_left_is_omitted(self):
        host = self.start()
        register(host)
        self.wait_for_critical()
        host.stop()
        until(lambda: [each["Node"] for each in self.catalog.get("catalog/nodes")], ["n1"])
        assert self.catalog.get("catalog/services") == {}

    @with_tolerance()
    def test_kept_instances_pass_and_lost_ones_are_critical(self):
        host = self.start()
        with listen(host):
            register(host, check="tcp", every="200ms")
            self.wait_for_critical()
            query, = self.catalog.block("health/service/web")
            self.reader.drop("th dport 7946", "th sport 7946")
            until(lambda: len(self.reader.get("/v1/services").get("kept", [])), 1)
            assert not select.select([query.sock], [], [], 0)[0], "the list has changed"
            self.wait_for_critical()
            assert self.catalog.request("health/service/web").headers["Muster-Warning"]
            host.kill()
        assert "critical" in receive(query).text
        self.wait_for_critical("serfHealth", "service")

    def test_an_incomplete_list_is_an_error_instead_of_an_empty_list(self):
        seed, host = self.rack.add(), self.rack.add(ENABLED)
        host.start()
        catalog = Catalog(host)
        assert catalog.request("health/service/web").status == 503
        assert catalog.request("catalog/services").status == 503
        assert catalog.request("agent/self").status == 200
        seed.start()
        host.succeeds(f"join {seed.ip}")
        until(catalog.is_ready)
