"""The page of real agents, in a network namespace: a kill, a frozen agent, a split network."""

import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from browser import Browser
from page_test import HEADLINE
from page_test import INCIDENTS
from page_test import MEMBERS
from page_test import STATUSES
from page_test import TRUST
from page_test import WHY
from tests.harness import agents
from tests.harness import programs
from tests.harness import timing


def address(number):
    return f"127.37.0.{number}"


class CheckOutputTest(unittest.TestCase):
    """One agent, whose check fails with output that only an operator may see."""

    def enter_token(self, browser, token):
        browser.run("document.querySelector('#operator').focus(); "
                    f"document.querySelector('#operator').value = '{token}'")
        browser.press("Enter")

    def test_a_token_reveals_the_output(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-agents-")))
        reader, operator = "r" * 32, "o" * 32
        for name, text in (
                ("tokens", f"read {reader}\noperate {operator}\n"),
                ("check", "#!/bin/sh\necho '<b>pool exhausted</b>'\nexit 2\n"),
                ("muster.toml", 'check-output = "local"\n[[service]]\nname = "shop"\nport = 80\n'
                                f'check = "exec:{folder}/check"\nstart-period = "0s"\n')):
            (folder / name).touch(0o700 if name == "check" else 0o600)
            (folder / name).write_text(text, encoding="ascii")
        host = agents.AgentHost(
            programs.tested(), "n1", f"{folder}/1",
            [f"--advertise={address(9)}", f"--http={address(9)}:8500", "--datastore=none",
             f"--http-tokens={folder}/tokens", f"--config={folder}/muster.toml",
             "--http-read=host"])
        self.addCleanup(host.close)
        host.start()
        browser = self.enterContext(Browser())
        browser.open(f"http://{address(9)}:8500/#/services/shop")
        self.assertTrue(browser.wait("document.querySelector('#why') !== null"))
        for token, text in ((None, "down: broken.*Not shown: it needs .*enter a token"),
                            ("wrong", "down: broken.*This token is not valid"),
                            (reader, "The current token does not have this permission"),
                            (operator, "Output <b>pool exhausted<.b>(?!.*token)")):
            if token:
                self.enter_token(browser, token)
            self.assertTrue(browser.wait(f"/{text}/.test({WHY})"), browser.run(WHY))


class AgentsTest(unittest.TestCase):
    """Seven members, of which n4 to n7 are in zone b."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="muster-agents-")
        self.addCleanup(folder.cleanup)
        self.browser = Browser()
        self.addCleanup(self.browser.__exit__)
        self.hosts = {}
        for number in range(1, 8):
            host = self.hosts[number] = agents.AgentHost(
                programs.tested(), f"n{number}", f"{folder.name}/{number}",
                [f"--advertise={address(number)}", f"--http={address(number)}:8500",
                 "--datastore=none", "--profile=local", f"--tag=zone={'a' if number < 4 else 'b'}"])
            if number > 1:
                host.flags.append(f"--join={address(1)}")
            self.addCleanup(host.close)
            host.launch()

    def expect(self, headline, trust="."):
        script = f"/^{headline}$/.test({HEADLINE}) && /{trust}/.test({TRUST})"
        self.assertTrue(self.browser.wait(script),
                        f"{headline!r}, {trust!r}: {self.browser.run(f'[{HEADLINE}, {TRUST}]')}")

    def forget(self, number):
        self.hosts[number].kill()
        self.hosts[1].succeeds(f"force-leave n{number} --prune")

    # The agents need a short tolerance, so a stall can add failures to the expected ones.
    @timing.test(limit=0.5)
    def test_what_it_says(self):
        self.open(1)
        self.expect(r"All 7 members are up\.", "All 6 peers agree")
        with self.assertRaisesRegex(RuntimeError, "TrustedHTML"):  # the agent sends the policy
            self.browser.run("document.body.innerHTML = 'x'")
        self.browser.run("location.hash = '/members'")
        self.assertTrue(self.browser.wait(f"/n2 alive {address(2)}:7946 /.test({MEMBERS})"))
        self.browser.run("location.hash = '/history'")
        self.check_a_service_outage()
        self.check_a_missed_start_period()
        self.hosts[7].kill()
        self.expect(r"n7 failed at .* Connections to its agent are refused\. "
                    r"6 other members are up\.")
        self.forget(7)
        self.expect(r"All 6 members are up\.")
        self.hosts[6].agent.send_signal(signal.SIGSTOP)
        self.expect(r"n6 failed at .* its agent does not respond\. 5 other members are up\.")
        self.forget(6)
        self.expect(r"All 5 members are up\.")
        self.split(f"{address(1)}-{address(3)}", f"{address(4)}-{address(5)}")
        self.expect(r"All 2 members in zone b failed at .* Their agents are unreachable\. "
                    r"3 other members are up\.")
        self.expect_incident("zone b: all 2 members failed")
        self.open(4)
        self.expect(r"All 3 members in zone a failed at .* n4 itself may be cut off .* "
                    r"2 other members are up\.", "^This view may be wrong")
        self.heal()
        self.expect(r"All 5 members are up\.")
        self.hosts[2].succeeds("restart")
        self.assertTrue(self.browser.wait(rf"/n2\s+restarted/.test({INCIDENTS})"))
        self.hosts[4].succeeds("restart")
        self.assertTrue(self.browser.wait(f"/n4 .this agent. restarted/.test({INCIDENTS})"))

    def expect_incident(self, text):
        """The web UI and `muster history` use the same words."""
        self.assertTrue(self.browser.wait(f"{INCIDENTS}.includes('{text}')"), text)
        self.assertIn(text, self.hosts[1].run("history")[1])

    def check_a_service_outage(self):
        host, path = self.hosts[1], "/v1/services/prices:9000"
        host.ask("PUT", path, {"status": "up"})
        host.ask("PUT", path, {"status": "down", "reason": "ledger offline"})
        self.expect("All instances of prices are down.*")
        self.expect_incident("prices:9000 on n1 went down: ledger offline")

        def outages(query):
            found = host.ask("GET", f"/v1/incidents?{query}")["incidents"]
            return [each for each in found if each["services"] == ["prices"]]

        ongoing = outages("since=0s")
        self.assertEqual([(each["members"], each["ongoing"]) for each in ongoing], [(["n1"], True)])
        host.ask("PUT", path, {"status": "up"})
        agents.wait_for(lambda: outages("since=0s"))
        self.assertEqual([each["ongoing"] for each in outages("since=1h")], [False])
        self.assertEqual(outages("until=1h"), [])
        host.ask("DELETE", path)

    def check_a_missed_start_period(self):
        host, path = self.hosts[2], "/v1/services/slow:9001"
        host.ask("PUT", path, {"check": "tcp", "start_period": "0s"})
        self.expect_incident("slow:9001 on n2 went down: connection refused")
        self.browser.run("location.hash = '/services/slow'")
        self.assertTrue(self.browser.wait(f"{STATUSES} === 'down: broken'"))
        self.browser.run("location.hash = '/history'")
        host.ask("DELETE", path)

    def open(self, number):
        agents.wait_for(lambda: self.hosts[number].why_not("live"))
        self.browser.open(f"http://{address(number)}:8500/#/history")
        self.assertTrue(self.browser.wait("document.querySelector('#headline') !== null"),
                        f"no page from n{number}")

    def heal(self):
        subprocess.run(["nft", "add table ip split; delete table ip split"], check=True)

    def split(self, one, other):
        self.addCleanup(self.heal)
        subprocess.run(["nft", "-f", "-"], check=True, text=True, input=f"""
            table ip split {{
              chain in {{
                type filter hook input priority 0;
                ip saddr {one} ip daddr {other} drop
                ip saddr {other} ip daddr {one} drop
              }}
            }}
            """)
