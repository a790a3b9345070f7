"""The Consul catalog of one agent among scripted members.

Each member has three instances: one of 200 applications, and two services that run on all members.
480 queries watch the applications, and 20 watch routes that cover the whole cluster. The run fails
if a change wakes a query that it does not concern, or misses one. A stall is the delay of a ping,
of which one is sent every 20 ms, without the time in which the agent had no CPU.
"""

import contextlib
import http.client
import select
import time
from collections.abc import Iterator

from bench.crowd.members import Script, loop_seconds
from bench.crowd.messages import DOWN, FAILED, SUSPECT
from bench.scale.fleet import Fleet
from hosts import ConsulHost, Table
from tests.harness.agents import DEADLINE, Failure, wait_for

MEMBERS, APPLICATIONS, QUERIES = 10_000, 200, 500
STALL_GOAL_MS = 100
QUIET_S = 0.3  # for a wrong response to arrive, and for the last pings
ON_ANY_CHANGE = ["catalog/services", "health/state/any"]
ON_ALL_MEMBERS = "health/service/sidecar?passing"
ROUTES = [
    *ON_ANY_CHANGE, ON_ALL_MEMBERS, "health/service/sidecar?near=_agent", "health/checks/sidecar",
    "catalog/service/sidecar", "catalog/nodes", "agent/members"]
SMALL_ROUTES = """catalog/datacenters catalog/node/first health/node/first agent/self agent/services
    agent/service/own-127.0.0.1-1 agent/checks status/leader status/peers""".split()


def application_of(member: int) -> str:
    return f"health/service/app-{member % APPLICATIONS:03}?passing"


class Query(http.client.HTTPConnection):
    def __init__(self, ip: str, path: str) -> None:
        super().__init__(ip, ConsulHost.HTTP_PORT, timeout=DEADLINE)
        self.path = path

    def start(self, index: str = "0") -> None:
        self.request("GET", f"/v1/{self.path}{'&' if '?' in self.path else '?'}index={index}")

    def finish(self) -> str:
        """Returns the index of the response."""
        try:
            response = self.getresponse()
            body = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"{self.path} has no response: {error}") from error
        if response.status != 200:
            raise Failure(f"{self.path}: {response.status} {body.decode()}")
        return response.headers["X-Consul-Index"]


class Watchers:
    def __init__(self, fleet: Fleet) -> None:
        self._fleet, self._agent = fleet, fleet.source
        self._blocked: list[Query] = []
        self._woken = 0
        self.rows: Table = []

    @contextlib.contextmanager
    def measured(self, title: str) -> Iterator[None]:
        pid, self._woken = self._agent.agent.pid, 0
        before = loop_seconds(pid)
        self._fleet.do(Script.watch, (self._agent.ip, pid))
        yield
        time.sleep(QUIET_S)
        stall = 1000 * self._fleet.do(Script.watch, None).stall
        ready = select.select([each.sock for each in self._blocked], [], [], 0)[0]
        if wrong := {each.path for each in self._blocked if each.sock in ready}:
            raise Failure(f"{title}: unrelated queries have returned: {sorted(wrong)}")
        self.rows.append([title, str(self._woken), f"{1000 * (loop_seconds(pid) - before):,.0f}",
                          f"{stall:.0f}{' MISSED' if stall > STALL_GOAL_MS else ''}"])

    def read(self, path: str) -> str:
        with contextlib.closing(Query(self._agent.ip, path)) as query:
            query.start()
            return query.finish()

    def block(self, path: str) -> None:
        query = self._fleet.enter_context(contextlib.closing(Query(self._agent.ip, path)))
        query.start(self.read(path))
        self._blocked.append(query)

    def expect(self, *paths: str) -> None:
        """Receives the responses for these paths, and blocks again."""
        for query in self._blocked:
            if query.path in paths:
                query.start(query.finish())
                self._woken += 1


def measure(program: str) -> Table:
    with Fleet(program, MEMBERS) as fleet:
        agents, watchers = [fleet.source.ip], Watchers(fleet)
        fleet.source.flags.append(f"--consul-http={fleet.source.ip}:{ConsulHost.HTTP_PORT}")
        fleet.begin()
        fleet.source.ask("PUT", "/v1/services/own:1", {})
        wait_for(lambda: fleet.source.ask("GET", "/v1/services?name=own").get("warning"))
        for path in ROUTES:
            with watchers.measured(f"the first `{path}`"):
                watchers.read(path)
        with watchers.measured(f"the other {len(SMALL_ROUTES)} routes"):
            for path in SMALL_ROUTES:
                watchers.read(path)
        large = 5 * [*ON_ANY_CHANGE, ON_ALL_MEMBERS, "catalog/nodes"]
        with watchers.measured(f"{QUERIES} queries begin to block"):
            for path in *large, *map(application_of, range(QUERIES - len(large))):
                watchers.block(path)
        with watchers.measured("an instance fails"):
            fleet.do(Script.publish, agents, [2], DOWN)
            watchers.expect(application_of(2), *ON_ANY_CHANGE)
        with watchers.measured("a member fails"):
            for state in SUSPECT, FAILED:
                fleet.do(Script.gossip, agents, 3, state)
            watchers.expect(application_of(3), *ON_ANY_CHANGE, ON_ALL_MEMBERS)
        with watchers.measured("all routes, while the queries block"):
            for path in ROUTES + SMALL_ROUTES:
                watchers.read(path)
    return [[f"{MEMBERS:,} members, {3 * MEMBERS:,} instances", "woken queries", "CPU, ms",
             f"longest stall, ms (goal: {STALL_GOAL_MS})"], *watchers.rows]
