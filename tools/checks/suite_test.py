"""What tools/test runs, leaves out and counts, with made-up stages."""

import contextlib
import io
import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from checks import results, stages, suite
from checks.explain import both_ends, explain
from checks.stages import Script, Stage
from tests.harness import suites

PASS = "echo '<r><testcase/><testcase/></r>' > $XML_OUTPUT_FILE"
SCRIPTS = {
    "tools/setup": 'echo "setup $*" >> "$0.calls"',
    "quick": f'echo quick >> "${{0%/*}}/tools/setup.calls"; {PASS}',
    "bad": "echo '<r><testcase/><testcase><failure/></testcase></r>' > $XML_OUTPUT_FILE; exit 1",
    "mute": "exit 0",
    "dying": f"{PASS}; exit 9",
    "slow": "exec sleep 600",
    "stalled": "echo 'RETRY A.b: the machine stalled for 2.3 s (attempt 2 of 3)'; "
               f"echo 'RETRY wave seed=1: [dns] late (attempt 2 of 4)'; {PASS}",
}


class Stages(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.top / "tools").mkdir()
        for name, text in SCRIPTS.items():
            (self.top / name).write_text(f"#!/bin/sh\n{text}\n")
            (self.top / name).chmod(0o755)
        made_up = {name: Stage(name, Script(name, False)) for name in SCRIPTS}
        made_up["quick"] = Stage("quick", Script("quick", False), "test")
        made_up["extra"] = Stage("extra", Script("quick", False, only_with="no-such-program"))
        self.enterContext(mock.patch.multiple(suite, TOP=self.top, STAGES=made_up,
                                              GROUPS={"all": "quick bad"}))

    def expect(self, arguments, code, last_line):
        with contextlib.redirect_stdout(io.StringIO()) as output:
            self.assertEqual(suite.main(arguments), code)
        self.assertEqual(output.getvalue().splitlines()[-1], last_line)
        return output.getvalue()

    def test_by_default_it_names_the_command_for_the_rest(self):
        self.assertIn("use: tools/test all\n", self.expect([], 0, "2 passed, 0 failed"))

    def test_what_no_package_brings_is_only_named(self):
        self.assertIn("extra: left out, because no-such-program is missing",
                      self.expect(["quick", "extra"], 0, "2 passed, 0 failed"))

    def test_a_stage_that_was_asked_for_must_run(self):
        suite.STAGES["hosts"] = Stage("hosts (needs root)", Script("quick", False))
        self.enterContext(mock.patch.object(os, "geteuid", return_value=1000))
        self.assertIn("left out: hosts", self.expect(["quick", "hosts"], 1, "2 passed, 1 failed"))

    def test_a_pattern_does_not_replace_a_script_suite(self):
        suite.STAGES.update(stages.STAGES)
        call = self.enterContext(mock.patch.object(subprocess, "call", return_value=0))
        self.expect(["unit", "api", "//a"], 0, "0 passed, 0 failed")
        self.assertEqual([each.args[0][-1] for each in call.call_args_list[1:]], ["//a", "//..."])

    def test_nothing_run_is_no_success(self):
        self.expect(["extra"], 1, "0 passed, 1 failed")

    def test_a_script_needs_cases_and_a_good_exit_code(self):
        self.expect(["mute"], 1, "0 passed, 1 failed")
        self.expect(["dying"], 1, "2 passed, 1 failed")

    def test_the_default_stage_runs_before_the_others_get_their_packages(self):
        self.assertIn("repeat: tools/test bad\n", self.expect(["all"], 1, "3 passed, 1 failed"))
        self.assertEqual((self.top / "tools/setup.calls").read_text(),
                         "setup test\nquick\nsetup \n")

    def test_the_summary_counts_and_lists_each_retry(self):
        self.assertIn("retries (2):\n  A.b: the machine stalled for 2.3 s (attempt 2 of 3)\n"
                      "  wave seed=1: [dns] late (attempt 2 of 4)\n",
                      self.expect(["stalled"], 0, "2 passed, 0 failed"))

    def test_a_script_that_hangs_is_shown_as_running_and_fails(self):
        self.enterContext(mock.patch.multiple(suite, SCRIPT_SECONDS=2, PROGRESS_SECONDS=0.01))
        output = self.expect(["slow"], 1, "0 passed, 1 failed")
        self.assertRegex(output, r"-- \d+:\d\d running: slow\n")
        self.assertIn("slow (timeout)", output)


class Explanation(unittest.TestCase):
    LOG = ("[==========] Running 3 tests\n[ RUN      ] A.Good\nnoise\n[       OK ] A.Good (0 ms)\n"
           "[ RUN      ] A.Bad/1\na.cc:7: Failure\nwhy\n[  FAILED  ] A.Bad/1, where x (0 ms)\n"
           "[ RUN      ] A.Last\nlast words\n")

    def test_a_failed_case_has_only_its_own_lines(self):
        self.assertEqual(explain("A.Bad/1", self.LOG), ("A.Bad/1", "a.cc:7: Failure\nwhy"))

    def test_a_crash_or_a_hang_names_the_case_that_was_running(self):
        log = Path(self.enterContext(tempfile.TemporaryDirectory()), "test.log")
        log.write_text(self.LOG)
        event = {"id": {"testResult": {"label": "//a:b"}}, "testResult": {
            "status": "TIMEOUT", "testActionOutput": [{"name": log.name, "uri": log.as_uri()}]}}
        failure, = results.count_events([json.dumps(event)], 3, ["test", "--config=clang"]).failures
        self.assertEqual(failure.split("\n      "), [
            "//a:b (timeout)", "it ended during A.Last", "last words",
            "repeat: bazel test --config=clang //a:b --test_filter=A.Last"])

    def test_a_leak_is_reported_after_the_last_case(self):
        log = f"{self.LOG}[       OK ] A.Last (1 ms)\n[  PASSED  ] 3 tests.\nleaked\n"
        self.assertEqual(explain("", log), ("", "leaked"))

    def test_a_program_without_cases_shows_its_log(self):
        self.assertEqual(explain("", "wrong\n"), ("", "wrong\n"))


class Summary(unittest.TestCase):
    def test_a_short_text_is_whole(self):
        self.assertEqual(both_ends("a\n\nwhy\n"), ["a", "why"])

    def test_a_long_text_keeps_its_beginning_and_its_end(self):
        lines = [f"line {n}" for n in range(100)]
        self.assertEqual(both_ends("\n".join(lines)),
                         [*lines[:6], "... 82 more lines ...", *lines[-12:]])

    def test_a_long_line_keeps_both_ends_and_hides_no_other(self):
        self.assertEqual(both_ends(f"{'x' * 900}{'y' * 900}\nwhy\n"),
                         [f"{'x' * 150} ... {'y' * 150}", "why"])

    def test_the_causes_that_unittest_prints_are_shown(self):
        def breaks():
            raise OSError("last\0") from KeyError("first")

        cases = map(unittest.FunctionTestCase, (
            breaks, lambda: self.fail("wrong"), lambda: self.skipTest("lazy"), lambda: None))
        with (tempfile.NamedTemporaryFile("r") as xml, contextlib.redirect_stdout(io.StringIO()),
              mock.patch.dict(os.environ, XML_OUTPUT_FILE=xml.name)):
            self.assertEqual(suites.run(unittest.TestSuite(cases)), 1)
            count = results.count_cases("//a", "FAILED", xml.read())
        self.assertEqual(count.passed, 1)
        self.assertEqual([text.split("\n      ")[-2] for text in count.failures],
                         ["AssertionError: wrong", "OSError: last?", "skipped: lazy"])


class Table(unittest.TestCase):
    def test_each_stage_belongs_to_a_tier(self):
        tiers = f"{stages.GROUPS['all']} {stages.GROUPS['release']}".split()
        self.assertLessEqual({"quick", "rest", "bench", "burst", "scale"}, set(tiers))  # all tests
        self.assertEqual([name for name, stage in stages.STAGES.items()
                          if name not in tiers and not getattr(stage.work, "tags", "")], [])

    def test_ci_starts_with_the_linters_and_adds_packages_as_a_new_user_does(self):
        first = stages.GROUPS["all"].split()[:3]
        self.assertEqual([stages.STAGES[name].packages for name in first],
                         ["lint", "build", "test"])

    def test_the_help_names_each_stage(self):
        said = subprocess.check_output([suite.TOP / "tools/test", "--help"], text=True)
        for name in [*stages.STAGES, *stages.GROUPS]:
            self.assertIn(f"\n    {name} ", said)
