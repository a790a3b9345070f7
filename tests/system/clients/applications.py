"""The two sides of a conformance test: a client's driver, and the HTTP server that it calls."""

import concurrent.futures
import contextlib
import fcntl
import http.server
import json
import os
import queue
import socket
import socketserver
import subprocess
import threading
from pathlib import Path

from tests.harness import agents
from tests.harness import rack

DRIVERS = Path(__file__).resolve().parent / "drivers"
GO_DRIVER = f"{rack.TOP}/go-driver"
PYTHON = os.environ.get("CLIENT_PYTHON", "/usr/bin/python3")
COMMANDS = {
    "python": [PYTHON, DRIVERS / "driver.py"],
    "asyncio": [PYTHON, DRIVERS / "driver.py", "--async"],
    "requests": [PYTHON, DRIVERS / "driver.py", "--requests"],
    "go": [GO_DRIVER],
    "node": ["node", DRIVERS / "driver.js"],
}


class Driver:
    def __init__(self, language, host, **connection):
        with open(f"{GO_DRIVER}.lock", "wb") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not os.path.exists(GO_DRIVER):
                subprocess.run(["go", "build", "-buildvcs=false", "-o", GO_DRIVER],
                               cwd=DRIVERS / "go", check=True)
        self.language, self._responses, self._notices = language, queue.Queue(), []
        self.port = 8000 + list(COMMANDS).index(language)  # for a service of its own
        with open(host.log_file, "ab") as log:
            self.process = subprocess.Popen(
                [*host.namespace, *host.before, *COMMANDS[language]], encoding="utf-8",
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                env={**host.environment, "MUSTER_AGENT": f"unix:{host.socket}",
                     "PYTHONPATH": str(DRIVERS.parents[3] / "src/python")})
        host.processes.append(self.process)
        threading.Thread(target=self._read, daemon=True).start()
        self.do("connect", **connection)

    def _read(self):
        with self.process.stdin, self.process.stdout:
            for line in map(json.loads, self.process.stdout):
                if "result" in line or "error" in line:
                    self._responses.put(line)
                else:
                    self._notices.append(line)
        self._responses.put(None)

    def attempt(self, op, **fields):
        print(json.dumps({"op": op, **fields}), file=self.process.stdin, flush=True)
        response = self._responses.get(timeout=rack.DEADLINE)
        assert response, f"the {self.language} driver has exited"
        return response

    def do(self, op, **fields):
        response = self.attempt(op, **fields)
        assert "error" not in response, f"{self.language}: {op} {fields}: {response}"
        return response["result"]

    def seen(self, field):
        """The values of this field in the background lines so far."""
        return [line[field] for line in self._notices if field in line]

    def instances(self, name="web"):
        return sorted(self.do("instances", name=name))

    def post(self, text, name="web"):
        result = self.do("call", url=f"http://{name}/{text}", method="POST", body=text)
        assert (result["status"], result["body"]) == (200, text), result


def drivers_on(host, **connection):
    return [Driver(language, host, **connection) for language in COMMANDS if language != "requests"]


def callers_on(host, **connection):
    """Adds the driver for requests, which differs from that for Python only in its calls."""
    return [Driver(language, host, **connection) for language in COMMANDS]


def for_each(drivers, action):
    """Runs the action for all drivers concurrently, and reports every one that fails."""
    with concurrent.futures.ThreadPoolExecutor(len(drivers)) as pool:
        runs = {driver.language: pool.submit(action, driver) for driver in drivers}
    errors = {language: run.exception() for language, run in runs.items() if run.exception()}
    if errors:
        is_unsafe = any(isinstance(each, agents.SafetyFailure) for each in errors.values())
        kind = agents.SafetyFailure if is_unsafe else AssertionError
        raise kind(errors) from next(iter(errors.values()))


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        self.server.connections.append(self.connection)
        with contextlib.suppress(ConnectionError):
            super().handle()

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(self.path[1:])
        if self.path.startswith("/hang-up"):
            self.close_connection = True
            return
        self.send_response(503 if self.path.startswith("/busy") else 200)
        self.send_header("Content-Length", str(len(body)))
        if not self.server.keep_alive:
            self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST

    def log_message(self, *_):
        pass


class Server(socketserver.ThreadingTCPServer):
    """Echoes each request's body, and records its path."""
    allow_reuse_address = daemon_threads = True
    request_queue_size = 64

    def __init__(self, host, port, keep_alive=True, handler=Handler):
        self.requests, self.connections, self.keep_alive = [], [], keep_alive
        with host.entered():
            super().__init__(("0.0.0.0", port), handler)
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def stop(self):
        """Closes all connections, as the exit of a process does."""
        self.shutdown()
        self.server_close()
        for connection in self.connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
