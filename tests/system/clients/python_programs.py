"""Runs short programs that use the Python client on a host with an agent."""

import os
import subprocess
import textwrap
from pathlib import Path

from tests.harness import agents
from tests.harness import rack
from tests.system.clients.applications import PYTHON

SOURCE = Path(__file__).absolute().parents[3] / "src/python"
DEBIAN_PYTHON = "/usr/bin/python3"
SERVER_PYTHON = os.environ.get("SERVER_PYTHON", DEBIAN_PYTHON)  # has gunicorn and gevent
GEVENT = "from gevent import monkey; monkey.patch_all()"
PRELUDE = """
import asyncio, os, queue, socket, threading, time, unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
import httpx
from muster_client import *

raises = unittest.TestCase().assertRaisesRegex

def until(condition):
    for _ in range(2000):
        if condition():
            return
        time.sleep(0.05)
    raise TimeoutError

class Echo(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.send_response(204)
        self.send_header("Peer", self.client_address[1])
        self.send_header("Target", self.headers["Host"] + self.path)
        self.end_headers()

socket.getfqdn = str  # The server would wait for DNS, which this network lacks.
server = ThreadingHTTPServer(("", 0), Echo)
threading.Thread(target=server.serve_forever, daemon=True).start()
time.sleep(0.001)  # gevent must yield between Thread.start() and a fork, also without Muster.
"""


def run(*command, **variables):
    done = subprocess.run(command, capture_output=True, text=True, timeout=agents.DEADLINE,
                          env={**agents.clean_environment(), **variables})
    assert done.returncode == 0 and "Traceback" not in done.stderr, done.stdout + done.stderr
    return done.stdout


class ProgramTest(rack.RemovedRackTest):
    def setUp(self):
        super().setUp()
        self.directory = Path(self.rack.folder)
        self.host, = self.rack.start(1)

    def execute(self, *parts, path=SOURCE, python=PYTHON, first=""):
        """Runs `first`, the prelude and the parts as one program, and returns its output."""
        return run(*self.host.namespace, python, "-B", "-c",
                   "\n".join([first, PRELUDE, *map(textwrap.dedent, parts)]),
                   PYTHONPATH=str(path), MUSTER_AGENT=self.host.socket)
