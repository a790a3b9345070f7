"""A host whose programs look up names. It has its own /etc, /run and /var."""

import dataclasses
import os
import re
import subprocess
import sys

from tests.harness import debian_defaults
from tests.harness import unpacked
from tests.harness.agents import wait_for
from tests.harness.rack import DEADLINE
from tests.harness.rack import TIMEOUT
from tests.harness.rack import TOP
from tests.harness.rack import read
from tests.harness.rack import until

WEB = "web.service.muster.internal"
CONFIG = "/etc/muster/muster.toml"
MANUAL = read(f"{unpacked.TOP}/src/manual/dns.md")
SERVER = f"{unpacked.TOP}/tests/harness/address_server.py"
DNSMASQ = "/etc/dnsmasq.d/muster.conf"
RESOLVED = "/etc/systemd/resolved.conf.d/muster.conf"

ETC = {
    "passwd": "root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n" + "".join(
        f"{user}:x:{number}:{number}::/:/bin/false\n"
        for user, number in debian_defaults.USERS.items()),
    "group": "root:x:0:\nnogroup:x:65534:\n" + "".join(
        f"{user}:x:{number}:\n" for user, number in debian_defaults.USERS.items()),
    "hosts": "127.0.0.1 localhost\n",
    "machine-id": "0123456789abcdef0123456789abcdef\n",
    "nsswitch.conf": "hosts: files dns\n",
}

# Prints addresses as `getent ahosts` does. It asks for A and AAAA together.
LOOK_UP = """
#include <netdb.h>
#include <stdio.h>
int main(int count, char** words) {
  struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *each;
  if (getaddrinfo(words[1], 0, &hints, &each)) return 2;
  for (char ip[64]; each; each = each->ai_next) {
    getnameinfo(each->ai_addr, each->ai_addrlen, ip, sizeof ip, 0, 0, NI_NUMERICHOST);
    printf("%s STREAM\\n", ip);
  }
}
"""


def manual(title, page="dns"):
    """The code block on a page of the manual that begins with this comment."""
    text = read(f"{unpacked.TOP}/src/manual/{page}.md")
    block, = re.findall(rf"^# {re.escape(title)}\n(.*?)^```$", text, re.MULTILINE | re.DOTALL)
    return block


def ips(some):
    return sorted(host.ip for host in some)


def offer(host, service="web:8080", body='{"status": "up"}'):
    answer = host.get(f"/v1/services/{service}", "PUT", body)
    assert "service" in answer, answer


def serve(host):
    """Starts a web server under `muster run`, and returns that process."""
    return host.spawn(*host.command("run --service web:8080 --drain 10m --"), sys.executable,
                      SERVER, "8080")


@dataclasses.dataclass
class Answer:
    """What dig prints."""
    text: str

    @property
    def status(self):
        return "".join(re.findall(r"status: (\w+)", self.text)) or self.text

    @property
    def is_cut(self):
        return bool(re.search(r"flags:[a-z ]* tc", self.text))

    def records(self, section="ANSWER"):
        """The data of each record, sorted."""
        lines = self.text.partition(f";; {section} SECTION:\n")[2].partition("\n\n")[0]
        return sorted(" ".join(line.split()[4:]) for line in lines.splitlines())


class Client:
    """Adds a host to the rack. Its agent answers DNS as the manual says."""

    def __init__(self, rack, config=None):
        self.host = rack.add()
        self.root = f"{self.host.data}.root"
        self.running = {}
        for folder in TOP, "/run/systemd", "/var":
            os.makedirs(self.root + folder)
        for name, text in ETC.items():
            self.write(f"/etc/{name}", text)
        self.follow_manual("/etc/resolv.conf")
        self.write(CONFIG, config or manual(CONFIG))
        self.host.flags.append(f"--config={CONFIG}")
        mounts = f"mount --bind {TOP} {self.root}{TOP}; " + "".join(
            f"mount --rbind {self.root}{each} {each}; " for each in ("/var", "/run", "/etc"))
        self.host.before = ["unshare", "--mount", "sh", "-ec", f'{mounts}exec "$@"', "-"]

    def write(self, path, text):
        os.makedirs(os.path.dirname(self.root + path), exist_ok=True)
        with open(self.root + path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def append(self, path, text):
        self.write(path, read(self.root + path) + text)

    def follow_manual(self, path):
        return self.write(path, manual(path))

    # ---- programs ----

    def install(self, name):
        debian_defaults.install(name, self.root)

    def start(self, name):
        """Starts an installed program, or restarts it."""
        if name in self.running:
            self.running[name].terminate()
            self.running[name].wait()
        self.running[name] = self.host.spawn(*unpacked.command(name),
                                             *debian_defaults.PACKAGES[name].arguments)

    def start_dnsmasq(self):
        self.install("dnsmasq")
        self.follow_manual(DNSMASQ)
        self.start("dnsmasq")

    def run(self, *command):
        return subprocess.run(
            [*self.host.namespace, *self.host.before, *command],
            env={**os.environ, "RES_OPTIONS": "attempts:5"},  # glibc's maximum, of 5 s each
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            timeout=2 * DEADLINE).stdout

    def python(self, script):
        return self.run(sys.executable, "-c", script)

    def requests(self, port):
        """The status and the server of 20 requests. Also each that nginx tried in vain."""
        log = f"{self.root}/var/log/nginx/error.log"
        before = len(read(log))
        answers = self.python(f"""if 1:
            import http.client
            for _ in range(20):
                connection = http.client.HTTPConnection("127.0.0.1", {port})
                connection.request("GET", "/")
                answer = connection.getresponse()
                print(answer.status, answer.read().decode() if answer.status == 200 else "")""")
        failures = re.findall(r'upstream: ".*?"', read(log)[before:])
        return sorted({line.strip() for line in answers.splitlines() + failures})

    def dig(self, *words):
        return Answer(self.run(*unpacked.command("dig"), f"+timeout={DEADLINE}", "+tries=1",
                               "@127.0.0.1", "-p", "8600", *words))

    def finds(self, records, *words):
        until(lambda: self.dig(*words).records(), sorted(records))

    def glibc(self, name=WEB):
        return self.addresses("getent", "ahosts", name)

    def musl(self, name=WEB):
        program = f"{self.root}/look-up"
        if not os.path.exists(program):
            unpacked.link_with_musl(LOOK_UP, program)
        return self.addresses(program, name)

    def addresses(self, *command):
        return sorted(re.findall(r"^(\S+) +STREAM", self.run(*command), re.MULTILINE))

    def doctor_says(self, *parts):
        """Waits for these parts, because the lookups of `doctor` have a fixed, short timeout."""
        def find_fault():
            said = " ".join(self.run(*self.host.command("doctor", TIMEOUT)).split())
            missing = [part for part in parts if " ".join(part.split()) not in said]
            return missing and f"doctor does not print {missing}: {said}"
        wait_for(find_fault)
