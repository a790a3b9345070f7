"""The start script of a host whose name still belongs to an unresponsive member."""

import concurrent.futures
import json
import subprocess

from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until


class ReplacementTest(RackTest):
    def test_requests_wait_until_the_name_is_free(self):
        peer, old = self.rack.start(2)
        peer.ask("PUT", "/v1/services/web:8080", {})
        peer.succeeds("send config v1 --key app --retain")
        old.power_off()
        new = self.rack.add(f"--join={old.ip}")
        new.name = old.name
        new.start()
        until(lambda: "name is held" in str(new.get("/v1/status")["join"]))
        servers = f"{new.data}-servers"
        lines = ["wait --for count>=2", "wait --for agree", "services web --expect 1",
                 "retained config --key app --raw", "owner job --settled 1ms", "status --all",
                 "status --check", "ping n1", "send hello --wait 2",
                 f"feed nginx --service web --to {servers} --once"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            services = pool.submit(subprocess.check_output, [
                "curl", "-sS", f"-m{DEADLINE}", "--unix-socket", new.socket,
                "http://muster/v1/services"])
            commands = {line: new.spawn(*new.command(line)) for line in lines}
            until(lambda: new.log().count("waiting: this agent's name is held"), len(lines))
            new.says("members --timeout 2s", 0, "has not joined")
            new.says("status --all --timeout 2s", 0, "has not joined")
            new.says("wait --for count>=2 --timeout 1s", 4)
            new.succeeds("status")
            peer.succeeds(f"force-leave {old.name} --evict")
            self.assertEqual(len(json.loads(services.result(DEADLINE))["services"]), 1)
        self.assertEqual({line: each.wait(DEADLINE) for line, each in commands.items()},
                         dict.fromkeys(lines, 0))
        self.assertIn(f"{peer.ip}:8080", read(servers))
