"""The HTTP API as its clients and proxies see it (src/manual/api.md)."""

import http.client
import json
import resource
import socket

from rack import DEADLINE
from rack import Host
from rack import RackTest
from rack import until
from tests.harness import agents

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
