"""Serves the page and a made-up cluster, as an agent does."""

import http.server
import json
import os
import re
import sys
import threading

import stories
from tests.harness.agents import DEADLINE

PAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../src/api/page")
TYPES = {"html": "text/html", "css": "text/css", "js": "text/javascript"}


def policy():
    """The security policy that the agent sends."""
    with open(f"{PAGE}/../requests/page.cc", encoding="ascii") as source:
        return "".join(re.findall(r'^    "(.*)"', source.read(), re.MULTILINE))



class Handler(http.server.BaseHTTPRequestHandler):
    """GET only."""
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        if self.server.story is None:
            self.close_connection = True
            return
        path = self.path.split("?")[0]
        name = "page.html" if path == "/" else path.removeprefix("/page/")
        file = os.path.join(PAGE, name)
        has_token = self.headers["Authorization"] == f"Bearer {stories.TOKEN}"
        if path.startswith("/v1/") and self.server.story.refusal and not has_token:
            self.send(403, json.dumps({"error": self.server.story.refusal}).encode(),
                      "application/json")
            return
        answer = self.server.story.answer(path, "lost=1" in self.path)
        if "wait=" in self.path and self.server.is_full:
            error = {"error": {"code": "busy", "message": "too many reads are waiting"}}
            self.send(429, json.dumps(error).encode(), "application/json")
        elif answer is not None:
            # A wait ends at once.
            body = json.dumps(answer).encode()
            etag = f'W/"{hash(body):x}"'
            status = 304 if self.headers["If-None-Match"] == etag else 200
            self.send(status, body, "application/json", {"ETag": etag, "Muster-Version": "1"})
        elif "/" not in name and os.path.exists(file):
            with open(file, "rb") as opened:
                self.send(200, opened.read(), TYPES[name.rsplit(".", 1)[1]])
        else:
            error = {"error": {"code": "not_found", "message": f"unknown path '{path}'"}}
            self.send(404, json.dumps(error).encode(), "application/json")

    def send(self, status, body, content_type, fields=None):
        self.send_response(status)
        for name, value in (fields or {}).items():
            self.send_header(name, value)
        self.send_header("Content-Type", content_type)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Content-Security-Policy", policy())
        self.end_headers()
        if status != 304:
            self.wfile.write(body)
        with self.server.answering:
            self.server.answered.add((self.path, status))
            self.server.answering.notify_all()

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    """An agent on a free port. `story` can be changed at any time; None: no answer."""
    daemon_threads = True
    request_queue_size = 128  # or a slow server drops connections

    def __init__(self, story, address="127.0.0.1"):
        super().__init__((address, 0), Handler)
        self.story = story
        self.is_full = False  # it refuses reads that wait
        self.answered = set()  # of (target, status)
        self.answering = threading.Condition()
        self.url = f"http://{address}:{self.server_port}/"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, client_address):
        if not isinstance(sys.exc_info()[1], ConnectionError):  # the browser has left the page
            super().handle_error(request, client_address)

    def wait_for(self, target, status):
        """True as soon as it has given this answer."""
        with self.answering:
            return self.answering.wait_for(lambda: (target, status) in self.answered, DEADLINE)
