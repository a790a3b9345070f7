"""The history of a seed."""

import random
from collections.abc import Mapping

from history import FEWEST_HOSTS, JOINS, MOST_HOSTS, History, Kind, Step

LATEST_START = 50  # seconds
OVERLAP, SAME_HOST, WITH_KEY = 0.7, 0.5, 0.4  # probabilities
RENAMES = frozenset(("rename_retire", "rename_add"))
# While a rename is pending, a host that has stored values alone looks like another cluster, and the
# operator must decide (clusters.md). These steps never leave a host in that state.
WITH_RENAMES = RENAMES | {"restart", "kill", "pause", "clock", "rename", "tags", "reload",
                          "register", "service", "burst"}


def _hosts_of(steps: list[Step], *kinds: str) -> set[int]:
    return {host for step in steps if step.kind in kinds for host in step.hosts}


def is_fair(steps: list[Step], n: int, kinds: Mapping[str, Kind]) -> bool:
    """Whether the manual promises that all is well after these steps."""
    hurting = [name for name, kind in kinds.items() if kind.hurts_release]
    used = {step.kind for step in steps}
    return (
        # A cluster needs two hosts.
        len(_hosts_of(steps, "remove", "rename_retire")) <= 1
        and (used <= WITH_RENAMES or not used & RENAMES)
        # Hosts with new addresses find each other only through a host with its old address.
        and len(_hosts_of(steps, "move", "renumber")) <= n - 2
        # No change to this source tree can mend a released program.
        and not _hosts_of(steps, "rollback") & _hosts_of(steps, *hurting)
        and not (_hosts_of(steps, "rollback")
                 and any(kinds[step.kind].needs_upgrade for step in steps)))


def _draw_step(draw: random.Random, n: int, longest: int, kinds: list[Kind],
               earlier: list[Step]) -> Step:
    kind = draw.choices(kinds, [each.weight for each in kinds])[0]
    count = draw.choice((1, min(kind.most_hosts, n - 1), draw.randint(1, min(kind.most_hosts, n))))
    hosts = draw.sample(range(1, n + 1), max(count, kind.fewest_hosts))
    at, length = draw.randint(3, 35), draw.choice((2, 6, 12, 12, 25, 25, longest))
    if earlier:
        other = draw.choice(earlier)
        if draw.random() < OVERLAP:
            at = min(LATEST_START, other.at + draw.randint(0, other.len + 3))
        if draw.random() < SAME_HOST and other.hosts[0] not in hosts:
            hosts[0] = other.hosts[0]
    return Step(kind.name, at, length, tuple(hosts), draw.choice(kind.hows))


def generate(seed: int, kinds: Mapping[str, Kind], is_common: bool = False) -> History:
    """Two to six steps of these kinds. With `is_common`, Serf can play the history, too."""
    draw = random.Random(seed)
    n = draw.randint(FEWEST_HOSTS, MOST_HOSTS)
    join = draw.choice(JOINS[:2] if is_common else JOINS)
    if set(kinds) == {"store"}:
        join = "redis"
    forget, keep = (0, 0) if is_common else (draw.choice((0, 0, 0, 60)), draw.choice((0, 0, 1000)))
    usable = [kind for _, kind in sorted(kinds.items())
              if (kind.is_common or not is_common) and (kind.name != "store" or join == "redis")]
    steps: list[Step] = []
    count = draw.randint(2, 6)
    while len(steps) < count:
        step = _draw_step(draw, n, forget + 10 if forget else 40, usable, steps)
        if is_fair([*steps, step], n, kinds):
            steps.append(step)
    return History(seed, n, join, int(draw.random() < WITH_KEY), forget, keep, int(not is_common),
                   tuple(sorted(steps, key=lambda step: step.at)))
