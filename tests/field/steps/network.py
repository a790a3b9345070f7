"""What happens to the network."""

import time

from list_rules import FLAP_PERIOD
from muster import WEB
from rack import ALL_PORTS, UDP
from steps.kinds import Scene, kind
from truth import Mark

_MATCHES = {"udp": UDP, "tcp": "ip protocol tcp"}


def _sides(scene: Scene, direction: str = "") -> tuple[frozenset[int], frozenset[int]]:
    """The hosts of the step, and all others. With the direction "in", the others come first."""
    inner = frozenset(scene.step.hosts)
    return (ALL_PORTS - inner, inner) if direction == "in" else (inner, ALL_PORTS - inner)


@kind(8, hows=("all", "all", "in", "out", "udp", "tcp"), most_hosts=3, is_joint=True,
      is_common=True)
def cut(scene: Scene) -> None:
    """A partition between these hosts and the others."""
    how = scene.step.how
    with scene.rack.filter.dropping(*_sides(scene, how), _MATCHES.get(how, ""),
                                    both_ways=how not in ("in", "out")):
        scene.last()


@kind(3, hows=("all", "udp"), fewest_hosts=2, most_hosts=2, is_joint=True, is_common=True)
def link(scene: Scene) -> None:
    """Only the link between two hosts is cut."""
    one, other = (frozenset([number]) for number in scene.step.hosts)
    with scene.rack.filter.dropping(one, other, _MATCHES.get(scene.step.how, "")):
        scene.last()


@kind(3, hows=tuple(f"{way}:{percent}" for way in ("in", "out") for percent in (10, 30, 50, 70)),
      is_common=True)
def loss(scene: Scene) -> None:
    direction, percent = scene.step.how.split(":")
    scene.host.facts.mark(Mark.LOSSY)
    with scene.rack.filter.dropping(*_sides(scene, direction),
                                    f"numgen random mod 100 lt {percent}", both_ways=False):
        scene.last()


@kind(2, hows=("576", "1280"), most_hosts=2, is_common=True)
def mtu(scene: Scene) -> None:
    """Larger packets vanish, and nobody is told."""
    inner = frozenset([scene.host.facts.number])
    scene.host.facts.mark(Mark.LOSSY)
    with scene.rack.filter.dropping(inner, ALL_PORTS - inner, f"ip length gt {scene.step.how}"):
        scene.last()


@kind(1, is_common=True)
def flap(scene: Scene) -> None:
    """The host is cut off three times, whatever the length of the step."""
    for pause in (FLAP_PERIOD / 2, FLAP_PERIOD / 2, 0):
        scene.host.facts.mark(Mark.FLAPPING)
        with scene.rack.filter.dropping(*_sides(scene)):
            time.sleep(FLAP_PERIOD / 2)
        time.sleep(pause)


@kind(3, is_common=True)
def ifdown(scene: Scene) -> None:
    scene.host.set_interface(is_up=False)
    scene.last()
    scene.host.set_interface(is_up=True)


@kind(3)
def move(scene: Scene) -> None:
    """A new address while the agent runs. The manual says to restart `muster run` then."""
    host = scene.host
    with host.turn:
        host.take_new_address()
    time.sleep(10)
    if WEB in host.units:
        host.units[WEB].stop()
        host.start_unit(WEB)
