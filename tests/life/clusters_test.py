"""The manual's clusters.md: a cluster is renamed, or a host moves to another one."""

import json
import os
import re

from programs_test import write
from rack import RackTest
from rack import meet
from rack import read
from rack import save
from rack import stays
from rack import until


def values(host):
    return {each["key"]: each["payload"] for each in host.get("/v1/retained").get("events", [])}


def name(host, cluster):
    return write(f"{host.data}.toml", f'cluster = "{cluster}"\n', 0o600)


def rename(host, cluster):
    name(host, cluster)
    host.succeeds("restart")


class ClustersTest(RackTest):
    def start(self, cluster):
        host = self.rack.add()
        host.flags = [f"--config={name(host, cluster)}"]
        host.start()
        return host

    def form(self, cluster, count):
        """Its keys `db` and `CLUSTER` have its name as their value."""
        hosts = [self.start(cluster) for _ in range(count)]
        for host in hosts[1:]:
            host.succeeds(f"join {hosts[0].ip}")
        meet(hosts)
        save(hosts)
        for key in ("db", cluster):
            hosts[0].succeeds(f"send config {cluster} --key {key} --retain --wait all")
        return hosts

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
            host.says("history", 0, "set aside in", "events-of-staging.db")
            until(lambda: values(host), wanted)
        staging[0].succeeds("restart")
        stays(lambda: values(prod[0]), wanted, 2)
        assert prod[0].get("/v1/status")["findings"] == []

    def test_the_old_name_or_one_command_brings_the_data_back(self):
        (prod,), (host,) = self.form("prod", 1), self.form("staging", 1)
        rename(host, "prod")
        host.succeeds(f"join {prod.ip}")
        until(lambda: values(host), {"db": "prod", "prod": "prod"})
        remedy = re.search(r"run: muster (restart \S+)", host.says("doctor", 0, "set aside"))[1]
        rename(host, "staging")
        until(lambda: values(host), {"db": "staging", "staging": "staging"})
        rename(host, "prod")
        until(lambda: values(host), {"db": "prod", "prod": "prod"})
        host.succeeds(f"join {prod.ip}")
        host.says("restart --restore ../nothing", 2, "nothing is set aside", "../nothing")
        host.succeeds(remedy)
        until(lambda: values(prod).get("staging"), "staging")
