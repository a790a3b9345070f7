"""A host with a network, a disk, clocks and supervised programs. It keeps its Facts true."""

import contextlib
import functools
import glob
import os
import signal
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from diary import ScenarioLog
from disks import Disk
from host_rules import judge_crash, judge_exit, judge_other_exit
from tests.harness import agents, switches
from tests.harness.slow_syncs import SlowSyncs
from threads import wait
from truth import Facts, Mark, State
from units import Unit, UnitFile

AGENT = "agent"
BOOT = 8  # the uptime at which the programs of a host start, in seconds


class Machine:
    slow_syncs: SlowSyncs  # only if a step of the history needs it

    def __init__(self, facts: Facts, switch: switches.Switch, folder: Path, logs: Path,
                 diary: ScenarioLog) -> None:
        self.facts = facts
        self.home = folder / str(facts)  # its /etc and /run
        self.home.mkdir()
        self.disk = Disk(self.home / "disk")
        self.data = self.disk.folder / "data"
        self.logs = logs / str(facts)  # the first part of each file's name
        self.environment = agents.clean_environment()
        self.units: dict[str, Unit] = {}
        self.turn = threading.RLock()  # a step holds it while it stops and starts the host
        self.nat_turn = threading.Lock()  # a step holds it while the host is behind its NAT
        self._switch, self._diary = switch, diary
        self._power = threading.RLock()
        self._network: switches.Network | None = None  # while it is on
        self._nat: list[str] = []                      # rules of nftables
        self._uptime_shift: int | None = None          # None: it has never been on

    def __str__(self) -> str:
        return str(self.facts)

    # ---- programs ----

    @property
    def agent(self) -> Unit:
        return self.units[AGENT]

    def install(self, name: str, file: UnitFile) -> None:
        self.units[name] = Unit(
            file, self.spawn, Path(f"{self.logs}.{name}"), functools.partial(self._on_exit, name),
            self._on_agent_start if name == AGENT else lambda: None)

    def start(self) -> None:
        """Starts each unit that does not run."""
        self.agent.start()
        wait(lambda: self.facts.is_up, 1)
        with self._power:
            for unit in self.units.values() if self._network else []:
                unit.start()

    def start_unit(self, name: str) -> None:
        with self._power:
            if self._network:
                self.units[name].start()

    def stop_agent(self, number: int = signal.SIGTERM) -> None:
        self.agent.disable()
        self.expect_exit()
        if number == signal.SIGTERM:
            self.facts.mark(Mark.SHUTDOWN)
        self.agent.stop(number)

    def expect_exit(self) -> None:
        self.facts.become(State.STOPPING, only_from=(State.UP, State.UNSURE))

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """Moves this thread into the network of the host. Raises OSError if the host is off."""
        network = self._network
        if not network:
            raise OSError("the host is off")
        with network.entered():
            yield

    def spawn(self, command: list[str], **streams: Any) -> "subprocess.Popen[bytes]":
        if shift := self._uptime_shift:
            command = ["unshare", "--time", f"--boottime={shift}", f"--monotonic={shift}", *command]
        with self.entered():
            return subprocess.Popen(command, env=self.environment, start_new_session=True,
                                    **streams)

    def _on_agent_start(self) -> None:
        self.facts.mark(Mark.SPAWN)
        self.facts.become(State.UNSURE)

    def _on_exit(self, name: str, code: int, is_wanted: bool) -> None:
        last_words = self.units[name].last_words() if code else ""
        if name == AGENT:
            self._diary.note(f"{self} exits with {code}")
            wrong = judge_exit(self.facts, code, is_wanted, last_words)
            self.facts.become(State.DOWN)
            self.facts.note_exit(is_graceful=code == 0)
        else:
            wrong = "" if is_wanted else judge_other_exit(self.facts, name, code, last_words)
        if wrong:
            self._diary.find("stays up", wrong, (self.facts, name))
        if crash := judge_crash(f"the {name} of {self}", code, ""):
            self._diary.find("crash", crash)

    # ---- power ----

    def power_on(self) -> None:
        with self._power:
            self.disk.mount()
            self.data.mkdir(0o700, exist_ok=True)
            self.disk.refill()
            self._network = switches.Network(self._switch, str(self), self.facts.ip,
                                             f"02:00:00:00:00:{self.facts.number:02x}")
            if self._nat:
                self.set_nat(self._nat)
            is_first = self._uptime_shift is None
            self._uptime_shift = 0 if is_first else BOOT - int(time.monotonic())
            self.facts.is_plugged = True

    def shut_down(self) -> None:
        with self._power, self.disk.writable():
            for name in reversed(self.units):
                self.stop_agent() if name == AGENT else self.units[name].stop()
            self._switch_off(loses_cache=False)

    def cut_power(self) -> None:
        with self._power, self.disk.writable():
            self._switch_off(loses_cache=True)

    def _switch_off(self, loses_cache: bool) -> None:
        """No packet leaves, and no program sees the disk fail."""
        network = self._network
        assert network, f"{self} is off"
        for unit in self.units.values():
            unit.disable()
        self.facts.become(State.DOWN)
        self.facts.is_plugged, self._network = False, None
        self._signal_all(network, signal.SIGSTOP)
        if loses_cache:
            self.facts.mark(Mark.POWER_CUT)
        network.unplug()
        if loses_cache:
            self.disk.lose_power()
        self._signal_all(network, signal.SIGKILL)
        for unit in self.units.values():
            unit.stop(signal.SIGKILL)
        network.delete()
        self.disk.unmount()

    @staticmethod
    def _signal_all(network: switches.Network, number: int) -> None:
        for pid in network.processes():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    # ---- its interface and its clock ----

    def set_interface(self, is_up: bool) -> None:
        with self._power:
            if self._network:
                self.facts.is_plugged &= is_up
                self._network.ip(f"link set eth0 {'up' if is_up else 'down'}")
                self.facts.is_plugged = is_up

    @property
    def outer_ip(self) -> str:
        """Behind a NAT, it also gets the packets for this address."""
        return f"10.9.0.{200 + self.facts.number}"

    def set_nat(self, rules: list[str]) -> None:
        """It stays when the host boots."""
        with self._power:
            self._nat = rules
            if self._network:
                self._network.ip(f"route replace local {self.outer_ip} dev lo")
                self._network.nft(*rules)

    def take_new_address(self) -> None:
        with self._power:
            old, was_plugged = self.facts.ip, self.facts.is_plugged
            self.facts.is_plugged = False
            self.facts.mark(Mark.NEW_ADDRESS)
            self.facts.ip = f"10.9.0.{int(old.rpartition('.')[2]) + 20}"
            if self._network:
                self._network.move(old, self.facts.ip)
                time.sleep(0.5)  # so that Truth.update() sees the link go down
                self.facts.is_plugged = was_plugged

    def fake_clock(self) -> None:
        """Programs that start from now on follow set_clock()."""
        libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
        if not libraries:
            raise agents.Failure("libfaketime is missing: run tools/setup")
        self.set_clock(0)
        self.environment |= {
            "LD_PRELOAD": libraries[0], "FAKETIME_TIMESTAMP_FILE": f"{self.home}/clock",
            "FAKETIME_CACHE_DURATION": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0", "NO_FAKE_STAT": "1"}

    def set_clock(self, offset: int) -> None:
        self.write("clock", f"{offset:+}\n")

    def write(self, name: str, text: str) -> None:
        """Replaces a file in `home` at once."""
        new = self.home / f"{name}.{threading.get_ident()}"
        new.write_text(text)
        new.replace(self.home / name)
