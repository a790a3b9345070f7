"""Reads Markdown, as far as the house rules and the test of the manual need it."""

import collections
import dataclasses
import re
from collections.abc import Iterator

_SPAN = re.compile(r"(?<!`)(`+)(?!`)((?:[^\n]|\n(?!\n))+?)(?<!`)\1(?!`)")
_LINK = re.compile(r"\]\(\s*<?([^)\s>]*)[^)]*\)|^ *\[[^\]]+\]: +(\S+)", re.MULTILINE)


@dataclasses.dataclass
class Fenced:
    line: int  # of the opening fence
    info: str  # the words after it
    text: str = ""
    is_closed: bool = False


@dataclasses.dataclass
class Page:
    prose: str  # code blocks are empty lines here, so the numbers of the lines stay
    fenced: list[Fenced]
    indented: list[int]  # the first line of each indented code block

    def _line(self, position: int) -> int:
        return self.prose.count("\n", 0, position) + 1

    def spans(self) -> Iterator[tuple[int, str]]:
        """(line, text) of the code between backticks."""
        for match in _SPAN.finditer(self.prose):
            yield self._line(match.start()), " ".join(match[2].split())

    def links(self) -> Iterator[tuple[int, str]]:
        """(line, target) of each link and picture."""
        without_code = _SPAN.sub(lambda match: re.sub(r"[^\n]", "x", match[0]), self.prose)
        for match in _LINK.finditer(without_code):
            yield self._line(match.start()), match[1] or match[2] or ""

    def anchors(self) -> set[str]:
        """The names of the headings, as GitHub makes them, and those of `<a id="NAME"></a>`."""
        seen: collections.Counter[str] = collections.Counter()
        for title in re.findall(r"^#+ +(.*)$", self.prose, re.MULTILINE):
            words = re.sub(r"\]\([^)]*\)", "", title).strip().lower()
            seen[re.sub(r"[^\w -]", "", words).replace(" ", "-")] += 1
        explicit = set(re.findall(r'^<a id="([\w-]+)"></a>$', self.prose, re.MULTILINE))
        return explicit | {f"{name}-{n}" if n else name
                           for name, count in seen.items() for n in range(count)}


def parse(text: str) -> Page:
    page = Page("", [], [])
    fence, margin, in_code, after_blank = "", 0, False, True
    item = 0  # where the text of the current list item begins
    for number, line in enumerate(text.split("\n"), 1):
        indent = len(line) - len(line.lstrip(" "))
        is_prose = False
        if fence and line.strip().startswith(fence) and not line.strip(" `~"):
            fence, page.fenced[-1].is_closed = "", True
        elif fence:
            page.fenced[-1].text += line[min(indent, margin):] + "\n"
        elif line.strip():
            item = item if indent >= item or not after_blank else 0
            opening = re.match(r" *(```+(?!.*`)|~~~+)(.*)", line)
            # After a line of text, an indented line continues this text.
            if indent >= item + 4 and (in_code or after_blank):
                page.indented += [] if in_code else [number]
                in_code = True
            elif opening:
                fence, margin, in_code = opening[1], indent, False
                page.fenced.append(Fenced(number, opening[2].strip()))
            else:
                marker = re.match(r" *(?:[-*]|\d+\.) +", line)
                item, in_code, is_prose = marker.end() if marker else item, False, True
        page.prose += line + "\n" if is_prose else "\n"
        after_blank = not is_prose
    return page
