"""House rules for errors: code branches on their codes, and the manual explains each code."""

import re
from collections.abc import Iterator

from checks import cpp
from checks import policy
from checks.tree import Finding
from checks.tree import Tree

_WORDS = r"message\(\)|Line\(\)|Summary\(\)|message|fact|remedy|hint|what|why|detail|\w*error"
# The text of an error, as a field, a call or a variable.
_TEXT = rf"(?:(?:\w+(?:\(\))?(?:\.|->))*\b(?:{_WORDS}))"
_SEARCHES = re.compile(
    rf"{_TEXT}\)?\.(?:r?find\w*|starts_with|ends_with|contains|compare)\("
    rf"|\b(?:StrContains|StartsWith\w*|EndsWith\w*|Consume\w+|PartialMatch|FullMatch)"
    rf"\(\s*&?(?:ToAbsl\()?{_TEXT}\)?\s*,"
    rf"|\bmessage\(\)\s*[=!]=|[=!]=\s*[\w.>()-]*\bmessage\(\)")
# These look at string literals, which cpp.strip() blanks.
_COMPARES = re.compile(rf'{_TEXT}\s*[=!]=\s*"[^"]* [^"]*"'
                       rf'|\bStrSplit\({_TEXT}, "|\b(?:r?find|StrSplit)\((?:\w+, )?"; "')
_ROW = re.compile(r"^\| (?!message )[^|\n]* \| (`\w+`(?:, `\w+`)*) \|", re.MULTILINE)
_DECLARED = re.compile(r'ErrorCode (k\w+)\{\s*"(\w+)"')


def texts_are_not_read(tree: Tree) -> Iterator[Finding]:
    """No source searches, cuts or compares the text of an error."""
    for path, text in tree.sources("src/"):
        if path in policy.READS_ERROR_TEXTS:
            continue
        for match in [*_SEARCHES.finditer(cpp.strip(text)), *_COMPARES.finditer(text)]:
            yield Finding(path, cpp.line_of(text, match.start()),
                          f"{match[0].strip()} reads the text of an error: branch on its code")


def codes_are_explained(tree: Tree) -> Iterator[Finding]:
    """Each code is declared once, is used, and has a row in the manual. No row has another."""
    manual = tree.text(policy.MESSAGES_MANUAL)
    rows = {name: cpp.line_of(manual, row.start())
            for row in _ROW.finditer(manual) for name in re.findall(r"\w+", row[1])}
    sources = list(tree.sources("src/"))
    used = {name for _, text in sources for name in re.findall(r"errors::(k\w+)", text)}
    declared = set()
    for path, text in sources:
        for code in _DECLARED.finditer(text):
            faults = {"is declared twice": code[2] in declared, "is not used": code[1] not in used,
                      f"has no row in {policy.MESSAGES_MANUAL}": code[2] not in rows}
            declared.add(code[2])
            for fault in filter(faults.get, faults):
                yield Finding(path, cpp.line_of(text, code.start()), f"'{code[2]}' {fault}")
    for name in sorted(rows.keys() - declared):
        yield Finding(policy.MESSAGES_MANUAL, rows[name], f"no source declares the code '{name}'")
