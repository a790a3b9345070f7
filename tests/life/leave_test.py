"""A graceful stop delivers the events that the agent has accepted, or warns."""

from programs_test import write
from rack import DEADLINE, RackTest, until
from tests.harness import timing

WARNING = "may be undelivered"


class LeaveTest(RackTest):
    @timing.test(limit=0.3)
    def test_a_large_value_that_was_just_sent_survives_the_stop(self):
        stays, *others = self.rack.start(3)
        for host, stop in zip(others, (lambda: others[0].succeeds("leave"), others[1].stop)):
            value = host.name * 450_000
            host.sh("tc qdisc add dev eth0 root tbf rate 40mbit burst 64k latency 50ms")
            self.assertEqual(host.run("send file - --key k --retain", stdin=value)[0], 0)
            stop()
            self.assertEqual(host.agent.wait(DEADLINE), 0)
            self.assertNotIn(WARNING, host.log())
            until(lambda: stays.run("retained file --key k --raw") == (0, value))

    def test_a_leave_warns_of_an_event_that_no_peer_has(self):
        peer, host = self.rack.start(2)
        peer.drop("iif eth0")
        host.succeeds("send note lost")
        self.assertIn(WARNING, host.muster("leave"))
        until(lambda: WARNING in host.log())

    def test_a_leave_does_not_warn_of_a_delivered_event_or_on_a_single_host(self):
        peer, host = self.rack.start(2)
        host.succeeds("send note delivered --wait all")
        peer.drop("iif eth0")
        single = self.rack.add()
        single.flags = []
        single.start()
        single.succeeds("send note local")
        for each in host, single:
            self.assertRegex(each.muster("leave"), f"^0 (?!.*{WARNING})")

    def test_a_leave_returns_after_the_exit_and_one_signal_does_not_interrupt_it(self):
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
