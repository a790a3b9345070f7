"""Many programs that read from one agent, in one thread."""

import re
import selectors
import socket
import time
from collections.abc import Callable
from typing import TypeVar

from tests.harness.agents import Failure

BUFFER = bytearray(1 << 20)


class Client:
    """One connection. A subclass reads the body."""

    def __init__(self, socket_path: str, target: str) -> None:
        self.target = target
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.connect(socket_path)
        self.header = b""
        self.has_header = False

    def ask(self, query: str = "") -> None:
        self.header, self.has_header = b"", False
        self.socket.sendall(f"GET {self.target}{query} HTTP/1.1\r\nHost: muster\r\n"
                            "Accept: application/jsonl\r\n\r\n".encode())

    def field(self, name: bytes) -> int:
        return int(re.findall(rb"\r\n%b: (\d+)" % name, self.header)[0])

    def read(self) -> None:
        size = self.socket.recv_into(BUFFER)
        if size == 0:
            raise Failure(f"the agent has closed the connection of GET {self.target}")
        data: bytes | memoryview = memoryview(BUFFER)[:size]
        if not self.has_header:
            self.header, end, data = (self.header + data).partition(b"\r\n\r\n")
            self.has_header = bool(end)
            if not end:
                return
            if not self.header.startswith(b"HTTP/1.1 200"):
                raise Failure(f"GET {self.target}: {self.header.splitlines()[0]!r} {data!r}")
        self.take(data)

    def take(self, data: bytes | memoryview) -> None:
        raise NotImplementedError


class Reader(Client):
    """Reads a list, and then waits for the next one. `target` ends with ? or &."""

    def __init__(self, socket_path: str, target: str) -> None:
        super().__init__(socket_path, target)
        self.answers = self.size = 0
        self.ask("wait=0s&index=0")

    def take(self, data: bytes | memoryview) -> None:
        self.size += len(data)
        if self.size == self.field(b"Content-Length"):
            self.answers += 1
            self.size = 0
            self.ask(f"wait=600s&index={self.field(b'Muster-Version')}")


class Follower(Client):
    """Follows all events, and counts them by type."""

    def __init__(self, socket_path: str) -> None:
        super().__init__(socket_path, "/v1/events")
        self.counts: dict[bytes, int] = {}
        self.chunk_left = 0  # with the CR LF at its end
        self.chunk_head = self.line = b""
        self.ask()

    def count(self, kind: bytes) -> int:
        return self.counts.get(kind, 0)

    def take(self, data: bytes | memoryview) -> None:
        data, at = self.chunk_head + data, 0
        self.chunk_head = b""
        while at < len(data):
            if self.chunk_left == 0:
                end = data.find(b"\n", at)
                if end < 0:
                    self.chunk_head = data[at:]
                    return
                self.chunk_left, at = int(data[at:end], 16) + 2, end + 1
            self.take_text(data[at:at + max(0, self.chunk_left - 2)])
            size = min(self.chunk_left, len(data) - at)
            self.chunk_left, at = self.chunk_left - size, at + size

    def take_text(self, text: bytes) -> None:
        *lines, rest = text.split(b"\n")
        for line in lines:
            if kind := re.search(rb'"type":"([a-z._]+)"', self.line + line[:200]):
                self.counts[kind[1]] = self.count(kind[1]) + 1
            self.line = b""
        self.line = (self.line + rest[:200])[:200]  # the type is near the beginning


SomeClient = TypeVar("SomeClient", bound=Client)


class Clients:
    def __init__(self) -> None:
        self.selector = selectors.DefaultSelector()

    def add(self, client: SomeClient) -> SomeClient:
        self.selector.register(client.socket, selectors.EVENT_READ, client)
        return client

    def read_until(self, is_done: Callable[[], object], what: str, budget_s: int = 60) -> None:
        end = time.monotonic() + budget_s
        while not is_done():
            if time.monotonic() > end:
                raise Failure(f"not within {budget_s} s: {what}")
            for key, _ in self.selector.select(0.005):
                key.data.read()

    def read_for(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        self.read_until(lambda: time.monotonic() >= end, "a pause")
