"""Builds the fuzz targets and runs them; see tools/fuzz for what a caller may ask for."""

import concurrent.futures
import os
import re
import subprocess
import sys
import tempfile

from tests.harness import junit

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SOURCES = os.path.join(TOP, "tests", "fuzz")
SUFFIX = "_fuzz.cc"

BAZEL_OUTPUT = ["--curses=no", "--show_progress_rate_limit=30", "--show_result=0",
                "--ui_event_filters=-info"]
SANITIZERS = {
    "ASAN_OPTIONS": "detect_stack_use_after_return=1:strict_string_checks=1",
    "UBSAN_OPTIONS": "print_stacktrace=1:halt_on_error=1",
}
# An input that needs more is a finding, too.
SECONDS_PER_INPUT = 10
MEGABYTES = 2048
FINDINGS = ("crash-", "leak-", "oom-", "timeout-")


def all_targets():
    return sorted(name[:-len(SUFFIX)] for name in os.listdir(SOURCES) if name.endswith(SUFFIX))


def wrong_use(text):
    print(f"tools/fuzz: {text}", file=sys.stderr)
    sys.exit(2)


def read_arguments(arguments):
    """The seconds for each target, and the names of the targets."""
    seconds, names, known = "60", [], all_targets()
    rest = iter(arguments)
    for argument in rest:
        if argument == "--seconds":
            seconds = next(rest, "")
        elif argument.startswith("--seconds="):
            seconds = argument.partition("=")[2]
        elif argument in known:
            names.append(argument)
        else:
            wrong_use(f"unknown target '{argument}'; the targets are {' '.join(known)}")
    if not seconds.isdigit() or int(seconds) == 0:
        wrong_use(f"--seconds '{seconds}' is not a number above 0; write --seconds 60")
    return int(seconds), names or known


def build(names):
    """Returns the folder of the programs, or ends with the exit code of Bazel."""
    labels = [f"//tests/fuzz:{name}_fuzz" for name in names]
    code = subprocess.run(["bazel", "build", "--config=fuzz", *BAZEL_OUTPUT, *labels],
                          cwd=TOP, stdin=subprocess.DEVNULL).returncode
    if code != 0:
        print("tools/fuzz: the targets do not build", file=sys.stderr)
        sys.exit(code)
    info = subprocess.run(["bazel", "info", "--config=fuzz", "bazel-bin"], cwd=TOP, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=True)
    return os.path.join(info.stdout.strip(), "tests", "fuzz")


def number(log, key):
    """A number that libFuzzer prints at its end. After a finding, the last progress line has it."""
    found = re.findall(rf"stat::{key}:\s+(\d+)", log)
    if not found and key == "number_of_executed_units":
        found = re.findall(r"^#(\d+)\s", log, re.MULTILINE)
    return int(found[-1]) if found else 0


def run(program, name, seconds, folder):
    """Runs one target. Returns its line, and whether it passed."""
    fresh = os.path.join(folder, "new")
    os.makedirs(fresh)
    log_path = os.path.join(folder, "log")
    with open(log_path, "w", encoding="utf-8") as log:
        code = subprocess.run(
            [program, f"-max_total_time={seconds}", f"-timeout={SECONDS_PER_INPUT}",
             f"-rss_limit_mb={MEGABYTES}", f"-artifact_prefix={folder}/", "-print_final_stats=1",
             fresh, os.path.join(SOURCES, "corpus", name)],
            stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            env={**os.environ, **SANITIZERS}).returncode
    with open(log_path, encoding="utf-8", errors="replace") as log:
        text = log.read()
    findings = [each for each in os.listdir(folder) if each.startswith(FINDINGS)]
    line = (f"{name:16} {number(text, 'number_of_executed_units'):>10} runs,"
            f" {len(os.listdir(fresh)):>5} new inputs, {len(findings)} crashes")
    if findings or code != 0:
        cause = re.search(r"^(?:.*check failed: .*|.*runtime error: .*|.*ERROR: .*)$", text,
                          re.MULTILINE)
        line += f"\n  {cause.group(0) if cause else f'exit code {code}'}\n  see {log_path}"
    return line, not findings and code == 0


def main(arguments):
    seconds, names = read_arguments(arguments)
    programs = build(names)
    folder = tempfile.mkdtemp(prefix="muster-fuzz-")
    print(f"findings, new inputs and logs: {folder}", flush=True)
    cases = []
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count() or 1) as pool:
        runs = {pool.submit(run, os.path.join(programs, f"{name}_fuzz"), name, seconds,
                            os.path.join(folder, name)): name for name in names}
        for each in concurrent.futures.as_completed(runs):
            line, passed = each.result()
            print(line, flush=True)
            cases.append((runs[each], "" if passed else line))
    return junit.report(cases)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
