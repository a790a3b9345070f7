"""Which processes of a health check, handler or other command Muster kills, and which it keeps."""

import os
import signal
import subprocess

from tests.harness.machine import AS_NOBODY
from tests.harness.machine import children
from tests.harness.machine import runs
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import sh
from tests.harness.rack import until

# Its argument is a file, to which each run adds a line: its own pid, the pid of a process in
# another group that ignores SIGTERM, and the pid of a process in another session.
HANG = """#!/bin/sh
away=$(setsid sh -c 'echo $$; exec sleep 300 >/dev/null' &)
timeout 300 sh -c 'trap "" TERM; echo $1 $$ $2 >>$0; exec sleep 300' "$1" $$ $away
"""
# It exits normally, and leaves a process in its own group and one in another group.
LEAVE = """#!/bin/sh
sleep 300 >/dev/null 2>&1 &
first=$!
timeout 300 sleep 300 >/dev/null 2>&1 &
echo $$ $first $! >>"$1"
"""
# Its first run leaves a job that waits for the file `go`, and then prints more than a pipe holds.
NOHUP = """#!/bin/sh
[ -e "$1" ] && exit
nohup timeout 300 sh -ec 'until [ -e "${0%/*}/go" ]; do sleep 0.2; done
  seq 400000; seq 20000 >&2; echo done >$0.done' "$1" &
echo $$ >>"$1"
"""
KINDS = ["check", "handler", "query", "join"]


class CommandCleanupTest(RackTest):
    def command(self, kind):
        return f"{self.rack.folder}/script {self.rack.folder}/{kind}"

    def first_run(self, kind):
        path = f"{self.rack.folder}/{kind}"
        until(lambda: "\n" in read(path))
        return read(path).splitlines()[0].split()

    def start(self, script, limit=f"{DEADLINE}s"):
        """Returns a host whose agent has started one command of each kind."""
        write(f"{self.rack.folder}/script", script, 0o755)
        host = self.rack.add()
        config = write(f"{self.rack.folder}/c.toml", f"""
            [[service]]
            name = "db"
            port = 1
            check = "exec:{self.command("check")}"
            check-timeout = "{limit}"
            [[handler]]
            match = {{ type = "self.started" }}
            run = {self.command("handler").split()}
            timeout = "{limit}"
            [[handler]]
            match = {{ type = "query", name = "job" }}
            run = {self.command("query").split()}
            timeout = "{limit}"
            """)
        host.flags = [f"--config={config}", f"--join=exec:{self.command('join')}"]
        host.start()
        host.spawn(*host.command("query job --timeout 30s"))
        for kind in KINDS:
            self.first_run(kind)
        return host

    def assert_killed(self, *kinds):
        for kind in kinds:
            own, other_group, other_session = self.first_run(kind)
            until(lambda left=(own, other_group): [pid for pid in left if runs(pid)], [])
            assert runs(other_session), kind

    def test_a_background_job_can_write_output_after_an_agent_restart(self):
        host = self.start(NOHUP)
        subprocess.run([*host.namespace, *host.command("join", f"exec:{self.command('cli')}")],
                       stderr=subprocess.DEVNULL, timeout=DEADLINE, check=False)
        kinds = [*KINDS, "cli"]

        def readers():
            pids = subprocess.check_output(["ip", "netns", "pids", host.network], text=True).split()
            return sum(read(f"/proc/{pid}/comm") == "cat\n" for pid in pids)
        until(readers, len(kinds) + 2)  # the query handler and the join command have two pipes
        host.says("restart", 0)
        write(f"{self.rack.folder}/go", "")
        until(lambda: [kind for kind in kinds if read(f"{self.rack.folder}/{kind}.done")], kinds)
        until(readers, 0)

    def test_a_warning_is_logged_if_a_background_jobs_output_cannot_be_drained(self):
        host = self.rack.add()
        host.namespace += ["unshare", "-m", "sh", "-c",
                           'mount --bind /dev/null /bin/cat && exec "$@"', "sh"]
        peers = f"exec:sleep 300 2>&1 & echo {host.ip}"
        host.flags = [f"--join={peers}"]
        host.start()
        until(lambda: host.log().count("event=job.output_closed"), 1)
        join = subprocess.run([*host.namespace, *host.command("join", peers)], text=True,
                              capture_output=True, timeout=DEADLINE, check=False)
        assert "warning: cannot start 'cat'" in join.stderr, join.stderr

    def test_a_timeout_kills_the_session_of_a_command(self):
        self.start(HANG, limit="3s")
        self.assert_killed(*KINDS)

    def test_an_agent_stop_kills_the_session_of_a_command(self):
        self.start(HANG).stop()
        self.assert_killed(*KINDS)

    def test_a_stop_that_signals_all_processes_kills_only_the_session_of_a_check(self) -> None:
        """As under systemd, SIGTERM ends each command before the agent can kill it."""
        host = self.start(HANG)
        commands = [os.getsid(int(self.first_run(kind)[0])) for kind in KINDS]
        host.agent.send_signal(signal.SIGSTOP)
        for command in commands:
            os.killpg(command, signal.SIGTERM)
        until(lambda: [pid for pid in commands if runs(pid)], [])
        host.agent.send_signal(signal.SIGCONT)
        self.assert_killed("check")
        until(lambda: "handler.failed" in host.log())
        host.stop()
        assert runs(self.first_run("handler")[1]), "it may still be cleaning up"

    def test_a_restart_kills_the_session_and_leaves_no_zombie(self):
        host = self.start(HANG)
        host.says("restart", 0)
        self.assert_killed(*KINDS)
        until(lambda: [pid for pid in children(host.agent.pid) if not runs(pid)], [])

    def test_a_reload_kills_the_session_of_a_removed_check(self):
        host = self.start(HANG)
        write(f"{self.rack.folder}/c.toml", "")
        host.says("reload", 0)
        self.assert_killed("check")
        assert runs(self.first_run("handler")[1]), "a removed handler finishes its run"
        host.stop()
        self.assert_killed(*KINDS)

    def test_the_session_of_a_command_that_exits_is_kept(self):
        host = self.start(LEAVE)
        until(lambda: [k for k in KINDS if os.path.exists(f"/proc/{self.first_run(k)[0]}")], [])
        host.says("restart", 0)
        host.stop()
        assert all(runs(pid) for kind in KINDS for pid in self.first_run(kind)[1:])

    def test_cli_commands_also_kill_the_sessions_of_their_children(self):
        write(f"{self.rack.folder}/script", HANG, 0o755)
        host, = self.rack.start(1)
        host.says("send job", 0)
        events = "events --type user --from-start --exec"
        lines = {
            "run": f"run --service web:1 --check-timeout 1h --check 'exec:{self.command('run')}' "
                   "-- sleep 300",
            "events": f"{events} '{self.command('events')}'",
            "cli-join": f"join 'exec:{self.command('cli-join')}'",
        }
        parents = {kind: host.spawn(*host.command(line)) for kind, line in lines.items()}
        host.spawn(*host.command("feed nginx --service web --allow-empty --to - --once "
                                 f"--exec-timeout 3s --exec '{self.command('feed')}'"))
        keyboard, terminal = os.openpty()
        line = host.command(f"{events} '{self.command('terminal')}'")
        parents["terminal"] = subprocess.Popen(["setsid", "--ctty", *line], stdin=terminal)
        self.rack.processes.append(parents["terminal"])
        for kind, parent in parents.items():
            self.first_run(kind)
            parent.send_signal(signal.SIGTERM)
        self.assert_killed("feed", *parents)
        os.close(keyboard)
        os.close(terminal)

    def test_a_check_gets_its_oom_score_even_if_the_agent_is_not_dumpable(self):
        host = self.rack.add()
        sh(f"mkdir -p {host.data}; umask 077; {self.rack.program} keygen >{host.data}/keys\n"
           f"chown -R 65534 {host.data}")
        scores = f"{host.data}/scores"
        config = write(f"{self.rack.folder}/c.toml", f"""
            [[service]]
            name = "db"
            port = 1
            check = "exec:cat /proc/self/oom_score_adj >>{scores}"
            """)
        host.flags.append(f"--config={config}")
        host.start("prlimit", "--core=0:0", *AS_NOBODY)
        until(lambda: read(scores).split()[:1], ["1000"])
        own = f"/proc/{host.agent.pid}/oom_score_adj"
        assert read(own) == read("/proc/self/oom_score_adj")
        assert os.stat(own).st_uid == 0, "the agent is still undumpable"
