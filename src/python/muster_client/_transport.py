"""httpx transports that send a request for http://NAME/path to an instance of the service NAME."""

import asyncio
import os
import time
from typing import Callable, Generic, TypeVar

import httpx

from ._services import FIRST_LIST_TIMEOUT, Resolver
from ._types import Json, ResolveError

T = TypeVar("T")

# httpx raises these only before it has sent any part of the request.
NOT_SENT = (httpx.ConnectError, httpx.ConnectTimeout)
# A request fails if the server closes the idle connection just then; gunicorn does so after 2 s.
LIMITS = httpx.Limits(max_connections=100, max_keepalive_connections=100, keepalive_expiry=1)


async def first_list(resolver: Resolver) -> None:
    """Polls, so that any number of tasks can wait without a thread each."""
    deadline = time.monotonic() + FIRST_LIST_TIMEOUT
    while not resolver._ready.is_set() and time.monotonic() < deadline:
        await asyncio.sleep(0.01)


class Attempts:
    """Addresses one request to each instance in turn."""

    def __init__(self, request: httpx.Request, resolver: Resolver, connect_timeout: float) -> None:
        self._request, self.resolver = request, resolver
        self._tried: list[str] = []
        self.failure: Exception | None = None
        timeout = dict(request.extensions.get("timeout", {}))
        timeout["connect"] = connect_timeout
        self._extensions = {**request.extensions, "timeout": timeout}

    def next(self) -> httpx.Request:
        request = self._request
        try:
            instance = self.resolver._choose(self._tried)
        except ResolveError:
            if self.failure is None:
                raise
            raise type(self.failure)(
                f"cannot connect to the service {request.url.host!r} at {', '.join(self._tried)}: "
                f"{str(self.failure) or 'timed out'}") from self.failure
        self._tried.append(instance.address)
        url = f"{request.url.scheme}://{instance.address}{request.url.raw_path.decode()}"
        return httpx.Request(request.method, url, headers=request.headers, stream=request.stream,
                             extensions=self._extensions)


class Router(Generic[T]):
    """The state of a transport. Each process has its own connection pool."""

    def __init__(self, resolve: Callable[[str], Resolver], connect_timeout: float,
                 pool_type: Callable[..., T], options: Json) -> None:
        if not connect_timeout > 0:
            raise ValueError(f"connect_timeout must be positive, not {connect_timeout!r}")
        self._resolve, self._connect_timeout = resolve, connect_timeout
        self._new_pool: Callable[[], T] = lambda: pool_type(**{"limits": LIMITS, **options})
        # Inherited pools stay referenced, because finalizing them could disturb the parent.
        self._pools = {os.getpid(): self._new_pool()}

    def _pool(self) -> T:
        pid = os.getpid()
        return self._pools.get(pid) or self._pools.setdefault(pid, self._new_pool())

    def _attempts(self, request: httpx.Request) -> Attempts:
        return Attempts(request, self._resolve(request.url.netloc.decode()), self._connect_timeout)


class Transport(Router[httpx.HTTPTransport], httpx.BaseTransport):
    def handle_request(self, request: httpx.Request) -> httpx.Response:
        attempts = self._attempts(request)
        attempts.resolver.instances()
        while True:
            attempt = attempts.next()
            try:
                return self._pool().handle_request(attempt)
            except NOT_SENT as error:
                attempts.failure = error

    def close(self) -> None:
        self._pool().close()


class AsyncTransport(Router[httpx.AsyncHTTPTransport], httpx.AsyncBaseTransport):
    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        attempts = self._attempts(request)
        await first_list(attempts.resolver)
        while True:
            attempt = attempts.next()
            try:
                return await self._pool().handle_async_request(attempt)
            except NOT_SENT as error:
                attempts.failure = error

    async def aclose(self) -> None:
        await self._pool().aclose()
