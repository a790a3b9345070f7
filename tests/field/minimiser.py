"""Shrinks a history while it still breaks a property."""

import dataclasses
from collections import Counter
from collections.abc import Callable, Iterator, Mapping

from history import FEWEST_HOSTS, History, Kind, Step
from outcome import Outcome, Verdict

Play = Callable[[list[History]], list[Outcome]]  # side by side; the same order

TRIES = 2  # plays of a candidate that are not void, before it counts as right
MOST_PLAYS = 5  # of a candidate, with the void ones
FIRST_STEP = 3  # seconds


def size(history: History) -> tuple[int, ...]:
    steps = history.steps
    return (len(steps), sum(len(step.hosts) for step in steps), history.n,
            history.key + bool(history.forget) + bool(history.keep) + (history.join != "list"),
            sum(step.len for step in steps), history.end())


def _with_steps(history: History, *steps: Step) -> History:
    return dataclasses.replace(history, steps=steps)


def _with_fewer_steps(history: History) -> Iterator[History]:
    for index, step in enumerate(history.steps):
        yield _with_steps(history, step)
        yield _with_steps(history, *history.steps[:index], *history.steps[index + 1:])


def _with_fewer_hosts(history: History) -> Iterator[History]:
    """Hosts keep their numbers if they can, because these decide which programs they run."""
    used = {host for step in history.steps for host in step.hosts}
    yield dataclasses.replace(history, n=max([FEWEST_HOSTS, *used]))
    for spare in sorted(set(range(1, history.n + 1)) - used) if history.n > FEWEST_HOSTS else []:
        yield dataclasses.replace(history, n=history.n - 1, steps=tuple(
            dataclasses.replace(step, hosts=tuple(
                spare if host == history.n else host for host in step.hosts))
            for step in history.steps))


def _with_smaller_steps(history: History, kinds: Mapping[str, Kind]) -> Iterator[History]:
    for index, step in enumerate(history.steps):
        variants = [dataclasses.replace(step, len=step.len // 2)] if step.len > 6 else []
        if kinds[step.kind].fewest_hosts == 1:
            variants += [dataclasses.replace(step, hosts=(host,)) for host in step.hosts]
        for variant in variants:
            yield _with_steps(history, *history.steps[:index], variant, *history.steps[index + 1:])


def _with_plainer_settings(history: History) -> Iterator[History]:
    join = history.join if any(step.kind == "store" for step in history.steps) else "list"
    yield dataclasses.replace(history, key=0, forget=0, keep=0, join=join)
    yield dataclasses.replace(history, forget=0, keep=0, join=join)
    yield dataclasses.replace(history, key=0)
    earlier = min((step.at for step in history.steps), default=0) - FIRST_STEP
    yield _with_steps(history, *(dataclasses.replace(step, at=step.at - earlier)
                                 for step in history.steps))


def smaller(history: History, kinds: Mapping[str, Kind]) -> list[list[History]]:
    """The candidates, in two rounds: fewer steps, and all else. The smallest come first."""
    rounds = ([*_with_fewer_steps(history)],
              [*_with_fewer_hosts(history), *_with_smaller_steps(history, kinds),
               *_with_plainer_settings(history)])
    return [sorted((each for each in dict.fromkeys(candidates) if size(each) < size(history)),
                   key=size) for candidates in rounds]


class _Search:
    """Real histories are not deterministic, so each gets several plays. A void one is no try."""

    def __init__(self, name: str, play: Play) -> None:
        self._name, self._play = name, play
        self._tries: Counter[History] = Counter()
        self._plays: Counter[History] = Counter()
        self._breaking: set[History] = set()

    def first_that_breaks(self, candidates: list[History]) -> History | None:
        while self._breaking.isdisjoint(candidates) and (due := self._due(candidates)):
            for candidate, outcome in zip(due, self._play(due)):
                self._plays[candidate] += 1
                self._tries[candidate] += outcome.verdict() is not Verdict.VOID
                if outcome.breaks(self._name):
                    self._breaking.add(candidate)
        return next((each for each in candidates if each in self._breaking), None)

    def _due(self, candidates: list[History]) -> list[History]:
        return [each for each in candidates
                for _ in range(min(TRIES - self._tries[each], MOST_PLAYS - self._plays[each]))]


def minimise(history: History, name: str, kinds: Mapping[str, Kind], play: Play) -> History | None:
    """The smallest history found that breaks this property. None if not even `history` does."""
    search, best = _Search(name, play), history
    while better := next(filter(None, map(search.first_that_breaks, smaller(best, kinds))), None):
        best = better
    return search.first_that_breaks([best])
