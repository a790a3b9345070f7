"""The base class of the container tests."""

import atexit
import contextlib
import functools
import json
import re
import shutil
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path

from tests.harness import recipes
from tests.harness import timing
from tests.harness.rack import DEADLINE
from tests.harness.rack import TIMEOUT
from tests.system.containers.node import HERE
from tests.system.containers.node import Node

PAGE = "containers"
BUILD = recipes.containing(PAGE, "-image.tar.gz")
IMAGE, CONTEXT = re.search(r"--tag (\S+) (\S+)", BUILD).groups()
NGINX = "nginxinc/nginx-unprivileged:stable"
DEPLOYMENTS = 10
ON_PEER = "ip netns exec peer env MUSTER_AGENT=$HOME/peer/agent.sock"
# The tests run as root, and the node has no systemd.
SUBSTITUTES = """sudo() { "$@"; }
systemctl() { [ "$*" = "restart dnsmasq" ] && dnsmasq --conf-dir=/etc/dnsmasq.d; }
"""
# The shortest drain of the recipes is 3 s, and the client's list can be 1 s old.
load_test = timing.test(limit=1)


@functools.cache
def images() -> Path:
    """Builds all images once, and returns their archive."""
    archive = Path(tempfile.mkdtemp(prefix="muster-images-", dir="/tmp"), "images.tar")
    atexit.register(shutil.rmtree, archive.parent)
    with Node() as node:
        node.start()
        node.set_up("base_images")
        node.run(f"""mkdir {CONTEXT}
            cp {recipes.TOP}/tools/debian/Dockerfile "$NODE_PACKAGE" {CONTEXT}
            tar --remove-files -czf {CONTEXT}.tar.gz {CONTEXT}
            {BUILD}
            docker save --output {archive} {IMAGE} {NGINX} debian:12-slim pause:local""")
        print(node.run("dockerd -v; containerd -v; kubelet --version"))
    return archive


class ContainerTest(unittest.TestCase):
    """Each test has a new node with the images, Muster's package, and the file cluster.key."""

    def setUp(self) -> None:
        archive = images()
        self.node = self.enterContext(Node())
        self.node.start()
        self.node.run(f"""docker load --input {archive}
            dpkg --install "$NODE_PACKAGE"
            (umask 077; muster keygen >cluster.key)""")

    def type(self, part: str) -> str:
        """Runs the manual's block that contains this text."""
        return self.node.run(SUBSTITUTES + recipes.containing(PAGE, part))

    def save(self, path: str, part: str = "") -> None:
        """Appends the manual's block to its file."""
        self.node.run(f"mkdir -p $(dirname {path}); cat >>{path}",
                      recipes.for_file(PAGE, path, part).text + "\n")

    def start_peer(self, flags: str = "") -> None:
        """Starts an agent at 10.0.1.11."""
        self.node.run(f"""install -D -m 600 cluster.key peer/keys
            {ON_PEER} muster agent --name peer --data-dir peer {flags} &>../peer.log &""")
        self.peer_sees("count>=1")

    def on_peer(self, command: str) -> str:
        return self.node.run(f"{ON_PEER} muster {TIMEOUT} {command}")

    def peer_sees(self, condition: str) -> None:
        self.on_peer(f"wait --for '{condition}'")

    @contextlib.contextmanager
    def no_failed_request(self, addresses: int) -> Iterator[None]:
        """Meanwhile, the peer calls `web`. At least this many addresses must respond."""
        client = self.node.spawn(f"{ON_PEER} python3 {HERE}/client.py")
        try:
            yield
        finally:
            output, errors = client.communicate(timeout=DEADLINE)
        assert client.returncode == 0, errors
        result = json.loads(output)
        served = result["served"]
        assert result["failures"] == []
        assert len(served) >= addresses, served
        print(f"{sum(served.values())} requests to {len(served)} addresses, and none failed")
