"""Background threads, which are greenlets after the monkey patching of gevent or eventlet."""

import _thread
import gc
import inspect
import os
import sys
import threading
import time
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


def greenlets_may_stall() -> bool:
    """Whether the caller is outside gevent's main thread, and so may end or idle in a pool."""
    return ("gevent.monkey" in sys.modules and threads_are_green()
            and threading.get_native_id() != os.getpid())


def start_event_loop() -> None:
    """Starts gevent's loop outside the main thread, before a request does so from a deep stack.

    If the loop wakes during the exit, Python unwinds the frames that started it. Deep frames are
    more likely to have been overwritten, which crashes greenlet 2.
    """
    if greenlets_may_stall() and not sys.modules["gevent"].get_hub():
        sys.modules["gevent"].sleep(0.001)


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


class GeventThread:
    """Work outside the main thread, where greenlet 2 can crash if it runs while Python exits."""

    def __init__(self, target: Callable[[], object]) -> None:
        self._pid, self._is_running = os.getpid(), True
        self._hub = sys.modules["gevent"].get_hub() if threads_are_green() else None
        self._native_id = 0 if self._hub is None else threading.get_native_id()
        _thread.start_new_thread(self._run, (target,))

    def join(self) -> None:
        """Never yields, because gevent may call a signal handler in its event loop."""
        if self._pid != os.getpid() or self._native_id == threading.get_native_id():
            return
        sleep = sys.modules["gevent.monkey"].get_original("time", "sleep")
        deadline = time.monotonic() + JOIN_TIMEOUT
        while self._is_running and self._can_run() and time.monotonic() < deadline:
            sleep(0.001)

    def _can_run(self) -> bool:
        """A greenlet runs only while the code that started its event loop is suspended."""
        return self._hub is None or getattr(self._hub.parent, "gr_frame", None) is not None

    def _run(self, target: Callable[[], object]) -> None:
        self._native_id = threading.get_native_id()
        try:
            target()
        finally:
            self._is_running = False


def spawn(target: Callable[[], object]) -> GeventThread | None:
    """Starts what threading.Thread would: after patching, a greenlet in the caller's thread.

    Another thread may never yield, and a new one can crash greenlet 2 when Python exits.
    This never yields to other greenlets, because in a fork handler they would repeat their work.
    """
    # Thread.start() yields, and gevent's fork handler fails on a Thread from before its patch.
    if greenlets_may_stall() or ("gevent.monkey" in sys.modules and not threads_are_green()):
        return GeventThread(target)
    if threads_are_green():
        _thread.start_new_thread(target, ())
    else:
        threading.Thread(target=target, name="muster", daemon=True).start()
    return None


def spawn_in_main_thread(target: Callable[[], object]) -> None:
    """Starts a greenlet where it cannot crash the exit. It may never run."""
    hub_class = sys.modules["gevent.hub"].Hub
    for hub in gc.get_referrers(hub_class):  # gevent has no API for another thread's hub.
        if type(hub) is hub_class and getattr(hub, "loop", None) is not None and hub.main_hub:
            hub.loop.run_callback_threadsafe(_thread.start_new_thread, target, ())
            return


def watch_greenlets(done: Flag, on_stall: Callable[[], object]) -> None:
    """Calls `on_stall` from a native thread whenever this one runs no greenlet for a minute."""
    monkey = sys.modules.get("gevent.monkey")
    if not monkey or not threads_are_green():
        return
    pid = os.getpid()
    sleep = monkey.get_original("time", "sleep")
    missed = 0  # This is a count, so that a suspended process causes no false alarm.

    def tick() -> None:
        nonlocal missed
        while not done.wait(STALL_CHECK_INTERVAL) and os.getpid() == pid:
            missed = 0

    def check() -> None:
        nonlocal missed
        while not done.is_set():
            if missed == STALL_CHECKS:
                on_stall()
            missed += 1
            sleep(STALL_CHECK_INTERVAL)

    spawn(tick)
    monkey.get_original("_thread", "start_new_thread")(check, ())
