"""A substitute for CoreDNS, for headless services only: cluster_dns.py CA_FILE TOKEN"""

import json
import socket
import ssl
import struct
import sys
import urllib.request

SLICES = ("https://10.0.1.12:6443/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
          "?labelSelector=kubernetes.io/service-name=")
DOMAIN = b"\7default\3svc\7cluster\5local"
HEADER_BYTES, TYPE_A, NOERROR, NXDOMAIN = 12, 1, 0x8580, 0x8583


def addresses(service: str) -> list[str]:
    ca_file, token = sys.argv[1:]
    request = urllib.request.Request(SLICES + service, headers={"Authorization": f"Bearer {token}"})
    with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=ca_file)) as got:
        return [endpoint["addresses"][0] for each in json.load(got)["items"]
                for endpoint in each.get("endpoints") or [] if endpoint["conditions"]["ready"]]


def respond(query: bytes) -> bytes:
    end = query.index(0, HEADER_BYTES)
    length, name = query[HEADER_BYTES], query[HEADER_BYTES + 1:end]
    found = addresses(name[:length].decode()) if name[length:] == DOMAIN else []
    records = [struct.pack("!HHHIH", 0xc000 | HEADER_BYTES, TYPE_A, 1, 5, 4) + socket.inet_aton(ip)
               for ip in found if query[end + 2] == TYPE_A]
    header = query[:2] + struct.pack("!5H", NOERROR if found else NXDOMAIN, 1, len(records), 0, 0)
    return header + query[HEADER_BYTES:end + 5] + b"".join(records)


with socket.socket(type=socket.SOCK_DGRAM) as server:
    server.bind(("10.0.1.12", 53))
    while True:
        packet, client = server.recvfrom(512)
        server.sendto(respond(packet), client)
