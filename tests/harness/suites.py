"""What unittest lacks: tests side by side, the agents' logs in a report, and JUnit XML."""

import concurrent.futures
import io
import os
import sys
import unittest
from collections.abc import Iterable, Iterator
from typing import Any, TextIO

from tests.harness import junit
from tests.harness import networks
from tests.harness.agents import REPORTED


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
        self.passed: list[str] = []
        self.logs: dict[str, str] = {}  # by the id of a test

    def startTest(self, test: unittest.TestCase) -> None:
        REPORTED.forget_closed()
        super().startTest(test)

    def stopTest(self, test: unittest.TestCase) -> None:
        super().stopTest(test)
        self.stream.write("".join(f"{line}\n" for line in getattr(test, "diary", ())))

    def addSuccess(self, test: unittest.TestCase) -> None:
        super().addSuccess(test)
        self.passed.append(test.id())

    def addFailure(self, test: unittest.TestCase, err: Any) -> None:
        super().addFailure(test, err)
        self.logs[test.id()] = REPORTED.logs()

    def addError(self, test: unittest.TestCase, err: Any) -> None:
        super().addError(test, err)
        self.logs[test.id()] = REPORTED.logs()

    def printErrorList(self, flavour: str, errors: Iterable[tuple[unittest.TestCase, str]]) -> None:
        for test, error in errors:
            self.stream.write("\n".join([self.separator1, f"FAILED {test.id()}", error,
                                         self.logs.get(test.id(), "")]))

    def cases(self) -> list[tuple[str, str]]:
        """The argument of junit.report(). A skipped test has failed."""
        return [*((name, "") for name in self.passed),
                *((test.id(), error) for test, error in self.failures + self.errors),
                *((test.id(), f"skipped: {reason}") for test, reason in self.skipped),
                *((test.id(), "unexpected success") for test in self.unexpectedSuccesses)]

    def add(self, other: "Result") -> None:
        self.testsRun += other.testsRun
        self.passed += other.passed
        self.failures += other.failures
        self.errors += other.errors
        self.skipped += other.skipped
        self.unexpectedSuccesses += other.unexpectedSuccesses
        self.logs |= other.logs


def runner_for(stream: TextIO, failfast: bool = False) -> unittest.TextTestRunner:
    return unittest.TextTestRunner(stream, descriptions=False, verbosity=2, resultclass=Result,
                                   failfast=failfast)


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


def _keep_matching(suite: unittest.TestSuite, word: str) -> bool:
    """Removes the tests without this word in their name, and returns whether any is left."""
    suite._tests = [each for each in suite if (
        _keep_matching(each, word) if isinstance(each, unittest.TestSuite) else word in each.id())]
    return bool(suite._tests)


def run(suite: unittest.TestSuite, failfast: bool = False) -> int:
    """Runs the tests that Bazel's --test_filter selects, and returns the exit code."""
    _keep_matching(suite, os.environ.pop("TESTBRIDGE_TEST_ONLY", ""))
    result = runner_for(sys.stdout, failfast).run(suite)
    assert isinstance(result, Result)
    return junit.report(result.cases())


class _CommandLine(unittest.TestProgram):
    """Parses the arguments of unittest, and loads the tests without running them."""
    test: unittest.TestSuite

    def runTests(self) -> None:
        pass


def main(default: Iterable[str] | None = None, failfast: bool | None = None) -> int:
    """Like unittest.main(), but with our report. Returns the exit code."""
    parsed = _CommandLine(defaultTest=default, failfast=failfast)
    return run(parsed.test, bool(parsed.failfast))
