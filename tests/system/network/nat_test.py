"""Hosts behind NATs, firewalls and proxies, and the problems that they report."""

import contextlib
import pathlib
import re
import socket
import threading

from tests.harness.rack import RackTest
from tests.harness.rack import ReleasedTest
from tests.harness.rack import meet
from tests.harness.rack import save
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance

INNER = "172.17.0.2"


def change_source_port(host):
    host.sh("nft 'table ip nat { chain out { type filter hook postrouting priority 0; "
            "udp sport 7946 udp sport set 40000; }; "
            "chain in { type filter hook prerouting priority raw; "
            "udp dport 40000 udp dport set 7946; }; }'")


def write_key(host):
    """Returns the flag for a new encryption key."""
    path = pathlib.Path(host.rack.folder, "key")
    path.touch(mode=0o600)
    path.write_text(re.search(r"\S{40,}", host.says("keygen", 0))[0], encoding="utf-8")
    return f"--key-file={path}"


class NatTest(RackTest):
    def test_joins_events_and_doctor_work_through_a_nat_that_changes_ports(self):
        self.rack.start(1)
        host = self.rack.add()
        change_source_port(host)
        host.start()
        meet(self.rack.hosts)
        for each in self.rack.hosts:
            each.says("send hello --wait all", 0, "2 of 2")
            each.says("doctor", 0, "udp ok")

    @with_tolerance()
    def test_a_seed_that_advertises_its_private_address_is_reported_on_both_hosts(self):
        first, second = self.rack.add(), self.rack.add()
        first.flags, second.flags = [f"--advertise={INNER}"], []
        for host in self.rack.hosts:
            host.start()
        said = second.says(f"join {first.ip}", 1, f"'n1' advertises {INNER}:7946", "on 'n1', set")
        first.says("doctor", 3, "address wrong", f"set --advertise {first.ip}")
        assert "address wrong" not in second.muster("doctor")
        first.stop()
        first.flags = re.search(r"--advertise [\d.:]+", said)[0].split()
        first.start()
        second.says(f"join {first.ip}", 0)
        meet(self.rack.hosts)
        for host in self.rack.hosts:
            host.says("status --check", 0)

    @with_tolerance()
    def test_a_host_that_blocks_inbound_traffic_stays_failed_and_reports_the_cause(self):
        first, _, host = self.rack.start(3)
        host.sh("nft 'table ip in { chain in { type filter hook prerouting priority -400; "
                "meta l4proto { tcp, udp } th dport 7946 drop; }; }'")
        change_source_port(host)
        until(lambda: first.members("failed"), [f"n3 {host.ip}"])
        host.says("status --check", 3, "but they cannot reach it at", "allow UDP and TCP traffic")
        host.says("tags set load=1", 0)
        stays(lambda: first.log().count("event=member.returned member=n3"), 0)
        host.sh("nft delete table ip in")
        first.says("members --status alive --tag load=1", 0, "n3")

    def test_a_new_host_that_advertises_the_address_of_its_seed_is_reported(self):
        [first] = self.rack.start(1)
        key = write_key(first)
        for flags in ([], ["--cluster=other"], [key]):
            host = self.rack.add(f"--advertise={first.ip}", *flags)
            host.start()
            host.says("status --check", 3, f"{first.ip}:7946 leads to another agent", "--advertise")
            host.says("doctor", 3, "address wrong")
            host.says("status", 0, "Ready no")
            host.says("members", 0, "warning: this agent has not joined")
            host.says(f"join {first.ip}", 1, "according to --advertise, but it listens on")
            assert "leads to another agent" in host.log()
        meet([first])

    def test_a_former_member_that_advertises_the_address_of_its_seed_is_reported(self):
        first, host = self.rack.start(2)
        save([host])
        host.stop()
        host.flags.append(f"--advertise={first.ip}")
        host.start()
        host.says("status --check", 3, "leads to another agent")

    def test_a_first_host_behind_a_nat_is_ok_with_and_without_hairpinning(self):
        [first] = self.rack.start(1)
        key = write_key(first)
        hairpin = "redirect to 7946"
        for rule, flags in ((hairpin, []), (hairpin, [key]), ("drop", []), ("accept", [])):
            host = self.rack.add()
            host.flags = [f"--advertise={host.ip}:17946", f"--join={host.ip}:17946", *flags]
            host.sh("nft 'table ip nat { chain out { type nat hook output priority -100; "
                    f"tcp dport 17946 {rule}; }}; }}'")
            host.start()
            host.says("status --check", 0, "this is the first host")
            stays(lambda: host.muster("status --check")[0], "0", seconds=1)
            host.says("status", 0, "Ready yes", "Rejected 0")

    @with_tolerance()
    def test_two_containers_with_one_address_in_a_datastore_are_reported(self):
        store = [f"--datastore=sqlite:{self.rack.folder}/shared.db", "--record-ttl=60s"]
        first, second = self.rack.add(), self.rack.add()
        for host in self.rack.hosts:
            host.sh(f"ip address add {INNER}/32 dev lo")
            host.flags = [f"--advertise={INNER}", *store]
        first.start()
        first.says("presence list", 0, "1 record")
        first.kill()
        first.reinstall()
        first.says("presence list", 0, "2 records")
        first.says("status --check", 0)
        assert "address.shared" not in first.log()
        second.start()
        first.says("doctor", 3, "address wrong", f"same address as this agent, {INNER}:7946",
                   "set --advertise")
        assert first.log().count("event=address.shared") == 1

    def test_join_errors_identify_a_firewall_and_the_agents_own_address(self):
        [first], host = self.rack.start(1), self.rack.add()
        host.flags = []
        host.start()
        first.sh("nft 'table inet f { chain in { type filter hook input priority 0; "
                 "tcp dport 7946 reject with icmpx type admin-prohibited; }; }'")
        host.says(f"join {first.ip}", 1, "no firewall rejects port 7946")
        host.says("join 127.0.0.1", 1, "leads back to this agent")

    @with_tolerance(4)
    def test_an_own_address_in_the_join_list_is_logged_only_if_the_agent_stays_alone(self):
        host = self.rack.add()
        host.flags = ["--join=127.0.1.1", f"--advertise={host.ip}"]
        host.start()
        stays(lambda: "join.failed" in host.log(), False, seconds=1)
        until(lambda: "leads back to this agent" in host.log())

    @with_tolerance()
    def test_why_and_history_report_a_proxy_that_accepts_connections_for_a_dead_agent(self):
        first, _, host = self.rack.start(3)
        with host.entered():
            proxy = socket.create_server(("", 15001))
        self.addCleanup(proxy.close)

        def hang_up():
            with contextlib.suppress(OSError):  # the test has ended
                for _ in range(1000):
                    proxy.accept()[0].close()
        threading.Thread(target=hang_up, daemon=True).start()
        host.sh("nft 'table ip nat { chain in { type nat hook prerouting priority -100; "
                "tcp dport 7946 redirect to 15001; }; }'")
        host.kill()
        for command in ("why n3", "history"):
            first.says(command, 0, "else is listening", "a proxy that cannot reach its agent")


class OlderMemberTest(ReleasedTest):
    @with_tolerance()
    def test_an_older_peer_of_a_host_behind_a_nat_stays_alive_and_doctor_names_the_link(self):
        old, host = self.rack.add(), self.rack.add()
        old.program = self.first_release
        change_source_port(host)
        for each in self.rack.hosts:
            each.start()
        meet(self.rack.hosts)
        until(lambda: "between n2 and n1" in host.muster("doctor"))
        assert "member.failed" not in old.log() + host.log()
