"""Finds or builds the program under test."""

import os
import subprocess
import sys
from pathlib import Path

TOP = str(Path(__file__).resolve().parents[2])

# MUSTER_PROGRAM under a name that an agent does not take for a setting.
TESTED = "TESTED_PROGRAM"


def build(source: str, target: str = "src/cli:muster", *options: str) -> str:
    """Builds a program in this folder, and returns its path."""
    subprocess.run(["bazel", "build", "--noshow_progress", "--ui_event_filters=-info",
                    *options, f"//{target}"], cwd=source, check=True)
    run = subprocess.run(["bazel", "info", "bazel-bin"], cwd=source, check=True, text=True,
                         stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    return os.path.join(run.stdout.strip(), target.replace(":", "/"))


def tested() -> str:
    """The program that MUSTER_PROGRAM names. Without that variable, it is built."""
    return os.path.abspath(os.environ.get(TESTED) or os.environ.get("MUSTER_PROGRAM") or build(TOP))


def library() -> str:
    """The library that MUSTER_LIBRARY names, or the one in BAZEL_BIN. Otherwise, it is built."""
    if given := os.environ.get("MUSTER_LIBRARY"):
        path = given
    elif built := os.environ.get("BAZEL_BIN"):
        path = f"{built}/src/embed/libmuster.so.0"
    else:
        path = build(TOP, "src/embed:libmuster.so.0")
    if not os.path.isfile(path):
        sys.exit(f"the library {path} is missing\n  try: bazel build //src/embed:libmuster.so.0")
    return os.path.abspath(path)
