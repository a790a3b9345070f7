"""A query accounts for a member that is too old for it, and sends that member nothing."""

import unittest

import releases
from cluster import Cluster
from own_addresses_test import version_of
from tests.harness import agents
from tests.harness import programs


class Queries(unittest.TestCase):
    old = new = ""

    def test_an_older_member_is_reported_as_too_old_and_is_not_queried(self) -> None:
        cluster = self.enterContext(Cluster(self.new, False))
        asking, other, older = cluster.hosts[:3]
        for host, program in (asking, self.new), (other, self.new), (older, self.old):
            host.install(program)
            host.start()
        agents.wait_for(lambda: "" if len(asking.ask("GET", "/v1/members")["members"]) == 3
                        else "not all have joined")
        rejected = older.ask("GET", "/v1/status")["rejected"]

        timeout = f"{agents.DEADLINE}s"
        answer = asking.ask("POST", "/v1/queries", {"name": "version", "timeout": timeout})
        self.assertEqual({each["member"]["name"]: each["result"] for each in answer["results"]},
                         {asking.name: "no_handler", other.name: "no_handler",
                          older.name: "too_old"})
        self.assertFalse(answer["timed_out"])

        rows = asking.ask("GET", f"/v1/status/all?timeout={timeout}")["members"]
        self.assertEqual([row["result"] for row in rows], ["answered", "answered", "too_old"])
        self.assertEqual(rows[2]["version"], ".".join(map(str, version_of(self.old))))
        self.assertEqual(older.ask("GET", "/v1/status")["rejected"].get("malformed", 0),
                         rejected.get("malformed", 0))


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    suite = unittest.TestSuite()
    for release, released_program in releases.all_programs().items():
        if version_of(released_program) < (0, 10, 0):
            case = type(f"queries_with_{release}", (Queries,),
                        {"old": released_program, "new": programs.tested()})
            suite.addTests(loader.loadTestsFromTestCase(case))
    return suite
