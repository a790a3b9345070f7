"""Clients send requests throughout all deployments, and none may fail."""

import collections
import os

import blocks
from reader import after
from reader import wait_for

TUTORIAL = os.path.join(os.path.dirname(__file__), "../../../src/manual/tutorial-nginx.md")
BLUE = {"web-2", "web-3"}
GREEN = {"green web-2", "green web-3"}
LOAD = """
import time, urllib.request
with open("/run/responses", "a", buffering=1) as log:
    for _ in range(100_000):
        try:
            log.write(urllib.request.urlopen("http://127.0.0.1/", timeout=60).read().decode())
        except Exception as error:
            log.write(f"{error!r}\\n")
        time.sleep(0.04)
"""
CLIENTS = ["load-1", "load-2"]


def responses(page):
    return page.web1.run("cat /run/responses").splitlines()


def next_responses(page, count=42):
    start = len(responses(page))
    wait_for(lambda: len(responses(page)) >= start + count, f"{count} more responses")
    return responses(page)[start:start + count]


def responses_come_from(page, names):
    wait_for(lambda: set(next_responses(page)) == names, f"the responses come from {names}")


def prepare(page):
    with open(TUTORIAL, encoding="utf-8") as opened:
        steps = [block for block in blocks.read(opened.read())[0] if block.needs_hosts]
    last, = (step for step in steps if "enable --now muster-feed@web" in step.text)
    for step in steps[:steps.index(last) + 1]:
        page.follow(step)
    page.web1.write("/run/load.py", LOAD)
    page.web1.write("/run/responses", "")
    for client in CLIENTS:
        page.web1.run(f"systemd-run --unit {client} python3 /run/load.py")
    responses_come_from(page, BLUE)


@after("systemctl restart web")
def both_instances_are_replaced(page):
    page.web1.expect("muster services web --status up --tag color=blue --expect 2")
    responses_come_from(page, BLUE)


@after("systemctl start web-green")
def the_canary_gets_a_small_share(page):
    responses_come_from(page, BLUE | {"green web-2"})
    sample = collections.Counter(next_responses(page, 210))
    assert 5 <= sample["green web-2"] <= 20, sample


@after("enable --now web-green")
def green_gets_no_requests_yet(page):
    page.web1.expect("muster services web --status up --expect 4")
    assert set(next_responses(page)) == BLUE


@after("s/color=blue/color=green/")
@after("disable --now web")
def green_gets_all_requests(page):
    responses_come_from(page, GREEN)


def finish(page):
    page.web1.run(f"systemctl stop {' '.join(CLIENTS)}")
    counts = collections.Counter(responses(page))
    assert set(counts) == BLUE | GREEN, counts
    # nginx retries a GET on another instance, which would hide a failure that a POST would see.
    errors = page.web1.run("grep upstream /var/log/nginx/error.log", check=False)
    assert not errors, errors
