"""Packets that wait for the ARP replies of dead hosts do not delay packets for live members.

src/runtime/NEIGHBOURS.md describes the mechanism.
"""

import json
import subprocess
from pathlib import Path

from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until

EVENTS = 400
# The kernel keeps the packets for a dead host as long as the test runs, instead of 3 s.
NEVER_GIVE_UP = "echo 9999 >/proc/sys/net/ipv4/neigh/eth0/mcast_solicit"


def follow(host):
    """Returns a function that counts the user events that the host has delivered."""
    file = f"{host.data}.events"
    host.spawn("sh", "-c", f'exec "$@" >{file}', "-",
               *host.command("events --type user,hello -o jsonl"))
    until(lambda: "hello" in read(file))
    return lambda: read(file).count("\n") - 1


def send_batch(host, count):
    """Repeats the events that flow control rejects, as it may while most members are down."""
    events = [{"name": "bulk", "payload": "x" * 800}] * count

    def send_remaining():
        answer = host.get("/v1/user-events/batch", "POST", json.dumps({"events": events}))
        del events[:len(answer["ids"])]
        assert not events or answer["error"]["cause"] == "sending_too_fast", answer
        return len(events)

    until(send_remaining, 0)


def dropped(host):
    lines = host.ask_text("GET", "/metrics").splitlines()
    return next(int(line.split()[1]) for line in lines
                if line.startswith("muster_udp_send_dropped_total "))


class UnresolvedArpTest(RackTest):
    def lose_hosts_and_send(self, *flags):
        sender = self.rack.add(*flags)
        sender.before = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"]
        sender.start()
        _, live, *dead = self.rack.start(5, *flags)
        counts = {host: follow(host) for host in (live, *dead)}
        for host in dead:
            host.sh("ip link set eth0 down")
        sender.sh(f"{NEVER_GIVE_UP}; ip neigh flush dev eth0")

        for _ in range(EVENTS // 8):
            send_batch(sender, 8)
        until(lambda: counts[live]() == EVENTS or dropped(sender) > 0)
        assert dropped(sender) == 0

        for host in dead:
            host.sh("ip link set eth0 up")
        for host in dead:
            until(counts[host], EVENTS)

    def test_dead_hosts_on_the_link_block_no_events_and_catch_up_later(self):
        self.lose_hosts_and_send()

    def test_dead_hosts_on_the_link_block_no_encrypted_events(self):
        file = Path(self.rack.folder, "key")
        file.touch(0o600)
        file.write_bytes(subprocess.check_output([self.rack.program, "keygen"]))
        self.lose_hosts_and_send(f"--key-file={file}")
