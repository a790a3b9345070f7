"""`muster why SERVICE` in a cluster in which some agents still run 1.0.0."""

import subprocess
import unittest
from pathlib import Path

import releases
from cluster import Cluster
from hosts import TIMEOUT, Host
from tests.harness import agents
from tests.harness import programs


class WhyService(unittest.TestCase):
    def setUp(self) -> None:
        self.program = programs.tested()
        self.new, self.old = self.enterContext(Cluster(self.program, False)).hosts[:2]
        self.new.install(self.program)
        self.old.install(releases.all_programs()[releases.COMMITS[9]])
        self.new.start()
        self.old.start()

    def expect(self, host: Host, line: str, code: int, *parts: str) -> None:
        """Waits until the new command, with this host's agent, has this result."""
        def mismatch() -> str:
            done = subprocess.run([self.program, *host.command(f"{TIMEOUT} {line}")[1:]],
                                  text=True, capture_output=True)
            seen, said = done.returncode, done.stdout + done.stderr
            fits = seen == code and all(part in " ".join(said.split()) for part in parts)
            return "" if fits else f"{line}: exit code {seen}: {said}"
        agents.wait_for(mismatch)

    def test_why_explains_a_service_in_a_mixed_version_cluster(self) -> None:
        runners = []
        for host in self.new, self.old:
            command = host.command("run --service=shop:1 --every=200ms --failures=1 --drain=0s",
                                   f"--check=exec:! cat {host.folder}/fault",
                                   f"--check-timeout={agents.DEADLINE}s")
            runners.append(host.spawn(self.program, *command[1:], "--", "sleep", "999"))
        self.expect(self.new, "why shop", 0, "2 of 2 instances up", "run by 'muster run'",
                    "runs a version before 1.1.0")

        Path(self.old.folder, "fault").write_text("no database")
        self.expect(self.new, "why shop", 0, "1 of 2 instances up", "failed with exit code 1",
                    f"shop:1 on {self.old.name}", "runs a version before 1.1.0")

        # The old agent cannot explain a service, but the other commands still work with it.
        self.expect(self.old, "why shop", 1, "too old for 'muster why SERVICE'")
        self.expect(self.old, "why nobody", 3, "no member named 'nobody'")
        self.expect(self.old, f"why {self.old.name}", 0, "is alive", "Its service shop:1")
        self.expect(self.old, f"member {self.old.name}", 0, "shop:1 is down")
        self.expect(self.old, "history shop", 0, "went down")

        # `muster run` ignores that the old agent rejects the description of its check.
        Path(self.old.folder, "fault").unlink()
        self.expect(self.old, "services shop --status up --expect 2", 0)
        self.assertEqual([runner.poll() for runner in runners], [None, None])
        self.assertNotRegex(self.old.log(), "not registered|/check|error: ")
        self.assertEqual(self.old.ask("GET", "/v1/status")["rejected"].get("malformed", 0), 0)
