"""COMPACT 'rebalance' ORDER BY."""

import random

from test_scans import COLUMNS, random_row

from tests.support.harness import json_lines
from tests.support.sql.sql_harness import SqlTest

AS_STORED = "SELECT * FROM t ORDER BY p, ROW__ID.bucketid, ROW__ID.rowid"


class OrderedRebalance(SqlTest):
    def test_rows_are_stored_in_the_order_of_the_same_clause_in_a_query(self):
        dice = random.Random(1)
        self.sql(f"CREATE TABLE t ({COLUMNS}) PARTITIONED BY (p INT)")
        self.ctl("ingest", f"{self.database}.t", "--commit-every=200", stdin=json_lines([random_row(dice, key) for key in range(600)]))
        for number, order in enumerate(["s, k", "b DESC, `day` NULLS FIRST, K DESC", "at DESC NULLS LAST, k ASC", "c, w, k"]):
            expected = self.sql(f"DELETE FROM t WHERE k % 10 = {number}; SELECT * FROM t ORDER BY p, {order}")
            if number == 0:
                self.ctl("compact", f"{self.database}.t", "--type=rebalance", "--order-by", order, "--wait")
            else:
                clauses = f"ORDER BY {order} AND WAIT" if number % 2 else f"AND WAIT ORDER BY {order}"
                self.sql(f"ALTER TABLE t COMPACT 'rebalance' CLUSTERED INTO {number} BUCKETS {clauses}")
            self.assertEqual(self.sql(AS_STORED), expected, order)
        self.assertEqual(self.sql("DELETE FROM t; ALTER TABLE t COMPACT 'rebalance' ORDER BY k AND WAIT;" + AS_STORED), [])

    def test_more_rows_than_its_memory_holds(self):
        self.sql("CREATE TABLE n AS SELECT i FROM (SELECT 1) one LATERAL VIEW posexplode(split(space(249), ' ')) e AS i, s;"
                 "CREATE TABLE t AS SELECT (a.i * 250 + b.i) * 7919 % 62500 k, repeat('x', 2000) s FROM n a, n b;"
                 "ALTER TABLE t COMPACT 'rebalance' CLUSTERED INTO 2 BUCKETS ORDER BY k AND WAIT")
        self.assertEqual(self.sql("SELECT count(*) FROM t WHERE k = ROW__ID.rowid AND length(s) = 2000"), [[62_500]])
        self.sql("ALTER TABLE t COMPACT 'rebalance' ORDER BY zorder(s, k DESC) AND WAIT")
        self.assertEqual(self.sql("SELECT count(DISTINCT k) FROM t WHERE abs(62499 - k - ROW__ID.rowid) < 500"), [[62_500]])
        self.assertEqual(list((self.home / f"warehouse/{self.database}.db/t").glob(".skep-tmp*")), [])

    def test_a_z_order_keeps_close_values_of_each_column_together(self):
        dice = random.Random(2)
        rows = [{"k": k, "n": dice.choice([None, *[round(dice.expovariate(1e-3)) ** 3] * 99]), "periodic": k % 4,
                 "url": f"https://example.org/a/long/common/prefix/{dice.random()}",
                 "at": f"2026-{dice.randint(1, 12):02}-{dice.randint(1, 28):02} {dice.randrange(24):02}:00:00"} for k in range(64_000)]
        self.sql("CREATE TABLE t (k INT, n BIGINT, periodic INT, url STRING, `at` TIMESTAMP)")
        self.ctl("ingest", f"{self.database}.t", "--commit-every=20000", stdin=json_lines(rows))
        expected = self.sql("DELETE FROM t WHERE k % 10 = 3; SELECT * FROM t ORDER BY k")
        for columns, most in (("n", "url"), 0.2), (("`at`", "k"), 0.2), (("periodic", "url", "n"), 0.4):
            self.sql(f"ALTER TABLE t COMPACT 'rebalance' CLUSTERED INTO 3 BUCKETS ORDER BY ZORDER({', '.join(columns)}) AND WAIT")
            self.assertEqual(self.sql("SELECT * FROM t ORDER BY k"), expected)
            for column in columns:
                # The share of all rows that lie within the range of a group of 225, which is about 1 in any other order.
                ((share,),) = self.sql(f"""SELECT avg(width) FROM (SELECT max(place) - min(place) width FROM
                    (SELECT r, percent_rank() OVER (ORDER BY c) place FROM (SELECT ROW__ID.rowid r, {column} c FROM t) stored) ranked
                    GROUP BY r DIV 225) spans""")
                self.assertLess(share, most, (columns, column))
        self.assertEqual(self.sql("DELETE FROM t; ALTER TABLE t COMPACT 'rebalance' ORDER BY zorder(k, n) AND WAIT; SELECT * FROM t"), [])

    def test_a_bad_order_queues_nothing(self):
        self.sql("CREATE TABLE t (k INT, l ARRAY<INT>) PARTITIONED BY (p INT); INSERT INTO t SELECT 1, array(1), 1")
        for message, order in (("`x` is not a data column", "x"), ("`p` is not a data column", "p"), ("nested type", "k, l"),
                               ('unexpected "+"', "k + 1"), ('unexpected "NULLS"', "k NULLS"), ("not a data column", "`k"),
                               ("not a data column", "k,"), ("zorder takes a list", "zorder(k"), ('unexpected ","', "zorder(k), k"),
                               ("whole list", "k, zorder(k)"), ("at most 15", f"zorder({', '.join('k' * 16)})")):
            self.fails(message, "compact", f"{self.database}.t", "--type=rebalance", "--order-by", order)
        self.refused("only a rebalance takes an order", "ALTER TABLE t COMPACT 'major' ORDER BY k")
        self.assertEqual(self.ctl("show", "compactions", f"{self.database}.t", "-o", "jsonl"), "")
