"""A program on each host that follows its lists, and connects again at once."""

import contextlib
import time

from answer_rules import MEMBERS, SERVICES, VALUES, AnswerJudge, Reading
from list_rules import LOOK
from machines import Machine
from muster import Muster, rows_of
from threads import background
from truth import State, Truth

PERIOD, RETRY = 3, 0.03  # seconds
_PATHS = {MEMBERS: "/v1/members", SERVICES: "/v1/services?status=up", VALUES: "/v1/retained"}


class Watcher:
    def __init__(self, muster: Muster, host: Machine, truth: Truth, judge: AnswerJudge) -> None:
        self._muster, self._host, self._truth, self._judge = muster, host, truth, judge

    def run(self) -> None:
        facts = self._host.facts
        while True:
            with contextlib.suppress(OSError):
                while facts.is_member and facts.state in (State.UP, State.UNSURE):
                    version = self._read()
                    self._muster.get(self._host, f"/v1/services?wait={PERIOD}s&index={version}")
            time.sleep(RETRY)

    def _read(self) -> str:
        """Returns the version of the services."""
        facts = self._host.facts
        began, changes, has_joined = self._truth.now(), facts.changes, facts.has_joined
        before = self._muster.get(self._host, "/v1/status")
        answers = {what: self._muster.get(self._host, path) for what, path in _PATHS.items()}
        status = self._muster.get(self._host, "/v1/status")
        is_same_run = (status["started"], changes) == (before["started"], facts.changes)
        # A released program has no findings, and nobody can mend it.
        if "findings" in status and is_same_run:
            warned = {what for what, answer in answers.items()
                      if answer.get("warning") or answer.get("not_back") or not has_joined}
            background(self._hand_in, Reading(
                began, rows_of(answers[MEMBERS]["members"], answers[SERVICES]["services"]),
                {each["key"]: int(each["payload"]) for each in answers[VALUES]["events"]},
                frozenset(warned),
                not (status["findings"] or before["findings"]) and status["ready"]))
        return str(answers[SERVICES]["version"])

    def _hand_in(self, reading: Reading) -> None:
        time.sleep(2 * LOOK)  # until the referee has seen what each host says of itself
        self._judge.read(self._host.facts, reading)
