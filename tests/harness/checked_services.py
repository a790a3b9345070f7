"""Gives the hosts of a rack services with health checks, and reads what `muster why` reports."""

import json
import os
import socket
from pathlib import Path

from tests.harness.machine import PYTHON
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import until

SERVER = str(Path(__file__).with_name("health_server.py"))
# For `muster run`. The first failed check counts, and load cannot cause one.
RUN_FLAGS = f"--every=200ms --failures=1 --check-timeout={DEADLINE}s --drain=0s"


def service(name, port, check, **more):
    """A table of the config file. By default, it is broken as soon as its first check fails."""
    fields = {"name": name, "port": port, "check": check}
    if check != "none":
        fields |= {"every": "300ms", "failures": 1, "check-timeout": f"{DEADLINE}s",
                   "start-period": "1ms"}
    fields |= {key.replace("_", "-"): value for key, value in more.items()}
    return "[[service]]\n" + "".join(f"{key} = {json.dumps(value)}\n"
                                     for key, value in fields.items())


def configure(host, *tables):
    path = write(f"{host.data}.toml", "".join(tables), 0o600)
    if f"--config={path}" not in host.flags:
        host.flags.append(f"--config={path}")


def share_key(hosts):
    key = hosts[0].run("keygen")[1].split()[0]
    for host in hosts:
        host.flags.append("--key-file=" + write(f"{host.data}.key", key, 0o600))


def fault_file(host):
    return f"{host.data}.fault"


def set_fault(host, text):
    """The servers of this host respond with status 503 and this body. None makes them healthy."""
    if text is None:
        os.remove(fault_file(host))
    else:
        os.replace(write(f"{fault_file(host)}.new", text), fault_file(host))


def server_command(host, *arguments):
    return [PYTHON, "-S", SERVER, fault_file(host), *map(str, arguments)]


def is_listening(host, port):
    with host.entered(), socket.socket() as client:
        return client.connect_ex((host.ip, port)) == 0


def serve(host, *ports, certificate=""):
    """Starts health_server.py, and returns its process when it listens."""
    process = host.spawn(*server_command(host, *ports, certificate))
    until(lambda: is_listening(host, ports[-1]))
    return process


def run_server(host, name, port, flags=""):
    """Starts health_server.py under `muster run`."""
    return host.spawn(*host.command(f"run --service={name}:{port} {RUN_FLAGS} {flags} --"),
                      *server_command(host, port))


def failures(host, name):
    """The latest failure of each instance, by the name of its member."""
    instances = host.get(f"/v1/services/{name}/why").get("instances", [])
    return {each["member"]["name"]: each.get("failure", {}) for each in instances}


def output(host, name):
    """What the agent keeps of the failed check of its own instance."""
    return failures(host, name).get(host.name, {}).get("output", "")
