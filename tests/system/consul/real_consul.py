"""A real Consul agent on a host of the rack. The first host has the only server."""

import json
import os

from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import Host
from tests.system.consul.catalog import Catalog


class Consul(Catalog):
    def __init__(self, host: Host, **settings: object) -> None:
        super().__init__(host)
        server = host.rack.hosts[0]
        role = ({"server": True, "bootstrap": True} if host is server
                else {"retry_join": [server.ip], "retry_interval": "1s"})
        config = write(f"{host.data}.consul.json", json.dumps({
            "node_name": host.name, "bind_addr": host.ip, "data_dir": f"{host.data}.consul",
            "disable_update_check": True, "log_level": "err",
            "performance": {"raft_multiplier": 1}, **role, **settings}))
        self._process = host.spawn(os.environ["CONSUL_PROGRAM"], "agent", f"-config-file={config}")

    def put(self, path: str, **body: object) -> None:
        response = self.request(f"agent/{path}", "PUT", json.dumps(body))
        assert response.status == 200, (path, response.text)

    def stop(self) -> None:
        self._process.terminate()
        self._process.wait(DEADLINE)

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()
