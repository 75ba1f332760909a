"""How tables come and go: temporary tables, CREATE TABLE AS, and the trash."""

import json
import shutil
import signal
from unittest import mock

from tests.support.harness import wait_for
from tests.support.sql.sql_harness import SqlTest

SLOW_ROWS = "SELECT a.x FROM n a, n b, n c WHERE a.x + b.x + c.x < 0"


class LifetimeTest(SqlTest):
    daemon_options = ("--txn.timeout", "3s")

    def setUp(self):
        super().setUp()
        self.warehouse = self.home / "warehouse" / f"{self.database}.db"

    def test_a_temporary_table_is_private_and_hides_a_stored_one(self):
        self.enterContext(mock.patch.dict(self.env, TMPDIR=str(self.home)))
        self.sql("CREATE TABLE t (a INT); INSERT INTO t VALUES (1); CREATE VIEW v AS SELECT a FROM t")
        session = self.start()
        self.send(session, "CREATE TEMPORARY TABLE t AS SELECT a + 1 AS a FROM t; CREATE TEMPORARY TABLE u (s STRING NOT NULL)")
        self.assertEqual(self.send(session, "SELECT t.a, v.a FROM t, v; SHOW TABLES"), [[2, 1], ["t"], ["u"], ["v"]])
        self.assertEqual(self.sql("SELECT a FROM t; SHOW TABLES"), [[1], ["t"], ["v"]])
        self.assertEqual(self.send(session, "UPDATE t SET a = 3; SELECT a FROM t; DROP TABLE t; SELECT a FROM t"), [[3], [1]])
        self.assertEqual(len({path.parent for path in self.home.glob("skep-rows-*/*")}), 1)
        session.communicate()
        self.assertEqual(list(self.home.glob("skep-rows-*")), [])
        for problem, statement in (("cannot be altered", "ALTER TABLE t RENAME TO w"), ("not compacted", "ALTER TABLE t COMPACT 'major'"),
                                   ("cannot read a temporary", "CREATE VIEW w AS SELECT * FROM t"), ("exists", "CREATE TEMPORARY TABLE t (a INT)"),
                                   ("transactional tables", "CREATE MATERIALIZED VIEW w AS SELECT * FROM t")):
            self.refused(problem, f"CREATE TEMPORARY TABLE t (a INT); {statement}")

    def test_a_temporary_table_follows_the_transaction(self):
        done = self.try_sql("""CREATE TEMPORARY TABLE t (a INT NOT NULL) PARTITIONED BY (p INT); INSERT INTO t VALUES (1, 1);
                               BEGIN; INSERT INTO t VALUES (2, 2); DELETE FROM t WHERE a = 1; SELECT a FROM t; ROLLBACK;
                               FROM t INSERT INTO t SELECT 3, 3 INSERT INTO t SELECT NULL, 4;
                               BEGIN; INSERT OVERWRITE TABLE t SELECT a + 4, p FROM t; COMMIT;
                               SELECT a FROM t; SHOW PARTITIONS t""", "--continue-on-error", "-o", "hive")
        self.assertEqual(done.stdout.split(), ["2", "5", "p=1"], done.stderr)

    def begin_slow_creation(self):
        self.sql("CREATE TABLE n AS SELECT pos AS x FROM (SELECT posexplode(split(space(20000), ' '))) s")
        session = self.start()
        session.stdin.write(f"SET skep.threads = 1; CREATE TABLE t AS {SLOW_ROWS};\n")
        session.stdin.flush()
        wait_for(lambda: f"{self.database}.t" in str(self.listed("transactions")), "the new table")
        return session

    def test_a_table_appears_with_its_rows_or_not_at_all(self):
        session = self.begin_slow_creation()
        self.assertEqual(self.sql("SHOW TABLES"), [["n"]])
        self.refused("there is no table", "INSERT INTO t VALUES (1)")
        self.refused("is being created", "CREATE TABLE t (a INT)")
        session.kill()
        self.stop_daemon()
        self.start_daemon()
        self.assertEqual(self.sql("SHOW TABLES"), [["n"]])
        wait_for(lambda: not (self.warehouse / "t").exists(), "the purge")
        self.refused("Overflow", "CREATE TABLE t AS SELECT x * 2147483647 AS x FROM n")
        self.assertEqual(self.sql("CREATE TABLE t AS SELECT 1 AS a; SELECT a FROM t"), [[1]])

    def test_an_external_table_appears_with_its_own_rows_or_not_at_all(self):
        self.sql("CREATE TABLE n AS SELECT pos AS x FROM (SELECT posexplode(split(space(20000), ' '))) s")
        session = self.start()
        session.stdin.write(f"SET skep.threads = 1; CREATE EXTERNAL TABLE t AS {SLOW_ROWS};\n")
        session.stdin.flush()
        wait_for(lambda: list(self.warehouse.glob("t/.skep-staging-*")), "the write")
        session.kill()
        self.assertEqual(self.sql("SHOW TABLES"), [["n"]])
        self.assertEqual(self.sql("""CREATE EXTERNAL TABLE t PARTITIONED BY (p) TBLPROPERTIES ('skep.partitions' = 'catalog')
                                     AS SELECT 1 AS a, 2 AS p; SELECT * FROM t; DROP TABLE t"""), [[1, 2]])
        self.refused("is not empty", f"CREATE EXTERNAL TABLE t LOCATION '{self.warehouse}/t' AS SELECT 2 AS a")
        self.assertEqual(self.sql("SHOW TABLES"), [["n"]])

    def test_the_loser_of_a_race_for_a_name_adds_no_row(self):
        self.sql("CREATE TABLE n AS SELECT pos AS x FROM (SELECT posexplode(split(space(2000), ' '))) s")
        loser = self.start()
        loser.stdin.write("SET skep.threads = 1; CREATE EXTERNAL TABLE t AS SELECT max(md5(concat(a.x, b.x))) AS m FROM n a, n b;\n")
        loser.stdin.flush()
        wait_for(lambda: list(self.warehouse.glob("t/.skep-staging-*")), "the write")
        loser.send_signal(signal.SIGSTOP)
        self.addCleanup(loser.send_signal, signal.SIGCONT)
        self.sql("CREATE EXTERNAL TABLE t AS SELECT 'x' AS m")
        loser.send_signal(signal.SIGCONT)
        loser.communicate()
        self.assertNotEqual(loser.returncode, 0)
        self.assertEqual(self.sql("SELECT m FROM t"), [["x"]])

    def test_simultaneous_external_creations_have_one_winner(self):
        sessions = [self.start("--continue-on-error") for _ in range(3)]
        for table in "abcde":
            for number, session in enumerate(sessions):
                session.stdin.write(f"CREATE EXTERNAL TABLE {table} AS SELECT {number} AS n;\n")
                session.stdin.flush()
            for session in sessions:
                self.send(session, "SELECT 1")
        said = [session.communicate()[1] for session in sessions]
        for table in "abcde":
            winners = [[number] for number, text in enumerate(said) if f"created {self.database}.{table} with 1 row" in text]
            self.assertEqual((len(winners), self.sql(f"SELECT n FROM {table}")), (1, winners), said)
            self.assertEqual(len(list((self.warehouse / table).iterdir())), 1)

    def test_an_external_table_whose_files_did_not_all_arrive_is_not_read(self):
        self.sql("CREATE EXTERNAL TABLE t (a INT) TBLPROPERTIES ('_meta.unfinished' = 'creation')")
        self.refused("drop the table, remove its directory", "SELECT * FROM t")
        self.sql("DROP TABLE t")
        shutil.rmtree(self.warehouse / "t")
        self.assertEqual(self.sql("CREATE EXTERNAL TABLE t AS SELECT 2 AS a; SELECT a FROM t"), [[2]])

    def test_an_older_snapshot_does_not_see_the_table(self):
        older = self.start()
        self.send(older, "BEGIN")
        self.sql("CREATE TABLE t AS SELECT 1 AS a")
        self.assertIn("after the snapshot", older.communicate("SELECT * FROM t;")[1])

    def test_a_dropped_table_can_be_taken_from_the_trash(self):
        self.sql("""CREATE TABLE t (a INT); INSERT INTO t VALUES (1); CREATE TABLE gone AS SELECT 1 AS a;
                    BEGIN; INSERT INTO t VALUES (2); ROLLBACK; DROP TABLE t; DROP TABLE gone PURGE""")
        wait_for(lambda: [path.name for path in self.warehouse.iterdir()] == [".skep-trash"], "the purges")
        (batch,) = json.loads(self.ctl("trash", "list", self.warehouse, "--json"))["batches"]
        self.assertEqual((batch["reason"], batch["contents"]), ("dropped", ["t", "t.write-ids"]))
        self.ctl("trash", "restore", self.warehouse, batch["batch"])
        write_ids = (self.warehouse / "t.write-ids").read_text()
        register = ("register", "table", f"{self.database}.t", self.warehouse / "t", "--write-ids", write_ids)
        wait_for(lambda: self.try_ctl(*register).returncode == 0, "the location")
        self.assertEqual(self.sql("SELECT a FROM t"), [[1]])

    def test_a_partition_is_renamed_in_one_transaction(self):
        self.sql("""CREATE TABLE t (a INT) PARTITIONED BY (d DATE, h INT); INSERT INTO t VALUES (1, '2026-01-01', 1), (2, '2026-01-01', 2);
                    ALTER TABLE t PARTITION (d = '2026-01-01', h = 1) RENAME TO PARTITION (d = '2026-01-02', h = 1)""")
        self.assertEqual(self.sql("SELECT * FROM t ORDER BY a"), [[1, "2026-01-02", 1], [2, "2026-01-01", 2]])
        self.assertEqual(self.sql("SHOW PARTITIONS t"), [["d=2026-01-01/h=2"], ["d=2026-01-02/h=1"]])
        self.refused("has the partition", "ALTER TABLE t PARTITION (d = '2026-01-02', h = 1) RENAME TO PARTITION (d = '2026-01-01', h = 2)")


class ExpiryTest(SqlTest):
    daemon_options = ("--cleaner.trash-retention", "1s")

    def test_the_trash_of_dropped_tables_expires(self):
        warehouse = self.home / "warehouse" / f"{self.database}.db"
        self.sql("""CREATE TABLE t AS SELECT 1 AS a; CREATE TABLE u TBLPROPERTIES ('transactional' = 'false') AS SELECT 1 AS a;
                    DROP TABLE t; DROP TABLE u""")
        wait_for(lambda: not list(warehouse.iterdir()), "the trash to expire")
