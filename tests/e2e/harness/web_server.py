"""A small web server for the tests of services: web_server.py IP:PORT

SIGINT and SIGTERM end it with exit code 0, SIGUSR2 with 7. SIGUSR1 makes it answer 503 in place of
200, and the next SIGUSR1 makes it well again. It prints SIGHUP, SIGINT and SIGTERM.
"""

import os
import resource
import signal
import socket
import sys

answer = "200 OK"


def obey(number, _frame):
    global answer
    if number == signal.SIGUSR1:
        answer = "200 OK" if answer.startswith("503") else "503 Service Unavailable"
    elif number == signal.SIGUSR2:
        os._exit(7)
    else:
        print(signal.Signals(number).name, flush=True)
        if number != signal.SIGHUP:
            os._exit(0)


def serve(address):
    ip, port = address.split(":")
    server = socket.create_server((ip, int(port)))
    print("listening, process", os.getpid(), flush=True)
    while True:
        client, _ = server.accept()
        try:
            if client.recv(4096):
                client.sendall(f"HTTP/1.1 {answer}\r\nContent-Length: 0\r\n\r\n".encode())
        except OSError:
            pass  # the client is gone
        client.close()


resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
for each in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2):
    signal.signal(each, obey)
serve(sys.argv[1])
