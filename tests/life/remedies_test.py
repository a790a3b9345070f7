"""What commands say at the edges of a cluster's life, and their remedies, typed as they stand."""

import re
import subprocess

from rack import meet
from rack import places
from rack import save
from rack import sh
from rack import stays
from rack import until


def ready(host):
    return host.get("/v1/health/ready")["reasons"]


def test_exit_spares_a_pair(rack):
    first, second = rack.start(2, "--on-isolation=exit")
    second.power_off()
    first.says("status --check", 3, "n2 does not answer")
    stays(first.agent.poll, None)
    assert "nobody else can tell" in first.log()
    assert ready(first) == []


def test_exit_stops_an_isolated_host_once(rack):
    host = rack.start(3, "--on-isolation=exit")[-1]
    save(rack.hosts)
    host.drop("iif eth0")
    assert host.agent.wait(30) == 5
    host.says("members", 5, "the last agent ended at", "is isolated")
    host.start()
    stays(lambda: ready(host), ["isolated"])
    host.drop()
    until(lambda: ready(host), [])


def test_force_leave_ends_a_doubt_as_it_stands(rack):
    first, *others = rack.start(3)
    for host in others:
        host.power_off()
    until(lambda: first.members("failed"), places(others))
    remedy = first.says("status --check", 3, "for good").rsplit("for good: muster ", 1)[1]
    first.says(remedy, 0, "n2: marked as left", "n3: marked as left")
    first.says("status --check", 0, "the only live member")
    first.says("force-leave 'n*' --prune", 0, "n2: removed", "n3: removed")
    first.says("force-leave 'n*'", 3, "no failed member matches")


def test_force_leave_spares_the_live_namesake(rack):
    first, second = rack.start(2)
    second.kill()
    first.says("members --count", 0, "only 1 of them is up")
    first.says("send hello --wait all", 0, "1 failed member gets it when it returns: n2")
    second.reinstall()
    until(lambda: first.members("left"), places([second]))
    first.says("force-leave n2 --evict", 1, "has left already")
    first.says("force-leave n2 --prune", 0, "n2: removed (id ",
               "the live member of this name stays")
    meet(rack.hosts)


def test_a_member_whose_seed_is_dead_is_ready(rack):
    first, second = rack.start(2)
    save(rack.hosts)
    for host in rack.hosts:
        host.kill()
    second.says("members", 5, "the last agent was killed")
    second.start()
    stays(lambda: ready(second), [], seconds=2)
    second.says("status --check", 0, "1 member is not back yet")
    second.says("force-leave n1", 0, "n1: marked as left")
    second.kill()
    second.reinstall()
    assert ready(second) == ["joining"]
    second.says("status --check", 3, "has not joined", "start the agent on that host")
    second.kill()
    first.reinstall()
    first.says("doctor", 0, "the first host: --join names only this agent")


def test_systemd_does_not_start_a_refused_host_again(rack):
    rack.start(1)
    twin = rack.add()
    twin.name = "n1"
    assert twin.launch(f"NOTIFY_SOCKET={rack.folder}/none").wait(30) == 6
    twin.says("status", 5, "the cluster refused this agent", "choose another --name")


def test_restart_says_if_the_agent_is_not_back_or_has_ended(rack):
    [first], host = rack.start(1), rack.add()
    config = f"{rack.folder}/config"
    sh(f"echo 'name = \"n2\"' > {config}")
    host.spawn(rack.program, "agent", f"--config={config}", f"--data-dir={host.data}", *host.flags)
    meet(rack.hosts)
    host.drop("iif eth0")
    assert re.match("0 .*is not back in its cluster after 10s", host.muster("restart"))
    host.drop()
    meet(rack.hosts)
    sh(f"echo 'name = \"{first.name}\"' > {config}")
    said = host.muster("restart")
    assert re.match("1 .*has ended after its restart.*choose another --name", said), said


def test_history_shows_planned_absences(rack):
    first, second = rack.start(2)
    second.says("away --for 5m", 0, "away until")
    first.says("why n2", 0, "is away on purpose")
    first.says("history", 0, "so far - n2 was away")
    second.says("away --for 0s", 0)
    second.stop()
    first.says("history", 0, "s - n2 was away", "- - n2 left")
    second.start()
    first.says("history", 0, "s - n2 left")


def test_members_are_forgotten_as_soon_as_wanted(rack):
    first, second = rack.start(2, "--forget-after=15s")
    second.kill()
    until(lambda: first.members("failed"), places([second]))
    until(lambda: first.members("failed"), [])


def test_config_check_judges_files_for_the_agents_user(rack):
    data, tokens = f"{rack.folder}/data", f"{rack.folder}/tokens"
    sh(f"umask 077; mkdir {data}; {rack.program} keygen > {data}/keys; chown -R 65534 {data}\n"
       f"touch {tokens}")

    def check(*flags, user=0):
        return subprocess.run([rack.program, "config", "check", "--advertise=127.0.0.1", *flags,
                               f"--data-dir={data}"], user=user, text=True, capture_output=True)
    assert check().returncode == 0, check()
    stranger = check(user=4242)
    assert stranger.returncode == 0 and "run this with sudo" in stranger.stderr, stranger
    flags = ["--http=127.0.0.1:7980", f"--http-tokens={tokens}"]
    sh(check(*flags).stderr.split("run: sudo ")[1])
    assert check(*flags).returncode == 0, check(*flags)


def test_a_file_of_another_user_is_not_taken(rack):
    host, = rack.start(1)
    host.kill()
    sh(f"chown 65534 {host.data}/identity")
    assert host.launch().wait(30) != 0
    with open(f"{host.data}.log", encoding="utf-8") as log:
        assert "identity belongs to another user" in log.read()
