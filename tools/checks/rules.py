"""The house rules. Each takes a Tree and yields what it finds; selftest.py proves that it bites."""

import ast
import os
import re

from checks import cpp
from checks import errors
from checks import lint
from checks import markdown
from checks import pages
from checks import policy
from checks.tree import Finding
from checks.tree import is_script

RULES = {}


def rule(name):
    def register(function):
        RULES[name] = function
        return function
    return register


def matches(path, text, pattern, message):
    """One finding for each line that the pattern hits."""
    for match in re.finditer(pattern, text):
        said = message % match.group(0).strip() if "%s" in message else message
        yield Finding(path, cpp.line_of(text, match.start()), said)


# ---- sizes and form ----

@rule("file-size")
def file_size(tree):
    for path, text in tree.code():
        lines = text.count("\n")
        source = path.startswith("src/") and path not in policy.LONG_SOURCES
        limit = policy.SOURCE_LINES if source else policy.FILE_LINES
        if lines > limit:
            yield Finding(path, lines, f"{lines} lines; past {limit} it wants to be two files")


@rule("function-size")
def function_size(tree):
    limit = policy.FUNCTION_LINES
    for path, text in tree.sources():
        for line, lines, name in cpp.functions(text):
            if lines > limit:
                yield Finding(path, line, f"{name} has {lines} lines; no function passes {limit}")
    for path, text in tree.code():
        for line, lines, name in script_functions(path, text):
            if lines > limit:
                yield Finding(path, line, f"{name} has {lines} lines; no function passes {limit}")


def script_functions(path, text):
    if not is_script(path, text):
        return
    if path.endswith(".py") or "python" in text.split("\n", 1)[0]:
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.FunctionDef):
                yield node.lineno, node.end_lineno - node.lineno + 1, node.name
    else:
        for match in re.finditer(r"^([\w-]+)\(\) [{(]\n.*?^[})]", text, re.MULTILINE | re.DOTALL):
            yield (cpp.line_of(text, match.start()), match.group(0).count("\n") + 1, match.group(1))


@rule("line-length")
def line_length(tree):
    for path, text in tree.code():
        for number, line in enumerate(text.split("\n"), 1):
            if len(line) > policy.LINE_COLUMNS and "://" not in line:
                yield Finding(path, number,
                              f"{len(line)} columns; the limit is {policy.LINE_COLUMNS}")


@rule("markdown-width")
def markdown_width(tree):
    """Markdown is read as text, too. Tables, code and lines that are one link may be longer."""
    for path, text in tree.select(".md"):
        for number, line in enumerate(markdown.parse(text).prose.split("\n"), 1):
            if len(line) > policy.LINE_COLUMNS and not TABLE_OR_LINK.match(line):
                yield Finding(path, number, f"{len(line)} columns; the limit is "
                              f"{policy.LINE_COLUMNS} outside tables and code")


TABLE_OR_LINK = re.compile(r"\s*\||\s*(?:[-*] +)?(?:<?\w+://\S+|!?\[[^\]]*\]\(\S+\))\.?$")


@rule("ascii")
def ascii_only(tree):
    for path, text in tree.code():
        for number, line in enumerate(text.split("\n"), 1):
            if not line.isascii():
                yield Finding(path, number, "code is ASCII; write an escape")


@rule("whitespace")
def whitespace(tree):
    for path, text in tree.code():
        yield from matches(path, text, r"[ \t]+(?=\n)", "trailing blanks")
        yield from matches(path, text, r"\t", "a tab")
        if text and not text.endswith("\n"):
            yield Finding(path, text.count("\n") + 1, "no newline at the end of the file")


@rule("pragma-once")
def pragma_once(tree):
    for path, text in tree.select(".h"):
        if not re.search(r"^#pragma once$", text, re.MULTILINE):
            yield Finding(path, 1, "a header without #pragma once")


# ---- words ----

def register_ban(ban):
    @rule(ban.name)
    def banned(tree):
        for path, text in (tree.code() if ban.scripts else tree.sources()):
            if path.startswith(ban.folders) and not (ban.allowed and path.startswith(ban.allowed)):
                code = text if ban.scripts else cpp.strip(text)
                yield from matches(path, code, ban.pattern, f"%s: {ban.reason}")


for _ban in policy.BANS:
    register_ban(_ban)


@rule("promises")
def promises(tree):
    for path, text in tree.select():
        if path != "LICENSE":
            yield from matches(path, text, policy.PROMISES, "'%s' promises instead of doing")


# ---- layers ----

@rule("headers")
def headers(tree):
    """Sources include only the headers of the system and of libraries that their layer allows.

    Bazel guards our own headers, but lets every file include all of /usr/include.
    """
    for path, text in tree.sources("src/"):
        layer = max((name for name in policy.HEADERS if path.startswith(name + "/")),
                    key=len, default=None)
        if layer is None:
            yield Finding(path, 1, "the folder has no entry in HEADERS (tools/checks/policy.py)")
            continue
        for line, header in cpp.includes(text):
            if header.startswith("proto/") and path.endswith(".h"):
                yield Finding(path, line, f"{header}: generated classes stay out of headers")
            elif any(path.startswith(folder) and refused.match(header)
                     for folder, refused in policy.REFUSED_HEADERS.items()):
                yield Finding(path, line, f"{header}: {layer} must work without this header")
            elif not (header.startswith(("src/", "proto/")) or policy.HEADERS[layer].match(header)):
                yield Finding(path, line, f"{header}: not a header that {layer} may include")


@rule("visibility")
def visibility(tree):
    """No folder below src/ is open to all, so Bazel can guard the layers."""
    for path, text in tree.select("BUILD.bazel", under="src/"):
        for match in re.finditer(r"\bvisibility = \[([^\]]*)\]", text):
            for label in re.findall(r'"([^"]*)"', match.group(1)):
                if not re.match(r"//visibility:private$|//:|//src[/:]|//tests[/:]", label):
                    yield Finding(path, cpp.line_of(text, match.start()),
                                  f"visible to {label}: name the folders that may use it")


# ---- completeness ----

@rule("top-level")
def top_level(tree):
    for entry in sorted({path.split("/", 1)[0] for path in tree.files}):
        if entry not in policy.TOP_LEVEL and not entry.startswith("."):
            yield Finding(entry, 1, "not part of the fixed top level")


@rule("folders")
def folders(tree):
    """A folder has a README.md, or it is small and the page above names it."""
    found = {os.path.dirname(path) for path, _ in tree.sources("src/")}
    explained = found | {os.path.dirname(path) for path in tree.files
                         if re.match(r"(?:tests/[^/]+|proto|bench|tools)/[^/]+$", path)}
    for folder in sorted(explained):
        yield from pages.described(tree, folder)
    for path, text in tree.select("README.md"):
        lines = text.count("\n")
        limit = policy.TOP_README_LINES if path == "README.md" else policy.README_LINES
        if lines > limit and path not in policy.LONG_READMES:
            yield Finding(path, lines, f"{lines} lines; this README has at most {limit}")


rule("lint-inputs")(lint.hidden_from_clang_tidy)
rule("links")(pages.links)
rule("reachable")(pages.reachable)
rule("table-files")(pages.table_files)
rule("named-pages")(pages.named_pages)


@rule("assertions")
def assertions(tree):
    for path, text in tree.select("_test.cc", under="tests/"):
        if not re.search(r"\b(?:EXPECT_|ASSERT_|RC_ASSERT|RC_GTEST_PROP)", cpp.strip(text)):
            yield Finding(path, 1, "a test that asserts nothing")


@rule("scenarios")
def scenarios(tree):
    """Scenario files hold a story and an expectation, and the build hands them to the runner."""
    build = tree.text("tests/scenario/BUILD.bazel")
    globs = re.findall(r'glob\(\[\s*"([^"]*)"', build)
    patterns = [re.compile(re.escape(each).replace(r"\*\*", ".*").replace(r"\*", "[^/]*") + "$")
                for each in globs]
    for path, text in tree.select(under="tests/scenario/testdata/"):
        name = path[len("tests/scenario/"):]
        if not text.strip():
            yield Finding(path, 1, "an empty scenario")
        elif not re.search(r"^----$\n(?=.*\S)", text, re.MULTILINE):
            yield Finding(path, 1, "a scenario that expects nothing (no output after '----')")
        if not (f'"{name}"' in build or any(pattern.match(name) for pattern in patterns)):
            yield Finding(path, 1, "tests/scenario/BUILD.bazel does not hand it to a test")


rule("error-texts")(errors.texts_are_not_read)
rule("error-codes")(errors.codes_are_used)
