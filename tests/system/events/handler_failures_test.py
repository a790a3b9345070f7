"""Event delivery to handlers that cannot start, or that stop, restart or kill the agent."""

import json
import os
import resource
import signal
import subprocess

from tests.harness import timing
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until


def add_host(rack, for_job):
    """Adds a host whose handler records each event, and runs `for_job` for the event `job`."""
    host = rack.add()
    script = write(f"{host.data}-handler", f"""#!/bin/sh
        read -r event; echo "$event" >>{host.data}-got
        case $event in *'"job"'*) {for_job};; esac""", 0o755)
    host.flags = ["--config=" + write(f"{host.data}-config", f"""
        [[handler]]
        match = {{ type = ["user", "gap"] }}
        run = ["{script}"]
        timeout = "{DEADLINE}s"
        """)]
    return host


def got(host):
    events = map(json.loads, read(f"{host.data}-got").split("\n")[:-1])
    return [event.get("name", event["type"]) for event in events]


def lost(host):
    return "\nmuster_handler_events_lost_total 0\n" not in host.request("GET", "/metrics").text


class HandlerFailuresTest(RackTest):
    def test_a_handler_gets_its_events_after_file_descriptor_exhaustion(self):
        [sender], host = self.rack.start(1), add_host(self.rack, "true")
        host.flags.append(f"--join={sender.ip}")
        host.start()
        sender.says("wait --for count>=2", 0)
        sender.succeeds("send first --wait all")
        until(lambda: got(host), ["first"])
        limits = resource.prlimit(host.agent.pid, resource.RLIMIT_NOFILE)
        used = len(os.listdir(f"/proc/{host.agent.pid}/fd"))
        resource.prlimit(host.agent.pid, resource.RLIMIT_NOFILE, (used - 3, limits[1]))
        for _ in range(3):
            sender.succeeds("send job")
        until(lambda: "it did not start: too many open files" in host.log())
        resource.prlimit(host.agent.pid, resource.RLIMIT_NOFILE, limits)
        until(lambda: got(host), ["first", "job", "job", "job"])

    def test_a_handler_that_restarts_the_agent_runs_once(self):
        for before in "", "setsid -w":
            host = add_host(self.rack, f"{before} $RESTART")
            host.start("RESTART=" + " ".join(host.command("restart")))
            host.succeeds("send job")
            until(lambda: host.log().count("event=restart "), 1)
            host.says("send next", 0)
            until(lambda: got(host), ["job", "next"])
            assert not lost(host)

    @timing.test(limit=0.1)  # the agent waits only 200 ms for the write of an event
    def test_an_event_whose_handler_kills_the_agent_is_skipped_after_three_attempts(self):
        host = add_host(self.rack, "kill -KILL $PPID; exec sleep 999")
        host.start()
        host.run("send job")
        host.agent.wait(DEADLINE)
        for _ in range(2):
            host.launch().wait(DEADLINE)
        host.start()
        host.succeeds("send next")
        until(lambda: got(host), ["job", "job", "job", "gap", "next"])
        assert lost(host)
        host.says("doctor", 3, "was skipped")

    @timing.test(limit=0.1)
    def test_a_handler_that_stops_the_agent_runs_once(self):
        for ending in "$LEAVE", "kill $PPID", "kill -INT $PPID", "kill -QUIT $PPID":
            host = add_host(self.rack, f"{ending}; exec sleep 999")
            leave = "LEAVE=" + " ".join(host.command("leave"))
            host.start(leave)
            host.run("send job")
            self.assertEqual(host.agent.wait(DEADLINE), 0, ending)
            host.start(leave)
            host.succeeds("send next")
            until(lambda: got(host), ["job", "next"])
            assert not lost(host)

    def test_a_stop_or_restart_by_the_operator_does_not_count_as_a_failed_attempt(self):
        host = add_host(self.rack, "echo $$ >$PID; exec sleep 999")
        pid = f"{host.data}-pid"

        def stop_as_systemd():
            host.agent.terminate()
            until(lambda: "event=leaving" in host.log()[logged:])
            subprocess.run(["sh", "-c", f"kill {read(pid)}"], capture_output=True, check=False)

        ways = (lambda: host.succeeds("restart"), lambda: host.succeeds("leave"), stop_as_systemd,
                lambda: host.agent.send_signal(signal.SIGQUIT))
        host.start(f"PID={pid}")
        host.succeeds("send job")
        for runs, way in enumerate(ways, 1):
            until(lambda: (got(host), read(pid).endswith("\n")), (["job"] * runs, True))
            logged = len(host.log())
            way()
            if way is not ways[0]:
                host.agent.wait(DEADLINE)
                host.start(f"PID={pid}")
        until(lambda: got(host), ["job"] * 5)
        assert "handler.again" not in host.log()
