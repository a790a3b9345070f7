"""`near` names and `feed --near` prefer the local zone. The servers are HTTPS containers."""

import re
import shlex
import socket
import subprocess
import sys

from tests.harness import unpacked
from tests.harness.dns_client import CONFIG
from tests.harness.dns_client import Client
from tests.harness.dns_client import SERVER
from tests.harness.dns_client import WEB
from tests.harness.dns_client import manual
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import sh
from tests.harness.rack import until

NEAR = "web.near.muster.internal"
SITE = "web.example.com"
CA = "/etc/muster/ca.pem"
SERVERS = "/etc/nginx/web.servers"

NGINX = f"""
upstream web {{
  zone web 64k;
  include {SERVERS};
}}
server {{
  listen 80;
  location / {{
    proxy_pass https://web;
    proxy_set_header Host {SITE};
    proxy_ssl_name {SITE};
    proxy_ssl_verify on;
    proxy_ssl_trusted_certificate {CA};
  }}
}}
"""


def make_certificates(folder):
    new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
    sh(f"""cd {folder}; exec 2>openssl.log
        {new} -subj /CN=ca -keyout ca.key -out ca.pem
        {new} -subj /CN={SITE} -keyout web.key -out web.pem -CA ca.pem -CAkey ca.key \\
          -addext subjectAltName=DNS:{SITE} -addext basicConstraints=CA:FALSE""")


class Container:
    """A network namespace behind its host, which routes to it. The host itself has no port 443."""

    def __init__(self, client, number, check):
        host = self.host = client.host
        self.network = f"{host.network}-c{number}"
        subnet = f"10.23.{host.name[1:]}"
        self.ip = f"{subnet}.{number}"
        sh(f"ip netns add {self.network}")
        host.sh(f"""echo 1 >/proc/sys/net/ipv4/ip_forward
            ip link add c{number} up type veth peer name eth0 netns {self.network}
            ip address add {subnet}.254 peer {self.ip} dev c{number}""")
        sh(f"""ip -n {self.network} address add {self.ip} peer {subnet}.254 dev eth0
            ip -n {self.network} link set eth0 up
            ip -n {self.network} route add default via {subnet}.254""")
        for other in host.rack.hosts:
            if other is not host:
                other.sh(f"ip route add {self.ip} via {host.ip}")
        client.append(CONFIG, f"""
            [[service]]
            name = "web"
            port = 443
            address = "{self.ip}"
            check = "{check.format(ip=self.ip)}"
            check-host = "{SITE}"
            check-ca = "{CA}"
            check-timeout = "{DEADLINE}s"
            every = "1s"
            """)
        self.start()

    def start(self):
        rack = self.host.rack
        self.process = subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{self.network}", sys.executable, SERVER, "443",
             f"{rack.folder}/web.pem", f"{rack.folder}/web.key", SITE], stderr=subprocess.DEVNULL)
        rack.processes.append(self.process)

    def kill(self):
        self.process.kill()
        self.process.wait()


def add_host(rack, zone, near_min=1):
    config = manual(f"{CONFIG}, with a zone").replace('"fra"', f'"{zone}"')
    client = Client(rack, config.replace("min = 2", f"min = {near_min}"))
    client.write(CA, read(f"{rack.folder}/ca.pem"))
    return client


def start_nginx(client):
    client.install("nginx")
    client.write("/etc/nginx/conf.d/web.conf", NGINX)
    feed = client.host.command(f"feed nginx --service web --near --to {SERVERS}")
    said = client.run(*feed, "--once")
    assert "error" not in said, said
    client.start("nginx")
    reload = shlex.join([*unpacked.command("nginx"), "-s", "reload"])
    client.host.spawn(*feed, "--exec", reload)


class ZonesTest(RackTest):
    def test_requests_stay_in_their_zone_while_it_has_servers(self):
        make_certificates(self.rack.folder)
        front, fra, ams = (add_host(self.rack, zone) for zone in ("fra", "fra", "ams"))
        lon = add_host(self.rack, "lon", near_min=2)
        near = [Container(fra, number, "https:/health") for number in (1, 2)]
        far = [Container(ams, 1, "https://{ip}/health"), Container(lon, 1, "https:/health")]
        for host in self.rack.hosts:
            host.start()
        meet(self.rack.hosts)
        for client in front, ams:
            client.finds([each.ip for each in near + far], WEB)
            start_nginx(client)

        def uses(client, some):
            addresses = sorted(each.ip for each in some)
            client.finds(addresses, NEAR)
            names = [f"{socket.inet_aton(ip).hex()}.addr.muster.internal." for ip in addresses]
            answer = client.dig("_web._tcp.near.muster.internal", "SRV")
            assert answer.records() == [f"1 1 443 {name}" for name in names], answer.text
            assert answer.records("ADDITIONAL") == addresses, answer.text
            until(lambda: sorted(re.findall(r"([\d.]+):443", read(client.root + SERVERS))),
                  addresses)
            until(lambda: client.requests(80), [f"200 {ip}" for ip in addresses])

        uses(front, near)
        uses(ams, far[:1])
        lon.finds([each.ip for each in near + far], NEAR)  # its one server is below its minimum
        front.finds([fra.host.ip], f"{fra.host.name}.node.muster.internal")

        near[0].kill()
        uses(front, near[1:])
        near[1].kill()
        uses(front, far)
        uses(ams, far[:1])

        near[0].start()
        uses(front, near[:1])
        near[1].start()
        uses(front, near)

        front.host.says("tags set zone=ams", 0)
        uses(front, far[:1])
        lon.host.says("tags set zone=ams", 0)
        uses(front, far)
