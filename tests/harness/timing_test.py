"""A timing test is repeated only after a stall, and the meter detects each kind of stall."""

import contextlib
import io
import os
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Iterable, Iterator
from pathlib import Path
from unittest import mock

from tests.harness import agents, programs, suites, timing


@contextlib.contextmanager
def stalls_of(*seconds: float) -> Iterator[io.StringIO]:
    """The meter reports these stalls, one for each failed attempt. Yields the printed text."""
    with mock.patch.object(timing.StallMeter, "longest", side_effect=seconds), \
            contextlib.redirect_stdout(io.StringIO()) as printed:
        yield printed


def failing(times: int) -> mock.Mock:
    return mock.Mock(side_effect=[*[AssertionError("too late")] * times, "result"])


class RetryTest(unittest.TestCase):
    def test_a_pass_is_not_repeated(self) -> None:
        with stalls_of(9) as printed:
            self.assertEqual(timing.run("t", failing(0), limit=1), "result")
        self.assertEqual(printed.getvalue(), "")

    def test_a_failure_is_not_retried_unless_the_machine_stalled_in_that_attempt(self) -> None:
        for stalls in ([1], [5, 0.9]):
            with stalls_of(*stalls), self.assertRaisesRegex(AssertionError, "^too late$"):
                timing.run("t", failing(len(stalls)), limit=1)

    def test_each_retry_is_printed(self) -> None:
        with stalls_of(2.3, 1.5) as printed:
            self.assertEqual(timing.run("t", failing(2), limit=1), "result")
        self.assertEqual(printed.getvalue().count("failed with AssertionError('too late')"), 2)
        self.assertEqual([line for line in printed.getvalue().splitlines() if "RETRY" in line],
                         ["RETRY t: the machine stalled for 2.3 s (attempt 2 of 3)",
                          "RETRY t: the machine stalled for 1.5 s (attempt 3 of 3)"])

    def test_a_third_stall_blames_the_machine(self) -> None:
        with stalls_of(1.5, 2.3, 2), self.assertRaises(agents.Failure) as caught:
            timing.run("t", failing(3), limit=1)
        self.assertEqual(str(caught.exception), "the machine stalled during all 3 attempts (longest"
                         " stall: 2.3 s), so this failure is caused by the machine")
        self.assertEqual(str(caught.exception.__cause__), "too late")

    def test_a_lost_event_is_final_even_during_a_stall(self) -> None:
        def attempt() -> None:
            with timing.never_retried():
                self.assertEqual([1, 3], [1, 2, 3])

        with stalls_of(9) as printed, self.assertRaises(agents.SafetyFailure):
            timing.run("t", attempt, limit=1)
        self.assertEqual(printed.getvalue(), "")

    def test_a_crash_in_the_first_attempt_fails_the_case(self) -> None:
        scripts = ["kill -ABRT $$", "true"]

        class Case(unittest.TestCase):
            def setUp(self) -> None:
                folder = self.enterContext(tempfile.TemporaryDirectory())
                self.host = agents.AgentHost("unused", "n1", f"{folder}/n1")
                self.addCleanup(self.host.close)

            @timing.test(limit=1)
            def runTest(self) -> None:
                process = self.host.spawn("sh", "-c", f"ulimit -c 0; {scripts.pop(0)}")
                self.assertEqual(process.wait(), 0)

        with stalls_of(2) as printed:
            self.assertEqual(suites.run(unittest.TestSuite([Case()])), 1)
        self.assertIn("has crashed with SIGABRT", printed.getvalue())

    def test_each_attempt_of_a_case_starts_from_scratch(self) -> None:
        calls: list[str] = []

        class Case(unittest.TestCase):
            def setUp(self) -> None:
                calls.append("setUp")
                self.addCleanup(calls.append, "cleanup")

            def tearDown(self) -> None:
                calls.append("tearDown")

            @timing.test(limit=1)
            def runTest(self) -> None:
                calls.append("test")
                with self.subTest("a part"):
                    self.assertEqual(calls.count("test"), 2)

        for suite in (unittest.TestSuite([Case()]), suites.SideBySide([Case()], 2)):
            calls.clear()
            with stalls_of(2) as printed, mock.patch.object(suites.networks, "enter_own_network"):
                self.assertEqual(suites.run(suite), 0, printed.getvalue())
            self.assertEqual(calls, ["setUp", "test", "tearDown", "cleanup"] * 2)
            self.assertRegex(printed.getvalue(), r"(?m)^RETRY \S+runTest: ")


class CrashReportTest(unittest.TestCase):
    def test_each_kind_of_report_in_a_log_is_a_crash(self) -> None:
        for line in ("==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x60",
                     "==7==ERROR: LeakSanitizer: detected memory leaks",
                     "WARNING: ThreadSanitizer: data race (pid=7)",
                     "src/base/time.h:40:7: runtime error: signed integer overflow",
                     "level=error event=agent.crashed version=1.1.0 signal=SIGABRT",
                     '{"level":"error","event":"agent.crashed","signal":"SIGABRT"}'):
            with self.subTest(line), self.assertRaises(agents.SafetyFailure):
                agents.check_for_crash("n1", 0, f"started\n{line}\n")

    def test_sigkill_and_an_error_message_do_not_count_as_a_crash(self) -> None:
        self.assertIsNone(agents.check_for_crash("n1", -signal.SIGKILL, "error: no agent"))


class MeterTest(unittest.TestCase):
    def test_a_probe_that_still_hangs_is_a_stall(self) -> None:
        released = threading.Event()
        meter = timing.StallMeter(list, [released.wait])
        meter.start()
        self.addCleanup(released.set)
        self.addCleanup(meter.stop)
        agents.wait_for(lambda: meter.longest() < 0.1)

    def test_run_queue_delays_add_up_until_the_process_runs_again(self) -> None:
        def longest(totals: Iterable[float]) -> float:
            meter = timing.StallMeter(lambda: [1], period=1)
            for total in totals:
                with mock.patch.object(Path, "read_text", return_value=f"0 {total * 1e9:.0f} 0"):
                    meter._read_run_queues()
            return meter.longest()

        self.assertEqual(longest([50, 50.25, 50.5, 50.75]), 0.25)
        self.assertEqual(longest([50, 51, 52, 52, 53]), 2)

    def test_descendants_include_grandchildren(self) -> None:
        with subprocess.Popen(["sh", "-c", "sh -c 'echo $$; read line'; true"],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as shell:
            assert shell.stdout
            self.assertIn(int(shell.stdout.readline()), timing.descendants(os.getpid()))

    def test_a_script_that_failed_after_a_sigstop_is_retried(self) -> None:
        script = """if True:
            import os, signal
            from tests.harness import timing
            attempts = []
            def attempt():
                attempts.append(1)
                if len(attempts) == 1:
                    os.kill(os.getpid(), signal.SIGSTOP)
                    raise TimeoutError
            timing.run("script", attempt, limit=0.1, disk="/tmp")"""
        with subprocess.Popen([sys.executable, "-Bc", script],
                              cwd=programs.TOP, stdout=subprocess.PIPE, text=True) as process:
            os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
            threading.Timer(timing.PERIOD + 0.2, process.send_signal, [signal.SIGCONT]).start()
            self.assertIn("RETRY script: ", process.communicate()[0])
        self.assertEqual(process.returncode, 0)
