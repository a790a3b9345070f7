"""Command-line behavior that belongs to no single feature: timeouts, waiting and completion."""

import os
import shlex
import subprocess

from tests.harness import timing
from tests.harness.machine import AS_NOBODY
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import TIMEOUT
from tests.harness.rack import read
from tests.harness.rack import until


class CommandLineTest(RackTest):
    def test_the_timeout_flag_ends_a_command_that_waits_for_a_child_or_for_stdin(self):
        host = self.rack.start(1)[0]
        for number in range(3):
            host.says(f"send job {number}", 0)
        # Without the timeout, none of these would end before the test's deadline.
        for line in ("events --type user --from-start --exec 'sleep 600'",
                     f"feed prometheus --service web --allow-empty --to {host.data}.json "
                     "--exec 'sleep 600'",
                     "join 'exec:sleep 600'", "send job -", "keys add -",
                     "config check /dev/stdin"):
            with subprocess.Popen(host.command(f"{line} --timeout 300ms"), stdin=subprocess.PIPE,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as run:
                try:
                    code = run.wait(DEADLINE)
                finally:
                    run.kill()
                assert code in (1, 4) and b"300ms" in run.stderr.read(), line

    def test_wait_can_start_before_the_agent_and_survives_its_restarts(self):
        first, second = self.rack.add(), self.rack.add()
        home = f"{self.rack.folder}/state"
        first.data, first.socket = f"{home}/muster", f"{home}/muster/agent.sock"
        os.mkdir(home)
        os.chown(home, 65534, 65534)
        as_user = [*AS_NOBODY, "env", f"XDG_STATE_HOME={home}"]
        waiting = first.spawn(*as_user, self.rack.program, "wait", "--for=count>=2", TIMEOUT)
        until(lambda: "for the agent: no agent is running on this host" in first.log())
        first.start(*as_user)
        first.says("restart", 0)
        first.kill()
        first.start(*as_user)
        second.start()
        assert waiting.wait(DEADLINE) == 0
        assert first.log().count("waiting up to") == 1

    @timing.test(limit=0.25)  # a completion waits only 500 ms for the agent
    def test_the_ssh_tunnel_of_muster_page_leads_to_the_address_of_the_current_login(self):
        [host] = self.rack.start(1)
        tunnel = f"ssh -N -L 8080:{host.socket}.read-only root@"
        host.environment.pop("SSH_CONNECTION", None)
        host.says("page", 0, tunnel + os.uname().nodename)
        host.environment["SSH_CONNECTION"] = f"10.22.0.9 50000 {host.ip} 22"
        host.says("page", 0, tunnel + host.ip)

    def test_bash_completion_quotes_a_tag_and_does_not_execute_it(self):
        host, = self.rack.start(1)
        tag = f"note='$(touch {self.rack.folder}/ran)' `id`; \"a\"! b:c"
        subprocess.run(host.command("tags set", TIMEOUT, tag), check=True, capture_output=True,
                       timeout=DEADLINE)
        # Sourced by a real bash on a terminal. `muster` prints its arguments, unless it completes.
        start = write(f"{self.rack.folder}/start", f"""
            muster() {{
              if [[ $1 == completion ]]; then {shlex.join(host.command(""))} "$@"
              else printf '%s\\n' "$3" >>{self.rack.folder}/words; fi
            }}
            HISTFILE=
            source <(muster completion bash)""")
        keyboard, terminal = os.openpty()
        self.rack.processes.append(subprocess.Popen(
            ["setsid", "--ctty", "bash", "--rcfile", start],
            stdin=terminal, stdout=terminal, stderr=terminal))
        for typed in ("no\t\t", "note='\t", '"note=\t'):
            os.write(keyboard, f"muster tags set {typed}\n".encode())
        until(lambda: read(f"{self.rack.folder}/words").count("\n"), 3)
        assert read(f"{self.rack.folder}/words") == f"{tag}\n" * 3
        assert not os.path.exists(f"{self.rack.folder}/ran")
        os.close(keyboard)
        os.close(terminal)
