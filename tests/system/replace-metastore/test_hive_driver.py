"""Hive 4's Driver and Hive 3's streaming client, with Skep as their only metastore.

Their logs are kept in SKEP_HIVE_LOGS, by default build/hive-logs, one for each class and server.
"""

import itertools
import os
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from hive_types import ttypes as hive

from tests.support.harness import canonical
from tests.support.hive.hive_client import HiveError, Session, Stream
from tests.support.hive.metastore_servers import running
from tests.support.hive.thrift_client import EndpointTest, lock_request
from tests.support.paths import ROOT
from tests.support.sql import hive_answers
from tests.support.sql.hive_answers import skep_value, typed
from tests.support.sql.sql_harness import row_values

LOGS = Path(os.environ.get("SKEP_HIVE_LOGS", ROOT / "build/hive-logs")).resolve()
ACID = "STORED AS ORC TBLPROPERTIES ('transactional'='true')"
INSERT_ONLY = "STORED AS ORC TBLPROPERTIES ('transactional'='true', 'transactional_properties'='insert_only')"


class HiveTest(EndpointTest):
    server: dict

    @classmethod
    def start_server(cls, name, **env):
        log = LOGS / f"{cls.__name__}-{name}.log"
        LOGS.mkdir(parents=True, exist_ok=True)
        log.write_text("")
        return cls.enterClassContext(running(name, env={
            "SKEP_HIVE_METASTORE": f"thrift://127.0.0.1:{cls.port()}", "SKEP_HIVE_LOG": str(log),
            "SKEP_HIVE_WAREHOUSE": str(cls.home / "warehouse"), **env}))

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.server = cls.start_server("hive")

    def setUp(self):
        self.sql = self.enterContext(Session(self.server)).sql


class Scripts(HiveTest):
    """Hive runs each script of tests/support/sql/hive. Skep repeats its queries on what Hive wrote."""

    def run_script(self, name):
        database = "default"
        for answer in hive_answers.recorded(name):
            statement = answer["sql"]
            rows = self.sql(statement)
            if statement.startswith("USE "):
                database = statement[4:-1]
            with self.subTest(statement, reader="Hive"):
                self.assert_answer(rows, answer)
            if statement.startswith("SELECT"):
                with self.subTest(statement, reader="Skep"):
                    output = self.ctl("sql", "-d", database, "-o", "jsonl", stdin=statement)
                    self.assert_answer([row_values(line) for line in output.splitlines()], answer)

    def assert_answer(self, rows, answer):
        golden = answer["rows"]
        if "ORDER BY" not in answer["sql"] and not answer["sql"].startswith("DESCRIBE"):
            rows, golden = sorted(rows, key=str), sorted(golden, key=str)
        self.assertEqual([len(row) for row in rows], [len(row) for row in golden], f"{rows} != {golden}")
        rows = [list(map(skep_value, row, expected)) for row, expected in zip(rows, golden, strict=True)]
        self.assertEqual(typed(rows), typed(golden))

    def test_hive_reads_and_writes_what_skep_defined(self):
        self.ctl("create", "database", "own")
        self.addCleanup(self.ctl, "sql", "DROP DATABASE own CASCADE")
        self.sql("USE own")
        for answer in hive_answers.recorded("scripts"):
            self.ctl("sql", "-d", "own", stdin=answer["sql"].replace("7L", "7"))
            if answer["sql"].startswith(("SELECT", "SHOW")):
                with self.subTest(answer["sql"]):
                    self.assert_answer(self.sql(answer["sql"]), answer)
        self.sql("INSERT INTO checked (id) VALUES (9)")
        self.assertEqual(self.sql("SELECT n, s FROM checked WHERE id = 9"), [[7, "x"]])
        for values in ("NULL, 1", "1, 0"):
            self.assertRaisesRegex(HiveError, "(?i)constraint", self.sql, f"INSERT INTO checked (id, c) VALUES ({values})")


for script in hive_answers.NAMES:
    setattr(Scripts, f"test_{script}", lambda self, name=script: self.run_script(name))


class TablesTest(HiveTest):
    def setUp(self):
        super().setUp()
        self.sql("CREATE DATABASE IF NOT EXISTS d")

    def new_table(self, definition=f"(k int, v int) {ACID}", kind="TABLE"):
        table = self.new_name()
        self.sql(f"CREATE {kind} {table} {definition}")
        return table

    def assert_both_read(self, table, rows):
        self.assertEqual(canonical(self.sql(f"SELECT * FROM {table}")), canonical(rows), "Hive")
        self.assertEqual(canonical(list(row.values()) for row in self.read(table)), canonical(rows), "Skep")

    def column(self, statement):
        return [row[0] for row in self.sql(statement)]

    def assert_partitions(self, table, names):
        self.assertCountEqual(self.column(f"SHOW PARTITIONS {table}"), names)


class Concurrency(TablesTest):
    def test_two_sessions_lose_no_update_while_skep_compacts_and_cleans(self):
        table = self.new_table(f"(k int, v int) PARTITIONED BY (p int) {ACID}")
        self.sql(f"INSERT INTO {table} VALUES (1, 0, 1), (2, 0, 0), (3, 0, 1), (4, 0, 0)")
        finished = threading.Event()

        def increment(session):
            for _ in range(20):
                try:
                    return session.sql(f"UPDATE {table} SET v = v + 1")
                except HiveError as error:
                    if not re.match("(?i).*(conflict|TXN_ABORTED)", str(error)):
                        raise
            return self.fail("every attempt met a conflict")

        def update():
            with Session(self.server) as session:
                for _ in range(5):
                    increment(session)

        def compact():
            for kind in itertools.cycle(("minor", "minor", "major")):
                if finished.wait(1):
                    return
                self.try_ctl("compact", table, "--type", kind, "--wait")

        with ThreadPoolExecutor(3) as pool:
            compactor = pool.submit(compact)
            try:
                for writer in [pool.submit(update) for _ in range(2)]:
                    writer.result()
            finally:
                finished.set()
            compactor.result()
        self.assertIn("succeeded", self.ctl("show", "compactions", table))
        self.assert_both_read(table, [[k, 10, k % 2] for k in range(1, 5)])

    def test_hive_reads_and_changes_a_clustered_table(self):
        table = self.new_table()
        rows = [[k, k * 7 % 50] for k in range(50)]
        self.insert(table, [{"k": k, "v": v} for k, v in rows], "--commit-every=20")
        self.ctl("sql", f"BEGIN; INSERT OVERWRITE TABLE {table} VALUES (0, 0); ROLLBACK")
        self.assert_both_read(table, rows)
        self.compact(table, "rebalance", "--buckets", "3", "--order-by", "zorder(k, v)")
        self.assert_both_read(table, rows)
        self.sql(f"DELETE FROM {table} WHERE v % 2 = 1")
        self.assert_both_read(table, [row for row in rows if row[1] % 2 == 0])


class ConcurrencyWithoutTrino(Concurrency):
    daemon_options = ("--thrift.serve-trino", "false")

    def test_hive_reads_and_changes_a_stream_and_its_rebalance(self):
        table = self.new_table()
        self.insert(table, [{"k": k, "v": 0} for k in range(4)], "--commit-every=1", "--batch-size=10")
        self.assert_both_read(table, [[k, 0] for k in range(4)])
        self.compact(table, "rebalance", "--buckets", "2")
        self.sql(f"DELETE FROM {table} WHERE k % 2 = 1")
        self.assert_both_read(table, [[0, 0], [2, 0]])


class Definitions(TablesTest):
    def described(self, what):
        """The words of a DESCRIBE, with one space between them."""
        return " ".join(" ".join(cell or "" for row in self.sql(f"DESCRIBE {what}") for cell in row).split())

    def assert_refused(self, cause, statement):
        with self.assertRaisesRegex(HiveError, cause):
            self.sql(statement)

    def test_database_with_location_owner_and_properties(self):
        location = self.home / "warehouse/elsewhere"
        self.sql(f"CREATE DATABASE placed COMMENT 'sales' LOCATION 'file:{location}' WITH DBPROPERTIES ('a'='1')")
        self.sql("ALTER DATABASE placed SET OWNER ROLE ops")
        self.sql("ALTER DATABASE placed SET DBPROPERTIES ('b'='2')")
        self.assertRegex(self.described("DATABASE EXTENDED placed"),
                         rf"^placed sales file:/*{location} .*ops ROLE .*a=1, b=2")
        self.sql("CREATE EXTERNAL TABLE placed.t (k int)")
        self.sql("INSERT INTO placed.t VALUES (1)")
        self.assertTrue(self.data_files(location / "t"))
        self.assert_both_read("placed.t", [[1]])

    def create_twice_as_select(self, options):
        table = self.new_name()
        for k in (1, 3):
            self.sql(f"DROP TABLE IF EXISTS {table}")
            self.sql(f"CREATE TABLE {table} {options} AS SELECT stack(2, {k}, 'a', 2, 'b') AS (k, p)")
            self.assert_both_read(table, [[k, "a"], [2, "b"]])
        self.sql(f"INSERT INTO {table} VALUES (4, 'a')")
        self.assert_both_read(table, [[3, "a"], [2, "b"], [4, "a"]])
        return table

    def test_create_transactional_table_as_select(self):
        table = self.create_twice_as_select(ACID)
        self.sql(f"DELETE FROM {table} WHERE k = 3")
        self.compact(table, "major")
        self.assert_both_read(table, [[2, "b"], [4, "a"]])

    def test_create_partitioned_table_as_select(self):
        self.assert_partitions(self.create_twice_as_select(f"PARTITIONED BY (p) {ACID}"), ["p=a", "p=b"])

    def test_create_plain_table_as_select(self):
        self.create_twice_as_select("")

    def test_a_table_is_rebuilt_and_renamed_three_times(self):
        for options in (ACID, ""):
            table = self.new_name()
            for k in range(3):
                self.sql(f"CREATE TABLE {table}_tmp {options} AS SELECT {k} k")
                self.sql(f"DROP TABLE IF EXISTS {table}")
                self.sql(f"ALTER TABLE {table}_tmp RENAME TO {table}")
                self.assert_both_read(table, [[k]])

    def test_add_columns(self):
        table = self.new_table(f"(k int) PARTITIONED BY (p int) {ACID}")
        self.sql(f"INSERT INTO {table} VALUES (1, 7)")
        self.sql(f"ALTER TABLE {table} ADD COLUMNS (n string COMMENT 'a note') CASCADE")
        self.sql(f"INSERT INTO {table} VALUES (2, 'x', 7)")
        self.assertIn("n string a note", self.described(table))
        self.assert_both_read(table, [[1, None, 7], [2, "x", 7]])

    def test_rename_a_column(self):
        table = self.new_table()
        self.sql(f"INSERT INTO {table} VALUES (1, 10)")
        self.sql(f"ALTER TABLE {table} CHANGE COLUMN v w int")
        self.sql(f"INSERT INTO {table} (k, w) VALUES (2, 20)")
        self.assert_both_read(table, [[1, 10], [2, 20]])
        self.compact(table, "major")
        self.assert_both_read(table, [[1, 10], [2, 20]])
        self.assert_rows(table, [{"k": 1, "w": 10}, {"k": 2, "w": 20}])

    def test_replace_columns(self):
        table = self.new_table("(k int, v int, n int)")  # Hive drops no column of an ORC table
        self.sql(f"INSERT INTO {table} VALUES (1, 10, 100)")
        self.sql(f"ALTER TABLE {table} REPLACE COLUMNS (k int, w int)")
        self.assertEqual(self.described(table), "k int w int")
        self.assert_both_read(table, [[1, 10]])

    def test_set_and_unset_properties(self):
        table = self.new_table()
        self.sql(f"ALTER TABLE {table} SET TBLPROPERTIES ('a'='1', 'b'='2')")
        self.sql(f"ALTER TABLE {table} UNSET TBLPROPERTIES ('a')")
        properties = dict(self.sql(f"SHOW TBLPROPERTIES {table}"))
        self.assertEqual([properties.get(name) for name in ("a", "b", "transactional")], [None, "2", "true"])

    def test_truncate(self):
        for options in (ACID, INSERT_ONLY):
            table = self.new_table(f"(k int) {options}")
            self.sql(f"INSERT INTO {table} VALUES (1)")
            self.sql(f"TRUNCATE TABLE {table}")
            self.assert_both_read(table, [])
            self.sql(f"INSERT INTO {table} VALUES (2)")
            self.assert_both_read(table, [[2]])

    def test_insert_overwrite(self):
        for options in (ACID, INSERT_ONLY):
            table = self.new_table(f"(k int) PARTITIONED BY (p int) {options}")
            self.sql(f"INSERT INTO {table} VALUES (1, 1), (2, 2), (3, 3)")
            self.sql(f"INSERT OVERWRITE TABLE {table} PARTITION (p=1) VALUES (4)")
            self.sql(f"INSERT OVERWRITE TABLE {table} SELECT k + 10, p FROM {table} WHERE p = 2")
            self.assert_both_read(table, [[4, 1], [12, 2], [3, 3]])

    def add_and_drop_partitions(self, table):
        self.sql(f"ALTER TABLE {table} ADD PARTITION (p=1) PARTITION (p=2)")
        self.sql(f"ALTER TABLE {table} ADD IF NOT EXISTS PARTITION (p=2) PARTITION (p=3)")
        self.assert_refused("AlreadyExists", f"ALTER TABLE {table} ADD PARTITION (p=1)")
        self.sql(f"INSERT INTO {table} VALUES (1, 1), (2, 2), (9, 9), (10, 10)")
        self.sql(f"ALTER TABLE {table} DROP PARTITION (p=1)")
        self.sql(f"ALTER TABLE {table} DROP PARTITION (p >= 9)")
        self.assert_partitions(table, ["p=2", "p=3"])
        self.assert_both_read(table, [[2, 2]])
        self.sql(f"ALTER TABLE {table} ADD PARTITION (p=1)")

    def test_add_and_drop_transactional_partitions(self):
        table = self.new_table(f"(k int) PARTITIONED BY (p int) {ACID}")
        self.add_and_drop_partitions(table)
        self.assert_both_read(table, [[2, 2]])

    def test_add_and_drop_external_partitions(self):
        table = self.new_table("(k int) PARTITIONED BY (p int)", "EXTERNAL TABLE")
        self.add_and_drop_partitions(table)
        self.assert_both_read(table, [[1, 1], [2, 2]])  # DROP left the files

    def test_external_partitions_with_their_own_location_and_format(self):
        table = self.new_table("(k int) PARTITIONED BY (p int) STORED AS PARQUET", "EXTERNAL TABLE")
        outside = self.home / "outside"
        outside.mkdir()
        (outside / "rows").write_text("2\n")
        self.sql(f"INSERT INTO {table} VALUES (1, 1)")
        self.sql(f"ALTER TABLE {table} ADD PARTITION (p=2) LOCATION 'file:{outside}'")
        self.sql(f"ALTER TABLE {table} PARTITION (p=2) SET FILEFORMAT TEXTFILE")
        self.assertRegex(self.described(f"FORMATTED {table} PARTITION (p=2)"), f"{outside} .*TextInputFormat")
        self.assert_both_read(table, [[1, 1], [2, 2]])
        self.sql(f"DROP TABLE {table}")
        self.assertEqual(self.data_files(outside), ["rows"])

    def test_msck_repair(self):
        location = self.home / "warehouse/repaired"
        table = self.new_table(f"(k int) PARTITIONED BY (p int) LOCATION 'file:{location}'", "EXTERNAL TABLE")
        self.sql(f"ALTER TABLE {table} ADD PARTITION (p=1)")
        (location / "p=1").rename(location / "p=2")
        (location / "p=2/rows").write_text("5\n")
        self.sql(f"MSCK REPAIR TABLE {table}")
        self.assert_partitions(table, ["p=1", "p=2"])
        self.sql(f"MSCK REPAIR TABLE {table} SYNC PARTITIONS")
        self.assert_partitions(table, ["p=2"])
        self.assert_both_read(table, [[5, 2]])

    def test_msck_repair_leaves_a_transactional_table_alone(self):
        table = self.new_table()
        self.sql(f"INSERT INTO {table} VALUES (1, 10)")
        self.sql(f"MSCK REPAIR TABLE {table}")
        self.assert_both_read(table, [[1, 10]])

    def test_msck_repair_drops_partitions_with_odd_values(self):
        table = self.new_table("(k int) PARTITIONED BY (p string, q string)", "EXTERNAL TABLE")
        for value in ("kept", "it's", "a/b=c", "') OR (p='kept", " AND "):
            self.sql(f'ALTER TABLE {table} ADD PARTITION (p="{value}", q="x")')
        for directory in self.location(table).iterdir():
            if directory.name != "p=kept":
                (directory / "q=x").rmdir()
                directory.rmdir()
        self.sql(f"MSCK REPAIR TABLE {table} DROP PARTITIONS")
        self.assert_partitions(table, ["p=kept/q=x"])

    def test_the_default_partition_is_filtered_as_by_the_metastore_of_hive(self):
        table = self.new_table("(k int) PARTITIONED BY (p string)", "EXTERNAL TABLE")
        self.sql(f"INSERT INTO {table} VALUES (1, 'a'), (2, NULL)")
        for condition, rows in (("= '__HIVE_DEFAULT_PARTITION__'", [[2]]), ("!= 'a'", [[2]]), ("< 'a'", [[2]]),
                                ("IS NOT NULL", [[1]]), ("NOT BETWEEN 'a' AND 'b'", [[2]]), ("NOT IN ('a', 'b')", [[2]])):
            self.assertEqual(self.sql(f"SELECT k FROM {table} WHERE p {condition}"), rows, condition)

    def test_a_condition_with_a_function_hides_no_partition_from_the_rest_of_the_query(self):
        for kind, options in (("TABLE", ACID), ("EXTERNAL TABLE", "")):
            table = self.new_table(f"(k int) PARTITIONED BY (d date) {options}", kind)
            self.sql(f"INSERT INTO {table} VALUES (1, '2025-01-01'), (2, '2026-01-01'), (3, NULL)")
            years = " UNION ALL ".join(f"SELECT k FROM {table} WHERE year(d) = {year}" for year in (2026, 2025))
            self.assertCountEqual(self.column(years), [1, 2])
            self.assertEqual(self.column(f"SELECT k FROM {table} WHERE year(d) = 2026"), [2])
            self.assertEqual(self.column(f"SELECT count(*) FROM {table} WHERE year(d) < 2026"), [1])
            self.assertCountEqual(self.column(f"SELECT k FROM {table}"), [1, 2, 3])

    def test_setting_external_keeps_the_files_of_a_table_that_was_imported_as_managed(self):
        for setting, kept in (("'EXTERNAL'='TRUE'", True), ("'a'='b'", False)):
            table = self.new_table("(k int) TBLPROPERTIES ('skep.imported.managed'='true')")
            self.sql(f"ALTER TABLE {table} SET TBLPROPERTIES ({setting})")
            self.sql(f"DROP TABLE {table}")
            self.assertEqual(self.location(table).exists(), kept)

    def test_views(self):
        table = self.new_table()
        self.sql(f"INSERT INTO {table} VALUES (1, 10), (2, 20)")
        view = self.new_table(f"AS SELECT v FROM {table} WHERE k = 1", "VIEW")
        self.assertEqual(self.sql(f"SELECT * FROM {view}"), [[10]])
        self.sql(f"ALTER VIEW {view} AS SELECT k, v FROM {table} WHERE k = 2")
        self.assertEqual(self.sql(f"SELECT * FROM {view}"), [[2, 20]])
        self.assertEqual(self.column("SHOW VIEWS IN d"), [view.split(".")[1]])
        self.sql(f"DROP VIEW {view}")
        self.assertEqual(self.column("SHOW VIEWS IN d"), [])
        self.assert_both_read(table, [[1, 10], [2, 20]])

    def test_permanent_functions(self):
        self.sql("CREATE FUNCTION d.shout AS 'org.apache.hadoop.hive.ql.udf.generic.GenericUDFUpper'")
        self.sql("RELOAD FUNCTIONS")  # forgets those that the metastore does not list
        self.assertEqual(self.sql("SELECT d.shout('a')"), [["A"]])
        self.sql("DROP FUNCTION d.shout")
        self.sql("RELOAD FUNCTIONS")
        self.assert_refused("Invalid function", "SELECT d.shout('a')")

    def test_constraints(self):
        parent = self.new_table(f"(k int, CONSTRAINT pk PRIMARY KEY (k) DISABLE NOVALIDATE) {ACID}")
        table = self.new_table("(k int CONSTRAINT known NOT NULL, v int DEFAULT 7, n int CHECK (n > 0), "
                               f"CONSTRAINT uk UNIQUE (n) DISABLE NOVALIDATE) {ACID}")
        self.sql(f"ALTER TABLE {table} ADD CONSTRAINT fk FOREIGN KEY (k) REFERENCES {parent} (k) DISABLE NOVALIDATE")
        self.assertIn("Constraint Name: pk", self.described(f"FORMATTED {parent}"))
        self.assertRegex(self.described(f"FORMATTED {table}"), "Constraint Name: fk .*Constraint Name: uk")
        self.sql(f"INSERT INTO {table} (k, n) VALUES (1, 1)")
        for values in ("NULL, 0, 1", "2, 0, -1"):
            self.assert_refused("constraint violated", f"INSERT INTO {table} VALUES ({values})")
        self.sql(f"ALTER TABLE {table} DROP CONSTRAINT known")
        self.sql(f"INSERT INTO {table} VALUES (NULL, 0, 2)")
        self.assert_both_read(table, [[1, 7, 1], [None, 0, 2]])

    def test_analyze_leaves_no_stale_answer_after_skep_inserts(self):
        for partitioning, spec in (("(k int, p int)", ""), ("(k int) PARTITIONED BY (p int)", "PARTITION (p=1)")):
            table = self.new_table(f"{partitioning} {ACID}")
            self.sql(f"INSERT INTO {table} VALUES (3, 1), (8, 1)")
            self.sql(f"ANALYZE TABLE {table} {spec} COMPUTE STATISTICS")
            self.sql(f"ANALYZE TABLE {table} {spec} COMPUTE STATISTICS FOR COLUMNS")
            self.assertIn("numRows 2 ", self.described(f"FORMATTED {table} {spec}"))
            self.assertIn("min 3 max 8 num_nulls 0 distinct_count 2", self.described(f"FORMATTED {table} {spec} k"))
            self.insert(table, [{"k": 9, "p": 1}])
            self.assertEqual(self.sql(f"SELECT count(*) FROM {table}"), [[3]])
            self.assertEqual(self.sql(f"SELECT max(k) FROM {table}"), [[9]])
            self.sql(f"INSERT INTO {table} VALUES (1, 1)")  # must not add to the stale numbers
            self.assertEqual(self.sql(f"SELECT count(*) FROM {table}"), [[4]])
            self.assert_both_read(table, [[1, 1], [3, 1], [8, 1], [9, 1]])

    def test_show_tables(self):
        self.sql("CREATE DATABASE listed")
        for name in ("ab", "ac", "b"):
            self.sql(f"CREATE TABLE listed.{name} (k int) {ACID}")
        self.assertEqual(self.column("SHOW TABLES IN listed"), ["ab", "ac", "b"])
        self.assertEqual(self.column("SHOW TABLES IN listed LIKE 'a%'"), ["ab", "ac"])

    def test_show_partitions(self):
        table = self.new_table(f"(k int) PARTITIONED BY (p int, q string) {ACID}")
        self.sql(f"INSERT INTO {table} VALUES (1, 1, 'a'), (2, 1, 'b/c'), (3, 2, 'a')")
        self.assert_partitions(table, ["p=1/q=a", "p=1/q=b%2Fc", "p=2/q=a"])
        self.assert_partitions(f"{table} PARTITION (q='a')", ["p=1/q=a", "p=2/q=a"])
        self.assert_partitions(f"{table} WHERE q > 'a'", ["p=1/q=b%2Fc"])
        self.assertRaisesRegex(HiveError, "cannot evaluate", self.sql, f"SHOW PARTITIONS {table} WHERE p > 1")
        self.assert_partitions(f"{table} LIMIT 1", ["p=1/q=a"])

    def test_show_locks(self):
        table, client = self.new_table(), self.connect()
        txn = self.open(client)
        self.addCleanup(client.abort_txn, hive.AbortTxnRequest(txn))
        client.lock(lock_request(txn, table))
        self.sql("USE d")
        _header, lock = self.sql(f"SHOW LOCKS {table.split('.')[1]}")
        self.assertEqual(lock[1:3] + lock[4:5] + lock[6:8], [*table.split("."), "ACQUIRED", "SHARED_READ", str(txn)])

    def test_show_transactions(self):
        client = self.connect()
        txn = self.open(client)
        self.addCleanup(client.abort_txn, hive.AbortTxnRequest(txn))
        self.assertIn([str(txn), "OPEN", "ann", "host"], [row[:2] + row[4:] for row in self.sql("SHOW TRANSACTIONS")])

    def test_show_compactions(self):
        table = self.new_table()
        for k in (1, 2):
            self.insert(table, [{"k": k, "v": 0}])
        self.compact(table, "major")
        self.assertIn([*table.split("."), "MAJOR", "succeeded"],
                      [row[1:3] + row[4:6] for row in self.sql("SHOW COMPACTIONS")])

    def test_drop_database_cascade(self):
        self.sql("CREATE DATABASE doomed")
        self.sql(f"CREATE TABLE doomed.acid {ACID} AS SELECT 1 k")
        self.sql("CREATE TABLE doomed.plain AS SELECT 1 k")
        self.sql("CREATE VIEW doomed.seen AS SELECT * FROM doomed.acid")
        self.sql("CREATE FUNCTION doomed.shout AS 'org.apache.hadoop.hive.ql.udf.generic.GenericUDFUpper'")
        self.assert_refused("not empty", "DROP DATABASE doomed")
        self.sql("DROP DATABASE doomed CASCADE")
        self.assertNotIn("doomed", self.column("SHOW DATABASES"))
        self.sql("CREATE DATABASE doomed")
        self.assertEqual(self.column("SHOW TABLES IN doomed"), [])
        self.sql(f"CREATE TABLE doomed.acid (k int) {ACID}")
        self.assert_both_read("doomed.acid", [])


class Streaming(TablesTest):
    streaming: dict

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.streaming = cls.start_server("streaming")

    def feed(self, batch_size, partition=()):
        """Commits five of seven transactions, and returns the table."""
        table = self.new_table(f"(k int) PARTITIONED BY (p string) CLUSTERED BY (k) INTO 2 BUCKETS {ACID}")
        committed = []
        with Stream(self.streaming, table, batch_size, partition) as stream:
            for txn in range(7):
                rows = [[10 * txn + i, *(partition or [p])] for i, p in enumerate(("a", "a", f"b{txn // 3}"))]
                stream.begin()
                stream.write(*(row[:1] if partition else row for row in rows))
                if txn in (1, 6):
                    stream.abort()
                else:
                    stream.commit()
                    committed += rows
                if txn == 2:  # in the middle of a batch of five
                    self.assert_both_read(table, committed)
            stream.close()
        self.assert_both_read(table, committed)
        for kind in ("minor", "major"):
            self.compact(table, kind)
            self.assert_both_read(table, committed)
        self.assertRegex(" ".join(self.data_files(self.location(table) / "p=a")), r"^(base_\w+/bucket_\d+ ?)+$")
        return table

    def test_dynamic_partitions_in_batches_of_one(self):
        self.assert_partitions(self.feed(1), ["p=a", "p=b0", "p=b1", "p=b2"])

    def test_dynamic_partitions_in_batches_of_five(self):
        self.assert_partitions(self.feed(5), ["p=a", "p=b0", "p=b1", "p=b2"])

    def test_a_static_partition(self):
        self.assert_partitions(self.feed(5, ["a"]), ["p=a"])
