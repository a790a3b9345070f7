"""What happens to processes, power, clocks and the datastore."""

import contextlib
import os
import resource
import signal
import time

from steps.kinds import Scene, kind
from threads import wait
from truth import Mark, State

_SPREADS = ("0", "1", "2")  # seconds between the hosts of a step


def _stay_off(scene: Scene) -> None:
    time.sleep(scene.step.len + scene.host.facts.number * int(scene.step.how or 0))
    scene.host.power_on()
    scene.host.start()


@kind(4, most_hosts=2, is_exclusive=True, is_common=True)
def pause(scene: Scene) -> None:
    host = scene.host
    host.facts.become(State.DOWN, only_from=(State.UP, State.UNSURE))
    host.agent.send(signal.SIGSTOP)
    scene.last()
    host.agent.send(signal.SIGCONT)
    if host.agent.pid():
        host.facts.become(State.UNSURE, only_from=(State.DOWN,))
        wait(lambda: host.facts.is_up, 1)


@kind(4, most_hosts=3, is_exclusive=True, is_common=True)
def kill(scene: Scene) -> None:
    scene.host.stop_agent(signal.SIGKILL)
    scene.last()
    scene.host.start()


@kind(6, hows=_SPREADS, most_hosts=7, is_exclusive=True, is_common=True, hurts_release=True)
def power(scene: Scene) -> None:
    scene.host.cut_power()
    _stay_off(scene)


@kind(4, hows=_SPREADS, most_hosts=7, is_exclusive=True, is_common=True)
def reboot(scene: Scene) -> None:
    scene.host.shut_down()
    _stay_off(scene)


@kind(2, most_hosts=2, is_exclusive=True, is_common=True, hurts_release=True)
def renumber(scene: Scene) -> None:
    """A power cut, and a new address at the boot."""
    scene.host.cut_power()
    scene.host.take_new_address()
    _stay_off(scene)


@kind(2, hows=("0", "2"), is_exclusive=True, hurts_release=True)
def files(scene: Scene) -> None:
    """The agent can open only so many more descriptors."""
    facts, pid = scene.host.facts, scene.host.agent.pid()
    if not pid:
        return
    facts.mark(Mark.STARVED)
    facts.become(State.STARVED, only_from=(State.UP, State.UNSURE))
    with contextlib.suppress(ProcessLookupError, FileNotFoundError):
        soft, hard = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        limit = len(os.listdir(f"/proc/{pid}/fd")) + int(scene.step.how)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit, hard))
        scene.last()
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (soft, hard))
    facts.become(State.UNSURE, only_from=(State.STARVED,))


@kind(4, hows=("-86400", "-600", "600", "86400"), is_trouble=False)
def clock(scene: Scene) -> None:
    """The wall clock is wrong by so many seconds, and then right again."""
    scene.host.facts.mark(Mark.CLOCK_STEP)
    scene.host.set_clock(int(scene.step.how))
    scene.last()
    scene.host.set_clock(0)


@kind(3, hows=("down", "emptied", "frozen"), is_joint=True, is_trouble=False)
def store(scene: Scene) -> None:
    """A Redis that was down comes back empty."""
    redis, how = scene.rack.redis, scene.step.how
    assert redis
    with redis.turn:
        redis.send(signal.SIGSTOP if how == "frozen" else signal.SIGKILL)
        if how != "emptied":
            scene.last()
        redis.send(signal.SIGCONT) if how == "frozen" else redis.start()
