"""Asks every route that an agent lists. So a test that walks them also meets each new one."""

import json
import socket

from tests.harness import agents

# They end the agent or its run, so a walk asks them only on purpose.
ENDING = ("POST /v1/leave", "POST /v1/restart")


def ask(host, method, target, body=b"", headers=None):
    """The status, the header and the body. Of an endless answer, only what comes at once."""
    connection = agents.Connection(host.socket)
    try:
        connection.request(method, target, body, headers or {})
        answer = connection.getresponse()
        if answer.getheader("Content-Length") is not None:
            return answer.status, str(answer.headers), answer.read().decode(errors="replace")
        connection.sock.settimeout(0.1)
        text = b""
        try:
            while part := answer.read1():
                text += part
        except socket.timeout:
            pass
        return answer.status, str(answer.headers), text.decode(errors="replace")
    finally:
        connection.close()


def all_routes(host):
    """Such as {"GET /v1/members": ["status", "tag"]}."""
    return {f"{each['method']} {each['path']}": each["parameters"]
            for each in host.get("/v1")["routes"]}


def walk(host, subjects, bodies, values=("1", "?")):
    """Yields each request and its answer: each subject, body, and value of each parameter."""
    for route, parameters in all_routes(host).items():
        method, pattern = route.split()
        if route in ENDING:
            continue
        queries = ["", *(f"?{name}={value}" for name in parameters for value in values)]
        for path in sorted({pattern.replace("{name}", each) for each in subjects}):
            for query in queries:
                for body in bodies if method in ("PUT", "POST") else [""]:
                    text = body if isinstance(body, str) else json.dumps(body)
                    target = path + query
                    yield f"{method} {target} {text[:60]}", ask(host, method, target, text)


def open_stream(host, target, body="", method="GET"):
    """Returns the status and the headers, and closes the connection immediately."""
    connection = agents.Connection(host.socket)
    try:
        connection.request(method, target, body)
        response = connection.getresponse()
        return response.status, str(response.headers)
    finally:
        connection.close()
