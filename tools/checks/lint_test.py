"""Proof that each linter bites on new files, and only on those. Part of tools/tidy --selftest."""

import os
import tempfile

from checks import lint
from checks.tree import Tree

UNTYPED = "#!/usr/bin/env python3\ndef size(text):\n    return len(text)\n"
UNQUOTED = "#!/bin/sh\nrm $1\n"
BROWSER = "document.title = 'Muster';\n"

OLDER = {"tools/older.py": UNTYPED, "tools/older.js": BROWSER, "tools/older.sh": UNQUOTED}
GOOD = {
    "src/good.js": BROWSER,
    "tools/good.py": "def size(text: str) -> int:\n    return len(text)\n",
    "tools/good.sh": '#!/bin/sh\nrm "$1"\n',
    "tests/good_test.py": "import os\n\n\ndef ids():\n    return os.getpid()\n",
}
# The linter that has one finding in each bad file.
BAD = {
    "tests/bad_test.py": ("flake8", "import os\n"),
    "tools/bad": ("mypy", UNTYPED.replace("\ndef", "\n\n\ndef")),
    "tools/bad-script": ("shellcheck", UNQUOTED),
    "tools/bad.test.js": ("eslint", BROWSER),
    "tools/bad.ts": ("eslint", "export const size: any = 1;\n"),
}


def check(files):
    """The paths that each linter complains about."""
    with tempfile.TemporaryDirectory() as top:
        for path, text in files.items():
            os.makedirs(os.path.join(top, os.path.dirname(path)), exist_ok=True)
            with open(os.path.join(top, path), "w", encoding="utf-8") as opened:
                opened.write(text)
        found = lint.check(Tree(files), top)
    return {name: sorted(each.path for each in findings) for name, findings in found.items()}


def cases():
    """(linter, paths expected, paths found, files)"""
    files = {lint.OLDER_FILES: "\n".join(["# A comment.", *OLDER, "src/gone.cc"]), **OLDER, **GOOD,
             **{path: text for path, (_, text) in BAD.items()}}
    found = check(files)
    yield "older-files", [lint.OLDER_FILES], found["older-files"], files
    for name in lint.PROGRAMS:
        yield name, [path for path, (each, _) in BAD.items() if each == name], found[name], files

    # A linter that is not installed must not pass.
    programs, lint.PROGRAMS = lint.PROGRAMS, dict.fromkeys(lint.PROGRAMS, "no-such-program")
    found = check(files)
    lint.PROGRAMS = programs
    for name in lint.PROGRAMS:
        yield name, 1, len(found[name]), "a host without linters"
