"""Spark changes the columns, partitions and definitions of tables, and calls procedures."""

import json
import re

from pyspark.sql import functions

from tests.support.harness import wait_for
from tests.support.python.spark_harness import SPARK_3, SparkTest, extended, new_session


class Columns(SparkTest):
    def test_columns_are_added_widened_and_described(self):
        for form in "ORC", "PARQUET":
            table = self.table(f"(k int NOT NULL, s array<struct<a:int>>) PARTITIONED BY (p int) STORED AS {form}",
                               "INSERT INTO $ SELECT 1, array(named_struct('a', 1)), 1")
            for change in ("ADD COLUMNS (V string COMMENT 'new', s.element.b date)", "ALTER COLUMN k TYPE bigint",
                           "ALTER COLUMN s.element.a TYPE bigint", "ALTER COLUMN k COMMENT 'key'", "ALTER COLUMN k DROP NOT NULL",
                           "ALTER COLUMN v SET DEFAULT 'first'", "ALTER COLUMN v SET DEFAULT 'second'"):
                self.sql(f"ALTER TABLE {table} {change}")
            self.sql(f"INSERT INTO {table} VALUES (NULL, array(struct(5000000000, NULL)), DEFAULT, 2)")
            self.sql(f"ALTER TABLE {table} ALTER COLUMN v DROP DEFAULT")
            self.ctl("sql", f"INSERT INTO {table} (k, p) VALUES (5000000000, 3)")
            self.assert_rows(table, [{"k": 1, "s": [{"a": 1, "b": None}], "v": None, "p": 1},
                                     {"k": None, "s": [{"a": 5000000000, "b": None}], "v": "second", "p": 2},
                                     {"k": 5000000000, "s": None, "v": None, "p": 3}])
            self.assertEqual(self.sql(f"SELECT s.a, s.b FROM {table} WHERE p = 1"), [([1], [None])])
            self.assertLessEqual({("k", "bigint", "key"), ("v", "string", "new")}, set(self.sql(f"DESCRIBE {table}")))

    def test_refused_changes_leave_the_table_alone(self):
        table = self.table("(k int, n bigint, b int, o int) PARTITIONED BY (p int) CLUSTERED BY (b) SORTED BY (o) INTO 2 BUCKETS")
        before = self.sql(f"DESCRIBE {table}")
        for change, message in [("ALTER COLUMN n TYPE float", "may not hold all its values"), ("ALTER COLUMN b TYPE bigint", "bucket"),
                                ("ALTER COLUMN o TYPE bigint", "sorted by `o`"), ("ALTER COLUMN p TYPE bigint", "partition columns cannot"),
                                ("ADD COLUMN v int NOT NULL", "would get NULL"), ("ADD COLUMN v int DEFAULT 1", "would get NULL"),
                                ("RENAME COLUMN b TO c", "sorted by `b`"), ("DROP COLUMN p", "partition columns cannot"),
                                ("ALTER COLUMN k AFTER p", "partition columns cannot"), ("SET LOCATION '/elsewhere'", "skepctl move")]:
            with self.subTest(change):
                self.refuses(message, f"ALTER TABLE {table} {change}")
        self.assertEqual(self.sql(f"DESCRIBE {table}"), before)
        self.sql(f"ALTER TABLE {table} ALTER COLUMN k TYPE double")
        self.assertIn(("k", "double", None), self.sql(f"DESCRIBE {table}"))
        self.await_no_transactions()

    def test_columns_are_renamed_moved_and_dropped_where_the_files_allow_it(self):
        renamed = [("RENAME COLUMN k TO Key", None), ("ALTER COLUMN v FIRST", "was not changed: in"), ("DROP COLUMN key", "that constraint first")]
        dropped = [("DROP COLUMN v", "was not changed: in"), ("DROP COLUMN n", None), ("ADD COLUMN m int", "was not changed: in")]
        by_name = [("RENAME COLUMN v TO w", "would lose its values"), ("ALTER COLUMN v FIRST", None), ("DROP COLUMN n", None),
                   ("ADD COLUMN n int", "the new `n` would show the values"), ("ADD COLUMN m int AFTER v", None)]
        for form, changes, row in [("ORC", renamed, {"key": 1, "v": "a", "n": 2, "p": 3}), ("ORC", dropped, {"k": 1, "v": "a", "p": 3}),
                                   ("PARQUET", by_name, {"v": "a", "m": None, "k": 1, "p": 3})]:
            table = self.table(f"(k int NOT NULL, v string, n int) PARTITIONED BY (p int) STORED AS {form}", "INSERT INTO $ VALUES (1, 'a', 2, 3)")
            for change, refusal in changes:
                with self.subTest(form, change=change):
                    statement = f"ALTER TABLE {table} {change}"
                    self.refuses(refusal, statement) if refusal else self.sql(statement)
            self.assertEqual(self.spark.table(table).columns, list(row))
            self.assert_both_read(table, [tuple(row.values())])
        self.await_no_transactions()

    def test_the_advised_property_clears_the_way(self):
        table = self.table("(k int, s string, n int)", "INSERT INTO $ VALUES (1, 'a', 2)")
        self.sql(f"ALTER TABLE {table} RENAME COLUMN n TO m")
        advice = self.refuses("First rewrite", f"ALTER TABLE {table} DROP COLUMN s")
        self.sql(re.findall(r"INSERT .*? FROM d\.\w+", advice)[0])
        self.sql(re.findall(r"ALTER TABLE .*?\)", advice)[0])
        self.sql(f"ALTER TABLE {table} DROP COLUMN s")
        self.assert_both_read(table, [(1, 2)])

    def test_the_advised_rewrite_clears_the_way(self):
        for form, first, second in ("ORC", "RENAME COLUMN k TO j", "DROP COLUMN n"), ("PARQUET", "DROP COLUMN n", "ADD COLUMN n date"):
            table = self.table(f"(k int, n int) STORED AS {form}", "INSERT INTO $ VALUES (1, 2)")
            self.sql(f"ALTER TABLE {table} {first}")
            self.sql(re.findall(r"INSERT .*? FROM d\.\w+", self.refuses("rewrite the files", f"ALTER TABLE {table} {second}"))[0])
            self.sql(f"ALTER TABLE {table} {second}")
            self.assert_both_read(table, [(1,) if form == "ORC" else (1, None)])


class Partitions(SparkTest):
    daemon_options = ("--cleaner.trash-retention", "0s")

    def test_partitions_are_added_truncated_and_dropped(self):
        table = self.table("(k int) PARTITIONED BY (p int, q string)", "INSERT INTO $ VALUES (1, 1, 'a/b'), (2, 1, NULL), (3, 2, 'a')")
        self.sql(f"ALTER TABLE {table} ADD IF NOT EXISTS PARTITION (p = 2, q = 'a') PARTITION (p = 3, q = 'x') PARTITION (p = 4, q = 'x')")
        self.sql(f"ALTER TABLE {table} DROP PARTITION (p = 1, q = 'a/b'), PARTITION (p = 4, q = 'x')")
        self.sql(f"TRUNCATE TABLE {table} PARTITION (p = 1)")
        self.assertEqual(self.partitions(table), ["p=1/q=null", "p=2/q=a", "p=3/q=x"])
        self.assert_both_read(table, [(3, 2, "a")])
        self.sql(f"ALTER TABLE {table} ADD PARTITION (p = 1, q = 'a/b')")
        self.assert_both_read(table, [(3, 2, "a")])
        self.refuses("no partition p=9/q=a", f"TRUNCATE TABLE {table} PARTITION (p = 9, q = 'a')")
        self.refuses("leave out LOCATION", f"ALTER TABLE {table} ADD PARTITION (p = 5, q = 'a') LOCATION '{self.home}'")
        wait_for(lambda: not (self.location(table) / "p=4").exists(), "the removal of the directory")
        (foreign := self.location(table) / "p=5/q=a").mkdir(parents=True)
        (foreign / "000000_0").write_text("rows")
        self.refuses("skepctl load", f"ALTER TABLE {table} ADD PARTITION (p = 5, q = 'a')")


class Replacements(SparkTest):
    def test_another_definition_makes_another_table(self):
        table = self.table("(k int, v string)", "INSERT INTO $ VALUES (1, 'a')")
        replace = f"CREATE OR REPLACE TABLE {table} USING acid PARTITIONED BY (v) TBLPROPERTIES (format = 'parquet') AS SELECT"
        tables = self.sql("SHOW TABLES IN d")
        self.refuses("no rows", f"{replace} string(raise_error('no rows')) n, v FROM {table}")
        self.assert_both_read(table, [(1, "a")])
        self.sql(f"{replace} concat(k, '!') n, v FROM {table}")
        self.assert_both_read(table, [("1!", "a")])
        self.assertEqual(self.partitions(table), ["v=a"])
        self.assertEqual(self.sql("SHOW TABLES IN d"), tables)
        self.ctl("sql", f"ALTER TABLE {table} RENAME TO {(other := self.new_name())}; UNDROP TABLE {table}")
        self.assert_both_read(table, [(1, "a")])
        self.sql(f"REPLACE TABLE {other} (day date NOT NULL) USING acid")
        self.assertEqual(self.spark.table(other).columns, ["day"])
        self.await_no_transactions()

    def test_save_as_table_replaces_a_definition_only_if_told_to(self):
        table = self.table("(k int) PARTITIONED BY (p int)", "INSERT INTO $ VALUES (1, 1)")
        writer = self.spark.sql("SELECT 'a' s, 2 p").write.format("acid").mode("overwrite")
        self.fails_with("overwriteSchema=true", writer.saveAsTable, table)
        self.fails_with("another definition", writer.options(overwriteSchema=True, partitionOverwriteMode="dynamic").saveAsTable, table)
        self.assert_both_read(table, [(1, 1)])
        writer.option("partitionOverwriteMode", "static").saveAsTable(table)
        self.assert_both_read(table, [("a", 2)])

    def test_the_same_definition_keeps_the_history(self):
        table = self.table("(k int NOT NULL, t timestamp with local time zone)")
        self.sql(f"INSERT INTO {table} VALUES (1, TIMESTAMP '2020-01-01 00:00:00Z')")
        before = self.read(table)
        self.spark.table(table).write.format("acid").mode("overwrite").saveAsTable(table)
        self.assertEqual(self.read(table), before)
        self.sql(f"CREATE OR REPLACE TABLE {table} (k int NOT NULL COMMENT 'key', t timestamp) USING acid COMMENT 'about'")
        self.assertEqual(self.sql(f"SELECT version FROM {table}.history"), [(1,), (2,), (3,)])
        self.assertLessEqual({"key", "about"}, {cell for row in self.sql(f"DESCRIBE EXTENDED {table}") for cell in row})
        self.assert_both_read(table, [])


class WithExtension(SparkTest):
    def setUp(self):
        super().setUp()
        self.spark = new_session(extended, endpoint=self.tcp())

    def test_an_append_adds_columns_if_told_to(self):
        table = self.table("(k int, s struct<a:int>, v string DEFAULT 'x') PARTITIONED BY (p int)")
        rows = self.spark.sql("SELECT 1 p, 2.5D Extra, named_struct('b', 'new', 'a', 1) s, 1 K")
        self.fails_with("INCOMPATIBLE_DATA_FOR_TABLE|ARITY_MISMATCH", rows.writeTo(table).append)
        unfit = rows.withColumn("k", rows.s).writeTo(table).option("mergeSchema", "true")
        self.fails_with("INCOMPATIBLE_DATA_FOR_TABLE", unfit.append)
        self.assertEqual(self.spark.table(table).columns, ["k", "s", "v", "p"])
        rows.write.format("acid").mode("append").option("mergeSchema", "true").saveAsTable(table)
        self.spark.sql("SELECT 2 p, true more").writeTo(table).option("mergeSchema", "true").overwritePartitions()
        self.spark.sql("SELECT 3L a, NULL b, 'y' c, 0 d, false e, 3 f").write.insertInto(table)
        self.assertEqual(self.sql(f"SELECT k, s.b, v, extra, more, p FROM {table}"),
                         [(1, "new", "x", 2.5, None, 1), (3, None, "y", 0, False, 3), (None, None, "x", None, True, 2)])

    def test_an_append_is_converted_as_without_the_extension(self):
        table = self.table("(k bigint, v string)")
        self.spark.sql("SELECT 'a' V, 1 K").write.format("acid").mode("append").saveAsTable(table)
        self.spark.sql("SELECT 2 x, 'b' y").write.format("acid").insertInto(table)
        self.assert_both_read(table, [(1, "a"), (2, "b")])

    def test_an_insert_may_omit_columns(self):
        table = self.table("(k int, v string DEFAULT 'x', n int) PARTITIONED BY (p int)")
        self.sql(f"INSERT INTO {table} PARTITION (p = 1) (k) VALUES (1)")
        self.sql(f"INSERT INTO {table} (p, V) VALUES (2, DEFAULT), (2, 'y')")
        self.spark.sql("SELECT 2 p, 3 k").writeTo(table).option("mergeSchema", "true").overwrite(functions.col("p") == 2)
        self.assert_both_read(table, [(1, "x", None, 1), (3, "x", None, 2)])

    def test_a_merge_adds_columns_if_told_to(self):
        table = self.table("(k int) PARTITIONED BY (p int)", "INSERT INTO $ VALUES (1, 1), (2, 1)")
        merge = (f"MERGE WITH SCHEMA EVOLUTION INTO {table} t USING (VALUES (2, 5, 1), (3, 6, 2) s(k, n, p)) s ON t.k = s.k "
                 "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *")
        if self.spark.version < "4.1":
            self.refuses("PARSE_SYNTAX_ERROR" if SPARK_3 else "ignores WITH SCHEMA EVOLUTION", merge)
        else:
            self.sql(merge)
            self.assert_both_read(table, [(1, None, 1), (2, 5, 1), (3, 6, 2)])

    def test_an_evolving_statement_keeps_its_partition_columns(self):
        if self.spark.version < "4.1":
            return
        for on, clauses, rows in [
                ("", "MATCHED THEN UPDATE SET n = s.n WHEN NOT MATCHED BY SOURCE AND t.p IS NULL THEN DELETE", [(1, "n", "x"), (2, None, "y")]),
                ("AND t.p = s.p", "MATCHED AND t.p = 'x' THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *", [(1, "n", "x"), (2, None, "y")])]:
            table = self.table("(k int) PARTITIONED BY (p string)", "INSERT INTO $ VALUES (1, 'x'), (2, 'y')")
            self.sql(f"MERGE WITH SCHEMA EVOLUTION INTO {table} t USING (SELECT 1 k, 'x' p, 'n' n) s ON t.k = s.k {on} WHEN {clauses}")
            self.assert_both_read(table, rows)
        for statement in ["INSERT WITH SCHEMA EVOLUTION INTO $ SELECT 2 k, 'x' p, 'n' n", "INSERT WITH SCHEMA EVOLUTION INTO $ BY NAME SELECT 'n' n, 'x' p, 2 k",
                          "INSERT WITH SCHEMA EVOLUTION INTO $ REPLACE WHERE p = 'x' SELECT 2 k, 'x' p, 'n' n"] * (self.spark.version >= "4.3"):
            table = self.table("(k int) PARTITIONED BY (p string)", "INSERT INTO $ VALUES (1, 'y')")
            self.sql(statement.replace("$", table))
            self.assert_both_read(table, [(1, None, "y"), (2, "n", "x")])

    def test_compaction(self):
        table = self.table("(k int) PARTITIONED BY (p int)", *["INSERT INTO $ VALUES (1, 1), (2, 2)"] * 2)
        self.assertRegex(self.sql(f"CALL system.compact('{table}', 'minor', partition => 'p=2')")[0][0], "p=2 succeeded")
        self.sql("USE d")
        self.assertEqual(len(self.sql(f"/* all */ call spark_catalog.system.compact(table => '{table[2:]}');")), 2)
        compactions = json.loads(self.ctl("show", "compactions", table, "--json"))["compactions"]
        self.assertCountEqual([(one["partition"], one["type"][-5:]) for one in compactions],
                              [("p=2", "MINOR"), ("p=1", "MAJOR"), ("p=2", "MAJOR")])
        for call, message in [(f"vacuum('{table}')", "no procedure vacuum"), (f"compact('{table}', 'full')", "use major"),
                              (f"compact('{table}', kind => 'major')", "argument 2"), (f"compact('{table}', wait => 1)", "give a BOOLEAN"),
                              ("compact()", "needs a table"), ("history('d.absent')", "no transactional table")]:
            self.refuses(message, f"CALL system.{call}")

    def test_the_advice_of_a_refused_rollback_restores_the_rows(self):
        table = self.table("(a int, b int) PARTITIONED BY (p int) STORED AS PARQUET", "INSERT INTO $ VALUES (1, 2, 1)")
        self.sql(f"ALTER TABLE {table} ALTER COLUMN b FIRST")
        self.sql(f"INSERT INTO {table} VALUES (4, 3, 2)")
        self.ctl("sql", f"INSERT OVERWRITE TABLE {table} SELECT * FROM {table}")
        self.sql(f"ALTER TABLE {table} SET TBLPROPERTIES ('parquet.column.index.access' = 'true')")
        self.sql(f"ALTER TABLE {table} RENAME COLUMN a TO x")
        advice = self.refuses("by the name that it had in that version", f"CALL system.rollback('{table}', 1)")
        self.sql(re.findall(r"INSERT INTO .* true", advice)[0] + f" SELECT b, a, p FROM {table} VERSION AS OF 1")
        self.assert_both_read(table, [(2, 1, 1)])

    def test_history_and_rollback(self):
        table = self.table("(k int) PARTITIONED BY (p int)", "INSERT INTO $ VALUES (1, 1), (2, 2)", "DELETE FROM $ WHERE k = 1",
                           "ALTER TABLE $ ADD COLUMNS (v int DEFAULT 7)", "INSERT INTO $ VALUES (3, 3, 3)")
        self.sql(f"CALL system.rollback('{table}', 1)")
        self.assert_both_read(table, [(1, None, 1), (2, None, 2)])
        self.assertEqual(self.partitions(table), ["p=1", "p=2"])
        self.assertEqual([row[3] for row in self.sql(f"CALL system.history('{table}')")], ["INSERT", "DELETE", "INSERT", "ROLLBACK"])
        ((moment,),) = self.sql(f"SELECT string(committed_at) FROM {table}.history WHERE version = 3")
        self.sql(f"CALL system.rollback('{table}', timestamp => TIMESTAMP '{moment}')")
        self.assert_both_read(table, [(2, None, 2), (3, 3, 3)])
        self.ctl("sql", f"ALTER TABLE {table} CHANGE k n int")
        self.refuses("`k` became `n`", f"CALL system.rollback('{table}', 1)")
        plain = self.table("(k int)", "INSERT INTO $ VALUES (1)")
        self.sql(f"CALL system.rollback(version => 0, table => '{plain}')")
        self.assert_both_read(plain, [])
        self.refuses("either a version or a timestamp", f"CALL system.rollback('{table}')")
