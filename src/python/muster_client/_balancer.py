"""Chooses among the instances of a service."""

import random
import time
from itertools import accumulate
from typing import Collection

from ._types import Instance

AVOID_SECONDS = 10.0
DRAWS = 8  # unsuitable random choices before the list is scanned


class Balancer:
    """One list of instances, prepared so that a choice does not scan it. `zone` is preferred."""

    def __init__(self, instances: list[Instance], zone: str, previous: "Balancer | None") -> None:
        self.instances = instances
        self.addresses = frozenset(each.address for each in instances)
        self._zone = zone
        self._preferred = self._nearest(instances)
        self._sums = list(accumulate(each.weight for each in self._preferred))
        # Shared, because calls that began with the previous list still report to it.
        self._avoided_until: dict[str, float] = previous._avoided_until if previous else {}
        for address in set(self._avoided_until) - self.addresses:
            self.mark_reachable(address)

    def draw(self) -> Instance:
        """Chooses at random by weight. The list must not be empty."""
        return random.choices(self._preferred, cum_weights=self._sums)[0]

    def choose(self, tried: Collection[str]) -> Instance | None:
        """Chooses an untried instance for a call. Unreachable instances come last."""
        now = time.monotonic()
        choice = self._find(tried, now)
        if choice and choice.address in self._avoided_until:
            self.mark_unreachable(choice.address)  # Only this call tests whether it has recovered.
        return choice

    def mark_unreachable(self, address: str) -> bool:
        """Returns whether the address was considered reachable."""
        is_new = address not in self._avoided_until
        self._avoided_until[address] = time.monotonic() + AVOID_SECONDS
        return is_new

    def mark_reachable(self, address: str) -> None:
        self._avoided_until.pop(address, None)

    def _find(self, tried: Collection[str], now: float) -> Instance | None:
        def is_suitable(each: Instance) -> bool:
            return each.address not in tried and self._avoided_until.get(each.address, 0) <= now

        for _ in range(DRAWS if self.instances else 0):
            if is_suitable(choice := self.draw()):
                return choice
        untried = [each for each in self.instances if each.address not in tried]
        choices = self._nearest(list(filter(is_suitable, untried)) or untried)
        return random.choices(choices, [each.weight for each in choices])[0] if choices else None

    def _nearest(self, instances: list[Instance]) -> list[Instance]:
        return [each for each in instances if self._zone and each.zone == self._zone] or instances
