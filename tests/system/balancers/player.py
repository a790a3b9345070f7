"""Plays a plan on real hosts, and checks the balancers after each round."""

import os
import shutil
import signal
import time
from pathlib import Path

from tests.harness import agents
from tests.harness import rack
from tests.harness import timing
from tests.system.balancers import checker
from tests.system.balancers import plans
from tests.system.balancers.model import Instance
from tests.system.balancers.scene import Scene
from tests.system.balancers.scene import ip_of

TOLERANCE = 4  # seconds, as in the default profile
# The promises of the manual, in seconds.
CRASH_NOTICED = TOLERANCE + 2
BALANCERS_FOLLOW = float(os.environ.get("TEST_BALANCERS_FOLLOW", 5))
PROMETHEUS_FOLLOWS = 20
EVERY = "500ms"
CHECK = "http:/health"


class Player:
    """Has a method for each step. The model still has the state before that step."""

    def __init__(self, own_rack):
        self.scene = Scene(own_rack)
        self.state = self.scene.model = plans.State()
        self.rack = own_rack
        self.programs = {}  # by address
        self.declared = {}  # by address: the instances of the config files
        self.crash_noticed = 0  # when all members know of the last crash
        for _ in plans.FIRST_HOSTS:
            self._add_host().start()

    def _host(self, number):
        return self.rack.hosts[number - 1]

    def _add_host(self):
        host = self.scene.add_host()
        number = len(self.rack.hosts)
        host.sh(f"ip address add {plans.own_ip(number)}/32 dev eth0")
        host.flags.append(f"--config={self._write_config(number)}")
        return host

    # ---- services ----

    def _write_config(self, number):
        path = Path(f"{self._host(number).data}.toml")
        path.write_text("".join(
            f'[[service]]\nname = "{each.service}"\nport = {each.port}\ncheck = "{CHECK}"\n'
            f'every = "{EVERY}"\ncheck-timeout = "{rack.DEADLINE}s"\n' +
            "".join(f"{key} = {value!r}\n" for key, value in self._options(each).items())
            for each in self.declared.values() if each.host == number))
        return path

    @staticmethod
    def _options(instance):
        options = {"weight": instance.weight,
                   "address": instance.ip != ip_of(instance.host) and instance.ip}
        return {key: value for key, value in options.items() if value}

    def _name(self, instance):
        """The arguments by which a command finds this instance."""
        address = self._options(instance).get("address")
        return f"{instance.service}:{instance.port}" + (f" --address {address}" if address else "")

    def _reload(self, number):
        self._write_config(number)
        self._host(number).succeeds("reload")

    def _announce(self, instance):
        if instance.method == "config":
            self.declared[instance.address] = instance
            self._reload(instance.host)
        elif instance.method == "api":
            self._host(instance.host).ask(
                "PUT", f"/v1/services/{instance.service}:{instance.port}",
                {"check": CHECK, "every": EVERY, "check_timeout": f"{rack.DEADLINE}s",
                 "address": "", **self._options(instance)})

    def _launch(self, instance):
        host, command = self._host(instance.host), self.scene.backend(instance.ip, instance.port)
        self.scene.flag_of(instance.address).unlink(missing_ok=True)
        if instance.method == "run":
            options = [f"--{key}={value}" for key, value in self._options(instance).items()]
            command = host.command(
                f"run --service {instance.service}:{instance.port} --check {CHECK} --every {EVERY}"
                f" --check-timeout {rack.DEADLINE}s --drain 0s", *options, "--", *command)
        self.programs[instance.address] = host.spawn(*command)

    def _end(self, address):
        self.programs[address].terminate()
        self.programs[address].wait(rack.DEADLINE)

    def _passing(self, number):
        """The addresses whose health check succeeds, according to their own agent."""
        host = self._host(number)
        found = host.get(f"/v1/services?member={host.name}&status=up,draining").get("services", [])
        return {each["address"] for each in found if each["member"]["address"].startswith(
            f"{host.ip}:")}

    def _wait_for_check(self, instance):
        rack.until(lambda: instance.address in self._passing(instance.host))

    def register(self, *fields):
        instance = Instance(*fields)
        if instance.address in self.programs:
            self._end(instance.address)
        self._launch(instance)
        self._announce(instance)
        self._wait_for_check(instance)

    def deregister(self, address):
        """Unless it is under `muster run`, the program keeps running until it is replaced."""
        instance = self.state.instances[address]
        if instance.method == "config":
            del self.declared[address]
            self._reload(instance.host)
            return
        if instance.method == "run":
            self._end(address)
        self._host(instance.host).succeeds(f"deregister {self._name(instance)}")

    def set_weight(self, address, weight):
        old = self.state.instances[address]
        new = Instance(old.service, old.host, old.ip, old.port, old.method, weight)
        if old.method == "run":
            self._end(address)
            self._launch(new)
        elif old.method == "api" and weight is None:  # an omitted field would stay as it is
            self.deregister(address)
        self._announce(new)
        self._wait_for_check(new)

    def kill_program(self, address):
        process = self.programs[address]
        is_wrapped = self.state.instances[address].method == "run"
        os.kill(timing.descendants(process.pid)[0] if is_wrapped else process.pid, signal.SIGKILL)
        process.wait(rack.DEADLINE)

    def start_program(self, address):
        self._launch(self.state.instances[address])
        self._wait_for_check(self.state.instances[address])

    def set_health(self, address, is_healthy):
        (Path.unlink if is_healthy else Path.touch)(self.scene.flag_of(address))

    def maintain(self, address, is_on, by_name):
        instance = self.state.instances[address]
        name = instance.service if by_name else self._name(instance)
        self._host(instance.host).succeeds(f"maintenance {name}", *([] if is_on else ["--end"]))

    def maintain_all(self, number, is_on):
        self._host(number).succeeds("maintenance --all", "--reason=test" if is_on else "--end")

    # ---- hosts ----

    def replace_host(self, number, crashes, keeps_address, keeps_name):
        """A host that leaves, and whose address is not reused, keeps running its programs."""
        old, instances = self._host(number), self.state.of_host(number)
        if crashes:
            old.power_off()
            self.crash_noticed = time.monotonic() + CRASH_NOTICED
        else:
            old.stop()
        if crashes or keeps_address:
            old.kill_all()
        for each in instances:
            self.declared.pop(each.address, None)
        if keeps_address:
            shutil.rmtree(old.data)
            self._write_config(number)
            old.drop()
        new = old if keeps_address else self._add_host()
        new.name = old.name if keeps_name else f"{old.name}-new"
        new.start()
        new_number = self.rack.hosts.index(new) + 1
        for each in instances:
            ip = new.ip if each.ip == old.ip else plans.own_ip(new_number)
            self.register(each.service, new_number, ip, each.port, each.method, each.weight)

    def stop_agent(self, number, kills):
        (self._host(number).kill if kills else self._host(number).stop)()

    def start_agent(self, number):
        self._host(number).start()
        self._wait_for_checks([number])

    def restart_agent(self, number):
        self._host(number).succeeds("restart")

    def _unit(self, number, name):
        """None for a program or a feed that does not run in this sequence."""
        return (self.scene.fed if number == 1 else self.scene.resolving).units.get(name)

    def stop_unit(self, number, name, kills):
        if unit := self._unit(number, name):
            (unit.kill if kills else unit.stop)()

    def start_unit(self, number, name):
        if unit := self._unit(number, name):
            unit.start()

    # ---- rounds ----

    def _wait_for_checks(self, numbers):
        for number in numbers:
            rack.until(lambda: self._passing(number),
                       {each.address for each in self.state.of_host(number) if each.passes_check})

    def _take(self, steps):
        for step in steps:
            step.apply(self)
            self.state.take(step)

    def _check_balancers(self):
        """The promised time begins when the agents of the services have noticed all changes."""
        self._wait_for_checks(self.state.hosts)
        start = max(time.monotonic(), self.crash_noticed)
        time.sleep(start + BALANCERS_FOLLOW - time.monotonic())
        self._demand_right(start)
        self.state.note_settled()
        return start

    def _demand_right(self, start):
        seconds = time.monotonic() - start
        if faults := self.scene.faults(plans.PORTS):
            raise agents.Failure("\n".join([f"{seconds:.1f} s after the last step:", *faults]))

    def _check_prometheus(self, start):
        """Prometheus takes longer, so the balancers must also stay right until then."""
        for _ in range(2 * PROMETHEUS_FOLLOWS):
            is_due = time.monotonic() > start + PROMETHEUS_FOLLOWS
            if not (fault := checker.fault_of_targets(self.scene.fed, self.state)) or is_due:
                break
            time.sleep(0.5)
        assert not fault, f"{PROMETHEUS_FOLLOWS} s after the last step: {fault}"
        self._demand_right(start)

    def play(self, plan):
        rack.meet(self.rack.hosts)
        self._take(plan.beginning)
        self.scene.start_balancers(plan.has_traefik)
        self.scene.fed.set_up_discovery(plan.has_prometheus_feed)
        self.scene.wait_for_balancers()
        self.scene.check_warnings()
        for count, steps in enumerate(plan.rounds, 1):
            try:
                self._take(steps)
                start = self._check_balancers()
                if count == len(plan.rounds):
                    self._check_prometheus(start)
            except AssertionError as error:
                lines = [" ".join(map(str, each)) for each in (plan.beginning, *plan.rounds)]
                raise agents.Failure("\n".join([*lines[:count + 1], str(error)])) from error
