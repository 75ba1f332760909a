"""`skepctl replicate` and `skepctl promote` between two daemons."""

import json
import os
import re
import shutil
import signal
import subprocess

from tests.support.daemon.replica_case import ReplicaCase, Site
from tests.support.harness import SKEPCTL, json_lines, wait_for


class AllDatabases(ReplicaCase):
    def test_all_are_replicated_and_promoted(self):
        self.sql("CREATE TABLE t (k int); CREATE DATABASE second; CREATE TABLE second.u (k int); INSERT INTO second.u VALUES (1);"
                 f"CREATE DATABASE third; CREATE EXTERNAL TABLE third.x (k int) LOCATION '{self.home}/x'")
        self.target.ctl("sql", "CREATE DATABASE own; CREATE TABLE own.t (k int)")
        self.target.fails("names no table", "promote", "*.*", "--yes")
        self.ctl("replicate", "*.*", "--to", self.target.env["SKEP_ENDPOINT"])
        self.assertEqual(set(json.loads(self.target.ctl("promote", "*.*", "--yes", "--json"))["tables"]), {self.table, "second.u"})
        self.target.assert_rows("second.u", [{"k": 1}])


class Following(ReplicaCase):
    def test_only_what_is_new_is_copied_and_replaced_files_are_cleaned(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p int); INSERT INTO t VALUES (1, 1), (2, 1), (3, 2)")
        self.assertEqual(self.replicate("--dry-run"), {"t": ("created", 2)})
        self.assertFalse(self.target.place.exists())
        self.assertEqual(self.assert_mirrored(), {"t": ("created", 2)})
        self.assertEqual(self.replicate(), {"t": ("unchanged", 0)})
        self.sql("UPDATE t SET k = 4 WHERE k = 1")
        self.assertEqual(self.assert_mirrored(), {"t": ("updated", 2)})
        self.sql("INSERT INTO t VALUES (5, 1)")
        for kind, files in (("minor", 2), ("major", 1), ("rebalance", 1)):
            self.compact(f"{self.table}/p=1", kind)
            self.assertEqual(self.assert_mirrored(), {"t": ("updated", files)}, kind)
        self.target.await_cleaning()
        self.assertEqual([path.name[:12] for path in self.target.place.glob("p=1/[bd]*")], ["base_0000004"])
        self.assertEqual(self.target.operations(), ["REPLICATE"] * 4)
        self.assertEqual([self.target.at(version) for version in (0, 1)], [self.at(1), self.at(2)])
        self.target.refused("received", "SELECT * FROM table_changes('t', 0, 1)")
        self.target.ctl("check", self.target.place)

    def test_a_transaction_appears_whole_however_late_it_commits(self):
        self.sql("CREATE TABLE t (k int); CREATE TABLE u (k int) STORED AS PARQUET")
        slow, failing = self.start(), self.start()
        self.send(slow, "BEGIN; INSERT INTO t VALUES (1); INSERT INTO u VALUES (1)")
        self.send(failing, "BEGIN; INSERT INTO t VALUES (2)")
        self.sql("INSERT INTO t VALUES (3); INSERT INTO u VALUES (3)")
        self.assert_mirrored("t", "u")
        self.target.crash()
        self.target.start_daemon()
        reader, both = self.target.start(), "SELECT k FROM t UNION ALL SELECT k FROM u ORDER BY k"
        self.assertEqual(self.target.send(reader, "START TRANSACTION READ ONLY; " + both), [[3], [3]])
        self.send(slow, "COMMIT")
        self.send(failing, "ROLLBACK")
        self.sql("INSERT INTO t VALUES (4)")
        self.assert_mirrored("t", "u")
        self.assertEqual(self.target.sql(both), [[1], [1], [3], [3], [4]])
        self.assertEqual(self.target.send(reader, both), [[3], [3]])

    def test_definitions_follow(self):
        self.sql("""CREATE TABLE t (k int PRIMARY KEY DISABLE) CLUSTERED BY (k) INTO 2 BUCKETS; INSERT INTO t VALUES (1);
                    CREATE TABLE u (k int REFERENCES t (k) DISABLE, s string DEFAULT 'x'); INSERT INTO u (k) VALUES (1);
                    CREATE TABLE gone AS SELECT 1 AS k; CREATE EXTERNAL TABLE outside (k int);
                    CREATE VIEW v AS SELECT k FROM t; CREATE MATERIALIZED VIEW m AS SELECT count(*) AS n FROM t""")
        self.assertEqual(self.assert_mirrored("t", "u", "m")["outside"], ("skipped", 0))
        self.sql("INSERT INTO t VALUES (2)")
        self.replicate()
        self.assertEqual(self.target.sql("SELECT count(*) AS n FROM t; SELECT n FROM m; SELECT max(k) FROM v"), [[2], [1], [2]])
        self.sql("""DROP MATERIALIZED VIEW m; DROP VIEW v; DROP TABLE gone; CREATE TABLE gone AS SELECT 'new' AS s;
                    ALTER TABLE t ADD COLUMNS (n int); ALTER TABLE u SET TBLPROPERTIES ('team' = 'a');
                    ALTER TABLE t RENAME TO w; ALTER TABLE u RENAME TO t; ALTER TABLE w RENAME TO u""")
        outcomes = self.assert_mirrored("t", "u", "gone")
        self.assertEqual([outcomes[name] for name in "tumv"], [("updated", 0)] * 2 + [("dropped", 0)] * 2)
        self.target.crash()
        self.target.start_daemon()
        self.assertEqual(self.target.names_of_tables(), ["gone", "t", "u"])
        for name in ("t", "u"):
            source, copy = ([line for (line,) in site.sql(f"SHOW CREATE TABLE {name}") if "/warehouse/" not in line]
                            for site in (self, self.target))
            self.assertEqual(copy, source)
        self.assertEqual(set(self.replicate().values()), {("unchanged", 0), ("skipped", 0)})

    def test_its_past_keeps_the_values_of_a_column_that_the_source_has_dropped(self):
        self.sql("CREATE TABLE t (k int, v string); INSERT INTO t VALUES (1, 'a')")
        self.replicate()
        self.sql("ALTER TABLE t REPLACE COLUMNS (k int)")
        self.clean()
        self.sql("ALTER TABLE t ADD COLUMNS (v string)")
        self.assert_mirrored()
        self.target.await_cleaning()
        self.assertEqual([self.target.at(0), self.target.at(1)], [[[1, "a"]], [[1, None]]])
        self.promote()
        self.assertEqual(self.target.sql("ALTER TABLE t EXECUTE ROLLBACK(0); SELECT * FROM t"), [[1, "a"]])

    def test_partitions_that_are_dropped_and_come_back(self):
        self.sql("""CREATE TABLE t (k int) PARTITIONED BY (p int) TBLPROPERTIES ('skep.history.retention' = '0s');
                    INSERT INTO t VALUES (1, 1), (2, 2), (3, 3), (4, 4); ALTER TABLE t ADD PARTITION (p = 5)""")
        self.assert_mirrored()
        self.sql("ALTER TABLE t DROP PARTITION (p = 1), PARTITION (p = 2), PARTITION (p = 5); TRUNCATE TABLE t PARTITION (p = 3)")
        self.ctl("erase", self.table, "--where", "false", "--yes")
        wait_for(lambda: not (self.place / "p=2").exists(), "the purge")
        self.sql("INSERT INTO t VALUES (5, 2); INSERT OVERWRITE TABLE t PARTITION (p = 4) VALUES (6)")
        self.assert_mirrored()
        self.assertEqual(self.replicate(), {"t": ("unchanged", 0)})
        self.sql("INSERT INTO t VALUES (7, 1)")
        self.assert_mirrored()
        self.assertEqual(self.target.ids(), [5, 6, 7])
        wait_for(lambda: not (self.target.place / "p=5").exists(), "the replica's purge")

    def test_a_stream_is_followed_and_goes_on_after_the_promotion(self):
        self.sql("CREATE TABLE t (k int)")
        rows = [{"k": k} for k in range(8)]
        ingest = ["ingest", self.table, "--source", "feed", "--commit-every", "2", "--batch-size", "5"]
        with subprocess.Popen([SKEPCTL, *ingest], env=self.env, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                              bufsize=0) as stream:
            for count in (2, 4):
                stream.stdin.write(json_lines(rows[count - 2:count]).encode())
                wait_for(lambda count=count: len(self.ids()) == count, "a commit")
                self.assertEqual(self.assert_mirrored()["t"][1], 1)
            self.promote()
        self.target.ctl(*ingest, stdin=json_lines(rows))
        self.target.clean()
        self.assertEqual(self.target.ids(), list(range(8)))

    def test_tables_that_hive_wrote(self):
        names = []
        fixtures = self.fixture("hive-written")
        for ids in sorted(fixtures.glob("*/[ehj]-*/[12478]-*/writeids.txt")):
            fixture, (text,) = ids.parent, re.findall(r"ValidWriteIdList: (.*)", ids.read_text())
            name = "h" + re.sub(r"\W", "_", str(fixture.relative_to(fixtures)))
            if re.search("cleaned|_bucketed", name) or text.split(":")[3] or not (fixture / "table").is_dir():
                continue
            names.append(name)
            place = self.writable_copy(fixture / "table", self.directory(name))
            self.ctl("register", "table", f"{self.database}.{name}", place, "--ddl", fixture / "ddl.sql",
                     "--write-ids", text, "--txns", "all")
        self.assert_mirrored(*names)
        converted = "h4_1_0_h_converted_unbucketed_2_writes"
        self.compact(f"{self.database}.{converted}", "major")
        self.assertEqual([name for name, (outcome, _) in self.assert_mirrored(converted).items() if outcome != "unchanged"], [converted])
        self.target.await_cleaning()
        self.assertTrue(all(path.startswith("base_") for path in self.data_files(self.target.directory(converted))))

    def test_a_commit_that_exceeds_one_request(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p string, q string, r int); CREATE TABLE u AS SELECT 1 AS k")
        self.sql("ALTER TABLE t ADD " + " ".join(f"PARTITION (p='{'p' * 240}', q='{'q' * 240}', r={r})" for r in range(1200)))
        self.assert_mirrored("t", "u")

    def test_every_goes_on_through_a_restart_until_ctrl_c(self):
        self.sql("CREATE TABLE t AS SELECT 1 AS k")
        process = self.start_replication("--every", "100ms")
        wait_for(lambda: self.target.try_sql("SELECT k FROM t").returncode == 0, "the first copy")
        for site, key in ((self, 2), (self.target, 3)):
            site.crash()
            site.start_daemon()
            self.sql(f"INSERT INTO t VALUES ({key})")
            wait_for(lambda key=key: key in self.target.ids(), "the next copy")
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(), 0)


class Guards(ReplicaCase):
    def test_only_a_promoted_replica_can_be_changed(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p int); INSERT INTO t VALUES (1, 1), (2, 1)")
        self.send(self.start(), "BEGIN; INSERT INTO t VALUES (3, 1)")
        self.replicate()
        changes = ("INSERT INTO t VALUES (4, 1)", "DELETE FROM t WHERE k = 1", "ALTER TABLE t ADD PARTITION (p = 2)",
                   "ALTER TABLE t DROP PARTITION (p = 2)", "ALTER TABLE t ADD COLUMNS (n int)",
                   "ALTER TABLE t SET TBLPROPERTIES ('a' = 'b')", "ALTER TABLE t ADD CONSTRAINT c UNIQUE (k) DISABLE",
                   "ALTER TABLE t PARTITION (p = 1) COMPACT 'major' AND WAIT", "ALTER TABLE t RENAME TO kept")
        for statement in changes:
            self.target.refused("it is a replica", statement.replace("DROP PARTITION (p = 2)", "DROP PARTITION (p = 1)"))
        (file,) = self.target.place.glob("p=1/delta*/bucket*")
        file.rename(self.home / "aside")
        self.target.fails(f"skepctl repair {self.table}", "accept-files", self.table, "--yes")
        (self.home / "aside").rename(file)
        self.target.fails("it is a replica", "set", "properties", self.table, "_meta.skep.replica=")
        self.fails("skepctl replicate", "set", "properties", self.table, "_meta.skep.replica=1/1/1")
        self.fails("names no replica", "promote", self.table, "--yes")
        self.target.ctl("export", self.table, self.home / "export")
        self.target.sql(f"ANALYZE TABLE t COMPUTE STATISTICS; IMPORT TABLE u FROM '{self.home}/export'; DELETE FROM u")
        self.promote()
        self.replication_fails("was promoted; rename it there")
        self.target.sql(";".join(changes))
        self.assertEqual(self.target.ids("kept"), [2, 4])
        self.assert_mirrored()

    def test_mistakes_in_the_command(self):
        self.replication_fails("names no table of the source")
        self.sql("CREATE TABLE t (k int)")
        self.fails("own store", "replicate", self.table, "--to", self.env["SKEP_ENDPOINT"])
        error = self.try_ctl("replicate", self.table, "--to", f"unix:{self.home}/nowhere", "--timeout", "1s").stderr
        self.assertIn(f"on the target unix:{self.home}/nowhere", error)
        self.assertNotIn("--endpoint", error)
        self.fails("neither DB.TABLE nor DB.*", "replicate", "*", "--to", self.target.env["SKEP_ENDPOINT"])

    def test_damage_is_not_copied_and_a_missing_mount_drops_nothing(self):
        self.sql("CREATE TABLE t AS SELECT 1 AS k; CREATE TABLE u AS SELECT 1 AS k")
        self.replicate()
        self.sql("BEGIN; INSERT INTO t VALUES (2); INSERT INTO u VALUES (2); COMMIT")
        (file,) = self.directory("u").glob("delta_0000002*/bucket*")
        intact = file.read_bytes()
        file.write_bytes(intact[:20] + bytes([intact[20] ^ 1]) + intact[21:])
        self.replication_fails("checksum")
        file.write_bytes(intact)
        self.ctl("check", self.directory("u"))  # the round has told the daemon of the damage
        for site in (self, self.target):
            root = site.home / "warehouse"
            root.rename(site.home / "unmounted")
            root.mkdir()
            self.replication_fails("mount")
            root.rmdir()
            (site.home / "unmounted").rename(root)
            wait_for(lambda site=site: site.try_sql("SELECT k FROM t").returncode == 0, "the mount")
        self.assertEqual((self.target.ids("t"), self.target.ids("u")), ([1], [1]))
        self.assertEqual(self.assert_mirrored("t", "u"), {"t": ("updated", 0), "u": ("updated", 1)})

    def test_files_that_the_source_gives_up(self):
        self.sql("CREATE TABLE t AS SELECT 1 AS k; INSERT INTO t VALUES (2)")
        self.replicate()
        lost = next(self.place.glob("delta_0000002*"))
        shutil.rmtree(lost)
        advice = f"the replica at {self.target.env['SKEP_ENDPOINT']} may have the last good copy"
        self.fails(advice, "doctor")
        shutil.copytree(self.target.place / lost.name, lost)
        wait_for(lambda: self.try_sql("SELECT k FROM t").returncode == 0, "the repair")
        shutil.rmtree(lost)
        self.assertIn(advice, self.try_ctl("accept-files", self.table, "--yes").stderr)
        self.replication_fails("To keep them, promote and rename it; the table is then copied again")
        self.promote()
        self.target.sql("ALTER TABLE t RENAME TO saved")
        self.assert_mirrored()
        self.assertEqual(self.target.ids("saved"), [1, 2])
        self.target.sql("DROP TABLE t")
        self.assert_mirrored()

    def test_a_repair_that_undoes_a_compaction_without_loss(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1), (2); INSERT INTO t VALUES (3)")
        for k, kind in enumerate(("minor", "major", "rebalance"), 4):
            with self.subTest(kind):
                self.compact(self.table, kind)
                self.assert_mirrored()
                next(self.place.glob("base_*/bucket_00000" if kind == "rebalance" else "*_v*/bucket_00000")).unlink()
                self.assertIn("replicas can follow", self.ctl("repair", self.table, "--yes"))
                self.assert_mirrored()
                self.sql(f"INSERT INTO t VALUES ({k}); DELETE FROM t WHERE k = {k - 3}")
                self.assert_mirrored()
        self.assertEqual(self.target.ids(), [4, 5, 6])

    def test_a_repair_that_adopts_a_write_which_the_replica_knows_as_aborted(self):
        self.sql("CREATE TABLE donor AS SELECT 0 AS k; INSERT INTO donor VALUES (9); CREATE TABLE t (k int) PARTITIONED BY (p int);"
                 "INSERT INTO t VALUES (1, 1), (2, 2), (3, 3); BEGIN; INSERT INTO t VALUES (4, 1); ROLLBACK")
        self.replicate()
        (foreign,) = self.directory("donor").glob("delta_0000002_*")
        shutil.copytree(foreign, self.place / "p=2" / foreign.name)
        self.ctl("repair", self.table, "--yes", "--committed", "2")
        self.replicate()
        self.assertEqual(self.target.ids(), [1, 2, 3, 9])

        shutil.copytree(foreign, self.place / "p=3" / foreign.name)
        self.ctl("accept-files", self.table, "--yes")
        self.compact(f"{self.table}/p=3", "minor")
        self.sql("INSERT INTO t VALUES (5, 3)")
        advice = "compact", f"{self.table}/p=3", "--type", "major", "--wait"
        self.replication_fails(" ".join(advice))
        self.ctl(*advice)
        self.replicate()
        self.assertEqual(self.target.ids(), [1, 2, 3, 5, 9, 9])

    def test_an_erasure_names_the_replica_and_is_finished_there(self):
        self.sql("CREATE TABLE t (s string) TBLPROPERTIES ('orc.compress' = 'NONE'); INSERT INTO t VALUES ('marker'), ('kept')")
        self.replicate()
        erase = ("erase", self.table, "--where", "s = 'marker'", "--yes")
        self.target.fails("it is a replica", *erase)
        self.sql("DELETE FROM t WHERE s = 'marker'")
        self.replicate()
        self.target.fails("at its source", *erase)
        copies = json.loads(self.ctl(*erase, "--json"))["notReached"]
        self.assertIn(self.target.env["SKEP_ENDPOINT"], "".join(copies))
        self.replicate()
        self.target.ctl(*erase)
        self.assertEqual([path for path in self.target.place.rglob("*") if path.is_file() and b"marker" in path.read_bytes()], [])
        self.assert_mirrored()

    def test_an_erasure_names_dropped_replicas_whatever_their_source_was_called(self):
        self.sql("CREATE TABLE old AS SELECT 1 AS k")
        self.replicate()
        self.sql("DROP TABLE old; CREATE TABLE old AS SELECT 2 AS k; ALTER TABLE old RENAME TO t")
        self.replicate()
        wait_for(lambda: not self.target.directory("old").exists(), "the trash")
        self.target.fails("-dropped/old", "erase", self.table, "--where", "k = 1", "--yes")


class RestoredSite(Site):
    daemon_options: tuple = (*Site.daemon_options, "--cleaner.trash-retention", "0s")


class Restores(ReplicaCase):
    target_site = RestoredSite

    def test_a_source_that_went_back_takes_nothing_from_the_replica(self):
        self.sql("CREATE TABLE t AS SELECT 1 AS k; CREATE TABLE old AS SELECT 1 AS k")
        self.replicate()
        backup = self.backup()
        self.sql("INSERT INTO t VALUES (2); CREATE TABLE later AS SELECT 3 AS k")
        self.replicate()
        self.lose_store()
        self.restore(backup, "--aborted", "all")
        self.accept()
        self.replication_fails(f"{self.database}.later, {self.table}: the source has been restored")
        self.target.ctl("promote", f"{self.database}.later", "--yes")
        self.target.sql("ALTER TABLE later RENAME TO saved; DROP TABLE t")
        self.assertEqual(self.assert_mirrored("t", "old"), {"old": ("updated", 0), "t": ("created", 1)})
        self.assertEqual(self.target.ids("saved"), [3])

    def test_a_disk_snapshot_of_the_source_takes_nothing_from_the_replica(self):
        self.sql("CREATE TABLE t AS SELECT 1 AS k; CREATE TABLE old AS SELECT 1 AS k; CREATE TABLE gone AS SELECT 1 AS k")
        self.replicate()
        self.daemon.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.daemon.pid, os.WSTOPPED)
        for name in ("store", "warehouse"):
            shutil.copytree(self.home / name, self.home / f"{name}.snapshot")
        self.daemon.send_signal(signal.SIGCONT)
        self.sql("INSERT INTO t VALUES (2); CREATE TABLE later AS SELECT 3 AS k")
        self.replicate()
        self.crash()
        for name in ("store", "warehouse"):
            shutil.rmtree(self.home / name)
            (self.home / f"{name}.snapshot").rename(self.home / name)
        self.start_daemon()
        # These take the ids of the lost transactions and of the lost table.
        self.sql("DROP TABLE gone; CREATE TABLE other AS SELECT 4 AS k;" + "SELECT k FROM old;" * 20)
        for _ in range(2):
            self.replication_fails(f"replicate {self.database}.later, {self.table}: the source has been restored")
        self.target.ctl("promote", f"{self.database}.later", "--yes")
        self.target.sql("ALTER TABLE later RENAME TO saved; DROP TABLE t")
        self.assertEqual(self.assert_mirrored("t", "old", "other")["gone"], ("dropped", 0))
        self.assertEqual(self.target.ids("saved"), [3])

    def test_a_replica_that_went_back_catches_up(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p int); INSERT INTO t VALUES (1, 1)")
        slow = self.start()
        self.send(slow, "BEGIN; INSERT INTO t VALUES (2, 2)")
        self.replicate()
        backup = self.target.backup()
        self.send(slow, "COMMIT")
        self.sql("INSERT INTO t VALUES (3, 1)")
        self.compact(f"{self.table}/p=1", "major")
        self.replicate()
        self.target.await_cleaning()
        self.target.lose_store()
        self.assertIn("Replicas go back", self.target.restore(backup))
        self.target.accept()
        self.target.fails("p=1", "read", self.table)
        self.assert_mirrored()
        self.target.await_cleaning()
        self.target.ctl("check", self.target.place)
