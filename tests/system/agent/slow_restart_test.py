"""A restarted agent responds to probes while it is still reading its data directory."""

import fcntl
import os
import signal
from pathlib import Path

from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import save
from tests.harness.rack import until


class SlowRestartTest(RackTest):
    def check_restart(self, *flags: str) -> None:
        slow, peer = self.rack.add(*flags), self.rack.add(*flags)
        installed, gate = Path(self.rack.folder, "installed"), Path(self.rack.folder, "gate")
        installed.symlink_to(self.rack.program)
        slow.program = str(installed)
        slow.start()
        peer.start()
        meet([slow, peer])
        save([slow, peer])

        # The script waits between the old and the new agent, when neither has the history open.
        os.mkfifo(gate)
        installed.unlink()
        installed.write_text(f'#!/bin/sh\n[ "$MUSTER_HANDOVER" = trial ] || read -r _ <{gate}\n'
                             f'exec {self.rack.program} "$@"\n')
        installed.chmod(0o755)
        slow.ask("POST", "/v1/restart", expected=(200, 202))
        with open(f"{slow.data}/history.jsonl", "rb") as history:
            with gate.open("w"):
                # A lease blocks the next open() of the file until we close it.
                fcntl.fcntl(history, fcntl.F_SETSIG, signal.SIGURG)  # which is ignored
                fcntl.fcntl(history, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            until(lambda: fcntl.fcntl(history, fcntl.F_GETLEASE) != fcntl.F_WRLCK)
            peer.succeeds("ping n1")
            self.assertNotIn("member.restarted", peer.log())
        until(lambda: "member.restarted" in peer.log())
        meet([slow, peer])
        peer.succeeds("ping n1")

    def test_probes_are_answered_during_a_restart(self) -> None:
        self.check_restart()

    def test_encrypted_probes_are_answered_during_a_restart(self) -> None:
        key = Path(self.rack.folder, "key")
        key.touch(0o600)
        key.write_text("A" * 43 + "=\n")
        self.check_restart(f"--key-file={key}")
