"""A command outlives an upgrade, so each release's commands must understand this agent's errors."""

import os
import subprocess
import tempfile
import unittest

import releases
from hosts import TIMEOUT, Host
from own_addresses_test import version_of
from tests.harness import programs
from tests.harness import timing


class OlderCommands(unittest.TestCase):
    """Each test names a text of the agent for which the commands of 0.9.0 look."""

    old = ""
    new = ""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        os.chmod(folder.name, 0o755)
        self.folder = folder.name
        self.host = self.start(201, "")

    def start(self, number: int, key: str) -> Host:
        host = Host(self.folder, number, key, [])
        self.addCleanup(host.close)
        host.install(self.new)
        host.start()
        return host

    def fails(self, code: int, pattern: str, *arguments: str) -> None:
        run = subprocess.run([self.old, f"--agent={self.host.socket}", TIMEOUT, *arguments],
                             text=True, stdin=subprocess.DEVNULL, capture_output=True)
        self.assertEqual(run.returncode, code, run.stderr)
        self.assertRegex(run.stderr, pattern)

    @timing.test(limit=1)  # an agent waits only 2 s for the greeting of a peer with a key
    def test_join_errors_keep_their_hints(self) -> None:
        self.fails(1, "try: (name another|join a different) host[;:] the first", "join",
                   self.host.address)
        self.fails(1, "try: start an agent at that address", "join", "127.38.0.203")
        sealed = self.start(202, subprocess.check_output([self.new, "keygen"], text=True))
        self.fails(1, f"then( run)?: muster join {sealed.address}:7946 --key-file FILE", "join",
                   sealed.address)

    def test_a_failed_restart_shows_its_cause(self) -> None:
        broken = f"{self.folder}/broken"
        with open(broken, "w", encoding="utf-8") as file:
            file.write(f'#!/bin/sh\nexec "{self.new}" "$@" --record-ttl=5\n')
        self.host.install(broken)
        self.fails(1, "error: bad value for --record-ttl: '5'\n  it must be a duration above zero\n"
                      "  try: write a number", "restart")
        self.fails(1, "did not start, so the old agent (runs on|is still running)", "restart")

    def test_unknown_services_and_members_keep_their_hints(self) -> None:
        self.fails(3, "try: 'muster services' lists the services", "deregister", "web:1")
        self.fails(3, "try: list the names with 'muster members'", "member", "nobody")


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    """Releases before 0.9.0 read fewer texts."""
    suite = unittest.TestSuite()
    for release, old in releases.all_programs().items():
        if version_of(old) >= (0, 9, 0):
            case = type(f"commands_of_{release}", (OlderCommands,),
                        {"old": old, "new": programs.tested()})
            suite.addTests(loader.loadTestsFromTestCase(case))
    return suite
