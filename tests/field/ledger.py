"""What users have sent and set, and what their readers and handlers have got."""

import dataclasses
from collections import defaultdict
from typing import Any

from truth import NEVER, Facts, Mark

READER, HANDLER = "reader", "handler"
PLAIN, BURST, VALUE = "e", "b", "v"  # the names of user events; handlers get only PLAIN
FOREIGN = 0  # the payload of all that is sent in another cluster


@dataclasses.dataclass
class Sent:
    """A user event. Its payload is its number."""
    host: Facts
    number: int
    name: str
    began: float
    key: str = ""             # of a retained value
    id: str = ""              # SENDER:SEQUENCE; empty if it was refused, or no answer came
    confirmed: float = NEVER  # when the agent has said that the event is on its disk
    warned: float = NEVER     # when an agent that was up all the time has said that it is not

    def is_safe(self) -> bool:
        """Whether its sender has confirmed it, and must still have it."""
        return (self.confirmed < NEVER and self.host.is_member
                and not self.host.had(Mark.NEW_FOLDER, since=self.began)
                and not self.host.may_have_lost(self.began, self.confirmed))

    def may_lose_to_older_value(self) -> bool:
        """After a restore with a clock that is behind, "the older value may remain"."""
        return self.host.had(Mark.NEW_FOLDER, until=self.began) and self.host.had(Mark.CLOCK_STEP)


@dataclasses.dataclass(frozen=True)
class Received:
    event: dict[str, Any]  # as the manual describes it
    since: float           # the program has got it between these times
    until: float


@dataclasses.dataclass
class Change:
    """A command that sets a tag or registers a service."""
    value: str
    began: float
    confirmed: float = NEVER


class Ledger:
    def __init__(self) -> None:
        self.sent: list[Sent] = []
        self.received: dict[tuple[Facts, str], list[Received]] = defaultdict(list)
        self.changes: dict[tuple[Facts, str], list[Change]] = defaultdict(list)  # by what they set
        # A new data folder is owed only the events from this time on.
        self.owed_since: dict[Facts, float] = defaultdict(lambda: NEVER)

    def replace_folder(self, host: Facts, copied_at: float) -> None:
        """The host loses its cursors, and all that commands have set since the copy was made."""
        self.owed_since[host] = NEVER
        for consumer in (READER, HANDLER):
            self.received.pop((host, consumer), None)
        for what in ("tag", "api"):
            self.changes[host, what] = [
                change if change.confirmed < copied_at else Change(change.value, change.began)
                for change in self.changes[host, what] if change.began < copied_at + 1]
