"""The pages and anchors that a program prints exist in today's manual, also for each release."""

import re
import unittest
from pathlib import Path

import releases
from tests.harness import programs
from tools.checks import markdown

MANUAL = Path(programs.TOP) / "src/manual"


def links_in(program):
    found = re.findall(rb"([a-z-]+\.md)(?:#([\w-]+))?", Path(program).read_bytes())
    return {(page.decode(), anchor.decode()) for page, anchor in found}


def exists(page, anchor):
    path = MANUAL / page
    return path.exists() and anchor in {"", *markdown.parse(path.read_text()).anchors()}


class ManualLinks(unittest.TestCase):
    def test_each_printed_link_works(self):
        links = set().union(*map(links_in, [*releases.all_programs().values(), programs.tested()]))
        self.assertIn(("guarantees.md", "the-tolerance"), links)
        self.assertEqual([link for link in sorted(links) if not exists(*link)], [])
