"""Generates event-types.md from the table of event types and event_types.toml."""

import re

import layout
from sources import Sources

_INTRO = """
These are the types that [event readers and handlers](events.md) can receive. The second column
shows whether a type comes from the agent, from a member that an application embeds with
[the library](library.md), or from both.

Only user events travel between hosts. Each agent generates all other events from its own
observations, so a handler for `member.failed` runs once on every host. A [query](queries.md) is not
an event, and event readers do not receive it.
"""


def _origins(sources: Sources) -> dict[str, str]:
    rows = sources.files["src/model/names.h"].partition(" kEventTypes[] = {")[2].partition("};")[0]
    return {name: ", ".join(origin for origin in ("agent", "library")
                            if f".in_{origin} = false" not in fields)
            for name, fields in re.findall(r'"([^"]+)"([^}]*)}', rows)}


def text(sources: Sources) -> str:
    origins = _origins(sources)
    groups = sources.data("event_types.toml")
    layout.require_same("event type", origins,
                        (name for group in groups.values() for name in group), "event_types.toml")
    blocks = [layout.prose(_INTRO)]
    for title, group in groups.items():
        blocks += [f"## {title}", layout.table(["Type", "Source", "Meaning"], (
            [f"`{name}`", origins[name], meaning] for name, meaning in group.items()))]
    return layout.page("Event types", blocks)
