"""Every recipe retries a connection that could not be made, and never repeats a POST."""

import concurrent.futures
import http.client
import sys
import uuid
from pathlib import Path

from model import WEB
from model import WEB_PORT
from model import Instance
from scene import RemovedRackTest
from scene import Scene
from tests.harness import timing
from tests.life.rack import DEADLINE
from tests.life.rack import meet

BACKEND = [sys.executable, "-IS", str(Path(__file__).with_name("recording_backend.py"))]
CLIENTS = 3  # for each balancer
REQUESTS = 3  # for each client and step
CLIENT_TIMEOUT = 40  # seconds; less than nginx's default connect timeout


class CrashTest(RemovedRackTest):
    def start_scene(self):
        """The failure detection timeout is so long that only retries can save a request."""
        self.scene, self.sent = Scene(self.rack), []
        self.record = Path(self.rack.folder) / "posts"
        for number in 3, 4:
            host = self.scene.add_host()
            host.start()
            host.spawn(*host.command(
                f"run --service {WEB}:{WEB_PORT} --check http:/ --check-timeout {DEADLINE}s --",
                *BACKEND, str(self.record), host.ip, str(WEB_PORT)))
            self.scene.model.add(Instance(WEB, number, host.ip, WEB_PORT))
        self.scene.model.note_change()
        meet(self.rack.hosts)
        self.scene.fed.host.succeeds("wait --for service=web>=2")
        self.scene.start_balancers()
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

    def assert_posts_succeed(self, clients):
        def send(client):
            return [(client[0].name, self.post(*client)) for _ in range(REQUESTS)]

        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            results = [result for each in pool.map(send, clients) for result in each]
        self.assertEqual([result for result in results if result[1] != 200], [])

    def assert_each_post_arrived_once(self):
        self.assertCountEqual(self.record.read_text().splitlines(), self.sent)

    @timing.test(limit=0.5)  # half of the recipes' connect timeout
    def test_no_request_fails_after_a_host_has_lost_power(self):
        self.start_scene()
        clients = [(each, self.connect(each)) for each in self.scene.balancers * CLIENTS]
        self.assert_posts_succeed(clients)  # a balancer could now have idle connections
        self.rack.hosts[-1].sh("ip link set eth0 down")
        self.rack.hosts[-1].kill_all()
        self.assert_posts_succeed(clients)
        self.assert_each_post_arrived_once()

    @timing.test(limit=0.5)
    def test_a_post_that_was_sent_is_not_repeated(self):
        self.start_scene()
        for balancer in self.scene.balancers:
            status = self.post(balancer, self.connect(balancer), "/abort")
            self.assertEqual(status, 502, balancer.name)
        self.assert_each_post_arrived_once()
