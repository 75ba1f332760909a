"""Backups, and restores against a warehouse that has moved on."""

import contextlib
import json
import shutil
import signal
import sqlite3
import subprocess
from pathlib import Path

from harness import wait_for
from sql_harness import SqlTest


class RestoreTest(SqlTest):
    daemon_options = ("--backup.keep", "3", "--cleaner.trash-retention", "0s")

    def tearDown(self):
        # A restore concerns all tables.
        for table in self.ctl("show", "tables", self.database, "-o", "name").split():
            self.ctl("drop", "table", table, "--yes")

    def status(self):
        return json.loads(self.ctl("status", "--json"))

    def backup(self):
        return json.loads(self.ctl("backup", "--json"))["path"]

    def try_restore(self, *arguments):
        return subprocess.run([*self.skepd_command(), "restore", *arguments], capture_output=True, text=True,
                              timeout=60, check=False)

    def restore(self, *arguments):
        """Kills the daemon, restores, starts it again and returns the report."""
        self.daemon.kill()
        self.daemon.wait()
        done = self.try_restore(*arguments)
        self.start_daemon()
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def accept(self):
        Path(self.status()["restoreReportPath"]).unlink()
        self.daemon.send_signal(signal.SIGHUP)
        wait_for(lambda: self.status()["duties"].get("cleaner"), "the reload")

    def keys(self, table="t"):
        return [key for (key,) in self.sql(f"SELECT k FROM {table} ORDER BY k")]

    def directories(self):
        return sorted(path.name for path in (self.home / f"warehouse/{self.database}.db/t").glob("[bd]*"))

    def test_writes_aborts_and_compactions_after_the_backup(self):
        for kind, properties in (("t", ""), ("io", "TBLPROPERTIES ('transactional_properties'='insert_only')")):
            self.sql(f"CREATE TABLE {kind} (k int) {properties}; INSERT INTO {kind} VALUES (1), (2);"
                     f"BEGIN; INSERT INTO {kind} VALUES (-1); ROLLBACK")
        backup = self.backup()
        for kind in ("t", "io"):
            self.sql(f"INSERT INTO {kind} VALUES (3); BEGIN; INSERT INTO {kind} VALUES (-2); ROLLBACK;"
                     f"INSERT INTO {kind} VALUES (4)")
            self.compact(f"{self.database}.{kind}", "major")
        self.sql("DELETE FROM t WHERE k = 2; INSERT INTO t VALUES (5)")
        self.compact(f"{self.database}.t", "minor")
        self.sql("UPDATE t SET k = 6 WHERE k = 5")
        before = self.sql("SELECT ROW__ID, k FROM t ORDER BY k")
        newest = int(self.listed_ids()[-1])

        self.assertIn("count as committed", self.restore(backup))
        self.assertEqual(self.sql("SELECT ROW__ID, k FROM t ORDER BY k"), before)
        self.assertEqual(self.keys("io"), [1, 2, 3, 4])
        self.assertFalse(self.status()["duties"].get("cleaner"))
        self.assertGreater(int(self.listed_ids()[-1]), newest)
        self.sql("INSERT INTO t VALUES (7)")
        write_ids = [row_id["writeid"] for (row_id,) in self.sql("SELECT ROW__ID FROM t ORDER BY k")]
        self.assertGreater(write_ids[-1], max(write_ids[:-1]))
        self.accept()
        self.compact(f"{self.database}.t", "major")
        self.assertEqual(self.keys(), [1, 3, 4, 6, 7])
        self.assertEqual(len(self.directories()), 1)

    def listed_ids(self):
        """The open transactions, the last of them new."""
        session = self.start()
        self.send(session, "BEGIN; SELECT count(*) FROM t")
        ids = [txn["txnId"] for txn in self.listed("transactions") if txn["state"] == "TRANSACTION_STATE_OPEN"]
        self.send(session, "ROLLBACK")
        return ids

    def test_transaction_open_at_the_backup_and_new_partitions(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p string); INSERT INTO t VALUES (1, 'a')")
        session = self.start()
        self.send(session, "BEGIN; INSERT INTO t VALUES (2, 'b')")
        backup = self.backup()
        self.send(session, "COMMIT; INSERT INTO t VALUES (3, 'c')")
        self.restore(backup)
        self.accept()
        self.assertEqual(self.sql("SELECT * FROM t ORDER BY k"), [[1, "a"], [2, "b"], [3, "c"]])
        self.assertEqual(self.listed("locks"), [])

    def test_uncommitted_write_can_be_declared_aborted(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        backup = self.backup()
        self.sql("INSERT INTO t VALUES (2)")
        self.send(self.start(), "BEGIN; INSERT INTO t VALUES (-1)")
        self.assertIn("write ids not decided in the backup: 2-3;", self.restore(backup))
        self.assertEqual(self.keys(), [-1, 1, 2])
        self.restore(backup, "--aborted", f"{self.database}.t=3")
        self.accept()
        self.assertEqual(self.keys(), [1, 2])

    def test_incomplete_file_counts_as_aborted(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        backup = self.backup()
        self.send(self.start(), "BEGIN; INSERT INTO t VALUES (-1)")
        (file,) = (self.home / f"warehouse/{self.database}.db/t").glob("delta_0000002*/bucket*")
        file.write_bytes(file.read_bytes()[:100])
        self.assertIn("counts as aborted", self.restore(backup))
        self.accept()
        self.assertEqual(self.keys(), [1])

    def recreate_after_backup(self):
        """Write id 1 is aborted in the backup, and committed in the table that is now at the same path."""
        self.sql("CREATE TABLE t (k int); BEGIN; INSERT INTO t VALUES (-1); ROLLBACK")
        backup = self.backup()
        self.sql("DROP TABLE t")
        wait_for(lambda: not (self.home / f"warehouse/{self.database}.db/t").exists(), "the purge")
        wait_for(lambda: self.try_ctl("create", "table", f"{self.database}.t", "--columns", "k int", "--location",
                                      self.home / f"warehouse/{self.database}.db/t").returncode == 0, "the location")
        self.sql("INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)")
        return backup

    def test_old_abort_does_not_hide_rows_of_a_new_table(self):
        backup = self.recreate_after_backup()
        self.stop_daemon()
        refused = self.try_restore(backup)
        self.start_daemon()
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn(f"--aborted {self.database}.t=1", refused.stderr)
        self.restore(backup, "--committed", f"{self.database}.t=1")
        self.accept()
        self.compact(f"{self.database}.t", "major")
        self.assertEqual(self.keys(), [1, 2])

    def test_old_abort_does_not_hide_compacted_rows_of_a_new_table(self):
        backup = self.recreate_after_backup()
        self.compact(f"{self.database}.t", "major")
        self.restore(backup)
        self.accept()
        self.assertEqual(self.keys(), [1, 2])

    def test_confirmed_abort_stays_invisible(self):
        self.sql("CREATE TABLE t (k int) TBLPROPERTIES ('NO_CLEANUP'='true'); INSERT INTO t VALUES (1);"
                 "BEGIN; INSERT INTO t VALUES (-1); ROLLBACK")
        self.restore(self.backup(), "--aborted", f"{self.database}.t=2")
        self.accept()
        self.assertEqual(self.keys(), [1])

    def test_created_and_dropped_tables_are_reported(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        backup = self.backup()
        self.sql("CREATE TABLE newer (k int); DROP TABLE t")
        wait_for(lambda: not (self.home / f"warehouse/{self.database}.db/t").exists(), "the purge")
        report = self.restore(backup)
        self.assertIn(".db/newer is not in the backup", report)
        self.assertIn(".db/t is missing", report)
        self.fails(f"{self.database}.t is suspended", "doctor")
        self.accept()

    def test_aborting_a_compacted_write_is_reported(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        backup = self.backup()
        self.sql("INSERT INTO t VALUES (2)")
        self.ctl("compact", f"{self.database}.t", "--type", "major", "--wait")
        self.assertIn("--aborted cannot remove rows", self.restore(backup, "--aborted", f"{self.database}.t=2"))
        self.accept()
        self.assertEqual(self.keys(), [1, 2])

    def test_interrupted_restore_keeps_the_previous_store_together(self):
        backup = self.backup()
        self.daemon.kill()
        self.daemon.wait()
        store = self.home / "store"
        files = {path.name for pattern in ("skep.db", "skep.db-log.*") for path in store.glob(pattern)}
        aside = store / "skep.db-replaced-earlier"
        aside.mkdir()
        (store / "skep.db-restoring").write_text(str(aside))
        (store / "skep.db").rename(aside / "skep.db")
        self.assertIn(f"The previous store is in {aside}.", self.restore(backup))
        self.accept()
        self.assertLessEqual(files, {path.name for path in aside.iterdir()})

    def test_refusals_change_nothing(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        backup = self.backup()
        self.assertNotEqual(self.try_restore(backup).returncode, 0)
        self.stop_daemon()
        store = (self.home / "store/skep.db").read_bytes()
        for arguments, message in (
            ([self.home / "absent"], "absent"),
            ([self.file("")], "input"),
            ([self.file("not a database" * 999)], "input"),
            ([self.file(Path(backup).read_bytes()[:9000])], "the backup is damaged"),
            ([backup, "--aborted", f"{self.database}.t=1"], "are not in doubt"),
            ([backup, "--aborted", "d.absent=1"], "of d.absent are not in doubt"),
            ([backup, "--aborted", f"{self.database}.t=x"], "expected DB.TABLE=5,7-9"),
        ):
            with self.subTest(arguments):
                done = self.try_restore(*arguments)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stderr)
        self.assertIn("nothing was changed", self.try_restore(backup, "--dry-run").stdout)
        self.assertTrue((self.home / "store/skep.db").read_bytes() == store)
        self.start_daemon()
        self.assertEqual(self.keys(), [1])

    def test_old_backups_are_removed_and_other_files_stay(self):
        other = Path(self.backup()).parent / "notes.txt"
        other.touch()
        made = [self.backup() for _ in range(5)]
        self.assertEqual({str(path) for path in other.parent.iterdir()}, {*made[2:], str(other)})

    def test_clean_stop_checkpoints_beside_an_idle_reader(self):
        with contextlib.closing(sqlite3.connect(f"file:{self.home}/store/skep.db?mode=ro", uri=True)) as reader:
            reader.execute("SELECT count(*) FROM tables").fetchall()
            self.sql("CREATE TABLE checkpointed (k int)")
            self.stop_daemon()
            copy = shutil.copy(self.home / "store/skep.db", self.home / "copy.db")
        self.start_daemon()
        with contextlib.closing(sqlite3.connect(copy)) as store:
            self.assertIn(("checkpointed",), store.execute("SELECT table_name FROM tables").fetchall())
