"""The manual's script that runs a job on one host (src/manual/owners.md)."""

import shlex
import subprocess

from tests.harness.programs import TOP
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read


def run_job(host, owner_flags=""):
    """Runs the script as printed. `owner_flags` override its flags for `muster owner`."""
    section = read(f"{TOP}/src/manual/owners.md").partition("## Run a job on one host")[2]
    script = section.split("```")[1].partition("\n")[2]
    muster = shlex.join(host.command(""))
    functions = f"""
        sudo() {{ "$@"; }}
        muster() {{ [ "$1" != owner ] || set -- "$@" {owner_flags}; {muster} "$@"; }}
    """
    return subprocess.run(["sh", "-c", functions + script], env=host.environment, text=True,
                          capture_output=True, timeout=DEADLINE)


class OneHostJobTest(RackTest):
    def test_one_host_runs_the_job_and_a_failure_of_owner_fails_the_script(self):
        hosts = self.rack.start(2)  # their member names differ from the host name
        failed = run_job(hosts[0], "--settled 1h --timeout 1s")
        self.assertIn("have not settled", failed.stderr)
        self.assertEqual((failed.returncode, failed.stdout), (4, ""))

        runs = [run_job(host) for host in hosts]
        self.assertEqual(sorted((run.returncode, run.stdout) for run in runs),
                         [(0, ""), (0, "this host makes the report\n")], runs)
