"""The example cache loses no key that had two replicas while its processes stop and start."""

import concurrent.futures
import socket
import threading

from tests.harness import agents
from tests.harness import timing
from tests.harness.programs import TOP
from tests.harness.rack import until
from tests.system.library.embedded import LibraryTest
from tests.system.library.embedded import STRICT
from tests.system.library.embedded import settings_of
from tests.system.library.embedded import with_runtime

CLIENTS, COPIES = 6380, 6381
WRITES_MAX = 5000
KEYS_PER_CHANGE = 200  # otherwise a slow machine would have ever more keys to check


class ExampleCacheTest(LibraryTest):
    def ask(self, ip, port, text):
        with self.agent.entered():
            client = socket.socket(type=socket.SOCK_DGRAM)
        with client:
            client.settimeout(5)
            client.connect((ip, port))
            try:
                client.send(text.encode())
                return client.recv(1000).decode()
            except OSError:
                return ""

    def start(self, host):
        self.copies[host] = host.spawn(*with_runtime(self.program), *settings_of(host))
        until(lambda: self.ask(host.ip, CLIENTS, "get nothing"), "none")

    def write(self, done):
        for number in range(WRITES_MAX):
            hosts = list(self.copies)
            ip = hosts[number % len(hosts)].ip
            if self.ask(ip, CLIENTS, f"put k{number} v{number}") == "ok 2":
                self.stored[f"k{number}"] = f"v{number}"
            while not done.wait(0.01) and len(self.stored) >= self.keys_max:
                pass
            if done.is_set():
                return

    def owners(self, key):
        return self.agent.ask("GET", f"/v1/owners/{key}?count=2&service=cache")["owners"]

    def unrepaired(self):
        return [key for key, value in list(self.stored.items())
                for owner in self.owners(key)
                if not self.ask(owner["address"].split(":")[0], COPIES, key).endswith(value)]

    def check(self):
        """Each key can be read at once, and soon has two replicas again."""
        ip = next(iter(self.copies)).ip
        self.assertEqual([key for key, value in list(self.stored.items())
                          if self.ask(ip, CLIENTS, f"get {key}") != f"ok {value}"], [])
        self.agent.says(f"services cache --status up --expect {len(self.copies)}", 0)
        wanted = len(self.stored) + 50
        self.keys_max = max(self.keys_max, wanted)
        until(lambda: len(self.stored) >= wanted)
        until(self.unrepaired, [])
        self.keys_max = len(self.stored) + KEYS_PER_CHANGE

    @timing.test(limit=0.15)  # a copy waits only 300 ms for another
    def test_no_key_is_lost_while_replicas_restart_crash_and_join_under_load(self):
        self.program = self.build("g++", "cache", "-std=c++17", *STRICT, "-pthread",
                                  f"{TOP}/tools/examples/library/cache.cpp", "-lmuster")
        self.agent, self.copies, self.stored = self.start_agent(), {}, {}
        first, second, third, fourth = (self.add_host() for _ in range(4))
        for host in first, second, third:
            self.start(host)
        done, self.keys_max = threading.Event(), KEYS_PER_CHANGE
        load = self.enterContext(concurrent.futures.ThreadPoolExecutor()).submit(self.write, done)
        self.addCleanup(done.set)
        self.check()

        self.copies[second].terminate()
        self.assertEqual(self.copies[second].wait(agents.DEADLINE), 0)
        self.start(second)
        self.check()
        self.copies[third].kill()
        self.copies[third].wait()
        self.start(third)
        self.check()
        self.start(fourth)
        self.check()
        self.copies.pop(first).kill()
        self.check()
        done.set()
        load.result()
