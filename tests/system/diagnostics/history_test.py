"""What `muster history` shows about joins, restarts and planned downtime."""

from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import save


class HistoryTest(RackTest):
    def test_a_join_just_after_a_restart_is_listed_and_no_gap_is_reported(self):
        first, _ = self.rack.start(2)
        save([first])
        first.succeeds("restart")
        third = self.rack.add("--http=10.22.0.99:7980")
        assert third.launch().wait(DEADLINE) != 0
        third.flags.pop()
        third.start()
        first.says("history", 0, "n3", "joined")
        assert "missing" not in third.muster("history")

    def test_planned_downtime_and_leaves_are_listed(self):
        first, second = self.rack.start(2)
        second.says("away --for 5m", 0, "away until")
        first.says("why n2", 0, "is away for planned downtime")
        first.says("history", 0, "so far - n2 was away")
        second.says("away --for 0s", 0)
        second.stop()
        first.says("history", 0, "s - n2 was away", "- - n2 left")
        second.start()
        first.says("history", 0, "s - n2 left")
