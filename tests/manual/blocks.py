"""Reads a page: its code blocks, their commands, and the code in its running text."""

import dataclasses
import re
import subprocess

from checks import markdown

HOSTS = {"web-1": "10.0.1.11", "web-2": "10.0.1.12", "web-3": "10.0.1.13"}
OTHER_SHELLS = ("bash", "console", "shell", "shell-session", "terminal", "zsh")
ATTRIBUTE = re.compile(r"background|exit=\d+|(?:on|needs|file|add)=\S+")


class Fault(Exception):
    """Something is wrong at a line of the page."""

    def __init__(self, line, message):
        super().__init__(message)
        self.line = line


@dataclasses.dataclass
class Block:
    line: int  # of its fence
    language: str
    attributes: dict
    text: str

    @property
    def hosts(self):
        names = self.attributes.get("on", "web-1")
        return list(HOSTS) if names == "all" else names.split(",")

    @property
    def path(self):
        return self.attributes.get("file") or self.attributes.get("add")

    @property
    def needs_hosts(self):
        return "needs" not in self.attributes and bool(self.path or self.language in ("sh", "toml"))


def block(fenced):
    language, *words = fenced.info.split() or [""]
    if not re.fullmatch(r"[a-z][a-z0-9]*", language) or language in OTHER_SHELLS:
        raise Fault(fenced.line, f"the language is '{language}': write sh for commands, text for "
                    "output, or the language of the file")
    for word in words:
        if not ATTRIBUTE.fullmatch(word):
            raise Fault(fenced.line, f"unknown attribute '{word}': see tests/manual/README.md")
    found = Block(fenced.line, language, dict(word.partition("=")[::2] for word in words),
                  fenced.text)
    if "needs" in found.attributes:
        allowed = {"needs", "on", "file", "add"}
    elif found.path:
        allowed = {"on", "file" if "file" in found.attributes else "add"}
    elif language == "sh":
        allowed = {"on", "background" if "background" in found.attributes else "exit"}
    else:
        allowed = set()
    for name in found.attributes.keys() - allowed:
        raise Fault(fenced.line, f"'{name}' has no effect in ```{fenced.info}")
    for name in set(found.hosts) - HOSTS.keys():
        raise Fault(fenced.line, f"no host '{name}': there are {', '.join(HOSTS)}, and all")
    return found


def read(text):
    """The blocks of a page, and the faults in their form."""
    page = markdown.parse(text)
    blocks = []
    faults = [Fault(line, "an indented code block would not be tested: put it between fences")
              for line in page.indented]
    for fenced in page.fenced:
        try:
            if not fenced.is_closed:
                raise Fault(fenced.line, "this block has no end")
            blocks.append(block(fenced))
        except Fault as fault:
            faults.append(fault)
    return blocks, faults


def syntax_error(script):
    """What bash says against it. A here-document without its end is only a warning there."""
    return subprocess.run(["bash", "-n"], input=script, text=True, stderr=subprocess.PIPE).stderr


def commands(shell):
    """(line, text) of each command in a block. A command can have several lines."""
    pending = []
    for number, line in enumerate(shell.text.splitlines(), shell.line + 1):
        if pending or line.strip()[:1] not in ("", "#"):
            pending.append(line)
            if not line.endswith("\\") and not syntax_error("\n".join(pending) + "\n"):
                yield number - len(pending) + 1, "\n".join(pending)
                pending = []
    if pending:
        raise Fault(shell.line, f"the last command has no end: {pending[0]}")
