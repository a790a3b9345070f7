"""Runs each main function once, with real agents and datastores. Needs no root."""

import glob
import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.harness import agents, programs

# Each run has its own loopback addresses, so it needs no namespace.
NETWORK = f"127.{100 + os.getpid() // 250 % 150}.{os.getpid() % 250}"
TIMEOUT = f"--timeout={agents.DEADLINE}s"
NOBODY = 65534


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return probe.getsockname()[1]


class LoopbackTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-")))
        self.port = free_port()  # this machine may run an agent on the default port
        self.hosts = []

    def tearDown(self):
        for host in self.hosts:
            if host.agent.poll() is None:
                host.stop()

    def add(self, *flags):
        number = len(self.hosts) + 1
        address = f"{NETWORK}.{number}:{self.port}"
        host = agents.AgentHost(programs.tested(), f"n{number}", f"{self.folder}/n{number}",
                                ["--profile=local", f"--bind={address}", f"--advertise={address}",
                                 *flags])
        # If a race ended the agent, the test would wait for it until the deadline.
        host.environment["TSAN_OPTIONS"] = os.environ.get("TSAN_OPTIONS", "") + ":halt_on_error=0"
        self.addCleanup(host.close)
        self.hosts.append(host)
        host.start()
        return host

    def wait(self, condition, *hosts):
        for host in hosts:
            host.succeeds("wait --for", condition, TIMEOUT)

    def expect_output(self, host, command, text):
        agents.wait_for(lambda: text not in (result := host.run(command))[1] and result)


class ClusterTest(LoopbackTest):
    def setUp(self):
        super().setUp()
        self.a, self.b, self.c = self.add(), self.add(), self.add()
        self.b.succeeds(f"join {NETWORK}.1:{self.port}", TIMEOUT)
        self.c.succeeds(f"join {NETWORK}.2:{self.port}", TIMEOUT)
        self.wait("count==3", *self.hosts)

    def members(self, host):
        return {each["name"]: each["id"] for each in host.ask("GET", "/v1/members")["members"]}

    def test_agents_join_through_any_member(self):
        self.assertEqual(sorted(self.members(self.a)), ["n1", "n2", "n3"])
        self.assertEqual(self.members(self.c), self.members(self.a))

    def test_a_crashed_member_fails_and_rejoins_with_its_id(self):
        before = self.members(self.a)
        self.c.kill()
        self.wait("failed=n3", self.a, self.b)
        self.c.start()
        self.wait("count==3", *self.hosts)
        self.assertEqual(self.members(self.b), before)

    def test_a_member_leaves(self):
        self.c.succeeds("leave", TIMEOUT)
        self.wait("left=n3", self.a, self.b)
        self.assertEqual(self.c.agent.wait(agents.DEADLINE), 0)

    def test_an_agent_restarts_in_place(self):
        before = self.members(self.b)
        self.b.succeeds("restart", TIMEOUT)
        self.wait("count==3", *self.hosts)
        self.assertEqual(self.members(self.b), before)

    def test_a_service_is_up_while_its_port_is_open(self):
        with socket.create_server((f"{NETWORK}.1", 0), backlog=4096) as server:
            self.a.ask("PUT", f"/v1/services/web:{server.getsockname()[1]}",
                       {"check": "tcp", "every": "200ms"})
            self.wait("service=web==1", self.c)
        self.wait("service=web==0", self.c)

    def test_an_event_reaches_a_reader_on_another_host(self):
        self.c.spawn(*self.c.command("events --type=user --from-start -o jsonl"))
        self.a.succeeds("send cache.drop user:7")
        agents.wait_for(lambda: '"user:7"' not in self.c.log())

    def test_a_new_member_receives_retained_values(self):
        self.a.succeeds("send config midnight --key=theme --retain")
        self.expect_output(self.add(f"--join={NETWORK}.3:{self.port}"), "retained", "midnight")


class DatastoreDiscoveryTest(LoopbackTest):
    def serve(self, *command, stop=signal.SIGKILL, **options):
        server = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL, **options))
        self.addCleanup(server.send_signal, stop)

    def check_discovery_through(self, url):
        first, second = (self.add(f"--datastore={url}") for _ in range(2))
        self.wait("count==2", first, second)
        self.expect_output(first, "presence list -o jsonl", json.dumps("n2"))

    def test_peers_are_discovered_through_sqlite(self):
        self.check_discovery_through(f"sqlite:{self.folder}/shared.db")

    def test_peers_are_discovered_through_redis(self):
        port = free_port()
        self.serve("redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "",
                   executable="redis-check-rdb", cwd=self.folder)  # see tools/setup
        self.check_discovery_through(f"redis://127.0.0.1:{port}")

    def test_peers_are_discovered_through_postgresql(self):
        directory = os.path.dirname(max(glob.glob("/usr/lib/postgresql/*/bin/initdb")))
        data, port = self.enterContext(tempfile.TemporaryDirectory()), free_port()
        options = {"cwd": "/", "user": os.geteuid() or NOBODY}  # it does not run as root
        shutil.chown(data, options["user"])
        subprocess.run([f"{directory}/initdb", "--no-sync", "--auth=trust", "--username=test",
                        data], check=True, stdout=subprocess.DEVNULL, **options)
        self.serve(f"{directory}/postgres", f"-D{data}", f"-k{data}", "-h127.0.0.1", f"-p{port}",
                   "-F", stop=signal.SIGQUIT, **options)  # SIGKILL would leak shared memory
        self.check_discovery_through(f"postgresql://test@127.0.0.1:{port}/postgres")
