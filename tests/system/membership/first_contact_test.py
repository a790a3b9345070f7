"""Commands in the first seconds of a host."""

import contextlib

from tests.harness import agents
from tests.harness import timing
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import stays
from tests.harness.rack import until


class FirstContactTest(RackTest):
    @timing.test(limit=0.15)
    def test_a_held_request_is_answered_within_the_timeout_of_its_command(self):
        for line in "members", "services", "retained", "member n1", "wait --for count>=1":
            host = self.rack.add()
            host.flags = ["--join=10.22.0.99"]
            host.start()
            said = host.muster(f"{line.replace('n1', host.name)} --timeout 1s")
            self.assertRegex(said, "^0 .*warning: ", line)
            host.kill()

    def test_a_timeout_header_must_be_a_duration(self):
        [host] = self.rack.start(1)
        with contextlib.closing(agents.Connection(host.socket)) as connection:
            connection.request("GET", "/v1/members", headers={"Muster-Timeout": "soon"})
            response = connection.getresponse()
            self.assertEqual(response.status, 400)
            self.assertIn("Muster-Timeout: 1500ms", response.read().decode())

    @timing.test(limit=0.5)
    def test_the_first_join_succeeds_although_the_first_host_changes_its_address(self):
        first, second = self.rack.add(), self.rack.add()
        first.flags, second.flags = [], []
        first.sh("ip link add nat0 up type veth peer name peer0; ip link set peer0 up; "
                 "ip address add 10.0.2.15/24 dev nat0; ip route replace default dev nat0")
        first.start()
        second.start()
        self.assertEqual(first.members(), ["n1 10.0.2.15"])
        second.succeeds("join", first.ip)
        meet([first, second])

    @timing.test(limit=0.5)
    def test_a_peer_that_never_responded_does_not_fix_the_address_of_the_first_host(self):
        first, second = self.rack.add(), self.rack.add()
        first.flags, second.flags = [], []
        for host in first, second:
            host.sh("ip link add nat0 up type veth peer name peer0; ip link set peer0 up; "
                    "ip address add 10.0.2.15/24 dev nat0; ip route replace default dev nat0")
            host.start()
        first.says("join 10.23.0.9", 1)
        self.assertEqual(first.members(), ["n1 10.0.2.15"])
        second.succeeds("join", first.ip)
        meet([first, second])

    def test_a_local_member_does_not_move_the_first_host_away_from_its_seeds(self):
        first = self.rack.add()
        first.flags = ["--join=10.22.0.50"]
        first.sh("ip link add nat0 up type veth peer name peer0; ip link set peer0 up; "
                 "ip address add 10.0.2.15/24 dev nat0; ip route replace default dev nat0")
        first.start()
        first.spawn(self.rack.program, "agent", "--name=local", "--profile=local",
                    "--bind=0.0.0.0:7947", "--advertise=10.0.2.15:7947", "--join=127.0.0.1",
                    f"--data-dir={self.rack.folder}/local")
        until(first.members, ["local 10.0.2.15", "n1 10.22.0.1"])
        stays(first.members, ["local 10.0.2.15", "n1 10.22.0.1"], seconds=1)

    def test_a_join_through_a_name_with_many_addresses(self) -> None:
        [first], second = self.rack.start(1), self.rack.add()
        unroutable = [f"10.23.{i // 200}.{i % 200 + 1}" for i in range(257)]
        file = f"{self.rack.folder}/hosts"
        with open(file, "w", encoding="utf-8") as hosts:
            hosts.writelines(f"{ip} seeds.test\n" for ip in [*unroutable[:32], first.ip])
            hosts.writelines(f"{ip} more.test\n" for ip in unroutable)
        second.flags = []
        second.before = ["unshare", "-m", "sh", "-ec",
                         f'mount --bind {file} /etc/hosts; exec "$@"', "sh"]
        second.start("RESOLV_MULTI=on")
        said = second.muster("join more.test")
        self.assertEqual(said.count("failed not tried"), 1, said)
        self.assertRegex(said, "^1 .*only 256 in total; pass the IP address")
        second.succeeds("join seeds.test")
        meet([first, second])
