"""Planned work is no failure, and the history tells it as an operator would."""

import datetime
import re
import time

from tests.harness import checked_services as checked
from tests.harness import warning_lines
from tests.harness.checked_services import service
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import save
from tests.harness.rack import until

PROBLEM = re.compile(r"^muster_(?:service_problems|member_failed)\{.*\} [1-9].*", re.MULTILINE)


def history(host, arguments=""):
    return [" ".join(line.split()) for line in host.run(f"history {arguments}")[1].splitlines()]


def since_now():
    later = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=1)
    return f"--since {later:%Y-%m-%dT%H:%M:%SZ}"


def stop(process):
    process.terminate()
    assert process.wait(DEADLINE) == 0


def expect_no_failure_or_warning(host, true_warnings):
    """A loaded machine can pause an agent, which that agent then records."""
    incidents = host.get("/v1/incidents")["incidents"]
    assert [each for each in incidents if each["failure"] and "was paused" not in str(each)] == []
    assert "note:" not in host.says("status --check", 0)
    assert re.findall(r"level=(?:warning|error) (?!event=self\.paused).*", host.log()) == []
    assert warning_lines.unexpected(host.log(), true_warnings) == []


class PlannedWorkTest(RackTest):
    def expect(self, name, status, *parts):
        """Waits until the other host shows this state, which must be no problem."""
        self.observer.says(f"services {name} --status {status} --expect 1 -o wide", 0, *parts)
        for host in self.observer, self.host:
            assert PROBLEM.findall(host.ask_text("GET", "/metrics")) == []

    def expect_one_line(self, name, deployment, reason=""):
        self.observer.says(f"history {name}", 0, "v=1 to v=2")
        line, = [line for line in history(self.observer, name) if f"{name}:" in line]
        self.assertRegex(line, rf" planned \S+ - {deployment} in \S+: {reason}v=1 to v=2$")

    def expect_stop_for_maintenance(self, observer):
        assert "start the service" not in observer.says("why shop", 0, "it is in maintenance")
        observer.says("history shop", 0, "stopped: maintenance: deploy")
        observer.succeeds("restart")
        observer.says(f"history shop {since_now()}", 0, "so far", "stopped: maintenance: deploy")

    def configure_shop(self, version):
        checked.configure(self.host, service("shop", 8080, "http:/", start_period="1h"),
                          f'tags = {{ v = "{version}" }}\n')

    def wait_for_refused_check(self):
        until(lambda: checked.failures(self.host, "shop")["n2"].get("reason"), "connection refused")

    def restart_beside_cart(self):
        """Returns the warning that `muster run` prints if it has no agent for a second."""
        start = time.monotonic()
        self.host.succeeds("restart")
        self.host.says("why cart", 0, "run by 'muster run'")
        return ["cart:8081 is not registered yet"] if time.monotonic() - start >= 1 else []

    def test_a_day_of_planned_work_records_no_failure_and_logs_no_warning(self):
        self.observer, self.host = observer, host = hosts = [self.rack.add(), self.rack.add()]
        checked.share_key(hosts)
        self.configure_shop("1")
        shop = checked.serve(host, 8080)
        for each in hosts:
            each.start()
        meet(hosts)

        # A deployment under `muster run`.
        for version in 1, 2:
            cart = checked.run_server(host, "cart", 8081, f"--tag v={version}")
            self.expect("cart", "up", f"v={version}")
            if version == 1:
                stop(cart)
                self.expect("cart", "down", "stopped")
                for command in "why cart", "wait --for service=cart==1 --timeout 1s":
                    until(lambda: "if it was started again" in observer.muster(command))
        self.expect_one_line("cart", "cart:8081 on n2 restarted")

        # A deployment with maintenance.
        self.expect("shop", "up")
        host.succeeds("maintenance shop --reason deploy")
        self.expect("shop", "draining")
        stop(shop)
        self.wait_for_refused_check()
        self.expect_stop_for_maintenance(observer)
        self.configure_shop("2")
        host.succeeds("reload")
        shop = checked.serve(host, 8080)
        host.succeeds("maintenance shop --end")
        self.expect("shop", "up", "v=2")
        self.expect_one_line("shop", "shop:8080 on n2 (restarted|was updated)",
                             "maintenance: deploy; ")

        # An upgrade of the agents.
        save(hosts)
        observer.succeeds("restart")
        true_warnings = self.restart_beside_cart()
        meet(hosts)
        observer.says("why cart", 0, "run by 'muster run'")  # it has reconnected
        self.expect("cart", "up")
        self.expect("shop", "up")

        # A reboot, in which the applications stop before the agent and start after it.
        host.succeeds("away --for 10m")
        stop(cart)
        stop(shop)
        self.wait_for_refused_check()
        host.stop()
        observer.says("why shop", 0, "away for planned downtime")
        assert PROBLEM.findall(observer.ask_text("GET", "/metrics")) == []
        host.start()
        meet(hosts)
        self.wait_for_refused_check()
        self.expect("shop", "down")
        checked.serve(host, 8080)
        cart = checked.run_server(host, "cart", 8081, "--tag v=2")
        self.expect("cart", "up")
        self.expect("shop", "up")

        # The end of a service.
        stop(cart)
        self.expect("cart", "down", "stopped")
        host.succeeds("deregister cart:8081 --retire")
        observer.says("services cart --expect 0", 0)
        self.expect("shop", "up")
        for each in hosts:
            expect_no_failure_or_warning(each, true_warnings)

    def test_an_instance_that_is_still_down_after_maintenance_gets_a_warning(self):
        host, = self.rack.start(1)
        host.ask("PUT", "/v1/services/db:1", {"status": "up"})
        host.succeeds("maintenance db")
        host.ask("PUT", "/v1/services/db:1", {"status": "down", "reason": "no disk"})
        until(lambda: "level=info event=service.down service=db:1" in host.log())
        host.succeeds("maintenance db --end")
        until(lambda: "level=warning event=service.broken service=db:1" in host.log())

    def test_since_includes_what_began_earlier_and_still_lasts(self):
        host, = self.rack.start(1)
        for name, statuses in ("db", "up down"), ("cache", "up down up"), ("quiet", "up"):
            for status in statuses.split():
                reason = {"reason": "no disk"} if status == "down" else {}
                host.ask("PUT", f"/v1/services/{name}:1", {"status": status, **reason})
                host.says(f"history {name} -o jsonl", 0, f"service.{status}")
        until(lambda: [("FAILURE" in line, "so far" in line) for line in history(host)
                       if "went down" in line], [(True, True), (True, False)])
        since = since_now()
        for name in "", "db", "n1":
            assert "cache" not in host.says(f"history {name} {since}", 0, "db:1 on n1 went down")
        for name in "cache", "quiet":
            host.says(f"history {name} {since}", 0, "no incidents")
