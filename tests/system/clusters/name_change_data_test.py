"""A change of the cluster name neither loses data nor leaks it into another cluster."""

import os
import re
from pathlib import Path

from tests.harness.rack import read
from tests.harness.rack import save
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.slow_syncs import SlowSyncs
from tests.system.clusters.named_clusters import ClusterTest
from tests.system.clusters.named_clusters import name
from tests.system.clusters.named_clusters import rename
from tests.system.clusters.named_clusters import values


def events(host):
    return host.run("events --from-start --timeout 1s -o jsonl")[1]


def notes(host):
    lines = host.run("events --name note --from-start --timeout 1s -o jsonl")[1]
    return re.findall(r'"payload":"(\w+)"', lines)


class NameChangeDataTest(ClusterTest):
    def pair(self, cluster):
        hosts = [self.start(cluster) for _ in range(2)]
        self.join(*hosts)
        save(hosts)
        return hosts

    def test_a_single_host_that_gets_a_cluster_name_keeps_old_events_and_removals_local(self):
        (prod,), host = self.form("prod", 1), self.start("default")
        for line in "note old", "config x --key db --retain", "config --key db --retain":
            host.succeeds(f"send {line}")
        rename(host, "prod")
        host.succeeds("restart")
        assert not os.path.exists(f"{host.data}/cluster.json")
        self.join(host, prod)
        host.succeeds("send note new --wait all")
        host.succeeds("restart")
        for each in host, prod:
            until(lambda: values(each), {"db": "prod", "prod": "prod"})
        stays(lambda: (notes(prod), notes(host)), (["new"], ["old", "new"]))
        assert '"gap"' not in events(prod) + events(host)

    def test_a_crash_during_the_first_start_with_a_new_name_leaks_no_values(self):
        (prod,), (moved,) = self.form("prod", 1), self.form("staging", 1)
        moved.stop()
        name(moved, "prod")
        with SlowSyncs(Path(self.rack.folder), Path(moved.data), moved.environment).active():
            moved.launch()
            until(lambda: bool(re.search(f"prod|{b'prod'.hex()}", read(f"{moved.data}/identity"))))
            moved.kill()
        moved.start()
        self.join(moved, prod)
        until(lambda: "prod" in values(moved))
        stays(lambda: values(prod), {"db": "prod", "prod": "prod"})

    def test_a_moved_host_brings_no_old_events_into_another_cluster(self):
        (prod,), staging = self.form("prod", 1), self.pair("staging")
        staging[1].succeeds("send note wipe --wait all")
        rename(staging[0], "prod")
        self.join(staging[0], prod)
        stays(lambda: notes(prod), [], 6)
        staging[0].says("status --check", 0)

    def test_renaming_a_cluster_without_values_loses_no_event(self):
        hosts = self.pair("old")
        hosts[1].succeeds("send note before --wait all")
        rename(hosts[0], "new")
        hosts[1].succeeds("send note during")
        rename(hosts[1], "new")
        self.join(*hosts)
        until(lambda: notes(hosts[0]), ["before", "during"])

    def test_values_set_after_the_name_change_survive_restarts_and_archiving(self):
        (first,), second, lone = self.form("old", 1), self.start("new"), self.start("new")
        rename(first, "new")
        self.join(second, first)
        for host in first, second:
            host.succeeds(f"send config set --key {host.name} --retain --wait all")
            host.succeeds("restart")
        lone.succeeds("send config set --key n3 --retain")
        self.join(lone, first)
        for host in first, second, lone:
            until(lambda: values(host), {"n1": "set", "n2": "set", "n3": "set"})
        first.says("status --check", 3, "were archived")

    def test_a_moved_host_does_not_overwrite_a_newer_value_of_the_destination(self):
        (prod,), (host,) = self.form("prod", 1), self.form("staging", 1)
        rename(host, "prod")
        host.succeeds("send config early --key db --retain")
        prod.succeeds("send config late --key db --retain")
        self.join(host, prod)
        host.says("history", 0, "archived in")
        stays(lambda: values(prod)["db"], "late")

    def test_moved_hosts_bring_no_value_that_the_old_cluster_set_during_the_move(self):
        (prod,), staging = self.form("prod", 1), self.form("staging", 3)
        rename(staging[0], "prod")
        staging[1].succeeds("send config later --key db --retain")
        rename(staging[1], "prod")
        self.join(staging[1], staging[0])
        until(lambda: values(staging[0])["db"], "later")
        self.join(staging[0], prod)
        stays(lambda: values(prod), {"db": "prod", "prod": "prod"}, 6)

    def test_events_sent_before_the_first_cluster_name_cause_no_loss_of_values(self):
        hosts = [self.start("default") for _ in range(2)]
        for host in hosts:
            host.succeeds("send note test")
            rename(host, "shop")
        hosts[0].succeeds("send config on --key flag --retain")
        hosts[0].succeeds("restart")
        self.join(hosts[1], hosts[0])
        for host in hosts:
            until(lambda: values(host), {"flag": "on"})
            assert "cluster.data" not in host.log(), host.log()

    def test_the_status_check_fails_if_all_hosts_have_moved_and_archived_their_data(self):
        hosts, others = self.form("old", 2), self.form("new", 2)
        others[0].succeeds("send config new --key old --retain --wait all")
        for host in hosts:
            rename(host, "new")
        for host in hosts:
            self.join(host, others[0])
            until(lambda: values(host).get("db"), "new")
        for host in hosts:
            host.says("status --check", 3, "were archived")
