"""Rows reach their reader whole and in order, although several threads compute and convert them."""

import datetime
import random

from tests.support.sql.sql_harness import SqlTest

ROWS = 150_000  # more chunks than may wait for the reader


class Results(SqlTest):
    def fill(self):
        keys = random.Random(1).sample(range(ROWS), ROWS)
        self.sql("CREATE TABLE t (k INT) PARTITIONED BY (p INT)")
        self.ctl("ingest", f"{self.database}.t", self.file("k,p\n" + "".join(f"{k},{k % 7}\n" for k in keys)))

    def test_an_order_is_kept_and_no_row_is_lost(self):
        self.fill()
        self.assertEqual(self.sql("SELECT k FROM t ORDER BY k DESC"), [[k] for k in reversed(range(ROWS))])
        rows = self.sql("SELECT k, array(array(p), array(1, 2)), 'the same long text' FROM t")
        self.assertTrue(sorted(rows) == [[k, [[k % 7], [1, 2]], "the same long text"] for k in range(ROWS)])

    def test_a_late_error_ends_the_statement_and_changes_nothing(self):
        self.fill()
        overflows = f"CASE WHEN k = {ROWS - 1} THEN 2147483647 ELSE 0 END + k"
        self.refused("Overflow", f"SELECT {overflows} FROM t")
        self.refused("Overflow", f"UPDATE t SET k = {overflows}")
        self.refused("more than one row", "MERGE INTO t USING (SELECT k FROM t UNION ALL SELECT k FROM t) s ON t.k = s.k WHEN MATCHED THEN DELETE")
        self.assertEqual(self.sql("SELECT count(*), sum(k) FROM t"), [[ROWS, sum(range(ROWS))]])

    def test_each_change_sees_the_deletes_of_the_earlier_ones(self):
        dice, model = random.Random(2), dict.fromkeys(range(30), 0)
        script, expected = f"CREATE TABLE t (k INT, n INT); INSERT INTO t VALUES {', '.join(map(str, model.items()))};", []
        for _ in range(25):
            key, ending = dice.randrange(30), dice.choice(["COMMIT", "COMMIT", "ROLLBACK"])
            script += f"BEGIN; UPDATE t SET n = n + 1 WHERE k = {key}; SELECT count(*) FROM t; {ending}; SELECT k, n FROM t ORDER BY k;"
            model[key] += ending == "COMMIT"
            expected += [[30], *map(list, model.items())]
        self.assertEqual(self.sql(script), expected)

    def test_the_fields_of_a_time_in_any_year(self):
        dice = random.Random(3)
        first = datetime.datetime.fromisoformat("0001-01-01")
        times = [first + datetime.timedelta(microseconds=dice.randrange(9998 * 365 * 86_400 * 10**6)) for _ in range(100)]
        times += [datetime.datetime.fromisoformat(text) for text in ("1969-12-31 23:59:59.999999", "1970-01-01", "1900-03-01 12:30:45")]
        values = ", ".join(f"TIMESTAMP '{time.isoformat(' ')}'" for time in times)
        rows = self.sql(f"SELECT hour(at), minute(at), second(at) FROM (SELECT posexplode(array({values})) AS (i, at)) q ORDER BY i")
        self.assertEqual(rows, [[time.hour, time.minute, time.second] for time in times])
