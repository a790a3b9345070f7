"""When the data of a former cluster is archived, and how it is reported and restored."""

import glob
import os
import re
import shutil

import pytest

from tests.harness.rack import ReleasedTest
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.system.clusters.named_clusters import ClusterTest
from tests.system.clusters.named_clusters import follow
from tests.system.clusters.named_clusters import rename
from tests.system.clusters.named_clusters import start_after
from tests.system.clusters.named_clusters import values


class ArchiveTest(ClusterTest):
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

    def test_the_old_cluster_name_or_restart_restore_restores_archived_data(self):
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

    @pytest.mark.unsanitized("preloads libfaketime")
    def test_a_long_downtime_archives_no_value(self):
        [host] = self.form("busy", 1)
        start_after(host, 8)
        host.succeeds("send config new --key early --retain")
        stays(lambda: values(host), {"db": "busy", "busy": "busy", "early": "new"})
        host.says("status --check", 0)
        assert not glob.glob(f"{host.data}/events-of-*")

    def test_the_status_check_fails_after_archiving_until_a_restore_or_restart(self):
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

    def test_the_status_check_fails_if_a_single_host_replaces_every_value(self):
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


class ReleasedArchiveTest(ClusterTest, ReleasedTest):
    @pytest.mark.unsanitized("preloads libfaketime")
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
