"""A whole cluster gets a new name and keeps its retained values (src/manual/clusters.md)."""

import json
import os

from tests.harness.machine import write
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import save
from tests.harness.rack import until
from tests.system.clusters.named_clusters import ClusterTest
from tests.system.clusters.named_clusters import rename
from tests.system.clusters.named_clusters import values


class RenameTest(ClusterTest):
    def test_a_renamed_cluster_keeps_its_values_and_accepts_new_hosts(self):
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

    def skip_the_wait(self, host):
        """Skips the day that a rename waits for missing hosts. The peers follow this host."""
        if len(host.members()) > 1:
            save([host])
        host.kill()
        path = f"{host.data}/cluster.json"
        write(path, json.dumps(json.loads(read(path)) | {"waited_ms": 86_398_000}), 0o600)
        host.start()

    def test_an_empty_host_that_joins_a_pending_rename_causes_no_loss_of_values(self):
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

    def test_a_host_that_has_lost_its_cluster_setting_fails_the_status_check(self):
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
