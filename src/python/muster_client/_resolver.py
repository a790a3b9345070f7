"""Service resolution."""

import asyncio
import os
import re
import time
from contextlib import suppress

from . import _uwsgi
from ._agent import Agent, Backoff, Tags, as_muster_error, tag_filter
from ._balancer import Balancer
from ._lifetime import Resource
from ._threads import Flag, in_gevent_pool, native_lock, threads_are_green, threads_stall
from ._types import Instance, Json, Listing, MusterError, ResolveError, parse_instance

FIRST_LIST_TIMEOUT = 5.0
REFRESH_TIMEOUT = 1.0  # if there is a list, but it may be stale
# Without a background thread, callers refresh the list.
REFRESH_INTERVAL = 0.5  # half of the default drain
REFRESH_PAUSE = 10.0  # after a timeout, so that a frozen agent delays few calls


class Resolver(Resource):
    """A local list of the instances that should get traffic, updated in the background.

    Its methods wait only for the first list, and only during the first 5 seconds of use.
    """

    def __init__(self, agent: Agent, name: str, tags: Tags, near: bool) -> None:
        if not re.fullmatch(r"[A-Za-z0-9._-]+(:[0-9]+)?", name):
            raise ResolveError("bad_request", f"{name!r} is not a service name",
                               "use only letters, digits, '-', '.' and '_', and optionally :PORT")
        self._agent, self._name, self._near = agent, name, near
        self._query = {"name": name, "usable": 1, **tag_filter(tags)}
        self._last_good: Balancer | None = None
        self._warning: str | None = None
        self._error = MusterError("timeout", f"the agent has not listed the service {name!r} yet")
        self._was_polling = False  # at the last fork
        agent.cache_log_levels()
        super().__init__(agent)
        self._start(is_current=False)

    def instances(self) -> Listing[Instance]:
        """Returns the last good list, which covers all zones."""
        self._wait()
        return self._current()

    def pick(self) -> Instance:
        """Chooses an instance at random by weight. Raises ResolveError if there is none."""
        self._wait()
        return self._choose()

    def _start(self, is_current: bool) -> None:
        self._ready, self._lock = Flag(), native_lock()
        if is_current:
            self._ready.set()
        self._deadline = self._refresh_at = 0.0
        self._backoff = Backoff(self._agent, self._scope)
        self._has_thread = not (threads_stall() or _uwsgi.is_parent())
        if self._has_thread:
            pid = os.getpid()
            self._run_in_background(lambda: self._follow(pid))

    def _wait(self) -> None:
        if not (self._deadline or self._last_good) and in_gevent_pool() and self._time_to_wait():
            self._fetch_first_list()
        while (seconds := self._time_to_wait()) > 0 and not self._has_thread:
            time.sleep(min(seconds, REFRESH_INTERVAL))
        if seconds > 0:
            self._ready.wait(seconds)
        elif not self._last_good:
            time.sleep(0)  # A caller that retries in a loop must not starve other greenlets.

    async def _wait_async(self) -> None:
        while self._time_to_wait() > 0:  # Polls, so that tasks can wait without a thread each.
            await asyncio.sleep(0.01)
        if not self._last_good:
            await asyncio.sleep(0)  # as in _wait()

    def _time_to_wait(self) -> float:
        if self.closed:
            return 0
        self._deadline = self._deadline or time.monotonic() + self._timeout()
        if not self._has_thread and time.monotonic() >= self._refresh_at:
            self._refresh()
        return 0 if self._ready.is_set() else self._deadline - time.monotonic()

    def _timeout(self) -> float:
        return REFRESH_TIMEOUT if self._last_good else FIRST_LIST_TIMEOUT

    def _balancer(self) -> Balancer:
        if self.closed:
            raise ResolveError("closed", f"the resolver for {self._name!r} is closed")
        if self._last_good is None:
            raise ResolveError(*self._error.args)
        return self._last_good

    def _current(self) -> Listing[Instance]:
        return Listing(self._balancer().instances, self._warning)

    def _choose(self) -> Instance:
        balancer = self._balancer()
        if not balancer.instances:
            raise self._no_instances()
        return balancer.draw()

    def _no_instances(self) -> ResolveError:
        return ResolveError("no_instances", f"the service {self._name!r} has no usable instance",
                            f"see 'muster services {self._name}'")

    def _follow(self, pid: int) -> None:
        last = None
        while os.getpid() == pid:  # A greenlet survives a fork, but the child has its own.
            if self.closed:
                self._ready.set()
                return
            try:
                last = self._agent.poll("services", self._query, last, self._scope)
                with self._lock:
                    self._update(last)
            except Exception as error:
                last = None
                if os.getpid() == pid:
                    self._fail(as_muster_error(error))
                    self._backoff.pause(self._error)

    def _fetch_first_list(self) -> None:
        """The background query needs the main thread, which may be blocked."""
        with suppress(MusterError):  # That query reports errors.
            body = self._agent.call("GET", "services", self._query, timeout=REFRESH_TIMEOUT)
            with self._lock:
                if not self._last_good:
                    self._update(body)

    def _refresh(self) -> None:
        pause = REFRESH_INTERVAL
        timeout = self._timeout()
        try:
            self._update(self._agent.call("GET", "services", self._query, timeout=timeout))
        except MusterError as error:
            self._fail(error)
            if error.code == "timeout":
                pause = REFRESH_PAUSE
        self._refresh_at = time.monotonic() + pause

    def _fail(self, error: MusterError) -> None:
        self._error, self._warning = error, str(error)
        if self._last_good or not error.is_temporary:
            self._ready.set()
        self._backoff.report(error)

    def _update(self, body: Json) -> None:
        self._warning = body["warning"]
        has_instances = self._last_good and self._last_good.instances
        if body.get("keep_last") and (has_instances or not body["services"]):
            self._warning = self._warning or "the agent has not synchronized yet"
            self._error = MusterError(
                "unavailable", f"cannot resolve {self._name!r}: {self._warning}")
        else:
            self._last_good = Balancer([parse_instance(item) for item in body["services"]],
                                       body["local_zone"] if self._near else "", self._last_good)
        if self._last_good:
            self._ready.set()
        self._backoff.reset()

    def _before_fork(self) -> None:
        # A parent that runs no greenlets, as in gunicorn 25, leaves the next list unread.
        self._was_polling = threads_are_green() and self._scope.awaits_response()

    def _after_fork(self) -> None:
        was_following = self._was_polling if threads_are_green() else self._has_thread
        self._start(is_current=was_following and bool(self._last_good) and self._ready.is_set())
