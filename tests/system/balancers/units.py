"""Runs the commands of systemd units on a host that has no systemd."""

import os
import re
import shlex
import socket
from pathlib import Path

from tests.harness.rack import DEADLINE
from tests.harness.rack import read
from tests.harness.rack import until

BIN = "/run/bin"
RELOADS = "/run/reloads"  # has a script for each active unit
SYSTEMCTL = f"""
[ "$1" = reload ] || {{ echo "this systemctl can only reload" >&2; exit 2; }}
[ -e "{RELOADS}/$2" ] || {{ echo "$2.service is not active, cannot reload." >&2; exit 1; }}
exec sh -e "{RELOADS}/$2"
"""


class Unit:
    """`text` is the unit file. If the unit has a `port`, it is active once it listens there."""

    def __init__(self, client, name, text, port=None):
        self.client, self.name, self.port = client, name, port
        self.text = text.replace("%i", name.partition("@")[2])
        self.process = None

    def _values(self, key):
        return re.findall(rf"^{key}=(.*)$", self.text, re.MULTILINE)

    def _variables(self):
        lines = [word for value in self._values("Environment") for word in shlex.split(value)]
        for path in self._values("EnvironmentFile"):
            lines += read(self.client.root + path.lstrip("-")).replace("\\\n", "").splitlines()
        pairs = (re.fullmatch(r'(\w+)=("?)(.*)\2', line) for line in lines)
        return {pair[1]: pair[3] for pair in pairs if pair}

    def _commands(self, key, **more):
        """As in systemd, $NAME is split into words. Programs are looked up in PATH."""
        variables = self._variables() | more
        for program, *words in map(shlex.split, self._values(key)):
            yield [os.path.basename(program), *(part for word in words for part in (
                shlex.split(variables.get(word[1:], "")) if word.startswith("$") else [word]))]

    def is_listening(self):
        assert self.process.poll() is None, f"{self.name} has ended"
        with self.client.host.entered(), socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def start(self):
        for command in self._commands("ExecStartPre"):
            self.client.succeeds(*command)
        command, = self._commands("ExecStart")
        # nginx stays in the foreground, so that it is a child of the test.
        self.process = self.client.host.spawn(
            *(word.replace("daemon on;", "daemon off;") for word in command))
        if self.port:
            until(self.is_listening)
            until(self._handles_reload)
        commands = self._commands("ExecReload", MAINPID=str(self.process.pid))
        script = self.client.write(f"{RELOADS}/.new", "\n".join(map(shlex.join, commands)))
        os.rename(self.client.root + script, self._reload_script())

    def _handles_reload(self):
        """systemd waits for the same moment. Before it, the signal would kill the process."""
        caught = re.search(r"SigCgt:\s*(\w+)", read(f"/proc/{self.process.pid}/status"))
        return bool(int(caught[1], 16) & 1)  # SIGHUP

    def _reload_script(self):
        return Path(f"{self.client.root}{RELOADS}/{self.name}")

    def stop(self):
        self._reload_script().unlink()
        self.process.terminate()
        self.process.wait(DEADLINE)

    def kill(self):
        self._reload_script().unlink()
        self.process.kill()
        self.process.wait()
