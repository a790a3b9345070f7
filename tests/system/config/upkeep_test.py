"""Services as operators keep them: maintenance, the config folder, weights and time limits."""

import os
import re
import socket
import struct
import subprocess
from pathlib import Path

from tests.harness.machine import AS_NOBODY
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import stays
from tests.harness.rack import until

SRV_OF_C = b"id\0\0\0\1\0\0\0\0\0\0\1c\7service\6muster\10internal\0\0\41\0\1"


def service(name, more="", check="true"):
    more += "" if "check-timeout" in more else f'\ncheck-timeout = "{DEADLINE}s"'
    return f'[[service]]\nname = "{name}"\nport = 80\ncheck = "exec:{check}"\n{more}\n'


def handler(script, kind="user", more=""):
    return (f'[[handler]]\nmatch = {{ type = "{kind}" }}\nrun = ["/bin/sh", "-c", "{script}"]\n'
            f'{more}\n')


def shown(host):
    return {each["service"]: each["status"] for each in host.get("/v1/services")["services"]}


def changes(host, name):
    return [each["type"] for each in host.get(f"/v1/history?name={name}")]


class UpkeepTest(RackTest):
    def setUp(self):
        super().setUp()
        self.folder = Path(f"{self.rack.folder}/muster.d")
        self.folder.mkdir()
        config = self.folder.with_suffix(".toml")
        config.write_text(service("web"))
        self.other = self.rack.add("--dns=127.0.0.1:53")
        self.host = self.rack.add(f"--config={config}", "--socket-group=nogroup")
        for host in self.rack.hosts:
            host.start()
        meet(self.rack.hosts)
        until(lambda: shown(self.other), {"web": "up"})

    def reload(self, **files):
        for name, text in files.items():
            (self.folder / f"{name}.toml").write_text(text)
        return self.host.muster("reload")

    def as_user(self, line):
        """The exit code for a caller with the right `use`."""
        return subprocess.run([*AS_NOBODY, *self.host.command(line)],
                              capture_output=True).returncode

    def test_the_name_alone_is_enough_if_it_is_unambiguous(self):
        self.host.says("maintenance web", 0, "web:80 is in maintenance")
        self.host.ask("PUT", "/v1/services/web:81", {})
        self.host.says("maintenance web", 2, "web:80, web:81", "NAME:PORT")
        self.host.says("maintenance web --end", 0, "web:80 is not in maintenance; it is up")

    def test_maintenance_warns_if_balancers_keep_the_instance(self):
        self.host.says("maintenance web", 0, "warning: no other instance of web is up")
        self.host.says("maintenance --all", 0, "warning: no other instance of web is up")
        self.other.ask("PUT", "/v1/services/web:80", {"tags": {"role": "replica"}})
        self.host.succeeds("wait --for service=web>=1")
        self.assertNotIn("no other", self.host.muster("maintenance web"))
        self.host.ask("PUT", "/v1/services/web:81", {"tags": {"role": "primary"}})
        self.host.says("maintenance web:81", 0, "of web with the tag role=primary is up")

    def test_maintenance_of_all_covers_later_services_and_leaves_single_ones(self):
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

    def test_a_user_cannot_drain_a_configured_service_in_advance(self):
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

    def test_maintenance_outlasts_restarts_and_the_program(self):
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

    def test_what_maintenance_refuses(self):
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

    def test_a_reload_applies_services_and_the_others_do_not_blink(self):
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

    def test_a_reload_applies_handlers_and_lets_them_end_their_runs(self):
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

    def test_time_limits_name_their_settings(self):
        self.reload(a=service("slow", check="sleep 10.5") +
                    service("late", 'check-timeout = "200ms"', "sleep 999") +
                    handler("sleep 999", "query", 'timeout = "200ms"'))
        self.other.says("query q --member n2 -o wide", 1, "'timeout' in its [[handler]]")
        self.host.says("doctor", 3, "raise check-timeout", "number 1 of", "'timeout' in its")
        self.other.says(f"feed nginx --service web --to {self.folder}/list --once "
                        "--exec 'sleep 999' --exec-timeout 100ms", 1, "--exec-timeout sets")
        until(lambda: shown(self.other), {"web": "up", "slow": "up", "late": "down"})

    def test_the_remedies_for_utf_16_and_for_a_failed_check_work(self):
        def follow(line):
            remedy = re.search("try: .*run: (.*)", self.host.run(line)[1])[1]
            return subprocess.check_output(remedy, shell=True, text=True, env={
                "PATH": f"{self.rack.folder}:/usr/bin", "MUSTER_AGENT": self.host.socket})
        (self.folder / "a b.toml").write_text(service("a"), encoding="utf-16")
        follow("reload")
        self.host.succeeds("reload")
        self.assertIn("server 10.22.0.2:80;", follow(
            f"feed nginx --service web --to {self.folder}/list --once --check false"))
