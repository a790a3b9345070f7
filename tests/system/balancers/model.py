"""What the operator has done, and which backends may therefore get requests."""

import dataclasses
import enum

WEB = "web"  # the service of the recipes for a single service
WEB_PORT = 8080


class Source(enum.Enum):
    """Where a balancer gets its servers."""
    FEED = enum.auto()
    TEMPLATE = enum.auto()
    ADDRESSES = enum.auto()  # A records
    SRV = enum.auto()


@dataclasses.dataclass
class Instance:
    service: str
    host: int
    ip: str
    port: int
    method: str = "api"  # how it is registered: "api", "config" or "run"
    weight: int | None = None
    is_running: bool = True
    is_healthy: bool = True
    is_in_maintenance: bool = False

    @property
    def address(self):
        return f"{self.ip}:{self.port}"

    @property
    def passes_check(self):
        return self.is_running and self.is_healthy


@dataclasses.dataclass(frozen=True)
class Shares:
    """Every request succeeds, and each address gets the share of its weight."""
    weights: dict


@dataclasses.dataclass(frozen=True)
class Each:
    """Every request succeeds, and at least `count` of these addresses get some."""
    addresses: frozenset
    count: int


@dataclasses.dataclass(frozen=True)
class AtMost:
    """Requests may fail, but no other address may respond."""
    addresses: frozenset = frozenset()


def shares(instances):
    return Shares({each.address: each.weight or 1 for each in instances})


def is_dns_name(name):
    return all(0 < len(label) <= 63 for label in name.split("."))


class Model:
    SRV_SLOTS = 128  # of the recipe for HAProxy in dns.md

    def __init__(self):
        self.instances = {}  # by address
        self.drained_hosts = set()
        self.unknown_targets = set()  # Prometheus may or may not have these addresses
        # If no instance is up, a balancer keeps its last list. That depends on the order in which
        # the changes arrived, so these are all addresses that can be in it.
        self._last = {Source.FEED: set(), Source.SRV: set()}
        self._fed = set()  # all addresses that a feed can have listed

    def add(self, instance):
        self.instances[instance.address] = instance
        self.unknown_targets.discard(instance.address)
        return instance

    def of_host(self, host):
        return [each for each in self.instances.values() if each.host == host]

    def is_up(self, instance):
        return (instance.passes_check and not instance.is_in_maintenance and
                instance.host not in self.drained_hosts)

    def up(self, service):
        return [each for each in self.instances.values()
                if each.service == service and self.is_up(each)]

    def _healthy_web(self):
        """DNS merges names that differ only by case."""
        return [each for each in self.instances.values()
                if each.service.lower() == WEB and each.passes_check]

    def _in_dns(self):
        return list(filter(self.is_up, self._healthy_web())) or self._healthy_web()

    def note_change(self):
        self._last[Source.FEED] |= {each.address for each in self.up(WEB)}
        self._fed |= self._last[Source.FEED]
        self._last[Source.SRV] |= {each.address for each in self._healthy_web()}

    def note_settled(self):
        """All balancers have the present state."""
        for source, listed in (Source.FEED, self.up(WEB)), (Source.SRV, self._in_dns()):
            if listed:
                self._last[source] = {each.address for each in listed}

    def expected(self, source, service=WEB):
        """None if the manual promises nothing."""
        if source is Source.TEMPLATE:
            up = self.up(service.lower() if self._has(service.lower()) else service)
            return shares(up) if up and is_dns_name(service) else AtMost()
        listed = self.up(WEB) if source is Source.FEED else self._in_dns()
        if source is Source.ADDRESSES:
            addresses = frozenset(f"{each.ip}:{WEB_PORT}" for each in listed)
            if not addresses <= {each.address for each in listed}:
                return None  # nginx does not read ports from DNS
            return Each(addresses, len(addresses)) if listed else AtMost()
        if source is Source.SRV and len(listed) > self.SRV_SLOTS:
            return Each(frozenset(each.address for each in listed), self.SRV_SLOTS)
        return shares(listed) if listed else self._last_list(source)

    def _has(self, service):
        return any(each.service == service for each in self.instances.values())

    def _last_list(self, source):
        if source is not Source.FEED:
            return AtMost(frozenset(self._last[source]))
        taken = {each.address for each in self.instances.values() if each.service != WEB}
        addresses = (self._last[source] - taken) | self._restorable()
        last = [self.instances.get(address) for address in addresses]
        if len(last) == 1 and addresses == self._last[source] and last[0] and last[0].is_running:
            return shares(last)
        return AtMost(frozenset(addresses))

    def _restorable(self):
        """Whether a feed restores these depends on times that the model does not have."""
        return {each.address for each in self.instances.values()
                if each.service == WEB and each.address in self._fed and not each.passes_check
                and (each.is_running or each.method != "run")}

    def targets(self):
        """For each address that Prometheus must scrape, whether the scrape succeeds."""
        return {each.address: each.is_running for each in self.instances.values()
                if each.service == WEB and each.address not in self.unknown_targets}
