"""The agent keeps exclusive use of its port across a restart."""

from tests.harness.machine import AS_NOBODY
from tests.harness.machine import PYTHON
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest


class RestartPortTest(RackTest):
    def test_another_user_cannot_bind_the_udp_port_after_a_restart(self):
        host, = self.rack.start(1)
        host.says("restart", 0)
        share = ("from socket import *; own = socket(AF_INET, SOCK_DGRAM)\n"
                 "own.setsockopt(SOL_SOCKET, SO_REUSEADDR, 1); own.bind(('', 7946))")
        assert host.spawn(*AS_NOBODY, PYTHON, "-c", share).wait(DEADLINE) == 1
        assert "Address already in use" in host.log()
