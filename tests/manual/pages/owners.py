"""A job runs on one host. During a network partition, its key has two owners."""

from reader import after

OWNER = "muster owner nightly-report --settled 1s --quiet"


@after("muster owner nightly-report")
def one_host_runs_the_job(page):
    assert page.output.count("this host makes the report") == 1, page.output


def finish(page):
    name = page.web1.run(OWNER)
    owner, = (host for host in page.hosts if host.name == name)
    other = page.web2 if owner is page.web3 else page.web3
    other.run("ip link set eth0 down")
    other.expect("muster owner nightly-report --quiet", other.name)
    other.expect(f"! {OWNER} --timeout 2s", "no peer is responding")
    owner.expect(OWNER, owner.name)
