"""When an agent is ready. tests/unit/member/state_test.cc covers the rules in detail."""

import os
import signal
import subprocess

from tests.harness.machine import write
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import places
from tests.harness.rack import save
from tests.harness.rack import stays
from tests.harness.rack import until
from tests.harness.rack import with_tolerance


def state(host):
    return host.get("/v1/status").get("state")


def reasons(host):
    return host.get("/v1/health/ready").get("reasons")


class ReadinessTest(RackTest):
    def key_flag(self, name):
        key = subprocess.check_output([self.rack.program, "keygen"], text=True)
        return f"--key-file={write(f'{self.rack.folder}/{name}.keys', key, 0o600)}"

    def start_redis(self, *flags):
        host = self.rack.add()
        os.symlink("/usr/bin/redis-check-rdb", f"{self.rack.folder}/redis-server")
        host.spawn(f"{self.rack.folder}/redis-server", "--save", "", "--protected-mode", "no",
                   *flags)
        return f"--datastore=redis://{host.ip}"

    def start_with(self, *flags):
        """Only with these flags, so without the default seed of the rack."""
        host = self.rack.add()
        host.flags = list(flags)
        host.start()
        return host

    def start_fetching(self):
        """The second host has joined, but a value does not reach it."""
        [first] = self.rack.start(1)
        first.succeeds(f"send config {'x' * 1000} --key a --retain")
        second = self.rack.add()
        second.drop("ip length > 900")
        second.start()
        until(lambda: reasons(second), ["syncing"])
        return first, second

    def test_a_new_host_is_ready_only_when_it_has_the_retained_values(self):
        first, second = self.start_fetching()
        assert reasons(first) == []
        second.says("status --check", 3, "still fetching")
        second.says("wait --for agree --timeout 1s", 4, "still synchronizing")
        second.drop()
        until(lambda: reasons(second), [])
        assert len(second.get("/v1/retained")["events"]) == 1

    def test_values_that_were_never_fetched_keep_their_warning(self):
        first, second = self.start_fetching()
        first.stop()
        until(lambda: state(second), "degraded")
        assert reasons(second) == []
        second.says("retained", 0, "warning: this agent may lack retained values")
        second.drop()
        first.start()
        second.says("status --check", 0)
        assert len(second.get("/v1/retained")["events"]) == 1

    def test_a_single_host_remains_the_owner_of_keys_after_a_rejected_join(self):
        host = self.start_with()
        for flag, cause in ("--cluster=billing", "billing"), (self.key_flag("theirs"), "no key"):
            host.get("/v1/join", "POST", f'{{"addresses": ["{self.start_with(flag).ip}"]}}')
            host.says("status --check", 3, "its last join was rejected", cause)
            host.says("owner job --settled 1ms", 0, host.name)

    def test_owner_settled_times_out_with_a_wrong_key_or_an_unreachable_datastore(self):
        first = self.start_with(self.key_flag("theirs"))
        host = self.start_with(self.key_flag("ours"), f"--join={first.ip}")
        host.says("owner job --settled 1ms --timeout 1s", 4, "key")
        host = self.start_with("--datastore=redis://127.0.0.1:1")
        host.says("owner job --settled 1ms --timeout 1s", 4, "cannot read its datastore")

    def test_owner_settled_and_wait_for_agree_time_out_before_the_first_join(self):
        host = self.start_with("--join=10.22.0.99")
        for line in "owner job --settled 1ms", "wait --for agree":
            assert host.says(f"{line} --timeout 3s", 4, "has not joined").count("warning:") <= 1

    @with_tolerance()
    def test_an_agent_is_ready_although_another_cluster_has_a_departed_peers_address(self):
        last, gone = self.rack.start(2, self.key_flag("ours"), "--join=10.22.0.2")
        gone.stop()
        until(lambda: last.members("left"), places([gone]))
        last.stop()
        gone.flags = ["--cluster=billing", self.key_flag("theirs")]
        gone.reinstall()
        last.start()
        until(lambda: state(last), "alone")
        stays(lambda: reasons(last), [], seconds=2)
        last.says("status --check", 0)
        last.says("owner job --settled 1ms", 0, "n1")

    def test_force_leave_restores_readiness_if_another_cluster_has_a_peers_address(self):
        last, gone = self.rack.start(2, self.key_flag("ours"))
        save([last])
        for host in last, gone:
            host.kill()
        gone.flags = ["--cluster=billing", self.key_flag("theirs")]
        gone.reinstall()
        last.start()
        until(lambda: reasons(last), ["wrong key"])
        last.succeeds("force-leave n2")
        until(lambda: reasons(last), [])

    def expect_ready_with_warnings(self, host):
        host.says("status --check", 3, "key")
        until(lambda: state(host), "degraded")
        assert reasons(host) == []
        host.says("members", 0, "warning:")

    @with_tolerance()
    def test_a_former_peer_without_an_encryption_key_does_not_prevent_readiness(self):
        _, host = self.rack.start(2)
        save([host])
        host.kill()
        host.flags.append(self.key_flag("new"))
        host.start()
        self.expect_ready_with_warnings(host)

    def test_a_datastore_record_of_an_unencrypted_agent_does_not_prevent_readiness(self):
        store = f"--datastore=sqlite:{self.rack.folder}/rows.db"
        keyless = self.start_with(store)
        until(lambda: keyless.get("/v1/status")["store"]["rows"], 1)
        self.expect_ready_with_warnings(self.start_with(store, self.key_flag("new")))

    def test_a_new_host_that_cannot_write_its_datastore_record_is_degraded(self):
        host = self.start_with(self.start_redis("--maxmemory", "1"))
        host.says("status --check", 3, "cannot write to its datastore")
        assert (state(host), reasons(host)) == ("degraded", [])
        host.says("services", 0, "warning:")
        host.says("doctor", 3, "datastore symptom", " 1 problem")

    def test_the_datastore_record_of_an_unresponsive_peer_marks_the_lists_incomplete(self):
        store = self.start_redis()
        first = self.start_with(store)
        until(lambda: state(first), "alone")
        first.agent.send_signal(signal.SIGSTOP)
        second = self.start_with(store)
        until(lambda: second.get("/v1/status")["store"]["rows"], 2)
        assert "warning" in second.get("/v1/services")
        assert second.request("GET", "/v1/sd/prometheus").status == 503
        first.agent.send_signal(signal.SIGCONT)
        meet([first, second])
        second.says("status --check", 0)
