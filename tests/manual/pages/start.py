"""The hosts have a firewall, which blocks the join until the reader opens the port."""

from reader import after, before

FIREWALL = """nft -f - <<END
flush ruleset
table inet filter {
  chain input {
    type filter hook input priority filter; policy drop;
    iif lo accept
    ct state established accept
  }
}
END"""


def prepare(page):
    for host in page.hosts:
        host.run(FIREWALL)


@before("nft insert")
def a_closed_port_stops_the_join(page):
    assert "no answer in time" in page.web2.run("muster join 10.0.1.11", check=False)


@after("muster join")
def all_see_all(page):
    for host in page.hosts:
        host.expect("muster members --status 'alive!' --expect 3")
        host.expect("muster status", "shop-prod")
        host.expect("muster config show | grep check-output", "cluster")


@after("muster doctor")
def all_are_well(page):
    assert page.output.count("no problem found") == 3, page.output


@after("muster doctor")
def the_group_can_look(page):
    page.web1.run("adduser ann muster")
    assert page.web1.type("muster members --expect 3")[0] == 0


@after("muster why")
def the_cause_is_named(page):
    assert ("web-3 failed because connections to 10.0.1.13:7946 are accepted but get no response. "
            "Either its agent is frozen") in page.output, page.output


@after("muster history")
def the_history_has_it(page):
    assert ("web-3 failed: connections are accepted but get no response: its agent is frozen"
            in page.output), page.output
    assert "FAILURE" in page.output, page.output
