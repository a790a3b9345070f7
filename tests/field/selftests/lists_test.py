"""Each property of lists is broken by made-up lists, and not by those that the manual allows."""

from host_rules import judge_crash, judge_exit, judge_lockout, judge_other_exit
from made_up import ClusterTest
from truth import NEVER, Mark, State
from views import Goodbye, Row


class ListsTest(ClusterTest):
    def fail_for_a_second(self, reason: str = "") -> None:
        self.show(self.a, self.b, status="failed", reason=reason)
        self.live(1)
        self.show(self.a, self.b, status="alive", reason="")

    def test_correct_member_lists_cause_no_violation(self) -> None:
        self.live(200)
        self.assert_broken()

    def test_marking_a_healthy_host_failed_is_a_violation(self) -> None:
        self.fail_for_a_second()
        self.assert_broken("1 neighbours", "2 lists")

    def test_a_host_may_be_marked_failed_just_after_a_long_outage(self) -> None:
        self.cut_off(self.b, 6)
        self.live(9)
        self.fail_for_a_second()
        self.assert_broken()

    def test_marking_a_host_failed_long_after_its_outage_is_a_violation(self) -> None:
        self.cut_off(self.b, 6)
        self.live(12)
        self.fail_for_a_second()
        self.assert_broken("1 neighbours")

    def test_marking_a_host_failed_after_a_short_outage_is_a_violation(self) -> None:
        self.cut_off(self.b, 2)
        self.fail_for_a_second()
        self.assert_broken("silences")

    def test_an_early_failure_is_a_violation_only_if_the_outage_is_short(self) -> None:
        for seconds, broken in ((10, []), (1, ["silences"])):
            self.b.is_plugged = False
            self.fail_for_a_second()
            self.cut_off(self.b, seconds)
            self.live(30)
            self.assert_broken(*broken)

    def test_an_update_may_be_seen_on_a_peer_before_it_is_seen_on_its_source(self) -> None:
        self.a.mark(Mark.RESTART)
        self.live(10)
        self.show(self.a, self.b, tags={"tag": "1"})
        self.live(1)
        self.assert_broken()

    def test_a_recovered_host_that_stays_failed_is_a_violation(self) -> None:
        self.cut_off(self.b, 6)
        self.show(self.a, self.b, status="failed")
        self.live(20)
        self.assert_broken()
        self.live(2)
        self.assert_broken("2 lists")

    def test_a_lossy_host_may_stay_failed_only_during_its_probation(self) -> None:
        self.b.mark(Mark.LOSSY)
        self.cut_off(self.b, 6)
        self.show(self.a, self.b, status="failed", reason="lossy")
        self.live(90)
        self.assert_broken()
        self.live(20)
        self.assert_broken("2 lists")

    def test_a_host_that_was_isolated_twice_may_stay_failed_as_flapping(self) -> None:
        self.cut_off(self.b, 6)
        self.live(5)
        self.cut_off(self.b, 6)
        self.show(self.a, self.b, status="failed", reason="flapping")
        self.live(40)
        self.assert_broken()

    def test_the_reason_flapping_does_not_excuse_a_host_with_one_outage(self) -> None:
        self.cut_off(self.b, 6)
        self.show(self.a, self.b, status="failed", reason="flapping")
        self.live(25)
        self.assert_broken("2 lists")

    def test_a_lossy_host_may_stay_failed_only_with_a_probation_reason(self) -> None:
        self.b.mark(Mark.LOSSY)
        self.cut_off(self.b, 6)
        self.show(self.a, self.b, status="failed", reason="host unreachable")
        self.live(25)
        self.assert_broken("2 lists")

    def test_an_outdated_address_is_a_violation(self) -> None:
        self.show(self.a, self.b, ip="10.9.0.99")
        self.live(1)
        self.assert_broken("2 lists")

    def test_a_tag_that_does_not_propagate_is_a_violation(self) -> None:
        self.show(self.b, self.b, tags={"tag": "1"})
        self.live(20)
        self.assert_broken()
        self.live(3)
        self.assert_broken("2 lists")

    def test_a_stopped_host_that_stays_alive_is_a_violation(self) -> None:
        self.stop(self.b)
        self.live(20)
        self.assert_broken()
        self.live(2)
        self.assert_broken("2 lists")

    def test_a_host_that_stays_away_past_its_announced_time_is_a_violation(self) -> None:
        self.b.away_until = self.time + 10
        self.show(self.a, self.b, status="away")
        self.live(29)
        self.assert_broken()
        self.live(2)
        self.assert_broken("2 lists")

    def leave_and_fail(self, runs_again: bool) -> None:
        self.stop(self.b)
        self.show(self.a, self.b, status="left")
        self.live(5)
        if runs_again:
            self.start(self.b)
            self.stop(self.b)
        self.show(self.a, self.b, status="failed")
        self.live(1)

    def test_a_change_from_left_to_failed_is_a_violation(self) -> None:
        self.leave_and_fail(runs_again=False)
        self.assert_broken("3 left")

    def test_a_change_from_left_to_failed_is_no_violation_if_the_member_restarted(self) -> None:
        self.leave_and_fail(runs_again=True)
        self.assert_broken()

    def test_marking_a_host_failed_after_a_graceful_leave_is_a_violation(self) -> None:
        self.views.record_goodbye(self.b, self.views.listeners(self.b),
                                  Goodbye("leave", self.time, NEVER))
        self.stop(self.b)
        self.live(5)
        self.fail_for_a_second()
        self.assert_broken("goodbye")

    def test_a_flapping_host_that_is_readmitted_twice_is_a_violation(self) -> None:
        self.b.mark(Mark.TROUBLE)
        for broken in ([], ["6 damping"]):
            self.b.mark(Mark.FLAPPING)
            self.cut_off(self.b, 8)
            self.fail_for_a_second()
            self.live(9)
            self.assert_broken(*broken)

    def stay_wrong(self, alarm: str) -> None:
        self.show(self.a, self.b, ip="10.9.0.99")
        self.live(15)
        self.assertFalse(self.judge.owes_warning(self.a))
        self.live(3)
        self.assertTrue(self.judge.owes_warning(self.a))
        self.judge.judge_warning(self.a, alarm, self.shown[self.a])

    def test_a_wrong_list_without_a_warning_violates_two_properties(self) -> None:
        self.stay_wrong("")
        self.assert_broken("2 lists", "5 warnings")

    def test_a_wrong_list_with_a_warning_violates_only_the_list_property(self) -> None:
        self.stay_wrong("1 of 2 peers agree")
        self.assert_broken("2 lists")

    def test_an_agent_that_stays_unresponsive_is_a_violation(self) -> None:
        for seconds, broken in ((5, []), (2, ["answers"])):
            self.time += seconds
            self.judge.no_answer(self.a, "timed out")
            self.assert_broken(*broken)

    def test_a_response_from_before_a_pause_does_not_count(self) -> None:
        changes = self.a.changes
        self.a.become(State.DOWN)
        self.a.become(State.UNSURE)
        self.assertFalse(self.a.has_answered(changes))


class HostsTest(ClusterTest):
    def test_an_unexpected_exit_or_a_fatal_signal_of_an_agent_is_a_violation(self) -> None:
        self.assertFalse(judge_exit(self.a, 0, True, ""))
        self.assertTrue(judge_exit(self.a, 0, False, ""))
        self.assertTrue(judge_exit(self.a, -11, True, ""))
        self.a.may_exit = True
        self.assertFalse(judge_exit(self.a, 6, False, ""))
        self.assertTrue(judge_exit(self.a, -6, False, ""))

    def test_a_crash_is_found_whatever_the_exit_code(self) -> None:
        self.assertFalse(judge_crash("n1", -9, "level=warning event=member.failed"))
        self.assertIn("SIGSEGV", judge_crash("n1", -11, ""))
        self.assertIn("SIGABRT", judge_crash("n1", -9, "event=agent.crashed signal=SIGABRT"))
        self.assertIn("leaks", judge_crash("n1", 1, "==7==ERROR: LeakSanitizer: detected leaks"))

    def test_a_full_disk_stops_only_an_agent_that_has_never_run(self) -> None:
        self.a.become(State.UNSURE)
        self.a.mark(Mark.BAD_DISK)
        self.assertTrue(judge_exit(self.a, 1, False, ""))
        self.a.member_id = ""
        self.assertFalse(judge_exit(self.a, 1, False, ""))

    def test_only_a_reader_whose_agent_has_stopped_may_exit(self) -> None:
        self.assertTrue(judge_other_exit(self.a, "reader", 5, ""))
        self.stop(self.a)
        self.assertFalse(judge_other_exit(self.a, "reader", 5, ""))
        self.assertTrue(judge_other_exit(self.a, "feed", 5, ""))

    def test_a_key_rotation_must_name_a_host_that_has_shut_down_gracefully(self) -> None:
        row = Row("n2", "left", self.b.ip)
        self.assertTrue(judge_lockout(self.b, row, "n2 has left"))
        self.b.mark(Mark.SHUTDOWN)
        self.assertFalse(judge_lockout(self.b, row, "n2 has left"))
        self.assertTrue(judge_lockout(self.b, row, "n2x has left"))
        self.assertTrue(judge_lockout(self.b, row, "all members have the key"))
