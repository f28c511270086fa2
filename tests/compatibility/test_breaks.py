"""The list of breaks cannot claim more than the changelog says, or outlive what it lists."""

import tempfile
import unittest
from pathlib import Path

from breaks import edit, faults_of_differences, faults_of_entries

CHANGELOG = "## 2.0.0\n\n- `send` is now\n  `post`.\n\n## 1.0.0\n\n- `talk` is now `send`.\n"
EDIT = {"file": "guide.md", "old": "send(", "new": "post("}


class Breaks(unittest.TestCase):
    def test_an_entry_needs_a_line_of_the_coming_release_or_a_reason(self):
        good = [{"changelog": "`send` is now `post`", **EDIT}, {"reason": "Nobody gets it.", "openapi": "A: *"}]
        self.assertEqual(list(faults_of_entries(good, CHANGELOG, "1.0.0")), [])
        for bad in [{"changelog": "`talk`", **EDIT}, {"changelog": " ", **EDIT}, EDIT, {"changelog": "`send`"}]:
            with self.subTest(bad):
                self.assertEqual(len(list(faults_of_entries([bad], CHANGELOG, "1.0.0"))), 1)

    def test_an_edit_changes_every_place_and_must_find_one(self):
        manual = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (manual / "guide.md").write_text("send(1); send(2)")
        self.assertEqual(edit([EDIT], manual), [])
        self.assertEqual((manual / "guide.md").read_text(), "post(1); post(2)")
        self.assertEqual(len(edit([EDIT, {**EDIT, "file": "missing.md"}], manual)), 2)

    def test_the_listed_differences_must_be_exactly_those_found(self):
        entries = [{"openapi": "A.*: is gone"}]
        self.assertEqual(list(faults_of_differences(entries, {"A.x: is gone", "A.y: is gone"})), [])
        stale, unlisted = faults_of_differences(entries, {"B.x: is gone"})
        self.assertIn("A.*", stale)
        self.assertIn("B.x", unlisted)
