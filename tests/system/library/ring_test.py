"""What a program needs for a ring: owners, restarts, a key without a file, and few events."""

import os
import re
from pathlib import Path

from tests.harness import agents
from tests.harness.programs import TOP
from tests.harness.rack import read
from tests.harness.rack import until
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import error_of
from tests.system.library.embedded import settings_of
from tests.system.library.embedded import statuses
from tools.examples.library import muster

KEYS = [f"user:{number}" for number in range(60)]


def of_the_manual(key, servers):
    code = {}
    exec(re.search(r"```python\n(.*?)```", read(f"{TOP}/src/manual/owners.md"), re.S)[1], code)
    candidates = [(each["member"]["name"], each["zone"], each["address"]) for each in servers]
    return [address for _, _, address in code["owners"](key, candidates, 2)]


def ring_of(member):
    return [[each.address for each in member.owners(key, 2, service="cache")] for key in KEYS]


class RingTest(LibraryTest):
    def host_without_key(self):
        host = self.add_host()
        host.flags.pop()
        return host

    def test_all_name_the_same_owners_also_after_restarts(self):
        agent = self.start_agent()
        first, second, third = (self.start_member(f"zone={zone}") for zone in "aab")
        for member, port in (first, 1), (first, 2), (second, 1), (third, 1):
            member.offer(f"cache:{port}")
        agent.says("services --status up --expect 4", 0)
        servers = agent.ask("GET", "/v1/services")["services"]
        ring = [of_the_manual(key, servers) for key in KEYS]
        until(lambda: ring_of(first), ring)
        self.assertEqual([agent.run("owners --count 2 --service cache -o address", key)[1].split()
                          for key in KEYS], ring)
        for _ in range(20):
            second.leave(agents.DEADLINE)
            second.close()
            second.open(*settings_of(second.host), "zone=a")
            second.ready(agents.DEADLINE)
            second.offer("cache:1")
        until(lambda: ring_of(first), ring)
        until(lambda: statuses(agent, "n3"), ["alive", "left"])
        for member in first, second:
            until(lambda: len(member.members()), 5)
            until(lambda: len(member.members("cache")) <= 5)
        agent.says("owners k --count 65", 2, "from 1 to 64")
        agent.says("owners k --count 5", 0, "only 4 of 5")
        agent.says("owners k --service none", 3, "there is no owner")

    def test_a_rotation_names_members_with_a_key_from_memory_or_a_secret(self):
        agent = self.start_agent()
        secret = Path(f"{self.folder}/secret")
        os.symlink("..data", secret)
        secret.write_text(self.key, encoding="ascii")
        secret.chmod(0o444)
        members = [self.start_member(setting, host=self.host_without_key())
                   for setting in (f"key={self.key}", f"key-secret={secret}")]
        self.meet([agent], members)
        self.assertRegex(agent.muster("keys rotate"), "^0 .*only in memory: (n2, n3|n3, n2) try")
        agent.succeeds("send after --wait all")
        self.assertEqual(secret.read_text(encoding="ascii"), self.key)
        for member in members:
            self.assertIn("keys.unsaved", str(member.events("log")))
        program = self.python_on(self.host_without_key())
        for *settings, text in ((f"key-file={secret}", "symbolic link"),
                                (f"key={self.key[:30]}", "'key'"),
                                (f"key-secret={self.key.strip()}", "not shown"),
                                ("key=a", "key-file=b", "set more than once"),
                                ("events=member.dead", "matches no event type")):
            error = error_of(program.open, "name=a", *settings)
            self.assertIn(text, error.text)
            self.assertNotIn(self.key[:30], error.text)

    def test_a_replacement_that_lives_only_in_memory_is_reported_everywhere(self):
        agent = self.start_agent()
        last, earlier = (self.start_member(f"key={self.key}", host=self.host_without_key())
                         for _ in range(2))
        self.meet([agent], [last, earlier])
        key = self.new_key()
        self.assertEqual(agent.run("keys replace -", stdin=key)[0], 3)
        error_of(earlier.replace_key, key.strip())
        last.replace_key(key.strip())
        for member in last, earlier:
            until(lambda: "keys.unsaved detail=" in str(member.events("log")))
        self.assertIn("keys.unsaved member=n3", str(last.events("log")))
        for line in "keys list", "doctor":
            agent.says(line, 0, "keys only in memory: n2, n3;")

    def test_only_chosen_events_are_queued(self):
        agent = self.start_agent()
        deaf, choosy = self.start_member("events=none"), self.start_member("events=user,service.*")
        self.meet([agent], [deaf, choosy])
        agent.succeeds("send hello --wait all")
        deaf.offer_with("web:80", "up", "10.22.0.99", {"v": "2"})
        choosy.event("service.up")
        deaf.offer("web:80", "draining")
        server = choosy.event("service.draining").member
        self.assertEqual((server.address, server.tags), ("10.22.0.99:80", {"v": "2"}))
        self.assertEqual([each.type for each in choosy.events()],
                         ["user", "service.up", "service.draining"])
        deaf.stop()
        self.assertEqual(deaf.next(agents.DEADLINE).type, "self.stopped")
        self.assertEqual(error_of(deaf.send, "late").code, muster.STOPPED)

    def test_its_texts_speak_of_a_member(self):
        program = self.python_on(self.host_without_key())
        program.open("name=a")
        self.assertIn("control this member", program.event("log").detail)
        self.assertIn("this member uses no encryption key",
                      error_of(program.replace_key, self.key).text)
