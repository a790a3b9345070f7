"""Commands accept the ID of a member that a reinstalled host has replaced."""

from tests.harness import agents
from tests.harness.rack import RackTest


class ReplacedMemberIdTest(RackTest):
    def test_the_id_of_a_replaced_member_is_still_known_after_its_successor_leaves(self):
        first, host = self.rack.start(2)
        old = host.get("/v1/status")["id"]
        host.stop()
        host.reinstall()
        first.says("wait --for alive=n2", 0)
        host.stop()
        agents.wait_for(lambda: old in first.request("GET", "/v1/members").text)
        for line in f"wait --for left={old}", f"member {old}", f"force-leave {old} --prune":
            first.succeeds(line)
        self.assertEqual(first.run(f"wait --for left={'0' * 31}1")[0], 3)
