"""Removal of members by `muster force-leave` and --forget-after."""

from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import places
from tests.harness.rack import until
from tests.harness.rack import with_tolerance


class MemberRemovalTest(RackTest):
    @with_tolerance()
    def test_the_suggested_force_leave_command_makes_the_status_check_pass(self):
        first, *others = self.rack.start(3)
        for host in others:
            host.power_off()
        until(lambda: first.members("failed"), places(others))
        said = first.says("status --check", 3, "permanently gone")
        remedy = said.rsplit("permanently gone, run: muster ", 1)[1].split(" manual: ")[0]
        first.says(remedy, 0, "n2: marked as left", "n3: marked as left")
        first.says("status --check", 0, "the only live member")
        first.says("force-leave 'n*' --prune", 0, "n2: removed", "n3: removed")
        first.says("force-leave 'n*'", 3, "no failed member matches")

    @with_tolerance()
    def test_force_leave_does_not_affect_a_live_member_with_the_same_name(self):
        first, second = self.rack.start(2)
        second.kill()
        first.says("members --count", 0, "members that are not up (1 up)")
        first.says("send hello --wait all", 0,
                   "1 failed member will receive it after recovering: n2")
        second.reinstall()
        until(lambda: first.members("left"), places([second]))
        first.says("force-leave n2 --evict", 1, "has already left")
        first.says("force-leave n2 --prune", 0, "n2: removed (id ",
                   "the live member with this name is not affected")
        meet(self.rack.hosts)

    @with_tolerance()
    def test_forget_after_removes_a_failed_member(self):
        first, second = self.rack.start(2, "--forget-after=15s")
        second.kill()
        until(lambda: first.members("failed"), places([second]))
        until(lambda: first.members("failed"), [])
