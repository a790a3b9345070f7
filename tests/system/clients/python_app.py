"""A WSGI, ASGI and Celery application that uses the client at import time.

It appends its events and warnings to files, so that a test can see them without a request.
"""

import os

if "PATCH_FIRST" in os.environ:
    from gevent import monkey
    monkey.patch_all()

import json
import subprocess

import httpx
import muster_client


def record(name, text):
    with open(name, "a", encoding="utf-8") as file:
        file.write(f"{text}\n")


def handle(event):
    text = "gap" if isinstance(event, muster_client.Gap) else event.text
    http.get("http://web/").raise_for_status()  # as if it reloaded a cache
    record(f"events-{os.getpid()}", text)


muster_client._resolver.REFRESH_TIMEOUT = 100  # Load must not give a new worker a stale list.
muster = muster_client.Muster(on_warning=lambda text: record("warnings", text))
async_muster = muster_client.AsyncMuster()
http = httpx.Client(transport=muster.transport(verify=False), timeout=100)
muster.on_event("change", handle)
database = muster.resolve("db")
database.instances()

if "REGISTER" in os.environ:
    muster.register("app", 8000, check="tcp")

if "OWN_HOOK" in os.environ:
    import uwsgi
    uwsgi.post_fork_hook = lambda: record("hooks", os.getpid())


def state():
    http.get("http://web/").raise_for_status()
    subprocess.run(["true"], check=True)  # gevent forks for this
    return {"pid": os.getpid(), "ports": [each.port for each in database.instances()]}


def application(environ, start_response):
    body = json.dumps(state()).encode()
    start_response("200 OK", [("Content-Length", str(len(body)))])
    return [body]


async def asgi(scope, receive, send):
    if scope["type"] == "http":
        async with httpx.AsyncClient(transport=async_muster.transport(), timeout=100) as client:
            (await client.get("http://web/")).raise_for_status()
        await send({"type": "http.response.start", "status": 200})
        await send({"type": "http.response.body", "body": json.dumps(state()).encode()})


if "BROKER" in os.environ:
    import celery
    app = celery.Celery(broker=os.environ["BROKER"], backend=os.environ["BROKER"])
    app.task(name="state")(state)
