"""A member in a module of Debian's redis-server, which blocks, forks and unloads the module."""

import os
import shutil
import signal

from tests.harness import agents
from tests.harness.rack import read
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import SOURCES
from tests.system.library.embedded import TOLERANCE
from tests.system.library.embedded import failures
from tests.system.library.embedded import settings_of
from tests.system.library.embedded import shown
from tests.system.library.embedded import succeed
from tests.system.library.embedded import with_runtime

READY = "to accept connections"  # in the log of Redis


def is_running(pid):
    return "\nState:\tZ" not in (read(f"/proc/{pid}/status") or "\nState:\tZ")


class RedisModuleTest(LibraryTest):
    def setUp(self):
        super().setUp()
        self.agent, self.host = self.start_agent(), self.add_host()
        self.module = self.build("gcc", "module.so", "-shared", "-fPIC", "-Wall", "-Werror",
                                 SOURCES / "redis_module.c", "-lmuster")
        # Under this name, the program of the package redis-tools is the server.
        os.symlink(shutil.which("redis-check-rdb"), f"{self.folder}/redis-server")

    def start_redis(self, name):
        self.socket = f"{self.folder}/{name}.sock"
        started = self.host.log().count(READY)
        self.redis = self.host.spawn(
            *with_runtime(f"{self.folder}/redis-server", finds_leaks=False),
            "--port", "0", "--unixsocket", self.socket,
            "--dir", self.folder, "--dbfilename", f"{name}.rdb",
            "--enable-debug-command", "yes", "--enable-module-command", "yes")
        until(lambda: self.host.log().count(READY) > started)

    def ask(self, *words):
        return succeed("redis-cli", "-e", "-s", self.socket, *words).strip()

    def load(self, *settings):
        self.ask("MODULE", "LOAD", self.module, *settings_of(self.host), *settings)
        until(lambda: self.ask("MUSTER.UP"), "2")
        self.meet([self.agent], [])

    @with_tolerance(TOLERANCE)
    def test_the_member_stays_alive_while_redis_blocks(self):
        self.start_redis("first")
        self.load()
        self.ask("DEBUG", "SLEEP", str(2 * TOLERANCE))
        self.assertEqual(shown(self.agent, "n2"), [("alive", "")])
        self.assertEqual(failures(self.agent), [])

    def test_a_bgsave_child_holds_neither_the_port_nor_the_data_directory(self):
        folder = f"data-dir={self.host.data}"
        self.start_redis("first")
        self.load(folder)
        self.ask("DEBUG", "POPULATE", "1000")
        self.ask("CONFIG", "SET", "rdb-key-save-delay", "1000000")  # microseconds
        self.ask("BGSAVE")
        child = int(read(f"/proc/{self.redis.pid}/task/{self.redis.pid}/children"))
        self.addCleanup(os.kill, child, signal.SIGKILL)
        # Otherwise it ends within a second after its parent.
        until(lambda: "bgsave" in read(f"/proc/{child}/cmdline"))
        os.kill(child, signal.SIGSTOP)
        self.agent.succeeds("send during-the-save --wait all")
        self.redis.kill()
        self.redis.wait()
        until(lambda: shown(self.agent, "n2"), [("failed", "process gone")])
        self.start_redis("second")
        self.load(folder)
        self.assertEqual(len(shown(self.agent, "n2")), 1)
        self.assertTrue(is_running(child))

    @with_tolerance(TOLERANCE)
    def test_the_module_can_be_unloaded_and_loaded_again(self):
        self.start_redis("first")
        for _ in range(3):
            self.load()
            self.ask("MODULE", "UNLOAD", "muster")
            until(self.agent.members, ["n1 10.22.0.1"])
        self.ask("SHUTDOWN", "NOSAVE")
        self.assertEqual(self.redis.wait(agents.DEADLINE), 0)
        self.assertEqual(failures(self.agent), [])
