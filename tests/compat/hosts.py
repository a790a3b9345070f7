"""A host: its installed program, its agent, and a service of each kind."""

import contextlib
import os
import subprocess
import sys
import uuid
from pathlib import Path

import clients
from tests.harness import agents

TIMEOUT = f"--timeout={agents.DEADLINE}s"


class Host(agents.AgentHost):
    """`key`: of the cluster; empty: it is not sealed. `peers`: addresses to join through."""

    def __init__(self, folder, number, key, peers):
        self.folder = f"{folder}/n{number}"
        super().__init__(f"{self.folder}/muster", f"n{number}", f"{self.folder}/data")
        self.address = f"127.38.0.{number}"
        self.peers = peers
        self.tolerance = agents.DEADLINE  # seconds
        self.mark = ""
        self.workers = []
        os.makedirs(self.data, mode=0o700)
        if key:
            with open(os.open(f"{self.data}/keys", os.O_CREAT | os.O_WRONLY, 0o600), "w") as file:
                file.write(key)

    # ---- the program ----

    def install(self, program):
        """Replaces the file, as dpkg does. A running agent keeps the old one."""
        # Not by this process: a thread that starts a program now would keep the file open for a
        # moment, and nobody could start it.
        subprocess.run(["install", program, f"{self.program}.new"], check=True)
        os.replace(f"{self.program}.new", self.program)

    # ---- the agent ----

    def all_flags(self):
        timing = ["--profile=local", f"--tolerance={self.tolerance}s", "--no-batch"]
        return [*super().all_flags(), f"--advertise={self.address}", f"--tag=home={self.name}",
                *timing, *(f"--join={peer}" for peer in self.peers)]

    def start(self, *variables):
        self.launch(*variables)
        agents.wait_for(lambda: self.why_not("ready"))

    def run(self, line, *words, stdin=""):
        return super().run(f"{TIMEOUT} {line}", *words, stdin=stdin)

    def expect_to_reach_all(self):
        """A probe has a short, fixed timeout, so a busy machine may need several checks."""
        agents.wait_for(lambda: self.ask("POST", "/v1/reachability")["missing"])

    def wait_until_written(self):
        """Waits until events.db has all earlier events, which no released agent reports.

        Batches are written one after the other. So the batch with the first marker is complete
        once any part of a later batch is in the files.
        """
        def lacks(marker):
            for suffix in "-wal", "":
                with contextlib.suppress(FileNotFoundError):
                    if marker.encode() in Path(f"{self.data}/events.db{suffix}").read_bytes():
                        return ""
            return f"{self.name} has not written the event {marker}"

        for marker in uuid.uuid4().hex, uuid.uuid4().hex:
            self.ask("POST", "/v1/user-events", {"name": "marker", "payload": marker})
            agents.wait_for(lambda: lacks(marker))

    def runs_installed_program(self):
        return os.path.samefile(f"/proc/{self.agent.pid}/exe", self.program)

    # ---- what runs here ----

    def start_clients(self):
        """A service, a reader that remembers its position, and a sender."""
        self.spawn(*self.command("run", "--service=web:8080"), "--", sys.executable,
                   agents.WEB_SERVER, f"{self.address}:8080")
        self.reader = clients.Reader(self, "events", "--cursor=reader", "--from-start")
        self.sender = clients.Sender(self)

    def set_mark(self, mark):
        """Changes what the agent stores: a tag, a service, and a retained event."""
        self.mark = mark
        self.succeeds("tags", "set", f"mark={mark}")
        self.succeeds("send", "mark", mark, "--retain", f"--key={self.name}")
        self.ask("PUT", "/v1/services/api:9000", {"tags": {"mark": mark}, "status": "up"})

    def close(self):
        for worker in self.workers:
            worker.stopping.set()
        try:
            super().close()
        finally:
            for worker in self.workers:
                worker.thread.join()
