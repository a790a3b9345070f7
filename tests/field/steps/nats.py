"""NATs and firewalls that leave a host some way to the others."""

import contextlib
import time
from collections.abc import Iterator

from machines import Machine
from rack import ALL_PORTS, UDP
from steps.kinds import Scene, kind

PORT, OTHER_PORT = 7946, 40000
LONGER = 30  # seconds that are added to the length, so that each bound of a good link passes

_IN, _OUT = "filter hook prerouting priority raw", "filter hook postrouting priority 200"


@contextlib.contextmanager
def _behind(host: Machine, *chains: tuple[str, str]) -> Iterator[None]:
    host.set_nat(["table ip outer {", *(f"chain c{number} {{ type {hook}; {rules}; }}"
                                        for number, (hook, rules) in enumerate(chains)), "}"])
    yield
    host.set_nat([])


def _other_source(host: Machine) -> list[tuple[str, str]]:
    return [(_OUT, f"udp sport {PORT} ip saddr set {host.outer_ip}"),
            ("nat hook postrouting priority 100", f"tcp dport {PORT} snat to {host.outer_ip}")]


@kind(2, hows=("forwarded", "stale"), most_hosts=3, needs_upgrade=True)
def port(scene: Scene) -> None:
    """Its datagrams get another source port. With "stale", only that port leads to it."""
    stale = f"udp dport {PORT} drop; " if scene.step.how == "stale" else ""
    with scene.host.nat_turn, _behind(
            scene.host, (_OUT, f"udp sport {PORT} udp sport set {OTHER_PORT}"),
            (_IN, f"{stale}udp dport {OTHER_PORT} udp dport set {PORT}")):
        time.sleep(scene.step.len + LONGER)


@kind(2, most_hosts=3, needs_upgrade=True)
def source(scene: Scene) -> None:
    """Its datagrams and connections get another source address."""
    with scene.host.nat_turn, _behind(scene.host, *_other_source(scene.host)):
        time.sleep(scene.step.len + LONGER)


@kind(2, needs_upgrade=True)
def dialout(scene: Scene) -> None:
    """Only answers reach it."""
    host, inner = scene.host, frozenset([scene.host.facts.number])
    closed = f"tcp dport {PORT} drop; ip daddr != {host.outer_ip} udp dport {PORT} drop"
    with (host.nat_turn, scene.rack.filter.bad_links(inner, ALL_PORTS - inner),
          _behind(host, *_other_source(host), (_IN, closed))):
        scene.last()


@kind(2, most_hosts=3, is_joint=True, needs_upgrade=True)
def tcponly(scene: Scene) -> None:
    """For a long time, only TCP passes between these hosts and the others."""
    inner = frozenset(scene.step.hosts)
    with scene.rack.filter.dropping(inner, ALL_PORTS - inner, UDP):
        time.sleep(scene.step.len + LONGER)
