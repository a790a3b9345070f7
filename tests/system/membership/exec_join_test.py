"""Peer discovery through a command: `--join exec:COMMAND`."""

from tests.harness.machine import runs
from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import until


class ExecJoinTest(RackTest):
    def test_an_agent_joins_the_peers_that_a_command_prints(self):
        first, second, third = self.rack.add(), self.rack.add(), self.rack.add()
        peers, marks = f"{self.rack.folder}/peers", f"{self.rack.folder}/pids"
        first.flags = third.flags = []
        first.start()
        second.flags = []
        second.start(f"MUSTER_JOIN=exec:cat {peers} # a,secret")
        assert "secret" not in second.says("status", 0, "exec:cat ...: exit code 1", "No such file")
        write(peers, f"None\r\n{second.ip}\t{first.ip}\r\n")
        meet([first, second])
        assert "secret" not in second.log()

        third.flags = [f"--join=exec:echo $$ >>{marks}; exec sleep 999"]
        third.start()
        refusal = third.get("/v1/join", "POST", f'{{"addresses": ["exec:cat {peers}"]}}')
        assert "only --join" in refusal["error"]["message"], refusal
        third.says(f"join 'exec:echo {first.ip}'", 0, "joined")
        third.says("restart", 0)
        until(lambda: [runs(pid) for pid in read(marks).split()], [False, True])
        third.stop()
        until(lambda: any(map(runs, read(marks).split())), False)
