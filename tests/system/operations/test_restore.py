"""Backups, and restores against a warehouse that has moved on."""

import contextlib
import itertools
import os
import shutil
import sqlite3
import subprocess
from pathlib import Path

from tests.support.daemon.restore_case import RestoreCase
from tests.support.harness import KINDS, wait_for


class RestoreTest(RestoreCase):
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

        self.lose_store()
        self.assertIn("count as committed", self.restore(backup, "--committed", "all"))
        self.assertEqual(self.sql("SELECT ROW__ID, k FROM t ORDER BY k"), before)
        self.assertEqual(self.ids("io"), [1, 2, 3, 4])
        self.assertFalse(self.status()["duties"].get("cleaner"))
        self.assertGreater(int(self.listed_ids()[-1]), newest)
        self.sql("INSERT INTO t VALUES (7)")
        write_ids = [row_id["writeid"] for (row_id,) in self.sql("SELECT ROW__ID FROM t ORDER BY k")]
        self.assertGreater(write_ids[-1], max(write_ids[:-1]))
        self.accept()
        for kind in ("minor", "major"):
            self.compact(f"{self.database}.t", kind)
            self.assertEqual(self.ids(), [1, 3, 4, 6, 7])
        self.assertEqual(len(self.directories()), 1)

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

    def test_previous_store_decides_every_write(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p int); INSERT INTO t VALUES (1, 1), (2, 2);"
                 "CREATE TABLE u (k int) STORED AS TEXTFILE TBLPROPERTIES ('NO_CLEANUP'='true')")
        self.leave_open("INSERT INTO t VALUES (-1, 1), (-2, 3); INSERT INTO u VALUES (-1)")
        backup = self.backup()
        self.sql("INSERT INTO t VALUES (3, 2); INSERT INTO u VALUES (3); BEGIN; INSERT INTO u VALUES (-3); ROLLBACK")
        self.assertIn("t: undecided write ids: 2; none count as committed", self.restore(backup))
        self.assertEqual((self.ids(), self.ids("u")), ([1, 2, 3], [3]))
        self.assertEqual(self.sql("SHOW PARTITIONS t"), [["p=1"], ["p=2"]])

        self.sql("INSERT OVERWRITE TABLE u VALUES (4)")
        self.leave_open("TRUNCATE TABLE t; INSERT OVERWRITE TABLE u VALUES (-4)")
        self.restore(backup)
        self.assertEqual((self.ids(), self.ids("u")), ([1, 2, 3], [4]))
        self.assertIn("to override one, name its write id", self.restore(backup, "--aborted", "all"))
        self.restore(backup, "--aborted", f"{self.database}.t=3")
        self.accept()
        self.assertEqual(self.ids(), [1, 2])

    def test_without_the_previous_store_the_operator_decides(self):
        t, u = f"{self.database}.t", f"{self.database}.u"
        self.sql("CREATE TABLE t (k int); CREATE TABLE u (k int); INSERT INTO u VALUES (1)")
        backup = self.backup()
        self.sql("INSERT INTO t VALUES (1); INSERT INTO t VALUES (2); INSERT INTO u VALUES (2)")
        self.leave_open("INSERT INTO t VALUES (-1); TRUNCATE TABLE u")
        self.lose_store()
        question = self.refusal(backup)
        for line in (f"--aborted {t}=1-3\n", f"--aborted {u}=2\n", f"--aborted {u}=3 (warning: an overwrite"):
            self.assertIn(line, question)
        question = self.refusal(backup, "--committed", "all")
        self.assertEqual([line.split()[3] for line in question.splitlines() if line.startswith("  --")], [f"{u}=3"])
        self.restore(backup, "--committed", "all", "--aborted", f"{t}=3", "--aborted", f"{u}=3")
        self.assertEqual((self.ids(), self.ids("u")), ([1, 2], [1, 2]))
        self.lose_store()
        self.restore(backup, "--aborted", "all", "--committed", t)
        self.accept()
        self.assertEqual((self.ids(), self.ids("u")), ([-1, 1, 2], [1]))

    def test_damaged_old_or_foreign_store_is_not_believed(self):
        self.sql("CREATE TABLE t (k int)")
        backup = self.backup()
        session = self.start()
        self.send(session, "BEGIN; INSERT INTO t VALUES (1)")
        newer = self.backup()
        self.send(session, "COMMIT; INSERT INTO t VALUES (2)")
        store = self.home / "store/skep.db"
        for content in (Path(newer).read_bytes(), Path(backup).read_bytes(), Path(newer).read_bytes()[:9000]):
            self.lose_store()
            store.write_bytes(content)
            self.assertIn(f"--aborted {self.database}.t=1-2\n", self.refusal(backup))
        self.lose_store()
        self.start_daemon()
        self.crash()
        self.assertIn("the backup is of another store", self.refusal(backup))
        self.restore(backup, "--committed", "all")
        self.accept()
        self.assertEqual(self.ids(), [1, 2])

    def test_half_written_files_never_count(self):
        def halve(file):
            os.truncate(file, file.stat().st_size // 2)

        damages = {"half": halve, "empty": lambda file: file.write_bytes(b""), "absent": Path.unlink,
                   "temporary": lambda file: file.rename(file.with_name(f".{file.name}.tmp"))}
        tables = {f"{kind}_{damage}": options for kind, options in KINDS.items() for damage in damages}
        for table, options in tables.items():
            self.ctl("create", "table", f"{self.database}.{table}", "--columns", "k int", "--partitioned-by", "p int",
                     *options)
        backup = self.backup()
        self.leave_open(";".join(f"INSERT INTO {table} VALUES (-1, 1), (-2, 2)" for table in tables))
        self.lose_store()
        for table in tables:
            (delta,) = self.directory(table).glob("p=2/delta*")
            (delta / "_orc_acid_version").unlink(missing_ok=True)
            (file,) = delta.iterdir()
            damages[table.split("_")[1]](file)

        asked = [line.split()[3] for line in self.refusal(backup, "--committed", "all").splitlines()
                 if line.startswith("  --")]
        certain = {"acid_half", "orc_half", "parquet_half", *(f"{kind}_temporary" for kind in KINDS)}
        self.assertCountEqual(asked, [f"{self.database}.{table}=1" for table in tables.keys() - certain])
        self.assertIn("cannot count as committed", self.refusal(backup, "--committed", f"{self.database}.orc_half=1"))
        self.restore(backup, "--committed", "all", *(f"--aborted={ids}" for ids in asked))
        self.accept()
        self.assertEqual(self.sql(";".join(f"SELECT * FROM {table}" for table in tables)), [])

    def test_stream_batch(self):
        table = f"{self.database}.t"
        self.sql("CREATE TABLE t (k int)")
        backup = self.backup()
        ingest = ["ingest", table, "--format", "jsonl", "--commit-every", "1", "--batch-size", "5", "--source", "s"]
        with subprocess.Popen([os.environ["SKEPCTL"], *ingest], env=self.env, stdin=subprocess.PIPE) as stream:
            assert stream.stdin
            stream.stdin.write(b'{"k": 1}\n{"k": 2}\n')
            stream.stdin.flush()
            wait_for(lambda: self.ids() == [1, 2], "two commits")
            stream.kill()
        self.assertIn("3-5; none count", self.restore(backup))
        self.ctl(*ingest, stdin='{"k": 1}\n{"k": 2}\n{"k": 3}\n')
        self.assertEqual(self.ids(), [1, 2, 3])
        self.lose_store()
        self.assertRegex(self.refusal(backup, "--committed", "all"), rf"{table}=1-5\S* \(warning: the files may be")
        self.assertIn("none count as committed", self.restore(backup, "--aborted", "all"))
        self.accept()
        self.assertEqual(self.ids(), [])

    def test_streams_resume_only_after_a_confirmation(self):
        def ingest(name, rows):
            return "ingest", f"{self.database}.{name}", "--source", "s", self.file("k\n" + "".join(f"{k}\n" for k in range(rows)))

        self.sql("CREATE TABLE t (k int); CREATE TABLE unstarted (k int); CREATE TABLE idle (k int)")
        self.ctl(*ingest("t", 1))
        self.ctl(*ingest("idle", 1))
        backup = self.backup()
        self.ctl(*ingest("t", 2))
        self.ctl(*ingest("unstarted", 2))
        self.lose_store()
        self.assertEqual(self.restore(backup, "--committed", "all").count("_meta.restored_writes"), 2)
        self.accept()
        for name, first in ("t", 2), ("unstarted", 1):
            advice = self.fails(f"from write id {first} on", *ingest(name, 3)).split("`")[1]
            self.sql(f"DELETE FROM {name} WHERE ROW__ID.writeid >= {first}")
            self.ctl(*advice.split()[1:])
        for name in "t", "unstarted", "idle":
            self.ctl(*ingest(name, 3))
            self.assertEqual(self.ids(name), [0, 1, 2])

    def test_compaction_shows_that_its_inputs_committed(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p int)")
        backup = self.backup()
        self.sql("INSERT INTO t VALUES (1, 1), (2, 2); INSERT INTO t VALUES (3, 1)")
        self.compact(f"{self.database}.t/p=1", "major")
        self.lose_store()
        self.restore(backup)
        self.accept()
        self.assertEqual(self.ids(), [1, 2, 3])

    def test_compaction_that_nothing_depends_on_is_discarded(self):
        self.sql("CREATE TABLE t (k int) TBLPROPERTIES ('NO_CLEANUP'='true');"
                 "INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)")
        backup = self.backup()
        self.ctl("compact", f"{self.database}.t", "--type", "major", "--wait")
        self.lose_store()
        (output,) = self.directory().glob("base_*/bucket_*")
        output.unlink()
        self.restore(backup)
        self.accept()
        self.assertEqual(self.ids(), [1, 2])

    def test_no_id_is_issued_twice(self):
        self.sql("CREATE TABLE t (k int)")
        backup = self.backup()
        issued = [(0, 0)]
        for lose in (False, False, True, True, False):
            self.sql("INSERT INTO t VALUES (1)")
            ((row_id,),) = self.sql("SELECT ROW__ID FROM t")
            issued.append((row_id["writeid"], int(self.listed_ids()[-1])))
            self.assertTrue(all(new > old for old, new in zip(*issued[-2:])), issued)
            self.crash()
            shutil.rmtree(self.directory() / self.directories()[0])
            if lose:
                self.lose_store()
            self.restore(backup, *([] if lose else ["--aborted", f"{self.database}.t={row_id['writeid']}"]))
        self.accept()

    def test_old_backup_after_write_ids_have_jumped(self):
        self.sql("CREATE TABLE t (k int)")
        backup = self.backup()
        for key in (1, 2):
            self.sql(f"INSERT INTO t VALUES ({key})")
            self.lose_store()
            self.restore(backup, "--committed", "all")
        self.accept()
        self.assertEqual(self.ids(), [1, 2])
        with contextlib.closing(sqlite3.connect(f"file:{self.backup()}?mode=ro", uri=True)) as store:
            (aborted,) = store.execute("SELECT max(last_write_id - first_write_id) FROM aborted_write_ids").fetchone()
        self.assertLess(aborted, 20_000)

    def test_surviving_client_cannot_commit(self):
        self.sql("CREATE TABLE t (k int)")
        backup = self.backup()
        session = self.start()
        self.send(session, "BEGIN; INSERT INTO t VALUES (-1)")
        self.restore(backup)
        self.assertIn("TXN_ABORTED", session.communicate("COMMIT;", timeout=60)[1])
        self.assertEqual(self.ids(), [])
        self.accept()

    def test_surviving_client_is_told_no_outcome_after_the_store_was_lost(self):
        self.sql("CREATE TABLE t (k int)")
        before, after = self.start(), self.start()
        self.send(before, "BEGIN; INSERT INTO t VALUES (-1)")
        backup = self.backup()
        self.send(after, "BEGIN; INSERT INTO t VALUES (-2)")
        self.lose_store()
        self.restore(backup, "--aborted", "all")
        self.restore(backup)  # what was lost stays so
        for session in (before, after):
            self.assertIn("was lost with the server's store", session.communicate("COMMIT;", timeout=60)[1])
            self.assertNotEqual(session.returncode, 0)
        self.assertEqual(self.ids(), [])
        self.accept()

    def test_unused_ids_of_a_batch_in_the_backup_are_not_asked_about(self):
        self.sql("CREATE TABLE t (k int)")
        self.ctl("ingest", f"{self.database}.t", "--commit-every", 1, "--batch-size", 5, stdin="k\n1\n2\n")
        backup = self.backup()
        self.lose_store()
        self.restore(backup)
        self.accept()
        self.assertEqual(self.ids(), [1, 2])

    def test_a_compaction_counts_if_a_needed_one_has_read_its_output(self):
        self.sql("CREATE TABLE t (k int) TBLPROPERTIES ('NO_CLEANUP'='true');"
                 "INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)")
        backup = self.backup()
        self.sql("ALTER TABLE t COMPACT 'minor' AND WAIT; INSERT INTO t VALUES (3);"
                 "ALTER TABLE t COMPACT 'major' AND WAIT; DELETE FROM t WHERE k = 1")
        self.lose_store()
        self.restore(backup, "--committed", "all")
        # Removed as aborted, the merged delta would take along the proof that its inputs are in the base.
        self.assertNotIn("aborted", self.ctl("show", "deltas", f"{self.database}.t"))
        self.accept()
        self.sql("ALTER TABLE t UNSET TBLPROPERTIES ('NO_CLEANUP'); ALTER TABLE t COMPACT 'major' AND WAIT")
        wait_for(lambda: len(self.directories()) == 1, "the cleaner")
        self.assertEqual(self.ids(), [2, 3])

    def test_a_rebalance_is_asked_about_until_its_inputs_are_gone(self):
        self.sql("CREATE TABLE t (k int) TBLPROPERTIES ('NO_CLEANUP'='true'); INSERT INTO t VALUES (1), (2); INSERT INTO t VALUES (3);"
                 "CREATE TABLE cleaned AS SELECT 1 AS k")
        backup = self.backup()
        self.compact(f"{self.database}.cleaned", "rebalance")
        self.ctl("compact", f"{self.database}.t", "--type", "rebalance", "--wait")
        self.sql("DELETE FROM t WHERE k = 2")
        self.lose_store()
        question = self.refusal(backup, "--committed", "all")
        self.assertIn(f"{self.database}.t=3 (warning: an overwrite, truncate or dropped partition, or a rebalance)", question)
        self.assertNotIn("cleaned", question)
        self.restore(backup, "--committed", "all", "--committed", f"{self.database}.t=3")
        self.accept()
        self.assertEqual((self.ids(), self.ids("cleaned")), ([1, 3], [1]))

    def test_the_rebalance_of_an_earlier_release_before_a_delete_is_asked_about(self):
        for committed, marked in itertools.product((True, False), repeat=2):
            name = f"t{int(committed)}{int(marked)}"
            table = f"{self.database}.{name}"
            self.sql(f"CREATE TABLE {name} (k int) TBLPROPERTIES ('NO_CLEANUP'='true');"
                     f"INSERT INTO {name} VALUES (0), (1), (2), (3); UPDATE {name} SET k = k + 1")
            backup = self.backup()
            # Such a base has the name of a major compaction's, and all its rows have the last write id.
            self.ctl("compact", table, "--type", "major", "--wait")
            (output,) = self.directory(name).glob("base_*")
            if marked:
                (output / "_skep_rebalance").touch()
            else:  # as release 0.2.0 wrote it
                (output / "_skep_outputs").unlink()
            self.sql(f"DELETE FROM {name} WHERE k = 2")
            self.lose_store()
            answer = f"{table}=v{int(output.name.split('_v')[1])}"
            self.assertIn(answer, self.refusal(backup, "--committed", "all"))
            self.assertIn("not a rebalance in doubt", self.refusal(backup, "--committed", answer + "0"))
            self.assertIn("choose one", self.refusal(backup, "--committed", answer, "--aborted", answer))
            self.restore(backup, "--committed", "all", "--committed" if committed else "--aborted", answer)
            self.assertEqual(output.name in self.ctl("sql", f"SELECT INPUT__FILE__NAME FROM {table}"), committed)
            self.accept()
            self.assertEqual(self.ids(name), [1, 3, 4])

    def test_a_table_that_was_created_again_gets_its_later_definition(self):
        self.sql("CREATE TABLE t (k int) STORED AS TEXTFILE; INSERT INTO t VALUES (1)")
        backup, directory = self.backup(), self.directory()
        self.sql("DROP TABLE t")
        wait_for(lambda: self.status()["pendingPurgeCount"] == "0", "the purge")
        self.sql("CREATE TABLE t (name string, k int) STORED AS PARQUET; INSERT INTO t VALUES ('a', 2)")
        self.assertEqual(self.directory(), directory)
        self.restore(backup)
        self.accept()
        self.assertEqual(self.sql("SELECT * FROM t"), [["a", 2]])

    def test_a_table_that_was_created_again_is_reported_if_only_the_backup_is_left(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1); CREATE TABLE c (k int);"
                 "INSERT INTO c VALUES (1); INSERT INTO c VALUES (2)")
        backup, table = self.backup(), f"{self.database}.t"
        self.compact(f"{self.database}.c", "major")
        self.sql("DROP TABLE t")
        wait_for(lambda: self.status()["pendingPurgeCount"] == "0", "the purge")
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (2)")
        self.lose_store()
        report = self.restore(backup, "--committed", "all")
        self.assertIn(f"{self.directory()}/delta_0000001_0000001_0000 is missing", report)
        self.assertEqual(report.count("reads are refused"), 1)
        self.accept()
        self.fails("delta_0000001_0000001_0000", "read", table)
        self.ctl("drop", "table", table, "--yes")
        self.ctl("register", "table", table, self.directory())
        self.assertEqual(self.ids(), [2])

    def test_the_loss_of_a_later_partition_is_noticed(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p int); INSERT INTO t VALUES (1, 1)")
        backup = self.backup()
        self.sql("INSERT INTO t VALUES (2, 1), (3, 2)")
        (self.directory() / "p=2").rename(self.home / "lost")
        self.restore(backup)
        self.fails("p=2", "read", f"{self.database}.t")
        (self.home / "lost").rename(self.directory() / "p=2")
        self.accept()
        self.assertEqual(self.ids(), [1, 2, 3])

    def test_later_tables_come_from_the_previous_store(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        backup = self.backup()
        self.sql("ALTER TABLE t RENAME TO old; CREATE TABLE t (k int) PARTITIONED BY (p int);"
                 "INSERT INTO t VALUES (2, 1); BEGIN; INSERT INTO t VALUES (-1, 1); ROLLBACK;"
                 "INSERT INTO t VALUES (3, 1); ALTER TABLE t PARTITION (p=1) COMPACT 'major' AND WAIT;"
                 "CREATE TABLE n (k int); CREATE MATERIALIZED VIEW v AS SELECT k FROM t")
        ingest = ("ingest", f"{self.database}.n", "--source", "s")
        self.ctl(*ingest, stdin="k\n4\n")
        self.send(self.start(), "BEGIN; INSERT INTO n VALUES (-2)")
        self.assertIn("Nothing goes back", self.restore(backup))
        self.accept()
        self.ctl(*ingest, stdin="k\n4\n5\n")
        self.assertEqual([self.ids(name) for name in ("old", "t", "n", "v")], [[1], [2, 3], [4, 5], [2, 3]])

    def test_write_ids_of_a_table_that_the_backup_lacks_are_not_issued_again(self):
        self.sql("CREATE TABLE t (k int)")
        backup = self.backup()
        self.sql("CREATE TABLE newer (k int); INSERT INTO newer VALUES (1); INSERT INTO newer VALUES (2)")
        self.lose_store()
        shutil.rmtree(max(self.directory("newer").glob("delta_*")))  # as if its writer had yet to create it
        self.restore(backup)
        self.accept()
        self.ctl("register", "table", f"{self.database}.newer", self.directory("newer"))
        self.sql("INSERT INTO newer VALUES (3)")
        (old, new) = self.sql("SELECT k, ROW__ID.writeid FROM newer ORDER BY k")
        self.assertEqual((old[0], new[0]), (1, 3))
        self.assertGreater(new[1], 2)

    def test_files_that_a_surviving_writer_adds_stay_invisible(self):
        self.sql("CREATE TABLE t (k int)")
        backup = self.backup()
        self.leave_open("INSERT INTO t VALUES (-1)")
        self.lose_store()
        (delta,) = self.directories()
        late = (self.directory() / delta).rename(self.home / delta)
        self.restore(backup)
        late.rename(self.directory() / delta)
        self.assertEqual(self.ids(), [])
        self.accept()

    def test_incomplete_file_counts_as_aborted(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        backup = self.backup()
        self.send(self.start(), "BEGIN; INSERT INTO t VALUES (-1)")
        (file,) = (self.home / f"warehouse/{self.database}.db/t").glob("delta_0000002*/bucket*")
        file.write_bytes(file.read_bytes()[:100])
        self.lose_store()
        self.assertIn("counts as aborted", self.restore(backup))
        self.accept()
        self.assertEqual(self.ids(), [1])

    def recreate_after_backup(self):
        """Write id 1 is aborted in the backup, and another table is now at the same path."""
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
        self.restore(backup)
        self.accept()
        self.assertEqual(self.ids(), [1, 2])

    def test_old_abort_is_asked_about_if_its_write_id_has_files(self):
        self.sql("CREATE TABLE t (k int); BEGIN; INSERT INTO t VALUES (-1); ROLLBACK")
        backup = self.backup()
        self.sql("CREATE TABLE newer (k int); INSERT INTO newer VALUES (1); INSERT INTO newer VALUES (2)")
        self.lose_store()
        shutil.rmtree(self.directory())
        self.directory("newer").rename(self.directory())
        self.assertIn(f"--aborted {self.database}.t=1 (warning: known to have aborted", self.refusal(backup))
        self.restore(backup, "--committed", f"{self.database}.t=1", "--committed", "all")
        self.accept()
        self.compact(f"{self.database}.t", "major")
        self.assertEqual(self.ids(), [1, 2])

    def test_old_abort_does_not_hide_compacted_rows_of_a_new_table(self):
        backup = self.recreate_after_backup()
        self.compact(f"{self.database}.t", "major")
        self.lose_store()
        self.restore(backup)
        self.accept()
        self.assertEqual(self.ids(), [1, 2])

    def test_confirmed_abort_stays_invisible(self):
        self.sql("CREATE TABLE t (k int) TBLPROPERTIES ('NO_CLEANUP'='true'); INSERT INTO t VALUES (1);"
                 "BEGIN; INSERT INTO t VALUES (-1); ROLLBACK")
        backup = self.backup()
        self.lose_store()
        self.restore(backup, "--aborted", f"{self.database}.t=2")
        self.accept()
        self.assertEqual(self.ids(), [1])

    def test_stale_files_in_a_reused_copy_are_set_aside(self):
        copy = self.home / "reused"

        def update_copy():
            shutil.copytree(self.directory().parent, copy, dirs_exist_ok=True)

        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p int); INSERT INTO t VALUES (1, 1); INSERT INTO t VALUES (2, 1);"
                 "CREATE TABLE purged (k int); INSERT INTO purged VALUES (-1); CREATE TABLE streamed (k int)")
        self.compact(f"{self.database}.t/p=1", "minor")
        self.ctl("ingest", f"{self.database}.streamed", "--commit-every", 1, "--batch-size", 2, stdin="k\n1\n2\n")
        update_copy()
        self.sql("DELETE FROM t WHERE k = 2; INSERT INTO t VALUES (3, 1); DROP TABLE purged")
        self.compact(f"{self.database}.t/p=1", "major")
        self.sql("INSERT INTO t VALUES (4, 1)")
        self.compact(f"{self.database}.t/p=1", "major")
        wait_for(lambda: self.status()["pendingPurgeCount"] == "0", "the purge")
        self.sql("CREATE TABLE purged (k int); INSERT INTO purged VALUES (5)")
        backup = self.backup()
        self.sql("INSERT INTO t VALUES (6, 1), (7, 2)")
        self.lose_store()
        stale = [*copy.glob("t/p=1/delta_*"), *copy.glob("purged/delta_*")]
        (batch,) = copy.glob("streamed/delta_*/bucket_00000")
        stale.append(batch.with_name("bucket_00000_flush_length"))
        stale[-1].write_bytes(bytes(8))
        stale.append(Path(shutil.copy(batch, copy / "purged/000000_0")))
        shutil.copytree(copy, self.directory().parent, dirs_exist_ok=True)
        stale = [self.directory().parent / path.relative_to(copy) for path in stale]

        self.assertEqual(self.try_restore(backup, "--committed", "all", "--dry-run").stdout.count("is set aside"), 4)
        self.assertTrue(all(path.exists() for path in stale))
        report = self.restore(backup, "--committed", "all")
        for path in stale:
            self.assertIn(f"{path} is not in the record", report)
            self.assertEqual(len(list(self.directory().parent.glob(f"**/.skep-trash/set-aside/**/{path.name}"))), 1)
        self.accept()
        self.assertEqual([self.ids(name) for name in ("t", "purged", "streamed")], [[1, 3, 4, 6, 7], [5], [1, 2]])

    def test_stale_files_stay_if_they_may_be_the_last_copy(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)")
        copy = shutil.copytree(self.directory(), self.home / "inputs")
        self.compact(f"{self.database}.t", "major")
        backup = self.backup()
        self.lose_store()
        shutil.rmtree(self.directory())
        copy.rename(self.directory())
        self.assertIn(f"run `skepctl repair {self.database}.t`", self.restore(backup))
        self.accept()
        self.assertEqual(len(self.directories()), 2)
        self.assertEqual(self.ids(), [1, 2])

    def test_later_outputs_with_hive_3_names_are_not_stale(self):
        for kind in ("minor", "major"):
            self.sql(f"CREATE TABLE {kind} (k int) TBLPROPERTIES ('skep.compaction.naming'='hive3');"
                     f"INSERT INTO {kind} VALUES (1); INSERT INTO {kind} VALUES (2)")
        backup = self.backup()
        for kind in ("minor", "major"):
            self.compact(f"{self.database}.{kind}", kind)
        self.lose_store()
        self.assertNotIn("not in the record", self.restore(backup))
        self.accept()
        self.assertEqual((self.ids("minor"), self.ids("major")), ([1, 2], [1, 2]))

    def test_created_and_dropped_tables_are_reported(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        backup = self.backup()
        self.sql("CREATE TABLE newer (k int); DROP TABLE t")
        wait_for(lambda: not (self.home / f"warehouse/{self.database}.db/t").exists(), "the purge")
        self.restore(backup)
        self.assertEqual(self.sql("SHOW TABLES"), [["newer"]])
        self.lose_store()
        self.assertIn("directory is missing; mount it", self.refusal(backup, "--committed", "all"))
        report = self.restore(backup, "--aborted", f"{self.database}.t")
        self.assertIn(".db/newer belongs to no known table", report)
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
        self.assertEqual(self.ids(), [1, 2])

    def test_interrupted_restore_keeps_the_previous_store_together(self):
        self.sql("CREATE TABLE t (k int)")
        backup = self.backup()
        self.sql("INSERT INTO t VALUES (1)")
        self.crash()
        store = self.home / "store"
        files = {path.name for pattern in ("skep.db", "skep.db-log.*") for path in store.glob(pattern)}
        aside = store / "skep.db-replaced-earlier"
        aside.mkdir()
        (store / "skep.db-restoring").write_text(str(aside))
        (store / "skep.db").rename(aside / "skep.db")
        self.assertIn(f"The previous store is in {aside}.", self.restore(backup))
        self.accept()
        self.assertLessEqual(files, {path.name for path in aside.iterdir()})
        self.assertEqual(self.ids(), [1])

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
            ([backup, "--committed", "d.absent"], "no transactional table d.absent"),
            ([backup, "--committed", "all", "--aborted", "all"], "choose one"),
            ([backup, "--committed", f"{self.database}.t=2", "--aborted", f"{self.database}.t=2"], "choose one"),
            ([backup, "--aborted", f"{self.database}.t=x"], "expected DB.TABLE=5,7-9"),
        ):
            with self.subTest(arguments):
                done = self.try_restore(*arguments)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stderr)
        self.assertIn("nothing was changed", self.try_restore(backup, "--dry-run").stdout)
        self.assertTrue((self.home / "store/skep.db").read_bytes() == store)
        self.start_daemon()
        self.assertEqual(self.ids(), [1])

    def test_old_backups_are_removed_and_other_files_stay(self):
        other = Path(self.backup()).parent / "notes.txt"
        other.touch()
        made = [self.backup() for _ in range(5)]
        self.assertEqual({str(path) for path in other.parent.iterdir() if path.is_file()}, {*made[2:], str(other)})
        generations = other.parent.glob("archive-*/*/base-*")
        self.assertLessEqual({Path(path).name for path in made[2:]}, {mark.read_text() for mark in generations})

    def test_clean_stop_checkpoints_beside_an_idle_reader(self):
        with contextlib.closing(sqlite3.connect(f"file:{self.home}/store/skep.db?mode=ro", uri=True)) as reader:
            reader.execute("SELECT count(*) FROM tables").fetchall()
            self.sql("CREATE TABLE checkpointed (k int)")
            self.stop_daemon()
            copy = shutil.copy(self.home / "store/skep.db", self.home / "copy.db")
        self.start_daemon()
        with contextlib.closing(sqlite3.connect(copy)) as store:
            self.assertIn(("checkpointed",), store.execute("SELECT table_name FROM tables").fetchall())
