"""The application behind HAProxy: app.py IP PORT

It responds after 20 ms with its process id. After SIGTERM, it finishes its requests and exits.
"""

import http.server
import os
import select
import signal
import socketserver
import sys
import threading
import time

WORK_S = 0.02


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        time.sleep(WORK_S)
        body = str(os.getpid()).encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 128
    timeout = 0.05


def main() -> None:
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    with Server((sys.argv[1], int(sys.argv[2])), Handler) as server:
        # Closing the listener would reset the connections that are still in its queue.
        while not stopping.is_set() or select.select([server], [], [], 0)[0]:
            server.handle_request()


if __name__ == "__main__":
    main()
