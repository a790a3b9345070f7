"""Hosts that know nothing of each other form a cluster through each kind of server.

Only the page's own blocks install and configure the servers.
"""

from reader import after, before

SENTINEL = "REDISCLI_AUTH=watch-secret redis-cli -p 26379 SENTINEL"
SERVER = "REDISCLI_AUTH=admin-secret redis-cli"


def start_alone(page, meanwhile=":"):
    for host in page.hosts:
        host.run("systemctl stop muster && rm /var/lib/muster/*")
    for host in page.hosts:
        host.run(f"{meanwhile}; systemctl start muster")
        host.expect("muster members --expect 1")


def expect_cluster(page, scheme):
    for host in page.hosts:
        host.expect("muster members --status alive --expect 3")
        host.expect("muster presence list", f"3 records in {scheme}://")


def prepare(page):
    start_alone(page)


@after("sudo muster restart")
def through_redis(page):
    expect_cluster(page, "redis")


@before("rediss://muster:change-me@10.0.1.13")
@before("redis+sentinel://")
@before("CREATE ROLE")
def begin_again(page):
    start_alone(page, "echo none >/etc/muster/datastore")


@after("rediss://muster:change-me@10.0.1.13")
def through_tls(page):
    expect_cluster(page, "rediss")


@after("redis+sentinel://")
def through_sentinels_also_after_a_failover(page):
    expect_cluster(page, "redis+sentinel")
    for host in page.hosts:
        host.expect(f"{SENTINEL} CKQUORUM mymaster", "OK 3 usable")
    page.web1.expect(f"{SENTINEL} FAILOVER mymaster", "OK")
    page.web3.expect(f"{SERVER} INFO replication", "master_link_status:up")
    expect_cluster(page, "redis+sentinel")


@after("postgresql://")
def through_postgresql(page):
    expect_cluster(page, "postgresql")


@after("FROM muster_presence")
def lists_the_hosts(page):
    assert all(host.address in page.output for host in page.hosts), page.output
