"""A host's disk loses power while the host receives events, and its reader misses none.

The sender keeps all events, so not even a gap is accepted. TEST_CUTS sets the total number of cuts,
and TEST_SEED repeats their random choices.
"""

import concurrent.futures
import contextlib
import json
import math
import os
import random
import subprocess
import threading
import time

from tests.harness.rack import RackTest
from tests.harness.rack import TIMEOUT
from tests.harness.rack import meet
from tests.harness.rack import sh
from tests.harness.rack import until
from tests.harness.volatile_disk import VolatileDisk

CUT_TESTS = 5
CUTS_PER_TEST = math.ceil(int(os.environ.get("TEST_CUTS", 5)) / CUT_TESTS)
SEED = int(os.environ.get("TEST_SEED", random.randrange(10**9)))


class PowerLossTest(RackTest):
    def setUp(self) -> None:
        super().setUp()
        self.sender, self.host = (self.rack.add("--event-history=1000000") for _ in range(2))
        self.disk = VolatileDisk(f"{self.host.data}.disk")
        self.addCleanup(self.disk.unmount)
        self.addCleanup(self.host.close)
        self.host.data = f"{self.disk.directory}/data"
        self.host.socket = f"{self.host.data}/agent.sock"
        self.draw = random.Random(f"{SEED} {self.id()}")
        self.sent = 0

    def send(self) -> None:
        self.sent += 1
        self.sender.ask("POST", "/v1/user-events", {"name": "e", "payload": str(self.sent)})

    def change_tag(self) -> None:
        """The fsyncs of the identity delay the journal, so that events go to the pending file."""
        with contextlib.suppress(OSError):
            self.host.request("PUT", "/v1/self/tags", json.dumps({"tags": {"n": str(self.sent)}}))

    def write_back(self, name: str) -> bool:
        """The kernel may do this at any time. The worst one is while the journal cannot sync."""
        with contextlib.suppress(FileNotFoundError), open(f"{self.host.data}/{name}") as file:
            if os.path.exists(f"{self.host.data}/identity.new"):
                os.fsync(file)
                return True
        return False

    def cut(self, first_on_disk: str) -> None:
        ended = threading.Event()

        def repeat(action, seconds: float) -> None:
            while not ended.wait(seconds):
                action()

        # With a reader, the agent writes a batch every 100 ms.
        reader = self.host.spawn(*self.host.command("events --type user --name none"))
        self.disk.slow_down()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            sending = pool.submit(repeat, self.send, 0.03)
            pool.submit(repeat, self.change_tag, self.draw.uniform(0.6, 1.2))
            try:
                if first_on_disk:
                    until(lambda: self.write_back(first_on_disk))
                else:
                    time.sleep(self.draw.uniform(0.5, 3))
                self.host.agent.kill()
                self.disk.cut_power()
            finally:
                ended.set()
            sending.result()
        reader.kill()
        self.host.kill()
        self.disk.unmount()

    def boot_and_read(self, flush_seconds: float) -> None:
        self.disk.mount(flush_seconds, self.draw.randrange(10**9))
        self.host.start()
        meet(self.rack.hosts)
        self.send()
        command = self.host.command(f"events --from-start --type user,gap -o jsonl {TIMEOUT}")
        with subprocess.Popen(command, stdout=subprocess.PIPE) as reader:
            try:
                for number in range(1, self.sent + 1):
                    event = json.loads(reader.stdout.readline() or "{}")
                    self.assertEqual(event.get("payload"), str(number), f"TEST_SEED={SEED} {event}")
            finally:
                reader.kill()

    def cut_repeatedly(self, flush_seconds: float, first_on_disk: str = "") -> None:
        self.sender.start()
        self.boot_and_read(flush_seconds)
        sh(f"sync -f {self.host.data}")  # a host without a journal would be a new member
        for _ in range(CUTS_PER_TEST):
            self.cut(first_on_disk)
            self.boot_and_read(flush_seconds)
        self.assertNotIn("damaged and was renamed", self.host.log())
        print(f"TEST_SEED={SEED}: {CUTS_PER_TEST} cuts, {self.sent} events")

    def test_disk_loses_power_at_any_time_with_flushes_of_60_ms(self) -> None:
        self.cut_repeatedly(0.06)

    def test_disk_loses_power_at_any_time_with_flushes_of_100_ms(self) -> None:
        self.cut_repeatedly(0.1)

    def test_disk_loses_power_after_the_pending_file_with_flushes_of_100_ms(self) -> None:
        self.cut_repeatedly(0.1, "events.db-pending")

    def test_disk_loses_power_after_the_pending_file_with_flushes_of_200_ms(self) -> None:
        self.cut_repeatedly(0.2, "events.db-pending")

    def test_disk_loses_power_after_the_write_ahead_log_is_written(self) -> None:
        self.cut_repeatedly(0.1, "events.db-wal")
