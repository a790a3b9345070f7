"""The house rules for Markdown: links lead somewhere, and files that are named exist."""

import fnmatch
import functools
import posixpath
import re
import urllib.parse
from collections.abc import Iterator

from checks import cpp
from checks import markdown
from checks import policy
from checks.tree import Finding
from checks.tree import Tree
from checks.tree import is_code

_SOURCE = re.compile(r"\.(?:cc|h|proto|bzl|bazel|BUILD|py|sh|md|[cm]?[jt]s|lua)$")
_FILE_COLUMN = re.compile(r"(?:files?|folders?|headers?|sources?)\b")
_COMMENT = re.compile(r'(?<!\S)(?://|#) .*|"{3}(?s:.*?)"{3}')
_NAMED_PAGE = re.compile(r'(?<![\w/.$}*-])((?!/)[\w./-]*\w\.md)\b(?:,[\s/#]+"([^"]+)")?')

_parse = functools.cache(markdown.parse)


def _beside(page: str, name: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), name))


def _with_folders(tree: Tree) -> set[str]:
    return {path.rsplit("/", up)[0] for path in tree.files for up in range(path.count("/") + 1)}


def _links(tree: Tree, page: str) -> Iterator[tuple[int, str, str]]:
    """(line, path, anchor) of each link that does not lead to the web."""
    for line, target in _parse(tree.text(page)).links():
        if not re.match(r"https?://|mailto:", target):
            name, _, anchor = urllib.parse.unquote(target).partition("#")
            yield line, _beside(page, name) if name else page, anchor


def links(tree: Tree) -> Iterator[Finding]:
    paths = _with_folders(tree)
    for page, _ in tree.select(".md"):
        for line, path, anchor in _links(tree, page):
            if path not in paths:
                yield Finding(page, line, f"a link leads to {path}, which does not exist")
            elif page.startswith(policy.MANUAL) and not path.startswith(policy.MANUAL):
                yield Finding(page, line, f"a link leads to {path}, but users have only the manual")
            elif anchor and anchor not in _parse(tree.text(path)).anchors():
                yield Finding(page, line, f"{path} has no heading #{anchor}")


def reachable(tree: Tree) -> Iterator[Finding]:
    """Links lead from README.md to each page. The manual's index links to each of its pages."""
    def linked(page: str) -> set[str]:
        return {path if path in tree else f"{path}/README.md" for _, path, _ in _links(tree, page)}

    reached = ["README.md"]
    for page in reached:
        reached += [path for path in linked(page) if path.endswith(".md") and path not in reached]
    index = f"{policy.MANUAL}README.md"
    listed = linked(index) | {index}
    for page, _ in tree.select(".md"):
        if page.startswith(policy.MANUAL) and page not in listed:
            yield Finding(page, 1, f"{index} has no link to this page of the manual")
        elif page not in reached:
            yield Finding(page, 1, "no links lead here from README.md")


def described(tree: Tree, folder: str) -> Iterator[Finding]:
    """The folder has a page, or it is small and the nearest page above names it."""
    if tree.text(f"{folder}/README.md").strip():
        return
    size = len({posixpath.splitext(path)[0] for path, text in tree.select(under=f"{folder}/")
                if is_code(path, text) and not path.endswith("/BUILD.bazel")})
    above = (_beside(folder, "../" * up + "README.md") for up in range(folder.count("/") + 1))
    page = next((page for page in above if page in tree), _beside(folder, "README.md"))
    name = posixpath.relpath(folder, posixpath.dirname(page) or ".")
    named = {span for _, span in _parse(tree.text(page)).spans()}
    if f"{folder}/README.md" in tree:
        yield Finding(folder, 1, "its README.md is empty")
    elif size > policy.SMALL_FOLDER:
        yield Finding(folder, 1, f"no README.md, and {size} files of code; only a folder of at "
                      f"most {policy.SMALL_FOLDER} is described on the page above")
    elif (named.isdisjoint((name, f"{name}/"))
          and all(path != folder for _, path, _ in _links(tree, page))):
        yield Finding(folder, 1, f"no README.md, and {page} does not name `{name}/`")


def _cells(text: str) -> Iterator[tuple[int, str, str]]:
    """(line, title of the column, text) of the cells of all tables."""
    titles: list[str] = []
    for number, line in enumerate(_parse(text).prose.split("\n"), 1):
        cells = re.split(r"(?<!\\)\|", line)[1:-1] if line.lstrip().startswith("|") else []
        if titles and cells:
            for title, cell in zip(titles, cells):
                yield number, title.strip(), cell
        else:
            titles = cells


def _is_file(page: str, title: str, name: str, paths: set[str]) -> bool:
    """Whether it ends like a source, begins with a folder, or stands in a column of files."""
    if not re.fullmatch(r"(?:\.\./)*[\w*][\w./*@-]*", name):
        return False
    in_column = bool(_FILE_COLUMN.match(title))
    if page.startswith(policy.MANUAL):
        return in_column and not name.startswith(policy.RELEASED_FILES)
    folder = name.split("/")[0]
    return in_column or bool(_SOURCE.search(name)) or (
        "/" in name and not paths.isdisjoint((folder, _beside(page, folder))))


def _is_written(name: str, written: set[str]) -> bool:
    """Whether the program has this name, or puts it together, as in events.db and -wal."""
    name = name.rstrip("*")
    return name in written or any(
        name[at:] in written and fnmatch.filter(written, name[:at])
        for at, mark in enumerate(name) if mark in ".-" and not _SOURCE.search(name))


def table_files(tree: Tree) -> Iterator[Finding]:
    """A file that a table names lies beside the page or at the top, or the program writes it.

    `a` stands for a.h and a.cc, too. A word in capitals stands for any word.
    """
    paths = _with_folders(tree)
    paths |= {path.rpartition(".")[0] for path in tree.files if _SOURCE.search(path)}
    strings = [string for _, text in tree.sources("src/")
               for string in re.findall(r'(?<!include )"([\w./%-]+)"', text)]
    written = {part for string in strings for part in string.split("/")}
    for page, text in tree.select(".md"):
        for line, title, cell in _cells(text):
            # The rule for links checks those.
            for name in re.findall(r"`([^`]*)`", re.sub(r"\[[^\]]*\]\([^)]*\)", "", cell)):
                if not _is_file(page, title, name, paths):
                    continue
                can_be_data = page.startswith(policy.NAME_DATA_FILES) or "." in name
                if can_be_data and _is_written(name.split("/")[0], written):
                    continue
                pattern = re.sub(r"\b[A-Z]+(?=[_/-]|\.(?!md|bazel))", "*", name)
                places = (_beside(page, pattern), posixpath.normpath(pattern))
                if not any(place in paths or fnmatch.filter(paths, place) for place in places):
                    yield Finding(page, line, f"there is no {name}, beside this page or at the top")


def named_pages(tree: Tree) -> Iterator[Finding]:
    """A page that a comment names lies beside the source, above it or in the manual.

    If the comment names a section, the page has it.
    """
    for path, text in tree.select():
        if path.endswith(".md") or ".md" not in text:
            continue
        comments = [match.span() for match in _COMMENT.finditer(text)]
        for match in _NAMED_PAGE.finditer(text):
            if not any(start <= match.start() < end for start, end in comments):
                continue
            line = cpp.line_of(text, match.start())
            places = [_beside(path, "../" * up + match[1]) for up in range(path.count("/") + 1)]
            places.append(policy.MANUAL + match[1])
            page = next((place for place in places if place in tree), None)
            section = re.sub(r"\n\s*(?://|#)", "", match[2] or "")
            if not page:
                yield Finding(path, line, f"there is no {match[1]}, beside this file or above it")
            elif section and not re.search(rf"(?:# |\*\*){re.escape(section)}", tree.text(page)):
                yield Finding(path, line, f"{page} has no section '{section}'")
