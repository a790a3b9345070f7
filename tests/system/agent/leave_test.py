"""A graceful stop delivers the events that the agent has accepted, or warns."""

import shlex
import shutil

from tests.harness import timing
from tests.harness.machine import children, write
from tests.harness.rack import DEADLINE, RackTest, until

WARNING = "may be undelivered"


class LeaveTest(RackTest):
    @timing.test(limit=0.3)
    def test_a_large_retained_value_sent_just_before_a_stop_is_delivered(self):
        stays, *others = self.rack.start(3)
        for host, stop in zip(others, (lambda: others[0].succeeds("leave"), others[1].stop)):
            value = host.name * 450_000
            host.sh("tc qdisc add dev eth0 root tbf rate 40mbit burst 64k latency 50ms")
            self.assertEqual(host.run("send file - --key k --retain", stdin=value)[0], 0)
            stop()
            self.assertEqual(host.agent.wait(DEADLINE), 0)
            self.assertNotIn(WARNING, host.log())
            with timing.never_retried():
                until(lambda: stays.run("retained file --key k --raw") == (0, value))

    def test_leave_warns_about_an_event_that_no_peer_has_received(self):
        peer, host = self.rack.start(2)
        peer.drop("iif eth0")
        host.succeeds("send note lost")
        self.assertIn(WARNING, host.muster("leave"))
        until(lambda: WARNING in host.log())

    def test_leave_does_not_warn_about_a_delivered_event_or_on_a_single_host(self):
        peer, host = self.rack.start(2)
        host.succeeds("send note delivered --wait all")
        peer.drop("iif eth0")
        single = self.rack.add()
        single.flags = []
        single.start()
        single.succeeds("send note local")
        for each in host, single:
            self.assertRegex(each.muster("leave"), f"^0 (?!.*{WARNING})")

    def test_leave_returns_after_the_agent_exits_and_sigterm_does_not_interrupt_it(self):
        token = write(f"{self.rack.folder}/token", "a1" * 16, 0o600)
        tokens = write(f"{self.rack.folder}/tokens", f"operate {'a1' * 16}", 0o600)
        # A datastore that does not respond delays the exit.
        host = self.rack.add("--datastore=redis://127.0.0.1", "--http=127.0.0.1:80",
                             f"--http-tokens={tokens}")
        host.drop("tcp dport 6379")
        for command in (host.command("leave"), [self.rack.program, "leave", f"--token-file={token}",
                                                "--agent=http://127.0.0.1:80"]):
            host.start()
            self.assertEqual(host.spawn(*command).wait(DEADLINE), 0)
            self.assertEqual(host.agent.poll(), 0)
        host.start()
        host.get("/v1/leave", "POST")
        until(lambda: "id" in host.get("/v1/status"), False)
        host.agent.terminate()
        self.assertEqual(host.agent.wait(DEADLINE), 0)

    def start_container(self, host, script):
        """Returns the container's process, and the command prefix that enters the container."""
        agent = shlex.join([host.program, "agent", *host.all_flags()])
        host.agent = host.spawn("unshare", "--pid", "--fork", "--kill-child", "--mount-proc",
                                "sh", "-c", f"{agent} & {script}")
        host.says("status", 0)
        init, = children(host.agent.pid)
        return host.agent, ["nsenter", "--pid", "--mount", f"--target={init}"]

    @timing.test(limit=0.1)
    def test_leave_succeeds_in_a_container_that_stops_with_the_agent(self):
        host = self.rack.add()
        for wrapper in [[]] * 4 + [["timeout", "999"]]:
            container, enter = self.start_container(host, "wait $!")
            self.assertEqual(host.spawn(*enter, *wrapper, *host.command("leave")).wait(DEADLINE), 0)
            self.assertEqual(container.wait(DEADLINE), 0)

    def test_a_script_in_a_container_that_keeps_running_continues_after_the_agent_exits(self):
        host = self.rack.add()
        pid_file = f"{self.rack.folder}/pid"
        script = f"{shlex.join(host.command('leave'))} && ! readlink /proc/$(cat {pid_file})/exe"
        for job in "sleep 999; exit", "exec timeout 999 tail -f /dev/null", "exec perl -e sleep":
            _, enter = self.start_container(host, f"echo $! >{pid_file}; {job}")
            self.assertEqual(host.spawn(*enter, "sh", "-c", script).wait(DEADLINE), 0, job)

    def test_a_script_can_overwrite_the_program_after_a_leave_in_a_container(self):
        host = self.rack.add()
        original, host.program = host.program, f"{self.rack.folder}/own-muster"
        shutil.copy(original, host.program)
        script = f"{shlex.join(host.command('leave'))} && : >>{host.program}"
        for _ in range(3):
            container, enter = self.start_container(host, "wait $!; sleep 999")
            self.assertEqual(host.spawn(*enter, "sh", "-c", script).wait(DEADLINE), 0)
            container.kill()
            container.wait(DEADLINE)

    def test_an_agent_can_start_right_after_a_leave_in_a_container(self):
        # A datastore that does not respond delays the exit.
        host = self.rack.add("--datastore=redis://127.0.0.1")
        host.drop("tcp dport 6379")
        _, enter = self.start_container(host, "exec sleep 999")
        self.assertEqual(host.spawn(*enter, *host.command("leave")).wait(DEADLINE), 0)
        host.start()
