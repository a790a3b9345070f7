"""IPv6-only hosts, dual-stack hosts, and temporary or deprecated IPv6 addresses."""

import socket

from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import TOP
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import save
from tests.harness.rack import sh
from tests.harness.rack import until


def listens_on_ipv6(host):
    """For UDP and for TCP."""
    return [f"{'0' * 32}:{7946:X}" in read(f"/proc/{host.agent.pid}/net/{table}")
            for table in ("udp6", "tcp6")]


def add_dual_stack(rack, *flags):
    host = rack.add()
    host.flags = list(flags)
    host.ipv6 = host.add_ipv6()
    return host


def start_ipv6_only(rack, *flags):
    host = rack.add()
    host.flags = list(flags)
    host.add_ipv6(is_only=True)
    host.start()
    return host


class Ipv6Test(RackTest):
    def test_ipv6_peers_are_joined_by_address_dns_name_exec_datastore_and_command(self):
        store = f"--datastore=sqlite:{self.rack.folder}/shared.db"
        first = start_ipv6_only(self.rack, store)
        sh(f"echo {first.ip} six.test >> {TOP}/hosts")
        for flag in (f"--join={first.ip}", "--join=six.test", f"--join=exec:echo {first.ip}",
                     store):
            add_dual_stack(self.rack, flag).start()
        typed = add_dual_stack(self.rack)
        typed.sh("echo 1 > /proc/sys/net/ipv6/bindv6only")
        typed.start()
        typed.says("join [fd22::1]:1", 1, "connection refused")
        until(typed.members, [f"n6 {typed.ip}"])
        typed.says(f"join {first.ip}", 0, "joined")
        for host in self.rack.hosts[1:]:
            host.ip = host.ipv6
        meet(self.rack.hosts)
        save([typed])
        assert "warning" not in typed.says("restart", 0)
        meet(self.rack.hosts)
        first.says("send test --wait all", 0)

    def test_an_ipv4_cluster_does_not_switch_to_ipv6(self):
        first, second = add_dual_stack(self.rack), add_dual_stack(self.rack, "--join=both.test")
        sh(f"echo {first.ipv6} both.test >> {TOP}/hosts; echo {first.ip} both.test >> {TOP}/hosts")
        for host in self.rack.hosts:
            host.sh("ip -6 route add default via fd22::ffff")
            host.start()
        meet(self.rack.hosts)
        assert listens_on_ipv6(first) == listens_on_ipv6(second) == [False, False]

        stranger = start_ipv6_only(self.rack)
        first.says(f"join {stranger.ip}", 1, f"set --advertise {first.ipv6}")
        assert listens_on_ipv6(first) == [True, True]
        meet([first, second])
        first.says("doctor", 0)

        save([second])
        second.stop()
        second.sh(f"ip address del {second.ip}/24 dev eth0")
        assert second.launch().wait(DEADLINE) == 1
        assert "IPv6, but all peers have IPv4" in second.log()

    def test_an_agent_whose_ipv6_port_is_taken_stays_in_its_ipv4_cluster(self):
        first, second = self.rack.start(2)
        second.add_ipv6()
        with second.entered(), socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as other:
            other.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
            other.bind(("::", 7946))
            second.says("join fd22::1", 1, "muster restart")
        until(lambda: "event=ipv6.failed" in second.log())
        self.assertEqual(listens_on_ipv6(second), [False, False])
        first.says("send test --wait all", 0)
        second.says("ping n1", 0)

    def test_a_single_agent_switches_to_an_ipv4_address_that_appears_later(self):
        host = start_ipv6_only(self.rack)
        host.sh("ip address add 10.22.0.1/24 dev eth0")
        until(host.members, ["n1 10.22.0.1"])
        assert listens_on_ipv6(host) == [False, False]
        assert "warning" not in host.says("reload", 0)

    def test_an_ipv6_seed_with_an_ipv4_bind_gets_a_hint_that_works(self):
        first = start_ipv6_only(self.rack)
        host = add_dual_stack(self.rack, "--bind=0.0.0.0", f"--join={first.ip}")
        host.start()
        host.says("status --check", 3, "other IP version", "try: start it without --bind")
        host.says(f"join {first.ip}", 1, "other IP version", "try: start it without --bind")
        host.stop()
        host.flags, host.ip = host.flags[1:], host.ipv6
        host.start()
        meet(self.rack.hosts)

    def test_link_local_addresses_are_reported_as_unsupported(self):
        first = start_ipv6_only(self.rack)
        first.says("join fe80::1%eth0", 2, "zone IDs and link-local IPv6 addresses are not")
        first.says("join fe80::1", 1, "link-local IPv6 addresses are not supported")
        for flag, code in (("--advertise=fe80::1", 2), ("--advertise=fe80::1%eth0", 2),
                           ("--bind=[fe80::1]:7946", 1), ("--advertise=eth0", 1)):
            host = self.rack.add(flag)
            host.sh("ip address flush dev eth0; ip address add fe80::1/64 dev eth0 nodad")
            assert host.launch().wait(DEADLINE) == code
            assert "addresses are not supported" in host.log(), host.log()

    def test_doctor_names_the_ip_version_that_a_host_lacks(self):
        first = add_dual_stack(self.rack)
        first.flags = [f"--advertise={first.ipv6}"]
        first.start()
        six = start_ipv6_only(self.rack, f"--join={first.ipv6}", "--tolerance=4s")
        four = self.rack.add("--tolerance=4s")
        four.start()
        for host, version in ((four, "IPv6"), (six, "IPv4")):
            said = host.says("doctor", 3, f"this host has no {version} address")
            assert "open UDP" not in said, said

    def test_temporary_and_deprecated_addresses_are_not_advertised(self):
        first = start_ipv6_only(self.rack)
        host = self.rack.add()
        host.flags = [f"--join={first.ip}"]
        host.add_ipv6(is_only=True)
        host.sh("cd /proc/sys/net/ipv6/conf/eth0; echo 0 > accept_dad; echo 2 > use_tempaddr\n"
                "ip address change fd22::2/64 dev eth0 nodad mngtmpaddr\n"
                "ip address add fd22::100/64 dev eth0 nodad preferred_lft 0")
        host.start()
        meet(self.rack.hosts)
        host.sh("ip address add fd22::22/64 dev eth0 nodad\n"
                "ip address change fd22::2/64 dev eth0 nodad preferred_lft 0")
        host.ip = "fd22::22"
        meet(self.rack.hosts)
