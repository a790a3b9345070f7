"""The hosts answer, and the tables are those of the page."""

import re

from reader import after
from reader import before


def assert_rows(page, *rows):
    lines = [re.sub(r"\s+", " ", line).strip() for line in page.output.splitlines()]
    for row in rows:
        assert any(line.startswith(row) for line in lines), f"{row}:\n{page.output}"


@after("sudo muster query version")
def the_odd_host_stands_out(page):
    assert_rows(page, "2 web-1, web-2 answered 1.4", "1 web-3 answered 1.3")
    assert page.output.index("1.4") < page.output.index("web-3"), page.output


@after("--member web-1 --member web-2")
def both_hosts_read_the_payload(page):
    assert len(re.findall(r"jq\s+\d", page.output)) == 2, page.output


@after("sudo muster query installed jq\n")
def the_third_host_is_accounted_for(page):
    assert_rows(page, "2 web-1, web-2 answered jq", "1 web-3 no_handler",
                "error: 1 of 3 members did not respond")


@before("sudo muster status --all")
def all_are_ready(page):
    for host in page.hosts:
        host.expect("muster status --check")


@after("sudo muster status --all")
def each_host_has_a_row(page):
    assert_rows(page, "web-1 * alive", "web-2 alive", "web-3 alive",
                "3 members: 3 answered, 3 ready", "Totals: 0 of 0 service instances up")
