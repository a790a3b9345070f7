"""Five hosts get another program, one after the other, and then the first one again."""

import contextlib
import glob
import tempfile
import unittest

import clients
import releases
from cluster import Cluster
from tests.harness import agents
from tests.harness import programs
from tests.harness import timing

# None of these may be in the history of any host.
TROUBLE = ("member.failed,member.left,member.leaving,member.reaped,service.down,service.draining,"
           "conflict,history.lost,store.failed,store.replaced")
TOLERANCE = 4  # seconds, as by default
STALL_LIMIT = 1  # seconds; a killed agent needs several steps to return within the tolerance


class Upgrade(unittest.TestCase):
    """The tests are one story, in the order of their names."""
    released_program = new_program = ""
    is_sealed = False

    @classmethod
    def setUpClass(cls):
        cls.running = cls.enterClassContext(contextlib.ExitStack())

    @classmethod
    def start_new_cluster(cls):
        cls.running.close()
        cls.cluster = cls.running.enter_context(Cluster(cls.released_program, cls.is_sealed))
        for host in cls.cluster.hosts:
            host.tolerance = TOLERANCE
        cls.cluster.start(cls.released_program, "first")

    def replace_all(self, program, mark, ways):
        for number, host in enumerate(self.cluster.hosts):
            ways[number % 2](host, program)
            self.assertTrue(host.runs_installed_program())
            self.cluster.expect_whole()  # the program shows what the other one has stored
            host.set_mark(mark)
            self.cluster.expect_whole()
            if self.is_sealed and number == 2 and mark == "new":
                self.rotate_among_both_versions(host)
            for each in self.cluster.hosts:
                each.expect_to_reach_all()

    def rotate_among_both_versions(self, host):
        host.succeeds("keys", "rotate")
        members = host.ask("GET", "/v1/members")["members"]
        has_oldest = any(each["agent"] in ("0.1.0", "0.2.0") for each in members)
        for answer in host.ask("GET", "/v1/keys"), host.ask("POST", "/v1/doctor"):
            self.assertEqual("members run an old version" in str(answer), has_oldest, answer)

    @timing.test(limit=STALL_LIMIT, disk=tempfile.gettempdir())
    def test_1_an_upgrade_and_a_rollback_miss_no_member_or_service(self):
        self.start_new_cluster()
        try:
            self.upgrade_and_roll_back()
        except Exception:
            self.check_events_of_failed_attempt()
            raise

    def check_events_of_failed_attempt(self):
        """A retry replaces the cluster, so the later tests would not see what this one has lost."""
        received = {host.name: host.reader.events() for host in self.cluster.hosts}
        for host in self.cluster.hosts:
            with contextlib.suppress(OSError, agents.Failure):  # its agent can be down
                host.sender.stop()
        with timing.never_retried():
            for name, events in received.items():
                self.expect_none_skipped(name, events)

    def upgrade_and_roll_back(self):
        self.replace_all(self.new_program, "new",
                         [self.cluster.restart_released, self.cluster.kill_released])
        self.replace_all(self.released_program, "back", [self.cluster.kill, self.cluster.restart])
        for host in self.cluster.hosts:
            self.assertEqual(host.ask("GET", f"/v1/history?type={TROUBLE}"), [])
            restarts = host.ask("GET", "/v1/history?type=member.restarted")
            others = {each.name for each in self.cluster.hosts if each is not host}
            self.assertEqual({event["member"]["name"] for event in restarts}, others)

    def test_2_each_reader_had_each_event_once_and_in_order(self):
        for host in self.cluster.hosts:
            host.sender.stop()
        for host in self.cluster.hosts:
            self.expect_all_events(host.reader)

    def test_3_each_data_directory_has_all_events(self):
        for host in self.cluster.hosts:
            self.expect_all_events(clients.Reader(host, "all", "--from-start"))
            self.assertEqual(glob.glob(f"{host.data}/*.damaged*"), [])

    def expect_all_events(self, reader):
        sent = {host.name: host.sender.sent for host in self.cluster.hosts}

        def missing():
            last = {name: int(each[-1].get("payload", 0)) for name, each in reader.events().items()}
            return "" if last == sent else f"{reader.host.name} has {last} of the events {sent}"

        agents.wait_for(missing)
        reader.stop()
        self.expect_none_skipped(reader.host.name, reader.events())

    def expect_none_skipped(self, receiver, events_by_sender):
        senders = {host.name: host.sender for host in self.cluster.hosts}
        for name, events in events_by_sender.items():
            sender, what = senders[name], f"the events of {name} on {receiver}"
            numbers = [int(each["payload"]) for each in events if each["type"] == "user"]
            self.assertEqual([pair for pair in zip(numbers, numbers[1:]) if pair[0] >= pair[1]], [],
                             f"{what} are out of order")
            due = set(range(1, max(numbers, default=0)))
            self.assertEqual(due - set(numbers) - sender.unsaved, set(), f"{what} are incomplete")
            unsaved = {sender.sequences[number] for number in sender.unsaved}
            for gap in (each for each in events if each["type"] != "user"):
                self.assertLessEqual({gap["first"], gap["last"]}, unsaved, f"{what} have a gap")


def load_tests(loader, *_):
    """Each release is tried plain and sealed."""
    suite = unittest.TestSuite()
    for release, released_program in releases.all_programs().items():
        for kind in ("plain", "sealed"):
            case = type(f"{kind}_with_{release}", (Upgrade,), {
                "released_program": released_program, "new_program": programs.tested(),
                "is_sealed": kind == "sealed"})
            suite.addTests(loader.loadTestsFromTestCase(case))
    return suite
