"""`muster run` with other users, daemons, containers, systemd, and a host that is isolated."""

import os
import signal
import socket
import sys

import pytest

from tests.harness.machine import AS_NOBODY
from tests.harness.machine import PYTHON
from tests.harness.machine import children
from tests.harness.machine import runs
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.system.supervision.web_service import run
from tests.system.supervision.web_service import web_is_up

WEB = [PYTHON, "-m", "http.server", "8080"]


class MusterRunTest(RackTest):
    def test_an_application_that_changes_its_user_exits_when_muster_run_is_killed(self):
        host, = self.rack.start(1)
        runner = run(host, "", *AS_NOBODY, *WEB)
        web_is_up(host)
        reaper, = children(runner.pid)
        program, = children(reaper)
        runner.kill()
        until(lambda: runs(program), False)

    def test_an_application_that_daemonizes_and_a_port_in_use_are_reported(self):
        host, = self.rack.start(1)
        daemon = ("import os, socket, time; own = socket.create_server(('', 8080))\n"
                  "if os.fork() == 0: time.sleep(999)")
        assert run(host, "-q", PYTHON, "-c", daemon).wait(DEADLINE) == 1
        assert "went to the background" in host.log()
        hidden = ["unshare", "--mount", "sh", "-c",
                  'mount -t proc -o subset=pid proc /proc && exec "$0" "$@"']
        assert run(host, "", "true", before=hidden).wait(DEADLINE) == 1
        assert "another process is already listening on port 8080" in host.log(), (
            "also without /proc/net")

    @pytest.mark.unsanitized("runs as PID 1 without its own /proc, which the leak check needs")
    def test_as_pid_1_muster_reaps_orphans_and_forwards_signals(self):
        host = self.rack.add()
        container = ["unshare", "--pid", "--fork", "--kill-child"]
        marks = f"{self.rack.folder}/orphans"
        orphan = f"(sleep 0.1; echo >>{marks}) &"
        config = write(f"{self.rack.folder}/c.toml", f"""
            [[service]]
            name = "db"
            port = 1
            check = "exec:{orphan}"
            every = "100ms"
            """)
        host.flags.append(f"--config={config}")
        host.start(*container)
        runner = run(host, f"--every 100ms --check 'exec:{orphan}'", *WEB, before=container)
        web_is_up(host)
        host.says("restart", 0)
        until(lambda: len(read(marks)) >= 40)
        for outer, code in (runner, 128 + signal.SIGTERM), (host.agent, 0):
            first, = children(outer.pid)
            until(lambda: len(children(first)) < 5)
            os.kill(int(first), signal.SIGTERM)
            assert outer.wait(DEADLINE) == code

    def test_systemd_socket_activation_and_sd_notify_work_through_muster_run(self):
        host, = self.rack.start(1)
        activate = ("import os, socket, sys; own = socket.create_server(('', 8080))\n"
                    "os.set_inheritable(own.fileno(), True); me = str(os.getpid())\n"
                    "os.environ.update(LISTEN_FDS='1', LISTEN_PID=me, WATCHDOG_PID=me)\n"
                    "os.execv(sys.argv[1], sys.argv[1:])")
        program = ("import os, socket, time; me, env = str(os.getpid()), os.environ\n"
                   "assert env['LISTEN_PID'] == env['WATCHDOG_PID'] == me\n"
                   "tell = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)\n"
                   "tell.connect('\\0' + env['NOTIFY_SOCKET'][1:])\n"
                   "socket.send_fds(tell, [f'MAINPID={me}\\nREADY=1'.encode()], [3]); "
                   "time.sleep(999)")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(f"{self.rack.folder}/notify")
            manager.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
            manager.settimeout(DEADLINE)
            runner = run(host, "", *AS_NOBODY, PYTHON, "-c", program,
                         before=["env", f"NOTIFY_SOCKET={self.rack.folder}/notify",
                                 PYTHON, "-c", activate])
            text, parts, _, _ = manager.recvmsg(100, 100)
        parts = {kind: int.from_bytes(data[:4], sys.byteorder) for _, kind, data in parts}
        assert (text, parts[socket.SCM_CREDENTIALS]) == (b"READY=1", runner.pid)
        with socket.socket(fileno=parts[socket.SCM_RIGHTS]) as stored:
            assert stored.getsockname()[1] == 8080
        web_is_up(host)

    @with_tolerance()
    def test_muster_run_exits_when_its_host_is_isolated_or_evicted(self):
        first, evicted, isolated = self.rack.start(3)
        runners = [run(host, "--on-isolation exit --drain 100ms", *WEB) for host in self.rack.hosts]
        for host in self.rack.hosts:
            host.says("services web --status up --expect 3", 0)
        isolated.drop("iif eth0")
        assert runners[2].wait(DEADLINE) == 5
        assert run(isolated, "--on-isolation exit", *WEB).wait(DEADLINE) == 5, "still isolated"
        assert isolated.agent.poll() is None
        first.says("force-leave n2 --evict", 0)
        assert runners[1].wait(DEADLINE) == 6
        assert "this host was evicted" in evicted.log()
        assert runners[0].poll() is None
