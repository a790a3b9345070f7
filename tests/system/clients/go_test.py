"""Runs the tests in go/ against a real agent, with Debian's Go and gRPC."""

import os
import subprocess
from pathlib import Path

from tests.harness import rack


class GoTest(rack.RackTest):
    def test_the_go_client_and_grpc_tests_pass(self):
        program = f"{rack.TOP}/go-tests"
        subprocess.run(["go", "test", "-c", "-vet=off", "-buildvcs=false", "-o", program],
                       cwd=Path(__file__).resolve().parent / "go", check=True)
        host, = self.rack.start(1)
        # Only a normal user searches for an agent of their own.
        as_user = ["unshare", "--map-user=1000", "--map-group=1000"]
        done = subprocess.run(
            [*host.namespace, *as_user, program, f"-test.timeout={rack.DEADLINE}s"],
            env={**os.environ, "MUSTER_AGENT": host.socket, "TMPDIR": rack.TOP},
            capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
