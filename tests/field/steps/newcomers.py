"""New hosts that bring something along."""

import time

from ledger import FOREIGN, PLAIN, VALUE
from list_rules import LOOK
from machines import Machine
from products import new_key
from steps.kinds import Scene, kind
from threads import wait

_ANSWERS = 10  # seconds until a new agent answers


def _start_outside(scene: Scene, host: Machine) -> None:
    host.agent.start()
    wait(lambda: scene.rack.product.run(host, "status", "-o", "name"), _ANSWERS, 0.5)


def _take_in(scene: Scene, host: Machine) -> None:
    host.facts.is_member = True
    scene.admin.bring_in(host)


@kind(2, holds_keys=True, is_joint=True, is_trouble=False)
def oldkey(scene: Scene) -> None:
    """It starts from an image with a stale key. At the end, the operator corrects that."""
    rack, host = scene.rack, scene.rack.add_host(is_member=False)
    (host.data / "keys").write_text(f"{new_key()}\n")
    _start_outside(scene, host)
    if rack.history.join == "hand":
        knows_peers = "key" in rack.product.run(host, "join", scene.admin.desk().facts.ip).said
    else:  # a datastore that is in trouble may have no rows
        knows_peers = all(step.kind != "store" for step in rack.history.steps) and any(
            each.has_been_up_for(_ANSWERS) and each.is_plugged for each in rack.truth.members())
    time.sleep(LOOK)
    alarm = rack.muster.alarm(host)
    # Neither the target of `muster join` nor a host without a key can end a host's readiness.
    may_be_ready = rack.history.join == "hand" or (
        rack.history.join != "list" and not rack.product.key)
    if knows_peers and not alarm:
        rack.diary.find("false ok", f"{host} has a stale key, but its check passes")
    elif knows_peers and not may_be_ready and "not ready" not in alarm:
        rack.diary.find("false ok", f"{host} has a stale key, but is ready")
    scene.last()
    if rack.product.key:
        rack.product.give_key(host)
        rack.product.run(host, "reload")
    else:
        rack.replace_folder(host)
    _take_in(scene, host)


@kind(2, hows=("restart", "stop"), holds_keys=True, is_joint=True, is_trouble=False)
def transfer(scene: Scene) -> None:
    """It has events and values of another cluster, and then gets the name of this one."""
    muster, host = scene.rack.muster, scene.rack.add_host(is_member=False)
    muster.configure(host, cluster="staging")
    _start_outside(scene, host)
    muster.run(host, "send", PLAIN, str(FOREIGN))
    for key in ("shared", "staging"):
        muster.run(host, "send", VALUE, str(FOREIGN), "--key", key, "--retain")
    scene.last()
    muster.configure(host, cluster=muster.cluster)
    if scene.step.how == "stop" or not scene.admin.restart(host):
        host.stop_agent()
    scene.admin.moved.append(host)
    _take_in(scene, host)
