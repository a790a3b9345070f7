"""Made-up members for one real agent. They have a process of their own, so they answer in time."""

import multiprocessing
import random
import select
import socket
import struct
import time
from multiprocessing.connection import Connection

from tests.compat import tomorrow
from tests.compat.tomorrow import ACK, GOSSIP, PART, PING, PULL
from tests.compat.tomorrow import fixed, nested, number, parse, varint
from tests.harness.agents import Failure

PORT = 7947  # of all of them; the address says which one is meant
IP_PKTINFO = 8
PING_EVERY_S = 0.05
RECORDS_A_PACKET = 10
FRAGMENT, HAVE = 1, 2  # kinds of messages about events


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


class Members:
    """`count` members that answer probes and events. One of them also probes the agent."""

    def __init__(self, agent: str, agent_id: str, count: int) -> None:
        self.agent, self.agent_hi = agent, int(agent_id[:16], 16)
        chance = random.Random(count)
        self.ids = {socket.inet_aton(f"127.1.{i // 250}.{i % 250 + 1}"):
                    (chance.getrandbits(64), chance.getrandbits(64)) for i in range(count)}
        self.sequence = 0
        self.udp = socket.socket(type=socket.SOCK_DGRAM)
        self.udp.setsockopt(socket.IPPROTO_IP, IP_PKTINFO, 1)
        self.udp.bind(("0.0.0.0", PORT))  # the network of the benchmark has only loopback
        self.pipe, theirs = multiprocessing.Pipe()
        self.process = multiprocessing.get_context("fork").Process(target=self.run, args=(theirs,))
        self.process.start()
        theirs.close()

    def introduce(self, member: tomorrow.Member) -> None:
        """`member` has joined, and tells the agent of all the others."""
        boot = member.boot
        records = []
        for i, (address, (high, low)) in enumerate(self.ids.items()):
            attributes = (nested(1, b"web-%05d" % i) + nested(2, address) + number(3, PORT)
                          + fixed(4, boot) + number(5, 4000) + nested(6, b"0.1.0")
                          + nested(7, nested(1, b"role") + nested(2, b"web")))
            records.append(nested(15, fixed(1, high) + fixed(2, low) + number(3, 1)
                                  + nested(9, attributes)))
        for i in range(0, len(records), RECORDS_A_PACKET):
            self.tell(member, b"".join(records[i:i + RECORDS_A_PACKET]))

    def tell(self, member: tomorrow.Member, records: bytes) -> None:
        """The agent asks back for the records of new members, and believes only the answer."""
        member.heard.clear()
        for turn in range(20_000):
            if turn % 200 == 0:
                member.send(self.agent, GOSSIP, records)
            pulls = [packet[5] for _, packet in member.heard if packet[1] == PULL]
            if pulls:
                return member.send(self.agent, GOSSIP, number(12, pulls[-1]) + records)
            time.sleep(0.0005)
        raise Failure("the agent does not ask for new members")

    def take_notes(self) -> tuple[list[float], int, int]:
        """Since the last call: how long the agent took for each ack, in seconds, how many acks
        are missing, and how many probes it has sent."""
        self.pipe.send(None)
        return self.pipe.recv()

    def stop(self) -> None:
        self.process.terminate()
        self.process.join()

    def send(self, address: bytes, kind: int, fields: bytes) -> None:
        self.sequence += 1
        high, low = self.ids[address]
        data = (b"\1\0" + tomorrow.checksum(tomorrow.CLUSTER)[:4] + number(1, kind) + fixed(2, high)
                + fixed(3, low) + number(4, 1) + number(5, self.sequence) + fields)
        source = (socket.IPPROTO_IP, IP_PKTINFO, struct.pack("i4s4x", 0, address))
        self.udp.sendmsg([data + tomorrow.checksum(data)], [source], 0, (self.agent, tomorrow.PORT))

    def run(self, pipe: Connection) -> None:
        self.pipe.close()
        prober = next(iter(self.ids))
        asked: dict[int, float] = {}
        delays, probes = [], 0
        next_ping = time.monotonic()
        while True:
            ready, _, _ = select.select([self.udp, pipe], [], [],
                                        max(0, next_ping - time.monotonic()))
            now = time.monotonic()
            if self.udp in ready:
                data, [(_, _, info)], _, _ = self.udp.recvmsg(2000, 64)
                packet = parse(data[6:-8])
                if packet[1] == PING:
                    probes += 1
                    self.send(info[8:12], ACK, number(12, packet[5]))
                elif packet[1] == PART and (flight := flight_of(packet[24])):
                    has_it = b"\3" + varint(flight) + b"\1"
                    self.send(info[8:12], PART, number(23, packet[23]) + nested(24, has_it))
                elif packet[1] == ACK and packet.get(12) in asked:
                    delays.append(now - asked.pop(packet[12]))
            elif pipe in ready:
                try:
                    pipe.recv()
                except EOFError:
                    return
                pipe.send((delays, sum(now - at > 1 for at in asked.values()), probes))
                asked = {key: at for key, at in asked.items() if now - at <= 1}
                delays, probes = [], 0
            if now >= next_ping:
                self.send(prober, PING, fixed(9, self.agent_hi))
                asked[self.sequence] = now
                next_ping = now + PING_EVERY_S
