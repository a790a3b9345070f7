"""The HTTP API as its clients and proxies see it (src/manual/api.md)."""

import contextlib
import http.client
import json
import os
import resource
import socket
import time

from tests.harness import agents
from tests.harness.rack import DEADLINE
from tests.harness.rack import Host
from tests.harness.rack import RackTest
from tests.harness.rack import read
from tests.harness.rack import until

TCP_LIMIT = 1000
SOCKET_LIMIT = 1200


def stream(host: Host, last_id: str = "") -> http.client.HTTPResponse:
    connection = agents.Connection(host.socket)
    headers = {"Accept": "application/jsonl"} | ({"Last-Event-ID": last_id} if last_id else {})
    connection.request("GET", "/v1/events?type=user", headers=headers)
    return connection.getresponse()


LISTS = ("/v1/members", "/v1/members/n1", "/v1/status", "/v1/services")


def ask(host, path, headers):
    connection = agents.Connection(host.socket)
    connection.request("GET", path, headers=headers)
    return connection.getresponse()


class HttpClientsTest(RackTest):
    def test_dot_and_dot_dot_are_valid_shard_keys(self) -> None:
        host, = self.rack.start(1)
        for key in ".", "..":
            host.says(f"owner {key}", 0, "n1")
            host.says(f"owners {key}", 0, "n1")

    def test_the_tcp_limit_is_reported_and_canceled_polls_free_their_slots(self) -> None:
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
        host, = self.rack.start(1, "--http=127.0.0.1:7980")
        host.says("wait --for alive=n1", 0)
        poll = f"/v1/members?wait=5m&index={host.get('/v1/members')['version']}"

        def request(path: str) -> socket.socket:
            with host.entered():
                client = socket.create_connection(("127.0.0.1", 7980), DEADLINE)
            self.addCleanup(client.close)
            client.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
            return client

        polls = [request(poll) for _ in range(TCP_LIMIT)]
        host.says("doctor", 3, "a limit has been reached: 1000 of 1000 long-lived connections",
                  "TCP clients at 127.0.0.1 hold 1000")
        for _ in range(2):
            assert request(poll).recv(12) == b"HTTP/1.1 429"
        until(lambda: host.log().count("event=http.limit"), 1)
        for client in polls[:20]:
            client.close()
            host.get("/v1/status")  # the agent has now seen the end of the connection
            assert request("/v1/events").recv(12) == b"HTTP/1.1 200"

    def test_a_program_that_leaks_connections_does_not_lock_out_the_others(self) -> None:
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
        host, = self.rack.start(1)
        leaked = [self.enterContext(stream(host)) for _ in range(SOCKET_LIMIT + 1)]
        assert [each.status for each in leaked] == [200] * SOCKET_LIMIT + [429]
        culprit = f"process {os.getpid()} ({read('/proc/self/comm').strip()}) holds {SOCKET_LIMIT}"
        host.says("doctor", 3, culprit)
        until(lambda: culprit in host.log(), True)

        host.spawn(*host.command("run --service web:80 --check exec:true -- sleep 600"))
        host.says("wait --for service=web==1", 0)
        host.says("status --all", 0, "n1")  # a long-lived request
        holder = self.enterContext(contextlib.closing(agents.Connection(host.socket)))
        holder.request("PUT", "/v1/services/db:5432?hold=1")
        assert holder.getresponse().status == 200, "the leaking program can register too"

    def test_an_event_id_that_the_agent_never_issued_is_rejected(self) -> None:
        host, = self.rack.start(1)
        issued = json.loads(stream(host).readline())["id"]
        host.says("send a b", 0)
        for _ in range(2):
            statuses = [stream(host, each).status for each in (issued, "1-26", "1-99999")]
            assert statuses == [200, 404, 404], statuses
            host.says("restart", 0)

    def test_repeated_lookups_on_one_connection_show_each_change(self) -> None:
        host, = self.rack.start(1)
        connection = agents.Connection(host.socket)
        self.addCleanup(connection.close)

        def send(method: str, path: str, etag: str = "") -> tuple[int, str, bytes]:
            connection.request(method, path, headers={"If-None-Match": etag})
            response = connection.getresponse()
            return response.status, response.getheader("ETag", ""), response.read()

        host.says("wait --for alive=n1", 0)
        for version, count in ("1", 1), ("2", 0), ("1", 1):
            host.ask("PUT", "/v1/services/web:80", {"tags": {"v": version}})
            for query in "name=web", "name=WEB&usable=1", "member=n1":
                path = f"/v1/services?tag=v=1&{query}"
                _, etag, body = send("GET", path)
                assert len(json.loads(body)["services"]) == count, body
                assert send("HEAD", path) == (200, etag, b"")
                assert send("GET", path, etag) == (304, etag, b"")
                assert send("GET", f"{path}&tag=v=(")[0] == 400
            assert send("GET", "/v1/services?usable=1&status=up")[0] == 400

    def test_a_stream_tells_proxies_not_to_buffer_it(self) -> None:
        host, = self.rack.start(1)
        assert stream(host).getheader("X-Accel-Buffering") == "no"

    def test_conditional_requests_and_event_stream_errors_suit_caches_and_browsers(self):
        host, = self.rack.start(1)
        whole = ask(host, "/v1/services", {})
        same = ask(host, "/v1/services", {"If-None-Match": whole.getheader("ETag")})
        assert (same.status, same.getheader("Content-Length")) == (304, str(len(whole.read())))
        with socket.socket(socket.AF_UNIX) as raw:
            raw.connect(host.socket)
            raw.sendall(b"GET /v1/services HTTP/1.0\r\nIf-None-Match: *\r\n\r\n")
            assert raw.makefile("rb").read().endswith(b"\r\n\r\n"), "a 304 has no body"

        browser = {"Accept": "text/event-stream"}
        unknown = {"Last-Event-ID": "999-1"}
        assert ask(host, "/v1/events", unknown).status == 404
        assert b"\nid:\nevent: reset\n" in ask(host, "/v1/events", browser | unknown).read()
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
        streams = []
        while (stream := ask(host, "/v1/events", {})).status == 200 and len(streams) < 2000:
            streams.append(stream)
        refused = ask(host, "/v1/events", browser)
        assert (stream.status, refused.status) == (429, 200)
        assert refused.read().startswith(b"retry: 1000\nevent: unavailable\ndata: {")

    def test_an_idle_keep_alive_connection_can_be_reused(self):
        host, = self.rack.start(1)
        connections = {path: self.enterContext(contextlib.closing(agents.Connection(host.socket)))
                       for path in ("/v1/members", "/v1/members?index=1&wait=1ms")}
        for pause in 0, 6:
            time.sleep(pause)
            for path, connection in connections.items():
                connection.request("GET", path)
                response = connection.getresponse()
                response.read()
                self.assertEqual((response.status, response.headers["Keep-Alive"]),
                                 (200, "timeout=75"))

    def test_a_long_poll_with_an_index_from_an_earlier_process_returns_immediately(self):
        [host] = self.rack.start(1)
        for restart in host.reinstall, host.start, host.reinstall:
            indexes = {path: host.request("GET", path).headers["Muster-Version"] for path in LISTS}
            host.stop()
            restart()
            for path, index in indexes.items():
                # A request that waits would outlast the deadline of its connection.
                answer = host.request("GET", f"{path}?wait={3 * DEADLINE}s&index={index}")
                self.assertEqual(answer.status, 200)
                self.assertNotEqual(answer.headers["Muster-Version"], index)
