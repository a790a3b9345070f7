"""Queries on a network that loses and duplicates packets (src/manual/queries.md)."""

import json
import random
import string
import subprocess

from tests.harness import timing
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import TIMEOUT
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import stays
from tests.harness.rack import with_tolerance

# The handler records each run. Its pause lets repeated requests arrive while it runs.
SHOUT = r"""#!/bin/sh
payload=$(sed 's/.*"payload":"\([a-z]*\)".*/\1/')
printf '%.16s\n' "$payload" >> "$1"
sleep 0.1
printf %s "$payload" | tr a-z A-Z
"""
TOLERANCE = 4  # in seconds; that of the default profile
SIZES = [16, 65_536, 16, 65_536, 16]  # each host sends one query


def start_with_loss(rack):
    script = write(f"{rack.folder}/shout", SHOUT, 0o755)
    for _ in SIZES:
        host = rack.add()
        config = write(f"{host.data}.toml", f"""
            [[handler]]
            match = {{ type = "query", name = "shout" }}
            run = ["{script}", "{host.data}.runs"]""")
        host.flags.append(f"--config={config}")
        host.start()
    meet(rack.hosts)
    for host in rack.hosts:
        host.drop("iif eth0 numgen random mod 100 < 30")


def packets(rack, way):
    return sum(int(host.get("/v1/status")["traffic"][f"udp_packets_{way}"]) for host in rack.hosts)


def ask_from_each(rack):
    """Returns how many datagrams have arrived for each one that was sent."""
    arrived, sent = packets(rack, "in"), packets(rack, "out")
    runs = []
    for host, size in zip(rack.hosts, SIZES):
        payload = "".join(random.choices(string.ascii_lowercase, k=size))
        run = subprocess.run(host.command("query shout - -o json", TIMEOUT), input=payload,
                             text=True, timeout=2 * DEADLINE, capture_output=True)
        assert run.stdout, run.stderr
        results = json.loads(run.stdout)["results"]
        seen = sorted((each["member"]["name"], each["result"], each.get("detail"),
                       each.get("payload") == payload.upper()) for each in results)
        assert seen == [(each.name, "answered", None, True) for each in rack.hosts], seen
        assert run.returncode == 0, run.stderr
        print(f"  {size} bytes: {max(each['after_ms'] for each in results):.0f} ms")
        runs.append(payload[:16])
    with timing.never_retried():
        stays(lambda: [read(f"{host.data}.runs").split() for host in rack.hosts],
              [runs] * len(rack.hosts), seconds=1)
    for host in rack.hosts:
        assert "member.failed" not in host.log()
    return (packets(rack, "in") - arrived) / (packets(rack, "out") - sent)


class QueriesTest(RackTest):
    @with_tolerance(TOLERANCE)
    def test_a_query_runs_once_on_all_hosts_at_30_percent_loss(self):
        start_with_loss(self.rack)
        share = ask_from_each(self.rack)
        assert share < 0.8, share

    @with_tolerance(TOLERANCE)
    def test_a_query_runs_once_on_all_hosts_if_packets_are_duplicated_and_lost(self):
        start_with_loss(self.rack)
        for host in self.rack.hosts:
            host.sh("nft 'table ip twice { chain c { type filter hook postrouting priority 0; "
                    "oif eth0 dup to ip daddr; }; }'")
        share = ask_from_each(self.rack)
        assert 1.1 < share < 1.6, share
