"""High latency must not be reported as a blocked port."""

from rack import RackTest
from tests.harness import timing


class SlowLinkTest(RackTest):
    @timing.test(limit=0.15)
    def test_a_distant_host_joins_and_passes_the_doctor(self) -> None:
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
