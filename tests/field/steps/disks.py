"""What happens to disks and data folders."""

import shutil
import signal
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from machines import Machine
from steps.kinds import Scene, kind
from threads import wait
from truth import Mark

# The files of "Backup" in the manual's operating.md.
_BACKUP = ("identity", "members.jsonl", "services.json", "extended.json", "keys")


def _keep_bad(scene: Scene, each_second: Callable[[], None]) -> None:
    for _ in range(scene.step.len):
        scene.host.facts.mark(Mark.BAD_DISK)
        each_second()
        time.sleep(1)


def _copy_folder(host: Machine, is_whole: bool) -> Path:
    copy = Path(tempfile.mkdtemp(dir=host.home))
    for name in [each.name for each in host.data.iterdir()] if is_whole else _BACKUP:
        try:
            shutil.copy(host.data / name, copy)
        except FileNotFoundError:
            pass
    return copy


@kind(4, most_hosts=2, is_common=True, is_trouble=False, hurts_release=True)
def full(scene: Scene) -> None:
    scene.host.facts.mark(Mark.FULL_DISK)
    scene.host.disk.set_full(True)
    _keep_bad(scene, scene.host.disk.refill)
    scene.host.disk.set_full(False)


@kind(2, is_exclusive=True, hurts_release=True)
def readonly(scene: Scene) -> None:
    """The file system aborts, and loses its cache as in a power cut. The operator reboots."""
    host = scene.host
    host.facts.mark(Mark.BAD_DISK)
    host.disk.abort()
    host.facts.mark(Mark.POWER_CUT)
    _keep_bad(scene, lambda: host.facts.mark(Mark.NO_WRITES))
    host.shut_down()
    time.sleep(3)
    host.power_on()
    host.start()


@kind(3, is_trouble=False, hurts_release=True)
def freeze(scene: Scene) -> None:
    """Each write waits, as before a snapshot."""
    scene.host.disk.freeze()
    _keep_bad(scene, lambda: scene.host.facts.mark(Mark.NO_WRITES))
    scene.host.disk.thaw()


@kind(3, hows=("stopped", "crashed"), is_exclusive=True, holds_keys=True, is_common=True)
def wipe(scene: Scene) -> None:
    """The host is installed again, with its name and address."""
    if scene.step.how == "crashed":
        scene.host.cut_power()
        scene.last()
        scene.host.power_on()
    scene.rack.replace_folder(scene.host)
    scene.admin.bring_in(scene.host)


@kind(5, hows=("backup", "cold", "snapshot"), holds_keys=True)
def restore(scene: Scene) -> None:
    """Restores the manual's backup, a copy of the stopped agent's folder, or a snapshot."""
    host, how = scene.host, scene.step.how
    with host.turn:
        if not host.facts.is_member or not (host.data / "identity").exists():
            return
        copied_at = scene.rack.truth.now()
        host.stop_agent() if how == "cold" else host.agent.send(signal.SIGSTOP)
        copy = _copy_folder(host, is_whole=how != "backup")
        host.start() if how == "cold" else host.agent.send(signal.SIGCONT)
    scene.last()
    with host.turn:
        if host.facts.is_member:
            if how == "snapshot":
                host.cut_power()
                host.power_on()
            scene.rack.replace_folder(host, copy, copied_at)
            host.start()


@kind(2, holds_keys=True)
def clone(scene: Scene) -> None:
    """A copy of the disk starts on a new host. Then the operator follows "Clone a host"."""
    rack, host = scene.rack, scene.host
    with host.turn:
        if not wait(lambda: rack.truth.has_good_network(host.facts, 3), 5):
            return
        twin = rack.add_host(is_member=False)
        shutil.copytree(_copy_folder(host, is_whole=False), twin.data, dirs_exist_ok=True)
        twin.facts.may_exit = True
        twin.agent.start()
        time.sleep(min(scene.step.len, 12))
        rack.replace_folder(twin)
    twin.facts.may_exit, twin.facts.is_member = False, True
    scene.admin.bring_in(twin)
