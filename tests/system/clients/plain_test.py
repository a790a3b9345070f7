"""Sends the same requests through Muster's client and the language's own, and compares them.

An outcome consists of the response or the type of the error, and of all that the servers received.
"""

import contextlib
import itertools
import socket
import time
import uuid

from tests.harness import timing
from tests.system.clients import differences
from tests.system.clients import sites
from tests.system.clients.applications import Driver, callers_on, for_each
from tests.system.clients.sites import redirect

FAILS = "an error"
VARIES = None  # The plain clients disagree with each other.
POST = {"method": "POST", "body": "gr\u00f6\u00dfe"}
SECRETS = {"Authorization": "Bearer secret", "Cookie": "id=secret"}
DIRECT = ["store.test"]


def summary(outcome):
    return outcome.get("status", FAILS)


class PlainTest(sites.SiteTest):
    def setUp(self):
        super().setUp()
        self.host, = self.rack.start(1)
        self.authority = sites.Authority(f"{self.rack.folder}/ca", self.host)
        sites.set_host_names(self.host, {
            self.host.ip: "web other pair secure store.test unlisted.test web.service.consul"})
        self.sites, self.mismatches = [], []
        self.web = self.serve(80, "web", "other")

    def serve(self, port, *services, **options):
        self.sites.append(self.site(self.host, port, *services, **options))
        return self.sites[-1]

    @contextlib.contextmanager
    def comparing(self):
        """Starts the drivers, and reports all mismatches at the end."""
        self.drivers = callers_on(self.host, direct_hosts=DIRECT)
        yield
        self.assertEqual(len(self.mismatches), 0, "\n" + "\n".join(self.mismatches))

    def outcome(self, driver, headers=(), after=None, **request):
        if after:
            driver.do("call", url=after, plain=request["plain"])
        call = uuid.uuid4().hex
        response = driver.attempt("call", headers=dict(headers, Call=call), **request)
        outcome = response.get("result") or {"error": response["type"]}
        outcome["requests"] = [each for site in self.sites for each in site.calls[call]]
        return differences.normalize(outcome, driver.language)

    def compare(self, expected, url, unless=None, **request):
        """`expected` is the plain client's status, which shows that the fault has had its effect.

        `unless` has a row of the manual's table, and a test of the outcome for that row's clients.
        The URL `after` is requested first, so that the call finds an idle connection.
        """
        topic, is_documented = unless or (None, None)

        def mismatch(driver):
            own = self.outcome(driver, url=url, plain=False, **request)
            if differences.applies(topic, driver.language):
                return "" if is_documented(own) else f"not as in the row '{topic}': {own}"
            plain = self.outcome(driver, url=url, plain=True, **request)
            if expected not in (VARIES, summary(plain)):
                return f"the plain client should get {expected}, but got {plain}"
            return "; ".join(f"{key} is {own.get(key)!r:.900}, not {plain.get(key)!r:.900}"
                             for key in own | plain if own.get(key) != plain.get(key))

        def record(driver):
            if text := mismatch(driver):
                self.mismatches.append(f"{driver.language}: {url} {request}: {text}")

        for_each(self.drivers, record)

    def test_requests_and_responses(self):
        with self.comparing():
            for method in "GET", "HEAD", "OPTIONS", "POST", "PUT", "DELETE":
                self.compare(200, "http://web/", method=method)
            for url in ("http://web", "http://WEB/a%2Fb/%C3%A4?x=%26&y=a+b#part", "http://web//a",
                        "http://web:80/a;b=c", "http://web.service.consul/", "http://store.test/"):
                self.compare(200, url, **POST, headers=SECRETS)
            for status in 204, 304, 404, 429, 503:
                self.compare(status, f"http://web/reply?status={status}&retry-after=0")
            self.compare(VARIES, "http://web/reply?status=421", **POST, unless=(
                "Status 421", lambda own: summary(own) == 421 and len(own["requests"]) == 1))
            self.compare(600, "http://web/reply?status=600",
                         unless=("Status above 599", lambda own: summary(own) == FAILS))
            self.compare(VARIES, "http://user:secret@web/")
            self.compare(200, "http://web/", headers={"Host": "shop.test"}, unless=(
                "`Host` header", lambda own: own["requests"][0]["host"] == "shop.test"))
            self.compare(200, "http://unlisted.test/", unless=(
                "Host name", lambda own: summary(own) == FAILS and not own["requests"]))
            for name in "web", "other":  # They have the same address, but not the same cookies.
                self.compare(200, f"http://{name}/", after="http://web/reply?set-cookie=a%3D1")

    def test_redirects(self):
        self.serve(8080, "pair")
        self.serve(443, "secure", certificate=self.authority.issue("DNS:secure,DNS:store.test"))
        targets = ("next?a=%2F#part", "//other/", "http://pair:8080/", "https://secure/",
                   "http://store.test/", "https://store.test/",
                   redirect("http://web/back", 307, "http://store.test"))
        with self.comparing():
            headers = {**SECRETS, "Content-Type": "text/plain", "Content-Disposition": "inline"}
            for target, status, method in itertools.chain(
                    itertools.product(["/next"], (301, 302, 303, 307, 308), ("POST", "PUT")),
                    itertools.product(targets, (302, 307), ["POST"])):
                self.compare(200, redirect(target, status), method=method, body="text",
                             headers=headers)
            self.compare(200, redirect("/next", 303), method="HEAD")
            self.compare(200, redirect("/next", 303), **POST, stream=True)
            self.compare(VARIES, redirect("/next", 307), **POST, stream=True)
            self.compare(302, redirect("http://other/"), manual=True)
            self.compare(302, "http://web/reply?status=302")
            self.compare(FAILS, "http://web/loop")
            self.compare(FAILS, redirect("ftp://web/"))

    def test_streams(self):
        with self.comparing():
            self.compare(200, "http://web/large", **POST, repeat=100_000, stream=True)
            for end in sites.PARTIAL:
                self.compare(200, f"http://web/stall?within={end}", peek=True)
                self.compare(VARIES, f"http://web/close?within={end}")
            corrupt = "Corrupt compression", lambda own: summary(own) == FAILS
            rows = {"truncated": corrupt, "invalid": corrupt}
            for kind in sites.ENCODED:
                self.compare(VARIES, f"http://web/encoded?kind={kind}", unless=rows.get(kind))
            self.compare(FAILS, "http://web/encoded?kind=invalid&delay=0.1", unless=corrupt)

    def test_a_slow_server(self):
        self.serve(81, "pair").address = self.web.address
        self.host.ask("PUT", "/v1/services/pair:80", {})
        with self.comparing():
            self.compare(200, "http://pair/slow")
            # The body exceeds the socket buffers.
            self.compare(200, "http://pair/read_slowly", **POST, repeat=1_000_000)

    @timing.test(limit=0.5)  # half of the timeout
    def test_timeouts(self):
        self.serve(81, "pair")
        self.host.drop("tcp dport 81")
        with self.comparing():
            self.compare(200, "http://web/")
            for url in "pair:81", "web/stall", "web/stall?within=chunks", "web/stall?within=close":
                self.compare(FAILS, f"http://{url}", timeout=1)

    def test_tls(self):
        named = self.authority.issue("DNS:secure")
        self.serve(443, "secure", "pair", certificate=named)
        self.serve(444, "other", certificate=self.authority.issue(f"IP:{self.host.ip}"))
        self.serve(445, "other",
                   certificate=sites.Authority(f"{self.rack.folder}/unknown").issue("DNS:other"))
        self.serve(446, "web", certificate=self.authority.issue("DNS:web"), delay=sites.SLOW)
        # This site offers HTTP/2, but fails if a client accepts it.
        modern = self.serve(447, "web", certificate=self.authority.issue("DNS:web"))
        modern.tls.set_alpn_protocols(["h2", "http/1.1"])
        with self.comparing():
            self.compare(200, "https://secure/", **POST, stream=True)
            self.compare(FAILS, "https://pair/", after="https://secure/")
            self.compare(FAILS, "https://pair/", headers={"Host": "secure"})
            self.compare(FAILS, "https://other:444/",
                         unless=("Certificate", lambda own: summary(own) == 200))
            self.compare(FAILS, "https://other:445/")
            self.compare(200, "https://web:446/")
            self.compare(200, "https://web:447/",
                         unless=("HTTP/2", lambda own: summary(own) == 200))

    @timing.test(limit=0.3)  # half of the time by which the pause exceeds the idle timeout
    def test_idle_connections(self):
        def scenario(driver):
            own, plain = (self.serve(driver.port + offset, "pair") for offset in (0, 100))
            for pause in 0, sites.SLOW:
                time.sleep(pause)
                for site in own, plain:
                    driver.do("call", url=f"http://pair:{site.server_address[1]}/",
                              plain=site is plain)
            expected = 2 if differences.applies("Idle connections", driver.language) else 1
            self.assertEqual((len(own.accepted), len(plain.accepted)), (expected, 1))

        for_each(callers_on(self.host), scenario)

    @timing.test(limit=0.25)  # half of the time for which the site delays its consent
    def test_go_does_not_wait_for_100_continue(self):
        driver = Driver("go", self.host)
        for plain in False, True:
            request, = self.outcome(driver, {"Expect": "100-continue"}, url="http://web/",
                                    plain=plain, **POST)["requests"]
            self.assertEqual(request["early"], str(not plain))

    @timing.test(limit=0.5)  # half of the time for which a connection stays idle
    def test_a_server_that_reloads(self):
        with self.comparing():
            self.compare(200, "http://web/", **POST, after="http://web/reply?connection=close")
            self.compare(FAILS, "http://web/reload", **POST, after="http://web/")
            self.compare(VARIES, "http://web/reload", after="http://web/", unless=(
                "Replay", lambda own: summary(own) == FAILS and len(own["requests"]) == 1))

            self.compare(200, "http://web/")
            for connection in self.web.connections:
                with contextlib.suppress(OSError):
                    connection.shutdown(socket.SHUT_RDWR)
            for driver in self.drivers:
                driver.do("members")  # While it waits, it handles the events of its other sockets.
            self.compare(200, "http://web/reply?connection=close", **POST)

            self.web.stop()
            self.compare(FAILS, "http://web/", **POST)
            self.serve(80)
            self.compare(200, "http://web/", **POST)

            self.drivers = [each for each in self.drivers if each.language == "go"]
            self.drivers[0].do("connect", replay=True)
            self.compare(200, "http://web/reload", after="http://web/")
            self.compare(FAILS, "http://web/reload", **POST, after="http://web/")

    def test_packet_loss(self):
        self.web.keep_alive = False
        self.serve(81, "pair", keep_alive=False).address = self.web.address
        self.host.ask("PUT", "/v1/services/pair:80", {})
        with self.comparing():
            # Every connection loses its first SYN, which Linux repeats after one second.
            self.host.sh("""nft 'table ip t {
                set seen { type inet_service; flags dynamic; }
                chain c {
                    type filter hook input priority 0
                    tcp flags == syn tcp sport != @seen add @seen { tcp sport } drop
                }
            }'""")
            for name in "web", "pair":
                self.compare(200, f"http://{name}/", **POST, stream=True)
            self.host.sh("nft list set ip t seen | grep -q elements")
            self.host.drop("ip protocol tcp numgen inc mod 20 == 0")
            self.compare(200, "http://pair/large", **POST, repeat=50_000)
