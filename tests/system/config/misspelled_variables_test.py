"""A MUSTER_* variable that resembles a setting gets a warning, unless it is no mistake."""

import re

from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until

MISTAKES = {"MUSTER_KEYFILE": "MUSTER_KEY_FILE", "MUSTER_BIND_ADDR": "MUSTER_BIND",
            "MUSTER_ADVERTIZE": "MUSTER_ADVERTISE", "MUSTER_TAGS": "MUSTER_TAG",
            "MUSTER_log_level": "MUSTER_LOG_LEVEL"}
KUBERNETES_SERVICES = ("MUSTER", "MUSTER_AGENT", "MUSTER_DNS", "MUSTER_HTTP", "MUSTER_JOIN")
KUBERNETES_SUFFIXES = {
    "SERVICE_HOST": "10.22.0.9", "SERVICE_PORT": "7946", "SERVICE_PORT_HTTP": "7980",
    "PORT": "tcp://10.22.0.9:7946", "PORT_7946_TCP": "tcp://10.22.0.9:7946",
    "PORT_7946_TCP_ADDR": "10.22.0.9", "PORT_7946_TCP_PORT": "7946", "PORT_7946_TCP_PROTO": "tcp"}


def suggestions(text):
    return dict(re.findall(r"variable (\w+) is not a setting.*did you mean (\w+)\?", text))


class MisspelledVariablesTest(RackTest):
    def test_the_agent_and_the_commands_name_the_variable_and_the_setting(self):
        host = self.rack.add()
        host.environment |= dict.fromkeys(MISTAKES, "hunter2")
        host.start()
        until(lambda: suggestions(host.log()), MISTAKES)
        assert "hunter2" not in host.log()
        assert suggestions(host.run("config check")[1]) == MISTAKES
        host.environment["MUSTER_TOKENFILE"] = "token"
        code, said = host.run("members")
        assert (code, suggestions(said)) == (0, {"MUSTER_TOKENFILE": "MUSTER_TOKEN_FILE"}), said

    def test_a_variable_that_was_meant_to_override_the_config_file_gets_a_warning(self):
        config = write(f"{self.rack.folder}/muster.toml", 'log-level = "info"\ncluster = "shop"\n')
        host = self.rack.add(f"--config={config}")
        host.environment["MUSTER_LOGLEVEL"] = "debug"
        host.environment["MUSTER_CLUSTER_NAME"] = "shop"  # as if it had filled a template
        host.start()
        until(lambda: suggestions(host.log()), {"MUSTER_LOGLEVEL": "MUSTER_LOG_LEVEL"})

    def test_the_variables_of_kubernetes_and_of_muster_get_no_warning(self):
        host = self.rack.add(f"--config={self.rack.folder}/muster.toml")
        host.environment |= {f"{name}_{suffix}": value for name in KUBERNETES_SERVICES
                             for suffix, value in KUBERNETES_SUFFIXES.items()}
        # Each kind of child process runs commands with the variables that it gets from Muster.
        script = write(f"{self.rack.folder}/child", f"""#!/bin/sh
            {{ env | grep ^MUSTER_; {host.program} members; {host.program} run --service x -- true
               {host.program} config check --advertise=127.0.0.1; echo finished
            }} >> {self.rack.folder}/$1.out 2>&1; true""", 0o755)
        write(f"{self.rack.folder}/muster.toml", f"""
            [[service]]\nname = "db"\nport = 1\ncheck = "exec:{script} check"
            check-timeout = "{DEADLINE}s"
            [[handler]]\nmatch = {{ type = "user" }}\nrun = ["{script}", "event"]
            [[handler]]\nmatch = {{ type = "query", name = "ask" }}\nrun = ["{script}", "query"]
            timeout = "{DEADLINE}s"
            """)
        host.start()
        host.succeeds("restart")
        host.succeeds("send hello --key a --retain")
        host.succeeds("query ask")
        host.spawn(*host.command(f"run --service job:1 --check none -- {script} run"))
        for kind in "check", "event", "query", "run":
            until(lambda: "finished" in read(f"{self.rack.folder}/{kind}.out"))
            assert "is not a setting" not in read(f"{self.rack.folder}/{kind}.out"), kind
        assert "is not a setting" not in host.log()
