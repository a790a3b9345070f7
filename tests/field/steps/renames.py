"""The cluster gets a new name, one host at a time, while the set of hosts changes."""

import time
from collections.abc import Callable

from machines import Machine
from steps.kinds import Scene, kind
from threads import wait

_ANSWERS = 10  # seconds until a new agent responds


def _choose_name(scene: Scene) -> None:
    """Hosts that are added from now on have it."""
    scene.rack.muster.cluster += "c"


def _rename(scene: Scene, host: Machine, door: Machine | None) -> None:
    """`door` has the new name already."""
    rack = scene.rack
    with host.turn:
        rack.muster.configure(host, cluster=rack.muster.cluster)
        scene.admin.apply_settings(host)
    if door and rack.history.join == "hand":
        ip = door.facts.ip
        scene.admin.insist(f"the join of {host}", lambda: rack.product.run(host, "join", ip))


def _roll_out(scene: Scene, hosts: list[Machine], before: Callable[[int], None],
              new: Machine | None = None) -> None:
    """`before` gets the number of renamed hosts. Hosts with different names have no link."""
    everyone = frozenset(host.facts.number for host in scene.rack.hosts())
    renamed = frozenset([new.facts.number] if new else [])
    door = new if scene.step.how == "first" else None
    for count, host in enumerate(hosts):
        own = frozenset([host.facts.number])
        with scene.rack.filter.bad_links(renamed, everyone - renamed):
            before(count)
            time.sleep(scene.step.len / len(hosts))
            with scene.rack.filter.bad_links(own, everyone - own):
                _rename(scene, host, door)
        renamed, door = renamed | own, door or host


@kind(2, holds_keys=True, is_joint=True)
def rename_retire(scene: Scene) -> None:
    """The host is switched off for good instead of getting the new name."""
    def retire(renamed: int) -> None:
        with scene.host.turn:
            if renamed == 1 and scene.host.facts.is_member:
                scene.host.cut_power()
                scene.host.facts.is_member = False

    _choose_name(scene)
    _roll_out(scene, [host for host in scene.rack.members() if host is not scene.host], retire)


@kind(2, hows=("first", "second"), holds_keys=True, is_joint=True)
def rename_add(scene: Scene) -> None:
    """A new host is the first or the second one with the new name. Its users begin at once."""
    rack, hosts = scene.rack, scene.rack.members()
    _choose_name(scene)
    new = rack.add_host(is_member=False)
    # The manual asks for `join` on a host that publishes before it is a member.
    rack.muster.configure(new, join=tuple(host.facts.ip for host in hosts))

    def start(renamed: int) -> None:
        if renamed == (0 if scene.step.how == "first" else 1):
            new.facts.is_member = True
            new.start()
            wait(lambda: rack.product.run(new, "status", "-o", "name"), _ANSWERS, 0.5)

    _roll_out(scene, hosts, start, new)
