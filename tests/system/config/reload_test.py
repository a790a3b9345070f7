"""`muster reload` applies changes to services, handlers and tags."""

import os
import socket
import struct
from pathlib import Path

from tests.harness.drop_ins import DropInTest
from tests.harness.drop_ins import changes
from tests.harness.drop_ins import handler
from tests.harness.drop_ins import service
from tests.harness.drop_ins import shown
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import stays
from tests.harness.rack import until

SRV_OF_C = b"id\0\0\0\1\0\0\0\0\0\0\1c\7service\6muster\10internal\0\0\41\0\1"


class DropInReloadTest(DropInTest):
    def test_a_reload_applies_service_changes_without_disturbing_other_services(self):
        for ignored in ".hidden.toml", "a.toml.dpkg-old":
            (self.folder / ignored).write_text("?")
        self.assertRegex(self.reload(a=service("a"), b=service("b")), "^0 (?!.*restart)")
        until(lambda: shown(self.other), {"web": "up", "a": "up", "b": "up"})
        os.remove(self.folder / "b.toml")
        for wrong in ("[[service", 'name = "x"', service("web", check="false"),
                      service("c", "weight = 257"), service("c", 'check-timeout = "2h"'),
                      "[[handler]]\nrun = ['x']",
                      "".join(service(f"s{number}") for number in range(64))):
            self.assertRegex(self.reload(c=wrong), "^1 .*muster.d/c.toml")
            self.assertEqual(shown(self.host), {"web": "up", "a": "up", "b": "up"})
        self.reload(c=service("c", "weight = 3"), a=service("a", check="false"))
        until(lambda: shown(self.other), {"web": "up", "a": "down", "c": "up"})
        self.assertEqual(changes(self.other, "web"), ["service.up"])
        self.other.says("feed nginx --service c --to - --once", 0, ":80 weight=3;")
        with self.other.entered(), socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(DEADLINE)
            client.sendto(SRV_OF_C, ("127.0.0.1", 53))
            priority_weight_port = struct.pack(">3H", 1, 3 * 256, 80)
            self.assertIn(priority_weight_port, client.recv(512))
        self.assertRegex(self.other.muster("services -o wide"), r"(?s)WEIGHT .* c .* - 3 ")
        self.other.says("feed prometheus --service a --status up,down --to - --once", 0,
                        '"__meta_muster_status":"down"')
        self.assertIn('muster_service_instances{service="a",status="up"} 0',
                      self.other.ask_text("GET", "/metrics"))

    def test_a_reload_applies_handler_changes_and_lets_running_handlers_finish(self):
        log, gate = f"{self.rack.folder}/runs", f"{self.rack.folder}/gate"

        def waiting(name):
            return handler(f"echo {name} >>{log}; until [ -e {gate} ]; do sleep 0.1; done; "
                           f"echo {name.upper()} >>{log}")

        def runs():
            return "".join(sorted(read(log).split()))
        self.reload(a=waiting("a"), b=waiting("b"), q=handler("echo old", "query"))
        self.other.succeeds("send first")
        until(runs, "ab")
        self.reload(b=waiting("c"), q=handler("echo new", "query"))
        Path(gate).touch()
        self.other.succeeds("send second")
        until(runs, "AABCaabc")
        self.reload()
        self.other.says("query q --member n2", 0, "new")
        self.host.succeeds("restart")
        stays(runs, "AABCaabc", 1)


class TagReloadTest(RackTest):
    def test_a_reload_reports_its_result_and_an_empty_tags_table_removes_tags(self):
        config = write(f"{self.rack.folder}/c.toml", '[tags]\nrole = "web"\nzone = "a"\n')
        host, = self.rack.start(1, f"--config={config}")
        host.says("tags rm role", 3, "comes from a flag or the config file")
        write(config, "max-members = 9\n")
        host.says("reload", 0, "requires 'muster restart'")
        host.says("tags rm role", 0, "zone=a")
        write(config, "[tags\n")
        host.says("reload", 1, "not valid TOML", "the previous values remain")
        write(config, "[tags]\n")
        host.says("reload", 0)
        assert host.get("/v1/members/n1")["tags"] == {}
