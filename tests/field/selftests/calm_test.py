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

    def test_a_converged_cluster_has_no_violation(self) -> None:
        self.deliver(self.send())
        self.assert_broken()

    def test_each_rule_has_a_test(self) -> None:
        with open(__file__, encoding="utf-8") as file:
            text = file.read()
        for rule in convergence_checks.RULES:
            self.assertIn(f'assert_broken("{rule.name}")', text)

    def test_a_wrong_member_status_is_a_violation(self) -> None:
        self.show(self.a, self.b, status="suspect")
        self.live(1)
        self.assert_broken("end lists")

    def test_a_replaced_member_id_that_stays_failed_is_a_violation(self) -> None:
        for status, broken in (("left", []), ("failed", ["end lists"])):
            self.shown[self.a] = {**self.shown[self.a],
                                  "former": Row("n2", status, self.b.ip)}
            self.live(1)
            self.assert_broken(*broken)

    def test_a_lost_event_is_a_violation(self) -> None:
        self.send()
        self.assert_broken("4 events")

    def test_file_descriptor_exhaustion_does_not_excuse_a_lost_event(self) -> None:
        self.b.mark(Mark.STARVED)
        self.send()
        self.assert_broken("4 events")

    def test_an_event_lost_on_a_full_disk_needs_a_gap_that_covers_it(self) -> None:
        self.b.mark(Mark.BAD_DISK)
        self.b.mark(Mark.FULL_DISK)
        self.send()
        self.deliver_gap("1-2", "1-9")
        self.assert_broken("4 events")
        self.deliver_gap("1-1", "1-1")
        self.assert_broken()

    def test_an_unconfirmed_event_must_reach_all_members_once_one_has_it(self) -> None:
        sent = self.send()
        sent.confirmed = NEVER
        self.assert_broken()
        self.deliver(sent, (self.c, READER))
        self.assert_broken("4 events")

    def test_a_kill_during_a_disk_stall_may_lose_only_sends_that_warned(self) -> None:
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

    def test_a_new_data_directory_need_not_receive_earlier_events(self) -> None:
        self.send()
        self.ledger.owed_since[self.b] = self.time + 1
        self.assert_broken()

    def test_a_power_failure_may_lose_recent_events_and_values(self) -> None:
        self.send()
        self.send(VALUE, "k")
        self.time += 0.9
        self.a.mark(Mark.POWER_CUT)
        self.assert_broken()

    def test_a_power_failure_must_not_lose_an_event_older_than_2_seconds(self) -> None:
        self.send()
        self.time += 2.1
        self.a.mark(Mark.POWER_CUT)
        self.assert_broken("power cut")

    def test_a_power_failure_must_not_lose_a_value_older_than_2_seconds(self) -> None:
        self.send(VALUE, "k")
        self.time += 2.1
        self.a.mark(Mark.POWER_CUT)
        self.assert_broken("power cut")

    def test_a_gap_without_a_loss_is_a_violation(self) -> None:
        self.send()
        self.deliver_gap("1-1", "1-1")
        self.assert_broken("needless gap")

    def test_an_event_may_be_redelivered_only_after_an_interruption(self) -> None:
        sent = self.send()
        self.deliver(sent)
        self.deliver(sent)
        self.assert_broken("once")
        self.b.mark(Mark.RESTART)
        self.assert_broken()
        self.deliver(sent, place="2-1")
        self.assert_broken("once")

    def test_reordered_events_are_a_violation(self) -> None:
        first, second = self.send(), self.send()
        self.deliver(second)
        self.deliver(first)
        self.assert_broken("order")

    def test_retained_values_that_differ_between_hosts_are_a_violation(self) -> None:
        self.surveys[self.c].values = {"shared": 7}
        self.assert_broken("4 values")

    def test_a_retained_value_from_another_cluster_is_a_violation(self) -> None:
        for survey in self.surveys.values():
            survey.values = {"shared": FOREIGN}
        self.assert_broken("foreign")

    def test_a_lost_retained_value_is_a_violation(self) -> None:
        self.send(VALUE, "k")
        self.assert_broken("done")

    def test_a_lost_tag_is_a_violation_unless_an_older_backup_was_restored(self) -> None:
        self.ledger.changes[self.a, "tag"].append(Change("1", 10, 11))
        self.assert_broken("done")
        self.ledger.replace_folder(self.a, copied_at=20)
        self.assert_broken("done")
        self.ledger.replace_folder(self.a, copied_at=5)
        self.assert_broken()

    def test_a_tag_that_reverts_to_an_older_value_is_a_violation(self) -> None:
        self.ledger.changes[self.a, "tag"] += [Change("1", 10, 11), Change("2", 12, 13)]
        for value, broken in (("2", []), ("1", ["done"])):
            for host in self.truth.hosts():
                self.show(host, self.a, tags={"tag": value})
                self.surveys[host].presence = None
            self.live(1)
            self.assert_broken(*broken)

    def test_a_leftover_encryption_key_is_a_violation(self) -> None:
        self.surveys[self.b].keys = "on", 2
        self.assert_broken("keys")

    def test_an_instance_missing_from_a_feed_is_a_violation(self) -> None:
        self.surveys[self.b].web = {"feed": set()}
        self.assert_broken("services")

    def test_a_member_missing_from_dns_is_a_violation(self) -> None:
        self.surveys[self.b].nodes = {}
        self.assert_broken("dns")

    def test_a_shard_key_with_two_owners_is_a_violation(self) -> None:
        self.surveys[self.b].owners = {"a": "n3"}
        self.assert_broken("owner")

    def test_a_missing_datastore_record_is_a_violation(self) -> None:
        self.surveys[self.a].presence = {}
        self.assert_broken("presence")

    def test_a_member_that_does_not_respond_to_a_query_is_a_violation(self) -> None:
        self.surveys[self.a].query_results = ["answered", "answered", "silent"]
        self.assert_broken("queries")

    def test_a_query_that_runs_twice_is_a_violation(self) -> None:
        self.surveys[self.a].queries_run = ["7", "8", "7"]
        self.assert_broken("query once")

    def test_an_alarm_that_remains_after_recovery_is_a_violation(self) -> None:
        self.surveys[self.a].alarm = "cut off"
        self.assert_broken("false alarm")

    def test_a_doctor_finding_that_remains_after_recovery_is_a_violation(self) -> None:
        self.surveys[self.a].doctor = ["disk: full"]
        self.assert_broken("false alarm")
