"""What the programs of the pages for Python and Go must do."""


def await_start(job):
    """It gets only the events that are sent after its stream has begun."""
    for text in "holding shop", "hello":
        job.expect(text)


def check(page, job):
    for text in "member web-3 alive", "event greeting gr\xfc\xdfe":
        job.expect(text)
    for name in page.web2.run("muster owners user:7 --count 2 -o name").split():
        job.expect(f"owner {name}")
    page.web2.expect("muster events --from-start --type user --timeout 1s || true", "shop.started")
    page.web1.run("systemctl stop muster")
    page.web2.run("muster send greeting meanwhile")
    page.web1.run("systemctl start muster")
    job.expect("event greeting meanwhile")
    page.web2.expect("muster services shop --status up --expect 1")
    page.web3.run("systemctl stop muster")
    job.expect("member.left web-3")
    assert job.output().count("gr\xfc\xdfe") == 1, job.output()
    job.stop()
    page.web2.expect("muster services shop --status down --expect 1")
