"""Commands that wait or watch: their filters, and their behavior while a list may be stale."""

import concurrent.futures

from tests.harness.rack import RackTest
from tests.harness.rack import TIMEOUT
from tests.harness.rack import until

UP = "wait --for service=web>=1"


def register(host, version):
    body = f'{{"tags": {{"v": "{version}", "env": "prod"}}}}'
    assert host.get("/v1/services/web:80", "PUT", body).get("service") == "web"


class WaitAndWatchTest(RackTest):
    def test_wait_counts_only_the_selected_instances(self):
        first, = self.rack.start(1)
        second = self.rack.add()
        register(first, 1)
        waiting = [first.spawn(*first.command(f"{UP} {TIMEOUT} {flags}")) for flags in (
            "--member n2", f"--member {second.ip}", "--tag v=2 --tag env=p.*")]
        first.says(f"{UP} --member n2 --timeout 1s", 4, "was not met", "n2")
        first.says("wait --for service=web==0 --member n2", 3, "n2")
        second.start()
        first.says("wait --for service=web==0 --member n2", 0)
        first.says(f"{UP} --member n1 --tag v=2 --timeout 1s", 4, "0 instances up on n1 with v=2")
        assert [each.poll() for each in waiting] == [None] * 3
        register(second, 2)
        until(lambda: [each.poll() for each in waiting], [0] * 3)
        first.says("wait --for count>=1 --tag v=2", 2, "--tag cannot be used with 'count>=1'")
        first.says("wait --for agree --member n1", 2, "--member cannot be used with 'agree'")
        first.says(f"{UP} --member=", 2, "--member")

    def test_commands_wait_until_their_timeout_although_the_list_has_a_warning(self):
        self.rack.add()  # the seed, which never starts
        host = self.rack.add()
        host.start()
        until(lambda: "warning" in host.get("/v1/services"))
        lines = [UP, f"{UP} --member n2", f"{UP} --tag v=2", "wait --for count>=2",
                 "wait --for alive=n1", "wait --for failed=n2", "wait --for left=n2",
                 "wait --for agree", "services --watch", "services --watch -o jsonl",
                 "members --watch", "members --wait-agree 22s", "owner job --settled 1m",
                 "events", f"feed nginx --service web --to {self.rack.folder}/servers"]
        # The limit spans two of the heartbeats at which the agent ends long polls.
        with concurrent.futures.ThreadPoolExecutor(len(lines)) as pool:
            results = list(pool.map(lambda line: host.run(f"{line} --timeout 22s"), lines))
        for line, (code, output) in zip(lines, results):
            assert code == 4 and "does not wait" not in output, (line, code, output)
