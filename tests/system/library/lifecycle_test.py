"""An embedded member joins, restarts, leaves and stops in a cluster of current agents."""

import contextlib
import json
import signal
import sys

from tests.harness import agents
from tests.harness.rack import read
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import TOLERANCE
from tests.system.library.embedded import error_of
from tests.system.library.embedded import failures
from tests.system.library.embedded import settings_of
from tests.system.library.embedded import shown
from tests.system.library.embedded import statuses
from tests.system.library.embedded import with_runtime
from tools.examples.library import muster

BURST = 5000


def own_id(member):
    return next(each.id for each in member.members() if each.is_self)


class LifecycleTest(LibraryTest):
    def check_stopped(self, member, why):
        self.assertIn(why, member.event("self.stopped").detail)
        self.assertEqual(member.events()[-1].type, "self.stopped")
        self.assertIsNone(member.next(None))
        self.assertFalse(member.is_readable())
        self.assertEqual(member.members(), [])
        self.assertIn(why, member.members().doubt)
        for error in error_of(member.send, "late"), error_of(member.counters):
            self.assertEqual(error.code, muster.STOPPED, error)
            self.assertIn(why, error.text)
        member.close()
        member.end()

    def test_agents_see_the_zone_tags_and_status_of_a_member_and_can_query_it(self):
        first, _, member = self.start_cluster("zone=west", "tag=role=db")
        self.assertEqual(first.ask("GET", "/v1/members/n3")["tags"], {"role": "db", "zone": "west"})
        member.set_tags({"shard": "a=b"})
        tags = {"shard": "a=b", "zone": "west"}
        until(lambda: first.ask("GET", "/v1/members/n3")["tags"], tags)
        self.assertEqual([(each.name, each.zone, each.tags) for each in member.members()
                          if each.is_self], [("n3", "west", tags)])
        first.succeeds("tags set role=web")
        self.assertEqual(member.event("member.updated", "n1").member.tags, {"role": "web"})

        member.offer("web:80")
        member.offer("web:81", "down")
        until(lambda: [each["zone"] for each in first.ask("GET", "/v1/services")["services"]],
              ["west", "west"])
        code, said = first.run("status --all -o json")
        self.assertEqual(code, 0, said)
        row, = (each for each in json.loads(said)["members"] if each["name"] == "n3")
        self.assertEqual(
            [row["result"], row["version"], row["ready"], row["members_up"],
             row["load"]["services"], row["load"]["services_up"]],
            ["answered", member.version(), True, 3, 2, 1])
        self.assertGreater(int(row["load"]["bytes_out"]), 0)
        self.assertEqual(member.counters()["members_up"], 3)

        code, said = first.run("query version --member n3")
        self.assertEqual(code, 1, said)
        self.assertIn("no_handler: n3", said)

    @with_tolerance(TOLERANCE)
    def test_a_crash_or_close_marks_the_member_failed_and_only_leave_marks_it_left(self):
        first, crashing = self.start_agent(), self.start_member()
        closing, leaving, watcher = (self.start_member() for _ in range(3))
        self.meet([first], [crashing, closing, leaving, watcher])
        leaving.leave(agents.DEADLINE)
        leaving.leave(0)
        watcher.event("member.left", "n4")
        self.check_stopped(leaving, "left")
        crashing.kill()
        closing.close()
        for name in "n2", "n3":
            until(lambda: shown(first, name), [("failed", "process gone")])
            self.assertEqual(watcher.event("member.failed", name).detail, "process gone")
        self.assertEqual(statuses(first, "n4"), ["left"])
        self.assertEqual(sorted(failures(first)), ["n2", "n3"])

    @with_tolerance(TOLERANCE)
    def test_a_member_that_is_away_does_not_fail(self):
        first, _, member = self.start_cluster()
        member.away(600)
        until(lambda: statuses(first, "n3"), ["away"])
        member.away(0)
        until(lambda: statuses(first, "n3"), ["alive"])
        member.away(600)
        member.leave(agents.DEADLINE)
        member.close()
        until(lambda: statuses(first, "n3"), ["away"])
        stays(lambda: statuses(first, "n3"), ["away"], seconds=TOLERANCE + 1)
        self.assertEqual(failures(first), [])

    def test_without_a_data_directory_each_start_is_a_new_member(self):
        first, _, old = self.start_cluster()
        old_id = own_id(old)
        old.kill()
        new = self.start_member(host=old.host)
        self.assertNotEqual(own_id(new), old_id)
        until(lambda: statuses(first, "n3"), ["alive", "left"])
        self.assertIn("replaced", shown(first, "n3")[1][1])

    def test_with_a_data_directory_a_restarted_member_keeps_its_id(self):
        first, host = self.start_agent(), self.add_host()
        folder = f"data-dir={host.data}"
        old = self.start_member(folder, host=host)
        self.meet([first], [old])
        old_id = own_id(old)
        old.set_tags({"role": "db"})
        old.offer("web:80")
        first.succeeds("wait --for service=web>=1")
        until(lambda: '"n1"' in read(f"{host.data}/members.jsonl"))
        old.kill()
        until(lambda: statuses(first, "n2"), ["failed"])
        first.succeeds("send missed")
        first.succeeds("send feature on --key dark --retain")

        host.flags.remove("--join=10.22.0.1")
        new = self.start_member(folder, host=host)
        self.assertEqual([each.payload for each in new.retained()], [b"on"])
        self.meet([first], [new])
        self.assertEqual(own_id(new), old_id)
        self.assertEqual(statuses(first, "n2"), ["alive"])
        self.assertEqual(first.ask("GET", "/v1/members/n2")["tags"], {})
        until(lambda: first.ask("GET", "/v1/services")["services"], [])
        first.succeeds("send later --wait all")
        until(lambda: [each.name for each in new.events("user") if not each.is_retained], ["later"])

    def test_without_seeds_a_member_is_ready_but_possibly_stale_while_its_peer_is_down(self):
        first, host = self.start_agent(), self.add_host()
        folder = f"data-dir={host.data}"
        old = self.start_member(folder, host=host)
        until(lambda: '"n1"' in read(f"{host.data}/members.jsonl"))
        old.kill()
        first.power_off()

        with_join = self.python_on(host)
        with_join.open(*settings_of(host), folder)
        self.assertEqual(error_of(with_join.ready, 3).code, muster.TIMEOUT)
        with_join.kill()

        host.flags.remove("--join=10.22.0.1")
        alone = self.python_on(host)
        alone.open(*settings_of(host), folder)
        alone.ready(5)
        self.assertNotEqual(alone.members().doubt, "")

    def test_a_leave_loses_no_event_that_was_sent_before(self):
        first, reader, sender = self.start_agent(), self.start_member(), self.start_member()
        self.meet([first], [reader, sender])
        sender.send_and_leave("row", BURST)
        sender.close()
        sender.end()
        sent = [str(number) for number in range(BURST)]
        until(lambda: len(reader.events("user")), BURST)
        self.assertEqual([each.payload.decode() for each in reader.events("user")], sent)
        with contextlib.closing(agents.Connection(first.socket)) as connection:
            connection.request("GET", "/v1/events?type=user&from_start=1")
            lines = (json.loads(line.removeprefix(b"data:")) for line in connection.getresponse()
                     if line.startswith(b"data:"))
            payloads = (each["payload"] for each in lines if each["type"] == "user")
            self.assertEqual([next(payloads) for _ in sent], sent)

    def test_eviction_stops_the_member_and_not_the_program(self):
        first, _, member = self.start_cluster()
        first.succeeds("force-leave n3 --evict")
        self.check_stopped(member, "evicted")

    def test_a_name_that_is_taken_stops_the_member(self):
        first, host = self.start_agent(), self.add_host()
        host.name = "n1"
        member = self.python_on(host)
        member.open(*settings_of(host))
        error = error_of(member.ready, agents.DEADLINE)
        self.assertEqual(error.code, muster.STOPPED, error)
        self.check_stopped(member, "held by a live member")
        self.assertEqual(first.members(), ["n1 10.22.0.1"])

    def test_a_member_joins_a_seed_that_starts_later_or_is_passed_to_join(self):
        first, host, loner = self.add_host(), self.add_host(), self.add_host()
        member = self.python_on(host)
        member.open(*settings_of(host))
        self.assertEqual(error_of(member.ready, 0.2).code, muster.TIMEOUT)
        loner.flags.remove("--join=10.22.0.1")
        other = self.start_member(host=loner)
        self.assertIn("10.22.0.1", error_of(other.join, "10.22.0.1", agents.DEADLINE).text)
        first.start()
        member.ready(agents.DEADLINE)
        other.join("10.22.0.1:7946", agents.DEADLINE)
        self.meet([first], [member, other])
        self.assertTrue(other.is_readable())

    def test_the_python_example_prints_events_and_leaves_at_ctrl_c(self):
        first, host = self.start_agent(), self.add_host()
        command = with_runtime(sys.executable, muster.__file__, finds_leaks=False)
        example = host.spawn("env", "--default-signal=INT", *command, *settings_of(host))
        until(lambda: "member.joined n1" in host.log())
        first.succeeds("send hello")
        until(lambda: "user n1 hello" in host.log())
        example.send_signal(signal.SIGINT)
        self.assertEqual(example.wait(agents.DEADLINE), 0)
        until(lambda: statuses(first, "n2"), ["left"])
        self.assertEqual(host.spawn(*command, "nam=a").wait(), 1)
        self.assertNotIn("Traceback", host.log())
