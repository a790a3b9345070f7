"""The datagrams and streams of src/seal/README.md. Without a key, they are not encrypted."""

import base64
import ctypes
import hashlib
import itertools
import os
import socket
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.compat.tomorrow import CLUSTER, SODIUM, parse, varint

SEALED, ANY_RECEIVER = 1, 2  # flags of a datagram
TAKES_PLAIN, PROVES = 1, 2  # flags of a hello
FOR_RUN, FROM_RUN = 25, 26  # fields of a packet
HELLO_BYTES, STATE_BYTES, START_BYTES, TAG_BYTES, FRAME_TAG_BYTES = 68, 52, 24, 16, 17
FINAL = 3  # the tag of the last frame

Buffer = ctypes.Array[ctypes.c_char]


def sodium(function: str, size: int, *arguments: object, state: Buffer | None = None) -> bytes:
    """Calls a function whose result of this size is its first argument, apart from a state."""
    result = ctypes.create_string_buffer(size)
    wide = [ctypes.c_ulonglong(each) if isinstance(each, int) else each for each in arguments]
    if getattr(SODIUM, f"crypto_{function}")(*([state] if state else []), result, *wide) != 0:
        raise ConnectionError(f"libsodium: {function} failed")
    return result.raw


def keyed_hash(key: bytes, data: bytes) -> bytes:
    return hashlib.blake2b(data, key=key, digest_size=32).digest()


class ClusterKey:
    def __init__(self, file: str) -> None:
        secret = base64.b64decode(Path(file).read_bytes())
        self.id = keyed_hash(secret, b"muster key id")[:4]
        self.packets = keyed_hash(secret, b"muster packets")
        self.streams = keyed_hash(secret, b"muster streams")


def host_key_in(folder: str) -> bytes:
    """The signing key of the agent with this data directory."""
    lines = Path(folder, "identity").read_bytes().splitlines()
    seed, = (line.split()[1] for line in lines if line.startswith(b"key "))
    secret = ctypes.create_string_buffer(64)
    sodium("sign_seed_keypair", 32, secret, base64.b64decode(seed))
    return secret.raw


class Datagrams:
    """Of any number of members. An `id` is in the byte order of a packet."""

    def __init__(self, key: ClusterKey | None) -> None:
        self.key = key
        self.counter = itertools.count(1)
        self.agents: dict[str, tuple[bytes, bytes]] = {}  # by IP: half of the id, and the run

    def knows(self, agent: str) -> bool:
        """Until it has pinged or answered a ping, an agent with a key accepts only pings."""
        return not self.key or agent in self.agents

    def seal(self, sender_id: bytes, agent: str, plain: bytes, names_run: bool) -> bytes:
        if not self.key:
            return plain
        receiver, run = self.agents.get(agent, (bytes(8), bytes(4)))
        head = bytes([plain[0], SEALED if any(receiver) else SEALED | ANY_RECEIVER]) + plain[2:6]
        body = plain[6:-8] + varint(FOR_RUN << 3 | 5) + run
        if names_run:
            body += varint(FROM_RUN << 3 | 5) + b"\1\0\0\0"
        epoch = own_run = b"\0\0\0\0\1"
        nonce = sender_id[7::-1] + epoch + own_run + next(self.counter).to_bytes(6, "big")
        extra = head + receiver + CLUSTER
        return head + self.key.id + nonce + sodium(
            "aead_xchacha20poly1305_ietf_encrypt", len(body) + TAG_BYTES, None, body, len(body),
            extra, len(extra), None, nonce, self.key.packets)

    def open(self, receiver_id: bytes, agent: str, data: bytes) -> dict[int, Any]:
        """Returns the fields of the packet."""
        if not self.key:
            return dict(parse(data[6:-8]))
        nonce, body = data[10:34], data[34:]
        extra = data[:6] + (bytes(8) if data[1] & ANY_RECEIVER else receiver_id[7::-1]) + CLUSTER
        packet: dict[int, Any] = parse(sodium(
            "aead_xchacha20poly1305_ietf_decrypt", len(body) - TAG_BYTES, None, None, body,
            len(body), extra, len(extra), nonce, self.key.packets))
        if FROM_RUN in packet:
            self.agents[agent] = nonce[:8], packet[FROM_RUN]
        return packet


class Stream:
    """One end of a connection. Only the side that has opened it has a `host_key`."""

    def __init__(self, connection: socket.socket, key: ClusterKey | None,
                 host_key: bytes = b"") -> None:
        self.connection, self.key = connection, key
        self.outgoing = ctypes.create_string_buffer(STATE_BYTES)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        secret = os.urandom(32)
        ours = (b"MU1" + bytes([(0 if key else TAKES_PLAIN) | (PROVES if host_key else 0)])
                + (key.id if key else b"").ljust(32, b"\0") + sodium("scalarmult_base", 32, secret))
        connection.sendall(ours)
        theirs = self.read(HELLO_BYTES)
        hellos = ours + theirs if host_key else theirs + ours
        proof = b""
        if host_key:
            signed = b"muster stream" + hellos
            proof = host_key[32:] + sodium("sign_detached", 64, None, signed, len(signed), host_key)
        start = b""
        if key:
            shared = sodium("scalarmult", 32, secret, theirs[-32:])
            own_key, self.their_key = (keyed_hash(key.streams, side + shared + hellos)
                                       for side in ((b"o", b"a") if host_key else (b"a", b"o")))
            start = sodium("secretstream_xchacha20poly1305_init_push", START_BYTES, own_key,
                           state=self.outgoing)
        if key or proof:
            self.send(proof, start=start)
        self.has_opening = bool(key) or not host_key

    def read(self, size: int) -> bytes:
        data = b""
        while len(data) < size:
            if not (more := self.connection.recv(size - len(data))):
                raise ConnectionResetError("the stream has ended")
            data += more
        return data

    def send(self, frame: bytes, tag: int = 0, start: bytes = b"") -> None:
        if self.key:
            frame = start + sodium(
                "secretstream_xchacha20poly1305_push", len(frame) + FRAME_TAG_BYTES, None, frame,
                len(frame), None, 0, tag, state=self.outgoing)
        self.connection.sendall(struct.pack(">I", len(frame)) + frame)

    def finish(self) -> None:
        if self.key:
            self.send(b"", FINAL)
        self.connection.shutdown(socket.SHUT_WR)

    def frames(self) -> Iterator[bytes]:
        """All that the other side sends. Call it once."""
        incoming, is_opening = ctypes.create_string_buffer(STATE_BYTES), self.has_opening
        while self.connection.recv(1, socket.MSG_PEEK):
            frame = self.read(int.from_bytes(self.read(4), "big"))
            if self.key and is_opening:
                SODIUM.crypto_secretstream_xchacha20poly1305_init_pull(incoming, frame,
                                                                       self.their_key)
                frame = frame[START_BYTES:]
            if self.key:
                frame = sodium("secretstream_xchacha20poly1305_pull", len(frame) - FRAME_TAG_BYTES,
                               None, None, frame, len(frame), None, 0, state=incoming)
            if frame and not is_opening:
                yield frame
            is_opening = False
