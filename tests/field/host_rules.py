"""The properties that are judged when something happens: a program ends, or a key has changed."""

import re
import signal

from ledger import READER
from tests.harness import agents
from truth import Facts, Mark, State
from views import Row

READER_WAITS = 30  # seconds
NO_ADDRESS = ("cannot find an address", "found no address")  # this version, and up to 0.11.0


def judge_crash(name: str, code: int | None, output: str) -> str:
    """No fault excuses a crash or a sanitizer report, whichever exit code follows it."""
    try:
        agents.check_for_crash(name, code, output)
    except agents.SafetyFailure as crash:
        return str(crash)
    return ""


def judge_exit(host: Facts, code: int, is_wanted: bool, last_words: str) -> str:
    """What is wrong with this end of an agent, or nothing. Call it before the state changes."""
    if is_wanted and code in (0, -signal.SIGKILL, -signal.SIGTERM) or host.may_exit and code >= 0:
        return ""
    # It may refuse to start without a network, or if it cannot write a new data folder.
    has_no_network = not host.is_plugged or any(text in last_words for text in NO_ADDRESS)
    has_no_folder = host.had(Mark.BAD_DISK) and not host.member_id
    if code == 1 and host.state is not State.UP and (has_no_network or has_no_folder):
        return ""
    return f"the agent of {host} exits with {code}: {last_words}"


def judge_other_exit(host: Facts, name: str, code: int, last_words: str) -> str:
    """A feed and `muster run` never end by themselves. A reader may, if it lacks its agent."""
    lacks_agent = not host.has_been_up_for(READER_WAITS)
    if name == READER and code > 0 and lacks_agent:
        return ""
    return f"the {name} of {host} exits with {code}: {last_words}"


def judge_lockout(host: Facts, row: Row | None, said: str) -> str:
    """A change of keys has succeeded with the output `said`, but this host lacks the new key.

    `row` is the host in the list of the operator's host.
    """
    if row is None:  # it is new or forgotten, so it is no member
        return ""
    if host.had(Mark.EVICTED) and row.status in ("left", "leaving"):  # the operator has removed it
        return ""
    if host.had(Mark.SHUTDOWN) and re.search(rf"(?<![\w-]){re.escape(row.name)}(?![\w-])", said):
        return ""
    return f"the command has succeeded, but {host} ({row.status}) lacks the new key: {said.strip()}"
