"""What unittest lacks: tests side by side, the agents' logs in a report, and our last line."""

import concurrent.futures
import io
import sys
import textwrap
import unittest
from collections.abc import Iterable, Iterator
from typing import Any, TextIO

from tests.harness import networks
from tests.harness.agents import REPORTED

# tools/test repeats the first lines of each report in its summary, if they are short.
SUMMARY_LINES, SUMMARY_COLUMNS = 12, 200


def discover(folder: str, words: Iterable[str] = ()) -> list[unittest.TestCase]:
    """The tests of each *_test.py. With words, only the tests with one of them in their name."""
    def cases(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
        for each in suite:
            yield from cases(each) if isinstance(each, unittest.TestSuite) else [each]

    loader = unittest.TestLoader()
    loader.testNamePatterns = [f"*.*.*{word}*" for word in words] or None
    return list(cases(loader.discover(folder, "*_test.py")))


class Result(unittest.TextTestResult):
    """A test may have a list `diary`. Its lines are printed after the test's result."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.passed = 0
        self.logs: dict[str, str] = {}  # by the id of a test

    def startTest(self, test: unittest.TestCase) -> None:
        REPORTED.forget_closed()
        super().startTest(test)

    def stopTest(self, test: unittest.TestCase) -> None:
        super().stopTest(test)
        self.stream.write("".join(f"{line}\n" for line in getattr(test, "diary", ())))

    def addSuccess(self, test: unittest.TestCase) -> None:
        super().addSuccess(test)
        self.passed += 1

    def addFailure(self, test: unittest.TestCase, err: Any) -> None:
        super().addFailure(test, err)
        self.logs[test.id()] = REPORTED.logs()

    def addError(self, test: unittest.TestCase, err: Any) -> None:
        super().addError(test, err)
        self.logs[test.id()] = REPORTED.logs()

    def printErrorList(self, flavour: str, errors: Iterable[tuple[unittest.TestCase, str]]) -> None:
        """The end of an error comes first, because it says what went wrong."""
        for test, error in errors:
            lines = [part for line in error.splitlines() if line.strip(" ^~")
                     for part in textwrap.wrap(line, SUMMARY_COLUMNS)]
            report = [self.separator1, f"FAILED {test.id()}", *lines[-SUMMARY_LINES:], ""]
            if len(lines) > SUMMARY_LINES:
                report += ["The whole error:", error]
            self.stream.write("\n".join([*report, self.logs.get(test.id(), "")]))

    def add(self, other: "Result") -> None:
        self.testsRun += other.testsRun
        self.passed += other.passed
        self.failures += other.failures
        self.errors += other.errors
        self.skipped += other.skipped
        self.unexpectedSuccesses += other.unexpectedSuccesses
        self.logs |= other.logs


def runner_for(stream: TextIO) -> unittest.TextTestRunner:
    return unittest.TextTestRunner(stream, descriptions=False, verbosity=2, resultclass=Result)


class SideBySide(unittest.TestSuite):
    """Runs each of its tests or suites in a thread, with a network of its own. Needs root."""

    def __init__(self, tests: Iterable[unittest.TestCase | unittest.TestSuite],
                 at_once: int) -> None:
        super().__init__(tests)
        self.at_once = at_once

    def run(self, result: unittest.TestResult, debug: bool = False) -> unittest.TestResult:
        def run_one(test: unittest.TestCase | unittest.TestSuite) -> tuple[Result, str]:
            networks.enter_own_network()
            text = io.StringIO()
            own = runner_for(text)._makeResult()
            assert isinstance(own, Result)
            unittest.TestSuite([test]).run(own)
            return own, text.getvalue()

        assert isinstance(result, Result)
        with concurrent.futures.ThreadPoolExecutor(self.at_once) as pool:
            for own, text in pool.map(run_one, self):
                result.add(own)
                result.stream.write(text)
                result.stream.flush()
        return result


def run(suite: unittest.TestSuite) -> int:
    """Ends with "N passed, N failed", and returns the exit code. A skipped test has failed."""
    result = runner_for(sys.stdout).run(suite)
    assert isinstance(result, Result)
    failed = len([*result.failures, *result.errors, *result.skipped, *result.unexpectedSuccesses])
    print(f"{result.passed} passed, {failed} failed", flush=True)
    return 0 if result.passed and not failed else 1
