"""The code blocks of the manual. TEST_RECIPES names another checkout to take them from."""

import functools
import os
from pathlib import Path

from tests.harness import programs
from tests.manual import blocks

TOP = Path(os.environ.get("TEST_RECIPES") or programs.TOP)
IS_OWN = TOP == Path(programs.TOP)
# Older checkouts have both on the page about services.
TUTORIAL, BALANCERS = (page if (TOP / f"src/manual/{page}.md").exists() else "services"
                       for page in ("tutorial-nginx", "load-balancers"))


def source(path):
    return (TOP / path).read_text(encoding="utf-8")


@functools.cache
def _blocks(page):
    return blocks.read(source(f"src/manual/{page}.md"))[0]


def _only(found, what):
    assert len(found) == 1, f"the manual has {len(found)} {what}, but the test needs exactly one"
    return found[0]


def has(page, path):
    return any(block.path == path for block in _blocks(page))


def for_file(page, path, part=""):
    """The block that is marked `file=PATH` or `add=PATH`, and contains `part`."""
    return _only([block for block in _blocks(page) if block.path == path and part in block.text],
                 f"blocks for {path} in {page}.md")


def containing(page, part):
    """The text of a block that has no such mark."""
    return _only([block.text for block in _blocks(page) if part in block.text],
                 f"blocks with '{part}' in {page}.md")


def command(page, start):
    """The command that begins with these words, without sudo. Examples of --check are skipped."""
    lines = {line.removeprefix("sudo ") for block in _blocks(page) if block.language == "sh"
             for line in block.text.replace("\\\n", "").splitlines() if "--check" not in line}
    return _only([line for line in lines if line.startswith(start)],
                 f"commands '{start}' in {page}.md")
