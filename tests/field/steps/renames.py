"""The cluster gets a new name, one host at a time, while the set of hosts changes."""

import contextlib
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
        scene.admin.insist(f"the join of {host}",
                           lambda: rack.product.run(host, "join", door.facts.ip))


def _roll_out(scene: Scene, hosts: list[Machine], after_first: Callable[[], None],
              door: Machine | None = None) -> None:
    """Each host loses all its peers at its restart, so its links count as cut until the end."""
    everyone = frozenset(host.facts.number for host in scene.rack.hosts())
    with contextlib.ExitStack() as cuts:
        for host in [door, *hosts] if door else hosts:
            own = frozenset([host.facts.number])
            cuts.enter_context(scene.rack.filter.bad_links(own, everyone - own))
            if host is door:
                continue
            _rename(scene, host, door)
            door = door or host
            if host is hosts[0]:
                after_first()
            time.sleep(scene.step.len / len(hosts))


@kind(2, holds_keys=True, is_joint=True)
def rename_retire(scene: Scene) -> None:
    """The host is switched off for good instead of getting the new name."""
    def retire() -> None:
        with scene.host.turn:
            if scene.host.facts.is_member:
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

    def start() -> None:
        new.facts.is_member = True
        new.start()
        wait(lambda: rack.product.run(new, "status", "-o", "name"), _ANSWERS, 0.5)

    if scene.step.how == "first":
        start()
        _roll_out(scene, hosts, lambda: None, new)
    else:
        _roll_out(scene, hosts, start)
