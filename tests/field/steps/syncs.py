"""Slow fsyncs, and kills while a write waits for the disk."""

import contextlib
import glob
import os
import random
import signal
import time
from collections.abc import Iterator

from ledger import PLAIN, VALUE
from machines import Machine
from steps.kinds import Scene, kind
from tests.harness import timing
from truth import Mark

_DELAY = 0.05  # seconds; a longer stall of the machine can make a write miss its 200 ms


@contextlib.contextmanager
def _frozen(host: Machine) -> Iterator[None]:
    host.facts.mark(Mark.BAD_DISK)
    host.facts.mark(Mark.NO_WRITES)
    host.disk.freeze()
    yield
    host.facts.mark(Mark.BAD_DISK)
    host.facts.mark(Mark.NO_WRITES)
    host.disk.thaw()


def _send_for(scene: Scene, seconds: float, pause: float, key: str = "") -> None:
    """Sends events, and with a key also values. Marks the stalls of the machine meanwhile."""
    host, workload, end = scene.host, scene.rack.workload, time.monotonic() + seconds
    meter = timing.StallMeter(lambda: [int(os.path.basename(thread)) for thread in glob.glob(
        f"/proc/{host.agent.pid()}/task/*")], period=_DELAY)
    meter.start()
    while time.monotonic() < end:
        time.sleep(pause)
        if workload and host.facts.is_up and host.facts.is_member:
            workload.send(host, PLAIN)
            if key:
                workload.send(host, VALUE, key=key)
        if scene.step.how != "frozen":
            host.facts.mark(Mark.SLOW_SYNCS)
        if meter.longest() > _DELAY:
            host.facts.mark(Mark.DELAYED)
            meter.reset()
    meter.stop()


@kind(3, most_hosts=3, is_trouble=False, hurts_release=True)
def slowsync(scene: Scene) -> None:
    with scene.host.slow_syncs.active():
        _send_for(scene, scene.step.len, pause=0.3)


@kind(4, hows=("frozen", "slow"), most_hosts=2, is_exclusive=True, hurts_release=True)
def stallkill(scene: Scene) -> None:
    """The agent is killed just after a response, while its disk is frozen or syncs slowly."""
    host, draw = scene.host, random.Random(f"{scene.rack.history.seed} {scene.step}")
    with _frozen(host) if scene.step.how == "frozen" else host.slow_syncs.active():
        _send_for(scene, draw.uniform(0.7, 2), pause=0.05, key=f"stall-{host.facts.member_id[:8]}")
        host.agent.disable()
        host.expect_exit()
        host.agent.send(signal.SIGKILL)  # on a frozen disk, the process ends only after the thaw
    host.stop_agent(signal.SIGKILL)
    scene.last()
    host.start()
