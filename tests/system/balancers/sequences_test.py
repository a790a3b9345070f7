"""Load balancers follow random and fixed sequences of operator actions and faults."""

import os

from tests.harness import timing
from tests.harness.rack import RemovedRackTest
from tests.system.balancers import plans
from tests.system.balancers import player
from tests.system.balancers.plans import step
from tests.system.balancers.scene import ip_of

SHORT_FORM = [1, 2, 3, 1015]  # the last one removes the only target of Prometheus
STALL_LIMIT = 1  # seconds


def chosen_seeds():
    first, _, last = os.environ.get("TEST_SEEDS", "").partition("-")
    return range(int(first), int(last or first) + 1) if first else SHORT_FORM


def timed(plan):
    """A test method that plays this plan."""
    @timing.test(limit=STALL_LIMIT)
    def test(self):
        player.Player(self.rack).play(plan)

    test.tolerance = player.TOLERANCE
    return test


class RandomSequencesTest(RemovedRackTest):
    """Has one test for each seed."""


for seed in chosen_seeds():
    setattr(RandomSequencesTest, f"test_seed_{seed}", timed(plans.plan(seed)))


def web_on(*hosts, method="api"):
    return [step("register", "web", host, ip_of(host), 8080, method, None) for host in hosts]


class FixedSequencesTest(RemovedRackTest):
    """Sequences that must be played each time, whatever the seeds choose."""

    test_maintenance_of_all_instances_and_its_end_while_the_feed_is_stopped = timed(plans.Plan(
        [*web_on(3, 4), step("register", "api", 5, ip_of(5), 9000, "config", None)],
        [[step("maintain", "10.0.1.13:8080", True, True)],
         [step("maintain_all", 4, True)],
         [step("stop_unit", 1, "muster-feed@haproxy", False),
          step("maintain", "10.0.1.13:8080", False, False), step("maintain_all", 4, False),
          step("start_unit", 1, "muster-feed@haproxy")]]))

    test_weights_come_and_go_and_a_replaced_host_is_scraped_once = timed(plans.Plan(
        web_on(3, 4, 5, method="config"),
        [[step("set_weight", "10.0.1.13:8080", 6), step("set_weight", "10.0.1.14:8080", 3)],
         [step("stop_unit", 1, "muster-feed@haproxy", False),
          step("set_weight", "10.0.1.13:8080", None), step("set_weight", "10.0.1.14:8080", None),
          step("start_unit", 1, "muster-feed@haproxy")],
         [step("replace_host", 5, True, True, False), step("kill_program", "10.0.1.13:8080")]],
        has_prometheus_feed=False))
