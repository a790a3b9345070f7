"""Installs what is missing, builds, and runs tests. Ends with "N passed, N failed".

  tools/test                          the stage quick
  tools/test all                      everything that CI runs
  tools/test release                  long runs, further builds, and every kind of package
  tools/test STAGE... [//PATTERN...]  some stages; patterns replace the targets of C++ stages
"""

import concurrent.futures
import itertools
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from checks import results
from checks.results import Count
from checks.stages import GROUPS, STAGES, Bazel, Script

TOP = Path(__file__).resolve().parents[2]

PROGRESS_SECONDS = 20
# Few lines and no logs, because the failed cases are printed afterwards.
BAZEL_OUTPUT = ["--curses=no", f"--show_progress_rate_limit={PROGRESS_SECONDS}",
                f"--progress_report_interval={PROGRESS_SECONDS}", "--noshow_loading_progress",
                "--show_result=0", "--test_summary=none", "--test_output=summary", "--keep_going"]
NO_TESTS_FOUND = 4  # an exit code of Bazel
SCRIPTS_AT_ONCE = 3
SCRIPT_SECONDS = 14400  # this only catches a hang, like --test_timeout in .bazelrc


class Suite:
    """Runs stages, and adds up their results. `patterns` replace the targets of Bazel."""

    def __init__(self, patterns: list[str]) -> None:
        self.total = Count()
        self._patterns = patterns
        self._lines: list[str] = []
        self._start = time.monotonic()

    def run(self, names: list[str]) -> None:
        """Adjacent scripts that need the same packages run side by side."""
        for (packages, _), group in itertools.groupby(
                names, lambda name: (STAGES[name].packages, type(STAGES[name].work))):
            if not _set_up(packages):
                self.total.failures.append("tools/setup")
                return
            scripts = {}
            for name in group:
                print(f"== {name}: {STAGES[name].summary}", flush=True)
                if STAGES[name].needs_root and os.geteuid() != 0:
                    self.total.failures.append(f"left out: {name} (needs root)")
                elif isinstance(work := STAGES[name].work, Bazel):
                    self._run_bazel(name, work)
                elif work.only_with and not shutil.which(work.only_with):
                    self._note(f"{name}: left out, because {work.only_with} is missing")
                else:
                    scripts[name] = work
            self._run_scripts(scripts)
        if not self.total.passed and not self.total.failures and any(
                isinstance(STAGES[name].work, Script) for name in names):
            self.total.failures.append("no test has run")

    def report(self, advice: str) -> None:
        for title, lines in (("failed:", self.total.failures),
                             (f"retries ({len(self.total.retries)}):", self.total.retries),
                             (f"after {self._clock()}:", self._lines)):
            if lines:
                print("\n  ".join([f"\n{title}", *lines]))
        print(f"{advice}{self.total.passed} passed, {self.total.failed} failed", flush=True)

    def _clock(self) -> str:
        return "{}:{:02}".format(*divmod(int(time.monotonic() - self._start), 60))

    def _note(self, line: str) -> None:
        print(f"== {line}", flush=True)
        self._lines.append(line)

    def _add(self, name: str, count: Count, start: float) -> None:
        print("".join(count.logs), end="")
        self._note(f"{name}: {count.passed} passed, {count.failed} failed"
                   f" in {time.monotonic() - start:.0f} s")
        self.total.add(count)

    def _run_bazel(self, name: str, work: Bazel) -> None:
        start, command = time.monotonic(), work.command.split()
        patterns = self._patterns if work.takes_patterns else []
        targets = patterns or work.targets.split()
        tags = [work.tags] if work.tags and not patterns else []
        command += [f"--test_env={variable}={value}" for variable, value in os.environ.items()
                    if variable.startswith("TEST_")]  # such as TEST_SEED
        if name in ("field", "rest") and not os.path.exists("/dev/loop-control"):
            self._note(f"{name}: the tests that need loop devices are left out")
            tags.append("-requires-loop-devices")
        if os.environ.get("UNCACHED_TESTS"):  # by tools/under-load
            command.append("--nocache_test_results")
        with tempfile.NamedTemporaryFile("r", suffix=".json") as events:
            code = subprocess.call(
                ["bazel", *command, *BAZEL_OUTPUT, f"--test_tag_filters={','.join(tags)}",
                 f"--build_event_json_file={events.name}", "--", *targets],
                cwd=TOP, stdin=subprocess.DEVNULL)
            count = results.count_events(events.read().splitlines(), code, command)
        if code == NO_TESTS_FOUND:
            count.failures = ["no test in " + " ".join(targets)]
        self._add(name, count, start)

    def _run_scripts(self, scripts: dict[str, Script]) -> None:
        environment = dict(os.environ)
        if any(each.uses_program for each in scripts.values()):
            built = subprocess.run([TOP / "tools/build", "//:muster", "//tools/debian:linked",
                                    "//src/embed:libmuster.so.0"], stdout=subprocess.PIPE)
            if built.returncode != 0:
                self.total.failures.append("//:muster (does not build)")
                return
            environment["BAZEL_BIN"] = built.stdout.decode().strip()
        pool = concurrent.futures.ThreadPoolExecutor(SCRIPTS_AT_ONCE)
        runs = {pool.submit(_run_script, name, script.command, environment): name
                for name, script in scripts.items()}
        try:
            while runs:
                done, _ = concurrent.futures.wait(runs, PROGRESS_SECONDS, "FIRST_COMPLETED")
                for run in done:
                    self._add(runs.pop(run), *run.result())
                if not done:
                    print(f"-- {self._clock()} running: {', '.join(runs.values())}", flush=True)
        finally:
            pool.shutdown(cancel_futures=True)


def _set_up(packages: str) -> bool:
    """A user without root runs what the installed packages allow, if they suffice to build."""
    setup = TOP / "tools/setup"
    return subprocess.call([setup, *packages.split()]) == 0 or os.geteuid() != 0 and (
        subprocess.call([setup, "build", "--check"], stderr=subprocess.DEVNULL) == 0)


def _run_script(stage: str, command: str, environment: dict[str, str]) -> tuple[Count, float]:
    """Returns the result and the start time. Like a Bazel test, the script writes JUnit XML."""
    start = time.monotonic()
    program, *arguments = command.split()
    # A pipe would stay open for as long as any child of the script runs.
    with (tempfile.TemporaryFile("w+", errors="replace") as log,
          tempfile.NamedTemporaryFile("r", encoding="utf-8") as xml):
        try:
            code = subprocess.call([TOP / program, *arguments], stdin=subprocess.DEVNULL,
                                   env={**environment, "XML_OUTPUT_FILE": xml.name}, stdout=log,
                                   stderr=subprocess.STDOUT, timeout=SCRIPT_SECONDS)
            status = "FAILED" if code else "PASSED"
        except subprocess.TimeoutExpired:
            status = "TIMEOUT"
        log.seek(0)
        return results.count_cases(program, status, xml.read(), log.read(),
                                   lambda _: f"tools/test {stage}"), start


def main(arguments: list[str]) -> int:
    if {"-h", "--help"} & set(arguments):
        print(__doc__, *(f"    {name:12} {stage.summary}" for name, stage in STAGES.items()), "",
              *(f"    {name:12} {stages}" for name, stages in GROUPS.items()), sep="\n")
        return 0
    patterns = [each for each in arguments if each.lstrip("-").startswith("//")]
    names = [name for word in arguments if word not in patterns
             for name in GROUPS.get(word, word).split()]
    if unknown := [name for name in names if name not in STAGES]:
        print(f"tools/test: unknown stage '{unknown[0]}'; the stages are", *GROUPS, *STAGES,
              "and a target pattern begins with //", file=sys.stderr)
        return 2
    suite = Suite(patterns)
    suite.run(list(dict.fromkeys(names)) or ["quick"])
    suite.report("" if arguments else "To run the other tests too, use: tools/test all\n")
    return 1 if suite.total.failures else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
