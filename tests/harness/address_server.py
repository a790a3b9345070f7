"""Responds with the IP address of each request: address_server.py PORT [CERTIFICATE KEY HOST]

With a certificate it speaks HTTPS, and answers 421 to a request for another host.
"""

import http.server
import socketserver
import ssl
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.connection.getsockname()[0].encode()
        is_mine = not sys.argv[2:] or self.headers["Host"].partition(":")[0] == sys.argv[4]
        self.send_response(200 if is_mine else 421)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


# HTTPServer would look up its own name first, and a container has no name server.
socketserver.TCPServer.allow_reuse_address = True
server = socketserver.ThreadingTCPServer(("0.0.0.0", int(sys.argv[1])), Handler)
if sys.argv[2:]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*sys.argv[2:4])
    server.socket = context.wrap_socket(server.socket, server_side=True,
                                        do_handshake_on_connect=False)
server.serve_forever()
