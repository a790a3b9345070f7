"""Types the commands that an error advises. A host does that for each error of its commands."""

import re
import shlex
import subprocess

from tests.harness import agents

# In quotes, or after a colon.
COMMAND = re.compile(r"'(?:sudo )?muster ([^']*)'|: (?:sudo )?muster ((?:'[^']*'|[^;|&<>()'])*)")
SAMPLES = {"NAME:PORT": "web:80", "DURATION": "5s"}
# These ask the agent. The others would change what the test looks at, so they find no agent.
LOOKING = ("members", "member ", "services", "status", "why", "history", "retained", "keys list",
           "cursors list", "presence list", "owner")
TYPED = set()


def type_all(host, said):
    """Each must parse, and must not lead to the same error."""
    error = re.search(r"^error: .*", said, re.MULTILINE)
    for line in re.findall(r"^ *try: .*", said, re.MULTILINE):
        for command in map("".join, COMMAND.findall(line)):
            if (command, error and error[0]) not in TYPED:
                code, again = _type(host, command)
                is_circle = error and error[0] in again and command.startswith(LOOKING)
                assert code != 2 and not is_circle, f"{said}\nmuster {command}\n{again}"
                TYPED.add((command, error and error[0]))


def _type(host, command):
    typed = shlex.split(re.split(" [<>] ", command)[0])
    first, *words = (SAMPLES.get(word, word) for word in typed)
    if first in ("agent", "run"):  # they would not end
        words.insert(0, "--help")
    socket = host.socket if command.startswith(LOOKING) else f"{host.data}.no-agent"
    done = subprocess.run([host.rack.program, "--timeout=1s", first, *words], text=True,
                          env=host.environment | {"MUSTER_AGENT": socket}, input="text",
                          capture_output=True, timeout=agents.DEADLINE)
    return done.returncode, done.stderr
