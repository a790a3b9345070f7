"""No format version is left without a program that runs beside this one."""

import os
import unittest

import releases


class Releases(unittest.TestCase):
    def test_each_format_has_a_released_program(self):
        here = os.path.dirname(os.path.abspath(__file__))
        formats = sorted(int(name) for name in os.listdir(here) if name.isdigit())
        self.assertEqual(sorted([*releases.COMMITS, *releases.UNRELEASED]), formats)
