"""Each property after the calm is broken by made-up observations, and not by true ones."""

import convergence_checks
from convergence_checks import Evidence, Survey
from ledger import FOREIGN, HANDLER, PLAIN, READER, VALUE, Change, Ledger, Received, Sent
from made_up import ClusterTest
from truth import LONG_AGO, NEVER, Facts, Mark
from views import Row


class CalmTest(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.ledger, hosts = Ledger(), self.truth.hosts()
        self.surveys = {host: Survey(
            keys=("on", 1), values={}, web={"DNS": {self.a.ip}}, owners={"a": "n2"},
            nodes={each.name: {each.ip} for each in hosts}, query_results=["answered"] * 3,
            presence={each.member_id: (each.name, each.ip, {}) for each in hosts})
            for host in hosts}
        self.ledger.owed_since.update(dict.fromkeys(hosts, LONG_AGO))
        self.ledger.received[self.b, HANDLER] = []

    def assert_broken(self, *names: str) -> None:
        wrong = convergence_checks.judge_all(
            Evidence(self.truth, self.views, self.ledger, self.surveys, frozenset([self.a])))
        self.assertEqual({rule.name for rule, _ in wrong}, set(names), wrong)

    def send(self, name: str = PLAIN, key: str = "") -> Sent:
        self.time += 1
        number = len(self.ledger.sent) + 1
        self.ledger.sent.append(
            Sent(self.a, number, name, self.time, key, f"id1:1-{number}", self.time))
        return self.ledger.sent[-1]

    def deliver(self, sent: Sent, to: tuple[Facts, str] | None = None, place: str = "") -> None:
        event = {"type": "user", "id": place or f"1-{sent.number}", "from": {"id": "id1"},
                 "sequence": f"1-{sent.number}", "payload": str(sent.number)}
        self.ledger.received[to or (self.b, HANDLER)].append(Received(event, self.time, self.time))

    def deliver_gap(self, first: str, last: str) -> None:
        event = {"type": "gap", "from": {"id": "id1"}, "first": first, "last": last}
        self.ledger.received[self.b, HANDLER].append(Received(event, self.time, self.time))

    def test_all_is_well(self) -> None:
        self.deliver(self.send())
        self.assert_broken()

    def test_each_rule_has_a_test(self) -> None:
        with open(__file__, encoding="utf-8") as file:
            text = file.read()
        for rule in convergence_checks.RULES:
            self.assertIn(f'assert_broken("{rule.name}")', text)

    def test_a_list_is_wrong(self) -> None:
        self.show(self.a, self.b, status="suspect")
        self.live(1)
        self.assert_broken("end lists")

    def test_a_former_self_stays_failed(self) -> None:
        for status, broken in (("left", []), ("failed", ["end lists"])):
            self.shown[self.a] = {**self.shown[self.a],
                                  "former": Row("n2", status, self.b.ip)}
            self.live(1)
            self.assert_broken(*broken)

    def test_an_event_is_lost(self) -> None:
        self.send()
        self.assert_broken("4 events")

    def test_a_handler_without_descriptors_is_still_owed_its_events(self) -> None:
        self.b.mark(Mark.STARVED)
        self.send()
        self.assert_broken("4 events")

    def test_a_full_disk_owes_a_gap_that_covers_the_event(self) -> None:
        self.b.mark(Mark.BAD_DISK)
        self.b.mark(Mark.FULL_DISK)
        self.send()
        self.deliver_gap("1-2", "1-9")
        self.assert_broken("4 events")
        self.deliver_gap("1-1", "1-1")
        self.assert_broken()

    def test_an_unconfirmed_event_is_owed_once_a_member_has_it(self) -> None:
        sent = self.send()
        sent.confirmed = NEVER
        self.assert_broken()
        self.deliver(sent, (self.c, READER))
        self.assert_broken("4 events")

    def test_a_kill_during_a_stall_may_take_only_what_had_a_warning(self) -> None:
        for stall in Mark.BAD_DISK, Mark.SLOW_SYNCS:
            self.a.mark(stall)
        event, value = self.send(), self.send(VALUE, "k")
        self.a.mark(Mark.EXIT)
        self.assert_broken("4 events", "done")
        self.deliver_gap("1-1", "1-1")
        self.assert_broken("needless gap", "done")
        for sent in event, value:
            sent.confirmed, sent.warned = NEVER, self.time
        self.assert_broken()

    def test_slow_syncs_excuse_a_warning_only_while_the_machine_stalls(self) -> None:
        self.a.mark(Mark.BAD_DISK)
        self.a.mark(Mark.DELAYED)
        self.time += 20
        self.a.mark(Mark.SLOW_SYNCS)
        sent = self.send()
        sent.confirmed, sent.warned = NEVER, self.time
        self.assert_broken("needless warning")
        self.a.mark(Mark.DELAYED)
        self.assert_broken()

    def test_a_new_folder_is_owed_no_earlier_events(self) -> None:
        self.send()
        self.ledger.owed_since[self.b] = self.time + 1
        self.assert_broken()

    def test_a_power_cut_may_take_two_seconds(self) -> None:
        self.send()
        self.send(VALUE, "k")
        self.time += 0.9
        self.a.mark(Mark.POWER_CUT)
        self.assert_broken()

    def test_a_power_cut_takes_an_older_event(self) -> None:
        self.send()
        self.time += 2.1
        self.a.mark(Mark.POWER_CUT)
        self.assert_broken("power cut")

    def test_a_power_cut_takes_an_older_value(self) -> None:
        self.send(VALUE, "k")
        self.time += 2.1
        self.a.mark(Mark.POWER_CUT)
        self.assert_broken("power cut")

    def test_a_gap_without_a_loss(self) -> None:
        self.send()
        self.deliver_gap("1-1", "1-1")
        self.assert_broken("needless gap")

    def test_an_event_comes_again_only_after_an_interruption(self) -> None:
        sent = self.send()
        self.deliver(sent)
        self.deliver(sent)
        self.assert_broken("once")
        self.b.mark(Mark.RESTART)
        self.assert_broken()
        self.deliver(sent, place="2-1")
        self.assert_broken("once")

    def test_events_change_their_order(self) -> None:
        first, second = self.send(), self.send()
        self.deliver(second)
        self.deliver(first)
        self.assert_broken("order")

    def test_values_differ(self) -> None:
        self.surveys[self.c].values = {"shared": 7}
        self.assert_broken("4 values")

    def test_a_value_of_another_cluster_spreads(self) -> None:
        for survey in self.surveys.values():
            survey.values = {"shared": FOREIGN}
        self.assert_broken("foreign")

    def test_a_value_is_lost(self) -> None:
        self.send(VALUE, "k")
        self.assert_broken("done")

    def test_a_tag_is_lost_unless_a_restore_takes_it(self) -> None:
        self.ledger.changes[self.a, "tag"].append(Change("1", 10, 11))
        self.assert_broken("done")
        self.ledger.replace_folder(self.a, copied_at=20)
        self.assert_broken("done")
        self.ledger.replace_folder(self.a, copied_at=5)
        self.assert_broken()

    def test_an_older_tag_returns(self) -> None:
        self.ledger.changes[self.a, "tag"] += [Change("1", 10, 11), Change("2", 12, 13)]
        for value, broken in (("2", []), ("1", ["done"])):
            for host in self.truth.hosts():
                self.show(host, self.a, tags={"tag": value})
                self.surveys[host].presence = None
            self.live(1)
            self.assert_broken(*broken)

    def test_an_old_key_stays(self) -> None:
        self.surveys[self.b].keys = "on", 2
        self.assert_broken("keys")

    def test_a_server_is_missing(self) -> None:
        self.surveys[self.b].web = {"feed": set()}
        self.assert_broken("services")

    def test_a_name_is_missing(self) -> None:
        self.surveys[self.b].nodes = {}
        self.assert_broken("dns")

    def test_a_key_has_two_owners(self) -> None:
        self.surveys[self.b].owners = {"a": "n3"}
        self.assert_broken("owner")

    def test_a_row_is_missing(self) -> None:
        self.surveys[self.a].presence = {}
        self.assert_broken("presence")

    def test_a_member_does_not_answer_a_query(self) -> None:
        self.surveys[self.a].query_results = ["answered", "answered", "silent"]
        self.assert_broken("queries")

    def test_a_query_runs_twice(self) -> None:
        self.surveys[self.a].queries_run = ["7", "8", "7"]
        self.assert_broken("query once")

    def test_an_alarm_stays(self) -> None:
        self.surveys[self.a].alarm = "cut off"
        self.assert_broken("false alarm")

    def test_a_finding_of_doctor_stays(self) -> None:
        self.surveys[self.a].doctor = ["disk: full"]
        self.assert_broken("false alarm")
