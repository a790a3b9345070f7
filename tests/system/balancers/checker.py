"""Sends requests to balancers and to Prometheus, and compares the results with the model."""

import collections
import contextlib
import dataclasses
import http.client
import json
import re

from tests.system.balancers.edge import Edge
from tests.system.balancers.edge import PROMETHEUS_PORT
from tests.system.balancers.model import AtMost
from tests.system.balancers.model import Each
from tests.system.balancers.model import Shares
from tests.system.balancers.model import Source

TIMEOUT = 10  # seconds for a request that must succeed
ROUNDS = 4  # of a balancer through all weights
HAPROXY_ROUNDS = 16  # in one rotation of HAProxy, which multiplies all weights by this
MANY = 100  # from this sum of weights on, one round is enough


@dataclasses.dataclass
class Balancer:
    name: str
    edge: Edge
    port: int
    source: Source

    def responses(self, service, count, timeout):
        """Yields the backend of each request, and ends after the first error.

        All requests use one connection, because each worker of nginx has a rotation of its own.
        """
        headers = {"Host": f"{service}.example.com"}
        with self.edge.host.entered(), contextlib.closing(
                http.client.HTTPConnection("127.0.0.1", self.port, timeout)) as connection:
            for _ in range(count):
                try:
                    connection.request("GET", "/", headers=headers)
                    response = connection.getresponse()
                    body = response.read().decode()
                except (OSError, http.client.HTTPException) as error:
                    yield Error(repr(error))
                    return
                if response.status != 200:
                    yield Error(f"status {response.status}")
                    return
                yield body

    def fault(self, service, expected):
        """Empty if the requests went where they should."""
        if expected is None:
            return ""
        is_lenient = isinstance(expected, AtMost)
        log = len(self.edge.nginx_log())
        counts = collections.Counter(
            self.responses(service, requests_for(expected), 1 if is_lenient else TIMEOUT))
        fault = compare(counts, expected)
        is_uneven = fault and not fault_of_backends(counts, expected)
        if is_uneven and self.name.startswith("HAProxy") and isinstance(expected, Shares):
            fault = self._fault_in_next_rotation(service, expected)
        if not fault and not is_lenient and self.name.startswith("nginx"):
            # nginx hides a dead server from the client, because it tries the next one.
            tried = re.findall(rf'upstream: "(.*?)", host: "{re.escape(service)}\.example',
                               self.edge.nginx_log()[log:])
            fault = f"it tried {brief(set(tried))} in vain" if tried else ""
        return fault and f"{self.name}, {service}: {fault}"

    def _fault_in_next_rotation(self, service, expected):
        """A server that returns can get many requests in a row until HAProxy's rotation ends."""
        rest = self.responses(service, HAPROXY_ROUNDS * sum(expected.weights.values()), TIMEOUT)
        return fault_of_backends(collections.Counter(rest), expected) or compare(
            collections.Counter(self.responses(service, requests_for(expected), TIMEOUT)), expected)


class Error(str):
    """In place of the address of a backend."""


def brief(items):
    items = sorted(map(str, items))
    return ", ".join(items[:8]) + (f" and {len(items) - 8} more" if items[8:] else "")


def requests_for(expected):
    if isinstance(expected, AtMost):
        return 10
    if isinstance(expected, Each):
        # nginx chooses among A records at random.
        return 1 + (25 if expected.count < MANY else 2) * expected.count
    total = sum(expected.weights.values())
    return total * (ROUNDS if total < MANY else 1)


def allowed_by(expected):
    return expected.addresses if isinstance(expected, AtMost | Each) else expected.weights.keys()


def fault_of_backends(counts, expected):
    """A request has failed, or has gone to a wrong backend."""
    errors = [each for each in counts if isinstance(each, Error)]
    allowed = allowed_by(expected)
    if wrong := counts.keys() - errors - allowed:
        return f"requests went to {brief(wrong)}, but only [{brief(allowed)}] may get any"
    if errors and not isinstance(expected, AtMost):
        return f"request {counts.total()} failed with {errors[0]}; expected {brief(allowed)}"
    return ""


def compare(counts, expected):
    """`counts` has the number of requests for each backend and each Error."""
    if (fault := fault_of_backends(counts, expected)) or isinstance(expected, AtMost):
        return fault
    used, allowed = counts.keys(), allowed_by(expected)
    if len(used) < (expected.count if isinstance(expected, Each) else len(allowed)):
        return f"none of {counts.total()} requests went to {brief(allowed - used)}"
    if isinstance(expected, Each):
        return ""
    unit = counts.total() / sum(expected.weights.values())
    # After a change, a rotation can begin anywhere.
    uneven = [f"{address} got {counts[address]} instead of {weight * unit:.0f}"
              for address, weight in expected.weights.items()
              if abs(counts[address] - weight * unit) > max(2, weight * unit / 10)]
    return f"of {counts.total()} requests, {brief(uneven)}" if uneven else ""


def ask_prometheus(edge, path):
    """None while it is starting."""
    with edge.host.entered(), contextlib.closing(
            http.client.HTTPConnection("127.0.0.1", PROMETHEUS_PORT)) as connection:
        connection.request("GET", f"/api/v1/{path}")
        response = connection.getresponse()
        return json.load(response)["data"] if response.status == 200 else None


def fault_of_targets(edge, model):
    data = ask_prometheus(edge, "targets?state=active") or {"activeTargets": []}
    found = [(each["labels"]["instance"], each["health"]) for each in data["activeTargets"]]
    counts = collections.Counter(address for address, _ in found)
    if twice := [address for address, count in counts.items() if count > 1]:
        return f"Prometheus scrapes {brief(twice)} more than once"
    seen = {each for each in found if each[0] not in model.unknown_targets}
    wanted = {(address, "up" if works else "down") for address, works in model.targets().items()}
    if seen != wanted:
        return f"Prometheus has [{brief(seen - wanted)}], and lacks [{brief(wanted - seen)}]"
    return ""


def alerts(edge, *states):
    """The labels of each alert that is in one of these states."""
    data = ask_prometheus(edge, "alerts") or {"alerts": []}
    return [each["labels"] for each in data["alerts"] if each["state"] in states]
