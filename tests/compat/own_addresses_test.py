"""A released program never shows a service at a wrong address, also after a rollback."""

import subprocess
import unittest

import hosts
import releases
from cluster import Cluster
from tests.harness import agents
from tests.harness import programs

OWN = "127.38.1.1"


def shown(host: hosts.Host) -> dict[str, str]:
    answer = host.ask("GET", "/v1/services")
    usable = [each for each in answer["services"] if each["status"] == "up"]
    return {each["service"]: each["address"] for each in usable + answer.get("kept", [])}


def expect(host: hosts.Host, wanted: dict[str, str]) -> None:
    agents.wait_for(lambda: "" if shown(host) == wanted else f"{host.name} shows {shown(host)}")


class OwnAddresses(unittest.TestCase):
    """The tests are one story, in the order of their names."""
    old = new = ""
    skips_them = True  # false: it would refuse the whole set, so they are not sent

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.enterClassContext(Cluster(cls.new, False))
        cls.owner, cls.reader, cls.older = cls.cluster.hosts[:3]
        for host in cls.owner, cls.reader:
            host.install(cls.new)
            host.start()
        cls.plain = {"api": f"{cls.owner.address}:9000"}
        cls.both = cls.plain | {"web": f"{OWN}:8080"}

    def replace(self, host: hosts.Host, program: str) -> None:
        host.agent.terminate()
        host.agent.wait()
        host.install(program)
        host.start()

    def test_1_an_older_member_misses_only_services_with_their_own_address(self) -> None:
        self.owner.ask("PUT", "/v1/services/api:9000", {"status": "up"})
        self.owner.ask("PUT", "/v1/services/web:8080", {"address": OWN})
        expect(self.reader, self.both)
        self.older.install(self.old)
        self.older.start()
        expect(self.older, self.plain)
        self.owner.ask("PUT", "/v1/services/api:9000", {"status": "down"})
        expect(self.older, {})
        self.owner.ask("PUT", "/v1/services/api:9000", {"status": "up"})
        expect(self.older, self.plain)
        expect(self.reader, self.both if self.skips_them else self.plain)

    def test_1_an_older_member_sees_maintenance_and_a_service_with_a_weight(self) -> None:
        self.owner.ask("PUT", "/v1/services/api:9000", {"weight": 3})
        self.owner.succeeds("maintenance api:9000 --reason disk")
        draining = "/v1/services?status=draining"
        agents.wait_for(lambda: not self.older.ask("GET", draining)["services"])
        self.owner.succeeds("maintenance api:9000 --end")
        expect(self.older, self.plain)
        self.owner.ask("DELETE", "/v1/services/api:9000")  # a PUT would keep the weight
        self.owner.ask("PUT", "/v1/services/api:9000", {"status": "up"})
        self.owner.ask("PUT", "/v1/services/spare:9100", {"weight": 4, "status": "draining"})
        for line in ("maintenance a:1", "owners key",
                     "run --service a:1 --weight 2 --check exec:true -- sleep 9",
                     "feed prometheus --service api --status up --to - --once"):
            done = subprocess.run([self.new, hosts.TIMEOUT, *self.older.command(line)[1:]],
                                  capture_output=True)
            self.assertIn(b"requires Muster 0.11.0", done.stderr)

    def test_2_doctor_and_owner_name_the_older_member(self) -> None:
        checks = self.owner.ask("POST", "/v1/doctor")["checks"]
        row, = (check for check in checks if check["name"] == "service addresses")
        self.assertEqual(row["result"], "wrong")
        self.assertIn(self.older.name, row["finding"])
        notes = [(each["result"], self.older.name in each["finding"])
                 for each in checks if each["name"] == "weights"]
        self.assertEqual(notes, [] if self.skips_them else [("ok", True)])
        self.assertIn(self.older.name, self.owner.ask("GET", "/v1/owner/a?service=web")["warning"])

    def test_3_an_upgraded_member_sees_services_with_their_own_address(self) -> None:
        self.replace(self.older, self.new)
        expect(self.older, self.both)
        expect(self.reader, self.both)

    def test_4_a_rollback_hides_services_with_their_own_address(self) -> None:
        self.replace(self.reader, self.old)
        expect(self.reader, self.plain)
        self.replace(self.owner, self.old)
        for host in self.owner, self.reader, self.older:
            expect(host, self.plain)

    def test_5_a_second_upgrade_restores_the_hidden_services(self) -> None:
        for host in self.reader, self.owner:
            self.replace(host, self.new)
        expect(self.reader, self.both)
        spare, = self.owner.ask("GET", "/v1/services?status=draining")["services"]
        self.assertEqual(spare["weight"], 4)


def version_of(program: str) -> tuple[int, ...]:
    version = subprocess.check_output([program, "--version"], text=True).split()[1]
    return tuple(int(part) for part in version.split("."))


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    suite = unittest.TestSuite()
    for release, released_program in releases.all_programs().items():
        version = version_of(released_program)
        if version >= (0, 10, 0):
            continue
        case = type(f"own_addresses_with_{release}", (OwnAddresses,), {
            "old": released_program, "new": programs.tested(), "skips_them": version >= (0, 4, 0)})
        suite.addTests(loader.loadTestsFromTestCase(case))
    return suite
