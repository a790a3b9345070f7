"""Appends the body of each POST to a file: recording_backend.py FILE IP PORT

It responds with IP:PORT, and leaves it to the client to close the connection, even after the header
`Connection: close`. That is the worst case for a load balancer, which can then reuse the connection
or has to keep its port in TIME_WAIT. A POST to /abort closes the connection without a response.
"""

import http.server
import socketserver
import sys

RECORD, IP, PORT = sys.argv[1:]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        body = f"{IP}:{PORT}".encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
        self.close_connection = False

    def do_POST(self) -> None:
        with open(RECORD, "ab") as record:
            record.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\n")
        if self.path == "/abort":
            self.close_connection = True
        else:
            self.do_GET()


class Server(socketserver.ThreadingTCPServer):
    request_queue_size = 128


Server((IP, int(PORT)), Handler).serve_forever()
