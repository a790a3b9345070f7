"""Background threads, which are greenlets after the monkey patching of gevent or eventlet."""

import _thread
import inspect
import os
import sys
import threading
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from functools import partial
from typing import Any, Callable, Iterator
from weakref import WeakSet

from . import _greenlet2, _uwsgi

STALL_CHECK_INTERVAL = 10.0
STALL_CHECKS = 6
JOIN_TIMEOUT = 1.0  # A handler may still be running.
# How long work from gevent's pool waits for a blocked main thread. A handler waits longer, because
# it may use that thread's sockets.
MAIN_THREAD_TIMEOUT, MAIN_THREAD_HANDLER_TIMEOUT = 0.5, 5.0

# The greenlets of this thread. Set only in the client's native threads that run no handler.
_greenlets = ContextVar[WeakSet[Any] | None]("greenlets", default=None)
_in_callback = ContextVar("in_callback", default=False)


def threads_are_green() -> bool:
    return not inspect.isbuiltin(_thread.start_new_thread)


def _has_gevent_threads() -> bool:
    return "gevent.monkey" in sys.modules and threads_are_green()


def _is_patched() -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and (threads_are_green() or monkey.is_module_patched("socket"))


def _unpatched(name: str) -> Any:
    monkey = sys.modules.get("gevent.monkey")
    return monkey.get_original("_thread", name) if monkey else getattr(_thread, name)


def _sleep_natively(seconds: float) -> None:
    sys.modules["gevent.monkey"].get_original("time", "sleep")(seconds)


def _waits_natively() -> bool:
    """Whether to avoid gevent's event loop. greenlet 2 can crash if it wakes while Python exits."""
    greenlets = _greenlets.get()
    # Any greenlet besides the caller and the loop belongs to the user, and needs the loop.
    return greenlets is not None and sum(not each.dead for each in greenlets) <= 2


def can_trace(_record: object) -> bool:
    """A log filter. gevent passes a log's lock on in the event loop, which native waits block."""
    return _greenlets.get() is None or _in_callback.get() or not threads_are_green()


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
    if hasattr(connection, "hub"):
        with suppress(OSError):  # already closed
            connection._sock.settimeout(timeout if _waits_natively() else 0)


@contextmanager
def user_callback() -> Iterator[None]:
    """Tracks the greenlets that the callback starts, because a native wait would block them."""
    greenlets = _greenlets.get()
    if greenlets is None or not _is_patched():
        yield
        return
    gevent, add = sys.modules["gevent"], greenlets.update
    sys.modules["greenlet"].settrace(lambda _, pair: add(pair))  # for this thread only
    token = _in_callback.set(True)
    try:
        yield
    finally:
        _in_callback.reset(token)
        gevent.sleep(0)
        if _waits_natively() and not gevent.wait(timeout=1):  # The callback has set a timer.
            _greenlets.set(None)


def native_lock() -> Any:
    """A reentrant lock for code that never yields. A green lock can hang between native threads."""
    return getattr(_thread, "RLock")()


def _new_waiter() -> tuple[Callable[[], object], Callable[[float], bool]]:
    """Returns a function that any thread can call, and one with which this thread waits for it."""
    monkey = sys.modules.get("gevent.monkey")
    if not (monkey and monkey.is_module_patched("threading")):
        event = threading.Event()
        return event.set, event.wait
    if _waits_natively():
        lock = _unpatched("allocate_lock")()
        lock.acquire()
        return lock.release, partial(lock.acquire, True)
    event, loop = threading.Event(), sys.modules["gevent"].get_hub().loop
    return partial(loop.run_callback_threadsafe, event.set), event.wait


class Flag:
    """Like threading.Event, on which gevent lets only one native thread wait."""

    def __init__(self) -> None:
        self._is_set = False
        self._wakers: dict[Callable[[], object], Any] = {}  # each with a lock, held while it runs

    def is_set(self) -> bool:
        return self._is_set

    def set(self) -> None:
        self._is_set = True
        for wake, lock in self._wakers.copy().items():
            if lock.acquire(False):
                try:
                    # The waiter's event loop was destroyed, or it has already been woken.
                    with suppress(ValueError, RuntimeError):
                        wake()
                finally:
                    lock.release()

    def wait(self, seconds: float) -> bool:
        wake, wait = _new_waiter()
        self._wakers[wake] = _unpatched("allocate_lock")()
        try:
            return self._is_set or wait(seconds)
        finally:
            # This thread may destroy its event loop next. The timeout is for a fork during set().
            self._wakers.pop(wake).acquire(True, JOIN_TIMEOUT)


def _disable_monitor() -> None:
    """gevent's optional monitor would report each native wait of this thread as a blocked loop."""
    if _is_patched() and sys.modules["gevent"].config.monitor_thread:
        sys.modules["gevent"].get_hub().start_periodic_monitoring_thread = lambda: None


class NativeThread:
    """A native thread. Under gevent it should end before Python exits, or greenlet 2 can crash."""

    def __init__(self, target: Callable[[], object], needs_greenlets: bool) -> None:
        self._pid, self._native_id = os.getpid(), 0
        self._running = _unpatched("allocate_lock")()
        self._running.acquire()
        arguments = target, needs_greenlets
        # Thread.start() yields, and gevent's fork handler fails on a Thread from before its patch.
        if "gevent.monkey" in sys.modules:
            _unpatched("start_new_thread")(_greenlet2.pause_if_ended()(self._run), arguments)
        else:
            threading.Thread(target=self._run, args=arguments, name="muster", daemon=True).start()

    def join(self) -> None:
        """Waits only under gevent. Never yields, because its event loop calls signal handlers."""
        can_end = self._pid == os.getpid() and self._native_id != threading.get_native_id()
        if can_end and "gevent.monkey" in sys.modules and self._running.acquire(True, JOIN_TIMEOUT):
            self._running.release()

    def _run(self, target: Callable[[], object], needs_greenlets: bool) -> None:
        self._native_id = threading.get_native_id()
        _greenlets.set(None if needs_greenlets else WeakSet())
        try:
            if needs_greenlets and _has_gevent_threads():
                # At exit, Python unwinds the event loop's stack, including the frames that started
                # the loop. These stay intact only if this greenlet does nothing else.
                sys.modules["gevent"].spawn(target).join()
            else:
                _disable_monitor()
                target()
        finally:
            if _is_patched() and (hub := sys.modules["gevent.hub"]._get_hub()) is not None:
                hub.destroy()  # Its descriptors would stay open.
                hub.throw()  # A suspended greenlet is never freed.
            self._running.release()


def _is_main_thread() -> bool:
    """No other thread is certain to keep running its greenlets."""
    return threading.get_native_id() == os.getpid()


def _main_loop_of_pool() -> Any:
    """The main thread's event loop if the caller is in its thread pool, and otherwise None."""
    hub = getattr(sys.modules["gevent"].getcurrent(), "_hub", None)
    return hub.loop if hub is not None and hub.main_hub else None


def greenlets_can_stop() -> bool:
    """Whether this thread's background work stops when the thread or its pool task ends."""
    return _has_gevent_threads() and not _is_main_thread()


def in_gevent_pool() -> bool:
    return greenlets_can_stop() and _main_loop_of_pool() is not None


def _hand_to_main_thread(target: Callable[[], object], needs_greenlets: bool,
                         start_thread: Callable[[], None]) -> None:
    """From gevent's pool, starts a greenlet in the main thread, or a thread if that is blocked."""
    pending = {"start": start_thread}  # Once this is empty, a leftover timer keeps nothing alive.

    def fall_back(delay: float) -> None:
        _sleep_natively(delay)
        if start := pending.pop("start", None):
            start()

    _main_loop_of_pool().run_callback_threadsafe(
        lambda: pending.pop("start", None) and _thread.start_new_thread(target, ()))
    if needs_greenlets:  # This timer fires only if the pool task is still waiting.
        sys.modules["gevent"].get_hub().loop.timer(MAIN_THREAD_HANDLER_TIMEOUT).start(fall_back, 0)
    else:
        _unpatched("start_new_thread")(fall_back, (MAIN_THREAD_TIMEOUT,))


def spawn(target: Callable[[], object], needs_greenlets: bool,
          on_thread: Callable[[NativeThread], object] = lambda _: None,
          serves_asyncio: bool = False) -> None:
    """Never yields to other greenlets, because in a fork handler they would repeat their work.

    With `needs_greenlets`, those that the target starts run while it waits, as a handler expects.
    With `serves_asyncio`, a greenlet stays in this thread, and runs while its asyncio loop waits.
    gevent's locks cannot reliably pass a result to that loop from another thread.
    """
    def start_thread() -> None:
        on_thread(NativeThread(target, needs_greenlets))

    if not threads_are_green():
        start_thread()
    elif serves_asyncio or not greenlets_can_stop():
        _thread.start_new_thread(target, ())
    elif _main_loop_of_pool():
        _hand_to_main_thread(target, needs_greenlets, start_thread)
    else:
        start_thread()


def watch_start(has_started: Callable[[], bool], on_stall: Callable[[], object]) -> None:
    """Calls `on_stall` if work from gevent's pool has waited a minute for the main thread."""
    def check() -> None:
        for _ in range(STALL_CHECKS):
            _sleep_natively(STALL_CHECK_INTERVAL)
            if has_started():
                return
        on_stall()

    if in_gevent_pool():
        _unpatched("start_new_thread")(check, ())


def watch_greenlets(is_done: Callable[[], bool], on_stall: Callable[[], object]) -> None:
    """Calls `on_stall` once, from a native thread, if gevent runs no greenlet for a minute."""
    if not (_has_gevent_threads() and (_is_main_thread() or _main_loop_of_pool())):
        return
    missed = 0  # This is a count, so that a suspended process causes no false alarm.

    def tick() -> None:
        nonlocal missed
        while not is_done():
            missed = 0
            Flag().wait(STALL_CHECK_INTERVAL)

    def check() -> None:
        nonlocal missed
        while missed < STALL_CHECKS:
            _sleep_natively(STALL_CHECK_INTERVAL)
            if is_done():
                return
            missed += 1
        on_stall()

    spawn(tick, needs_greenlets=False)
    _unpatched("start_new_thread")(check, ())
