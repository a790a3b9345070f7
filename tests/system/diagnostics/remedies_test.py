"""What commands say at the edges of a cluster's life, and their remedies, typed as they stand."""

import re
import subprocess

from tests.harness import timing
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import places
from tests.harness.rack import save
from tests.harness.rack import sh
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance


def ready(host):
    return host.get("/v1/health/ready")["reasons"]


def configure(host, text):
    with open(f"{host.data}.toml", "w", encoding="utf-8") as file:
        file.write(text)


def start_with_file(rack, text="", joins=True):
    host = rack.add()
    configure(host, text)
    host.flags = [f"--config={host.data}.toml", *(host.flags if joins else [])]
    host.start()
    return host


class RemediesTest(RackTest):
    @with_tolerance()
    def test_exit_spares_a_pair(self):
        first, second = self.rack.start(2, "--on-isolation=exit")
        second.power_off()
        first.says("status --check", 3, "n2 does not respond")
        stays(first.agent.poll, None)
        assert "there is no third member" in first.log()
        assert ready(first) == []

    @with_tolerance()
    def test_exit_stops_an_isolated_host_once(self):
        host = self.rack.start(3, "--on-isolation=exit")[-1]
        save(self.rack.hosts)
        host.drop("iif eth0")
        assert host.agent.wait(DEADLINE) == 5
        host.says("members", 5, "the last agent process exited at", "is isolated")
        host.start()
        stays(lambda: ready(host), ["isolated"])
        host.drop()
        until(lambda: ready(host), [])

    @with_tolerance()
    def test_force_leave_ends_a_doubt_as_it_stands(self):
        first, *others = self.rack.start(3)
        for host in others:
            host.power_off()
        until(lambda: first.members("failed"), places(others))
        said = first.says("status --check", 3, "permanently gone")
        remedy = said.rsplit("permanently gone, run: muster ", 1)[1].split(" manual: ")[0]
        first.says(remedy, 0, "n2: marked as left", "n3: marked as left")
        first.says("status --check", 0, "the only live member")
        first.says("force-leave 'n*' --prune", 0, "n2: removed", "n3: removed")
        first.says("force-leave 'n*'", 3, "no failed member matches")

    @with_tolerance()
    def test_force_leave_spares_the_live_namesake(self):
        first, second = self.rack.start(2)
        second.kill()
        first.says("members --count", 0, "members that are not up (1 up)")
        first.says("send hello --wait all", 0,
                   "1 failed member will receive it after recovering: n2")
        second.reinstall()
        until(lambda: first.members("left"), places([second]))
        first.says("force-leave n2 --evict", 1, "has already left")
        first.says("force-leave n2 --prune", 0, "n2: removed (id ",
                   "the live member with this name is not affected")
        meet(self.rack.hosts)

    @with_tolerance()
    def test_a_member_whose_seed_is_dead_is_ready(self):
        first, second = self.rack.start(2)
        save(self.rack.hosts)
        for host in self.rack.hosts:
            host.kill()
        second.says("members", 5, "the last agent process was killed")
        second.start()
        stays(lambda: ready(second), [], seconds=2)
        second.says("status --check", 0, "1 member has not reconnected yet")
        second.says("force-leave n1", 0, "n1: marked as left")
        second.kill()
        second.reinstall()
        assert ready(second) == ["joining"]
        second.says("status --check", 3, "has not joined", "start the agent on that host")
        second.kill()
        first.reinstall()
        first.says("doctor", 0, "the first host: --join lists only this agent")

    def test_systemd_does_not_start_a_refused_host_again(self):
        self.rack.start(1)
        twin = self.rack.add()
        twin.name = "n1"
        assert twin.launch(f"NOTIFY_SOCKET={self.rack.folder}/none").wait(DEADLINE) == 6
        twin.says("status", 5, "the cluster rejected this agent", "choose another --name")

    def test_restart_says_if_the_agent_is_not_back_or_has_ended(self):
        [first], host = self.rack.start(1), self.rack.add()
        config = f"{self.rack.folder}/config"
        sh(f"echo 'name = \"n2\"' > {config}")
        host.launch(only=[f"--config={config}", f"--data-dir={host.data}", *host.flags])
        meet(self.rack.hosts)
        host.drop("iif eth0")
        assert re.match("0 .*has not rejoined its cluster after 10s", host.muster("restart"))
        host.drop()
        meet(self.rack.hosts)
        sh(f"echo 'name = \"{first.name}\"' > {config}")
        said = host.muster("restart")
        assert re.match("1 .*exited after the restart.*choose another --name", said), said

    def test_a_restart_with_another_socket_is_not_reported_as_an_exit(self):
        host = start_with_file(self.rack)
        moved = f"{self.rack.folder}/moved.sock"
        configure(host, f'socket = "{moved}"')
        said = host.muster("restart")
        assert said.startswith("1 ") and f"API is no longer at unix:{host.socket}" in said, said
        assert "exited after" not in said and "was killed" not in said, said
        host.socket = moved
        host.says("status", 0)

    def test_a_restart_into_another_cluster_leaves_the_old_one(self):
        [first] = self.rack.start(1)
        moved, absent = start_with_file(self.rack), start_with_file(self.rack)
        meet(self.rack.hosts)
        moved.says("restart", 0)
        first.says("history", 0, "n2 restarted")
        assert "n2 left" not in first.said, "the name was the same"
        absent.says("away --for 5m", 0)
        for host in (moved, absent):
            configure(host, 'cluster = "shop"')
            assert host.muster("restart").startswith("0 ")
            host.says("status", 0, "shop")
            assert host.agent.poll() is None
        until(lambda: first.members("left"), places([moved, absent]))
        stays(lambda: first.members("left"), places([moved, absent]))
        moved.says(f"join {absent.ip}", 0)
        meet([moved, absent])

    def test_a_refused_restart_does_not_leave(self):
        self.rack.start(1)
        host = start_with_file(self.rack)
        meet(self.rack.hosts)
        configure(host, 'cluster = "shop"\nforget-after = "soon"')
        host.says("restart", 1)
        stays(self.rack.hosts[0].members, places(self.rack.hosts), seconds=1)

    @timing.test(limit=1)  # an attempt to join ends after 1.5 s
    def test_doctor_names_a_refused_join_while_the_agent_is_alone(self):
        [first] = self.rack.start(1)
        host = start_with_file(self.rack, 'cluster = "shop"', joins=False)
        assert "connection refused" in host.muster(f"join {first.ip}:1")
        host.says("doctor", 0)
        assert "belongs to cluster" in host.muster(f"join {first.ip}")
        host.says("doctor", 3, "its last join was rejected", "set the same 'cluster' on both hosts")
        friend = start_with_file(self.rack, 'cluster = "shop"', joins=False)
        friend.says(f"join {host.ip}", 0)
        meet([host, friend])
        assert "belongs to cluster" in host.muster(f"join {first.ip}")
        host.says("doctor", 0)
        friend.stop()
        host.says("doctor", 0, "the only live member")
        assert "belongs to cluster" in host.muster(f"join {first.ip}")
        host.says("doctor", 3, "its last join was rejected")
        host.says("restart", 0)
        assert "last join was rejected" not in host.muster("doctor")

    def test_doctor_names_a_handler_until_it_is_mended(self):
        program, switch = f"{self.rack.folder}/handler", f"{self.rack.folder}/works"
        sh(f"printf '#!/bin/sh\\ntest -e {switch}\\n' > {program}")
        host = start_with_file(self.rack, f'[[handler]]\nmatch.type = "user"\nrun = ["{program}"]')
        host.says("doctor", 3, f"[[handler]] number 1 cannot run: {program} is not executable")
        remedy = re.search(r"try: sudo (chmod a\+rx \S+)", host.said)[1]
        host.says("send hello", 0)
        until(lambda: "handler.failed" in host.log())
        sh(remedy)  # the event has waited
        host.says("doctor", 3,
                  f"the last run of [[handler]] number 1 ({program}) failed: exit code 1")
        sh(f"echo >> {program}")
        host.says("doctor", 0, "has not run since its program was changed")
        host.says("send hello", 0)
        host.says("doctor", 3, "exit code 1")
        sh(f"touch {switch}")
        host.says("send hello", 0)
        assert "has not run" not in host.says("doctor", 0, "handlers ok")
        configure(host, "")
        host.says("restart", 0)
        assert "handlers" not in host.says("doctor", 0)

    def test_history_shows_planned_absences(self):
        first, second = self.rack.start(2)
        second.says("away --for 5m", 0, "away until")
        first.says("why n2", 0, "is away for planned downtime")
        first.says("history", 0, "so far - n2 was away")
        second.says("away --for 0s", 0)
        second.stop()
        first.says("history", 0, "s - n2 was away", "- - n2 left")
        second.start()
        first.says("history", 0, "s - n2 left")

    @with_tolerance()
    def test_members_are_forgotten_as_soon_as_wanted(self):
        first, second = self.rack.start(2, "--forget-after=15s")
        second.kill()
        until(lambda: first.members("failed"), places([second]))
        until(lambda: first.members("failed"), [])

    def test_config_check_judges_files_for_the_agents_user(self):
        data, tokens = f"{self.rack.folder}/data", f"{self.rack.folder}/tokens"
        sh(f"umask 077; mkdir {data}; {self.rack.program} keygen > {data}/keys; "
           f"chown -R 65534 {data}\n"
           f"touch {tokens}")

        def check(*flags, user=0):
            return subprocess.run(
                [self.rack.program, "config", "check", "--advertise=127.0.0.1", *flags,
                 f"--data-dir={data}"], user=user, text=True, capture_output=True)
        assert check().returncode == 0, check()
        stranger = check(user=4242)
        assert stranger.returncode == 0, stranger
        assert "run this command with sudo" in stranger.stderr, stranger
        flags = ["--http=127.0.0.1:7980", f"--http-tokens={tokens}"]
        sh(check(*flags).stderr.split("run: sudo ")[1].splitlines()[0])
        assert check(*flags).returncode == 0, check(*flags)

    def test_a_file_of_another_user_is_not_taken(self):
        host, = self.rack.start(1)
        host.kill()
        sh(f"chown 65534 {host.data}/identity")
        assert host.launch().wait(DEADLINE) != 0
        with open(f"{host.data}.log", encoding="utf-8") as log:
            assert "identity belongs to another user" in log.read()
