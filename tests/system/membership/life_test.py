"""Clusters of two, three and five hosts live through eight things, and say nothing false."""

import os
import shutil

from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import places
from tests.harness.rack import save
from tests.harness.rack import until
from tests.harness.rack import with_tolerance


class Life:
    def __init__(self, rack, size):
        self.rack = rack
        self.all = rack.start(size)
        self.first, self.others, self.last = self.all[0], self.all[:-1], self.all[-1]
        self.seen = set()

    def live(self):
        for step in (self.start, self.crash, self.reinstall, self.power_cut, self.new_address,
                     self.firewall, self.upgrade, self.split):
            self.step = step.__name__.replace("_", " ")
            self.may_fail = []  # pairs: who says it, and of whom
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
                    true = [gone.name for teller, gone in self.may_fail if teller == host]
                    assert event["member"]["name"] in true, (self.step, host.name, event)
                elif event.get("isolated"):
                    assert host in self.may_be_cut_off, (self.step, host.name, event)
                else:
                    alarms = ("conflict", "self.probation", "cluster.merged")
                    assert event["type"] not in alarms, (self.step, host.name, event)

    def all_is_well(self):
        meet(self.all)
        for host in self.all:
            until(lambda: host.members("failed"), [])
            host.says("status --check", 0, "peers agree")

    def lose(self, tellers, gone):
        self.may_fail += [(teller, each) for teller in tellers for each in gone]
        for host in tellers:
            until(lambda: host.members("failed"), places(gone))
            assert host.get("/v1/health/ready")["ready"]

    def start(self):
        self.all_is_well()
        self.first.says("doctor", 0)
        self.quote(self.first, "members", 0, f"{len(self.all)} members: {len(self.all)} alive")

    def crash(self):
        self.last.kill()
        self.lose(self.others, [self.last])
        self.first.says("doctor", 0)
        self.quote(self.first, "status --check", 0,
                   "refuses connections" if len(self.all) == 2 else "agree")

    def reinstall(self):
        self.last.reinstall()
        self.all_is_well()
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
        self.lose(self.others, [self.last])
        self.first.says(f"why {self.last.name}", 0, "was a member before the cluster restarted")
        if len(self.all) == 2:
            self.may_be_cut_off = [self.first]
            self.first.says("doctor", 3, "n2 does not respond")
        self.quote(self.first, "members", 0, f"{len(self.all)} members:", "1 failed")
        self.last.power_on()
        self.all_is_well()

    def new_address(self):
        self.last.move("10.22.0.33")
        self.all_is_well()
        self.quote(self.first, f"members {self.last.name} --no-headers", 0, "10.22.0.33")

    def firewall(self):
        self.last.drop("udp dport 7946")
        self.quote(self.last, "status --check", 3, "no udp")
        self.last.drop()
        self.all_is_well()

    def upgrade(self):
        os.replace(shutil.copy(self.rack.program, f"{self.rack.program}.new"), self.rack.program)
        for host in self.all:
            assert host.muster("restart").startswith("0 restarted")
            assert host.get("/v1/status")["join"]["state"] == "joined"
            assert os.path.samefile(f"/proc/{host.agent.pid}/exe", self.rack.program)
        self.all_is_well()
        self.quote(self.first, "status --check", 0, "agree")

    def split(self):
        few, many = self.all[:len(self.all) // 2], self.all[len(self.all) // 2:]
        sides = ((few, many), (many, few))
        for here, there in sides:
            self.may_be_cut_off += here if len(here) == 1 else []
            for host in here:
                host.drop(*(f"ip saddr {each.ip}" for each in there))
        for here, there in sides:
            self.lose(here, there)
        self.quote(self.first, "status --check", *{
            2: (3, "error", "there is no third member"),
            3: (3, "error", "none of the 2 other members"),
            5: (0, "3 of 5 members failed at once (3 are unresponsive)")}[len(self.all)])
        for host in self.all:
            host.drop()
        self.all_is_well()


class LifeTest(RackTest):
    @with_tolerance()
    def test_a_member_that_failed_before_an_outage_is_counted_as_missing(self) -> None:
        *others, lost = self.rack.start(3)
        lost.kill()
        for host in others:
            until(lambda: host.members("failed"), places([lost]))
        save(others)
        for host in others:
            host.kill()
        for host in others:
            host.start()
        others[0].says("members", 0, "2 alive; 1 not back yet")

    @with_tolerance()
    def test_the_life_of_two_hosts(self):
        Life(self.rack, 2).live()

    @with_tolerance()
    def test_the_life_of_three_hosts(self):
        Life(self.rack, 3).live()

    @with_tolerance()
    def test_the_life_of_five_hosts(self):
        Life(self.rack, 5).live()
