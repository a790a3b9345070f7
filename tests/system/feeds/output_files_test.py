"""The content of the files that `muster feed` writes, and how it replaces them."""

import os
import subprocess

from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import read
from tests.harness.rack import sh
from tests.harness.rack import until


class OutputFilesTest(RackTest):
    def test_a_hosts_file_never_maps_local_host_names_to_another_member(self):
        own, other = self.rack.add(), self.rack.add()
        other.name = "LocalHost"
        for host, services in ((own, ["web"]), (other, ["web", "N1", "ip6-loopback"])):
            host.start()
            for name in services:
                assert host.get(f"/v1/services/{name}:80", "PUT", "{}").get("status") == "up"
        meet(self.rack.hosts)
        until(lambda: len(own.get("/v1/services?status=up")["services"]), 4)
        run = subprocess.run(
            ["unshare", "--uts", "sh", "-ec", 'hostname n1; exec "$@"', "-",
             *own.command("feed hosts --service '*' --allow-dots --to - --once")],
            capture_output=True, text=True, timeout=DEADLINE, check=True)
        assert run.stdout.splitlines()[1:] == ["10.22.0.1 n1 web", "10.22.0.2 web"], run.stdout
        assert "like IP addresses: 'LocalHost', 'N1', 'ip6-loopback';" in run.stderr, run.stderr

    def test_a_hosts_file_warns_about_names_that_differ_only_in_case(self) -> None:
        first, second = self.rack.start(2)
        # 'N2' has the same address as the member 'n2', so it changes no lookup.
        for host, name in (first, "web"), (second, "Web"), (second, "N2"):
            assert host.get(f"/v1/services/{name}:80", "PUT", "{}").get("status") == "up"
        first.says("services", 0, "3 instances: 3 up")
        first.says("feed hosts --service '*' --to - --once", 0, "10.22.0.1 n1 web",
                   "share their addresses: 'Web', 'web';")

    def test_a_feed_orders_haproxy_servers_independently_of_their_ids(self):
        host = self.rack.add()
        host.flags = []
        host.start()
        path = f"{self.rack.folder}/web.cfg"
        for port in (83, 82, 81, 84):
            host.get(f"/v1/services/web:{port}", "PUT", "{}")
            host.says(f"feed haproxy --service web --once --to {path}", 0)
        servers = [line.rpartition(":")[2] for line in read(path).splitlines()[2:]]
        assert servers == ["81 id 3", "82", "83 id 1", "84"], servers

    def test_a_feed_does_not_wait_for_an_inherited_lock(self):
        host = self.rack.add()
        host.flags = []
        host.start()
        host.get("/v1/services/web:80", "PUT", "{}")
        path = f"{self.rack.folder}/hosts"
        feed = host.command(f"feed hosts --service web --once --to {path}")
        printed = subprocess.check_output(["flock", path, *feed], stderr=subprocess.STDOUT,
                                          text=True, timeout=DEADLINE)
        assert printed == f"{path}: 1 instance is up\n", printed

    def test_a_file_that_cannot_be_replaced_is_overwritten_in_place(self):
        host, = self.rack.start(1)
        host.get("/v1/services/web:8080", "PUT", "{}")
        folder = self.rack.folder
        feed = " ".join(host.command("feed nginx --service web --once --check 'true'"))
        for name in "outside", "mounted", "of-group":
            write(f"{folder}/{name}", "a line of the user\n" * 20, 0o664)
        sh(f"""chgrp 2345 {folder}/of-group; mkdir -m 777 {folder}/tmp
               chmod 755 {host.data}; chmod 666 {host.socket}
               unshare -m sh -ec 'mount --bind {folder}/outside {folder}/mounted
                                  {feed} -q --to {folder}/mounted'
               TMPDIR={folder}/tmp setpriv --reuid=65534 --regid=65534 --groups=2345 \\
                   {feed} -q --to {folder}/of-group""")
        for name in "outside", "of-group":
            assert read(f"{folder}/{name}").splitlines()[1:] == [f"server {host.ip}:8080;"]
        copy, = os.listdir(f"{folder}/tmp")
        assert read(f"{folder}/tmp/{copy}") == "a line of the user\n" * 20
