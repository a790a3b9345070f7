"""Says what is running, so that a long stage never looks like a hang."""

import contextlib
import threading
import time
from collections.abc import Iterator


class Progress:
    """Prints a line at each interval, from its own thread, for as long as the program runs."""

    def __init__(self, interval_s: float = 20) -> None:
        self._start = time.monotonic()
        self._running: list[str] = []
        threading.Thread(target=self._report, args=(interval_s,), daemon=True).start()

    def clock(self) -> str:
        """The time since the start, as M:SS."""
        return "{}:{:02}".format(*divmod(int(time.monotonic() - self._start), 60))

    @contextlib.contextmanager
    def running(self, name: str) -> Iterator[None]:
        self._running.append(name)
        try:
            yield
        finally:
            self._running.remove(name)

    def _report(self, interval_s: float) -> None:
        while True:
            time.sleep(interval_s)
            if names := ", ".join(self._running):
                print(f"-- {self.clock()} running: {names}\n", end="", flush=True)
