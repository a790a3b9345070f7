"""What `muster restart` reports if the agent does not come back as expected."""

import re

from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import sh
from tests.system.diagnostics.config_files import configure
from tests.system.diagnostics.config_files import start_with_file


class RestartErrorsTest(RackTest):
    def test_restart_reports_an_agent_that_has_not_rejoined_or_has_exited(self):
        [first], host = self.rack.start(1), self.rack.add()
        config = f"{self.rack.folder}/config"
        sh(f"echo 'name = \"n2\"' > {config}")
        host.launch(only=[f"--config={config}", f"--data-dir={host.data}", *host.flags])
        meet(self.rack.hosts)
        host.drop("iif eth0")
        assert re.match("0 .*has not rejoined its cluster after 10s", host.muster("restart"))
        host.drop()
        meet(self.rack.hosts)
        sh(f"echo 'name = \"{first.name}\"' > {config}")
        said = host.muster("restart")
        assert re.match("1 .*exited after the restart.*choose another --name", said), said

    def test_a_restart_with_another_socket_is_not_reported_as_an_exit(self):
        host = start_with_file(self.rack)
        moved = f"{self.rack.folder}/moved.sock"
        configure(host, f'socket = "{moved}"')
        said = host.muster("restart")
        assert said.startswith("1 ") and f"API is no longer at unix:{host.socket}" in said, said
        assert "exited after" not in said and "was killed" not in said, said
        host.socket = moved
        host.says("status", 0)
