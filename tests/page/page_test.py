"""What the page says about made-up clusters."""

import datetime
import os
import re
import time
import unittest

import stories
from browser import Browser
from server import PAGE
from server import Server
from tests.harness import timing

HEADLINE = "document.querySelector('#headline')?.textContent.trim()"
TRUST = "document.querySelector('#trust')?.textContent.trim()"
INCIDENTS = "document.querySelector('#incidents').innerText"
RANGE = "document.querySelector('#range').innerText"
MEMBERS = ("[...document.querySelectorAll('#members tr')]"
           ".map((each) => each.innerText.replace(/\\s+/g, ' ').trim())")
SIZE_MAX = 56_000  # of all files of the page

AT = r"at \d\d:\d\d UTC\."
SENTENCES = {
    "well": (r"All 27 members are up\.", r"All 26 peers that it is in contact with agree\."),
    "kill": (rf"db-b2 failed {AT} Connections to its agent are refused\. "
             r"26 other members are up\.", ""),
    "frozen": (rf"db-b2 failed {AT} Its port accepts connections, but its agent does not "
               r"respond\. 26 other members are up\.", ""),
    "suspected": (r"db-b2 is not responding\. It may still recover\. 26 other members are up\.",
                  ""),
    "majority": (rf"All 9 members in zone b failed {AT} Their agents are unreachable\. "
                 r"17 other members are up\.", r"This is the view of web-a1 in cluster prod\."),
    "minority": (r"18 of 27 members are unreachable\. Either they failed, or web-b1 is cut off by "
                 r"a network partition\.",
                 r"This view may be wrong\. Compare it with .* listed as failed\."),
    "lost_zone": (rf"All 2 members in zone <b>ams failed {AT} Their agents are unreachable\. "
                  r"1 other member also failed\. 4 other members are up\.", ""),
    "lost_zones": (r"The last 17 members in zones b and c failed at or before \d\d:\d\d UTC\. "
                   r"web-a1 itself may be cut off by a network partition\. "
                   r"1 other member also failed\. 9 other members are up\.",
                   r"This view may be wrong\."),
    "isolated": (r"web-a1 cannot reach any other member\. Either it is isolated, or all other "
                 r"members are down\.", r"This view may be wrong\."),
}


class PageTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = Browser()
        cls.server = Server(stories.well())

    @classmethod
    def tearDownClass(cls):
        cls.browser.__exit__()

    def open(self, story, query=""):
        self.server.story = story
        self.browser.show()
        self.browser.run("window.isPrevious = true")  # it can outlast the call below
        self.browser.open(self.server.url + query)
        self.assertTrue(self.browser.wait("!window.isPrevious"), "it does not load")
        text = "(document.querySelector('#headline')?.textContent ?? 'Connecting')"
        # If its first requests take 5 s, the page reports that until they succeed.
        self.assertTrue(self.browser.wait(f"!/^(Connecting|No response)/.test({text})"),
                        "it shows nothing")

    def shown(self, script):
        """The value of the script, at a moment when a stall has not hidden the picture."""
        return self.browser.wait(f"!document.querySelector('#picture').hidden && [{script}]")[0]

    def expect(self, script, pattern):
        """Waits until the text matches as a whole."""
        text = self.browser.wait(f"/^(?:{pattern.replace('/', '.')})$/s.test({script}) && {script}")
        self.assertTrue(text, f"{pattern!r} is not {self.browser.run(script)!r}")

    def search(self, text):
        self.browser.run(f"document.querySelector('#filter').value = '{text}'; "
                         "document.querySelector('#filter').oninput()")
        return self.shown(MEMBERS)

    def test_sentences(self):
        for name, (headline, trust) in SENTENCES.items():
            with self.subTest(name):
                self.open(getattr(stories, name)())
                self.expect(HEADLINE, headline)
                self.expect(TRUST, f".*{trust}.*")
                self.assertEqual(self.browser.complaints(), [])

    def test_an_incident_is_one_row_and_a_member_one_line(self):
        self.open(stories.majority())
        rows = self.shown("[...document.querySelectorAll('#incidents li')]"
                          ".map((each) => each.innerText.replace(/\\s+/g, ' '))")
        self.assertEqual(len(rows), 4, rows)
        self.assertRegex(rows[0], " UTC all 9 members in zone b failed: .* still failed$")
        self.assertRegex(rows[1], " UTC cache-a2 left$")
        self.assertRegex(rows[2], " UTC web-c3 was briefly unresponsive: .* 3 s$")
        self.assertRegex(rows[3], " UTC db-a2 failed: connection refused.* back after 58 s$")
        names = self.browser.run("document.querySelectorAll('#names button').length")
        self.assertEqual(names, 27)

    def test_a_small_zone_is_one_row_also_in_the_past(self):
        self.open(stories.lost_zone())
        self.expect("document.querySelector('#incidents li').innerText",
                    r".{12}\sall 2 members in zone <b>ams\sfailed: agent unreachable.*still failed")
        then = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=20)
        self.open(stories.lost_zone(), f"?at={then:%Y-%m-%dT%H:%M:%SZ}")
        self.expect(HEADLINE, ".*2 of them failed at .*, all in zone <b>ams.*")

    def test_what_happened_to_the_agent_itself(self):
        self.open(stories.restarted())
        rows = self.shown("document.querySelector('#incidents').innerText")
        self.assertRegex(rows, "this agent\\s+was isolated from all other members\\s+for 30 s")
        self.assertRegex(rows, "db-b2\\s+restarted\\s+[0-9]")
        self.assertRegex(rows, r"this agent\s+restarted: no shutdown was recorded\s+"
                               "down for up to 2 min")
        then = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=260)
        self.open(stories.restarted(), f"?at={then:%Y-%m-%dT%H:%M:%SZ}")
        self.expect(HEADLINE, r"web-a1 has no data for this point in time\.")

    def test_a_restart_is_a_restart_and_repeats_no_failure(self):
        self.open(stories.upgraded())
        self.expect(INCIDENTS, r".{12}\sdb-b2\sfailed: connection refused\. Reported by web-a1\s"
                               r"still failed\s.{12}\sthis agent\srestarted on request\s"
                               r"down for 3 s")
        self.expect(HEADLINE, f"db-b2 failed {AT} .*")
        then = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=200)
        self.open(stories.upgraded(), f"?at={then:%Y-%m-%dT%H:%M:%SZ}")
        self.expect(HEADLINE, r"db-b2 failed .* 26 other members are up\.")

    def test_a_failure_that_the_agent_did_not_see_has_no_exact_time(self):
        story = stories.kill()
        story.events.clear()
        self.open(story)
        self.expect(HEADLINE, r"db-b2 failed at or before \d\d:\d\d UTC\. .*")
        self.expect(INCIDENTS, r"by .{12}\sdb-b2\sfailed: connection refused\sstill failed")
        story.change(0, "db-b2", "alive")
        self.expect(INCIDENTS, r"by .{12}\sdb-b2\sfailed: connection refused\sback again")
        self.browser.run("document.querySelector('#incidents button').click()")
        self.expect("document.querySelector('#details').innerText",
                    r".*UTC alive\s.{12} first seen as failed: connection refused")

    def test_an_unconfirmed_failure_is_marked(self):
        story = stories.kill()
        story.events[-1]["unconfirmed"] = True
        self.open(story)
        self.expect(INCIDENTS, r".*failed: connection refused \(unconfirmed\)\. .*")

    def test_each_section_has_a_heading(self):
        self.open(stories.well())
        self.assertEqual(self.shown("[...document.querySelectorAll('main h2')]"
                                    ".map((each) => each.innerText)"),
                         ["Incidents", "Services", "Timeline", "Members"])

    def test_the_member_table_has_addresses_and_tags_and_failures_first(self):
        self.open(stories.kill())
        rows = self.shown(MEMBERS)
        self.assertEqual(rows[:2], ["db-b2 failed 10.0.0.14:7946 zone=b role=db",
                                    "cache-a1 alive 10.0.0.7:7946 zone=a role=cache"])
        self.expect(RANGE, r"Showing 1 to 25 of 27 members\.")
        self.browser.run("document.querySelector('#next').click()")
        self.expect(RANGE, r"Showing 26 to 27 of 27 members\.")
        self.assertEqual(len({*rows, *self.shown(MEMBERS)}), 27)
        self.assertTrue(self.browser.run("document.querySelector('#next').disabled"))
        for text, count in ("ROLE=db zone=b", 3), ("failed", 1), ("nobody", 0), ("0.0.27:", 1):
            self.assertEqual(len(self.search(text)), count, text)
        self.browser.run("document.querySelector('#members button').click()")
        self.expect("document.querySelector('#details').innerText", "cache-c3.*")

    def test_the_member_table_is_live(self):
        story = stories.Story(["n1", "n2"], lambda name, _: {"constructor": name})
        self.open(story)
        story.members["n2"].update(tags={"role": "db"}, address="10.0.0.9:7946")
        story.change(0, "n2", "alive", kind="updated")
        self.expect(f"{MEMBERS}.join()",
                    "n1 alive 10.0.0.1:7946 constructor=n1,n2 alive 10.0.0.9:7946 role=db")
        self.assertEqual(self.browser.complaints(), [])

    def test_a_service_is_one_row(self):
        self.open(stories.programs())
        rows = ("[...document.querySelectorAll('#services li')]"
                ".map((each) => each.innerText.replace(/\\s+/g, ' ').trim()).join('; ')")
        self.expect(rows, "db 6 up, 1 draining, 2 down db-a2: exit code 1; "
                          "web 9 up, 0 draining, 0 down")
        self.open(stories.well())
        self.expect(rows, r"No services are registered\.")

    def test_a_service_in_maintenance_shows_the_reason(self):
        story = stories.well()
        story.serve("web", "web-a1")
        story.serve("web", "web-a2", "draining", "maintenance: <b>new disk")
        self.open(story)
        self.expect("document.querySelector('#services').innerText",
                    r"web\s1 up, 1 draining, 0 down\sweb-a2: maintenance: <b>new disk")
        self.expect(HEADLINE, r"All 27 members are up\.")

    def test_evidence_is_one_click_away(self):
        self.open(stories.kill())
        self.browser.run("document.querySelector('#names .failed').click()")
        self.expect("document.querySelector('#details').innerText",
                    ".*db-b2 failed because its agent has ended.*tcp, 4 probes: refused.*")

    def test_names_are_never_markup(self):
        self.open(stories.hostile())
        attack = stories.ATTACK
        self.expect(HEADLINE, f".* of {re.escape(attack)} are down.*{re.escape(attack)} failed .*")
        self.expect("document.querySelector('#services').innerText", f".*{re.escape(attack)}.*")
        self.assertIn(f"{attack}={attack}", self.shown(MEMBERS)[0])
        for click in ("#names .failed", "#retained", "#incidents button", "#members button"):
            self.browser.run(f"document.querySelector('{click}').click()")
            self.expect("document.querySelector('#details').innerText", f".*{re.escape(attack)}.*")
        self.assertEqual(self.browser.run("typeof attacked"), "undefined")
        markup = self.browser.run("document.querySelectorAll('img, body script').length")
        self.assertEqual(markup, 0)
        self.assertEqual(self.browser.complaints(), [])
        refused = self.browser.run("(() => { try { document.body.innerHTML = 'x' } "
                                   "catch (error) { return error.name } })()")
        self.assertEqual(refused, "TypeError", "the security policy is not in force")

    def test_2000_members(self):
        self.open(stories.large())
        self.expect(HEADLINE, "All 400 members in zone eu-c failed .* 1,600 other members are up.")
        self.assertLess(self.shown("document.documentElement.scrollHeight"), 3000)
        self.browser.call("Performance.enable", timeDomain="threadTicks")
        self.addCleanup(self.browser.call, "Performance.disable")

        def busy():
            values = self.browser.call("Performance.getMetrics")["metrics"]
            return next(each["value"] for each in values if each["name"] == "TaskDuration")

        def is_mostly_idle():
            before = busy()
            time.sleep(2)
            self.assertLess(busy() - before, 0.3, "seconds of processor time in two seconds")

        timing.run(self.id(), is_mostly_idle, limit=0.3)
        self.browser.run("document.querySelector('#find').value = 'node-1234'; "
                         "document.querySelector('#find').oninput()")
        self.expect("document.querySelector('#names button').innerText", "node-1234")

    def test_10000_members_and_it_says_what_it_leaves_out(self):
        self.open(stories.large(10000))
        self.expect(HEADLINE, "All 2,000 members in zone eu-c failed .* 8,000 other members .*")
        self.assertIn("Services are not listed", self.shown("document.body.innerText"))
        self.expect(RANGE, r"Showing 1 to 25 of 10,000 members\.")
        self.assertEqual(self.search("node-9876"),
                         ["node-9876 alive 10.0.39.127:7946 zone=eu-b rack=36"])
        self.assertLess(self.shown("document.documentElement.scrollHeight"), 5000)
        self.browser.run("document.querySelector('#find').value = 'node-9876'; "
                         "document.querySelector('#find').oninput()")
        self.expect("document.querySelector('#names button').innerText", "node-9876")

    def test_a_lost_agent_hides_the_picture(self):
        story = stories.kill()
        self.open(story)
        self.server.story = None
        self.expect(HEADLINE, r"No response from web-a1 since [0-9:]{8} UTC\.")
        self.assertTrue(self.browser.run("document.querySelector('#picture').hidden"))
        self.server.story = story
        self.expect(HEADLINE, "db-b2 failed .*")
        self.assertFalse(self.browser.run("document.querySelector('#picture').hidden"))

    def test_it_waits_for_news_and_keeps_a_list_that_is_not_sent_again(self):
        story = stories.well()
        story.serve("mail", "db-a1", "down", "exit code 1")
        self.open(story)
        self.server.answered.clear()
        for path in "/v1/services", "/v1/status":
            self.assertTrue(self.server.wait_for(f"{path}?wait=3000ms&index=1", 304), path)
        self.expect(HEADLINE, "All instances of mail are down.*")
        story.services[0].update(status="up", reason="")
        self.expect(HEADLINE, r"All 27 members are up\.")

    def test_it_goes_on_when_the_agent_has_no_room_for_a_wait(self):
        story = stories.well()
        self.server.is_full = True
        self.addCleanup(setattr, self.server, "is_full", False)
        self.open(story)
        self.assertTrue(self.server.wait_for("/v1/status?wait=3000ms&index=1", 429))
        story.fail(0, "web-c1", "process gone")
        self.expect(HEADLINE, "web-c1 failed .*")

    def test_it_is_live(self):
        story = stories.well()
        self.open(story)
        story.fail(0, "web-c1", "process gone")
        self.expect(HEADLINE, r"web-c1 failed .* refused\. 26 other members are up\.")
        story.change(0, "web-c1", "alive")
        self.expect(HEADLINE, r"All 27 members are up\.")

    def test_a_refusal_is_shown(self):
        story = stories.well()
        story.refusal = {"code": "forbidden", "message": "wrong Host header", "hint": "use an IP"}
        self.open(story)
        self.expect(HEADLINE, "The agent rejected the request.")
        self.expect(TRUST, "wrong Host header. use an IP")

    def test_it_asks_for_a_token(self):
        story = stories.well()
        story.refusal = {"code": "forbidden", "message": "TCP clients must send a token"}
        self.open(story)
        self.expect(HEADLINE, "The agent requires a token.")
        story.refusal = {"code": "forbidden", "cause": "bad_token", "message": "not valid"}
        self.browser.run("document.querySelector('#token').value = 'wrong'; "
                         "document.querySelector('#token').onchange()")
        self.expect(TRUST, "This token is not valid.")
        self.browser.run(f"document.querySelector('#token').value = '{stories.TOKEN}'; "
                         "document.querySelector('#token').onchange()")
        self.expect(HEADLINE, "All 27 members are up.")
        self.browser.run("sessionStorage.clear()")

    def test_a_service_that_is_down_everywhere_is_the_headline(self):
        story = stories.well()
        story.serve("mail", "db-a1", "down", "exit code 1")
        self.open(story)
        self.expect(HEADLINE, "All instances of mail are down. All 27 members are up.")
        self.browser.run("document.querySelector('#names [title=db-a1]').click()")
        self.expect("document.querySelector('#details').innerText",
                    ".*:7946.*muster 0.5.0  round trip 0.4 ms.*mail at .*:8080: down, exit code.*")

    def test_a_flapping_member_and_an_absence_are_one_row_each(self):
        story = stories.Story(["n1", "n2", "n3"], lambda *_: {})
        for ago in (300, 200, 100):
            story.fail(ago, "n2", "process gone")
            story.change(ago - 20, "n2", "alive")
        story.change(50, "n3", "away")
        story.change(10, "n3", "alive")
        self.open(story)
        self.expect("document.querySelector('#incidents').innerText",
                    r".{12}\sn3\sbegan planned downtime\sback after 40 s\s"
                    r".{12}\sn2\sfailed 3 times: [^:]*back after 20 s")

    def test_four_failed_members_are_named_by_what_differs(self):
        names = [f"shop-production-frontend-worker-{i}.eu-central.internal.test" for i in range(9)]
        story = stories.Story(names, lambda *_: {})
        for number in (1, 2, 3, 4):
            story.fail(60 * number, names[number], "process gone")
        self.open(story)
        self.expect(HEADLINE, ".*-1., .*-2., .*-3. and .*-4. failed.*")
        self.expect("document.querySelector('#names .failed').innerText", ".{1,12}worker-1.")

    def test_the_legend_has_all_that_is_drawn(self):
        self.open(stories.well())
        classes = "[...document.querySelectorAll('{}')].map((each) => each.classList[0])"
        drawn = set(self.browser.run(classes.format("#lines path"))) - {"grid", "mark", "dense"}
        self.assertEqual(drawn, set(self.browser.run(classes.format("#legend span"))))

    def test_a_moment(self):
        before = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=200)
        self.open(stories.kill(), f"?at={before:%Y-%m-%dT%H:%M:%SZ}")
        self.expect(HEADLINE, r"All 27 members are up\.")
        self.expect(TRUST, rf"Showing the cluster as of {before:%Y-%m-%d %H:%M:%S} UTC\. .*")
        self.assertNotIn("failed", self.shown(f"{MEMBERS}.join()"))
        self.expect(RANGE, r".* Addresses and tags are the latest known values\.")
        self.open(stories.kill(), "?at=2001-01-01T00:00:00Z")
        self.expect(HEADLINE, r"web-a1 has no data for this point in time\.")
        self.open(stories.kill(), "?at=yesterday")
        self.expect(HEADLINE, "'yesterday' is not a valid time.")

    def test_phones_and_dark_rooms(self):
        self.open(stories.majority())
        self.browser.show(360, 740, "dark")
        self.assertEqual(self.shown("document.documentElement.scrollWidth"), 360)
        colour = self.browser.run("getComputedStyle(document.body).backgroundColor")
        self.assertLess(max(int(each) for each in re.findall(r"\d+", colour)), 40, colour)
        self.open(stories.hostile())
        self.browser.show(390, 740, "dark")
        self.assertEqual(self.shown("document.documentElement.scrollWidth"), 390)

    def test_it_is_small_and_loads_nothing_from_elsewhere(self):
        self.open(stories.well())
        files = [each for each in os.listdir(PAGE) if each.endswith((".js", ".css", ".html"))]
        size = 0
        for each in files:
            with open(os.path.join(PAGE, each), "rb") as file:
                size += sum(len(line.lstrip(b" ")) for line in file)  # as the agent serves it
        self.assertLessEqual(size, SIZE_MAX)
        requests = self.browser.happened("Network.requestWillBeSent")
        urls = [each["request"]["url"] for each in requests]
        self.assertGreater(len(urls), len(files))
        for url in urls:
            self.assertTrue(url.startswith((self.server.url, "data:")), url)
