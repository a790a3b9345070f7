"""Under each supervisor the service is up, and it drains before its program ends."""

from reader import after, before


def prepare(page):
    for host in page.hosts:
        host.write("/usr/local/bin/server", "#!/bin/sh\nexec nc -dkl 8080\n")
        host.run("chmod 755 /usr/local/bin/server")


def expect_a_drain(page, host, stop):
    page.web3.expect(f"muster services web --member {host.name} --status up --expect 1")
    host.run(stop)
    page.web3.expect(f"muster history {host.name} -o jsonl", "service.draining")


@after("systemctl start web")
def under_systemd(page):
    expect_a_drain(page, page.web1, "systemctl stop web")


@before("supervisorctl update")
def the_reader_takes_a_moment(page):
    page.web2.expect("supervisorctl pid")


@after("supervisorctl update")
def under_supervisord(page):
    expect_a_drain(page, page.web2, "supervisorctl stop web")


@before("--on-isolation")
def the_host_is_cut_off(page):
    page.web3.run("nft 'add table inet cut; add chain inet cut in "
                  "{ type filter hook input priority 0; }; add rule inet cut in iif eth0 drop'")


@after("--on-isolation")
def the_program_has_ended(page):
    page.web3.run("! pgrep -x nc && systemctl is-active muster")
