"""The comparison with a record allows additions, and nothing else."""

import json
import unittest

import facts

MEMBER = {"name": "n1", "status": "alive", "rtt_ms": 1, "notes": []}


def lost_by(*members: object) -> list[str]:
    return facts.lost({"step": facts.of_output(json.dumps([MEMBER]), is_exact=False)},
                      {"step": facts.of_output(json.dumps(members), is_exact=False)})


class Comparison(unittest.TestCase):
    def test_added_fields_are_compatible(self) -> None:
        self.assertEqual(lost_by({"name": "n0"}, MEMBER | {"new": 1, "notes": ["a"]}), [])

    def test_removed_fields_are_incompatible(self) -> None:
        for field in MEMBER:
            self.assertTrue(lost_by({name: MEMBER[name] for name in MEMBER if name != field}))

    def test_changed_values_and_types_are_incompatible(self) -> None:
        self.assertTrue(lost_by(MEMBER | {"status": "up"}))
        self.assertTrue(lost_by(MEMBER | {"rtt_ms": "1"}))
