"""Drives the Python client by the protocol in ../README.md. It takes --async or --requests."""

import asyncio
import functools
import inspect
import json
import sys
import threading
from pathlib import Path

sys.dont_write_bytecode = True
sys.modules["httpx._main"] = None  # Its optional command line takes a third of the import time.
sys.path.append(str(Path(__file__).absolute().parents[4] / "src/python"))

import httpx  # noqa: E402
from muster_client import AsyncMuster, Gap, Muster  # noqa: E402

IS_ASYNC = "--async" in sys.argv
OUTPUT = threading.Lock()


def emit(**fields):
    with OUTPUT:
        print(json.dumps(fields), flush=True)


async def done(result):
    return await result if inspect.isawaitable(result) else result


def statuses(members):
    return {member.name: member.status for member in members}


def describe(response, body):
    return {"status": response.status_code, "body": body.decode(errors="replace"),
            "url": str(response.url), "redirected": bool(response.history),
            "headers": {name.lower(): value for name, value in response.headers.items()}}


class Httpx:
    def __init__(self, muster=None, **options):
        self.client = httpx.Client(transport=muster and muster.transport(**options))

    def call(self, body, stream, follow, peek, **request):
        with self.client.stream(**request, content=iter([body]) if stream else body,
                                follow_redirects=follow) as response:
            return describe(response, next(response.iter_bytes(1)) if peek else response.read())


class AsyncHttpx:
    def __init__(self, muster=None, **options):
        self.client = httpx.AsyncClient(transport=muster and muster.transport(**options))

    async def call(self, body, stream, follow, peek, **request):
        async def chunks():
            yield body

        async with self.client.stream(**request, content=chunks() if stream else body,
                                      follow_redirects=follow) as response:
            reading = anext(response.aiter_bytes(1)) if peek else response.aread()
            return describe(response, await reading)


class Requests:
    def __init__(self, muster=None, **options):
        import requests
        from muster_client.requests import session
        self.client = session(muster, **options) if muster else requests.Session()

    def call(self, body, stream, follow, peek, **request):
        with self.client.request(**request, data=iter([body]) if stream else body, stream=True,
                                 allow_redirects=follow) as response:
            return describe(response, next(response.iter_content(1)) if peek else response.content)


Http = AsyncHttpx if IS_ASYNC else Requests if "--requests" in sys.argv else Httpx


class Driver:
    async def connect(self, url=None, token=None, ca_file=None, **options):
        self.muster = (AsyncMuster if IS_ASYNC else Muster)(
            url, token=token, ca_file=ca_file, on_warning=lambda text: emit(warning=text))
        self.http = functools.cache(lambda plain: Http() if plain else Http(self.muster, **options))
        self.registrations, self.tasks = {}, []

    async def register(self, name, port, **options):
        self.registrations[name] = await done(self.muster.register(name, port, **options))

    async def deregister(self, name):
        registration = self.registrations.pop(name)
        await done(registration.aclose() if IS_ASYNC else registration.close())

    async def instances(self, name):
        return [each.address for each in await done(self.muster.resolve(name).instances())]

    async def pick(self, name, count, near=False):
        resolver = self.muster.resolve(name, near=near)
        return [(await done(resolver.pick())).address for _ in range(count)]

    async def call(self, url, method="GET", headers=None, body="", repeat=1, stream=False,
                   timeout=None, manual=False, peek=False, plain=False, fresh=False):
        if fresh:
            self.http.cache_clear()
        return await done(self.http(plain).call(
            body.encode() * repeat or None, stream, not manual, peek,
            method=method, url=url, headers=headers, timeout=timeout))

    async def members(self):
        return statuses(await done(self.muster.members()))

    async def watch_members(self):
        self.follow(self.muster.watch_members(), lambda members: emit(members=statuses(members)))

    async def send(self, name, payload, key=None):
        await done(self.muster.send(name, payload, key=key, retain=key is not None))

    async def subscribe(self, name, cursor=None):
        def show(event):
            if isinstance(event, Gap):
                emit(gap=True)
            else:
                emit(event=event.text)

        self.follow(await done(self.muster.subscribe(name, cursor=cursor)), show)

    async def retained(self, name):
        return {event.key: event.text for event in await done(self.muster.retained(name))}

    async def owners(self, key, count):
        return [owner.member for owner in await done(self.muster.owners(key, count=count))]

    def follow(self, stream, show):
        async def read_async():
            async for item in stream:
                show(item)

        def read():
            for item in stream:
                show(item)

        if IS_ASYNC:
            self.tasks.append(asyncio.create_task(read_async()))
        else:
            threading.Thread(target=read, daemon=True).start()


async def main():
    driver = Driver()
    while line := await asyncio.to_thread(sys.stdin.readline):
        command = json.loads(line)
        try:
            emit(result=await getattr(driver, command.pop("op"))(**command))
        except Exception as error:
            emit(error=str(error), code=getattr(error, "code", ""), type=type(error).__name__)


asyncio.run(main())
