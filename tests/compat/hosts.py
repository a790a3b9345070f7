"""A host: its installed program, its agent, and a service of each kind."""

import http.client
import json
import os
import socket
import subprocess
import sys
import time

import clients

DEADLINE = 30  # seconds; for a busy machine
WEB_SERVER = os.path.join(os.path.dirname(os.path.abspath(__file__)),
                          "../e2e/harness/web_server.py")

# Runs a script in a network of its own. Nothing outlives the script there, even if it is killed.
OWN_NETWORK = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
               "sh", "-c", 'ip link set lo up && exec "$0" "$@"']


def wait_for(find_fault):
    """Waits until the function finds none."""
    end = time.monotonic() + DEADLINE
    while fault := find_fault():
        assert time.monotonic() < end, f"still after {DEADLINE} s: {fault}"
        time.sleep(0.1)


class Connection(http.client.HTTPConnection):
    """To the API socket of an agent."""

    def __init__(self, path):
        super().__init__("muster", timeout=DEADLINE)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.path)


class Host:
    """`key`: of the cluster; empty: it is not sealed. `peers`: addresses to join through."""

    def __init__(self, folder, number, key, peers):
        self.name = f"n{number}"
        self.address = f"127.38.0.{number}"
        self.folder = f"{folder}/{self.name}"
        self.program = f"{self.folder}/muster"
        self.data = f"{self.folder}/data"
        self.socket = f"{self.data}/agent.sock"
        self.peers = peers
        self.mark = ""
        self.processes = []
        self.workers = []
        os.makedirs(self.data, mode=0o700)
        if key:
            with open(os.open(f"{self.data}/keys", os.O_CREAT | os.O_WRONLY, 0o600), "w") as file:
                file.write(key)

    # ---- the program ----

    def install(self, program):
        """Replaces the file, as dpkg does. A running agent keeps the old one."""
        # Not by this process: a thread that starts a program now would keep the file open for a
        # moment, and nobody could start it.
        subprocess.run(["install", program, f"{self.program}.new"], check=True)
        os.replace(f"{self.program}.new", self.program)

    def command(self, *arguments):
        return [self.program, *arguments, f"--agent={self.socket}"]

    def muster(self, *arguments):
        run = subprocess.run(self.command(*arguments), stdin=subprocess.DEVNULL, text=True,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert run.returncode == 0, f"{self.name}: muster {' '.join(arguments)}: {run.stdout}"

    def spawn(self, *command):
        with open(f"{self.folder}/log", "ab") as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.processes.append(process)
        return process

    # ---- the agent ----

    def start(self):
        # They probe often, but forgive the silence of a killed agent on a busy machine.
        timing = ["--profile=local", "--tolerance=4s", "--no-batch"]
        self.agent = self.spawn(
            self.program, "agent", f"--name={self.name}", f"--advertise={self.address}",
            f"--data-dir={self.data}", f"--tag=home={self.name}", *timing,
            *(f"--join={peer}" for peer in self.peers))
        wait_for(self.why_not_ready)

    def why_not_ready(self):
        assert self.agent.poll() is None, f"{self.name} has ended:\n{self.log()}"
        try:
            answer = self.ask("GET", "/v1/health/ready", expected=(200, 503))
        except OSError as error:
            return f"{self.name} does not answer: {error}\n{self.log()}"
        return "" if answer["ready"] else f"{self.name} is not ready: {answer}\n{self.log()}"

    def runs_installed_program(self):
        return os.path.samefile(f"/proc/{self.agent.pid}/exe", self.program)

    def ask(self, method, path, body=None, expected=(200,)):
        connection = Connection(self.socket)
        try:
            connection.request(method, path, body and json.dumps(body))
            answer = connection.getresponse()
            text = answer.read().decode()
        finally:
            connection.close()
        assert answer.status in expected, f"{self.name}: {method} {path}: {answer.status} {text}"
        return json.loads(text)

    def log(self):
        with open(f"{self.folder}/log", encoding="utf-8", errors="replace") as file:
            return "".join(file.readlines()[-15:])

    # ---- what runs here ----

    def start_clients(self):
        """A service, a reader that remembers its position, and a sender."""
        self.spawn(*self.command("run", "--service=web:8080"), "--", sys.executable, WEB_SERVER,
                   f"{self.address}:8080")
        self.reader = clients.Reader(self, "events", "--cursor=reader", "--from-start")
        self.sender = clients.Sender(self)

    def set_mark(self, mark):
        """Changes what the agent stores: a tag, a service, and a retained event."""
        self.mark = mark
        self.muster("tags", "set", f"mark={mark}")
        self.muster("send", "mark", mark, "--retain", f"--key={self.name}")
        self.ask("PUT", "/v1/services/api:9000", {"tags": {"mark": mark}, "status": "up"})

    def stop(self):
        for worker in self.workers:
            worker.stopping.set()
        for process in reversed(self.processes):
            process.kill()
            process.wait()
        for worker in self.workers:
            worker.thread.join()
