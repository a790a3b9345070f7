"""Whether a run has passed: one of new seeds, or the wave of CI."""

import dataclasses
from collections import Counter

from history import History
from minimiser import Play
from outcome import Outcome, Verdict

MOST_VOID = 0.5  # the share of a run's histories
REPLAYS, CONFIRMING = 3, 2  # a finding of the wave counts if so many of its replays have it, too


@dataclasses.dataclass(frozen=True)
class Summary:
    lines: list[str]
    passed: int
    failed: int

    def __str__(self) -> str:
        return "\n".join([*self.lines, f"{self.passed} passed, {self.failed} failed"])


def _summary(lines: list[str], verdicts: list[Verdict]) -> Summary:
    count = Counter(verdicts)
    lines = [*lines, ", ".join(f"{count[each]} {each.value}" for each in Verdict)]
    proves_nothing = count[Verdict.VOID] > MOST_VOID * len(verdicts)
    if proves_nothing:
        lines.append(f"FAILED: this run proves nothing, because the machine stalled during "
                     f"{count[Verdict.VOID]} of {len(verdicts)} histories; use fewer --jobs, or a "
                     "quieter machine")
    return Summary(lines, count[Verdict.RIGHT],
                   count[Verdict.WRONG] + count[Verdict.BROKEN] + proves_nothing)


def of_run(outcomes: list[Outcome]) -> Summary:
    """Each wrong history fails, as it is."""
    broken = Counter(name for each in outcomes for name in each.findings if each.breaks(name))
    return _summary([f"[{name}] in {count} of {len(outcomes)}" for name, count in broken.items()],
                    [each.verdict() for each in outcomes])


def _after_replays(first: Outcome, replays: list[Outcome]) -> Verdict:
    plays = [first, *replays]
    verdicts = {each.verdict() for each in plays}
    if Verdict.BROKEN in verdicts:
        return Verdict.BROKEN
    names = {name for each in plays for name in each.findings}
    if any(sum(each.breaks(name) for each in plays) > CONFIRMING for name in names):
        return Verdict.WRONG
    if not replays:
        return first.verdict()
    is_void = all(each.verdict() is Verdict.VOID for each in replays)
    return Verdict.VOID if is_void else Verdict.RIGHT


def of_wave(histories: list[History], play: Play) -> Summary:
    """Plays the histories. One that has a finding or is void is played again before it counts."""
    firsts = play(histories)
    due = [history for history, first in zip(histories, firsts)
           for _ in range(REPLAYS if first.findings else int(first.verdict() is Verdict.VOID))
           if first.verdict() is not Verdict.BROKEN]
    replays = list(zip(due, play(due))) if due else []
    lines, verdicts = [], []
    for history, first in zip(histories, firsts):
        own = [outcome for replayed, outcome in replays if replayed == history]
        verdicts.append(_after_replays(first, own))
        if verdicts[-1] in (Verdict.WRONG, Verdict.BROKEN):
            shown = next(each for each in [first, *own] if each.verdict() is verdicts[-1])
            lines += [f"FAILED tools/field --history '{history}'", shown.report(), ""]
        elif first.findings:
            lines += ["The replays have not confirmed this finding:", first.report(), ""]
    return _summary(lines, verdicts)
