"""A cluster that exists only as facts and lists, in virtual time."""

import dataclasses
import io
import unittest
from typing import Any

from diary import ScenarioLog
from list_rules import ListJudge
from truth import Facts, Mark, State, Truth
from views import Row, Views


class ClusterTest(unittest.TestCase):
    """Three hosts that have been well for a long time."""

    def setUp(self) -> None:
        self.time = 0.0
        self.truth = Truth(lambda: self.time)
        self.views, self.log = Views(self.truth), ScenarioLog(self.truth.now, io.StringIO())
        self.judge = ListJudge(self.truth, self.views, self.log)
        self.a, self.b, self.c = (self.truth.add_host() for _ in range(3))
        self.shown: dict[Facts, dict[str, Row]] = {}
        for host in self.truth.hosts():
            host.is_plugged = host.has_joined = True
            host.member_id = f"id{host.number}"
            self.start(host)
        for host in self.truth.hosts():
            self.shown[host] = {each.member_id: Row(each.name, "alive", each.ip)
                                for each in self.truth.hosts()}
            self.views.record(host, host.member_id, self.shown[host])
        self.truth.begin()
        self.live(30)

    def start(self, host: Facts) -> None:
        host.mark(Mark.SPAWN)
        host.become(State.UNSURE)
        host.has_answered(host.changes)

    def stop(self, host: Facts) -> None:
        host.become(State.DOWN)
        host.note_exit(is_graceful=False)

    def cut_off(self, host: Facts, seconds: int) -> None:
        host.is_plugged = False
        self.live(seconds)
        host.is_plugged = True

    def show(self, observer: Facts, subject: Facts, **fields: Any) -> None:
        """From now on, the list of the observer has this."""
        rows = self.shown[observer]
        self.shown[observer] = {
            **rows, subject.member_id: dataclasses.replace(rows[subject.member_id], **fields)}

    def live(self, seconds: int) -> None:
        for _ in range(seconds):
            self.time += 1
            self.truth.update()
            for host in self.truth.hosts():
                if host.is_up:
                    self.judge.answer(host)
                    self.judge.look(host, host.member_id, self.shown[host])

    def assert_broken(self, *names: str) -> None:
        findings = self.log.findings()
        self.assertEqual(sorted(findings), sorted(names), findings)
