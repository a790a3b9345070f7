"""web-3 is a new host, so only the command can lead it to the others."""

from reader import after


def prepare(page):
    page.web3.run("systemctl stop muster && rm -r /var/lib/muster")
    page.web1.expect("muster force-leave web-3 --prune")
    page.web3.run("systemctl start muster && muster members --expect 1")


@after("muster restart")
def it_has_joined(page):
    page.web1.expect("muster members --status alive", "web-3")
