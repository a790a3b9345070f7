"""Plays one history: forms the cluster, takes the steps, and waits for all to be well."""

import contextlib
import time
from typing import ContextManager

import convergence_checks
from admin import Admin
from convergence_checks import Evidence, Survey
from catalogue import KINDS
from history import Step
from machines import Machine
from muster import WEB
from rack import Rack
from steps.kinds import Scene
from tests.harness import agents
from threads import side_by_side, wait
from truth import Facts, Mark

# In seconds.
SET_UP = agents.DEADLINE
LEAST_CALM, MOST_CALM = 25, 120  # after the last step
DRAIN = 5                        # between the last event that a user sends, and the first survey
SURVEY_PERIOD = 8


def _holding(lock: ContextManager[object], is_needed: bool) -> ContextManager[object]:
    return lock if is_needed else contextlib.nullcontext()


class Referee:
    def __init__(self, rack: Rack) -> None:
        self._rack, self._admin, self._now = rack, Admin(rack), rack.truth.now

    def form_cluster(self) -> bool:
        rack = self._rack
        hosts = [rack.add_host() for _ in range(rack.history.n)]
        hosts[0].facts.has_joined = True
        self._admin.expect_trouble(0)
        for host in hosts:
            host.start()
        deadline = self._now() + SET_UP
        for host in hosts[1:] if rack.history.join == "hand" else []:
            wait(lambda: self._now() > deadline
                 or rack.product.run(host, "join", hosts[0].facts.ip), SET_UP, 1)
        if not wait(lambda: not self._why_not_formed(), deadline - self._now()):
            rack.diary.find("set-up", f"the cluster does not form: {self._why_not_formed()}")
            return False
        rack.begin()
        return True

    def _why_not_formed(self) -> str:
        rack = self._rack
        if wrong := self._wrong_list():
            return wrong
        for host in rack.hosts():
            if not host.facts.has_joined:
                return f"{host} has not joined"
            if WEB in host.units and not rack.views.own(host.facts).services:
                return f"the service of {host} is not up"
        for host in rack.hosts():
            if rack.workload and not rack.workload.has_cursor(host):
                return f"the reader of {host} has no cursor"
        return ""

    def _wrong_list(self) -> str:
        return next(convergence_checks.wrong_lists(self._rack.truth, self._rack.views), "")

    def take_steps(self) -> None:
        start = self._now()

        def take_in_time(step: Step) -> None:
            time.sleep(max(0, start + step.at - self._now()))
            with _holding(self._admin.keys, KINDS[step.kind].holds_keys):
                side_by_side(lambda number: self._take(step, self._rack.hosts()[number - 1]),
                             step.hosts[:1] if KINDS[step.kind].is_joint else step.hosts)

        self._rack.diary.note("START")
        self._admin.expect_trouble(self._rack.history.end())
        side_by_side(take_in_time, self._rack.history.steps)
        self._admin.finish()

    def _take(self, step: Step, host: Machine) -> None:
        kind, diary = KINDS[step.kind], self._rack.diary
        with _holding(host.turn, kind.is_exclusive):
            if host.facts.is_member or kind.is_joint:
                diary.note(f"BEGIN {host}: {step}")
                self._admin.expect_trouble(step.len)
                if kind.is_trouble:
                    host.facts.mark(Mark.TROUBLE)
                kind.play(Scene(self._rack, self._admin, step, host))
                diary.note(f"END {host}: {step.kind}")

    def wait_for_calm(self) -> float | None:
        """Returns how long it took until all lists were right, if they were in the end."""
        rack, calm = self._rack, self._now()
        rack.diary.note("CALM")
        right_since = self._watch_lists(calm)
        if rack.workload:
            rack.workload.end()
        time.sleep(DRAIN)
        while True:
            is_last = self._now() - calm >= MOST_CALM
            wrong = self._judge() if is_last or not self._wrong_list() else None
            if wrong is not None and (is_last or all(is_final for _, _, is_final in wrong)):
                break
            right_since = right_since if wrong is not None else None
            time.sleep(min(SURVEY_PERIOD, max(0, calm + MOST_CALM - self._now())))
        for name, text, _ in wrong:
            rack.diary.find(name, text)
        if self._wrong_list():
            return None
        return round((self._now() if right_since is None else right_since) - calm, 1)

    def _watch_lists(self, calm: float) -> float | None:
        """Waits until all lists have been right for a while. Returns since when they are."""
        right_since: float | None = None
        while (now := self._now()) < calm + MOST_CALM - DRAIN:
            if self._wrong_list():
                right_since = None
            elif right_since is None:
                right_since = now
            elif now > max(right_since + 2 * DRAIN, calm + LEAST_CALM - DRAIN):
                break
            time.sleep(0.25)
        return right_since

    def _judge(self) -> list[tuple[str, str, bool]]:
        """Each finding: its property, its text, and whether it is final."""
        rack, wrong = self._rack, []
        members = [host for host in rack.members() if host.facts.is_up and host.facts.member_id]
        surveys: dict[Facts, Survey] = {}

        def survey(host: Machine) -> None:
            try:
                surveys[host.facts] = rack.product.survey(host, members)
            except OSError as error:
                wrong.append(("answers", f"after the calm, on {host}: {error}", False))
            if rack.workload:
                rack.workload.collect(host)

        side_by_side(survey, members)
        evidence = Evidence(rack.truth, rack.views, rack.ledger, surveys,
                            frozenset(host.facts for host in rack.hosts() if WEB in host.units))
        wrong += [(rule.name, text, rule.is_final)
                  for rule, text in convergence_checks.judge_all(evidence)]
        for name, text, _ in wrong:
            rack.diary.note(f"    not well: [{name}] {text}")
        return wrong
