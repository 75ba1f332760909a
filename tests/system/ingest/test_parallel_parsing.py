"""Text that is long enough to be parsed on several cores gives the rows, errors and warnings of one parser."""

import csv
import gzip
import io
import random

from tests.support.harness import DaemonTest, json_lines

ROWS = 12_000
PADDING = "x" * 150


def as_csv(rows):
    text = io.StringIO()
    writer = csv.DictWriter(text, ["k", "s", "d"])
    writer.writeheader()
    writer.writerows(rows)
    return text.getvalue()


class ParallelParsing(DaemonTest):
    def setUp(self):
        self.rows = [{"k": key, "s": PADDING, "d": "2024-01-01"} for key in range(ROWS)]

    def table(self):
        return self.create("k int, s string, d date")

    def test_rows_keep_their_order_and_their_transactions(self):
        for write in (as_csv, json_lines):
            table = self.table()
            self.ctl("ingest", table, self.file(write(self.rows)), "--commit-every=5000")
            placed = f"SELECT count(*) FROM {table} WHERE k = (ROW__ID.writeid - 1) * 5000 + ROW__ID.rowid AND s = '{PADDING}'"
            self.assertEqual(int(self.ctl("sql", placed, "-o", "hive")), ROWS)

    def test_quoted_lines_that_look_like_rows_stay_text(self):
        dice = random.Random(1)
        for share in (0.2, 1):
            for row in self.rows:
                row["s"] = "1,a,2024-01-01\r\n" * 10 if dice.random() < share else PADDING
            table = self.table()
            self.ctl("ingest", table, self.file(as_csv(self.rows)))
            self.assertTrue(self.read(table) == self.rows)

    def test_a_late_convention_holds_for_all_later_rows(self):
        self.rows[8000]["d"], self.rows[10_000]["d"] = "13/01/2024", "01/13/2024"
        for write, line in ((as_csv, 10_002), (json_lines, 10_001)):
            error = self.fails(f"line {line}, column `d`", "ingest", self.table(), self.file(write(self.rows)), "--commit-every=1000")
            self.assertIn("with the day first", error)
            self.assertIn("committed 10000 rows", error.replace(",", ""))

    def test_a_warning_comes_once(self):
        self.rows[8000]["s"], self.rows[10_000]["s"] = "9.91214E+15", "9.91215E+15"
        done = self.try_ctl("ingest", self.table(), self.file(as_csv(self.rows)))
        self.assertEqual((done.returncode, done.stderr.count("last digits")), (0, 1))

    def test_the_last_row_is_compared_with_the_sums_of_all_parts(self):
        text, table = as_csv(self.rows), self.table()
        text = "".join(f"{line[line.index(',') + 1:].split(',')[0]},{line.split(',')[0]}\n" for line in text.splitlines())
        total = ROWS * (ROWS - 1) // 2
        self.fails(f"line {ROWS + 2}: ", "ingest", table, self.file(f"{text}Yhteensä,{total}\n"))
        self.ctl("ingest", table, self.file(f"{text}Total,{total}\n"), "--skip-footer", 1)
        self.ctl("ingest", table, self.file(f"{text}Large,{total // 50}\n"))
        self.assertEqual(self.ctl("sql", f"SELECT count(*) FROM {table}", "-o", "hive"), f"{2 * ROWS + 1}\n")

    def test_a_late_spelling_of_null_does_not_change_the_reading_halfway(self):
        self.rows[5]["s"], self.rows[9000]["k"] = "NULL", "NULL"
        self.fails("line 9002", "ingest", self.table(), self.file(as_csv(self.rows)))

    def test_the_writer_names_the_line_of_a_row(self):
        self.rows[9000]["k"] = None
        table = self.new_name().replace("d.", "default.")
        self.ctl("sql", f"CREATE TABLE {table} (k int NOT NULL, s string, d date)")
        self.fails("line 9002", "ingest", table, self.file(as_csv(self.rows)))

    def test_a_cut_archive_is_refused(self):
        table = self.table()
        self.fails("gzip", "ingest", table, self.file(gzip.compress(as_csv(self.rows * 3).encode())[:-100]))
        self.assert_rows(table, [])
