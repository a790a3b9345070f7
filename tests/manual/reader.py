"""A reader who types the blocks of a page on three hosts. The files in pages/ import this."""

import os
import re
import shlex
import time

import blocks
import checkout
import hosts
from blocks import Fault
from disks import USER
from hosts import wait_for
from tests.harness import warning_lines

LONGEST = 900  # seconds for one command; some compile or simulate
CONFIG = "/etc/muster/muster.toml"
ENDED_IN_ORDER = ("", "0", "130", "143")

# These only look. A person types them later than a test does, so they are repeated if they fail.
LOOKS = re.compile(r"(?:sudo )?(?:cat|dig|getent|grep|ls|tail|test|nc -z\w*|systemctl is-active"
                   r"|journalctl|curl(?!.* (?:-X|-d|--data|--json|-T))"
                   r"|muster (?:members?|services|owner|why|history|retained|doctor|status|ping"
                   r"|reachability|presence list))\b")

# One terminal for each host: the folder, variables and functions stay from command to command.
# Code 141 is that of a program whose output `head` has cut off.
TERMINAL = r"""
export LANG=C.UTF-8
__known=$(compgen -v)
__keep() {
  { declare -f; umask -p; printf 'cd %q\n' "$PWD"
    for __name in PATH $(compgen -v | grep -vxF "$__known" | grep -vE '^(_|BASH|FUNCNAME|PIPEST)')
    do declare -p "$__name"; done
  } >/dev/shm/terminal
}
if [ -e /dev/shm/terminal ]; then . /dev/shm/terminal; fi
set -o pipefail
trap '__code=$?; [ $__code = 141 ] || exit $__code' ERR
"""


def before(text, nth=1):
    """Marks a function that runs before the nth block that contains this text."""
    return _mark("before", text, nth)


def after(text, nth=1):
    """Marks a function that runs after the nth block that contains this text."""
    return _mark("after", text, nth)


def _mark(when, text, nth):
    def mark(function):
        function.places = [*getattr(function, "places", []), (when, text, nth)]
        return function
    return mark


class Host(hosts.Host):
    """Knows the others by name, and has no name server. Its own name is 127.0.1.1, as in Debian."""

    def power_off(self):
        """Its kernel is that of this machine, and would go on answering."""
        hosts.call("ip", "-n", self._network, "link", "set", "eth0", "down")
        super().power_off()

    def start(self):
        hosts.call("ip", "-n", self._network, "link", "set", "eth0", "up")
        super().start()
        others = "".join(f"{address} {name}\\n" for name, address in blocks.HOSTS.items()
                         if name != self.name)
        self.run(f"printf '{others}' >>/etc/hosts; echo 'nameserver 127.0.0.1' >/etc/resolv.conf")

    def start_after_reboot(self):
        self._boot.wait(LONGEST)
        super().power_off()
        self.start()

    def write(self, path, text, append=False, make_folder=True):
        """Files outside the home folder are written as root. An existing file keeps its rights."""
        path = path.removeprefix("~/").removeprefix(f"/home/{USER}/")
        script = f"printf %s {shlex.quote(text)} {'>>' if append else '>'}{shlex.quote(path)}"
        if make_folder:
            script = f"mkdir -p {shlex.quote(os.path.dirname(path) or '.')} && {script}"
        code, output = self.type(f"sudo sh -c {shlex.quote(script)}" if path[0] == "/" else script)
        assert code == 0, f"{self.name}: cannot write {path}: {output}"

    def type(self, command):
        """Runs a command in the user's terminal. Returns its exit code and output."""
        script = f"{TERMINAL}trap __keep EXIT\n{command}\n"
        # A program that stays in the background must not keep our pipe open.
        said = self.run(f"out=$(mktemp -p /dev/shm); timeout -k 5 {LONGEST} bash -c "
                        f"{shlex.quote(script)} >$out 2>&1; echo $?; iconv -cf utf8 -t utf8 $out",
                        user=USER, check=False)
        code, _, output = said.partition("\n")
        if not code.isdigit():
            return -1, f"{self.name} does not run: {said}"
        self.note_crash(command, int(code))
        return 0 if code == "141" else int(code), output

    def expect(self, command, text=""):
        """Repeats a command as root until it succeeds, and prints `text`. Returns its output."""
        said = []

        def holds():
            said[:] = self.run(f"({command}\n) 2>&1; printf '\\n%s' $?").rsplit("\n", 1)
            self.note_crash(command, int(said[1]))
            return said[1] == "0" and text in said[0]
        try:
            wait_for(holds, f"{self.name}: {command} succeeds" + f" with '{text}'" * bool(text))
        except AssertionError as error:
            raise AssertionError("\n".join([str(error), *said[:1]])) from None
        return said[0].rstrip("\n")


class Job:
    """A block that goes on running, in a terminal of its own."""

    def __init__(self, host, block):
        self.host, self.block = host, block
        self._files = f"/dev/shm/job-{block.line}"
        command = checkout.for_host(block.text, host)
        script = shlex.quote(f"echo $$ >{self._files}.pid\n{TERMINAL}{command}")
        watch = f"setsid -w bash -c {script}; echo $? >{self._files}.code"
        host.run(f"setsid -f sh -c {shlex.quote(watch)} >{self._files}.out 2>&1", user=USER)
        host.expect(f"test -s {self._files}.pid")

    def _read(self, suffix):
        return self.host.run(f"cat {self._files}.{suffix} 2>/dev/null", check=False)

    def output(self):
        return self._read("out")

    def expect(self, text):
        """Waits until it has printed this."""
        self.host.expect(f"cat {self._files}.out", text)

    def stop(self, signal="INT"):
        """As with Ctrl-C. Waits for its end."""
        self.host.run(f"/bin/kill -{signal} -- -{self._read('pid')}", check=False)
        self.host.expect(f"test -s {self._files}.code")
        self.host.run(f"rm {self._files}.code")

    def check(self):
        code = self._read("code")
        if code.isdigit() and code not in ENDED_IN_ORDER:
            self.host.note_crash(self.block.text, int(code))
            raise Fault(self.block.line, f"on {self.host.name}, in the background: exit code {code}"
                        f"\n$ {self.block.text}{self.output()}")


class Page:
    """What the functions in pages/ get."""

    def __init__(self, lan, is_verbose):
        self.hosts = [Host(lan, name, address) for name, address in blocks.HOSTS.items()]
        self.web1, self.web2, self.web3 = self.hosts
        self.block = None  # where the reader is
        self.output = ""  # of the last block that ran
        self.jobs = []
        self._printed = []  # (line, host, output) of each command
        self._is_verbose = is_verbose

    def join(self):
        for host in self.hosts[1:]:
            host.expect(f"muster join {self.web1.address}")
        for host in self.hosts:
            host.expect("muster members --status 'alive!' --expect 3")

    def job(self, text, host=None):
        """The latest block in the background that contains this text."""
        found = [job for job in self.jobs if text in job.block.text and host in (None, job.host)]
        assert found, f"no block with '{text}' was started in the background"
        return found[-1]

    def follow(self, block):
        """Does what the block says."""
        self.output = ""
        for name in block.hosts:
            host = self.hosts[list(blocks.HOSTS).index(name)]
            if block.path:
                # An editor creates no folder either.
                host.write(block.path, block.text, "add" in block.attributes, make_folder=False)
                if block.path == CONFIG:
                    self._type(host, block.line, f"sudo muster config check {CONFIG}")
            elif block.language == "toml":
                host.write("/tmp/block.toml", block.text)
                self._type(host, block.line, "sudo muster config check /tmp/block.toml")
            elif "background" in block.attributes:
                self.jobs.append(Job(host, block))
            else:
                commands = list(blocks.commands(block))
                for line, command in commands:
                    is_last = line == commands[-1][0]
                    self._type(host, line, command, is_last * int(block.attributes.get("exit", 0)))

    def unexpected_warnings(self, expected):
        """A fault for each such warning of a command, a background block or a systemd unit."""
        printed = [*self._printed, *((job.block.line, job.host, job.output()) for job in self.jobs),
                   *((1, host, host.journal()) for host in self.hosts)]
        return [Fault(line, f"on {host.name}: unexpected {warning}")
                for line, host, text in printed
                for warning in warning_lines.unexpected(text, expected)]

    def _type(self, host, line, command, expected=0):
        end = time.monotonic() + (hosts.DEADLINE if LOOKS.match(command) else 0)
        typed = checkout.for_host(command, host)
        code, output = host.type(typed)
        if re.search(r"(?:^|&& )sudo (?:systemctl )?reboot\b", command):
            host.start_after_reboot()
            return
        while code != expected and code not in (2, 127) and time.monotonic() < end:
            time.sleep(1)
            code, output = host.type(typed)
        self.output += output + "\n"
        self._printed.append((line, host, output))
        if self._is_verbose:
            print(f"{host.name}$ {command}\n{output}".rstrip(), flush=True)
        if code != expected:
            raise Fault(line, f"on {host.name}: exit code {code}, not {expected}\n$ {command}\n"
                        f"{output}")
