"""The routes and parameters of the Consul catalog, and the requests that it rejects."""

import json
import re

from tests.harness import recipes
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import until
from tests.system.consul import differences
from tests.system.consul.catalog import ENABLED
from tests.system.consul.catalog import PAGE
from tests.system.consul.catalog import Catalog
from tests.system.consul.catalog import all_routes
from tests.system.consul.catalog import receive
from tests.system.consul.catalog import register

REJECTED = {
    "PUT agent/service/register": (501, "muster run"),
    "PUT agent/service/maintenance/web?enable=true": (501, "muster maintenance"),
    "DELETE catalog/services": (501, "read-only"),
    "GET kv/settings?recurse": (501, "muster send"),
    "PUT session/create": (501, "muster owner"),
    "GET health/connect/web": (501, "Muster"),
    "GET no/such/route": (501, "Muster"),
    "GET health/service/consul": (501, "'consul'"),
    "GET health/service/web?filter=Service.Port==1": (400, "'filter'"),
    "GET catalog/services?ns=team": (400, "'ns'"),
    "GET health/service/web?near=n9": (400, "near"),
    "GET health/service/web?index=x": (400, "index"),
    "GET health/service/web?wait=5": (400, "wait"),
    "GET health/service/web?passing=x": (400, "passing"),
    "GET health/service/": (400, "Missing"),
    "GET catalog/services?dc=dc2": (500, "No path to datacenter"),
}


def contains(value: object, part: object) -> bool:
    """Whether they are equal, apart from further keys in `value`."""
    if isinstance(part, dict) and isinstance(value, dict):
        return all(key in value and contains(value[key], part[key]) for key in part)
    if isinstance(part, list) and isinstance(value, list):
        return len(value) == len(part) and all(map(contains, value, part))
    return value == part


class RoutesTest(RackTest):
    def start(self, *flags):
        host, = self.rack.start(1, ENABLED, *flags)
        until(Catalog(host).is_ready)
        return host, Catalog(host)

    def test_each_route_describes_the_host_and_its_instance(self):
        host, catalog = self.start("--tag=rack=r1", "--consul-datacenter=east")
        tags, service_id = ['a.rule=Host("a")', "primary", "v=2"], f"web-{host.ip}-8080"
        register(host, tags=tags[::-1], weight=3)
        node = {"Node": "n1", "Address": host.ip, "Datacenter": "east", "Meta": {"rack": "r1"}}
        member = {"Name": "n1", "Addr": host.ip, "Status": 1}
        service = {"ID": service_id, "Service": "web", "Address": host.ip, "Port": 8080,
                   "Tags": tags, "Meta": {"v": "2"}, "Weights": {"Passing": 3}}
        check = {"CheckID": f"service:{service_id}", "Status": "passing", "ServiceTags": tags}
        checks = [{"CheckID": "serfHealth", "Node": "n1", "Status": "passing"}, check]
        expected = {
            "catalog/datacenters": ["east"],
            "catalog/nodes": [node],
            "catalog/node/n1": {"Node": node, "Services": {service_id: service}},
            "catalog/services": {"web": tags},
            "catalog/service/web": [{"Node": "n1", "ServiceID": service_id, "ServicePort": 8080}],
            "health/service/web": [{"Node": node, "Service": service, "Checks": checks}],
            "health/checks/web": [check],
            "health/node/n1": checks,
            "health/state/any": checks,
            "agent/self": {"Config": {"Datacenter": "east", "NodeName": "n1"}, "Member": member},
            "agent/members": [member],
            "agent/services": {service_id: service},
            f"agent/service/{service_id}": service,
            "agent/checks": {check["CheckID"]: check},
            "status/leader": f"{host.ip}:7946",
            "status/peers": [f"{host.ip}:7946"]}
        for path in all_routes(host):
            assert contains(catalog.get(path), expected[path]), path
        assert 0 < catalog.index("catalog/services") < 2 ** 53  # JavaScript's largest integer

    def test_parameters_select_and_sort_the_instances(self):
        for zone, tags in ("a", ["primary", "v=2"]), ("b", ["v=2"]), ("b", []):
            host = self.rack.add(ENABLED, f"--zone={zone}")
            host.start()
            register(host, tags=tags)
        meet(self.rack.hosts)
        catalog = Catalog(host)
        until(catalog.is_ready)
        until(lambda: len(catalog.instances()), 3)
        for query, nodes in {"WEB?stale&cached&dc=dc1": "123", "web?consistent": "123", "w*": "",
                             "web?tag=v%3D2": "12", "web?tag=v%3D2&tag=PRIMARY": "1",
                             "web?tag=v": "", "web?node-meta=zone:b": "23",
                             "web?near=_agent": "321"}.items():
            assert catalog.instances(query) == [f"n{each}:8080" for each in nodes], query

    def test_a_change_ends_only_the_blocking_queries_that_it_concerns(self):
        host, catalog = self.start()
        register(host)
        register(host, "db:5432")
        index = catalog.index("health/service/web")
        web, nodes, *concerned = catalog.block(
            "health/service/web", "catalog/nodes", "health/service/db", "catalog/services",
            "health/state/any")
        register(host, "db:5433")
        assert [receive(each).status for each in concerned] == [200] * 3

        register(host, "web:8081")
        response = receive(web)
        assert len(json.loads(response.text)) == 2
        assert int(response.headers["X-Consul-Index"]) > index
        host.succeeds("tags set rack=r2")
        assert json.loads(receive(nodes).text)[0]["Meta"] == {"rack": "r2"}

    def test_a_query_returns_after_its_wait_time_or_if_its_index_is_not_current(self):
        host, catalog = self.start()
        old = catalog.index("health/service/web")
        register(host)
        current = catalog.index("health/service/web")
        for index, wait in (current, "50ms"), (old, "10m"), (0, "10m"), (current + 10 ** 9, "10m"):
            assert catalog.instances(f"web?index={index}&wait={wait}") == ["n1:8080"]

    def test_a_rejection_is_one_line_with_the_alternative_and_doctor_lists_it(self):
        host, catalog = self.start()
        assert "rejected no requests" in host.muster("doctor")
        for request, (status, text) in REJECTED.items():
            method, path = request.split()
            response = catalog.request(path, method, '{"Name": "web"}' if method == "PUT" else None)
            line, = response.text.splitlines()
            assert (response.status, text in line) == (status, True), (request, line)
        assert catalog.get("catalog/services") == {}
        report = host.muster("doctor")
        for text in "/v1/agent/service/register", "/v1/kv", "/v1/session", "'filter'":
            assert text in report
        until(lambda: "consul.rejected" in host.log())

    def test_the_manual_lists_exactly_the_differences_that_the_comparison_allows(self):
        table = recipes.source(f"src/manual/{PAGE}.md").split("# Differences from Consul\n\n")[1]
        subjects = re.findall(r"^\| (.*?) \|", table.split("\n\n")[0], re.MULTILINE)[1:]
        assert subjects == list(differences.ROWS)
