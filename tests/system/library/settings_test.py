"""Invalid settings cause the same errors as in `muster agent`, and the suggested fixes work."""

import re
import socket

from tests.harness import agents
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import error_of
from tests.system.library.embedded import succeed
from tests.system.library.embedded import write_key
from tools.examples.library import muster

# Invalid settings, and a pattern for the corrected values in the hint, if it has any.
# They replace the value of the last setting, or the whole setting if they begin with "--".
BAD = [
    (["name=two words"], r"--name NAME"),
    (["name=" + "n" * 129], r"--name NAME"),
    (["cluster=" + "c" * 129], None),
    (["bind=localhost:http"], None),
    (["bind=127.0.0.1:65536"], None),
    (["advertise=0.0.0.0"], None),
    (["advertise=[::1]:7946"], None),
    (["join=127.0.0.1:x"], None),
    (["join=http://user:secret@127.0.0.1"], None),
    (["profile=moon"], r"\b(?:local|lan|wan)\b"),
    (["tolerance=4"], r"\b\d+(?:ms|s|m)\b"),
    (["tolerance=1ms"], None),
    (["restart-grace=1h"], r"\b0s\b"),
    (["forget-after=1s"], None),
    (["max-members=many"], r"\b\d+\b"),
    (["max-members=0"], None),
    (["tag=role"], r"--tag \S+"),
    (["tag=role=a", "tag=role=b"], None),
    ([f"tag=key{number}=value" for number in range(200)], None),
    (["tag=zone=east", "zone=west"], None),
    (["zone=a\tb"], None),
    (["encryption=maybe"], None),
    (["log-level=loud"], r"\b(?:debug|info|warning|error)\b"),
    (["key-file=/run/no/such/keys"], None),
    (["data-dir=/dev/null/data"], None),
]


def name_of(setting):
    return setting.removeprefix("--").replace(" ", "=").partition("=")[0]


class SettingsTest(LibraryTest):
    """Everything runs on the loopback address of the test's own network."""

    def setUp(self):
        super().setUp()
        self.host = self.add_host()
        self.host.namespace = []
        self.member = self.python_on(self.host)

    def whole(self, settings):
        usual = ["name=n1", "bind=127.0.0.1", f"data-dir={self.host.data}"]
        return [*(each for each in usual if name_of(each) not in map(name_of, settings)), *settings]

    def works(self, *settings):
        self.member.open(*settings)
        self.member.ready(agents.DEADLINE)
        own, = self.member.members()
        self.member.close()
        return own

    def same_error(self, *settings):
        error = error_of(self.member.open, *self.whole(settings))
        logged = len(self.host.log())
        agent = self.host.launch(only=[f"--{each}" for each in self.whole(settings)])
        self.assertNotEqual(agent.wait(agents.DEADLINE), 0)
        # Only the agent adds a link to the manual.
        printed = self.host.log()[logged:].partition("error: ")[2].partition("  manual: ")[0]
        self.assertEqual(printed, f"{error.text}\n")
        self.assertTrue(error.cause)
        self.assertIn("\n  try: ", error.text)
        return error

    def test_invalid_values_cause_the_same_error_as_in_the_agent(self):
        self.maxDiff = None
        for settings, pattern in BAD:
            error = self.same_error(*settings)
            remedies = re.findall(pattern, error.text.partition("try: ")[2]) if pattern else []
            self.assertEqual(bool(remedies), bool(pattern), error)
            for words in remedies:
                typed = words if words.startswith("--") else f"{name_of(settings[-1])}={words}"
                self.works(*self.whole([*settings[:-1], typed]))

    def test_an_invalid_or_world_readable_key_file_is_rejected(self):
        path = write_key(self.host, "no key\n")
        self.same_error(f"key-file={path}")
        write_key(self.host, self.key).chmod(0o644)
        error = self.same_error(f"key-file={path}")
        self.assertNotIn(self.key.strip(), error.text)
        succeed("sh", "-c", re.search(r"chmod \S+ \S+", error.text)[0])
        self.works(*self.whole([f"key-file={path}"]))

    def test_a_port_or_data_directory_that_is_in_use_is_rejected(self):
        with socket.create_server(("127.0.0.1", 7946)):
            self.assertEqual(self.same_error().cause, "port_in_use")
        other = self.python_on(self.host)
        other.open(*self.whole(["bind=127.0.0.2"]))
        self.assertEqual(self.same_error().cause, "data_folder_in_use")
        other.leave(agents.DEADLINE)
        self.works(*self.whole(["bind=127.0.0.2"]))

    def test_settings_are_accepted_with_and_without_flag_syntax(self):
        own = self.works("--name", "a", "--bind=127.0.0.1:0", "--tag role=db", "tag=b=c=d")
        self.assertEqual((own.name, own.tags), ("a", {"role": "db", "b": "c=d"}))
        self.assertRegex(own.address, r"^127\.0\.0\.1:[1-9]\d+$")

    def test_missing_repeated_and_agent_only_settings_are_rejected(self):
        for settings, named in (
                ([], "name"), (["name=a", "name=b"], "name"), (["name=a", "--zone"], "zone"),
                (["name=a", "http=127.0.0.1:80"], "http"), (["name=a", "join=exec:true"], "exec:")):
            error = error_of(self.member.open, "bind=127.0.0.1", *settings)
            self.assertEqual(error.code, muster.INVALID, error)
            self.assertRegex(error.text, f"(?s){named}.*\n  try: ")

    def test_environment_variables_are_ignored(self):
        self.host.environment |= {"MUSTER_TAG": "role=db", "MUSTER_PROFILE": "moon"}
        self.member = self.python_on(self.host)
        self.assertEqual(self.works("name=a", "bind=127.0.0.1").tags, {})
