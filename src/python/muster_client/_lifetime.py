"""Cancellation, and recovery after a fork."""

import os
import socket
import threading
from contextlib import suppress
from typing import Any, Callable, TypeVar
from weakref import WeakKeyDictionary, WeakSet

Self = TypeVar("Self")


class Scope:
    """Tracks the sockets of an activity, so that another thread can interrupt it."""

    def __init__(self) -> None:
        self.canceled = threading.Event()
        self._sockets: WeakSet[socket.socket] = WeakSet()
        with _lock:
            _scopes.add(self)

    def trace(self, event: str, info: dict[str, Any]) -> None:
        """Implements the `trace` request extension of httpx."""
        stream = info.get("return_value")
        if event.startswith("connection.") and stream is not None:
            with _lock:
                self._sockets.add(stream.get_extra_info("socket"))
            if self.canceled.is_set():
                self.cancel()

    def cancel(self) -> None:
        self.canceled.set()
        with _lock:
            for connection in self._sockets:
                with suppress(OSError):  # already closed
                    # The SSLSocket method would switch the other thread's writes to plain text.
                    socket.socket.shutdown(connection, socket.SHUT_RDWR)

    def release_inherited(self) -> None:
        """Closes a child's descriptors, which would keep a dead parent's service registered."""
        for connection in self._sockets:
            with suppress(OSError):
                os.close(connection.detach())
        was_canceled, self.canceled = self.canceled.is_set(), threading.Event()
        if was_canceled:
            self.canceled.set()


class Resource:
    """Something that runs until it, or the client that owns it, is closed."""

    def __init__(self, owner: object) -> None:
        """Call this last, because another thread can then fork or close the resource."""
        self._owner = owner
        self._scope = Scope()
        with _lock:
            _resources[self] = None

    @property
    def closed(self) -> bool:
        return self._scope.canceled.is_set()

    def close(self) -> None:
        """Stops the activity. Any thread can call this."""
        self._scope.cancel()

    def _after_fork(self) -> None:
        """Runs in the child process, which has none of the parent's threads or connections."""

    def __enter__(self: Self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


def owned_by(owner: object) -> list[Resource]:
    with _lock:
        return [each for each in list(_resources) if each._owner is owner and not each.closed]


def spawn(target: Callable[[], object]) -> None:
    threading.Thread(target=target, name="muster", daemon=True).start()


def _recover() -> None:
    global _lock
    _lock = threading.RLock()
    for scope in list(_scopes):
        scope.release_inherited()
    for resource in list(_resources):
        if not resource.closed:
            resource._after_fork()


_lock = threading.RLock()  # reentrant, because a signal handler may call close()
_scopes: WeakSet[Scope] = WeakSet()
# In order of creation, so that a resource recovers after those that it uses.
_resources: WeakKeyDictionary[Resource, None] = WeakKeyDictionary()
os.register_at_fork(after_in_child=_recover)
