"""Network namespaces, so that no packet of a test reaches the machine's network."""

import ctypes
import os
import subprocess
import sys
from collections.abc import Callable

from tests.harness.agents import Failure

CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000
IS_ISOLATED = "TEST_IS_ISOLATED"

# Runs a script with its own network, mounts and processes. Nothing there outlives the script.
ISOLATED = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
            "sh", "-c", 'ip link set lo up && exec "$0" "$@"']


def isolate(environment: Callable[[], dict[str, str]]) -> None:
    """Starts this script again under ISOLATED, and returns only there. Needs root.

    `environment` is called before, so it can build and download. The script gets only its result,
    and the variables of the test runner and the sanitizers.
    """
    if IS_ISOLATED not in os.environ:
        options = {name: value for name, value in os.environ.items()
                   if name.startswith(("TEST_", "TESTBRIDGE_", "XML_OUTPUT_FILE"))
                   or name.endswith("SAN_OPTIONS")}
        os.execvpe(ISOLATED[0], [*ISOLATED, os.path.abspath(sys.argv[0]), *sys.argv[1:]],
                   {**options, **environment(), IS_ISOLATED: "1"})


def enter_own_network() -> None:
    """Moves this thread, and all that it starts from now on, to a new network.

    Without root, the process must have no other thread.
    """
    uid, gid = os.getuid(), os.getgid()
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET | (CLONE_NEWUSER if uid else 0)):
        raise Failure(f"no network of our own: {os.strerror(ctypes.get_errno())}; "
                      "run this as root, or allow user namespaces")
    maps = {"setgroups": "deny", "uid_map": f"0 {uid} 1", "gid_map": f"0 {gid} 1"} if uid else {}
    for name, line in maps.items():
        with open(f"/proc/self/{name}", "w", encoding="ascii") as file:
            file.write(line)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
