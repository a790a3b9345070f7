"""What the page says about made-up clusters."""

import datetime
import itertools
import os
import re
import time
import unittest
import urllib.parse

import stories
from browser import Browser
from server import PAGE
from server import Server
from tests.harness import timing


def rows(table, cell=""):
    """A script for the texts of a table's rows, or of one column, joined by semicolons."""
    selector = f"#{table}:not([hidden]) tbody tr" + (cell and f" [data-label={cell}]")
    return (f"[...document.querySelectorAll('{selector}')]"
            ".map((each) => each.innerText.replace(/\\s+/g, ' ').trim()).join('; ')")


def ago(story, seconds):
    """The query that shows the cluster so long before the start of the story."""
    return f"?at={stories.iso(story.start - seconds)}"


# The left edge of the red part of the timeline, from 0 to 1000; -1 if there is none.
FAILED_FROM = "parseFloat(document.querySelector('path.failed').getAttribute('d').slice(1) || -1)"
HEADLINE = "document.querySelector('#headline')?.textContent.trim()"
TRUST = "document.querySelector('#trust')?.textContent.trim()"
INCIDENTS = rows("incidents")
PICTURE = "document.querySelector('#picture').innerText"
MEMBERS = rows("members")
HOSTS = rows("instances", "Host")
STATUSES = rows("instances", "Status")
WHY = "document.querySelector('#why').innerText.replace(/\\s+/g, ' ')"
TITLE = "document.querySelector('#title').innerText.replace(/\\s+/g, ' ')"
TIMELINE = "[...document.querySelectorAll('#names button')].map((each) => each.title).join('; ')"
TONE = "document.body.dataset.tone"
SIZE_MAX = 104_000  # of all files of the page

AT = r"at \d\d:\d\d UTC\."
SENTENCES = {
    "well": (r"All 27 members are up\.", r"All 26 peers agree\."),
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
        self.browser.run("history.replaceState(null, '', location.host ? '?previous' : '#')")
        self.browser.run("window.isPrevious = true")  # it can outlast the call below
        self.browser.open(self.server.url + query)
        self.assertTrue(self.browser.wait("!window.isPrevious"), "it does not load")
        text = "(document.querySelector('#headline')?.textContent ?? 'Connecting')"
        # If its first requests take 5 s, the page reports that until they succeed.
        self.assertTrue(self.browser.wait(f"!/^(Connecting|No response)/.test({text})"),
                        "it shows nothing")
        # When its history is full, Chromium drops the entries that a script has just added.
        self.browser.call("Page.resetNavigationHistory")

    def shown(self, script):
        """The value of the script, at a moment when a stall has not hidden the picture."""
        return self.browser.wait(f"!document.querySelector('#picture').hidden && [{script}]")[0]

    def expect(self, script, pattern):
        """Waits until the text matches as a whole."""
        text = self.browser.wait(f"/^(?:{pattern.replace('/', '.')})$/s.test({script}) && {script}")
        self.assertTrue(text, f"{pattern!r} is not {self.browser.run(script)!r}")

    def search(self, text):
        self.browser.run(f"document.querySelector('#search').value = '{text}'; "
                         "document.querySelector('#search').oninput()")

    def click(self, text):
        """Clicks the first visible link or button with this text."""
        find = ("[...document.querySelectorAll('a, button')]"
                f".find((each) => each.offsetParent && each.textContent === '{text}')")
        self.assertTrue(self.browser.wait(f"{find} && !{find}.click()"), text)

    def inquiries(self):
        """When the page has requested the diagnosis of a service, in seconds."""
        page = self.browser.call("Page.getFrameTree")["frameTree"]["frame"]["loaderId"]
        return [each["timestamp"] for each in self.browser.happened("Network.requestWillBeSent")
                if each["loaderId"] == page
                and re.search("/v1/services/.*/why", each["request"]["url"])]

    def drawn(self, state):
        """The left edge and the width of each of the timeline's boxes, from 0 to 1000."""
        path = self.shown(f"document.querySelector('path.{state}').getAttribute('d')")
        return [(float(x), float(width)) for x, width in re.findall(r"M(\S+) \d+h([^v]+)", path)]

    def test_a_service_shows_why_it_is_down_and_groups_equal_answers(self):
        self.open(stories.checks(), "#/services/shop")
        since = r":8080 since .{8} UTC 3 min ago"
        check = "Check http:/health, run by the agent at .{8} UTC"
        self.expect(WHY, f"Diagnosis as of .{{8}} UTC down: broken HTTP status 503 Instances "
                         f"n2{since} n3{since} {check} Output database pool exhausted "
                         f"down: broken HTTP status 503 Instance n4{since} {check} "
                         "Cause it is busy Output Not shown: it is only in the log "
                         "Try read its log 1 instance up n1:8080. Check: http:/health, run by the "
                         "agent 1 instance up n5:8080. It has no health check.")
        self.assertEqual(self.shown("document.querySelector('section.card:not([hidden])').id"),
                         "why")
        self.assertEqual(self.browser.complaints(), [])

    def test_a_healthy_service_has_one_line_and_its_last_failure_is_collapsed(self):
        self.open(stories.checks(), "#/services/db")
        self.expect(WHY, "Health checks as of .{8} UTC 5 instances up n1.* and 1 more. "
                         "Check: http:/health, run by the agent Last failure")
        self.browser.run("document.querySelector('#why summary').click()")
        self.expect(WHY, ".*n1:8080 Last failure HTTP status 503 .* Output disk full")

    def test_the_diagnosis_is_loaded_only_for_a_visit_or_a_change_and_not_too_often(self):
        story = stories.checks()
        self.open(story, "#/services/shop")
        self.expect(WHY, ".*pool exhausted.*")
        for reason in "first", "second":
            story.change_instance(0, "shop", "n1", "down", reason, phase="broken")
            self.expect(rows("instances", "Reason"), f"{reason}.*")
        self.expect(WHY, ".*broken second.*")
        times = self.inquiries()
        self.assertGreater(min(b - a for a, b in itertools.pairwise(times)), 4.9)
        self.click("Host")
        story.change_instance(0, "db", "n1", "down", "another service", phase="broken")
        time.sleep(6.5)
        self.assertEqual(self.inquiries(), times)
        self.click("Services")
        self.click("shop")
        self.expect(WHY, ".*broken second.*")
        self.assertEqual(len(self.inquiries()), len(times) + 1)

    def test_the_past_has_no_diagnosis(self):
        story = stories.checks()
        self.open(story, ago(story, 100) + "#/services/shop")
        self.expect(STATUSES, "down: broken.*")
        self.assertTrue(self.shown("document.querySelector('#why').hidden"))
        self.assertEqual(self.inquiries(), [])

    def test_check_output_is_text(self):
        self.open(stories.hostile(), f"#/services/{urllib.parse.quote(stories.ATTACK)}")
        self.expect("document.querySelector('#why pre')?.textContent", re.escape(stories.ATTACK))
        self.assertEqual(self.shown("document.querySelectorAll('img').length"), 0)

    def test_a_token_is_offered_only_if_the_agent_listens_on_tcp(self):
        story = stories.checks()
        story.reports["shop", "n4"]["failure"]["output_note"] = "it needs the 'operate' permission"
        story.status["api"] = ["unix:/run/muster/agent.sock"]
        self.open(story, "#/services/shop")
        self.expect(WHY, ".*Not shown: it needs the 'operate' permission.*no health check.")
        story.status["api"].append("http://127.0.0.1:7980")
        self.expect(WHY, ".*enter a token with the operate permission.*")

    def test_a_member_names_its_broken_services(self):
        self.open(stories.checks(), "#/members/n2")
        self.expect(TITLE, ".*n2 alive 1 broken service Broken services shop Address.*")
        self.open(stories.phases(), "#/members/n3")  # its instance is stopped
        self.expect(TITLE, ".*n3 alive Address.*")

    def test_the_timeline_shows_the_outage_of_a_service_even_after_its_removal(self):
        story = stories.Story(["n1"], lambda *_: {})
        story.serve("mail", "n1")
        story.outage(300, 60, "mail", "n1", "exit code 1")
        story.services.clear()
        for view in "overview", "history":
            self.open(story, f"?span=10m#/{view}")
            self.expect(TIMELINE, "mail; n1")
            self.assertEqual([round(width) for _, width in self.drawn("failed")], [100])
        self.click("mail")
        self.expect("location.hash", "#/services/mail")

    def test_the_timeline_shows_no_failure_before_its_incident(self):
        story = stories.Story(["n1"], lambda *_: {})
        story.serve("shop", "n1", "down")
        story.incident(300, 60, "shop:8080 on n1 went down", ["n1"], ["shop"])
        story.change_instance(240, "shop", "n1", "up")
        self.open(story, "?span=10m")
        self.assertEqual([round(width) for _, width in self.drawn("failed")], [100])

    def test_a_planned_stop_is_no_failure_in_the_timeline(self):
        story = stories.Story(["n1"], lambda *_: {})
        story.serve("shop", "n1")
        story.deploy(300, 60, "shop", "n1")
        self.open(story, "?span=10m")
        self.assertEqual([round(width) for _, width in self.drawn("left")], [100])
        self.assertEqual(self.drawn("failed") + self.drawn("suspect"), [])

    def test_in_the_timeline_a_lost_instance_ends_with_its_member(self):
        story = stories.Story(["n1", "n2"], lambda *_: {})
        story.serve("mail", "n2")
        story.fail(300, "n2", "host unreachable")
        story.change_instance(300, "mail", "n2", "down", "the member failed", phase="lost")
        story.change(240, "n2", "left")
        story.services.clear()
        self.open(story, "?span=10m")
        self.assertEqual([round(width) for _, width in self.drawn("failed")], [100, 100])

    def test_hundreds_of_services_share_rows_in_the_timeline(self):
        self.open(stories.busy_day())
        self.expect(TIMELINE, r"app-299; app-298; (app-\d; ){10}30 with planned stops; "
                              "258 stable services; n1; n2; n3")
        self.assertEqual([len(self.drawn(each)) for each in ("failed", "suspect")], [1, 1])
        self.click("30 with planned stops")
        self.expect(TIMELINE, ".*; app-39; 258 stable services; .*")

    def test_planned_changes_do_not_displace_failures(self):
        self.open(stories.busy_day())
        self.expect(rows("incidents", "Kind"), "failure; failure; planned; planned; planned")
        self.expect(rows("incidents", "Affected"), "app-299; app-298; app-39; app-38; app-37")
        self.click("History")
        self.expect(INCIDENTS, "[^;]* planned 20 s app-39:8080 on n2 restarted in 20s: v=1 to .*")

    def test_all_peers_agree_only_if_the_agent_is_in_contact_with_all(self):
        story = stories.well()
        story.status["agreement"] = {"peers": 9, "agreeing": 9, "differing": []}
        self.open(story)
        self.expect(TRUST, r".* All 9 peers that it is in contact with agree\.")

    def test_sentences(self):
        for name, (headline, trust) in SENTENCES.items():
            with self.subTest(name):
                self.open(getattr(stories, name)())
                self.expect(HEADLINE, headline)
                self.expect(TRUST, f".*{trust}.*")
                self.assertEqual(self.browser.complaints(), [])

    def test_what_is_broken_why_and_since_when_takes_no_click(self):
        self.open(stories.shop())
        self.expect(rows("problems"), "mail service on db-a1 down the application failed with "
                                      r"exit code 1 .{8} UTC 1\d min ago")
        self.expect("document.querySelector('#about').textContent", "prod v0.5.0")

    def test_the_hosts_of_a_service_with_a_tag_take_three_clicks_and_back_undoes_them(self):
        self.open(stories.shop())
        self.click("Services")
        self.expect(rows("services", "Name"), "mail; db; prices; shop")
        self.click("shop")
        self.expect(rows("instances"),
                    "web-b1 draining 10.0.0.3:8080 .* ago maintenance: new disk 100 b v=20; .*")
        self.assertTrue(self.shown("document.querySelector('path.failed').getAttribute('d')"))
        self.click("v=2")
        self.expect(HOSTS, "web-a2; web-b2")
        self.browser.run("history.back()")
        self.expect(HOSTS, "web-b1; web-a1; web-a2; web-b2")
        self.browser.run("history.back()")
        self.expect(rows("services", "Name"), "mail; db; prices; shop")
        self.assertEqual(self.browser.complaints(), [])

    def test_an_hour_ago_takes_one_click_and_its_services_another(self):
        self.open(stories.shop())
        self.click("History")
        self.expect(rows("incidents"), ".* 5 min prices:8080 on db-a2 went down: ledger offline .*")
        self.browser.run("document.querySelector('#incidents tbody tr:last-child a').click()")
        self.expect(HEADLINE, "All instances of prices are down.*")

    def test_the_search_finds_members_services_and_tags(self):
        self.open(stories.shop())
        for text, hosts in (("shop v=2", "web-a2; web-b2"), ("v=2 track!=canary", "web-a2"),
                            ("SHOP !track zone=b", "web-b1"), ("v=2*0", "web-b1"),
                            ("canary", "web-b2")):
            self.search(text)
            self.expect(HOSTS, hosts)
        self.expect(rows("services", "Name"), "shop")
        self.search("(")
        self.expect(PICTURE, ".*No services match.*")
        self.search("role=db zone!=a")
        self.expect(rows("members", "Name"), "db-b1; db-b2")
        self.browser.run("history.back()")
        self.expect("document.body.dataset.view", "overview")

    def test_searching_and_sorting_work_by_keyboard(self):
        self.open(stories.shop(), "#/services/shop?instances=-host")
        self.expect(HOSTS, "web-b2; web-b1; web-a2; web-a1")
        self.browser.run("document.querySelector('#instances th a').focus()")
        for hosts in "web-a1.*", "web-b2.*":  # the heading keeps the focus
            self.browser.press("Enter")
            self.expect(HOSTS, hosts)
        for key in [*"/mail", *["Tab"] * 5, "Enter"]:
            self.browser.press(key)
        self.expect("location.hash", "#/services/mail")

    def test_earlier_and_wrong_urls(self):
        self.open(stories.shop(), "?span=6h&by=role")
        self.expect(PICTURE, ".*ledger offline.*role db.*role web.*")
        for target, text in (("services/%zz", "No service named '%zz'"), ("members/x", "No member"),
                             ("constructor", "There is no view"),
                             ("members?members=x&members-page=9", "db-a1")):
            self.browser.run(f"location.hash = '/{target}'")
            self.expect(PICTURE, f".*{text}.*")

    def test_only_a_failed_service_without_an_instance_up_colors_the_headline(self):
        story = stories.well()
        story.serve("job", "db-a1", "down", "connection refused", phase="stopped")
        story.serve("db", "db-a1", "down", "exit code 0", phase="broken")
        story.serve("db", "db-a2")
        self.open(story)
        self.expect(f"{TONE} + {HEADLINE}", "goodAll 27 members are up. 1 instance of db is down.")
        story.services[2].update(status="draining")
        self.expect(f"{TONE} + {HEADLINE}", "badNo instance of db is up.*")

    def test_instances_show_their_phase_and_crashes(self):
        self.open(stories.phases(), "#/services/shop")
        self.expect(STATUSES, "down: broken; down: lost; up; down: starting; up; down: stopped")
        self.expect(HOSTS, "n4; n6; n5; n2; n1; n3")
        self.expect(PICTURE, ".*2 up, 1 starting, 1 stopped, 1 broken, 1 lost.*")
        self.assertEqual(self.shown("document.querySelectorAll('#instances .bad').length"), 2)
        self.expect(rows("instances", "Reason"), ".*the member failed; crashed 4 times; .*")
        self.search("broken")
        self.expect(HOSTS, "n4")

    def test_the_problems_are_broken_and_lost_instances_and_crash_loops(self):
        self.open(stories.phases())
        self.expect(HEADLINE, "All instances of mail are down. n6 failed .*")
        self.expect(rows("problems"), "mail service on n6 down the member failed [^;]*; "
                                      "n6 member failed [^;]*; "
                                      "shop service on n4 degraded connection refused [^;]*; "
                                      "shop service on n5 degraded crashed 4 times [^;]*; "
                                      "prices service on n1 unstable went down 15 times or more .*")

    def test_a_crash_loop_is_visible_while_its_instance_is_up_and_for_ten_minutes(self):
        story = stories.well()
        story.serve("job", "db-a1")
        for crashes, when in enumerate((1000, 990, 980), 1):
            story.change_instance(when, "job", "db-a1", "down", phase="broken", crashes=crashes)
            story.change_instance(when - 5, "job", "db-a1", "up", crashes=crashes)
        del story.services[0]["crashes"]
        for seconds, aside in (982, ""), (900, " job keeps going down."), (300, ""):
            self.open(story, ago(story, seconds) + "&span=1h")
            self.expect(HEADLINE, f"All 27 members are up.{aside}")

    def test_a_release_is_broken_only_after_its_start_period(self):
        story = stories.slow_release()
        self.open(story, ago(story, 350) + "#/services/shop")
        self.expect(f"{HEADLINE} + {STATUSES}", "All 2 members are up.down")
        self.open(story, ago(story, 250) + "&span=10m#/services/shop")
        self.expect(f"{HEADLINE} + {STATUSES}", "All instances of shop are down.*down: broken")
        self.expect(rows("instances", "Since"), ".* 2 min ago")
        # The timeline ends 120 s after that time, so 170 of its 600 s are red.
        self.assertAlmostEqual(self.shown(FAILED_FROM), 717, delta=1)

    def test_it_follows_a_change_of_the_phase_alone(self):
        story = stories.Story(["n1"], lambda *_: {})
        story.serve("shop", "n1", "down", "HTTP status 500", phase="starting")
        self.open(story, "#/services/shop")
        self.expect(f"{TONE} + {STATUSES} + {FAILED_FROM}", "gooddown: starting-1")
        story.outage(0, None, "shop", "n1", "HTTP status 500")
        self.expect(f"{TONE} + {STATUSES} + {FAILED_FROM}", r"baddown: broken[89]\d\d[.0-9]*")
        self.expect(rows("incidents", "Lasted"), "ongoing")

    def test_before_its_first_event_an_instance_had_failed_only_during_an_incident(self):
        story = stories.Story(["n1"], lambda *_: {})
        for service in "new", "old":
            story.serve(service, "n1", "down")
            story.change_instance(100, service, "n1", "up")
        story.incident(3000, 2900, "old:8080 on n1 went down", ["n1"], ["old"])
        self.open(story, ago(story, 200))
        self.expect(HEADLINE, "All instances of old are down.*")

    def test_in_the_past_a_lost_instance_ends_with_its_member(self):
        story = stories.phases()
        story.change(100, "n6", "left")
        story.services = [each for each in story.services if "delisted" not in each]
        for seconds, names in (200, "mail; shop; prices"), (50, "shop; prices"):
            self.open(story, ago(story, seconds) + "&span=1h#/services")
            self.expect(rows("services", "Name"), names)

    def test_the_incident_of_a_removed_instance_is_not_ongoing(self):
        story = stories.well()
        story.incident(60, None, "db:80 on db-a1 went down", ["db-a1"], ["db"])
        self.open(story)
        self.expect(rows("incidents", "Lasted"), "no longer listed")

    def test_a_small_zone_is_named_also_in_the_past(self):
        then = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=20)
        self.open(stories.lost_zone(), f"?at={then:%Y-%m-%dT%H:%M:%SZ}")
        self.expect(HEADLINE, ".*2 of them failed at .*, all in zone <b>ams.*")

    def test_there_is_no_data_while_the_agent_did_not_run(self):
        then = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=260)
        self.open(stories.restarted(), f"?at={then:%Y-%m-%dT%H:%M:%SZ}")
        self.expect(HEADLINE, r"web-a1 has no data for this point in time\.")

    def test_a_restart_is_a_restart_and_repeats_no_failure(self):
        self.open(stories.upgraded())
        self.expect(HEADLINE, f"db-b2 failed {AT} .*")
        then = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=200)
        self.open(stories.upgraded(), f"?at={then:%Y-%m-%dT%H:%M:%SZ}")
        self.expect(HEADLINE, r"db-b2 failed .* 26 other members are up\.")

    def test_a_failure_that_the_agent_did_not_see_has_no_exact_time(self):
        story = stories.kill()
        story.events.clear()
        self.open(story)
        self.expect(HEADLINE, r"db-b2 failed at or before \d\d:\d\d UTC\. .*")
        self.expect(rows("problems"), "db-b2 member failed connection refused by .*")
        self.click("db-b2")
        story.change(0, "db-b2", "alive")
        self.expect(PICTURE, r".*UTC alive\s.{12} first seen as failed: connection refused.*")

    def test_an_unconfirmed_failure_is_marked(self):
        story = stories.kill()
        story.events[-1]["unconfirmed"] = True
        self.open(story)
        self.expect(rows("problems", "Reason"), r"connection refused \(unconfirmed\)")

    def test_the_member_table_has_addresses_and_tags_and_failures_first(self):
        self.open(stories.kill(), "#/members")
        self.expect(MEMBERS, "db-b2 failed 10.0.0.14:7946 [^;]* 0.5.0 zone=b role=db; cache-a1 .*")
        self.expect(PICTURE, r".*Showing 1 to 25 of 27\..*")
        self.click("Next")
        self.expect(rows("members", "Name"), "web-c2; web-c3")

    def test_the_member_table_is_live(self):
        story = stories.Story(["n1", "n2"], lambda name, _: {"constructor": name})
        self.open(story, "#/members")
        story.members["n2"].update(tags={"role": "db"}, address="10.0.0.9:7946")
        story.change(0, "n2", "alive", kind="updated")
        self.expect(MEMBERS,
                    "n1 alive 10.0.0.1:7946 .* constructor=n1; n2 alive 10.0.0.9:7946 .* role=db")
        self.assertEqual(self.browser.complaints(), [])

    def test_evidence_is_one_click_away(self):
        self.open(stories.kill())
        self.browser.run("document.querySelector('#names .failed').click()")
        self.expect(PICTURE, ".*db-b2 failed because its agent has ended.*tcp, 4 probes: refused.*")

    def test_names_are_never_markup(self):
        self.open(stories.hostile())
        attack = stories.ATTACK
        self.expect(HEADLINE, f".* of {re.escape(attack)} are down.*{re.escape(attack)} failed .*")
        self.browser.show(390, 740)
        name = urllib.parse.quote(attack)
        for view in ("services", f"services/{name}", "members", f"members/{name}", "history",
                     "search?q=<img", "retained", "overview"):
            self.browser.run(f"location.hash = '/{view}'")
            self.expect(PICTURE, f".*{re.escape(attack)}.*")
            self.assertEqual(self.shown("document.documentElement.scrollWidth"), 390, view)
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

    def test_10000_members_and_30000_instances(self):
        self.open(stories.inventory())
        self.expect(HEADLINE, "All 2,000 members in zone eu-c failed .* 8,000 other members .*")
        self.search("node")
        self.expect(PICTURE, ".* of 10,000.* of 30,000.*")
        self.assertLess(self.shown("document.querySelectorAll('*').length"), 2000)
        self.search("node-9876")
        self.expect(rows("instances", "Service"), "exporter; shop-6; job-244")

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
        story.serve("mail", "db-a1", "down", "exit code 1", phase="broken")
        self.open(story)
        self.server.answered.clear()
        for path in "/v1/services?lost=1&", "/v1/status?":
            self.assertTrue(self.server.wait_for(f"{path}wait=3000ms&index=1", 304), path)
        self.expect(HEADLINE, "All instances of mail are down.*")
        story.change_instance(0, "mail", "db-a1", "up")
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
        story.serve("mail", "db-a1", "down", "exit code 1", phase="broken")
        self.open(story)
        self.expect(HEADLINE, "All instances of mail are down. All 27 members are up.")
        self.browser.run("document.querySelector('#names [title=db-a1]').click()")
        self.expect(PICTURE, ".*:7946.*0.5.0.*0.4 ms.*mail.*down.*:8080.*exit code.*")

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
        self.click("Members")
        self.expect(rows("members", "Status"), "(alive; )+alive")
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
