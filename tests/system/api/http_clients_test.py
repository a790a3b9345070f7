"""The HTTP API as its clients and proxies see it (src/manual/api.md)."""

import http.client
import json
import resource
import socket

from tests.harness import agents
from tests.harness.rack import DEADLINE
from tests.harness.rack import Host
from tests.harness.rack import RackTest
from tests.harness.rack import until

TCP_LIMIT = 1000


def stream(host: Host, last_id: str = "") -> http.client.HTTPResponse:
    connection = agents.Connection(host.socket)
    headers = {"Accept": "application/jsonl"} | ({"Last-Event-ID": last_id} if last_id else {})
    connection.request("GET", "/v1/events?type=user", headers=headers)
    return connection.getresponse()


class HttpClientsTest(RackTest):
    def test_dots_are_an_ordinary_key(self) -> None:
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
        host.says("doctor", 3, "a limit has been reached: 1000 of 1000 long-lived connections")
        for _ in range(2):
            assert request(poll).recv(12) == b"HTTP/1.1 429"
        until(lambda: host.log().count("event=http.limit"), 1)
        for client in polls[:20]:
            client.close()
            host.get("/v1/status")  # the agent has now seen the end of the connection
            assert request("/v1/events").recv(12) == b"HTTP/1.1 200"

    def test_an_id_that_the_agent_never_issued_is_rejected(self) -> None:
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
