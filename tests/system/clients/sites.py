"""HTTP servers that misbehave on request, with their certificates and host names."""

import collections
import contextlib
import gzip
import ssl
import time
import urllib.parse
import zlib
from pathlib import Path

from tests.harness import rack
from tests.system.clients import applications

SLOW = 1.6  # seconds; longer than the first attempt to connect may take
ENCODED = {
    "gzip": ("gzip", gzip.compress(b"text")),
    "empty": ("gzip", b""),
    "invalid": ("gzip", b"this is not compressed"),
    "truncated": ("gzip", gzip.compress(b"text")[:-4]),
    "twice": ("gzip, gzip", gzip.compress(gzip.compress(b"text"))),
    "deflate": ("deflate", zlib.compress(b"text")),
    "raw": ("deflate", zlib.compress(b"text")[2:-4]),
    "zstd": ("zstd", bytes.fromhex("28b52ffd2004210000") + b"text"),
}
# The beginning of a body that is not complete, by the way in which its end would be marked.
PARTIAL = {"length": b"Content-Length: 8\r\n\r\nhalf",
           "chunks": b"Transfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n",
           "close": b"Connection: close\r\n\r\nhalf"}


class Handler(applications.Handler):
    """The path /NAME?ARGUMENTS runs the method on_NAME. Other paths return the site's address."""

    def setup(self):
        if self.server.tls:
            self.request = self.server.tls.wrap_socket(
                self.request, server_side=True, do_handshake_on_connect=False)
        super().setup()

    def handle(self):
        self.server.accepted.append(self.client_address)
        with self.request, contextlib.suppress(OSError):
            time.sleep(self.server.delay)
            super().handle()

    def handle_expect_100(self):
        """Records in the header `Early` whether the body arrives without the server's consent."""
        time.sleep(0.5)
        self.connection.setblocking(False)
        self.headers["Early"] = str(bool(self.rfile.peek(1)))
        self.connection.setblocking(True)
        return super().handle_expect_100()

    def serve(self):
        path, _, query = self.path.partition("?")
        if path == "/read_slowly":
            time.sleep(SLOW)
        body = b"".join(self.read_body())
        headers = {name.lower(): value for name, value in self.headers.items()}
        self.call = self.server.calls[headers.pop("call", "")]
        self.call.append({"line": self.requestline, "body": (len(body), zlib.crc32(body)),
                          "sni": getattr(self.request, "sni", None), **headers})
        if action := getattr(self, f"on_{path[1:]}", None):
            action(**dict(urllib.parse.parse_qsl(query)))
        else:
            self.on_reply()

    do_GET = do_HEAD = do_OPTIONS = do_POST = do_PUT = do_DELETE = serve

    def read_body(self):
        yield self.rfile.read(int(self.headers.get("Content-Length", 0)))
        size = "Transfer-Encoding" in self.headers
        while size:
            if not (line := self.rfile.readline()):
                raise ConnectionAbortedError("the client has abandoned the upload")
            size = int(line, 16)
            yield self.rfile.read(size + 2)[:-2]

    def on_reply(self, status=200, body=None, delay=0, **headers):
        body = self.server.address.encode() if body is None else body
        self.send_response_only(int(status))
        if int(status) in (204, 304):
            body = b""
        if not self.server.keep_alive:
            headers["Connection"] = "close"
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        if delay:
            self.wfile.flush()
            time.sleep(float(delay))
        self.wfile.write(b"" if self.command == "HEAD" else body)

    def on_loop(self):
        self.on_reply(302, location="/loop")

    def on_large(self):
        self.on_reply(body=b"0123456789" * 30_000)

    def on_encoded(self, kind, delay=0):
        encoding, body = ENCODED[kind]
        self.on_reply(body=body, delay=delay, **{"Content-Encoding": encoding})

    def on_slow(self):
        time.sleep(SLOW)
        self.on_reply()

    def on_close(self, within=None):
        if within:
            self.wfile.write(b"HTTP/1.1 200 OK\r\n" + PARTIAL[within])
        self.close_connection = True

    def on_stall(self, within=None):
        self.on_close(within)
        self.rfile.read()  # until the client disconnects

    def on_reload(self):
        """A server that reloads closes an idle connection just as a request arrives on it."""
        (self.on_close if len(self.call) == 1 else self.on_reply)()


class Site(applications.Server):
    """`calls` has the requests by their header `Call`. New connections wait for `delay` seconds."""

    def __init__(self, host, port, certificate=None, delay=0, keep_alive=True):
        self.address, self.delay, self.tls = f"{host.ip}:{port}", delay, None
        self.calls, self.accepted = collections.defaultdict(list), []
        if certificate:
            self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.tls.load_cert_chain(certificate, f"{certificate}.key")
            self.tls.sni_callback = lambda connection, name, _: setattr(connection, "sni", name)
        super().__init__(host, port, keep_alive, Handler)


def redirect(location, status=302, origin="http://web"):
    return f"{origin}/reply?{urllib.parse.urlencode({'status': status, 'location': location})}"


def set_host_names(host, addresses):
    """Gives the host's new processes an /etc/hosts with these names for each address."""
    path = Path(f"{host.data}.hosts")
    path.write_text("".join(f"{ip} {names}\n" for ip, names in addresses.items()))
    host.before = ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /etc/hosts; exec "$@"',
                   str(path)]


def _make_certificate(path, subject, options):
    rack.sh("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes "
            f"-subj /CN={subject} {options} -keyout {path}.key -out {path} 2>/dev/null")
    return path


class Authority:
    """A certificate authority, which the new processes of these hosts trust."""

    def __init__(self, path, *hosts):
        self._path = _make_certificate(path, Path(path).name, "-addext keyUsage=keyCertSign")
        for host in hosts:
            host.environment |= dict.fromkeys(
                ["SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "NODE_EXTRA_CA_CERTS"], path)

    def issue(self, names):
        return _make_certificate(
            f"{self._path}-{names}", "site", f"-CA {self._path} -CAkey {self._path}.key "
            f"-addext basicConstraints=CA:FALSE -addext subjectAltName={names}")


class SiteTest(rack.RackTest):
    def site(self, host, port, *services, **options):
        """Starts a site, and registers it under each name."""
        site = Site(host, port, **options)
        self.addCleanup(site.stop)
        for name in services:
            host.ask("PUT", f"/v1/services/{name}:{port}", {})
        return site
