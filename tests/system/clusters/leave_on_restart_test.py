"""A restart with another cluster name leaves the old cluster, unless the restart is rejected."""

from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import places
from tests.harness.rack import stays
from tests.harness.rack import until


def start_with_file(rack, text="", joins=True):
    host = rack.add()
    configure(host, text)
    host.flags = [f"--config={host.data}.toml", *(host.flags if joins else [])]
    host.start()
    return host


def configure(host, text):
    with open(f"{host.data}.toml", "w", encoding="utf-8") as file:
        file.write(text)


class LeaveOnRestartTest(RackTest):
    def test_a_restart_into_another_cluster_leaves_the_old_one(self):
        [first] = self.rack.start(1)
        moved, absent = start_with_file(self.rack), start_with_file(self.rack)
        meet(self.rack.hosts)
        moved.says("restart", 0)
        first.says("history", 0, "n2 restarted")
        assert "n2 left" not in first.said, "the name was the same"
        absent.says("away --for 5m", 0)
        for host in (moved, absent):
            configure(host, 'cluster = "shop"')
            assert host.muster("restart").startswith("0 ")
            host.says("status", 0, "shop")
            assert host.agent.poll() is None
        until(lambda: first.members("left"), places([moved, absent]))
        stays(lambda: first.members("left"), places([moved, absent]))
        moved.says(f"join {absent.ip}", 0)
        meet([moved, absent])

    def test_a_rejected_restart_does_not_leave_the_cluster(self):
        self.rack.start(1)
        host = start_with_file(self.rack)
        meet(self.rack.hosts)
        configure(host, 'cluster = "shop"\nforget-after = "soon"')
        host.says("restart", 1)
        stays(self.rack.hosts[0].members, places(self.rack.hosts), seconds=1)
