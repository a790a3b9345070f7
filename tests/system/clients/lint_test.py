"""The linters that need Go, gRPC or httpx, which `tools/setup lint` does not install."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]


class LintTest(unittest.TestCase):
    def assert_no_findings(self, *command, cwd=TOP, **variables):
        done = subprocess.run(command, cwd=cwd, env={**os.environ, **variables}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual((done.returncode, done.stdout), (0, ""), done.stdout)

    def test_lint_go(self):
        self.assert_no_findings("gofmt", "-l", "src/go", "tests/system/clients")
        # Debian provides gRPC in a GOPATH, not as a module.
        with tempfile.TemporaryDirectory() as path:
            shutil.copytree(TOP / "src/go", f"{path}/src/muster.invalid/muster")
            self.assert_no_findings("go", "vet", "muster.invalid/muster/...", GO111MODULE="off",
                                    GOPATH=f"{path}:/usr/share/gocode")

    def test_lint_python_types(self):
        self.assert_no_findings("/usr/bin/mypy", "--strict", "--no-error-summary",
                                "--cache-dir=/dev/null", "muster_client", cwd=TOP / "src/python")
