"""This program offers, answers and opens all that each recorded version did."""

import os
import unittest
from pathlib import Path

import facts
import library
import names
import steps
from tests.harness import programs
from tests.harness import timing

HERE = Path(__file__).resolve().parent
# The recorded steps cannot change, and some give a command only 2 s.
STALL_LIMIT = 1
STORED = "stored.txt"


class Record(unittest.TestCase):
    record: Path
    program: str

    def expect_all_of(self, name: str, found: facts.Facts) -> None:
        recorded = facts.read(self.record / name)
        self.assertTrue(any(recorded.values()), f"{name} is empty")
        if lost := facts.lost(recorded, found):
            commit = (self.record / "commit").read_text()[:7]
            self.fail("\n".join([f"{commit} had these facts, and this version lacks them:", *lost]))

    def test_recorded_names_still_exist(self) -> None:
        self.expect_all_of("names.txt", names.of_all(self.program, HERE.parents[1]))

    @timing.test(limit=STALL_LIMIT)
    def test_recorded_responses_are_still_returned(self) -> None:
        with steps.player_for(self.record, self.program) as player:
            self.expect_all_of("answers.txt", player.play("answers.steps"))

    @timing.test(limit=STALL_LIMIT)
    def test_recorded_data_directories_are_still_readable(self) -> None:
        found, recorded = steps.stored(self.record, self.program), facts.read(self.record / STORED)
        # A read of events or values that has not timed out cannot have been late.
        reads = {step: each for step, each in recorded.items()
                 if ("retained" in step or "--cursor" in step) and "exit code 4" not in found[step]}
        with timing.never_retried():
            self.assertEqual(facts.lost(reads, found), [])
        self.expect_all_of(STORED, found)


class RecordWithLibrary(Record):
    def test_the_recorded_library_interface_still_exists(self) -> None:
        built = os.environ[library.TESTED]
        self.expect_all_of("library.txt", library.of_library(built, HERE.parents[1]))


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    suite, program = unittest.TestSuite(), programs.tested()
    for record in sorted(HERE.glob("[0-9]*")):
        base = RecordWithLibrary if (record / "library.txt").exists() else Record
        case = type(f"version_{record.name}", (base,), {"record": record, "program": program})
        suite.addTests(loader.loadTestsFromTestCase(case))
    assert suite.countTestCases(), f"{HERE} has no record"
    return suite
