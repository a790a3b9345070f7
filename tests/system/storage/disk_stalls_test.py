"""During a disk stall, each event is stored when its send returns, or the response warns.

The agents have no peers that could return an event. TEST_KILLS sets the total number of kills, and
TEST_SEED repeats their random delays.
"""

import concurrent.futures
import contextlib
import dataclasses
import http.client
import itertools
import json
import math
import os
import random
import re
import shutil
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from tests.harness import timing
from tests.harness.rack import DEADLINE
from tests.harness.rack import Host
from tests.harness.rack import RackTest
from tests.harness.rack import TIMEOUT
from tests.harness.rack import sh
from tests.harness.rack import until
from tests.harness.slow_syncs import SlowSyncs

WARNING = "this change is held only in memory"
KINDS = ("single", "batch", "wait", "value")  # of sends

KILL_TESTS = 6
KILLS_PER_TEST = math.ceil(int(os.environ.get("TEST_KILLS", 12)) / KILL_TESTS)
KILLS_PER_DIRECTORY = 3
SEED = int(os.environ.get("TEST_SEED", random.randrange(10**9)))

# Patterns for the file whose fsync shows that the agent is in this phase.
CREATION, SYNC, CHECKPOINT = r"events\.db\S*", r"events\.db-wal", r"events\.db"
LARGE, LARGE_SENDS = 60_000, 12  # of each kind; together they fill the WAL, which has 4 MiB

# An agent that waits for a CPU also misses its 200 ms. Linux may divide the CPU among sessions.
PRIORITY = ["setsid", "sh", "-c", 'echo -20 >/proc/self/autogroup; exec nice -n -20 "$@"', "-"]


@dataclasses.dataclass
class Sent:
    kind: str
    number: int
    is_unsaved: bool | None = None  # None: there was no response


class Sender:
    """Sends events whose payloads begin with their numbers, and records the responses."""

    def __init__(self, host: Host) -> None:
        self.host, self._numbers = host, itertools.count(1)
        self.sent: list[Sent] = []

    def send(self, kind: str, size: int = 0) -> bool:
        """Returns whether the response has `unsaved`."""
        batch = [Sent(kind, next(self._numbers)) for _ in range(5 if kind == "batch" else 1)]
        self.sent += batch
        options = {"wait": {"wait": "all", "timeout": f"{DEADLINE}s"},
                   "value": {"key": "k", "retain": True}}.get(kind, {})
        events = [{"name": kind, "payload": str(each.number).ljust(size), **options}
                  for each in batch]
        path, body = ("/batch", {"events": events}) if kind == "batch" else ("", events[0])
        answer = self.host.request("POST", f"/v1/user-events{path}", json.dumps(body))
        assert answer.status == 200, answer
        is_unsaved = json.loads(answer.text).get("unsaved", False)
        has_warning = WARNING in answer.headers.get("Muster-Warning", "")
        assert is_unsaved is has_warning, (answer.text, answer.headers.items())
        for each in batch:
            each.is_unsaved = is_unsaved
        return has_warning

    @contextlib.contextmanager
    def sending(self, size: int = 0) -> Iterator[None]:
        """Each kind has a thread, which sends until the block ends or the agent is gone."""
        ended = threading.Event()

        def repeat(kind: str) -> None:
            with contextlib.suppress(OSError, http.client.HTTPException):
                for count in range(5000):
                    self.send(kind, size if count < LARGE_SENDS else 0)
                    if ended.wait(0.03):
                        return

        with concurrent.futures.ThreadPoolExecutor(len(KINDS)) as pool:
            results = pool.map(repeat, KINDS)
            try:
                yield
            finally:
                ended.set()
            list(results)

    def numbers(self) -> list[int]:
        """Of all that was sent, without retained values."""
        return [each.number for each in self.sent if each.kind != "value"]

    def stored(self) -> list[int]:
        """The numbers in the agent's history, without retained values. A gap is an error."""
        end, numbers = str(next(self._numbers)), []
        self.host.ask("POST", "/v1/user-events", {"name": "end", "payload": end})
        command = self.host.command(f"events --from-start --type user -o jsonl {TIMEOUT}")
        with subprocess.Popen(command, stdout=subprocess.PIPE) as reader:
            try:
                for event in map(json.loads, reader.stdout):
                    assert event["type"] == "user", event
                    if event["payload"] == end:
                        return numbers
                    if event["name"] not in ("value", "end"):
                        numbers.append(int(event["payload"]))
            finally:
                reader.kill()
        raise AssertionError(f"the history ends after {numbers[-3:]}")

    def lost(self) -> list[Sent]:
        """What was acknowledged without a warning, and is not there. Nothing may be there twice."""
        stored = Counter(self.stored())
        assert not [number for number, count in stored.items() if count > 1], stored.most_common(5)
        values = self.host.ask("GET", "/v1/retained")["events"]
        value = int(values[0]["payload"]) if values else 0
        return [each for each in self.sent if each.is_unsaved is False and (
            each.number > value if each.kind == "value" else each.number not in stored)]


@contextlib.contextmanager
def frozen(disk: str) -> Iterator[None]:
    sh(f"fsfreeze -f {disk}")
    try:
        yield
    finally:
        sh(f"fsfreeze -u {disk}")


class DiskStallsTest(RackTest):
    def setUp(self) -> None:
        super().setUp()
        # With these limits, the history drops no event and the agent rejects none.
        host = self.host = self.rack.add("--event-history=1000000", "--event-history-bytes=1GiB")
        disk = self.disk = f"{host.data}.disk"
        sh(f"mkdir {disk}; mkfs.ext4 -q -m0 {disk}.image 128M >/dev/null\n"
           f"mount -o loop {disk}.image {disk}; rm {disk}.image")
        self.addCleanup(sh, f"umount -l {disk}")
        host.before = PRIORITY
        host.data = f"{disk}/data"
        host.socket = f"{host.data}/agent.sock"
        self.slow_syncs = SlowSyncs(Path(self.rack.folder), Path(disk), host.environment)

    def await_sync(self, file: str, log_offset: int) -> None:
        until(lambda: bool(re.search(f"slow fsync of .*/{file}\n", self.host.log()[log_offset:])))

    def kill_once(self, sender: Sender, sync: str, freezes: bool, delay: float) -> None:
        """Kills the agent `delay` seconds after such a slow fsync, or the freeze, has begun."""
        host, log_offset = self.host, len(self.host.log())
        with contextlib.ExitStack() as stall:
            if sync:
                stall.enter_context(self.slow_syncs.active())
            stall.enter_context(sender.sending(LARGE if sync == CHECKPOINT else 0))
            if sync:
                self.await_sync(sync, log_offset)
            else:
                count = len(sender.sent)
                until(lambda: len(sender.sent) > count + 20)
            if freezes:
                stall.enter_context(frozen(self.disk))
            time.sleep(delay)
            host.agent.kill()  # on a frozen disk, the process ends only after the thaw
        host.kill()

    def kill_repeatedly(self, sync: str, freezes: bool) -> None:
        host, draw, counts = self.host, random.Random(f"{SEED} {self.id()}"), Counter()
        per_directory = 1 if sync == CREATION else KILLS_PER_DIRECTORY
        for done in range(0, KILLS_PER_TEST, per_directory):
            sender = Sender(host)
            host.start()
            for _ in range(min(per_directory, KILLS_PER_TEST - done)):
                if sync != CREATION:
                    until(lambda: sender.send("single"), False)
                self.kill_once(sender, sync, freezes, draw.uniform(0, 0.6 if freezes else 1.5))
                host.start()
                lost = sender.lost()
                assert not lost, f"TEST_SEED={SEED}: {len(lost)} are lost, such as {lost[:3]}"
            counts.update(each.is_unsaved for each in sender.sent)
            host.kill()
            shutil.rmtree(host.data)
        print(f"TEST_SEED={SEED}: {KILLS_PER_TEST} kills, {counts[False]} events "
              f"acknowledged without a warning, {counts[True]} with one")

    def test_kills_during_a_freeze_lose_no_event_silently(self) -> None:
        self.kill_repeatedly("", freezes=True)

    def test_kills_during_slow_fsyncs_lose_no_event_silently(self) -> None:
        self.kill_repeatedly(SYNC, freezes=False)

    def test_kills_during_a_slow_creation_of_the_database_lose_no_event_silently(self) -> None:
        self.kill_repeatedly(CREATION, freezes=False)

    def test_kills_during_a_frozen_creation_of_the_database_lose_no_event_silently(self) -> None:
        self.kill_repeatedly(CREATION, freezes=True)

    def test_kills_during_a_slow_checkpoint_lose_no_event_silently(self) -> None:
        self.kill_repeatedly(CHECKPOINT, freezes=False)

    def test_kills_during_a_frozen_checkpoint_lose_no_event_silently(self) -> None:
        self.kill_repeatedly(CHECKPOINT, freezes=True)

    @timing.test(limit=0.05)  # the agent waits only 200 ms for a write
    def test_slow_fsyncs_cause_no_warning(self) -> None:
        self.host.start()
        sender = Sender(self.host)
        with self.slow_syncs.active():
            for sync, size in (SYNC, 0), (CHECKPOINT, LARGE), (SYNC, 0):
                log_offset = len(self.host.log())
                with sender.sending(size):
                    self.await_sync(sync, log_offset)
                self.assertEqual([each for each in sender.sent if each.is_unsaved is not False], [])
        self.assertEqual({each.kind for each in sender.sent}, set(KINDS))

    def test_each_send_warns_during_a_freeze_and_none_after_it(self) -> None:
        host, sender = self.host, Sender(self.host)

        def commands_warn() -> list[bool]:
            results = [subprocess.run(host.command(f"{TIMEOUT} send {words}"), input="a\nb\n",
                                      text=True, capture_output=True, check=True)
                       for words in ("end a", "end - --lines")]
            return [WARNING in each.stderr for each in results]

        host.start()
        until(lambda: sender.send("single"), False)
        with frozen(self.disk):
            self.assertEqual([sender.send(kind) for kind in KINDS], [True] * len(KINDS))
            self.assertEqual(commands_warn(), [True, True])
        until(lambda: [*map(sender.send, KINDS), *commands_warn()], [False] * (len(KINDS) + 2))
        host.kill()
        host.start()
        self.assertEqual(sender.stored(), sender.numbers())

    @contextlib.contextmanager
    def shutdown_during_a_freeze(self, sender: Sender) -> Iterator[list[str]]:
        """Yields what dropped() must return if the agent gives up on the disk."""
        host = self.host
        host.start()
        until(lambda: sender.send("single"), False)
        saved = len(sender.sent)
        with frozen(self.disk):
            for kind in KINDS:
                sender.send(kind)
            host.agent.terminate()
            yield [str(len(sender.sent) - saved)]
        self.assertEqual(host.agent.wait(DEADLINE), 0)
        host.start()
        self.assertEqual(sender.lost(), [])

    def dropped(self) -> list[str]:
        return re.findall(r"level=warning event=events.dropped events=(\d+)", self.host.log())

    def test_a_shutdown_during_a_freeze_logs_the_number_of_dropped_events(self) -> None:
        self.host.socket = f"{self.rack.folder}/agent.sock"  # in /run, as with the package
        self.host.flags.append(f"--socket={self.host.socket}")
        with self.shutdown_during_a_freeze(Sender(self.host)) as count:
            until(self.dropped, count)

    def test_a_shutdown_with_a_frozen_socket_writes_the_events_or_logs_their_number(self) -> None:
        """The agent cannot remove its socket before the thaw."""
        sender = Sender(self.host)
        with self.shutdown_during_a_freeze(sender) as count:
            until(lambda: "event=events.unsaved events=" in self.host.log())
        if self.dropped() != count:
            self.assertEqual((self.dropped(), sender.stored()), ([], sender.numbers()))
