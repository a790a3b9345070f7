"""Clients send requests throughout all deployments, and none may fail."""

import collections
import json
import os

import blocks
from reader import after
from reader import before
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
API = "curl -fsS --unix-socket /run/muster/agent.sock http://muster"
UNIT = "/etc/systemd/system/web-plain.service"
RETIRED = 'muster_service_retired{service="web"} 1'
earlier = {}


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


@after("disable --now web-green")
def only_the_configured_instances_are_up(page):
    page.web1.expect("muster services web --status up --expect 2 -o address", "10.0.1.13:8082")


def process_ids(page):
    return [host.run("systemctl show web-plain --property MainPID") for host in page.hosts[1:]]


def install(page, directory):
    for host in page.hosts[1:]:
        host.run(f"sed -i 's|^WorkingDirectory=.*|WorkingDirectory={directory}|' {UNIT} && "
                 "systemctl daemon-reload")


@before("sh deploy.sh")
def a_broken_release_stops_the_rollout(page):
    """It accepts connections but has no index.html, so a client would get a directory listing."""
    install(page, "/srv")
    first, second = process_ids(page)
    code, output = page.web1.type("sed 's/--timeout 1m/--timeout 3s/' deploy.sh >fast.sh\n"
                                  "sh fast.sh")
    assert code == 4, (code, output)
    earlier["ids"] = process_ids(page)
    assert earlier["ids"][0] != first and earlier["ids"][1] == second, earlier
    page.web1.expect("muster services web:8082 --member web-2 -o wide", "HTTP status 404")
    page.web1.expect("muster why web", "does not serve the path of the health check")
    assert set(next_responses(page)) == {"green web-3"}
    install(page, "/srv/green")


@after("sh deploy.sh")
def a_good_release_replaces_both_instances(page):
    assert all(old != new for old, new in zip(earlier["ids"], process_ids(page))), earlier
    responses_come_from(page, GREEN)


def failures(page):
    incidents = json.loads(page.web1.run(f"{API}/v1/incidents"))["incidents"]
    return [each["summary"] for each in incidents if each["failure"]]


@before("muster away")
def a_slow_request_is_open(page):
    """It reads a named pipe, and so lasts until 2 s after the announcement."""
    earlier["failures"] = failures(page)
    page.web3.run("mkfifo /srv/green/slow && systemd-run sh -c 'until muster members web-3 "
                  "--status away --expect 1; do sleep 0.2; done; sleep 2; : >/srv/green/slow'")
    page.web1.run("systemd-run sh -c 'curl -sI http://10.0.1.13:8082/slow >/run/slow'")
    page.web3.expect("grep -E 'wait_for_partner|fifo_open' /proc/$(systemctl show web-plain "
                     "--property MainPID --value)/task/*/wchan")


@after("--member web-3 --timeout 5m")
def the_reboot_was_no_failure(page):
    assert "200 OK" in page.web1.run("cat /run/slow"), "the open request was cut"
    responses_come_from(page, GREEN)
    assert failures(page) == earlier["failures"], failures(page)


@before("rm /etc/nginx/conf.d/web.conf")
def no_request_has_failed(page):
    page.web1.run(f"systemctl stop {' '.join(CLIENTS)}")
    counts = collections.Counter(responses(page))
    assert set(counts) == BLUE | GREEN, counts
    # nginx retries a GET on another instance, which would hide a failure that a POST would see.
    errors = page.web1.run("grep upstream /var/log/nginx/error.log", check=False)
    assert not errors, errors


@before("rm /etc/muster/muster.d/web.toml")
def a_running_service_cannot_be_retired(page):
    code, output = page.web1.type("sudo muster deregister web --retire")
    assert code == 1 and "is up" in output, (code, output)


@before("deregister web --retire")
def removing_healthy_instances_retires_nothing(page):
    for host in page.hosts:
        assert RETIRED not in host.run(f"{API}/metrics"), host.name


@after("deregister web --retire")
def it_is_retired_until_an_instance_is_up(page):
    assert RETIRED in page.web1.run(f"{API}/metrics")
    page.web2.run("systemctl start web")
    page.web1.expect("muster services web --status up --expect 1")
    assert RETIRED not in page.web1.run(f"{API}/metrics")
