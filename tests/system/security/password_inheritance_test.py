"""Which child processes inherit a MUSTER_DATASTORE variable that contains a password."""

import os

from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until


class PasswordInheritanceTest(RackTest):
    def test_only_commands_that_mention_the_variable_get_it_and_others_cause_a_note(self):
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

    def test_only_the_agent_and_the_application_of_muster_run_inherit_a_password(self):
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
