"""Deployments, reloads and crashes under load. Each application stack has one test for all."""

import os
import signal
import time

from tests.harness import rack
from tests.harness import timing
from tests.system.deploy import stacks
from tests.system.deploy.deployment import DRAIN, IS_LONG, Balancer, Instance

# How long a request stays open after the application is due to receive a signal. A missing or a
# second signal takes effect within this time.
HOLD = 1.5


class OperationsTest(rack.RemovedRackTest):
    """Has one test for each stack."""

    def setUp(self):
        super().setUp()
        self.stack = stacks.ALL[self._testMethodName.removeprefix("test_")]
        self.balancer = Balancer(self.rack)
        self.first, self.second = (Instance(self.rack, self.stack) for _ in range(2))

    @timing.test(limit=DRAIN / 2)  # nginx must be reloaded within the drain period
    def operations(self):
        self.start_before_the_agent()
        with self.balancer.load():
            self.second.host.start()
            self.start(self.second)
            self.deploy(self.first)
            if IS_LONG:
                self.deploy(self.second)
                self.restart_agents()
        self.crash_master()
        self.kill_muster_run()
        if self.stack.reload:
            with self.balancer.load():
                self.reload()
                self.deploy(self.second)  # the reload may have ended a wrapper

    def start_before_the_agent(self):
        self.first.start()
        self.first.host.start()
        self.balancer.start()

    def start(self, instance):
        instance.start()
        self.balancer.expect(self.first, self.second)

    def replace(self, instance):
        rack.until(instance.processes, [])
        self.balancer.expect(self.second if instance is self.first else self.first)
        self.start(instance)

    def expect_exit(self, instance):
        """A supervisor may start the next instance as soon as `muster run` has exited."""
        code = instance.run.wait(rack.DEADLINE)
        self.assertEqual([name for name in instance.processes() if name != "muster"], [],
                         "these processes outlived muster run")
        return code

    def deploy(self, instance):
        if self.stack.is_graceful:
            with instance.open_request():
                instance.run.terminate()
                time.sleep(DRAIN + HOLD)
                self.assertIsNone(instance.run.poll(), "muster run exited during a request")
        else:
            instance.run.terminate()
        self.expect_exit(instance)
        self.replace(instance)

    def reload(self):
        master = self.second.master()

        def workers():
            return set(rack.read(f"/proc/{master}/task/{master}/children").split())

        old = workers()
        self.assertTrue(old)
        with self.second.open_request():
            self.second.run.send_signal(self.stack.reload)
            rack.stays(self.second.run.poll, None, HOLD)
        rack.until(lambda: workers() & old, set())
        self.assertEqual((self.second.status(), self.second.master()), (200, master))
        self.balancer.expect(self.first, self.second)

    def crash_master(self):
        with self.balancer.load(in_progress=1):
            os.kill(self.first.master(), signal.SIGKILL)
            self.assertNotEqual(self.expect_exit(self.first), 0)
            self.replace(self.first)

    def kill_muster_run(self):
        with self.balancer.load(in_progress=1):
            self.second.run.kill()
            self.replace(self.second)

    def restart_agents(self):
        for host in self.rack.hosts:
            host.succeeds("restart")
            self.balancer.expect(self.first, self.second)
            host.stop()
            host.start()
            self.balancer.expect(self.first, self.second)


for name in stacks.ALL if IS_LONG else stacks.SHORT:
    setattr(OperationsTest, f"test_{name}", OperationsTest.operations)
