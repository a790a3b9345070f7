"""Runs a file of steps with real agents. inputs/answers.steps explains the steps."""

import contextlib
import glob
import os
import shutil
import subprocess
import tarfile
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import facts
from tests.harness import agents

# The data folders that a record keeps: of a sealed agent, and of a plain one.
KEPT = ("n1", "plain")


class Player:
    """Runs steps in a folder. Commands and requests go to the agent n1."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.hosts: dict[str, agents.AgentHost] = {}
        self.environment = {"PATH": f"{folder}/bin:{os.defpath}", "MUSTER_AGENT": "n1/agent.sock"}

    def play(self, name: str) -> facts.Facts:
        found: facts.Facts = {}
        for step in (self.folder / name).read_text().splitlines():
            verb, _, rest = step.partition(" ")
            if verb in ("shape", "exact"):
                assert step not in found, f"{name} has this step twice: {step}"
                result, text = self.request(rest) if rest[0].isupper() else self.command(rest)
                found[step] = {result} | facts.of_output(text, is_exact=verb == "exact")
            elif verb not in ("", "#"):
                {"start": self.start, "kill": self.kill, "until": self.until}[verb](rest)
        return found

    def host(self, name: str) -> agents.AgentHost:
        if name not in self.hosts:
            host = self.hosts[name] = agents.AgentHost("muster", name, f"{self.folder}/{name}")
            host.directory, host.environment = self.folder, self.environment
            host.log_file = f"{self.folder}/{name}.output"  # a config file may name NAME.log
        return self.hosts[name]

    def start(self, name: str) -> None:
        self.host(name).launch(only=[f"--config={name}.toml"])
        self.until(f"muster members --agent {name}/agent.sock")

    def kill(self, name: str) -> None:
        self.hosts[name].kill()

    def until(self, line: str) -> None:
        agents.wait_for(lambda: "" if self.command(line)[0] == "exit code 0" else f"'{line}' fails")

    def command(self, line: str) -> tuple[str, str]:
        run = subprocess.run(line, shell=True, cwd=self.folder, env=self.environment, text=True,
                             stdin=subprocess.DEVNULL, capture_output=True, timeout=agents.DEADLINE)
        return f"exit code {run.returncode}", run.stdout

    def request(self, line: str) -> tuple[str, str]:
        method, path, *body = line.split(" ")
        answer = self.hosts["n1"].request(method, path, " ".join(body) or None)
        return f"status {answer.status}", answer.text

    def save_data(self, path: Path) -> None:
        with tarfile.open(path, "w:xz") as archive:
            for name in KEPT:
                archive.add(self.folder / name, name)

    def load_data(self, path: Path) -> None:
        """Also sets the wall clock back to the time of the record, so that nothing has expired."""
        with tarfile.open(path) as archive:
            archive.extractall(self.folder)
            then = max(entry.mtime for entry in archive) + 5
        libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
        assert libraries, "libfaketime is missing: run tools/setup"
        self.environment |= {"LD_PRELOAD": libraries[0], "FAKETIME": f"{then - time.time():+.0f}",
                             "FAKETIME_DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1"}


@contextlib.contextmanager
def player_for(record: Path, program: str) -> Iterator[Player]:
    """A player in a new folder that has the inputs of this record."""
    with tempfile.TemporaryDirectory(prefix="muster-compat-") as name:
        player = Player(Path(name))
        for file in (record / "inputs").iterdir():
            os.chmod(shutil.copy(file, name), 0o600)  # as agents demand it for tokens
        os.mkdir(f"{name}/bin")
        os.symlink(program, f"{name}/bin/muster")
        try:
            yield player
        finally:
            with contextlib.ExitStack() as closing:  # close() fails after a crash
                for host in player.hosts.values():
                    closing.callback(host.close)


def stored(record: Path, program: str) -> facts.Facts:
    """What the program finds in the data folders of this record."""
    with player_for(record, program) as player:
        player.load_data(record / "data.tar.xz")
        return player.play("stored.steps")
