"""Real Prometheus with the packaged alerts. Each alert fires only after its real delay."""

from tests.harness.rack import RemovedRackTest
from tests.harness.rack import meet
from tests.harness.rack import until
from tests.system.balancers import checker
from tests.system.balancers.edge import Edge
from tests.system.balancers.scene import ip_of
from tests.system.balancers.scene import place


class AlertsTest(RemovedRackTest):
    def test_alerts_fire_for_a_lost_cluster_and_for_a_down_service_in_another_cluster(self):
        """One job scrapes an agent of each cluster. Prometheus runs in the cluster `east`."""
        edges, clusters = [Edge(self.rack)], {}
        place(edges[0].host, ["--cluster=east"])
        edges.append(Edge(self.rack))
        place(edges[1].host, ["--cluster=west"])
        for number, (name, edge) in enumerate(zip(("east", "west"), edges), 1):
            edge.expose_metrics()
            other = place(self.rack.add(), [f"--cluster={name}", f"--join={ip_of(number)}"])
            clusters[name] = [edge.host, other]
            for host in clusters[name]:
                host.start()
            meet(clusters[name])
            for service in "web:8080", "api:9000":
                other.ask("PUT", f"/v1/services/{service}", {"status": "up"})
        prometheus = edges[0]
        prometheus.set_up_alerts()

        def recorded():
            data = checker.ask_prometheus(prometheus, "query?query=muster:instances_up>0") or {}
            return len(data.get("result", []))

        def alerts(*states):
            return sorted((each["alertname"], each.get("cluster"), each.get("service"))
                          for each in checker.alerts(prometheus, *states))

        until(recorded, 4)
        until(lambda: alerts("pending", "firing"), [])
        for host in clusters["west"]:
            host.drop("iif eth0")
        for host in clusters["west"]:
            host.kill()
        clusters["east"][1].ask("PUT", "/v1/services/web:8080", {"status": "down"})
        expected = [("MusterClusterLost", "west", None), ("MusterServiceDown", "east", "web")]
        until(lambda: alerts("pending", "firing"), expected)
        until(lambda: alerts("firing"), expected)

        clusters["east"][1].ask("PUT", "/v1/services/web:8080", {"status": "up"})
        for host in clusters["west"]:
            host.power_on()
        until(lambda: alerts("pending", "firing"), [])
