"""Generates settings.md from the agent's table of options and settings.toml."""

import dataclasses
import re
from collections.abc import Iterator

import layout
from layout import Mistake
from sources import STRING, Sources, joined

_INTRO = """
This page lists every setting of the agent. Each heading is the setting's key in the
[config file](configuration.md). You can also use a flag of `muster agent` or an environment
variable. A flag overrides the variable, and both override the file. Each entry states whether
`muster reload` [applies a change](configuration.md#apply-a-change), or whether the change requires
`muster restart`.

The agent that the package installs runs in a [sandbox](sandbox.md). It can write only under
`/var/lib/muster`, and it cannot read files under `/home` or `/root`. Keep the files that your
settings refer to in `/etc/muster`.
"""
_OPTION = re.compile(rf'([\w-]+)",\s*"([^"]*)",\s*&Config::\w+,\s*({STRING}|\w+)\s*([,}}])')


@dataclasses.dataclass(frozen=True)
class Option:
    key: str
    value: str  # its name in the help; empty for a switch
    help: str
    needs_restart: bool


def _options(sources: Sources) -> Iterator[Option]:
    path = "src/agent/start/options.cc"
    rows = sources.files[path].partition(" kOptions[] = {")[2].partition("\n};")[0]
    for row in rows.split('{"--')[1:]:
        found = _OPTION.match(row)
        if not found:
            raise Mistake(f"{path}: cannot parse the option --{row.splitlines()[0]}")
        # A reload compares the options that have the field `in_use`, which follows the help.
        yield Option(found[1], found[2], joined(found[3]), found[4] == ",")


def _default(option: Option, entry: dict[str, str]) -> str:
    if "default" in entry:
        return entry["default"]
    if literal := re.search(r"default: '?([\w.]+)'?$", option.help):
        return f"`{literal[1]}`"
    raise Mistake(f"tools/reference/settings.toml: '{option.key}' needs a default, because its "
                  "help does not end with a single value")


def _setting(option: Option, entry: dict[str, str], agent_help: str) -> list[str]:
    variable = "MUSTER_" + option.key.upper().replace("-", "_")
    if f"[{variable}]" not in agent_help:
        raise Mistake(f"'muster agent --help' does not mention {variable}")
    flag = f"--{option.key} {option.value}".strip()
    change = entry.get("change", "restart" if option.needs_restart else "reload")
    return [f"### `{option.key}`", layout.prose(entry["text"]), layout.bullets([
        f"Flag: `{flag}`", f"Environment variable: `{variable}`",
        f"Default: {_default(option, entry)}", f"To apply a change: {change}"])]


def text(sources: Sources) -> str:
    options = {option.key: option for option in _options(sources)}
    groups = sources.data("settings.toml")["groups"]
    layout.require_same("setting", options, (key for group in groups for key in group["settings"]),
                        "settings.toml")
    blocks = [layout.prose(_INTRO), layout.table(["Topic", "Settings"], (
        [group["title"], ", ".join(layout.link_to_heading(f"`{key}`") for key in group["settings"])]
        for group in groups))]
    for group in groups:
        blocks += [f"## {group['title']}", layout.prose(group.get("intro", ""))]
        for key, entry in group["settings"].items():
            blocks += _setting(options[key], entry, sources.helps["agent"])
    return layout.page("Settings", blocks)
