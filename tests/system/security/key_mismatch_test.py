"""Agents report missing or different encryption keys, and the fixes that they suggest work."""

import os
import re
import subprocess

from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import save
from tests.harness.rack import until


def strangers(host):
    return host.get("/v1/status")["encryption"]["strangers"]


def advice(host):
    until(lambda: bool(strangers(host)))
    return strangers(host)[-1]["advice"]


class KeyMismatchTest(RackTest):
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

    def test_a_join_installs_neither_an_invalid_key_nor_one_that_the_agent_would_not_use(self):
        host = self.rack.add("--encryption=off")
        host.start()
        for key, part in [("not a key", "a key is not valid"),
                          (self.new_key().strip(), "started with --encryption off")]:
            request = {"addresses": ["10.22.0.2"], "keys": [key]}
            self.assertIn(part, host.ask_text("POST", "/v1/join", request, range(400, 500)))
            self.assertFalse(os.path.exists(f"{host.data}/keys"))

    def test_the_hint_of_keys_add_encrypts_a_running_cluster_without_a_member_failure(self):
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

    def test_an_encrypted_host_joins_an_unencrypted_cluster_by_the_hint_of_both_sides(self):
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

    def test_a_key_mismatch_is_no_longer_reported_after_the_host_joins_with_the_right_key(self):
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

    def test_unencrypted_traffic_does_not_hide_that_the_keys_differ(self):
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

    def test_two_restarted_hosts_with_an_outdated_key_warn_of_incomplete_lists(self):
        key = self.new_key()
        first, *others = hosts = [self.rack.add() for _ in range(3)]
        for host in hosts:
            host.flags.append(f"--key-file={write(host.data + '.keys', key, 0o600)}")
            host.start()
        meet(hosts)
        save(hosts)
        for host in others:
            host.succeeds("leave")
            host.agent.wait(DEADLINE)
        first.succeeds("keys rotate")
        for host in others:
            host.start()
        meet(others)
        for host in others:
            host.says("status --check", 3, "cannot reach a former peer", "the peer uses the key")
            assert "the peer uses the key" in host.get("/v1/members")["warning"]
            until(lambda: host.get("/v1/status")["state"], "degraded")
        first.says("status --check", 0)

    def test_a_wrong_key_fails_the_status_check_for_each_join_method(self):
        key, store = self.new_key(), f"--datastore=sqlite:{self.rack.folder}/rows.db"
        first, by_disk, by_rows, by_command = hosts = [self.rack.add() for _ in range(4)]
        for host in hosts:
            host.flags = [f"--key-file={write(host.data + '.keys', key, 0o600)}"]
            host.flags += [store] if host in (first, by_rows) else []
        first.start()
        by_disk.start()
        by_disk.succeeds(f"join {first.ip}")
        save([by_disk])
        by_disk.stop()
        until(lambda: first.get("/v1/status")["store"]["rows"], 1)
        for host in hosts[1:]:
            write(host.data + ".keys", self.new_key(), 0o600)
            host.start()
        by_command.run(f"join {first.ip}")
        for host in hosts[1:]:
            reasons = [] if host is by_command else ["wrong key"]
            until(lambda: host.get("/v1/health/ready")["reasons"], reasons)
            host.says("status --check", 3, "copy the key file")
            write(host.data + ".keys", key, 0o600)
            host.succeeds("reload")
        by_command.succeeds(f"join {first.ip}")
        meet(hosts)
        for host in hosts:
            host.says("status --check", 0)
