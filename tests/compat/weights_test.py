"""The last release without weights and maintenance, beside this program and in its folders."""

import unittest
from pathlib import Path

import releases
from cluster import Cluster
from own_addresses_test import expect
from tests.harness import agents
from tests.harness import programs


class Weights(unittest.TestCase):
    def setUp(self):
        self.old, self.new = releases.all_programs()[releases.COMMITS[4]], programs.tested()
        self.owner, self.reader = self.enterContext(Cluster(self.new, False)).hosts[:2]
        for host in self.owner, self.reader:
            host.install(self.new)
            host.start()
        self.owner.ask("PUT", "/v1/services/api:9000", {"status": "up", "weight": 3})
        self.up = {"api": f"{self.owner.address}:9000"}
        expect(self.reader, self.up)

    def test_a_reader_is_rolled_back_and_sees_maintenance(self):
        self.reader.stop()
        self.assertIn('"weight":3', Path(self.reader.data, "servers.jsonl").read_text())
        self.reader.install(self.old)
        self.reader.start()
        expect(self.reader, self.up)
        self.assertNotIn("servers.lost", self.reader.log())
        self.owner.succeeds("maintenance api:9000")
        draining = "/v1/services?status=draining"
        agents.wait_for(lambda: not self.reader.ask("GET", draining)["services"])

    def test_a_weight_outlasts_a_rollback_of_its_owner(self):
        for program in self.old, self.new:
            self.owner.install(program)
            self.owner.succeeds("restart")
            expect(self.owner, self.up)
        service, = self.owner.ask("GET", "/v1/services")["services"]
        self.assertEqual(service["weight"], 3)
