"""nginx and HAProxy with the DNS settings of the manual, and large DNS responses."""

import socket

from tests.harness.dns_client import Client
from tests.harness.dns_client import RESOLVED
from tests.harness.dns_client import WEB
from tests.harness.dns_client import ips
from tests.harness.dns_client import manual
from tests.harness.dns_client import offer
from tests.harness.dns_client import serve
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import until


def start_haproxy(client):
    client.install("haproxy")
    client.append("/etc/haproxy/haproxy.cfg", manual("/etc/haproxy/haproxy.cfg, at the end"))
    client.start("haproxy")


def servers_of_haproxy(client):
    """Those in use, as IP:PORT."""
    with socket.socket(socket.AF_UNIX) as connection:
        if connection.connect_ex(f"{client.root}/run/haproxy/admin.sock"):
            return None
        connection.sendall(b"show servers state web\n")
        rows = [line.split() for line in connection.makefile().readlines()[2:-1]]
    return sorted(f"{row[4]}:{row[18]}" for row in rows if row[5] == "2" and row[4] != "-")


class BalancersTest(RackTest):
    def test_balancers_follow_a_service_that_dies_drains_and_returns(self):
        client = Client(self.rack)
        client.host.start()
        first, second = self.rack.start(2)[1:]
        running = {host: serve(host) for host in (first, second)}
        client.install("nginx")
        client.follow_manual("/etc/nginx/conf.d/web.conf")
        client.start("nginx")
        start_haproxy(client)

        def all_use(*some):
            client.finds(ips(some), WEB)
            until(lambda: servers_of_haproxy(client), [f"{ip}:8080" for ip in ips(some)])
            for port in 80, 8000:
                until(lambda: client.requests(port), [f"200 {ip}" for ip in ips(some)])

        all_use(first, second)
        running[first].kill()
        all_use(second)
        running[second].terminate()
        client.host.says("services web --status draining --expect 1", 0)
        all_use(second)
        running[first] = serve(first)
        all_use(first)
        running[first].kill()
        running[second].kill()
        until(lambda: client.dig(WEB).status, "NXDOMAIN")
        until(lambda: client.requests(80), ["502"])
        serve(second)
        all_use(second)

    def test_120_instances_are_truncated_over_plain_udp_and_complete_with_edns_or_tcp(self):
        """40 members, each with three ports, and with a long name as AWS gives it."""
        clients = [Client(self.rack), Client(self.rack)]
        for client in clients:
            client.host.start()
        servers = [self.rack.add("--profile=wan") for _ in range(40)]
        ports = (8080, 8081, 8082)
        for host in servers:
            host.name = f"ip-{host.ip.replace('.', '-')}.eu-west-1.compute.internal"
            host.launch()
        meet([client.host for client in clients] + servers)
        for host in servers:
            for port in ports:
                offer(host, f"web:{port}")
        records = [f"1 1 {port} {host.name}.node.muster.internal."
                   for host in servers for port in ports]
        for client in clients:
            client.finds(records, WEB, "SRV", "+tcp")

        def cut(client):
            answer = client.dig(WEB, "+noedns", "+ignore")
            assert answer.is_cut and len(answer.records()) == 29, answer.text
            return answer.records()

        client = clients[0]
        assert cut(client) == cut(client) != cut(clients[1])
        large = client.dig(WEB, "SRV", "+bufsize=32767", "+ignore")
        assert not large.is_cut and large.records() == sorted(records), large.text
        assert large.records("ADDITIONAL") == ips(servers), large.text
        start_haproxy(client)
        until(lambda: servers_of_haproxy(client),
              sorted(f"{host.ip}:{port}" for host in servers for port in ports))

        # glibc retries over TCP, and musl does not. dnsmasq empties a truncated response.
        client.start_dnsmasq()
        until(client.glibc, ips(servers))
        assert client.musl() == []
        client = clients[1]
        client.install("systemd-resolved")
        client.follow_manual(RESOLVED)
        client.start("systemd-resolved")
        until(client.glibc, ips(servers))
        found = []  # musl gives up after 5 s
        until(lambda: found.extend(client.musl()) or bool(found))
        assert len(found) == 29 and set(found) < set(ips(servers)), found
