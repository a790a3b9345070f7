"""The handlers run, and the readers get what the page promises."""

import json

from reader import after
from reader import before

DROPPED = "cat /var/lib/muster/dropped.log"


@after("muster send cache.drop")
def all_have_it(page):
    assert "received by 3 of 3" in page.output, page.output


@after(DROPPED)
def the_handler_ran_once_on_each_host(page):
    for host in page.hosts:
        assert host.expect(DROPPED, "\n") == "web-1 says: drop user:7"


@after("cat /var/lib/muster/failed.log")
def the_handler_names_the_failed_host(page):
    page.web1.expect("cat /var/lib/muster/failed.log", "web-3 failed: process frozen")
    for host in page.hosts:
        host.expect("muster members --status 'alive!' --expect 3")


@after("sudo muster events\n")
def the_reader_gets_the_next_event(page):
    reader = page.job("sudo muster events\n")
    reader.expect("hello")
    page.web1.run("muster send cache.drop user:8")
    reader.expect("cache.drop  from web-1: user:8")
    assert "user:7" not in reader.output()


@after("--cursor audit", nth=2)
def the_cursor_has_kept_the_event(page):
    assert "sent while nobody reads" in page.output, page.output


@before("muster send nginx.reload")
def the_unit_reads(page):
    page.web2.expect("muster cursors list -o name", "nginx")


@after("muster send nginx.reload")
def the_command_ran_as_root(page):
    page.web2.expect("journalctl --unit nginx", "Reloaded")


@after("muster retained file")
def the_file_is_whole(page):
    assert page.web1.run("cat /etc/os-release") in page.output, page.output


@after("--key dark-mode --retain", nth=2)
def the_value_is_gone(page):
    events = json.loads(page.web3.run("muster retained -o json"))["events"]
    assert [event["key"] for event in events] == ["os-release"], events
