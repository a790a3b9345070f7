"""The rules for what a watcher reads."""

from answer_rules import MEMBERS, VALUES, AnswerJudge, Reading
from ledger import VALUE, Ledger, Sent
from made_up import ClusterTest
from truth import Mark


class AnswersTest(ClusterTest):
    def setUp(self):
        super().setUp()
        self.ledger = Ledger()
        self.answers = AnswerJudge(self.truth, self.views, self.ledger, self.log)

    def read(self, rows=None, **more):
        reading = Reading(self.time, self.shown[self.a] if rows is None else rows, {}, **more)
        self.live(1)
        self.answers.read(self.a, reading)

    def test_an_incomplete_list_after_a_start_needs_a_warning(self):
        self.read()
        self.stop(self.a)
        self.start(self.a)
        self.read({}, warned=frozenset([MEMBERS]))
        self.assert_broken()
        self.read({})
        self.assert_broken("unwarned")

    def crash_after_a_join(self, seconds, *marks):
        self.a.become_new()
        for _ in range(seconds):
            self.live(1)
            for mark in marks:
                self.a.mark(mark)
        self.stop(self.a)
        self.start(self.a)
        self.answers.read(self.a, Reading(self.time, {}, {}))

    def test_a_host_that_could_not_save_its_first_peers_needs_no_warning(self):
        self.crash_after_a_join(1)
        self.crash_after_a_join(10, Mark.BAD_DISK, Mark.NO_WRITES)
        self.assert_broken()

    def test_a_full_disk_does_not_excuse_an_incomplete_list_after_a_crash(self):
        self.crash_after_a_join(4, Mark.BAD_DISK, Mark.FULL_DISK)
        self.assert_broken("unwarned")

    def test_a_status_of_ok_while_a_value_stays_missing_is_a_violation(self):
        self.ledger.sent.append(Sent(self.b, 1, VALUE, self.time, "key", "id2:1-1", self.time))
        for _ in range(30):
            self.read(warned=frozenset([VALUES]), says_ok=False)
        self.assert_broken()
        self.read(warned=frozenset([VALUES]))
        self.assert_broken("false ok")
