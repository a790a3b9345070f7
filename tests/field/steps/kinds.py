"""How a kind of step is declared, and what it gets when it is played."""

import dataclasses
import time
from collections.abc import Callable
from types import ModuleType
from typing import Any

from admin import Admin
from history import Kind, Step
from machines import Machine
from rack import Rack


@dataclasses.dataclass(frozen=True)
class Scene:
    rack: Rack
    admin: Admin
    step: Step
    host: Machine  # of a joint step: its first host

    def last(self) -> None:
        """Waits for the length of the step."""
        time.sleep(self.step.len)


def kind(weight: int, **traits: Any) -> Callable[[Callable[[Scene], None]], Kind]:
    """Makes a function a kind of step with its name. `traits` are the fields of Kind."""
    return lambda play: Kind(play.__name__, play, weight, **traits)


def registered(*modules: ModuleType) -> dict[str, Kind]:
    return {each.name: each for module in modules for each in vars(module).values()
            if isinstance(each, Kind)}
