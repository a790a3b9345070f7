"""The operator changes the cluster's key, as the manual's keys.md and security.md say."""

import contextlib
import re
import time

from host_rules import judge_lockout
from machines import Machine
from products import new_key
from steps.kinds import Scene, kind
from threads import side_by_side
from views import Row, Rows

_STILL_NEEDED = 3  # the exit code of `keys replace` while other hosts lack the key
_OTHER_AGENT = 10  # seconds after a change, until another agent may make the next one


def _key_file(host: Machine) -> str:
    """Waits until the host is on. A host that is dead for good has none."""
    with contextlib.suppress(OSError):
        return (host.data / "keys").read_text()
    with host.turn:
        return (host.data / "keys").read_text() if host.facts.is_member else ""


def _turn_on(scene: Scene) -> None:
    muster, admin = scene.rack.muster, scene.admin
    muster.key = new_key()
    for mode in ("accept", ""):
        for host in scene.rack.members():
            with host.turn:
                if mode and host.facts.is_member:
                    muster.give_key(host)
                muster.configure(host, encryption=mode)
            admin.apply_settings(host)

        def all_encrypt() -> bool:
            result = muster.run(admin.desk(), "status")
            return bool(result) and "do not encrypt" not in result.said

        admin.insist("encryption", all_encrypt)


def _rotate(scene: Scene) -> None:
    rack, muster, said = scene.rack, scene.rack.muster, ""
    rows: Rows = {}

    def has_rotated() -> bool:
        nonlocal said, rows
        desk = scene.admin.desk()
        rows = rack.views.rows(desk.facts)
        result = muster.run(desk, "keys", "rotate")
        said = result.said
        if "try again in" in said:
            time.sleep(_OTHER_AGENT)
        return bool(result)

    if not scene.admin.insist("keys rotate", has_rotated):
        return
    for host in rack.members():
        if (row := rows.get(host.facts.member_id)) is None or row.status in ("left", "leaving"):
            host.facts.has_joined = False
    key = _new_key_of(scene, old=muster.key)
    if not key:
        rack.diary.find("keys", f"no host has a new key, but the rotation has said: {said}")
        return
    muster.key = key
    side_by_side(lambda host: _let_in(scene, host, rows.get(host.facts.member_id), said),
                 rack.members())


def _new_key_of(scene: Scene, old: str) -> str:
    """The key with which the members send. Those that are off may have missed the rotation."""
    for host in sorted(scene.rack.members(), key=lambda each: not each.facts.is_up):
        first = re.search(r"(?m)^[^#\s]+", _key_file(host))
        if first and first[0] != old:
            return first[0]
    return ""


def _let_in(scene: Scene, host: Machine, row: Row | None, said: str) -> None:
    """If the host is locked out, the operator applies the manual's remedy."""
    muster = scene.rack.muster
    with host.turn:
        if not host.facts.is_member or muster.key in _key_file(host):
            return
        if wrong := judge_lockout(host.facts, row, said):
            scene.rack.diary.find("keys", wrong)
        host.facts.has_joined = False
        muster.give_key(host)
    scene.admin.insist(f"the reload of {host}",
                       lambda: not host.facts.is_member or muster.run(host, "reload"))


def _replace(scene: Scene) -> None:
    rack, muster, key = scene.rack, scene.rack.muster, new_key()
    to_do, flags = set(rack.members()), list[str]()

    def has_replaced() -> bool:
        for host in [each for each in rack.members() if each in to_do] or [scene.admin.desk()]:
            result = muster.run(host, "keys", "replace", "-", *flags, stdin=key)
            if result.code in (0, _STILL_NEEDED):
                to_do.discard(host)
                host.facts.has_key = True
            if result:  # "On each missing host, run the command with --force."
                flags[:] = ["--force"]
                for missing in to_do:
                    missing.facts.has_key = False
        return bool(flags) and to_do.isdisjoint(rack.members())

    if scene.admin.insist("keys replace", has_replaced):
        muster.key = key
        for host in rack.members():
            if key not in _key_file(host) and host.facts.is_member:
                rack.diary.find("keys", f"`keys replace` has succeeded, but {host} lacks the key")


@kind(6, hows=("rotate", "replace"), is_joint=True, holds_keys=True)
def keys(scene: Scene) -> None:
    """A cluster without a key gets its first one instead."""
    if not scene.rack.muster.key:
        _turn_on(scene)
    elif scene.step.how == "rotate":
        _rotate(scene)
    else:
        _replace(scene)
