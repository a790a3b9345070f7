"""The hosts of one history, their switch and their datastore. The steps act on it."""

import contextlib
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from answer_rules import AnswerJudge
from diary import ScenarioLog
from history import History
from ledger import READER, Ledger
from list_rules import LOOK, ListJudge
from machines import Machine
from muster import REDIS, Muster
from products import Product
from tests.harness import switches
from tests.harness.slow_syncs import SlowSyncs
from threads import background
from truth import LONG_AGO, Mark, State, Truth
from views import Views
from watcher import Watcher
from workload import Workload

ALL_PORTS = frozenset(range(1, 20))  # also those of hosts that are added later
UDP = "ip protocol udp"
WRITEBACK = 30  # seconds, as in a kernel with its default settings


class Filter:
    """The packets that the switch drops."""

    def __init__(self, switch: switches.Switch, truth: Truth, is_tcp_enough: bool) -> None:
        self._switch, self._truth, self._is_tcp_enough = switch, truth, is_tcp_enough
        self._drops: list[switches.Drop] = []
        self._lock = threading.Lock()

    @contextlib.contextmanager
    def bad_links(self, sources: frozenset[int], targets: frozenset[int]) -> Iterator[None]:
        """Only tells the truth."""
        with self._lock:
            self._truth.cuts = [*self._truth.cuts, (sources, targets)]
        yield
        with self._lock:
            cuts = list(self._truth.cuts)
            cuts.remove((sources, targets))
            self._truth.cuts = cuts

    @contextlib.contextmanager
    def dropping(self, sources: frozenset[int], targets: frozenset[int], match: str = "",
                 both_ways: bool = True) -> Iterator[None]:
        one, other = (frozenset(f"n{number}" for number in side) for side in (sources, targets))
        drops = [switches.Drop(one, other, match), switches.Drop(other, one, match)][:1 + both_ways]
        stay_good = match == UDP and self._is_tcp_enough
        with contextlib.nullcontext() if stay_good else self.bad_links(sources, targets):
            with self._lock:
                self._drops += drops
                self._switch.filter(self._drops)
            yield
            with self._lock:
                for drop in drops:
                    self._drops.remove(drop)
                self._switch.filter(self._drops)


class Redis:
    """It keeps nothing on disk. No filter of the switch lies between it and a host."""

    def __init__(self, switch: switches.Switch, folder: Path) -> None:
        self.turn = threading.Lock()  # a step holds it
        self._network, self._folder = switches.Network(switch, "redis", REDIS), folder
        self.start()

    def start(self) -> None:
        # This program of redis-tools is the server if it has the server's name.
        with self._network.entered():
            self._process = subprocess.Popen(
                ["redis-server", "--save", "", "--protected-mode", "no", "--hz", "1"],
                executable="redis-check-rdb", stdout=subprocess.DEVNULL, cwd=self._folder)

    def send(self, number: int) -> None:
        self._process.send_signal(number)
        if number == signal.SIGKILL:
            self._process.wait()


class Rack:
    def __init__(self, history: History, product: Product, truth: Truth, diary: ScenarioLog,
                 folder: Path, logs: Path) -> None:
        self.history, self.product, self.truth, self.diary = history, product, truth, diary
        self.views, self.ledger = Views(truth, product.names_sick_hosts), Ledger()
        self._switch, self._folder, self._logs = switches.Switch("field"), folder, logs
        self.filter = Filter(self._switch, truth, is_tcp_enough=bool(history.work) and all(
            step.kind != "rollback" for step in history.steps))
        self.redis = Redis(self._switch, folder) if history.join == "redis" else None
        self.workload = Workload(self.muster, truth, self.ledger, diary,
                                 history.seed) if history.work else None
        self._judge = ListJudge(truth, self.views, diary)
        self._answers = AnswerJudge(truth, self.views, self.ledger, diary)
        self._hosts: list[Machine] = []
        self._adding, self._has_begun = threading.Lock(), threading.Event()

    @property
    def muster(self) -> Muster:
        """For the steps that only Muster has."""
        assert isinstance(self.product, Muster)
        return self.product

    def hosts(self) -> list[Machine]:
        return list(self._hosts)

    def members(self) -> list[Machine]:
        return [host for host in self._hosts if host.facts.is_member]

    def add_host(self, is_member: bool = True) -> Machine:
        """It is on, and has the cluster's key. Its programs do not run yet."""
        with self._adding:
            facts = self.truth.add_host()
            facts.is_member = False
            host = Machine(facts, self._switch, self._folder, self._logs, self.diary)
            self._hosts.append(host)
        kinds = {step.kind for step in self.history.steps if facts.number in step.hosts}
        if "clock" in kinds:
            host.fake_clock()
        if kinds & {"slowsync", "stallkill"}:
            host.slow_syncs = SlowSyncs(host.home, host.disk.folder, host.environment)
        self.product.install(host)
        host.power_on()
        self.product.give_key(host)
        facts.is_member = is_member
        background(self._watch, host)
        background(self._live, host)
        return host

    def begin(self) -> None:
        """The cluster has formed."""
        for host in self._hosts:
            host.disk.sync()
            self.ledger.owed_since[host.facts] = LONG_AGO
        self.truth.begin()
        background(self._keep_truth)
        self._has_begun.set()

    def replace_folder(self, host: Machine, copy: Path | None = None,
                       copied_at: float = LONG_AGO) -> None:
        """Stops the agent. Its data folder becomes the copy, or empty but for the cluster's key."""
        with host.disk.writable():
            host.stop_agent()
            if self.workload:
                host.units[READER].stop()
                self.workload.collect(host)
            host.facts.mark(Mark.NEW_FOLDER)
            self.ledger.replace_folder(host.facts, copied_at)
            with host.disk.with_room():
                shutil.rmtree(host.data)
                shutil.copytree(copy, host.data) if copy else host.data.mkdir(0o700)
            self.product.give_key(host)
        if not copy:
            host.facts.member_id = ""
            host.facts.become_new()

    def _keep_truth(self) -> None:
        while True:
            time.sleep(0.25)
            self.truth.update()

    def _live(self, host: Machine) -> None:
        """Starts its users, and writes its cache back. This machine's kernel may wait longer."""
        self._has_begun.wait()
        if self.workload:
            self.workload.start(host)
            background(Watcher(self.muster, host, self.truth, self._answers).run)
        while True:
            time.sleep(WRITEBACK)
            host.disk.sync()

    def _watch(self, host: Machine) -> None:
        facts = host.facts
        while True:
            time.sleep(LOOK if facts.is_up else LOOK / 4)
            changes, began = facts.changes, self.truth.now()
            if facts.state not in (State.UP, State.UNSURE) or not facts.is_member:
                continue
            try:
                own_id, rows = self.product.look(host)
                if not facts.has_answered(changes):
                    continue
                self._judge.answer(facts)
                if self.truth.now() - began > LOOK:  # the list may be that old
                    continue
                self._judge.look(facts, own_id, rows)
                if self._judge.owes_warning(facts):
                    if (alarm := self.product.alarm(host)) is not None:
                        self._judge.judge_warning(facts, alarm, self.product.look(host)[1])
            except OSError as error:
                if facts.changes == changes:
                    self._judge.no_answer(facts, str(error))
