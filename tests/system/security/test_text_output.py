"""Users' text stays text: no control code reaches a terminal, and no formula reaches a spreadsheet unasked."""

import contextlib
import csv
import io
import json
import os
import pty
import re
import subprocess
import tty

from tests.support.harness import SKEPCTL, DaemonTest

CODES = "a\x1b[2J\x07\x08\x7f\x9b2J\rz"
CODES_IN_SQL = "".join(f"\\u{ord(c):04x}" for c in CODES)
CONTROL = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f]")
CLEAR_LINE = "\r\x1b[K"

FORMULAS = ['=HYPERLINK("http://localhost", A1)', "@SUM(1)", "-2+3+cmd|' /C calc'!A0", "=cmd | ' /C calc' ! A0", "+log10(1)",
            "  =SUM(1)", "\t@SUM(1)", "\r\n-SUM(1)", "=SUM (1)", "+Hyperlink (A1)", "=СУММ(1)", "@app|topic!item"]
TEXTS = ["@alice", "-5", "+49 (30) 1234", "+1(800)555", "-5 (approx)", "- item (one)", "@alice (admin)", "=", "=A1", "-(1)",
         "f(x)", "a|b!c", "@bob | well done! Thanks", "@bob | thanks!"]


class Terminal(DaemonTest):
    def on_terminal(self, *args, stdin=b""):
        """Both outputs, without the program's own codes for its progress line. They must be UTF-8."""
        ours, theirs = pty.openpty()
        tty.setraw(theirs)
        shown = b""
        with subprocess.Popen([SKEPCTL, *args], env=self.env, stdin=subprocess.PIPE, stdout=theirs, stderr=theirs) as child:
            os.close(theirs)
            child.stdin.write(stdin)
            child.stdin.close()
            with open(ours, "rb", buffering=0) as terminal, contextlib.suppress(OSError):  # EIO is its end
                while part := terminal.read(65536):
                    shown += part
        return shown.decode().replace(CLEAR_LINE, "")

    def on_pipe(self, *args):
        return subprocess.run([SKEPCTL, *args], env=self.env, capture_output=True, check=True).stdout.decode()

    def assert_harmless(self, *args, stdin=b""):
        with self.subTest(args):
            shown = self.on_terminal(*args, stdin=stdin)
            self.assertIn("2J", shown.upper())
            self.assertNotRegex(shown, CONTROL)

    def test_rows_and_names(self):
        self.ctl("sql", f"""CREATE DATABASE codes COMMENT '{CODES_IN_SQL}';
                            CREATE TABLE codes.t (s STRING COMMENT '{CODES_IN_SQL}') PARTITIONED BY (p STRING)
                              TBLPROPERTIES ('note' = '{CODES_IN_SQL}');
                            INSERT INTO codes.t VALUES ('{CODES_IN_SQL}', 'p\\u009b2J')""")
        script = f"""SELECT s FROM codes.t; SELECT 1 AS `{CODES}`, array(s) FROM codes.t; DESCRIBE FORMATTED codes.t;
                     SHOW CREATE TABLE codes.t; SHOW PARTITIONS codes.t"""
        for form in ("table", "wide", "json", "jsonl", "csv", "tsv", "hive"):
            self.assert_harmless("sql", "-o", form, script)
        for form in ("table", "json", "csv", "tsv"):
            for command in (("read", "codes.t"), ("show", "partitions", "codes.t"), ("show", "databases")):
                self.assert_harmless(*command, "-o", form)
        self.assert_harmless("show", "partitions", "codes.t", "-o", "name")
        self.assert_harmless("describe", "codes.t")
        self.assert_harmless("describe", "codes.t", "--json")
        self.assertEqual(json.loads(self.on_terminal("read", "codes.t", "-o", "jsonl"))["s"], CODES)

        self.assertEqual(self.on_pipe("sql", "-o", "hive", "SELECT s FROM codes.t"), CODES + "\n")
        self.assertEqual(self.on_pipe("read", "codes.t", "-o", "csv"), f's,p\n"{CODES}",p\x9b2J\n')
        self.assertIn("\x9b2J", self.on_pipe("read", "codes.t", "-o", "jsonl"))
        self.assertIn("p=p\x9b2J", self.on_pipe("show", "partitions", "codes.t", "-o", "name"))

    def test_errors_and_echoes(self):
        self.assert_harmless("sql", f"SELECT `{CODES}`")
        self.assert_harmless("sql", "--echo", stdin=b"SELECT '\x9b2J \x1b[2J'")
        self.assert_harmless("describe", "d." + CODES)
        self.assert_harmless("status", "--" + CODES)
        self.assert_harmless(b"\x9b2J")
        self.assert_harmless("ingest", self.create("k int"), "--format", "csv", stdin=f"k\n{CODES[:-2]}\n".encode())


class Formulas(DaemonTest):
    def cells(self, *args):
        done = subprocess.run([SKEPCTL, *args, "-o", "csv", "--no-headers"], env=self.env, capture_output=True, check=True)
        return [row[0] for row in csv.reader(io.StringIO(done.stdout.decode(), newline=""))]

    def assert_refused(self, place, *args, stdin=""):
        done = self.try_ctl(*args, "-o", "csv", stdin=stdin)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stderr, f"{place}: .*--escape-formulas.*--keep-formulas")
        return done.stdout

    def filled(self, texts):
        table = self.create("s string")
        self.insert(table, [{"s": text} for text in texts])
        return table

    def test_formulas_wait_for_a_choice(self):
        for formula in FORMULAS:
            with self.subTest(formula):
                literal = "".join(f"\\u{ord(c):04x}" for c in formula)
                self.assertEqual(self.assert_refused("row 1, column `s`", "sql", f"SELECT '{literal}' s"), "")
        table = self.filled(FORMULAS)
        self.assertEqual(self.cells("read", table, "--keep-formulas"), FORMULAS)
        self.assertEqual(self.cells("read", table, "--escape-formulas"), ["'" + formula for formula in FORMULAS])

    def test_other_text_passes(self):
        self.assertEqual(self.cells("read", self.filled(TEXTS)), TEXTS)

    def test_every_command_names_the_place_and_takes_both_options(self):
        table = self.filled(["x"] * 1500 + ["=f(1)"])
        self.ctl("create", "database", "sheet", "--comment", "=f(1)")
        splits = self.ctl("read", table, "--splits", "1G")
        for place, args, stdin in (("row 1501, column `s`", ("read", table), ""),
                                   ("row 1501, column `s`", ("read-splits",), splits),
                                   ("the name of column 2", ("sql", "SELECT 1, 2 AS `=f(1)`"), ""),
                                   (r"row \d, column `comment`", ("show", "databases"), "")):
            with self.subTest(args):
                self.assertNotIn("=f", self.assert_refused(place, *args, stdin=stdin))
                self.assertRegex(self.ctl(*args, "-o", "csv", "--escape-formulas", stdin=stdin), r"[,\n]'=f\(1\)")
                self.assertRegex(self.ctl(*args, "-o", "csv", "--keep-formulas", stdin=stdin), r"[,\n]=f\(1\)")
