"""The agent's image, alone and in the Compose file."""

import json
import re

from tests.harness import recipes
from tests.harness.rack import TIMEOUT
from tests.system.containers.case import IMAGE
from tests.system.containers.case import PAGE
from tests.system.containers.case import ContainerTest

VOLUME = "/var/lib/muster"
WAIT = f"muster wait {TIMEOUT} --for"


def socket_flags(container):
    return re.search(rf"\| {container} \| `(.*)` \|", recipes.source(f"src/manual/{PAGE}.md"))[1]


class ImageTest(ContainerTest):
    def start_agent(self, flags, command=""):
        """Replaces the container, and returns its member's ID."""
        self.node.run(f"""docker stop muster && docker rm muster
            docker run --detach --name muster --hostname box {flags} {IMAGE} {command}
            docker exec muster {WAIT} 'count>=1' || {{ docker logs muster; false; }}""")
        return json.loads(self.node.run("docker exec muster muster member box -o json"))["id"]

    def test_an_encrypted_agent_joins_with_host_networking_and_with_published_ports(self):
        self.start_peer()
        for recipe in "--network host", "--publish 7946", "--publish 7946":
            self.type(recipe)
            self.peer_sees("count==2")
            self.on_peer("send hello --wait all")
            self.on_peer("keys rotate")
            self.node.run(f"docker exec muster muster send hello --wait all {TIMEOUT}")
            self.node.run("docker stop muster; docker rm muster")
            self.peer_sees("count==1")
            # The next agent gets another internal address.
            self.node.run("docker run --detach pause:local")

    def test_any_user_keeps_its_identity_on_a_volume(self):
        self.node.run("install -d -o 1000 own")
        for user, volume in (("1000", "v1000"), ("nobody", "nobody"), ("0", "root"),
                             ("100:5", "v100"), ("1000:1000", "$PWD/own")):
            flags = f"--user {user} --volume {volume}:/var/lib/muster --cap-drop ALL --read-only"
            assert self.start_agent(flags) == self.start_agent(flags, "agent")
        self.node.run("docker exec muster muster restart")

    def test_another_user_gets_its_key_and_config(self):
        flags = "--user 1000 --volume data:/var/lib/muster"
        self.node.run(f"""echo 'cluster = "mounted"' >config
            docker run --rm --interactive {flags} {IMAGE} \
              install -D -m 600 /dev/stdin /var/lib/muster/uid-1000/keys <cluster.key""")
        self.start_agent(f"{flags} --volume $PWD/config:/etc/muster/muster.toml")
        status = self.node.run("docker exec muster sh -ec "
                               "'muster config check; muster restart; muster status'")
        assert "on, key" in status and "mounted" in status

    def test_the_command_lines_of_the_image_without_an_entry_point_still_work(self):
        version = self.node.run("muster --version")
        for command in ("muster --version", "/usr/bin/muster --version", "--version",
                        "sh -c 'muster --version'"):
            assert self.node.run(f"docker run --rm {IMAGE} {command}") == version
        self.start_agent("--user 1000", "muster agent --data-dir /var/lib/muster/own")
        self.node.run("chown 100 cluster.key")
        self.start_agent("--entrypoint muster -v $PWD/cluster.key:/var/lib/muster/keys", "agent")
        assert "on, key" in self.node.run("docker exec --user 1000:101 muster muster status")
        self.start_agent(f"--entrypoint muster {socket_flags('Agent')}", "agent")
        assert self.node.run("docker exec muster stat -c %a /var/lib/muster /run/muster") == (
            "700\n755")
        assert "box" in self.node.run(
            f"docker run --rm --user 1000 {socket_flags('Application')} {IMAGE} muster members")

    def test_root_keeps_the_group_of_the_socket_and_can_switch_users(self):
        for command in ("setpriv --reuid muster --regid muster --init-groups muster agent",
                        "sh -c 'chown 0 /var/lib/muster; exec muster agent'"):
            self.start_agent("--user 0", command)
            assert self.node.run(f"docker exec muster stat -c %g {VOLUME}/agent.sock") == "101"

    def test_a_volume_with_a_key_becomes_private_at_any_path(self):
        self.node.run(f"""docker run --rm --interactive --volume data:{VOLUME} {IMAGE} \
            install -m 600 /dev/stdin {VOLUME}/keys <cluster.key; chown 100 cluster.key""")
        for path, mounts in (("/data", "-v data:/data"), (
                VOLUME, f"--tmpfs {VOLUME}:uid=100 -v $PWD/cluster.key:{VOLUME}/keys")):
            self.start_agent(
                f"{mounts} -e MUSTER_DATA_DIR={path}/ -e MUSTER_AGENT={path}/agent.sock")
            assert self.node.run(f"docker exec muster stat -c %a {path}") == "700"

    def test_the_entry_point_distinguishes_programs_and_preserves_the_environment(self):
        run = f"docker run --rm --network none -e LC_ALL=en_US.UTF-8 -e a.b=c {IMAGE}"
        assert self.node.run(f"{run} printenv LC_ALL a.b 2>&1") == "en_US.UTF-8\nc"
        assert self.node.run(f"{run} missing || echo $?") == "127"
        assert "muster join" in self.node.run(f"{run} join --help")
        assert "muster keys" in self.node.run(f"{run} keys list --help")


class ComposeTest(ContainerTest):
    def expect_instances(self, count):
        for agent in "web-2", "web-1":
            self.node.expect(f"docker compose exec {agent} {WAIT} 'service=web=={count}'")

    def test_the_cluster_recovers_from_killed_agents(self):
        self.save("compose.yaml")
        self.type("docker compose up")
        self.expect_instances(2)
        self.node.run("docker compose kill web-2; docker compose up --detach --wait")
        self.expect_instances(3)

        # After a crash, Docker restarts the agent automatically.
        inspect = "docker inspect $(docker compose ps --all --quiet web-1) --format"
        self.node.run(f"kill -KILL $({inspect} '{{{{.State.Pid}}}}')")
        self.node.expect(f"{inspect} '{{{{.RestartCount}}}}'", "1")
        self.expect_instances(3)

        # web-1 misses the departure of the others, and then starts alone.
        self.node.run("docker compose stop web-1; docker compose down; docker compose up -d web-1")
        self.node.expect("! docker compose exec web-1 muster status --check 2>&1", "isolated")
        for name in "web-2", "web-3":
            self.node.run(f"docker compose exec web-1 muster force-leave {name} {TIMEOUT}")
        self.node.expect("docker compose exec web-1 muster status --check")
