"""Under each supervisor the service drains before its program ends. An isolated node stops."""

import json
import os
import subprocess
import tempfile

from disks import USER
from reader import after, before
from tests.harness import warning_lines

NEEDS_NODE = True
WARNINGS = warning_lines.ISOLATION  # the test disconnects two hosts

TOP = os.path.abspath(f"{os.path.dirname(__file__)}/../../..")
NODE = "pgrep --full '^node /srv/shop/server.mjs'"


def prepare(page):
    for host in page.hosts:
        host.write("/usr/local/bin/server", "#!/bin/sh\nexec nc -dkl 8080\n")
        host.run("chmod 755 /usr/local/bin/server")
    with tempfile.TemporaryDirectory() as folder:
        client = subprocess.check_output([f"{TOP}/tools/examples/pack", folder], text=True)
        for host in page.hosts:
            host.copy_in(client.splitlines()[0], f"/home/{USER}")


def expect_a_drain(page, host, stop):
    page.web3.expect(f"muster services web --member {host.name} --status up --expect 1")
    host.run(stop)
    page.web3.expect(f"muster history {host.name} -o jsonl", "service.draining")


@after("systemctl start web")
def under_systemd(page):
    expect_a_drain(page, page.web1, "systemctl stop web")


@before("supervisorctl update")
def the_reader_takes_a_moment(page):
    page.web2.expect("supervisorctl pid")


@after("supervisorctl update")
def under_supervisord(page):
    expect_a_drain(page, page.web2, "supervisorctl stop web")


@before("--on-isolation")
def the_host_is_cut_off(page):
    page.web3.run("nft 'add table inet cut; add chain inet cut in "
                  "{ type filter hook input priority 0; }; add rule inet cut in iif eth0 drop'")


@after("--on-isolation")
def the_program_has_ended(page):
    page.web3.run("! pgrep -x nc && systemctl is-active muster")
    page.web3.run("nft delete table inet cut")
    for host in page.hosts:
        host.expect("muster members --status 'alive!' --expect 3")


# ---- Node.js ----

def all_list_each_other(hosts):
    nodes = json.dumps({"nodes": [f"{host.address}:3000" for host in hosts]}).replace(" ", "")
    for host in hosts:
        host.expect("curl -fsS http://127.0.0.1:3000/", nodes)


@after("curl -fsS http://127.0.0.1:3000/")
def only_the_isolated_node_ends(page):
    all_list_each_other(page.hosts)
    others = [page.web1, page.web3]
    processes = [host.run(NODE) for host in others]
    page.web2.run("ip link set eth0 down")
    page.web2.expect("journalctl --unit shop", "status=5")
    page.web2.expect("systemctl show --property SubState shop", "start-pre")
    page.web2.run(f"! {NODE}")
    all_list_each_other(others)
    page.web2.run("ip link set eth0 up")
    all_list_each_other(page.hosts)
    assert [host.run(NODE) for host in others] == processes
