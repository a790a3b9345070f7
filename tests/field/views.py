"""The member lists, as the agents have last shown them."""

import dataclasses
from collections.abc import Mapping

from truth import NEVER, Facts, Mark, Truth

UP = ("alive", "suspect")
SICK = ("lossy", "flapping")
SETTLED = 25  # seconds of good link, after which a host surely hears a goodbye


@dataclasses.dataclass(frozen=True)
class Row:
    """A member, as one agent shows it."""
    name: str
    status: str
    ip: str
    tags: Mapping[str, str] = dataclasses.field(default_factory=dict)
    services: frozenset[tuple[str, str, str]] = frozenset()  # that are up: name, address, tag `v`
    reason: str = ""

    def content(self) -> tuple[object, ...]:
        """What the member itself decides."""
        return self.name, dict(self.tags), sorted(self.services)


Rows = Mapping[str, Row]  # by the id of the member


@dataclasses.dataclass(frozen=True)
class Goodbye:
    word: str  # "leave" or "away"
    time: float
    until: float


class Views:
    def __init__(self, truth: Truth, names_sick_hosts: bool = True) -> None:
        """Without `names_sick_hosts`, each host that may be sick counts as sick."""
        self._truth, self._names_sick_hosts = truth, names_sick_hosts
        self._rows: dict[Facts, tuple[int, Rows]] = {}  # with the number of the agent's start
        self._own: dict[Facts, tuple[Row, float]] = {}
        self._seen_at: dict[Facts, float] = {}
        self._kept_out: set[str] = set()
        self._first_return: dict[str, float] = {}
        self._goodbyes: dict[tuple[Facts, str], Goodbye] = {}

    def record(self, host: Facts, own_id: str, rows: Rows) -> None:
        if own_id in rows and (host not in self._own or self._own[host][0] != rows[own_id]):
            self._own[host] = rows[own_id], self._truth.now()
        for key, row in self.rows(host).items():
            if row.status == "failed" and key in rows and rows[key].status in UP:
                self._first_return.setdefault(key, self._truth.now())
        self._rows[host] = len(host.times(Mark.SPAWN)), rows
        self._kept_out |= {key for key, row in rows.items() if row.reason in SICK}
        self._seen_at[host] = self._truth.now()
        host.member_id = own_id
        if not host.has_joined and any(other.has_joined and self.status(host, other) in UP
                                       for other in self._truth.hosts()):
            host.join()

    def rows(self, host: Facts) -> Rows:
        """Empty if the present agent of the host has not answered yet."""
        starts, rows = self._rows.get(host, (0, {}))
        return rows if starts == len(host.times(Mark.SPAWN)) else {}

    def row(self, observer: Facts, subject: Facts) -> Row | None:
        return self.rows(observer).get(subject.member_id)

    def status(self, observer: Facts, subject: Facts) -> str:
        row = self.row(observer, subject)
        return row.status if row else "missing"

    def own(self, host: Facts) -> Row:
        """What a host that has answered says of itself."""
        return self._own[host][0]

    def own_since(self, host: Facts) -> float:
        return self._own[host][1]

    def seen_at(self, host: Facts) -> float:
        return self._seen_at[host]

    def is_sick(self, host: Facts) -> bool:
        """The referee has given it a cause, and a list has shown it as kept out."""
        isolations = self._truth.isolations(host)
        has_relapsed = len(isolations) > 1 or any(
            time > self._first_return.get(host.member_id, NEVER) for time in isolations)
        return (host.had(Mark.LOSSY) or has_relapsed) and (
            host.member_id in self._kept_out or not self._names_sick_hosts)

    def listeners(self, host: Facts) -> list[Facts]:
        """The members that would surely hear a goodbye of this host now."""
        return [other for other in self._truth.members()
                if self._truth.good_for(other, host) > SETTLED and not self.is_sick(host)
                and self.status(other, host) in (*UP, "away")]

    def record_goodbye(self, host: Facts, listeners: list[Facts], goodbye: Goodbye) -> None:
        for listener in listeners:
            self._goodbyes[listener, host.member_id] = goodbye

    def goodbye_heard(self, observer: Facts, subject: Facts) -> Goodbye | None:
        return self._goodbyes.get((observer, subject.member_id))
