"""One host lacks the name of the cluster, so its join fails."""

from reader import CONFIG, after, before

RESET = "systemctl stop muster && rm -r /var/lib/muster && systemctl start muster"


@before("grep -E")
def the_name_was_forgotten(page):
    page.web1.run(f"sed -i '1i cluster = \"shop-prod\"' {CONFIG}")
    for host in (page.web1, page.web3):
        host.run(RESET)
    said = page.web3.run("muster join 10.0.1.11", check=False)
    assert "belongs to cluster 'shop-prod', but this agent belongs to 'default'" in said, said


@after("grep -E")
def the_difference_is_shown(page):
    assert len(page.output.split("\n")) == 9, page.output
    assert "shop-prod" in page.output and "default" in page.output, page.output
