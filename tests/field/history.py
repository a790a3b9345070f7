"""A history, and its form as one line of text."""

import dataclasses
from collections.abc import Callable, Collection, Mapping
from typing import Any

JOINS = ("hand", "list", "redis")  # `muster join`; the setting `join`; a shared datastore
FEWEST_HOSTS, MOST_HOSTS = 3, 7
LATEST = 300  # seconds; for `at` and `len`


@dataclasses.dataclass(frozen=True)
class Kind:
    """A kind of step. catalogue.py has them all."""
    name: str
    play: Callable[..., None]
    weight: int                     # how often the generator draws it
    hows: tuple[str, ...] = ("",)   # its variants; one that is repeated is drawn more often
    fewest_hosts: int = 1
    most_hosts: int = 1
    is_common: bool = False         # Serf has it, too
    is_joint: bool = False          # it is played once, and not for each of its hosts
    is_exclusive: bool = False      # a host has one such step at a time; the others wait
    holds_keys: bool = False        # an operator does not do this during a change of keys
    is_trouble: bool = True         # it can stop an agent, or disturb a link
    hurts_release: bool = False     # the released program has known faults under it
    needs_upgrade: bool = False     # the same, on whichever host it runs


@dataclasses.dataclass(frozen=True)
class Step:
    kind: str
    at: int   # seconds after the cluster has formed
    len: int  # seconds
    hosts: tuple[int, ...]
    how: str = ""

    def __str__(self) -> str:
        hosts, how = ",".join(map(str, self.hosts)), f" how={self.how}" if self.how else ""
        return f"{self.kind} at={self.at} len={self.len} hosts={hosts}{how}"


@dataclasses.dataclass(frozen=True)
class History:
    seed: int = 0       # of the workload
    n: int = FEWEST_HOSTS
    join: str = "list"
    key: int = 0        # 1: the cluster begins with a key
    forget: int = 0     # `forget-after` in seconds; 0: the default
    keep: int = 0       # `event-history`; 0: the default
    work: int = 1       # 0: only the lists; 1: also events, values, queries, services
    steps: tuple[Step, ...] = ()

    def __str__(self) -> str:
        head = " ".join(f"{name}={value}" for name, value in vars(self).items() if name != "steps")
        return "; ".join([head, *map(str, self.steps)])

    def end(self) -> int:
        """When the last step is planned to end."""
        return max((step.at + step.len for step in self.steps), default=0)


class BadHistory(ValueError):
    """The text names the value that is wrong."""


_RANGES = {"seed": (0, 2**63), "n": (FEWEST_HOSTS, MOST_HOSTS), "key": (0, 1), "work": (0, 1),
           "forget": (0, 86400), "keep": (0, 1000000)}


def _number(name: str, text: str, least: int, most: int) -> int:
    if not (text.isascii() and text.isdigit() and least <= int(text) <= most):
        raise BadHistory(f"{name}={text}: expected a number from {least} to {most}")
    return int(text)


def _choice(name: str, text: str, choices: Collection[str]) -> str:
    if text not in choices:
        known = ", ".join(dict.fromkeys(choices))
        raise BadHistory(f"{name}={text}: expected " + (f"one of {known}" if known else "none"))
    return text


def _fields(words: list[str], names: Collection[str]) -> dict[str, str]:
    fields: dict[str, str] = {}
    for word in words:
        name, equals, value = word.partition("=")
        if not equals or name not in names:
            raise BadHistory(f"'{word}': expected NAME=VALUE, with one of {', '.join(names)}")
        if name in fields:
            raise BadHistory(f"'{word}': {name} is given twice")
        fields[name] = value
    return fields


def _parse_step(words: list[str], history: History, kinds: Mapping[str, Kind]) -> Step:
    if words[0] not in kinds:
        raise BadHistory(f"'{words[0]}' is no kind of step; expected one of {', '.join(kinds)}")
    kind, fields = kinds[words[0]], _fields(words[1:], ("at", "len", "hosts", "how"))
    for name in ("at", "hosts"):
        if name not in fields:
            raise BadHistory(f"{name}= is missing")
    hosts = tuple(_number("hosts", each, 1, history.n) for each in fields["hosts"].split(","))
    if len(set(hosts)) < len(hosts) or not kind.fewest_hosts <= len(hosts) <= kind.most_hosts:
        raise BadHistory(f"hosts={fields['hosts']}: expected {kind.fewest_hosts} to "
                         f"{kind.most_hosts} different hosts")
    if kind.name == "store" and history.join != "redis":
        raise BadHistory(f"it needs join=redis, not join={history.join}")
    return Step(kind.name, _number("at", fields["at"], 0, LATEST),
                _number("len", fields.get("len", "0"), 0, LATEST), hosts,
                _choice("how", fields.get("how", kind.hows[0]), kind.hows))


def parse(line: str, kinds: Mapping[str, Kind]) -> History:
    """The reverse of str(). What the line leaves out has its default."""
    head, *parts = (part.split() for part in line.split(";"))
    settings: dict[str, Any] = {
        name: _choice(name, text, JOINS) if name == "join" else _number(name, text, *_RANGES[name])
        for name, text in _fields(head, [*_RANGES, "join"]).items()}
    history, steps = History(**settings), []
    for words in filter(None, parts):
        try:
            steps.append(_parse_step(words, history, kinds))
        except BadHistory as error:
            raise BadHistory(f"in the step '{' '.join(words)}': {error}") from None
    return dataclasses.replace(history, steps=tuple(steps))
