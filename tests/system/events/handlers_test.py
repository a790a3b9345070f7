"""Handlers that cannot start or that end the agent, and files on a mount that hangs."""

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

# While the file $HANG exists, each look at a path with "slow" in it waits.
HANGING_MOUNT = """
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
int stat(const char* path, struct stat* info) {
  while (strstr(path, "slow") && access(getenv("HANG"), F_OK) == 0) usleep(50000);
  return fstatat(AT_FDCWD, path, info, 0);
}
"""


def add_host(rack, for_job):
    """Its handler notes each event, and then runs this shell text if the event is `job`."""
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


class HandlersTest(RackTest):
    def test_a_handler_gets_its_events_after_a_lack_of_descriptors(self):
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
    def test_an_event_whose_handler_ends_the_agent_is_given_up(self):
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

    def test_a_stop_or_restart_of_the_operator_is_no_try(self):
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

    def test_a_mount_that_hangs_holds_up_no_answer(self):
        host, folder = self.rack.add(), self.rack.folder
        library, mark = f"{folder}/mount.so", f"{folder}/hang"
        subprocess.run(["gcc", "-shared", "-fPIC", "-xc", "-o", library, "-"], input=HANGING_MOUNT,
                       text=True, check=True)
        program = write(f"{folder}/slow-program", f"#!/bin/sh\n! test -e {mark}\n", 0o755)
        host.flags = ["--config=" + write(f"{folder}/slow-config", f"""
            [[handler]]
            match = {{ type = "user" }}
            run = ["{program}"]
            [[service]]
            name = "db"
            port = 1
            check = "exec:{program}"
            every = "200ms"
            """)]
        host.start(f"LD_PRELOAD={library}", f"HANG={mark}")
        host.says("services db --status up --expect 1", 0)
        write(mark, "")
        host.succeeds("send job")
        until(lambda: "handler.failed" in host.log())
        host.says("services db --status down --expect 1", 0)
        host.says("doctor", 3, "cannot inspect the handler programs: the disk is not responding")
        host.says("reload", 1, "the disk is not responding", "the previous values remain")
        host.says("restart", 1, "did not exit within")
        host.stop()

    def test_a_command_that_names_the_datastore_gets_it_and_the_others_get_a_note(self):
        url, host = "redis://:hunter2@127.0.0.1", self.rack.add()
        host.environment = {**host.environment, "MUSTER_DATASTORE": url}
        named = f'test "$MUSTER_DATASTORE" = {url} && touch {host.data}-'
        unnamed = ": $MUSTER_DATASTORE_FILE; env | grep -q ^MUSTER_DATASTOR[E]="
        host.flags = [f"--join=exec:{named}join", f"--join=exec:{unnamed}", "--config=" + write(
            f"{host.data}-config", "".join(f"""
                [[handler]]
                run = ["/bin/sh", "-c", '{command}']
                [[service]]
                name = "{name}"
                port = 1
                check = 'exec:{command}2'
                """ for name, command in (("a", f"{named}command"), ("b", unnamed))))]
        host.launch()
        host.says("send job", 0)
        host.spawn(*host.command("events --type user --from-start --exec", f"{named}events"))
        for kind in "join", "command", "command2", "events":
            until(lambda: (kind, os.path.exists(f"{host.data}-{kind}")), (kind, True))
        for event in "note", "handler.failed", "service.down", "join.command":
            until(lambda: any(f"event={event} " in line and "contains a password" in line
                              for line in host.log().splitlines()))

    def test_only_the_agent_and_the_program_of_run_inherit_a_password(self):
        for url, is_secret in ("redis://:hunter2@127.0.0.1", True), ("redis://127.0.0.1", False):
            host = self.rack.add()
            top = f"{host.data}-"
            note = write(f"{top}note",
                         f'#!/bin/sh\necho "$MUSTER_DATASTORE $MUSTER_NAME" >>{top}$1\n', 0o755)
            host.environment = {**host.environment, "MUSTER_DATASTORE": url, "MUSTER_NAME": "a"}
            host.flags = [f"--join=exec:{note} join", "--config=" + write(f"{top}config", f"""
                [[handler]]
                run = ["{note}", "handler"]
                [[service]]
                name = "db"
                port = 1
                check = "exec:{note} check"
                """)]
            host.launch()
            host.says("restart", 0)
            host.says("status", 0, "redis://")
            host.succeeds("send job")
            for line in (f"run --service web:80 --check 'exec:{note} run-check' -- sh -c "
                         f"'{note} run; exec sleep 999'", f"join 'exec:{note} join-command'",
                         f"events --type user --from-start --exec '{note} events'"):
                host.spawn(*host.command(line))
            for kind in "handler", "check", "join", "run-check", "join-command", "events", "run":
                seen = "" if is_secret and kind != "run" else url
                until(lambda: (kind, set(read(top + kind).splitlines())), (kind, {f"{seen} a"}))
