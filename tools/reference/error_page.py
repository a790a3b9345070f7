"""Generates errors.md from the error codes in the sources and the files in errors/."""

import errno
import functools
import os
import re
from collections.abc import Iterator
from typing import Any

import layout
from checks import cpp
from layout import Mistake
from sources import Sources

_FILES = ("agent", "cluster", "system", "findings")  # in the order of the page
_INTRO = """
This page explains Muster's error messages, the findings of `muster doctor`, and the warnings in the
log. If you have a symptom but no message, start with [Troubleshooting](trouble.md).

An error states on separate lines what failed, why, and what to do (after `try:`). It also has a
code, which the [API](api.md#errors) and [`-o json`](commands.md#scripting) return in the field
`cause`. Codes do not change between versions, but the wording of a message can.

Search this page for the code, or for a few words of the message. Each quotation is an excerpt, in
which `...` stands for text that varies. If a message suggests a flag such as `--advertise`, put
[that setting](settings.md) in `/etc/muster/muster.toml` and restart the agent.
"""


@functools.cache
def _strings(source: str) -> str:
    return "\n".join(cpp.texts(source))


def _contains(text: str, parts: list[str]) -> bool:
    """Whether the text has these parts in this order."""
    position = 0
    for part in parts:
        if (position := text.find(part, position)) < 0:
            return False
        position += len(part)
    return True


def _require_quoted_messages(topics: list[dict[str, Any]], sources: Sources) -> None:
    """Each quotation must come from the strings of one source file, or from the system."""
    texts = [*map(_strings, sources.cpp()), *map(os.strerror, errno.errorcode)]
    faults = []
    for topic in topics:
        for messages in (topic.get("messages", {}), *topic.get("codes", {}).values()):
            for message in messages:
                parts = [part.strip() for part in message.split("...")]
                if not any(_contains(text, parts) for text in texts):
                    faults.append(f"tools/reference/errors: no source contains '{message}'")
    if faults:
        raise Mistake("\n".join(faults))


def _explanations(messages: dict[str, str]) -> Iterator[str]:
    for message, explanation in messages.items():
        yield f"> `{message}`" if message else ""
        yield layout.prose(explanation)


def text(sources: Sources) -> str:
    topics = [topic for name in _FILES for topic in sources.data(f"errors/{name}.toml")["topics"]]
    codes = [code for source in sources.cpp()
             for code in re.findall(r'ErrorCode k\w+\{\s*"(\w+)"', source)]
    layout.require_same("error code", codes,
                        (code for topic in topics for code in topic.get("codes", {})), "errors")
    _require_quoted_messages(topics, sources)
    blocks = [layout.prose(_INTRO),
              layout.bullets(layout.link_to_heading(topic["title"]) for topic in topics)]
    for topic in topics:
        blocks += [f"## {topic['title']}", layout.prose(topic.get("intro", "")),
                   *_explanations(topic.get("messages", {}))]
        for code, messages in topic.get("codes", {}).items():
            # Commands print links to errors.md#CODE, so the heading is the code alone.
            blocks += [f"### `{code}`", *_explanations(messages)]
    return layout.page("Error messages", blocks)
