"""The checker that the other tests rely on must be able to fail."""

from tests.harness.rack import RemovedRackTest
from tests.system.balancers import checker
from tests.system.balancers.model import WEB
from tests.system.balancers.model import WEB_PORT
from tests.system.balancers.scene import Scene


class CheckerTest(RemovedRackTest):
    def test_the_checker_detects_wrong_shares_backends_and_targets(self):
        """The balancers are right, so each change of the model must be a fault of all of them."""
        scene = Scene(self.rack)
        instances = []
        for _ in range(2):
            (host := scene.add_host()).start()
            instances += scene.offer(host, [(WEB, WEB_PORT)])[1]
        scene.start_balancers()
        scene.fed.set_up_discovery(by_feed=False)
        scene.wait_for_balancers()
        scene.wait_for_targets()

        def faults_with(part):
            return sum(part in fault for fault in scene.faults())

        instances[0].weight = 3
        assert faults_with("instead of") == len(scene.balancers) - 1  # A records have no weights
        instances[0].weight, instances[0].is_running = None, False
        assert faults_with(f"went to {instances[0].address}, but") == len(scene.balancers)
        assert instances[0].address in checker.fault_of_targets(scene.fed, scene.model)
