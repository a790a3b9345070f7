"""`muster restart` rejects settings that cannot work, and leaves the old agent running."""

import os
import shutil

from tests.harness.machine import AS_NOBODY
from tests.harness.machine import PYTHON
from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import sh
from tests.harness.rack import until

OCCUPY = """import socket, time
tcp, udp = socket.create_server(("", 7001)), socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("", 7002))
time.sleep(300)"""


class RestartValidationTest(RackTest):
    def setUp(self) -> None:
        """The agent runs as nobody, who can write to `self.own` but not to the rack's directory."""
        super().setUp()
        self.host, self.own = self.rack.add(), f"{self.rack.folder}/own"
        sh(f"chmod 755 {self.rack.folder}\n"
           f"install -d -o 65534 -g 65534 {self.own} {self.host.data}")
        self.config = self.configure({})
        self.program = shutil.copy(self.host.program, self.own)
        self.host.agent = self.host.spawn(*AS_NOBODY, self.program, "agent", "--config",
                                          self.config)
        self.host.says("status", 0)

    def configure(self, changes: dict[str, str]) -> str:
        settings = {"data-dir": self.host.data, "socket": f"{self.host.data}/agent.sock", **changes}
        return write(f"{self.rack.folder}/c.toml",
                     "".join(f'{key} = "{value}"\n' for key, value in settings.items()))

    def assert_rejected(self, *cases: tuple[str, str, str]) -> None:
        for key, value, reason in cases:
            self.configure({key: value})
            said = self.host.muster("restart")
            self.assertIsNone(self.host.agent.poll(), said)
            self.assertRegex(said, f"^1 .*{reason}")

    def test_a_restart_rejects_a_path_that_is_unusable(self) -> None:
        top, other = self.rack.folder, f"{self.own}/other"
        self.host.spawn(*AS_NOBODY, self.program, "agent", f"--data-dir={other}",
                        "--bind=127.0.0.1:7003")
        until(lambda: os.path.exists(f"{other}/agent.sock"))
        self.assert_rejected(
            ("log-file", f"{top}/log", "cannot write the log file"),
            ("log-file", f"{self.own}/missing/log", "cannot write the log file"),
            ("log-file", self.own, "cannot write the log file"),
            ("log-file", self.config, "cannot write the log file"),
            ("data-dir", f"{top}/a/b", "cannot create the data directory"),
            ("data-dir", top, "cannot write to the data directory"),
            ("data-dir", other, "is in use"),
            ("socket", f"{top}/a.sock", "cannot create the socket"),
            ("socket", f"{other}/agent.sock", "another agent is using it"),
            ("socket-group", "0", "cannot change the group"))
        self.configure({"log-file": f"{top}/log"})
        self.host.says(f"config check {self.config}", 0, "warning", "cannot write the log file")

    def test_a_restart_rejects_a_port_that_is_unusable(self) -> None:
        occupant = self.host.spawn(PYTHON, "-c", OCCUPY)
        until(lambda: f":{7002:04X} " in read(f"/proc/{occupant.pid}/net/udp"))
        self.assert_rejected(("http", "127.0.0.1:7001", "another process is using the port"),
                             ("http", "127.0.0.1:7946", "cannot listen on TCP"),
                             ("bind", "0.0.0.0:7001", "TCP .* another process"),
                             ("bind", "0.0.0.0:7002", "UDP .* another process"))

    def test_a_restart_accepts_changes_that_involve_its_own_files_and_ports(self) -> None:
        os.symlink(self.host.data, f"{self.own}/link")
        for changes in ({"http": "127.0.0.1:7980", "log-file": f"{self.own}/log"},
                        {"http": "0.0.0.0:7980", "bind": f"{self.host.ip}:7946"},
                        {"http": "127.0.0.1:7946", "bind": "0.0.0.0:7947"},
                        {"bind": "0.0.0.0:7947"},  # releases the default port
                        {"socket-group": "65534", "log-file": "/dev/null"},
                        {"data-dir": f"{self.own}/link"},
                        {"data-dir": f"{self.own}/new/data"}):
            self.configure(changes)
            self.assertRegex(self.host.muster("restart"), "^0 ", changes)
