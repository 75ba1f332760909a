"""Each Iceberg snapshot has the rows of one snapshot of its source."""

import json
import random
import re
import signal
import subprocess
import time

from tests.support.harness import KINDS, SKEPCTL, wait_for
from tests.support.iceberg.spec_reader import IcebergTable, local
from tests.support.iceberg.sync_harness import SyncTest
from tests.support.tables.random_tables import seeds


class Sync(SyncTest):
    def numbers(self, count=300, options=()):
        table = self.create("k int, v string", *options)
        self.insert(table, [{"k": k, "v": str(k)} for k in range(count)])
        return table

    def changes(self, table, *options):
        result = self.assert_synced(table, *options)
        return result["addedRows"], result["deletedRows"], result["writtenFiles"] + result["copiedFiles"]

    def start(self, table, *options):
        return self.start_sync(table, "--to", table + "_ice", *options)

    def metadata_location(self, table):
        return self.ctl("sql", f"SHOW TBLPROPERTIES {table}_ice ('metadata_location')", "-o", "hive").split()[-1]

    def assert_no_stray_files(self, table):
        location = self.metadata_location(table)
        needed = set()
        for i in range(len(IcebergTable(location).metadata["snapshots"])):
            snapshot = IcebergTable(location, i)
            needed |= {snapshot.snapshot["manifest-list"], *snapshot.manifests}
            needed |= {file["file_path"] for file in snapshot.files(0) + snapshot.files(1)}
        found = {path for path in local(location).parents[1].glob("[dm]*/*") if path.suffix != ".json"}
        self.assertEqual(found, set(map(local, needed)))

    def test_generated_histories(self):
        for seed in seeds(1, 21):
            self.check_histories(seed, KINDS if seed > 0 else ["acid", "parquet", "text"])

    def test_a_dry_run_tells_of_the_padding_of_char(self):
        table = self.create("tier char(4), name varchar(4), tags array<char(2)>")
        done = self.try_ctl("iceberg", "sync", table, "--to", table + "_ice", "--dry-run")
        self.assertEqual((done.returncode, re.findall(r"`(\w+)` keep their padding", done.stderr)), (0, ["tier", "tags"]), done.stderr)

    def test_tables_that_hive_wrote(self):
        self.assertGreater(self.check_hives_tables("4.1.0/[bgj]*/**/ddl.sql"), 10)

    def test_only_what_changed_is_published(self):
        for form in ("parquet", "orc"):
            table, option = self.numbers(), f"--format={form}"
            self.assertEqual(self.changes(table, option), (300, 0, 1))
            self.assertFalse(self.sync(table)["published"])
            self.ctl("sql", f"UPDATE {table} SET v = 'new' WHERE k < 3; DELETE FROM {table} WHERE k = 7")
            self.compact(table, "major")
            self.assertEqual(self.changes(table, option), (3, 4, 1))
            self.ctl("sql", f"ALTER TABLE {table} ADD COLUMNS (w INT); DELETE FROM {table} WHERE k = 8")
            self.ctl("sql", f"ALTER TABLE {table} CHANGE v text STRING; ALTER TABLE {table} CHANGE k k BIGINT")
            self.assertEqual(self.changes(table, option), (0, 1, 0))
            self.compact(table, "major")
            self.assertFalse(self.assert_synced(table)["published"])
            published = IcebergTable(self.metadata_location(table))
            self.assertEqual([(field["id"], field["name"]) for field in published.schema["fields"]], [(1, "k"), (2, "text"), (3, "w")])
            self.assertEqual(published.files()[0]["file_format"], form.upper())
            self.assertEqual([pair["key"] for pair in published.files()[0]["upper_bounds"]], [1, 2])
            self.assertEqual(len(IcebergTable(self.metadata_location(table), 0).rows()), 300)

    def test_ids_that_come_to_mean_other_rows_are_noticed(self):
        table = self.numbers(30)
        self.insert(table, [{"k": k} for k in range(100, 200)])
        self.assert_synced(table)
        # The rebalance gives every row a new id.
        self.compact(table, "rebalance")
        self.ctl("sql", f"DELETE FROM {table} WHERE k >= 170")
        self.assertEqual(self.changes(table), (100, 130, 1))
        self.ctl("alter", "table", table, "--drop-column", "v", "--yes")
        self.compact(table, "major")
        self.ctl("alter", "table", table, "--add-columns", "v string")
        self.assertEqual(self.changes(table), (100, 100, 2))

    def test_open_and_aborted_writes_are_left_out(self):
        table = self.numbers(3)
        with subprocess.Popen([SKEPCTL, "ingest", table, "--commit-every=2", "--batch-size=10"], env=self.env, text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as stream:
            assert stream.stdin
            for rows in (5, 7):
                stream.stdin.write('{"k":1}\n{"k":2}\n' + '{"k":3}\n' * (rows == 5))
                stream.stdin.flush()
                wait_for(lambda rows=rows: len(self.read(table)) == rows, "the commit")
                self.assertEqual(self.assert_synced(table, "--format=orc")["rows"], rows)
            stream.kill()
        self.assertEqual(self.assert_synced(table)["rows"], 7)

    def test_partitions_come_and_go(self):
        table = self.create("k int", "--partitioned-by", "p decimal(20,2), `at 1` timestamp, d double")
        self.insert(table, [{"k": k, "p": k - 5.5, "at 1": "1969-01-01 00:00:00.5", "d": k % 2 or None} for k in range(12)])
        self.assertEqual(self.changes(table), (12, 0, 12))
        self.ctl("drop", "partition", f"{table}/p=0.5", "--yes")
        self.ctl("sql", f"DELETE FROM {table} WHERE k = 0")
        self.assertEqual(self.changes(table), (0, 2, 0))
        self.ctl("truncate", "table", table, "--yes")
        self.assertEqual(self.changes(table), (0, 10, 0))

    def test_the_target_is_kept_tidy(self):
        table = self.numbers()
        for k in range(36):
            self.insert(table, [{"k": -k}])
            published = IcebergTable(self.sync(table, "--keep=1ms")["metadataLocation"])
            if k > 0:
                self.assertEqual(published.operations(), ["replace", "append"] if k == 33 else ["append"])
                self.assertEqual(published.appended_rows(), [(-k, None)])
        self.ctl("sql", f"DELETE FROM {table} WHERE k > 100")
        published = IcebergTable(self.assert_synced(table, "--keep=1ms")["metadataLocation"])
        self.assertLessEqual(len(published.files()), 6)
        self.assertEqual((published.files(1), len(published.metadata["snapshots"])), ([], 2))
        self.assert_no_stray_files(table)

    def test_snapshots_expire_while_the_source_is_idle(self):
        table = self.numbers(3)
        (erased,) = IcebergTable(self.sync(table)["metadataLocation"]).files()
        self.ctl("sql", f"INSERT OVERWRITE TABLE {table} VALUES (7, 'kept')")
        current = self.sync(table)
        self.assertEqual(self.sync(table)["metadataLocation"], current["metadataLocation"])
        self.sync(table, "--keep=1ms", "--dry-run")
        self.assertTrue(local(erased["file_path"]).exists())
        wait_for(lambda: len(IcebergTable(self.sync(table, "--keep=1ms")["metadataLocation"]).metadata["snapshots"]) == 1, "the expiry")
        idle = self.assert_synced(table, "--keep=1ms")
        self.assertEqual((idle["published"], idle["snapshotId"]), (False, current["snapshotId"]))
        self.assertFalse(local(erased["file_path"]).exists())
        self.assertEqual([str(entry["snapshot-id"]) for entry in IcebergTable(idle["metadataLocation"]).metadata["snapshot-log"]],
                         [current["snapshotId"]])
        self.assert_no_stray_files(table)

    def assert_commit(self, table, operations, appended, *options):
        published = IcebergTable(self.assert_synced(table, *options)["metadataLocation"])
        self.assertEqual((published.operations(), sorted(row[0] for row in published.appended_rows())), (operations, appended))
        self.assertEqual(["skep.write-ids" in one["summary"] for one in published.last_commit()][::-1], [True, False][:len(operations)])

    def test_compacted_rows_are_not_appended_again(self):
        for kind, compaction, form in (("orc", "major", "orc"), ("parquet", "minor", "parquet"), ("acid", "rebalance", "orc")):
            with self.subTest(kind):
                table, option = self.create("k int, v string", *KINDS[kind]), f"--format={form}"
                for keys in ([1, 1, 2], [3]):
                    self.insert(table, [{"k": k} for k in keys])
                self.sync(table, option)
                self.compact(table, compaction)
                self.assert_commit(table, ["replace"], [], option)
                self.insert(table, [{"k": 1}, {"k": 4}])
                self.compact(table, compaction)
                self.assert_commit(table, ["replace", "append"], [1, 4], option)

    def test_new_rows_are_appended_whatever_else_changes(self):
        table = self.create("k smallint", "--partitioned-by", "p int")
        self.insert(table, [{"k": k, "p": k // 10} for k in range(20)])
        self.sync(table)
        for statements, operations, appended in (
                ("ALTER TABLE {0} DROP PARTITION (p=0); INSERT INTO {0} VALUES (20, 2)", ["delete", "append"], [20]),
                ("UPDATE {0} SET k = 21 WHERE k = 10", ["delete", "append"], [21]),
                ("INSERT INTO {0} VALUES (22, 2), (23, 2), (24, 2); DELETE FROM {0} WHERE k = 23", ["append"], [22, 24]),
                ("ALTER TABLE {0} CHANGE k k BIGINT; INSERT INTO {0} VALUES (25, 1)", ["append"], [25]),
                ("DELETE FROM {0} WHERE k < 18; INSERT INTO {0} VALUES (26, 1)", ["overwrite", "append"], [26])):
            with self.subTest(statements):
                self.ctl("sql", statements.format(table))
                self.assert_commit(table, operations, appended)

    def test_a_copied_file_is_written_again_when_its_column_outgrows_it(self):
        table = self.create("k smallint")
        self.insert(table, [{"k": 1}])
        self.sync(table, "--format=orc")
        self.ctl("sql", f"ALTER TABLE {table} CHANGE k k BIGINT; INSERT INTO {table} VALUES (2)")
        self.assert_commit(table, ["replace", "append"], [2], "--format=orc")

    def assert_warns(self, warning, table, statements, counts):
        """`counts` are the added, deleted and appended rows. With an empty `warning`, there must be none."""
        self.ctl("sql", statements.format(table))
        done = self.try_ctl("iceberg", "sync", table, "--to", table + "_ice", "--json", "--verify")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue(warning in done.stderr if warning else "incremental" not in done.stderr, done.stderr)
        result = json.loads(done.stdout)
        self.assertEqual((result["addedRows"], result["deletedRows"], result["appendedRows"]), counts)
        return result["metadataLocation"]

    def test_rows_are_not_appended_again_for_a_new_type(self):
        for kind in ("acid", "orc"):
            with self.subTest(kind):
                table = self.create("k int, f float, v int", *KINDS[kind])
                self.insert(table, [{"k": k, "f": 0.1, "v": k} for k in (1, 2)])
                self.sync(table)
                self.ctl("sql", f"ALTER TABLE {table} CHANGE f f DOUBLE")
                self.assert_commit(table, ["overwrite"], [])
                self.ctl("sql", f"ALTER TABLE {table} CHANGE v v STRING; INSERT INTO {table} VALUES (3, 1, 'a')")
                self.assert_commit(table, ["overwrite", "append"], [3])
                self.compact(table, "major")
                self.assert_warns("may get old rows again", table, "ALTER TABLE {} CHANGE k k STRING", (3, 3, 3))

    def test_a_new_partition_is_appended_even_with_the_rows_of_a_dropped_one(self):
        table = self.create("k int", "--partitioned-by", "p int")
        self.insert(table, [{"k": k, "p": 1} for k in (1, 2)])
        self.sync(table)
        for statements, rows in (
                ("ALTER TABLE {0} DROP PARTITION (p=1); INSERT INTO {0} VALUES (1, 2), (2, 2)", [(1, 2), (2, 2)]),
                ("ALTER TABLE {0} PARTITION (p=2) RENAME TO PARTITION (p=3)", [(1, 3), (2, 3)]),
                ("ALTER TABLE {0} DROP PARTITION (p=3); INSERT INTO {0} VALUES (3, 4), (4, 4)", [(3, 4), (4, 4)])):
            with self.subTest(statements):
                published = IcebergTable(self.assert_warns("", table, statements, (2, 2, 2)))
                self.assertEqual((published.operations(), sorted(published.appended_rows())), (["delete", "append"], rows))

    def test_an_overwrite_does_not_scatter_the_ids(self):
        table = self.create("k bigint, v bigint", *KINDS["orc"])
        self.insert(table, [{"k": k, "v": 0} for k in range(21000)])
        self.sync(table)
        self.assert_warns("", table, "INSERT OVERWRITE TABLE {0} SELECT k, IF(k = 0, 1, 0) FROM {0}", (21000, 21000, 1))
        location = self.assert_warns("may get old rows again", table, "INSERT OVERWRITE TABLE {0} SELECT k, k % 2 FROM {0}", (21000,) * 3)
        (ids,) = local(location).parents[1].glob("_skep/*.ids")
        self.assertLess(ids.stat().st_size, 1000)

    def test_manifest_lists_bound_each_type_of_partition(self):
        columns = {"boolean": [True, False], "tinyint": [-128, 1], "bigint": [256, -2**63, 1], "float": [0.5, -2, "NaN", -1],
                   "double": ["NaN"], "decimal(38,2)": ["-0.01", "1.28", "-" + "9" * 36], "string": ["z", "\uffff", "😀", "é"],
                   "date": ["1969-12-31", "2024-02-29"], "timestamp": ["2024-01-01 00:00:00.000001", "1900-01-01 00:00:00"], "int": []}
        table = self.create("k int", "--partitioned-by", ", ".join(f"p{i} {kind}" for i, kind in enumerate(columns)))
        self.insert(table, [{"k": k} | {f"p{i}": values[k] if k < len(values) else None for i, values in enumerate(columns.values())}
                            for k in range(4)])
        published = IcebergTable(self.assert_synced(table)["metadataLocation"])
        self.assertEqual(published.metadata["properties"]["engine.hive.enabled"], "true")

    def test_the_files_of_a_partitioned_table_are_converted(self):
        for options, row, form in (["--partitioned-by", "p int"], {"k": 1, "p": 1}, "PARQUET"), ([], {"k": 1}, "ORC"):
            table = self.create("k int", *options)
            self.insert(table, [row])
            result = self.assert_synced(table, "--format=orc")
            self.assertEqual(([file["file_format"] for file in IcebergTable(result["metadataLocation"]).files()], result["losses"]), ([form], []))

    def test_sql_says_what_an_iceberg_table_is(self):
        table = self.numbers(1)
        self.sync(table)
        copy = table + "_ice"
        for statement in ("SELECT count(*) FROM {}", "INSERT INTO {} VALUES (1, '')", "UPDATE {} SET k = 1", "DELETE FROM {}",
                          "TRUNCATE TABLE {}", "TRUNCATE TABLE {} FORCE", "SHOW PARTITIONS {}", "ALTER TABLE {} ADD COLUMNS (n INT)",
                          "ALTER TABLE {} SET FILEFORMAT ORC", "ALTER TABLE {} CONVERT TO ACID",
                          "ALTER TABLE {} ADD PARTITION (k=1)", "ALTER TABLE {} DROP PARTITION (k=1)"):
            error = self.fails(f"{copy} is an Iceberg table", "sql", statement.format(copy))
            self.assertIn("Trino", error)
            self.assertNotIn("_skep", error)
        self.fails("is an Iceberg table", "read", copy)
        self.fails("is an Iceberg table", "drop", "partition", f"{copy}/k=1", "--yes")
        self.assertNotIn("metadata_location", self.ctl("sql", f"CREATE TABLE {table}_like LIKE {copy}; SHOW TBLPROPERTIES {table}_like"))
        self.assertIn("k\tint", self.ctl("sql", f"DESCRIBE {copy}", "-o", "tsv"))
        self.assertFalse(self.assert_synced(table)["published"])

    def test_kills_and_second_copies_leave_a_whole_snapshot(self):
        dice, table = random.Random(1), self.numbers(20_000)
        began = time.monotonic()
        self.sync(table)
        took, counts = time.monotonic() - began, {20_000}
        for k in seeds(4, 12):
            self.ctl("sql", f"DELETE FROM {table} WHERE k = {k}; UPDATE {table} SET v = 'x' WHERE k % 9 = {k}")
            counts.add(19_999 - k)
            copies = [self.start(table), self.start(table)]
            time.sleep(dice.random() * took * 2)
            copies[0].kill()
            if k % 2:
                copies[1].send_signal(signal.SIGINT)
            for copy in copies:
                copy.wait()
            self.assertIn(len(IcebergTable(self.metadata_location(table)).rows()), counts)
            self.ctl("abort", "transactions", "--older-than=1ms", "--yes")  # the lock of a killed one
        self.insert(table, [{"k": -1}])
        self.assert_synced(table)
        self.assert_no_stray_files(table)

    def test_losses_are_refused_by_column(self):
        table = self.create("t array<timestamp>, u uniontype<int,string>, s string")
        self.insert(table, [{"t": ["2024-01-01 00:00:00.000000001"], "u": {"0": 1}}])
        self.ctl("sql", f"INSERT INTO {table} (s) SELECT 'é'")
        done = self.try_ctl("iceberg", "sync", table, "--to", table + "_ice", "--dry-run", "--json", "--accept-loss=unions")
        self.assertEqual((done.returncode, json.loads(done.stdout)["losses"]), (8, [
            {"column": "t", "loss": "nanoseconds", "values": 1, "accepted": False},
            {"column": "u", "loss": "unions", "values": 1, "accepted": True}]))
        self.refuses("column `u` has unions", table)
        self.refuses("--accept-loss nanoseconds", table, "--accept-loss=unions", "--format=orc")
        self.assertEqual(list(self.location(table + "_ice").glob("*/*")), [])
        self.assert_synced(table, "--accept-loss=unions,nanoseconds")
        text = self.create("s string", "--format=text")
        self.ctl("load", text, self.file(b"a\xffb\n"))
        self.refuses("column `s` has strings that are not UTF-8", text)
        self.assertEqual(IcebergTable(self.sync(text, "--accept-loss=utf8", "--verify")["metadataLocation"]).rows(), [("a\ufffdb",)])

    def test_what_is_not_the_syncs_own_is_refused(self):
        table, other = self.numbers(), self.numbers()
        self.refuses("overlaps the location of", table, "--location", self.location(other) / "inside")
        self.fails("is no Iceberg table", "iceberg", "sync", table, "--to", other)
        location = self.sync(table)["metadataLocation"]
        self.fails(f"is synced from {table}", "iceberg", "sync", other, "--to", table + "_ice")
        self.refuses("is not transactional", table + "_ice")
        self.refuses("overlaps the location of", other, "--location", self.location(table + "_ice") / "data")
        (self.home / "occupied").mkdir()
        (self.home / "occupied/file").touch()
        self.refuses("needs an empty directory", other, "--location", self.home / "occupied")
        self.ctl("sql", f"ALTER TABLE {table} RENAME TO d.renamed; CREATE TABLE {table} (k INT)")
        self.refuses("is synced from d.renamed", table)
        self.ctl("sql", "DROP TABLE d.renamed")
        self.assertEqual(self.changes(table), (0, 300, 0))
        theirs = local(location).with_name("00002-other.metadata.json")
        theirs.write_bytes(local(location).read_bytes())
        self.ctl("set", "properties", table + "_ice", f"metadata_location={theirs}")
        self.refuses("written by someone else", table)

    def test_two_first_syncs_do_not_share_a_directory(self):
        tables = [self.numbers(), self.numbers()]
        copies = [self.start(table, "--location", self.home / "warehouse/contested") for table in tables]
        self.assertLessEqual([copy.wait() for copy in copies].count(0), 1)

    def test_verify_finds_other_values_and_other_deletes(self):
        for content, message in ((0, "the values of `v`"), (1, "are deleted")):
            tables = [self.numbers(), self.create("k int, v string")]
            self.insert(tables[1], [{"k": k, "v": "other"} for k in range(300)])
            files = []
            for table in tables:
                self.sync(table)
                self.ctl("sql", f"DELETE FROM {table} WHERE k = 1")
                files.append(local(IcebergTable(self.sync(table)["metadataLocation"]).files(content)[0]["file_path"]))
            files[0].write_bytes(files[1].read_bytes())
            self.assertIn(message, self.refuses("differs from its source", tables[0], "--verify"))
            files[0].unlink()
            self.refuses("differs from its source", tables[0], "--cutover")
            self.insert(tables[0], [{"k": 1}])
            self.refuses("published, but not verified", tables[0], "--verify")
            self.insert(tables[0], [{"k": 2}])
            self.refuses("published, but not verified", tables[0], "--cutover")

    def test_every_follows_the_table_through_an_outage(self):
        table = self.numbers(1)
        process = self.start(table, "--every=100ms", "--timeout=1s")
        self.assertIn("published 1 row", process.stdout.readline())
        self.stop_daemon()
        self.assertIn("trying again", process.stderr.readline())
        self.start_daemon()
        self.insert(table, [{"k": 2}])
        self.assertIn("published 2 rows", process.stdout.readline())
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(), 0)
        # A snapshot that the outage left open would hold back the cleaner in other tests.
        self.ctl("abort", "transactions", "--older-than=1ms", "--yes")

    def test_every_waits_for_a_source_that_is_created_again(self):
        table = self.numbers(1)
        process = self.start(table, "--every=50ms")
        self.assertIn("published 1 row", process.stdout.readline())
        self.ctl("sql", f"DROP TABLE {table}")
        self.assertIn("trying again", process.stderr.readline())
        self.ctl("sql", f"CREATE TABLE {table} AS SELECT 7 AS k UNION ALL SELECT 8")
        self.assertIn("published 2 rows", process.stdout.readline())
        self.ctl("sql", f"ALTER TABLE {table} RENAME TO {table}_old; CREATE TABLE {table} AS SELECT 9 AS k")
        self.assertTrue(any("is synced from" in line for line in process.stderr))
        self.ctl("sql", f"DROP TABLE {table}_old")
        self.assertIn("published 1 row", process.stdout.readline())
        self.ctl("sql", f"DROP TABLE {table}; CREATE TABLE {table} (k INT) PARTITIONED BY (p INT)")
        self.assertIn("other partition columns", process.stderr.readlines()[-1])
        self.assertEqual(process.wait(), 4)

    def test_cutover_waits_for_writers_and_stops_new_ones(self):
        table = self.numbers(1)
        with subprocess.Popen([SKEPCTL, "sql", "-q"], env=self.env, text=True, stdin=subprocess.PIPE) as writer:
            assert writer.stdin
            writer.stdin.write(f"BEGIN; INSERT INTO {table} VALUES (2, 'late');\n")
            writer.stdin.flush()
            wait_for(lambda: len(list(self.location(table).glob("delta*"))) == 2, "the write")
            self.assertEqual(self.start(table, "--cutover", "--timeout=500ms").wait(), 6)
            self.insert(table, [{"k": 3}])
            cutover = self.start(table, "--cutover")
            wait_for(lambda: "skep.read.only" in self.ctl("show", "table", table), "the property")
            writer.stdin.write("COMMIT;\n")
        self.assertIn("is now read-only", cutover.stdout.read())
        self.assertEqual(len(IcebergTable(self.metadata_location(table)).rows()), 3)
        for statement in (f"INSERT INTO {table} VALUES (4, '')", f"DELETE FROM {table}", f"TRUNCATE TABLE {table}"):
            self.fails("read-only", "sql", statement)
        self.compact(table, "major")
        self.assertEqual(len(self.read(table)), 3)
