"""The rules of src/manual/calls.md that have no counterpart in a plain HTTP client."""

import itertools
import os

from tests.harness import timing
from tests.harness.rack import until
from tests.system.clients import sites
from tests.system.clients.applications import COMMANDS, Driver, callers_on, drivers_on, for_each
from tests.system.clients.sites import redirect


def reached(driver, url, **request):
    """The address of the site that responds, or None if the call fails."""
    return driver.attempt("call", url=url, **request).get("result", {}).get("body")


def warnings_about(driver, address):
    return sum(address in text for text in driver.seen("warning"))


class UrlTest(sites.SiteTest):
    def start(self):
        """Every name also resolves to `ordinary`, which shows if a call bypasses the agent."""
        host, = self.rack.start(1)
        sites.set_host_names(host, {host.ip: "localhost web minio absent absent.prod billing.prod "
                                    "a.store.test restore.test web.service.consul"})
        self.ordinary = self.site(host, 80).address
        self.service = self.site(host, 8080, "web", "billing.prod").address
        return host

    def assert_routes(self, driver, routes):
        for name, address in routes.items():
            url = f"http://{name}/"
            self.assertEqual(reached(driver, url), address, url)
            self.assertEqual(reached(driver, redirect(url)), address, f"redirect to {url}")

    def test_only_the_url_and_the_options_decide_what_is_a_service(self):
        host = self.start()
        host.environment["MUSTER_DIRECT_HOSTS"] = "minio, .store.test,.consul"
        ordinary, service = self.ordinary, self.service
        ports = {f"pair:{port}": self.site(host, port, "pair").address for port in (81, 82)}

        def scenario(driver):
            self.assert_routes(driver, {"minio": ordinary, "A.Store.test": ordinary,
                                        "restore.test": None, "web.service.consul": service})
            driver.do("connect", direct_hosts=["*"])
            self.assert_routes(driver, {
                "localhost": ordinary, host.ip: ordinary, "billing.prod": ordinary, "minio": None,
                "web": service, "billing.prod.service.muster.internal": service})
            driver.do("connect", direct_hosts=[])
            self.assert_routes(driver, {
                "localhost": None, host.ip: None, "absent.prod": None, "minio": None,
                "billing.prod": service, "tag.web.service.consul": None, "pair:83": None,
                "pair.service.consul:81": ports["pair:81"]})
            for _ in range(5):
                self.assert_routes(driver, ports)
            self.assertRegex(driver.attempt("call", url="http://absent.prod/")["error"],
                             "(?i)absent.prod.*direct_?hosts")

        for_each(callers_on(host), scenario)

    def test_without_direct_hosts_only_node_follows_redirects_through_dns(self):
        def scenario(driver):
            for name, address in {"minio": None, "absent.prod": None, "localhost": None,
                                  "billing.prod": self.service}.items():
                self.assertEqual(reached(driver, f"http://{name}/"), address, name)
                self.assertEqual(reached(driver, redirect(f"http://{name}/")),
                                 self.ordinary if driver.language == "node" else address, name)

        for_each(callers_on(self.start()), scenario)

    def test_proxy_variables_apply_only_to_direct_hosts(self):
        host = self.start()
        proxy = self.site(host, 3128).address
        host.environment |= {"http_proxy": f"http://{proxy}", "no_proxy": "restore.test"}

        def scenario(driver):
            plain = reached(driver, "http://a.store.test/", plain=True)
            self.assertEqual(plain, self.ordinary if driver.language == "node" else proxy)
            self.assert_routes(driver, {"web": self.service, "a.store.test": plain})
            self.assertEqual(reached(driver, "http://restore.test/"), self.ordinary)

        for_each(callers_on(host, direct_hosts=[".test"]), scenario)


class FailoverTest(sites.SiteTest):
    """Each driver has its own service. It prefers its zone, so the order of attempts is known."""

    def setUp(self):
        super().setUp()
        self.near, self.far = self.rack.start(2)
        self.near.succeeds("tags set zone=a")
        self.far.succeeds("tags set zone=b")
        self.authority = sites.Authority(f"{self.rack.folder}/ca", self.near)

    def offer(self, driver, *hosts):
        """Lists the driver's service on exactly these hosts."""
        for host in self.rack.hosts:
            host.ask("PUT", f"/v1/services/{driver.language}:{driver.port}",
                     {"status": "up" if host in hosts else "down"})
        until(lambda: driver.instances(driver.language),
              [f"{host.ip}:{driver.port}" for host in hosts])

    @timing.test(limit=0.3)  # half of the time by which a handshake is too slow
    def test_a_call_returns_to_the_first_instance_that_timed_out(self):
        certificate = self.authority.issue(",".join(
            [f"DNS:{name}" for name in COMMANDS] + [f"IP:{host.ip}" for host in self.rack.hosts]))

        def scenario(driver):
            url = f"https://{driver.language}/"
            near, far = (self.site(host, driver.port, certificate=certificate, delay=sites.SLOW,
                                   keep_alive=False) for host in self.rack.hosts)
            self.offer(driver, self.near, self.far)
            self.assertEqual(reached(driver, url, method="POST", body="a"), near.address)
            self.assertEqual((len(near.accepted), len(far.accepted)), (2, 1))

            driver.do("connect", connect_timeout=1)
            self.assertIsNone(reached(driver, url))
            self.assertEqual((len(near.accepted), len(far.accepted)), (3, 2))

            self.offer(driver, self.near)
            driver.do("connect")
            self.assertEqual(reached(driver, url), near.address)
            self.assertEqual((len(near.accepted), len(far.accepted)), (4, 2))

        for_each(callers_on(self.near, near=True), scenario)

    @timing.test(limit=0.5)  # half of the first attempt to connect
    def test_an_unreachable_instance_is_tried_last_until_it_recovers(self):
        def scenario(driver):
            url, far = f"http://{driver.language}/", self.site(self.far, driver.port)
            self.offer(driver, self.near, self.far)
            self.assertEqual(reached(driver, url, method="PUT", body="a", stream=True), far.address)
            self.assertEqual([each["body"][0] for each in far.calls[""]], [1])
            near = self.site(self.near, driver.port)
            self.assertEqual({reached(driver, url) for _ in range(10)}, {far.address})
            until(lambda: reached(driver, url), near.address)

            self.assertIsNone(reached(driver, f"{url}stall", timeout=0.8))
            self.assertEqual({reached(driver, f"{url}reply?status=503") for _ in range(10)},
                             {near.address})
            self.assertEqual(warnings_about(driver, near.address), 1)

        for_each(callers_on(self.near, near=True), scenario)

    def test_an_unreachable_instance_is_never_excluded(self):
        def scenario(driver):
            url = f"http://{driver.language}/"
            self.offer(driver, self.near, self.far)
            for outages in 1, 2:
                self.assertEqual({reached(driver, url) for _ in range(3)}, {None})
                far = self.site(self.far, driver.port, keep_alive=False)
                self.assertEqual(reached(driver, url), far.address)
                self.assertEqual(warnings_about(driver, far.address), outages)
                far.stop()

            # An instance that returns to the list is a new one, so there is a new warning.
            self.offer(driver)
            until(lambda: "connect" in driver.attempt("call", url=url)["error"], False)
            self.offer(driver, self.near)
            until(lambda: reached(driver, url)
                  or warnings_about(driver, f"{self.near.ip}:{driver.port}"), 2)

        for_each(callers_on(self.near), scenario)

    @timing.test(limit=0.5)  # half of the timeout
    def test_go_replays_only_a_safe_request_and_only_once(self):
        servers = [self.site(self.near, port, "web", keep_alive=False) for port in (81, 82, 83)]
        driver = Driver("go", self.near, replay=True)
        for call, (path, request, counts) in enumerate([
                ("close", {"method": "GET"}, [0, 1, 1]),
                ("close", {"method": "HEAD"}, [0, 1, 1]),
                ("close", {"method": "OPTIONS"}, [0, 1, 1]),
                ("close", {"method": "GET", "body": "a"}, [0, 0, 1]),
                ("close", {"method": "POST"}, [0, 0, 1]),
                ("close", {"method": "DELETE"}, [0, 0, 1]),
                ("close?within=length", {}, [0, 0, 1]),
                ("reply?status=503", {}, [0, 0, 1]),
                ("stall", {"timeout": 1}, [0, 0, 1])]):
            driver.attempt("call", url=f"http://web/{path}", headers={"Call": str(call)}, **request)
            self.assertEqual(sorted(len(each.calls[str(call)]) for each in servers), counts,
                             (path, request))
        for server in servers[1:]:
            server.stop()
        self.assertNotEqual(driver.attempt("call", url="http://web/close")["code"], "unreachable")
        servers[0].stop()
        self.assertEqual(driver.attempt("call", url="http://web/close")["code"], "unreachable")

    def test_httpx_can_reject_a_certificate_that_has_only_the_address(self):
        site = self.site(self.near, 443, "web", "other",
                         certificate=self.authority.issue(f"DNS:web,IP:{self.near.ip}"))
        for language in "python", "asyncio":
            driver = Driver(language, self.near, require_tls_name=True)
            self.assertEqual(reached(driver, "https://web/"), site.address)
            self.assertIn("certificate", driver.attempt("call", url="https://other/")["error"])


class ResolverTest(sites.SiteTest):
    def test_an_http_client_for_each_call_shares_the_query(self):
        host, = self.rack.start(1)
        sites.Authority(f"{self.rack.folder}/ca", host)  # httpx loads one certificate, not 140
        site = self.site(host, 8080, "web")
        drivers = callers_on(host)

        def descriptors_after(calls):
            for_each(drivers, lambda driver: self.assertEqual(
                {reached(driver, "http://web/", fresh=True) for _ in range(calls)}, {site.address}))
            return len(os.listdir(f"/proc/{host.agent.pid}/fd"))

        before = descriptors_after(1)
        self.assertLess(descriptors_after(30), before + 15)

    def test_only_the_first_call_waits_for_an_agent_that_is_down(self):
        host = self.rack.add()
        drivers = callers_on(host)

        def fail_repeatedly(driver):
            calls = itertools.count(1)  # Waiting 5 seconds in each would exceed the deadline.
            until(lambda: reached(driver, "http://web/") or next(calls), 30)

        for_each(drivers, fail_repeatedly)
        host.start()
        site = self.site(host, 8080, "web")
        for_each(drivers, lambda driver: until(
            lambda: reached(driver, "http://web/"), site.address))


class RegistrationTest(sites.SiteTest):
    def listed(self, driver, field="status"):
        found = self.rack.hosts[0].get(f"/v1/services?name={driver.language}").get("services")
        return found and found[0].get(field)

    def register(self, driver):
        driver.do("register", name=driver.language, port=driver.port, check="http:/health")

    def test_the_health_check_decides_the_status_until_the_drain(self):
        host, = self.rack.start(1)
        drivers, servers = drivers_on(host), {}

        def start(driver):
            self.assertEqual(driver.attempt("register", name="bad", port=driver.port,
                                            check="ftp")["code"], "bad_request")
            self.register(driver)
            self.assertEqual(self.listed(driver), "down")
            servers[driver] = self.site(host, driver.port, keep_alive=False)
            until(lambda: self.listed(driver), "up")
            self.assertEqual(servers[driver].calls[""][0]["line"].split()[1], "/health")

        def hang_and_close(driver):
            until(lambda: self.listed(driver), "up")
            servers[driver].delay = 60
            until(lambda: self.listed(driver), "down")
            servers[driver].delay = 0
            until(lambda: self.listed(driver), "up")
            warnings = driver.seen("warning")
            driver.do("deregister", name=driver.language)
            self.assertEqual(driver.seen("warning"), warnings)
            until(lambda: self.listed(driver), "down")
            self.assertFalse(self.listed(driver, "failing"))

        for_each(drivers, start)
        host.stop()
        host.reinstall()  # The clients must send the check again.
        for_each(drivers, hang_and_close)

    def test_with_a_health_check_only_closing_is_a_planned_stop(self):
        host, = self.rack.start(1)

        def scenario(driver):
            self.site(host, driver.port)
            for end, phase, crashes in (
                    (lambda: driver.do("deregister", name=driver.language), "stopped", None),
                    (driver.process.stdin.close, "broken", 1)):  # The driver exits with code 0.
                self.register(driver)
                until(lambda: self.listed(driver), "up")
                end()
                until(lambda: self.listed(driver, "phase"), phase)
                self.assertEqual(self.listed(driver, "crashes"), crashes)

        for_each(drivers_on(host), scenario)
