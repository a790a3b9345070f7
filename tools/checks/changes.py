"""Which files differ from a commit on which a slow check has passed."""

import os
import subprocess
from collections.abc import Iterable

from checks import policy

# Inputs of each stage that Bazel runs, which a query of its targets does not list.
COMMON_INPUTS = (".bazel", "WORKSPACE", "MODULE.bazel", "tools/bazel/", "tools/third_party/",
                 "tools/setup", "tools/test", "tools/checks/stages.py", "tools/checks/suite.py",
                 "tools/checks/results.py")


def since(top: str, commit: str) -> set[str] | None:
    """The paths that were changed, added or removed, also without a commit.

    None means that all files must be checked: the clone lacks that commit, or MUSTER_ALL_FILES is
    set.
    """
    if os.environ.get("MUSTER_ALL_FILES"):
        return None
    paths: set[str] = set()
    for command in (["diff", "--name-only", "--no-renames", "-z", commit, "--"],
                    ["ls-files", "--others", "--exclude-standard", "-z"]):
        done = subprocess.run(["git", "-c", f"safe.directory={top}", *command], cwd=top, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        if done.returncode != 0:
            return None
        paths.update(filter(None, done.stdout.split("\0")))
    return paths


def since_check(top: str, settings: Iterable[str] = ()) -> set[str] | None:
    """Since policy.LAST_CHECKED. Also None if one of the check's own `settings` has changed."""
    paths = since(top, policy.LAST_CHECKED)
    return None if paths is None or paths.intersection(settings) else paths


def inputs_of(top: str, targets: list[str]) -> set[str] | None:
    """The sources, data and build files of these targets. None if Bazel cannot list them."""
    query = (f"let all = deps(set({' '.join(targets)})) in "
             "kind('source file', $all) + buildfiles($all)")
    done = subprocess.run(["bazel", "query", "--noimplicit_deps", query], cwd=top, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    if done.returncode != 0:
        return None
    return {label.replace(":", "/").lstrip("/") for label in done.stdout.splitlines()}


def are_unchanged(top: str, targets: list[str], commit: str) -> bool:
    """True only if no input of these Bazel targets differs from that commit."""
    paths = since(top, commit)
    # A query cannot tell whether a removed file was an input.
    if paths is None or any(path.startswith(COMMON_INPUTS) or not os.path.lexists(f"{top}/{path}")
                            for path in paths):
        return False
    inputs = inputs_of(top, targets)
    return inputs is not None and paths.isdisjoint(inputs)


def packages(top: str, paths: Iterable[str]) -> list[str]:
    """The Bazel packages below src/ that hold one of these sources or BUILD files."""
    folders = {os.path.dirname(path) for path in paths
               if path.startswith("src/") and path.endswith((".cc", ".h", "BUILD.bazel"))}
    found = set()
    for folder in folders:
        while folder and not os.path.exists(os.path.join(top, folder, "BUILD.bazel")):
            folder = os.path.dirname(folder)
        found.add(folder)
    return sorted(found - {""})
