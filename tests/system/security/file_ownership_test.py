"""Checks of the owner and the permissions of an agent's files."""

import subprocess

from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import sh


class FileOwnershipTest(RackTest):
    def test_config_check_tests_file_access_as_the_user_of_the_agent(self):
        data, tokens = f"{self.rack.folder}/data", f"{self.rack.folder}/tokens"
        sh(f"umask 077; mkdir {data}; {self.rack.program} keygen > {data}/keys; "
           f"chown -R 65534 {data}\n"
           f"touch {tokens}")

        def check(*flags, user=0):
            return subprocess.run(
                [self.rack.program, "config", "check", "--advertise=127.0.0.1", *flags,
                 f"--data-dir={data}"], user=user, text=True, capture_output=True)
        assert check().returncode == 0, check()
        stranger = check(user=4242)
        assert stranger.returncode == 0, stranger
        assert "run this command with sudo" in stranger.stderr, stranger
        flags = ["--http=127.0.0.1:7980", f"--http-tokens={tokens}"]
        sh(check(*flags).stderr.split("run: sudo ")[1].splitlines()[0])
        assert check(*flags).returncode == 0, check(*flags)

    def test_an_identity_file_of_another_user_prevents_the_start(self):
        host, = self.rack.start(1)
        host.kill()
        sh(f"chown 65534 {host.data}/identity")
        assert host.launch().wait(DEADLINE) != 0
        with open(f"{host.data}.log", encoding="utf-8") as log:
            assert "identity belongs to another user" in log.read()
