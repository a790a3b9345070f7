"""What `config check`, `reload`, `doctor`, the log and the metrics report about config files."""

import json
import os
import re
import signal
from pathlib import Path

from tests.harness.drop_ins import service
from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until

UNREAD = ["WEB.TOML", "web.Toml", "web.toml.txt", "web.tml", "web", "web.conf", "web.json",
          "web.toml.j2", "web.toml.disabled", "web.toml_", "web.toml.", "web,toml", "shop"]
BACKUPS = [".web.toml", ".web.toml.swp", "#web.toml#", "web.toml~", "web.toml.7.2026-12-01@10:00~",
           *(f"web.toml.{ending}" for ending in
             "bak BAK old orig save dpkg-old dpkg-dist ucf-new rpmnew rpmsave".split())]

NO_MEMBER = ["agreement", "cluster.merged", "store.failed", "store.recovered", "store.replaced"]
# The lines at the top of the file, the match of each handler, and a part of the only warning.
INEFFECTIVE = [
    ("", ['type = "self.stopped"'], "number 1 never runs for self.stopped"),
    ("", ['type = ["self.started", "self.stopped"]'], "ExecStop="),
    ("", ['type = ["user", "self.stopped"]'], None),
    ("", ["", 'name = "a"', 'tags = { a = "b" }'], None),
    *(("", [f'type = "{kind}", {more}'], f"never runs for {kind}")
      for kind in NO_MEMBER for more in ('name = "web"', 'tags = { role = ".*" }')),
    *(("", [f'type = "{kind}", name = "*"'], None) for kind in NO_MEMBER),
    ('datastore = "none"', ['type = "store.failed"'], "the datastore is 'none'"),
    ("", ['type = "gap", name = "a"'], "runs for every gap"),
    ("", ['type = "gap", tags = { a = "b" }'], "runs for every gap"),
    ("", ['type = "gap"', 'type = ["gap", "user"], name = "a"'], None),
    *(("", [f"name = '{name}'"], "can never match") for name in ("a|b", "{a,b}", "^a", "a b")),
    ("", [f"name = '{name}'" for name in ("a:b/c-?.*", "[!|]", r"a\.b")], None),
    *(("", [f'tags = ["{tag}"]'], "can never match") for tag in ("=a", "role:web", "ro*=web")),
    ("", ['tags = ["a!=b", "!c", "d"]'], None),
    ("", ['tags = { "a/b.c" = "x|y" }'], None),
    *(("", [f'type = "query"{first}', 'type = "query", name = "ab", tags = { a = "b" }'],
       "number 2 never receives a query, because [[handler]] number 1")
      for first in ("", ', name = "a*"', ', name = "ab"', ', tags = { a = "b" }')),
    ("", [f'type = "query"{more}' for more in
          (', tags = { a = "b" }', ', name = "a?"', ', name = "a*"', "")], None),
    ('datastore = "none"\nrecord-ttl = "2h"', [], "--record-ttl has no effect"),
    ('datastore = "none"\nrecord-ttl = "1h"', [], None),
    ('[[service]]\nname = "a"\nport = 80\ncheck = ""', [], "number 1 is never up"),
]


def handlers(*matches, run='"/bin/true"'):
    return "".join(f"\n[[handler]]\nmatch = {{ {match} }}\nrun = [{run}]\n" for match in matches)


class ConfigDiagnosticsTest(RackTest):
    def setUp(self):
        super().setUp()
        self.folder = Path(f"{self.rack.folder}/muster.d")
        self.folder.mkdir()
        self.config = write(self.folder.with_suffix(".toml"), "")
        self.host = self.rack.add(f"--config={self.config}")

    def check(self, code=0):
        actual, said = self.host.run(f"config check {self.config} --bind=127.0.0.1 -o json")
        self.assertEqual(actual, code, said)
        return json.loads(said)

    def gauges(self):
        """Reload failed, restart failed, restart pending."""
        text = self.host.ask_text("GET", "/metrics")
        return [int(re.search(rf"\nmuster_config_{name} (\d+)", text)[1])
                for name in ("reload_failed", "restart_failed", "restart_pending")]

    def test_a_serf_file_causes_no_warnings_about_default_settings(self) -> None:
        write(self.config, '{"node_name": "a", "encrypt_key": "b"}')
        code, said = self.host.run(f"config check {self.config} -o json")
        self.assertEqual((code, json.loads(said)["warnings"]), (1, []))
        self.assertIn("'node_name' must be converted", said)

    def test_each_ignored_file_in_the_drop_in_directory_is_reported(self):
        (self.folder / "shop").mkdir()
        for name in *UNREAD[:-1], "shop/web.toml", *BACKUPS:
            write(self.folder / name, service("web"))
        self.host.start()
        self.host.succeeds("restart")
        until(lambda: self.host.log().count(" is not read"), 2 * len(UNREAD))
        for said in str(self.check()), self.host.log(), self.host.says("reload", 0):
            self.assertEqual(set(re.findall(r"muster\.d/(\S+) is not read", said)), set(UNREAD))

    def test_a_drop_in_path_that_is_not_a_directory_is_reported(self):
        self.folder.rmdir()
        self.assertEqual(self.check()["warnings"], [])
        for make in self.folder.touch, lambda: self.folder.symlink_to("gone"):
            make()
            self.assertIn("muster.d is not read", str(self.check()))
            self.folder.unlink()

    def test_each_ineffective_setting_gets_a_warning(self):
        for top, matches, wanted in INEFFECTIVE:
            with self.subTest((top, matches)):
                write(self.config, top + handlers(*matches))
                warnings = self.check()["warnings"]
                self.assertEqual([wanted and wanted in each for each in warnings],
                                 [True] if wanted else [], warnings)
        write(self.config, handlers('type = "self.stopped"'))
        self.host.start()
        until(lambda: "never runs for self.stopped" in self.host.log())
        self.host.says("reload", 0, "never runs for self.stopped")

    def test_handlers_for_self_events_that_cause_no_warning_do_run(self):
        runs = f"{self.rack.folder}/runs"
        write(self.config, 'tags = { role = "db" }' + handlers(
            'type = "self.started", tags = { role = "db" }', 'type = ["user", "self.stopped"]',
            run=f'"/bin/sh", "-c", "cat >>{runs}"'))
        self.host.start()
        until(lambda: "self.started" in read(runs))
        self.host.stop()
        self.host.start()
        until(lambda: "self.stopped" in read(runs))

    def test_at_most_100_config_errors_are_reported(self):
        in_table = '[[handler]]\nrun = ["/bin/true"]\nk# = 1\n'
        for line in ("k# = 1\n", "[k#]\n", "k# = 2026-01-01\n", "tags.k# = 1.5\n", in_table,
                     "[[handler]]\n", '[[handler]]\nrun = ["/no/k#"]\n', "[[service]]\n"):
            for path in self.config, self.folder / "a.toml":
                for count in 100, 101, 5000:
                    write(path, "".join(line.replace("#", str(n)) for n in range(count)))
                    report = self.check(1)
                    self.assertEqual(len(report["problems"]), 100, (line, path))
                    if path == self.config or count > 100:
                        self.assertEqual("stopped after 100" in str(report), count > 100, line)
                write(path, "")
        self.host.start()
        for number in range(1000):
            write(self.folder / f"{number}.toml", "".join(f"k{n}=1\n" for n in range(500)))
        os.remove(self.folder / "a.toml")
        self.assertEqual(self.host.says(f"config check {self.config}", 1).count("error:"), 100)
        self.host.says("reload", 1, "cannot set 'k0'")

    def test_config_warnings_have_a_limit(self):
        self.host.start()
        write(self.config, handlers(*['type = "self.stopped"'] * 101, run='"/no/such"'))
        for number in range(1002):
            write(self.folder / str(number), "")
        said = self.host.says("reload", 0, "2 more entries of")
        self.assertEqual([said.count(part) for part in
                          ("never runs", "cannot run", "(1 omitted)", " is not read")],
                         [100, 100, 2, 1000])

    def test_a_failed_reload_is_shown_while_its_cause_lasts(self):
        tokens = write(f"{self.rack.folder}/tokens", f"read {'a1' * 16}\n", 0o600)
        keys = write(f"{self.rack.folder}/keys", self.host.run("keygen -q")[1], 0o600)
        self.host.flags += ["--http=127.0.0.1:80", f"--http-tokens={tokens}", f"--key-file={keys}"]
        self.host.start()
        for path in self.config, self.folder / "a.toml", tokens, keys:
            for apply in (lambda: self.host.agent.send_signal(signal.SIGHUP),
                          lambda: self.host.muster("reload")):
                good = read(path)
                write(path, "wrong = 1", 0o600)
                apply()
                self.host.says("doctor", 3, str(path), "muster reload", " 1 problem")
                write(path, good, 0o600)
                self.assertEqual(self.gauges(), [1, 0, 0])
                self.host.says("doctor", 0)
                apply()
                self.host.says("doctor", 0)
                self.assertEqual(self.gauges(), [0, 0, 0])

    def test_pending_changes_and_a_failed_restart_are_shown_while_they_last(self):
        def step(text, command, code, gauges, *parts):
            write(self.config, text)
            self.host.says(command, code)
            self.assertEqual(self.gauges(), gauges, text)
            return self.host.says("doctor", 3 if any(gauges[:2]) else 0, *parts)
        self.host.start()
        changed, missing = "no-batch = true\nmax-members = 9", 'key-file = "/no/such"'
        step(changed, "reload", 0, [0, 0, 2], "require 'muster restart': max-members, no-batch")
        step("wrong = 1", "reload", 1, [1, 0, 2], "the last reload failed", "no-batch")
        self.assertNotRegex(step(changed, "restart", 0, [0, 0, 0]), " config (?!file)")
        step(missing, "restart", 1, [0, 1, 0], "the last restart failed", "/no/such")
        step(missing, "reload", 0, [0, 1, 3], "the last restart failed")
        step(changed, "reload", 0, [0, 0, 0])
        write(f"{self.host.data}/keys", self.host.run("keygen -q")[1], 0o600)
        step(changed, "reload", 0, [0, 0, 1], "require 'muster restart': encryption")

    def test_doctor_reports_a_rejected_restart_as_a_note_once_its_cause_is_fixed(self):
        self.host.start()
        write(self.config, 'http = "10.99.0.1:7980"')
        self.host.says("restart", 1)
        self.host.says("doctor", 3, "the last restart failed")
        self.host.sh("ip addr add 10.99.0.1/32 dev lo")
        self.host.says("doctor", 0, "note: the last restart was rejected")

    def test_a_restart_without_the_key_file_requires_encryption_off(self):
        os.makedirs(self.host.data, exist_ok=True)
        keys = write(f"{self.host.data}/keys", self.host.run("keygen -q")[1], 0o600)
        self.host.start()
        os.remove(keys)
        self.host.says("doctor", 3, f"there is no file {keys}")
        self.assertRegex(self.host.muster("restart"), "^1 .*would turn encryption off")
        self.host.says("restart", 1, "start it with --encryption off")
        self.host.says("status", 0, "Encryption on")
        write(self.config, 'encryption = "off"')
        self.host.succeeds("restart")
        self.host.says("status", 0, "Encryption off")

    def test_doctor_names_each_edit_that_awaits_a_reload(self):
        tokens = write(f"{self.rack.folder}/tokens", f"read {'a1' * 16}\n", 0o600)
        keys = write(f"{self.rack.folder}/keys", self.host.run("keygen -q")[1], 0o600)
        self.host.flags += ["--http=127.0.0.1:80", f"--http-tokens={tokens}", f"--key-file={keys}"]
        self.host.start()
        for path, text, name in ((tokens, f"read {'b2' * 16}\n", "the tokens"),
                                 (keys, self.host.run("keygen -q")[1], "the key file"),
                                 (self.config, 'tags = { a = "b" }', "tags"),
                                 (self.folder / "a.toml", handlers(""), "[[handler]]")):
            write(path, text, 0o600)
            self.host.says("doctor", 0, f"require 'muster reload': {name}")
            self.host.succeeds("reload")
            self.assertNotIn("these changes", self.host.says("doctor", 0))

    def test_a_new_datastore_password_keeps_a_working_connection(self):
        top = self.rack.folder
        os.symlink("/usr/bin/redis-check-rdb", f"{top}/redis-server")
        self.host.spawn(f"{top}/redis-server", "--save", "", "--requirepass", "old")
        url = write(f"{top}/url", "redis://:old@127.0.0.1", 0o600)
        write(self.config, f'datastore-file = "{url}"')
        self.host.start()
        self.host.says("presence list", 0, self.host.ip)
        write(url, "redis://:new@127.0.0.1", 0o600)
        self.host.says("presence list", 0, self.host.ip)

    def test_a_changed_datastore_file_is_applied_or_reported(self):
        top = self.rack.folder
        os.symlink("/usr/bin/redis-check-rdb", f"{top}/redis-server")
        for port in "7001", "7002":
            self.host.spawn(f"{top}/redis-server", "--save", "", "--port", port)
        url = write(f"{top}/url", "redis://127.0.0.1:7001", 0o600)
        write(self.config, f'datastore-file = "{url}"')
        self.host.start()
        self.host.says("presence list", 0, self.host.ip)
        write(url, "redis://127.0.0.1:7002", 0o600)
        self.host.says("presence list", 0, self.host.ip)
        self.host.says("status", 0, ":7002")
        for text in "none", f"sqlite:{top}/a.db", f"sqlite:{top}/b.db":
            write(url, text, 0o600)
            self.assertIn("require 'muster restart': datastore-file", self.host.muster("doctor"))
            self.host.says("reload", 0, "'datastore-file' requires 'muster restart'")
            self.host.succeeds("restart")
        os.remove(url)
        self.host.says("doctor", 3, url)
        self.host.says("reload", 1, url)
