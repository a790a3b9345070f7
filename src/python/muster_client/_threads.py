"""Background threads, which are greenlets after the monkey patching of gevent or eventlet."""

import _thread
import inspect
import os
import sys
import threading
from contextlib import suppress
from functools import partial
from typing import Any, Callable

from . import _uwsgi

STALL_CHECK_INTERVAL = 10.0
STALL_CHECKS = 6


def threads_are_green() -> bool:
    return not inspect.isbuiltin(_thread.start_new_thread)


def threads_stall() -> bool:
    """Whether background threads run only while the process handles a request."""
    return _uwsgi.blocks_threads() and not threads_are_green()


def socket_owner() -> int:
    """Callers with the same result can share connections. A green socket has one native thread."""
    return threading.get_native_id() if threads_are_green() else os.getpid()


def adopt_socket(connection: Any) -> None:
    """Moves an idle socket of gevent to this native thread, which otherwise cannot wait for it."""
    gevent = sys.modules.get("gevent")
    if gevent and hasattr(connection, "hub") and connection.hub is not gevent.get_hub():
        connection.hub = hub = gevent.get_hub()
        connection._read_event = hub.loop.io(connection.fileno(), 1)
        connection._write_event = hub.loop.io(connection.fileno(), 2)


def native_lock() -> Any:
    """A reentrant lock for code that never yields. A green lock can hang between native threads."""
    return getattr(_thread, "RLock")()


class Flag:
    """Like threading.Event, on which gevent lets only one native thread wait."""

    def __init__(self) -> None:
        self._is_set = False
        self._wakers: set[Callable[[], object]] = set()

    def is_set(self) -> bool:
        return self._is_set

    def set(self) -> None:
        self._is_set = True
        for wake in self._wakers.copy():
            with suppress(ValueError):  # The waiter's thread has just destroyed its event loop.
                wake()

    def wait(self, seconds: float) -> bool:
        event = threading.Event()
        wake: Callable[[], object] = event.set
        monkey = sys.modules.get("gevent.monkey")
        if monkey and monkey.is_module_patched("threading"):
            wake = partial(sys.modules["gevent"].get_hub().loop.run_callback_threadsafe, wake)
        self._wakers.add(wake)
        try:
            return self._is_set or event.wait(seconds)
        finally:
            self._wakers.remove(wake)


def _run_and_free_hub(target: Callable[[], object]) -> None:
    try:
        target()
    finally:
        if threads_are_green():
            sys.modules["gevent"].get_hub().destroy()  # Its descriptors would outlive the thread.


def _pool_owner() -> Any:
    """In a worker of a patched gevent's thread pool, returns the hub that the pool belongs to."""
    if not threads_are_green():
        return None
    return getattr(sys.modules["gevent"].getcurrent(), "_hub", None)


def spawn(target: Callable[[], object]) -> None:
    """Never yields to other greenlets, because in a fork handler they would repeat their work."""
    monkey = sys.modules.get("gevent.monkey")
    if monkey and threading.get_native_id() != os.getpid():
        # Only the main thread is certain to keep running its greenlets. A native thread is the
        # second choice, because greenlet can crash if one ends while Python exits.
        hub = _pool_owner()
        if hub is not None and hub.main_hub:
            hub.loop.run_callback_threadsafe(_thread.start_new_thread, target, ())
        else:
            monkey.get_original("_thread", "start_new_thread")(_run_and_free_hub, (target,))
    elif monkey or threads_are_green():
        # Thread.start() yields, and gevent's fork handler fails on a Thread from before its patch.
        _thread.start_new_thread(target, ())
    else:
        threading.Thread(target=target, name="muster", daemon=True).start()


def watch_greenlets(is_done: Callable[[], bool], on_stall: Callable[[], object]) -> None:
    """Calls `on_stall` once, from a native thread, if gevent runs no greenlet for a minute."""
    monkey = sys.modules.get("gevent.monkey")
    if not monkey or not threads_are_green():
        return
    sleep = monkey.get_original("time", "sleep")
    missed = 0  # This is a count, so that a suspended process causes no false alarm.

    def tick() -> None:
        nonlocal missed
        while not is_done():
            missed = 0
            sys.modules["gevent"].sleep(STALL_CHECK_INTERVAL)

    def check() -> None:
        nonlocal missed
        while missed < STALL_CHECKS:
            sleep(STALL_CHECK_INTERVAL)
            if is_done():
                return
            missed += 1
        on_stall()

    spawn(tick)
    monkey.get_original("_thread", "start_new_thread")(check, ())
