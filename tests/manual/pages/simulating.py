"""The commands print what the page shows."""

import os
import re

from reader import after

# The page shows a tolerance that is too short.
WARNINGS = ["a tolerance of 1.000s leaves no room", "exceeds the longest ack timeout of 500ms"]

with open(os.path.join(os.path.dirname(__file__), "../../../src/manual/simulating.md"),
          encoding="utf-8") as file:
    EXPLAINED, SIMULATED = re.findall(r"```text\n(.*?)\n```", file.read(), re.DOTALL)


def expect_rows(shown, output):
    """Only the titles: the figures change with the protocol."""
    for row in shown.split("\n"):
        assert row.split("  ")[0] in output, f"{row}\n{output}"


@after("--members 500")
def explains(page):
    expect_rows(EXPLAINED, page.output)
    assert re.search(r"limit per member +20.0 kB/s", page.output), page.output  # as in sizes.md


@after("--latency")
def warns(page):
    assert "raise --tolerance" in page.output, page.output


@after("--report")
def simulates(page):
    expect_rows(SIMULATED, page.output)
    assert page.web1.type("grep -q '<svg' out.html")[0] == 0


@after("--scenario")
def the_rack_fails(page):
    assert page.output.count("power-off") == 10, page.output
