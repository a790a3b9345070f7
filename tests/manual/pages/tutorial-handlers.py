"""Both scripts run after a reload, and write what the page shows."""

from reader import after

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
