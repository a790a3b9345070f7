"""Finds the released programs and libraries, or builds them from the repository's history."""

import contextlib
import json
import os
import shutil
import subprocess
import tempfile

from tests.harness import programs

CHECKOUT = os.environ.get("TEST_CHECKOUT", programs.TOP)  # Bazel runs the tests in a copy
GIT = ["git", "-c", f"safe.directory={CHECKOUT}", "-C", CHECKOUT]  # root may not be its owner
CACHE = os.path.expanduser("~/.cache/muster-releases")
FOUND = "RELEASED_PROGRAMS"  # how `run` passes the result of all_programs() to the tests

# A released commit for each version of the formats on the network and on disk.
COMMITS = {1: "e9d5b1d", 2: "3912bce5", 3: "bcd92e3a", 4: "6f47cd7c", 5: "f88217f6", 7: "6e773404",
           9: "93918c75"}
# The formats that no release has. They have records, but no program runs beside this one.
UNRELEASED = [6, 8, 10, 11, 12, 13]
# The releases that have libmuster.
WITH_LIBRARY = [commit for version, commit in COMMITS.items() if version >= 4]
# The releases that have the Python, Go and JavaScript clients, and their conformance suite.
WITH_CLIENTS = [commit for version, commit in COMMITS.items() if version >= 9]

PROGRAM = "muster"
LIBRARY = "libmuster.so.0"
HEADERS = ["include/muster.h", "include/muster.hpp"]


class MissingError(Exception):
    """A release is not there, and cannot be built or extracted. The text names the remedy."""


def files_of(commit):
    return [PROGRAM, LIBRARY, *HEADERS] if commit in WITH_LIBRARY else [PROGRAM]


def folder_with(commit, names):
    """A release's folder with these files. It is built if neither MUSTER_RELEASES nor CACHE has
    them."""
    given = os.environ.get("MUSTER_RELEASES")
    given = given and os.path.join(CHECKOUT, given)
    if given and not os.path.isdir(given):
        raise MissingError(f"MUSTER_RELEASES is {given}, but there is no such folder: correct it, "
                           "or unset it to build the releases")
    for place in filter(None, [given, CACHE]):
        if all(os.access(f"{place}/{commit}/{name}", os.X_OK if name == PROGRAM else os.R_OK)
               for name in names):
            return os.path.abspath(f"{place}/{commit}")
    build_release(commit)
    return f"{CACHE}/{commit}"


def program(commit):
    return f"{folder_with(commit, [PROGRAM])}/{PROGRAM}"


def library_folder(commit):
    """It has LIBRARY and HEADERS."""
    return folder_with(commit, [LIBRARY, *HEADERS])


def all_programs():
    """The program of each release, by its commit."""
    if FOUND in os.environ:
        return json.loads(os.environ[FOUND])
    return {commit: program(commit) for commit in COMMITS.values()}


def has_commit(commit):
    return subprocess.call([*GIT, "cat-file", "-e", f"{commit}^{{commit}}"],
                           stderr=subprocess.DEVNULL) == 0


def build_release(commit):
    """Builds the files of this release, and keeps them in CACHE."""
    remedy = "let MUSTER_RELEASES name a folder with " + ", ".join(
        f"{commit}/{name}" for name in files_of(commit))
    if not has_commit(commit):
        raise MissingError(
            f"cannot build the release {commit}, because this copy of the repository lacks that "
            f"commit: run 'git fetch --unshallow', or {remedy}")
    # Debian builds its Bazel 4 without a version label.
    if not subprocess.getoutput("bazel --version").startswith(("bazel 4.", "bazel no_version")):
        raise MissingError(
            f"cannot build the release {commit}, because it needs Bazel 4: put Debian's first on "
            f"the PATH, or {remedy}")
    print(f"building the release {commit}, which takes about 10 minutes", flush=True)
    with unpacked(commit) as source:
        compiler = "--repo_env=CC=/usr/bin/gcc"  # they were written for the system's own
        built = {PROGRAM: programs.build(source, "src/cli:muster", compiler)}
        if commit in WITH_LIBRARY:
            built[LIBRARY] = programs.build(source, f"src/embed:{LIBRARY}", compiler)
            built |= {name: f"{source}/src/embed/{name}" for name in HEADERS}
        for name, path in built.items():
            kept = f"{CACHE}/{commit}/{name}"
            os.makedirs(os.path.dirname(kept), exist_ok=True)
            shutil.copy(path, f"{kept}.new")
            os.replace(f"{kept}.new", kept)


def extract(commit, folder):
    """Writes the sources of this commit to the folder."""
    if not has_commit(commit):
        raise MissingError(f"this copy of the repository lacks the commit {commit}: use a clone "
                           "with the full history, or run 'git fetch --unshallow'")
    files = subprocess.check_output([*GIT, "archive", commit])
    subprocess.run(["tar", "-x"], cwd=folder, input=files, check=True)


@contextlib.contextmanager
def unpacked(commit):
    """A folder with the sources of this commit. It is removed with all that was built there."""
    with tempfile.TemporaryDirectory(prefix="muster-release-") as source:
        extract(commit, source)
        try:
            yield source
        finally:
            subprocess.run(["bazel", "clean", "--expunge"], cwd=source, stderr=subprocess.DEVNULL)
