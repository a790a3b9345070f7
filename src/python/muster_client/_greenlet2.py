"""Keeps greenlet 2 from crashing a program whose native threads wake while Python exits.

Python calls pthread_exit() in such a thread. That unwinds a stack that greenlets have overwritten,
and runs a destructor of greenlet that uses the freed interpreter. Python 3.14 instead blocks the
thread until the process ends, and this module does the same.
"""

import sys
from contextlib import contextmanager, suppress
from typing import Iterator

_libc = None
with suppress(ImportError, OSError, TypeError):
    import ctypes
    _libc = ctypes.PyDLL(None)  # keeps the GIL, so that Python cannot end the thread in a call


@contextmanager
def pause_if_ended() -> Iterator[None]:
    """Within this block, pthread_exit() pauses the calling thread."""
    version = getattr(sys.modules.get("greenlet"), "__version__", "")
    if not (version.startswith("2.") and _libc and hasattr(_libc, "_pthread_cleanup_push")):
        yield
        return
    # A cleanup handler whose buffer is not on the stack runs before any frame is unwound.
    buffer = (ctypes.c_void_p * 4)()
    _libc._pthread_cleanup_push(buffer, _libc.pause, None)
    try:
        yield
    finally:
        _libc._pthread_cleanup_pop(buffer, 0)
