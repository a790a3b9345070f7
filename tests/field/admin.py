"""The operator, who follows the manual. Several steps share these habits."""

import contextlib
import threading
import time
from collections.abc import Callable

from ledger import Change
from machines import Machine
from rack import Rack
from threads import background, wait
from truth import Mark

PATIENCE, RETRY = 130, 4  # seconds
TIMED_OUT = 4  # an exit code


class Admin:
    def __init__(self, rack: Rack) -> None:
        self.keys = threading.RLock()  # no host is brought in during a change of keys
        self.moved: list[Machine] = []  # from another cluster
        self._rack = rack
        self._deadline = rack.truth.now()
        self._chores: list[threading.Thread] = []

    def expect_trouble(self, seconds: float) -> None:
        self._deadline = max(self._deadline, self._rack.truth.now() + seconds + PATIENCE)

    def insist(self, what: str, attempt: Callable[[], object]) -> bool:
        """Tries again until it works, or until long after the last trouble."""
        while not attempt():
            if self._rack.truth.now() > self._deadline:
                self._rack.diary.find("commands", f"{what} never succeeds")
                return False
            time.sleep(RETRY)
        return True

    def desk(self, apart_from: Machine | None = None) -> Machine:
        """A host on which to run a command. It is another one at each attempt."""
        others = [host for host in self._rack.members() if host is not apart_from]
        others = [host for host in others if host.facts.is_up and host.facts.has_joined] or others
        return others[int(self._rack.truth.now() / RETRY) % len(others)]

    def bring_in(self, host: Machine) -> None:
        """Starts a new member. It is joined by hand, unless its settings lead to another host."""
        rack, facts = self._rack, host.facts

        def has_joined() -> bool:
            has_way = rack.redis or any(other is not host and other.facts.ip in rack.product.seeds
                                        for other in rack.members())
            if facts.is_member and not facts.has_joined and not has_way:
                rack.product.run(host, "join", self.desk(host).facts.ip)
            return wait(lambda: facts.has_joined or not facts.is_member, 1.5)

        host.start()
        self._chores.append(background(self.insist, f"the join of {host}", has_joined))
        self._chores[-1].join(2)

    def finish(self) -> None:
        for chore in self._chores:
            chore.join()
        for host in self.moved:
            self._confirm_move(host)

    def _confirm_move(self, host: Machine) -> None:
        """If the new cluster has none of its keys, the check of a moved host asks for this."""
        if host.facts.is_member and wait(
                lambda: "appears to have moved" in self._rack.muster.alarm(host), 2, 0.5):
            self.apply_settings(host)

    def restart(self, host: Machine) -> bool:
        facts, now = host.facts, self._rack.truth.now
        facts.mark(Mark.RESTART)
        result = self._rack.product.run(host, "restart")
        # The agent restarts when its frozen disk answers, also if the command has given up.
        while result.code == TIMED_OUT and facts.had(Mark.BAD_DISK, since=now() - 2):
            facts.mark(Mark.RESTART)
            time.sleep(1)
        facts.mark(Mark.RESTART)
        return bool(result)

    def apply_settings(self, host: Machine) -> None:
        self.insist(f"the restart of {host}",
                    lambda: not host.facts.is_member or self.restart(host))

    def change(self, host: Machine, what: str, command: Callable[[str], bool]) -> None:
        """Sets `what` to a new value. `command` returns whether the agent has confirmed it."""
        now = self._rack.truth.now
        change = Change(str(int(now() * 1000)), now())
        self._rack.ledger.changes[host.facts, what].append(change)
        with contextlib.suppress(OSError):
            if command(change.value):
                change.confirmed = now()
