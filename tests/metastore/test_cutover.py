"""skepctl promote and failback, with --metastore."""

import json
import shutil
import subprocess

from harness import SKEPCTL
from hive_types import ttypes as hive
from metastore_harness import ROWS, ROWS_WITHOUT_SECOND, names_in
from metastore_servers import disconnect
from test_follower import FollowerTest, contents

NEW_ROW = {"k": 9, "s": "z"}


class CutoverTest(FollowerTest):
    def move(self, direction, *options):
        return [direction, f"{self.db}.*", "--metastore", self.proxy.uri, "--yes", *options]

    def sql(self, statements):
        return self.ctl("sql", "-q", "-o", "csv", f"USE {self.db}; {statements}")

    def in_hive(self, name="t"):
        return self.hms.get_table_req(hive.GetTableRequest(self.db, name, hive.ClientCapabilities([2]))).table

    def grant(self):
        self.hms.grant_privileges(hive.PrivilegeBag([hive.HiveObjectPrivilege(
            "ann", hive.PrivilegeGrantInfo("SELECT", "bob", 1, False), hive.HiveObjectRef(self.db, "t", objectType=3), 1)]))

    def assert_one_table_with_its_grant(self):
        self.assertEqual([one.principalName for one in self.hms.list_privileges(hive.HiveObjectRef(self.db, "t", objectType=3))], ["ann"])
        self.assertEqual(self.hms.get_all_tables(self.db), ["t"])

    def writers(self, name):
        """Who can write the table."""
        described = self.try_ctl("describe", f"{self.db}.{name}", "--json")
        in_hive = name in self.hms.get_all_tables(self.db) and self.in_hive(name).tableType != "VIRTUAL_VIEW"
        return "Hive" * in_hive + "Skep" * (described.returncode == 0 and "_meta.skep.replica" not in described.stdout)


class Cutover(CutoverTest):
    def test_there_and_back_twice(self):
        directory, table, rows = self.filled(second="abort"), f"{self.db}.t", list(ROWS_WITHOUT_SECOND)
        definition = self.in_hive()
        self.grant()
        self.replicate()
        self.ctl("iceberg", "sync", table, "--to", f"lake{self.db}.t")
        for high in 5, 6:
            for direction, before, after in ("promote", "Hive", "Skep"), ("failback", "Skep", "Hive"):
                self.assertIn("would", self.ctl(*self.move(direction, "--dry-run")))
                self.assertEqual(self.writers("t"), before)
                self.assertEqual([json.loads(self.ctl(*self.move(direction, "--json")))["tables"] for _ in range(2)], [[table], []])
                self.assertEqual(self.writers("t"), after)
                if after == "Skep":
                    self.assertEqual(self.replicate(), {"t": "it has been promoted"})
                    self.insert(table, [NEW_ROW])
                    rows.append(NEW_ROW)
                    if high == 6:
                        self.compact(table, "major")
                self.assert_rows(table, rows)
                self.assertTrue(json.loads(self.ctl("iceberg", "sync", table, "--to", f"lake{self.db}.t", "--verify", "--json"))["verified"])
            self.assertEqual(self.write_ids(), (high, [], []))
            self.assert_dump(directory, rows)
        self.assertEqual((self.in_hive().sd.cols, self.in_hive().sd.outputFormat), (definition.sd.cols, definition.sd.outputFormat))
        self.assertFalse({"EXTERNAL", "no_cleanup", "NO_CLEANUP", "skep.fence"} & set(self.in_hive().parameters))
        self.assert_one_table_with_its_grant()

    def test_what_was_made_in_skep_goes_back_too(self):
        self.define("t", partitioned=True)
        self.write("t", self.add_partition("t", "a"))
        self.add_partition("t", "no directory").rmdir()
        self.define("gone")
        self.ctl(*self.move("promote"))
        self.sql("INSERT INTO t VALUES (9, 'z', 'b'); ALTER TABLE t DROP PARTITION (p = 'a'); ALTER TABLE t ADD COLUMNS (n int); DROP TABLE gone;"
                 "CREATE TABLE fresh (k int NOT NULL, s string); INSERT INTO fresh VALUES (9, 'z'); CREATE VIEW v AS SELECT k FROM fresh;"
                 f"CREATE EXTERNAL TABLE x (k int) PARTITIONED BY (p string) LOCATION '{self.root}/x'; INSERT INTO x VALUES (1, 'a');"
                 "BEGIN; INSERT INTO t VALUES (0, 'aborted', 0, 'c'); ROLLBACK; CREATE MATERIALIZED VIEW m AS SELECT k FROM fresh")
        self.fails("drop it here", *self.move("failback"))
        self.sql("DROP MATERIALIZED VIEW m")
        done = self.try_ctl(*self.move("failback"))
        self.assertIn("DROP VIEW in Hive", done.stderr)
        self.assertEqual([self.writers(name) for name in ("t", "fresh", "x", "gone")], ["Hive"] * 3 + [""])
        self.assertEqual([self.hms.get_partition_names(self.db, name, -1) for name in "tx"], [["p=b", "p=no directory"], ["p=a"]])
        self.assertEqual(list(self.root.glob("t/p=[ac]/[bd]*")), [])
        self.assert_dump(self.root / "fresh", [NEW_ROW], "fresh")
        self.ctl(*self.move("promote"))
        self.assertEqual(self.sql("SELECT * FROM t, v, x").split()[1:], ["9,z,,b,9,1,a"])
        self.fails("NOT NULL", "sql", f"INSERT INTO {self.db}.fresh VALUES (NULL, 'a')")

    def test_grants_follow_the_table_and_not_its_name(self):
        def granted():
            return {name: len(self.hms.list_privileges(hive.HiveObjectRef(self.db, name, objectType=3))) for name in self.hms.get_all_tables(self.db)}
        directory = self.filled()
        self.grant()
        for changes, grants in [("ALTER TABLE t RENAME TO u; CREATE TABLE t (k int)", {"t": 0, "u": 1}), ("ALTER TABLE u RENAME TO a", {"a": 1, "t": 0}),
                                ("ALTER TABLE a RENAME TO u; ALTER TABLE t RENAME TO a; ALTER TABLE u RENAME TO t", {"a": 0, "t": 1})]:
            self.ctl(*self.move("promote"))
            self.sql(changes)
            self.ctl(*self.move("failback"))
            self.assertEqual(granted(), grants)
        self.assert_dump(directory, ROWS)

    def test_hive_must_be_quiet(self):
        directory = self.define("t")
        definition, txns = self.in_hive(), []
        self.proxy.after["alter_table_with_environment_context"] = lambda: txns.append(self.write("t", directory, end="open"))
        for _ in range(2):
            self.fails("write id 1 is open in Hive", *self.move("promote"))
            self.assertEqual(self.in_hive(), definition)
        self.commit(txns[0])
        self.lock(txn := self.begin(), "t", hive.LockType.EXCLUSIVE)
        self.fails("has the write lock", *self.move("promote"))
        self.commit(txn)
        self.request()
        self.fails("is initiated", *self.move("promote"))
        self.fails("one whole database", "promote", f"{self.db}.t", "--metastore", self.proxy.uri)

    def test_a_late_write_of_hives_is_noticed_and_a_drop_there_deletes_nothing(self):
        directory, table = self.filled(), f"{self.db}.t"
        self.ctl(*self.move("promote"))
        late = shutil.copytree(next(directory.glob("delta_0000001_*")), directory / "delta_0000005_0000005_0001")
        self.write("t")
        self.assertIn("write ids from 5 on", self.replicate()["t"])
        self.assertIn("write ids from 5 on", self.try_ctl(*self.move("promote", "--dry-run")).stderr)
        self.assertRegex(self.ctl("show", "deltas", table), f"(?i){late.name} .*open")
        self.fails(late.name, *self.move("failback"))
        self.stop_daemon()
        self.start_daemon()  # instead of waiting for the hourly sweep
        self.fails(late.name, "read", table)
        shutil.rmtree(late)
        self.hms.drop_table(self.db, "t", True)
        self.wait_until(lambda: self.try_ctl("read", table).returncode == 0, "the table")
        self.ctl(*self.move("failback"))
        self.assert_dump(directory, ROWS)

    def kill_after_change(self, direction, count):
        """Lets the command make that many changes in Hive, and loses its connection for good. Returns whether it finished."""
        def count_change(method):
            nonlocal count
            count -= 1
            self.proxy.after[method] = lambda: count_change(method)
            if count == 0:
                process.kill()
                disconnect()
        for method in "alter_table_with_environment_context", "drop_table", "create_table_with_constraints", "repl_tbl_writeid_state":
            self.proxy.after[method] = lambda method=method: count_change(method)
        process = subprocess.Popen([SKEPCTL, *self.move(direction)], env=self.env, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        _, errors = process.communicate()
        self.assertIn(process.returncode, (0, -9), errors)
        self.proxy.after.clear()
        for txn in json.loads(self.ctl("show", "transactions", "--json")).get("transactions", []):
            self.try_ctl("abort", "transactions", txn["txnId"], "--yes")  # instead of waiting for its lease
        return process.returncode == 0

    def test_a_kill_leaves_at_most_one_writer(self):
        directory = self.filled(second="abort")
        self.grant()
        self.assertFalse(self.kill_after_change("promote", 1))
        self.assertEqual(self.writers("t"), "")
        self.ctl(*self.move("failback"))
        self.assertEqual(self.writers("t"), "Hive")
        self.assertFalse(self.kill_after_change("promote", 1))
        for count in range(1, 20):
            self.ctl(*self.move("promote"))
            finished = self.kill_after_change("failback", count)
            self.assertIn(self.writers("t"), ("", "Hive", "Skep"))
            if count == 3:  # the new definition is not external yet
                self.hms.drop_table(self.db, "t", True)
            elif count == 2:  # the former one has been dropped
                self.ctl(*self.move("promote"))
                self.assertEqual(self.in_hive().tableType, "VIRTUAL_VIEW")
            self.ctl(*self.move("failback"))
            self.assertEqual(self.writers("t"), "Hive")
            self.assert_dump(directory, ROWS_WITHOUT_SECOND)
            self.assert_one_table_with_its_grant()
            if finished:
                break
        self.assertEqual(count, 7)

    def test_an_imported_table_goes_back_and_another_is_not_replaced(self):
        directory = self.filled()
        self.ctl("import", "--metastore", self.proxy.uri, "--only", self.db)
        self.define("other")
        self.sql(f"INSERT INTO t VALUES (9, 'z'); CREATE TABLE other (k int) LOCATION '{self.root}/own'")
        self.fails("rename one of them", *self.move("failback"))
        self.sql("ALTER TABLE other RENAME TO own")
        self.proxy.before["alter_table_with_environment_context"] = lambda: self.write("t", end="abort")
        self.fails("Hive has just changed it", *self.move("failback"))
        self.assertEqual(self.in_hive().tableType, "MANAGED_TABLE")
        self.ctl(*self.move("failback"))
        self.assert_dump(directory, [*ROWS, NEW_ROW])


class Hive4Names(CutoverTest):
    def test_an_output_is_rewritten_only_if_hive_has_aborted_its_transaction(self):
        kept, other = self.filled(), self.filled("other")
        self.compact_in_hive(kept)
        self.ctl(*self.move("promote"))
        self.assert_rows(f"{self.db}.t", ROWS)
        self.sql("SELECT * FROM t;" * 20)
        self.compact(f"{self.db}.other", "major")
        self.sql("SELECT * FROM t;" * 20 + "INSERT INTO t VALUES (9, 'z')")
        self.compact(f"{self.db}.t", "major")
        while (txn := self.begin()) < int(names_in(other)[0].split("_v")[1]):
            self.commit(txn)
        self.define("unrelated")
        self.write("unrelated", txn=txn, end="abort")
        before = contents(kept)
        self.ctl(*self.move("failback"))
        self.assertEqual((contents(kept), names_in(other)), (before, ["base_0000004"]))
        self.assert_dump(kept, [*ROWS, NEW_ROW])


class WithTrash(CutoverTest):
    daemon_options = ()

    def test_a_dropped_partition_does_not_wait_for_its_trash(self):
        self.define("t", partitioned=True)
        self.write("t", self.add_partition("t", "a"))
        self.ctl(*self.move("promote"))
        self.sql("ALTER TABLE t DROP PARTITION (p = 'a')")
        self.ctl(*self.move("failback"))
        self.assertEqual(self.hms.get_partition_names(self.db, "t", -1), [])
        self.assert_dump(self.root / "t/p=a", [])
        self.ctl(*self.move("promote"))
        self.assertEqual(self.sql("INSERT INTO t VALUES (9, 'z', 'a'); SELECT * FROM t").split()[1:], ["9,z,a"])


class Refusals(CutoverTest):
    def test_a_materialized_view_is_not_fenced(self):
        self.filled()
        self.define("m", kind="MATERIALIZED_VIEW")
        self.fails("drop it in Hive", *self.move("promote"))
        self.hms.drop_table(self.db, "m", True)
        self.ctl(*self.move("promote"))
        self.assertEqual(self.writers("t"), "Skep")

    def test_a_matching_of_columns_that_hive_would_ignore(self):
        self.ctl("sql", f"CREATE DATABASE {self.db}")
        for form, matching in ("orc", "name"), ("parquet", "position"):
            self.sql(f"CREATE TABLE t_{form} (k int) STORED AS {form} TBLPROPERTIES ('skep.column.matching' = '{matching}')")
            self.fails("skep.column.matching; unset that", *self.move("failback"))
            self.sql(f"ALTER TABLE t_{form} UNSET TBLPROPERTIES ('skep.column.matching')")
            self.ctl(*self.move("failback"))
            self.assertEqual(self.writers(f"t_{form}"), "Hive")


class OutsideTheRoots(CutoverTest):
    hive_warehouse = "hive"

    def test_the_advice_leads_to_a_promotion(self):
        self.filled()
        self.fails("add Hive's warehouse to warehouse.roots, and restart", *self.move("promote"))
        self.stop_daemon()
        type(self).daemon_options = ("--warehouse.roots", self.root.parent)
        self.start_daemon()
        self.ctl(*self.move("promote"))
        self.insert(f"{self.db}.t", [NEW_ROW])
        self.daemon.stop(9)
        self.start_daemon()
        self.assert_rows(f"{self.db}.t", [*ROWS, NEW_ROW])
