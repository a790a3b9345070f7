"""A host moves to another cluster, and leaves its old data behind (src/manual/clusters.md)."""

import json
import re

from tests.harness.rack import read
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.system.clusters.named_clusters import ClusterTest
from tests.system.clusters.named_clusters import rename
from tests.system.clusters.named_clusters import values


class MoveTest(ClusterTest):
    def test_events_sent_between_the_name_change_and_the_join_reach_the_new_cluster(self):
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

    def test_moved_hosts_bring_no_old_values_whichever_side_starts_the_join(self):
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

    def test_a_restarted_cluster_that_joins_a_moved_host_keeps_its_values(self):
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

    def test_a_move_into_a_cluster_that_has_every_event_key_passes_the_status_check(self):
        prod, staging = self.form("prod", 2), self.form("staging", 2)
        prod[0].succeeds("send config prod --key staging --retain --wait all")
        rename(staging[0], "prod")
        self.join(staging[0], prod[0])
        until(lambda: values(staging[0]), {"db": "prod", "prod": "prod", "staging": "prod"})
        until(lambda: json.loads(read(f"{staging[0].data}/last-change.json"))["unreviewed"], "")
        staging[0].says("status --check", 0)
