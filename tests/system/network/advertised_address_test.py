"""Which address an agent advertises, and what happens when the host's addresses change."""

from tests.harness import timing
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import places
from tests.harness.rack import sh
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.harness.switches import until_running


def add_interface(host, name, address):
    host.sh(f"ip link add {name} up type veth peer name z{name}; ip link set z{name} up\n"
            f"ip address add {address} dev {name}; {until_running(name)}")


class AdvertisedAddressTest(RackTest):
    @timing.test(limit=0.5)
    def test_the_first_join_succeeds_although_the_first_host_changes_its_address(self):
        first, second = self.rack.add(), self.rack.add()
        first.flags, second.flags = [], []
        add_interface(first, "nat0", "10.0.2.15/24")
        first.sh("ip route replace default dev nat0")
        first.start()
        second.start()
        self.assertEqual(first.members(), ["n1 10.0.2.15"])
        second.succeeds("join", first.ip)
        meet([first, second])

    @timing.test(limit=0.5)
    def test_a_failed_join_does_not_pin_the_address_of_the_first_host(self):
        first, second = self.rack.add(), self.rack.add()
        first.flags, second.flags = [], []
        for host in first, second:
            add_interface(host, "nat0", "10.0.2.15/24")
            host.sh("ip route replace default dev nat0")
            host.start()
        first.says("join 10.23.0.9", 1)
        self.assertEqual(first.members(), ["n1 10.0.2.15"])
        second.succeeds("join", first.ip)
        meet([first, second])

    def test_a_member_on_the_same_host_does_not_change_the_advertised_address(self):
        first = self.rack.add()
        first.flags = ["--join=10.22.0.50"]
        add_interface(first, "nat0", "10.0.2.15/24")
        first.sh("ip route replace default dev nat0")
        first.start()
        first.spawn(self.rack.program, "agent", "--name=local", "--profile=local",
                    "--bind=0.0.0.0:7947", "--advertise=10.0.2.15:7947", "--join=127.0.0.1",
                    f"--data-dir={self.rack.folder}/local")
        until(first.members, ["local 10.0.2.15", "n1 10.22.0.1"])
        stays(first.members, ["local 10.0.2.15", "n1 10.22.0.1"], seconds=1)

    def test_the_agent_advertises_the_address_that_routes_to_its_peers(self):
        first, second = self.rack.add(), self.rack.add()
        for number, host in enumerate(self.rack.hosts):
            add_interface(host, "nomad", "172.26.64.1/20")
            add_interface(host, "public", f"198.51.100.{7 + number}/24")
            host.sh("ip route add default via 198.51.100.1")
        first.start()
        assert first.members() == ["n1 198.51.100.7"]
        second.start()
        meet(self.rack.hosts)

    @with_tolerance()
    def test_the_agent_does_not_switch_to_a_bridge_while_its_address_is_missing(self):
        _, host = self.rack.start(2)
        add_interface(host, "nomad", "172.26.64.1/20")
        host.sh(f"ip address del {host.ip}/24 dev eth0")
        host.says("status --check", 3, "advertises 10.22.0.2, but no longer has that address")
        host.sh(f"ip address add {host.ip}/24 dev eth0")
        meet(self.rack.hosts)
        host.says("status --check", 0)

    def test_an_advertised_interface_follows_address_changes_but_a_fixed_ip_does_not(self):
        first, follower = self.rack.start(2, "--advertise=eth0")
        follower.move("10.22.0.22")
        meet([first, follower])
        fixed = self.rack.start(1, "--advertise=10.22.0.3")[-1]
        fixed.move("10.22.0.33")
        for line, code in (("status --check", 3), ("doctor", 3), ("members", 0)):
            fixed.says(line, code, "advertises 10.22.0.3, but no longer has that address",
                       "change --advertise")
        assert "event=address.gone" in fixed.log()

    def test_an_address_change_is_detected_after_all_other_members_have_left(self):
        first, second = self.rack.add(), self.rack.add()
        first.flags.remove("--join=10.22.0.1")
        first.start()
        second.start()
        meet([first, second])
        second.stop()
        until(lambda: first.members("left"), places([second]))
        first.move("10.22.0.21")
        until(first.members, places([first]))

    def test_a_missing_interface_is_reported_as_a_runtime_error_not_a_config_error(self):
        host, config = self.rack.add(), f"{self.rack.folder}/muster.toml"
        host.flags = [f"--config={config}"]
        sh(f"""echo 'advertise = "wg0"' > {config}""")
        assert host.launch().wait(DEADLINE) == 1
        assert "does not exist yet: 'wg0'" in host.log()
        add_interface(host, "wg0", "10.45.0.1/24")
        host.start()
        host.sh("ip link set wg0 down")
        host.says("doctor", 3, "the interface with the address 10.45.0.1 is down")
        host.sh("ip link del wg0")
        until(lambda: "event=address.gone" in host.log())
        said = host.says("reload", 0)
        assert said.count("warning") == said.count("warning: this host advertises"), said
        host.says("restart", 1, "does not exist yet", "the old agent is still running")
        add_interface(host, "wg0", "10.45.0.1/24")
        sh(f"""echo 'http = "10.46.0.1:7980"' >> {config}""")
        host.says("restart", 1, "no interface of this host has the address")
        add_interface(host, "wg1", "10.46.0.1/24")
        host.says("restart", 0)

    def test_packets_leave_from_the_advertised_address(self):
        [first], host = self.rack.start(1), self.rack.add("--advertise=10.22.0.22")
        first.drop(f"ip saddr {host.ip}")
        host.ip = "10.22.0.22"
        host.sh(f"ip address add {host.ip}/24 dev eth0")
        host.start()
        meet(self.rack.hosts)
        host.says("doctor", 0)
