"""The properties that each list must have at each moment, also during troubles.

The numbers in their names are those of "Consistency and recovery" in guarantees.md.
To add a property, write a Rule, and name it in RULES.
"""

import dataclasses
from collections import Counter

from diary import ScenarioLog
from truth import LONG_AGO, NEVER, POWER_CUT, Facts, Mark, State, Truth
from views import UP, Row, Rows, Views

# In seconds. The first three are the manual's.
NEIGHBOURS, LISTS, WARNINGS = 10, 20, 15
PROBATION = 100  # the longest that a sick host may stay out
LOOK = 1         # the referee reads each list this often, so each limit is longer by this much
NEWS = 6         # a list that was right may lag behind by this much
RESTART = 10     # `muster restart` waits this long for the agent to be back in its cluster
ANSWER = 6       # an agent that runs answers within this time
FLAP_PERIOD = 18

Pair = tuple[Facts, Facts]


@dataclasses.dataclass(frozen=True)
class Sight:
    """What one host shows of another."""
    observer: Facts
    subject: Facts
    row: Row | None
    was: str  # its status at the look before
    now: float

    @property
    def pair(self) -> Pair:
        return self.observer, self.subject

    @property
    def status(self) -> str:
        return self.row.status if self.row else "missing"

    @property
    def has_just_failed(self) -> bool:
        return self.status == "failed" and self.was in UP

    def __str__(self) -> str:
        reason = f" ({self.row.reason})" if self.row and self.row.reason else ""
        return f"{self.observer} shows {self.subject} as {self.status}{reason}"


class Rule:
    name = ""

    def __init__(self, truth: Truth, views: Views) -> None:
        self._truth, self._views = truth, views

    def judge(self, sight: Sight) -> str:
        """What is wrong, or nothing."""
        raise NotImplementedError

    def _is_sick(self, sight: Sight) -> bool:
        return any(map(self._views.is_sick, sight.pair))


class Silences(Rule):
    """A host that answers again within the tolerance is not reported as failed."""
    name = "silences"

    def __init__(self, truth: Truth, views: Views) -> None:
        super().__init__(truth, views)
        self._early: dict[Pair, str] = {}  # failures during a silence that is still short

    def judge(self, sight: Sight) -> str:
        good = self._truth.good_for(*sight.pair)
        if sight.has_just_failed and not self._is_sick(sight) and good <= NEIGHBOURS + LOOK:
            self._early[sight.pair] = f"{sight}, although it was silent for less than the tolerance"
        if self._truth.since_silence(*sight.pair) <= NEIGHBOURS + LOOK:
            self._early.pop(sight.pair, None)
        return self._early.pop(sight.pair, "") if good else ""


class Neighbours(Rule):
    name = "1 neighbours"

    def judge(self, sight: Sight) -> str:
        good = self._truth.good_for(*sight.pair)
        limit = PROBATION if self._is_sick(sight) else NEIGHBOURS
        if sight.has_just_failed and good > limit + LOOK:
            return f"{sight} after {min(good, sight.now):.0f} s of good link"
        return ""


class Lists(Rule):
    name = "2 lists"

    def __init__(self, truth: Truth, views: Views) -> None:
        super().__init__(truth, views)
        self._last_equal: dict[Pair, float] = {}

    def judge(self, sight: Sight) -> str:
        good = self._truth.good_for(*sight.pair)
        if good <= (PROBATION if self._is_sick(sight) else LISTS) + LOOK:
            self._last_equal.pop(sight.pair, None)
            return self._judge_stopped(sight)
        if sight.observer.had(Mark.RESTART, since=sight.now - RESTART):
            self._last_equal.pop(sight.pair, None)
            return ""
        is_away = sight.status == "away" and sight.now < sight.subject.away_until + LISTS
        if not sight.row or not (sight.status in UP or is_away):
            return f"{sight} after {min(good, sight.now):.0f} s of good link"
        if sight.row.ip != sight.subject.ip:
            return f"{sight} at {sight.row.ip}, not at {sight.subject.ip}"
        own = self._views.own(sight.subject)
        if is_away or sight.row.content() == own.content():
            self._last_equal[sight.pair] = sight.now
        elif (sight.now - self._last_equal.setdefault(sight.pair, sight.now) > NEWS
              and sight.now - self._views.own_since(sight.subject) > LISTS + LOOK):
            return f"{sight} with {sight.row.content()}, but it has {own.content()}"
        return ""

    def _judge_stopped(self, sight: Sight) -> str:
        stopped = sight.now - sight.subject.last_run
        if (sight.status in UP and sight.subject.state is State.DOWN and stopped > LISTS + LOOK
                and self._truth.has_good_network(sight.observer, LISTS + LOOK)):
            return f"{sight}, {stopped:.0f} s after it has stopped"
        return ""


class Left(Rule):
    name = "3 left"

    def __init__(self, truth: Truth, views: Views) -> None:
        super().__init__(truth, views)
        self._left_at: dict[tuple[Facts, str], float] = {}

    def judge(self, sight: Sight) -> str:
        key = sight.observer, sight.subject.member_id
        if sight.status == "left" and sight.was != "left" and sight.subject.state in (
                State.DOWN, State.STOPPING) and not self._runs(sight.subject):
            self._left_at[key] = sight.now
        elif sight.status == "missing" and sight.was == "left":  # it is forgotten
            self._left_at.pop(key, None)
        if sight.status != "failed" or key not in self._left_at:
            return ""
        seen = self._left_at[key]
        has_lost_list = (sight.observer.had(Mark.NEW_FOLDER, since=seen)
                         or sight.observer.had(Mark.POWER_CUT, since=seen, until=seen + POWER_CUT))
        if sight.subject.had(Mark.SPAWN, since=seen - LOOK) or has_lost_list:
            return ""
        return f"{sight}, and has shown it as left"

    @staticmethod
    def _runs(host: Facts) -> bool:
        """A paused agent is down, but its run goes on."""
        return host.state is State.DOWN and len(host.times(Mark.SPAWN)) > len(host.times(Mark.EXIT))


class Goodbyes(Rule):
    """A member that leaves, or that is away, is not shown as failed."""
    name = "goodbye"

    def judge(self, sight: Sight) -> str:
        goodbye = self._views.goodbye_heard(*sight.pair)
        if sight.status != "failed" or not goodbye or sight.now > goodbye.until:
            return ""
        if (sight.subject.had(Mark.SPAWN, since=goodbye.time)
                or sight.observer.had(Mark.NEW_FOLDER, since=goodbye.time)
                or sight.observer.may_have_lost(goodbye.time, goodbye.time + LOOK)):
            return ""
        return f"{sight}, although it has heard its '{goodbye.word}'"


class Damping(Rule):
    name = "6 damping"

    def __init__(self, truth: Truth, views: Views) -> None:
        super().__init__(truth, views)
        self._returns: Counter[Pair] = Counter()

    def judge(self, sight: Sight) -> str:
        is_flapping = sight.subject.had(Mark.FLAPPING, since=sight.now - FLAP_PERIOD)
        troubles = sum(len(host.times(Mark.TROUBLE)) for host in self._truth.hosts())
        if sight.status in UP and sight.was == "failed" and is_flapping and troubles == 1:
            self._returns[sight.pair] += 1
            if self._returns[sight.pair] > 1:
                return f"{sight} for the second time, while it flaps"
        return ""


RULES: tuple[type[Rule], ...] = (Silences, Neighbours, Lists, Left, Goodbyes, Damping)


class ListJudge:
    """Applies the rules to each list that an agent shows."""

    def __init__(self, truth: Truth, views: Views, diary: ScenarioLog) -> None:
        self._truth, self._views, self._diary = truth, views, diary
        self._rules = [rule(truth, views) for rule in RULES]
        self._wrong_since: dict[Facts, float] = {}
        self._answered: dict[Facts, float] = {}

    def look(self, observer: Facts, own_id: str, rows: Rows) -> None:
        before, now = self._views.rows(observer), self._truth.now()
        self._views.record(observer, own_id, rows)
        self._note_changes(observer, before, rows)
        is_wrong = False
        for subject in self._truth.hosts():
            key = subject.member_id
            if subject is observer or not key:
                continue
            was = before[key].status if key in before else "missing"
            sight = Sight(observer, subject, rows.get(key), was, now)
            for rule in self._rules:
                if text := rule.judge(sight):
                    self._diary.find(rule.name, text, sight.pair)
                    is_wrong |= rule.name == Lists.name
        if is_wrong:
            self._wrong_since.setdefault(observer, now)
        else:
            self._wrong_since.pop(observer, None)

    def answer(self, observer: Facts) -> None:
        self._answered[observer] = self._truth.now()

    def no_answer(self, observer: Facts, error: str) -> None:
        since = max(self._answered.get(observer, LONG_AGO), observer.up_since)
        if observer.is_up and self._truth.now() - since > ANSWER:
            self._diary.find("answers", f"{observer} runs, but has not answered for {ANSWER} s: "
                             f"{error}", observer)

    def owes_warning(self, observer: Facts) -> bool:
        """True once for each time that the list stays wrong. Then call judge_warning()."""
        if self._truth.now() - self._wrong_since.get(observer, NEVER) <= WARNINGS + LOOK:
            return False
        self._wrong_since[observer] = NEVER
        return True

    def judge_warning(self, observer: Facts, alarm: str, rows: Rows) -> None:
        """`alarm` is what a failed `status --check` has said. `rows` were read after it."""
        if not alarm and rows == self._views.rows(observer):
            self._diary.find("5 warnings", f"the list of {observer} stays wrong, but "
                             "`status --check` succeeds", observer)

    def _note_changes(self, observer: Facts, before: Rows, after: Rows) -> None:
        for key in before.keys() | after.keys():
            old, new = (f"{rows[key].name} {rows[key].status} {rows[key].reason}".strip()
                        if key in rows else "-" for rows in (before, after))
            if old != new:
                self._diary.note(f"    {observer} shows {key[:4]}: {old} -> {new}")
