"""HTTP, HTTPS and TCP health checks against real servers: requests, resource use and errors."""

import json
import os

from tests.harness import timing
from tests.harness.machine import PYTHON
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import sh
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance
from tests.system.services.down_reasons import logged
from tests.system.services.down_reasons import reasons

# Arguments: IP, port, a file for its requests, and perhaps a certificate. A path such as /302 is
# the status of the response.
SERVER = """
import http.server, socket, ssl, sys
ip, port, requests, *certificate = sys.argv[1:]
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with open(requests, "a") as file:
            print(self.path, self.headers["Host"], getattr(self.request, "sni", None), file=file)
        self.send_response(int(self.path[1:]) if self.path[1:].isdigit() else 200)
        self.send_header("Location", "/moved")
        self.end_headers()
    def log_message(self, *_):
        pass
class Server(http.server.socketserver.ThreadingTCPServer):
    address_family = socket.AF_INET6 if ":" in ip else socket.AF_INET
server = Server((ip, int(port)), Handler)
if certificate:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*certificate)
    tls.sni_callback = lambda client, name, _: setattr(client, "sni", name)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
"""

# A name server and a port that never respond.
SILENT = """
import signal, socket
names = socket.socket(type=socket.SOCK_DGRAM)
names.bind(("127.0.0.1", 53))
port = socket.create_server(("", 8080), backlog=4096)
signal.pause()
"""

# Arguments: port, a file for the outcome of each response, and perhaps a certificate. /page has
# 2 MB, /flood has no end, and /stall stops after its status. It takes one client at a time.
PAGES = """
import socket, ssl, sys
port, outcomes, *certificate = sys.argv[1:]
server = socket.create_server(("", int(port)))
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
if certificate:
    tls.load_cert_chain(*certificate)
while client := server.accept()[0]:
    outcome = "complete"
    try:
        if certificate:
            client = tls.wrap_socket(client, server_side=True)
        path = client.recv(4096).split()[1]
        client.sendall(b"HTTP/1.1 200 OK\\r\\n\\r\\n")
        for _ in range({b"/page": 20, b"/flood": 10**6, b"/stall": 0}[path]):
            client.sendall(bytes(100_000))
        if path == b"/stall":
            client.recv(1)
            if not certificate:  # only the check's sending side is closed
                for _ in range(20):
                    client.sendall(bytes(100_000))
        if certificate:
            client.unwrap()
    except OSError:
        outcome = "broken"
    client.close()
    with open(outcomes, "a") as file:
        print(port, outcome, file=file)
"""

CLOSER = """
import socket
port = socket.create_server(("", 81))
while client := port.accept()[0]:
    client.recv(4096)
    client.close()
"""

COUNTER = """
import socket
port = socket.create_server(("", 8080))
while port.accept():
    print("the server has a client", flush=True)
"""


def listen(host, port, *arguments):
    program = host.spawn(PYTHON, "-c", *arguments)
    until(lambda: any(f":{port:04X} " in read(f"/proc/{program.pid}/net/{table}")
                      for table in ("tcp", "tcp6")))


def serve(host, ip, port, *certificate):
    listen(host, port, SERVER, ip, str(port), f"{host.rack.folder}/requests", *certificate)


def requests(rack):
    return set(read(f"{rack.folder}/requests").splitlines())


def make_certificate(rack):
    """Returns the files of the CA, and of a certificate for web.test with its key."""
    new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes"
    sh(f"cd {rack.folder}; exec 2>/dev/null; {new} -subj /CN=ca -keyout ca.key -out ca.pem\n"
       f"{new} -subj /CN=web -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE "
       "-addext subjectAltName=DNS:web.test -keyout web.key -out web.pem; cat web.key >>web.pem")
    return f"{rack.folder}/ca.pem", f"{rack.folder}/web.pem"


def configured(rack, **services):
    """A host with these services. Each is a check, or a check and its options."""
    text = ""
    for name, service in services.items():
        check, options = (service, {}) if isinstance(service, str) else service
        text += f'[[service]]\nname = "{name}"\nport = 8080\nevery = "200ms"\ncheck = "{check}"\n'
        text += "".join(f"check-{key} = {json.dumps(value)}\n"
                        for key, value in {"timeout": f"{DEADLINE}s", **options}.items() if value)
    return rack.add(f"--config={write(f'{rack.folder}/muster.toml', text)}")


def up(host):
    return {each["service"] for each in host.get("/v1/services?status=up").get("services", [])}


def libraries(host):
    maps = read(f"/proc/{host.agent.pid}/maps")
    return [name for name in ("libgnutls", "libcurl", "libssl") if name in maps]


class HealthChecksTest(RackTest):
    def test_http_checks_send_the_configured_request_and_load_no_tls_library(self):
        host = configured(
            self.rack, path="http:/a?b", v4="HTTP://127.0.0.1:8080?c#d", v6="http://[::1]/v6",
            local="http://localhost/local", site=("http:/site", {"host": "web.test"}),
            moved="http:/302", login=("http:/401", {"status": "200,401"}),
            strict=("http:/301", {"status": "200"}), shut="http://localhost:81/?token=hunter2")
        serve(host, "0.0.0.0", 8080)
        serve(host, "::1", 80)
        host.start("http_proxy=http://127.0.0.1:9", "all_proxy=http://127.0.0.1:9")
        until(lambda: up(host), {"path", "v4", "v6", "local", "site", "moved", "login"})
        until(lambda: reasons(host),
              {"strict": "HTTP status 301, expected 200", "shut": "connection refused"})
        assert requests(self.rack) == {
            f"/a?b {host.ip}:8080 None", "/?c 127.0.0.1:8080 None", "/v6 [::1] None",
            "/local localhost None", "/site web.test None",
            *(f"/{status} {host.ip}:8080 None" for status in (301, 302, 401))}, requests(self.rack)
        said = host.says("doctor", 3, "does not follow redirects",
                         "no process is listening on TCP port 81", "correct the port in the URL")
        assert "hunter2" not in said + host.log() + json.dumps(host.get("/v1/services"))
        assert libraries(host) == []

    def test_tls_setups_that_only_gnutls_rejects_pass_as_insecure_or_are_explained(self):
        ca, _ = make_certificate(self.rack)
        checks = {}
        oddities = {"usage": (81, "keyUsage=keyEncipherment"),
                    "staple": (82, "tlsfeature=status_request")}
        for name, (port, extension) in oddities.items():
            sh(f"cd {self.rack.folder}; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=web "
               "-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE -addext "
               f"subjectAltName=IP:127.0.0.1 -addext {extension} -keyout - >{name} 2>/dev/null")
            url = f"https://127.0.0.1:{port}/"
            checks |= {name: (url, {"ca": ca}), f"any-{name}": (url, {"insecure": True})}
        host = configured(self.rack, cbc=("https://127.0.0.1:83/", {"insecure": True}), **checks)
        for name, (port, _) in oddities.items():
            serve(host, "127.0.0.1", port, f"{self.rack.folder}/{name}")
        host.spawn("openssl", "s_server", "-www", "-accept", "127.0.0.1:83", "-tls1_2", "-cipher",
                   "ECDHE-RSA-AES128-SHA256", "-cert", f"{self.rack.folder}/staple")
        host.start()
        until(lambda: up(host), {"any-usage", "any-staple"})
        host.says("doctor", 3, "keyUsage=digitalSignature", "OCSP stapling", "AES-GCM")

    def test_https_check_failures_are_explained(self):
        ca, certificate = make_certificate(self.rack)
        host = configured(
            self.rack, good=("https:/good", {"ca": ca, "host": "web.test"}),
            blind=("https:/blind", {"insecure": True}), signer=("https:/", {"host": "web.test"}),
            name=("https:/", {"ca": ca}), plain=("https://localhost:81", {"insecure": True}),
            tls="http:/", lost="https://web.test/")
        serve(host, "0.0.0.0", 8080, certificate)
        serve(host, "127.0.0.1", 81)
        host.start()
        until(lambda: up(host), {"good", "blind"})
        assert requests(self.rack) == {"/good web.test web.test", f"/blind {host.ip}:8080 None"}
        for service, parts in {
                "signer": ("check-ca",), "name": (f"is not valid for {host.ip}", "set check-host"),
                "plain": ("change https to http",), "tls": ("change http to https",),
                "lost": ("does not resolve", "web.test")}.items():
            until(lambda: [part for part in parts if part not in str(logged(host, service))], [])
        assert libraries(host) == ["libgnutls"]
        host.stop()

        os.mkdir(f"{self.rack.folder}/lib")
        write(f"{self.rack.folder}/lib/libgnutls.so.30", "")
        host.start(f"LD_LIBRARY_PATH={self.rack.folder}/lib")
        until(lambda: reasons(host).get("good"), "the check cannot use TLS")
        until(lambda: "install the package libgnutls30" in str(logged(host, "good")))

        os.remove(ca)
        assert f"check-ca: cannot read {ca}" in host.muster(
            f"config check {self.rack.folder}/muster.toml")

    def test_hints_cover_authentication_sni_and_other_protocols(self) -> None:
        closed = "https://127.0.0.1:81/"
        host = configured(
            self.rack, login="http:/401", proxy="http://127.0.0.1:81/",
            unnamed=(closed, {"insecure": True}),
            named=(closed, {"insecure": True, "host": "web.test"}))
        serve(host, "0.0.0.0", 8080)
        listen(host, 81, CLOSER)
        host.start()
        host.get("/v1/services/api:8080", "PUT", '{"check": "http:/401"}')
        for service, part in {"login": "exec:curl -fsS --netrc-file FILE URL",
                              "api": "accept 401 with check_status",
                              "proxy": "for gRPC or the PROXY protocol, see checks.md",
                              "unnamed": "(SNI), set check-host",
                              "named": "the TLS handshake failed"}.items():
            until(lambda: part in str(logged(host, service)))
        assert "exec:" not in str(logged(host, "api"))  # the API rejects commands
        assert "check-host" not in str(logged(host, "named"))

    def test_the_response_body_is_read_to_its_end_unless_it_is_endless(self):
        _, certificate = make_certificate(self.rack)
        host, = self.rack.start(1)
        outcomes = f"{self.rack.folder}/outcomes"
        wanted = set()
        for first, scheme, tls in (8000, "http", []), (9000, "https", [certificate]):
            for port, path in enumerate(["page", "flood", "stall"], first):
                listen(host, port, PAGES, str(port), outcomes, *tls)
                check = {"check": f"{scheme}:/{path}", "every": "2s", "check_timeout": "1m0s"}
                check |= {"check_insecure": True} if tls else {}
                host.get(f"/v1/services/{scheme}-{path}:{port}", "PUT", json.dumps(check))
                wanted.add(f"{port} {'broken' if path == 'flood' else 'complete'}")
        until(lambda: len(up(host)), 6)
        until(lambda: wanted - set(read(outcomes).splitlines()), set())

    def test_muster_run_checks_its_application_over_https(self):
        ca, certificate = make_certificate(self.rack)
        host, = self.rack.start(1)
        run = host.spawn(*host.command(f"run --service web:8080 --check https:/ --check-ca {ca} "
                                       f"--check-host web.test --check-timeout {DEADLINE}s "
                                       "--drain 0s --"),
                         PYTHON, "-c", SERVER, "0.0.0.0", "8080", "/dev/null", certificate)
        until(lambda: up(host), {"web"})
        run.terminate()
        assert run.wait(DEADLINE) == 143

    @with_tolerance()
    def test_hanging_checks_time_out_and_do_not_block_the_agent(self):
        default_timeout = {"timeout": None}
        names = {f"name{n}": (f"http://slow{n}.test/", default_timeout) for n in range(32)}
        ports = {f"port{n}": ("https:/", {"insecure": True, **default_timeout}) for n in range(32)}
        host = configured(self.rack, **names, **ports)
        other = self.rack.add()
        listen(host, 8080, SILENT)
        host.start("RES_OPTIONS=timeout:30 attempts:5")
        other.start()
        meet(self.rack.hosts)
        until(lambda: reasons(other),
              {**dict.fromkeys(names, "the name in the URL did not resolve within 1.000s"),
               **dict.fromkeys(ports, "no TLS handshake within 1.000s")})
        stays(lambda: len(other.members()), 2, seconds=2)
        assert len(os.listdir(f"/proc/{host.agent.pid}/task")) < 64 + 16
        host.stop()

    def test_a_check_registered_through_the_api_cannot_connect_to_another_host(self):
        host, other = self.rack.start(2)
        serve(other, "0.0.0.0", 8080)
        serve(host, "0.0.0.0", 8080)

        def register(url):
            return host.get("/v1/services/web:8080", "PUT",
                            json.dumps({"check": url, "every": "200ms"}))

        for url in (f"http://{other.ip}:8080/", "http://web.test/"):
            assert "may only connect to this host" in json.dumps(register(url)), url
        host.sh("ip address add 10.22.0.99/32 dev eth0")
        register("http://10.22.0.99:8080/")
        until(lambda: up(host), {"web"})
        host.sh("ip address del 10.22.0.99/32 dev eth0")
        other.sh("ip address add 10.22.0.99/32 dev eth0")
        down = {"web": "the URL of the check is not at this host or the service's address"}
        until(lambda: reasons(host), down)
        host.stop()
        host.start()
        until(lambda: reasons(host), down)

    @timing.test(limit=0.1)
    def test_tcp_checks_rarely_reach_the_accept_call_of_the_server(self):
        host = configured(self.rack, db="tcp")
        listen(host, 8080, COUNTER)
        host.start()
        until(lambda: up(host), {"db"})
        # About ten checks run. The server accepts one only if the agent is delayed during it.
        stays(lambda: host.log().count("the server has a client") < 3, seconds=2)
