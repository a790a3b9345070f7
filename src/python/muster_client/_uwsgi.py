"""What the client must know about uWSGI, which forks in C without Python's fork handlers."""

import os
import sys
from typing import Any, Callable

# The server provides this module, but an application can also have a file of that name.
_api: Any = sys.modules["uwsgi"] if hasattr(sys.modules.get("uwsgi"), "masterpid") else None


def is_parent() -> bool:
    """Whether uWSGI will fork this process. The child hangs if a thread uses the GIL just then."""
    return bool(_api) and _api.worker_id() == 0 and _api.masterpid() in (0, os.getpid())


def is_master() -> bool:
    """False without --master, where the parent becomes the first worker."""
    return is_parent() and bool(_api.masterpid())


def blocks_threads() -> bool:
    """Without --enable-threads, an idle worker keeps the GIL."""
    return bool(_api) and not _api.has_threads


def worker_id() -> int:
    """Workers count from 1. Other processes, such as mules, have 0."""
    return int(_api.worker_id())


def started_with_server() -> bool:
    """False for a process that may be a replacement, or may have been started on demand."""
    if not worker_id() or _api.opt.keys() & {"cheap", "cheaper"}:
        return False
    return not (_api.masterpid() and _api.workers()[worker_id() - 1]["respawn_count"])


def call_after_fork(function: Callable[[], None]) -> None:
    if _api:
        _api.post_fork_hook = _Hook(function, getattr(_api, "post_fork_hook", None))


class _Hook:
    def __init__(self, function: Callable[[], None], other: Callable[[], None] | None) -> None:
        self._function, self._other = function, other

    def __call__(self) -> None:
        self._function()
        if self._other:
            self._other()

    def __del__(self, is_finalizing: Callable[[], bool] = sys.is_finalizing) -> None:
        # uWSGI has only one hook, which uwsgidecorators or the application has just overwritten.
        if not is_finalizing():
            call_after_fork(self._function)
