"""Runs tests with clang's coverage counters, and reports the result; see tools/coverage."""

import collections
import itertools
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

PROFILES = Path("/var/tmp/muster-coverage")  # tools/bazel/flags.bzl compiles this path in
PROGRAMS = ["src/cli:muster", "src/embed:libmuster.so.0"]
DEFAULT_TESTS = ["--test_tag_filters=-exclusive,-sweeps", "//tests/unit/...",
                 "//tests/scenario/...", "//tests/fuzz/...", "//tests/system/..."]
BAZEL_OPTIONS = ["--config=coverage", "--curses=no", "--show_progress_rate_limit=30",
                 "--show_result=0"]
TESTS_FAILED = 3  # Bazel's exit code
PARTS_SHOWN = 20

Counts = dict[str, dict[int, int]]  # how often each line of each file was executed


def run_tests(tests: list[str]) -> None:
    subprocess.run(["bazel", "build", *BAZEL_OPTIONS, *(f"//{each}" for each in PROGRAMS)],
                   check=True)
    shutil.rmtree(PROFILES, ignore_errors=True)
    PROFILES.mkdir()
    # Some tests start the program as another user, who must be able to write to its counters.
    subprocess.run(["bazel-bin/src/cli/muster", "version"], check=True, umask=0,
                   stdout=subprocess.DEVNULL)
    done = subprocess.run(["bazel", "test", *BAZEL_OPTIONS, "--build_tests_only",
                           "--nocache_test_results", "--test_output=summary",
                           f"--sandbox_writable_path={PROFILES}", *tests])
    if done.returncode != TESTS_FAILED:
        done.check_returncode()


def original_lines(path: str) -> Iterator[tuple[str, int]]:
    """The source file and line number of each line in a file that the compiler has read.

    tools/bazel/muster.bzl compiles copies with #line directives, which llvm-cov ignores.
    """
    source, number = path, 0
    for text in Path(path).read_text(encoding="utf-8").split("\n"):
        number += 1
        yield source, number
        if directive := re.fullmatch(r'#line 1 "(.*)"', text):
            source, number = directive[1], 0


def read_counts() -> Counts:
    merged = PROFILES / "merged.profdata"
    subprocess.run(["llvm-profdata-22", "merge", "-o", merged, *PROFILES.glob("*.profraw")],
                   check=True)
    program, library = (f"bazel-bin/{each.replace(':', '/')}" for each in PROGRAMS)
    exported = subprocess.check_output(
        ["llvm-cov-22", "export", "--format=lcov", "--skip-functions", f"--instr-profile={merged}",
         program, f"--object={library}"], text=True)
    counts: Counts = collections.defaultdict(dict)
    for path, record in re.findall(r"^SF:(.*?)\n(.*?)^end_of_record", exported, re.M | re.S):
        lines = list(original_lines(os.path.relpath(path)))
        for line, count in re.findall(r"^DA:(\d+),(\d+)", record, re.M):
            source, number = lines[int(line) - 1]
            if source.startswith("src/"):
                counts[source][number] = int(count)
    return counts


def print_directories(counts: Counts) -> None:
    directories: dict[str, list[int]] = collections.defaultdict(list)
    for source, lines in counts.items():
        for name in (os.path.dirname(source), "total"):
            directories[name] += lines.values()
    print(f"{'directory':26}{'lines':>8}{'unreached':>11}{'coverage':>10}")
    for name, each in sorted(directories.items()):
        print(f"{name:26}{len(each):8}{each.count(0):11}{1 - each.count(0) / len(each):10.1%}")


def unreached_parts(counts: Counts) -> Iterator[tuple[int, str]]:
    """The size and place of each run of lines that were never executed."""
    for source, lines in counts.items():
        for is_reached, run in itertools.groupby(sorted(lines), lambda each: lines[each] > 0):
            numbers = list(run)
            if not is_reached:
                yield len(numbers), f"{source}:{numbers[0]}-{numbers[-1]}"


def write_lcov(counts: Counts, path: Path) -> None:
    with path.open("w", encoding="utf-8") as file:
        for source, lines in sorted(counts.items()):
            rows = [f"DA:{number},{count}" for number, count in sorted(lines.items())]
            print(f"SF:{source}", *rows, "end_of_record", sep="\n", file=file)


def report() -> None:
    counts = read_counts()
    print_directories(counts)
    print("\nThe largest unreached parts, in lines:")
    for size, place in sorted(unreached_parts(counts), reverse=True)[:PARTS_SHOWN]:
        print(f"{size:6}  {place}")
    write_lcov(counts, PROFILES / "lcov.info")
    print(f"\nThe count of each line is in {PROFILES / 'lcov.info'}")


if __name__ == "__main__":
    try:
        run_tests(sys.argv[1:] or DEFAULT_TESTS)
        report()
    except subprocess.CalledProcessError as error:
        sys.exit(f"tools/coverage: {error.cmd[0]} failed with exit code {error.returncode}")
    except FileExistsError:
        sys.exit(f"tools/coverage: cannot replace {PROFILES}\n  try: sudo rm -r {PROFILES}")
