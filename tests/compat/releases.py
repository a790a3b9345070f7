"""Finds the released programs, or builds them from the repository's history."""

import contextlib
import json
import os
import shutil
import subprocess
import tempfile

from tests.harness import programs
from tests.harness.programs import TOP

CACHE = os.path.expanduser("~/.cache/muster-releases")
FOUND = "RELEASED_PROGRAMS"  # how `run` passes the result of all_programs() to the tests

# A released commit for each version of the formats on the network and on disk.
COMMITS = {1: "e9d5b1d", 2: "3912bce5", 3: "bcd92e3a"}


class MissingError(Exception):
    """There is no released program, and none can be built. The text names the remedy."""


def program(commit):
    """The program of a release. It is built if neither MUSTER_RELEASES nor CACHE has it."""
    given = os.environ.get("MUSTER_RELEASES")
    if given and not os.path.isdir(given):
        raise MissingError(f"MUSTER_RELEASES is {given}, but there is no such folder: correct it, "
                           "or unset it to build the releases")
    if given and os.access(f"{given}/{commit}/muster", os.X_OK):
        return os.path.abspath(f"{given}/{commit}/muster")
    if not os.path.exists(f"{CACHE}/{commit}/muster"):
        build_release(commit)
    return f"{CACHE}/{commit}/muster"


def all_programs():
    """The program of each release, by its commit."""
    if FOUND in os.environ:
        return json.loads(os.environ[FOUND])
    return {commit: program(commit) for commit in COMMITS.values()}


def build_release(commit):
    """Builds the program of this commit, and keeps it in CACHE."""
    known = subprocess.run(["git", "cat-file", "-e", f"{commit}^{{commit}}"], cwd=TOP,
                           stderr=subprocess.DEVNULL)
    if known.returncode != 0:
        raise MissingError(
            f"cannot build the release {commit}, because this copy of the repository lacks that "
            "commit: run 'git fetch --unshallow', or let MUSTER_RELEASES name a folder with the "
            f"program {commit}/muster")
    if not subprocess.getoutput("bazel --version").startswith("bazel 4."):
        raise MissingError(
            f"cannot build the release {commit}, because it needs Bazel 4: put Debian's first on "
            f"the PATH, or let MUSTER_RELEASES name a folder with the program {commit}/muster")
    print(f"building the release {commit}, which takes about 10 minutes", flush=True)
    with unpacked(commit) as source:
        built = programs.build(source)
        os.makedirs(f"{CACHE}/{commit}", exist_ok=True)
        shutil.copy(built, f"{CACHE}/{commit}/muster.new")
        os.replace(f"{CACHE}/{commit}/muster.new", f"{CACHE}/{commit}/muster")


@contextlib.contextmanager
def unpacked(commit):
    """A folder with the sources of this commit. It is removed with all that was built there."""
    with tempfile.TemporaryDirectory(prefix="muster-release-") as source:
        files = subprocess.run(["git", "archive", commit], cwd=TOP, check=True,
                               stdout=subprocess.PIPE).stdout
        subprocess.run(["tar", "-x"], cwd=source, input=files, check=True)
        try:
            yield source
        finally:
            subprocess.run(["bazel", "clean", "--expunge"], cwd=source, stderr=subprocess.DEVNULL)
