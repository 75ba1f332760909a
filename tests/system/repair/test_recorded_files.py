"""Files that go missing, change or appear behind the server's back, and writers that outlive their lease."""

import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess

from tests.support.daemon.files_case import FilesCase
from tests.support.harness import SKEPCTL, wait_for


class DamageTest(FilesCase):
    @contextlib.contextmanager
    def moved_away(self, path):
        aside = self.home / f"aside{next(self.names)}"
        path.rename(aside)
        try:
            yield aside
        finally:
            aside.rename(path)

    def test_every_missing_directory_and_file_stops_reads_until_it_is_back(self):
        self.sql("CREATE TABLE a (k int) CLUSTERED BY (k) INTO 2 BUCKETS;"
                 "INSERT INTO a VALUES (1), (2), (3), (4); INSERT INTO a VALUES (7), (8), (9), (10), (11), (12)")
        self.compact(f"{self.database}.a", "major")
        self.sql("INSERT INTO a VALUES (5); DELETE FROM a WHERE k = 1")
        self.compact(f"{self.database}.a", "minor")
        self.sql("INSERT INTO a VALUES (6); DELETE FROM a WHERE k = 2")
        self.wait_until_recorded("a")
        files = [self.path("a") / name for name in self.data_files(self.path("a"))]
        self.assertEqual(len(files), 6, files)
        for path in [*files, *{file.parent for file in files}]:
            with self.subTest(path=path), self.moved_away(path):
                self.assertIn(f"`skepctl repair {self.database}.a`", self.select_fails(f"{path} is missing", "a"))
        self.assertEqual(self.ids("a"), list(range(3, 13)))

    def test_a_file_of_another_size_stops_reads_in_every_format(self):
        for table, stored_as in enumerate(("ORC", "TEXTFILE", "PARQUET", "AVRO", "JSONFILE")):
            self.sql(f"CREATE TABLE t{table} (k int) STORED AS {stored_as}; INSERT INTO t{table} VALUES (1), (2)")
            file = self.one(f"t{table}", "delta_*/[b0]*")
            content = file.read_bytes()
            for changed, message in ((content[:-2], "bytes instead of"), (content * 2, "bytes instead of"),
                                     (b"", "is missing or empty")):
                with self.subTest(stored_as=stored_as, size=len(changed)):
                    file.write_bytes(changed)
                    self.assertIn(str(file), self.select_fails(message, f"t{table}"))

    def test_files_under_a_finished_write_id_are_refused(self):
        self.sql("CREATE TABLE a (k int) STORED AS TEXTFILE; INSERT INTO a VALUES (1); INSERT INTO a VALUES (2)")
        delta = self.one("a", "delta_0000001_*")
        for name in (f"{delta.name}/000001_0", "delta_0000001_0000001_0001/000000_0", "base_0000002/000000_0"):
            with self.subTest(name=name):
                stray = self.path("a") / name
                stray.parent.mkdir(exist_ok=True)
                stray.write_text("9\n")
                self.select_fails("was not written by any commit", "a")
                stray.unlink()
                if stray.parent != delta:
                    stray.parent.rmdir()
        self.assertEqual(self.ids("a"), [1, 2])
        (delta / "000001_0").write_text("9\n")
        self.assertIn("unexpected", self.ctl("accept-files", f"{self.database}.a", "--yes"))
        self.assertEqual(self.ids("a"), [1, 2, 9])

    def test_damage_stops_one_partition_and_raises_the_alert_until_it_is_accepted(self):
        table = f"{self.database}.a"
        self.sql("CREATE TABLE a (k int) PARTITIONED BY (p int); INSERT INTO a VALUES (1, 1), (2, 2);"
                 "INSERT INTO a VALUES (3, 1); INSERT INTO a VALUES (4, 1)")
        lost = self.one("a", "p=1/delta_0000002_*")
        shutil.rmtree(lost)
        self.select_fails(str(lost), "a")
        wait_for(lambda: self.metrics()["skep_damaged_partitions"] == 1, "the alert")
        self.assertEqual(self.ids("a", "p = 2"), [2])
        self.fails(str(lost), "compact", f"{table}/p=1", "--type", "major", "--wait")
        self.fails(str(lost), "check", self.path("a"))
        self.fails(str(lost), "doctor")
        self.fails(str(lost), "export", table, self.home / "export")
        self.assertIn(str(lost), self.ctl("accept-files", table, "--dry-run"))
        self.fails("--yes", "accept-files", table)
        self.select_fails(str(lost), "a")

        accepted = json.loads(self.ctl("accept-files", f"{table}/p=1", "--yes", "--json"))
        self.assertEqual([(one["kind"], one["path"]) for one in accepted["problems"]], [("KIND_MISSING", str(lost))])
        self.assertEqual(self.ids("a"), [1, 2, 4])
        wait_for(lambda: self.metrics()["skep_damaged_partitions"] == 0, "the end of the alert")
        self.compact(f"{table}/p=1", "major")
        self.wait_until_recorded("a")

    def test_the_cleaner_keeps_the_inputs_of_a_lost_output(self):
        table = f"{self.database}.a"
        self.sql("CREATE TABLE a (k int); INSERT INTO a VALUES (1); INSERT INTO a VALUES (2)")
        reader = self.start()
        self.send(reader, "BEGIN; SELECT * FROM a")
        self.ctl("compact", table, "--type", "major", "--wait")
        self.one("a", "base_*/bucket_00000").unlink()
        self.send(reader, "COMMIT")
        wait_for(lambda: "is missing" in self.ctl("show", "compactions", table, "--json"), "the cleaner")
        shutil.rmtree(self.one("a", "base_*"))
        self.assertEqual(self.ids("a"), [1, 2])

    def test_the_trash_brings_back_the_rows_of_a_lost_base(self):
        table = f"{self.database}.a"
        self.sql("CREATE TABLE a (k int); INSERT INTO a VALUES (1); INSERT INTO a VALUES (2)")
        self.compact(table, "major")
        shutil.rmtree(self.one("a", "base_*"))
        self.select_fails("is missing", "a")
        (batch,) = json.loads(self.ctl("trash", "list", table, "--json"))["batches"]
        self.ctl("trash", "restore", table, batch["batch"])
        with self.moved_away(self.one("a", "delta_0000001_*")):
            self.select_fails("is missing", "a")
        self.assertEqual(self.ids("a"), [1, 2])
        self.ctl("check", self.path("a"))
        self.wait_until_recorded("a")

    def test_a_rebalance_is_not_undone_after_a_delete(self):
        table = f"{self.database}.a"
        self.sql("CREATE TABLE a (k int); INSERT INTO a VALUES (1); INSERT INTO a VALUES (2)")
        self.compact(table, "rebalance")
        self.sql("DELETE FROM a WHERE k = 1")
        (batch,) = json.loads(self.ctl("trash", "list", table, "--json"))["batches"]
        self.ctl("trash", "restore", table, batch["batch"])
        shutil.rmtree(self.one("a", "base_*"))
        self.select_fails("is missing", "a")

    def test_two_compactions_with_deletes_are_undone_one_after_the_other(self):
        table = f"{self.database}.a"
        self.sql("CREATE TABLE a (k int); INSERT INTO a VALUES (1), (2); INSERT INTO a VALUES (3), (4)")
        batches: list[str] = []
        for k in (1, 3):
            self.sql(f"DELETE FROM a WHERE k = {k}")
            self.compact(table, "major")
            listed = json.loads(self.ctl("trash", "list", table, "--json"))["batches"]
            batches += {batch["batch"] for batch in listed}.difference(batches)
        for batch in reversed(batches):
            output = self.one("a", "base_*")
            self.ctl("trash", "restore", table, batch)
            shutil.rmtree(output)
            self.ctl("check", self.path("a"))
            self.assertEqual(self.ids("a"), [2, 4])

    def test_a_registered_table_is_recorded_as_it_is_found(self):
        source = self.fixture("hive-written/4.1.0/h-converted-unbucketed/1-converted")
        self.writable_copy(source / "table", self.path("a"))
        self.ctl("register", "table", f"{self.database}.a", self.path("a"), "--ddl", source / "ddl.sql")
        (self.path("a") / "000000_0").unlink()
        self.fails("000000_0 is missing", "read", f"{self.database}.a")

    def test_files_that_no_commit_listed_are_recorded_when_first_seen(self):
        self.sql("CREATE TABLE a (k int) PARTITIONED BY (p int); INSERT INTO a VALUES (1, 1), (2, 2)")
        self.stop_daemon()
        with contextlib.closing(sqlite3.connect(self.home / "store/skep.db")) as store, store:
            store.execute("DELETE FROM files")  # as the migration from schema 8 leaves it
            store.execute("UPDATE tables SET files_recorded = 0")
        self.start_daemon()
        self.assertEqual(self.ids("a"), [1, 2])
        self.wait_until_recorded("a")
        shutil.rmtree(self.one("a", "p=2/delta_*"))
        self.stop_daemon()
        self.start_daemon()
        wait_for(lambda: self.metrics()["skep_damaged_partitions"] == 1, "the alert, without any reader")

    def test_a_shortened_stream_batch_stops_reads(self):
        self.sql("CREATE TABLE a (k int)")
        self.ctl("ingest", f"{self.database}.a", "--format", "csv", "--commit-every", "1", "--batch-size", "5",
                 stdin="k\n1\n2\n3\n")
        self.assertEqual(self.ids("a"), [1, 2, 3])
        file = self.one("a", "delta_*/bucket_00000")
        os.truncate(file, file.stat().st_size // 2)
        self.select_fails("bytes instead of", "a")

    def test_a_new_file_in_a_batch_with_aborted_writes_is_refused_if_it_has_committed_rows(self):
        for table, rows in (("a", "k\n1\n"), ("b", "k\n0\n1\n2\n3\n")):
            self.sql(f"CREATE TABLE {table} (k int) CLUSTERED BY (k) INTO 2 BUCKETS")
            self.ctl("ingest", f"{self.database}.{table}", "--format", "csv", "--commit-every", "4", "--batch-size", "5",
                     stdin=rows)
        own = self.one("a", "delta_0000001_0000005/bucket_0000?")
        (other,) = (file for file in self.path("b").glob("delta_*/bucket_0000?") if file.name != own.name)
        stray = shutil.copy(other, own.parent)
        self.select_fails(f"{stray} was not written by any commit", "a")
        self.fails(stray, "doctor")
        self.fails(stray, "compact", f"{self.database}.a", "--type", "major", "--wait")
        os.remove(stray)
        self.assertEqual(self.ids("a"), [1])

    def test_a_stray_file_with_row_ids_is_refused_whatever_its_name(self):
        self.sql("CREATE TABLE a (k int) PARTITIONED BY (p int); INSERT INTO a VALUES (1, 1); INSERT INTO a VALUES (2, 2)")
        stray = shutil.copy(self.one("a", "p=2/delta_*/b*"), self.path("a") / "p=1/bucket_00000.bak")
        self.select_fails(f"{stray} was not written by any commit", "a")
        self.fails(str(stray), "doctor")
        self.ctl("accept-files", f"{self.database}.a", "--yes")
        self.assertEqual(self.ids("a"), [1, 2, 2])
        stray.unlink()
        self.select_fails("is missing", "a")

    def test_a_copy_with_the_same_row_ids_is_not_accepted(self):
        self.sql("CREATE TABLE a (k int); INSERT INTO a VALUES (1), (2)")
        file = self.one("a", "delta_*/bucket_*")
        shutil.copy(file, file.with_name("bucket_00000_1"))
        advice = self.fails("not accepted", "accept-files", f"{self.database}.a", "--yes")
        self.assertIn("is also in", advice)
        self.follow(advice)
        self.assertEqual(self.ids("a"), [1, 2])

    def test_a_shortened_file_is_not_accepted(self):
        table = f"{self.database}.a"
        self.sql("CREATE TABLE a (k int) PARTITIONED BY (p int) STORED AS TEXTFILE; INSERT INTO a VALUES (1, 1), (2, 2);"
                 "INSERT INTO a VALUES (12345, 1), (3, 2)")
        short = self.one("a", "p=1/delta_0000002_*/0*")
        os.truncate(short, 2)
        shutil.rmtree(self.one("a", "p=2/delta_0000002_*"))
        advice = self.fails(f"{short} is not accepted: it has 2 bytes instead of 6", "accept-files", table, "--yes")
        self.assertIn("from write 2, are lost", self.follow(advice, "--accept-loss"))
        self.ctl("accept-files", table, "--yes")
        self.assertEqual(self.ids("a"), [1, 2])

    def test_accepting_makes_views_stale(self):
        self.sql("CREATE TABLE a (k int); INSERT INTO a VALUES (1); INSERT INTO a VALUES (2);"
                 "CREATE MATERIALIZED VIEW v AS SELECT count(*) n FROM a")
        shutil.rmtree(self.one("a", "delta_0000002_*"))
        self.ctl("accept-files", f"{self.database}.a", "--yes")
        self.assertEqual(self.sql("SELECT count(*) n FROM a"), [[1]])
        self.sql("ALTER MATERIALIZED VIEW v REBUILD")
        self.assertEqual(self.sql("SELECT n FROM v"), [[1]])
        self.sql("DROP MATERIALIZED VIEW v")

    def test_originals_are_not_renumbered_under_deletes(self):
        table, names = f"{self.database}.a", ["000000_0", "000000_0_copy_1", "000000_0_copy_2", "000000_0_copy_3"]
        self.sql("CREATE TABLE plain (k int) STORED AS ORC TBLPROPERTIES ('transactional_properties'='insert_only');"
                 + "".join(f"INSERT INTO plain VALUES ({k});" for k in range(4)))
        self.path("a").mkdir()
        for name, file in zip(names, sorted(self.path("plain").glob("delta_*/0*")), strict=True):
            shutil.copy(file, self.path("a") / name)
        self.ctl("register", "table", table, self.path("a"), "--ddl",
                 self.file("CREATE TABLE a (k int) STORED AS ORC TBLPROPERTIES ('transactional'='true')"))
        self.sql("DELETE FROM a WHERE k = 1")
        (self.path("a") / names[3]).unlink()
        self.ctl("accept-files", table, "--yes")
        self.assertEqual(self.ids("a"), [0, 2])
        with self.moved_away(self.path("a") / names[0]):
            self.fails("deletes could hit other rows", "accept-files", table, "--yes")
        (self.path("a") / names[0]).rename(self.path("a") / names[3])
        self.fails("hit other rows", "accept-files", table, "--yes")
        deletes = self.one("a", "delete_delta_*")
        with self.moved_away(deletes):
            self.ctl("accept-files", table, "--yes")
            self.assertEqual(self.ids("a"), [0, 1, 2])
        self.fails("hit other rows", "accept-files", table, "--yes")

    def test_the_inputs_of_a_lost_rebalance_are_not_accepted_under_later_deletes(self):
        table = f"{self.database}.a"
        self.sql("CREATE TABLE a (k int) TBLPROPERTIES ('NO_CLEANUP'='true'); INSERT INTO a VALUES (1), (2);"
                 "INSERT INTO a VALUES (3), (4); ALTER TABLE a COMPACT 'rebalance' AND WAIT; DELETE FROM a WHERE k = 1")
        shutil.rmtree(self.one("a", "base_*"))
        self.fails("deletes could hit other rows", "accept-files", table, "--yes")
        shutil.rmtree(self.one("a", "delete_delta_*"))
        self.ctl("accept-files", table, "--yes")
        self.assertEqual(self.ids("a"), [1, 2, 3, 4])

    def test_a_rebalance_is_undone_only_by_accepting_and_then_for_good(self):
        table = f"{self.database}.a"
        self.sql("CREATE TABLE a (k int) TBLPROPERTIES ('NO_CLEANUP'='true'); INSERT INTO a VALUES (1), (2);"
                 "INSERT INTO a VALUES (3), (4); DELETE FROM a WHERE k = 2; ALTER TABLE a COMPACT 'rebalance' AND WAIT")
        with self.moved_away(self.one("a", "base_*")):
            self.fails("is missing", "sql", f"DELETE FROM {table} WHERE k = 4")
            self.ctl("accept-files", table, "--yes")
            self.sql("DELETE FROM a WHERE k = 4")
            self.assertEqual(self.ids("a"), [1, 3])
        self.fails("hit other rows", "accept-files", table, "--yes")

    def test_a_base_without_markers_is_known_as_a_rebalance_by_its_rows(self):
        # A rebalance of release 0.2.0 gave all rows the last write id.
        for kind, last in (("major", ""), ("rebalance", "UPDATE rebalance SET v = 1")):
            self.sql(f"CREATE TABLE {kind} (k int, v int) CLUSTERED BY (k) INTO 2 BUCKETS TBLPROPERTIES ('NO_CLEANUP'='true');"
                     f"INSERT INTO {kind} (k) VALUES (1), (2), (3), (4); INSERT INTO {kind} (k) VALUES (5), (6), (7), (8); {last}")
            self.ctl("compact", f"{self.database}.{kind}", "--type", "major", "--wait")
            base = self.one(kind, "base_*")
            (base / "_skep_outputs").unlink()
            (base / "bucket_00001").unlink()
            advice = self.select_fails("is missing", kind)
            accepted = self.try_ctl("accept-files", f"{self.database}.{kind}", "--yes")
            self.assertEqual("nothing need be lost" in accepted.stderr, kind == "major", accepted.stderr)
            if kind == "major":
                self.follow(advice)
                self.assertEqual(self.ids(kind), list(range(1, 9)))

    def test_a_worker_that_lost_its_claim_cannot_install_after_an_accept(self):
        self.sql("CREATE TABLE a (k int); INSERT INTO a VALUES (1); INSERT INTO a VALUES (2)")
        scratch = self.path("a") / ".skep-tmp-1"
        (scratch / "base_0000002").mkdir(parents=True)
        shutil.rmtree(self.one("a", "delta_0000001_*"))
        self.ctl("accept-files", f"{self.database}.a", "--yes")
        self.assertFalse(scratch.exists())

    def test_some_inputs_of_a_lost_base_are_not_accepted_under_deletes(self):
        self.sql("CREATE TABLE a (k int) TBLPROPERTIES ('NO_CLEANUP'='true'); INSERT INTO a VALUES (1);"
                 "INSERT INTO a VALUES (2); ALTER TABLE a COMPACT 'major' AND WAIT; DELETE FROM a WHERE k = 2")
        for pattern in ("base_*", "delta_0000001_*"):
            shutil.rmtree(self.one("a", pattern))
        self.fails("hit other rows", "accept-files", f"{self.database}.a", "--yes")

    def test_a_delete_that_is_open_while_files_are_accepted_does_not_commit(self):
        self.sql("CREATE TABLE a (k int); INSERT INTO a VALUES (1); INSERT INTO a VALUES (2), (3)")
        writer = self.start()
        self.send(writer, "BEGIN; DELETE FROM a WHERE k = 2")
        shutil.rmtree(self.one("a", "delta_0000001_*"))
        self.ctl("accept-files", f"{self.database}.a", "--yes")
        self.assertIn("an operator accepted other files", writer.communicate("COMMIT;")[1])
        self.assertEqual(self.ids("a"), [2, 3])

    def test_an_unexpected_base_is_not_accepted_over_rows_that_are_there(self):
        for name, stored_as in (("a", "ORC"), ("b", "TEXTFILE")):
            self.sql(f"CREATE TABLE {name} (k int) PARTITIONED BY (p int) STORED AS {stored_as};"
                     f"INSERT INTO {name} VALUES (1, 1), (2, 2); INSERT OVERWRITE TABLE {name} PARTITION (p=2) VALUES (9)")
            base, delta = self.one(name, "p=2/base_*"), self.one(name, "p=1/delta_*")
            shutil.copytree(base, delta.with_name(base.name))
            self.fails(f"the rows of {delta.name} would no longer be read", "accept-files", f"{self.database}.{name}", "--yes")
            shutil.rmtree(delta)
            self.ctl("accept-files", f"{self.database}.{name}", "--yes")
            self.assertEqual(self.ids(name), [9, 9])

    def test_a_damaged_output_is_not_accepted_while_its_inputs_are_in_place(self):
        for name, kind, lost in (("a", "major", "base_*/bucket_00000"), ("b", "minor", "delete_delta_*_v*/bucket_00000")):
            self.sql(f"CREATE TABLE {name} (k int) TBLPROPERTIES ('NO_CLEANUP'='true'); INSERT INTO {name} VALUES (1);"
                     f"INSERT INTO {name} VALUES (2); DELETE FROM {name} WHERE k = 1; ALTER TABLE {name} COMPACT '{kind}' AND WAIT")
            self.one(name, lost).unlink()
            self.follow(self.fails("nothing need be lost", "accept-files", f"{self.database}.{name}", "--yes"))
            self.assertEqual(list(self.path(name).glob("*_v*")), [])
            self.assertEqual(self.ids(name), [2])

    def test_a_delta_with_a_hive_3_name_counts_before_its_compaction_commits(self):
        for name, stored_as in (("a", "ORC"), ("b", "TEXTFILE")):
            for table, second in ((name, 2), (f"{name}_twin", 2), (f"{name}_other", "2), (30000), (41")):
                self.sql(f"CREATE TABLE {table} (k int) STORED AS {stored_as} TBLPROPERTIES ('skep.compaction.naming'='hive3');"
                         f"INSERT INTO {table} VALUES (1); INSERT INTO {table} VALUES ({second})")
            output = self.path(name) / "delta_0000001_0000002"
            for table in (f"{name}_twin", f"{name}_other"):
                self.compact(f"{self.database}.{table}", "minor")
            shutil.copytree(self.path(f"{name}_other") / output.name, output)
            self.select_fails("was not written by any commit", name)
            shutil.rmtree(output)
            shutil.copytree(self.path(f"{name}_twin") / output.name, output)
            self.assertEqual(self.ids(name), [1, 2])
            self.compact(f"{self.database}.{name}", "major")
            self.assertEqual(self.ids(name), [1, 2])

    def test_an_output_with_a_hive_3_name_that_is_damaged_before_its_compaction_commits(self):
        for name, stored_as in (("a", "ORC"), ("b", "TEXTFILE")):
            for table in (name, f"{name}_twin"):
                self.sql(f"CREATE TABLE {table} (k int) CLUSTERED BY (k) INTO 2 BUCKETS STORED AS {stored_as} "
                         "TBLPROPERTIES ('skep.compaction.naming'='hive3');"
                         f"INSERT INTO {table} VALUES (1), (2), (3), (4); INSERT INTO {table} VALUES (5), (6), (7), (8)")
            self.compact(f"{self.database}.{name}_twin", "minor")
            output = self.path(name) / "delta_0000001_0000002"
            shutil.copytree(self.path(f"{name}_twin") / output.name, output, ignore=shutil.ignore_patterns("*01", "*1_0"))
            self.select_fails("is missing", name)
            self.fails("is missing", "compact", f"{self.database}.{name}", "--type", "major", "--wait")
            shutil.rmtree(output)
            self.assertEqual(self.ids(name), list(range(1, 9)))

    def test_an_unexpected_output_is_listed_with_the_files_that_it_lacks(self):
        for table in ("a", "twin"):
            self.sql(f"CREATE TABLE {table} (k int) CLUSTERED BY (k) INTO 2 BUCKETS TBLPROPERTIES ('skep.compaction.naming'='hive3');"
                     f"INSERT INTO {table} VALUES (1), (2), (3), (4); INSERT INTO {table} VALUES (5), (6), (7), (8)")
        self.compact(f"{self.database}.twin", "major")
        base = self.path("a") / "base_0000002"
        shutil.copytree(self.path("twin") / base.name, base, ignore=shutil.ignore_patterns("*01"))
        self.assertRegex(self.ctl("accept-files", f"{self.database}.a", "--dry-run"), f"missing +{base}/bucket_00001")

    def test_an_insert_only_delta_with_a_hive_3_name_is_not_taken_for_a_batch(self):
        self.sql("CREATE TABLE a (k int) STORED AS TEXTFILE TBLPROPERTIES ('skep.compaction.naming'='hive3');"
                 "INSERT INTO a VALUES (1); INSERT INTO a VALUES (2)")
        self.compact(f"{self.database}.a", "minor")
        with self.one("a", "delta_0000001_0000002/0*").open("a") as file:
            file.write("9\n")
        self.select_fails("bytes instead of", "a")


class OlderReaderTest(FilesCase):
    def test_a_minor_compaction_with_a_hive_3_name_shows_it_no_later_write(self):
        self.sql("CREATE TABLE other (k int)")
        for name, stored_as, first in (("a", "ORC", "a"), ("b", "TEXTFILE", "b"), ("c", "TEXTFILE", "other")):
            self.sql(f"CREATE TABLE {name} (k int) STORED AS {stored_as} TBLPROPERTIES ('skep.compaction.naming'='hive3',"
                     f"'NO_CLEANUP'='true'); INSERT INTO {name} VALUES (1); INSERT INTO {name} VALUES (2)")
            reader = self.start()
            self.send(reader, f"BEGIN; SELECT * FROM {first}")
            self.sql(f"INSERT INTO {name} VALUES (3); ALTER TABLE {name} COMPACT 'minor' AND WAIT")
            self.send(reader, f"INSERT INTO other SELECT sum(k) FROM {name}; COMMIT")
            self.assertEqual(self.ids(name), [1, 2, 3])
            self.one(name, "delta_0000001_0000003" if stored_as == "ORC" else "base_0000003")
        self.assertEqual(self.ids("other"), [3, 3, 3])


class SmallRequestTest(FilesCase):
    daemon_options = (*FilesCase.daemon_options, "--server.max-message", "64KiB")

    def test_a_commit_whose_files_do_not_fit_into_a_request(self):
        rows = ", ".join(f"({k}, {k % 2})" for k in range(4000))
        self.sql("CREATE TABLE a (k int) PARTITIONED BY (p int) CLUSTERED BY (k) INTO 1024 BUCKETS STORED AS TEXTFILE;"
                 f"INSERT INTO a VALUES {rows}")
        self.assertEqual(self.sql("SELECT count(*) FROM a"), [[4000]])
        self.wait_until_recorded("a")


class StalledWriterTest(FilesCase):
    daemon_options = (*FilesCase.daemon_options, "--txn.timeout", "2s", "--txn.reaper-interval", "1s",
                      "--cleaner.aborted-retention", "1s", "--cleaner.trash-retention", "0s")

    def stall(self, table, *options):
        """Starts an ingest and stops it once it has created a file."""
        writer = self.enterContext(subprocess.Popen(
            [SKEPCTL, "ingest", f"{self.database}.{table}", "--format", "csv", *options], env=self.env, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE))
        self.addCleanup(writer.kill)
        assert writer.stdin
        writer.stdin.write("k,p\n" + "".join(f"{k},1\n" for k in range(1000, 20000)))
        writer.stdin.flush()
        wait_for(lambda: any(path.is_file() for path in self.path(table).rglob("*")), "the writer's file")
        writer.send_signal(signal.SIGSTOP)
        return writer

    def wake(self, writer):
        writer.send_signal(signal.SIGCONT)
        _, error = writer.communicate("".join(f"{k},2\n" for k in range(20000, 40000)), timeout=60)
        return error

    def test_writers_of_dropped_tables_leave_the_new_ones_alone(self):
        tables = {"a": ("(k int, p int)", ()), "b": ("(k int) PARTITIONED BY (p int)", ()),
                  "c": ("(k int, p int) STORED AS TEXTFILE", ()), "d": ("(k int, p int)", ("--overwrite",))}
        writers = []
        for name, (definition, options) in tables.items():
            self.sql(f"CREATE TABLE {name} {definition}")
            writers.append(self.stall(name, *options))
        for name in tables:
            self.sql(f"DROP TABLE {name}")
        wait_for(lambda: not any(self.path(name).exists() for name in tables), "the purge")
        for name, (definition, options) in tables.items():
            wait_for(lambda n=name: not self.stored("SELECT 1 FROM dropped_tables", n), "the location")
            self.sql(f"CREATE TABLE {name} {definition};"
                     f"INSERT {'OVERWRITE' if options else 'INTO'} TABLE {name} VALUES (1, 1), (2, 1)")
            self.assertEqual(len(list(self.path(name).rglob("*_0000002*"))), 1, "write id 1 was used again")
        before = {name: sorted(self.path(name).rglob("*")) for name in tables}
        for writer in writers:
            error = self.wake(writer)
            self.assertNotEqual(writer.returncode, 0, error)
        for name in tables:
            self.assertEqual(self.ids(name), [1, 2], name)
            self.assertEqual(sorted(self.path(name).rglob("*")), before[name])

    def test_a_writer_whose_write_id_is_forgotten_does_not_use_it(self):
        self.sql("CREATE TABLE a (k int) PARTITIONED BY (p int)")
        writer = self.stall("a")
        self.sql("INSERT INTO a VALUES (1, 1)")
        wait_for(lambda: not list(self.path("a").glob("*/delta_0000001_*")), "the removal of its files")
        wait_for(lambda: not self.stored("SELECT 1 FROM aborted_write_ids", "a"), "the write id to be forgotten")
        error = self.wake(writer)
        self.assertEqual(list(self.path("a").glob("*/delta_0000001_*")), [])
        # It writes its rows again in a new transaction.
        self.assertEqual(writer.returncode, 0, error)
        self.assertEqual(self.ids("a"), [1, *range(1000, 40000)])
