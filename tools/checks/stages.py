"""The stages of tools/test; see there for what a caller may ask for."""

import concurrent.futures
import itertools
import os
import re
import subprocess
import sys
import tempfile
import time

from checks.results import Count
from checks.results import count_events

# Few lines, no moving display, and only failures.
BAZEL_OUTPUT = ["--curses=no", "--show_progress_rate_limit=30", "--noshow_loading_progress",
                "--test_summary=none", "--keep_going"]

# tests/hardening starts real agents too, in most of its tests.
END_TO_END = ["//tests/e2e/...", "//tests/hardening/..."]

# Each test runs in one of two builds. Sanitizers watch code that reads bytes from outside or talks
# to the system. The core and the simulator are slow under sanitizers, so their own tests use the
# normal build. The scenarios and the swarm reach their code under sanitizers too.
SANITIZED = [f"//tests/{folder}/..." for folder in (
    "unit/agent", "unit/api", "unit/base", "unit/cli", "unit/dns", "unit/runtime", "unit/store",
    "unit/wire", "fuzz", "scenario", "store")]
CHECKED = [*SANITIZED, "//tests/sim:swarm_test"]
ALL_OTHERS = ["//...", *(f"-{pattern}" for pattern in END_TO_END + SANITIZED)]

# End-to-end tests mostly wait, each in its own network namespace. So more run at once than there
# are cores.
AT_ONCE = ["--jobs=4", "--local_test_jobs=4", "--local_cpu_resources=4"]

# Sanitizers make tests about three times slower. In seconds, for small to enormous tests.
CHECKED_TIMEOUTS = "--test_timeout=180,600,1800,3600"


# Scripts with real agents. They mostly wait, each in a network or on addresses of its own. So those
# that are wanted one after the other run side by side.
SCRIPTS = {
    "life": ("small clusters, and what happens to their hosts", "tests/life/run"),
    "examples": ("examples with real agents (Node, nginx)", "tools/examples/test"),
    "package": ("Debian package on clean hosts", "tools/debian/test"),
    "bazel": ("Muster as a dependency of another workspace", "tools/bazel/test"),
    "page": ("the page, in Chromium", "tests/page/run"),
    "metrics": ("alerts and metrics (promtool)", "tools/examples/monitoring/test"),
    "api": ("the reference of the API fits the sources", "tools/api/test"),
    "dns": ("real programs find services by name", "tests/dns/run"),
    "manual": ("the commands of the manual, on clean hosts", "tests/manual/run"),
    "compat": ("released programs beside this one", "tests/compat/run"),
}


class Suite:
    """Runs stages one after the other and adds up what they found."""

    def __init__(self, top, patterns):
        self.top = top
        self.patterns = patterns
        self.total = Count()
        self.lines = []

    def stage(self, title, function):
        print(f"== {title}", flush=True)
        start = time.monotonic()
        self.add(title, function(), time.monotonic() - start)

    def add(self, title, count, seconds):
        line = f"{title}: {count.passed} passed, {count.failed} failed in {seconds:.0f} s"
        print(f"== {line}", flush=True)
        self.lines.append(line)
        self.total.add(count)

    def bazel(self, command, *arguments):
        """One invocation of Bazel, counted."""
        with tempfile.NamedTemporaryFile("r", suffix=".json") as events:
            code = subprocess.run(
                ["bazel", command, *BAZEL_OUTPUT, f"--build_event_json_file={events.name}",
                 *arguments],
                cwd=self.top, stdin=subprocess.DEVNULL).returncode
            count = count_events(events.read().splitlines(), code)
        if command == "test" and code == 4:
            count.failures = ["no test in " + arguments[-1]]
        return count

    def targets(self, default):
        return ["--", *(self.patterns or default)]

    def scripts(self, names):
        """These of SCRIPTS, side by side, with the program that is built first."""
        run = subprocess.run([os.path.join(self.top, "tools/build"), "//:muster",
                              "//tools/debian:linked"], stdout=subprocess.PIPE, text=True)
        if run.returncode != 0:
            self.add("build for the scripts", Count(0, ["//:muster (does not build)"]), 0)
            return
        folder = run.stdout.strip()
        environment = {**os.environ, "BAZEL_BIN": folder,
                       "MUSTER_PROGRAM": os.path.join(folder, "src/cli/muster")}

        def timed(path):
            start = time.monotonic()
            return self.script(path, env=environment), time.monotonic() - start

        print("== side by side: " + ", ".join(SCRIPTS[name][0] for name in names), flush=True)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for name, result in [(name, pool.submit(timed, SCRIPTS[name][1])) for name in names]:
                self.add(SCRIPTS[name][0], *result.result())

    def script(self, *command, env=None):
        """A script of ours that closes on '... N passed, M failed'."""
        run = subprocess.run([os.path.join(self.top, command[0]), *command[1:]], env=env,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        print(run.stdout, end="", flush=True)
        found = re.search(r"(\d+) passed, (\d+) failed\n\Z", run.stdout)
        count = Count(int(found.group(1)) if found else 0)
        failed = int(found.group(2)) if found else 1
        if run.returncode != 0 or failed:
            count.failures = [f"{' '.join(command)} {n + 1}" for n in range(max(failed, 1))]
        return count

    def tidy(self):
        self.stage("house rules, their own test", lambda: self.script("tools/tidy", "--selftest"))
        self.stage("house rules", lambda: self.script("tools/tidy"))

    def unit(self):
        self.stage("build and tests (gcc)", lambda: self.bazel(
            "test", *self.targets(ALL_OTHERS)))

    def e2e(self):
        self.stage("end-to-end tests (gcc)", lambda: self.bazel(
            "test", *AT_ONCE, *self.targets(END_TO_END)))

    def checked(self):
        self.stage("tests (clang, sanitizers)", lambda: self.bazel(
            "test", "--config=clang", CHECKED_TIMEOUTS, *self.targets(CHECKED)))

    def files(self):
        self.stage("each file by itself (clang, layers)", lambda: self.bazel(
            "build", "--config=files", *self.targets(["//src/..."])))

    def release(self):
        self.stage("each kind of package", lambda: self.script("tools/releasing/test"))


# `life` runs alone: its agents forgive only a second of silence.
STAGES = ("tidy", "unit", "life", "e2e", *(name for name in SCRIPTS if name != "life"), "checked")
ON_DEMAND = ("files", "release")


def main(arguments):
    top = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
    patterns = [each for each in arguments if each.lstrip("-").startswith("//")]
    stages = [each for each in arguments if each not in patterns]
    if stages == ["all"]:
        stages = [*STAGES, "files"]  # `release` takes many whole builds
    unknown = [each for each in stages if each not in STAGES + ON_DEMAND]
    if unknown:
        print(f"tools/test: unknown stage '{unknown[0]}'; the stages are"
              f" {' '.join(STAGES + ON_DEMAND)},"
              " a target pattern begins with //", file=sys.stderr)
        return 2
    suite = Suite(top, patterns)
    for is_script, names in itertools.groupby(stages or STAGES, SCRIPTS.__contains__):
        if is_script:
            suite.scripts(list(names))
        else:
            for name in names:
                getattr(suite, name)()
    if suite.total.failures:
        print("\nfailed:")
        print("\n".join(f"  {each}" for each in suite.total.failures))
    print("\n" + "\n".join(suite.lines))
    print(f"{suite.total.passed} passed, {suite.total.failed} failed", flush=True)
    return 1 if suite.total.failures else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
