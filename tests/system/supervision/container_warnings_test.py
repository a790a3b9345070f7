"""What `muster run` reports about the usual mistakes in containers."""

import signal

from tests.harness.machine import PYTHON
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import until
from tests.system.supervision.web_service import run
from tests.system.supervision.web_service import web_is_up

SERVER = """
import os, signal, socket, time
signal.signal(signal.SIGQUIT, lambda *_: os._exit(0))
signal.signal(signal.SIGHUP, lambda *_: os.write(1, b"reloaded"))
signal.signal(signal.SIGUSR2, lambda *_: os.kill(os.getpid(), signal.SIGKILL))
server = socket.create_server(("", 8080))
os.write(1, b"listening\\n")
while True:
    time.sleep(0.1)
"""
NO_DRAIN = "without waiting for --drain"
PROXY = "note: the default health check only connects to"


class ContainerWarningsTest(RackTest):
    def setUp(self):
        super().setUp()
        self.host, = self.rack.start(1)

    def output_of(self, flags, stop=signal.SIGTERM, meanwhile=lambda runner: None, server=SERVER):
        start = len(self.host.log())
        runner = run(self.host, f"--drain 10ms {flags}", PYTHON, "-c", server)
        web_is_up(self.host)
        # A check that ignores the port can pass before the server has its signal handlers.
        until(lambda: "listening\n" in self.host.log()[start:])
        meanwhile(runner)
        runner.send_signal(stop)
        runner.wait(DEADLINE)
        self.host.says("services web --status up --expect 0", 0)
        return self.host.log()[start:]

    def test_a_forwarded_signal_that_ends_the_application_is_reported(self):
        assert "--stop-signal QUIT" in self.output_of("", signal.SIGQUIT)
        assert "--stop-signal USR1" in self.output_of("", signal.SIGUSR1)

    def test_a_drain_a_reload_and_a_crash_by_another_signal_get_no_such_warning(self):
        def reload(runner):
            runner.send_signal(signal.SIGHUP)
            until(lambda: "reloaded" in self.host.log())

        assert NO_DRAIN not in self.output_of("--stop-signal QUIT", signal.SIGQUIT)
        assert NO_DRAIN not in self.output_of("", meanwhile=reload)
        assert NO_DRAIN not in self.output_of("", signal.SIGUSR2)

    def test_a_failed_reload_and_a_later_exit_get_no_such_warning(self):
        failing = SERVER.replace('os.write(1, b"reloaded")', "os._exit(1)")
        assert NO_DRAIN not in self.output_of("", signal.SIGHUP, server=failing)
        surviving = SERVER.replace("os._exit(0)", "(time.sleep(3), os._exit(0))")
        assert NO_DRAIN not in self.output_of("--check exec:true", signal.SIGQUIT, server=surviving)

    def test_a_slow_shutdown_that_closes_the_port_is_reported(self):
        def begin_shutdown(runner):
            runner.send_signal(signal.SIGQUIT)
            until(lambda: "is down: " in self.host.log())

        # SIGHUP lets it finish, after the health check has failed.
        slow = SERVER.replace("os._exit(0)", "server.close()").replace(
            'os.write(1, b"reloaded")', "(time.sleep(3), os._exit(0))")
        assert f"SIGQUIT, {NO_DRAIN}" in self.output_of("", signal.SIGHUP, begin_shutdown, slow)

    def test_the_default_check_of_a_foreign_address_gets_one_note(self):
        def restart_agent(_):
            self.host.succeeds("restart")
            web_is_up(self.host)

        proxy = self.rack.add()
        proxy.spawn(PYTHON, "-c", SERVER)
        assert self.output_of(f"--address {proxy.ip}", meanwhile=restart_agent).count(PROXY) == 1
        assert PROXY not in self.output_of(f"--address {proxy.ip} --check tcp")
        assert PROXY not in self.output_of("")

    def test_an_address_on_the_default_network_of_docker_gets_a_warning(self):
        for ip, warnings in ("172.17.0.4", 1), ("172.18.0.4", 0):
            self.host.sh(f"ip address add {ip}/16 dev eth0")
            assert self.output_of(f"--address {ip}").count("Docker's default network") == warnings
