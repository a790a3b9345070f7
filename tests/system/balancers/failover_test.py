"""A health check decides which of two servers is the primary."""

from tests.harness.rack import DEADLINE
from tests.harness.rack import RemovedRackTest
from tests.harness.rack import meet
from tests.harness.rack import with_tolerance
from tests.system.balancers.model import WEB
from tests.system.balancers.model import WEB_PORT
from tests.system.balancers.scene import Scene
from tests.system.balancers.scene import ip_of


class FailoverTest(RemovedRackTest):
    @with_tolerance(4)
    def test_only_the_new_primary_gets_requests_after_the_agent_of_the_old_one_has_died(self):
        scene = Scene(self.rack)
        hosts = [scene.add_host(), scene.add_host()]
        replica_flag = scene.flag_of(f"{ip_of(4)}:{WEB_PORT}")
        replica_flag.touch()
        instances = []
        for host in hosts:
            host.start()
            instances += scene.offer(host, [(WEB, WEB_PORT)], check="http:/health", every="500ms",
                                     check_timeout=f"{DEADLINE}s")[1]
        primary, replica = instances
        replica.is_healthy = False
        meet(self.rack.hosts)
        scene.start_balancers()
        scene.wait_for_balancers()

        # Until the replica is promoted, the old primary stays, because its port is open.
        hosts[0].kill()
        for edge in scene.fed, scene.resolving:
            edge.host.says("members --status failed --expect 1", 0)
        scene.wait_for_balancers()

        scene.flag_of(primary.address).touch()
        replica_flag.unlink()
        primary.is_healthy, replica.is_healthy = False, True
        scene.wait_for_balancers()

        for edge in scene.fed, scene.resolving:
            edge.host.succeeds("restart")
            edge.host.says("wait --for service=web==1", 0)
        scene.wait_for_balancers()
