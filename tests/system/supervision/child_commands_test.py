"""Handlers, health checks and `--exec` commands: the death of their parent, and terminal input."""

import os
import signal
import subprocess

from tests.harness.machine import runs
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until


class ChildCommandsTest(RackTest):
    def test_child_commands_exit_when_their_parent_is_killed(self):
        script = write(f"{self.rack.folder}/hang",
                       '#!/bin/sh\nsleep 999 &\necho $! >>"$1"\nwait\n', 0o755)
        marks = f"{self.rack.folder}/pids"
        config = write(f"{self.rack.folder}/c.toml", f"""
            [[handler]]
            match = {{ type = "user" }}
            run = ["{script}", "{marks}"]
            timeout = "{DEADLINE}s"
            [[handler]]
            run = ["/no/such/program"]
            [[service]]
            name = "db"
            port = 1
            check = "exec:{script} {marks}"
            check-timeout = "{DEADLINE}s"
            """)
        host, = self.rack.start(1, f"--config={config}")
        until(lambda: "[[handler]] number 2 cannot run" in host.log())
        host.says("send job", 0)
        events = f"events --type user --from-start --exec '{script} {marks}'"
        feed = f"feed nginx --service web --allow-empty --to - --exec '{script} {marks}'"
        killed, stopped, fed = (host.spawn(*host.command(line)) for line in (events, events, feed))
        until(lambda: len(read(marks).split()) >= 5)
        stopped.terminate()
        assert stopped.wait(DEADLINE) == -signal.SIGTERM
        for parent in killed, fed, host.agent:
            parent.kill()
        until(lambda: [pid for pid in read(marks).split() if runs(pid)], [])

    def test_an_exec_command_can_read_from_the_terminal(self):
        host, = self.rack.start(1)
        host.says("send job", 0)
        ask_user = f"read word </dev/tty; echo $word >{self.rack.folder}/word"
        keyboard, terminal = os.openpty()
        command = host.command(f"events --type user --from-start --exec '{ask_user}'")
        self.rack.processes.append(subprocess.Popen(["setsid", "--ctty", *command], stdin=terminal))
        os.write(keyboard, b"secret\n")
        until(lambda: read(f"{self.rack.folder}/word"), "secret\n")
        until(lambda: os.tcgetpgrp(keyboard), self.rack.processes[-1].pid)
        os.close(keyboard)
        os.close(terminal)
