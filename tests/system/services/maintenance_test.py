"""`muster maintenance` drains one local service or all of them."""

import subprocess

from tests.harness.drop_ins import DropInTest
from tests.harness.drop_ins import changes
from tests.harness.drop_ins import service
from tests.harness.drop_ins import shown
from tests.harness.machine import AS_NOBODY
from tests.harness.rack import until


class MaintenanceTest(DropInTest):
    def as_user(self, line):
        """The exit code for a caller with only the `use` permission."""
        return subprocess.run([*AS_NOBODY, *self.host.command(line)],
                              capture_output=True).returncode

    def test_the_port_can_be_omitted_if_the_service_name_is_unambiguous(self):
        self.host.says("maintenance web", 0, "web:80 is in maintenance")
        self.host.ask("PUT", "/v1/services/web:81", {})
        self.host.says("maintenance web", 2, "web:80, web:81", "NAME:PORT")
        self.host.says("maintenance web --end", 0, "web:80 is not in maintenance; it is up")

    def test_maintenance_warns_if_no_equivalent_instance_is_up(self):
        self.host.says("maintenance web", 0, "warning: no other instance of web is up")
        self.host.says("maintenance --all", 0, "warning: no other instance of web is up")
        self.other.ask("PUT", "/v1/services/web:80", {"tags": {"role": "replica"}})
        self.host.succeeds("wait --for service=web>=1")
        self.assertNotIn("no other", self.host.muster("maintenance web"))
        self.host.ask("PUT", "/v1/services/web:81", {"tags": {"role": "primary"}})
        self.host.says("maintenance web:81", 0, "of web with the tag role=primary is up")

    def test_maintenance_of_all_covers_later_services_and_its_end_keeps_individual_ones(self):
        self.host.says("maintenance --all --reason reboot", 0, "web:80 is draining")
        self.host.kill()
        self.host.start()
        self.host.spawn(*self.host.command("run --service job:81 --check exec:true -- sleep 999"))
        until(lambda: shown(self.other), {"web": "draining", "job": "draining"})
        until(lambda: "job:81 is draining, because it is in maintenance" in self.host.log())
        self.other.says("services -o wide", 0, "maintenance (all): reboot")
        self.other.says("history", 0, "maintenance (all): reboot")
        self.assertIn("all services of this host (reboot)", self.host.muster("doctor"))
        self.host.says("status --check", 0)
        self.host.says("maintenance web --end", 0, "muster maintenance --all --end")
        self.host.succeeds("maintenance job")
        self.host.says("maintenance --all --end", 0, "job:81 is draining", "web:80 is up")
        self.host.succeeds("restart")
        until(lambda: shown(self.other), {"web": "up", "job": "draining"})

    def test_an_unprivileged_user_cannot_drain_a_configured_service_in_advance(self):
        for name, apply in ("a", "reload"), ("b", "restart"):
            for each in name, f"{name}-root":
                self.host.ask("PUT", f"/v1/services/{each}:80", {})
            self.assertEqual(self.as_user(f"maintenance {name}"), 0)
            self.host.succeeds(f"maintenance {name}-root")
            self.assertEqual(self.as_user(f"maintenance {name}-root"), 0)
            (self.folder / f"{name}.toml").write_text(service(name) + service(f"{name}-root"))
            self.host.succeeds(apply)
        until(lambda: shown(self.other),
              {"web": "up", "a": "up", "b": "up", "a-root": "draining", "b-root": "draining"})

    def test_maintenance_survives_restarts_of_the_agent_and_of_the_application(self):
        self.host.says("maintenance web:80 --reason 'new disk'", 0, "draining")
        for end in lambda: self.host.succeeds("restart"), self.host.kill, self.host.stop:
            end()
            if self.host.agent.poll() is not None:
                self.host.start()
            for host in self.host, self.other:
                host.says("services web -o wide", 0, "draining", "maintenance: new disk")
        self.assertEqual(changes(self.other, "web").count("service.up"), 1)
        self.assertIn("web:80 (new disk)", self.host.muster("doctor"))
        self.host.ask("PUT", "/v1/services/web:80", {"status": "up"}, expected=(409,))
        self.host.says("maintenance web:80 --end", 0, "it is up")

        run = self.host.command("run --service job:81 --check exec:true -- sleep 999")
        program = self.host.spawn(*run)
        self.host.says("maintenance job:81", 0)
        program.kill()
        until(lambda: shown(self.other), {"web": "up", "job": "down"})
        self.host.spawn(*run)
        until(lambda: shown(self.other), {"web": "up", "job": "draining"})

    def test_maintenance_rejects_unprivileged_users_and_invalid_arguments(self):
        self.host.ask("PUT", "/v1/services/api:80", {})
        for line in "web:80", "web:80 --end", "web", "--all", "--all --end":
            self.assertEqual(self.as_user(f"maintenance {line}"), 6, line)
        self.assertEqual(self.as_user("maintenance api:80"), 0)
        self.host.says("maintenance db:80", 3, "no service db:80")
        self.host.says("maintenance db", 3, "no service db")
        self.host.says("maintenance", 2, "web:8080", "--all")
        self.host.says("maintenance web --all", 2, "omit")
        self.host.says(f"maintenance web:80 --reason {'x' * 81}", 2, "the limit is 80")
        self.host.succeeds("deregister api:80")
        self.assertEqual(self.host.ask("PUT", "/v1/services/api:80", {})["status"], "up")
