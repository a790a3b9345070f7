"""What the referee needs of any product whose lists it judges."""

import abc
import base64
import dataclasses
import os
import subprocess

from convergence_checks import Survey
from diary import ScenarioLog
from history import History
from host_rules import judge_crash
from machines import Machine
from views import Rows

COMMAND_TIMEOUT = 100  # seconds
SEEDS = ("10.9.0.1", "10.9.0.2")  # the setting `join`, in a history with join=list


def new_key() -> str:
    return base64.b64encode(os.urandom(32)).decode()


@dataclasses.dataclass(frozen=True)
class Result:
    code: int
    said: str

    def __bool__(self) -> bool:
        return self.code == 0


class Product(abc.ABC):
    names_sick_hosts = False

    def __init__(self, history: History, diary: ScenarioLog) -> None:
        self.seeds = list(SEEDS) if history.join == "list" else []
        self.key = new_key() if history.key else ""  # what the operator gives to a new host
        self._history, self._diary = history, diary

    def run(self, host: Machine, *words: str, stdin: str = "") -> Result:
        """Runs a command of the product on a host."""
        try:
            process = host.spawn(self._command(host, *words), stdin=subprocess.PIPE,
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        except OSError as error:
            return Result(255, str(error))
        try:
            said = process.communicate(stdin.encode(), COMMAND_TIMEOUT)[0].decode(errors="replace")
        except subprocess.TimeoutExpired:
            process.kill()
            self._diary.find("commands", f"`{' '.join(words)}` hangs on {host}")
            return Result(255, "it hangs")
        self._diary.note(f"{host}$ {' '.join(words)} -> {process.returncode} "
                         f"{' | '.join(said.splitlines())[:600]}")
        if crash := judge_crash(f"`{' '.join(words)}` on {host}", process.returncode, said):
            self._diary.find("crash", crash)
        return Result(process.returncode, said)

    @abc.abstractmethod
    def _command(self, host: Machine, *words: str) -> list[str]:
        pass

    @abc.abstractmethod
    def install(self, host: Machine) -> None:
        """Writes the settings, and adds the units."""

    @abc.abstractmethod
    def look(self, host: Machine) -> tuple[str, Rows]:
        """The id of the host, and its list. Raises OSError if the agent does not answer."""

    @abc.abstractmethod
    def set_tag(self, host: Machine, value: str) -> bool:
        """Whether the command has confirmed that the tag is on the disk."""

    @abc.abstractmethod
    def force_leave(self, host: Machine, name: str, prunes: bool) -> Result:
        pass

    def give_key(self, host: Machine) -> None:
        """Puts the cluster's key into the data folder, if the product keeps it there."""

    def alarm(self, host: Machine) -> str | None:
        """What the host's check of itself complains of. None if the product has no such check."""
        return None

    def survey(self, host: Machine, members: list[Machine]) -> Survey:
        """Raises OSError if the agent does not answer."""
        return Survey()
