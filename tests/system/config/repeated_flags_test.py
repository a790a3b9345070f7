"""Flags and query parameters that are given more than once."""

from tests.harness.rack import RackTest


class RepeatedFlagsTest(RackTest):
    def test_repeated_filters_are_combined_and_a_repeated_output_flag_warns(self):
        host = self.rack.start(1)[0]
        for service in ("web:80", "api:81", "db:82"):
            host.ask("PUT", f"/v1/services/{service}", {})
        assert host.muster("members --status alive --status failed -o name") == "0 n1"
        assert len(host.get("/v1/services?status=up&status=down")["services"]) == 3
        assert len(host.get("/v1/members?status=alive&status=failed")["members"]) == 1
        for kind in ("nginx", "prometheus", "haproxy"):
            feed = host.says(f"feed {kind} --service web --service api --to - --once", 0,
                             ":80", ":81")
            assert ":82" not in feed, feed
        assert "backend api server n1" in feed and "backend web server n1" in feed, feed
        assert host.muster("members -o json -o name").count("--output is repeated") == 1
