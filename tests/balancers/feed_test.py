"""What `muster feed` reports about its template, its options and a running HAProxy."""

from pathlib import Path

from scene import RemovedRackTest
from tests.life.rack import read
from tests.life.rack import until


class FeedTest(RemovedRackTest):
    def setUp(self) -> None:
        super().setUp()
        self.host, = self.rack.start(1)
        self.folder = Path(self.rack.folder)
        self.list = self.folder / "list"
        self.register(1)

    def register(self, port: int) -> None:
        self.host.ask("PUT", f"/v1/services/web:{port}", {"status": "up"})

    def start_feed(self, kind: str, *words: str) -> None:
        self.host.spawn(*self.host.command(f"feed {kind} --service web --to {self.list}", *words))

    def wait_for_port(self, port: int) -> None:
        until(lambda: f"{self.host.ip}:{port}\n" in read(self.list))

    def test_an_edited_template_causes_one_warning(self) -> None:
        template = self.folder / "web.template"
        template.write_text("{{each}}old {{address}}\n{{end}}")
        self.start_feed(str(template))
        self.wait_for_port(1)
        self.assertNotIn("has changed", self.host.log())
        template.write_text("{{each}}new {{address}}\n{{end}}")
        for port in 2, 3:
            self.register(port)
            self.wait_for_port(port)
        self.assertEqual(self.host.log().count(f"the template {template} has changed"), 1)
        self.assertNotIn("new", read(self.list))

    def test_a_command_cannot_have_a_time_limit_of_zero(self) -> None:
        feed = f"feed nginx --service web --to {self.list} --once"
        for line in f"{feed} --exec true", f"{feed} --check true", "events --exec true":
            self.host.says(f"{line} --exec-timeout 0s", 2, "bad value for --exec-timeout: '0s'")
        self.host.says(f"{feed} --exec-timeout 0s", 0)
