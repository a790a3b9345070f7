"""Hosts on one switch. Each has a network namespace, and an agent with --profile local."""

import json
import os
import shlex
import shutil
import subprocess
import tempfile
import time

import hosts

TOP = "/run/life"


def sh(script):
    subprocess.run(["sh", "-ec", script], check=True, stdin=subprocess.DEVNULL)


def prepare(program):
    """Only in a mount namespace of its own. Returns a copy of the program that all users reach."""
    sh(f"mount -t tmpfs -o mode=755 life /run; mkdir {TOP}; ip netns add first")
    if os.path.islink("/etc/resolv.conf") and not os.path.exists("/etc/resolv.conf"):
        sh('install -D /dev/null "$(readlink -m /etc/resolv.conf)"')
    for name, text in (("hosts", "127.0.0.1 localhost"), ("resolv.conf", "nameserver 127.0.0.1")):
        sh(f"echo {text} > {TOP}/{name}; mount --bind {TOP}/{name} /etc/{name}")
    return shutil.copy(program, f"{TOP}/muster")


def until(look, wanted=True, seconds=30):
    """Waits until the function returns this."""
    end = time.monotonic() + seconds
    while (seen := look()) != wanted:
        assert time.monotonic() < end, f"after {seconds} s it is {seen!r}, not {wanted!r}"
        time.sleep(0.1)


def stays(look, wanted=True, seconds=4):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert (seen := look()) == wanted, f"it became {seen!r}, from {wanted!r}"
        time.sleep(0.05)


def read(path):
    try:
        with open(path, encoding="utf-8") as file:
            return file.read()
    except FileNotFoundError:
        return ""


class Host:
    def __init__(self, rack, number):
        self.rack = rack
        self.name = f"n{number}"
        self.ip = f"10.22.0.{number}"
        self.network = f"{rack.switch}-{number}"
        self.data = f"{rack.folder}/{self.name}"
        self.socket = f"{self.data}/agent.sock"
        self.program = rack.program
        self.before = []  # words in front of each program that it starts
        self.flags = ["--join=10.22.0.1"]
        sh(f"ip netns add {self.network}")
        self.sh(f"ip link add eth0 type veth peer name {self.name} netns {rack.switch}\n"
                f"ip link set lo up; ip link set eth0 up; ip address add {self.ip}/24 dev eth0")
        sh(f"ip -n {rack.switch} link set {self.name} master br0 up")

    # ---- the machine ----

    def sh(self, script):
        sh(f"nsenter --net=/run/netns/{self.network} sh -ec {shlex.quote(script)}")

    def spawn(self, *command):
        with open(f"{self.data}.log", "ab") as log:
            self.rack.processes.append(subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{self.network}", *self.before, *command],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        return self.rack.processes[-1]

    def drop(self, *rules):
        """Replaces the firewall for what comes in."""
        lines = "".join(f"{rule} drop; " for rule in rules)
        self.sh(f"nft 'flush ruleset; table ip t {{ chain c {{ type filter hook input priority 0; "
                f"{lines}}}; }}'")

    def power_off(self):
        self.drop("iif eth0")
        self.kill()

    def power_on(self):
        self.drop()
        self.start()

    def move(self, ip):
        self.sh(f"ip address del {self.ip}/24 dev eth0; ip address add {ip}/24 dev eth0")
        self.ip = ip

    def add_ipv6(self, is_only=False):
        """Returns the new address. With `is_only`, the host loses IPv4."""
        ip = f"fd22::{self.name[1:]}"
        self.sh(f"ip address add {ip}/64 dev eth0 nodad")
        if is_only:
            self.sh(f"ip address del {self.ip}/24 dev eth0")
            self.ip = ip
        return ip

    # ---- the agent ----

    def launch(self, *variables):
        self.agent = self.spawn("env", *variables, self.program, "agent", "--profile=local",
                                f"--name={self.name}", f"--data-dir={self.data}", *self.flags)
        return self.agent

    def start(self, *variables):
        self.launch(*variables)
        until(lambda: "live" in self.get("/v1/health/live"))

    def kill(self):
        self.agent.kill()
        self.agent.wait()

    def stop(self):
        self.agent.terminate()
        assert self.agent.wait(30) == 0

    def reinstall(self):
        shutil.rmtree(self.data)
        self.start()

    def log(self):
        return read(f"{self.data}.log")

    def get(self, path, method="GET", body=None):
        connection = hosts.Connection(self.socket)
        try:
            connection.request(method, path, body)
            return json.load(connection.getresponse())
        except OSError:
            return {}
        finally:
            connection.close()

    def offer_web(self):
        answer = self.get("/v1/services/web:8080", "PUT", '{"check": "tcp", "every": "200ms"}')
        assert answer.get("service") == "web", answer

    def command(self, line):
        return [self.rack.program, f"--agent={self.socket}", *shlex.split(line)]

    def muster(self, line):
        """The exit code, and all that the command prints, on one line."""
        run = subprocess.run(self.command(line), stdin=subprocess.DEVNULL, text=True, timeout=60,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return f"{run.returncode} {' '.join(run.stdout.split())}"

    def says(self, line, code, *parts):
        """Waits until the command ends so."""
        def look():
            self.said = self.muster(line)
            fits = self.said.startswith(f"{code} ") and all(part in self.said for part in parts)
            return (code, parts) if fits else self.said
        until(look, (code, parts))
        return self.said

    def members(self, status="alive"):
        """Such as ["n1 10.22.0.1"]."""
        found = self.get(f"/v1/members?status={status}").get("members", [])
        return sorted(f"{each['name']} {each['address'].rpartition(':')[0].strip('[]')}"
                      for each in found)


def places(some):
    return sorted(f"{host.name} {host.ip}" for host in some)


def meet(some, seconds=30):
    """Waits until each shows exactly these hosts as alive."""
    for host in some:
        until(host.members, places(some), seconds)


def save(some):
    """Waits until each has the others on its disk."""
    def states(members):
        return {each["id"]: each["status"] for each in members if not each.get("self")}
    for host in some:
        until(lambda: states(map(json.loads, read(f"{host.data}/members.jsonl").splitlines())) ==
              states(host.get("/v1/members")["members"]))


class Rack:
    def __init__(self, program):
        self.folder = tempfile.mkdtemp(dir=TOP)
        self.switch = os.path.basename(self.folder)
        self.program = f"{self.folder}/muster"
        self.hosts, self.processes, self.diary = [], [], []
        os.chmod(self.folder, 0o755)
        os.link(program, self.program)
        sh(f"ip netns add {self.switch}; ip -n {self.switch} link add br0 up type bridge")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()

    def add(self, *flags):
        """One more host. Its agent does not run yet."""
        self.hosts.append(Host(self, len(self.hosts) + 1))
        self.hosts[-1].flags += flags
        return self.hosts[-1]

    def start(self, count, *flags):
        for _ in range(count):
            self.add(*flags).start()
        meet(self.hosts)
        return list(self.hosts)

    def logs(self):
        return "\n".join(f"{host.name}: {line}" for host in self.hosts
                         for line in host.log().splitlines()[-8:])
