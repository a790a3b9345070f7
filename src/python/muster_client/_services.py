"""Service registration and resolution."""

import random
import re
import threading
import time
from typing import Collection

from ._agent import Agent, Backoff, Tags, segment, tag_filter
from ._lifetime import Resource, spawn
from ._types import Instance, Json, Listing, MusterError, ResolveError, parse_instance

FIRST_LIST_TIMEOUT = 5.0


class Registration(Resource):
    """Keeps an instance registered until close(), or until the registering process exits."""

    def __init__(self, agent: Agent, service: str, fields: Json, drain: float) -> None:
        if not 0 <= drain <= 3600:
            raise ValueError(f"drain must be between 0 and 3600 seconds, not {drain!r}")
        self._agent, self._fields, self._drain = agent, fields, drain
        self._path = f"services/{segment(service)}"
        self._is_held = self._was_held = False
        self._status = "up"
        self._drained_at = 0.0
        self._attempted = threading.Event()
        self._rejection: Exception | None = None
        super().__init__(agent)
        spawn(self._hold)
        self._attempted.wait()
        if self._rejection:
            raise self._rejection

    @property
    def is_registered(self) -> bool:
        """False while the agent is down, or while another process holds the instance."""
        return self._is_held and not self.closed

    def close(self) -> None:
        """Drains the instance, and then deregisters it. Keep serving until this returns."""
        try:
            self._start_drain()
            self._scope.canceled.wait(max(0, self._drained_at - time.monotonic()))
        finally:
            super().close()

    def _start_drain(self) -> None:
        if self._status == "up":
            self._status = "draining"
            if self.is_registered:  # Otherwise this could drain another process's instance.
                self._publish_status()
        if self._was_held and not self._drained_at:
            self._drained_at = time.monotonic() + self._drain

    def _publish_status(self) -> None:
        body = {"status": self._status, "address": self._fields["address"]}
        try:
            self._agent.call("PUT", self._path, {"update": 1}, body)
        except MusterError as error:
            self._agent.warn(f"cannot drain the instance: {error}")

    def _hold(self) -> None:
        backoff = Backoff(self._agent, self._scope)
        while not self.closed:
            body = {**self._fields, "status": self._status}
            try:
                for _ in self._agent.stream("PUT", self._path, {"hold": 1}, self._scope, body):
                    self._is_held = self._was_held = True
                    self._attempted.set()
                    backoff.reset()
                    if body["status"] != self._status:
                        self._publish_status()
            except Exception as error:
                self._is_held = False
                if isinstance(error, MusterError) and (
                        error.is_temporary or self._attempted.is_set()):
                    self._attempted.set()
                    backoff.wait(error)
                else:
                    self._rejection = error
                    self._scope.cancel()
        self._attempted.set()

    def _after_fork(self) -> None:
        self._scope.cancel()  # A worker that exits must not drain its parent's instance.


class Resolver(Resource):
    """A local list of the instances that should get traffic, updated in the background.

    Its methods make no request. They wait only for the first list, for up to 5 seconds.
    """

    def __init__(self, agent: Agent, name: str, tags: Tags, near: bool) -> None:
        if not re.fullmatch(r"[A-Za-z0-9._-]+", name):
            raise ResolveError("bad_request", f"{name!r} is not a service name",
                               "use only letters, digits, '-', '.' and '_', without a port")
        self._agent, self._name, self._near = agent, name, near
        self._query = {"name": name, "usable": 1, **tag_filter(tags)}
        self._instances: list[Instance] | None = None
        self._zone = ""
        self._warning: str | None = None
        self._error = MusterError("timeout", f"the agent has not listed the service {name!r} yet")
        self._ready = threading.Event()
        super().__init__(agent)
        spawn(self._follow)

    def instances(self) -> Listing[Instance]:
        """Returns the last good list, which covers all zones."""
        self._ready.wait(FIRST_LIST_TIMEOUT)
        return self._current()

    def pick(self) -> Instance:
        """Chooses an instance at random by weight. Raises ResolveError if there is none."""
        self._ready.wait(FIRST_LIST_TIMEOUT)
        return self._choose()

    def _current(self) -> Listing[Instance]:
        if self.closed:
            raise ResolveError("closed", f"the resolver for {self._name!r} is closed")
        if self._instances is None:
            raise ResolveError(*self._error.args)
        return Listing(self._instances, self._warning)

    def _choose(self, excluded: Collection[str] = ()) -> Instance:
        choices = [each for each in self._current() if each.address not in excluded]
        if not choices:
            raise ResolveError("no_instances", f"the service {self._name!r} has no usable instance",
                               f"see 'muster services {self._name}'")
        if self._near and self._zone:
            choices = [each for each in choices if each.zone == self._zone] or choices
        return random.choices(choices, [each.weight for each in choices])[0]

    def _follow(self) -> None:
        backoff = Backoff(self._agent, self._scope)
        last = None
        while not self.closed:
            try:
                last = self._agent.poll("services", self._query, last, self._scope)
                self._update(last)
                backoff.reset()
            except MusterError as error:
                last, self._error, self._warning = None, error, str(error)
                if not error.is_temporary:
                    self._ready.set()
                backoff.wait(error)
        self._ready.set()

    def _update(self, body: Json) -> None:
        self._warning, self._zone = body["warning"], body["local_zone"]
        if body.get("keep_last") and (self._instances or not body["services"]):
            self._warning = self._warning or "the agent has not synchronized yet"
            self._error = MusterError(
                "unavailable", f"cannot resolve {self._name!r}: {self._warning}")
        else:
            self._instances = [parse_instance(item) for item in body["services"]]
            self._ready.set()

    def _after_fork(self) -> None:
        self._ready = threading.Event()
        if self._instances is not None:
            self._ready.set()
        spawn(self._follow)
