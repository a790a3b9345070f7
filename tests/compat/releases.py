"""Finds the released programs, or builds them from the repository's history."""

import contextlib
import os
import shutil
import subprocess
import tempfile

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
CACHE = os.path.expanduser("~/.cache/muster-releases")

# The first commit with each version of the formats on the network and on disk.
COMMITS = ("e9d5b1d",)


class MissingError(Exception):
    """There is no released program, and none can be built. The text names the remedy."""


def programs(folder):
    """The program of each release in this folder, by commit."""
    found = {name: os.path.join(folder, name, "muster") for name in sorted(os.listdir(folder))}
    return {name: program for name, program in found.items() if os.access(program, os.X_OK)}


def folder():
    """The folder with the released programs."""
    given = os.environ.get("MUSTER_RELEASES")
    if given:
        if not os.path.isdir(given) or not programs(given):
            raise MissingError(f"MUSTER_RELEASES is {given}, but there is no program {given}/"
                               "COMMIT/muster: correct it, or unset it to build the releases")
        return os.path.abspath(given)
    for commit in COMMITS:
        if not os.path.exists(f"{CACHE}/{commit}/muster"):
            build_release(commit)
    return CACHE


def build(source, target="src/cli:muster"):
    """Builds a program in this folder, and returns its path."""
    subprocess.run(["bazel", "build", "--noshow_progress", "--ui_event_filters=-info",
                    f"//{target}"], cwd=source, check=True)
    run = subprocess.run(["bazel", "info", "bazel-bin"], cwd=source, check=True, text=True,
                         stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    return os.path.join(run.stdout.strip(), target.replace(":", "/"))


def build_release(commit):
    """Builds the program of this commit, and keeps it in CACHE."""
    known = subprocess.run(["git", "cat-file", "-e", f"{commit}^{{commit}}"], cwd=TOP,
                           stderr=subprocess.DEVNULL)
    if known.returncode != 0:
        raise MissingError(
            f"cannot build the release {commit}, because this copy of the repository lacks that "
            "commit: run 'git fetch --unshallow', or let MUSTER_RELEASES name a folder with the "
            f"program {commit}/muster")
    print(f"building the release {commit}, which takes about 10 minutes", flush=True)
    with unpacked(commit) as source:
        program = build(source)
        os.makedirs(f"{CACHE}/{commit}", exist_ok=True)
        shutil.copy(program, f"{CACHE}/{commit}/muster.new")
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
