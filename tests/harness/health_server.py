"""An HTTP server whose health a test controls: health_server.py FILE PORT... [CERTIFICATE.pem]

While FILE exists, the status is 503 and the body is that file. The path selects how it is sent:

    /chunked    in chunks of five bytes
    /endless    followed by dots, until the client closes the connection
    /stalled    as the start of a longer body, whose rest never comes
    /echo       followed by the target of the request
"""

import contextlib
import signal
import socketserver
import ssl
import sys
import threading
import time
from pathlib import Path

FILE = Path(sys.argv[1])
STALL = 600  # seconds; it is longer than the timeout of any test


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        with contextlib.suppress(OSError, IndexError):
            target = self.rfile.readline().split()[1]
            while self.rfile.readline().strip():
                pass
            self.respond(target)

    def respond(self, target: bytes) -> None:
        send, path = self.wfile.write, target.partition(b"?")[0]
        try:
            status, body = b"HTTP/1.1 503 Unavailable\r\n", FILE.read_bytes()
        except FileNotFoundError:
            status, body = b"HTTP/1.1 200 OK\r\n", b"healthy"
        if path == b"/chunked":
            send(status + b"Transfer-Encoding: chunked\r\n\r\n")
            for chunk in [*(body[at:at + 5] for at in range(0, len(body), 5)), b""]:
                send(b"%x\r\n%s\r\n" % (len(chunk), chunk))
        elif path == b"/endless":
            send(status + b"\r\n" + body)
            while send(b"." * 4096):
                time.sleep(0.01)
        elif path == b"/stalled":
            send(status + b"Content-Length: 100000\r\n\r\n" + body)
            time.sleep(STALL)
        else:
            body += target if path == b"/echo" else b""
            send(status + b"Content-Length: %d\r\n\r\n" % len(body))
            send(body)


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    for port in filter(str.isdigit, sys.argv[2:]):
        server = Server(("", int(port)), Handler)
        if sys.argv[-1].endswith(".pem"):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(sys.argv[-1])
            server.socket = context.wrap_socket(server.socket, server_side=True,
                                                do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    time.sleep(STALL)


main()
