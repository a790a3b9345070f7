"""What scripted members say. Member number i has six tags and three services."""

import functools
import hashlib
import struct
import time

from tests.compat.tomorrow import CLUSTER, checksum, fixed, nested, number, text, varint

PORT = 7947  # of all of them; the address says which one is meant
HEAD = b"\1\0" + checksum(CLUSTER)[:4]
ALIVE, SUSPECT, FAILED, LEFT = 0, 2 | 1 << 3, 3 | 4 << 3, 5 | 7 << 3  # state and reason
UP, DOWN = 0, 2  # of a service
FRAGMENT, HAVE, ANSWER, MARKS, ASK, TREE_ASK = 1, 2, 3, 4, 5, 11  # kinds of messages about events
BOOT_US = int((time.time() - 3600) * 1e6)


def ip_of(i: int) -> bytes:
    return bytes([127, 1 + i // 62_500, i // 250 % 250, i % 250 + 1])


def number_at(ip: bytes) -> int:
    return (ip[1] - 1) * 62_500 + ip[2] * 250 + ip[3] - 1


@functools.cache
def id_of(i: int) -> bytes:
    """As it travels. Its first bytes are the number."""
    return struct.pack("<I", i) + hashlib.blake2b(b"%d" % i, digest_size=12).digest()


def sender_fields(i: int) -> bytes:
    return b"\x11" + id_of(i)[:8] + b"\x19" + id_of(i)[8:]


def packet(i: int, kind: int, fields: bytes) -> bytes:
    data = HEAD + number(1, kind) + sender_fields(i) + b"\x20\1" + fields
    return data + checksum(data)


def claim(i: int, state: int, more: bytes = b"") -> bytes:
    return nested(15, b"\x09" + id_of(i)[:8] + b"\x11" + id_of(i)[8:] + b"\x18\1"
                  + number(4, state) + more)


@functools.cache
def tag(key: bytes, value: bytes) -> bytes:
    return nested(7, nested(1, key) + nested(2, value))


def record(i: int, state: int, version: str) -> bytes:
    tags = (tag(b"env", b"production") + tag(b"image", b"base-2026.12.%d" % (i % 7))
            + tag(b"rack", b"r%04d" % (i // 40)) + tag(b"role", b"app-%03d" % (i % 200))
            + tag(b"type", b"m7g.2xlarge") + tag(b"zone", b"eu-west-1%c" % b"abc"[i % 3]))
    name = b"ip-%d-%d-%d-%d.eu-west-1" % tuple(ip_of(i))
    return claim(i, state, nested(9, nested(1, name) + nested(2, ip_of(i)) + number(3, PORT)
                                  + fixed(4, BOOT_US + i) + number(5, 4000)
                                  + nested(6, version.encode()) + tags))


@functools.cache
def service_set(app: int, status: int) -> bytes:
    services = ((b"app-%03d" % app, 8080, status), (b"node-exporter", 9100, UP),
                (b"sidecar", 9901, UP))
    return b"\1\3" + b"".join(text(name) + varint(port) + varint(its) + b"\0\0\1"
                              + text(b"version") + text(b"1.42.0") for name, port, its in services)


def set_event(i: int, version: int, payload: bytes, flight: int) -> bytes:
    """A Fragment (src/core/events/messages.h) that its receiver passes on to nobody."""
    content = varint(version) + text(b"services") + b"\1" + text(payload)
    previous = b"\1" if version > 1 else b"\0\0\0"
    return (b"\1" + id_of(i) + b"\1" + varint(version) + previous + b"\0" + varint(flight)
            + bytes(16) + b"\1" + varint(len(content)) + b"\0" + content)


def flight_of(body: bytes) -> int:
    """The number by which a member confirms an event (src/core/events/messages.h), or 0."""
    kind, rest = body[0], iter(body[17:])  # after the id of the sender

    def read() -> int:
        byte = next(rest)
        return byte if byte < 128 else byte & 127 | read() << 7

    if kind not in (FRAGMENT, HAVE):
        return 0
    read(), read()  # the sequence
    if kind == FRAGMENT:
        if not read():
            read(), read()  # the previous one
        read()  # the age
    return read()
