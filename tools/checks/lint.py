"""Runs the linters for scripts, except on older_files.txt. clang-tidy runs in tools/lint."""

import collections
import concurrent.futures
import dataclasses
import os
import re
import shutil
import subprocess
from collections.abc import Iterator

from checks.tree import Finding
from checks.tree import Tree

HERE = os.path.dirname(os.path.abspath(__file__))
OLDER_FILES = "tools/checks/older_files.txt"
UNITS = "tools/lint/BUILD.bazel"

# The program that each linter needs.
PROGRAMS = {"flake8": "flake8", "mypy": "mypy", "eslint": "npm", "shellcheck": "shellcheck"}

_JAVASCRIPT = (".js", ".mjs", ".cjs", ".ts", ".mts", ".cts")
_TEST = re.compile(r"(?:^|/)tests?(?:/|$)|_test(?:\.py)?$")
_FINDING = re.compile(r"^([^\s:][^:\n]*):(\d+):(?:\d+:)? (?:error: |warning: |(note: ))?(.*)$",
                      re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Run:
    """One call of a linter, at the top of the tree."""
    command: list[str]
    path: str  # the file to name if the linter breaks


# ---- which files ----

def older_files(tree: Tree) -> Iterator[tuple[int, str]]:
    """(line, path) of each file that is exempt."""
    for number, line in enumerate(tree.text(OLDER_FILES).splitlines(), 1):
        if line and not line.startswith("#"):
            yield number, line


def gone(tree: Tree) -> list[Finding]:
    return [Finding(OLDER_FILES, number, f"{path} is gone: write its new path here, or delete this "
                    "line if the file was removed or is now part of another one")
            for number, path in older_files(tree) if path not in tree]


def hidden_from_clang_tidy(tree: Tree) -> Iterator[Finding]:
    """Finds the C and C++ files whose Bazel package is not an input of tools/lint."""
    listed = re.findall(r'^ +"//(.*):(?:cc_)?files",$', tree.text(UNITS), re.MULTILINE)
    older = {path for _, path in older_files(tree)}
    for path, _ in tree.select(".c", ".cc", ".cpp", ".h", ".hpp"):
        package = os.path.dirname(path)
        while package and f"{package}/BUILD.bazel" not in tree:
            package = os.path.dirname(package)
        if package == "tools/examples/library":  # .bazelignore hides it from globs.
            if f'"{path.split("/", 2)[2]}"' not in tree.text("tools/examples/BUILD.bazel"):
                yield Finding(path, 1, "add this file to //tools/examples:files for clang-tidy")
        elif package not in listed and path not in older:
            yield Finding(path, 1, "clang-tidy does not check this file: add "
                          f"//{package}:cc_files to FILES in {UNITS}")
    for path, _ in tree.select(".cxx", ".hh", ".hxx", ".inc"):
        yield Finding(path, 1, "clang-tidy does not check this file: use the suffix .cc or .h")


def linter_of(path: str, text: str) -> str | None:
    """The linter for a file, by its suffix or by the first line of a script."""
    is_script = text.startswith("#!") and "." not in os.path.basename(path)
    interpreter = text.split("\n", 1)[0] if is_script else ""
    if path.endswith(".py") or "python" in interpreter:
        return "flake8"
    if path.endswith(_JAVASCRIPT) or "node" in interpreter:
        return "eslint"
    if path.endswith(".sh") or interpreter.endswith("sh"):
        return "shellcheck"
    return None


def new_files(tree: Tree) -> dict[str, list[str]]:
    """The files for each linter."""
    older = {path for _, path in older_files(tree)}
    files: dict[str, list[str]] = {name: [] for name in PROGRAMS}
    for path, text in tree.select():
        linter = None if path in older else linter_of(path, text)
        if linter:
            files[linter].append(path)
    files["mypy"] = [path for path in files["flake8"] if not _TEST.search(path)]
    return files


# ---- how to call each linter ----

def flake8(paths: list[str]) -> Iterator[Run]:
    yield Run(["flake8", "--isolated", "--max-line-length=100", *paths], paths[0])


def mypy(paths: list[str]) -> Iterator[Run]:
    """One call for each folder, because files import their neighbours without the folder."""
    cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    folders = collections.defaultdict(list)
    for path in paths:
        folders[os.path.dirname(path)].append(path)
    for folder, inside in folders.items():
        is_package = folder in ("tools/checks", "bench/crowd", "bench/scale",
                                "src/python/muster_client")
        places = "tools" if is_package else f"{folder or '.'}:tools"
        # New files may use older ones, which have no types.
        yield Run(["env", f"MYPYPATH={places}", "mypy", "--strict", "--allow-untyped-calls",
                   "--allow-untyped-decorators", "--allow-subclassing-any", "--no-warn-return-any",
                   "--follow-imports=silent", "--ignore-missing-imports",
                   "--explicit-package-bases", "--scripts-are-modules", "--no-error-summary",
                   f"--cache-dir={cache}/muster-mypy/{folder}", *inside], inside[0])


def eslint(paths: list[str]) -> Iterator[Run]:
    yield Run([os.path.join(HERE, "eslint", "run"), *paths], paths[0])


def shellcheck(paths: list[str]) -> Iterator[Run]:
    yield Run(["shellcheck", "--norc", "--external-sources", "--format=gcc", *paths], paths[0])


# ---- all together ----

def lint(run: Run, top: str) -> list[Finding]:
    done = subprocess.run(run.command, cwd=top, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True, errors="replace")
    found = []
    for path, line, note, message in _FINDING.findall(done.stdout):
        path = os.path.relpath(os.path.realpath(os.path.join(top, path)), top)
        # Other linters' notes explain a finding. Those of shellcheck are findings.
        if not note or run.command[0] == "shellcheck":
            found.append(Finding(path, int(line), message))
    if done.returncode != 0 and not found:
        said = " ".join((done.stdout + done.stderr).split()[-60:])
        found = [Finding(run.path, 1, f"the linter failed with code {done.returncode}: {said}")]
    return found


def check(tree: Tree, top: str) -> dict[str, list[Finding]]:
    """What each linter finds in the tree, whose files lie in the folder `top`."""
    top = os.path.realpath(top)
    found = {"older-files": gone(tree)}
    results = []
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count() or 1) as pool:
        linters = {"flake8": flake8, "mypy": mypy, "eslint": eslint, "shellcheck": shellcheck}
        for name, paths in new_files(tree).items():
            found[name] = []
            if paths and not shutil.which(PROGRAMS[name]):
                found[name] = [Finding(paths[0], 1, f"{PROGRAMS[name]} is missing, which checks "
                                       "this file: run tools/setup")]
            elif paths:
                results += [(name, pool.submit(lint, run, top)) for run in linters[name](paths)]
        for name, result in results:
            found[name] += [each for each in result.result() if each not in found[name]]
    return found
