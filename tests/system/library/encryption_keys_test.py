"""Embedded members whose encryption key is read-only, only in memory, or missing."""

import os
from pathlib import Path

from tests.harness.rack import until
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import error_of


class EncryptionKeysTest(LibraryTest):
    def host_without_key(self):
        host = self.add_host()
        host.flags.pop()
        return host

    def test_a_rotation_lists_the_members_that_cannot_save_the_new_key(self):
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

    def test_a_replacement_key_that_is_only_in_memory_is_reported_everywhere(self):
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

    def test_messages_about_a_missing_key_say_member_instead_of_agent(self):
        program = self.python_on(self.host_without_key())
        program.open("name=a")
        self.assertIn("control this member", program.event("log").detail)
        self.assertIn("this member uses no encryption key",
                      error_of(program.replace_key, self.key).text)
