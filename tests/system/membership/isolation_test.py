"""Readiness and --on-isolation=exit when an agent cannot reach its peers."""

from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import save
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance


def unready_reasons(host):
    return host.get("/v1/health/ready")["reasons"]


class IsolationTest(RackTest):
    @with_tolerance()
    def test_on_isolation_exit_does_not_apply_to_a_cluster_of_two(self):
        first, second = self.rack.start(2, "--on-isolation=exit")
        second.power_off()
        first.says("status --check", 3, "n2 does not respond")
        stays(first.agent.poll, None)
        assert "there is no third member" in first.log()
        assert unready_reasons(first) == []

    @with_tolerance()
    def test_on_isolation_exit_stops_an_isolated_agent_but_not_again_after_its_restart(self):
        host = self.rack.start(3, "--on-isolation=exit")[-1]
        save(self.rack.hosts)
        host.drop("iif eth0")
        assert host.agent.wait(DEADLINE) == 5
        host.says("members", 5, "the last agent process exited at", "is isolated")
        host.start()
        stays(lambda: unready_reasons(host), ["isolated"])
        host.drop()
        until(lambda: unready_reasons(host), [])

    @with_tolerance()
    def test_a_former_member_is_ready_without_its_seed_but_a_new_host_is_not(self):
        first, second = self.rack.start(2)
        save(self.rack.hosts)
        for host in self.rack.hosts:
            host.kill()
        second.says("members", 5, "the last agent process was killed")
        second.start()
        stays(lambda: unready_reasons(second), [], seconds=2)
        second.says("status --check", 0, "1 member has not reconnected yet")
        second.says("force-leave n1", 0, "n1: marked as left")
        second.kill()
        second.reinstall()
        assert unready_reasons(second) == ["joining"]
        second.says("status --check", 3, "has not joined", "start the agent on that host")
        second.kill()
        first.reinstall()
        first.says("doctor", 0, "the first host: --join lists only this agent")
