"""Tables that Skep keeps sorted. tests/server/duties/rebalance_test.cc has the races with writers."""

import json
import random

from tests.support.daemon.history_case import HistoryCase
from tests.support.harness import json_lines, wait_for

AS_STORED = "SELECT k FROM t {} ORDER BY ROW__ID.writeid, ROW__ID.bucketid, ROW__ID.rowid"


class ClusteringCase(HistoryCase):
    def add(self, keys, **values):
        rows = [{"k": k, "v": f"{k * 0x9E3779B97F4A7C15 % 2**64:x}", **values} for k in keys]
        random.Random(1).shuffle(rows)
        self.ctl("ingest", self.table, stdin=json_lines(rows))

    def stored(self, where=""):
        return [k for (k,) in self.sql(AS_STORED.format(where))]

    def explained(self):
        return " ".join(entry["reason"] for entry in json.loads(self.ctl("explain", "compaction", self.table, "--json"))["entries"])

    def files(self):
        return self.data_files(self.place)


class ByItself(ClusteringCase):
    quick_settings = ("--store.reserve", "1MiB", "--initiator.interval", "100ms", "--cleaner.interval", "50ms",
                      "--compactor.cluster-after", "0s")

    def sorts(self):
        rows = map(json.loads, self.ctl("show", "compactions", self.table, "-o", "jsonl").splitlines())
        return [row for row in rows if row["type"].endswith("REBALANCE") and row["state"].endswith("SUCCEEDED")]

    def test_it_sorts_again_only_when_enough_has_changed(self):
        self.sql("CREATE TABLE t (k int, v string) PARTITIONED BY (p int)")
        for p in (1, 2):
            self.add(range(20_000), p=p)
        self.sql("ALTER TABLE t SET TBLPROPERTIES ('skep.cluster.by' = 'k DESC')")
        wait_for(lambda: len(self.sorts()) == 2, "a sort of each partition")
        self.assertEqual(self.stored("WHERE p = 2"), list(range(19_999, -1, -1)))
        # A major compaction remembers what was sorted, so that small changes add up.
        self.add(range(20_000, 21_400), p=1)
        self.compact(f"{self.table}/p=1", "major")
        self.assertNotIn("not sorted", self.explained())
        self.assertEqual(len(self.sorts()), 2)
        self.add(range(21_400, 22_800), p=1)
        wait_for(lambda: self.stored("WHERE p = 1") == list(range(22_799, -1, -1)), "a second sort")
        self.sql("INSERT OVERWRITE TABLE t PARTITION (p = 2) VALUES (1, ''), (3, ''), (2, '')")
        wait_for(lambda: self.stored("WHERE p = 2") == [3, 2, 1], "a sort after the overwrite")
        self.sql("ALTER TABLE t SET TBLPROPERTIES ('skep.cluster.by' = 'k')")
        wait_for(lambda: self.stored("WHERE p = 2") == [1, 2, 3], "a sort in the new order")

    def test_no_commit_fails_and_no_row_is_lost(self):
        self.sql("CREATE TABLE t (k int, v string) TBLPROPERTIES ('skep.cluster.by' = 'zorder(k, v)')")
        self.add(range(100))
        session, dice = self.start(), random.Random(2)
        for step in range(1, 25):
            self.send(session, "BEGIN; SELECT count(*) FROM t; UPDATE t SET k = k + 1; COMMIT" if step % 2 else "UPDATE t SET k = k + 1")
            if dice.random() < 0.3:
                wait_for(lambda: len(self.files()) == 1, "a sort")
        self.assertEqual(sorted(self.stored()), list(range(24, 124)))
        self.assertTrue(self.sorts())


class WithoutInitiator(ClusteringCase):
    quick_settings = ("--store.reserve", "1MiB", "--initiator.enabled", "false", "--compactor.cluster-after", "0s")

    def test_a_sort_is_due_once(self):
        self.sql("CREATE TABLE t (k int, v string) PARTITIONED BY (p int) TBLPROPERTIES ('skep.cluster.by' = 'k')")
        for p in (1, 2):
            self.add(range(50), p=p)
        self.ctl("compact", self.database, "--where", "p = 2", "--due", "--wait")
        self.assertEqual([self.stored(f"WHERE p = {p}") == list(range(50)) for p in (1, 2)], [False, True])
        done = self.try_ctl("compact", f"{self.table}/p=2", "--due")
        self.assertIn("has nothing due", done.stdout + done.stderr)


class OnRequest(ClusteringCase):
    def test_a_partition_waits_until_it_is_quiet(self):
        self.sql("CREATE TABLE t (k int, v string) TBLPROPERTIES ('skep.cluster.by' = 'k')")
        self.assertNotIn("not sorted", self.explained())
        self.add(range(10))
        self.assertIn("100% of it is not sorted by k, and it will be if nothing is written until", self.explained())
        self.compact(self.table, "rebalance")
        self.assertEqual(self.stored(), list(range(10)))
        self.assertNotIn("not sorted", self.explained())
        self.assertNotIn("SORTED BY", self.ctl("sql", f"SHOW CREATE TABLE {self.table}"))

    def test_files_get_the_target_size(self):
        self.sql("CREATE TABLE t (k int, v string) TBLPROPERTIES ('skep.target.file.size' = '256KiB', 'skep.compaction.naming' = 'hive3')")
        self.add(range(100_000))
        for target, options in ((256 << 10, ()), (100 << 10, ("--file-size", "100KiB"))):
            self.compact(self.table, "rebalance", *options)
            for file in self.files():
                self.assertAlmostEqual((self.place / file).stat().st_size / target, 0.9, delta=0.2)
        self.sql("ALTER TABLE t COMPACT 'rebalance' AND WAIT WITH OVERWRITE TBLPROPERTIES ('tblprops.skep.target.file.size' = '1GiB')")
        self.assertEqual(self.sql("SELECT count(DISTINCT k), count(DISTINCT ROW__ID.bucketid) FROM t"), [[100_000, 1]])
        self.fails("at least 64KiB", "compact", self.table, "--type", "rebalance", "--file-size", "256")
        self.fails("only a rebalance", "compact", self.table, "--type", "major", "--file-size", "1MiB")

    def test_properties_that_do_not_fit_are_refused(self):
        for message, clauses in (("`x` is not a data column", "TBLPROPERTIES ('skep.cluster.by' = 'x')"),
                                 ("is bucketed", "CLUSTERED BY (k) INTO 2 BUCKETS TBLPROPERTIES ('skep.cluster.by' = 'k')"),
                                 ("is insert-only", "STORED AS PARQUET TBLPROPERTIES ('skep.target.file.size' = '1GiB')"),
                                 ("skep.sorted.by", "TBLPROPERTIES ('skep.cluster.by' = 'k', 'skep.sorted.by' = 'v')"),
                                 ("data columns", "TBLPROPERTIES ('skep.sorted.by' = 'k,x')"),
                                 ("such as 256MiB", "TBLPROPERTIES ('skep.target.file.size' = 'large')")):
            self.refused(message, f"CREATE TABLE t (k int, v string) {clauses}")
        self.sql("CREATE TABLE t (k int, v string) TBLPROPERTIES ('skep.cluster.by' = 'ZORDER(k, `V`)')")
        for statement in ("SET TBLPROPERTIES ('skep.cluster.by' = 'k + 1')", "CHANGE COLUMN v w string", "CLUSTERED BY (k) INTO 2 BUCKETS"):
            self.refused("change or remove it", f"ALTER TABLE t {statement}")
        self.sql("ALTER TABLE t CHANGE COLUMN k k bigint; ALTER TABLE t SET TBLPROPERTIES ('skep.cluster.by' = 'k');"
                 "ALTER TABLE t CHANGE COLUMN v w string")

    def test_the_feed_and_the_history_see_no_change(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (0), (1); INSERT INTO t VALUES (2), (3)")
        for order, change in (("k DESC", "DELETE FROM t WHERE k = 1"), ("k", "UPDATE t SET k = 9 WHERE k = 2"), ("k DESC", "")):
            self.compact(self.table, "rebalance", "--order-by", order)
            self.sql(change)
        self.assert_history([[[k] for k in keys] for keys in ([], [0, 1], [0, 1, 2, 3], [0, 2, 3], [0, 3, 9])])
        self.assertEqual(self.sql("SELECT count(*) FROM table_changes('t', 2, 4)"), [[3]])

    def test_a_view_stays_fresh_and_incremental(self):
        query = "SELECT p, count(*) AS n FROM t GROUP BY p"
        self.sql("CREATE TABLE t (k int, v string) PARTITIONED BY (p int)")
        for p in (1, 2):
            self.add(range(3), p=p)
        self.sql(f"CREATE MATERIALIZED VIEW counts AS {query}")
        for count in (4, 5):
            for _ in range(2):
                self.compact(self.table, "rebalance")
            self.assertIn("counts", self.explain(query))
            self.add([count], p=1)
            self.assertIn("incrementally", self.said("ALTER MATERIALIZED VIEW counts REBUILD"))
            self.assertEqual(self.sql("SELECT * FROM counts ORDER BY p"), [[1, count], [2, 3]])
