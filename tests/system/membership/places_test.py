"""Names, addresses and paths that change, and hosts that have to find each other again."""

import os
import subprocess
import uuid

from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import ReleasedTest
from tests.harness.rack import TOP
from tests.harness.rack import meet
from tests.harness.rack import places
from tests.harness.rack import save
from tests.harness.rack import sh
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance

# While the file $HANG exists, nothing reaches the disk.
HANGING_DISK = """
#include <stdlib.h>
#include <unistd.h>
int fsync(int fd) { while (access(getenv("HANG"), F_OK) == 0) usleep(50000); return 0; }
int fdatasync(int fd) { return fsync(fd); }
"""


def add_interface(host, name, address):
    host.sh(f"ip link add {name} up type veth peer name z{name}; ip link set z{name} up\n"
            f"ip address add {address} dev {name}")


class PlacesTest(RackTest):
    @with_tolerance()
    def test_the_name_of_a_seed_is_looked_up_again(self):
        seed, app, successor = self.rack.add(), self.rack.add(), self.rack.add()
        name = f"{uuid.uuid4().hex}.test"  # the file keeps the name of an earlier attempt
        seed.flags, app.flags, successor.flags = [], [f"--join={name}"], []
        sh(f"echo {seed.ip} {name} >> {TOP}/hosts")
        for host in self.rack.hosts:
            host.start()
        meet([seed, app])
        seed.kill()
        with open(f"{TOP}/hosts", "r+", encoding="ascii") as names:
            names.seek(names.read().index(f"{seed.ip} {name}"))
            names.write(successor.ip)
        meet([app, successor])

    def test_a_look_up_does_not_wait_for_a_disk(self):
        [seed], host = self.rack.start(1), self.rack.add()
        host.flags = []
        library, mark = f"{self.rack.folder}/disk.so", f"{self.rack.folder}/hang"
        subprocess.run(["gcc", "-shared", "-fPIC", "-xc", "-o", library, "-"], input=HANGING_DISK,
                       text=True, check=True)
        host.start(f"LD_PRELOAD={library}", f"HANG={mark}")
        sh(f"touch {mark}; echo {seed.ip} seed.test >> {TOP}/hosts")
        host.offer_web()
        until(lambda: os.path.exists(f"{host.data}/services.json.new"))
        host.says("join seed.test", 0, "joined")
        assert not os.path.exists(f"{host.data}/services.json"), "the disk did not hang"

    def test_a_look_up_does_not_delay_a_stop(self):
        host = self.rack.add()
        host.flags = ["--join=silent.test"]
        host.drop("udp dport 53")
        host.start("RES_OPTIONS=timeout:30 attempts:5")
        assert host.get("/v1/status")["join"] == {"state": "joining", "last_error": None}
        host.stop()

    def test_the_address_is_the_one_that_leads_to_the_others(self):
        first, second = self.rack.add(), self.rack.add()
        for number, host in enumerate(self.rack.hosts):
            add_interface(host, "nomad", "172.26.64.1/20")
            add_interface(host, "public", f"198.51.100.{7 + number}/24")
            host.sh("ip route add default via 198.51.100.1")
        first.start()
        assert first.members() == ["n1 198.51.100.7"]
        second.start()
        meet(self.rack.hosts)

    @with_tolerance()
    def test_a_restart_of_the_network_does_not_leave_it_on_a_bridge(self):
        _, host = self.rack.start(2)
        add_interface(host, "nomad", "172.26.64.1/20")
        host.sh(f"ip address del {host.ip}/24 dev eth0")
        host.says("status --check", 3, "advertises 10.22.0.2, but no longer has that address")
        host.sh(f"ip address add {host.ip}/24 dev eth0")
        meet(self.rack.hosts)
        host.says("status --check", 0)

    def test_an_interface_is_followed_and_a_given_address_is_not(self):
        first, follower = self.rack.start(2, "--advertise=eth0")
        follower.move("10.22.0.22")
        meet([first, follower])
        fixed = self.rack.start(1, "--advertise=10.22.0.3")[-1]
        fixed.move("10.22.0.33")
        for line, code in (("status --check", 3), ("doctor", 3), ("members", 0)):
            fixed.says(line, code, "advertises 10.22.0.3, but no longer has that address",
                       "change --advertise")
        assert "event=address.gone" in fixed.log()

    def test_a_host_moves_while_all_others_have_left(self):
        first, second = self.rack.add(), self.rack.add()
        first.flags.remove("--join=10.22.0.1")
        first.start()
        second.start()
        meet([first, second])
        second.stop()
        until(lambda: first.members("left"), places([second]))
        first.move("10.22.0.21")
        until(first.members, places([first]))

    def test_an_interface_that_is_missing_is_no_mistake(self):
        host, config = self.rack.add(), f"{self.rack.folder}/muster.toml"
        host.flags = [f"--config={config}"]
        sh(f"""echo 'advertise = "wg0"' > {config}""")
        assert host.launch().wait(DEADLINE) == 1
        assert "does not exist yet: 'wg0'" in host.log()
        add_interface(host, "wg0", "10.45.0.1/24")
        host.start()
        host.sh("ip link set wg0 down")
        host.says("doctor", 3, "the interface with the address 10.45.0.1 is down")
        host.sh("ip link del wg0")
        until(lambda: "event=address.gone" in host.log())
        said = host.says("reload", 0)
        assert said.count("warning") == said.count("warning: this host advertises"), said
        host.says("restart", 1, "does not exist yet", "the old agent is still running")
        add_interface(host, "wg0", "10.45.0.1/24")
        sh(f"""echo 'http = "10.46.0.1:7980"' >> {config}""")
        host.says("restart", 1, "no interface of this host has the address")
        add_interface(host, "wg1", "10.46.0.1/24")
        host.says("restart", 0)

    @with_tolerance()
    def test_the_hints_for_broken_links_lead_to_them(self):
        n1, n2, n3, n4 = self.rack.start(4)
        n4.drop(f"ip saddr {n1.ip}", f"ip saddr {n2.ip}")
        n4.says("status --check", 3, "partly reachable",
                "try: run 'muster reachability' on this host")
        n3.says("why n4", 0, "partly reachable", "run 'muster reachability' on n4")
        until(lambda: n4.muster("reachability -o name"), "3 n1 n2")
        n3.says("reachability", 0)

    def test_packets_leave_from_the_advertised_address(self):
        [first], host = self.rack.start(1), self.rack.add("--advertise=10.22.0.22")
        first.drop(f"ip saddr {host.ip}")
        host.ip = "10.22.0.22"
        host.sh(f"ip address add {host.ip}/24 dev eth0")
        host.start()
        meet(self.rack.hosts)
        host.says("doctor", 0)

    def test_a_tunnel_that_drops_large_packets(self):
        self.rack.start(4, f"--tag=note={'x' * 480}")
        host = self.rack.add()
        for each in self.rack.hosts:
            each.sh("ip link set eth0 gso_max_segs 1")  # as on a wire
        host.drop("ip length > 1400")
        host.start()
        meet(self.rack.hosts)

    def test_two_halves_that_were_off_in_turn_meet(self):
        n1, n2, n3, n4 = self.rack.start(4)
        for host in (n3, n4, n1, n2):
            host.stop()
            host.flags = []
        for host in (n3, n4):
            host.start()
        meet([n3, n4])
        for host in (n3, n4):
            host.stop()
            host.start()
        for host in (n1, n2):
            host.start()
        meet(self.rack.hosts)

    def test_a_host_that_nobody_told_to_join_stays_out(self):
        first, second = self.rack.start(2)
        save(self.rack.hosts)
        for host in self.rack.hosts:
            host.kill()
        second.flags = []
        second.reinstall()
        first.start()
        until(lambda: "another host has this address" in first.muster("status"))
        stays(second.members, ["n2 10.22.0.2"])


class ReleasesTest(ReleasedTest):
    @with_tolerance()
    def test_a_move_and_an_outage_beside_the_first_release(self):
        self.check_a_move_and_an_outage(self.first_release)

    @with_tolerance()
    def test_a_move_and_an_outage_beside_the_last_release(self):
        self.check_a_move_and_an_outage(self.last_release)

    def check_a_move_and_an_outage(self, release):
        old, moved, gone = self.rack.add(), self.rack.add(), self.rack.add()
        old.program = release
        for host in self.rack.hosts:
            host.start()
        meet(self.rack.hosts)
        moved.move("10.22.0.22")
        meet(self.rack.hosts)
        save([moved, gone])
        for host in self.rack.hosts:
            host.power_off()
            host.flags = []
        for host in (old, moved):
            host.power_on()
        until(lambda: old.members("failed"), ["n3 10.22.0.3"])
        gone.program = old.program
        gone.power_on()
        meet(self.rack.hosts)
