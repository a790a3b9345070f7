"""Which files in muster.d the agent trusts, and how they combine with the config file and flags."""

import os
import subprocess
from pathlib import Path

from tests.harness.drop_ins import handler
from tests.harness.drop_ins import service
from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import stays
from tests.harness.rack import until

NOBODY, DEPLOY = 65534, 4242
COMMANDS = handler("true") + service("checked") + '[[service]]\nname = "plain"\nport = 81\n'


class DropInDirectoryTest(RackTest):
    def lay_out(self, script):
        """Runs the script beside a new muster.toml and muster.d/a.toml. Returns the config."""
        top = Path(f"{self.rack.folder}/{len(os.listdir(self.rack.folder))}")
        (top / "muster.d").mkdir(parents=True)
        write(top / "muster.d/a.toml", COMMANDS)
        config = write(top / "muster.toml", 'advertise = "127.0.0.1"\n')
        subprocess.run(["sh", "-ec", script], cwd=top, check=True)
        return config

    def muster(self, *words):
        done = subprocess.run([self.rack.program, "config", *map(str, words)], text=True,
                              capture_output=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout + (done.stderr if words[0] == "check" else "")

    def test_commands_come_only_from_trusted_entries_of_a_shared_directory(self):
        elsewhere = "mkdir -m 1777 tmp; mv muster.d/a.toml tmp; ln -s ../tmp/a.toml muster.d"
        for script, untrusted in (
                (f"chmod 1777 .; chown -R {NOBODY} muster.d", "muster.d"),
                (f"chmod 1777 .; chown {NOBODY} muster.d", "muster.d"),
                (f"chmod 777 muster.d; chown {NOBODY} muster.d/a.toml", "muster.d/a.toml"),
                # Without the sticky bit, so that fs.protected_symlinks does not refuse the link.
                (f"chmod 777 .; mv muster.d x; ln -s x muster.d; chown -h {NOBODY} muster.d",
                 "muster.d"),
                (f"{elsewhere}; chown {NOBODY} tmp/a.toml", "tmp/a.toml"),
                (elsewhere, None),
                ("chmod 1777 . muster.d", None),
                (f"chown -R {DEPLOY} muster.d", None),
                (f"chmod 1777 .; chown -R {DEPLOY} muster.d muster.toml", None),
                # A mounted ConfigMap.
                ("cd muster.d; chmod 777 .; mkdir ..2026; mv a.toml ..2026; ln -s ..2026 ..data; "
                 "ln -s ..data/a.toml .", None)):
            with self.subTest(script):
                config = self.lay_out(script)
                shown = self.muster("show", "--config", config)
                self.assertIn('"plain"', shown)
                self.assertEqual(["[[handler]]" in shown, "exec:" in shown], [not untrusted] * 2)
                checked = self.muster("check", config)
                if untrusted:
                    self.assertIn(f"{config.parent / untrusted} belongs to user {NOBODY}", checked)
                else:
                    self.assertNotIn("are ignored", checked)

    def test_a_reload_names_untrusted_entries_and_world_writable_files(self):
        config = self.lay_out("chmod 1777 .; chmod 666 muster.toml; mv muster.d later")
        host = self.rack.add(f"--config={config}")
        host.start()
        self.assertIn(f"{config} is world-writable", host.log())
        os.rename(config.parent / "later", config.parent / "muster.d")
        os.chown(config.parent / "muster.d", NOBODY, NOBODY)
        self.assertRegex(host.muster("reload"), "^0 .*is world-writable.* are ignored")
        until(lambda: [each["service"] for each in host.get("/v1/services")["services"]], ["plain"])

    def test_drop_in_files_that_the_config_file_repeats_are_applied_once(self):
        config = self.lay_out("rm muster.d/a.toml")
        runs = config.parent / "runs"
        parts = ['advertise = "127.0.0.1"\n[tags]\n', 'role = "web"\n', service("web"),
                 "# A comment that the tool drops.\n" + handler(f"echo ran >>{runs}")]
        for number, text in enumerate(parts):
            write(config.parent / f"muster.d/{number}.toml", text)
        write(config, "\n".join(parts).replace("# A comment that the tool drops.", ""))
        write(config.parent / "muster.d/extra.toml", service("extra"))
        host = self.rack.add(f"--config={config}")
        host.start()
        host.succeeds("send job")
        until(lambda: read(runs), "ran\n")
        until(lambda: len(host.get("/v1/services")["services"]), 2)
        stays(lambda: read(runs), "ran\n", 0.5)
        self.assertIn("0.toml and 3 more, so the agent uses them only once", host.log())

    def test_a_drop_in_file_that_only_resembles_part_of_the_config_is_read(self):
        config = self.lay_out("echo '# Managed by a tool' >muster.d/comment.toml")
        web = '[[service]]\nname = "web"\nport = 80'
        write(config.parent / "muster.d/a.toml", web)
        write(config, f"# Managed by a tool\n{read(config)}{web}80\n")
        self.assertEqual(self.muster("show", "--config", config).count('name = "web"'), 2)
        self.assertNotIn("repeats", self.muster("check", config))

    def test_handlers_that_differ_or_are_in_two_drop_in_files_are_all_kept(self):
        config = self.lay_out("rm muster.d/a.toml")
        for name in "ab":
            write(config.parent / f"muster.d/{name}.toml", handler("true").strip())
        write(config, read(config) + handler("true", more='timeout = "1m"'))
        self.assertEqual(self.muster("show", "--config", config).count("[[handler]]\nmatch"), 3)
        self.assertIn("runs twice for each event", self.muster("check", config))

    def test_a_flag_or_variable_that_overrides_file_entries_causes_a_warning(self) -> None:
        config = self.lay_out("rm muster.d/a.toml")
        write(config, read(config) + 'join = ["127.0.0.8", "127.0.0.9"]\n'
              '[tags]\nrole = "web"\nzone = "a"\n')
        self.assertRegex(self.muster("check", config, "--tag=rack=7"), "--tag .*: role, zone;")
        self.assertRegex(self.muster("check", config, "--join=127.0.0.8"), "'join' .* 1 entry is")
        for flags in ([], ["--tag=role=db", "--zone=b"], ["--join=127.0.0.9", "--join=127.0.0.8"]):
            self.assertNotIn("replaces", self.muster("check", config, *flags))
        shown = subprocess.run([self.rack.program, "config", "show", f"--config={config}"],
                               env={"MUSTER_TAG": "role=db"}, text=True, capture_output=True)
        self.assertRegex(shown.stderr, "MUSTER_TAG replaces .*: zone;")
        write(config, '[tags]\nrole = "web"\n')
        host = self.rack.add(f"--config={config}", "--tag=rack=7")
        host.start()
        self.assertIn("these tags are ignored: role;", host.log())
        host.says("reload", 0, "these tags are ignored: role;")

    def test_the_example_in_the_help_does_not_install_a_file_that_conflicts(self) -> None:
        config = self.lay_out("mkdir work")
        examples = self.muster("check", "--help").split("\n\n")[0].partition("\n")[2]
        script = f'muster() {{ "{self.rack.program}" "$@"; }}\n' + examples.replace(
            "/etc/muster", str(config.parent))
        for name, is_installed in (("plain", False), ("other", True)):
            write(config.parent / "work/new.toml",
                  f'advertise = "127.0.0.1"\n[[service]]\nname = "{name}"\nport = 81\n'
                  'check = "http:/health"\n')
            subprocess.run(["sh", "-c", script], cwd=config.parent / "work", capture_output=True)
            self.assertEqual(name in read(config), is_installed)

    def test_the_error_for_tags_in_a_drop_in_file_says_where_they_belong(self) -> None:
        config = self.lay_out("""printf '[tags]\\nrole = "web"' >muster.d/a.toml""")
        done = subprocess.run([self.rack.program, "config", "check", config], text=True,
                              capture_output=True)
        self.assertIn("cannot set the member's tags", done.stderr)
        self.assertIn(f"move them to {config};", done.stderr)
