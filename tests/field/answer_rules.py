"""The properties of what a watcher reads: lists with their warnings, and the status."""

import dataclasses
from collections.abc import Iterator, Mapping

from diary import ScenarioLog
from ledger import Ledger
from list_rules import LISTS, LOOK, NEWS, WARNINGS
from truth import Facts, Mark, State, Truth
from views import UP, Rows, Views

MEMBERS, SERVICES, VALUES = "members", "services", "values"
MOMENT = LISTS + LOOK  # seconds; the manual gives a list so long to follow a change


@dataclasses.dataclass(frozen=True)
class Reading:
    """The answers of one run of an agent, within a few seconds."""
    began: float
    rows: Rows
    values: Mapping[str, int]
    warned: frozenset[str] = frozenset()  # the lists that have said that they may be wrong
    says_ok: bool = True


class AnswerJudge:
    def __init__(self, truth: Truth, views: Views, ledger: Ledger, diary: ScenarioLog) -> None:
        self._truth, self._views, self._ledger, self._diary = truth, views, ledger, diary
        self._wrong_since: dict[Facts, dict[tuple[Facts, str], float]] = {}

    def read(self, observer: Facts, reading: Reading) -> None:
        others = [host for host in self._truth.hosts() if host is not observer and host.member_id]
        if observer.has_joined and observer.has_key:
            for subject in others:
                self._judge_unwarned(observer, subject, reading)
        self._judge_ok(observer, others, reading)

    def _judge_unwarned(self, observer: Facts, subject: Facts, reading: Reading) -> None:
        """An answer without a warning was true a moment ago. The observer may just have started."""
        since = reading.began - MOMENT
        errors = dict(self._errors(subject, reading, since)) if (
            self._is_steady(subject, since) and self._truth.was_wired(observer, subject, since)
            and not self._views.is_sick(observer)) else {}
        row = reading.rows.get(subject.member_id)
        if row and row.status in UP and subject.state is State.DOWN and subject.last_run < since:
            if self._truth.has_good_network(observer, NEWS + LOOK):
                errors[MEMBERS] = f"{subject} as {row.status}, long after it has stopped"
        for what in errors.keys() - reading.warned:
            self._diary.find("unwarned", f"{observer} shows {errors[what]}, without a warning",
                             (observer, subject))

    def _judge_ok(self, observer: Facts, others: list[Facts], reading: Reading) -> None:
        """A host that stays wrong about a member that it calls alive does not say ok."""
        before, wrong = self._wrong_since.get(observer, {}), {}
        for subject in others:
            row = reading.rows.get(subject.member_id)
            if not (row and row.status == "alive" and subject.has_been_up_for(NEWS)):
                continue
            for what, text in self._errors(subject, reading, reading.began - NEWS):
                since = wrong[subject, what] = before.get((subject, what), reading.began)
                if (reading.says_ok and reading.began - since > WARNINGS
                        and observer.has_been_up_for(WARNINGS)):
                    self._diary.find("false ok", f"{observer} says ok, but keeps showing {text}",
                                     (observer, subject))
        self._wrong_since[observer] = wrong

    def _is_steady(self, host: Facts, since: float) -> bool:
        return (host.is_member and host.is_up and host.has_key and host.joined_at < since
                and host.has_joined and max(host.up_since, host.away_until) < since
                and not host.had(Mark.RESTART, Mark.EVICTED, Mark.NEW_ADDRESS, since=since)
                and not self._views.is_sick(host))

    def _errors(self, subject: Facts, reading: Reading, since: float) -> Iterator[tuple[str, str]]:
        """What the reading lacks of all that has been true of a running host since that time."""
        row, own = reading.rows.get(subject.member_id), self._views.own(subject)
        if not row or row.status not in UP:
            yield MEMBERS, f"{subject} as {row.status if row else 'missing'}"
            return
        # The referee may not have seen the newest change yet.
        if self._views.own_since(subject) < since and self._views.seen_at(subject) > reading.began:
            if (row.name, row.tags) != (own.name, own.tags):
                yield MEMBERS, f"{subject} as {row.name} with {row.tags}, not {own.tags}"
            if row.services != own.services:
                yield SERVICES, f"{subject} with {sorted(row.services)}, not {sorted(own.services)}"
        lacking = [sent for sent in self._ledger.sent if sent.host is subject and sent.key
                   and sent.confirmed < since and reading.values.get(sent.key, 0) < sent.number
                   and sent.is_safe() and not sent.may_lose_to_older_value()]
        if lacking:
            yield VALUES, f"no value {lacking[0].number} of {subject} for {lacking[0].key}"
