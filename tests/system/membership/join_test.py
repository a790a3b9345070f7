"""Joining a cluster: the DNS names of seeds, timeouts, and conflicts of member names."""

import os
import subprocess
import uuid

from tests.harness import timing
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import TOP
from tests.harness.rack import meet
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


class JoinTest(RackTest):
    def test_a_join_tries_up_to_256_addresses_of_a_dns_name(self) -> None:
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

    @with_tolerance()
    def test_the_dns_name_of_a_seed_is_resolved_again_after_the_seed_fails(self):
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

    def test_a_dns_lookup_does_not_wait_for_a_stalled_disk(self):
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

    def test_a_pending_dns_lookup_does_not_delay_a_shutdown(self):
        host = self.rack.add()
        host.flags = ["--join=silent.test"]
        host.drop("udp dport 53")
        host.start("RES_OPTIONS=timeout:30 attempts:5")
        assert host.get("/v1/status")["join"] == {"state": "joining", "last_error": None}
        host.stop()

    def test_an_agent_that_cannot_join_within_its_join_timeout_exits_with_code_4(self):
        self.rack.add()  # the seed, whose agent does not run
        host = self.rack.add("--join-timeout=300ms")
        self.assertEqual(host.launch().wait(DEADLINE), 4)
        self.assertIn("could not join within 0.3s", host.log())

    @timing.test(limit=0.5)
    def test_the_join_timeout_is_extended_while_an_unresponsive_member_has_the_name(self):
        peer, old = self.rack.start(2)
        old.power_off()
        new = self.rack.add("--join-timeout=1500ms")
        new.name = old.name
        new.start()
        stays(new.agent.poll, None, seconds=2)
        peer.succeeds(f"force-leave {old.name} --evict")
        meet([peer, new])

    def test_an_agent_whose_name_is_taken_exits_with_code_6_under_systemd(self):
        self.rack.start(1)
        twin = self.rack.add()
        twin.name = "n1"
        assert twin.launch(f"NOTIFY_SOCKET={self.rack.folder}/none").wait(DEADLINE) == 6
        twin.says("status", 5, "the cluster rejected this agent", "choose another --name")
