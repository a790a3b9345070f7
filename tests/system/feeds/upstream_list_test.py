"""Which instances load balancers get when members fail or move (src/manual/load-balancers.md)."""

import re
import sys

from tests.harness import agents
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import save
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance

MUSTER_PORT = ("udp dport 7946", "tcp dport 7946", "tcp sport 7946")


class Balancer:
    """Each host serves `web`. The first one runs `muster feed` to write an upstream file."""

    def __init__(self, rack, count):
        for host in rack.start(count):
            host.server = host.spawn(sys.executable, agents.WEB_SERVER, "0.0.0.0:8080")
            host.offer_web()
        self.host = rack.hosts[0]
        self.file = f"{rack.folder}/upstream"
        self.host.spawn(*self.host.command(f"feed nginx --service web --to {self.file}"))
        self.gets(*range(1, count + 1))

    @staticmethod
    def numbers(text):
        return sorted(map(int, re.findall(r"10\.22\.0\.(\d+):8080", text)))

    def fed(self):
        return self.numbers(read(self.file))

    def gets(self, *numbers):
        until(self.fed, list(numbers))
        until(lambda: self.numbers(str(self.host.get("/v1/sd/prometheus"))), list(numbers))


class UpstreamListTest(RackTest):
    @with_tolerance()
    def test_a_powered_off_host_in_a_cluster_of_two_is_removed_and_stays_removed(self):
        balancer = Balancer(self.rack, 2)
        self.rack.hosts[1].power_off()
        balancer.gets(1)
        stays(balancer.fed, [1], seconds=7)

    @with_tolerance()
    def test_instances_stay_listed_while_only_the_gossip_port_is_blocked(self):
        balancer = Balancer(self.rack, 3)
        balancer.host.drop(*MUSTER_PORT)
        stays(balancer.fed, [1, 2, 3])
        until(lambda: "still accept connections (2)" in balancer.host.log())
        balancer.gets(1, 2, 3)
        self.rack.hosts[2].server.kill()
        balancer.gets(1, 2)
        balancer.host.drop()
        until(lambda: "kept" in balancer.host.get("/v1/services"), False)
        balancer.gets(1, 2)

    @with_tolerance()
    def test_the_instance_of_a_failed_member_is_removed_if_most_members_are_alive(self):
        balancer = Balancer(self.rack, 3)
        self.rack.hosts[2].kill()
        balancer.gets(1, 2)

    def fail_over(self):
        """The agent of the primary dies, and its port stays open. Returns balancer and replica."""
        balancer = Balancer(self.rack, 3)
        reader, primary, replica = self.rack.hosts
        reader.server.kill()
        for host, role in (primary, "primary"), (replica, "replica"):
            host.ask("PUT", "/v1/services/web:8080", {"tags": {"role": role}})
        reader.says("services web --tag role=.* --count", 0, "2")
        primary.kill()
        until(lambda: "still accept connections (1)" in reader.log())
        balancer.gets(2, 3)
        return balancer, replica

    @with_tolerance()
    def test_a_promoted_replica_replaces_the_primary_for_as_long_as_it_is_up(self):
        balancer, replica = self.fail_over()
        replica.ask("PUT", "/v1/services/web:8080", {"tags": {"role": "primary"}})
        balancer.gets(3)
        balancer.host.succeeds("restart")
        stays(balancer.fed, [3], seconds=7)
        replica.server.kill()
        balancer.gets(2)

    @with_tolerance()
    def test_maintenance_warns_about_the_unchecked_instance_that_takes_over(self):
        _, replica = self.fail_over()
        replica.says("maintenance web", 0, "can now go to 10.22.0.2:8080 without a health check")

    @with_tolerance()
    def test_an_agent_that_was_stopped_during_a_failover_drops_the_old_primary(self):
        balancer, replica = self.fail_over()
        balancer.host.stop()
        replica.ask("PUT", "/v1/services/web:8080", {"tags": {"role": "primary"}})
        balancer.host.start()
        balancer.gets(3)

    @with_tolerance()
    def test_an_instance_in_another_zone_does_not_replace_that_of_a_failed_member(self):
        balancer = Balancer(self.rack, 2)
        balancer.host.succeeds("tags set zone=a")
        self.rack.hosts[1].kill()
        until(lambda: "still accept connections (1)" in balancer.host.log())
        stays(balancer.fed, [1, 2], seconds=2)
        balancer.host.succeeds("tags rm zone")
        balancer.gets(1)

    @with_tolerance()
    def test_after_a_start_saved_instances_are_listed_if_they_accept_connections(self):
        balancer = Balancer(self.rack, 3)
        save(self.rack.hosts)
        until(lambda: read(f"{balancer.host.data}/servers.jsonl").count("web"), 2)
        for host in self.rack.hosts:
            host.kill()
        self.rack.hosts[2].power_off()
        balancer.host.start()
        balancer.gets(1, 2)

    def test_an_instance_follows_the_address_change_of_its_host(self):
        balancer = Balancer(self.rack, 2)
        self.rack.hosts[1].move("10.22.0.22")
        balancer.gets(1, 22)
        self.rack.hosts[1].server.kill()
        balancer.gets(1)
        self.rack.hosts[1].spawn(sys.executable, agents.WEB_SERVER, "10.22.0.22:8080")
        balancer.gets(1, 22)

    def test_drains_do_not_count_as_flapping(self) -> None:
        balancer = Balancer(self.rack, 2)
        for flag, listed in [("", [2]), ("--end", [1, 2])] * 4:
            balancer.host.succeeds(f"maintenance web:8080 {flag}")
            until(balancer.fed, listed)
        assert "is flapping" not in balancer.host.log()

    @with_tolerance()
    def test_a_low_weight_canary_does_not_replace_the_instance_of_a_failed_member(self):
        balancer = Balancer(self.rack, 2)
        main = self.rack.hosts[1]
        main.ask("PUT", "/v1/services/web:8080", {"weight": 99})
        until(lambda: "weight=99" in read(balancer.file))
        main.kill()
        until(lambda: "still accept connections (1)" in balancer.host.log())
        balancer.host.succeeds("restart")
        stays(balancer.fed, [1, 2], seconds=7)

    @with_tolerance()
    def test_a_replica_promoted_before_the_failure_is_detected_replaces_the_primary(self):
        balancer = Balancer(self.rack, 2)
        replica, primary = self.rack.hosts
        role = {"tags": {"role": "primary"}, "weight": 5}
        primary.ask("PUT", "/v1/services/web:8080", role)
        until(lambda: "weight=5" in read(balancer.file))
        primary.kill()
        replica.ask("PUT", "/v1/services/web:8080", role)
        balancer.gets(1)
