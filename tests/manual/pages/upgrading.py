"""The newer and the older package are the present one, with other version numbers."""

from reader import after

REPACK = """cd ~ann && mkdir {0} && dpkg-deb --raw-extract muster_*.deb /tmp/{0} &&
    sed -i 's/^Version: .*/&{1}/' /tmp/{0}/DEBIAN/control && dpkg-deb -Znone --build /tmp/{0} {0}"""


def prepare(page):
    for host in page.hosts:
        host.run(REPACK.format("new", "+1"))
    page.web1.run(REPACK.format("old", "~1"))


def expect_restarts(page, host, suffix, count):
    assert host.run("dpkg-query --show muster").endswith(suffix)
    witness = page.web3 if host is page.web2 else page.web2
    history = f"muster history {host.name} -o jsonl"
    witness.expect(f"test $({history} | grep -c member.restarted) = {count}")
    said = witness.run(history)
    assert "member.left" not in said and "member.failed" not in said, said


@after("./new/")
def nobody_has_left(page):
    for host in page.hosts:
        expect_restarts(page, host, "+1", 1)


@after("./old/")
def the_way_back_works(page):
    expect_restarts(page, page.web1, "~1", 2)
