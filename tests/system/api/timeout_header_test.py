"""The request header Muster-Timeout."""

import contextlib

from tests.harness import agents
from tests.harness.rack import RackTest


class TimeoutHeaderTest(RackTest):
    def test_a_timeout_header_must_be_a_duration(self):
        [host] = self.rack.start(1)
        with contextlib.closing(agents.Connection(host.socket)) as connection:
            connection.request("GET", "/v1/members", headers={"Muster-Timeout": "soon"})
            response = connection.getresponse()
            self.assertEqual(response.status, 400)
            self.assertIn("Muster-Timeout: 1500ms", response.read().decode())
