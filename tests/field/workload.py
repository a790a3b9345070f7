"""What users do all the time: they send events, set values and ask queries. It keeps the Ledger."""

import contextlib
import itertools
import json
import random
import threading
import time
from collections import defaultdict
from typing import Any

from diary import ScenarioLog
from ledger import HANDLER, PLAIN, READER, VALUE, Ledger, Received, Sent
from machines import Machine
from muster import Muster, has_handler, lines_of
from threads import background
from truth import NEVER, POWER_CUT, Mark, Truth

SETTLED = 5  # seconds of good network, after which a new data folder knows where each sender is


def _last_event(line: bytes) -> dict[str, Any]:
    """A program that is killed within a line leaves the start of it before the next one."""
    for start in (index for index, byte in enumerate(line) if byte == ord("{")):
        with contextlib.suppress(ValueError):
            return dict(json.loads(line[start:]))
    raise ValueError(f"a reader or handler has written {line!r}")


class Workload:
    def __init__(self, muster: Muster, truth: Truth, ledger: Ledger, diary: ScenarioLog,
                 seed: int) -> None:
        self._muster, self._truth, self._ledger, self._diary = muster, truth, ledger, diary
        self._seed, self._numbers = seed, itertools.count(1)
        self._ended = threading.Event()
        self._collecting = threading.Lock()
        self._read: dict[tuple[Machine, str], tuple[int, float]] = defaultdict(lambda: (0, 0.0))
        self._cursor_seen: dict[Machine, float] = {}

    def start(self, host: Machine) -> None:
        background(self._act, host)
        background(self._follow, host)

    def end(self) -> None:
        """Users send no more. Readers and handlers go on."""
        self._ended.set()

    # ---- sending ----

    def _act(self, host: Machine) -> None:
        draw = random.Random(self._seed * 100 + host.facts.number)
        while not self._ended.wait(draw.uniform(1, 6)):
            choice = draw.random()
            if not (host.facts.is_up and host.facts.is_member):
                continue
            if choice < 0.1:
                background(self._query, host)
            elif choice < 0.7:
                self.send(host, PLAIN)
            elif choice < 0.9:
                self.send(host, VALUE, key=f"of-{host.facts.member_id[:8]}")
            else:
                self.send(host, VALUE, key="shared")

    def send(self, host: Machine, name: str, count: int = 1, key: str = "") -> None:
        began, changes = self._truth.now(), host.facts.changes
        batch = [Sent(host.facts, next(self._numbers), name, began, key if key != "shared" else "")
                 for _ in range(count)]
        self._ledger.sent += batch
        retained: dict[str, object] = {"key": key, "retain": True} if key else {}
        events = [{"name": name, "payload": str(sent.number), **retained} for sent in batch]
        path, body = ("/batch", {"events": events}) if count > 1 else ("", events[0])
        with contextlib.suppress(OSError):
            answer = self._muster.ask(host, "POST", f"/v1/user-events{path}", body)
            for sent, event_id in zip(batch, answer.body.get("ids", [answer.body.get("id", "")])):
                sent.id = event_id
                if event_id and not answer.is_in_memory:
                    sent.confirmed = self._truth.now()
                elif event_id and host.facts.is_up and host.facts.changes == changes:
                    sent.warned = self._truth.now()
            self._diary.note(f"        {host} has sent {name} {batch[0].number} x{count}: "
                             f"{batch[0].id[28:] or answer.body}"
                             f"{' (in memory)' if answer.is_in_memory else ''}")

    def _query(self, host: Machine) -> None:
        payload = str(next(self._numbers))
        with contextlib.suppress(OSError):
            query = {"name": "q", "payload": payload}
            for result in self._muster.get(host, "/v1/queries", query)["results"]:
                if result["result"] == "answered" and f'"{payload}"' not in result["payload"]:
                    self._diary.find("query result", f"the query {payload} has got {result}")

    # ---- receiving ----

    def has_cursor(self, host: Machine) -> bool:
        try:
            return bool(self._muster.get(host, f"/v1/cursors?name={READER}")["cursors"])
        except OSError:
            return False

    def _follow(self, host: Machine) -> None:
        while True:
            time.sleep(1)
            self.collect(host)
            if self._ledger.owed_since[host.facts] == NEVER:
                self._watch_new_folder(host)

    def _watch_new_folder(self, host: Machine) -> None:
        """Its reader is owed events once it has a cursor on the disk, and the host has joined."""
        facts, began = host.facts, self._truth.now()
        seen = self._cursor_seen.get(host)
        if seen is None or facts.had(Mark.NEW_FOLDER, Mark.EXIT, Mark.BAD_DISK, since=seen - 2):
            self._cursor_seen.pop(host, None)
            if facts.is_up and self.has_cursor(host):
                self._cursor_seen[host] = began
        elif (began - seen > POWER_CUT + 1 and facts.has_joined
              and self._truth.has_good_network(facts, SETTLED)):
            self._ledger.owed_since[facts] = began
            self._diary.note(f"        {host} is owed all events from now on")

    def collect(self, host: Machine) -> None:
        """Enters what the reader and the handler of this host have got since the last call."""
        with self._collecting:
            for consumer in (READER, HANDLER) if has_handler(host) else (READER,):
                (offset, since), began = self._read[host, consumer], self._truth.now()
                lines = []
                with contextlib.suppress(FileNotFoundError), open(lines_of(host, consumer),
                                                                  "rb") as file:
                    file.seek(offset)
                    lines = [line for line in file if line.endswith(b"\n")]
                self._read[host, consumer] = offset + sum(map(len, lines)), began
                self._ledger.received[host.facts, consumer] += [
                    Received(_last_event(line), since, self._truth.now()) for line in lines]
