"""Event subscriptions and member watches."""

import threading
import time
from abc import abstractmethod
from collections import deque
from typing import Callable, Iterator, TypeVar

from ._agent import Agent, Backoff, log, segment
from ._lifetime import Resource, spawn
from ._types import Event, Gap, Json, Listing, Member, MusterError, parse_event, parse_members

T = TypeVar("T")


class Stream(Resource, Iterator[T]):
    """An iterator for one reader. It reconnects automatically, and ends when it is closed."""

    def __init__(self, agent: Agent) -> None:
        self._agent = agent
        self._pending: deque[T] = deque()
        super().__init__(agent)

    def __next__(self) -> T:
        backoff = Backoff(self._agent, self._scope)
        while not self.closed:
            if self._pending:
                return self._pending.popleft()
            try:
                self._read()
                backoff.reset()
            except MusterError as error:
                if not error.is_temporary:
                    raise
                backoff.wait(error)
        raise StopIteration

    @abstractmethod
    def _read(self) -> None:
        """Waits for the agent, and appends any new items to `_pending`."""


class MemberWatch(Stream[Listing[Member]]):
    def __init__(self, agent: Agent, query: Json) -> None:
        self._query = query
        self._last: Json | None = None
        self._delivered: object = None
        super().__init__(agent)

    def _read(self) -> None:
        last, self._last = self._last, None
        self._last = self._agent.poll("members", self._query, last, self._scope)
        members = parse_members(self._last)
        if (state := (tuple(members), members.warning)) != self._delivered:
            self._delivered = state
            self._pending.append(members)


class Subscription(Stream[Event | Gap]):
    def __init__(self, agent: Agent, name: str | None, cursor: str | None,
                 after: str | None) -> None:
        self._query = {"type": "user", "name": name, "cursor": cursor}
        self._cursor = cursor
        # Event IDs. An event counts as handled when the reader requests the next one.
        self._delivered = self._handled = self._confirmed = after
        self._confirmed_at = time.monotonic()
        self._host: str | None = None
        self._has_gap = False
        self._batches: Iterator[list[Json]] | None = None
        super().__init__(agent)
        try:
            self._read()  # so that the caller receives any event that it sends next
        except MusterError as error:
            if not error.is_temporary:
                raise
            self._has_gap |= not (cursor or after)

    def __next__(self) -> Event | Gap:
        if not self.closed:
            self._handled = self._delivered
            if not self._pending or time.monotonic() - self._confirmed_at > 1:
                self._confirm()
        item = super().__next__()
        self._delivered = item.id
        return item

    def close(self) -> None:
        super().close()
        self._batches = None
        self._confirm()

    def _confirm(self) -> None:
        handled = self._handled
        if self._cursor and handled and handled != self._confirmed:
            try:
                self._agent.call("PUT", f"cursors/{segment(self._cursor)}", body={"after": handled})
                self._confirmed = handled
            except MusterError as error:
                self._agent.warn(f"cannot confirm events, so they may be redelivered: {error}")
            self._confirmed_at = time.monotonic()

    def _read(self) -> None:
        self._batches = batches = self._batches or self._agent.stream(
            "GET", "events", self._query, self._scope, after=self._handled)
        try:
            batch = next(batches)
        except BaseException as error:
            self._batches = None
            if not (isinstance(error, MusterError) and error.code == "not_found" and self._handled):
                raise
            self._delivered = self._handled = None  # The agent has lost its data.
            self._has_gap = True
            return self._read()
        for item in batch:
            if item["type"] == "user":
                self._pending.append(parse_event(item))
            elif item["type"] == "gap":
                self._pending.append(Gap(item["id"]))
            elif item["type"] == "hello":
                self._begin(item)

    def _begin(self, hello: Json) -> None:
        # A new cursor may replace one that has expired.
        is_new_cursor = hello.get("new_cursor") and not self._handled
        if self._has_gap or is_new_cursor or self._host not in (None, hello["self"]):
            self._pending.append(Gap(hello["id"]))
        elif not self._handled:
            self._delivered = self._handled = self._confirmed = hello["id"]
        self._host, self._has_gap = hello["self"], False

    def _after_fork(self) -> None:
        self._batches = None
        self._pending.clear()
        self._has_gap |= not (self._handled or self._cursor)
        self._delivered = self._confirmed = self._handled


class Listener(Resource):
    """Calls a handler for each event and gap, in order, in a background thread."""

    def __init__(self, agent: Agent, name: str, handler: Callable[[Event | Gap], object]) -> None:
        self._agent, self._handler = agent, handler
        self._thread_id = 0
        self._events = Subscription(agent, name, None, None)
        super().__init__(agent)
        spawn(self._listen)

    def close(self) -> None:
        super().close()
        self._events.close()

    def _listen(self) -> None:
        self._thread_id = threading.get_ident()
        backoff = Backoff(self._agent, self._scope)
        while not self._events.closed:
            try:
                for event in self._events:
                    backoff.reset()
                    try:
                        self._handler(event)
                    except Exception:
                        log.exception("muster: the handler failed for event %s", event.id)
            except MusterError as error:
                backoff.wait(error)

    def _after_fork(self) -> None:
        if self._thread_id == threading.get_ident():
            self.close()  # The handler has forked, and would do so again for the same event.
        else:
            spawn(self._listen)
