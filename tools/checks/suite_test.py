"""What tools/test runs, leaves out and counts, with made-up stages."""

import contextlib
import io
import os
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from checks import changes
from checks import policy
from checks import stages
from checks import suite
from checks.explain import explain
from checks.needs import Need
from checks.progress import Progress
from checks.stages import Scripts
from checks.stages import Stage

TOP = Path(suite.TOP)
SCRIPTS = {
    "tools/setup": 'echo "setup $*" >> "$0.calls"',
    "good": "echo 2 passed, 0 failed",
    "bad": "echo 1 passed, 1 failed; exit 1",
    "mute": "exit 0",
    "dying": "echo 1 passed, 0 failed; exit 9",
}


class Stages(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.top / "tools").mkdir()
        for name, text in SCRIPTS.items():
            (self.top / name).write_text(f"#!/bin/sh\n{text}\n")
            (self.top / name).chmod(0o755)
        made_up = {name: Stage(name, Scripts([name], uses_program=False)) for name in SCRIPTS}
        made_up["hosts"] = Stage("hosts", made_up["good"].work, (Need("root", lambda: False),))
        made_up["extra"] = Stage("extra", made_up["good"].work, (Need("x", lambda: False, True),))
        self.enterContext(mock.patch.object(suite, "TOP", str(self.top)))
        self.enterContext(mock.patch.object(suite, "STAGES", made_up))
        self.enterContext(mock.patch.object(stages, "DEFAULT", ["good", "hosts"]))
        self.enterContext(mock.patch.object(stages, "ALL", ["good", "hosts", "bad"]))

    def expect(self, arguments, code, last_line):
        with contextlib.redirect_stdout(io.StringIO()) as output:
            self.assertEqual(suite.main(arguments), code)
        self.assertEqual(output.getvalue().splitlines()[-1], last_line)
        return output.getvalue()

    def test_by_default_it_names_what_it_left_out(self):
        self.assertIn("left out:\n  hosts (needs root)\n", self.expect([], 0, "2 passed, 0 failed"))

    def test_a_stage_that_was_asked_for_must_run(self):
        self.expect(["good", "hosts"], 1, "2 passed, 1 failed")
        self.expect(["all"], 1, "3 passed, 2 failed")

    def test_what_no_package_brings_is_only_named(self):
        self.assertIn("extra (needs x)", self.expect(["good", "extra"], 0, "2 passed, 0 failed"))
        self.expect(["extra"], 1, "0 passed, 1 failed")

    def test_nothing_run_is_no_success(self):
        with mock.patch.object(stages, "DEFAULT", ["hosts"]):
            self.expect([], 1, "0 passed, 1 failed")

    def test_a_script_needs_a_count_and_a_good_exit_code(self):
        self.expect(["mute"], 1, "0 passed, 1 failed")
        self.expect(["dying"], 1, "1 passed, 1 failed")

    def test_only_other_stages_install_everything(self):
        self.expect(["good"], 0, "2 passed, 0 failed")
        self.expect(["bad"], 1, "1 passed, 1 failed")
        self.assertEqual((self.top / "tools/setup.calls").read_text(), "setup test\nsetup \n")

    def test_the_default_stages_run_before_the_others_get_their_packages(self):
        (self.top / "good").write_text('#!/bin/sh\necho good >> "${0%/*}/tools/setup.calls"\n'
                                       "echo 2 passed, 0 failed\n")
        self.assertIn("repeat: tools/test bad\n", self.expect(["all"], 1, "3 passed, 2 failed"))
        self.assertEqual((self.top / "tools/setup.calls").read_text(), "setup test\ngood\nsetup \n")

    def test_the_summary_repeats_each_retry(self):
        retry = "A.b: the machine stalled for 2.3 s (attempt 2 of 3)"
        (self.top / "good").write_text(f"#!/bin/sh\necho 'RETRY {retry}\n2 passed, 0 failed'\n")
        self.assertIn(f"repeated after a stall:\n  {retry}\n",
                      self.expect(["good"], 0, "2 passed, 0 failed"))

    def test_a_script_that_hangs_fails(self):
        (self.top / "good").write_text("#!/bin/sh\nexec sleep 600\n")
        self.enterContext(mock.patch.object(suite, "SCRIPT_SECONDS", 0.1))
        self.assertIn("good did not finish within 0.1 s",
                      self.expect(["good"], 1, "0 passed, 1 failed"))

    def test_a_stage_with_unchanged_inputs_is_skipped_unless_it_is_named(self):
        suite.STAGES["slow"] = Stage("slow", stages.Bazel(["//a"]))
        self.enterContext(mock.patch.object(stages, "ALL", ["good", "slow"]))
        self.enterContext(mock.patch.object(suite.Suite, "_bazel", return_value=suite.Count(5)))
        unchanged = self.enterContext(mock.patch.object(changes, "are_unchanged"))
        unchanged.return_value = True
        self.expect(["all"], 0, "7 passed, 0 failed")
        self.enterContext(mock.patch.object(policy, "LAST_PASSED", {"slow": "abc"}))
        self.assertIn("slow: skipped, because it passed on abc",
                      self.expect(["all"], 0, "2 passed, 0 failed"))
        self.expect(["slow"], 0, "5 passed, 0 failed")
        unchanged.return_value = False
        self.expect(["all"], 0, "7 passed, 0 failed")


class Explanation(unittest.TestCase):
    LOG = ("[==========] Running 3 tests\n[ RUN      ] A.Good\nnoise\n[       OK ] A.Good (0 ms)\n"
           "[ RUN      ] A.Bad/1\na.cc:7: Failure\nwhy\n[  FAILED  ] A.Bad/1, where x (0 ms)\n"
           "[ RUN      ] A.Last\nlast words\n")

    def test_a_failed_case_has_only_its_own_lines(self):
        self.assertEqual(explain("//a:b A.Bad/1", self.LOG, ["--jobs=8", "--config=clang"]),
                         ("a.cc:7: Failure\nwhy",
                          "bazel test --config=clang //a:b --test_filter=A.Bad/1"))

    def test_a_crash_or_a_hang_names_the_case_that_was_running(self):
        self.assertEqual(explain("//a:b (timeout)", self.LOG, []),
                         ("it ended during A.Last\nlast words",
                          "bazel test //a:b --test_filter=A.Last"))

    def test_a_leak_is_reported_after_the_last_case(self):
        log = f"{self.LOG}[       OK ] A.Last (1 ms)\n[  PASSED  ] 3 tests.\nleaked\n"
        self.assertEqual(explain("//a:b (failed)", log, []), ("leaked", "bazel test //a:b"))

    def test_a_program_without_cases_shows_its_log(self):
        self.assertEqual(explain("//a:b .a/b", "wrong\n", ["--run_under=a b"]),
                         ("wrong", "bazel test '--run_under=a b' //a:b"))


class Summary(unittest.TestCase):
    def shown(self, output, failed=1):
        count = suite.count_script("run", f"{output}3 passed, {failed} failed\n", 1)
        return [text.split("\n      ") for text in count.failures]

    def test_a_short_text_is_whole_and_ends_at_the_next_case(self):
        self.assertEqual(self.shown("FAILED a\nwhy\nFAILED b\nok c\nFAILED: d\n\na log\n", 3),
                         [["run a", "why"], ["run b"], ["run d"]])

    def test_a_long_text_keeps_its_beginning_and_its_end(self):
        lines = [f"line {n}" for n in range(100)]
        self.assertEqual(self.shown("\n".join(["FAILED a", *lines, ""])),
                         [["run a", *lines[:5], "... 83 more lines ...", *lines[-12:]]])

    def test_a_long_line_keeps_both_ends_and_hides_no_other(self):
        self.assertEqual(self.shown(f"FAILED a\n{'x' * 900}{'y' * 900}\nwhy\n"),
                         [["run a", f"{'x' * 150} ... {'y' * 150}", "why"]])

    def test_the_causes_that_unittest_prints_are_shown(self):
        def breaks():
            try:
                raise KeyError("first")
            except KeyError as error:
                raise OSError("last") from error

        output = io.StringIO()
        cases = map(unittest.FunctionTestCase, (breaks, lambda: self.fail("wrong")))
        unittest.TextTestRunner(output).run(unittest.TestSuite(cases))
        self.assertEqual([lines[-1] for lines in self.shown(output.getvalue(), 2)],
                         ["OSError: last", "AssertionError: wrong"])


class Table(unittest.TestCase):
    def test_all_runs_what_the_unit_stage_leaves_to_others(self):
        targets = {target for name in stages.ALL
                   for target in getattr(stages.STAGES[name].work, "targets", [])}
        self.assertIn("//...", targets)
        self.assertLessEqual({target[1:] for target in targets if target[0] == "-"}, targets)

    def test_no_default_stage_runs_beside_one_with_more_packages(self):
        for names in stages.SIDE_BY_SIDE:
            self.assertEqual(len({name in stages.DEFAULT for name in names}), 1, names)
        self.assertEqual(stages.ALL[:len(stages.DEFAULT)], stages.DEFAULT)

    def test_the_help_names_each_stage(self):
        said = subprocess.check_output([TOP / "tools/test", "--help"], text=True)
        for name in stages.STAGES:
            self.assertIn(f"\n    {name} ", said)


class Silence(unittest.TestCase):
    def test_a_line_says_what_is_running(self):
        reading, writing = os.pipe()
        with open(reading) as lines, open(writing, "w") as end, contextlib.redirect_stdout(end):
            with Progress(interval_s=0.01).running("unit"):
                self.assertRegex(lines.readline(), r"^-- \d+:\d\d running: unit\n")


class Changes(unittest.TestCase):
    def setUp(self):
        self.top = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(mock.patch.dict(os.environ, MUSTER_ALL_FILES=""))
        self.enterContext(mock.patch.object(policy, "LAST_CHECKED", "release"))
        self.sh("git init -q; mkdir -p src/a/inner src/b src/c; git config user.name test\n"
                "git config user.email test@localhost\n"
                "touch rules src/a/BUILD.bazel src/b/BUILD.bazel src/c/BUILD.bazel src/b/b.cc\n"
                "git add .; git commit -qm first; git tag release")

    def sh(self, script):
        subprocess.run(["sh", "-ec", script], cwd=self.top, check=True)

    def test_committed_and_new_files_count(self):
        self.sh("echo 1 > src/b/b.cc; git commit -qam second; touch src/a/inner/a.h src/c/c.md")
        changed = changes.since_check(self.top, ["rules"])
        self.assertEqual(changed, {"src/b/b.cc", "src/a/inner/a.h", "src/c/c.md"})
        self.assertEqual(changes.packages(self.top, changed), ["src/a", "src/b"])

    def test_targets_are_unchanged_only_if_all_their_inputs_are(self):
        inputs = self.enterContext(mock.patch.object(changes, "inputs_of"))
        inputs.return_value = {"src/b/b.cc", "src/b/new.cc"}
        for change, expected in (("true", True), ("echo 1 > rules; touch src/a/a.cc", True),
                                 ("echo 1 > src/b/b.cc", False), ("touch src/b/new.cc", False),
                                 ("git mv rules laws", False), ("touch .bazelrc", False)):
            self.sh(f"git reset -q --hard; git clean -qf; {change}")
            self.assertEqual(changes.are_unchanged(self.top, ["//src/b"], "release"), expected,
                             change)
        self.sh("git clean -qf")
        self.assertFalse(changes.are_unchanged(self.top, ["//src/b"], "unknown"))
        inputs.return_value = None
        self.assertFalse(changes.are_unchanged(self.top, ["//src/b"], "release"))

    def test_bazel_lists_the_inputs_of_a_stage(self):
        inputs = changes.inputs_of(str(TOP), stages.SWEEPS)
        self.assertLessEqual({"src/core/node.cc", "src/core/BUILD.bazel", "proto/gossip.proto",
                              "tests/referee/sweeps_test.cc"}, inputs)
        self.assertNotIn("src/cli/main.cc", inputs)

    def test_new_rules_are_checked_on_all_files(self):
        self.sh("echo 1 > rules")
        self.assertIsNone(changes.since_check(self.top, ["rules"]))

    def test_without_that_commit_all_files_are_checked(self):
        self.sh("git tag -d release >/dev/null")
        self.assertIsNone(changes.since_check(self.top))
