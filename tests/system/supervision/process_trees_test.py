"""Which processes `muster run` signals and waits for. ../deploy tests real application servers."""

import fcntl
import os
import select
import signal
import socket
import subprocess

import pytest

from tests.harness.machine import AS_NOBODY
from tests.harness.machine import PYTHON
from tests.harness.machine import children
from tests.harness.machine import runs
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.system.supervision.web_service import run
from tests.system.supervision.web_service import web_is_up

# Records its signals. After one that is not SIGHUP, it exits as soon as the file `finish` exists.
SERVER = """
import os, signal, socket, time
listener = socket.create_server(('', 8080))
def note(number, _):
    if number != signal.SIGHUP:
        listener.close()
    with open('signals', 'a') as file:
        print(signal.Signals(number).name, file=file)
for number in signal.SIGTERM, signal.SIGINT, signal.SIGQUIT, signal.SIGHUP:
    signal.signal(number, note)
with open('server', 'w') as file:
    print(os.getpid(), file=file)
while listener.fileno() >= 0 or not os.path.exists('finish'):
    time.sleep(0.05)
print('finished', flush=True)
"""
STUBBORN_JOB = "(trap '' TERM; exec sleep 999) & echo $! >job"


class ProcessTreesTest(RackTest):
    def setUp(self):
        super().setUp()
        self.host, = self.rack.start(1)
        self.work = f"{self.rack.folder}/work"
        os.mkdir(self.work)
        os.chmod(self.work, 0o777)
        write(f"{self.work}/serve", f"#!{PYTHON} -S\n{SERVER}", 0o755)

    def start(self, script, flags="", shell="sh", before=()):
        runner = run(self.host, f"--drain 10ms {flags}", shell, "-c",
                     f"cd {self.work}; {script}", before=before)
        self.pid("server")
        web_is_up(self.host)
        return runner

    def pid(self, name):
        until(lambda: read(f"{self.work}/{name}").endswith("\n"))
        return int(read(f"{self.work}/{name}"))

    def signals(self):
        return read(f"{self.work}/signals").split()

    def finish(self, runner, *signals):
        """Lets the server exit after exactly these signals, and returns the exit code."""
        until(self.signals, list(signals))
        stays(lambda: (self.signals(), runner.poll()), (list(signals), None), seconds=0.6)
        write(f"{self.work}/finish", "")
        code = runner.wait(DEADLINE)
        assert "finished" in self.host.log()
        return code

    def test_a_server_finishes_before_its_logger_and_other_jobs_are_stopped(self):
        runner = self.start("sleep 999 & echo $! >job; setsid sleep 999 & echo $! >daemon; "
                            "./serve | cat")
        runner.terminate()
        until(lambda: f"serve (pid {self.pid('server')})" in self.host.log())
        assert "waiting up to 1m" in self.host.log()
        self.host.says("services web --status draining --expect 1", 0)
        assert self.finish(runner, "SIGTERM") == 143
        assert (runs(self.pid("job")), runs(self.pid("daemon"))) == (False, True)
        assert f"stopping sleep (pid {self.pid('job')}), which" in self.host.log()
        assert "warning: killing" not in self.host.log()

    def test_a_server_in_its_own_session_is_stopped_even_if_its_descriptors_are_hidden(self):
        runner = self.start(f"setsid {' '.join(AS_NOBODY)} ./serve; true",
                            before=["setpriv", "--bounding-set=-sys_ptrace"])
        runner.terminate()
        assert self.finish(runner, "SIGTERM") == 143

    def test_a_reload_signal_passes_through_nested_wrappers(self):
        runner = self.start("sh -c './serve; true'; true")
        for count in 1, 2:
            runner.send_signal(signal.SIGHUP)
            until(self.signals, ["SIGHUP"] * count)
        web_is_up(self.host)
        runner.terminate()
        assert self.finish(runner, "SIGHUP", "SIGHUP", "SIGTERM") == 0

    def test_the_stop_timeout_applies_to_a_server_that_has_replaced_its_wrapper(self):
        runner = self.start("./serve; true", "--stop-timeout 1s")
        runner.send_signal(signal.SIGHUP)
        until(self.signals, ["SIGHUP"])
        runner.terminate()
        assert runner.wait(DEADLINE) == 137
        assert f"warning: killing serve (pid {self.pid('server')})" in self.host.log()

    def test_a_script_that_ignores_the_signal_runs_to_its_end(self):
        runner = self.start("sleep 999 & ./serve; wait; sleep 0.6 && exit 7", "--stop-signal QUIT",
                            "bash")
        runner.terminate()
        assert self.finish(runner, "SIGQUIT") == 7

    def test_a_restart_loop_that_ignores_the_signal_is_ended(self):
        write(f"{self.work}/finish", "")
        runner = self.start("for _ in {1..999}; do ./serve; done", "--stop-signal QUIT", "bash")
        runner.terminate()
        assert runner.wait(DEADLINE) == 143
        assert not runs(self.pid("server"))

    def test_workers_do_not_replace_a_master_that_a_reload_signal_has_killed(self):
        runner = run(self.host, "", PYTHON, "-c",
                     "import os, socket; port = socket.create_server(('', 8080))\n"
                     "port.set_inheritable(True)\n"
                     f"os.system('trap \"\" HUP; echo $$ >{self.work}/worker; exec sleep 999')")
        worker = self.pid("worker")
        runner.send_signal(signal.SIGHUP)
        assert (runner.wait(DEADLINE), runs(worker)) == (129, False)

    def test_a_crash_is_reported_before_the_orphans_have_exited(self):
        runner = self.start("echo $$ >master; ./serve; true", "--every 1h --stop-timeout 1h")
        os.kill(self.pid("master"), signal.SIGKILL)
        self.host.says("services web --status down --expect 1 -o json", 0, "signal 9")
        runner.terminate()  # must not signal the server again
        assert self.finish(runner, "SIGTERM") == 137

    def test_a_job_that_ignores_sigterm_is_killed_5_seconds_after_a_crash(self):
        runner = self.start(f"{STUBBORN_JOB}; exec ./serve")
        os.kill(self.pid("server"), signal.SIGKILL)
        assert (runner.wait(DEADLINE), runs(self.pid("job"))) == (137, False)
        assert (f"warning: killing sleep (pid {self.pid('job')}), still running 5.000s after "
                "the command exited; use --stop-timeout") in self.host.log()

    def test_a_script_that_signals_its_own_process_group_counts_as_crashed(self):
        self.start(f"trap 'kill 0' EXIT; {STUBBORN_JOB}; ./serve", before=["setsid"])
        os.kill(self.pid("server"), signal.SIGKILL)
        until(lambda: "waiting up to" in self.host.log())
        assert "waiting up to 5.000s" in self.host.log()

    def test_exit_code_0_neither_awaits_nor_stops_a_job(self):
        runner = self.start("sleep 999 & echo $! >job; ./serve; true")
        os.kill(self.pid("server"), signal.SIGKILL)
        assert (runner.wait(DEADLINE), runs(self.pid("job"))) == (0, True)

    def test_a_signal_to_the_reaper_alone_is_forwarded(self):
        runner = self.start("exec ./serve")
        reaper = int(*children(runner.pid))
        os.kill(reaper, signal.SIGHUP)
        until(self.signals, ["SIGHUP"])
        os.kill(reaper, signal.SIGTERM)
        assert self.finish(runner, "SIGHUP", "SIGTERM") == 0

    def test_a_stop_request_does_not_repeat_a_stop_signal_to_the_reaper(self):
        runner = self.start("exec ./serve")
        os.kill(int(*children(runner.pid)), signal.SIGTERM)
        until(self.signals, ["SIGTERM"])
        runner.terminate()
        assert self.finish(runner, "SIGTERM") == 0

    def test_the_reaper_does_not_repeat_a_stop_signal_to_a_server_with_an_open_request(self):
        write(f"{self.work}/serve", f"#!{PYTHON} -S\n" + SERVER.replace(
            "while listener", "client = listener.accept()\nos.mknod('accepted')\nwhile listener"),
            0o755)
        runner = run(self.host, "--check none", "sh", "-c", f"cd {self.work}; exec ./serve")
        server = self.pid("server")
        with self.host.entered():
            self.enterContext(socket.create_connection((self.host.ip, 8080)))
        until(lambda: os.path.exists(f"{self.work}/accepted"))
        os.kill(server, signal.SIGTERM)
        until(self.signals, ["SIGTERM"])
        os.kill(int(*children(runner.pid)), signal.SIGTERM)
        assert self.finish(runner, "SIGTERM") == 0

    def test_a_suspended_process_group_is_not_suspended_again_when_it_continues(self):
        write(f"{self.work}/serve", f"#!{PYTHON} -S\n" + SERVER.replace(
            "signal.SIGQUIT, signal.SIGHUP", "signal.SIGTSTP, signal.SIGHUP"), 0o755)
        in_own_group = [PYTHON, "-c", "import os, sys; os.setpgrp(); os.execv(sys.argv[1], "
                        "sys.argv[1:])"]
        runner = self.start("exec ./serve", before=in_own_group)
        os.killpg(runner.pid, signal.SIGTSTP)
        os.waitid(os.P_PID, runner.pid, os.WSTOPPED)
        until(self.signals, ["SIGTSTP"])  # SIGCONT would discard it while it is pending
        os.killpg(runner.pid, signal.SIGCONT)
        assert self.finish(runner, "SIGTSTP") == 0

    def test_the_reaper_does_not_repeat_a_signal_to_the_process_group(self):
        runner = self.start("exec ./serve", "--drain 1h", before=["setsid"])
        os.killpg(runner.pid, signal.SIGTERM)
        assert self.finish(runner, "SIGTERM") == 0

    def test_sigkill_to_the_reaper_kills_the_command(self):
        runner = self.start("exec ./serve")
        os.kill(int(*children(runner.pid)), signal.SIGKILL)
        assert runner.wait(DEADLINE) == 137
        until(lambda: runs(self.pid("server")), False)

    def test_neither_a_paused_reaper_nor_a_full_pipe_prevents_the_exit(self):
        output, errors = os.pipe()
        self.addCleanup(os.close, output)
        self.addCleanup(os.close, errors)
        command = self.host.command("run --service web:8080 --every 1h --stop-timeout 1s -- sh -c",
                                    f"cd {self.work}; {STUBBORN_JOB}; exec ./serve")
        runner = subprocess.Popen([*self.host.namespace, *command], stderr=errors)
        self.rack.processes.append(runner)
        web_is_up(self.host)
        os.kill(int(*children(runner.pid)), signal.SIGSTOP)
        assert select.select([output], [], [], DEADLINE)[0]
        assert b"resuming run-reaper" in os.read(output, 4096)
        os.write(errors, bytes(fcntl.fcntl(errors, fcntl.F_GETPIPE_SZ)))
        os.kill(self.pid("server"), signal.SIGKILL)
        assert (runner.wait(DEADLINE), runs(self.pid("job"))) == (137, False)

    def test_the_stop_timeout_applies_only_to_orphans(self):
        runner = self.start(f"{STUBBORN_JOB}; exec ./serve", "--stop-timeout 1s")
        runner.terminate()
        stays(lambda: runs(self.pid("server")), seconds=1.5)
        assert self.finish(runner, "SIGTERM") == 0
        assert f"warning: killing sleep (pid {self.pid('job')})" in self.host.log()
        assert not runs(self.pid("job"))
        self.host.says("run --service web:1 --stop-timeout 25h -- true", 2, "1s to 24h")

    def test_the_reaper_stops_the_server_after_muster_run_was_killed(self):
        runner = self.start("./serve; true")
        reaper, = children(runner.pid)
        assert read(f"/proc/{reaper}/cmdline").strip("\0") == "run-reaper"
        runner.kill()
        self.host.says("services web --status down --expect 1", 0)
        until(self.signals, ["SIGTERM"])
        write(f"{self.work}/finish", "")
        until(lambda: runs(reaper) or runs(self.pid("server")), False)

    @pytest.mark.unsanitized("runs as PID 1 without its own /proc, which the leak check needs")
    def test_as_pid_1_muster_run_waits_for_a_wrapped_server(self):
        outer = self.start("./serve; true", before=["unshare", "--pid", "--fork", "--kill-child"])
        os.kill(int(*children(outer.pid)), signal.SIGTERM)
        assert self.finish(outer, "SIGTERM") == 143

    def test_the_terminal_provides_input_and_ctrl_c_arrives_once(self):
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        command = self.host.command("run --service web:8080 -- sh -c",
                                    f"cd {self.work}; read name; sleep 999 & ./$name & wait")
        with open(self.host.log_file, "ab") as log:
            runner = subprocess.Popen(
                [*self.host.namespace, "env", "--default-signal", "setsid", "--ctty", *command],
                stdin=terminal, stdout=log, stderr=log)
        self.rack.processes.append(runner)
        os.write(keyboard, b"serve\n")
        self.pid("server")
        os.write(keyboard, b"\x03")
        assert self.finish(runner, "SIGINT") == 130
