"""The README alone gives a demo, a cluster of three hosts, and an upstream list for nginx."""

import dataclasses
import os
import re

import checkout
from reader import after
from reader import before
from reader import wait_for

AGENT = "-- agent"
SERVICE = "-- run --service"


def without_times(table):
    return [re.sub(r"\b[\d.]+(?:ms|s|m)\b", "TIME", line).split()
            for line in table.strip().splitlines()]


def wait_for_row(page, pattern, words="members"):
    command = checkout.for_host(f"bazel run //:muster -- {words}", page.web1)
    wait_for(lambda: re.search(pattern, page.web1.type(command)[1]), f"web-1 shows '{pattern}'")


@after("tools/demo")
def the_demo_works(page):
    demo, tests = page.block.text.splitlines()
    assert "All steps worked" in checkout.run(demo)
    # It would start all tests again.
    assert os.access(f"{checkout.TOP}/{tests.split()[0]}", os.X_OK), tests


@after("--join=")
def the_third_host_does_the_same(page):
    text = page.block.text.replace(page.web2.address, page.web3.address)
    page.follow(dataclasses.replace(page.block, text=text,
                                    attributes={**page.block.attributes, "on": "web-3"}))
    for name in ("web-2", "web-3"):
        wait_for_row(page, rf"{name} +alive +\S+ +\S+ +[\d.]+ms")  # probed, so it has an RTT


@after("STATUS")
def members_prints_what_is_shown(page):
    assert without_times(page.output) == without_times(page.block.text), page.output


@before("presence list")
def the_agent_has_written_its_record(page):
    wait_for_row(page, r"web-1 \*", "presence list")


@after("presence list")
def the_record_lasts_an_hour(page):
    assert re.search(r"web-1 \* +10.0.1.11:7946 +\S+ +(?:59|60)m", page.output), page.output


@before("feed nginx")
def the_instance_has_passed_its_check(page):
    wait_for_row(page, r"web +web-2 +10.0.1.12:8080 +up", "services")


@after("feed nginx")
def the_feed_lists_the_instance(page):
    assert "server 10.0.1.12:8080;" in page.output, page.output


def finish(page):
    """A stopped agent is listed as `left`, and a killed one as `failed`."""
    page.job(SERVICE, page.web2).stop()
    page.job(AGENT, page.web3).stop()
    wait_for_row(page, "web-3 +left")
    page.job(AGENT, page.web2).stop("KILL")
    wait_for_row(page, "web-2 +failed")
    page.job(AGENT, page.web1).stop()
