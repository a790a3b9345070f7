"""Repeats a test that is about timing, but only if it failed while the machine stalled.

    @timing.test(limit=0.5)                        # a method of a unittest.TestCase
    def test_it_responds_within_a_second(self): ...

    timing.run("name", function, limit=0.5)        # a function of a script

`limit` is the longest stall, in seconds, that the test tolerates. If the test also depends on the
speed of a disk, `disk` names a directory on that disk.

A crash is never retried. Neither is an assertion that no stall can excuse:

    with timing.never_retried():
        self.assertEqual(received, sent)
"""

import contextlib
import functools
import glob
import itertools
import os
import sys
import tempfile
import threading
import time
import unittest
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any, TypeVar

from tests.harness.agents import REPORTED, Failure, SafetyFailure

ATTEMPTS = 3
PERIOD = 0.2  # seconds between two measurements

Value = TypeVar("Value")


def descendants(pid: int, thread: int | None = None) -> list[int]:
    """The processes that this process, or one thread of it, has started directly or indirectly."""
    children: list[int] = []
    for path in glob.glob(f"/proc/{pid}/task/{thread or '*'}/children"):
        with contextlib.suppress(OSError):
            children += map(int, Path(path).read_text().split())
    return [each for child in children for each in (child, *descendants(child))]


def sync_probe(directory: str) -> None:
    with contextlib.suppress(OSError), tempfile.TemporaryFile(dir=directory, buffering=0) as file:
        file.write(b"probe")
        os.fsync(file.fileno())


class StallMeter:
    """Measures the longest stall: how late a thread wakes up and finishes one of the `probes`,
    or how long one of the processes `pids()` waits for a CPU."""

    def __init__(self, pids: Callable[[], Iterable[int]],
                 probes: Iterable[Callable[[], object]] = (), period: float = PERIOD) -> None:
        self._pids, self._probes, self._period = pids, [self._read_run_queues, *probes], period
        self._longest = 0.0
        self._due: list[float] = []  # for each probe
        self._queued: dict[int, tuple[float, float]] = {}  # by pid: in total, and in this stall
        self._stopped = threading.Event()

    def start(self) -> None:
        self._due = [time.monotonic() for _ in self._probes]
        for index in range(len(self._probes)):
            threading.Thread(target=self._repeat, args=[index], daemon=True).start()

    def stop(self) -> None:
        self._stopped.set()

    def reset(self) -> None:
        self._longest, self._queued = 0, {}

    def longest(self) -> float:
        """Includes a stall that has not ended yet."""
        return max([*(time.monotonic() - due for due in self._due), self._longest])

    def _repeat(self, index: int) -> None:
        while not self._stopped.wait(max(0, self._due[index] - time.monotonic())):
            self._probes[index]()
            self._record(time.monotonic() - self._due[index])
            self._due[index] = time.monotonic() + self._period

    def _record(self, seconds: float) -> None:
        self._longest = max(self._longest, seconds)

    def _read_run_queues(self) -> None:
        """A stall lasts for as long as a process spends most of each period waiting for a CPU."""
        for pid in self._pids():
            with contextlib.suppress(OSError, IndexError):
                total = int(Path(f"/proc/{pid}/schedstat").read_text().split()[1]) / 1e9
                before, stall = self._queued.get(pid, (total, 0))
                stall += total - before
                self._record(stall)
                self._queued[pid] = (total, stall if total - before > self._period / 2 else 0)


def announce_retry(name: str, stall: float, attempt: int) -> None:
    """tools/test repeats this line in its summary. unittest may have left a line unfinished."""
    sys.stdout.write(f"\nRETRY {name}: the machine stalled for {stall:.1f} s "
                     f"(attempt {attempt} of {ATTEMPTS})\n")
    sys.stdout.flush()


def blame_machine(longest: float) -> str:
    return (f"the machine stalled during all {ATTEMPTS} attempts (longest stall: {longest:.1f} s), "
            "so this failure is caused by the machine")


@contextlib.contextmanager
def never_retried() -> Iterator[None]:
    """For assertions about lost, duplicated or reordered data. Wait for the data before them."""
    try:
        yield
    except AssertionError as error:
        raise SafetyFailure(str(error)) from error


def run(name: str, attempt: Callable[[], Value], limit: float, disk: str = "") -> Value:
    """Returns the result of `attempt`, which must start from scratch and clean up after itself."""
    thread = threading.get_native_id()
    starter = None if thread == os.getpid() else thread  # other threads may run other tests
    stalls: list[float] = []
    while True:
        meter = StallMeter(lambda: [thread, *descendants(os.getpid(), starter)],
                           [functools.partial(sync_probe, disk)] if disk else [])
        meter.start()
        try:
            return attempt()
        except (unittest.SkipTest, SafetyFailure):
            raise
        except Exception as error:
            stalls.append(meter.longest())
            if stalls[-1] <= limit:
                raise
            if len(stalls) == ATTEMPTS:
                raise Failure(blame_machine(max(stalls))) from error
            announce_retry(name, stalls[-1], len(stalls) + 1)
            print(f"  the previous attempt failed with {error!r:.500}", flush=True)
        finally:
            meter.stop()


def test(limit: float, disk: str = "") -> Callable[[Callable[..., None]], Callable[..., None]]:
    """Each attempt gets a fresh setUp(). The first setUp() is not measured, so it must not do
    anything that depends on timing. The first subTest() that fails ends the attempt."""
    def decorate(method: Callable[..., None]) -> Callable[..., None]:
        @functools.wraps(method)
        def repeated(case: Any) -> None:
            earlier = itertools.count()

            def attempt() -> None:
                if next(earlier):
                    case.tearDown()
                    case.doCleanups()
                    REPORTED.forget_closed()
                    case.setUp()
                method(case)

            case.subTest = lambda *_, **__: contextlib.nullcontext()
            run(case.id(), attempt, limit, disk)
        return repeated
    return decorate
