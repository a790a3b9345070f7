"""Generates command-reference.md from the help of each command."""

import re
from collections.abc import Iterator

import layout
from layout import Mistake
from sources import MANUAL, Sources, commands_by_topic

_INTRO = """
This page contains the output of `muster COMMAND --help` for every command. The same text is
available as a man page, such as `man muster-members`. For output formats, exit codes and scripting,
see [Using the command line](commands.md).
"""
_FOOTER = re.compile(r"^(?:Global flags, such as .*|Manual: .*)\n", re.MULTILINE)
_FLAG = re.compile(r"^  --\S.*\n(?: {3,}\S.*\n)*", re.MULTILINE)


def _without_agent_flags(text: str, agent_help: str) -> str:
    """Removes the agent's flags from a help text, but only if it repeats all of them."""
    flags = _FLAG.findall(agent_help)
    if not set(flags) <= set(_FLAG.findall(text)):
        return text
    for flag in flags:
        text = text.replace(flag, "")
    return text.replace("Flags:\n\n", "")


def _block(text: str) -> str:
    return f"```text\n{_FOOTER.sub('', text).strip()}\n```"


def _command(name: str, text: str, note: str, agent_help: str) -> Iterator[str]:
    yield f"## `muster {name}`"
    shown = text if name == "agent" else _without_agent_flags(text, agent_help)
    yield _block(shown)
    if shown != text:
        yield "This command also accepts all flags of [`muster agent`](#muster-agent)."
    guide = re.search(r"^Manual: \S*?([\w-]+\.md)(\S*)$", text, re.MULTILINE)
    if not guide or not (MANUAL / guide[1]).exists():
        raise Mistake(f"the help of 'muster {name}' does not name a page of the manual")
    if f"]({guide[1]}" not in note:
        title = (MANUAL / guide[1]).read_text().partition("\n")[0].removeprefix("# ")
        note += f" Related page: [{title}]({guide[1]}{guide[2]})."
    yield layout.prose(note)


def text(sources: Sources) -> str:
    notes = sources.data("commands.toml")
    layout.require_same("command", notes.keys() & sources.helps.keys(), notes, "commands.toml")
    overview = sources.helps[""]
    topics = commands_by_topic(overview)
    if not topics:
        raise Mistake("cannot find the list of commands in the output of 'muster --help'")
    blocks = [layout.prose(_INTRO)]
    for topic, commands in topics.items():
        # As a heading, "Troubleshooting" would rank this page above the guide in a search.
        blocks += [f"**{topic}**", layout.bullets(
            f"{layout.link_to_heading(f'`muster {name}`')}: {summary}"
            for name, summary in commands.items())]
    blocks += ["## Global flags", _block(overview[overview.index("\nGlobal flags"):])]
    for commands in topics.values():
        for name in commands:
            blocks += _command(name, sources.helps[name], notes.get(name, ""),
                               sources.helps["agent"])
    return layout.page("Command reference", blocks)
