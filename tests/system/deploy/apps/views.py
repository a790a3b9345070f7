"""The application for gunicorn, uvicorn and uWSGI."""

import asyncio
import urllib.request


def body(path):
    return urllib.request.urlopen("http://127.0.0.1:9000/").read() if path == "/hold" else b""


def wsgi(environ, start_response):
    start_response("200 OK", [])
    return [body(environ["PATH_INFO"])]


async def asgi(scope, _, send):
    content = await asyncio.to_thread(body, scope["path"])
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": content})
