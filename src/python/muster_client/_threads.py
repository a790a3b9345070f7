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
JOIN_TIMEOUT = 1.0  # A handler may still be running.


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


class NativeThread:
    """A native thread under gevent. greenlet 2 can crash if it runs while Python exits."""

    def __init__(self, target: Callable[[], object]) -> None:
        start, allocate_lock, self._get_ident = sys.modules["gevent.monkey"].get_original(
            "_thread", ["start_new_thread", "allocate_lock", "get_ident"])
        self._pid, self._running = os.getpid(), allocate_lock()
        self._running.acquire()
        self._ident = start(self._run, (target,))

    def join(self) -> None:
        """Never yields, because gevent may call a signal handler in its event loop."""
        can_end = self._pid == os.getpid() and self._ident != self._get_ident()
        if can_end and self._running.acquire(timeout=JOIN_TIMEOUT):
            self._running.release()

    def _run(self, target: Callable[[], object]) -> None:
        gevent = sys.modules["gevent"]
        try:
            if threads_are_green():
                # At exit, Python unwinds the event loop's stack, including the frames that started
                # the loop. These stay intact only if this greenlet does nothing else.
                gevent.spawn(target).join()
            else:
                target()
        finally:
            if threads_are_green():
                gevent.get_hub().destroy()  # Its descriptors would stay open.
            self._running.release()


def _greenlet_starter() -> Callable[..., object] | None:
    """Returns gevent's start_new_thread for the main thread, if the caller is it or its pool.

    No other thread is certain to keep running its greenlets.
    """
    if not threads_are_green():
        return None
    if threading.get_native_id() == os.getpid():
        return _thread.start_new_thread
    pool_owner = getattr(sys.modules["gevent"].getcurrent(), "_hub", None)
    if pool_owner is not None and pool_owner.main_hub:
        return partial(pool_owner.loop.run_callback_threadsafe, _thread.start_new_thread)
    return None


def spawn(target: Callable[[], object]) -> NativeThread | None:
    """Never yields to other greenlets, because in a fork handler they would repeat their work."""
    # Thread.start() yields, and gevent's fork handler fails on a Thread from before its patch.
    if "gevent.monkey" in sys.modules:
        if not (start := _greenlet_starter()):
            return NativeThread(target)
        start(target, ())
    elif threads_are_green():
        _thread.start_new_thread(target, ())
    else:
        threading.Thread(target=target, name="muster", daemon=True).start()
    return None


def watch_greenlets(is_done: Callable[[], bool], on_stall: Callable[[], object]) -> None:
    """Calls `on_stall` once, from a native thread, if gevent runs no greenlet for a minute."""
    monkey = sys.modules.get("gevent.monkey")
    if not monkey or not _greenlet_starter():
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
