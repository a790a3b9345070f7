"""Each command reports an unreachable zone once, and no longer after the zone has recovered."""

import re

from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.harness.switches import Drop

LOST = (r"zone ams: all 2 members failed(?: at \d\d:\d\d:\d\d UTC)?; "
        "its network link or its power may be")


def count(text):
    return len(re.findall(LOST, text))


class ZoneOutageTest(RackTest):
    @with_tolerance()
    def test_an_unreachable_zone_is_reported_once_instead_of_for_each_member(self):
        for zone in ("fra", "fra", "lon", "ams", "ams"):
            self.rack.add(f"--zone={zone}").start()
        meet(self.rack.hosts)
        here, inside = self.rack.hosts[0], self.rack.hosts[3]
        here.says("doctor", 0, "members are up in ams, fra, lon")

        # Both directions break in one step, or else the suspicions of ams would reach the others.
        ams, others = frozenset(["n4", "n5"]), frozenset(["n1", "n2", "n3"])
        self.rack.bridge.filter([Drop(ams, others), Drop(others, ams)])
        for line, code in (("status", 0), ("status --check", 0), ("doctor", 3), ("why n4", 0),
                           ("history n5", 0), ("history", 0)):
            assert count(here.says(line, code, "zone ams")) == 1, here.said
        assert here.said.count("failed") == 1 and "so far" in here.said, here.said
        assert "Zone fra" in here.muster("status")
        # One member is too few to say anything about its zone.
        assert "zone lon" not in inside.says("status", 0, "zone fra: all 2 members failed")

        self.rack.bridge.filter([])
        meet(self.rack.hosts)
        for line in ("status", "status --check", "doctor", "why n4"):
            assert "zone ams" not in here.says(line, 0), here.said
        until(lambda: "so far" in here.muster("history"), False)
        assert count(here.muster("history")) == 1
