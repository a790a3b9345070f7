"""The programs of the page work with the packed client. tools/examples/test covers Feathers."""

import os
import subprocess
import tempfile

from disks import USER
from reader import after

NEEDS_NODE = True

TOP = os.path.abspath(f"{os.path.dirname(__file__)}/../../..")


def prepare(page):
    with tempfile.TemporaryDirectory() as folder:
        packed = subprocess.check_output([f"{TOP}/tools/examples/pack", folder], text=True)
        page.web1.copy_in(packed.splitlines()[0], f"/home/{USER}")


@after("node members.mjs")
def lists_the_members(page):
    assert page.output.count(" alive") == 3, page.output


@after("node call.mjs")
def calls_the_service(page):
    assert "3 in stock" in page.output, page.output


@after("node cache.mjs")
def gets_its_own_event(page):
    job = page.job("node cache.mjs", page.web1)
    job.expect("3 of 3 hosts have it")
    job.expect("0 entries are left")


@after("node ask.mjs")
def accounts_for_each_host(page):
    assert "web-1 answered v" in page.output and page.output.count("no_handler") == 2, page.output


def finish(page):
    job = page.job("node watch.mjs", page.web1)
    job.expect("web-1 web-2 web-3")
    page.web2.run("muster leave")
    job.expect("web-1 web-3")
    finds_each_agent(page.web1)


def finds_each_agent(host):
    """One that root starts by hand; then that of the package, which starts after the program."""
    home = f"/home/{USER}"
    host.run("systemctl stop muster")
    host.run("systemd-run --unit by-hand muster agent --config /dev/null --name by-hand "
             "--cluster other --data-dir /root/by-hand --socket /var/lib/muster/agent.sock")
    host.expect(f"node {home}/members.mjs", "by-hand alive")
    host.run("systemctl kill --signal KILL by-hand")
    host.expect(f"! node {home}/members.mjs 2>&1", "ECONNREFUSED")
    host.run(f"systemd-run --unit early --uid {USER} --gid muster node {home}/watch.mjs")
    host.expect("journalctl --unit early", "trying again")
    host.run("systemctl start muster")
    host.expect("journalctl --unit early", "web-1 web-3")
    host.expect(f"test -S /var/lib/muster/agent.sock && node {home}/members.mjs", "web-1 alive")
