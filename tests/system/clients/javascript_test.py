"""How the JavaScript client finds the socket of a local agent, and differs from `fetch`."""

import os
import shutil
import subprocess

from tests.harness.machine import AS_NOBODY
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import Host
from tests.harness.rack import RackTest
from tests.harness.rack import sh


class JavaScriptTest(RackTest):
    def test_the_options_and_objects_of_fetch_differ_as_documented(self) -> None:
        host, = self.rack.start(1)
        host.ask("PUT", "/v1/services/web:80", {})
        done = subprocess.run(
            [*host.namespace, "node", f"{os.path.dirname(__file__)}/fetch_differences.mjs"],
            env={**host.environment, "MUSTER_AGENT": host.socket}, timeout=DEADLINE,
            capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_the_javascript_client_finds_the_agent_of_a_normal_user(self) -> None:
        home = f"{self.rack.folder}/home"
        shutil.copytree(f"{os.path.dirname(__file__)}/../../../src/js/client", home)
        sh(f"chown -R 65534:65534 {home}")
        script = write(f"{home}/name.js", "import { Muster } from './index.js';\n"
                       "console.log((await new Muster().status()).name);\n")
        # The mount hides any agent of the machine that runs this test.
        as_user = ["unshare", "--mount", "sh", "-ec", 'mount -t tmpfs none /var/lib; exec "$@"',
                   "-", *AS_NOBODY, "env", f"HOME={home}"]

        def start(directory: str) -> Host:
            host = self.rack.add()
            host.data = f"{home}/.local/state/{directory}"
            host.socket = f"{host.data}/agent.sock"
            host.start(*as_user)
            return host

        def found() -> str:
            return subprocess.run([*as_user, "node", script], text=True, timeout=DEADLINE,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout

        self.assertIn("cannot reach the agent", found())
        first = start("muster")
        self.assertEqual(found(), "n1\n")
        start("muster/127.0.0.1_7946")
        self.assertIn("several agents are running", found())
        first.kill()  # its socket stays
        self.assertEqual(found(), "n2\n")
