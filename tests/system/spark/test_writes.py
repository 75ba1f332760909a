"""Statements that change rows, and the catalog."""

import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

from pyspark.sql import functions

from tests.support.harness import SKEPCTL, wait_for
from tests.support.python.spark_harness import SPARK_3, SparkTest, extended, gate, new_session
from tests.support.tables.hive_buckets import HIVE_BUCKETS


class Writes(SparkTest):
    def test_each_statement_is_one_version(self):
        for layout in "(k int, v char(1), p string)", "(k int, v char(1)) PARTITIONED BY (p string) CLUSTERED BY (k) INTO 3 BUCKETS":
            table = self.table(layout)
            self.sql(f"INSERT INTO {table} VALUES (1, 'a', 'x'), (2, 'b', 'x'), (3, 'c', 'y/z'), (4, 'd', NULL)")
            self.sql(f"UPDATE {table} SET k = 10, p = 'moved' WHERE v = 'a'")
            self.sql(f"DELETE FROM {table} WHERE k IN (SELECT min(k) FROM {table})")
            self.sql(f"MERGE INTO {table} t USING (VALUES (3, 'e'), (4, NULL), (5, 'f') s(k, v)) s ON t.k = s.k "
                     "WHEN MATCHED AND s.v IS NULL THEN DELETE WHEN MATCHED THEN UPDATE SET v = s.v "
                     "WHEN NOT MATCHED THEN INSERT (k, v, p) VALUES (s.k, s.v, 'x')")
            self.sql(f"DELETE FROM {table} WHERE k < 0")
            self.assert_both_read(table, [(10, "a", "moved"), (3, "e", "y/z"), (5, "f", "x")])
            self.assertEqual(self.sql(f"SELECT _version, count_if(_change_type = 'insert'), count(*) FROM {table}.changes "
                                      "GROUP BY 1"), [(1, 4, 4), (2, 1, 2), (3, 0, 1), (4, 2, 4)])
            self.sql(f"DELETE FROM {table}")
            self.assert_both_read(table, [])
            self.assertEqual(self.sql(f"SELECT sum(k) FROM {table} VERSION AS OF 1"), [(10,)])

    def test_files_have_checksums_and_the_access_of_their_table(self):
        table = self.table("(s string) TBLPROPERTIES ('orc.compress'='NONE', 'orc.bloom.filter.columns'='s')")
        self.location(table).chmod(0o770)
        self.sql(f"INSERT INTO {table} VALUES ('marker')")
        (delta,) = self.location(table).iterdir()
        self.assertEqual(sorted(os.listdir(delta)), ["_orc_acid_version", "bucket_00000"])
        file = delta / "bucket_00000"
        self.assertEqual(file.stat().st_mode & 0o777, 0o660)
        self.assertIn(b"1,536870912,0;", file.read_bytes())
        self.ctl("check", self.location(table))
        file.write_bytes(file.read_bytes().replace(b"marker", b"market"))
        self.refuses("bucket_00000.*checksum", f"SELECT * FROM {table}")
        self.fails("bucket_00000", "check", self.location(table))

    def test_staged_files_are_no_more_open_than_their_partition(self):
        rows = "VALUES (1, 'open'), (2, 'own:er'), (3, 'group')"
        table = self.table("(k int) PARTITIONED BY (p string)", f"INSERT INTO $ {rows}")
        directory, group = self.location(table), 1 if os.geteuid() == 0 else os.getegid()
        directory.chmod(0o755)
        for name, mode in ("p=open", 0o755), ("p=own%3Aer", 0o700), ("p=group", 0o750):
            (directory / name).chmod(mode)
        os.chown(directory / "p=group", -1, group)
        self.sql(f"INSERT INTO {table} {rows}, (4, 'new')")
        # A file keeps the access that it had in the write's directory.
        files = {file.parent.parent.name: file.stat() for file in directory.glob("*/delta_0000002_*/bucket_*")}
        self.assertEqual({name: file.st_mode & 0o777 for name, file in files.items()},
                         {"p=open": 0o644, "p=own%3Aer": 0o600, "p=group": 0o640, "p=new": 0o644})
        self.assertEqual(files["p=group"].st_gid, group)

    def test_overwrites(self):
        table = self.table("(k int) PARTITIONED BY (p int, q string)", "INSERT INTO $ VALUES (1, 1, 'a'), (2, 1, 'b'), (3, 2, 'a')")
        self.sql(f"INSERT OVERWRITE {table} PARTITION (p = 2, q = 'a') SELECT sum(k) FROM {table}")
        partly = f"INSERT OVERWRITE {table} PARTITION (p = 1, q) VALUES (7, 'a')"
        self.refuses("p=1/q=b of .* gets no rows", partly)
        self.sql("SET spark.sql.sources.partitionOverwriteMode=dynamic")
        self.sql(partly)
        self.assert_both_read(table, [(7, 1, "a"), (2, 1, "b"), (6, 2, "a")])
        self.sql("SET spark.sql.sources.partitionOverwriteMode=static")
        self.sql(partly)
        self.refuses("not to be overwritten", f"INSERT INTO {table} REPLACE WHERE p > 1 VALUES (8, 1, 'a')")
        self.refuses("compare partition columns", f"INSERT INTO {table} REPLACE WHERE k = 7 VALUES (7, 1, 'a')")
        self.assert_both_read(table, [(7, 1, "a"), (6, 2, "a")])
        self.sql(f"INSERT OVERWRITE {table} VALUES (1, 3, ''), (2, 3, 'A'), (3, 3, NULL), (4, 3, '__HIVE_DEFAULT_PARTITION__')")
        self.assert_both_read(table, [(1, 3, None), (2, 3, "A"), (3, 3, None), (4, 3, None)])

    def test_an_insert_runs_beside_an_update(self):
        table = self.table("(k int)", "INSERT INTO $ VALUES (1)")
        self.spark.udf.register("held", gate(directory := self.home / "gate_of_update"), "int")
        with ThreadPoolExecutor() as pool:
            update = pool.submit(self.sql, f"UPDATE {table} SET k = held(k) + 10")
            try:
                wait_for(lambda: (directory / "arrived").exists() or update.done(), "a task")
                self.sql(f"INSERT INTO {table} VALUES (2)")
                self.ctl("sql", f"INSERT INTO {table} VALUES (3)")
            finally:
                (directory / "go").touch()
            update.result()
        self.assert_both_read(table, [(2,), (3,), (11,)])

    def test_a_write_locks_only_the_partitions_that_it_can_touch(self):
        table = self.table("(k int) PARTITIONED BY (p string, d date)", "INSERT INTO $ VALUES (1, 'a:b', '2024-01-01'), (2, 'x', '2024-01-02')")
        merge = "MERGE INTO $ t USING (SELECT 8 AS k, 'x' AS p, DATE '2024-01-02' AS d) s ON t.k = s.k AND "
        named, upsert = "t.p = 'x' AND t.d = '2024-01-02' ", "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"
        runs = ["INSERT INTO $ PARTITION (p = 'x', d = '2024-01-02') SELECT id FROM range(3, 5)",
                "INSERT INTO $ VALUES (5, 'y', DATE '2024-01-03'), (6, NULL, NULL)",
                "INSERT INTO $ SELECT 7, 'none', DATE '2024-01-03' WHERE false",
                "UPDATE $ SET k = k * 10 WHERE d > '2024-01-02'", "UPDATE $ SET k = 0 WHERE p = 'none'",
                "INSERT INTO $ SELECT 0, 'u', current_date() UNION ALL SELECT 1, 'x', DATE '2024-01-02'",
                "DELETE FROM $ WHERE p = 'x' AND k IN (1, 3) OR p = 'u' AND k = 0",
                "UPDATE $ SET p = 'z', d = DATE '2024-01-04' WHERE p = 'x' AND d IN (DATE '2024-01-02', DATE '2024-01-09') AND k = 4",
                merge + named + "WHEN NOT MATCHED THEN INSERT *", merge + named + upsert,
                merge + "t.p >= 'x' WHEN MATCHED THEN UPDATE SET k = 9",
                "ALTER TABLE $ ADD PARTITION (p = 'e', d = '2024-01-05')", "ALTER TABLE $ DROP PARTITION (p = 'e', d = '2024-01-05')"]
        waits = ["INSERT INTO $ VALUES (0, 'a:b', DATE '2024-01-01')", "INSERT INTO $ SELECT id, string(id), NULL FROM range(1)",
                 "DELETE FROM $ WHERE d < '2024-01-02'", "UPDATE $ SET p = 'a:b' WHERE p = 'x' AND d = '2024-01-02'",
                 "UPDATE $ SET k = (SELECT max(k) FROM $) WHERE p = 'x'",
                 merge + "t.p = s.p " + upsert, merge + named + "WHEN NOT MATCHED BY SOURCE THEN DELETE"]
        self.spark = new_session(endpoint=self.tcp(), lock_timeout="1s")
        with subprocess.Popen([SKEPCTL, "sql"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, env=self.env, text=True) as holder:
            print(f"BEGIN; INSERT OVERWRITE TABLE {table} PARTITION (p = 'a:b', d = '2024-01-01') VALUES (11);", file=holder.stdin, flush=True)
            wait_for(lambda: "EXCL_WRITE" in self.ctl("show", "locks", "--json"), "the lock")
            for statement in runs:
                with self.subTest(statement):
                    self.sql(statement.replace("$", table.upper()))
            for statement in waits:
                with self.subTest(statement):
                    self.refuses("raise the catalog's lock_timeout", statement.replace("$", table))
            holder.communicate("COMMIT;")
        self.assertCountEqual([(row["k"], row["p"]) for row in self.read(table)],
                              [(11, "a:b"), (2, "x"), (9, "x"), (4, "z"), (50, "y"), (6, None)])
        self.assertEqual(len(self.partitions(table)), 6)

    def test_a_change_sees_a_partition_that_was_added_while_it_waited(self):
        table = self.table("(k int) PARTITIONED BY (p int)", "INSERT INTO $ VALUES (1, 1)")
        with (subprocess.Popen([SKEPCTL, "sql"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, env=self.env, text=True) as holder,
              ThreadPoolExecutor() as pool):
            print(f"BEGIN; INSERT INTO {table} VALUES (2, 1), (3, 2);", file=holder.stdin, flush=True)
            wait_for(lambda: "SHARED_WRITE" in self.ctl("show", "locks", "--json"), "the lock")
            update = pool.submit(self.sql, f"UPDATE {table} SET k = k + 10 WHERE p > 0")
            wait_for(lambda: "WAITING" in self.ctl("show", "locks", "--json") or update.done(), "the update")
            holder.communicate("COMMIT;")
            update.result()
        self.assert_both_read(table, [(11, 1), (12, 1), (13, 2)])

    def test_a_static_overwrite_locks_only_its_partition(self):
        table = self.table("(k int) PARTITIONED BY (p string, c char(2))", "INSERT INTO $ VALUES (0, 'a:b', 'x')")
        overwrite = f"INSERT OVERWRITE {table} PARTITION (p = '{{}}', c = 'x') SELECT {{}}".format
        self.spark.udf.register("held", gate(directory := self.home / "gate"), "int")
        with ThreadPoolExecutor() as pool:
            first = pool.submit(self.sql, overwrite("a:b", f"held(k) + 1 FROM {table}"))
            try:
                wait_for(lambda: (directory / "arrived").exists() or first.done(), "a task")
                self.sql(overwrite("empty", "1 WHERE false"))
                self.assertEqual(len(self.sql(f"SHOW PARTITIONS {table}")), 2)
                self.spark = new_session(endpoint=self.tcp(), lock_timeout="1s")
                self.refuses("raise the catalog's lock_timeout", overwrite("a:b", 2))
            finally:
                (directory / "go").touch()
            first.result()
        self.assert_rows(table, [{"k": 1, "p": "a:b", "c": "x "}])

    def test_partitions_of_every_type_are_those_of_skep(self):
        values = "(1, 1.50, DATE '1000-01-01', true, 'a', CAST('2020-01-01 01:02:03.5' AS TIMESTAMP), 'é %:?#[*]')"
        table = self.table("(k int) PARTITIONED BY (a decimal(5,2), b date, c boolean, d char(3), e timestamp, f string)",
                           f"INSERT INTO $ VALUES {values}")
        self.sql(f"INSERT INTO {table} VALUES {values}")
        self.assertEqual(len(self.sql(f"SHOW PARTITIONS {table}")), 1)
        self.assertEqual(self.sql(f"SELECT count(*) FROM {table} WHERE a = 1.5 AND d = 'a' AND f = 'é %:?#[*]'"), [(2,)])

    def test_buckets_are_hives(self):
        for case in HIVE_BUCKETS:
            columns = f"k int, v {case['type']}"
            source = self.create(columns)
            rows = [{"k": k, "v": value} for k, value in enumerate(case["values"])
                    if case["type"] != "timestamp" or len(value or "") <= len("2000-01-01 00:00:00.000000")]
            self.insert(source, rows)
            for version in "1", "2":
                with self.subTest(case["type"], version=version):
                    table = self.create(columns, "--clustered-by", case["by"], "--buckets", 31, "--set", f"bucketing_version={version}")
                    self.sql(f"INSERT INTO {table} SELECT * FROM {source}")
                    self.assertEqual({row["row"]["k"]: row["bucket"] >> 16 & 0xFFF for row in self.read(table, "--row-ids")},
                                     {row["k"]: case[version][row["k"]] for row in rows})

    def test_a_sorted_table(self):
        table = self.table("(k int) CLUSTERED BY (k) SORTED BY (k DESC) INTO 1 BUCKETS")
        self.sql(f"INSERT INTO {table} VALUES (2), (NULL), (3), (1)")
        self.assertEqual([row["k"] for row in self.read(table)], [3, 2, 1, None])

    def test_constraints_and_values_that_hive_lacks(self):
        table = self.table("(k int NOT NULL, v string DEFAULT 'none', t timestamp, c char(3), "
                           "CONSTRAINT small CHECK (abs(k) BETWEEN 1 AND 9 AND c IN ('a', 'b')))")
        self.sql(f"INSERT INTO {table} VALUES (1, DEFAULT, NULL, 'a')")
        self.refuses("`k` NOT NULL", f"INSERT INTO {table} VALUES (NULL, '', NULL, 'a')")
        self.refuses("k = 10.* violates the constraint small", f"UPDATE {table} SET k = 10")
        self.refuses("last second before 1970", f"UPDATE {table} SET t = TIMESTAMP_NTZ '1969-12-31 23:59:59.5'")
        self.refuses("years 1 to 9999", f"UPDATE {table} SET t = TIMESTAMP_NTZ '+10000-01-01 00:00:00'")
        self.assert_rows(table, [{"k": 1, "v": "none", "t": None, "c": "a  "}])

    def test_changes_queue_and_lose_no_update(self):
        table = self.table("(k int)", "INSERT INTO $ VALUES (0)")
        statements = [f"INSERT OVERWRITE {table} SELECT a.k + 1 FROM {table} a JOIN {table} b USING (k)",
                      f"UPDATE {table} SET k = (SELECT max(k) + 1 FROM {table})"]
        with ThreadPoolExecutor() as pool:
            list(pool.map(self.sql, statements * 2))
            list(pool.map(self.sql, [f"MERGE INTO {table} USING (SELECT 9 n) ON k = n WHEN NOT MATCHED THEN INSERT (k) VALUES (n)"] * 2))
        self.assert_both_read(table, [(4,), (9,)])

    def test_a_merge_skips_the_keys_that_a_repeatable_source_lacks(self):
        news = self.table("(k int, j int, v int)", "INSERT INTO $ VALUES (1, 1, 5), (1, 1, 6), (NULL, 1, 7), (2, 9, 8)")
        latest = f"SELECT k, j, v FROM (SELECT *, row_number() OVER (PARTITION BY k ORDER BY v DESC) n FROM {news}) WHERE n = 1"
        self.sql(f"CREATE TABLE {(plain := self.new_name())} USING parquet AS {latest}")
        for source, filters in [(latest, True), (f"SELECT k, j, max(v) v FROM {news} GROUP BY k, j", True), (f"SELECT * FROM {plain}", True),
                                (f"SELECT * FROM {plain} WHERE rand() < 2 + v", True),
                                (f"SELECT * FROM {plain} WHERE v > 6 UNION ALL (SELECT * FROM {plain} ORDER BY v LIMIT 1)", False),
                                (f"SELECT k + int(rand()) k, j, v FROM {plain}", False)]:
            if "rand()" in source and self.spark.version >= "4.3":
                continue  # Spark itself refuses these
            with self.subTest(source):
                table = self.table("(k bigint, j int, v int)", "INSERT INTO $ VALUES (1, 1, 0), (2, 2, 0), (NULL, 1, 0)")
                merge = (f"MERGE INTO {table} t USING ({source}) s ON t.k = s.k AND s.j = t.j AND s.v > t.v "
                         "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *")
                self.assertEqual("LeftSemi" in self.sql(f"EXPLAIN {merge}")[0][0], filters)
                self.sql(merge)
                self.assert_both_read(table, [(1, 1, 6), (2, 2, 0), (None, 1, 0), (None, 1, 7), (2, 9, 8)])

    def test_only_a_merge_that_deletes_may_match_a_row_twice(self):
        table = self.table("(k int)", "INSERT INTO $ VALUES (1), (2)")
        merge = f"MERGE INTO {table} USING (VALUES (1), (1), (3) s(n)) ON k = n WHEN MATCHED THEN"
        self.refuses("MERGE_CARDINALITY_VIOLATION", f"{merge} UPDATE SET k = 5")
        self.sql(f"{merge} DELETE WHEN NOT MATCHED THEN INSERT (k) VALUES (n)")
        self.assert_both_read(table, [(2,), (3,)])

    def test_no_write_reads_its_table_from_a_cache(self):
        table = self.table("(k int)", "INSERT INTO $ VALUES (1)")
        self.sql(f"CACHE TABLE {table}")
        self.sql(f"UPDATE {table} SET k = 2")
        self.insert(table, [{"k": 3}])
        self.refuses("UNCACHE", overwrite := f"INSERT OVERWRITE {table} SELECT (SELECT sum(k) FROM {table})")
        self.refuses("UNCACHE", f"MERGE INTO {table} USING (SELECT 3 n) ON k = n WHEN NOT MATCHED THEN INSERT (k) VALUES (n)")
        self.sql(f"UNCACHE TABLE {table}")
        self.sql(overwrite)
        self.assert_both_read(table, [(5,)])

    def test_dynamic_overwrites(self):
        table = self.table("(k int) PARTITIONED BY (p int)", "INSERT INTO $ VALUES (1, 1), (2, 2), (3, 3), (4, 4)")
        writer = self.spark.sql("SELECT 5 k, 1 p").write.format("acid").mode("overwrite")
        writer.option("partitionOverwriteMode", "dynamic").saveAsTable(table)
        self.assertRaisesRegex(Exception, "no option replaceWhere", writer.option("replaceWhere", "p = 1").saveAsTable, table)
        self.sql("SET spark.sql.sources.partitionOverwriteMode=dynamic")
        self.sql(f"INSERT OVERWRITE {table} PARTITION (P = 2) SELECT 0 WHERE false")
        self.sql(f"WITH none AS (SELECT 0 WHERE false) INSERT OVERWRITE {table} PARTITION (p = '03') SELECT * FROM none")
        self.sql(f"INSERT OVERWRITE {table} PARTITION (p) SELECT 0, 4 WHERE false")
        self.assert_both_read(table, [(5, 1), (4, 4)])
        table = self.table("(k int) PARTITIONED BY (p string)")
        for value in "NULL", "''":
            self.insert(table, [{"k": 1, "p": None}])
            self.spark.sql(f"INSERT OVERWRITE IDENTIFIER(:t) PARTITION (p = {value}) SELECT 0 WHERE false", args={"t": table})
            self.assert_rows(table, [])

    def test_several_inserts_in_one_statement(self):
        source, table = self.table("(k int)", "INSERT INTO $ VALUES (1)"), self.table("(k int) PARTITIONED BY (p int)")
        self.sql(f"FROM {source} " + " ".join(f"INSERT OVERWRITE {table} PARTITION (p = {p}) SELECT k" for p in (1, 2)))
        self.assert_both_read(table, [(1, 1), (1, 2)])

    def test_several_inserts_read_one_snapshot_or_change_nothing(self):
        live, other, archive = self.table("(k int)", "INSERT INTO $ VALUES (1), (2)"), self.table("(k int)"), self.table("(k int)")
        copy, keep, move = (f"INSERT INTO {other} SELECT k", f"INSERT OVERWRITE {live} SELECT k WHERE k > 1",
                            f"INSERT INTO {archive} SELECT k WHERE k <= 1")
        statement = f"FROM {live} {copy} {keep} {move}"
        if SPARK_3:
            self.refuses(f"put the insert into {live} last", statement)
            self.fails_with("last", self.spark.sql, f"FROM {live} {keep} {move} AND k > :least", {"least": 0})
            statement = f"FROM {live} {copy} {move} {keep}"
        self.sql(statement)
        for table, rows in (live, [(2,)]), (other, [(1,), (2,)]), (archive, [(1,)]):
            self.assert_both_read(table, rows)

    def test_a_new_partition_from_the_same_table(self):
        table = self.table("(k int) PARTITIONED BY (p string)", "INSERT INTO $ VALUES (1, 'a'), (2, 'b')")
        for mode in "static", "dynamic":
            self.sql(f"SET spark.sql.sources.partitionOverwriteMode={mode}")
            self.sql(f"INSERT OVERWRITE {table} PARTITION (p = '{mode}') SELECT sum(k) FROM {table}")
        self.assert_both_read(table, [(1, "a"), (2, "b"), (3, "static"), (6, "dynamic")])

    def test_an_overwrite_means_its_condition(self):
        table = self.table("(k int) PARTITIONED BY (p int)", "INSERT INTO $ VALUES (1, 1), (2, 2), (3, 3)")
        dynamic = self.spark.sql("SELECT 9 k, 2 p").writeTo(table).option("partitionOverwriteMode", "dynamic")
        self.fails_with("not to be overwritten", dynamic.overwrite, functions.col("p") == 1)
        dynamic.overwrite(functions.col("p") < 3)
        self.assert_both_read(table, [(1, 1), (9, 2), (3, 3)])
        rows = self.spark.sql("SELECT 8 k, 1 p")
        self.fails_with("dynamic to keep it", rows.write.format("acid").insertInto, table, True)
        rows.writeTo(table).overwrite(functions.lit(True))
        self.assert_both_read(table, [(8, 1)])
        self.sql(f"INSERT INTO {table} REPLACE WHERE true VALUES (7, 2)")
        self.assert_both_read(table, [(7, 2)])
        self.assertEqual(self.partitions(table), ["p=2"])
        self.assertEqual([row[0] for row in self.sql(f"SELECT operation FROM {table}.history")], ["INSERT", *["OVERWRITE"] * 3])
        self.assertEqual(self.sql(f"SELECT k FROM {table} VERSION AS OF 1"), [(1,), (2,), (3,)])
        self.assertEqual(self.sql(f"SELECT k FROM {table}.changes WHERE _version = 3 AND _change_type = 'delete'"), [(1,), (3,), (9,)])

    def test_the_extension_keeps_the_meaning_of_an_overwrite(self):
        self.spark = new_session(extended, endpoint=self.tcp())
        table = self.table("(k int) PARTITIONED BY (p int)", "INSERT INTO $ VALUES (1, 1), (2, 2)")
        for columns in "", "(p, k)", "BY NAME":
            self.refuses("dynamic to keep it", f"INSERT OVERWRITE {table} {columns} SELECT 2 p, 2 k")
        self.sql(f"INSERT INTO {table} REPLACE WHERE true VALUES (7, 2)")
        self.assert_both_read(table, [(7, 2)])

    def test_a_past_version_cannot_be_changed(self):
        table = self.table("(k int)", "INSERT INTO $ VALUES (1)", "INSERT INTO $ VALUES (2)")
        self.spark.sql(f"SELECT * FROM {table} VERSION AS OF 1").createOrReplaceTempView("earlier")
        for statement in "DELETE FROM earlier", "DELETE FROM earlier WHERE k = 1", "UPDATE earlier SET k = 3":
            self.refuses("(?i)past version|time travel|not support", statement)
        self.assert_both_read(table, [(1,), (2,)])

    def test_an_idempotent_write(self):
        table = self.new_name()
        for application, version, mode in ("a", 1, "append"), ("a", 1, "append"), ("a", 3, "append"), ("a", 2, "overwrite"), ("b", 0, "append"):
            writer = self.spark.range(version, version + 1).write.format("acid").mode(mode)
            writer.options(txnAppId=application, txnVersion=version).saveAsTable(table)
        other = self.spark.sql("SELECT 'x' s").writeTo(table).using("acid").options(txnAppId="a", txnVersion="3")
        other.replace()
        self.assert_both_read(table, [(0,), (1,), (3,)])
        other.option("txnVersion", "4").replace()
        self.spark.sql("SELECT 'y' s").writeTo(table).options(txnAppId="b", txnVersion="0").append()
        self.assert_both_read(table, [("x",)])
        self.await_no_transactions()

    def test_a_varchar_is_written_to_a_string(self):
        source = self.table("(v varchar(3), c char(3))", "INSERT INTO $ VALUES ('a', 'b')")
        table = self.table("(v string, c string)", "INSERT INTO $ VALUES ('x', 'y')")
        for statement in "INSERT OVERWRITE", "INSERT INTO":
            self.sql(f"{statement} {table} SELECT * FROM {source}")
        self.assert_both_read(table, [("a", "b")] * 2)

    def test_a_char_matches_one_of_spark(self):
        table, plain = self.table("(c char(4), n int)", "INSERT INTO $ VALUES ('ab', 1), ('abcd', 1)"), self.new_name()
        self.sql(f"CREATE TABLE {plain} (c char(3), n int) USING parquet")
        self.sql(f"INSERT INTO {plain} VALUES ('ab', 2), ('abc', 2)")
        many = ", ".join(f"'{number}'" for number in range(20))
        for query in (f"{table} t JOIN {plain} s ON s.c = t.c WHERE s.c = 'ab'", f"{table} WHERE c IN (SELECT c FROM {plain})",
                      f"{plain} WHERE c IN (SELECT c FROM {table})", f"{table} t WHERE EXISTS (SELECT 1 FROM {plain} WHERE c = t.c)",
                      f"(SELECT c FROM {table} INTERSECT SELECT c FROM {plain})", f"{table} WHERE c IN ('ab ', {many})"):
            self.assertEqual(self.sql(f"SELECT count(*) FROM {query}"), [(1,)], query)
        self.sql(f"MERGE INTO {table} t USING {plain} s ON t.c = s.c WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *")
        self.assertEqual(self.sql(f"SELECT * FROM {table}"), [("ab", 2), ("abc", 2), ("abcd", 1)])
        self.sql(f"CREATE TABLE {(copy := self.new_name())} USING parquet AS SELECT c FROM {table}")
        self.sql(f"INSERT INTO {copy} VALUES ('x ')")
        self.assertEqual(self.sql(f"SELECT c FROM {copy} WHERE c = 'x '"), [("x ",)])

    def test_a_char_matches_in_every_statement(self):
        table = self.table("(c char(3), n int) PARTITIONED BY (p char(2))")
        self.sql(f"INSERT INTO {table} VALUES ('a', 0, 'x'), ('b ', 0, 'x ')")
        self.sql(f"UPDATE {table} SET n = 1 WHERE c = 'a' AND p = 'x'")
        self.sql(f"MERGE INTO {table} t USING {table} s ON t.c = s.c WHEN MATCHED THEN UPDATE SET n = s.n + 1")
        self.sql(f"DELETE FROM {table} WHERE c = 'b'")
        self.assert_rows(table, [{"c": "a  ", "n": 2, "p": "x "}])

    def test_no_transaction_is_left_open(self):
        table = self.table("(k int) PARTITIONED BY (p int)", "INSERT INTO $ VALUES (0, 0)")
        self.sql(f"EXPLAIN INSERT OVERWRITE {table} SELECT * FROM {table}")
        self.assertEqual(json.loads(self.ctl("show", "locks", "--json")).get("locks", []), [])
        self.refuses("before the shuffle", f"INSERT OVERWRITE {table} SELECT int(raise_error('before the shuffle')), p FROM {table}")
        self.await_no_transactions()


class Catalog(SparkTest):
    def test_create_table_as(self):
        table = self.new_name()
        self.refuses("no rows", f"CREATE TABLE {table} USING acid AS SELECT int(raise_error('no rows')) k")
        self.assertFalse(self.spark.catalog.tableExists(table))
        self.sql(f"CREATE TABLE {table} USING acid PARTITIONED BY (P) CLUSTERED BY (k) SORTED BY (t) INTO 2 BUCKETS AS "
                 "SELECT 'a' P, 1 k, TIMESTAMP '2020-01-01 01:00:00' t")
        self.assert_rows(table, [{"k": 1, "t": "2020-01-01 01:00:00", "p": "a"}])
        self.assertRegex(self.ctl("sql", f"SHOW CREATE TABLE {table}"), "(?s)CLUSTERED BY.*SORTED BY.*2 BUCKETS")

    def test_data_frames(self):
        table, frame = f"default.t{next(self.names)}", self.spark.range(2)
        frame.write.format("acid").mode("overwrite").saveAsTable(table)
        frame.where("id = 0").write.format("acid").mode("overwrite").saveAsTable(table)
        frame.writeTo(table).append()
        self.assertRaisesRegex(Exception, "is a transactional table", frame.write.mode("append").saveAsTable, table)
        self.assert_both_read(table, [(0,), (0,), (1,)])

    def test_the_call_that_created_a_table_appends_to_it(self):
        table = self.new_name()
        writer = self.spark.sql("SELECT 1 Id, 'x' Region").write.partitionBy("Region").bucketBy(2, "Id").sortBy("Id")
        for _ in range(2):
            writer.format("acid").mode("append").saveAsTable(table)
        self.spark.sql("SELECT 1 Id, 'x' Region").write.format("acid").mode("append").saveAsTable(table)
        self.assert_both_read(table, [(1, "x")] * 3)

    def test_a_session_that_is_not_the_active_one_is_guarded(self):
        table = self.table("(id bigint)")
        writer = new_session(endpoint=self.tcp()).range(1).write.mode("append")
        new_session(endpoint=self.tcp())
        self.fails_with("is a transactional table", writer.saveAsTable, table)

    def test_a_plain_table_outlives_an_attempt_to_convert_it(self):
        plain, other = self.new_name(), self.new_name()
        self.sql(f"CREATE TABLE {plain} USING parquet AS SELECT 1L id")
        self.fails_with("write to another name", self.spark.range(1).write.format("acid").mode("overwrite").saveAsTable, plain)
        self.assertEqual(self.sql(f"SELECT * FROM {plain}"), [(1,)])
        self.spark.range(2, 3).write.format("orc").mode("overwrite").saveAsTable(plain)
        self.spark.table(plain).write.format("acid").saveAsTable(other)
        self.refuses("already exists", f"ALTER TABLE {other} RENAME TO {plain}")
        self.sql(f"DROP TABLE {plain}")
        self.sql(f"ALTER TABLE {other} RENAME TO {plain}")
        self.assert_both_read(plain, [(2,)])

    def test_if_not_exists_survives_a_race(self):
        tables = [self.new_name() for _ in range(5)]
        with ThreadPoolExecutor(3) as pool:
            list(pool.map(self.sql, [f"CREATE TABLE IF NOT EXISTS {table} (k int) USING acid" for table in tables for _ in range(3)]))
            filled = self.new_name()
            list(pool.map(self.sql, [f"CREATE TABLE IF NOT EXISTS {filled} USING acid AS SELECT 1 k"] * 3))
            dropped = [self.table("(k int)") for _ in range(3)]
            list(pool.map(self.sql, [f"DROP TABLE IF EXISTS {table}" for table in dropped for _ in range(3)]))
            self.assertFalse(any(map(self.spark.catalog.tableExists, dropped)))
        self.assertTrue(all(map(self.spark.catalog.tableExists, tables)))
        self.assert_both_read(filled, [(1,)])

    def test_a_listing_is_complete_or_refused(self):
        table = self.table("(k int)")
        self.sql(f"CREATE TABLE {(plain := self.new_name())} (k int) USING parquet")
        self.refuses("SHOW TABLE EXTENDED is not supported for v2 tables", f"SHOW TABLE EXTENDED IN d LIKE '{table[2:]}|x*'")
        self.assertEqual([row[1] for row in self.sql(f"SHOW TABLE EXTENDED IN d LIKE '{plain[2:]}'")], [plain[2:]])

    def test_show_create_table_gives_the_same_table(self):
        table = self.table("(k int NOT NULL, c char(2), v string DEFAULT 'x', day date DEFAULT current_date) PARTITIONED BY (p int)")
        ((statement,),) = self.sql(f"SHOW CREATE TABLE {table}")
        self.sql(statement.replace(table, twin := self.new_name()))
        self.assertRegex(self.ctl("sql", f"SHOW CREATE TABLE {twin}"), r"(?si)char\(2\).*PARTITIONED BY")
        self.fails("NOT NULL", "sql", f"INSERT INTO {twin} (k, p) VALUES (NULL, 1)")
        self.ctl("sql", f"INSERT INTO {twin} (k, p) VALUES (1, 1)")
        self.assertEqual(self.sql(f"SELECT v, day IS NULL FROM {twin}"), [("x", False)])

    def test_a_database_has_its_location_and_keeps_its_trash(self):
        first, second = self.home / "warehouse/first place", self.home / "warehouse/second place"
        self.sql(f"CREATE DATABASE placed LOCATION '{first}'")
        self.sql("CREATE TABLE placed.one USING acid AS SELECT 1 k")
        self.sql("CREATE TABLE placed.plain USING parquet AS SELECT 1 k")
        self.sql(f"ALTER TABLE placed.one RENAME TO {(moved := self.new_name())}")
        self.sql(f"ALTER DATABASE placed SET LOCATION '{second}'")
        self.sql("CREATE TABLE placed.two USING acid AS SELECT 2 k")
        self.assertEqual([len(self.data_files(path)) for path in (first / "one", second / "two")], [1, 1])
        self.refuses("SCHEMA_NOT_EMPTY", "DROP DATABASE placed")
        self.sql("DROP DATABASE placed CASCADE")
        self.assertNotIn(("placed",), self.sql("SHOW DATABASES"))
        self.assertFalse((first / "plain").exists())
        self.ctl("sql", "UNDROP TABLE placed.two")
        self.assert_both_read("placed.two", [(2,)])
        self.assert_both_read(moved, [(1,)])

    def test_tables_stand_beside_the_sessions(self):
        self.sql("CREATE DATABASE mixed")
        self.sql("USE mixed")
        self.sql("CREATE TABLE plain USING parquet AS SELECT 1 k")
        self.sql("CREATE TABLE own (k int NOT NULL COMMENT 'key', v int DEFAULT 2) USING acid TBLPROPERTIES (format = 'parquet')")
        self.sql("INSERT INTO own SELECT k, DEFAULT FROM plain")
        self.sql("ALTER TABLE own SET TBLPROPERTIES (a = 'b')")
        self.assertEqual([row[1] for row in self.sql("SHOW TABLES")], ["own", "plain"])
        self.assertEqual(self.sql("SHOW TBLPROPERTIES own (a)"), [("a", "b")])
        self.assertIn(("k", "int", "key"), self.sql("DESCRIBE own"))
        self.refuses("insert-only", "DELETE FROM own WHERE k = 1")
        self.refuses("USING acid", "CREATE TABLE other (k int) USING orc TBLPROPERTIES (transactional = 'true')")
        self.sql("DROP TABLE own")
        self.refuses("TABLE_OR_VIEW_NOT_FOUND", "SELECT * FROM own")
        self.ctl("sql", "UNDROP TABLE mixed.own; CREATE EXTERNAL TABLE mixed.outside (k int)")
        self.refuses("mixed with outside", "DROP DATABASE mixed CASCADE")
        self.assert_both_read("mixed.own", [(1, 2)])
        self.refuses("Hive support", "SELECT * FROM outside")

    def test_a_database_that_only_skep_has(self):
        table = self.table("(k int)", "INSERT INTO $ VALUES (1)")
        self.assertIn(("d",), self.sql("SHOW DATABASES"))
        self.sql("USE d")
        self.assertEqual(self.sql(f"SELECT * FROM {table[2:].upper()}"), [(1,)])
        self.sql(f"CREATE VIEW lasting AS SELECT * FROM {table}")
        self.assertEqual(self.sql("SHOW TABLES IN global_temp"), [])
        self.sql("CREATE TEMPORARY VIEW passing AS SELECT 1")
        self.assertLessEqual({table[2:], "lasting", "passing"}, {one.name for one in self.spark.catalog.listTables()})
        self.sql(f"CREATE TABLE IF NOT EXISTS {table} USING parquet AS SELECT 2 k")
        for statement in f"CREATE VIEW {table} AS SELECT 2", f"ALTER VIEW lasting RENAME TO {table}":
            self.refuses("is a transactional table", statement)
        self.refuses("(?i)CREATE TABLE LIKE", f"CREATE TABLE twin LIKE {table}")
        self.assertEqual(self.sql("SELECT * FROM lasting"), [(1,)])

    def test_under_another_name(self):
        table = self.new_name()
        self.spark.conf.set("spark.sql.catalog.skep", "skep.spark.SkepCatalog")
        self.spark.conf.set("spark.sql.catalog.skep.endpoint", self.tcp())
        self.sql(f"CREATE TABLE skep.{table} PARTITIONED BY (p) AS SELECT 1 k, 'a' p")
        self.sql(f"UPDATE skep.{table} SET k = 2")
        self.assert_both_read(table, [(2, "a")])
        self.sql("CREATE DATABASE skep.named COMMENT 'from Spark'")
        self.assertIn("from Spark", self.ctl("show", "databases"))
