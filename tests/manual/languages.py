"""What the programs of the pages for Python and Go must do."""

from disks import USER

LOG = "journalctl --unit second --output cat"
HOME = f"/home/{USER}"
AS_USER = f"setpriv --reuid {USER} --regid muster --clear-groups"
TOKEN = "0123456789abcdef" * 2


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
    start = f"systemd-run --working-directory {HOME}"
    page.web1.run(f"{start} --unit second {command}")
    takes_over_the_service(page, job)
    survives_an_empty_data_directory(page)
    page.web1.run("systemctl stop second")
    page.web2.expect("muster services shop --status up --expect 0")
    page.web2.power_off()
    page.web1.expect("muster members 2>&1", "warning:")
    page.web1.run(f"{start} --unit isolated {command}")
    page.web1.expect("journalctl --unit isolated --output cat", "warning:")
    page.web1.run("systemctl stop isolated")
    finds_each_agent(page.web1, command)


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


def finds_each_agent(host, command):
    """The order is that of the CLI: MUSTER_AGENT, the user's own agent, then the system's."""
    def expect(text, user="", variables=""):
        program = f"{user} env HOME={HOME} {variables} timeout 2 {command}"
        host.expect(f"cd {HOME}; {program}; true", text)

    def start(name, flags, user="root"):
        host.run(f"systemd-run --unit {name} --uid {user} muster agent --config /dev/null "
                 f"--name {name} --cluster {name} {flags}")

    expect(f"member {host.name} alive", AS_USER)

    # As in the README, but the package's agent has port 7946.
    host.run(f"umask 077; cd {HOME}; echo use {TOKEN} >tokens; echo {TOKEN} >token", user=USER)
    start("own", f"--advertise {host.address}:7950 --bind 0.0.0.0:7950 "
                 f"--http 127.0.0.1:7980 --http-tokens {HOME}/tokens", USER)
    expect("member own alive", AS_USER)
    expect(f"member {host.name} alive")
    for address in "/run/muster/agent.sock", "unix:/run/muster/agent.sock":
        expect(f"member {host.name} alive", AS_USER, f"MUSTER_AGENT={address}")
    for address in "127.0.0.1:7980", "http://127.0.0.1:7980":
        expect("holding shop", AS_USER, f"MUSTER_AGENT={address} MUSTER_TOKEN_FILE=token")

    start("loopback", "--advertise 127.0.0.2:7951", USER)
    expect("several agents are running", AS_USER)
    host.run("systemctl kill --signal KILL own")
    expect("member loopback alive", AS_USER)

    host.run("systemctl stop loopback muster && rm -r /var/lib/muster")
    expect("no agent is running", AS_USER)
    start("by-root", f"--advertise {host.address}")
    expect("member by-root alive")
