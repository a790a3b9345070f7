"""How `muster doctor` and `muster why` report problems."""

import re

from tests.harness import timing
from tests.harness.machine import AS_NOBODY
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import sh
from tests.harness.rack import until
from tests.system.diagnostics.config_files import configure
from tests.system.diagnostics.config_files import start_with_file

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

    @timing.test(limit=1)  # an attempt to join ends after 1.5 s
    def test_a_rejected_join_is_a_problem_only_while_the_agent_is_alone(self):
        [first] = self.rack.start(1)
        host = start_with_file(self.rack, 'cluster = "shop"', joins=False)
        assert "connection refused" in host.muster(f"join {first.ip}:1")
        host.says("doctor", 0)
        assert "belongs to cluster" in host.muster(f"join {first.ip}")
        host.says("doctor", 3, "its last join was rejected", "set the same 'cluster' on both hosts")
        friend = start_with_file(self.rack, 'cluster = "shop"', joins=False)
        friend.says(f"join {host.ip}", 0)
        meet([host, friend])
        assert "belongs to cluster" in host.muster(f"join {first.ip}")
        host.says("doctor", 0)
        friend.stop()
        host.says("doctor", 0, "the only live member")
        assert "belongs to cluster" in host.muster(f"join {first.ip}")
        host.says("doctor", 3, "its last join was rejected")
        host.says("restart", 0)
        assert "last join was rejected" not in host.muster("doctor")

    def test_a_broken_handler_is_reported_until_it_is_fixed(self):
        program, switch = f"{self.rack.folder}/handler", f"{self.rack.folder}/works"
        sh(f"printf '#!/bin/sh\\ntest -e {switch}\\n' > {program}")
        host = start_with_file(self.rack, f'[[handler]]\nmatch.type = "user"\nrun = ["{program}"]')
        host.says("doctor", 3, f"[[handler]] number 1 cannot run: {program} is not executable")
        remedy = re.search(r"try: sudo (chmod a\+rx \S+)", host.said)[1]
        host.says("send hello", 0)
        until(lambda: "handler.failed" in host.log())
        sh(remedy)  # the event is still queued
        host.says("doctor", 3,
                  f"the last run of [[handler]] number 1 ({program}) failed: exit code 1")
        sh(f"echo >> {program}")
        host.says("doctor", 0, "has not run since its program was changed")
        host.says("send hello", 0)
        host.says("doctor", 3, "exit code 1")
        sh(f"touch {switch}")
        host.says("send hello", 0)
        assert "has not run" not in host.says("doctor", 0, "handlers ok")
        configure(host, "")
        host.says("restart", 0)
        assert "handlers" not in host.says("doctor", 0)


class WhyTest(RackTest):
    def test_a_replaced_member_is_not_explained_as_a_failure_without_evidence(self) -> None:
        first, second = self.rack.start(2)
        second.kill_all()
        second.flags.append("--name=successor")
        second.reinstall()
        self.assertNotIn("No evidence", first.says("why n2", 0, "n2 was replaced"))
