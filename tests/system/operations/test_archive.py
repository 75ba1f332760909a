"""The archive of the store's log, and restores that replay it."""

import contextlib
import re
import shutil
import sqlite3
import subprocess
import threading
from pathlib import Path

from tests.support.daemon.restore_case import RestoreCase
from tests.support.harness import wait_for
from tests.support.storage.mock_s3 import BUCKET, MockS3, s3_error
from tests.support.storage.remote_harness import RemoteTest
from tests.support.storage.warehouses import warehouse_on_mock_s3


class ArchiveCase(RestoreCase):
    """Each test has a store of its own."""

    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        super().setUpClass()
        self.addCleanup(self.doClassCleanups)
        super().setUp()
        self.backups = self.home / "store/backup"

    def tearDown(self):
        if self.daemon.poll() is not None:
            self.start_daemon()

    def change_the_catalog(self):
        """Returns a backup from before the changes."""
        self.sql("CREATE TABLE live (k int); INSERT INTO live VALUES (1); CREATE TABLE staged (k int);"
                 "INSERT INTO staged VALUES (2); CREATE TABLE t (k int)")
        backup = self.backup()
        self.sql("ALTER TABLE live RENAME TO retired; ALTER TABLE staged RENAME TO live;"
                 "ALTER TABLE t ADD COLUMNS (email string); INSERT INTO t VALUES (1, 'a@b');"
                 "BEGIN; INSERT INTO t VALUES (-1, ''); ROLLBACK")
        return backup

    def assert_catalog_is_kept(self):
        self.assertEqual(self.sql("UPDATE t SET k = 5; SELECT * FROM t; SELECT * FROM live; SELECT * FROM retired"),
                         [[5, "a@b"], [2], [1]])

    def generations(self):
        return sorted(mark.parent for mark in self.backups.glob("archive-*/*/base-*"))

    def archived_files(self):
        return sorted(self.backups.glob("archive-*/*/*/*.log"), key=lambda path: int(path.name.split("-")[0]))

    def create_and_archive(self, table):
        self.ctl("create", "table", f"{self.database}.{table}", "--columns", "k int")
        self.await_archive()

    def tables(self):
        return [name.split(".")[1] for name in self.ctl("show", "tables", self.database, "-o", "name").split()]


class ArchiveTest(ArchiveCase):
    def test_nothing_goes_back_with_the_previous_store(self):
        self.assertIn("Nothing goes back", self.restore(self.change_the_catalog()))
        self.assert_catalog_is_kept()

    def test_the_archive_replaces_a_lost_store(self):
        self.assertNotIn("archive", self.status())
        self.assertFalse(self.backups.exists())
        backup = self.change_the_catalog()
        self.await_archive()
        self.stop_daemon()
        self.start_daemon()
        self.create_and_archive("later")
        self.assertEqual(len(self.generations()), 1)
        self.lose_store(keep_archive=True)
        self.assertRegex(self.restore(backup), r"All changes were recovered up to 20\d\d-\S+ \(commit sequence \d+\)")
        self.assert_catalog_is_kept()
        self.assertIn("later", self.tables())

        # The restored store has a history of its own.
        self.await_archive()
        self.lose_store(keep_archive=True)
        self.restore(backup)
        self.assertEqual(self.ids(), [5])

    def test_the_log_outlasts_damaged_tables(self):
        backup = self.change_the_catalog()
        self.crash()
        shutil.rmtree(self.generations()[0].parent)
        for name in ("skep.db", "skep.db-wal"):
            (self.home / "store" / name).write_bytes(b"damaged" * 1000)
        self.assertIn("the log of the previous store", self.restore(backup))
        self.assert_catalog_is_kept()

    def test_damage_and_gaps_are_named_and_not_crossed(self):
        backup = self.backup()
        for table in "abc":
            self.create_and_archive(table)
        self.stop_daemon()
        self.lose_store(keep_archive=True)
        (file,) = [path for path in self.archived_files() if b".db/b" in path.read_bytes()][:1]
        whole = file.read_bytes()
        for content in (whole[:-8], whole[:-20] + bytes([whole[-20] ^ 1]) + whole[-19:], b"",
                        self.archived_files()[0].read_bytes()):
            file.write_bytes(content)
            self.assertRegex(self.try_restore(backup, "--dry-run").stdout, f"Not used: .* {file} is damaged")
        file.unlink()
        report = self.restore(backup)
        self.assertIn("write batches {} to {} are missing".format(*file.stem.split("-")), report)
        self.assertIn(".db/c belongs to no known table", report)
        self.assertEqual(self.tables(), ["a"])

    def test_a_damaged_newer_backup_is_replayed_across(self):
        backup = self.backup()
        self.create_and_archive("a")
        newer = Path(self.backup())
        self.create_and_archive("b")
        self.lose_store(keep_archive=True)
        newer.write_bytes(newer.read_bytes()[:9000])
        self.assertIn(f"Not used: {newer}: the backup is damaged", self.restore(backup))
        self.assertEqual(self.tables(), ["a", "b"])

    def test_an_abandoned_history_is_not_replayed(self):
        backup = self.backup()
        for table in "abcd":
            self.ctl("create", "table", f"{self.database}.{table}", "--columns", "k int")
        self.await_archive()
        (abandoned,) = self.generations()
        self.lose_store(keep_archive=True)
        shutil.copy(backup, self.home / "store/skep.db")
        self.start_daemon()
        self.create_and_archive("e")
        self.lose_store(keep_archive=True)
        self.assertRegex(self.restore(backup), rf"Not used: write batches \d+ to \d+ in {abandoned}, because an older copy")
        self.assertEqual(self.tables(), ["e"])

        self.lose_store(keep_archive=True)
        for later in self.generations()[1:]:
            later.rename(self.home / later.name)
        self.restore(backup)
        self.assertEqual(self.tables(), list("abcd"))

    def test_an_old_copy_in_place_of_the_store_does_not_hide_the_archive(self):
        backup = self.backup()
        self.create_and_archive("a")
        newer = self.backup()
        self.create_and_archive("b")
        self.lose_store(keep_archive=True)
        shutil.copy(newer, self.home / "store/skep.db")
        self.assertNotIn("Nothing goes back", self.restore(backup))
        self.assertEqual(self.tables(), ["a", "b"])

    def test_another_store_keeps_its_own_archive(self):
        backup = self.backup()
        self.create_and_archive("a")
        self.lose_store(keep_archive=True)
        self.start_daemon()
        self.ctl("accept-warehouse", self.home / "warehouse", "--yes")
        self.create_and_archive("b")
        for _ in range(3):
            self.ctl("backup")
        self.assertEqual(len(list(self.backups.glob("*.backup"))), 3 + 1)
        self.assertEqual(len(list(self.backups.glob("archive-*"))), 2)
        self.restore(backup)
        self.assertEqual(self.tables(), ["a"])

    def test_an_outage_is_reported_and_its_gap_is_closed(self):
        backup = self.backup()
        self.create_and_archive("a")
        self.backups.rename(self.home / "unmounted")
        self.backups.mkdir()
        self.sql("ALTER TABLE a RENAME TO b")
        wait_for(lambda: "has lost its backups" in self.try_ctl("doctor").stdout, "the doctor's warning")
        self.assertGreater(float(self.status()["archive"]["lag"].rstrip("s")), 0)
        self.crash()
        self.backups.rmdir()
        (self.home / "unmounted").rename(self.backups)
        self.start_daemon()
        self.await_archive()
        self.assertEqual(self.ctl("doctor"), "no problems found\n")
        self.assertEqual([str(path) for path in self.backups.glob("*.backup")], [backup])
        self.lose_store(keep_archive=True)
        self.restore(backup)
        self.assertEqual(self.tables(), ["b"])

    def test_a_table_whose_creation_was_open_is_dropped(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES " + ",".join(f"({k})" for k in range(1000)))
        backup = self.backup()
        endless = self.start("CREATE TABLE c AS SELECT sum(a.k * b.k + c.k * d.k) AS s FROM t a, t b, t c, t d")

        def is_stored():
            with contextlib.closing(sqlite3.connect(f"file:{self.home}/store/skep.db?mode=ro", uri=True)) as store:
                return store.execute("SELECT 1 FROM tables WHERE table_name = 'c'").fetchall()

        wait_for(is_stored, "the new table")
        endless.kill()
        self.assertIn(".c: was being created and is dropped", self.restore(backup))
        self.sql("CREATE TABLE c (k int)")
        self.assertEqual(self.ids("c"), [])

    def test_an_unmounted_warehouse_is_refused(self):
        backup = self.change_the_catalog()
        self.stop_daemon()
        warehouse = self.home / "warehouse"
        mounted = warehouse.rename(self.home / "unmounted")
        warehouse.mkdir()
        self.assertIn(f"the warehouse root {warehouse} is not mounted", self.try_restore(backup).stderr)
        command = [argument if argument != warehouse else self.home / "other" for argument in self.skepd_command()]
        done = subprocess.run([*command, "restore", backup, "--dry-run"], capture_output=True, text=True, check=True)
        self.assertIn(".db/t is missing", done.stdout)
        mounted.rename(warehouse)
        self.restore(backup)
        self.assert_catalog_is_kept()

    def test_old_generations_are_removed(self):
        made = [Path(self.backup()).name for _ in range(5)]
        self.assertEqual([next(path.glob("base-*")).read_text() for path in self.generations()], made[2:])
        self.assertEqual(len(list(self.backups.glob("archive-*/*"))), 3)


class TailTest(ArchiveCase):
    """What the files show when nothing else is left."""

    def test_later_columns_keep_their_values(self):
        self.sql("CREATE TABLE t (k int); CREATE TABLE p (k int) STORED AS PARQUET; CREATE TABLE r (k int, old int);"
                 "CREATE TABLE same (k int, s struct<camelCase:int>, v varchar(3))")
        backup = self.backup()
        self.sql("ALTER TABLE t ADD COLUMNS (email string); ALTER TABLE t CHANGE k k bigint;"
                 "INSERT INTO t VALUES (5000000000, 'a@b');"
                 "ALTER TABLE p ADD COLUMNS (email string); INSERT INTO p VALUES (1, 'c@d');"
                 "ALTER TABLE r CHANGE old new int; INSERT INTO r VALUES (1, 2);"
                 "INSERT INTO same (k) VALUES (1); CREATE DATABASE other; CREATE TABLE other.t (k int)")
        self.lose_store()
        report = self.restore(backup, "--committed", "all")
        for line in (".t: has got the column `email` string", ".t: the column `k` has become bigint",
                     ".p: has got the column `email`", "was written with (k int, new int); repeat the ALTER TABLE",
                     "other.db/t belongs to no known table"):
            self.assertIn(line, report)
        self.assertNotRegex(report, r"\.same: (?!undecided|the positions of streams)")
        self.assertEqual(self.sql("UPDATE t SET k = k + 1; SELECT * FROM t; SELECT * FROM p;"
                                  "ALTER TABLE r CHANGE old new int; SELECT new FROM r"),
                         [[5000000001, "a@b"], [1, "c@d"], [2]])

    def test_a_table_loses_the_buckets_and_order_that_later_files_contradict(self):
        changes = {"more": "INTO 3 BUCKETS", "flat": "NOT CLUSTERED", "mixed": "NOT SORTED", "same": "INTO 2 BUCKETS"}
        for name in changes:
            order, storage = ("SORTED BY (k)", "STORED AS PARQUET") if name in ("mixed", "same") else ("", "")
            self.sql(f"CREATE TABLE {name} (k int) CLUSTERED BY (k) {order} INTO 2 BUCKETS {storage}")
        backup = self.backup()
        for name, change in changes.items():
            self.sql(f"ALTER TABLE {name} {change}; INSERT INTO {name} SELECT explode(array(8, 7, 6, 5, 4, 3, 2, 1))")
        self.lose_store()
        report = self.restore(backup, "--committed", "all")
        for line in (".more: is no longer clustered", ".flat: is no longer clustered", ".mixed: is no longer sorted"):
            self.assertIn(line, report)
        for name in changes:
            ddl = str(self.sql(f"SHOW CREATE TABLE {name}"))
            self.assertEqual(("CLUSTERED" in ddl, "SORTED" in ddl), (name in ("mixed", "same"), name == "same"))
            self.assertEqual(self.ids(name), list(range(1, 9)))

    def test_iceberg_commits_are_kept_or_named(self):
        def pointer():
            return dict(self.sql("SHOW TBLPROPERTIES lake.a"))["metadata_location"]

        sync = ("iceberg", "sync", f"{self.database}.t", "--to", "lake.a")
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        self.ctl(*sync)
        backup = self.backup()
        self.sql("INSERT INTO t VALUES (2)")
        self.ctl(*sync)
        newest = pointer()
        self.await_archive()
        self.lose_store(keep_archive=True)
        self.assertNotIn("lake.a", self.restore(backup))
        self.assertEqual(pointer(), newest)

        self.lose_store()
        (advice,) = re.findall(r"lake\.a: is an Iceberg table .* run (.*)", self.restore(backup, "--committed", "all"))
        self.assertNotEqual(pointer(), newest)
        self.sql(advice)
        self.assertEqual(pointer(), newest)


class S3Test(RemoteTest, RestoreCase):
    daemon_options = ("--backup.directory", f"s3://{BUCKET}/backups/", "--backup.keep", "2")
    server: MockS3

    @classmethod
    def open_warehouse(cls):
        cls.server = cls.enterClassContext(MockS3())
        return warehouse_on_mock_s3(cls.server)

    def test_backups_and_the_archive_are_on_s3(self):
        made = [self.backup() for _ in range(3)]
        self.assertEqual(self.warehouse.names(f"s3://{BUCKET}/backups")[1:], [Path(path).name for path in made[1:]])
        self.server.inject("PUT .*/archive-", lambda serve: s3_error(403, "AccessDenied"), times=1000)
        self.sql("CREATE TABLE t (k int); ALTER TABLE t RENAME TO u; INSERT INTO u VALUES (1)")
        wait_for(lambda: "AccessDenied" in self.try_ctl("doctor").stdout, "the doctor's warning")
        self.server.faults.clear()
        self.await_archive()
        self.lose_store()

        self.server.inject(r"HEAD .*\.log", lambda serve: s3_error(403, "AccessDenied"))
        self.assertIn("the archive cannot be used", self.try_restore(made[1]).stderr)
        self.restore(made[1])
        self.assertEqual(self.ids("u"), [1])
        wait_for(lambda: "lastBackupTime" in self.status(), "the time of the backup")

    def test_a_stalled_archive_delays_neither_commits_nor_the_stop(self):
        arrived, released = threading.Event(), threading.Event()
        self.addCleanup(released.set)

        def hold(serve):
            arrived.set()
            released.wait()

        self.backup()
        self.server.inject(r"PUT .*\.log", hold)
        self.sql("CREATE TABLE t (k int)")
        self.assertTrue(arrived.wait(60))
        self.sql("INSERT INTO t VALUES (1)")
        self.stop_daemon()
        self.assertIn("archive.unfinished", (self.home / "log").read_text())
