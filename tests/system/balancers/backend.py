"""Responds to each request with the IP:PORT that received it: backend.py FLAG IP PORT...

While the file FLAG exists, /health responds with 500. All other paths keep working, so a balancer
that still uses this backend is noticed.
"""

import os
import select
import socket
import sys


def respond(connection, flag):
    words = connection.recv(65536).split()
    if len(words) < 2:
        return
    status = 500 if words[1] == b"/health" and os.path.exists(flag) else 200
    body = "" if words[1] == b"/metrics" else "%s:%d" % connection.getsockname()
    connection.sendall(f"HTTP/1.1 {status} -\r\nConnection: close\r\nContent-Type: text/plain\r\n"
                       f"Content-Length: {len(body)}\r\n\r\n{body}".encode())


def main(flag, ip, *ports):
    listeners = [socket.create_server((ip, int(port))) for port in ports]
    connections = []
    while True:
        for ready in select.select(listeners + connections, [], [])[0]:
            if ready in listeners:
                connections.append(ready.accept()[0])
                continue
            connections.remove(ready)
            with ready:
                try:
                    respond(ready, flag)
                except OSError:
                    pass


main(*sys.argv[1:])
