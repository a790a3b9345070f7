"""How `muster doctor` and `muster why` report problems."""

from tests.harness.machine import AS_NOBODY
from tests.harness.rack import RackTest
from tests.harness.rack import sh

GOSSIP_PORT = ("udp dport 7946", "tcp dport 7946")


class DoctorTest(RackTest):
    def test_a_closed_gossip_port_is_one_problem(self) -> None:
        *_, host = self.rack.start(3)
        host.drop(*GOSSIP_PORT)
        host.says("doctor", 3, "address wrong", "udp symptom", "tcp symptom", " 1 problem")

    def test_links_that_fail_over_both_transports_are_one_problem(self) -> None:
        _, host = self.rack.start(2)
        host.drop("iif eth0")
        host.says("doctor", 3, "udp wrong", "open UDP and TCP port", "tcp symptom", " 1 problem")

    def test_an_agent_that_suspects_its_only_peer_has_a_problem(self) -> None:
        _, host = self.rack.start(2)
        host.drop("iif eth0")
        host.says("members", 0, "1 suspect")
        self.assertRegex(host.muster("doctor"), "^3 .*no response from n1")

    def test_a_join_error_for_a_closed_port_does_not_blame_the_address(self) -> None:
        self.rack.start(1)
        host = self.rack.add()
        host.drop(*GOSSIP_PORT)
        host.start()
        said = host.says("doctor", 3, f"advertised address {host.ip}:7946", " 1 problem")
        self.assertNotIn("sees it as", said)

    def test_disabled_encryption_is_a_warning(self) -> None:
        [host] = self.rack.start(1)
        host.says("doctor", 0, "encryption warning encryption is off", "no problem found")
        host.says("doctor -o json", 0, '"name":"encryption","result":"ok"')

    def test_an_agent_at_its_thread_limit_reports_it_and_keeps_running(self) -> None:
        host = self.rack.add()
        sh(f"install -d -m700 -o65534 {host.data}")
        host.before = AS_NOBODY  # the limit does not apply to root
        host.start()
        set_limit = f"{' '.join(AS_NOBODY)} prlimit --pid={host.agent.pid} --nproc="
        sh(f"{set_limit}1:")
        host.says("doctor", 3, "disk wrong", "cannot start a thread", "TasksMax=")
        sh(f"{set_limit}$(prlimit --nproc --noheadings --raw --output=SOFT):")
        host.says("doctor", 0, "MiB of disk space are free")


class WhyTest(RackTest):
    def test_a_replacement_is_not_a_failure_that_lacks_evidence(self) -> None:
        first, second = self.rack.start(2)
        second.kill_all()
        second.flags.append("--name=successor")
        second.reinstall()
        self.assertNotIn("No evidence", first.says("why n2", 0, "n2 was replaced"))
