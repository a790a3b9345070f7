"""How to install, ask and command Serf, for the comparison in bench/recovery."""

import json
import socket
from typing import Any, BinaryIO

from machines import AGENT, Machine
from products import Product, Result
from units import UnitFile
from views import Row, Rows

# In MessagePack: the handshake of Serf's RPC, and the command `members`.
_REQUEST = (b"\x82\xa7Command\xa9handshake\xa3Seq\0\x81\xa7Version\1"
            b"\x82\xa7Command\xa7members\xa3Seq\1")


def _unpack(stream: BinaryIO) -> Any:
    """The part of MessagePack that Serf's answers use. Strings stay bytes, except as keys."""
    def number(size: int) -> int:
        return int.from_bytes(stream.read(size), "big")

    if not (first := stream.read(1)):
        raise OSError("no whole answer")
    tag = first[0]
    if tag < 0x80 or 0xCC <= tag <= 0xD3:
        return tag if tag < 0x80 else number(1 << (tag & 3))
    if tag < 0x90 or tag == 0xDE:
        return {_unpack(stream).decode(): _unpack(stream)
                for _ in range(tag & 15 if tag < 0x90 else number(2))}
    if tag < 0xA0 or tag == 0xDC:
        return [_unpack(stream) for _ in range(tag & 15 if tag < 0xA0 else number(2))]
    if tag < 0xC0 or tag in (0xC4, 0xD9, 0xDA):
        return stream.read(tag & 31 if tag < 0xC0 else number(2 if tag == 0xDA else 1))
    return None


class Serf(Product):
    """Default timing, and the settings that make it act most like Muster's package."""

    def _command(self, host: Machine, *words: str) -> list[str]:
        return ["serf", *words]

    def install(self, host: Machine) -> None:
        host.write("json", json.dumps({
            "node_name": host.facts.name, "encrypt_key": self.key,
            "snapshot_path": f"{host.data}/snapshot", "tags_file": f"{host.data}/tags",
            "rejoin_after_leave": True, "leave_on_terminate": True, "retry_interval": "5s",
            "retry_join": [seed for seed in self.seeds if seed != host.facts.ip]}))
        host.install(AGENT, UnitFile(["serf", "agent", f"-config-file={host.home}/json"], 2, (0,)))

    def look(self, host: Machine) -> tuple[str, Rows]:
        with (host.entered(), socket.create_connection(("127.0.0.1", 7373), 8) as connection,
              connection.makefile("rb") as stream):
            connection.sendall(_REQUEST)
            members = [_unpack(stream) for _ in range(3)][2]["Members"]
        return host.facts.name, {member["Name"].decode(): Row(
            member["Name"].decode(), member["Status"].decode(),
            socket.inet_ntoa(member["Addr"][-4:]),
            {name: value.decode() for name, value in (member["Tags"] or {}).items()})
            for member in members}

    def set_tag(self, host: Machine, value: str) -> bool:
        return bool(self.run(host, "tags", "-set", f"tag={value}"))

    def force_leave(self, host: Machine, name: str, prunes: bool) -> Result:
        return self.run(host, "force-leave", *(["-prune"] if prunes else []), name)
