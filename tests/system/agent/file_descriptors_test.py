"""Child processes inherit none of Muster's file descriptors, and standard streams may be closed."""

import os
import re
import shlex

from tests.harness.machine import PYTHON
from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import sh
from tests.harness.rack import until

# The caller of each agent and command gives it this descriptor.
GIVER = ["sh", "-c", 'exec "$@" 9</dev/zero', "sh"]
GIVEN = ["9 -> /dev/zero"]
CLIENTS = """
import socket, ssl, time
dns = socket.create_connection(("127.0.0.1", 8600))
tls = ssl._create_unverified_context().wrap_socket(socket.create_connection(("127.0.0.1", 8443)))
print("clients are connected", flush=True)
time.sleep(999)"""
SILENT_SERVER = "import socket, time; own = socket.create_server(('', 5432)); time.sleep(999)"


def inherited(path):
    """The descriptors that a child process listed, except standard streams and /proc/self/fd."""
    until(lambda: "->" in read(path))
    found = re.findall(r" (\d+) -> (.*)\n", read(path))
    return sorted({f"{fd} -> {to}" for fd, to in found if int(fd) > 2 and not to.endswith("/fd")})


def check_children(rack, host, datastore, port):
    """Starts each kind of child process while the agent is connected to its datastore's port."""
    top = f"{host.data}-"
    lister = write(f"{top}list", f'#!/bin/sh\nexec ls -l /proc/self/fd >>"{top}$1"\n', 0o755)
    sh(f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=a "
       f"-keyout {top}key -out {top}crt 2>/dev/null")
    config = write(f"{top}config", f"""
        [[handler]]
        match = {{ type = "user" }}
        run = ["{lister}", "handler"]
        [[service]]
        name = "db"
        port = 1
        check = "exec:{lister} check"
        every = "200ms"
        """)
    host.before, host.program = GIVER, f"{top}muster"
    os.link(rack.program, host.program)
    host.flags = [f"--config={config}", f"--datastore={datastore}", "--dns=127.0.0.1:8600",
                  "--http=127.0.0.1:8443", f"--tls-cert={top}crt", f"--tls-key={top}key",
                  f"--join=exec:{lister} join; echo {rack.hosts[0].ip}"]
    host.start()
    host.spawn(PYTHON, "-c", CLIENTS)
    until(lambda: "clients are connected" in host.log())
    until(lambda: f":{port:04X} 01 " in read(f"/proc/{host.agent.pid}/net/tcp"))
    host.says("send job", 0)
    program = shlex.quote(f"{lister} run; exec sleep 999")
    for line in (f"run --service web:80 --check 'exec:{lister} run-check' -- sh -c {program}",
                 f"events --type user --from-start --exec '{lister} events'",
                 f"feed nginx --service web --allow-empty --to - --exec '{lister} feed'"):
        host.spawn(*host.command(line))
    os.replace(write(f"{top}new", f"#!/bin/sh\nexec {lister} trial\n", 0o755), host.program)
    host.says("restart", 1, "does not start")
    wanted = dict.fromkeys(["handler", "check", "join", "trial", "run", "run-check"], GIVEN)
    wanted |= {"events": [], "feed": []}
    seen = {starter: inherited(top + starter) for starter in wanted}
    assert seen == wanted, seen


class FileDescriptorsTest(RackTest):
    def test_child_processes_inherit_no_file_descriptor_that_muster_opened(self):
        """Each agent has SQLite files open, too: those of its data directory."""
        self.rack.start(1)
        with_redis, with_postgresql = self.rack.add(), self.rack.add()
        os.symlink("/usr/bin/redis-check-rdb", f"{self.rack.folder}/redis-server")
        with_redis.spawn(f"{self.rack.folder}/redis-server", "--save", "")
        with_postgresql.spawn(PYTHON, "-c", SILENT_SERVER)
        check_children(self.rack, with_redis, "redis://127.0.0.1", 6379)
        check_children(self.rack, with_postgresql, "postgresql://muster@127.0.0.1/muster", 5432)

    def test_an_agent_and_a_command_work_with_closed_standard_streams(self):
        host = self.rack.add()
        host.before = ["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh"]
        host.start()
        command = host.spawn(*host.command("run --service web:80 -- sh -c 'exit 7'"))
        until(command.poll, 7)
        self.assertEqual(host.spawn(*host.command("send job")).wait(), 0)
        host.stop()
