"""The manual's table of the differences between Muster's clients and the plain ones.

A difference is allowed only for the clients that its row names.
"""

import functools
import re

from tests.harness import recipes

DRIVERS = {"httpx": {"python", "asyncio"}, "requests": {"requests"}, "Go": {"go"}, "Node": {"node"}}
DRIVERS["All"] = set().union(*DRIVERS.values())
# What the global fetch adds to a request.
FETCH_HEADERS = ("accept-encoding", "accept-language", "connection", "sec-fetch-mode", "user-agent")


@functools.cache
def _rows():
    section = recipes.source("src/manual/calls.md").split("## Differences from the plain client")[1]
    _, *rows = re.findall(r"^\| (.+?) \| (.+?) \|", section, re.MULTILINE)
    return {(topic, driver) for topic, clients in rows
            for client in clients.split(", ") for driver in DRIVERS[client]}


def applies(topic, language):
    return (topic, language) in _rows()


def normalize(outcome, language):
    """Removes the differences that affect every call."""
    if applies("Error type", language) and outcome.get("error") == "MusterError":
        outcome = outcome | {"error": "TypeError"}
    if applies("Default headers", language):
        outcome = outcome | {"requests": [
            {name: value for name, value in request.items() if name not in FETCH_HEADERS}
            for request in outcome["requests"]]}
    return outcome
