"""What `muster feed` reports about its template, its options and a running HAProxy."""

import shlex
from pathlib import Path

from tests.harness import unpacked
from tests.harness.rack import RemovedRackTest
from tests.harness.rack import read
from tests.harness.rack import until

ONE_FREE_SLOT = "server-template web 1-1 0.0.0.0:80 disabled"


class FeedWarningsTest(RemovedRackTest):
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

    def start_haproxy(self, servers: str = ONE_FREE_SLOT) -> tuple[str, str]:
        """Returns its socket, and a synchronous reload command."""
        socket, config = self.folder / "socket", self.folder / "config"
        config.write_text(f"global\n maxconn 10\n stats socket {socket} level admin\n"
                          "frontend http\n bind 127.0.0.1:8000\n")
        self.list.write_text(f"backend web\n {servers}\n")
        words = [*unpacked.command("haproxy"), "-q", "-f", str(config), "-f", str(self.list)]
        process = self.host.spawn(*words)
        until(socket.exists)
        reload = f"{shlex.join(words)} -D -sf {process.pid} && touch {self.folder}/reloaded"
        return str(socket), reload

    def test_a_slot_shortage_that_the_command_resolves_causes_no_warning(self) -> None:
        socket, reload = self.start_haproxy()
        self.register(2)
        self.start_feed("haproxy", "--haproxy-socket", socket, "--exec", reload)
        until((self.folder / "reloaded").exists)
        self.register(3)
        self.wait_for_port(3)
        self.assertNotIn("no free server slot", self.host.log())

    def test_a_backend_that_gets_its_first_slots_from_the_command_causes_no_warning(self) -> None:
        socket, reload = self.start_haproxy("server other 127.0.0.1:1")
        self.start_feed("haproxy", "--haproxy-socket", socket, "--exec", reload)
        until((self.folder / "reloaded").exists)
        self.assertNotIn("has no servers", self.host.log())

    def test_a_slot_shortage_that_remains_causes_a_warning(self) -> None:
        socket, _ = self.start_haproxy()
        self.register(2)
        self.start_feed("haproxy", "--haproxy-socket", socket, "--exec", "true")
        until(lambda: f"reload HAProxy, and check that it reads {self.list}" in self.host.log())
