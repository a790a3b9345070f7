"""What one play of a history needs, and what it has shown."""

import dataclasses
import enum

STALL = 2.0  # seconds; a longer stall of the machine makes a history void

# The properties that set a time limit. Only their findings are replayed.
TIME_LIMITS = frozenset({
    "set-up", "answers", "commands", "silences", "1 neighbours", "2 lists", "5 warnings",
    "unwarned", "false ok", "needless warning", "false alarm", "end lists", "services", "dns",
    "owner", "presence", "queries"})
# The checker needs accurate times for these, so a stall voids their findings. All others count.
_VOIDED_BY_STALLS = TIME_LIMITS | {"power cut", "3 left", "goodbye", "6 damping"}


class Verdict(str, enum.Enum):
    RIGHT = "right"
    WRONG = "wrong"
    VOID = "void"      # the machine stalled, so the history proves nothing
    BROKEN = "broken"  # the referee itself has failed


@dataclasses.dataclass(frozen=True)
class Job:
    """One play of a history."""
    history: str
    program: str      # Muster; with `is_serf`, it is only the idle agent of stalls.py
    release: str      # the program for the step `rollback`, or for `is_mixed`
    is_serf: bool
    logs: str         # a new folder
    keeps_logs: bool  # also without a finding
    is_mixed: bool    # the even hosts run `release`


@dataclasses.dataclass
class Outcome:
    history: str
    findings: dict[str, list[str]] = dataclasses.field(default_factory=dict)  # by property
    crashes: list[str] = dataclasses.field(default_factory=list)
    stall: float = 0                        # the longest, in seconds
    lists_right_after: float | None = None  # seconds after the last step; None: never
    seconds: float = 0
    cpu_seconds: float = 0
    logs: str = ""                          # their folder, if they are kept

    def verdict(self) -> Verdict:
        if self.crashes:
            return Verdict.BROKEN
        if self.stall > STALL and self.findings.keys() <= _VOIDED_BY_STALLS:
            return Verdict.VOID
        return Verdict.WRONG if self.findings else Verdict.RIGHT

    def is_only_late(self) -> bool:
        return self.verdict() is Verdict.WRONG and self.findings.keys() <= TIME_LIMITS

    def breaks(self, name: str) -> bool:
        return self.verdict() is Verdict.WRONG and name in self.findings

    def report(self) -> str:
        """A line with the verdict. All findings follow, also those of a void history."""
        lines = [f"{self.verdict().value:7}{self.history}"]
        if self.stall > STALL:
            lines.append(f"the machine stalled for {self.stall:.1f} s")
        for name, texts in self.findings.items():
            more = f" (and {len(texts) - 1} more)" if len(texts) > 1 else ""
            lines.append(f"[{name}] {texts[0]}{more}")
        lines += [line for crash in self.crashes for line in crash.splitlines()]
        if self.logs:
            lines.append(f"logs: {self.logs}")
        return "\n       ".join(lines)
