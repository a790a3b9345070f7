"""Background threads, which are greenlets after the monkey patching of gevent or eventlet."""

import _thread
import inspect
import os
import sys
import threading
from typing import Callable

from . import _uwsgi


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
