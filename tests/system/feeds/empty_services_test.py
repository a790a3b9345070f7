"""What a feed lists for a service without an instance that is up (src/manual/load-balancers.md)."""

import re
from pathlib import Path

from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until


class EmptyServicesTest(RackTest):
    def setUp(self):
        super().setUp()
        self.host, = self.rack.start(1)
        self.folder = Path(self.rack.folder)

    def report(self, instance, status="up", **fields):
        self.host.ask("PUT", f"/v1/services/{instance}", {"status": status, **fields})

    def start_feeds(self, services, kinds):
        return [self.host.spawn(*self.host.command(
            f"feed --service {services} --to {self.folder / name}", kind))
            for name, kind in kinds.items()]

    def wait_for_ports(self, names, *ports):
        for name in names:
            until(lambda: sorted(map(int, re.findall(
                rf"{re.escape(self.host.ip)}:(\d+)", read(self.folder / name)))), list(ports))

    def test_each_named_service_keeps_its_list_until_its_address_is_taken_over(self):
        template = self.folder / "template"
        template.write_text("{{services}}{{service}} {{each}}{{address}} {{end}}{{end}}")
        kinds = {"nginx": "nginx", "haproxy": "haproxy", "prometheus": "prometheus",
                 "list": str(template), "program": "exec:sed 's/\"excluded\":\\[[^]]*//g'"}
        services = "web,db,absent"
        self.report("web:81")
        self.report("db:90")
        feeds = self.start_feeds(services, {**kinds, "hosts": "hosts"})
        self.wait_for_ports(kinds, 81, 90)
        until(lambda: " db" in read(self.folder / "hosts"))

        self.host.ask("DELETE", "/v1/services/db:90")
        self.report("web:82")
        self.wait_for_ports(kinds, 81, 82, 90)
        until(lambda: self.host.log().count("no instance of 'db' is up; the previous"), len(feeds))

        for name in kinds:
            until(lambda: ":82" in read(self.folder / f".{name}.last-lists"))
        until(lambda: any(":82" in read(each) for each in self.folder.glob(".hosts.*.last-lists")))
        for feed in feeds:
            feed.kill()
            feed.wait()
        self.report("web:83")
        self.start_feeds(services, {**kinds, "hosts": "hosts"})
        self.wait_for_ports(kinds, 81, 82, 83, 90)
        until(lambda: self.host.log().count("no instance of 'db' is up; the previous"),
              2 * len(feeds))

        self.report("billing:90")
        self.wait_for_ports(kinds, 81, 82, 83)
        until(lambda: " db" in read(self.folder / "hosts"), False)

    def test_instances_that_fail_together_stay_listed_while_they_fail_their_check(self):
        kinds = {"nginx": "nginx", "program": r"""exec:grep -oP '"instances":\[[^]]+' || true"""}
        for port in 81, 82, 83, 84:
            self.report(f"web:{port}")
        self.start_feeds("web", kinds)
        self.wait_for_ports(kinds, 81, 82, 83, 84)
        self.report("web:81", "down", reason="the application failed with exit code 1")
        for port in 82, 83:
            self.report(f"web:{port}", "down", reason="no database")
        self.wait_for_ports(kinds, 84)
        self.report("web:84", "down", reason="no database")
        self.wait_for_ports(kinds, 82, 83, 84)
        self.host.ask("DELETE", "/v1/services/web:82")
        self.wait_for_ports(kinds, 83, 84)
        for port in 83, 84:
            self.report(f"billing:{port}")
        self.wait_for_ports(kinds)
        self.report("web:85")
        self.wait_for_ports(kinds, 85)
