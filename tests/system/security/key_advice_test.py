"""What agents say about keys is true, is safe to follow, and ends with its cause."""

import re
import subprocess

from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import save
from tests.harness.rack import until


def strangers(host):
    return host.get("/v1/status")["encryption"]["strangers"]


def advice(host):
    until(lambda: bool(strangers(host)))
    return strangers(host)[-1]["advice"]


class KeyAdviceTest(RackTest):
    def new_key(self):
        return subprocess.check_output([self.rack.program, "keygen"], text=True)

    def add_with(self, key):
        host = self.rack.add()
        host.flags.append(f"--key-file={write(host.data + '.keys', key, 0o600)}")
        host.start()
        return host

    def test_an_agent_with_an_unused_key_is_not_told_to_generate_one(self) -> None:
        host = self.rack.add("--encryption=off")
        host.flags.append(f"--key-file={write(host.data + '.keys', self.new_key(), 0o600)}")
        host.start()
        said = host.says("keys list", 1, "has an encryption key", "--encryption=accept")
        self.assertNotIn("keygen", said)
        host.stop()
        host.flags[host.flags.index("--encryption=off")] = "--encryption=accept"
        host.start()
        host.says("keys list", 0)

    def test_the_advice_of_keys_add_encrypts_a_running_cluster_without_a_lockout(self):
        hosts, key = self.rack.start(3), self.new_key()
        save(hosts)
        said = hosts[0].says("keys add", 1, "try: ", "'muster keygen'")
        rounds = re.findall(r"restart each (?:agent )?with ((?: ?--[\w=-]+(?: FILE)?)+)", said)
        self.assertEqual(len(rounds), 2, said)
        for flags in rounds:
            for host in hosts:
                file = write(f"{host.data}.keys", key, 0o600)
                host.stop()
                host.flags = flags.replace("FILE", file).split()
                host.start()
                meet(hosts)
                save(hosts)
        for host in hosts:
            host.says("status --check", 0)
            self.assertEqual(host.get("/v1/status")["encryption"]["mode"], "on")
            self.assertNotRegex(host.log(), "event=(member.failed|stranger)")
        hosts[0].succeeds("keys add")

    def test_an_early_host_with_a_key_is_admitted_by_the_advice_of_both_sides(self):
        first, second = self.rack.start(2)
        early = self.add_with(self.new_key())
        self.assertIn("the peer uses encryption, but this agent has no key", advice(first))
        self.assertIn("restart it with --encryption=accept", advice(first))
        self.assertIn("the peer does not use encryption", advice(early))
        self.assertIn("use --encryption=accept on this agent", advice(early))
        self.assertEqual(first.ask("POST", "/v1/join", {"addresses": [early.ip]})["joined"], 0)
        for host in first, early:
            self.assertEqual(len(strangers(host)), 1, "one entry for each host")
        early.stop()
        early.flags.append("--encryption=accept")
        early.start()
        meet([first, second, early])
        first.says("reachability", 0)  # so a datagram of each member has arrived
        self.assertEqual(strangers(first), [])

    def test_a_stranger_is_no_longer_reported_when_it_has_joined_with_the_key(self):
        key = self.new_key()
        first, second = self.add_with(key), self.add_with(key)
        meet([first, second])
        late = self.add_with(self.new_key())
        self.assertIn("copy the key file of this agent to it", advice(first))
        self.assertIn("copy the key file of a member to this host", advice(late))
        write(f"{late.data}.keys", key, 0o600)
        late.succeeds("reload")
        meet([first, second, late])
        self.assertEqual(strangers(first) + strangers(late), [])

    def test_plain_traffic_does_not_hide_that_the_keys_differ(self):
        for _ in range(2):
            host = self.rack.add("--encryption=accept")
            host.flags.append(f"--key-file={write(host.data + '.keys', self.new_key(), 0o600)}")
            host.start()
        first, second = self.rack.hosts
        meet([first, second])
        self.assertIn("the peer uses the key", advice(first))
        second.succeeds("tags set heard=later")
        first.says("members -o json", 0, "later")
        self.assertTrue(strangers(first))
