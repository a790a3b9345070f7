"""Makes a random sequence from a seed, and applies its steps to the model."""

import collections
import copy
import dataclasses
import random

from tests.system.balancers.model import Instance
from tests.system.balancers.model import Model
from tests.system.balancers.model import WEB
from tests.system.balancers.model import WEB_PORT
from tests.system.balancers.scene import ip_of

ROUNDS = 3
FIRST_HOSTS = (3, 4, 5)  # 1 and 2 have the balancers
PORTS = {WEB: (WEB_PORT, WEB_PORT, WEB_PORT, 8081), "api": (9000, 9001)}
WEIGHTS = (None, None, 1, 2, 3, 5)
METHODS = ("api", "config", "run")
FEEDS = ("web", "all", "haproxy", "haproxy", "traefik", "prometheus")
# The host and the unit.
PROGRAMS = ((1, "nginx"), (1, "haproxy"), (1, "traefik"), (1, "prometheus"), (2, "nginx"),
            (2, "haproxy"))
# A feed leaves out an instance that goes down more often in a minute.
FALLS_MAX = 2


@dataclasses.dataclass(frozen=True)
class Step:
    """The name of a method of both State and Player, and its arguments."""
    verb: str
    arguments: tuple

    def __str__(self):
        return f"{self.verb}({', '.join(map(repr, self.arguments))})"

    def apply(self, target):
        getattr(target, self.verb)(*self.arguments)


def step(verb, *arguments):
    return Step(verb, arguments)


def own_ip(host):
    """The second address of a host, as a container would have it."""
    return ip_of(100 + host)


class State(Model):
    """The model, with the effect of each step."""

    def __init__(self):
        super().__init__()
        self.hosts = list(FIRST_HOSTS)
        self.last_host = FIRST_HOSTS[-1]
        self.stopped_agent = None
        self.falls = collections.Counter()  # by address

    def take(self, one):
        before = [each.address for each in self.instances.values() if self.is_up(each)]
        one.apply(self)
        self.falls.update(address for address in before if address not in self.instances or
                          not self.is_up(self.instances[address]))
        self.note_change()

    def _interrupt(self, instances):
        self.falls.update(each.address for each in instances if self.is_up(each))

    def register(self, service, host, ip, port, method, weight):
        self.add(Instance(service, host, ip, port, method, weight))

    def deregister(self, address):
        del self.instances[address]

    def set_weight(self, address, weight):
        instance = self.instances[address]
        instance.weight = weight
        if instance.method == "run" or (instance.method == "api" and weight is None):
            self._interrupt([instance])

    def kill_program(self, address):
        self.instances[address].is_running = False

    def start_program(self, address):
        self.instances[address].is_running = self.instances[address].is_healthy = True
        self.unknown_targets.discard(address)

    def set_health(self, address, is_healthy):
        self.instances[address].is_healthy = is_healthy

    def maintain(self, address, is_on, by_name):
        self.instances[address].is_in_maintenance = is_on

    def maintain_all(self, host, is_on):
        (self.drained_hosts.add if is_on else self.drained_hosts.remove)(host)

    def replace_host(self, host, crashes, keeps_address, keeps_name):
        """The new host has the same services, all running, and none in maintenance."""
        old, new = self.of_host(host), host
        self._interrupt(old)
        self.drained_hosts.discard(host)
        if not keeps_address:
            new = self.last_host = self.last_host + 1
            self.hosts[self.hosts.index(host)] = new
        for each in old:
            del self.instances[each.address]
            if crashes and not keeps_address:
                self.unknown_targets.add(each.address)
            self.register(each.service, new, ip_of(new) if each.ip == ip_of(host) else own_ip(new),
                          each.port, each.method, each.weight)

    def stop_agent(self, host, kills):
        self.stopped_agent = host
        self._interrupt(self.of_host(host))

    def start_agent(self, host):
        self.stopped_agent = None
        self.restart_agent(host)

    def restart_agent(self, host):
        # Only its connection registers a program of `muster run`, and a dead one has none.
        self.unknown_targets |= {each.address for each in self.of_host(host)
                                 if each.method == "run" and not each.is_running}

    def stop_unit(self, host, name, kills):
        pass

    def start_unit(self, host, name):
        pass


class Planner:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.state = State()

    def chance(self, probability=0.5):
        return self.random.random() < probability

    def _registration(self, host, service):
        """None if the address is in use."""
        ip = own_ip(host) if self.chance(0.25) else ip_of(host)
        port = self.random.choice(PORTS[service])
        if f"{ip}:{port}" in self.state.instances:
            return None
        return step("register", service, host, ip, port, self.random.choice(METHODS),
                    self.random.choice(WEIGHTS))

    def _changes_of(self, instance):
        """Pairs of a step and its relative frequency."""
        address, is_known = instance.address, instance.is_running or instance.method != "run"
        if instance.is_running:
            yield step("kill_program", address), 1
            yield step("set_health", address, not instance.is_healthy), 4 - 3 * instance.is_healthy
        elif instance.host != self.state.stopped_agent:
            yield step("start_program", address), 5
        if instance.host == self.state.stopped_agent or not is_known:
            return
        is_alone = [each.service for each in self.state.of_host(instance.host)].count(
            instance.service) == 1
        yield (step("maintain", address, not instance.is_in_maintenance,
                    is_alone and self.chance()), 6 if instance.is_in_maintenance else 2)
        if instance.is_in_maintenance:
            return
        yield step("deregister", address), 0.5
        if instance.passes_check:
            others = [weight for weight in WEIGHTS if weight != instance.weight]
            yield step("set_weight", address, self.random.choice(others)), 2

    def _changes(self):
        for instance in self.state.instances.values():
            for change, frequency in self._changes_of(instance):
                yield change, frequency * (1 if instance.service == WEB else 0.3)
        for host in self.state.hosts:
            if host == self.state.stopped_agent:
                continue
            is_drained = host in self.state.drained_hosts
            yield step("maintain_all", host, not is_drained), 6 if is_drained else 1
            yield step("replace_host", host, self.chance(), self.chance(), self.chance()), 1
            yield self._registration(host, WEB if self.chance(0.7) else "api"), 1.5

    def _take(self, one):
        """Refuses a step after which the manual allows more than the model describes."""
        state = copy.deepcopy(self.state)
        state.take(one)
        if max(state.falls.values(), default=0) > FALLS_MAX:
            return []
        if not any(map(state.is_up, state.instances.values())):
            return []  # a template would keep its last list
        self.state = state
        return [one]

    def _change(self):
        changes, frequencies = zip(*(each for each in self._changes() if each[0]))
        for change in self.random.choices(changes, frequencies, k=20):
            if self._take(change):
                return [change]
        return []

    def _outage(self):
        """The steps that stop something, and those that start it again."""
        kind = self.random.choice(("none", "feed", "feed", "balancer", "agent", "agent"))
        if kind == "none":
            return [], []
        if kind == "agent":
            host = self.random.choice([1, 1, 2, 2, *self.state.hosts])
            if self.chance(0.3):
                return self._take(step("restart_agent", host)), []
            stop = self._take(step("stop_agent", host, self.chance()))
            return stop, stop and [step("start_agent", host)]
        host, name = (self.random.choice(PROGRAMS) if kind == "balancer" else
                      (1, f"muster-feed@{self.random.choice(FEEDS)}"))
        return ([step("stop_unit", host, name, kind == "feed" and self.chance())],
                [step("start_unit", host, name)])

    def round(self):
        """One to three changes. Some come before an outage, some during it, and some after it."""
        counts = collections.Counter(self.random.choices(
            ("before", "during", "after"), (1, 3, 1), k=self.random.randint(1, 3)))

        def changes(when):
            return [one for _ in range(counts[when]) for one in self._change()]

        steps = changes("before")
        stop, start = self._outage()
        steps += stop + changes("during")
        for one in start:
            self.state.take(one)
        return steps + start + changes("after")

    def beginning(self):
        hosts = self.random.sample(FIRST_HOSTS, self.random.choice((1, 2, 3, 3)))
        services = [(host, WEB) for host in hosts] + [(self.random.choice(FIRST_HOSTS), "api")]
        return [one for each in services for one in self._take(self._registration(*each))]


@dataclasses.dataclass
class Plan:
    beginning: list  # the steps before the balancers start
    rounds: list  # the balancers are checked after each of these lists of steps
    has_prometheus_feed: bool = True  # otherwise Prometheus asks the agent over HTTP
    has_traefik: bool = True


def plan(seed):
    planner = Planner(seed)
    beginning, rounds = planner.beginning(), [planner.round() for _ in range(ROUNDS)]
    # Traefik needs much more CPU time than the other balancers.
    restarts_traefik = any("traefik" in str(one) for steps in rounds for one in steps)
    return Plan(beginning, rounds, planner.chance(), restarts_traefik or seed % 4 == 0)
