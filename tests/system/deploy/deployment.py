"""Instances of an application under `muster run`, and the tutorial's nginx in front of them."""

import concurrent.futures
import contextlib
import http.client
import os
import re
import shlex
import shutil
import socket
import subprocess
import threading
from pathlib import Path

from tests.harness import recipes
from tests.harness import unpacked
from tests.harness.rack import DEADLINE
from tests.harness.rack import read
from tests.harness.rack import until

IS_LONG = "TEST_LONG" in os.environ
PORT = 8080
GATE = ("127.0.0.1", 9000)  # an application responds to /hold after this server has responded
GATE_BODY = b"the complete response"  # which the application passes on
DRAIN = 2  # seconds
NGINX_PATHS = "".join(f"{kind}_temp_path {kind};\n"
                      for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))


def post(host, port, path="/"):
    """Returns the status or the error, the upstream address that nginx reports, and the body."""
    connection = http.client.HTTPConnection(host.ip, port, timeout=DEADLINE)
    try:
        with host.entered(), contextlib.closing(connection):
            connection.request("POST", path)
            response = connection.getresponse()
            return response.status, response.getheader("Upstream"), response.read()
    except (OSError, http.client.HTTPException) as error:
        return repr(error), None, b""


def add_host(rack):
    """A host whose working directory is a copy of apps/, with the unpacked nginx in PATH."""
    host = rack.add()
    host.directory = home = Path(f"{host.data}.app")
    shutil.copytree(Path(__file__).with_name("apps"), home)
    (home / "paths.conf").write_text(NGINX_PATHS)
    (home / "nginx").write_text(f'#!/bin/sh\nexec {shlex.join(unpacked.command("nginx"))} "$@"\n')
    (home / "nginx").chmod(0o755)
    host.environment |= {"PATH": f"{home}:/usr/sbin:/usr/bin:{os.environ['PATH']}",
                         "HOME": rack.folder, "TMPDIR": rack.folder,
                         "npm_config_update_notifier": "false"}
    return host


class Instance:
    def __init__(self, rack, stack):
        self.host, self.stack = add_host(rack), stack
        self.address = f"{self.host.ip}:{PORT}"
        self.run = None  # the process of `muster run`
        if stack.build:
            assert self.host.spawn(*shlex.split(stack.build)).wait(DEADLINE) == 0, stack.build

    def launch(self, flags):
        signal = self.stack.stop.name.removeprefix("SIG")
        flag = "" if signal == "TERM" else f"--stop-signal {signal}"
        self.run = self.host.spawn("env", "--default-signal", "setsid", *self.host.command(
            f"run {flags} --check-timeout 10s --drain {DRAIN}s {flag} -- {self.stack.command}"))

    def start(self):
        self.launch(f"--service web:{PORT} --check http:/")
        until(self.status, 200)

    def is_listening(self, port=PORT):
        with self.host.entered(), socket.socket() as probe:
            return probe.connect_ex((self.host.ip, port)) == 0

    def status(self):
        assert self.run.poll() is None, f"muster run has exited with code {self.run.returncode}"
        return post(self.host, PORT)[0]

    def processes(self):
        """The names of all processes on the host except the agent."""
        pids = subprocess.check_output(["ip", "netns", "pids", self.host.network], text=True)
        names = []
        for pid in set(map(int, pids.split())) - {self.host.agent.pid}:
            with contextlib.suppress(OSError):
                names.append(Path(f"/proc/{pid}/exe").readlink().name)
        return names

    def master(self):
        """The ID of the oldest listening process. IDs do not wrap in the test's PID namespace."""
        listing = subprocess.check_output(
            [*self.host.namespace, "ss", "-Hltnp", f"sport = :{PORT}"], text=True)
        return min(map(int, re.findall(r"pid=(\d+)", listing)))

    @contextlib.contextmanager
    def open_request(self):
        """The application works on a request throughout the block, and must then complete it."""
        with self.host.entered():
            gate = socket.create_server(GATE)
        gate.settimeout(DEADLINE)
        with concurrent.futures.ThreadPoolExecutor(1) as pool, gate:
            response = pool.submit(post, self.host, PORT, "/hold")
            with gate.accept()[0] as held:
                held.recv(4096)
                yield
                held.sendall(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s"
                             % (len(GATE_BODY), GATE_BODY))
            status, _, body = response.result()
        assert (status, body) == (200, GATE_BODY), f"the open request failed: {status} {body}"


class Balancer:
    def __init__(self, rack):
        self.host = add_host(rack)
        self.host.start()

    def start(self):
        home = self.host.directory
        site = recipes.for_file(recipes.TUTORIAL, "/etc/nginx/conf.d/web.conf").text
        (home / "balancer.conf").write_text(f"""daemon off; pid nginx.pid; events {{}}
            http {{ include paths.conf; access_log off; add_header Upstream $upstream_addr;
            {site.replace("/etc/nginx", str(home))} }}""")
        feed = f"feed nginx --service web --to {home}/web.servers"
        nginx = "nginx -e stderr -p . -c balancer.conf"
        self.host.succeeds("wait --for service=web>=1")
        self.host.succeeds(f"{feed} --once")
        self.host.spawn(*nginx.split())
        until(lambda: post(self.host, 80)[0], 200)
        self.host.spawn(*self.host.command(feed, "--exec", f"{nginx} -t -q && {nginx} -s reload"))

    def expect(self, *instances):
        """Waits until exactly these instances are listed, and each receives requests."""
        addresses = {each.address for each in instances}
        pattern = rf"[\d.]+:{PORT}"
        until(lambda: set(re.findall(pattern, self.host.run("services web -o address")[1])),
              addresses)
        until(lambda: set(re.findall(pattern, read(self.host.directory / "web.servers"))),
              addresses)
        until(self._sample, {(200, each) for each in addresses})

    def _sample(self):
        """Some responses, or None during a reload, when an old worker may have sent them."""
        workers = self._workers()
        responses = {post(self.host, 80)[:2] for _ in range(6)}
        return responses if len(workers) == 1 and workers == self._workers() else None

    def _workers(self):
        master = read(self.host.directory / "nginx.pid").strip()
        return read(f"/proc/{master}/task/{master}/children").split()

    @contextlib.contextmanager
    def load(self, in_progress=0):
        """Sends one request after another during the block. Only `in_progress` of them may fail."""
        done = threading.Event()

        def send():
            statuses = [post(self.host, 80)[0]]
            while not done.wait(0.05):
                statuses.append(post(self.host, 80)[0])
            return statuses

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            sent = pool.submit(send)
            try:
                yield
            finally:
                done.set()
        failed = [status for status in sent.result() if status != 200]
        assert len(failed) <= in_progress, f"of {len(sent.result())} requests, {failed} failed"
