"""Compares responses of Consul and Muster, and assigns each difference to a row of the manual."""

import dataclasses
import json
import re
from collections.abc import Callable, Iterator
from typing import Any

from tests.harness.agents import Answer

ABSENT = "<absent>"
UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")

Condition = Callable[[Any, Any], object]  # its arguments are the values of Consul and Muster


def _ours(*values: object) -> Condition:
    return lambda _, ours: ours in values


def _theirs(*values: object) -> Condition:
    return lambda theirs, ours: theirs in values and ours != ABSENT


def _same_type(theirs: object, ours: object) -> bool:
    return type(theirs) is type(ours) and ABSENT not in (theirs, ours)


# For each row of the manual's table: patterns for the end of a field's path, with the values that
# are allowed there. A path looks like "SITUATION METHOD ROUTE /FIELD/FIELD".
ROWS: dict[str, dict[str, Condition]] = {
    "Writes and other routes": {r"(PUT |GET (kv|session|coordinate)/).* status": _ours(501)},
    "Parameters": {r"\?(filter=|hash=|near=n2).* status": _ours(400)},
    "Consistency": {r"\?stale&consistent status": _ours(200)},
    "Servers": {
        r"status/(leader|peers) ": _ours("10.22.0.1:7946", ["10.22.0.1:7946"]),
        r"service/consul status": _ours(501),
        r"/consul|wan=1 /n1.dc1|/Tags/(bootstrap|port|raft_vsn|wan_join_port)": _ours(ABSENT),
        r"/Config/Server": _ours(False),
        r"/Tags/role": _ours("node")},
    "IDs": {r"/(ID|NodeID|Tags/id)": lambda *both: all(map(UUID.fullmatch, both))},
    "Tags and metadata": {
        r"Tags|catalog/services\S* /\w+": lambda theirs, ours: ours == sorted(theirs),
        r"/bare\S*Tags|catalog/services\S* /bare": _ours(["from-meta=1", "from-tag=1"]),
        r"Meta/from-tag": _ours("1"),
        r"Meta": lambda *both: both == (None, {}),
        r"Meta/consul-network-segment": _ours(ABSENT)},
    "Service address": {
        r"Address": lambda theirs, ours: theirs == "" and ours.startswith("10.22.0."),
        r"(web|bare)-.*TaggedAddresses": _theirs(ABSENT)},
    "Order": {r"\?passing\S* +order": lambda theirs, ours: ours == sorted(theirs)},
    "Health checks": {
        r"/service:[^/]*/Type": _ours(""),
        r"/service:[^/]*/Output": _same_type,
        r"/service:bare-[^/]*": lambda theirs, ours: (theirs == ABSENT
                                                      and ours["Status"] == "passing")},
    "Maintenance": {r"^overlapping .*/n3/_(node|service)_maintenance[^/]*": _ours(ABSENT)},
    "Stopped instances": {r"^stopped .*web-10.22.0.2-8081": _ours(ABSENT)},
    "Failed hosts": {
        r"^(failed|blocked) .*/n3/service:[^/]*/Status": _ours("critical"),
        r"^(failed|blocked) .*state/critical /n3/service:[^/]*": _theirs(ABSENT),
        r"^(failed|blocked) .*state/passing /n3/service:[^/]*": _ours(ABSENT)},
    "Blocked gossip": {
        r"^blocked .*/n2/serfHealth/(Status|Output)": _ours("passing", "Agent alive and reachable"),
        r"^blocked .*passing(=1)? /n2/[^/]*": _theirs(ABSENT),
        r"^blocked .*state/critical /n2/serfHealth": _ours(ABSENT)},
    "Indexes": {r"/(Create|Modify)Index|/ContentHash": _same_type},
    "Agent details": {
        r"agent/self /(DebugConfig|Coord|Stats)|/Tags/(acls|vsn_min|vsn_max)": _ours(ABSENT),
        r"agent/(self /Member|members /n\d)/Port": _ours(7946),
        r"/Tags/build|/Config/Revision": _same_type},
}


@dataclasses.dataclass(frozen=True)
class Difference:
    path: str
    consul: object
    muster: object

    def row(self) -> str | None:
        return next((title for title, fields in ROWS.items() for pattern, allows in fields.items()
                     if re.search(f"({pattern})$", self.path) and allows(self.consul, self.muster)),
                    None)


def _identity(item: dict[str, Any]) -> str:
    """Of an element of a list: a member, a node, an instance or a check."""
    if "Service" in item:
        return f"{item['Node']['Node']}/{item['Service']['ID']}"
    if detail := item.get("CheckID") or item.get("ServiceID"):
        return f"{item['Node']}/{detail}"
    return item.get("Node") or item["Name"]


def _in_values(path: str, theirs: Any, ours: Any) -> Iterator[Difference]:
    if type(theirs) is type(ours) is list and all(type(each) is dict for each in theirs + ours):
        their_ids, our_ids = list(map(_identity, theirs)), list(map(_identity, ours))
        if "agent/members" not in path:  # Consul lists them in random order
            common = [[each for each in ids if each in their_ids and each in our_ids]
                      for ids in (their_ids, our_ids)]
            if common[0] != common[1]:
                yield Difference(f"{path} order", *common)
        theirs, ours = dict(zip(their_ids, theirs)), dict(zip(our_ids, ours))
    if type(theirs) is type(ours) is dict:
        for key in theirs | ours:
            yield from _in_values(f"{path}/{key}", theirs.get(key, ABSENT), ours.get(key, ABSENT))
    elif (type(theirs), theirs) != (type(ours), ours):
        yield Difference(path, theirs, ours)


def between(request: str, consul: Answer, muster: Answer) -> Iterator[Difference]:
    if consul.status != muster.status:
        yield Difference(f"{request} status", consul.status, muster.status)
    elif consul.status == 200:
        for name in "Content-Type", "X-Consul-KnownLeader", "X-Consul-LastContact":
            if consul.headers[name] not in (None, muster.headers[name]):
                yield Difference(f"{request} {name}", consul.headers[name], muster.headers[name])
        yield from _in_values(f"{request} ", json.loads(consul.text), json.loads(muster.text))
