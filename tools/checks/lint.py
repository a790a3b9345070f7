"""Runs the linters on all files but those that older_files.txt names."""

import collections
import concurrent.futures
import dataclasses
import hashlib
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

from checks import cpp
from checks.tree import Finding
from checks.tree import Tree

HERE = os.path.dirname(os.path.abspath(__file__))
TOP = os.path.dirname(os.path.dirname(HERE))
OLDER_FILES = "tools/checks/older_files.txt"

# The program that each linter needs.
PROGRAMS = {"clang-tidy": "clang-tidy", "flake8": "flake8", "mypy": "mypy", "eslint": "npm",
            "shellcheck": "shellcheck"}

_JAVASCRIPT = (".js", ".mjs", ".cjs", ".ts", ".mts", ".cts")
_TEST = re.compile(r"(?:^|/)tests?(?:/|$)|_test(?:\.py)?$")
_FINDING = re.compile(r"^([^\s:][^:\n]*):(\d+):(?:\d+:)? (?:error: |warning: |(note: ))?(.*)$",
                      re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Run:
    """One call of a linter, at the top of the tree."""
    command: list[str]
    path: str         # the file to name if the linter breaks
    memory: str = ""  # a file that says that this call has found nothing before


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


def linter_of(path: str, text: str) -> str | None:
    """The linter for a file, by its suffix or by the first line of a script."""
    is_script = text.startswith("#!") and "." not in os.path.basename(path)
    interpreter = text.split("\n", 1)[0] if is_script else ""
    if path.endswith((".c", ".cc", ".h", ".hpp")):
        return "clang-tidy"
    if path.endswith(".py") or "python" in interpreter:
        return "flake8"
    if path.endswith(_JAVASCRIPT) or "node" in interpreter:
        return "eslint"
    if path.endswith(".sh") or interpreter.endswith("sh"):
        return "shellcheck"
    return None


def new_files(tree: Tree, changed: set[str] | None) -> dict[str, list[str]]:
    """The files for each linter. clang-tidy is slow, so it gets only those that have `changed`."""
    older = {path for _, path in older_files(tree)}
    files: dict[str, list[str]] = {name: [] for name in PROGRAMS}
    for path, text in tree.select():
        linter = None if path in older else linter_of(path, text)
        if linter:
            files[linter].append(path)
    files["mypy"] = [path for path in files["flake8"] if not _TEST.search(path)]
    if changed is not None:
        files["clang-tidy"] = [path for path in files["clang-tidy"] if path in changed]
    return files


# ---- how to call each linter ----

class ClangTidy:
    """Takes seconds a file. So new headers are checked with the sources that include them, and
    files without findings are remembered.

    `generated` is a folder for the classes of our schemas.
    """

    def __init__(self, tree: Tree, top: str, generated: str) -> None:
        self.tree = tree
        self.generated = generated
        self.included: dict[str, list[str]] = {}
        schemas = [path for path, _ in tree.select(".proto")]
        if schemas:
            # If this fails, clang-tidy says which header is missing.
            subprocess.run(["protoc", f"--cpp_out={generated}", *schemas], cwd=top)
        with open(os.path.join(TOP, ".bazelrc"), encoding="utf-8") as opened:
            self.options = re.findall(r"^build --cxxopt=(\S+)$", opened.read(), re.MULTILINE)
        with open(os.path.join(TOP, ".clang-tidy"), encoding="utf-8") as opened:
            version = subprocess.run(["clang-tidy", "--version"], stdout=subprocess.PIPE, text=True)
            self.common = [version.stdout, opened.read(), *map(tree.text, schemas)]

    def includes(self, path: str) -> list[str]:
        """The files of the tree that this one includes."""
        if path not in self.included:
            self.included[path] = [name for _, name in cpp.includes(self.tree.text(path))
                                   if name in self.tree]
        return self.included[path]

    def memory(self, arguments: list[str], path: str) -> str:
        """A name for this call and all that it reads, except the headers of libraries."""
        reads = [path]
        for each in reads:
            reads += [name for name in self.includes(each) if name not in reads]
        text = "\0".join([*self.common, *arguments, *reads, *map(self.tree.text, reads)])
        cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
        return os.path.join(cache, "muster-clang-tidy",
                            hashlib.sha256(text.encode("utf-8", "surrogateescape")).hexdigest())

    def runs(self, paths: list[str]) -> Iterator[Run]:
        headers = {path for path in paths if path.endswith(".h")}
        sources = [path for path in paths if path not in headers]
        alone = headers.difference(*map(self.includes, sources))
        for path in [*sources, *sorted(alone)]:
            shown = "|".join(re.escape(name) for name in self.includes(path) if name in headers)
            language = ["-xc"] if path.endswith(".c") else ["-xc++", *self.options]
            arguments = [path, *([f"--header-filter=(^|/)({shown})$"] if shown else []), "--",
                         *language, "-I.", "-Isrc/embed/include"]
            command = ["clang-tidy", "--quiet", f"--config-file={TOP}/.clang-tidy", *arguments,
                       "-isystem", self.generated]
            if path in alone:  # the users of a header's names are elsewhere
                command.insert(1, "--checks=-misc-unused-using-decls")
            yield Run(command, path, self.memory(arguments, path))


def flake8(paths: list[str]) -> Iterator[Run]:
    yield Run(["flake8", "--isolated", "--max-line-length=100", *paths], paths[0])


def mypy(paths: list[str]) -> Iterator[Run]:
    """One call for each folder, because files import their neighbours without the folder."""
    folders = collections.defaultdict(list)
    for path in paths:
        folders[os.path.dirname(path)].append(path)
    for folder, inside in folders.items():
        is_package = folder in ("tools/checks", "bench/crowd", "bench/scale")
        places = "tools" if is_package else f"{folder or '.'}:tools"
        # New files may use older ones, which have no types.
        yield Run(["env", f"MYPYPATH={places}", "mypy", "--strict", "--allow-untyped-calls",
                   "--allow-untyped-decorators", "--allow-subclassing-any", "--no-warn-return-any",
                   "--follow-imports=silent", "--ignore-missing-imports",
                   "--explicit-package-bases", "--scripts-are-modules", "--no-error-summary",
                   "--cache-dir=/dev/null", *inside], inside[0])


def eslint(paths: list[str]) -> Iterator[Run]:
    yield Run([os.path.join(HERE, "eslint", "run"), *paths], paths[0])


def shellcheck(paths: list[str]) -> Iterator[Run]:
    yield Run(["shellcheck", "--norc", "--external-sources", "--format=gcc", *paths], paths[0])


# ---- all together ----

def lint(run: Run, top: str) -> list[Finding]:
    if run.memory and os.path.exists(run.memory):
        return []
    done = subprocess.run(run.command, cwd=top, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True, errors="replace")
    found = []
    for path, line, note, message in _FINDING.findall(done.stdout):
        path = os.path.relpath(os.path.realpath(os.path.join(top, path)), top)
        # Other linters' notes explain a finding. Those of shellcheck are findings.
        if not note or run.command[0] == "shellcheck":
            found.append(Finding(path, int(line), message.replace(",-warnings-as-errors", "")))
    if done.returncode != 0 and not found:
        said = " ".join((done.stdout + done.stderr).split()[-60:])
        found = [Finding(run.path, 1, f"the linter failed with code {done.returncode}: {said}")]
    if run.memory and not found:
        os.makedirs(os.path.dirname(run.memory), exist_ok=True)
        with open(run.memory, "w", encoding="utf-8"):
            pass
    return found


def check(tree: Tree, top: str, changed: set[str] | None = None) -> dict[str, list[Finding]]:
    """What each linter finds in the tree, whose files lie in the folder `top`."""
    top = os.path.realpath(top)
    found = {"older-files": gone(tree)}
    results = []
    with (tempfile.TemporaryDirectory() as generated,
          concurrent.futures.ThreadPoolExecutor(os.cpu_count() or 1) as pool):
        linters = {"clang-tidy": lambda paths: ClangTidy(tree, top, generated).runs(paths),
                   "flake8": flake8, "mypy": mypy, "eslint": eslint, "shellcheck": shellcheck}
        for name, paths in new_files(tree, changed).items():
            found[name] = []
            if paths and not shutil.which(PROGRAMS[name]):
                found[name] = [Finding(paths[0], 1, f"{PROGRAMS[name]} is missing, which checks "
                                       "this file: run tools/setup")]
            elif paths:
                results += [(name, pool.submit(lint, run, top)) for run in linters[name](paths)]
        for name, result in results:
            found[name] += [each for each in result.result() if each not in found[name]]
    return found
