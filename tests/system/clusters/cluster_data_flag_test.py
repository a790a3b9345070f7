"""`restart --cluster-data` keeps or archives the data of the old cluster."""

import glob
import json
import os

from tests.harness.machine import write
from tests.harness.rack import ReleasedTest
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.system.clusters.named_clusters import ClusterTest
from tests.system.clusters.named_clusters import follow
from tests.system.clusters.named_clusters import name
from tests.system.clusters.named_clusters import rename
from tests.system.clusters.named_clusters import values

OLD = {"db": "old", "old": "old"}
PROD = {"db": "prod", "prod": "prod"}


def is_pending(host):
    return os.path.exists(f"{host.data}/cluster.json")


def tell(host, cluster, choice):
    name(host, cluster)
    said = host.muster(f"restart --cluster-data {choice}")
    assert said.startswith("0 ") and "no effect" not in said, said
    assert not is_pending(host)


def settle(hosts, wanted):
    for host in hosts:
        until(lambda: values(host), wanted)
        until(lambda: is_pending(host), False)
        host.says("status --check", 0)


class MixedClusterCases:
    """The hosts that restart without --cluster-data run `other_program()`."""

    def form_mixed(self, count):
        hosts = self.form("old", count, self.other_program())
        hosts[0].kill()
        hosts[0].program = self.rack.program
        hosts[0].start()
        hosts[0].succeeds("wait --for agree")
        return hosts

    def test_keep_completes_the_rename_of_former_peers(self):
        told, early, late, retired = self.form_mixed(4)
        retired.stop()
        rename(early, "new")
        tell(told, "new", "keep")
        late.succeeds("send config late --key late --retain")
        rename(late, "new")
        self.join(told, early)
        self.join(late, told)
        settle([told, early, late], OLD | {"late": "late"})

    def test_keep_takes_no_values_from_a_moved_host(self):
        (host,), (moved,) = self.form("old", 1), self.form("staging", 1, self.other_program())
        tell(host, "new", "keep")
        rename(moved, "new")
        self.join(moved, host)
        until(lambda: values(moved), OLD)
        settle([host], OLD)

    def test_archive_gets_no_old_values_back_from_a_former_peer(self):
        told, peer = self.form_mixed(2)
        tell(told, "prod", "archive")
        rename(peer, "prod")
        self.join(peer, told)
        peer.says("status --check", 3, "were archived")
        settle([told], {})

    def test_after_archive_a_host_joins_an_unrelated_rename_like_a_new_host(self):
        (host,), (moved,) = self.form("old", 1, self.other_program()), self.form("staging", 1)
        rename(host, "new")
        tell(moved, "new", "archive")
        self.join(moved, host)
        for each in moved, host:
            until(lambda: values(each), OLD)
            each.says("status --check", 0)


class ClusterDataTest(MixedClusterCases, ClusterTest):
    def other_program(self):
        return self.rack.program

    def test_keep_merges_with_the_values_of_new_hosts_even_after_a_crash(self):
        others, hosts = self.form("new", 2), self.form("old", 2)
        for host in hosts:
            tell(host, "new", "keep")
            host.kill()
            host.start()
            self.join(host, others[0])
        settle(hosts + others, OLD | {"new": "new"})

    def test_archive_shares_no_old_values_with_an_empty_host_and_can_be_restored(self):
        (host,), empty = self.form("old", 1), self.start("prod")
        tell(host, "prod", "archive")
        assert values(host) == {}
        host.says("history", 0, "events-of-old.db, as requested")
        host.succeeds("send config early --key mine --retain")
        host.kill()
        host.start()
        self.join(host, empty)
        settle([host, empty], {"mine": "early"})
        host.succeeds("restart --restore old")
        settle([host, empty], OLD | {"mine": "early"})

    def test_after_archive_a_cursor_reads_the_values_of_the_new_cluster(self):
        (prod,), (host,) = self.form("prod", 1), self.form("old", 1)
        host.run("events --type user --cursor app --timeout 2s")
        host.succeeds("send config unread --key unread --retain")
        tell(host, "prod", "archive")
        self.join(host, prod)
        settle([host, prod], PROD)
        until(follow(host), PROD)

    def test_a_failed_archive_shares_nothing_and_is_retried(self):
        (host,), empty = self.form("old", 1), self.start("prod")
        host.kill()  # as if the host had crashed within the restart
        order = {"cluster": "old", "choice": {"cluster": "prod", "archives": True}}
        write(f"{host.data}/cluster.json", json.dumps(order), 0o600)
        name(host, "prod")
        journal = f"{host.data}/events.db"
        # A mount point cannot be renamed.
        host.before = ["unshare", "-m", "sh", "-c", 'mount --bind "$0" "$0" && exec "$@"', journal]
        host.start()
        host.says("history", 0, "could not be archived")
        self.join(host, empty)
        stays(lambda: values(empty), {})
        host.kill()
        host.before = []
        host.start()
        self.join(host, empty)
        settle([host, empty], {})
        host.succeeds("restart --restore old")
        settle([host, empty], OLD)

    def test_the_flag_applies_to_only_one_name_change(self):
        (prod,), (host,) = self.form("prod", 1), self.form("old", 1)
        tell(host, "mid", "keep")
        rename(host, "prod")
        self.join(host, prod)
        host.says("status --check", 3, "events-of-mid.db")
        settle([prod], PROD)

    def test_archive_and_keep_are_obeyed_when_a_host_returns_to_an_earlier_cluster_name(self):
        [host] = self.form("old", 1)
        rename(host, "new")
        tell(host, "old", "archive")
        host.succeeds("send config later --key db --retain")
        tell(host, "new", "keep")
        settle([host], {"db": "later"})
        assert os.path.exists(f"{host.data}/events-of-new.db")

    def test_an_unused_or_rejected_flag_does_not_affect_the_next_restart(self):
        [host] = self.form("old", 1)
        host.says("restart --cluster-data archive", 0, "no effect", "name has not changed")
        write(f"{host.data}.toml", 'cluster = "new"\nmistake = 1\n', 0o600)
        host.says("restart --cluster-data archive", 1, "mistake")
        name(host, "new")
        host.says("restart --cluster-data delete", 2, "delete", "keep", "archive")
        host.says("restart --cluster-data=", 2, "has an empty value")
        host.says("restart --cluster-data keep --restore old", 2, "cannot be combined")
        host.ask("POST", "/v1/restart?cluster_data=delete", expected=(400,))
        host.succeeds("restart")
        assert values(host) == OLD and is_pending(host)
        assert not glob.glob(f"{host.data}/events-of-*")


class ClusterDataWithReleaseTest(MixedClusterCases, ClusterTest, ReleasedTest):
    def other_program(self):
        return self.level_5_release

    def test_the_flag_is_rejected_if_the_agent_is_too_old(self):
        host = self.start("old", self.level_5_release)
        name(host, "new")
        host.says("restart --cluster-data keep", 1, "too old", "0.13.0")
        assert host.get("/v1/status")["cluster"] == "old"

    def test_a_rollback_rejects_the_flag_but_keeps_the_result_of_an_earlier_one(self):
        link = f"{self.rack.folder}/installed"
        os.symlink(self.rack.program, link)
        [host] = self.form("old", 1, link)
        tell(host, "mid", "keep")
        os.remove(link)
        os.symlink(self.level_5_release, link)
        name(host, "new")
        host.says("restart --cluster-data archive", 1, "muster 0.12.0", "too old")
        rename(host, "mid")
        settle([host], OLD)
