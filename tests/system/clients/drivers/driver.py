"""Drives the Python client by the protocol in ../README.md; with --async, its asyncio interface."""

import asyncio
import inspect
import json
import sys
import threading
from pathlib import Path

import httpx

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).absolute().parents[4] / "src/python"))

from muster_client import AsyncMuster, Gap, Muster, MusterError  # noqa: E402

IS_ASYNC = "--async" in sys.argv
OUTPUT = threading.Lock()


def emit(**fields):
    with OUTPUT:
        print(json.dumps(fields), flush=True)


async def done(result):
    return await result if inspect.isawaitable(result) else result


def statuses(members):
    return {member.name: member.status for member in members}


class Driver:
    async def connect(self, url=None, token=None, ca_file=None):
        client, http = (AsyncMuster, httpx.AsyncClient) if IS_ASYNC else (Muster, httpx.Client)
        self.muster = client(url, token=token, ca_file=ca_file,
                             on_warning=lambda text: emit(warning=text))
        self.http = http(transport=self.muster.transport())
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

    async def call(self, url, method, body=None):
        response = await done(self.http.request(method, url, content=body))
        return {"status": response.status_code, "body": response.text}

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
        except (MusterError, httpx.HTTPError) as error:
            emit(error=str(error), code=getattr(error, "code", ""))


asyncio.run(main())
