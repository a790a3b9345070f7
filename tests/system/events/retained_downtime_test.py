"""More than a week of downtime changes no retained value. libfaketime sets the agents' clocks."""

import glob
import re

import pytest

from tests.harness.rack import Host
from tests.harness.rack import RackTest
from tests.harness.rack import ReleasedTest
from tests.harness.rack import meet
from tests.harness.rack import save
from tests.harness.rack import stays
from tests.harness.rack import until

pytestmark = pytest.mark.unsanitized("preloads libfaketime")

WARNING = "removed keys may return"
LARGE = "x" * 100_000


def start_on_day(day: int, *hosts: Host) -> None:
    """Kills the agents that still run, so that no member has left."""
    for host in hosts:
        if hasattr(host, "agent"):
            host.kill()
    for host in hosts:
        host.start(f"LD_PRELOAD={glob.glob('/usr/lib/*/faketime/libfaketimeMT.so.1')[0]}",
                   f"FAKETIME=+{day}d", "FAKETIME_DONT_FAKE_MONOTONIC=1", "NO_FAKE_STAT=1",
                   "FAKETIME_FORCE_MONOTONIC_FIX=0")


def values(host: Host) -> dict[str, str]:
    return {each["key"]: each["payload"] for each in host.ask("GET", "/v1/retained")["events"]}


def flush(host: Host) -> None:
    """Returns when the agent has stored all that it has received."""
    until(lambda: host.ask("POST", "/v1/user-events", {"name": "flush"}).get("unsaved"), None)


def put(hosts: list[Host], key: str, value: str) -> None:
    hosts[0].ask("POST", "/v1/user-events",
                 {"name": "config", "key": key, "payload": value, "retain": True})
    for host in hosts:
        until(lambda: values(host).get(key, "") == value)
        flush(host)


class RetainedDowntimeTest(RackTest):
    def test_a_cluster_keeps_its_values_through_8_days_of_downtime(self) -> None:
        hosts = self.rack.start(2)
        put(hosts, "db", "prod")
        put(hosts, "large", LARGE)
        save(hosts)
        for day in 8, 16:
            start_on_day(day, *hosts)
            put(hosts, "day", str(day))
            for host in hosts:
                self.assertEqual(values(host), {"db": "prod", "large": LARGE, "day": str(day)})
                self.assertNotIn(WARNING, host.log())
                self.assertEqual(glob.glob(f"{host.data}/events-of-*"), [])

    def test_a_key_stays_removed_after_9_days_of_downtime(self) -> None:
        first, absent = hosts = self.rack.start(2)
        put(hosts, "db", "prod")
        put(hosts, "access", "granted")
        absent.kill()
        put([first], "access", "")
        for _ in range(2):  # the second start reads what the first one has kept
            start_on_day(9, first)
            flush(first)
        # Only a host that never had the value can still pass on its removal.
        heir = self.rack.add()
        start_on_day(9, heir)
        until(lambda: (values(heir), heir.why_not("ready")), ({"db": "prod"}, ""))
        flush(heir)
        first.kill()
        start_on_day(9, heir, absent)
        absent.succeeds(f"join {heir.ip}")
        until(lambda: values(absent), {"db": "prod"})
        stays(lambda: values(heir), {"db": "prod"}, seconds=1)
        self.assertNotIn(WARNING, absent.log())


class ReleasedDowntimeTest(ReleasedTest):
    def add_older(self) -> Host:
        host: Host = self.rack.add()
        host.program = self.level_5_release
        host.start()
        return host

    def test_downtime_after_an_older_version_warns_once(self) -> None:
        host = self.add_older()
        put([host], "access", "granted")
        host.program = self.rack.program
        for day in 8, 16:
            start_on_day(day, host)
            flush(host)
            until(lambda: host.log().count(WARNING), 1)
        listing, removal = re.findall("'muster (.*?)'", re.search(f"{WARNING}.*", host.log())[0])
        host.says(listing, 0, "access")
        host.succeeds(removal.replace("NAME", "config").replace("KEY", "access"))
        self.assertEqual(values(host), {})

    def test_downtime_with_an_older_member_warns_until_it_is_upgraded(self) -> None:
        (host,), older = self.rack.start(1), self.add_older()
        meet(hosts := [host, older])
        put(hosts, "db", "prod")
        save(hosts)
        older.kill()
        start_on_day(6, host)  # alone, it sees only its own protocol level
        flush(host)
        self.assertNotIn(WARNING, host.log())
        older.program = self.rack.program
        start_on_day(14, *hosts)
        for each in hosts:
            until(lambda: each.log().count(WARNING), 1)
        meet(hosts)
        for each in hosts:  # the level is recorded only after the synchronization
            until(lambda: each.request("GET", "/v1/retained").headers.get("Muster-Warning"), None)
        put(hosts, "db", "new")
        start_on_day(22, *hosts)
        stays(lambda: [each.log().count(WARNING) for each in hosts], [1, 1], seconds=1)
