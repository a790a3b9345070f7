"""Results and errors."""

from __future__ import annotations

import base64
import json
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Iterable, Mapping, TypeVar

import httpx

T = TypeVar("T")
Json = dict[str, Any]


class MusterError(Exception):
    """A failed operation. `code` and `cause` are the API's stable identifiers.

    The client adds the codes `unreachable` (nothing was sent), `lost` and `timeout` (the request
    may have taken effect), `tls`, `no_instances` and `closed`.
    """

    def __init__(self, code: str, message: str, hint: str = "", cause: str = "") -> None:
        Exception.__init__(self, code, message, hint, cause)
        self.code, self.message, self.hint, self.cause = code, message, hint, cause

    def __str__(self) -> str:
        return f"{self.message}; {self.hint}" if self.hint else self.message

    @property
    def is_temporary(self) -> bool:
        """Whether the same operation can succeed later."""
        return self.cause == "service_held" or self.code in (
            "unreachable", "lost", "timeout", "busy", "unavailable", "no_instances")


class ResolveError(MusterError, httpx.ConnectError):
    """No instance could be chosen, so nothing was sent. `except httpx.HTTPError` catches it."""

    _request = None


class Listing(list[T]):
    """A list whose `warning`, if set, explains why it may be stale."""

    def __init__(self, items: Iterable[T] = (), warning: str | None = None) -> None:
        super().__init__(items)
        self.warning = warning


@dataclass(frozen=True)
class Member:
    """A host in the cluster."""

    name: str
    id: str
    address: str | None
    status: str
    reason: str
    tags: Mapping[str, str] = field(hash=False)
    is_self: bool


@dataclass(frozen=True)
class Instance:
    """A running copy of a service. `address` is IP:PORT, and `member` is its host's name."""

    service: str
    address: str
    member: str
    zone: str
    weight: int
    tags: Mapping[str, str] = field(hash=False)

    @property
    def host(self) -> str:
        return self.address.rpartition(":")[0].strip("[]")

    @property
    def port(self) -> int:
        return int(self.address.rpartition(":")[2])


@dataclass(frozen=True)
class Owner:
    """The member or service instance that owns a shard key."""

    member: str
    address: str
    zone: str


@dataclass(frozen=True)
class Event:
    """A user event. Pass its `id` as `after` to resume a subscription on the same agent."""

    id: str
    name: str
    payload: bytes
    key: str | None
    retained: bool
    time: datetime
    sender: str
    sender_id: str
    sequence: str

    @property
    def text(self) -> str:
        """The payload, decoded as UTF-8."""
        return self.payload.decode()

    def json(self) -> Any:
        """The payload, parsed as JSON."""
        return json.loads(self.payload)


@dataclass(frozen=True)
class Gap:
    """Events may have been missed. Discard or reload any state that depends on them."""

    id: str


@dataclass(frozen=True)
class Receipt:
    """The result of sending an event. With `wait`, `enough` is false after a timeout."""

    id: str
    unsaved: bool
    enough: bool | None
    received: int | None
    expected: int | None
    missing: tuple[str, ...]
    warning: str | None


def parse_members(body: Json) -> Listing[Member]:
    return Listing((Member(item["name"], item["id"], item["address"], item["status"],
                           item["reason"], item["tags"], item["self"])
                    for item in body["members"]), body.get("warning"))


def parse_instance(item: Json) -> Instance:
    return Instance(item["service"], item["address"], item["member"]["name"],
                    item.get("zone", ""), item.get("weight", 1), item["tags"])


def parse_event(item: Json) -> Event:
    payload = base64.b64decode(item.get("payload_base64", "")) or item.get("payload", "").encode()
    time = datetime.fromisoformat(item["time"].replace("Z", "+00:00"))
    return Event(item.get("id", ""), item["name"], payload, item.get("key"),
                 item.get("retained", False), time, item["from"]["name"], item["from"]["id"],
                 item.get("sequence", ""))
