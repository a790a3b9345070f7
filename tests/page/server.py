"""Serves the page and a made-up cluster, as an agent does."""

import http.server
import json
import os
import re
import threading

import stories

PAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../src/api/page")
TYPES = {"html": "text/html", "css": "text/css", "js": "text/javascript"}


def policy():
    """The security policy that the agent sends."""
    with open(f"{PAGE}.cc", encoding="ascii") as source:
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
        answer = self.server.story.answer(path)
        if answer is not None:
            self.send(200, json.dumps(answer).encode(), "application/json")
        elif "/" not in name and os.path.exists(file):
            with open(file, "rb") as opened:
                self.send(200, opened.read(), TYPES[name.rsplit(".", 1)[1]])
        else:
            error = {"error": {"code": "not_found", "message": f"unknown path '{path}'"}}
            self.send(404, json.dumps(error).encode(), "application/json")

    def send(self, status, body, content_type):
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Content-Security-Policy", policy())
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    """An agent on a free port. `story` can be changed at any time; None: no answer."""
    daemon_threads = True

    def __init__(self, story, address="127.0.0.1"):
        super().__init__((address, 0), Handler)
        self.story = story
        self.url = f"http://{address}:{self.server_port}/"
        threading.Thread(target=self.serve_forever, daemon=True).start()
