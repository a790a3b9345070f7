"""Programs and files around an agent, in cases that need root or a real agent."""

import json
import os
import resource
import shlex
import shutil
import signal
import socket
import subprocess
import sys

from tests.harness import agents
from tests.harness import timing
from tests.harness.machine import AS_NOBODY
from tests.harness.machine import PYTHON
from tests.harness.machine import children
from tests.harness.machine import runs
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import Host
from tests.harness.rack import RackTest
from tests.harness.rack import TIMEOUT
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import sh
from tests.harness.rack import until
from tests.harness.rack import with_tolerance

WEB = [PYTHON, "-m", "http.server", "8080"]


def run(host, flags, *program, before=()):
    return host.spawn(*before, *host.command(f"run --service web:8080 {flags} --"), *program)


def web_is_up(host):
    host.says("services web --status up --expect 1", 0)


def ask(host, path, headers):
    connection = agents.Connection(host.socket)
    connection.request("GET", path, headers=headers)
    return connection.getresponse()


class ProgramsTest(RackTest):
    def test_commands_end_with_a_parent_that_is_killed(self):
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

    def test_a_command_can_ask_on_the_terminal(self):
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

    def test_a_program_that_changes_its_user_ends_with_muster_run(self):
        host, = self.rack.start(1)
        runner = run(host, "", *AS_NOBODY, *WEB)
        web_is_up(host)
        reaper, = children(runner.pid)
        program, = children(reaper)
        runner.kill()
        until(lambda: runs(program), False)

    def test_a_program_in_the_background_is_named(self):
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

    def test_process_one_collects_orphans_and_passes_on_signals(self):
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

    def test_a_program_gets_the_sockets_and_the_ear_of_systemd(self):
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
    def test_a_program_ends_when_its_host_is_isolated_or_evicted(self):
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

    def test_a_restart_does_not_open_the_port_to_others(self):
        host, = self.rack.start(1)
        host.says("restart", 0)
        share = ("from socket import *; own = socket(AF_INET, SOCK_DGRAM)\n"
                 "own.setsockopt(SOL_SOCKET, SO_REUSEADDR, 1); own.bind(('', 7946))")
        assert host.spawn(*AS_NOBODY, PYTHON, "-c", share).wait(DEADLINE) == 1
        assert "Address already in use" in host.log()

    def test_feed_writes_files_that_it_cannot_replace(self):
        host, = self.rack.start(1)
        host.get("/v1/services/web:8080", "PUT", "{}")
        folder = self.rack.folder
        feed = " ".join(host.command("feed nginx --service web --once --check 'true'"))
        for name in "outside", "mounted", "of-group":
            write(f"{folder}/{name}", "a line of the user\n" * 20, 0o664)
        sh(f"""chgrp 2345 {folder}/of-group; mkdir -m 777 {folder}/tmp
               chmod 755 {host.data}; chmod 666 {host.socket}
               unshare -m sh -ec 'mount --bind {folder}/outside {folder}/mounted
                                  {feed} -q --to {folder}/mounted'
               TMPDIR={folder}/tmp setpriv --reuid=65534 --regid=65534 --groups=2345 \\
                   {feed} -q --to {folder}/of-group""")
        for name in "outside", "of-group":
            assert read(f"{folder}/{name}").splitlines()[1:] == [f"server {host.ip}:8080;"]
        copy, = os.listdir(f"{folder}/tmp")
        assert read(f"{folder}/tmp/{copy}") == "a line of the user\n" * 20

    def test_reload_waits_and_an_empty_table_removes_tags(self):
        config = write(f"{self.rack.folder}/c.toml", '[tags]\nrole = "web"\nzone = "a"\n')
        host, = self.rack.start(1, f"--config={config}")
        host.says("tags rm role", 3, "comes from a flag or the config file")
        write(config, "max-members = 9\n")
        host.says("reload", 0, "requires 'muster restart'")
        host.says("tags rm role", 0, "zone=a")
        write(config, "[tags\n")
        host.says("reload", 1, "not valid TOML", "the previous values remain")
        write(config, "[tags]\n")
        host.says("reload", 0)
        assert host.get("/v1/members/n1")["tags"] == {}

    def test_answers_keep_browsers_and_caches_going(self):
        host, = self.rack.start(1)
        whole = ask(host, "/v1/services", {})
        same = ask(host, "/v1/services", {"If-None-Match": whole.getheader("ETag")})
        assert (same.status, same.getheader("Content-Length")) == (304, str(len(whole.read())))
        with socket.socket(socket.AF_UNIX) as raw:
            raw.connect(host.socket)
            raw.sendall(b"GET /v1/services HTTP/1.0\r\nIf-None-Match: *\r\n\r\n")
            assert raw.makefile("rb").read().endswith(b"\r\n\r\n"), "a 304 has no body"

        browser = {"Accept": "text/event-stream"}
        unknown = {"Last-Event-ID": "999-1"}
        assert ask(host, "/v1/events", unknown).status == 404
        assert b"\nid:\nevent: reset\n" in ask(host, "/v1/events", browser | unknown).read()
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
        streams = []
        while (stream := ask(host, "/v1/events", {})).status == 200 and len(streams) < 2000:
            streams.append(stream)
        refused = ask(host, "/v1/events", browser)
        assert (stream.status, refused.status) == (429, 200)
        assert refused.read().startswith(b"retry: 1000\nevent: unavailable\ndata: {")

    def test_a_lone_word_in_a_redis_url_is_a_secret(self):
        host = self.rack.add()
        server = f"{self.rack.folder}/redis-server"
        os.symlink("/usr/bin/redis-check-rdb", server)
        host.spawn(server, "--dir", self.rack.folder, "--save", "", "--requirepass", "hunter2",
                   "--user", "nobody7", "on", "nopass", "~*", "+@all")
        until(lambda: "Ready to accept" in host.log())
        for word, code in ("hunter2", 0), ("nobody7", 0), ("wrong99", 1):
            host.flags[1:] = [f"--datastore=redis://{word}@127.0.0.1"]
            host.start()
            said = (host.says("presence list", code) +
                    host.says("status", 0, "redis://***@127.0.0.1"))
            assert word not in said + host.log()
            host.stop()

    def test_a_command_finds_the_peers(self):
        first, second, third = self.rack.add(), self.rack.add(), self.rack.add()
        peers, marks = f"{self.rack.folder}/peers", f"{self.rack.folder}/pids"
        first.flags = third.flags = []
        first.start()
        second.flags = []
        second.start(f"MUSTER_JOIN=exec:cat {peers} # a,secret")
        assert "secret" not in second.says("status", 0, "exec:cat ...: exit code 1", "No such file")
        write(peers, f"None\r\n{second.ip}\t{first.ip}\r\n")
        meet([first, second])
        assert "secret" not in second.log()

        third.flags = [f"--join=exec:echo $$ >>{marks}; exec sleep 999"]
        third.start()
        refusal = third.get("/v1/join", "POST", f'{{"addresses": ["exec:cat {peers}"]}}')
        assert "only --join" in refusal["error"]["message"], refusal
        third.says(f"join 'exec:echo {first.ip}'", 0, "joined")
        third.says("restart", 0)
        until(lambda: [runs(pid) for pid in read(marks).split()], [False, True])
        third.stop()
        until(lambda: any(map(runs, read(marks).split())), False)

    def test_wait_needs_no_agent_yet(self):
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

    def test_the_javascript_client_finds_the_agent_of_a_normal_user(self) -> None:
        home = f"{self.rack.folder}/home"
        shutil.copytree(f"{os.path.dirname(__file__)}/../../../src/js/client", home)
        sh(f"chown -R 65534:65534 {home}")
        script = write(f"{home}/name.js", "import { Muster } from './index.js';\n"
                       "console.log((await new Muster().status()).name);\n")
        # The mount hides any agent of the machine that runs this test.
        as_user = ["unshare", "--mount", "sh", "-ec", 'mount -t tmpfs none /var/lib; exec "$@"',
                   "-", *AS_NOBODY, "env", f"HOME={home}"]

        def start(directory: str) -> Host:
            host = self.rack.add()
            host.data = f"{home}/.local/state/{directory}"
            host.socket = f"{host.data}/agent.sock"
            host.start(*as_user)
            return host

        def found() -> str:
            return subprocess.run([*as_user, "node", script], text=True, timeout=DEADLINE,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout

        self.assertIn("cannot reach the agent", found())
        first = start("muster")
        self.assertEqual(found(), "n1\n")
        start("muster/127.0.0.1_7946")
        self.assertIn("several agents are running", found())
        first.kill()  # its socket stays
        self.assertEqual(found(), "n2\n")

    def test_a_cursor_outlives_a_killed_agent(self):
        sender, host = self.rack.start(2)
        got = f"{self.rack.folder}/got"
        # The second event kills the agent, so that the reader cannot confirm it.
        script = f"cat >>{got}; test $(grep -c payload {got}) != 2 || kill -9 {host.agent.pid}"
        reader = host.spawn(*host.command(f"events --type=user --cursor=c --exec='{script}'"))
        everything = host.spawn(*host.command("events --cursor=all -o name"))
        host.says("cursors list", 0, "2 cursors")
        for number in "123":
            sender.says(f"send a {number}", 0)
        host.agent.wait(DEADLINE)
        until(lambda: host.log().count("lost the connection to the agent"), 2)
        sender.says("send a 4", 0)
        host.start()
        until(lambda: [json.loads(line)["payload"] for line in read(got).splitlines()],
              list("1234"))
        host.says("leave", 0)
        assert (reader.wait(DEADLINE), everything.wait(DEADLINE)) == (5, 5)
        assert host.log().count("lost the connection to the agent") == 2

    @timing.test(limit=0.25)  # a completion waits only 500 ms for the agent
    def test_bash_completes_a_tag_and_runs_nothing_of_it(self):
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
