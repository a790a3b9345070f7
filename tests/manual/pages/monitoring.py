"""Prometheus reads the agents and raises an alert. The table has all alerts."""

import os
import re

from reader import after, before

TOP = os.path.abspath(f"{os.path.dirname(__file__)}/../../..")
PROMETHEUS = "curl -fsS http://127.0.0.1:9090/api/v1"


def found(pattern, path):
    with open(os.path.join(TOP, path), encoding="utf-8") as opened:
        return re.findall(pattern, opened.read())


@after("muster page")
def the_socket_has_the_page(page):
    socket = re.search(r"8080:(\S+)", page.output).group(1)
    page.web1.expect(f"curl -fsS --unix-socket {socket} http://localhost/", "<title>")


@before("muster history")
def a_host_loses_its_power(page):
    page.web3.power_off()
    page.web1.expect("muster history web-3", "web-3 failed: the host is down")
    assert page.web1.type("sudo muster members --status failed --expect 0")[0] == 3


@after("muster history")
def the_history_has_it(page):
    assert "web-3 failed" in page.output and '"member.failed"' in page.output, page.output


@after("/metrics")
def prometheus_sees_the_failure(page):
    page.web1.expect(f"{PROMETHEUS}/query --data-urlencode "
                     """'query=sum(muster_members{status="failed"})'""", ',"2"]')
    page.web1.expect(f"{PROMETHEUS}/alerts", "MusterMembersFailed")
    page.web1.run("jq -e .panels /usr/share/doc/muster/examples/monitoring/dashboard.json")


def finish(page):
    manual = "src/manual/monitoring.md"
    alerts = found(r"alert: (\w+)", "tools/examples/monitoring/alerts.yml")
    assert found(r"\| `(Muster\w+)`", manual) == alerts, alerts
