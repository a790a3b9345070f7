"""Debian 12 hosts for tests, each with its own systemd, disk and network.

They run in namespaces of this machine, so this needs root.
"""

import contextlib
import errno
import fcntl
import os
import re
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.append(os.path.dirname(os.path.dirname(HERE)))

from tests.harness import agents  # noqa: E402

MIRROR = "http://deb.debian.org/debian"
DEADLINE = 120  # seconds; it only detects a hang, so load must not be able to reach it
CACHE_DAYS = 30  # later, Debian can have newer packages
# Ignored signals are inherited: SIGHUP from nohup, and SIGINT and SIGQUIT from `&` in a script.
AS_AFTER_LOGIN = ("env", "--default-signal")
KILLED_UNIT = re.compile(r"^(muster\S*): \w+ process exited, code=(?:killed|dumped), status=(\d+)",
                         re.MULTILINE)


def call(*command, **options):
    """Runs a command of this machine. Its output is only shown if it fails."""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, **options)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)}: exit code {done.returncode}\n{done.stdout}")
    return done.stdout


def debian_root():
    """A clean root made by mmdebstrap, from ~/.cache if it is there."""
    cache = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"),
                         "muster-debian")
    os.makedirs(os.path.dirname(cache), exist_ok=True)
    with open(f"{cache}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests run side by side
        return _root_in(cache)


def _root_in(cache):
    root = os.path.join(cache, "root")
    if os.path.isdir(root) and time.time() - os.path.getmtime(cache) < CACHE_DAYS * 86400:
        return root
    shutil.rmtree(cache, ignore_errors=True)
    os.makedirs(cache)
    new = os.path.join(cache, "new")
    # Without the hook, the root would also get Perl, which a minimal Debian lacks.
    call("mmdebstrap", "--variant=minbase", "--include=systemd-sysv",
         "--hook-dir=/usr/share/mmdebstrap/hooks/merged-usr", "bookworm", new, MIRROR)
    with open(os.path.join(new, "etc/apt/apt.conf.d/test"), "w", encoding="utf-8") as opened:
        opened.write('Acquire::Languages "none";\n')
    call("chroot", new, "apt-get", "update")
    os.rename(new, root)
    return root


class Host:
    """A running host with one network card, eth0."""

    def __init__(self, lan, name, address):
        self.name = name
        self.address = address
        self._network = f"{lan.prefix}-{name}"
        self._disk = os.path.join(lan.folder, name)
        self._root = lan.root
        self._crashes = lan.crashes
        self._boot = None
        self._pid = None
        self._systemd = None  # a descriptor of that process
        lan.connect(self._network, address)

    def start(self):
        self._boot = subprocess.Popen(
            [os.path.join(HERE, "boot"), self._root, self._disk, self.name, self._network],
            stdin=subprocess.DEVNULL)
        children = f"/proc/{self._boot.pid}/task/{self._boot.pid}/children"

        def find_systemd():
            """Earlier children of `boot` still see the files of this machine."""
            with open(children, encoding="utf-8") as opened:
                pid = opened.read().strip()
            with contextlib.suppress(OSError), open(f"/proc/{pid}/comm", encoding="utf-8") as name:
                return name.read() == "systemd\n" and pid
            return None

        self._pid = wait_for(find_systemd, f"systemd on {self.name}")
        self._systemd = os.pidfd_open(int(self._pid))
        wait_for(lambda: self.run("systemctl is-system-running --wait", check=False) in (
            "running", "degraded"), f"the boot of {self.name}")

    def power_off(self):
        """All processes end at once. The disk stays."""
        if self._systemd is not None and self._boot.poll() is None:
            self.note_crashes_in_journal()
        if self._boot is not None:
            self._boot.send_signal(signal.SIGKILL)
            self._boot.wait()
            self._boot = None
        if self._systemd is not None:
            # It ends last. Until then, a process that waits for the disk keeps its ports and locks.
            select.select([self._systemd], [], [], DEADLINE)
            os.close(self._systemd)
            self._systemd = None

    def journal(self):
        return self.run(f"timeout {DEADLINE} journalctl --output cat | iconv -cf utf8 -t utf8",
                        check=False)

    def note_crashes_in_journal(self):
        journal = self.journal()
        self.note_crash("a unit", output=journal)
        for unit, number in KILLED_UNIT.findall(journal):
            self.note_crash(unit, 128 + int(number))

    def note_crash(self, what, shell_code=0, output=""):
        """A crash fails the test when its Lan ends, even if a command or an attempt is repeated."""
        try:
            agents.check_for_crash(f"{self.name}: {what}", 128 - shell_code, output)
        except agents.SafetyFailure as crash:
            self._crashes.append(str(crash))

    def run(self, command, check=True, user="root", online=False):
        """The output of a shell command, without the last line end.

        With `online`, it uses the network of this machine, to reach the packages of Debian.
        """
        spaces = ["--mount", "--uts", "--ipc", "--pid", "--cgroup"] + ([] if online else ["--net"])
        done = subprocess.run(
            ["nsenter", "--target", self._pid, *spaces, "--wd", "setpriv", "--reset-env",
             "--init-groups", f"--reuid={user}", f"--regid={user}", *AS_AFTER_LOGIN,
             "sh", "-c", f"cd; export DEBIAN_FRONTEND=noninteractive; {command}"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.note_crash(command, done.returncode if done.returncode >= 0 else 128 - done.returncode)
        if check and done.returncode != 0:
            raise AssertionError(f"{self.name}: {command}: exit code {done.returncode}\n"
                                 f"{done.stdout}")
        return done.stdout.rstrip("\n")

    def copy_in(self, path, folder="/root"):
        """Copies a file of this machine to the host."""
        with open(path, "rb") as opened:
            subprocess.run(["nsenter", "--target", self._pid, "--mount", "--wd", "sh", "-c",
                            f"cat >{folder}/{os.path.basename(path)}"], stdin=opened, check=True)


class Lan:
    """Hosts on one network. Use it with `with`: at the end, nothing of it is left."""

    def __init__(self, root=None):
        self.prefix = f"muster{os.getpid()}"
        self.folder = None
        self.root = root or debian_root()
        self.crashes = []
        self._hosts = []
        self._networks = []

    def __enter__(self):
        self.folder = tempfile.mkdtemp(prefix="muster-hosts-")
        self._add_network(self.prefix)
        call("ip", "-n", self.prefix, "link", "add", "switch", "type", "bridge")
        call("ip", "-n", self.prefix, "link", "set", "switch", "up")
        return self

    def __exit__(self, *_):
        for host in self._hosts:
            host.power_off()
        for network in self._networks:
            call("ip", "netns", "delete", network)
        wait_for(self._remove_groups, "the end of all processes of the hosts")
        shutil.rmtree(self.folder)
        if self.crashes:
            raise agents.SafetyFailure("\n".join(dict.fromkeys(self.crashes)))

    def _remove_groups(self):
        """Whether the control groups of the hosts are gone. One with a process is busy."""
        top = call("findmnt", "--noheadings", "--first-only", "--types", "cgroup2", "--output",
                   "TARGET").strip()
        try:
            for network in self._networks:
                for folder, _, _ in os.walk(os.path.join(top, network), topdown=False):
                    os.rmdir(folder)
        except OSError as error:
            if error.errno != errno.EBUSY:
                raise
            return False
        return True

    def host(self, name, address):
        """Starts another host. `address` is for example 10.0.1.11."""
        host = Host(self, name, address)
        self._hosts.append(host)
        host.start()
        return host

    def connect(self, network, address):
        """Makes a network card with this address, and plugs it into the switch."""
        self._add_network(network)
        port = f"port{len(self._networks)}"
        call("ip", "-n", self.prefix, "link", "add", port, "type", "veth", "peer", "name", "eth0",
             "netns", network)
        call("ip", "-n", self.prefix, "link", "set", port, "master", "switch", "up")
        call("ip", "-n", network, "address", "add", f"{address}/24", "dev", "eth0")
        call("ip", "-n", network, "link", "set", "eth0", "up")
        call("ip", "-n", network, "link", "set", "lo", "up")

    def _add_network(self, name):
        call("ip", "netns", "add", name)
        self._networks.append(name)


def wait_for(condition, what, seconds=DEADLINE):
    """Returns the first true result of `condition`."""
    end = time.monotonic() + seconds
    while True:
        result = condition()
        if result:
            return result
        if time.monotonic() > end:
            raise AssertionError(f"not within {seconds} s: {what}")
        time.sleep(0.1)
