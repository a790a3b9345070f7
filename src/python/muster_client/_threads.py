"""Background threads, which are greenlets after the monkey patching of gevent or eventlet."""

import _thread
import inspect
import os
import sys
import threading
from typing import Callable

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


def spawn(target: Callable[[], object]) -> None:
    """Never yields to other greenlets, because in a fork handler they would repeat their work."""
    monkey = sys.modules.get("gevent.monkey")
    if monkey and threading.get_native_id() != os.getpid():
        # Only the main thread is certain to keep running its greenlets.
        monkey.get_original("_thread", "start_new_thread")(target, ())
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
