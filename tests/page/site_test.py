"""The HTML manual, opened from files as in the package."""

import subprocess
import tempfile
import unittest
import urllib.parse
from pathlib import Path

from browser import Browser

TOP = Path(__file__).resolve().parents[2]

# What operators search for, and the page that must be among the first three results.
SEARCHES = {
    "service discovery": "services", "troubleshoot": "trouble", "graceful": "operating",
    "shutdown": "operating", "split brain": "guarantees", "gossip interval": "how-it-works",
    "probe interval": "how-it-works", "rate limit": "events", "tombstone": "how-it-works",
    "rolling": "upgrading", "decommission": "operating", "uninstall": "install",
    "false positive": "guarantees", "leader": "how-it-works", "UI": "monitoring",
    "migrate": "from-serf", "changelog": "release-notes", "glossary": "glossary",
    "anti-entropy": "how-it-works", "quorum": "how-it-works", "health check": "checks",
    "heartbeat": "how-it-works", "XChaCha20": "security", "rolling deploy": "deploying",
    "zero downtime": "deploying", "canary": "deploying", "blue green": "deploying", "java": "api",
    "high availability": "how-it-works",
}


class SiteTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run([TOP / "tools/site/build", cls.site], check=True)
        cls.browser = cls.enterClassContext(Browser())

    def open(self, path):
        url = f"{self.site.as_uri()}/{path}"
        self.browser.open(url)
        self.assertTrue(self.browser.wait(
            f"location.href === '{url}' && document.readyState === 'complete'"))

    def search(self, words):
        self.open(f"search.html?q={urllib.parse.quote(words)}")
        self.assertTrue(self.browser.wait(
            "/finished|did not match/.test(document.querySelector('.search-summary')?.innerText)"))
        return self.browser.run("[...document.querySelectorAll('ul.search li a')]"
                                ".map((link) => link.pathname.split('/').pop())")

    def test_search_finds_the_page_about_a_term(self):
        for words, page in SEARCHES.items():
            with self.subTest(words):
                self.assertIn(f"{page}.html", self.search(words)[:3])
                self.assertEqual(self.browser.complaints(), [])

    def test_the_sidebar_leads_to_every_page(self):
        self.open("index.html")
        links = self.browser.run("[...document.querySelectorAll('.toctree-l1 > a')]"
                                 ".map((link) => link.getAttribute('href'))")
        pages = {f"{page.stem}.html" for page in (TOP / "src/manual").glob("*.md")}
        self.assertEqual(set(links), pages - {"README.html"})

    def test_a_search_box_is_on_the_first_screen(self) -> None:
        self.addCleanup(self.browser.show)
        for width, page in (390, "start"), (390, "search"), (1200, "start"):
            with self.subTest(width=width, page=page):
                self.browser.show(width=width)
                self.open(f"{page}.html")
                self.assertTrue(self.browser.wait(
                    "[...document.getElementsByName('q')].filter((box) => {"
                    "  const { x, y } = box.getBoundingClientRect();"
                    "  return document.elementFromPoint(x + 60, y + 10) === box;"
                    "}).length === 1"))

    def test_a_button_switches_to_dark_mode(self) -> None:
        self.browser.show()
        self.open("start.html")
        self.addCleanup(self.browser.run, "localStorage.clear()")
        self.browser.run("document.querySelector('.theme-toggle').click()")
        self.assertEqual(self.browser.run("document.body.dataset.theme"), "dark")

    def test_the_colors_follow_the_system(self) -> None:
        self.addCleanup(self.browser.show)
        for scheme in "light", "dark":
            self.browser.show(scheme=scheme)
            self.open("start.html")
            color = self.browser.run("getComputedStyle(document.body).backgroundColor")
            self.assertEqual(color == "rgb(255, 255, 255)", scheme == "light", color)

    def test_a_button_copies_a_code_block(self) -> None:
        self.open("start.html")
        self.assertTrue(self.browser.wait("!!document.querySelector('.copybtn')"))
        self.browser.run("document.oncopy = (event) => { window.copied = event.target.value; }")
        self.browser.call("Runtime.evaluate", userGesture=True,
                          expression="document.querySelector('.copybtn').click()")
        self.assertEqual(self.browser.run("window.copied"),
                         self.browser.run("document.querySelector('pre').innerText.trimEnd()"))

    def test_pages_load_only_local_files_and_fit_a_phone(self):
        self.browser.show(width=390)
        self.addCleanup(self.browser.show)
        for page in ("index", "start", "settings"):
            with self.subTest(page):
                self.open(f"{page}.html")
                requests = self.browser.happened("Network.requestWillBeSent")
                schemes = {each["request"]["url"].split(":")[0] for each in requests}
                self.assertEqual(schemes - {"data"}, {"file"})
                self.assertEqual(self.browser.complaints(), [])
                self.assertEqual(self.browser.run("document.documentElement.scrollWidth"),
                                 self.browser.run("document.documentElement.clientWidth"))
