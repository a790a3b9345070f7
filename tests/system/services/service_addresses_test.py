"""Services with their own IP address, such as containers (src/manual/services.md)."""

import sys

from tests.harness import agents
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import save
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.system.services.web_instances import listed
from tests.system.services.web_instances import offer

A, B, C = "10.22.0.101", "10.22.0.102", "10.22.0.103"


def serve(host, ip):
    host.sh(f"ip address add {ip}/24 dev eth0")
    return host.spawn(sys.executable, agents.WEB_SERVER, f"{ip}:8080")


class ServiceAddressesTest(RackTest):
    def test_each_registration_method_publishes_the_service_address_to_all_lookups(self):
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

    def test_addresses_that_no_other_host_could_use_are_rejected(self):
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
    def test_the_instance_of_an_unreachable_member_is_probed_at_its_own_address(self):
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
