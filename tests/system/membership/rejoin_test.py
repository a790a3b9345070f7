"""Former members find each other again after restarts and outages, without --join."""

from tests.harness.rack import RackTest
from tests.harness.rack import ReleasedTest
from tests.harness.rack import meet
from tests.harness.rack import places
from tests.harness.rack import save
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance


class RejoinTest(RackTest):
    def test_two_halves_of_a_cluster_that_ran_at_different_times_merge(self):
        n1, n2, n3, n4 = self.rack.start(4)
        for host in (n3, n4, n1, n2):
            host.stop()
            host.flags = []
        for host in (n3, n4):
            host.start()
        meet([n3, n4])
        for host in (n3, n4):
            host.stop()
            host.start()
        for host in (n1, n2):
            host.start()
        meet(self.rack.hosts)

    def test_a_reinstalled_host_without_seeds_is_not_pulled_into_its_former_cluster(self):
        first, second = self.rack.start(2)
        save(self.rack.hosts)
        for host in self.rack.hosts:
            host.kill()
        second.flags = []
        second.reinstall()
        first.start()
        until(lambda: "another host has this address" in first.muster("status"))
        stays(second.members, ["n2 10.22.0.2"])

    def test_a_host_with_a_new_address_finds_a_member_that_was_down_during_the_change(self):
        first, second = self.rack.start(2)
        save([first, second])
        second.stop()
        first.move("10.22.0.31")
        meet([first])
        second.start()
        meet([first, second])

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


class RejoinWithReleasesTest(ReleasedTest):
    @with_tolerance()
    def test_rejoin_with_the_first_release_after_an_address_change_and_an_outage(self):
        self.check_a_move_and_an_outage(self.first_release)

    @with_tolerance()
    def test_rejoin_with_the_last_release_after_an_address_change_and_an_outage(self):
        self.check_a_move_and_an_outage(self.last_release)

    def check_a_move_and_an_outage(self, release):
        old, moved, gone = self.rack.add(), self.rack.add(), self.rack.add()
        old.program = release
        for host in self.rack.hosts:
            host.start()
        meet(self.rack.hosts)
        moved.move("10.22.0.22")
        meet(self.rack.hosts)
        save([moved, gone])
        for host in self.rack.hosts:
            host.power_off()
            host.flags = []
        for host in (old, moved):
            host.power_on()
        until(lambda: old.members("failed"), ["n3 10.22.0.3"])
        gone.program = old.program
        gone.power_on()
        meet(self.rack.hosts)
