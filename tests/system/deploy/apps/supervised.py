"""A server that records its signals and requests in /run/web/events, and supports systemd."""

import http.server
import os
import signal
import socket
import sys
import time


def record(event):
    os.write(EVENTS, f"{event}\n".encode())


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/hold":
            record("request")
            while not os.path.exists("/run/web/release"):
                time.sleep(0.05)
            record("response")
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok")


def on_signal(number, _):
    record(signal.Signals(number).name)
    received.add(number)


EVENTS = os.open("/run/web/events", os.O_WRONLY | os.O_APPEND)
received = set()
server = http.server.ThreadingHTTPServer(("", 8080), Handler, bind_and_activate=False)
server.daemon_threads, server.timeout = False, 0.05
server.socket = (socket.socket(fileno=3) if "LISTEN_FDS" in os.environ
                 else socket.create_server(("", 8080)))
if "--worker" in sys.argv and os.fork() == 0:
    signal.pause()  # keeps the port until a signal terminates it
signal.signal(signal.SIGTERM, on_signal)
signal.signal(signal.SIGHUP, on_signal)
record("started")
if address := os.environ.get("NOTIFY_SOCKET"):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.sendto(b"READY=1\nSTATUS=serving", address.replace("@", "\0", 1))
while signal.SIGTERM not in received:
    server.handle_request()
server.server_close()
record("stopped")
