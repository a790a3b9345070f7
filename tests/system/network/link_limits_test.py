"""Links with high latency or a small MTU. High latency must not be reported as a blocked port."""

from tests.harness import timing
from tests.harness.rack import RackTest
from tests.harness.rack import meet


class LinkLimitsTest(RackTest):
    @timing.test(limit=0.15)
    def test_a_host_with_a_round_trip_of_700_ms_joins_and_passes_doctor(self) -> None:
        first, _ = self.rack.start(2)
        far = self.rack.add()
        far.flags = []
        with far.delayed(round_trip=0.7):
            far.start()
            far.succeeds("join", first.ip)
            far.says("wait --for count>=3", 0)
            # The first packets between two hosts take an additional round trip for ARP.
            far.says("reachability", 0)
            for host in far, first:
                self.assertRegex(host.muster("doctor"), "^0 .*udp ok .*tcp ok ")

    @timing.test(limit=0.15)
    def test_the_allowance_for_slow_links_does_not_delay_a_diagnosis_on_a_fast_one(self) -> None:
        """0.11.0 reports the port within this timeout, so scripts may rely on that."""
        first, second = self.rack.start(2, "--tolerance=30s")
        second.drop("tcp dport 7946")
        self.assertRegex(first.muster("doctor --timeout 2500ms"),
                         "^3 .*tcp wrong no response from n2 .*udp ok ")

    def test_a_host_joins_through_a_tunnel_that_drops_large_packets(self):
        self.rack.start(4, f"--tag=note={'x' * 480}")
        host = self.rack.add()
        for each in self.rack.hosts:
            each.sh("ip link set eth0 gso_max_segs 1")  # as on a wire
        host.drop("ip length > 1400")
        host.start()
        meet(self.rack.hosts)
