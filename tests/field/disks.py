"""An ext4 file system on a loop device, and what can happen to it."""

import contextlib
import fcntl
import os
import struct
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path

from tests.harness.agents import DEADLINE, Failure
from threads import wait

_FIFREEZE, _FITHAW, _EXT4_SHUTDOWN = 0xC0045877, 0xC0045878, 0x8004587D
_WITHOUT_FLUSH = 2  # EXT4_GOING_FLAGS_NOLOGFLUSH
_LOOP_MAJOR = 7


def _run(*command: str | Path) -> None:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode:
        raise Failure(f"{' '.join(map(str, command))}: {done.stderr}")


class Disk:
    def __init__(self, folder: Path) -> None:
        """Makes the image beside `folder`, where it will be mounted."""
        self.folder = folder
        self._image, self._filler = folder.with_suffix(".image"), folder / "filler"
        self._lock = threading.RLock()
        self._device: int | None = None  # while it is mounted
        self._fillers, self._is_retired = 0, False
        folder.mkdir()
        _run("mkfs.ext4", "-q", "-m0", "-b4096", "-N256", "-Jsize=4", "-Elazy_journal_init=1",
             self._image, "256M")

    def mount(self) -> None:
        with self._lock:
            _run("mount", "-o", "loop,errors=remount-ro", self._image, self.folder)
            self._device = self.folder.stat().st_dev
            self._filler.unlink(missing_ok=True)

    def unmount(self) -> None:
        """A process that was killed can keep its files open for a moment."""
        with self.writable():
            self._device = None
            if not wait(lambda: not subprocess.run(["umount", self.folder],
                                                   stderr=subprocess.DEVNULL).returncode, DEADLINE):
                _run("umount", self.folder)

    @contextlib.contextmanager
    def writable(self) -> Iterator[None]:
        """Thaws the disk, as an operator would who needs it. It does not freeze meanwhile."""
        while not self._lock.acquire(timeout=0.1):  # its holder may wait for the frozen disk
            self.thaw()
        try:
            self.thaw()
            yield
        finally:
            self._lock.release()

    @contextlib.contextmanager
    def with_room(self) -> Iterator[None]:
        """For files that the operator writes. They are on the disk at the end."""
        with self.writable():
            self._filler.unlink(missing_ok=True)
            self.sync()
            yield
            self.sync()

    def sync(self) -> None:
        with self._lock, contextlib.suppress(Failure):  # a disk that has aborted refuses
            if self._device is not None:
                _run("sync", "--file-system", self.folder)

    def freeze(self) -> None:
        with self._lock:
            if not self._is_retired:
                self._control(_FIFREEZE)
            if self._is_retired:
                self.thaw()

    def retire(self) -> None:
        """Thaws it for good."""
        self._is_retired = True
        self.thaw()

    def thaw(self) -> None:
        self._control(_FITHAW)

    def lose_power(self) -> None:
        """All that was not synced is lost, and no write succeeds any more."""
        with self.writable():
            if not self._control(_EXT4_SHUTDOWN, _WITHOUT_FLUSH):
                raise Failure(f"cannot shut down {self.folder}")

    def abort(self) -> None:
        """As after an error of the device: it is read-only until it is mounted again."""
        with self.writable():
            _run("mount", "-o", "remount,abort", self.folder)

    def set_full(self, is_full: bool) -> None:
        """Calls nest. While it is full, call refill() now and then."""
        with self._lock:
            self._fillers += 1 if is_full else -1
            if not self._fillers and self._device is not None:
                with contextlib.suppress(OSError):  # it is read-only; mount() removes the file
                    self._filler.unlink()
                self.sync()

    def refill(self) -> None:
        """Another program takes each block that has become free."""
        with self._lock, contextlib.suppress(OSError):
            if self._fillers and self._device is not None:
                with open(self._filler, "ab", 0) as file:
                    for size in (1 << 24, 1 << 20, 1 << 16, 1 << 12):
                        with contextlib.suppress(OSError):
                            while True:
                                end = os.fstat(file.fileno()).st_size
                                os.posix_fallocate(file.fileno(), end, size)

    def _control(self, request: int, argument: int = 0) -> bool:
        """Acts only on the loop device that mount() has made, never on a disk of the machine."""
        try:
            descriptor = os.open(self.folder, os.O_RDONLY)
        except OSError:
            return False
        try:
            device = os.fstat(descriptor).st_dev
            if device != self._device or os.major(device) != _LOOP_MAJOR:
                return False
            fcntl.ioctl(descriptor, request, struct.pack("I", argument))
            return True
        except OSError:
            return False
        finally:
            os.close(descriptor)
