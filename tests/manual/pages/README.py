"""The README alone gives three hosts in a cluster with a name."""

from reader import after


@after("sudo muster members")
def three_hosts_are_in_the_named_cluster(page):
    for host in page.hosts:
        host.expect("muster members --status alive --expect 3")
        host.expect("muster status | grep ^Cluster", "shop-prod")
