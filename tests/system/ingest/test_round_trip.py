"""What skepctl prints as CSV, TSV or JSON lines is ingested unchanged."""

import os
import random
import subprocess

from tests.support.harness import DaemonTest
from tests.support.launcher import SKEPCTL
from tests.support.tables.random_values import Generator, Type

SEEDS = range(300 if os.environ.get("SKEP_TEST_ALL_SEEDS") else 10)
PIECES = ["a", "n", "t", "N", "\\", "\\", '"', '"', ",", ";", "|", "\t", "\n", "\r", " ", "\0", "é", "{", "NULL", "\\N", "C:"]


class RoundTrip(DaemonTest):
    def printed(self, *arguments):
        """As bytes, since text would lose carriage returns."""
        return subprocess.run([SKEPCTL, *arguments], env=self.env, check=True, capture_output=True).stdout

    def check(self, columns, rows, forms):
        source, copy = self.create(columns), self.create(columns)
        self.insert(source, rows)
        expected = self.read(source)
        self.assertEqual(len(expected), len(rows))
        for command, output, *options in forms:
            with self.subTest(columns=columns, command=command, output=output, options=options):
                query = source if command == "read" else f"SELECT * FROM {source}"
                text = self.printed(command, query, "-o", output, *options)
                # One column has no delimiter that could show the format.
                path = self.file(text, f".{output}" if len(expected[0]) == 1 else "")
                ingest = ("ingest", copy, path, "--overwrite", *(word.replace("headers", "header") for word in options))
                # TSV need not show that it has escapes, and a value may look like the header.
                done = self.try_ctl(*ingest)
                if done.returncode != 0:
                    self.assertRegex(done.stderr, "--escapes all|--keep-all-rows" if output == "tsv" else "--keep-all-rows")
                    self.ctl(*ingest, "--keep-all-rows", *["--escapes", "all"] * (output == "tsv"))
                self.assert_rows(copy, expected)

    def test_random_strings(self):
        for seed in SEEDS:
            dice = random.Random(seed)
            names = "abc"[:1 + seed % 3]
            pieces = dice.sample(PIECES, dice.choice([2, 4, len(PIECES)]))
            values = [None, "", *("".join(dice.choices(pieces, k=dice.randint(1, 4))) for _ in range(8))]
            rows = [{name: dice.choice(values) for name in names} for _ in range(dice.choice([1, 3, 40]))]
            with self.subTest(seed=seed):
                self.check(", ".join(f"{name} string" for name in names), rows,
                           [("read", "csv"), ("read", "tsv"), ("read", "jsonl"),
                            ("read", dice.choice(["csv", "tsv"]), "--null", "\\N")])

    def test_random_types(self):
        for seed in SEEDS[::5]:
            generator = Generator(random.Random(seed), "acid")
            types = [generator.primitive() for _ in range(15)] + [generator.type(3) for _ in range(4)]
            types.append(Type("array", children=(Type("string"),)))
            rows = [{f"c{i}": generator.value(of) for i, of in enumerate(types)} for _ in range(20)] + [{}]
            with self.subTest(seed=seed):
                self.check(", ".join(f"c{i} {of}" for i, of in enumerate(types)), rows,
                           [("read", "csv"), ("read", "tsv"), ("read", "jsonl"), ("read", "tsv", "--no-headers")])

    def test_rows_that_look_blank(self):
        values = (None, "", " ", "\\N", '""')
        forms = [("sql", "csv"), ("sql", "tsv"), ("read", "csv", "--no-headers"), ("read", "csv", "--null", "")]
        self.check("a string, b string", [{"a": a, "b": b} for a in values for b in values], forms)
        self.check("k int", [{"k": None}, {"k": 1}, {"k": None}], forms)
        self.check("s string", [{"s": ""}] * 2, [("read", form, "--no-headers", "--null", "\\N") for form in ("csv", "tsv")])

    def test_values_whose_escapes_look_like_a_path(self):
        rows = [{"k": k, "s": value} for k, value in enumerate(["Q:\nwhy", "C:\temp\new", None])]
        self.check("k int, s string", rows, [("read", "tsv"), ("read", "tsv", "--no-headers", "--null", "\\N"), ("read", "tsv", "--null", "\\N")])

    def test_commas_in_values_do_not_hide_the_tabs(self):
        source, copy = self.create("k bigint, s string"), self.new_name()
        rows = [{"k": k, "s": "a,b,c,d"} for k in range(4)]
        self.insert(source, rows)
        self.ctl("ingest", copy, "--create", stdin=self.ctl("read", source, "-o", "tsv"))
        self.ctl("ingest", copy, "--no-header", stdin=self.ctl("read", source, "-o", "tsv", "--no-headers"))
        self.assert_rows(copy, rows * 2)
