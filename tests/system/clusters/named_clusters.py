"""Starts clusters with names and retained values, and changes the cluster name of a host."""

import glob
import json

from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import save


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


class ClusterTest(RackTest):
    def start(self, cluster, program=None):
        host = self.rack.add()
        host.program = program or host.program
        host.flags = [f"--config={name(host, cluster)}"]
        host.start()
        return host

    def form(self, cluster, count, program=None):
        """Starts a cluster that retains its name under two keys: `db`, and the name itself."""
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
