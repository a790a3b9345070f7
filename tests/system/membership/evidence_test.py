"""No "ok" and no list without evidence. tests/unit/member/standing_test.cc has the rules."""

import concurrent.futures
import os
import signal
import subprocess
import time

from tests.harness import timing
from tests.harness.machine import write
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import places
from tests.harness.rack import save
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance


def value(host):
    return [each["payload"] for each in host.get("/v1/retained")["events"]]


def claims(host):
    return [each["claim"] for each in host.get("/v1/status")["findings"]]


class EvidenceTest(RackTest):
    def new_key(self):
        return subprocess.check_output([self.rack.program, "keygen"], text=True)

    def test_the_first_lists_after_a_start_are_whole_or_warn(self):
        first, second = self.rack.start(2)
        first.ask("PUT", "/v1/services/web:80", {})
        first.succeeds("send config 1 --key a --retain")
        for start in (second.start, second.reinstall) * 2:
            second.kill()
            start()
            for route, field in (("services", "services"), ("retained", "events")):
                answer = second.get(f"/v1/{route}")
                assert len(answer[field]) == 1 or "warning" in answer, answer

    def test_held_requests_take_no_short_place_and_end_with_a_warning(self):
        first = self.rack.start(1)[0]
        first.agent.send_signal(signal.SIGSTOP)
        second = self.rack.add()
        second.start()
        with concurrent.futures.ThreadPoolExecutor(200) as pool:
            for answer in pool.map(second.get, ["/v1/services"] * 200):
                assert "has not joined" in answer.get("warning", ""), answer
        for command in ("members", "services", "retained", "owner job"):
            assert "warning: this agent has not joined" in second.muster(command), command

    @with_tolerance()
    def test_old_addresses_that_refuse_do_not_hide_that_all_peers_are_silent(self):
        first, *others = hosts = self.rack.start(3)
        save(hosts)
        for host in hosts:
            host.kill()
        first.start()
        for host in others:
            host.flags.append("--bind=0.0.0.0:7947")
            host.start()
        meet(hosts)
        for host in others:
            host.agent.send_signal(signal.SIGSTOP)
        until(lambda: first.members("failed"), places(others))
        status = first.get("/v1/status")
        assert status["isolated"] and status["agreement"]["hears_nobody"], status

    @with_tolerance(4)  # the longest with which a finding takes 15 s
    def test_a_value_that_never_arrives_is_a_finding(self):
        first, second = self.rack.start(2)
        second.drop("ip length > 600")
        first.succeeds(f"send config {'x' * 800} --key a --retain")
        until(lambda: claims(second), ["events"])
        second.says("status --check", 3, "all events and retained values")
        second.says("doctor", 3, "all events and retained values")
        second.says("retained", 0, "warning:")
        assert second.ask("GET", "/v1/health/ready")["warnings"] == ["events unconfirmed"]
        assert 'muster_findings{claim="events"} 1' in second.ask_text("GET", "/metrics")
        second.drop()
        second.says("status --check", 0)

    def test_two_restarted_hosts_with_an_outdated_key_do_not_call_their_lists_complete(self):
        key = self.new_key()
        first, *others = hosts = [self.rack.add() for _ in range(3)]
        for host in hosts:
            host.flags.append(f"--key-file={write(host.data + '.keys', key, 0o600)}")
            host.start()
        meet(hosts)
        save(hosts)
        for host in others:
            host.succeeds("leave")
            host.agent.wait(DEADLINE)
        first.succeeds("keys rotate")
        for host in others:
            host.start()
        meet(others)
        for host in others:
            host.says("status --check", 3, "cannot reach a former peer", "the peer uses the key")
            assert "the peer uses the key" in host.get("/v1/members")["warning"]
            until(lambda: host.get("/v1/status")["state"], "degraded")
        first.says("status --check", 0)

    @timing.test(limit=2)
    def test_two_new_hosts_do_not_confirm_each_other_while_a_settled_one_is_slow(self):
        first, = self.rack.start(1)
        first.succeeds("send config value --key db --retain")
        first.succeeds("send note")  # a lone agent pushes its last event to its first peer
        time.sleep(10)  # a member counts as settled after this time
        # Only the join gets through.
        first.drop("meta l4proto udp",
                   "tcp dport 7946 tcp flags syn limit rate over 1/hour burst 1 packets")
        second, third = self.rack.add(), self.rack.add()
        third.flags = [f"--join={second.ip}"]
        second.start()
        until(lambda: second.get("/v1/status")["members"]["alive"], 2)
        third.start()
        stays(lambda: second.get("/v1/status")["state"] == "syncing" or value(second) != [])
        first.drop()
        for host in second, third:
            until(lambda: value(host), ["value"])

    def test_a_wrong_key_fails_the_check_by_each_way_to_join(self):
        key, store = self.new_key(), f"--datastore=sqlite:{self.rack.folder}/rows.db"
        first, by_disk, by_rows, by_command = hosts = [self.rack.add() for _ in range(4)]
        for host in hosts:
            host.flags = [f"--key-file={write(host.data + '.keys', key, 0o600)}"]
            host.flags += [store] if host in (first, by_rows) else []
        first.start()
        by_disk.start()
        by_disk.succeeds(f"join {first.ip}")
        save([by_disk])
        by_disk.stop()
        until(lambda: first.get("/v1/status")["store"]["rows"], 1)
        for host in hosts[1:]:
            write(host.data + ".keys", self.new_key(), 0o600)
            host.start()
        by_command.run(f"join {first.ip}")
        for host in hosts[1:]:
            reasons = [] if host is by_command else ["wrong key"]
            until(lambda: host.get("/v1/health/ready")["reasons"], reasons)
            host.says("status --check", 3, "copy the key file")
            write(host.data + ".keys", key, 0o600)
            host.succeeds("reload")
        by_command.succeeds(f"join {first.ip}")
        meet(hosts)
        for host in hosts:
            host.says("status --check", 0)

    def test_a_value_from_before_the_join_wins_over_earlier_ones_only(self):
        first, older, newer = (self.rack.add() for _ in range(3))
        for host in (older, first, first, first, newer):
            host.flags = []
            if not os.path.exists(host.data):
                host.start()
            host.succeeds(f"send config {host.name} --key a --retain")
        older.succeeds(f"join {first.ip}")
        until(lambda: value(older), [first.name])
        newer.succeeds(f"join {first.ip}")
        for host in self.rack.hosts:
            until(lambda: value(host), [newer.name])

    def test_the_history_has_a_join_just_after_a_restart_and_no_false_loss(self):
        first, _ = self.rack.start(2)
        save([first])
        first.succeeds("restart")
        third = self.rack.add("--http=10.22.0.99:7980")
        assert third.launch().wait(DEADLINE) != 0
        third.flags.pop()
        third.start()
        first.says("history", 0, "n3", "joined")
        assert "missing" not in third.muster("history")

    def test_a_host_that_moves_finds_the_members_that_reboot_meanwhile(self):
        first, second = self.rack.start(2)
        save([first, second])
        second.stop()
        first.move("10.22.0.31")
        meet([first])
        second.start()
        meet([first, second])

    def test_a_repeated_flag_adds_up_or_warns(self):
        host = self.rack.start(1)[0]
        for service in ("web:80", "api:81", "db:82"):
            host.ask("PUT", f"/v1/services/{service}", {})
        assert host.muster("members --status alive --status failed -o name") == "0 n1"
        assert len(host.get("/v1/services?status=up&status=down")["services"]) == 3
        assert len(host.get("/v1/members?status=alive&status=failed")["members"]) == 1
        for kind in ("nginx", "prometheus", "haproxy"):
            feed = host.says(f"feed {kind} --service web --service api --to - --once", 0,
                             ":80", ":81")
            assert ":82" not in feed, feed
        assert "backend api server n1" in feed and "backend web server n1" in feed, feed
        assert host.muster("members -o json -o name").count("--output is repeated") == 1
