"""Five hosts, and what each of them must show."""

import contextlib
import os
import subprocess
import tempfile

import hosts
from tests.harness import agents
from tests.harness import timing

# Why an agent rejects a message that it does not understand.
UNREADABLE = ("version", "flags", "checksum", "malformed", "limit", "state", "stream_protocol",
              "wrong_key")
RESTART_STALL = 0.5  # seconds; a released agent that restarts gives up on its disk after 1 s


class Cluster:
    """Each host runs two services, sends events and reads them."""

    def __init__(self, program, is_sealed):
        self.folder = tempfile.TemporaryDirectory(prefix="muster-compat-")
        key = subprocess.run([program, "keygen"], check=True, text=True,
                             stdout=subprocess.PIPE).stdout if is_sealed else ""
        self.hosts = []
        for number in range(1, 6):
            peers = [host.address for host in self.hosts[:1]]
            self.hosts.append(hosts.Host(self.folder.name, number, key, peers))
        self.encryption = "on" if is_sealed else "off"

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with self.folder, contextlib.ExitStack() as closing:  # close() fails after a crash
            for host in self.hosts:
                closing.callback(host.close)

    def start(self, program, mark):
        for host in self.hosts:
            host.install(program)
            host.start()
        self.ids = {host.name: host.ask("GET", "/v1/status")["id"] for host in self.hosts}
        for host in self.hosts:
            host.start_clients()
            host.set_mark(mark)
        self.expect_whole()

    # ---- two ways to replace the program of a host ----

    def restart(self, host, program):
        """As the Debian package does it: the agent replaces itself."""
        host.install(program)
        host.succeeds("restart")

    def kill(self, host, program):
        """The agent has no time to prepare anything."""
        with host.sender.pause:
            host.kill()
            if os.path.exists(f"{host.data}/events.db-pending"):  # no released program reads it
                host.start()
                host.wait_until_written()
                host.kill()
            host.install(program)
            host.start()

    # ---- the same for released agents, which lose events without a warning if the disk stalls ----

    def restart_released(self, host, program):
        written = host.sender.sent
        host.wait_until_written()
        meter = timing.StallMeter(list, [lambda: timing.sync_probe(host.folder)])
        meter.start()
        try:
            self.restart(host, program)
            if meter.longest() > RESTART_STALL:
                host.sender.unsaved.update(range(written + 1, host.sender.sent + 1))
        finally:
            meter.stop()

    def kill_released(self, host, program):
        with host.sender.pause:
            host.wait_until_written()
            self.kill(host, program)

    # ---- what all agents show ----

    def expect_whole(self):
        """Waits until each agent shows all hosts as they are. No stall explains a lost value."""
        with timing.never_retried():
            agents.wait_for(lambda: self.difference(only="retained events"))
        agents.wait_for(self.difference)

    def difference(self, only=None):
        views = {host.name: self.view(host) for host in self.hosts}
        wanted = self.wanted({name: view["runs"].get(name) for name, view in views.items()})
        for name, view in views.items():
            for part, value in wanted.items():
                if only in (None, part) and view[part] != value:
                    return f"{name} shows the {part} {view[part]}, not {value}"
        return ""

    def view(self, host):
        members = host.ask("GET", "/v1/members")["members"]
        services = host.ask("GET", "/v1/services")["services"]
        retained = host.ask("GET", "/v1/retained")["events"]
        status = host.ask("GET", "/v1/status")
        agreement = status["agreement"]
        return {
            "members": {each["name"]: (each["id"], each["status"], each["tags"])
                        for each in members},
            "runs": {each["name"]: each["incarnation"] for each in members},
            "services": {each["address"]: (each["service"], each["status"], each["tags"])
                         for each in services},
            "retained events": {each["key"]: each["payload"] for each in retained},
            "encryption": status["encryption"]["mode"],
            "number of peers with the same list": agreement["peers"] - len(agreement["differing"]),
            "unreadable messages": {reason: count for reason, count in status["rejected"].items()
                                    if count and reason in UNREADABLE},
        }

    def wanted(self, runs):
        """`runs`: what each agent says of itself. So the others must have heard its new run."""
        return {
            "members": {host.name: (self.ids[host.name], "alive",
                                    {"home": host.name, "mark": host.mark}) for host in self.hosts},
            "runs": runs,
            "services": {
                **{f"{host.address}:8080": ("web", "up", {}) for host in self.hosts},
                **{f"{host.address}:9000": ("api", "up", {"mark": host.mark})
                   for host in self.hosts}},
            "retained events": {host.name: host.mark for host in self.hosts},
            "encryption": self.encryption,
            "number of peers with the same list": len(self.hosts) - 1,
            "unreadable messages": {},
        }
