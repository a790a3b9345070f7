"""Lookups with `near` prefer instances in the local zone (src/manual/services.md)."""

from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import until
from tests.system.services.web_instances import listed
from tests.system.services.web_instances import offer


class ZonePreferenceTest(RackTest):
    def test_near_lookups_follow_the_local_zone_and_fall_back_to_other_zones(self):
        gateway = self.rack.add()
        for zone in ("fra", "fra", "ams"):
            self.rack.add(f"--zone={zone}")
        for host in self.rack.hosts:
            host.start()
        meet(self.rack.hosts)
        _, fra1, fra2, ams = self.rack.hosts
        for host in fra1, fra2, ams:
            offer(host, status="up")
        file = f"{self.rack.folder}/upstream"
        gateway.spawn(*gateway.command(f"feed nginx --service web --near-min 2 --to {file}"))

        def gets(*some):
            wanted = sorted(host.ip for host in some)
            until(lambda: sorted(host.ip for host in self.rack.hosts
                                 if f"{host.ip}:" in read(file)), wanted)
            assert listed(gateway, "status=up&near_min=2") == wanted
            assert len(gateway.get("/v1/sd/prometheus?near_min=2")) == len(wanted)

        gets(fra1, fra2, ams)
        gateway.says("tags set zone=fra", 0)
        gets(fra1, fra2)
        gateway.says("services --near", 0, "2 up; showing only this host's zone (fra)")
        for _ in range(2):
            offer(fra2, status="down")
            gets(fra1, ams)
            offer(fra2, status="up")
            gets(fra1, fra2)
        assert "too few instances of web are up in zone fra" in gateway.log()
        offer(fra2, status="down")
        gets(fra1, ams)
        assert f"{ams.ip}:8080 is flapping" not in gateway.log()
        for host in fra1, fra2:
            until(lambda: host.get("/v1/members/n1")["tags"], {"zone": "fra"})
        assert {host.muster("owner job --near -q") for host in (gateway, fra1, fra2)} in (
            {"0 n1"}, {"0 n2"}, {"0 n3"})
        ams.says("owner job --near -q", 0, "n4")
