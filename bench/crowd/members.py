"""Scripted members around real agents. They have a process of their own, so they answer in time.

One real agent, the *source*, holds the true lists. Towards other agents, each scripted member shows
the source's digests, and passes their questions on to it. So all members seem to have its lists.
"""

import collections
import contextlib
import dataclasses
import itertools
import multiprocessing
import socket
import struct
import sys
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any

from bench.crowd import messages
from bench.crowd.encryption import ClusterKey, Datagrams, Stream, host_key_in
from bench.crowd.messages import ALIVE, ANSWER, ASK, MARKS, PORT, TREE_ASK, UP
from tests.compat import tomorrow
from tests.compat.tomorrow import ACK, GOSSIP, PART, PING, PULL, SERVICES
from tests.compat.tomorrow import checksum, nested, number, parse, varint
from tests.harness.agents import DEADLINE, Failure, wait_for

IP_PKTINFO = 8
PING_EVERY_S = 0.02
STREAM_PING, SUMMARY = 4, 6  # types of frames
FLIGHTS_MAX = 64


def loop_seconds(pid: int) -> float:
    """The CPU time of an agent's main thread."""
    return int(Path(f"/proc/{pid}/schedstat").read_text(encoding="ascii").split()[0]) / 1e9


def digests_of(packet: dict[int, Any]) -> bytes:
    """Those of its sender's lists, as fields for another packet."""
    if 7 not in packet:
        return b""
    return bytes(b"\x39" + packet[7] + number(8, packet[8]) + b"\x71" + packet.get(14, bytes(8)))


@dataclasses.dataclass
class Notes:
    """About the watched agent. Times are in seconds."""

    delays: list[float] = dataclasses.field(default_factory=list)  # of its acks
    stall: float = 0  # the longest one, without the time in which the agent had no CPU
    silence: float = 0  # the longest time between two acks
    missing: int = 0  # acks
    probes: int = 0  # that it has sent


@dataclasses.dataclass(frozen=True)
class Cluster:
    source: str  # its IP address
    version: str  # of Muster, as the members claim it
    key_file: str = ""
    # The data directories of the other agents, by IP address. Their streams are passed on to the
    # source, which accepts them only with the signature of their host.
    folders: Mapping[str, str] = dataclasses.field(default_factory=dict)


class First(tomorrow.Member):
    """Member 0. Only a member with a host key can open a stream."""

    def __init__(self, datagrams: Datagrams) -> None:
        self.datagrams = datagrams
        super().__init__(socket.inet_ntoa(messages.ip_of(0)), "first")

    def answer(self) -> None:
        own_id = struct.pack("<QQ", *self.id)
        while not self.stopping.is_set():
            with contextlib.suppress(TimeoutError):
                data, agent = self.udp.recvfrom(2000)
                packet = self.datagrams.open(own_id, agent[0], data)
                if packet[1] == PING:
                    self.sequence += 1
                    ack = self.envelope(ACK, number(5, self.sequence) + number(12, packet[5]))
                    self.udp.sendto(self.datagrams.seal(own_id, agent[0], ack, True), agent)

    def exchange(self, to: str, frames: Sequence[bytes]) -> Any:
        with socket.create_connection((to, tomorrow.PORT), DEADLINE, (self.address, 0)) as line:
            stream = Stream(line, self.datagrams.key, self.secret.raw)
            for frame in frames:
                stream.send(frame)
            return parse(next(stream.frames())[6:-8])


class Script:
    """Lives in the process of the members. `agents` are IP addresses."""

    def __init__(self, cluster: Cluster) -> None:
        self.source, self.version, self.folders = cluster.source, cluster.version, cluster.folders
        self.key = ClusterKey(cluster.key_file) if cluster.key_file else None
        self.datagrams = Datagrams(self.key)
        self.sending = threading.Lock()  # an agent drops encrypted datagrams that are far behind
        self.gone: set[int] = set()
        self.versions: collections.Counter[int] = collections.Counter()  # of services
        self.numbers = itertools.count(1)
        self.flights = threading.Semaphore(FLIGHTS_MAX)
        self.digests = b""  # of the source, as fields of a packet
        self.askers: dict[int, str] = {}
        self.watched: tuple[str, int] | None = None
        self.pings: dict[int, tuple[float, int, float]] = {}
        self.notes, self.last_ack = Notes(), 0.0
        self.udp = socket.socket(type=socket.SOCK_DGRAM)
        self.udp.setsockopt(socket.IPPROTO_IP, IP_PKTINFO, 1)
        self.udp.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 24)
        self.udp.bind(("0.0.0.0", PORT))  # the network of the benchmark has only loopback
        self.first = First(self.datagrams)
        for work in self.answer, self.probe, self.accept:
            threading.Thread(target=work, daemon=True).start()
        self.first.join(self.source)
        wait_for(lambda: "" if self.datagrams.knows(self.source) else "the source is silent")

    def send(self, i: int, to: str, kind: int, fields: bytes, pid: int = 0) -> None:
        """With the `pid` of the receiver, the time until its ack is measured."""
        sequence = next(self.numbers)
        data = messages.packet(i, kind, number(5, sequence) + fields)
        origin = (socket.IPPROTO_IP, IP_PKTINFO, struct.pack("i4s4x", 0, messages.ip_of(i)))
        with self.sending:
            data = self.datagrams.seal(messages.id_of(i), to, data, kind in (PING, ACK))
            if pid:
                with contextlib.suppress(OSError):  # it has ended
                    used = loop_seconds(pid)
                    self.pings[sequence] = time.monotonic(), pid, used
            self.udp.sendmsg([data], [origin], 0, (to, tomorrow.PORT))

    # ---- Commands ----

    def tell(self, agents: Sequence[str], members: Sequence[int], state: int = ALIVE) -> None:
        """Tells many records at once, as an exchange of tables does."""
        if state != ALIVE:
            self.gone.update(members)
        records = [messages.record(i, state, self.version) for i in members]
        frames = [self.first.envelope(SUMMARY, b"".join(records[at:at + 200]))
                  for at in range(0, len(records), 200)]
        for at, agent in itertools.product(range(0, len(frames), 20), agents):
            self.first.exchange(agent, [*frames[at:at + 20], self.first.envelope(STREAM_PING, b"")])

    def gossip(self, agents: Sequence[str], i: int, state: int) -> None:
        if state != ALIVE:
            self.gone.add(i)
        for agent in agents:
            self.send(1, agent, GOSSIP, messages.claim(i, state))

    def publish(self, agents: Sequence[str], members: Sequence[int],
                status: int | None = UP) -> None:
        """`status` is that of the first service. None removes all three."""
        for i in members:
            self.versions[i] += 1
            payload = b"" if status is None else messages.service_set(i % 200, status)
            for agent in agents:
                if not self.flights.acquire(timeout=DEADLINE):
                    raise Failure(f"the agent at {agent} does not confirm services")
                body = messages.set_event(i, self.versions[i], payload, next(self.numbers))
                self.send(1, agent, PART, number(23, SERVICES) + nested(24, body))

    def watch(self, agent: tuple[str, int] | None) -> Notes:
        """From now on, pings the agent with this IP and pid. Returns the notes up to now."""
        self.watched = agent
        notes, self.notes = self.notes, Notes()
        last_ack, self.last_ack = self.last_ack, time.monotonic()
        notes.silence = max(notes.silence, self.last_ack - last_ack)
        pings, self.pings = list(self.pings.values()), {}
        notes.missing = sum(time.monotonic() - sent > 1 for sent, _, _ in pings)
        return notes

    # ---- Threads ----

    def probe(self) -> None:
        while not self.first.stopping.wait(PING_EVERY_S):
            self.send(1, self.source, PING, b"")
            if watched := self.watched:
                agent, pid = watched
                self.send(1, agent, PING, b"" if agent == self.source else self.digests, pid)

    def take_ack(self, agent: str, ack: dict[int, Any]) -> None:
        if agent == self.source and 7 in ack:
            self.digests = digests_of(ack)
        if ping := self.pings.pop(ack[12], None):
            sent, pid, used = ping
            last_ack, self.last_ack = self.last_ack, time.monotonic()
            self.notes.silence = max(self.notes.silence, self.last_ack - last_ack)
            self.notes.delays.append(delay := self.last_ack - sent)
            with contextlib.suppress(OSError):
                self.notes.stall = max(self.notes.stall, min(delay, loop_seconds(pid) - used))

    def answer(self) -> None:
        while not self.first.stopping.is_set():
            data, [(_, _, info)], _, (agent, _) = self.udp.recvmsg(2000, 64)
            if (i := messages.number_at(info[8:12])) in self.gone:
                continue
            packet = self.datagrams.open(messages.id_of(i), agent, data)
            if packet[1] == ACK:
                self.take_ack(agent, packet)
            elif packet[1] == PING:
                self.notes.probes += 1
                digests = digests_of(packet) if agent == self.source else self.digests
                self.send(i, agent, ACK, number(12, packet[5]) + digests)
            elif packet[1] == PULL:
                for (wanted,) in struct.iter_unpack("<I12x", packet[20]):
                    self.send(i, agent, GOSSIP,
                              number(12, packet[5]) + messages.record(wanted, ALIVE, self.version))
            elif packet[1] == PART and packet[23] <= SERVICES:
                self.take_part(i, agent, packet[23], packet[24])

    def take_part(self, i: int, agent: str, guest: int, body: bytes) -> None:
        to = None
        if body[0] == ANSWER:
            self.flights.release()
        elif flight := messages.flight_of(body):
            to, body = agent, bytes([ANSWER]) + varint(flight) + b"\1"
        elif agent == self.source and body[0] in (ASK, TREE_ASK):
            self.send(i, agent, PING, self.digests)  # or it warns that nobody confirms its lists
        elif body[0] != MARKS or body[1:5] == bytes(4):  # other lists are only news
            if agent != self.source:
                self.askers[i] = agent
            to = self.askers.get(i) if agent == self.source else self.source
        if to:
            self.send(i, to, PART, number(23, guest) + nested(24, body))

    def accept(self) -> None:
        listener = socket.create_server(("0.0.0.0", PORT), backlog=1024)
        while not self.first.stopping.is_set():
            near, (agent, _) = listener.accept()
            i = messages.number_at(socket.inet_aton(near.getsockname()[0]))
            if agent == self.source or i in self.gone:
                near.close()
            else:
                threading.Thread(target=self.relay, args=(i, agent, near), daemon=True).start()

    def relay(self, i: int, agent: str, accepted: socket.socket) -> None:
        """Leads a stream to the source, whose answers get the id of member i."""
        def pass_on() -> None:
            with contextlib.suppress(OSError):
                for frame in near.frames():
                    far.send(frame)
                far.finish()

        source = self.source, tomorrow.PORT
        with contextlib.suppress(OSError), accepted, \
                socket.create_connection(source, DEADLINE, (agent, 0)) as opened:
            far = Stream(opened, self.key, host_key_in(self.folders[agent]))
            near = Stream(accepted, self.key)
            threading.Thread(target=pass_on, daemon=True).start()
            for frame in far.frames():
                if frame.startswith(messages.HEAD):
                    frame = frame[:8] + messages.sender_fields(i) + frame[26:-8]
                    frame += checksum(frame)
                near.send(frame)
            near.finish()


class Members:
    """Runs a Script."""

    def __init__(self, cluster: Cluster) -> None:
        self.pipe, theirs = multiprocessing.Pipe()
        self.process = multiprocessing.get_context("fork").Process(
            target=self.serve, args=(theirs, cluster))
        self.process.start()
        theirs.close()

    def serve(self, pipe: Connection, cluster: Cluster) -> None:
        self.pipe.close()
        sys.setswitchinterval(0.0005)
        script = Script(cluster)
        with pipe, contextlib.ExitStack() as stack, contextlib.suppress(EOFError):
            stack.callback(script.first.stop)
            while order := pipe.recv():
                command, arguments = order
                pipe.send(command(script, *arguments))

    def do(self, command: Callable[..., Any], *arguments: object) -> Any:
        """Calls a command of the Script, and waits for its result."""
        self.pipe.send((command, arguments))
        try:
            return self.pipe.recv()
        except EOFError:
            raise Failure("the scripted members have stopped") from None

    def stop(self) -> None:
        self.process.terminate()
        self.process.join()
