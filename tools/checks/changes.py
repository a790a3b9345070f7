"""Which files differ from policy.LAST_CHECKED. The slowest checks look only at these."""

import os
import subprocess
from collections.abc import Iterable

from checks import policy


def since_check(top: str, settings: Iterable[str] = ()) -> set[str] | None:
    """The paths that have changed or are new, also those that are not committed.

    None means that all files must be checked: the clone lacks that commit, or one of the check's
    own `settings` files has changed, or MUSTER_ALL_FILES is set.
    """
    if os.environ.get("MUSTER_ALL_FILES"):
        return None
    paths: set[str] = set()
    for command in (["diff", "--name-only", "-z", policy.LAST_CHECKED, "--"],
                    ["ls-files", "--others", "--exclude-standard", "-z"]):
        done = subprocess.run(["git", "-c", f"safe.directory={top}", *command], cwd=top, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        if done.returncode != 0:
            return None
        paths.update(filter(None, done.stdout.split("\0")))
    return None if paths.intersection(settings) else paths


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
