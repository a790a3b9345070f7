"""Hosts that know nothing of each other form a cluster through each kind of server."""

from reader import after, before

PACKAGES = ["postgresql", "redis-server"]

CERTIFICATES = """cd /etc/muster
new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes'
$new -subj /CN=authority -keyout ca.key -out ca.crt
$new -subj /CN=redis -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \\
  -addext subjectAltName=IP:10.0.1.13 -keyout redis.key -out redis.crt"""

REDIS = """bind 0.0.0.0
protected-mode no
tls-port 6380
tls-cert-file /etc/muster/redis.crt
tls-key-file /etc/muster/redis.key
tls-ca-cert-file /etc/muster/ca.crt
"""


def start_redis(host, name, config, *flags):
    host.write(f"/var/tmp/{name}.conf", config)
    host.run(f"systemd-run redis-server /var/tmp/{name}.conf {' '.join(flags)}")


def start_alone(page):
    for host in page.hosts:
        host.run("systemctl stop muster && rm /var/lib/muster/*")
    for host in page.hosts:
        host.run("echo none >/etc/muster/datastore; systemctl start muster")
        host.expect("muster members --expect 1")


def expect_cluster(page, scheme):
    for host in page.hosts:
        host.expect("muster members --status alive --expect 3")
        host.expect("muster presence list", f"3 rows in {scheme}://")


def prepare(page):
    page.web3.run(CERTIFICATES)
    for name in ("ca.crt", "redis.crt", "redis.key"):
        text = page.web3.run(f"cat /etc/muster/{name}")
        for host in page.hosts:
            host.write(f"/etc/muster/{name}", text + "\n")
            host.run(f"chown muster /etc/muster/{name}")
    start_redis(page.web3, "redis", REDIS)
    page.web3.expect("redis-cli ping", "PONG")
    start_alone(page)


@after("sudo muster restart")
def through_redis(page):
    expect_cluster(page, "redis")


@before("rediss://muster:change-me@10.0.1.13")
@before("CREATE ROLE")
def begin_again(page):
    start_alone(page)


@after("rediss://muster:change-me@10.0.1.13")
def through_tls(page):
    expect_cluster(page, "rediss")


@before("redis+sentinel://")
def start_sentinels(page):
    for host in page.hosts:
        start_redis(host, "sentinel", "sentinel monitor mymaster 10.0.1.13 6379 2\n", "--sentinel")
        host.expect("redis-cli -p 26379 SENTINEL MASTERS", "mymaster")
    start_alone(page)


@after("redis+sentinel://")
def through_sentinels(page):
    expect_cluster(page, "redis+sentinel")


@before("CREATE ROLE")
def start_postgresql(page):
    page.web3.run("""cd /etc/postgresql/*/main
        echo "listen_addresses = '*'" >>postgresql.conf
        echo 'hostssl muster muster 10.0.1.0/24 scram-sha-256' >>pg_hba.conf
        systemctl start postgresql""")
    page.web3.expect("pg_isready")


@after("postgresql://")
def through_postgresql(page):
    expect_cluster(page, "postgresql")


@after("FROM muster_presence")
def lists_the_hosts(page):
    assert all(host.address in page.output for host in page.hosts), page.output
