"""The Python client in forking servers. `--long` adds the full matrix."""

import contextlib
import gc
import http.client
import json
import os
import shutil
import signal
from pathlib import Path

from tests.harness import rack
from tests.harness.rack import until
from tests.system.clients import applications
from tests.system.clients import python_programs
from tests.system.clients.python_programs import DEBIAN_PYTHON, SERVER_PYTHON, SOURCE

GUNICORN = f"{SERVER_PYTHON} -m gunicorn --bind :8000 --timeout 0"
# PATH decides where uWSGI looks for Python's library, which must be Debian's.
UWSGI = "PATH=/usr/bin uwsgi --plugin python3 --http-socket :8000 --need-app --module python_app"


class ServerTest(python_programs.ProgramTest):
    def start(self, command):
        self.addCleanup(applications.Server(self.host, 81).stop)
        for service in "web:81", "db:1":
            self.host.ask("PUT", f"/v1/services/{service}", {})
        shutil.copy(Path(__file__).with_name("python_app.py"), self.directory)
        # In gunicorn 25.1, this feature fails under gevent, with any application.
        (self.directory / "gunicorn.conf.py").write_text("control_socket_disable = True")
        self.port = 1
        self.server = self.host.spawn(
            "env", f"--chdir={self.directory}", f"PYTHONPATH={SOURCE}:.",
            "PYTHONDONTWRITEBYTECODE=1", f"MUSTER_AGENT={self.host.socket}", *command.split())
        until(lambda: bool(self.state()))

    def state(self):
        """The response of a worker, or None if the server does not listen yet."""
        self.assertIsNone(self.server.poll())
        connection = http.client.HTTPConnection("127.0.0.1", 8000, timeout=rack.DEADLINE)
        with self.host.entered(), contextlib.closing(connection):
            with contextlib.suppress(ConnectionRefusedError):
                connection.request("GET", "/")
                return json.load(connection.getresponse())

    def lines(self, name):
        return rack.read(self.directory / name).splitlines()

    def check_resolver(self):
        self.host.ask("DELETE", f"/v1/services/db:{self.port}", expected=(200, 204))
        self.port += 1
        self.host.ask("PUT", f"/v1/services/db:{self.port}", {})
        until(lambda: self.state()["ports"], [self.port])

    def check_worker(self, first_events=()):
        """A worker gets each event once, and the current instances."""
        name, texts = f"events-{self.state()['pid']}", [f"a{self.port}", f"b{self.port}"]
        until(lambda: self.lines(name), [*first_events])
        for text in texts:
            self.host.succeeds("send change", text)
        until(lambda: self.lines(name), [*first_events, *texts])
        self.check_resolver()
        self.assertEqual(self.lines("warnings"), [])
        self.assertNotIn("Traceback", self.host.log())

    def idle_worker(self):
        return self.state()["pid"]

    def replace_worker(self):
        os.kill(pid := self.idle_worker(), signal.SIGKILL)
        until(lambda: os.path.exists(f"/proc/{pid}"), False)

    def check_server(self, command, is_preloaded=False):
        self.start(command)
        self.check_worker()
        if is_preloaded:  # A new worker continues from its parent's position.
            until(lambda: self.lines(f"events-{self.server.pid}"), ["a1", "b1"])
        self.replace_worker()
        self.check_worker()

    def registration(self):
        return [(each["status"], each.get("crashes"))
                for each in self.host.get("/v1/services?name=app")["services"]]


class CommonServersTest(ServerTest):
    def test_gunicorn_with_gevent_and_preload(self):
        self.check_server(f"{GUNICORN} -k gevent --preload python_app", is_preloaded=True)

    def test_uwsgi(self):
        self.start(f"REGISTER=1 OWN_HOOK=1 {UWSGI} --master --enable-threads")
        self.check_worker()
        self.assertEqual(len(os.listdir(f"/proc/{self.server.pid}/task")), 1)
        self.replace_worker()
        until(lambda: len(self.lines("hooks")), 2)
        until(lambda: self.lines(f"events-{self.lines('hooks')[1]}"), ["gap"])  # without a request
        self.check_worker(["gap"])
        until(self.registration, [("up", None)])
        self.host.stop()
        self.host.reinstall()
        until(self.registration, [("up", None)])


class OtherServersTest(ServerTest):
    __test__ = "TEST_LONG" in os.environ

    def test_gunicorn(self):
        self.check_server(f"{GUNICORN} python_app")

    def test_gunicorn_with_preload(self):
        self.check_server(f"{GUNICORN} --threads 2 --preload python_app", is_preloaded=True)

    def test_gunicorn_with_gevent(self):
        self.check_server(f"{GUNICORN} -k gevent python_app")

    def test_gunicorn_with_gevent_patched_before_the_fork(self):
        self.start(f"PATCH_FIRST=1 {GUNICORN} -k gevent --preload python_app")
        self.check_worker()
        pid = self.idle_worker()
        self.server.send_signal(signal.SIGHUP)  # A patched gunicorn 25.1 reaps no killed worker.
        until(lambda: os.path.exists(f"/proc/{pid}/exe"), False)
        state = self.state()
        self.assertEqual(state["ports"], [self.port])
        # The worker's first events depend on whether this gunicorn's master runs greenlets.
        self.host.succeeds("send change last")
        until(lambda: self.lines(f"events-{state['pid']}")[-1:], ["last"])

    def test_gunicorn_with_asyncio(self):
        self.check_server(f"{GUNICORN} -k uvicorn.workers.UvicornWorker --preload python_app:asgi",
                          is_preloaded=True)

    def test_uwsgi_with_lazy_apps(self):
        self.check_server(f"{UWSGI} --master --enable-threads --lazy-apps")

    def test_uwsgi_worker_reads_the_heartbeats_of_its_masters_registration(self):
        def has_unread_data():
            sockets = python_programs.run(*self.host.namespace, "ss", "--unix", "--processes")
            return any(int(line.split()[2]) for line in sockets.splitlines()
                       if f"pid={self.server.pid}," in line)

        self.start(f"REGISTER=1 {UWSGI} --master --enable-threads")
        os.kill(worker := self.idle_worker(), signal.SIGSTOP)
        until(has_unread_data)
        os.kill(worker, signal.SIGCONT)
        until(has_unread_data, False)

    def test_uwsgi_without_a_master(self):
        self.start(f"REGISTER=1 {UWSGI} --enable-threads --processes 2")
        self.check_worker()
        until(lambda: [self.lines(each) for each in self.directory.glob("events-*")],
              2 * [["a1", "b1"]])
        until(self.registration, [("up", None)])

    def test_uwsgi_without_threads(self):
        self.start(f"REGISTER=1 {UWSGI} --master")
        self.check_resolver()
        until(self.registration, [("up", None)])
        self.assertEqual(sum("--enable-threads" in each for each in self.lines("warnings")), 2)


class CeleryTest(ServerTest):
    __test__ = OtherServersTest.__test__

    def state(self):
        self.assertIsNone(self.server.poll())
        return self.celery.send_task("state").get(rack.DEADLINE)

    def idle_worker(self):
        pid = super().idle_worker()  # The result arrives before the task has ended.
        inspect = self.celery.control.inspect(timeout=rack.DEADLINE, limit=1)
        until(lambda: list(inspect.active().values()), [[]])
        return pid

    def test_prefork(self):
        import celery  # Only `tools/setup stacks` installs it.
        redis, socket = self.directory / "redis-server", self.directory / "redis.sock"
        redis.symlink_to(shutil.which("redis-check-rdb"))
        self.host.spawn(str(redis), "--port", "0", "--save", "", "--unixsocket", str(socket))
        until(socket.exists)
        broker = f"redis+socket://{socket}"
        self.celery = self.enterContext(celery.Celery(broker=broker, backend=broker))
        self.addCleanup(gc.collect)  # The finalizer of a result needs Redis.
        self.check_server(f"BROKER={broker} {DEBIAN_PYTHON} -m celery -A python_app worker "
                          "--concurrency 1 --without-mingle --without-gossip", is_preloaded=True)
