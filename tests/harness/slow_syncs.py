"""Makes each fsync on one file system take 450 ms, which is within what the manual allows."""

import contextlib
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path


class SlowSyncs:
    def __init__(self, folder: Path, disk: Path, environment: dict[str, str]) -> None:
        """Affects the programs that start with `environment`, and their files on the file system
        of `disk`. It keeps its own files in `folder`."""
        self._link, self._disk = folder / "slow_syncs", disk
        self._users, self._lock = 0, threading.Lock()
        library = f"{self._link}.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, Path(__file__).with_suffix(".c")],
                       check=True)
        environment["LD_PRELOAD"] = f"{environment.get('LD_PRELOAD', '')} {library}".strip()
        environment["SLOW_SYNCS_LINK"] = str(self._link)

    @contextlib.contextmanager
    def active(self) -> Iterator[None]:
        """Calls may overlap. A program prints "slow fsync of PATH" when such an fsync begins."""
        self._add_users(1)
        try:
            yield
        finally:
            self._add_users(-1)

    def _add_users(self, count: int) -> None:
        with self._lock:
            if not self._users:
                self._link.symlink_to(self._disk)
            self._users += count
            if not self._users:
                self._link.unlink()
