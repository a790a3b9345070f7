"""What the referee has done to the hosts, and what follows from it. It never asks an agent."""

import enum
import itertools
import math
import threading
from collections import defaultdict
from collections.abc import Callable

LONG_AGO, NEVER = -math.inf, math.inf

# In seconds, from the manual, for the profile `lan`.
TOLERANCE = 4
POWER_CUT = 2  # a power cut takes at most this much of what was confirmed

# A silence lasts from the last probe that was answered to the next one that is.
PROBE_PERIOD = 1

Clock = Callable[[], float]


class State(enum.Enum):
    DOWN = enum.auto()      # no agent runs, or it is paused
    UNSURE = enum.auto()    # it has not answered since it was started or resumed
    STARVED = enum.auto()   # it runs, but lacks descriptors
    UP = enum.auto()
    STOPPING = enum.auto()  # it was told to end


class Mark(enum.Enum):
    """Something that was done to a host."""
    TROUBLE = enum.auto()     # a step that can stop an agent, or disturb a link
    SPAWN = enum.auto()       # the supervisor has started the agent
    EXIT = enum.auto()        # the agent has ended
    RESTART = enum.auto()     # `muster restart`
    SHUTDOWN = enum.auto()    # the agent was told to stop, so it leaves by itself
    EVICTED = enum.auto()
    FORCED_OUT = enum.auto()  # `force-leave` has succeeded while the datastore was in reach
    POWER_CUT = enum.auto()   # the disk has lost what was not synced
    BAD_DISK = enum.auto()    # it is full, read-only or frozen
    FULL_DISK = enum.auto()
    NO_WRITES = enum.auto()   # the disk is read-only or frozen; marked at least every 2 s
    SLOW_SYNCS = enum.auto()  # each fsync takes 450 ms, which the manual allows
    DELAYED = enum.auto()     # during slow fsyncs, the machine has stalled for a moment
    NEW_FOLDER = enum.auto()  # the data folder was emptied or restored
    NEW_ADDRESS = enum.auto()
    CLOCK_STEP = enum.auto()
    LOSSY = enum.auto()       # a part of its packets is lost
    FLAPPING = enum.auto()
    STARVED = enum.auto()
    BURST = enum.auto()


class Facts:
    """What is true of one host."""

    def __init__(self, number: int, clock: Clock) -> None:
        self.number, self.name, self.ip = number, f"n{number}", f"10.9.0.{number}"
        self.member_id = ""         # as its agent has said
        self.is_plugged = False
        self.has_joined = False     # it has met the cluster since it was new or locked out
        self.first_join = NEVER     # when its data directory should have got its first peers
        self.joined_at = LONG_AGO   # the last time that it lacked that, the key or its cable
        self.has_key = True         # False: others have replaced the key, and it has not yet
        self.is_member = True       # False: it is dead for good, or a clone that is refused
        self.may_exit = False       # a command ends its agent
        self.away_until = LONG_AGO
        self.up_since = NEVER
        self.last_run = NEVER       # the last time that its agent may have run
        self._clock, self._lock = clock, threading.Lock()
        self._state, self._changes = State.DOWN, 0
        self._marks: list[tuple[float, Mark]] = []

    def __str__(self) -> str:
        return f"n{self.number}"

    @property
    def state(self) -> State:
        return self._state

    @property
    def is_up(self) -> bool:
        return self._state is State.UP

    @property
    def changes(self) -> int:
        """How often the referee has changed the state."""
        return self._changes

    def become(self, state: State, only_from: tuple[State, ...] = tuple(State)) -> None:
        with self._lock:
            if self._state in only_from:
                if self._state is not State.DOWN:
                    self.last_run = self._clock()
                self._state, self._changes = state, self._changes + 1

    def has_answered(self, changes: int) -> bool:
        """The agent is up, unless something was done to it since `changes`."""
        with self._lock:
            if changes == self._changes and self._state is State.UNSURE:
                self._state, self.up_since = State.UP, self._clock()
            return changes == self._changes and self.is_up

    def has_been_up_for(self, seconds: float) -> bool:
        return self.is_up and self._clock() - self.up_since > seconds

    def mark(self, mark: Mark) -> None:
        self._marks.append((self._clock(), mark))

    def times(self, *marks: Mark) -> list[float]:
        return [time for time, mark in self._marks if mark in marks]

    def had(self, *marks: Mark, since: float = LONG_AGO, until: float = NEVER) -> bool:
        return any(since <= time <= until for time in self.times(*marks))

    def may_have_lost(self, began: float, confirmed: float) -> bool:
        """Whether a power cut may have taken what was written between these times."""
        return self.had(Mark.POWER_CUT, since=began, until=confirmed + POWER_CUT)

    def join(self) -> None:
        self.has_joined, self.first_join = True, min(self.first_join, self._clock())

    def become_new(self) -> None:
        self.has_joined, self.first_join = False, NEVER

    def note_exit(self, is_graceful: bool) -> None:
        """A host that had no chance to save its first peers starts again as a new host."""
        self.mark(Mark.EXIT)
        writable_since = self.first_join
        for time in self.times(Mark.NO_WRITES):
            if abs(time - writable_since) <= POWER_CUT:
                writable_since = max(writable_since, time)
        is_flushed = is_graceful and writable_since == self.first_join
        if 0 <= self._clock() - writable_since < POWER_CUT and not is_flushed:
            self.become_new()


class _Link:
    def __init__(self, now: float) -> None:
        self.last_bad = now
        self.last_silence = now  # the last time that it had been bad for longer than the tolerance
        self._bad_since: float | None = now

    def update(self, is_good: bool, now: float) -> None:
        if is_good:
            # A short good time between two bad ones may hold no probe.
            if now - self.last_bad > TOLERANCE - PROBE_PERIOD:
                self._bad_since = None
            return
        self.last_bad = now
        self._bad_since = now if self._bad_since is None else self._bad_since
        if now - self._bad_since > TOLERANCE - PROBE_PERIOD:
            self.last_silence = now


class Truth:
    """The hosts, and the links between them. Call update() several times a second."""

    def __init__(self, clock: Clock) -> None:
        self.now = clock
        self.cuts: list[tuple[frozenset[int], frozenset[int]]] = []  # the switch drops packets
        self._hosts: list[Facts] = []
        self._links: dict[frozenset[Facts], _Link] = {}
        self._isolations: dict[Facts, list[float]] = defaultdict(list)  # when each has begun
        self._last_cut: dict[Facts, float] = {}
        self._isolated: dict[Facts, float] = {}  # with the host's `up_since`

    def add_host(self) -> Facts:
        self._hosts = [*self._hosts, Facts(len(self._hosts) + 1, self.now)]
        return self._hosts[-1]

    def hosts(self) -> list[Facts]:
        return self._hosts

    def members(self) -> list[Facts]:
        return [host for host in self._hosts if host.is_member]

    def begin(self) -> None:
        """The cluster has formed. From now on its links count as good for a long time."""
        self._links = {frozenset(pair): _Link(LONG_AGO)
                       for pair in itertools.combinations(self._hosts, 2)}
        for host in self._hosts:
            host.up_since = LONG_AGO
        self.update()

    def update(self) -> None:
        now, hosts = self.now(), self._hosts
        for a, b in itertools.combinations(hosts, 2):
            link = self._links.setdefault(frozenset((a, b)), _Link(now))
            link.update(self._is_good(a, b) and self._can_meet(a, b), now)
        for host in hosts:
            if not (host.has_joined and host.has_key and host.is_plugged):
                host.joined_at = now
            if self._is_cut(host) or (host.is_up and not host.is_plugged):
                self._last_cut[host] = now
            self._note_isolation(host, now)

    def _note_isolation(self, host: Facts, now: float) -> None:
        """A host is isolated if none of its links is good, and one has been bad for long."""
        links = [link for pair, link in self._links.items() if host in pair]
        if any(link.last_bad < now for link in links):
            self._isolated.pop(host, None)
        elif (any(link.last_silence == now for link in links)
              and self._isolated.get(host) != host.up_since):
            self._isolated[host] = host.up_since
            self._isolations[host].append(now)

    def _is_wired(self, a: Facts, b: Facts) -> bool:
        return a.is_plugged and b.is_plugged and not any(
            a.number in one and b.number in other or b.number in one and a.number in other
            for one, other in self.cuts)

    def _is_cut(self, host: Facts) -> bool:
        return any(host.number in one | other for one, other in self.cuts)

    def was_wired(self, a: Facts, b: Facts, since: float) -> bool:
        """Whether their network has worked since then, whenever they ran."""
        return self._is_wired(a, b) and self._can_meet(a, b) and all(
            self._last_cut.get(host, LONG_AGO) < since for host in (a, b))

    def _is_good(self, a: Facts, b: Facts) -> bool:
        return (all(host.is_up and host.has_joined and host.has_key for host in (a, b))
                and self._is_wired(a, b))

    def _can_meet(self, a: Facts, b: Facts) -> bool:
        """Two hosts with new addresses need a third host that tells them of each other."""
        return not (a.had(Mark.NEW_ADDRESS) and b.had(Mark.NEW_ADDRESS)) or any(
            self._is_good(a, third) and self._is_good(b, third)
            for third in self._hosts if third not in (a, b))

    def good_for(self, a: Facts, b: Facts) -> float:
        """For how long both agents have run, and lost no packets."""
        link = self._links.get(frozenset((a, b)))
        return self.now() - link.last_bad if link and self._is_good(a, b) else 0

    def since_silence(self, a: Facts, b: Facts) -> float:
        """How long ago the link was last bad for so long that a failure is right."""
        link = self._links.get(frozenset((a, b)))
        return self.now() - link.last_silence if link else 0

    def has_good_network(self, host: Facts, seconds: float) -> bool:
        """Whether it has been up for so long, with good links to all others that are up."""
        others = [other for other in self.members() if other is not host and other.is_up]
        is_cut = self._is_cut(host)
        return (host.has_been_up_for(seconds) and host.is_plugged and (bool(others) or not is_cut)
                and all(self.good_for(host, other) > seconds for other in others))

    def isolations(self, host: Facts) -> list[float]:
        """The times at which it has lost all its links."""
        return self._isolations[host]
