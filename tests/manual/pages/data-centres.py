"""web-3 is the second zone. Its link breaks and heals."""

import re

from reader import after, before, wait_for

CUT = """nft 'add table inet cut; add chain inet cut in { type filter hook input priority 0; };
    add rule inet cut in iif eth0 drop'"""
OWNER = "muster -q owner job -o name 2>/dev/null"
VALUE = "muster retained config -o json | jq -r '.events[].payload'"


@after("muster members --tag")
def the_tag_selects_a_zone(page):
    page.web1.expect("muster members --tag zone=ams --expect 1", "web-3")


@after("muster sim --members")
def distance_raises_no_suspicion(page):
    assert re.search(r"Suspicions +0\b", page.output), page.output


@after("muster feed")
def only_the_own_zone_is_listed(page):
    assert "server 10.0.1.12:8080" in page.output and "10.0.1.13" not in page.output, page.output


@after("--near-min 2")
def too_few_are_near(page):
    assert "10.0.1.12:8080" in page.output and "10.0.1.13:8080" in page.output, page.output


@after("muster owner")
def each_zone_has_an_owner(page):
    owners = [host.run("muster -q owner job --near -o name").strip() for host in page.hosts]
    assert owners[0] == owners[1] != "web-3" == owners[2], owners


@before("muster sim --scenario")
def a_real_split_heals(page):
    sides = (page.web1, page.web3)
    page.web3.run(CUT)
    page.web1.expect("muster members --status failed --expect 1", "web-3")
    page.web3.expect("muster members --status failed --expect 2")
    # One side misses a single member, and the other is cut off.
    for host in sides:
        assert "lost_zones" not in host.run("muster status -o json")
    page.web1.expect("muster services web --member web-3 --status down --expect 1")
    assert page.web1.run(OWNER) != page.web3.run(OWNER)
    for host in sides:
        host.run(f"muster send split from-{host.name} && "
                 f"muster send config {host.name} --key k --retain")
    page.web3.run("nft delete table inet cut")
    for host, other in (sides, sides[::-1]):
        host.expect("muster members --status 'alive!' --expect 3")
        host.expect("muster services web --status up --expect 2")
        host.expect("muster events --name split --since 1h --timeout 1s; true",
                    f"from-{other.name}")
    for command in (OWNER, VALUE):
        wait_for(lambda: len({host.run(command) for host in page.hosts}) == 1, command)


@after("muster sim --scenario")
def the_simulated_split_heals(page):
    for line in ("False failures  0 ", "Other failures  400 ", "30 members shown as up"):
        assert line in page.output, page.output
