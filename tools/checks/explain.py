"""Extracts the text of one failure from the log of a test program."""

import re

_START = re.compile(r"^\[ RUN      \] (\S+)\n", re.MULTILINE)
_END = r"\[ +(?:OK|FAILED|SKIPPED) +\] "
_FRAME = re.compile(r"^\[[ =A-Z-]{10}\].*\n?", re.MULTILINE)
# How much of a failure the summary shows. A traceback has its cause at the end.
FIRST_LINES, LAST_LINES, COLUMNS = 6, 12, 300


def explain(case: str, log: str) -> tuple[str, str]:
    """Returns the failed case, and what it has printed. Without GoogleTest, that is the whole log.

    If `case` is empty, the program has crashed, hung or leaked. Then the case that was running
    counts, or else everything after the last case.
    """
    _, *parts = _START.split(log)
    printed = dict(zip(parts[::2], parts[1::2]))
    if not printed:
        return case, log
    if case in printed:
        text = re.split(_END + re.escape(case), printed[case])[0]
    else:
        case, text = printed.popitem()
        _, *after = re.split(_END + re.escape(case) + ".*", text, maxsplit=1)
        case, text = ("", after[0]) if after else (case, f"it ended during {case}\n{text}")
    return case, _FRAME.sub("", text).strip("\n")


def both_ends(text: str) -> list[str]:
    """Shortens a text for the summary."""
    half = COLUMNS // 2
    lines = [line if len(line) <= COLUMNS else f"{line[:half]} ... {line[-half:]}"
             for line in text.split("\n") if line]
    if (hidden := len(lines) - FIRST_LINES - LAST_LINES) > 1:
        lines[FIRST_LINES:-LAST_LINES] = [f"... {hidden} more lines ..."]
    return lines
