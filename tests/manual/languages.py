"""What the programs of the pages for Python and Go must do."""

from disks import USER

LOG = "journalctl --unit second --output cat"


def await_start(job):
    """It gets only the events that are sent after its stream has begun."""
    for text in "holding shop", "hello":
        job.expect(text)


def check(page, job, command):
    """`command` starts the program in the user's home directory."""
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
    start = f"systemd-run --working-directory /home/{USER}"
    page.web1.run(f"{start} --unit second {command}")
    takes_over_the_service(page, job)
    survives_an_empty_data_directory(page)
    page.web1.run("systemctl stop second")
    page.web2.expect("muster services shop --status up --expect 0")
    page.web2.power_off()
    page.web1.expect("muster members 2>&1", "warning:")
    page.web1.run(f"{start} --unit isolated {command}")
    page.web1.expect("journalctl --unit isolated --output cat", "warning:")


def takes_over_the_service(page, job):
    page.web1.expect(LOG, "service_held")
    job.stop()
    page.web1.expect(LOG, "holding shop")
    page.web2.expect("muster services shop --status up --expect 1")


def survives_an_empty_data_directory(page):
    page.web1.run("systemctl stop muster && find /var/lib/muster/ -mindepth 1 -delete")
    page.web1.run("systemctl start muster")
    page.web1.expect(f"muster join {page.web2.address}")
    page.web1.expect(f"{LOG} | sed -n '/^gap/,$p'", "hello")
    page.web2.run("muster send greeting afterwards")
    page.web1.expect(LOG, "event greeting afterwards")
    page.web2.expect("muster services shop --status up --expect 1")
