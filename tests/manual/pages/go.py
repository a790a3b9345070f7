"""The shop calls prices throughout a redeployment, and an event clears its cache."""

import tarfile
import tempfile
from pathlib import Path

from disks import USER
from reader import after
from reader import before
from reader import wait_for

SOURCE = Path(__file__).resolve().parents[3] / "src/go"
TEA = "curl -fsS localhost:8000/tea"
# Each path is new, so no response comes from the cache.
LOAD = "curl -sSN --rate 200/s -w '%{stderr}%{http_code}\\n' 'localhost:8000/[1-100000]'"


def statuses(page):
    return page.web1.run("cat /run/statuses").split("\n")[:-1]


def prepare(page):
    with tempfile.TemporaryDirectory() as directory:
        path = f"{directory}/muster-go-0.0.0.tar.gz"
        with tarfile.open(path, "w:gz") as archive:
            archive.add(SOURCE, "muster-go")
        page.web1.copy_in(path, f"/home/{USER}")


@before("systemctl restart prices")
def start_the_calls(page):
    page.web1.expect("muster services prices --status up --expect 2")
    page.web1.write("/run/statuses", "")
    page.web1.write("/run/load", f"exec {LOAD} >/dev/null 2>>/run/statuses")
    page.web1.run("systemd-run --unit load sh /run/load")
    wait_for(lambda: statuses(page), "the first calls")


@after("systemctl restart prices")
def no_call_has_failed(page):
    wait_for(lambda: len(statuses(page)) >= 1000, "1,000 calls")
    page.web1.run("systemctl stop load")
    assert set(statuses(page)) == {"200"}, set(statuses(page))


@before("-X PUT")
def the_price_is_cached(page):
    page.web1.run(f"{TEA} >/run/cached && {TEA} | cmp - /run/cached")


@after("-X PUT")
def the_cache_is_cleared(page):
    page.web1.expect(f"{TEA} | grep -vFf /run/cached", "3 euros")
