"""Service registration."""

import os
import select
import time
from contextlib import suppress
from typing import Iterator

from . import _uwsgi
from ._agent import STREAM_TIMEOUT, Agent, Backoff, as_muster_error, segment
from ._lifetime import POLL_INTERVAL, Resource
from ._threads import threads_stall, watch_greenlets
from ._types import Json, MusterError

BUSY_TIMEOUT = 5.0  # for how long a drain is retried
DRAINING = {"status": "draining", "check": ""}  # The agent rejects a status with a check.


class Registration(Resource):
    """Keeps an instance registered until close(), or until the registering process exits."""

    def __init__(self, agent: Agent, service: str, fields: Json, drain: float) -> None:
        if not 0 <= drain <= 3600:
            raise ValueError(f"drain must be between 0 and 3600 seconds, not {drain!r}")
        self._agent, self._drain = agent, drain
        self._fields = fields if fields["check"] else {**fields, "status": "up"}
        self._path = f"services/{segment(service)}"
        self._is_held = self._was_held = self._is_draining = False
        self._drained_at = 0.0
        self._pid = os.getpid()
        self._shared: int | None = None  # the connection of uWSGI's master
        self._steps = self._hold(is_standby=False)
        super().__init__(agent)
        next(self._steps, None)
        if self._is_held and _uwsgi.is_master():
            self._shared = self._scope.duplicate_socket()
        if threads_stall():
            agent.warn(f"{service} cannot register again after an agent restart, because uWSGI "
                       "runs no background threads; add --enable-threads, or use 'muster run'")
        self._run_in_background(self._keep_holding)
        if not self._is_deferred:
            watch_greenlets(lambda: self.closed, lambda: agent.warn(
                f"{service} may lose its registration, because this process has run no greenlets "
                "for a minute; if it is the master of 'gunicorn --preload', use 'muster run'"))

    @property
    def is_registered(self) -> bool:
        """False while the agent is down, or while another process holds the instance."""
        return not self.closed and self._is_held

    def close(self) -> None:
        """Drains the instance, and then deregisters it. Keep serving until this returns."""
        try:
            self._start_drain()
            self._scope.canceled.wait(max(0, self._drained_at - time.monotonic()))
        finally:
            super().close()

    def _take_over(self) -> None:
        """Lets close() drain the instance, so that the agent records no crash."""
        if not self._was_held:
            while self._scope.awaits_response() and not self._scope.canceled.wait(POLL_INTERVAL):
                pass
            if (self._scope.peek_response() or b"").startswith(b"HTTP/1.1 2"):
                self._is_held = self._was_held = True
        if not self._drained_at:
            self._is_draining = False  # The greenlet's request may not have reached the agent.

    def _report_crash(self) -> None:
        if self._fields["check"] not in (None, "none"):
            super().close()  # To the agent, a disconnect without a drain is a crash.

    def _start_drain(self) -> None:
        if not self._is_draining:
            self._is_draining = True
            self._publish_drain()
        if self._was_held and not self._drained_at:
            self._drained_at = time.monotonic() + self._drain

    def _publish_drain(self) -> None:
        body = {**DRAINING, "address": self._fields["address"]}
        backoff, deadline = Backoff(self._agent, self._scope), time.monotonic() + BUSY_TIMEOUT
        while self.is_registered:  # Otherwise this could drain another process's instance.
            try:
                self._agent.call("PUT", self._path, {"update": 1}, body)
                return
            except MusterError as error:
                if self.closed:
                    return
                if error.code not in ("busy", "unavailable") or time.monotonic() > deadline:
                    self._agent.warn(f"cannot drain the instance: {error}")
                    return
                backoff.wait(error)

    def _hold(self, is_standby: bool) -> Iterator[None]:
        """Yields after each attempt to register. Only the first one can raise an exception."""
        backoff = Backoff(self._agent, self._scope)
        can_raise = not is_standby
        while not self.closed:
            was_draining = self._is_draining
            body = {**self._fields, **DRAINING} if was_draining else self._fields
            try:
                for _ in self._agent.stream("PUT", self._path, {"hold": 1}, self._scope, body):
                    self._is_held = self._was_held = True
                    can_raise = False
                    backoff.reset()
                    if self._is_draining and not was_draining:
                        self._publish_drain()
                    yield
            except Exception as cause:
                self._is_held = False
                if can_raise and not (isinstance(cause, MusterError) and cause.is_temporary):
                    self._scope.cancel()
                    raise
                can_raise, error = False, as_muster_error(cause)
                if not (is_standby and error.cause == "service_held"):
                    backoff.report(error)
                yield
                backoff.pause(error)

    def _keep_holding(self) -> None:
        for _ in self._steps:
            if not self._is_held:
                self._read_for_master()

    def _read_for_master(self) -> None:
        """Discards heartbeats until they stop, because the agent drops a client that lags."""
        with suppress(OSError):
            while self._shared is not None and not self.closed:
                ready, _, _ = select.select([self._shared], [], [], STREAM_TIMEOUT)
                if not ready or self.closed or not os.read(self._shared, 4096):
                    return

    def _after_fork(self) -> None:
        if not self._is_deferred or _uwsgi.worker_id() > 1:
            self._scope.cancel()  # A worker that exits must not drain its parent's instance.
            if self._shared is not None:
                os.close(self._shared)
            return
        if self._pid != os.getpid():
            # uWSGI's master has no thread to reconnect, so this worker takes over if necessary.
            self._is_held = self._was_held = False
            self._steps = self._hold(is_standby=True)
        self._run_in_background(self._keep_holding)
