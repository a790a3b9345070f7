#!/usr/bin/env python3
"""libmuster for Python, with ctypes. Copy this file into your project.

    with muster.Node("name=db-1", "join=10.0.1.11") as node:
        node.ready(10)
        print([member.name for member in node.members()])

Each method is the function of muster.h with its name. Times are in seconds; None means no limit.
Python handles a signal only after a call has returned, so wait in short steps.
After members(), owner(), owners() or retained(), `node.doubt` says why the result may be wrong.

As a program, it joins and prints events: python3 muster.py name=db-1 join=10.0.1.11
"""

import contextlib
import ctypes
import dataclasses
import functools
import itertools
import math
import sys
from collections.abc import Iterable, Iterator
from ctypes import POINTER, c_char, c_char_p, c_int, c_size_t, c_void_p
from typing import Any

OK, INVALID, BUSY, TIMEOUT, STOPPED, FAILED = range(6)
_RETAIN, _FORCE = 1, 2
_INT_MAX = 2**31 - 1


class Error(Exception):
    def __init__(self, code: int, cause: str, text: str) -> None:
        super().__init__(code, cause, text)
        self.code, self.cause, self.text = code, cause, text

    def __str__(self) -> str:
        return self.text


@dataclasses.dataclass(frozen=True)
class Member:
    """A member, or a server of a service."""
    id: str
    name: str
    address: str
    status: str
    tags: dict[str, str]
    is_up: bool
    is_self: bool
    zone: str


class Members(list[Member]):
    doubt = ""  # why the list may be wrong


@dataclasses.dataclass(frozen=True)
class Event:
    type: str
    member: Member | None
    detail: str
    name: str
    key: str
    payload: bytes
    is_retained: bool
    value: int


class Node:
    """A member of a cluster. The end of a `with` block leaves and closes."""

    doubt = ""  # why the last result may be wrong

    def __init__(self, *settings: str) -> None:
        error = _Error()
        self._node = _library().muster_open(_texts(settings), error)
        if not self._node:
            raise _exception(error)

    def __enter__(self) -> "Node":
        return self

    def __exit__(self, *exception: object) -> None:
        with contextlib.suppress(Error):
            self.leave(5)
        self.close()

    def ready(self, seconds: float | None = None) -> None:
        self._call(_library().muster_ready, _millis(seconds))

    def join(self, host: str, seconds: float | None = None) -> None:
        self._call(_library().muster_join, _text(host), _millis(seconds))

    def away(self, seconds: int) -> None:
        self._call(_library().muster_away, max(-1, min(seconds, _INT_MAX)))

    def leave(self, seconds: float | None = None) -> None:
        self._call(_library().muster_leave, _millis(seconds))

    def stop(self) -> None:
        """Wakes the threads that wait. Join them before close()."""
        _library().muster_stop(self._node)

    def close(self) -> None:
        node, self._node = self._node, None
        _library().muster_close(node)

    def fileno(self) -> int:
        """For select and asyncio: readable while an event waits."""
        return int(_library().muster_fd(self._node))

    def next(self, seconds: float | None = None) -> Event | None:
        with _freed(_library().muster_next(self._node, _millis(seconds))) as event:
            return _event(event.contents) if event else None

    def members(self, service: str | None = None) -> Members:
        with self._list(service) as found:
            members = Members(_member(each.contents) for each in found[0].at[:found[0].count])
            members.doubt = _str(found[0].doubt)
            return members

    def owner(self, key: str, tag: str | None = None, service: str | None = None) -> Member | None:
        with self._list(service) as found:
            owner = _library().muster_owner(found, _text(key), _text(tag))
            return _member(owner.contents) if owner else None

    def owners(self, key: str, count: int, tag: str | None = None,
               service: str | None = None) -> list[Member]:
        with self._list(service) as found:
            room = (POINTER(_Member) * count)()
            size = _library().muster_owners(found, _text(key), _text(tag), room, count)
            return [_member(each.contents) for each in room[:size]]

    def set_tags(self, tags: dict[str, str]) -> None:
        self._call(_library().muster_set_tags, _texts(map("=".join, tags.items())))

    def offer(self, service: str, status: str | None = "up") -> None:
        """None withdraws the service."""
        self._call(_library().muster_offer, _text(service), _text(status))

    def offer_with(self, service: str, status: str | None = "up", ip: str | None = None,
                   tags: dict[str, str] | None = None) -> None:
        self._call(_library().muster_offer_with, _text(service), _text(status), _text(ip),
                   None if tags is None else _texts(map("=".join, tags.items())))

    def send(self, name: str, payload: bytes = b"", key: str = "", retain: bool = False) -> None:
        self._call(_library().muster_send, _text(name), _text(key), payload, len(payload),
                   _RETAIN if retain else 0)

    def retained(self, name: str | None = None) -> list[Event]:
        with self._list(None), self._result(_library().muster_retained, _text(name)) as events:
            return [_event(each.contents) for each in _until_null(events)]

    def replace_key(self, key: str, force: bool = False) -> None:
        self._call(_library().muster_replace_key, _text(key), _FORCE if force else 0)

    def counters(self) -> dict[str, int]:
        with self._result(_library().muster_counters) as counters:
            return {name: int(value) for name, value in _pairs(counters).items()}

    def _call(self, function: Any, *arguments: object) -> None:
        error = _Error()
        if function(self._node, *arguments, error) != OK:
            raise _exception(error)

    @contextlib.contextmanager
    def _list(self, service: str | None) -> Iterator[Any]:
        with self._result(_library().muster_members, _text(service)) as found:
            self.doubt = _str(found[0].doubt)
            yield found

    def _result(self, function: Any, *arguments: object) -> contextlib.AbstractContextManager[Any]:
        if result := function(self._node, *arguments):
            return _freed(result)
        self.ready(0)  # raises the reason if the member has stopped
        raise MemoryError


def version() -> str:
    return _str(_library().muster_version())


# ---- muster.h ----

class _Error(ctypes.Structure):
    _fields_ = [("code", c_int), ("cause", c_char * 60), ("text", c_char * 960)]


class _Member(ctypes.Structure):
    _fields_ = [("id", c_char_p), ("name", c_char_p), ("address", c_char_p), ("status", c_char_p),
                ("tags", POINTER(c_char_p)), ("is_up", c_int), ("is_self", c_int),
                ("zone", c_char_p)]


class _List(ctypes.Structure):
    _fields_ = [("count", c_size_t), ("at", POINTER(POINTER(_Member))), ("doubt", c_char_p)]


class _Event(ctypes.Structure):
    _fields_ = [("type", c_char_p), ("member", POINTER(_Member)), ("detail", c_char_p),
                ("name", c_char_p), ("key", c_char_p), ("payload", c_void_p), ("size", c_size_t),
                ("is_retained", c_int), ("value", c_int)]


@functools.cache
def _library() -> ctypes.CDLL:
    node, text, texts, error = c_void_p, c_char_p, POINTER(c_char_p), POINTER(_Error)
    signatures: dict[str, list[Any]] = {  # the result, then the arguments
        "version": [text],
        "open": [node, texts, error],
        "ready": [c_int, node, c_int, error],
        "join": [c_int, node, text, c_int, error],
        "away": [c_int, node, c_int, error],
        "leave": [c_int, node, c_int, error],
        "stop": [None, node],
        "close": [None, node],
        "fd": [c_int, node],
        "next": [POINTER(_Event), node, c_int],
        "members": [POINTER(_List), node, text],
        "owner": [POINTER(_Member), POINTER(_List), text, text],
        "owners": [c_size_t, POINTER(_List), text, text, POINTER(POINTER(_Member)), c_size_t],
        "set_tags": [c_int, node, texts, error],
        "offer": [c_int, node, text, text, error],
        "offer_with": [c_int, node, text, text, text, texts, error],
        "send": [c_int, node, text, text, c_char_p, c_size_t, c_int, error],
        "retained": [POINTER(POINTER(_Event)), node, text],
        "replace_key": [c_int, node, text, c_int, error],
        "counters": [texts, node],
        "free": [None, c_void_p],
    }
    library = ctypes.CDLL("libmuster.so.0")
    for name, types in signatures.items():
        if function := getattr(library, f"muster_{name}", None):  # an older library lacks some
            function.restype, function.argtypes = types[0], types[1:]
    return library


# ---- from Python to C ----

def _text(text: str | None) -> bytes | None:
    if text is not None and "\0" in text:
        raise ValueError("a text for libmuster cannot contain a zero byte")
    return None if text is None else text.encode(errors="surrogateescape")


def _texts(texts: Iterable[str]) -> Any:
    encoded = [*map(_text, texts), None]
    return (c_char_p * len(encoded))(*encoded)


def _millis(seconds: float | None) -> int:
    return -1 if seconds is None else math.ceil(max(0, min(seconds * 1000, _INT_MAX)))


# ---- from C to Python ----

@contextlib.contextmanager
def _freed(result: Any) -> Iterator[Any]:
    try:
        yield result
    finally:
        _library().muster_free(result)


def _str(text: bytes) -> str:
    return text.decode(errors="replace")


def _until_null(array: Any) -> Iterator[Any]:
    return itertools.takewhile(bool, array)


def _pairs(texts: Any) -> dict[str, str]:
    return dict(_str(each).split("=", 1) for each in _until_null(texts))


def _exception(error: _Error) -> Error:
    return Error(error.code, _str(error.cause), _str(error.text))


def _member(member: _Member) -> Member:
    return Member(_str(member.id), _str(member.name), _str(member.address), _str(member.status),
                  _pairs(member.tags), bool(member.is_up), bool(member.is_self), _str(member.zone))


def _event(event: _Event) -> Event:
    return Event(_str(event.type), _member(event.member.contents) if event.member else None,
                 _str(event.detail), _str(event.name), _str(event.key),
                 ctypes.string_at(event.payload, event.size), bool(event.is_retained), event.value)


def main() -> str | None:
    """Returns why the member has stopped, unless Ctrl-C has stopped it."""
    try:
        with Node(*sys.argv[1:]) as node:
            while (event := node.next(0.5)) is None or event.type != "self.stopped":
                if event:
                    words = [event.type, event.member and event.member.name, event.name,
                             event.detail]
                    print(*filter(None, words), flush=True)
            return event.detail
    except Error as error:
        return error.text
    except KeyboardInterrupt:
        return None


if __name__ == "__main__":
    sys.exit(main())
