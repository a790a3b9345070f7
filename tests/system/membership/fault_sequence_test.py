"""Clusters of two, three and five hosts go through a sequence of faults without a false alarm.

The steps are a start, a crash, a reinstallation, a power failure, an address change, blocked UDP,
an upgrade and a network partition.
"""

import os
import shutil

from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import places
from tests.harness.rack import save
from tests.harness.rack import until
from tests.harness.rack import with_tolerance


class FaultSequence:
    def __init__(self, rack, size):
        self.rack = rack
        self.all = rack.start(size)
        self.first, self.others, self.last = self.all[0], self.all[:-1], self.all[-1]
        self.seen = set()

    def run(self):
        for step in (self.start, self.crash, self.reinstall, self.power_cut, self.new_address,
                     self.firewall, self.upgrade, self.partition):
            self.step = step.__name__.replace("_", " ")
            self.may_fail = []  # pairs of an observer and a member that it may mark failed
            self.may_be_cut_off = []
            step()
            self.check_histories()

    def quote(self, host, line, code, *parts):
        said = host.says(line, code, *parts).split(" ", 1)[1]
        said = said[said.index(parts[0]):] if code or line == "members" else said
        print(f"  {self.step:11} {host.name} {line} ({code}): {said}")

    def check_histories(self):
        for host in self.all:
            for event in host.get("/v1/history"):
                key = (host.name, event["time"], event["id"])
                if key in self.seen:
                    continue
                self.seen.add(key)
                if event["type"] == "member.failed":
                    true = [gone.name for observer, gone in self.may_fail if observer == host]
                    assert event["member"]["name"] in true, (self.step, host.name, event)
                elif event.get("isolated"):
                    assert host in self.may_be_cut_off, (self.step, host.name, event)
                else:
                    alarms = ("conflict", "self.probation", "cluster.merged")
                    assert event["type"] not in alarms, (self.step, host.name, event)

    def expect_healthy(self):
        meet(self.all)
        for host in self.all:
            until(lambda: host.members("failed"), [])
            host.says("status --check", 0, "peers agree")

    def expect_failed(self, observers, gone):
        self.may_fail += [(observer, each) for observer in observers for each in gone]
        for host in observers:
            until(lambda: host.members("failed"), places(gone))
            assert host.get("/v1/health/ready")["ready"]

    def start(self):
        self.expect_healthy()
        self.first.says("doctor", 0)
        self.quote(self.first, "members", 0, f"{len(self.all)} members: {len(self.all)} alive")

    def crash(self):
        self.last.kill()
        self.expect_failed(self.others, [self.last])
        self.first.says("doctor", 0)
        self.quote(self.first, "status --check", 0,
                   "refuses connections" if len(self.all) == 2 else "agree")

    def reinstall(self):
        self.last.reinstall()
        self.expect_healthy()
        self.first.says("history", 0, f"{self.last.name} was replaced")
        self.quote(self.first, "members", 0, f"{len(self.all) + 1} members:", "1 left")

    def power_cut(self):
        save(self.all)
        for host in self.all:
            host.kill()
        self.last.power_off()
        for host in self.others:
            host.start()
        meet(self.others)
        self.quote(self.first, "members", 0, f"{len(self.others)} member", "1 not back yet")
        self.expect_failed(self.others, [self.last])
        self.first.says(f"why {self.last.name}", 0, "was a member before the cluster restarted")
        if len(self.all) == 2:
            self.may_be_cut_off = [self.first]
            self.first.says("doctor", 3, "n2 does not respond")
        self.quote(self.first, "members", 0, f"{len(self.all)} members:", "1 failed")
        self.last.power_on()
        self.expect_healthy()

    def new_address(self):
        self.last.move("10.22.0.33")
        self.expect_healthy()
        self.quote(self.first, f"members {self.last.name} --no-headers", 0, "10.22.0.33")

    def firewall(self):
        self.last.drop("udp dport 7946")
        self.quote(self.last, "status --check", 3, "no udp")
        self.last.drop()
        self.expect_healthy()

    def upgrade(self):
        os.replace(shutil.copy(self.rack.program, f"{self.rack.program}.new"), self.rack.program)
        for host in self.all:
            assert host.muster("restart").startswith("0 restarted")
            assert host.get("/v1/status")["join"]["state"] == "joined"
            assert os.path.samefile(f"/proc/{host.agent.pid}/exe", self.rack.program)
        self.expect_healthy()
        self.quote(self.first, "status --check", 0, "agree")

    def partition(self):
        few, many = self.all[:len(self.all) // 2], self.all[len(self.all) // 2:]
        sides = ((few, many), (many, few))
        for here, there in sides:
            self.may_be_cut_off += here if len(here) == 1 else []
            for host in here:
                host.drop(*(f"ip saddr {each.ip}" for each in there))
        for here, there in sides:
            self.expect_failed(here, there)
        self.quote(self.first, "status --check", *{
            2: (3, "error", "there is no third member"),
            3: (3, "error", "none of the 2 other members"),
            5: (0, "3 of 5 members failed at once (3 are unresponsive)")}[len(self.all)])
        for host in self.all:
            host.drop()
        self.expect_healthy()


class FaultSequenceTest(RackTest):
    @with_tolerance()
    def test_two_hosts_report_each_fault_correctly_and_recover(self):
        FaultSequence(self.rack, 2).run()

    @with_tolerance()
    def test_three_hosts_report_each_fault_correctly_and_recover(self):
        FaultSequence(self.rack, 3).run()

    @with_tolerance()
    def test_five_hosts_report_each_fault_correctly_and_recover(self):
        FaultSequence(self.rack, 5).run()
