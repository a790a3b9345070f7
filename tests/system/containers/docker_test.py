"""The two recipes for applications in Docker, with the agent on the host."""

from tests.system.containers.case import DEPLOYMENTS
from tests.system.containers.case import NGINX
from tests.system.containers.case import ON_PEER
from tests.system.containers.case import ContainerTest
from tests.system.containers.case import load_test

# As in muster.service.
START_AGENT = """install -d -o muster -g muster /var/lib/muster /run/muster
XDG_STATE_HOME=/var/lib MUSTER_SOCKET=/run/muster/agent.sock \
  setpriv --reuid muster --regid muster --clear-groups muster agent &>../agent.log &"""


class DockerTest(ContainerTest):
    def setUp(self):
        super().setUp()
        self.start_peer()
        self.node.run(f"{ON_PEER} muster run --service web:8080 -- "
                      "python3 -m http.server --bind 0.0.0.0 8080 &>../web.log &")
        self.node.run(START_AGENT)
        self.node.expect("muster status")
        self.type("--key-file cluster.key")
        self.peer_sees("service=web==1")

    def wait_for_a_request(self):
        """Otherwise, the next deployment could stop a container that the client has never used."""
        self.node.run("timeout 120 docker exec web sh -c "
                      "'until grep -q urllib /var/log/nginx/access.log; do sleep 0.1; done'")

    @load_test
    def test_deployments_of_an_unchanged_image_fail_no_request(self):
        self.save("/etc/muster/muster.toml", "[[service]]")
        self.save("/etc/dnsmasq.d/muster.conf")
        self.save("deploy.sh")
        assert "10.0.1.12 " in self.type("sh deploy.sh")
        assert "on, key" in self.node.run("muster status")
        assert "10.0.1.11 " in self.node.run(
            "docker network create own; docker run --rm --network own --dns 172.17.0.1 "
            "debian:12-slim getent hosts web.service.muster.internal")
        with self.no_failed_request(addresses=2):
            for _ in range(DEPLOYMENTS):
                self.node.run(f"sh deploy.sh {NGINX}")
                self.wait_for_a_request()
            # This image never listens.
            assert self.node.run("sh deploy.sh pause:local >&2 || echo $?") == "4"

    @load_test
    def test_deployments_with_muster_run_in_the_image_fail_no_request(self):
        self.save("Dockerfile")
        self.node.run('cp "$NODE_PACKAGE" .; echo peer >.dockerignore')
        self.type("--tag web")
        with self.no_failed_request(addresses=2):
            for _ in range(DEPLOYMENTS):
                self.wait_for_a_request()
                self.node.run("docker stop web")
                assert self.node.run("docker wait web") == "0"
                self.node.run("docker rm web")
                self.type("--tag web")
            self.wait_for_a_request()
        self.node.run("docker stop web")
        assert "none broken" in self.node.run("muster doctor")
        self.expect_advice_without_the_flags()

    def expect_advice_without_the_flags(self):
        self.node.run("docker rm web; sed -i 's|\"--check\", \"http:/\",||; "
                      "s|\"--stop-signal\", \"QUIT\",||' Dockerfile")
        self.type("--tag web")
        self.peer_sees("service=web==2")
        log = self.node.run("docker stop web; docker logs web 2>&1")
        assert "--check http:/PATH" in log and "--stop-signal QUIT" in log
