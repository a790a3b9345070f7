"""The diary of a history, and its findings."""

import time
from typing import TextIO

from truth import Clock


class ScenarioLog:
    def __init__(self, clock: Clock, file: TextIO) -> None:
        self._clock, self._file = clock, file
        self._findings: dict[tuple[str, object], str] = {}

    def note(self, text: str) -> None:
        """The time of day is there to find the place in an agent's log."""
        self._file.write(f"{self._clock():6.1f} {time.strftime('%T')} {text}\n")

    def find(self, name: str, text: str, about: object = None) -> None:
        """The property `name` is broken. Only its first finding about the same thing is kept."""
        text = " | ".join(text.splitlines())
        if (name, about or text) not in self._findings:
            self._findings[name, about or text] = f"{self._clock():.0f}s: {text}"
            self.note(f"WRONG [{name}] {text}")

    def findings(self) -> dict[str, list[str]]:
        found: dict[str, list[str]] = {}
        for (name, _), text in list(self._findings.items()):
            found.setdefault(name, []).append(text)
        return found
