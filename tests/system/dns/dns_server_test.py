"""The responses of the agent's DNS server, also during partitions, restarts and upgrades."""

import os
import re
import subprocess
import sys

from tests.compat import releases
from tests.harness.dns_client import CONFIG
from tests.harness.dns_client import Client
from tests.harness.dns_client import MANUAL
from tests.harness.dns_client import WEB
from tests.harness.dns_client import ips
from tests.harness.dns_client import manual
from tests.harness.dns_client import offer
from tests.harness.dns_client import serve
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import ReleasedTest
from tests.harness.rack import read
from tests.harness.rack import until
from tests.harness.rack import with_tolerance

MUSTER_PORT = ("udp dport 7946", "tcp dport 7946", "tcp sport 7946")
FIRST_FORMAT_WITH_DNS = 3

# Sends queries until a file exists. It retries none, and prints each result.
ASKER = f"""
import os, socket, struct, sys, time
query = struct.pack(">6H", 7, 0, 1, 0, 0, 0)
query += b"\\3web\\7service\\6muster\\10internal\\0\\0\\1\\0\\1"
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.settimeout({DEADLINE})
udp.connect(("127.0.0.1", 8600))
for _ in range({DEADLINE} * 1000):
    if os.path.exists(sys.argv[1]):
        break
    udp.send(query)
    answer = udp.recv(512)
    print("rcode", answer[3] & 15, "records", answer[7], flush=True)
    time.sleep(0.005)
"""


class DnsServerTest(RackTest):
    def test_the_first_dig_commands_of_the_manual_work(self):
        client = Client(self.rack)
        client.write(CONFIG, "")
        client.host.start()
        server = self.rack.start(1)[1]
        offer(server)
        client.write(CONFIG, manual(CONFIG))
        client.host.says("restart", 0)
        addresses, ports = (line.split() for line in re.findall(r"^dig (.*?) +#", MANUAL, re.M))
        until(lambda: client.dig(*addresses).text, f"{server.ip}\n")
        assert client.dig(*ports).text == "1 1 8080 n2.node.muster.internal.\n"

    def test_consul_style_names_resolve(self):
        client = Client(self.rack, manual(f"{CONFIG}, in place of Consul", "from-consul"))
        client.host.start()
        primary, replica = self.rack.start(2)[1:]
        offer(primary, "db:5432", '{"status": "up", "tags": {"role": "primary"}}')
        offer(replica, "db:5433")
        for domain in "consul", "dc1.consul", "dc1.dc.consul":
            targets = [f"1 1 5432 n2.node.{domain}.", f"1 1 5433 n3.node.{domain}."]
            client.finds(ips([primary, replica]), f"db.service.{domain}")
            client.finds([primary.ip], f"primary.db.service.{domain}")
            client.finds(targets, f"_db._tcp.service.{domain}", "SRV")
            client.finds(targets[:1], f"_db._primary.service.{domain}", "SRV")
            client.finds([replica.ip], f"n3.node.{domain}")
            client.finds(["10.0.1.11"], f"0a00010b.addr.{domain}")
        assert client.dig("db.service.dc2.consul").status == "NXDOMAIN"
        assert client.dig("db.service.muster.internal").status == "REFUSED"

    @with_tolerance(4)
    def test_during_a_partition_dns_and_feed_list_the_same_instances(self):
        client = Client(self.rack)
        client.host.start()
        servers = self.rack.start(3)[1:]
        running = [serve(host) for host in servers]
        file = f"{self.rack.folder}/upstream"
        client.host.spawn(*client.host.command(f"feed nginx --service web --to {file}"))

        def both_have(some):
            client.finds(ips(some), WEB)
            until(lambda: sorted(re.findall(r"([\d.]+):8080", read(file))), ips(some))

        def is_stale():
            answer = client.dig(WEB)
            assert answer.records(), answer.text
            return "EDE: 3 (Stale Answer)" in answer.text

        both_have(servers)
        client.host.drop(*MUSTER_PORT)
        until(lambda: is_stale() and "kept" in client.host.get("/v1/services"))
        both_have(servers)
        running[2].kill()
        both_have(servers[:2])
        # No server answers now. Both keep their last list.
        client.host.drop("iif eth0")
        until(lambda: is_stale() and not client.host.get("/v1/services").get("kept"))
        both_have(servers[:2])
        client.finds([servers[0].ip], "n2.node.muster.internal")
        client.host.drop()
        until(is_stale, False)
        both_have(servers[:2])

    def test_an_agent_that_cannot_serve_dns_reports_the_cause_and_the_fix(self):
        host = self.rack.add()
        host.sh("ip address del ::1/128 dev lo")
        host.before = ["setpriv", "--bounding-set=-net_bind_service"]
        for flags, code, part in [
                ("--dns=127.0.0.1:53", 1, "requires the CAP_NET_BIND_SERVICE capability"),
                ("--dns=[::1]:8600", 1, "enable IPv6 on lo"),
                ("--dns=127.0.0.1:8600 --dns-near-min=0", 2, "it must be a number from 1 to")]:
            host.flags = flags.split()
            self.assertEqual(host.launch().wait(DEADLINE), code, flags)
            self.assertIn(part, host.log())

    def test_a_restart_loses_no_query(self):
        client = Client(self.rack)
        client.host.start()
        servers = self.rack.start(2)[1:]
        for host in servers:
            serve(host)  # if its member is not back within a second, the agent connects to it
        client.finds(ips(servers), WEB)
        results, end = f"{self.rack.folder}/results", f"{self.rack.folder}/end"
        asker = client.host.spawn("sh", "-c", f'exec "$@" > {results}', "-", sys.executable, "-c",
                                  ASKER, end)
        for _ in range(3):
            count = len(read(results))
            until(lambda: len(read(results)) > count)
            client.host.says("restart", 0)
        count = len(read(results))
        until(lambda: len(read(results)) > count + 1000)
        os.mkdir(end)
        assert asker.wait(DEADLINE) == 0
        lines = read(results).splitlines()
        assert set(lines) == {"rcode 0 records 2"}, {line: lines.count(line) for line in set(lines)}


def install(program, client):
    """The next start or restart of the client's agent runs this program."""
    client.host.program = f"{client.root}/muster"
    subprocess.run(["install", program, f"{client.host.program}.new"], check=True)
    os.replace(f"{client.host.program}.new", client.host.program)


class DnsServerWithReleasesTest(ReleasedTest):
    def test_each_release_with_dns_responds_beside_this_program_and_after_an_upgrade(self):
        clients = [Client(self.rack)]
        for version, commit in releases.COMMITS.items():
            if version >= FIRST_FORMAT_WITH_DNS:
                clients.append(Client(self.rack))
                install(releases.all_programs()[commit], clients[-1])

        def all_find_all():
            for client in clients:
                client.finds(ips(self.rack.hosts), WEB)
                client.finds([f"1 1 8080 {host.name}.node.muster.internal."
                              for host in self.rack.hosts], WEB, "SRV", "+tcp")

        for host in self.rack.hosts:
            host.start()
            offer(host)
        all_find_all()
        for client in clients[1:]:
            install(self.rack.program, client)
            client.host.says("restart", 0)
            assert os.path.samefile(f"/proc/{client.host.agent.pid}/exe", client.host.program)
        all_find_all()

    def test_after_a_rollback_to_a_release_without_dns_the_port_is_closed(self):
        """The first release would keep a socket that it does not know, and never read it."""
        client = Client(self.rack)
        host = client.host
        install(self.rack.program, client)
        host.start()
        offer(host)
        client.finds([host.ip], WEB)
        install(self.first_release, client)
        said = host.muster("restart")
        assert not said.startswith("0 ") and "dns" in said, said
        assert client.dig(WEB).records() == [host.ip]

        client.write(CONFIG, "")
        host.says("restart", 0)
        assert os.path.samefile(f"/proc/{host.agent.pid}/exe", host.program)
        for transport in "+notcp", "+tcp":
            assert "connection refused" in (text := client.dig(WEB, transport).text), text

        install(self.rack.program, client)
        host.says("restart", 0)
        client.write(CONFIG, manual(CONFIG))
        host.says("restart", 0)
        client.finds([host.ip], WEB)
