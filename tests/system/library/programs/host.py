"""A Python program with a member. It makes the calls that come through the socket in argv[1]."""

import pickle
import select
import socket
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[4]))

from tools.examples.library import muster  # noqa: E402


class Host:
    node = None

    def __getattr__(self, name):
        return getattr(self.node, name)

    def open(self, *settings):
        self.node = muster.Node(*settings)

    def version(self):
        return muster.version()

    def is_readable(self):
        return bool(select.select([self.node], [], [], 0)[0])

    def waiting_events(self):
        return list(iter(lambda: self.node.next(0), None))

    def send_and_leave(self, name, count):
        """The payloads are 0, 1, 2 and so on."""
        sent = 0
        while sent < count:
            try:
                self.node.send(name, b"%d" % sent)
                sent += 1
            except muster.Error as error:
                if error.code != muster.BUSY:
                    raise
                time.sleep(0.01)
        self.node.leave(120)


def serve(stream):
    host = Host()
    while stream.peek(1):
        name, arguments, options = pickle.load(stream)
        try:
            answer = getattr(host, name)(*arguments, **options)
        except (muster.Error, ValueError) as error:
            answer = error
        pickle.dump(answer, stream)
        stream.flush()


serve(socket.socket(fileno=int(sys.argv[1])).makefile("rwb"))
