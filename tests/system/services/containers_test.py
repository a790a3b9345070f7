"""Services with an address of their own, and near first (src/manual/services.md)."""

import json
import sys

from tests.harness import agents
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import save
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance

A, B, C = "10.22.0.101", "10.22.0.102", "10.22.0.103"


def serve(host, ip):
    host.sh(f"ip address add {ip}/24 dev eth0")
    return host.spawn(sys.executable, agents.WEB_SERVER, f"{ip}:8080")


def offer(host, **fields):
    return host.get("/v1/services/web:8080", "PUT", json.dumps(fields))


def listed(host, query="status=up"):
    found = host.get(f"/v1/services?{query}").get("services", [])
    return sorted(each["address"].removesuffix(":8080") for each in found)


class ContainersTest(RackTest):
    def test_each_way_to_register_gives_the_own_address_to_each_reader(self):
        first, second = self.rack.start(2)
        servers = [serve(second, ip) for ip in (A, B)]
        with open(f"{self.rack.folder}/muster.toml", "w", encoding="utf-8") as config:
            config.write(f'[[service]]\nname = "web"\nport = 8080\naddress = "{A}"\n'
                         'every = "200ms"\n')
        second.stop()
        second.flags.append(f"--config={config.name}")
        second.start()
        assert offer(second, address=B, check="http:/", every="200ms")["address"] == f"{B}:8080"
        second.sh(f"ip link add box up type veth peer name far; ip address add {C}/32 dev box")
        second.sh("ip link set far up")
        run = second.spawn(*second.command("run --service web:8080 --address box"), "--",
                           sys.executable, agents.WEB_SERVER, f"{C}:8080")
        until(lambda: listed(first), [A, B, C])

        targets = first.get("/v1/sd/prometheus")
        assert [each["targets"] for each in targets] == [[f"{ip}:8080"] for ip in (A, B, C)]
        first.says("feed nginx --service web --to - --once", 0,
                   *(f"{ip}:8080;" for ip in (A, B, C)))
        first.says("feed haproxy --service web --to - --once", 0, f"n2:{A}:8080 {A}:8080")
        assert "n2" not in first.says("feed hosts --service web --to - --once", 0, f"{A} web")
        owners = {first.get(f"/v1/owner/key{n}?service=web")["address"] for n in range(60)}
        assert owners == {f"{ip}:8080" for ip in (A, B, C)}

        servers[1].kill()
        until(lambda: listed(first), [A, C])
        first.says("history --since 1m -o jsonl", 0, f'"address":"{B}:8080"')
        second.says("deregister web:8080", 1, A, B, C, "--address IP")
        second.says(f"deregister web:8080 --address {A}", 1, "config file")
        second.says(f"deregister web:8080 --address {B}", 0, "removed")
        second.says("restart", 0)
        stays(lambda: listed(first), [A, C], seconds=2)
        run.terminate()
        until(lambda: listed(first), [A])

    def test_addresses_that_no_other_host_could_use_are_refused(self):
        host, = self.rack.start(1)
        for address, words in (("127.0.0.1", "loopback"), ("0.0.0.0", "a single host"),
                               ("web", "not an IP"),
                               ("224.0.0.1", "a single host"), ("fe80::1", "link-local"),
                               (f"{A}:80", f"write only {A}")):
            error = offer(host, address=address)["error"]
            assert words in f"{error['message']} {error['hint']}", error
        host.says("run --service web:8080 --address 127.0.0.1 -- true", 2, "loopback")
        host.says("run --service web:8080 --address eth7 -- true", 2, "these interfaces: lo")
        assert offer(host, address=A, check=f"http://{B}/")["error"]["cause"] == "bad_check"
        assert listed(host, "") == []

    @with_tolerance()
    def test_a_container_is_asked_at_its_own_address_while_its_member_is_missing(self):
        first, second = self.rack.start(2)
        serve(second, A)
        offer(second, address=A, check="tcp", every="200ms")
        save(self.rack.hosts)
        until(lambda: A in read(f"{first.data}/addressed.jsonl"))
        assert "web" not in read(f"{first.data}/servers.jsonl")
        for host in self.rack.hosts:
            host.kill()
        first.start()
        until(lambda: [(each["address"], each["reason"]) for each in
                       first.get("/v1/services").get("kept", [])],
              [(f"{A}:8080", "it accepts connections")])

    def test_a_feed_follows_the_near_servers_and_the_zone_of_its_host(self):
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
