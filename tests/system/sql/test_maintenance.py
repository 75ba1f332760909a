"""Statements that list partitions, and that change a table's buckets, kind or server."""

import re
import shutil
from pathlib import Path

from tests.support.daemon.secure_daemon import Client
from tests.support.harness import wait_for
from tests.support.sql.sql_harness import SqlTest


class MaintenanceTest(SqlTest):
    def setUp(self):
        super().setUp()
        self.warehouse = self.home / "warehouse" / f"{self.database}.db"

    def rows(self, table="t"):
        return self.sql(f"SELECT * FROM {table} ORDER BY 1")


class Partitions(MaintenanceTest):
    def test_recover_partitions_leaves_out_stray_directories(self):
        self.sql("CREATE EXTERNAL TABLE t (a INT) PARTITIONED BY (p INT) TBLPROPERTIES ('skep.partitions' = 'catalog')")
        for directory in ("p=1", "p=1.bak", "other=1"):
            (self.warehouse / "t" / directory).mkdir()
        self.assertEqual(self.said("ALTER TABLE t RECOVER PARTITIONS").count("is left out"), 2)
        self.assertEqual(self.sql("SHOW PARTITIONS t"), [["p=1"]])

    def test_recover_partitions_adds_and_does_not_drop(self):
        self.sql("""CREATE EXTERNAL TABLE t (a INT) PARTITIONED BY (p INT) TBLPROPERTIES ('skep.partitions' = 'catalog');
                    INSERT INTO t VALUES (1, 1)""")
        (self.warehouse / "t/p=1").rename(self.warehouse / "t/p=2")
        self.assertIn("p=1 has no directory", self.said("ALTER TABLE t RECOVER PARTITIONS"))
        self.assertEqual(self.sql("SHOW PARTITIONS t; SELECT * FROM t WHERE p = 2"), [["p=1"], ["p=2"], [1, 2]])

    def test_directories_that_spark_has_spelled_stay_partitions_in_the_catalog(self):
        for year in (2025, 2026):
            (self.warehouse / f"t/Year={year}").mkdir(parents=True)
            (self.warehouse / f"t/Year={year}/part-0").write_text("1\n")
        self.sql("CREATE EXTERNAL TABLE t (a INT) PARTITIONED BY (year INT); ALTER TABLE t DROP PARTITION (year = 2025)")
        self.assertEqual(self.rows(), [[1, 2026]])
        self.assertIn("added 1 partition", self.said("ALTER TABLE t RECOVER PARTITIONS"))
        self.assertEqual(self.sql("SELECT year FROM t ORDER BY 1"), [[2025], [2026]])

    def test_two_directories_of_one_partition_are_named(self):
        for directory in ("P=1", "p=1", "p=2"):
            (self.warehouse / "t" / directory).mkdir(parents=True)
        self.sql("CREATE EXTERNAL TABLE t (a INT) PARTITIONED BY (p INT)")
        self.refused("are one partition", "ALTER TABLE t DROP PARTITION (p = 2)")
        self.sql("DROP TABLE t; CREATE EXTERNAL TABLE t (a INT) PARTITIONED BY (p INT) TBLPROPERTIES ('skep.partitions' = 'catalog')")
        self.refused("are one partition", "MSCK REPAIR TABLE t")

    def test_partitions_are_filtered_sorted_and_limited(self):
        self.sql("""CREATE TABLE t (a INT) PARTITIONED BY (h INT, s STRING);
                    INSERT INTO t VALUES (1, 9, '9'), (1, 10, '10'), (1, NULL, 'a/b'); ALTER TABLE t ADD PARTITION (h = 2, s = '9')""")
        two, nine, ten, null = "h=2/s=9", "h=9/s=9", "h=10/s=10", "h=__HIVE_DEFAULT_PARTITION__/s=a%2Fb"
        cases = {
            "WHERE h >= '9'": [ten, nine],
            "WHERE s > 2 AND h > 0": [two, nine],  # compared as text, unlike in a query
            "WHERE t.h = '__HIVE_DEFAULT_PARTITION__' OR h IN (2)": [two, null],
            "WHERE h != '__HIVE_DEFAULT_PARTITION__' ORDER BY h DESC LIMIT 2": [ten, nine],
            "WHERE s LIKE 'a/%'": [null],
            "WHERE h < 0": [],
            "PARTITION (s = '9') WHERE h BETWEEN 3 AND 10": [nine],
            "PARTITION (s = 'none') ORDER BY h": [],
            "ORDER BY s DESC, h": [null, two, nine, ten],
            "LIMIT 2": [ten, two],
        }
        session = self.start()
        for clauses, expected in cases.items():
            self.assertEqual([name for (name,) in self.send(session, f"SHOW PARTITIONS t {clauses}")], expected, clauses)
        self.refused("the columns are partition, h, s", "SHOW PARTITIONS t WHERE a = 1")
        self.refused("does not fit int", "SHOW PARTITIONS t WHERE h = 'x'")
        self.refused("cannot read a table", "SHOW PARTITIONS t WHERE h IN (SELECT h FROM t)")


class Buckets(MaintenanceTest):
    def layout(self, table):
        lines = [line.strip() for (line,) in self.sql(f"SHOW CREATE TABLE {table}")]
        return next((line for line in lines if line.startswith("CLUSTERED")), "").replace("`", "")

    def test_a_table_with_rows_can_only_give_up_its_buckets_and_order(self):
        rows = [[a, a % 3] for a in range(12)]
        values = ", ".join(str(tuple(row)) for row in rows)
        kinds = {"acid": "TABLE acid (a INT, b INT)", "inserts": "TABLE inserts (a INT, b INT) STORED AS PARQUET",
                 "plain": "EXTERNAL TABLE plain (a INT, b INT) STORED AS ORC"}
        for table, definition in kinds.items():
            with self.subTest(table):
                self.sql(f"""CREATE {definition}; ALTER TABLE {table} CLUSTERED BY (a) SORTED BY (b, a DESC) INTO 2 BUCKETS;
                             ALTER TABLE {table} INTO 3 BUCKETS; INSERT INTO {table} VALUES {values}""")
                self.assertEqual(len(list((self.warehouse / table).rglob("[b0]*0*[0-9]*"))), 3)
                done = self.try_sql("".join(f"ALTER TABLE {table} {change};" for change in (
                    "INTO 6 BUCKETS", "CLUSTERED BY (b) INTO 3 BUCKETS", "CLUSTERED BY (a) SORTED BY (b DESC) INTO 3 BUCKETS")),
                    "--continue-on-error")
                self.assertEqual(done.stderr.count("would be misread"), 3, done.stderr)
                self.sql(f"ALTER TABLE {table} CLUSTERED BY (a) SORTED BY (b) INTO 3 BUCKETS")
                self.assertEqual(self.layout(table), "CLUSTERED BY (a) SORTED BY (b) INTO 3 BUCKETS")
                self.sql(f"ALTER TABLE {table} NOT SORTED; ALTER TABLE {table} NOT CLUSTERED; INSERT INTO {table} VALUES (12, 0)")
                self.assertEqual((self.layout(table), self.rows(table)), ("", [*rows, [12, 0]]))
        self.sql("UPDATE acid SET a = a + 1; ALTER TABLE acid COMPACT 'major' AND WAIT")
        self.assertEqual(self.sql("SELECT count(*), sum(a) FROM acid"), [[13, 91]])
        self.sql("TRUNCATE TABLE acid; ALTER TABLE acid CLUSTERED BY (b) INTO 2 BUCKETS")
        self.assertEqual(self.layout("acid"), "CLUSTERED BY (b) INTO 2 BUCKETS")

    def test_a_property_claims_no_order_that_the_files_lack(self):
        for table, kind in ("acid", ""), ("plain", "EXTERNAL"):
            with self.subTest(table):
                order = f"ALTER TABLE {table} SET TBLPROPERTIES ('skep.sorted.by' = '{{}}')"
                self.sql(f"CREATE {kind} TABLE {table} (a INT, b INT) CLUSTERED BY (a) INTO 1 BUCKETS STORED AS ORC")
                advice = re.search("ALTER TABLE .* BUCKETS", self.try_sql(order.format("b,a")).stderr)[0]
                self.sql(f"{advice}; INSERT INTO {table} VALUES (1, 9), (2, 5); {order.format('b')}")
                for wider in order.format("b,a"), order.format("a"), order.format("a").upper():
                    self.refused("would be misread", wider)
                self.assertEqual(self.layout(table), "CLUSTERED BY (a) SORTED BY (b) INTO 1 BUCKETS")
        self.sql("CREATE TABLE t (a INT); INSERT INTO t VALUES (2), (1); ALTER TABLE t SET TBLPROPERTIES ('skep.sorted.by' = 'a')")

    def test_buckets_that_cannot_be_written_are_refused(self):
        self.sql("CREATE TABLE t (a INT, m MAP<INT, INT>) PARTITIONED BY (p INT)")
        for message, change in {"has no buckets": "INTO 2 BUCKETS", "no data column `p`": "CLUSTERED BY (p) INTO 2 BUCKETS",
                                "no hash": "CLUSTERED BY (m) INTO 2 BUCKETS", "no such column": "CLUSTERED BY (a) SORTED BY (z) INTO 2 BUCKETS",
                                "leave PARTITION out": "PARTITION (p = 1) INTO 2 BUCKETS"}.items():
            self.refused(message, f"ALTER TABLE t {change}")

    def test_a_change_of_buckets_sees_the_rows_that_it_has_waited_for(self):
        self.sql("CREATE TABLE t (a INT)")
        holder = self.start()
        self.send(holder, "BEGIN; INSERT INTO t VALUES (1)")
        waiter = self.start("ALTER TABLE t CLUSTERED BY (a) INTO 2 BUCKETS")
        self.wait_for_waiter()
        self.send(holder, "COMMIT")
        self.assertIn("would be misread", waiter.stderr.read())

    def test_an_insert_that_has_waited_uses_the_new_buckets(self):
        self.sql("CREATE TABLE t (a INT)")
        holder, alter, insert = self.start(), self.start(), self.start()
        self.send(holder, "BEGIN; DELETE FROM t")
        for waiting, (session, statement) in enumerate(((alter, "ALTER TABLE t CLUSTERED BY (a) INTO 2 BUCKETS"),
                                                        (insert, "INSERT INTO t VALUES (1), (2), (3), (4), (5), (6)")), 1):
            session.stdin.write(statement + ";\n")
            session.stdin.flush()
            wait_for(lambda n=waiting: sum(lock["state"] == "LOCK_STATE_WAITING" for lock in self.listed("locks")) == n, "the wait")
        self.send(holder, "ROLLBACK")
        self.assertEqual(self.send(insert, "SELECT count(*), count(DISTINCT ROW__ID.bucketid) FROM t"), [[6, 2]])


class Conversions(MaintenanceTest):
    CONVERT = "ALTER TABLE t SET TBLPROPERTIES ('EXTERNAL' = 'FALSE', 'transactional' = 'true')"
    ROWS = ([1, 1], [2, 2], [3, 2])

    def external(self, stored, clauses=""):
        self.sql(f"""CREATE EXTERNAL TABLE t (a INT NOT NULL) PARTITIONED BY (p INT) STORED AS {stored} {clauses};
                     INSERT INTO t VALUES (1, 1), (2, 2); INSERT INTO t VALUES (3, 2)""")

    def test_an_orc_table_becomes_full_acid(self):
        self.external("ORC")
        older = self.start()
        self.send(older, "BEGIN")
        self.refused("set 'EXTERNAL'='FALSE' in the same", "ALTER TABLE t SET TBLPROPERTIES ('transactional' = 'true')")
        self.refused("set 'transactional'='true' in the same", "ALTER TABLE t SET TBLPROPERTIES ('EXTERNAL' = 'FALSE')")
        said = self.said(self.CONVERT)
        self.assertIn("is now full ACID", said)
        self.assertNotIn("warning", said)
        self.assertIn("was altered", older.communicate("SELECT * FROM t;")[1])
        self.sql("UPDATE t SET a = 30 WHERE a = 3; DELETE FROM t WHERE a = 1")
        self.stop_daemon()
        self.start_daemon()
        self.assertEqual(self.rows(), [[2, 2], [30, 2]])
        self.sql("ALTER TABLE t COMPACT 'major' AND WAIT")
        self.assertEqual(self.rows(), [[2, 2], [30, 2]])
        self.refused("NOT NULL", "INSERT INTO t VALUES (NULL, 1)")
        self.refused("transactional already", "ALTER TABLE t CONVERT TO ACID")

    def test_a_parquet_table_becomes_insert_only(self):
        self.external("PARQUET")
        (self.warehouse / "t/p=1/sub").mkdir()
        next((self.warehouse / "t/p=1").glob("0*")).rename(self.warehouse / "t/p=1/sub/part-00000-a.snappy.parquet")
        (self.warehouse / "t/p=1.bak").mkdir()
        self.refused("p=1.bak would become a partition", self.CONVERT)
        (self.warehouse / "t/p=1.bak").rmdir()
        self.refused("only ORC can be full ACID", "ALTER TABLE t CONVERT TO ACID")
        said = self.said("ALTER TABLE t CONVERT TO ACID TBLPROPERTIES ('transactional_properties' = 'insert_only')")
        self.assertIn("is now insert-only", said)
        self.assertNotIn("warning", said)
        self.sql("BEGIN; INSERT INTO t VALUES (5, 1); ROLLBACK; INSERT INTO t VALUES (4, 1); ALTER TABLE t COMPACT 'major' AND WAIT")
        self.assertEqual(self.rows(), [*self.ROWS, [4, 1]])

    def test_files_behind_a_link_are_not_taken(self):
        self.external("ORC")
        self.sql("CREATE EXTERNAL TABLE src STORED AS ORC AS SELECT 9 AS a")
        insert_only = self.CONVERT.replace(")", ", 'transactional_properties' = 'insert_only')")
        file = next((self.warehouse / "src").glob("0*"))
        for name, target, statements in (("p=1/link", "../../src", (self.CONVERT, insert_only)), ("p=3", "../src", (self.CONVERT, insert_only)),
                                         ("p=1/000009_0", f"../../src/{file.name}", (insert_only,))):
            link = self.warehouse / "t" / name
            link.symlink_to(target)
            for statement in statements:
                self.refused("replace the link with a copy", "MSCK REPAIR TABLE t;" + statement)
            link.unlink()
            self.sql("MSCK REPAIR TABLE t SYNC PARTITIONS")
        (self.warehouse / "u").mkdir()
        (self.warehouse / "u/link").symlink_to("../src")
        ddl = self.home / f"{self.database}.sql"
        ddl.write_text("CREATE TABLE u (a INT) STORED AS ORC")
        self.fails("replace the link with a copy", "register", "table", f"{self.database}.u", self.warehouse / "u", "--ddl", ddl, "--convert")
        self.sql(insert_only)
        self.assertEqual((self.rows(), self.rows("src")), ([*self.ROWS], [[9]]))

    def test_a_waiting_writer_is_told_why_its_wait_ended(self):
        self.sql("CREATE TABLE t (a INT)")
        holder, alter, insert = self.start(), self.start(), self.start()
        self.send(holder, "BEGIN; DELETE FROM t")
        for waiting, (session, statement) in enumerate(((alter, "DROP TABLE t"), (insert, "INSERT INTO t VALUES (4)")), 1):
            session.stdin.write(statement + ";\n")
            session.stdin.flush()
            wait_for(lambda n=waiting: sum(lock["state"] == "LOCK_STATE_WAITING" for lock in self.listed("locks")) == n, "the wait")
        self.send(holder, "ROLLBACK")
        self.assertRegex(insert.communicate()[1], "the lock was not granted: .*dropped")

    def test_an_interrupted_conversion_is_finished_by_repeating_it(self):
        self.external("PARQUET")
        mark = {"set_properties": {"_meta.unfinished": "conversion"}, "by_command": True}
        code, reply = Client(self.env["SKEP_ENDPOINT"]).call("UpdateTable", name={"database": self.database, "table": "t"}, **mark)
        self.assertEqual(code, "OK", reply)
        moved = next((self.warehouse / "t/p=2").glob("0*"))
        (moved.parent / "delta_0000001_0000001_0000").mkdir()
        moved.rename(moved.parent / "delta_0000001_0000001_0000" / moved.name)
        for statement in ("SELECT * FROM t WHERE p = 1", "INSERT INTO t VALUES (4, 2)", "TRUNCATE TABLE t FORCE",
                          f"LOAD DATA INPATH '{self.warehouse}/t/p=1' INTO TABLE t PARTITION (p = 2)"):
            self.refused("run it again", statement)
        self.sql(self.CONVERT)
        self.assertEqual(self.rows(), [*self.ROWS])

    def test_a_conversion_that_would_change_the_rows_is_refused(self):
        self.external("ORC", "TBLPROPERTIES ('skep.partitions' = 'catalog')")
        self.sql("ALTER TABLE t DROP PARTITION (p = 1)")
        self.refused("p=1 would become a partition", self.CONVERT)
        self.sql(f"MSCK REPAIR TABLE t; ALTER TABLE t ADD PARTITION (p = 3) LOCATION '{self.warehouse}/elsewhere'")
        self.refused("p=3 has its own location", self.CONVERT)
        self.sql(f"ALTER TABLE t DROP PARTITION (p = 3); CREATE EXTERNAL TABLE guest (a INT) STORED AS ORC LOCATION '{self.warehouse}/t/p=1'")
        self.refused("guest", self.CONVERT.replace(")", ", 'transactional_properties' = 'insert_only')"))
        self.assertEqual(self.rows("guest"), [[1]])
        next((self.warehouse / "t/p=1").glob("0*")).rename(self.warehouse / "t/p=1/part-00000.orc")
        self.refused("rewrite the table with INSERT OVERWRITE", "DROP TABLE guest;" + self.CONVERT)
        self.sql("INSERT OVERWRITE TABLE t SELECT * FROM t;" + self.CONVERT)
        self.assertEqual(self.rows(), [*self.ROWS])
        self.refused("outside the warehouse", f"""CREATE EXTERNAL TABLE u STORED AS ORC LOCATION '{self.home}/{self.database}' AS SELECT 1 AS a;
                                                  ALTER TABLE u CONVERT TO ACID""")


class Exports(MaintenanceTest):
    def test_an_export_is_imported_under_its_own_name_or_another(self):
        out = self.home / self.database
        self.sql(f"""CREATE TABLE t (a INT) PARTITIONED BY (p INT); INSERT INTO t VALUES (1, 1), (2, 1), (3, 2); DELETE FROM t WHERE a = 2;
                     EXPORT TABLE t TO '{out}/all'; EXPORT TABLE t PARTITION (p = 2) TO '{out}/part';
                     IMPORT TABLE part FROM '{out}/part' LOCATION '{self.warehouse}/chosen'""")
        self.assertEqual((self.rows("part"), self.sql("SHOW PARTITIONS part")), ([[3, 2]], [["p=2"]]))
        self.assertTrue((self.warehouse / "chosen/p=2").is_dir())
        other = self.database + "_other"
        self.assertEqual(self.sql(f"CREATE DATABASE {other}; USE {other}; IMPORT FROM '{out}/all'; SELECT * FROM t ORDER BY a"), [[1, 1], [3, 2]])
        for message, statement in {"IMPORT under another name": f"IMPORT FROM '{out}/all'",
                                   "leave EXTERNAL out": f"IMPORT EXTERNAL TABLE u FROM '{out}/all'",
                                   "is not an export": f"IMPORT TABLE u FROM '{self.warehouse}'",
                                   "not an empty directory": f"EXPORT TABLE t TO '{out}/all'",
                                   "no partition matches": f"EXPORT TABLE t PARTITION (p = 9) TO '{out}/none'"}.items():
            self.refused(message, statement)

    def test_a_directory_that_spark_has_spelled_is_exported_and_imported(self):
        out = self.home / self.database
        (self.warehouse / "t/Year=2026").mkdir(parents=True)
        (self.warehouse / "t/Year=2026/part-0").write_text("1\n")
        self.sql(f"""CREATE EXTERNAL TABLE t (a INT) PARTITIONED BY (year INT);
                     EXPORT TABLE t TO '{out}'; IMPORT TABLE u FROM '{out}'""")
        self.assertEqual(self.rows("u"), [[1, 2026]])

    def test_an_import_does_not_add_to_the_files_of_a_dropped_partition(self):
        out = self.home / self.database
        self.sql(f"""CREATE EXTERNAL TABLE t PARTITIONED BY (p) AS SELECT 1 AS a, 2 AS p; EXPORT TABLE t TO '{out}';
                     ALTER TABLE t DROP PARTITION (p = 2)""")
        self.refused("p=2 is not empty", f"IMPORT FROM '{out}'")
        shutil.rmtree(self.warehouse / "t/p=2")
        self.assertEqual(self.sql(f"IMPORT FROM '{out}'; SELECT * FROM t"), [[1, 2]])

    def test_a_dropped_table_is_imported_again_at_once(self):
        out = self.home / self.database
        self.sql(f"CREATE TABLE t AS SELECT 1 AS a; EXPORT TABLE t TO '{out}'")
        self.send(self.start(), "BEGIN")  # holds back the cleaner
        self.sql(f"DROP TABLE t; IMPORT FROM '{out}'; DROP TABLE t; IMPORT FROM '{out}'")
        self.assertEqual(self.rows(), [[1]])
        self.assertTrue((self.warehouse / "t.v2").is_dir())

    def test_partitions_are_imported_into_a_table_that_lacks_their_rows(self):
        for number, (kind, storage) in enumerate([("", ""), ("", "STORED AS PARQUET"), ("EXTERNAL", "STORED AS TEXTFILE")]):
            out = self.home / f"{self.database}_{number}"
            self.sql(f"""CREATE {kind} TABLE s{number} (a INT) PARTITIONED BY (p INT) {storage}; INSERT INTO s{number} VALUES (9, 1);
                         INSERT OVERWRITE TABLE s{number} VALUES (1, 1), (2, 2), (3, 10); ALTER TABLE s{number} ADD PARTITION (p = 4);
                         EXPORT TABLE s{number} TO '{out}'; IMPORT TABLE t{number} PARTITION (p = 1) FROM '{out}'""")
            self.assertEqual(self.rows(f"t{number}"), [[1, 1]])
            self.sql(f"IMPORT TABLE t{number} PARTITION (p = 2) FROM '{out}'")
            self.refused("p=1 has rows", f"IMPORT TABLE t{number} FROM '{out}'")
            self.assertEqual(self.rows(f"t{number}"), [[1, 1], [2, 2]])
            self.sql(f"IMPORT TABLE t{number} PARTITION (p = 4) FROM '{out}'; IMPORT TABLE t{number} PARTITION (p = 10) FROM '{out}'")
            self.assertEqual((self.rows(f"t{number}"), self.sql(f"SHOW PARTITIONS t{number}")),
                             (self.rows(f"s{number}"), self.sql(f"SHOW PARTITIONS s{number}")))
            self.refused("no partition matches", f"IMPORT TABLE t{number} PARTITION (p = 5) FROM '{out}'")

    def test_an_existing_table_gets_only_the_live_rows_of_a_whole_export(self):
        out = self.home / self.database
        self.sql(f"""CREATE TABLE t (a INT); INSERT INTO t VALUES (1), (2); DELETE FROM t WHERE a = 1; EXPORT TABLE t TO '{out}';
                     CREATE TABLE other (b INT)""")
        self.refused("has rows; IMPORT under another name, or TRUNCATE", f"IMPORT FROM '{out}'")
        self.refused("has the columns (b int), and the export (a int)", f"IMPORT TABLE other FROM '{out}'")
        self.assertEqual(self.sql(f"TRUNCATE TABLE t; IMPORT FROM '{out}'; SELECT * FROM t; TRUNCATE TABLE t"), [[2]])
        next(out.glob("_data/delete_delta*/bucket*")).unlink()
        self.refused("is missing or was changed", f"IMPORT FROM '{out}'")
        self.assertEqual(self.rows(), [])

    def test_an_import_sees_the_rows_that_it_has_waited_for(self):
        out = self.home / self.database
        self.sql(f"CREATE TABLE s PARTITIONED BY (p) AS SELECT 1 AS a, 2 AS p; EXPORT TABLE s TO '{out}'; CREATE TABLE t LIKE s")
        holder = self.start()
        self.send(holder, "BEGIN; INSERT INTO t VALUES (1, 2)")
        waiter = self.start(f"IMPORT TABLE t FROM '{out}'")
        self.wait_for_waiter()
        self.send(holder, "COMMIT")
        self.assertIn("p=2 has rows", waiter.stderr.read())
        self.assertEqual(self.rows(), [[1, 2]])

    def test_the_exports_of_hive_are_imported(self):
        out = shutil.copytree(Path(__file__).parent / "hive_exports", self.home / self.database)
        self.fails("use the statement IMPORT", "import", out / "acid")
        for empty in ("ext/d=empty", "nothing/data"):
            self.refused("if it had no rows, create the directory", f"IMPORT FROM '{(out / empty).parent}'")
            (out / empty).mkdir()
        tables = {"acid": ("FULL_ACID", [[1, "z", {"aB": 1}], [3, "c", {"aB": 3}]]),
                  "pacid": ("FULL_ACID", [[1, "a/b", 1], [2, "a/b", 1], [3, None, 2]]),
                  "mm": ("INSERT_ONLY", [[2, "x"], [3, "x"]]), "ext": ("EXTERNAL", [[1, "a", "x"]]), "nothing": ("FULL_ACID", [])}
        for name, (kind, rows) in tables.items():
            self.sql(f"IMPORT FROM '{out / name}'")
            shown = self.ctl("show", "table", f"{self.database}.{name}", "--json")
            self.assertEqual((kind in shown, "numRows" in shown, self.rows(name)), (True, False, rows), shown)
        self.assertEqual(self.sql("SHOW PARTITIONS ext"), [["d=empty"], ["d=x"]])
        self.assertIn("INTO 2 BUCKETS", str(self.sql("SHOW CREATE TABLE pacid")))
        self.sql(f"CREATE TABLE t LIKE pacid; IMPORT TABLE t PARTITION (d = 'a/b', n = 1) FROM '{out}/pacid'")
        self.assertEqual(self.rows(), tables["pacid"][1][:2])
        metadata = out / "acid/_metadata"
        for message, text in {"without FOR REPLICATION": metadata.read_text().replace('"table"', '"repl.scope":"all","table"'),
                              "it is damaged": metadata.read_text()[:-9]}.items():
            metadata.write_text(text)
            self.refused(message, f"IMPORT TABLE u FROM '{out}/acid'")
