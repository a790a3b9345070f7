"""Each procedure has its effect, and the tables of files.md agree with real agents and the code.

Those tables are checked here, because files.md has no commands and so needs no hosts of its own.
"""

import fnmatch
import glob
import json
import os
import re

from reader import after, before

TOP = os.path.abspath(f"{os.path.dirname(__file__)}/../../..")
FOLDER = "/var/lib/muster"
API = "curl -fsS --unix-socket /run/muster/agent.sock http://muster/v1"
ids = {}


def read(path):
    with open(os.path.join(TOP, path), encoding="utf-8") as opened:
        return opened.read()


def table(heading):
    """The first table below a heading: each name in the first column, with the last column."""
    text = read("src/manual/files.md").split(f"## {heading}\n")[1]
    rows = re.search(r"(?m)(^\| `.*\n)+", text).group().splitlines()
    return {name: row.split(" | ")[-1]
            for row in rows for name in re.findall("`(.*?)`", row.split(" | ")[0])}


def id_of(host):
    return json.loads(host.expect("muster status -o json"))["id"]


def expect_three(page):
    for host in page.hosts:
        host.expect("muster members --status 'alive!' --expect 3")


def crash(host):
    """In one step, because systemd would start a killed agent again after 2 s."""
    folder = "/run/systemd/system/muster.service.d"
    host.run(f"""set -e; mkdir {folder}
        printf '[Service]\\nKillSignal=KILL\\n' >{folder}/crash.conf
        systemctl daemon-reload; systemctl stop muster; rm -r {folder}; systemctl daemon-reload""")


def prepare(page):
    """A cluster with a key, and with all that an agent keeps."""
    key = page.web1.run("muster -q keygen")
    for host in page.hosts:
        host.run(f"systemctl stop muster && echo {key} | "
                 f"install -o muster -m 600 /dev/stdin {FOLDER}/keys")
    for host in page.hosts:
        host.run("systemctl start muster")
    expect_three(page)
    for host in (page.web1, page.web3):
        host.run(f"{API}/services/ssh:22 -X PUT -d {{}}")
        host.run(f"""{API}/services/box:22 -X PUT -d '{{"address": "{host.address}"}}'""")
    page.web3.run("muster tags set rack=r7 && muster send config one --key k --retain --wait all")
    ids["first"] = id_of(page.web3)


def compare_files(page):
    host, listed = page.web3, table("The data directory")
    host.run(f"systemctl stop muster && yes | head -c 9000 >{FOLDER}/presence.db && "
             "systemctl start muster")
    host.expect(f"cd {FOLDER} && ls servers.jsonl addressed.jsonl presence.db.damaged-1 *.db-wal")
    real = set(host.run(f"ls -A {FOLDER}").split())
    # An agent without the unit has its sockets in the folder.
    real.update(host.run("""muster agent --advertise 127.0.0.9:7950 --data-dir /tmp/plain 2>&- >&- &
        muster -q wait --for 'count>=1' --timeout 1m --agent /tmp/plain/agent.sock &&
        ls /tmp/plain; kill $!""").split())
    fleeting = {"identity.new", "presence.db-journal"}  # they are there only for a moment
    fleeting.add("events.db-pending")  # see tests/system/storage
    fleeting.add("tries")  # only a host with a handler has it
    # See tests/system/clusters.
    fleeting.update(("cluster.json", "former-peers.json", "last-change.json",
                     "events-of-staging.db"))
    fleeting.update(("members.jsonl.changes", "maintenance.json"))  # see tests/compat
    in_code = set(fleeting)
    for path in glob.glob("src/agent/**/*.cc", root_dir=TOP, recursive=True) + glob.glob(
            "src/store/**/*.[ch]*", root_dir=TOP, recursive=True):
        in_code.update(re.findall(r'"/(\w+\.[a-z]+)"', read(path)))
    assert "events.db" in in_code, in_code
    for name in real | in_code:
        assert any(fnmatch.fnmatch(name, row) for row in listed), f"the table lacks {name}"
    for row in listed:
        assert fnmatch.filter(real | fleeting, row), f"no agent has written {row}"


@before("muster away")
def the_tables_of_files_are_right(page):
    compare_files(page)
    page.web1.run(f"ls -d {' '.join(table('Installed files'))}")


@after("muster away")
def the_reboot_was_an_absence(page):
    expect_three(page)
    seen = [json.loads(line)["type"]
            for line in page.web1.run("muster history web-3 -o jsonl").splitlines()]
    since = seen[seen.index("member.away"):]
    assert not {"member.failed", "member.left"} & set(since), seen


@after("muster away")
def only_an_absence_ends_as_a_failure(page):
    page.web2.run("systemctl stop muster")
    page.web1.expect("muster members --status left", "web-2")
    page.web2.run("systemctl start muster")
    expect_three(page)
    page.web2.run("muster away --for 5s && systemctl stop muster")
    page.web1.expect("muster members --status failed", "web-2")
    page.web2.run("systemctl start muster")
    expect_three(page)


@after("tar -cz")
def what_may_be_deleted_does_no_harm(page):
    assert page.web3.run("stat -c %a ~ann/muster-backup.tar.gz") == "600"
    names = [name for name, may in table("The data directory").items()
             if not may.startswith("No.")]
    page.web3.run(f"systemctl stop muster && cd {FOLDER} && rm -f {' '.join(names)}")
    assert page.web3.run(f"ls {FOLDER}").split() == ["identity", "identity.bak", "keys"]
    page.web3.run("systemctl start muster")
    expect_three(page)
    assert id_of(page.web3) == ids["first"]
    page.web3.expect("muster retained config", "one")


@before("tar -xz")
def the_disk_is_lost(page):
    page.web3.run("muster send config two --key k --retain --wait all")
    crash(page.web3)
    page.web3.run(f"rm -r {FOLDER} /etc/muster/muster.toml && systemctl start muster")


@after("tar -xz")
def it_is_the_same_member(page):
    assert id_of(page.web3) == ids["first"]
    page.web1.expect("muster members --tag rack=r7 --status alive --expect 1")
    for service in "ssh", "box":
        page.web3.expect(f"muster services {service} --member web-3 --status up --expect 1")
    page.web3.expect("muster retained config", "two")
    page.web3.run("muster send hello --wait all --timeout 1m")


@before("muster join")
def a_new_host_takes_its_place(page):
    crash(page.web3)
    page.web1.expect("muster members --status failed", "web-3")
    page.web3.run(f"find {FOLDER} -type f ! -name keys -delete && systemctl start muster")


@after("muster join")
def the_old_one_is_replaced(page):
    page.web1.expect(f"muster member {ids['first']} -o json", '"replaced"')


@after("force-leave web-3")
def only_the_new_one_is_listed(page):
    page.web2.expect("muster members --expect 3 -o wide", id_of(page.web3))


@before("! -name keys")
def a_copy_is_refused(page):
    copy = page.web2.run(f"cat {FOLDER}/identity")
    page.web3.run("systemctl stop muster")
    page.web3.write(f"{FOLDER}/identity", copy + "\n")
    page.web3.run("systemctl start muster", check=False)
    page.web3.expect("systemctl show muster --property ExecMainStatus", "=6")


@after("! -name keys")
def the_copy_is_a_member_of_its_own(page):
    expect_three(page)
    ids["copy"] = id_of(page.web3)
    assert ids["copy"] != id_of(page.web2)


@after("sudo muster restart")
def it_is_renamed(page):
    page.web1.expect("muster members shop-3 --status alive -o wide", ids["copy"])


@after("apt purge")
def it_has_left(page):
    page.web1.expect("muster members --status left", "shop-3")
    page.web3.run(f"test ! -e {FOLDER} && test ! -e /etc/muster")


@before("force-leave web-2")
def a_host_dies(page):
    crash(page.web2)
    page.web1.expect("muster members --status failed", "web-2")


@after("force-leave web-2")
def the_dead_host_has_left(page):
    page.web1.expect("muster members --status left", "web-2")


@after("muster-batch.service")
def the_host_is_in_two_clusters(page):
    assert "batch, profile lan" in page.output and ":7947" in page.output, page.output
    page.web1.expect("muster status", "default, profile lan")
    page.web1.run("systemctl reload muster-batch && "
                  "muster restart --agent /run/muster-batch/agent.sock")


@before("MUSTER_AGENT")
def the_two_agents_have_started(page):
    for job in page.jobs:
        job.expect("listening")


@after("MUSTER_AGENT")
def lists_the_two_agents(page):
    assert "web-1-127.0.0.1" in page.output and "2 alive" in page.output, page.output
