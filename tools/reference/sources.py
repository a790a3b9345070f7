"""Collects everything that the pages are generated from."""

import contextlib
import dataclasses
import re
import subprocess
import tempfile
import tomllib
from pathlib import Path
from typing import Any

from tests.harness import agents

HERE = Path(__file__).resolve().parent
TOP = HERE.parents[1]
MANUAL = TOP / "src/manual"

# Adjacent C++ string literals.
STRING = r'(?:"(?:[^"\\]|\\.)*"\s*)+'

_ADDRESS = "127.0.62.1"  # of the sample agent


def joined(literals: str) -> str:
    """The text of what STRING has matched."""
    return "".join(re.findall(r'"((?:[^"\\]|\\.)*)"', literals))


def commands_by_topic(overview: str) -> dict[str, dict[str, str]]:
    """The summary of each command, from the output of `muster --help`."""
    listed = overview.partition("\nCommands")[2].partition("\nGlobal flags")[0]
    return {topic: dict(re.findall(r"^  (\S+(?: \S+)?)  +(.*(?:\n    .*)*)", rows, re.MULTILINE))
            for topic, rows in re.findall(r"^(\S.*):\n((?:  .*\n)+)", listed, re.MULTILINE)}


def _help(program: str, command: str) -> str:
    return subprocess.run([program, *command.split(), "--help"], env=agents.clean_environment(),
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                          check=True).stdout


def _sample_metrics(program: str) -> str:
    """Runs an agent with all listeners, a datastore and a service, so that all labels appear."""
    flags = [f"--bind={_ADDRESS}", f"--dns={_ADDRESS}:8600", f"--consul-http={_ADDRESS}:8500"]
    with (tempfile.TemporaryDirectory() as directory, contextlib.closing(
            agents.AgentHost(program, "n1", f"{directory}/data", flags)) as host):
        host.start()
        host.ask("PUT", "/v1/services/web:80", {})
        with contextlib.closing(agents.Connection(host.socket)) as connection:
            connection.request("GET", "/metrics")
            return connection.getresponse().read().decode()


@dataclasses.dataclass(frozen=True)
class Sources:
    helps: dict[str, str]  # by command; "" is the program itself
    metrics: str           # a response to GET /metrics
    files: dict[str, str]  # the C++ sources and the data files, by their path in the repository

    @staticmethod
    def read(program: str) -> "Sources":
        helps = {"": _help(program, "")}
        for commands in commands_by_topic(helps[""]).values():
            helps |= {name: _help(program, name) for name in commands}
        paths = sorted([*TOP.glob("src/**/*.cc"), *TOP.glob("src/**/*.h"), *HERE.rglob("*.toml")])
        return Sources(helps, _sample_metrics(program),
                       {str(path.relative_to(TOP)): path.read_text() for path in paths})

    def data(self, name: str) -> dict[str, Any]:
        return tomllib.loads(self.files[f"tools/reference/{name}"])

    def cpp(self) -> list[str]:
        return [text for path, text in self.files.items() if path.startswith("src/")]
