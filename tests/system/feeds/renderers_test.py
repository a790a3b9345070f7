"""External renderers, `muster feed exec:COMMAND` (src/manual/feed-programs.md), and templates."""

import json
import os
from pathlib import Path

import pytest

from tests.harness import timing
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance

LARGE = 60_000_000  # bytes


class RendererTest(RackTest):
    def setUp(self):
        super().setUp()
        self.host, = self.rack.start(1)
        self.folder = Path(self.rack.folder)
        self.file = self.folder / "list"
        self.register(80)

    def register(self, port, status="up", **fields):
        self.host.ask("PUT", f"/v1/services/web:{port}", {"status": status, **fields})

    def once(self, kind, *words):
        return self.host.run(f"feed --service web,db --to {self.file} --once", kind, *words)

    def follow(self, kind):
        self.host.spawn(*self.host.command(f"feed --service web --to {self.file}", kind))
        until(self.file.exists)

    def input(self):
        return json.loads(read(self.file))

    def web(self, part, field):
        return [each[field] for each in self.input()["services"]["web"][part]]

    def test_renderer_input_is_sorted_separated_and_filtered(self):
        self.register(9, tags={"good": "a", "bad": "a; b"})
        self.register(81, "down", reason="a; b")
        self.register(82, "draining")
        self.assertIn("'bad'", self.once("exec:cat")[1])
        self.assertEqual(self.web("instances", "port"), [9, 80])
        self.assertEqual(self.web("instances", "tags"), [{"good": "a"}, {}])
        self.assertEqual(self.web("excluded", "status"), ["down", "draining"])
        self.assertEqual(self.web("excluded", "reason")[0], "a__b")
        self.assertEqual(self.input()["services"]["db"], {"instances": [], "excluded": []})
        self.assertEqual(self.input()["local"]["ip"], self.host.ip)
        self.once("exec:cat", "--raw-text")
        self.assertEqual(self.web("instances", "tags")[0]["bad"], "a; b")

    def test_renderer_failures_leave_the_old_file(self):
        self.file.write_text("old")
        for message, *words in (("exit code 3", "exec:echo new; exit 3"),
                                ("did not finish", "exec:sleep 600", "--exec-timeout", "100ms"),
                                ("more than 64 MiB", "exec:cat /dev/zero"),
                                ("printed nothing", "exec:false | cat"),
                                ("has no command", "exec: "),
                                ("no instance", "exec:cat", "--tag", "absent"),
                                ("--check command", "exec:cat", "--check", "false")):
            code, said = self.once(*words)
            self.assertNotEqual(code, 0, said)
            self.assertIn(message, said)
            self.assertEqual(read(self.file), "old")

    @timing.test(limit=1)
    def test_a_command_that_cannot_be_killed_does_not_block_the_feed(self):
        self.addCleanup(self.host.kill_all)
        self.file.write_text("old")
        # The feed has no permission to signal another user's process.
        self.host.before = ["setpriv", "--bounding-set=-kill"]
        feed = self.host.spawn(*self.host.command(
            f"feed --service web --to {self.file} --once --exec-timeout 2s",
            "exec:exec setpriv --reuid=65534 sleep 600"))
        self.assertEqual(feed.wait(DEADLINE), 1)
        self.assertIn("cannot kill the command's process", self.host.log())
        with timing.never_retried():
            self.assertEqual(read(self.file), "old")

    def test_a_command_that_cannot_be_killed_is_not_started_again(self):
        self.addCleanup(self.host.kill_all)
        self.host.before = ["setpriv", "--bounding-set=-kill"]
        starts = self.folder / "starts"
        self.host.spawn(*self.host.command(
            f"feed nginx --service web --to {self.file} --exec-timeout 1s --exec",
            f"echo >>{starts}; exec setpriv --reuid=65534 sleep 600"))
        until(lambda: "not starting the command" in self.host.log())
        self.assertEqual(read(starts), "\n")

    @pytest.mark.unsanitized("limits memory")
    def test_a_file_of_60_mb_is_updated_within_256_mib_of_memory(self):
        self.host.before = ["prlimit", f"--as={256 << 20}"]
        template = self.folder / "large.template"
        template.write_text("x" * LARGE + "{{each}}{{port}},{{end}}")
        program = f"exec:head -c {LARGE} /dev/zero; grep -oP 'port\\W+\\K\\d+' | tr '\\n' ,"
        for port, kind in (81, program), (82, str(template)):
            for path in self.file, self.folder / ".list.before-feed":
                path.write_bytes(path.name[:1].encode() * LARGE)
            feed = self.host.spawn(
                *self.host.command(f"feed --service web --to {self.file} --check true", kind))
            until(lambda: self.file.read_bytes()[LARGE:], b"80," if port == 81 else b"80,81,")
            self.register(port)
            until(lambda: self.file.read_bytes().endswith(f"{port},".encode()))
            feed.kill()
            feed.wait()
        self.assertNotIn("memory", self.host.log())
        for path in self.file, template, *self.folder.glob(".list*"):
            path.unlink()

    @pytest.mark.unsanitized("limits memory")
    def test_a_feed_without_enough_memory_keeps_the_old_file_and_recovers(self):
        self.host.before = ["prlimit", f"--as={100 << 20}"]
        template = self.folder / "large.template"
        template.write_text("{{each}}{{port}}{{end}}")
        os.truncate(template, LARGE)
        for kind, size in (("exec:cat /dev/zero", 3), (str(template), 3), ("nginx", 2 * LARGE),
                           ("haproxy", 2 * LARGE), ("hosts", LARGE)):
            self.file.write_text("old")
            os.truncate(self.file, size)
            before = self.host.log().count("too little memory")
            feed = self.host.spawn(
                *self.host.command(f"feed --service web --to {self.file} --once", kind))
            self.assertEqual(feed.wait(DEADLINE), 1)
            self.assertEqual(self.host.log().count("too little memory"), before + 1)
            self.assertEqual(self.file.stat().st_size, size)
        self.file.unlink()
        self.follow("exec:grep -q :81\\\" && cat /dev/zero; echo small")
        self.host.ask("PUT", "/v1/services/web:81", {"status": "up"})
        until(lambda: self.host.log().count("too little memory"), before + 2)
        self.assertEqual(read(self.file), "small\n")
        self.host.ask("DELETE", "/v1/services/web:81")
        until(lambda: "problem resolved" in self.host.log())

    def test_renderer_runs_only_for_changes_and_not_for_flapping(self):
        runs = self.folder / "runs"
        self.follow(f"exec:echo >>{runs}; cat")
        self.host.run("tags set rack=r7")
        until(lambda: self.input()["local"]["tags"], {"rack": "r7"})
        for status in "down", "down", "flapping":
            self.register(81)
            until(lambda: self.web("instances", "port"), [80, 81])
            self.register(81, "down")
            until(lambda: self.web("excluded", "status"), [status])
        before = read(runs)
        self.register(81)
        stays(lambda: read(runs), before, seconds=3)

    @with_tolerance()
    def test_renderer_keeps_hosts_while_the_agent_is_isolated(self):
        def other():
            return [(each["status"], each["up"]) for each in self.input()["members"][1:]]
        _, peer = self.rack.start(1)
        self.follow("exec:cat")
        peer.power_off()
        until(other, [("failed", True)])
        self.host.run(f"force-leave {peer.name}")
        until(other, [("left", False)])

    def test_renderer_syntax_in_a_builtin_template_causes_a_warning(self):
        def warns(text):
            template = self.folder / "template"
            template.write_text(text)
            code, said = self.once(str(template))
            self.assertEqual(code, 0, said)
            return "warning: line 1 of the template" in said
        for text in ("{{each web}}", '{{each ", "}}', "{{services | dns}}", "{{each}}{{ip|upper}}",
                     "{{each}}{{tag.a | toUpper}}", "{{each}}{{tag.a or 1}}", "{% if a %}{{each}}"):
            self.assertTrue(warns(text + "{{end}}"), text)
        for text in ("{{each ,}}", '"{{each ","}}', "{{services|dns}}", "{{each}}{{tag.a|default}}",
                     "{{each or}}", "{{each &to=}}", "{{each :2181,}}", '{{each ","http://}}'):
            self.assertFalse(warns(text + "{{end}}"), text)
