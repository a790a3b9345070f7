"""Load balancers with the largest instance lists, weights and names."""

import itertools

from tests.harness.rack import RemovedRackTest
from tests.system.balancers.model import WEB
from tests.system.balancers.model import WEB_PORT
from tests.system.balancers.scene import Scene

PER_HOST = 63  # services; a host can have 64
ODD_NAMES = [
    "Web", "API", "api", "Solo", "a.b", "a.web", "-", "_", "-a", "a-", "_tcp", "muster-web",
    "default_server", "localhost", "noop", "internal", "customer-notification-service-worker-eu",
    # YAML reads these as other types.
    "123", "0123", "1e3", "1.5", "0x10", "10.0.0.1", "true", "null", "no", "2026-01-01", "---",
    # DNS cannot carry these.
    "...", ".web", "web.", "a..b", "x" * 64]


def longest_name(host):
    """The length of the longest service name that the API accepts."""
    for length in range(1, 1000):
        path = f"/v1/services/{'x' * length}:1"
        if host.request("PUT", path, "{}").status != 200:
            return length - 1
        host.ask("DELETE", path)
    raise AssertionError("the API accepts names of any length")


class LimitsTest(RemovedRackTest):
    def setUp(self):
        super().setUp()
        self.scene = Scene(self.rack)
        self.first = self.start_host()
        self.process, (self.web,) = self.scene.offer(self.first, [(WEB, WEB_PORT)], check="tcp")
        self.scene.start_balancers()
        self.scene.wait_for_balancers()

    def start_host(self, name=None):
        host = self.scene.add_host()
        host.name = name or host.name
        host.start()
        return host

    def spread(self, names):
        """Fills new hosts with these services. Returns each host with its instances.

        The hosts join afterwards, because a reload for each service would cost much CPU time.
        """
        found = []
        for start in range(0, len(names), PER_HOST):
            (host := self.scene.add_host(flags=[])).start()
            services = list(zip(names[start:start + PER_HOST], itertools.count(WEB_PORT)))
            found.append((host, self.scene.offer(host, services)[1]))
        for host, _ in found:
            host.succeeds("join", self.first.ip)
        return found

    def kill_first(self):
        self.process.kill()
        self.web.is_running = False

    def remove(self, host, instances):
        host.stop()
        for each in instances:
            del self.scene.model.instances[each.address]

    def test_balancers_and_prometheus_follow_1000_instances(self):
        hosts = self.spread([WEB] * 1000)
        self.kill_first()
        self.scene.wait_for_balancers()
        self.remove(*hosts[0])
        for edge in self.scene.fed, self.scene.resolving:
            for name in "nginx", "haproxy":
                edge.units[name].stop()
                edge.units[name].start()
        self.scene.wait_for_balancers()
        self.scene.fed.set_up_discovery(by_feed=True, interval="10s")
        self.scene.wait_for_targets()

    def test_balancers_follow_200_services(self):
        names = [f"service-{number}.team-{number % 7}" for number in range(200)]
        hosts = self.spread(names)
        self.scene.wait_for_balancers()
        self.remove(*hosts[0])
        self.scene.wait_for_balancers(names)

    def test_the_longest_and_most_unusual_names_do_not_break_a_balancer(self):
        length = longest_name(self.first)
        dotted = ".".join(["y" * 63] * 16)[:length - 1].rstrip(".").ljust(length, "z")
        names = [*ODD_NAMES, "x" * 63, "w" * length, dotted]
        self.spread(names)
        # An old list would still have the first instance of `web`.
        self.scene.offer(self.start_host("m" * 128), [(WEB, WEB_PORT)])
        self.kill_first()
        self.scene.wait_for_balancers()

    def test_a_service_in_upper_case_gets_no_requests_for_the_lower_case_name(self):
        self.scene.offer(self.start_host(), [("Web", WEB_PORT), ("api", 9000)])
        self.scene.wait_for_balancers()
        self.kill_first()
        self.scene.wait_for_balancers()

    def test_the_highest_weight_works_beside_an_instance_without_a_weight(self):
        _, (heavy,) = self.scene.offer(self.start_host(), [(WEB, WEB_PORT)], weight=256)
        heavy.weight = 256
        self.scene.wait_for_balancers()
