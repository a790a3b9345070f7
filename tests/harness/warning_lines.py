"""Finds Muster's warnings in the output of commands and in logs."""

import re
from collections.abc import Sequence

WARNING = re.compile(r"^warning: .*", re.MULTILINE)
# On a loaded machine, any application can start so slowly that this warning is true.
SLOW_START = r"is not up yet: .* reports 'connection refused'"
# True on a host that a test has disconnected from all its peers, until it has synchronized again.
ISOLATION = ("isolated: none of", "which of the two hosts is isolated", "no peer has confirmed")


def unexpected(text: str, expected: Sequence[str] = ()) -> list[str]:
    """The distinct warnings that match none of the regular expressions in `expected`."""
    return [line for line in dict.fromkeys(WARNING.findall(text))
            if not any(re.search(pattern, line) for pattern in (SLOW_START, *expected))]
