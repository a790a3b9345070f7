"""Takes from the log of a test program what belongs to one failure."""

import re
import shlex

_START = re.compile(r"^\[ RUN      \] (\S+)\n", re.MULTILINE)
_END = r"\[ +(?:OK|FAILED|SKIPPED) +\] "
_FRAME = re.compile(r"^\[[ =A-Z-]{10}\].*\n?", re.MULTILINE)
# These choose how many tests run at once. One case does not need them.
_NOT_REPEATED = ("--jobs", "--local_test_jobs")


def explain(name: str, log: str, options: list[str]) -> tuple[str, str]:
    """What the failed case has printed, and the command that repeats it.

    `name` begins with the label of the program. If it names no case, the program has crashed, hung
    or leaked. Then the case that was running counts, or else all that came after the last case.
    """
    label, _, rest = name.partition(" ")
    _, *parts = _START.split(log)
    printed = dict(zip(parts[::2], parts[1::2]))
    case = rest.partition(" ")[0]
    if case in printed:
        text = re.split(_END + re.escape(case), printed[case])[0]
    elif printed:
        case, text = printed.popitem()
        _, *after = re.split(_END + re.escape(case) + ".*", text, maxsplit=1)
        case, text = ("", after[0]) if after else (case, f"it ended during {case}\n{text}")
    else:
        case, text = "", log
    command = ["bazel", "test", *(each for each in options if not each.startswith(_NOT_REPEATED)),
               label, *([f"--test_filter={case}"] if case else [])]
    return _FRAME.sub("", text).strip("\n"), shlex.join(command)
