"""Mistakes in --bind, --advertise and --join. Each test applies the hint as it is printed."""

import re
import shlex

from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import save
from tests.harness.rack import with_tolerance

FLAG = r"--(?:bind|advertise|join)"
JOIN = "--join=10.22.0.1"


def apply_hint(flags, output):
    hint = re.search(r"try: (.*)", output)[1]
    named = re.findall(FLAG, hint)
    assert named, output
    values = re.findall(rf"({FLAG}) ([\d'][^\s;,]*)", hint)
    return [*(flag for flag in flags if flag.partition("=")[0] not in named),
            *(f"{flag}={shlex.split(value)[0]}" for flag, value in values)]


class AddressHintsTest(RackTest):
    def add(self, flags):
        host = self.rack.add()
        host.flags = flags.format(ip=host.ip, other=f"10.22.0.1{len(self.rack.hosts):02}").split()
        return host

    def test_hints_for_rejected_addresses_work(self):
        self.rack.start(1)
        for flags in ("--advertise=:7946", "--advertise=7950", "--advertise=0.0.0.0",
                      "--advertise=[::]:7950", "--advertise=eth0:7950", "--advertise={ip}/24",
                      "--advertise=http://{ip}:7946", "--bind={ip} --advertise=:7950",
                      "--bind=:7950", "--bind=7950", "--bind=eth0", "--bind={ip}:0",
                      "--join=10.22.0.1,10.22.0.2"):
            host = self.add(f"{flags} {JOIN}")
            assert host.launch().wait(DEADLINE) == 2, flags
            host.flags = apply_hint(host.flags, host.log())
            assert ("7950" in flags) == ("7950" in str(host.flags)), host.log()
            host.start()
        meet(self.rack.hosts)

    def test_hints_for_addresses_that_prevent_a_join_work(self):
        self.rack.start(1)
        causes = {"--bind=127.0.0.1": "cannot reach other hosts",
                  "--bind=::1": "cannot reach other hosts",
                  "--bind=0.0.0.0 --advertise=127.0.0.1": "cannot reach other hosts",
                  "--bind=127.0.0.1 --advertise={ip}": "listens on 127.0.0.1:7946",
                  "--bind=::1 --advertise={ip}": "listens on [::1]:7946",
                  "--advertise={ip}:7951": "listens on 0.0.0.0:7946",
                  "--bind={ip}:7950 --advertise={ip}:7951": "but listens on",
                  "--advertise={other}": "does not have the address"}
        hosts = {self.add(f"{flags} {JOIN}"): cause for flags, cause in causes.items()}
        for host in hosts:
            host.start()
        for host, cause in hosts.items():
            host.flags = apply_hint(host.flags, host.says("status --check", 3, cause))
            host.stop()
            host.start()
        meet(self.rack.hosts)

    @with_tolerance()
    def test_hints_for_a_former_member_that_advertises_a_wrong_port_work(self):
        _, host = self.rack.start(2)
        for port, end in (7951, host.stop), (7952, host.kill):
            save([host])
            end()
            host.flags = [JOIN, f"--advertise={host.ip}:{port}"]
            host.start()
            host.flags = apply_hint(host.flags, host.says("status --check", 3, "but listens on"))
            host.stop()
            host.start()
            meet(self.rack.hosts)

    def test_hints_for_a_forgotten_port_work(self):
        first, second = self.add("--bind=0.0.0.0:7950"), self.add("--bind=0.0.0.0:7950")
        first.start()
        second.start()
        second.says(f"join {first.ip}", 1, f"join {first.ip}:7950;")
        second.says(f"join {first.ip}:7950", 0)

    def test_no_port_is_suggested_for_a_peer_behind_the_same_nat_address(self):
        router = self.add("")
        for port in 7946, 8000:
            host = self.add(f"--bind=0.0.0.0:{port} --advertise={router.ip}:8000")
            host.start()
            output = host.says(f"join {router.ip}:8001", 1, "connection refused")
            self.assertNotIn("same gossip port", output)

    def start_with(self, *flags):
        """Only with these flags, so without the default seed of the rack."""
        host = self.rack.add()
        host.flags = list(flags)
        host.start()
        return host

    @with_tolerance()
    def test_the_hint_for_an_address_that_the_host_lacks_mentions_interfaces_and_nat(self):
        host = self.start_with("--advertise=10.23.0.2", "--join=10.22.0.99")
        for line in "status --check", "doctor":
            host.says(line, 3, "does not have the address 10.23.0.2", "interface", "NAT")
