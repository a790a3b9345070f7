"""Retained values above 64 KiB, with real agents: alone, and beside a released program."""

import contextlib
import glob
import http.client
import json
import subprocess
import time
import unittest

import hosts
import releases
from cluster import UNREADABLE, Cluster
from tests.harness import agents
from tests.harness import programs

MIB = 1 << 20
READ_ONLY = ".read-only"  # the socket for readers
# As JSON, the second one has almost six times its size.
VALUES = {"api": b"".join(b"%09d\n" % n for n in range(10_100)),
          "full": b"".join(b"%c\1\2\3\4\5\6\7" % (n % 127) for n in range(MIB // 8))}


def send(host: hosts.Host, key: str, value: bytes, *flags: str) -> tuple[int, str]:
    return host.run("send config - --retain", f"--key={key}", *flags, stdin=value.decode())


def expect_values(host: hosts.Host, values: dict[str, bytes]) -> None:
    def fault() -> str:
        events = host.ask("GET", "/v1/retained")["events"]
        held = {event["key"]: event["payload"].encode() for event in events}
        return "" if held == values else f"{host.name} has {list(held)}, not {list(values)}"

    agents.wait_for(fault)


def get(host: hosts.Host, path: str, accept: str) -> http.client.HTTPResponse:
    connection = agents.Connection(host.socket)
    connection.request("GET", path, headers={"Accept": accept, "Connection": "close"})
    return connection.getresponse()


def story(host: hosts.Host, last: str) -> list[str]:
    """What a reader gets from the start until the event `last`: names, keys, and "gap"."""
    seen: list[str] = []
    with get(host, "/v1/events?type=user&from_start=1", "application/jsonl") as stream:
        end = time.monotonic() + agents.DEADLINE
        while last not in seen:
            assert time.monotonic() < end and (stream.peek(1)), f"{host.name} has only {seen}"
            if stream.peek(1).startswith(b" "):  # a heartbeat
                stream.read(1)
                continue
            event = json.loads(stream.readline())
            if event["type"] != "hello":
                seen.append(event.get("key") or event.get("name") or event["type"])
            if event.get("key") in VALUES:
                assert event["payload"].encode() == VALUES[event["key"]], event["key"]
    return seen


def versions_check(host: hosts.Host) -> dict[str, str]:
    checks = host.ask("POST", "/v1/doctor")["checks"]
    return next(check for check in checks if check["name"] == "versions")


class LargeValues(unittest.TestCase):
    """The tests are one story, in the order of their names."""
    old = new = ""
    is_sealed = False

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.enterClassContext(Cluster(cls.new, cls.is_sealed))
        cls.sender, cls.holder, cls.back, cls.away, cls.late = cls.cluster.hosts
        for host in cls.cluster.hosts[:4]:
            host.install(cls.new)
            host.start()

    def replace(self, host: hosts.Host, program: str) -> None:
        host.kill()
        host.install(program)
        host.start()

    def test_1_all_members_get_large_values(self) -> None:
        self.assertEqual(send(self.sender, "small", b"on", "--wait=4")[0], 0)
        self.away.succeeds("restart")  # it has written the event
        self.away.kill()
        for key, value in VALUES.items():
            status, text = send(self.sender, key, value)
            self.assertEqual(status, 0, text)
        self.assertIn("has 1048577 bytes", send(self.sender, "more", b"x" * (MIB + 1))[1])
        with contextlib.closing(agents.Connection(self.sender.socket + READ_ONLY)) as reader:
            reader.request("POST", "/v1/user-events", b" " * MIB)
            self.assertEqual(reader.getresponse().status, 403)
        agents.wait_for(lambda: self.sender.run("send after")[0] and "events come too fast")
        for host in self.sender, self.holder, self.back:
            self.assertEqual(story(host, "after"), ["small", "api", "full", "after"])
            expect_values(host, {"small": b"on", **VALUES})
        self.assertIn("(1048576 bytes)", self.holder.run("retained")[1])

    def test_2_older_members_miss_only_the_large_values(self) -> None:
        self.replace(self.back, self.old)
        self.replace(self.away, self.old)
        self.late.install(self.old)
        self.late.start()
        expect_values(self.late, {"small": b"on"})
        self.sender.succeeds("send", "last")
        for host in self.back, self.away:
            seen = story(host, "last")
            self.assertIn(seen, [["small", *["gap"] * n, "after", "last"] for n in (1, 2)])
            expect_values(host, {"small": b"on"})
        self.assertNotIn("gap", story(self.late, "last"))

    def test_3_doctor_and_send_name_the_older_members(self) -> None:
        agents.wait_for(lambda: [name for name in ("n3", "n4", "n5")
                                 if name not in versions_check(self.holder).get("finding", "")])
        check = versions_check(self.holder)
        self.assertEqual(check["result"], "wrong")
        for part in "n3", "n4", "n5", "config --key api", "config --key full":
            self.assertIn(part, check["finding"])
        status, text = send(self.holder, "more", VALUES["api"])
        self.assertEqual(status, 1)
        self.assertRegex(text, "101000 bytes, but the member n[345] reads at most 65536")

    def test_4_a_small_value_replaces_a_large_one_everywhere(self) -> None:
        self.assertEqual(send(self.holder, "api", b"short")[0], 0)
        expect_values(self.back, {"small": b"on", "api": b"short"})
        for host in self.cluster.hosts:
            with get(host, "/metrics", "*/*") as answer:
                rejected = [line for line in answer.read().decode().split("\n")
                            if "rejected" in line and not line.endswith(" 0")
                            and any(f'"{reason}"' in line for reason in UNREADABLE)]
            self.assertEqual(rejected, [], host.name)

    def test_5_upgraded_members_get_the_large_values(self) -> None:
        values = {"small": b"on", "api": b"short", "full": VALUES["full"]}
        self.back.succeeds("restart")  # it has written the short value
        for host in self.away, self.late:
            self.replace(host, self.new)
            expect_values(host, values)
        for host in self.cluster.hosts:
            host.kill()
        self.back.peers = []
        self.back.tolerance = 1  # it waits that long for the others
        self.replace(self.back, self.new)  # alone, so it has them from its disk
        expect_values(self.back, values)
        self.assertEqual(glob.glob(f"{self.cluster.folder.name}/*/data/*.damaged*"), [])


def reads_large_values(program: str) -> bool:
    version = subprocess.check_output([program, "--version"], text=True).split()[1]
    return tuple(int(part) for part in version.split(".")) >= (0, 8, 0)


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    """Each older release is tried plain and sealed."""
    suite = unittest.TestSuite()
    for release, released_program in releases.all_programs().items():
        if reads_large_values(released_program):
            continue
        for kind in ("plain", "sealed"):
            case = type(f"large_{kind}_with_{release}", (LargeValues,), {
                "old": released_program, "new": programs.tested(), "is_sealed": kind == "sealed"})
            suite.addTests(loader.loadTestsFromTestCase(case))
    return suite
