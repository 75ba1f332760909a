"""What a release kept in its catalog and beside it still shows and works, however the store came to be opened.

Views and statistics are checked through SQL only, so the tests hold wherever the store keeps them.
"""

import contextlib
import glob
import json
import shutil
import sqlite3
import time

from tests.support.daemon.release_harness import RELEASE_3, RELEASE_4, RELEASE_5, RELEASE_6, RELEASE_7, CatalogCase
from tests.support.harness import json_lines, wait_for

FRESH_QUERY = "SELECT s, count(*) AS n FROM hashed GROUP BY s"
STALE_QUERY = "SELECT day, sum(amount) AS total FROM orders GROUP BY day"
COUNTS = [["a", 1], ["b", 1], ["c", 1]]
TOTALS = [["2026-01-01", "1.50"], ["2026-01-02", "6.50"]]


class CatalogChecks(CatalogCase):
    backup_file = "store/backup/skep.db.20261226T174944.186Z.backup"
    batches = ("20261226T174939.902Z-replaced", "20261226T174940.127Z-replaced", "20261226T174940.316Z-replaced")
    other_tables = ()  # whose rows catalog.json does not list

    def check_everything(self):
        """The checks write, so their order matters and they run once."""
        self.check_rows()
        self.check_trash()
        self.check_statistics()
        self.check_fresh_view()
        self.check_a_write_outdates_both()
        self.check_ingest_position()
        self.check_export()
        self.check_stale_view()

    def check_restored(self):
        """A restore skips write ids, after which statistics and views need not count as up to date."""
        self.check_rows()
        self.check_ingest_position()
        self.assertIn(dict(self.sql("DESCRIBE FORMATTED hashed id"))["statistics"], ("valid", "out of date"))
        self.sql("ALTER MATERIALIZED VIEW fresh REBUILD; ALTER MATERIALIZED VIEW stale REBUILD")
        self.assert_answer(FRESH_QUERY, COUNTS, "shop.fresh")
        self.assert_answer(STALE_QUERY, TOTALS, "shop.stale")

    def printed(self, query):
        return sorted(self.ctl("sql", "-d", "shop", "-o", "jsonl", query).splitlines())

    def views(self):
        return {name: state for name, *state in self.sql("SHOW MATERIALIZED VIEWS")}

    def assert_answer(self, query, rows, view):
        """`view` is the materialized view that must answer the query, or None."""
        scans = [line.split()[3] for line in self.explain(query).splitlines() if "Scan materialized view" in line]
        self.assertEqual((sorted(self.sql(query)), scans), (rows, [view] if view else []))

    def assert_row_ids(self, table):
        self.assertEqual(self.printed(f"SELECT ROW__ID, id FROM {table}"), self.catalog["row ids"])

    def trash(self, table):
        return [(batch["batch"], batch["partition"], batch["contents"])
                for batch in map(json.loads, self.ctl("trash", "list", table, "-o", "jsonl").splitlines())]

    def check_rows(self):
        self.assertCountEqual(self.ctl("show", "tables", "shop", "-o", "name").split(),
                              [f"shop.{table}" for table in (*self.catalog["rows"], *self.other_tables)])
        script = "".join(f"SELECT * FROM {table}; SELECT 0 AS next;" for table in self.catalog["rows"])
        results = self.ctl("sql", "-d", "shop", "-o", "jsonl", script).split('{"next":0}\n')
        self.assertEqual({table: sorted(text.splitlines()) for table, text in zip(self.catalog["rows"], results)},
                         self.catalog["rows"])
        self.assert_row_ids("orders")
        self.assertEqual(self.sql("SHOW PARTITIONS orders"), [["day=2026-01-01"], ["day=2026-01-02"]])

    def check_fresh_view(self):
        views = self.views()
        self.assertCountEqual(views, self.catalog["views"])
        self.assertEqual(views["fresh"], ["fresh", "not needed", "enabled"])
        self.assert_answer(FRESH_QUERY, COUNTS, "shop.fresh")
        self.refused("is a materialized view", "DELETE FROM fresh")

    def check_a_write_outdates_both(self):
        self.sql("INSERT INTO hashed VALUES (4, 'a')")
        self.assertIn(["Statistics:", "out of date", ""], self.sql("DESCRIBE FORMATTED hashed"))
        self.assertEqual(self.views()["fresh"], ["stale", "incremental", "enabled"])
        self.assert_answer(FRESH_QUERY, [["a", 2], ["b", 1], ["c", 1]], None)

    def check_stale_view(self):
        self.assertEqual(self.views()["stale"], ["stale", "incremental", "enabled"])
        self.assert_answer(STALE_QUERY, TOTALS, None)
        self.assertIn("incrementally", self.said("ALTER MATERIALIZED VIEW stale REBUILD"))
        self.kill_and_start()
        self.assertEqual(self.views()["stale"], ["fresh", "not needed", "enabled"])
        self.assert_answer(STALE_QUERY, TOTALS, "shop.stale")

    def check_statistics(self):
        described = self.sql("DESCRIBE FORMATTED hashed")
        self.assertIn(["Statistics:", "valid", ""], described)
        self.assertIn(["numRows", "3", ""], described)
        for column, low, high in (("id", "1", "3"), ("s", "", "")):
            self.assertEqual(self.sql(f"DESCRIBE FORMATTED hashed {column}")[3:], [
                ["statistics", "valid"], ["min", low], ["max", high], ["num_nulls", "0"], ["distinct_count", "3"]])
        self.assertIn("about 1 row, from statistics", self.explain("SELECT id FROM hashed WHERE s = 'a'"))

    def check_trash(self):
        first = "delta_0000001_0000001_0000"
        replaced = (self.batches[0], "day=2026-01-01",
                    ["delete_delta_0000002_0000002_0000", first, "delta_0000002_0000002_0000"])
        dropped = (self.batches[1], "day=2026-01-03", [first])
        self.assertEqual(self.trash("shop.orders"), [replaced, dropped])
        self.assertEqual(self.trash("shop.altered"), [(self.batches[2], "", [first])])
        self.ctl("trash", "restore", "shop.orders", replaced[0], "--to", self.home / "recovered")
        self.assertEqual(json.loads(self.ctl("dump", self.home / "recovered"))["row"],
                         {"id": 1, "note": "z", "amount": "1.5", "at": "2026-01-01 10:00:00.123456789"})
        self.assertEqual(self.trash("shop.orders"), [dropped])

    def check_export(self):
        self.ctl("import", self.home / "export", "--as", "shop.imported")
        self.assertEqual(self.printed("SELECT * FROM imported"), self.catalog["rows"]["orders"])
        self.assert_row_ids("imported")

    def check_ingest_position(self):
        def feed(numbers):
            return self.ctl("ingest", "shop.clicks", "--source", "feed", stdin=json_lines({"n": n} for n in numbers))

        self.fails("first row differs", "ingest", "shop.clicks", "--source", "feed", stdin='{"n": 9}\n')
        self.assertIn("skipped 4 rows", feed(range(4)))
        self.assertEqual(self.printed("SELECT * FROM clicks"), self.catalog["rows"]["clicks"])
        feed(range(5))
        self.assertEqual(self.sql("SELECT n FROM clicks ORDER BY n"), [[n] for n in range(5)])


class CatalogStoreTest(CatalogChecks):
    def test_after_the_first_start(self):
        self.upgrade()
        self.check_everything()

    def test_after_a_kill_and_a_second_start(self):
        self.upgrade()
        self.kill_and_start()
        self.check_everything()

    def test_the_backup_replaces_the_upgraded_store(self):
        self.upgrade()
        self.restore(self.home / self.backup_file)
        self.check_restored()

    def test_the_backup_replaces_a_lost_store(self):
        self.upgrade()
        self.lose_store()
        # The ingest left these ids of its batch unused. They are in a directory's name, so the restore asks.
        self.restore(self.home / self.backup_file, "--aborted", "shop.clicks=3-11")
        self.check_restored()


class CleanedCatalogStoreTest(CatalogChecks):
    daemon_options = ("--initiator.enabled", "false", "--cleaner.interval", "50ms")

    def test_compactions_change_nothing(self):
        self.upgrade()
        for table in ("orders", "hashed", "clicks"):
            self.compact(f"shop.{table}", "major")
        self.check_rows()
        self.check_statistics()
        self.check_fresh_view()


class OfRelease3(CatalogChecks):
    release = RELEASE_3
    backup_file = "store/backup/skep.db.20261229T192941.129Z.backup"
    batches = ("20261229T192938.646Z-replaced", "20261229T192938.776Z-replaced", "20261229T192938.834Z-replaced")

    def check_rows(self):
        super().check_rows()
        self.refused("NOT NULL", "INSERT INTO ruled (id) VALUES (NULL)")
        self.assertEqual(self.sql("SHOW PARTITIONS outer_rows"), [["p=1"], ["p=2"]])


class CatalogStoreOfRelease3Test(OfRelease3, CatalogStoreTest):
    def test_the_iceberg_copy_is_continued(self):
        self.upgrade()
        data = self.home / "wh/lake.db/ruled/data"
        (first,) = data.iterdir()
        self.sql("INSERT INTO ruled (id) VALUES (2)")
        self.ctl("iceberg", "sync", "shop.ruled", "--to", "lake.ruled", "--verify")
        self.assertEqual(len(set(data.iterdir()) - {first}), 1)
        latest = json.loads(max((data.parent / "metadata").glob("*.metadata.json")).read_text())
        self.assertEqual([(one["summary"]["operation"], one["summary"]["total-records"]) for one in latest["snapshots"]],
                         [("append", "1"), ("append", "2")])

    def test_an_idle_iceberg_copy_gets_new_metadata_once(self):
        self.upgrade()
        first, second = (json.loads(self.ctl("iceberg", "sync", "shop.ruled", "--to", "lake.ruled", "--verify", "--json")) for _ in range(2))
        self.assertEqual((first["published"], first["rows"], first["writtenFiles"], second["published"]), (True, 1, 0, False))
        latest = json.loads(max((self.home / "wh/lake.db/ruled/metadata").glob("*.metadata.json")).read_text())
        self.assertEqual(latest["properties"]["engine.hive.enabled"], "true")


class CleanedCatalogStoreOfRelease3Test(OfRelease3, CleanedCatalogStoreTest):
    pass


class DeletionsOfRelease3Test(CatalogCase):
    release = RELEASE_3
    daemon_options = ("--initiator.enabled", "false", "--cleaner.interval", "50ms", "--cleaner.trash-retention", "1s")
    expired_before = False

    def periods(self):
        return [key for key, _ in self.sql("SHOW TBLPROPERTIES orders") if "retention" in key]

    def test_only_what_the_release_expired_goes_on_expiring(self):
        period = "partition.retention.period"
        with contextlib.closing(sqlite3.connect(self.home / "store/skep.db")) as store, store:
            store.execute("UPDATE tables SET properties = json_set(properties, ?, '30d') WHERE table_name = 'orders'", [f'$."{period}"'])
        outside = self.home.resolve() / "outside"  # the daemon follows no link there
        old = outside / ".skep-trash/20260101T000000.000Z-dropped"
        (old / "t/p=1").mkdir(parents=True)
        self.upgrade()
        self.assertEqual(self.periods(), [period if self.expired_before else f"skep.held.{period}"])
        self.sql(f"ALTER TABLE orders SET TBLPROPERTIES ('{period}' = '30d')")
        self.kill_and_start()
        self.assertEqual(self.periods(), [period])
        self.sql(f"""CREATE EXTERNAL TABLE t (k int) LOCATION '{outside}/t' TBLPROPERTIES ('external.table.purge' = 'true');
                     INSERT INTO t VALUES (1); DROP TABLE t""")
        wait_for(lambda: set(glob.glob(f"{old.parent}/*")) <= {str(old)}, "the expiry of a new batch")
        self.assertEqual(old.exists(), not self.expired_before)


class DeletionsOfRelease4Test(DeletionsOfRelease3Test):
    release = RELEASE_4
    expired_before = True


class CatalogStoreOfRelease4Test(OfRelease3, CatalogStoreTest):
    release = RELEASE_4
    backup_file = "store/backup/skep.db.20261231T195011.703Z.backup"
    batches = ("20261231T195006.414Z-replaced", "20261231T195006.607Z-replaced", "20261231T195006.814Z-replaced")
    other_tables = ("past",)

    def test_the_versions_and_the_replica_are_read(self):
        self.upgrade()
        self.assertEqual([row[3:] for row in self.sql("SHOW HISTORY past")], [["INSERT", 2000, 0], ["DELETE", 0, 1], ["UPDATE", 1, 1]])
        for version, rows in (1, 2000), (2, 1999), (3, 1999):
            self.assertEqual(self.sql(f"SELECT count(s) FROM past FOR SYSTEM_VERSION AS OF {version}"), [[rows]])
        self.assertEqual(self.sql("SELECT * FROM far.t"), [[1]])
        self.refused("replica", "DELETE FROM far.t")


class CatalogStoreOfRelease5Test(CatalogStoreOfRelease4Test):
    release = RELEASE_5
    backup_file = "store/backup/skep.db.20270104T011647.539Z.backup"
    batches = ("20270104T011618.954Z-replaced", "20270104T011619.274Z-replaced", "20270104T011619.496Z-replaced")

    def check_rows(self):
        super().check_rows()
        self.assertEqual(len(self.sql("SHOW PARTITIONS large")), 1100)
        self.assertEqual(self.sql("SELECT id FROM large WHERE p = 1099"), [[2]])


class CleanedCatalogStoreOfRelease5Test(CatalogChecks):
    release = RELEASE_5
    # The store is older than this retention, so the tests do not depend on the date.
    daemon_options = (*CleanedCatalogStoreTest.daemon_options, "--cleaner.trash-retention", "1h")

    def test_the_table_that_hive_wrote_is_written_on(self):
        self.upgrade()
        self.sql("DELETE FROM by_hive WHERE id = 1")
        self.compact("shop.by_hive", "major")
        self.assertEqual(self.printed("SELECT * FROM by_hive"), self.catalog["rows"]["by_hive"][1:])

    def test_the_dropped_table_is_brought_back(self):
        # No retention lasts as long as this store is kept, so the drop is given today's date.
        now, trash = int(time.time()), self.home / "wh/shop.db/.skep-trash"
        (batch,) = trash.glob("*-dropped")
        batch.rename(trash / time.strftime("%Y%m%dT%H%M%S.000Z-dropped", time.gmtime(now)))
        with contextlib.closing(sqlite3.connect(self.home / "store/skep.db")) as store, store:
            store.execute("UPDATE dropped_tables SET trash_time_ms = ? WHERE table_name = 'dropped'", [now * 1000])
        self.upgrade()
        self.sql("UNDROP TABLE dropped")
        self.assertEqual(self.sql("SELECT * FROM dropped"), [[7]])


class CatalogStoreOfRelease6Test(CatalogStoreOfRelease5Test):
    release = RELEASE_6
    backup_file = "store/backup/skep.db.20270105T182750.697Z.backup"
    batches = ("20270105T182718.761Z-replaced", "20270105T182719.102Z-replaced", "20270105T182719.535Z-replaced")


class CleanedCatalogStoreOfRelease6Test(CleanedCatalogStoreOfRelease5Test):
    release = RELEASE_6


class CatalogStoreOfRelease7Test(CatalogStoreOfRelease5Test):
    release = RELEASE_7
    backup_file = "store/backup/skep.db.20270110T064021.309Z.backup"
    batches = ("20270110T064000.899Z-replaced", "20270110T064001.064Z-replaced", "20270110T064001.452Z-replaced")

    def setUp(self):
        """A loaded file is known by its real path, so the copy takes the place of the link."""
        super().setUp()
        copy = self.home.resolve()
        self.home.unlink()
        shutil.copytree(copy, self.home, symlinks=True)
        self.addCleanup(self.home.symlink_to, copy)
        self.addCleanup(shutil.rmtree, self.home)

    def check_rows(self):
        super().check_rows()
        self.refused("is already loaded into", f"LOAD DATA INPATH '{self.home}/landing/a.txt' INTO TABLE landed")
        self.refused("--upgrade", "DELETE FROM by_hive2")


class CleanedCatalogStoreOfRelease7Test(CleanedCatalogStoreOfRelease5Test):
    release = RELEASE_7

    def test_the_table_of_hive_2_is_upgraded(self):
        self.upgrade()
        self.ctl("compact", "shop.by_hive2", "--upgrade")
        self.sql("DELETE FROM by_hive2 WHERE id = 2")
        self.assertEqual(self.printed("SELECT * FROM by_hive2"), self.catalog["rows"]["by_hive2"][1:])

    def test_the_base_is_still_known_to_be_sorted(self):
        self.upgrade()
        self.assertIn("49% of it is not sorted by zorder(id, n)", self.ctl("explain", "compaction", "shop.sorted"))
