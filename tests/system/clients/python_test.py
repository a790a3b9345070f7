"""What only the Python client has: pip installation, forks, and asyncio cancellation.

To test conda-forge's httpx, run the suite with that environment's bin directory first in PATH.
"""

import importlib.util
import shutil
import subprocess
import sys
import textwrap
from pathlib import Path

from tests.harness import agents
from tests.harness import rack

SOURCE = Path(__file__).absolute().parents[3] / "src/python"
DEBIAN_PYTHON = "/usr/bin/python3"
HAS_HTTPX = bool(importlib.util.find_spec("httpx"))
PRELUDE = """
import asyncio, os, queue, socket, threading, time, unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
import httpx
from muster_client import *

raises = unittest.TestCase().assertRaisesRegex

def until(condition):
    for _ in range(2000):
        if condition():
            return
        time.sleep(0.05)
    raise TimeoutError

class Echo(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.send_response(204)
        self.send_header("Peer", self.client_address[1])
        self.send_header("Target", self.headers["Host"] + self.path)
        self.end_headers()

socket.getfqdn = str  # The server would wait for DNS, which this network lacks.
server = ThreadingHTTPServer(("", 0), Echo)
threading.Thread(target=server.serve_forever, daemon=True).start()
"""


def run(*command, **variables):
    done = subprocess.run(command, capture_output=True, text=True, timeout=agents.DEADLINE,
                          env={**agents.clean_environment(), **variables})
    assert done.returncode == 0 and "Traceback" not in done.stderr, done.stdout + done.stderr
    return done.stdout


class PythonTest(rack.RackTest):
    def setUp(self):
        super().setUp()
        self.directory = self.rack.folder
        self.host, = self.rack.start(1)

    def execute(self, program, path=SOURCE):
        return run(*self.host.namespace, sys.executable if HAS_HTTPX else DEBIAN_PYTHON, "-B", "-c",
                   PRELUDE + textwrap.dedent(program), PYTHONPATH=str(path),
                   MUSTER_AGENT=self.host.socket)

    def test_python_installs_from_a_wheel_and_a_git_url(self):
        repository = f"{self.directory}/repository"
        source = shutil.copytree(SOURCE, f"{repository}/src/python")
        for words in "init", "add .", "-c user.name=a -c user.email=a@example.org commit -m a":
            run("git", "-C", repository, *words.split())
        pip = [DEBIAN_PYTHON, "-m", "pip"]
        offline = ["--no-index", "--no-build-isolation"]
        run(*pip, "wheel", *offline, "--no-deps", "--wheel-dir", self.directory, source)
        wheel, = Path(self.directory).glob("*.whl")
        url = f"git+file://{repository}#subdirectory=src/python"
        for name, package in ("wheel", wheel), ("git", url):
            venv = Path(self.directory, name)
            run(DEBIAN_PYTHON, "-m", "venv", "--system-site-packages", "--without-pip", venv)
            run(venv / "bin/python", "-m", "pip", "install", *offline, package)
            marker, = venv.glob("lib/*/site-packages/muster_client/py.typed")
            output = self.execute("print(Muster().members()[0].name)", marker.parents[1])
            self.assertEqual(output, "n1\n")

    def test_python_forked_child_works_without_disturbing_its_parent(self):
        self.execute("""
            muster, events = Muster(), queue.SimpleQueue()
            registration = muster.register("web", server.server_port)
            muster.on_event("drop", events.put)
            http = httpx.Client(transport=muster.transport())
            until(muster.resolve("web").instances)
            peer = http.get("http://web/").headers["Peer"]
            other = muster.resolve("other")
            assert other.instances() == []
            if os.fork() == 0:
                assert http.get("http://web/").headers["Peer"] != peer
                muster.register("other", 81, drain=0)
                until(other.instances)
                muster.send("drop", "7")
                assert events.get(timeout=100).text == "7"
                muster.close()
                http.close()
                raise SystemExit
            assert os.wait()[1] == 0
            assert events.get().text == "7"
            assert registration.is_registered and http.get("http://web/").is_success
        """)
        self.assertNotIn("draining", "".join(
            line for line in self.host.log().splitlines() if "web" in line))

    def test_python_forked_child_does_not_keep_a_dead_parent_registered(self):
        self.assertEqual("gone\n", self.execute("""
            muster = Muster()
            muster.register("web", server.server_port)
            until(muster.resolve("web").instances)
            if os.fork():
                os._exit(0)
            until(lambda: not muster.resolve("web").instances())
            print("gone")
        """))

    def test_python_asyncio_cancellation_handlers_and_calls(self):
        self.execute("""
            async def main():
                async with AsyncMuster() as muster:
                    events, handled = await muster.subscribe("a"), asyncio.Queue()
                    await muster.on_event("a", handled.put)
                    with raises(asyncio.TimeoutError, ""):
                        await asyncio.wait_for(anext(events), 0.05)
                    assert (await muster.send("a", "1", wait="all")).enough
                    assert (await anext(events)).text == (await handled.get()).text == "1"
                    for port in 1, server.server_port:
                        await muster.register("web", port, drain=0)
                    while len(await muster.resolve("web").instances()) < 2:
                        await asyncio.sleep(0.05)
                    async with httpx.AsyncClient(transport=muster.transport()) as http:
                        for _ in range(20):
                            response = await http.get("http://web/a%2Fb?c=%20")
                            assert response.headers["Target"] == "web/a%2Fb?c=%20"
                    reader = asyncio.ensure_future(anext(events, "closed"))
                assert await reader == "closed"
            asyncio.run(main())
            until(lambda: all(each.name != "muster" for each in threading.enumerate()))
        """)

    def test_python_cursor_redelivers_only_unconfirmed_events(self):
        self.execute(r"""
            muster = Muster()
            with muster.subscribe("a", cursor="c") as events:
                assert isinstance(next(events), Gap)
                for payload in "x\u2028y", b"\xff":
                    muster.send("a", payload)
                assert next(events).text == "x\u2028y" and next(events).payload == b"\xff"
            assert next(muster.subscribe("a", cursor="c")).payload == b"\xff"
        """)

    def test_python_errors_and_unusual_input(self):
        self.execute("""
            warnings = []
            muster = Muster(on_warning=warnings.append)
            http = httpx.Client(transport=muster.transport())
            for key in "..", "a/b?c#d %", "\u00fc":
                assert muster.owners(key)[0].member == "n1"
            assert muster.members(tags="role:web") == [] and "role:web" in warnings[-1]
            raises(MusterError, "999", muster.register, "web", 80, weight=999)
            raises(MusterError, "not the address", Muster, "n1")
            raises(TypeError, "json.dumps", muster.send, "a", {})
            raises(httpx.ConnectError, "no usable instance", http.get, "http://none/")
            raises(httpx.ConnectError, "direct_hosts", http.get, "http://web:8080/")
            first, second = (muster.register("web", 1, drain=0) for _ in range(2))
            assert first.is_registered and not second.is_registered
            first.close()
            until(lambda: second.is_registered and muster.resolve("web").instances())
            raises(httpx.ConnectError, "'web' at 10.22.0.1:1:", http.get, "http://web/")
            muster.register("Shop", server.server_port)
            until(muster.resolve("Shop").instances)
            assert http.get("http://Shop/").is_success
        """)

    def test_python_token_file_can_have_comments(self):
        self.execute(r"""
            def respond(self):
                seen.append(self.headers["Authorization"])
                self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n{"members": []}')
                self.close_connection = True

            def members(content):
                with open(path, "w", encoding="utf-8") as file:
                    file.write(content)
                Muster(f"127.0.0.1:{server.server_port}").members()

            Echo.do_GET, seen = respond, []
            path = os.environ["MUSTER_TOKEN_FILE"] = os.environ["MUSTER_AGENT"] + ".token"
            members("\ufeff# CI\r\na#b # new\r\n")
            members("#a\n")
            for content in "", "a b":
                raises(MusterError, "one token", members, content)
            assert seen == ["Bearer a#b", "Bearer #a"]
        """)

    def test_python_handler_that_forks_does_not_run_in_its_child(self):
        self.execute("""
            def handle(event):
                if os.fork() == 0:
                    os._exit(0 if listener.closed else 1)
                statuses.put(os.wait()[1])

            muster, statuses = Muster(), queue.SimpleQueue()
            listener = muster.on_event("job", handle)
            muster.send("job")
            assert statuses.get() == 0 and not listener.closed
        """)

    def test_python_finds_the_users_running_agent(self):
        self.execute("""
            agent = os.environ.pop("MUSTER_AGENT")
            state = os.environ["XDG_STATE_HOME"] = os.path.dirname(agent) + "-state"
            os.geteuid = lambda: 1000
            os.makedirs(f"{state}/muster/127.0.0.2")
            os.symlink(agent, f"{state}/muster/127.0.0.2/agent.sock")
            muster = Muster()
            with socket.create_server(f"{state}/muster/agent.sock", family=socket.AF_UNIX):
                raises(MusterError, "several agents", muster.members)
            assert muster.members()[0].name == "n1"
        """)
