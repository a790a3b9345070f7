"""Every recipe retries a connection that could not be made, and never repeats a POST.

For that, it opens a connection for each request, which must not exhaust the local ports.
"""

import concurrent.futures
import http.client
import sys
import time
import uuid
from pathlib import Path

from tests.harness import timing
from tests.harness.rack import DEADLINE
from tests.harness.rack import RemovedRackTest
from tests.harness.rack import meet
from tests.system.balancers import packages
from tests.system.balancers.model import Instance
from tests.system.balancers.model import WEB
from tests.system.balancers.model import WEB_PORT
from tests.system.balancers.scene import Scene

BACKEND = [sys.executable, "-IS", str(Path(__file__).with_name("recording_backend.py"))]
CLIENTS = 3  # for each balancer
REQUESTS = 3  # for each client and step
CLIENT_TIMEOUT = 40  # seconds; less than nginx's default connect timeout
PORTS = 50  # instead of Linux's 28,232
BURST = 10  # requests; the bursts of a host's four balancers together need fewer than PORTS
PORT_REUSE_DELAY = 1.1  # seconds; Linux reuses no port within 1 second


class RetriesTest(RemovedRackTest):
    def start_scene(self, instances=2, prefer_conda=False, with_traefik=True):
        """The failure detection timeout is so long that only retries can save a request."""
        self.scene, self.sent = Scene(self.rack, prefer_conda), []
        self.record = Path(self.rack.folder) / "posts"
        for number in range(3, 3 + instances):
            host = self.scene.add_host()
            host.start()
            host.spawn(*host.command(
                f"run --service {WEB}:{WEB_PORT} --check http:/ --check-timeout {DEADLINE}s --",
                *BACKEND, str(self.record), host.ip, str(WEB_PORT)))
            self.scene.model.add(Instance(WEB, number, host.ip, WEB_PORT))
        self.scene.model.note_change()
        meet(self.rack.hosts)
        self.scene.fed.host.succeeds(f"wait --for service=web>={instances}")
        self.scene.start_balancers(with_traefik)
        self.scene.wait_for_balancers()
        self.scene.check_warnings()

    def connect(self, balancer):
        connection = http.client.HTTPConnection("127.0.0.1", balancer.port, CLIENT_TIMEOUT)
        self.addCleanup(connection.close)
        with balancer.edge.host.entered():
            connection.connect()
        return connection

    def post(self, balancer, connection, path="/"):
        """Returns the status, or the error."""
        body = f"{balancer.name} {uuid.uuid4()}"
        self.sent.append(body)
        try:
            connection.request("POST", path, body, {"Host": f"{WEB}.example.com"})
            response = connection.getresponse()
            response.read()
        except (OSError, http.client.HTTPException) as error:
            return repr(error)
        return response.status

    def assert_posts_succeed(self, clients, count=REQUESTS):
        def send(client):
            return [(client[0].name, self.post(*client)) for _ in range(count)]

        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            results = [result for each in pool.map(send, clients) for result in each]
        self.assertEqual([result for result in results if result[1] != 200], [])

    def assert_each_post_arrived_once(self):
        with timing.never_retried():
            self.assertCountEqual(self.record.read_text().splitlines(), self.sent)

    def assert_power_loss_fails_no_request(self):
        clients = [(each, self.connect(each)) for each in self.scene.balancers * CLIENTS]
        self.assert_posts_succeed(clients)  # a balancer could now have idle connections
        self.rack.hosts[-1].sh("ip link set eth0 down")
        self.rack.hosts[-1].kill_all()
        self.assert_posts_succeed(clients)
        self.assert_each_post_arrived_once()

    @timing.test(limit=0.5)  # half of the recipes' connect timeout
    def test_no_request_fails_after_a_host_has_lost_power(self):
        self.start_scene()
        self.assert_power_loss_fails_no_request()

    if packages.conda_command("nginx") and not packages.prefers_conda():
        @timing.test(limit=0.5)
        def test_current_nginx_fails_no_request_after_a_host_has_lost_power(self):
            """Unlike Debian's nginx, it reuses connections by default."""
            self.start_scene(prefer_conda=True, with_traefik=False)
            self.assert_power_loss_fails_no_request()

    @timing.test(limit=0.5)
    def test_each_balancer_forwards_more_requests_than_it_has_ports(self):
        self.start_scene(instances=1)
        clients = [(each, self.connect(each)) for each in self.scene.balancers]
        for edge in self.scene.fed, self.scene.resolving:
            # This is below the default range, in which the setup has left ports in TIME_WAIT.
            edge.host.sh(f"echo 20001 {20000 + PORTS} >/proc/sys/net/ipv4/ip_local_port_range")
        for _ in range(PORTS // BURST + 1):
            self.assert_posts_succeed(clients, BURST)
            time.sleep(PORT_REUSE_DELAY)  # limits the rate
        self.assert_each_post_arrived_once()

    @timing.test(limit=0.5)
    def test_a_post_that_was_sent_is_not_repeated(self):
        self.start_scene()
        for balancer in self.scene.balancers:
            status = self.post(balancer, self.connect(balancer), "/abort")
            self.assertEqual(status, 502, balancer.name)
        self.assert_each_post_arrived_once()
