"""The handlers run, and the readers get what the page promises."""

import json

from reader import after
from reader import before
from tests.harness.timing import never_retried


@before("sudo muster events\n")
def an_event_precedes_the_reader(page):
    page.web1.run("muster send cache.drop user:7 && muster send marker x")
    # An agent shows an event to readers only when it has stored it.
    page.web2.expect("timeout 2 muster events --from-start --name marker; true", "marker")


@after("sudo muster events\n")
def the_reader_gets_the_next_event(page):
    reader = page.job("sudo muster events\n")
    reader.expect("hello")
    page.web1.run("muster send cache.drop user:8")
    with never_retried():
        reader.expect("cache.drop  from web-1: user:8")
        assert "user:7" not in reader.output()


@after("--cursor audit", nth=2)
def the_cursor_has_kept_the_event(page):
    note = "sent while nobody reads"
    if note not in page.output:  # if the reader was only late, the cursor still has the event
        with never_retried():
            page.web2.expect("muster events --type user --cursor audit --timeout 3s; true", note)
    assert note in page.output, page.output


@before("muster send nginx.reload")
def the_unit_reads(page):
    page.web2.expect("muster cursors list -o name", "nginx")


@after("muster send nginx.reload")
def the_command_ran_as_root(page):
    page.web2.expect("journalctl --unit nginx", "Reloaded")


@after("muster retained file")
def the_file_is_whole(page):
    original = page.web1.run("cat /etc/os-release")
    with never_retried():
        assert original in page.output, page.output


@after("--key dark-mode --retain", nth=2)
def the_value_is_gone(page):
    events = json.loads(page.web3.run("muster retained -o json"))["events"]
    assert [event["key"] for event in events] == ["os-release"], events
