"""House rules for errors: code branches on their codes, and each code is in use."""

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
_DECLARED = re.compile(r'ErrorCode (k\w+)\{\s*"(\w+)"')


def texts_are_not_read(tree: Tree) -> Iterator[Finding]:
    """No source searches, cuts or compares the text of an error."""
    for path, text in tree.sources("src/"):
        if path in policy.READS_ERROR_TEXTS:
            continue
        for match in [*_SEARCHES.finditer(cpp.strip(text)), *_COMPARES.finditer(text)]:
            yield Finding(path, cpp.line_of(text, match.start()),
                          f"{match[0].strip()} reads the text of an error: branch on its code")


def codes_are_used(tree: Tree) -> Iterator[Finding]:
    """Each code is declared once, and is used. tools/reference checks that it is explained."""
    sources = list(tree.sources("src/"))
    used = {name for _, text in sources for name in re.findall(r"errors::(k\w+)", text)}
    declared = set()
    for path, text in sources:
        for code in _DECLARED.finditer(text):
            faults = {"is declared twice": code[2] in declared, "is not used": code[1] not in used}
            declared.add(code[2])
            for fault in filter(faults.get, faults):
                yield Finding(path, cpp.line_of(text, code.start()), f"'{code[2]}' {fault}")
