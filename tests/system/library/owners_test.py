"""Embedded members choose owners as the agents and the manual's algorithm do."""

import re

from tests.harness import agents
from tests.harness.programs import TOP
from tests.harness.rack import read
from tests.harness.rack import until
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import settings_of
from tests.system.library.embedded import statuses

KEYS = [f"user:{number}" for number in range(60)]


def of_the_manual(key, servers):
    code = {}
    exec(re.search(r"```python\n(.*?)```", read(f"{TOP}/src/manual/owners.md"), re.S)[1], code)
    candidates = [(each["member"]["name"], each["zone"], each["address"]) for each in servers]
    return [address for _, _, address in code["owners"](key, candidates, 2)]


def ring_of(member):
    return [[each.address for each in member.owners(key, 2, service="cache")] for key in KEYS]


class OwnersTest(LibraryTest):
    def test_library_agent_and_manual_agree_on_the_owners_even_after_restarts(self):
        agent = self.start_agent()
        first, second, third = (self.start_member(f"zone={zone}") for zone in "aab")
        for member, port in (first, 1), (first, 2), (second, 1), (third, 1):
            member.offer(f"cache:{port}")
        agent.says("services --status up --expect 4", 0)
        servers = agent.ask("GET", "/v1/services")["services"]
        ring = [of_the_manual(key, servers) for key in KEYS]
        until(lambda: ring_of(first), ring)
        self.assertEqual([agent.run("owners --count 2 --service cache -o address", key)[1].split()
                          for key in KEYS], ring)
        for _ in range(20):
            second.leave(agents.DEADLINE)
            second.close()
            second.open(*settings_of(second.host), "zone=a")
            second.ready(agents.DEADLINE)
            second.offer("cache:1")
        until(lambda: ring_of(first), ring)
        until(lambda: statuses(agent, "n3"), ["alive", "left"])
        for member in first, second:
            until(lambda: len(member.members()), 5)
            until(lambda: len(member.members("cache")) <= 5)
        agent.says("owners k --count 65", 2, "from 1 to 64")
        agent.says("owners k --count 5", 0, "only 4 of 5")
        agent.says("owners k --service none", 3, "there is no owner")
