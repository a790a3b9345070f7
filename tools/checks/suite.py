"""Runs stages of tools/test, and adds up what they found; see there for the arguments."""

import concurrent.futures
import itertools
import os
import re
import subprocess
import sys
import tempfile
import time

from checks import changes
from checks import needs
from checks import policy
from checks import stages
from checks.explain import explain
from checks.progress import Progress
from checks.results import RETRY
from checks.results import Count
from checks.results import count_events
from checks.stages import STAGES
from checks.stages import Bazel
from checks.stages import Scripts

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

# Few lines, no moving display, and no logs: explain.py shows what has failed.
BAZEL_OUTPUT = ["--curses=no", "--show_progress_rate_limit=30", "--noshow_loading_progress",
                "--test_summary=none", "--test_output=summary", "--keep_going"]
NO_TESTS_FOUND = 4  # an exit code of Bazel
# This limit only catches a hang, like --test_timeout in .bazelrc.
SCRIPT_SECONDS = 3600
# The text of a failure ends at an empty line, unless that line joins two tracebacks.
FAILURE = re.compile(
    r"""^(?:FAILED:?\ (?!\((?:failures|errors)=)|(?<====\n)ERROR:\ |FAIL:\ )
        (.*(?:\n(?!ok\ |FAIL|\d+\ passed).+
             |\n\n(?:During\ handling\ of|The\ above\ exception).*\n)*)
    """, re.MULTILINE | re.VERBOSE)
# How much of that text the summary shows. A traceback has its cause at the end.
FIRST_LINES, LAST_LINES, COLUMNS = 6, 12, 300


class Suite:
    """`patterns` replace the targets of each stage that is run by Bazel.

    The stages in `skippable` need not run if their inputs are those with which they have passed.
    """

    def __init__(self, patterns: list[str], skippable: set[str]) -> None:
        self.total = Count()
        self.left_out: dict[str, bool] = {}  # true if it lacks only what is optional
        self._patterns = patterns
        self._skippable = skippable
        self._lines: list[str] = []
        self._progress = Progress()
        self._program: dict[str, str] | None = None

    def set_up(self, names: list[str]) -> bool:
        """Installs what is missing. Without root, only the packages of the build must be there."""
        group = ["test"] if set(names) <= set(stages.DEFAULT) else []
        with self._progress.running("tools/setup"):
            if subprocess.run([f"{TOP}/tools/setup", *group]).returncode == 0:
                return True
        return not needs.ROOT.is_met() and subprocess.run(
            [f"{TOP}/tools/setup", "build", "--check"], stderr=subprocess.DEVNULL).returncode == 0

    def run(self, names: list[str]) -> None:
        possible = [name for name in names if self._can_run(name, STAGES[name].needs)
                    and not self._skip(name)]
        for _, group in itertools.groupby(possible, _company):
            together = list(group)
            print("== " + ", ".join(STAGES[name].title for name in together), flush=True)
            if any(isinstance(work := STAGES[name].work, Scripts) and work.uses_program
                   for name in together) and not self._build_program():
                self._add("build", Count(0, ["//:muster (does not build)"]), 0)
                continue
            with concurrent.futures.ThreadPoolExecutor(len(together)) as pool:
                list(pool.map(self._run_stage, together))

    def report(self) -> None:
        for title, lines in (("failed:", self.total.failures),
                             ("repeated after a stall:", self.total.retries),
                             ("left out:", list(self.left_out)),
                             (f"after {self._progress.clock()}:", self._lines)):
            if lines:
                print("\n  ".join([f"\n{title}", *lines]))
        print(f"{self.total.passed} passed, {self.total.failed} failed", flush=True)

    def _can_run(self, what: str, needed: tuple[needs.Need, ...]) -> bool:
        missing = needs.unmet(needed)
        line = f"{what} (needs {', '.join(need.name for need in missing)})"
        if missing and line not in self.left_out:
            self.left_out[line] = all(need.is_optional for need in missing)
            print(f"== left out: {line}", flush=True)
        return not missing

    def _skip(self, name: str) -> bool:
        work, commit = STAGES[name].work, policy.LAST_PASSED.get(name)
        if not (name in self._skippable and commit and isinstance(work, Bazel)
                and changes.are_unchanged(TOP, work.targets, commit)):
            return False
        self._note(f"{name}: skipped, because it passed on {commit} and no input has changed")
        return True

    def _run_stage(self, name: str) -> None:
        work, start = STAGES[name].work, time.monotonic()
        with self._progress.running(name):
            count = self._bazel(work) if isinstance(work, Bazel) else self._scripts(work)
        if isinstance(work, Scripts):
            count.failures = [f"{each}\n      repeat: tools/test {name}" for each in count.failures]
        self._add(name, count, time.monotonic() - start)

    def _add(self, name: str, count: Count, seconds: float) -> None:
        self._note(f"{name}: {count.passed} passed, {count.failed} failed in {seconds:.0f} s")
        self.total.add(count)

    def _note(self, line: str) -> None:
        print(f"== {line}", flush=True)
        self._lines.append(line)

    def _targets(self, work: Bazel) -> list[str]:
        if self._patterns:
            return self._patterns
        if work.only_changed and (changed := changes.since_check(TOP)) is not None:
            return [f"//{package}:all" for package in changes.packages(TOP, changed)]
        return [*work.targets, *(f"-{pattern}" for pattern, needed in work.optional.items()
                                 if not self._can_run(pattern, needed))]

    def _bazel(self, work: Bazel) -> Count:
        targets = self._targets(work)
        if not targets:
            return Count()
        options = [*work.options]
        if work.as_root and not needs.ROOT.is_met():
            options.append("--run_under=unshare --map-root-user")
        if work.command == "test" and os.environ.get("UNCACHED_TESTS"):  # by tools/under-load
            options.append("--nocache_test_results")
        with tempfile.NamedTemporaryFile("r", suffix=".json") as events:
            code = subprocess.run(
                ["bazel", work.command, *BAZEL_OUTPUT, *options,
                 f"--build_event_json_file={events.name}", "--", *targets],
                cwd=TOP, stdin=subprocess.DEVNULL).returncode
            count = count_events(events.read().splitlines(), code)
        if code == NO_TESTS_FOUND:
            count.failures = ["no test in " + " ".join(targets)]
        for index, name in enumerate(count.failures):
            if name in count.logs:
                text, repeat = explain(name, count.logs[name], options)
                print(f"FAILED {name}\n{text}\nrepeat: {repeat}\n", flush=True)
                count.failures[index] = "\n      ".join(
                    [name, *_both_ends(text), f"repeat: {repeat}"])
        return count

    def _build_program(self) -> bool:
        if self._program is None:
            with self._progress.running("the build"):
                done = subprocess.run([f"{TOP}/tools/build", "//:muster", "//tools/debian:linked",
                                       "//src/embed:libmuster.so.0"],
                                      stdout=subprocess.PIPE, text=True)
            folder = done.stdout.strip()
            self._program = {} if done.returncode != 0 else {
                "BAZEL_BIN": folder, "MUSTER_PROGRAM": f"{folder}/src/cli/muster"}
        return bool(self._program)

    def _scripts(self, work: Scripts) -> Count:
        total = Count()
        for command in work.commands:
            output, code = _run_script(command, self._program or {})
            print(output, end="", flush=True)
            total.add(count_script(command, output, code))
        return total


def _run_script(command: str, variables: dict[str, str]) -> tuple[str, int]:
    """Returns the output and the exit code. A script that hangs is killed, and has failed."""
    program, *arguments = command.split()
    # A pipe would stay open for as long as any child of the script runs.
    with tempfile.TemporaryFile("w+", errors="replace") as output:
        try:
            code = subprocess.run([f"{TOP}/{program}", *arguments], stdin=subprocess.DEVNULL,
                                  env={**os.environ, **variables}, stdout=output,
                                  stderr=subprocess.STDOUT, timeout=SCRIPT_SECONDS).returncode
            ending = ""
        except subprocess.TimeoutExpired:
            code, ending = 1, f"\nFAILED did not finish within {SCRIPT_SECONDS} s\n"
        output.seek(0)
        return output.read() + ending, code


def _both_ends(text: str) -> list[str]:
    half = COLUMNS // 2
    lines = [line if len(line) <= COLUMNS else f"{line[:half]} ... {line[-half:]}"
             for line in text.split("\n") if line]
    if (hidden := len(lines) - FIRST_LINES - LAST_LINES) > 1:
        lines[FIRST_LINES:-LAST_LINES] = [f"... {hidden} more lines ..."]
    return lines


def count_script(command: str, output: str, exit_code: int) -> Count:
    """A script that does not close on 'N passed, N failed' has failed.

    A failure is named by its line 'FAILED ...' and the next ones: a log may keep only its end.
    """
    found = re.search(r"(\d+) passed, (\d+) failed\n\Z", output)
    passed, failed = map(int, found.groups()) if found else (0, 1)
    names = ["\n      ".join(_both_ends(text)) for text in FAILURE.findall(output)]
    return Count(passed, [f"{command} {names[n] if n < len(names) else n + 1}"
                          for n in range(max(failed, int(exit_code != 0)))],
                 retries=RETRY.findall(output))


def _company(name: str) -> tuple[str, ...]:
    return next((names for names in stages.SIDE_BY_SIDE if name in names), (name,))


def main(arguments: list[str]) -> int:
    patterns = [each for each in arguments if each.lstrip("-").startswith("//")]
    words = [each for each in arguments if each not in patterns]
    if unknown := [each for each in words if each not in ("all", *STAGES)]:
        print(f"tools/test: unknown stage '{unknown[0]}'; the stages are all {' '.join(STAGES)},"
              " a target pattern begins with //", file=sys.stderr)
        return 2
    names = [name for word in words for name in (stages.ALL if word == "all" else [word])]
    names = names or (["unit"] if patterns else stages.DEFAULT)

    suite = Suite(patterns, set() if patterns else set(names) - set(words))
    # The default stages come first, so they see only their own packages.
    for _, part in itertools.groupby(names, stages.DEFAULT.__contains__):
        if not suite.set_up(together := list(part)):
            suite.total.failures.append("tools/setup")
            break
        suite.run(together)
    # What the caller has asked for must run, and a run without any test is no success.
    suite.total.failures += [f"left out: {line}" for line, is_optional in suite.left_out.items()
                             if not suite.total.passed or (words and not is_optional)]
    suite.report()
    return 1 if suite.total.failures else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
