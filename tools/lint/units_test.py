"""Plants findings in a small tree, and checks what units.py reports and what it would repeat."""

import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from tests.harness import junit

UNITS = [sys.executable, str(Path("tools/lint/units.py").absolute())]
NULL = "inline int* Find%s() { return 0; }\n"
# Several sources have this text. Joining them must not cause a finding.
COMMON = ('#include "a/older.h"\nnamespace {\nint Own() { return 1; }\n}  // namespace\n'
          "int main() {}\n")
FILES = {
    ".clang-tidy": Path(".clang-tidy").read_text("utf-8"),
    "tools/checks/older_files.txt": "a/older.h\na/older.cc\n",
    "a/older.h": "#pragma once\nnamespace n { struct S; }\n" + NULL % "Older",
    "a/older.cc": NULL % "",
    "a/first.cc": COMMON,
    "a/second.cc": COMMON,
    "a/b/user.cc": '#include "a/older.h"\n',
    "c/other.cc": "",
}
# The name of a case, the files that it adds, and the expected findings.
PLANTED = [
    ("exempt files", {}, []),
    ("source", {"a/z.cc": "\n" + NULL % ""}, ["a/z.cc:2"]),
    ("header without users", {"a/z.h": "\n" + NULL % ""}, ["a/z.h:2"]),
    ("C source", {"a/z.c": "int Same(int new) { return new == new; }\n"}, ["a/z.c:1"]),
    ("unused using", {"a/z.cc": COMMON + "using n::S;\n"}, ["a/z.cc:6"]),
    ("unused alias", {"a/z.cc": COMMON + "namespace m = n;\n"}, ["a/z.cc:6"]),
    ("duplicate include", {"a/z.cc": COMMON + '#include "a/older.h"\n'}, ["a/z.cc:6"]),
    ("missing header", {"a/z.cc": '#include "a/none.h"\n'}, ["a/z.cc:1"]),
    ("conflicting names", {"a/y.cc": NULL % "", "a/z.cc": NULL % ""}, ["a/y.cc:1", "a/z.cc:1"]),
]


def pack(top: Path, changes: dict[str, str]) -> list[bytes]:
    """Returns the archives of three units, or nothing if packing fails."""
    files = FILES | changes
    for path, text in files.items():
        (top / path).parent.mkdir(parents=True, exist_ok=True)
        (top / path).write_text(text, "utf-8")
    done = subprocess.run([*UNITS, "pack", "out", "a.zip=a", "b.zip=a/b", "c.zip=c", "--", *files],
                          cwd=top)
    return [] if done.returncode else [(top / f"{unit}.zip").read_bytes() for unit in "abc"]


def cases(top: Path) -> Iterator[tuple[str, str]]:
    for name, changes, expected in PLANTED:
        pack(top, changes)
        done = subprocess.run([*UNITS, "check", "a.zip"], cwd=top, capture_output=True, text=True)
        found = re.findall(r"^(\S+:\d+):\d+: error", done.stdout, re.MULTILINE)
        passed = found == expected and done.returncode == bool(expected)
        yield name, "" if passed else f"expected {expected}:\n{done.stdout}{done.stderr}"
    changed = [old != new for old, new in zip(pack(top, {}), pack(top, {"a/older.h": "\n"}))]
    yield "a header changes only its users", "" if changed == [True, True, False] else str(changed)
    yield "a file without a unit", "it was accepted" if pack(top, {"d/new.cc": ""}) else ""


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        results = list(cases(Path(directory)))
    print(*(f"{name}: {failure}" for name, failure in results if failure), sep="\n")
    sys.exit(junit.report(results))
