"""The manual's clusters.md: a cluster is renamed, or a host moves to another one."""

import glob
import json
import os
import re
import shutil

from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import ReleasedTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import save
from tests.harness.rack import stays
from tests.harness.rack import until


def values(host):
    return {each["key"]: each["payload"] for each in host.get("/v1/retained").get("events", [])}


def name(host, cluster):
    return write(f"{host.data}.toml", f'cluster = "{cluster}"\n', 0o600)


def rename(host, cluster):
    name(host, cluster)
    host.succeeds("restart")


def start_after(host, days):
    host.stop()
    host.environment |= {
        "LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0],
        "FAKETIME": f"+{days}d", "FAKETIME_DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1"}
    host.start()


def follow(host):
    file = f"{host.data}.events"
    host.spawn("sh", "-c", f'exec "$@" >>{file}', "-",
               *host.command("events --type user --cursor app -o jsonl"))
    host.says("cursors list", 0, "1 cursor")
    return lambda: {event["key"]: event.get("payload", "") for event in
                    map(json.loads, read(file).split("\n")[:-1])}


class Clusters(RackTest):
    def start(self, cluster, program=None):
        host = self.rack.add()
        host.program = program or host.program
        host.flags = [f"--config={name(host, cluster)}"]
        host.start()
        return host

    def form(self, cluster, count, program=None):
        """Its keys `db` and `CLUSTER` have its name as their value."""
        hosts = [self.start(cluster, program) for _ in range(count)]
        for host in hosts[1:]:
            host.succeeds(f"join {hosts[0].ip}")
        meet(hosts)
        save(hosts)
        for key in ("db", cluster):
            hosts[0].succeeds(f"send config {cluster} --key {key} --retain --wait all")
        return hosts

    def join(self, host, other):
        host.succeeds(f"join {other.ip}")


class ClustersTest(Clusters):
    def test_a_renamed_cluster_keeps_its_values_and_takes_new_hosts(self):
        hosts = self.form("old", 3)
        rename(hosts[0], "new")
        note = json.loads(read(f"{hosts[0].data}/cluster.json"))
        assert (note["cluster"], len(note["mates"]), len(note["awaited"])) == ("old", 2, 2), note
        for host in hosts[1:]:
            rename(host, "new")
            host.succeeds(f"join {hosts[0].ip}")
        hosts.append(self.start("new"))
        hosts[-1].succeeds(f"join {hosts[0].ip}")
        for host in hosts:
            until(lambda: values(host), {"db": "old", "old": "old"})
            until(lambda: os.path.exists(f"{host.data}/cluster.json"), False)
            assert "cluster.data" not in host.log(), host.log()

    def test_force_leave_ends_a_rename_that_waits_for_a_retired_host(self):
        *hosts, retired = self.form("old", 3)
        retired.stop()
        for host in hosts:
            rename(host, "new")
        hosts[1].succeeds(f"join {hosts[0].ip}")
        hosts[0].says("status --check", 0, "is pending", "run: muster force-leave n3")
        hosts[0].succeeds("force-leave n3")
        for host in hosts:
            until(lambda: os.path.exists(f"{host.data}/cluster.json"), False)
        newcomer = self.start("new")
        newcomer.succeeds("send config own --key mine --retain")
        newcomer.succeeds(f"join {hosts[0].ip}")
        for host in *hosts, newcomer:
            until(lambda: values(host), {"db": "old", "old": "old", "mine": "own"})

    def test_a_member_that_is_down_does_not_stop_sends_during_a_rename(self):
        first, second, down, retired = self.form("old", 4)
        retired.stop()
        for host in first, second, down:
            rename(host, "new")
        for host in second, down:
            host.succeeds(f"join {first.ip}")
        until(lambda: len(json.loads(read(f"{second.data}/cluster.json"))["awaited"]), 1)
        save([second])
        down.power_off()
        second.succeeds("restart")
        until(lambda: "warning" in second.get("/v1/members"), False)
        second.says("status --check", 0, "is pending")
        second.succeeds("send config later --key db --retain")
        until(lambda: values(first)["db"], "later")

    def test_new_hosts_that_have_only_sent_events_may_join_a_pending_rename(self):
        *hosts, retired = self.form("old", 3)
        retired.stop()
        for host in hosts:
            rename(host, "new")
        hosts[1].succeeds(f"join {hosts[0].ip}")
        hosts[0].says("status --check", 0, "is pending")
        first, second = self.start("new"), self.start("new")
        second.succeeds(f"join {first.ip}")
        second.succeeds("send hello --wait all")
        first.succeeds(f"join {hosts[0].ip}")
        for host in *hosts, first, second:
            until(lambda: values(host), {"db": "old", "old": "old"})

    def test_events_from_before_the_join_move_with_the_host(self):
        [prod], [host] = self.form("prod", 1), self.form("staging", 1)
        host.succeeds("send note stale")
        rename(host, "prod")
        host.succeeds("send note early")
        host.succeeds(f"join {prod.ip}")
        host.says("history", 0, "archived in")
        host.succeeds("send note late --wait all")

        def notes(each):
            lines = each.run("events --name note --from-start --timeout 1s -o jsonl")[1]
            return re.findall(r'"payload":"(\w+)"', lines)
        until(lambda: notes(prod), ["early", "late"])
        until(lambda: notes(host), ["late"])

    def test_moved_hosts_bring_nothing_along_whoever_dials(self):
        prod, staging = self.form("prod", 1), self.form("staging", 4)
        for host in staging[:3]:
            rename(host, "prod")
        staging[0].kill()
        staging[0].start()
        staging[1].succeeds(f"join {staging[0].ip}")
        prod[0].succeeds(f"join {staging[0].ip}")
        staging[2].succeeds("send config early --key mine --retain")
        staging[2].succeeds(f"join {staging[1].ip}")
        wanted = {"db": "prod", "prod": "prod", "mine": "early"}
        for host in staging[:3]:
            host.says("history", 0, "archived in", "events-of-staging.db")
            until(lambda: values(host), wanted)
        staging[0].succeeds("restart")
        stays(lambda: values(prod[0]), wanted, 2)
        assert prod[0].get("/v1/status")["findings"] == []

    def test_an_outdated_archive_does_not_return_with_the_old_name(self):
        [host] = self.form("old", 1)
        host.stop()
        shutil.copy(f"{host.data}/events.db", f"{host.data}/events-of-old.db")
        host.start()
        host.succeeds("send config later --key db --retain")
        rename(host, "new")
        rename(host, "old")
        until(lambda: values(host), {"db": "later", "old": "old"})
        assert os.path.exists(f"{host.data}/events-of-old.db.1")

    def test_the_old_name_or_one_command_brings_the_data_back(self):
        (prod,), (host,) = self.form("prod", 1), self.form("staging", 1)
        rename(host, "prod")
        host.succeeds(f"join {prod.ip}")
        until(lambda: values(host), {"db": "prod", "prod": "prod"})
        remedy = re.search(r"run: muster (restart \S+)", host.says("doctor", 3, "were archived"))[1]
        rename(host, "staging")
        until(lambda: values(host), {"db": "staging", "staging": "staging"})
        rename(host, "prod")
        until(lambda: values(host), {"db": "prod", "prod": "prod"})
        host.succeeds(f"join {prod.ip}")
        host.says("restart --restore ../nothing", 2, "there is no archived data", "../nothing")
        host.succeeds(remedy)
        until(lambda: values(prod).get("staging"), "staging")

    def test_a_long_downtime_changes_no_value(self):
        [host] = self.form("busy", 1)
        start_after(host, 8)
        host.succeeds("send config new --key early --retain")
        stays(lambda: values(host), {"db": "busy", "busy": "busy", "early": "new"})
        host.says("status --check", 0)
        assert not glob.glob(f"{host.data}/events-of-*")

    def skip_the_wait(self, host):
        """This saves waiting for a day. The other hosts learn of the end from this one."""
        if len(host.members()) > 1:
            save([host])
        host.kill()
        path = f"{host.data}/cluster.json"
        write(path, json.dumps(json.loads(read(path)) | {"waited_ms": 86_398_000}), 0o600)
        host.start()

    def test_a_spare_host_takes_no_values_away_after_one_was_retired(self):
        spare = self.start("new")
        *hosts, retired = self.form("old", 3)
        for host in hosts:
            rename(host, "new")
        retired.kill()
        self.join(hosts[1], hosts[0])
        hosts[0].says("status --check", 0, "the rename from 'old' is pending")
        hosts[1].succeeds("send config later --key later --retain --wait all")
        hosts[0].succeeds("restart")
        self.join(spare, hosts[0])
        for host in (spare, *hosts):
            until(lambda: values(host), {"db": "old", "old": "old", "later": "later"})
            host.says("status --check", 0)
            assert "cluster.data" not in host.log(), host.log()

    def test_a_rename_ends_without_a_retired_host_after_forget_after(self):
        *hosts, retired = self.form("old", 3)
        retired.kill()
        for host in hosts:
            rename(host, "new")
        self.skip_the_wait(hosts[0])
        self.join(hosts[1], hosts[0])
        for host in hosts:
            until(lambda: os.path.exists(f"{host.data}/cluster.json"), False)
            assert "pending" not in host.says("status --check", 0)
            assert values(host) == {"db": "old", "old": "old"}

    def test_a_second_rename_may_begin_before_the_first_one_ends(self):
        *hosts, retired = self.form("old", 3)
        retired.kill()
        for host in hosts:
            rename(host, "mid")
        self.join(*hosts)
        hosts[1].succeeds("send config mid --key mid --retain --wait all")
        hosts.append(self.start("mid"))
        self.join(hosts[2], hosts[1])
        meet(hosts)
        rename(hosts[0], "new")
        self.skip_the_wait(hosts[1])
        for host in hosts[1:]:
            until(lambda: os.path.exists(f"{host.data}/cluster.json"), False)
        new = self.start("new")
        self.join(new, hosts[0])
        for host in hosts[1:]:
            rename(host, "new")
            self.join(host, new)
        hosts[1].succeeds("send config new --key new --retain --wait all")
        for host in (new, *hosts):
            until(lambda: values(host), {"db": "old", "old": "old", "mid": "mid", "new": "new"})
            assert "cluster.data" not in host.log(), host.log()

    def test_a_cluster_may_get_its_first_values_during_a_rename(self):
        hosts = [self.start("old") for _ in range(2)]
        self.join(*hosts)
        save(hosts)
        rename(hosts[0], "new")
        for host in hosts:
            host.succeeds(f"send config set --key {host.name} --retain")
        rename(hosts[1], "new")
        self.join(*hosts)
        for host in hosts:
            until(lambda: values(host), {"n1": "set", "n2": "set"})

    def test_a_new_host_may_start_first_and_publish_while_it_joins(self):
        hosts, new = self.form("old", 2), self.rack.add()
        new.flags = ["--cluster=new", f"--join={hosts[0].ip}"]
        new.start()
        new.succeeds("send config early --key mine --retain")
        for host in hosts:
            rename(host, "new")
            self.join(host, new)
        for host in (new, *hosts):
            until(lambda: values(host), {"db": "old", "old": "old", "mine": "early"})
            until(lambda: os.path.exists(f"{host.data}/cluster.json"), False)
            assert "cluster.data" not in host.log(), host.log()

    def test_a_restarted_cluster_that_invites_a_moved_host_keeps_its_values(self):
        prod, staging = self.form("prod", 2), self.form("staging", 2)
        staging[0].succeeds("send config newer --key db --retain --wait all")
        rename(staging[0], "prod")
        for host in prod:
            host.succeeds("restart")
        self.join(prod[0], staging[0])
        staging[0].says("status --check", 3, "were archived")  # prod has no key `staging`
        staging[0].succeeds("restart")
        for host in (staging[0], *prod):
            until(lambda: values(host), {"db": "prod", "prod": "prod"})
            host.says("status --check", 0)

    def test_a_new_host_does_not_carry_the_values_of_a_moved_one(self):
        (prod,), (moved,), new = self.form("prod", 1), self.form("staging", 1), self.start("prod")
        rename(moved, "prod")
        self.join(new, moved)
        until(lambda: values(new), {"db": "staging", "staging": "staging"})
        new.kill()
        new.start()
        self.join(new, prod)
        for host in (moved, new, prod):
            until(lambda: values(host), {"db": "prod", "prod": "prod"})
        moved.says("status --check", 3, "were archived", "--restore")

    def test_the_check_fails_until_the_operator_has_looked_at_an_archive(self):
        hosts, others = self.form("old", 2), [self.start("new") for _ in range(2)]
        self.join(*others)
        for host in hosts:
            rename(host, "new")
            self.join(host, others[0])
            host.says("status --check", 3, "were archived", "events-of-old.db")
            until(lambda: os.path.exists(f"{host.data}/cluster.json"), False)
        hosts[0].kill()
        hosts[0].start()
        said = hosts[0].says("status --check", 3, "were archived")
        hosts[0].succeeds(re.search(r"run: muster (restart \S+)", said)[1])
        hosts[1].succeeds("restart")
        for host in (*hosts, *others):
            until(lambda: values(host), {"db": "old", "old": "old"})
            host.says("status --check", 0)

    def test_the_check_fails_if_a_lone_host_replaces_every_value(self):
        hosts, lone = self.form("old", 3), self.start("new")
        for key in ("db", "old"):
            lone.succeeds(f"send config own --key {key} --retain")
        for host in hosts[:2]:
            rename(host, "new")
            self.join(host, lone)
            until(lambda: values(host), {"db": "own", "old": "own"})
            host.says("status --check", 3, "were archived", "--restore")
        hosts[0].succeeds("restart --restore old")
        hosts[0].says("status --check", 0)

    def test_a_move_into_a_cluster_that_has_every_key_passes_the_check(self):
        prod, staging = self.form("prod", 2), self.form("staging", 2)
        prod[0].succeeds("send config prod --key staging --retain --wait all")
        rename(staging[0], "prod")
        self.join(staging[0], prod[0])
        until(lambda: values(staging[0]), {"db": "prod", "prod": "prod", "staging": "prod"})
        until(lambda: json.loads(read(f"{staging[0].data}/last-change.json"))["unreviewed"], "")
        staging[0].says("status --check", 0)

    def test_a_host_that_has_lost_the_setting_fails_the_check(self):
        host, peer = self.form("shop", 2)
        write(f"{host.data}.toml", "", 0o600)
        for _ in range(2):
            host.succeeds("restart")
            host.says("status --check", 3, "was in cluster 'shop'", 'cluster = "shop"')
        rename(host, "shop")
        meet([host, peer])
        save([host])
        host.says("status --check", 0)
        write(f"{host.data}.toml", "", 0o600)
        host.succeeds("restart")
        host.says("status --check", 3, "was in cluster 'shop'")
        host.succeeds(f"force-leave {peer.name}")
        host.says("status --check", 0)

    def test_being_alone_after_an_explicit_rename_is_only_a_note(self):
        host, _ = self.form("shop", 2)
        rename(host, "default")
        host.says("status --check", 0, "has not reached any member since it left cluster 'shop'")


class OlderArchiveTest(Clusters, ReleasedTest):
    def test_an_archive_from_a_long_downtime_can_be_restored(self):
        """It takes a minute, because 0.12.0 waits that long before it archives the values."""
        [host] = self.form("busy", 1, self.level_5_release)
        start_after(host, 8)
        seen = follow(host)
        host.succeeds("send config new --key early --retain")
        until(seen, {"db": "", "busy": "", "early": "new"}, 180)
        host.says("status --check", 3, "were archived")
        host.program = self.rack.program
        for days in 14, 20:  # the archive is now older than 7 days, too
            start_after(host, days)
        host.says("status --check", 3, "were archived", "muster restart --restore='busy'")
        assert values(host) == {"early": "new"}
        host.succeeds("restart --restore=busy")
        assert values(host) == {"db": "busy", "busy": "busy", "early": "new"}
        until(follow(host), values(host))
        host.says("status --check", 0)
