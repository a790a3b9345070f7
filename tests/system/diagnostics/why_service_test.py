"""What, why and since when: `why` and the summaries, on a host that is not affected."""

import json
import re
import signal

from tests.harness import checked_services as checked
from tests.harness.checked_services import service
from tests.harness.rack import DEADLINE
from tests.harness.rack import RackTest
from tests.harness.rack import meet
from tests.harness.rack import until
from tests.harness.rack import with_tolerance

SINCE = r"since \d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC \(\S+ ago\)"


def groups(host, name):
    """The paragraphs of `muster why`, each on one line."""
    return [" ".join(each.split()) for each in host.run(f"why {name}")[1].split("\n\n")
            if each.startswith("Phase")]


class WhyServiceTest(RackTest):
    def test_instances_with_the_same_answer_are_grouped(self):
        asker, *owners = hosts = [self.rack.add("--check-output=cluster") for _ in range(4)]
        checked.share_key(hosts)
        for host, fault in zip(owners, ("database is down", "database is down", "disk is full")):
            checked.configure(host, service("shop", 8080, "http:/health"))
            checked.set_fault(host, fault)
            checked.serve(host, 8080)
        for host in hosts:
            host.start()
        meet(hosts)
        until(lambda: sorted(re.findall(r"on (n\d), since|Output (.*)", each)
                             for each in groups(asker, "shop")),
              [[("n2", ""), ("n3", ""), ("", "database is down")],
               [("n4", ""), ("", "disk is full")]])
        for each in groups(asker, "shop"):
            self.assertRegex(each, f"^Phase broken: HTTP status 503 Instances? shop:8080 on n., "
                                   f"{SINCE}.* Check http:/health, run by the agent")
        asker.says("why shop", 0, "shop: 0 of 3 instances up")
        asker.says("why n4", 0, "Its service shop:8080 is broken: HTTP status 503")
        asker.says("member n4", 0, "Services shop:8080 is broken: HTTP status 503")
        asker.says("services", 0, "REASON", "HTTP status 503")

        # The mentions of another host's problem change no exit code.
        mention = "1 service has problems: shop (3 broken, 0 up)"
        asker.says("status", 0, mention, "try: muster why shop")
        asker.says("status --check", 0, mention)
        assert "no problem found" not in asker.says("doctor", 0, mention)
        asker.says("wait --for service=shop>=1 --timeout 1s", 4,
                   "shop:8080 on n4 is broken: HTTP status 503", "try: muster why shop:8080")

        # The output follows the application, and outlasts the recovery.
        checked.set_fault(owners[2], "disk is still full")
        asker.says("why shop", 0, "Output disk is still full")
        for host in owners:
            checked.set_fault(host, None)
        asker.says("why shop", 0, "3 of 3 instances up", "Last failure", "disk is still full")
        assert "shop" not in asker.says("status --check", 0)
        asker.says("doctor", 0, "no problem found")

    def test_each_way_of_registering_is_explained(self):
        asker, owner = hosts = [self.rack.add("--check-output=cluster") for _ in range(2)]
        checked.share_key(hosts)
        checked.configure(owner, service("n1", 9000, "tcp"), service("worker", 1, "none"),
                          service("hung", 9001, "http:/", check_timeout="1s"))
        hung = checked.serve(owner, 9001)
        for host in hosts:
            host.start()
        checked.run_server(owner, "cart", 8080, "--check=http:/ready")
        owner.spawn(*owner.command("run --service=release:8081 --start-period=1ms -- sleep 999"))
        owner.ask("PUT", "/v1/services/manual:1", {"status": "up"})
        asker.says("why cart", 0, "Phase healthy", "Check http:/ready, run by 'muster run'")
        asker.says("why hung", 0, "1 of 1 instance up")
        checked.set_fault(owner, "no database")
        hung.send_signal(signal.SIGSTOP)

        for name in "worker", "manual":
            asker.says(f"why {name}", 0, "1 of 1 instance up", "It has no health check")
        asker.says("why cart", 0, "broken: HTTP status 503", "Output no database")
        asker.says("why release", 0, "broken: connection refused", "listening on TCP port 8081")
        asker.says("why hung", 0, "broken: no ", "within 1")

        for _ in range(3):
            assert owner.run("run --service=job:1 --check=none -- sh -c",
                             f"{owner.program} --agent={asker.socket} wait --for 'service=job>=1' "
                             f"--timeout={DEADLINE}s; exit 3")[0] == 3
            asker.says("why job", 0, "broken: the application failed with exit code 3")
        asker.says("why job", 0, "it keeps going down", "crashed 3 times", "went down 3 times")
        asker.says("history job", 0, "job:1 on n2 went down 3 times")
        assert asker.said.count("went down") == 1, asker.said

        # A member of the same name wins.
        asker.says("why n1", 0, "n1 is alive", "muster why n1:9000")
        asker.says("why n1:9000", 0, "broken: connection refused", "n1:9000 on n2")
        assert json.loads(asker.run("why n1 -o json")[1])["name"] == "n1"

    @with_tolerance()
    def test_hosts_that_become_unreachable_together_are_mentioned(self):
        asker, other, *lost = self.rack.start(4)
        lost[0].ask("PUT", "/v1/services/shop:8080", {"status": "up"})
        asker.says("why shop", 0, "1 of 1 instance up")
        for host in lost:
            host.drop("iif eth0")
        meet([asker, other])
        asker.says("why shop", 0, "0 of 1 instance up", "Phase lost", "Its host has failed",
                   "network partition", "Try muster why n3")
        self.assertRegex(asker.said, SINCE)
        asker.says("why n3", 0, "Its services are lost: shop:8080")
        mentions = "2 of 4 members have failed: n3, n4", "shop (1 lost, 0 up)"
        asker.says("status", 0, *mentions)
        asker.says("status --check", 0, *mentions)
        assert "no problem found" not in asker.says("doctor", 0, *mentions)
        asker.says("wait --for service=shop>=1 --timeout 1s", 4, "shop:8080 on n3 is lost")
        assert 'muster_member_failed{member="n3"} 1' in asker.ask_text("GET", "/metrics")

    def test_a_misspelled_service_name_gets_a_suggestion(self):
        host, = self.rack.start(1)
        host.ask("PUT", "/v1/services/shop:8080", {"status": "up"})
        for line, code in (("why shpo", 3), ("why shop:9090", 3), ("services shpo", 0),
                           ("history shpo", 3), ("maintenance shpo", 3),
                           ("deregister shpo:8080", 3), ("owner key --service shpo", 3),
                           ("wait --for service=shpo>=1 --timeout 1s", 4)):
            host.says(line, code, "did you mean 'shop'?")
        assert "did you mean" not in host.says("why elephant", 3, "no such service")
        assert "did you mean" not in host.says("services shop --status down", 0)
        host.says("run --service worker -- true", 2, "--service NAME:1 --check none")
