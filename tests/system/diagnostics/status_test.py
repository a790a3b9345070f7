"""How `muster status` and related commands report network faults."""

import signal

from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import places
from tests.harness.rack import save
from tests.harness.rack import until
from tests.harness.rack import with_tolerance


def claims(host):
    return [each["claim"] for each in host.get("/v1/status")["findings"]]


class StatusTest(RackTest):
    @with_tolerance()
    def test_isolation_is_reported_although_old_peer_addresses_refuse_connections(self):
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
    def test_a_retained_value_that_never_arrives_fails_the_status_check(self):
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

    @with_tolerance()
    def test_the_hint_for_a_partly_reachable_member_leads_to_the_broken_links(self):
        n1, n2, n3, n4 = self.rack.start(4)
        n4.drop(f"ip saddr {n1.ip}", f"ip saddr {n2.ip}")
        n4.says("status --check", 3, "partly reachable",
                "try: run 'muster reachability' on this host")
        n3.says("why n4", 0, "partly reachable", "run 'muster reachability' on n4")
        until(lambda: n4.muster("reachability -o name"), "3 n1 n2")
        n3.says("reachability", 0)

    @with_tolerance()
    def test_status_why_and_doctor_name_a_network_partition_as_the_cause(self):
        *_, host = self.rack.start(3)
        host.drop("iif eth0")
        cause = "none of the 2 other members responds"
        for line, code in ("status", 0), ("status --check", 3), ("why n3", 0), ("why n1", 0):
            said = host.says(line, code, cause)
            assert "is alive" not in said, said
        said = host.says("doctor", 3, " 1 problem")
        assert f"FINDING cluster wrong isolated: {cause}" in said, said
