"""The manual stays short enough to finish."""

import unittest

from tests.support.paths import ROOT

MOST_WORDS = 52_000
GENERATED = {"commands", "settings", "python-reference", "functions", "types"}


class Length(unittest.TestCase):
    def test_what_a_user_reads(self):
        pages = [page for page in (ROOT / "docs").glob("*.md") if page.stem not in GENERATED]
        words = sum(len(page.read_text(encoding="utf-8").split()) for page in pages)
        self.assertLessEqual(words, MOST_WORDS, "remove what is said twice, or move a subject to docs/internals")
