"""Hosts on a switch. Each has a network namespace, so it can lose packets or change its address."""

import collections
import contextlib
import ctypes
import dataclasses
import fcntl
import os
import select
import struct
import subprocess
import threading
import time
from collections.abc import Iterable, Iterator

from tests.harness.agents import Failure
from tests.harness.networks import CLONE_NEWNET

_LIBC = ctypes.CDLL(None, use_errno=True)
_TUNSETIFF, _IFF_TAP, _IFF_NO_PI = 0x400454CA, 0x0002, 0x1000


def sh(script: str) -> None:
    subprocess.run(["sh", "-ec", script], check=True, stdin=subprocess.DEVNULL)


def until_running(interface: str) -> str:
    """A command that waits for a new link. Until it is running, members ignore its addresses."""
    return (f"timeout 60 sh -c 'until ip link show {interface} | grep -q \"state UP\"; "
            "do sleep 0.01; done'")


def prepare(folder: str) -> None:
    """Makes a private /run with this folder. The name server of all hosts becomes 127.0.0.1.

    Call it only in a mount namespace of its own, and before the first switch.
    """
    sh(f"mount -t tmpfs -o mode=755 hosts /run; mkdir {folder}; ip netns add first")
    if os.path.islink("/etc/resolv.conf") and not os.path.exists("/etc/resolv.conf"):
        sh('install -D /dev/null "$(readlink -m /etc/resolv.conf)"')
    for name, text in (("hosts", "127.0.0.1 localhost"), ("resolv.conf", "nameserver 127.0.0.1")):
        sh(f"echo {text} > {folder}/{name}; mount --bind {folder}/{name} /etc/{name}")


class Namespace:
    """A new network namespace with a name."""

    def __init__(self, name: str) -> None:
        self.name = name
        self._path = f"/run/netns/{name}"
        self.words = ["nsenter", f"--net={self._path}"]  # in front of a command that runs there
        subprocess.run(["ip", "netns", "add", name], check=True)

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """Moves this thread there, for its new sockets and programs. Raises OSError if deleted."""
        with open("/proc/thread-self/ns/net", "rb") as home, open(self._path, "rb") as there:
            if _LIBC.setns(there.fileno(), CLONE_NEWNET):
                raise OSError(ctypes.get_errno(), f"cannot enter the network {self.name}")
            try:
                yield
            finally:
                _LIBC.setns(home.fileno(), CLONE_NEWNET)

    def sh(self, script: str) -> None:
        with self.entered():
            sh(script)

    def ip(self, *lines: str) -> None:
        """Runs commands of `ip`."""
        self._feed(["ip", "-batch", "-"], lines)

    def nft(self, *lines: str) -> None:
        """Replaces all rules of nftables in one transaction."""
        self._feed(["nft", "-f", "-"], ["flush ruleset", *lines])

    def _feed(self, command: list[str], lines: Iterable[str]) -> None:
        text = "".join(f"{line}\n" for line in lines)
        with self.entered():
            done = subprocess.run(command, input=text, text=True, capture_output=True)
        if done.returncode:
            raise Failure(f"{command[0]} in {self.name}: {done.stderr}{text}")

    def add_tap(self, name: str) -> int:
        """Returns the descriptor of a new TAP interface, which exists until that is closed."""
        with self.entered():
            tap = os.open("/dev/net/tun", os.O_RDWR)
            fcntl.ioctl(tap, _TUNSETIFF, struct.pack("16sH22x", name.encode(),
                                                     _IFF_TAP | _IFF_NO_PI))
        return tap

    def delete(self) -> None:
        subprocess.run(["ip", "netns", "delete", self.name], check=True)


@dataclasses.dataclass(frozen=True)
class Drop:
    """A switch drops IPv4 packets from these ports to those, if they match."""
    sources: frozenset[str]
    targets: frozenset[str]
    match: str = ""  # in the words of nftables


class Switch(Namespace):
    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.ip("link add br0 up type bridge")

    def filter(self, drops: Iterable[Drop]) -> None:
        """Replaces the filter. Unlike the firewall of a host, it stays when that host boots."""
        self.nft("table bridge t {", "chain c {", "type filter hook forward priority 0", *(
            f"iifname {{ {', '.join(drop.sources)} }} oifname {{ {', '.join(drop.targets)} }} "
            f"ether type ip {drop.match} drop" for drop in drops), "}", "}")


def _forward(ends: tuple[int, int], delay: float, stop: threading.Event) -> None:
    """Copies each frame to the other TAP interface after `delay` seconds."""
    frames: collections.deque[tuple[float, int, bytes]] = collections.deque()
    while not stop.is_set():
        wait = max(0, frames[0][0] - time.monotonic()) if frames else 0.1
        for end in select.select(ends, [], [], wait)[0]:
            other = ends[1] if end == ends[0] else ends[0]
            frames.append((time.monotonic() + delay, other, os.read(end, 65536)))
        while frames and frames[0][0] <= time.monotonic():
            _, end, frame = frames.popleft()
            os.write(end, frame)


class Network(Namespace):
    """The network of one host: its interface eth0, with a cable to a port of the switch."""

    def __init__(self, switch: Switch, port: str, address: str, mac: str = "") -> None:
        """A host that boots again needs its former `mac`, which its neighbours remember."""
        super().__init__(f"{switch.name}-{port}")
        self._switch, self._port = switch, port
        self.ip(f"link add eth0 {f'address {mac}' if mac else ''} type veth "
                f"peer name {port} netns {switch.name}",
                "link set lo up", "link set eth0 up", f"address add {address}/24 dev eth0")
        switch.ip(f"link set {port} master br0 up")
        self.sh(until_running("eth0"))

    def drop(self, *rules: str) -> None:
        """Replaces the firewall for what comes in."""
        self.nft("table ip t {", "chain c {", "type filter hook input priority 0",
                 *(f"{rule} drop" for rule in rules), "}", "}")

    def move(self, old: str, new: str) -> None:
        self.ip(f"address del {old}/24 dev eth0", f"address add {new}/24 dev eth0")

    @contextlib.contextmanager
    def delayed(self, address: str, round_trip: float) -> Iterator[None]:
        """Replaces the cable with a slow one, without netem. Afterwards, the host has no cable."""
        self.unplug()
        ends, stop = (self.add_tap("eth0"), self._switch.add_tap(self._port)), threading.Event()
        self.ip("link set eth0 up", f"address add {address}/24 dev eth0")
        self._switch.ip(f"link set {self._port} master br0 up")
        thread = threading.Thread(target=_forward, args=(ends, round_trip / 2, stop))
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()
            for end in ends:
                os.close(end)

    def unplug(self) -> None:
        """For good: no packet leaves the host any more."""
        self._switch.ip(f"link del {self._port}")

    def processes(self) -> list[int]:
        """The ids of the other processes that run in this network."""
        own, found = os.stat(self._path), []
        for name in os.listdir("/proc"):
            with contextlib.suppress(OSError):
                if name.isdigit() and os.path.samestat(os.stat(f"/proc/{name}/ns/net"), own):
                    found.append(int(name))
        return [pid for pid in found if pid != os.getpid()]
