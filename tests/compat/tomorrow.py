"""A member of a later version. It joins a plain cluster, and says things that no agent knows."""

import ctypes
import os
import socket
import struct
import threading
import time

from tests.harness.agents import DEADLINE

PORT = 7946
CLUSTER = b"default"
PING, ACK, PULL, GOSSIP, PART = 1, 3, 5, 6, 9  # types of packets
EVENTS, SERVICES = 1, 2  # guests

XXHASH = ctypes.CDLL("libxxhash.so.0")
XXHASH.XXH3_64bits.restype = ctypes.c_uint64
SODIUM = ctypes.CDLL("libsodium.so.23")
SODIUM.sodium_init()


def checksum(data):
    return struct.pack("<Q", XXHASH.XXH3_64bits(data, ctypes.c_size_t(len(data))))


def varint(value):
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def text(data):
    return varint(len(data)) + data


# ---- fields of protobuf ----

def number(field, value):
    return varint(field << 3) + varint(value)


def fixed(field, value):
    return varint(field << 3 | 1) + struct.pack("<Q", value)


def nested(field, data):
    return varint(field << 3 | 2) + text(data)


def parse(data):
    """The last value of each field."""
    rest = iter(data)

    def read_varint(byte):
        return byte if byte < 128 else byte & 127 | read_varint(next(rest)) << 7

    fields = {}
    for byte in rest:
        tag = read_varint(byte)
        value = {1: 8, 5: 4}.get(tag & 7) or read_varint(next(rest))
        fields[tag >> 3] = bytes(next(rest) for _ in range(value)) if tag & 7 else value
    return fields


class Member:
    """`attributes`: further fields of its attributes. `in_acks`: further fields of its acks."""

    def __init__(self, address, name, attributes=b""):
        self.address, self.name, self.attributes = address, name, attributes
        self.in_acks = b""
        self.public, self.secret, digest = (ctypes.create_string_buffer(n) for n in (32, 64, 16))
        SODIUM.crypto_sign_keypair(self.public, self.secret)
        SODIUM.crypto_generichash(digest, ctypes.c_size_t(16), self.public, ctypes.c_ulonglong(32),
                                  None, ctypes.c_size_t(0))
        self.id = struct.unpack(">QQ", digest.raw)
        self.boot = int(time.time() * 1e6)
        self.sequence = 0
        self.events = {EVENTS: 0, SERVICES: 0}
        self.heard = []  # packets, with the address of their sender
        self.udp = socket.socket(type=socket.SOCK_DGRAM)
        self.udp.bind((address, PORT))
        self.udp.settimeout(0.1)
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.answer)
        self.thread.start()

    def stop(self):
        self.stopping.set()
        self.thread.join()
        self.udp.close()

    def answer(self):
        while not self.stopping.is_set():
            try:
                data, (peer, _) = self.udp.recvfrom(2000)
            except TimeoutError:
                continue
            packet = parse(data[6:-8])
            self.heard.append((peer, packet))
            if packet[1] == PING:
                self.send(peer, ACK, number(12, packet[5]) + self.in_acks)

    def envelope(self, kind, fields):
        data = (b"\1\0" + checksum(CLUSTER)[:4] + number(1, kind) + fixed(2, self.id[0])
                + fixed(3, self.id[1]) + number(4, 1) + fields)
        return data + checksum(data)

    def send(self, to, kind, fields=b""):
        self.sequence += 1
        self.udp.sendto(self.envelope(kind, number(5, self.sequence) + fields), (to, PORT))

    def record(self, claim=0, fields=b""):
        attributes = (nested(1, self.name.encode()) + nested(2, socket.inet_aton(self.address))
                      + number(3, PORT) + fixed(4, self.boot) + number(5, 4000)
                      + nested(6, b"9.0.0") + self.attributes)
        return nested(15, fixed(1, self.id[0]) + fixed(2, self.id[1]) + number(3, 1)
                      + number(4, claim) + nested(9, attributes) + fields)

    def join(self, to):
        """Returns the fields of the answer. A frame of an unknown type goes first."""
        join = self.envelope(1, fixed(5, self.boot) + nested(6, CLUSTER) + self.record())
        return self.exchange(to, [self.envelope(77, b""), join])

    def exchange(self, to, frames):
        """Sends frames on a new stream. Returns the fields of the first answer."""
        with socket.create_connection((to, PORT), DEADLINE, (self.address, 0)) as connection, \
                connection.makefile("rb") as answer:
            ours = b"MU1\3" + bytes(32) + os.urandom(32)
            connection.sendall(ours)
            signed = b"muster stream" + ours + answer.read(len(ours))
            signature = ctypes.create_string_buffer(64)
            SODIUM.crypto_sign_detached(signature, None, signed, ctypes.c_ulonglong(len(signed)),
                                        self.secret)
            for frame in self.public.raw + signature.raw, *frames:
                connection.sendall(struct.pack(">I", len(frame)) + frame)
            return parse(answer.read(struct.unpack(">I", answer.read(4))[0])[6:-8])

    # ---- guests ----

    def tell(self, to, guest, body):
        self.send(to, PART, number(23, guest) + nested(24, body))

    def send_event(self, to, content, guest=EVENTS):
        """One fragment with an unknown field behind it. `to` passes it on to all members."""
        self.events[guest] += 1
        count = self.events[guest]
        previous = b"\0\0\0" if count == 1 else b"\1"
        age, flight, is_last, index = b"\0", varint(count), b"\1", b"\0"
        everybody = struct.pack("<QQ", 0, 2**64 - 1)
        self.tell(to, guest, b"\1" + struct.pack("<QQ", *self.id) + b"\1" + varint(count) + previous
                  + age + flight + everybody + is_last + varint(len(content)) + index + content
                  + b"later")

    def send_services(self, to, payload):
        version = varint(self.events[SERVICES] + 1)
        self.send_event(to, version + text(b"services") + b"\1" + text(payload), SERVICES)

    def pull_events(self, to):
        """Asks for its own events of the last hour."""
        self.tell(to, EVENTS, b"\6" + struct.pack("<QQ", *self.id) + bytes(7) + varint(8)
                  + varint(3_600_000))
