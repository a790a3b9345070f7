"""Background threads, which are greenlets after the monkey patching of gevent or eventlet."""

import _thread
import inspect
import os
import sys
import threading
from contextlib import suppress
from contextvars import ContextVar
from functools import partial
from typing import Any, Callable

from . import _uwsgi

STALL_CHECK_INTERVAL = 10.0
STALL_CHECKS = 6
JOIN_TIMEOUT = 1.0  # A handler may still be running.
MAIN_THREAD_TIMEOUT = 0.5

# Set in native threads that run only the client's code. They wait outside gevent's event loop,
# because greenlet 2 can crash if that loop wakes while Python exits.
_waits_natively = ContextVar("waits_natively", default=False)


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


def bypass_event_loop(connection: Any, timeout: float) -> None:
    """If this thread waits natively, so does its socket. gevent waits only after EWOULDBLOCK."""
    if _waits_natively.get() and hasattr(connection, "hub"):
        with suppress(OSError):  # already closed
            connection._sock.settimeout(timeout)


def native_lock() -> Any:
    """A reentrant lock for code that never yields. A green lock can hang between native threads."""
    return getattr(_thread, "RLock")()


def _new_waiter() -> tuple[Callable[[], object], Callable[[float], bool]]:
    """Returns a function that any thread can call, and one with which this thread waits for it."""
    monkey = sys.modules.get("gevent.monkey")
    if not (monkey and monkey.is_module_patched("threading")):
        event = threading.Event()
        return event.set, event.wait
    if _waits_natively.get():
        lock = monkey.get_original("_thread", "allocate_lock")()
        lock.acquire()
        return lock.release, partial(lock.acquire, True)
    event, loop = threading.Event(), sys.modules["gevent"].get_hub().loop
    return partial(loop.run_callback_threadsafe, event.set), event.wait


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
            # The waiter's thread has just destroyed its event loop, or has already been woken.
            with suppress(ValueError, RuntimeError):
                wake()

    def wait(self, seconds: float) -> bool:
        wake, wait = _new_waiter()
        self._wakers.add(wake)
        try:
            return self._is_set or wait(seconds)
        finally:
            self._wakers.remove(wake)


class NativeThread:
    """A native thread under gevent. Its event loop, if any, should end before Python exits."""

    def __init__(self, target: Callable[[], object], needs_greenlets: bool) -> None:
        start, allocate_lock, self._get_ident = sys.modules["gevent.monkey"].get_original(
            "_thread", ["start_new_thread", "allocate_lock", "get_ident"])
        self._pid, self._running = os.getpid(), allocate_lock()
        self._running.acquire()
        self._ident = start(self._run, (target, needs_greenlets))

    def join(self) -> None:
        """Never yields, because gevent may call a signal handler in its event loop."""
        can_end = self._pid == os.getpid() and self._ident != self._get_ident()
        if can_end and self._running.acquire(timeout=JOIN_TIMEOUT):
            self._running.release()

    def _run(self, target: Callable[[], object], needs_greenlets: bool) -> None:
        gevent = sys.modules["gevent"]
        try:
            if needs_greenlets and threads_are_green():
                # At exit, Python unwinds the event loop's stack, including the frames that started
                # the loop. These stay intact only if this greenlet does nothing else.
                gevent.spawn(target).join()
            else:
                _run_natively(target, needs_greenlets)
        finally:
            if threads_are_green():
                gevent.get_hub().destroy()  # Its descriptors would stay open.
            self._running.release()


def _run_natively(target: Callable[[], object], needs_greenlets: bool) -> None:
    _waits_natively.set(not needs_greenlets)
    target()


def _is_green_main_thread() -> bool:
    """No other thread is certain to keep running its greenlets."""
    return threads_are_green() and threading.get_native_id() == os.getpid()


def _hand_to_main_thread(target: Callable[[], object]) -> bool:
    """From gevent's pool, starts a greenlet in the main thread, or a thread if that is blocked."""
    gevent = sys.modules["gevent"]
    pool_owner = getattr(gevent.getcurrent(), "_hub", None)
    if not threads_are_green() or pool_owner is None or not pool_owner.main_hub:
        return False
    started = sys.modules["gevent.monkey"].get_original("_thread", "allocate_lock")()
    pool_owner.loop.run_callback_threadsafe(
        lambda: started.acquire(False) and _thread.start_new_thread(target, ()))
    gevent.spawn_later(MAIN_THREAD_TIMEOUT,
                       lambda: started.acquire(False) and NativeThread(target, True))
    return True


def spawn(target: Callable[[], object], needs_greenlets: bool) -> NativeThread | None:
    """Never yields to other greenlets, because in a fork handler they would repeat their work.

    With `needs_greenlets`, those that the target starts run while it waits, as a handler expects.
    """
    # Thread.start() yields, and gevent's fork handler fails on a Thread from before its patch.
    if "gevent.monkey" in sys.modules and not _is_green_main_thread():
        if not (needs_greenlets and _hand_to_main_thread(target)):
            return NativeThread(target, needs_greenlets)
    elif threads_are_green():
        _thread.start_new_thread(target, ())
    else:
        threading.Thread(target=_run_natively, args=(target, needs_greenlets), name="muster",
                         daemon=True).start()
    return None


def watch_greenlets(is_done: Callable[[], bool], on_stall: Callable[[], object]) -> None:
    """Calls `on_stall` once, from a native thread, if gevent runs no greenlet for a minute."""
    monkey = sys.modules.get("gevent.monkey")
    if not monkey or not _is_green_main_thread():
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

    spawn(tick, needs_greenlets=False)
    monkey.get_original("_thread", "start_new_thread")(check, ())
