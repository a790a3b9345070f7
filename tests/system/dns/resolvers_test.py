"""Host resolvers with the settings of the manual, and what `muster doctor` reports about them."""

import collections

from tests.harness import timing
from tests.harness import unpacked
from tests.harness.dns_client import Client
from tests.harness.dns_client import DNSMASQ
from tests.harness.dns_client import RESOLVED
from tests.harness.dns_client import WEB
from tests.harness.dns_client import ips
from tests.harness.dns_client import manual
from tests.harness.dns_client import offer
from tests.harness.rack import RackTest
from tests.harness.rack import until

OTHER_NAME, OTHER_IP = "www.example.com", "192.0.2.1"
RESOLVER_STALL = 0.5  # seconds; a resolver gives up on a server that responds much later


class Site:
    """A client, and two hosts with `web`. One of them is also the ordinary name server."""

    def __init__(self, rack, config=None):
        self.client = Client(rack, config)
        self.client.host.start()
        self.servers = rack.start(2)[1:]
        for host in self.servers:
            offer(host)

    def start_name_server(self):
        host = self.servers[0]
        host.spawn(*unpacked.command("dnsmasq"), "--no-daemon", "--conf-file=/dev/null",
                   "--no-resolv", "--local=/#/", f"--host-record={OTHER_NAME},{OTHER_IP}")
        return host.ip

    def look_ups_follow_the_service(self, test):
        """Also shows that the resolver caches neither an answer nor a missing name."""
        client = self.client
        until(client.glibc, ips(self.servers))
        until(client.musl, ips(self.servers))
        for look_up in client.glibc, client.musl:
            until(lambda: look_up(OTHER_NAME), [OTHER_IP])
        until(lambda: client.run(*unpacked.command("dig"), "+short", OTHER_NAME), f"{OTHER_IP}\n")
        timing.run(test.id(), self.first_look_up_shows_each_change, RESOLVER_STALL)

    def first_look_up_shows_each_change(self):
        self.set_up(self.servers)
        until(self.client.glibc, ips(self.servers))
        for left in self.servers[1:], [], self.servers[:1]:
            self.set_up(left)
            assert self.client.glibc() == ips(left)

    def set_up(self, some):
        """The service is up on these hosts, and down on the others."""
        for host in self.servers:
            offer(host, body='{"status": "%s"}' % ("up" if host in some else "down"))
        self.client.finds(ips(some), WEB)


def doctor_is_content(client):
    client.doctor_says("resolver ok applications can resolve")


def start_without_and_with(client, name, path):
    client.start(name)
    until(lambda: client.glibc(OTHER_NAME), [OTHER_IP])
    client.doctor_says(path, *manual(path).splitlines())
    client.follow_manual(path)
    client.start(name)


class ResolversTest(RackTest):
    def test_lookups_through_dnsmasq_follow_the_service(self):
        site = Site(self.rack)
        client = site.client
        client.install("dnsmasq")
        client.write("/etc/dnsmasq.d/site.conf", f"server={site.start_name_server()}\n")
        start_without_and_with(client, "dnsmasq", DNSMASQ)
        site.look_ups_follow_the_service(self)
        doctor_is_content(client)
        client.append("/etc/dnsmasq.conf", "stop-dns-rebind\n")
        client.start("dnsmasq")
        until(client.glibc, ips(site.servers[:1]))

    def test_lookups_through_unbound_follow_the_service(self):
        site = Site(self.rack)
        client = site.client
        client.install("unbound")
        # In place of the Internet. Its answers are not signed.
        client.write("/etc/unbound/unbound.conf.d/site.conf", f"""
            server:
              domain-insecure: "example.com"
            forward-zone:
              name: "."
              forward-addr: {site.start_name_server()}
            """)
        start_without_and_with(client, "unbound", "/etc/unbound/unbound.conf.d/muster.conf")
        site.look_ups_follow_the_service(self)
        doctor_is_content(client)

    def test_lookups_through_systemd_resolved_follow_the_service(self):
        site = Site(self.rack)
        client = site.client
        client.install("systemd-resolved")
        # networkd leaves the servers of a link in this file.
        link = int(client.python("import socket; print(socket.if_nametoindex('eth0'))"))
        client.write(f"/run/systemd/netif/links/{link}",
                     "ADMIN_STATE=configured\nOPER_STATE=routable\n"
                     f"DNS={site.start_name_server()}\n")
        start_without_and_with(client, "systemd-resolved", RESOLVED)
        site.look_ups_follow_the_service(self)
        doctor_is_content(client)

    @timing.test(RESOLVER_STALL)  # resolved would change to the other server
    def test_doctor_reports_a_global_dns_server_that_breaks_systemd_resolved(self):
        site = Site(self.rack)
        client, server = site.client, site.start_name_server()
        client.install("systemd-resolved")
        client.append("/etc/systemd/resolved.conf", f"DNS={server}\n")
        client.follow_manual(RESOLVED)
        client.start("systemd-resolved")
        until(lambda: client.glibc(OTHER_NAME), [OTHER_IP])
        client.finds(ips(site.servers), WEB)
        assert client.glibc() == []
        client.doctor_says("DNS=", server, "dnsmasq")

    def test_the_dnsmasq_setup_that_doctor_suggests_works_on_a_host_without_a_resolver(self):
        site = Site(self.rack)
        client, server = site.client, site.start_name_server()
        client.write("/etc/resolv.conf", f"nameserver {server}\n")
        until(lambda: client.glibc(OTHER_NAME), [OTHER_IP])
        lines = manual(DNSMASQ) + manual(f"{DNSMASQ}, at the end").replace("10.0.0.2", server)
        client.doctor_says(lines)
        client.install("dnsmasq")
        client.write(DNSMASQ, lines)
        client.start("dnsmasq")
        client.follow_manual("/etc/resolv.conf")
        site.look_ups_follow_the_service(self)
        for kind in "service", "near":
            client.append("/etc/resolv.conf", f"search example.com {kind}.muster.internal\n")
            until(lambda: [client.glibc("web"), client.musl("web")], [ips(site.servers[:1])] * 2)
            if kind == "service":
                doctor_is_content(client)
        client.doctor_says("overrides 'search service.muster.internal'")

    def test_the_agent_as_first_name_server_serves_glibc_and_doctor_names_the_limits(self):
        site = Site(self.rack, 'dns = "127.0.0.2:53"')
        client = site.client
        client.write("/etc/resolv.conf",
                     f"nameserver 127.0.0.2\nnameserver {site.start_name_server()}\n")
        until(client.glibc, ips(site.servers))
        until(lambda: client.glibc(OTHER_NAME), [OTHER_IP])
        doctor_is_content(client)
        client.doctor_says("only with glibc")
        client.append("/etc/resolv.conf", "options rotate\n")
        client.doctor_says("remove 'rotate'")

    def test_glibc_prefers_near_addresses_in_its_subnet(self):
        client = Client(self.rack)
        client.host.start()
        client.start_dnsmasq()
        servers = [self.rack.add() for _ in range(4)]
        for host in servers:
            host.start()
            offer(host)
        until(client.glibc, ips(servers))

        def firsts():
            return collections.Counter(client.python(
                "import socket\nfor _ in range(200): "
                f"print(socket.getaddrinfo('{WEB}', 80)[0][4][0])").split())

        # 10.22.0.1 shares 30 bits with .2 and .3, and 29 with .4 and .5.
        near = firsts()
        assert sorted(near) == ips(servers[:2]), near
        client.host.sh("ip address add 10.23.0.1/24 dev eth0\n"
                       "ip route replace 10.22.0.0/24 dev eth0 src 10.23.0.1")
        far = firsts()
        assert sorted(far) == ips(servers), far
        for where, count in (("in the subnet", near), ("from another subnet", far)):
            print(f"first of 4 addresses, {where}: {sorted(count.items())}")
