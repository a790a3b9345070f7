"""The listener of the Consul catalog has the access control, limits and restart of the API."""

import concurrent.futures
import select
import ssl

import pytest

from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import sh
from tests.harness.rack import until
from tests.system.consul.catalog import ENABLED
from tests.system.consul.catalog import PORT
from tests.system.consul.catalog import Catalog
from tests.system.consul.catalog import all_routes
from tests.system.consul.catalog import receive
from tests.system.consul.catalog import register

PUBLIC = f"--consul-http=0.0.0.0:{PORT}"
# They do not look random, so the agent cannot hide them for that reason.
TOKEN, WRONG_TOKEN = "the-secret-of-the-readers", "another-secret-altogether"


class ListenerTest(RackTest):
    def tokens_flag(self):
        return "--http-tokens=" + write(f"{self.rack.folder}/tokens", f"read {TOKEN}\n", 0o600)

    def test_it_is_off_by_default(self):
        host, = self.rack.start(1, "--http=127.0.0.1:7980")
        with pytest.raises(ConnectionRefusedError):
            Catalog(host).request("agent/self")
        assert Catalog(host, port=7980).request("catalog/services").status == 404
        assert "muster_consul" not in host.ask_text("GET", "/metrics")

    def test_other_hosts_need_a_token_which_is_never_shown(self):
        host, = self.rack.start(1, PUBLIC, self.tokens_flag(), "--log-level=debug")
        remote = Catalog(self.rack.add(), host.ip)
        until(Catalog(host).is_ready)
        assert {remote.request(path).status for path in all_routes(host)} == {403}
        shown = []
        for token in TOKEN, WRONG_TOKEN:
            for path, status in ("agent/self?", 200), ("kv/a?", 501), ("agent/self?filter=a&", 400):
                for query, headers in ((f"token={token}", {}), ("", {"X-Consul-Token": token}),
                                       ("", {"Authorization": f"Bearer {token}"})):
                    response = remote.request(path + query, headers=headers)
                    assert response.status == (status if token == TOKEN else 403), response.text
                    shown.append(response.text)
        shown += [remote.request(f"acl/info/{TOKEN}?token={TOKEN}").text,
                  host.muster("doctor"), host.ask_text("GET", "/metrics")]
        host.stop()
        for text in *shown, host.log():
            assert TOKEN not in text and WRONG_TOKEN not in text

    def test_it_uses_the_certificate_and_the_reloaded_tokens_of_the_api(self):
        certificate, key = f"{self.rack.folder}/tls.crt", f"{self.rack.folder}/tls.key"
        sh("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=a "
           f"-addext subjectAltName=IP:127.0.0.1 -keyout {key} -out {certificate} 2>/dev/null")
        host, = self.rack.start(1, ENABLED, self.tokens_flag(), "--http-read=token",
                                f"--tls-cert={certificate}", f"--tls-key={key}")
        catalog = Catalog(host, tls=ssl.create_default_context(cafile=certificate))
        assert catalog.request("catalog/datacenters").status == 403
        assert catalog.get(f"catalog/datacenters?token={TOKEN}") == ["dc1"]
        write(f"{self.rack.folder}/tokens", f"read {WRONG_TOKEN}\n", 0o600)
        host.succeeds("reload")
        assert catalog.request(f"catalog/datacenters?token={TOKEN}").status == 403

    def test_unlisted_host_names_and_foreign_web_pages_are_rejected(self):
        host, = self.rack.start(1, PUBLIC, "--http-read=anyone", "--http-hosts=consul")
        remote = Catalog(self.rack.add(), host.ip)
        assert remote.request("agent/self", headers={"Host": "consul:8500"}).status == 200
        response = remote.request("agent/self", headers={"Host": "other.test:8500"})
        assert (response.status, "http-hosts" in response.text) == (403, True), response.text
        assert remote.request("agent/self", headers={"Origin": "http://other.test"}).status == 403

    def test_request_sizes_and_blocking_queries_are_limited(self):
        host = self.rack.add(ENABLED)
        host.before = ["prlimit", "--nofile=512"]  # this lowers the limit on connections
        host.start()
        catalog = Catalog(host)
        until(catalog.is_ready)
        assert catalog.request(f"agent/self?{'a' * 9000}").status == 413
        path, queries = f"catalog/services?index={catalog.index('catalog/services')}", []
        while not select.select([each.sock for each in queries], [], [], 0)[0]:
            assert len(queries) < 512
            queries.append(catalog.send(path))
            assert catalog.is_ready()
        register(host)
        assert {receive(each).status for each in queries} == {200, 429}

    def test_a_restart_fails_no_request(self):
        host, other = self.rack.start(2, ENABLED)
        register(other)
        catalog = Catalog(host)
        until(catalog.is_ready)
        until(catalog.instances, ["n2:8080"])
        blocked, = catalog.block("health/service/web")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            restart = pool.submit(host.succeeds, "restart")
            while concurrent.futures.wait([restart], timeout=0.005).not_done:
                assert catalog.get("catalog/datacenters") == ["dc1"]
        restart.result()
        assert receive(blocked).status == 200
        until(catalog.is_ready)
        assert catalog.instances() == ["n2:8080"]
