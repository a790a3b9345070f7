"""Threads and waiting. An exception in any thread ends the history as broken."""

import threading
import time
from collections.abc import Callable, Iterable
from typing import TypeVar

Item = TypeVar("Item")


def background(work: Callable[..., object], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread


def side_by_side(work: Callable[[Item], object], items: Iterable[Item]) -> None:
    for thread in [background(work, item) for item in items]:
        thread.join()


def wait(is_done: Callable[[], object], seconds: float, every: float = 0.25) -> bool:
    """False if the time has run out."""
    end = time.monotonic() + seconds
    while not is_done():
        if time.monotonic() > end:
            return False
        time.sleep(every)
    return True
