"""Whether a run has passed: one of new seeds, or the wave of CI."""

import dataclasses
from collections import Counter
from collections.abc import Callable

from history import History
from outcome import Outcome, Verdict
from tests.harness import timing

Attempt = Callable[[list[History], int], list[Outcome]]  # as Pool.play()

MOST_VOID = 0.5  # the share of a run's histories
REPLAYS, CONFIRMING = 3, 2  # a missed time limit counts if so many replays miss it, too


@dataclasses.dataclass(frozen=True)
class Summary:
    lines: list[str]
    cases: list[tuple[str, str]]  # the argument of junit.report()


def _counts(verdicts: list[Verdict]) -> str:
    return ", ".join(f"{verdicts.count(each)} {each.value}" for each in Verdict)


def _summary(lines: list[str], verdicts: list[Verdict]) -> Summary:
    lines = [*lines, _counts(verdicts)]
    cases = [(f"scenario {number}", "" if each is Verdict.RIGHT else each.value)
             for number, each in enumerate(verdicts, 1) if each is not Verdict.VOID]
    if (void := verdicts.count(Verdict.VOID)) > MOST_VOID * len(verdicts):
        lines.append(f"FAILED: this run proves nothing, because the machine stalled during {void} "
                     f"of {len(verdicts)} histories; use fewer --jobs, or a quieter machine")
        cases.append(("stalls", lines[-1]))
    return Summary(lines, cases)


def of_run(outcomes: list[Outcome]) -> Summary:
    """Each wrong history fails, as it is."""
    broken = Counter(name for each in outcomes for name in each.findings if each.breaks(name))
    return _summary([f"[{name}] in {count} of {len(outcomes)}" for name, count in broken.items()],
                    [each.verdict() for each in outcomes])


def _outlast_stalls(histories: list[History], play: Attempt) -> list[Outcome]:
    """Repeats each void play. One that is void each time gets the longest of its stalls."""
    outcomes = play(histories, 1)
    for attempt in range(2, timing.ATTEMPTS + 1):
        void = [index for index, each in enumerate(outcomes) if each.verdict() is Verdict.VOID]
        for index in void:
            timing.announce_retry(f"wave seed={histories[index].seed}", outcomes[index].stall,
                                  attempt)
        for index, again in zip(void, play([histories[index] for index in void], attempt)):
            if again.verdict() is Verdict.VOID:
                again.stall = max(again.stall, outcomes[index].stall)
            outcomes[index] = again
    return outcomes


def _failing_play(plays: list[Outcome]) -> Outcome | None:
    for each in plays:
        if each.verdict() in (Verdict.WRONG, Verdict.BROKEN) and not each.is_only_late():
            return each
    for each in plays:
        if any(sum(play.breaks(name) for play in plays) > CONFIRMING
               for name in each.findings if each.breaks(name)):
            return each
    return next((each for each in plays if each.verdict() is Verdict.VOID), None)


def of_wave(histories: list[History], play: Attempt) -> Summary:
    """Plays the histories, and replays those that were only late. A history that is void fails."""
    firsts = _outlast_stalls(histories, play)
    due = [history for history, first in zip(histories, firsts)
           if first.is_only_late() for _ in range(REPLAYS)]
    replays = list(zip(due, _outlast_stalls(due, play)))
    lines, verdicts, cases = [], [], []
    for history, first in zip(histories, firsts):
        plays = [first, *(outcome for replayed, outcome in replays if replayed == history)]
        late = "; ".join(f"[{name}] {texts[0]}" for name, texts in first.findings.items())
        lines += [f"RETRY wave seed={history.seed}: {late} (attempt {attempt} of {len(plays)})"
                  for attempt in range(2, len(plays) + 1)]
        failure = ""
        if shown := _failing_play(plays):
            blame = [timing.blame_machine(shown.stall)] if shown.verdict() is Verdict.VOID else []
            failure = "\n".join([f"tools/field --history '{history}'", *blame, shown.report()])
            lines += [f"FAILED {failure}", ""]
        elif first.findings:
            lines += ["The replays have not confirmed this missed time limit:", first.report(), ""]
        verdicts.append(shown.verdict() if shown else Verdict.RIGHT)
        cases.append((f"seed={history.seed}", failure))
    return Summary([*lines, _counts(verdicts)], cases)
