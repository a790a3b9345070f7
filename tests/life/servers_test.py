"""What balancers get while members are missing (src/manual/services.md)."""

import re
import sys

from rack import RackTest
from rack import read
from rack import save
from rack import stays
from rack import until
from rack import with_tolerance
from tests.harness import agents

MUSTER_PORT = ("udp dport 7946", "tcp dport 7946", "tcp sport 7946")


class Balancer:
    """Each host serves `web`. The first one feeds a file."""

    def __init__(self, rack, count):
        for host in rack.start(count):
            host.server = host.spawn(sys.executable, agents.WEB_SERVER, "0.0.0.0:8080")
            host.offer_web()
        self.host = rack.hosts[0]
        self.file = f"{rack.folder}/upstream"
        self.host.spawn(*self.host.command(f"feed nginx --service web --to {self.file}"))
        self.gets(*range(1, count + 1))

    @staticmethod
    def numbers(text):
        return sorted(map(int, re.findall(r"10\.22\.0\.(\d+):8080", text)))

    def fed(self):
        return self.numbers(read(self.file))

    def gets(self, *numbers):
        until(self.fed, list(numbers))
        until(lambda: self.numbers(str(self.host.get("/v1/sd/prometheus"))), list(numbers))


class ServersTest(RackTest):
    @with_tolerance()
    def test_the_dead_server_of_a_pair_goes_and_stays_out(self):
        balancer = Balancer(self.rack, 2)
        self.rack.hosts[1].power_off()
        balancer.gets(1)
        stays(balancer.fed, [1], seconds=7)

    @with_tolerance()
    def test_servers_stay_while_only_musters_port_is_blocked(self):
        balancer = Balancer(self.rack, 3)
        balancer.host.drop(*MUSTER_PORT)
        stays(balancer.fed, [1, 2, 3])
        until(lambda: "2 of their servers accept connections and stay" in balancer.host.log())
        balancer.gets(1, 2, 3)
        self.rack.hosts[2].server.kill()
        balancer.gets(1, 2)
        balancer.host.drop()
        until(lambda: "kept" in balancer.host.get("/v1/services"), False)
        balancer.gets(1, 2)

    @with_tolerance()
    def test_without_a_doubt_the_member_list_counts(self):
        balancer = Balancer(self.rack, 3)
        self.rack.hosts[2].kill()
        balancer.gets(1, 2)

    @with_tolerance()
    def test_after_a_start_the_servers_of_the_last_list_are_asked(self):
        balancer = Balancer(self.rack, 3)
        save(self.rack.hosts)
        until(lambda: read(f"{balancer.host.data}/servers.jsonl").count("web"), 2)
        for host in self.rack.hosts:
            host.kill()
        self.rack.hosts[2].power_off()
        balancer.host.start()
        balancer.gets(1, 2)

    def test_a_server_follows_its_host(self):
        balancer = Balancer(self.rack, 2)
        self.rack.hosts[1].move("10.22.0.22")
        balancer.gets(1, 22)
        self.rack.hosts[1].server.kill()
        balancer.gets(1)
        self.rack.hosts[1].spawn(sys.executable, agents.WEB_SERVER, "10.22.0.22:8080")
        balancer.gets(1, 22)
