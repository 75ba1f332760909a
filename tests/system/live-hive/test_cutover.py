"""skepctl promote and failback, with --metastore."""

import base64
import contextlib
import json
import re
import shutil
import subprocess
from copy import deepcopy
from datetime import UTC, datetime

import pyorc
from hive_types import ttypes as hive
from test_follower import FollowerTest, contents

from tests.support.harness import SKEPCTL, wait_for
from tests.support.hive.hive_files import EVENT
from tests.support.hive.metastore_harness import ROWS, ROWS_WITHOUT_SECOND, WITH_HIVE, names_in
from tests.support.hive.metastore_servers import disconnect

NEW_ROW = {"k": 9, "s": "z"}
GAP = 10_000_000  # of write ids, at each move


class CutoverTest(FollowerTest):
    def move(self, direction, *options):
        return [direction, f"{self.db}.*", "--metastore", self.proxy.uri, "--yes", *options]

    def assert_problem(self, text, *arguments):
        done = self.try_ctl(*self.move(*arguments))
        self.assertEqual((done.returncode, text in done.stderr), (8, True), done.stderr)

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
        for high in 2 * GAP + 5, 4 * GAP + 6:
            for direction, before, after in ("promote", "Hive", "Skep"), ("failback", "Skep", "Hive"):
                self.assertIn("would", self.ctl(*self.move(direction, "--dry-run")))
                self.assertEqual(self.writers("t"), before)
                self.assertEqual([json.loads(self.ctl(*self.move(direction, "--json")))["tables"] for _ in range(2)], [[table], []])
                self.assertEqual(self.writers("t"), after)
                if after == "Skep":
                    self.assertEqual(self.replicate(), {"t": "it has been promoted"})
                    self.insert(table, [NEW_ROW])
                    rows.append(NEW_ROW)
                    if high > 4 * GAP:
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
        self.fails("whole databases", "promote", f"{self.db}.t", "--metastore", self.proxy.uri)

    def test_a_late_write_of_hives_is_noticed_and_a_drop_there_deletes_nothing(self):
        directory, table = self.filled(), f"{self.db}.t"
        self.ctl(*self.move("promote"))
        late = shutil.copytree(next(directory.glob("delta_0000001_*")), directory / "delta_0000005_0000005_0001")
        txn = self.write("t", end="open")
        self.fails("write id 5 is open in Hive", *self.move("failback"))
        self.assertIn("write 5 is still open", self.replicate()["t"])
        self.commit(txn)
        self.assertRegex(self.replicate()["t"], f"write ids from 5 on.*`skepctl repair {table} --committed 5`")
        self.assert_problem("write ids from 5 on", "promote", "--dry-run")
        self.assertIn(late.name, self.ctl("show", "deltas", table))
        self.fails(late.name, *self.move("failback"))
        self.fails(late.name, "read", table)
        shutil.rmtree(late)
        self.hms.drop_table(self.db, "t", True)
        self.wait_until(lambda: self.try_ctl("read", table).returncode == 0, "the table")
        self.ctl(*self.move("failback"))
        self.assert_dump(directory, ROWS)

    def test_hive_cannot_drop_the_database_while_skep_has_one_of_its_tables(self):
        directory, definition = self.filled(), self.hms.get_database(self.db)
        self.define("other")
        self.ctl(*self.move("promote"))
        self.ctl("failback", f"{self.db}.other", "--metastore", self.proxy.uri, "--yes")
        with self.assertRaisesRegex(hive.InvalidOperationException, "can not drop"):
            self.hms.drop_database(self.db, True, True)
        self.ctl(*self.move("promote"))
        self.assertNotIn("repl.source.for", self.sql(f"DESCRIBE DATABASE EXTENDED {self.db}"))
        self.ctl(*self.move("failback"))
        self.assertEqual(self.hms.get_database(self.db), definition)
        self.assert_dump(directory, ROWS)

    def test_a_promotion_that_leaves_the_database_unguarded_is_no_success(self):
        def refuse():
            raise hive.MetaException("Permission denied")
        self.filled()
        self.proxy.before["alter_database"] = refuse
        self.assert_problem(f"until this is run again, DROP DATABASE {self.db} in Hive may delete", "promote")
        self.assertEqual(self.writers("t"), "Skep")
        self.ctl(*self.move("promote"))
        with self.assertRaisesRegex(hive.InvalidOperationException, "can not drop"):
            self.hms.drop_database(self.db, True, True)

    def test_a_directory_that_hive_does_not_list_gives_no_rows(self):
        (unlisted := self.define("t", partitioned=True) / "p=b").mkdir()
        self.write("t", self.add_partition("t", "a"), unlisted)
        for command in self.command(), self.move("promote"):
            self.ctl(*command)
            self.assertEqual(self.sql("SELECT DISTINCT p FROM t").split(), ["p", "a"])
        self.sql("INSERT INTO t VALUES (9, 'z', 'b')")
        self.fails(f"skepctl repair {self.db}.t/p=b", "read", f"{self.db}.t")

    def test_an_imported_external_table_must_be_the_same_in_hive(self):
        self.define("x", partitioned=True, stored_as="text", kind="EXTERNAL_TABLE", properties={"EXTERNAL": "TRUE"})
        self.add_partition("x", "a")
        self.hms.create_table(hive.Table("v", self.db, "owner", sd=hive.StorageDescriptor([hive.FieldSchema("k", "int")], serdeInfo=hive.SerDeInfo()),
                                         partitionKeys=[], parameters={}, tableType="VIRTUAL_VIEW", viewOriginalText="SELECT k FROM x",
                                         viewExpandedText=f"SELECT `x`.`k` FROM `{self.db}`.`x`"))
        self.ctl("import", "--metastore", self.proxy.uri, "--only", self.db)
        self.ctl(*self.move("failback"))
        self.sql("INSERT INTO x VALUES (1, 'a', 'b')")
        self.assert_problem("Hive still has its own definition, which differs", "failback")
        self.hms.drop_table(self.db, "x", False)
        self.ctl(*self.move("failback"))
        self.assertEqual(self.hms.get_partition_names(self.db, "x", -1), ["p=a", "p=b"])

    def test_every_obstacle_is_named_before_any_change(self):
        for name in "a", "b", "t":
            self.define(name)
        txns = [self.write(name, end="open") for name in "ab"]
        self.request()
        self.set_database_parameters({"repl.source.for": "policy"})
        for options in [], ["--dry-run"]:
            done = self.try_ctl(*self.move("promote", *options))
            self.assertRegex(done.stderr, r"4 obstacles:\n.*\.a .*is open.*\n.*\.b .*is open.*\n.*\.t .*is initiated.*\n.*repl.source.for")
        self.assertEqual(self.proxy.arguments("alter_table_with_environment_context"), [])
        for txn in txns:
            self.abort(txn)

    def test_a_materialized_view_of_another_database_is_in_the_way_back(self):
        directory, marts = self.filled(), f"marts{self.db}"
        self.hms.create_database(hive.Database(marts, parameters={}))
        self.addCleanup(self.hms.drop_database, marts, True, True)
        storage = hive.StorageDescriptor([hive.FieldSchema("k", "int")], serdeInfo=hive.SerDeInfo())
        self.hms.create_table(hive.Table("m", marts, "owner", sd=storage, partitionKeys=[], parameters={}, tableType="MATERIALIZED_VIEW",
                                         creationMetadata=hive.CreationMetadata("hive", marts, "m", {f"{self.db}.t"})))
        self.assertIn(f"a failback would be refused, because Hive's materialized view {marts}.m", self.try_ctl(*self.move("promote")).stderr)
        self.sql("CREATE MATERIALIZED VIEW own AS SELECT k FROM t")
        fence = self.in_hive()
        for options in [], ["--dry-run"]:
            self.assertRegex(self.try_ctl(*self.move("failback", *options)).stderr, f"2 obstacles:\n.*drop it here.*\n.*{marts}.m .*drop that view")
        self.assertEqual(self.in_hive(), fence)
        self.hms.drop_table(marts, "m", True)
        self.sql("DROP MATERIALIZED VIEW own")
        self.ctl(*self.move("failback"))
        self.assert_dump(directory, ROWS)

    def test_a_definition_that_the_metastore_refuses_costs_no_fence(self):
        def refuse():
            raise hive.MetaException("Permission denied")
        self.filled()
        self.ctl(*self.move("promote"))
        fence = self.in_hive()
        self.proxy.before["create_table_with_constraints"] = refuse
        self.fails("Permission denied", *self.move("failback"))
        self.assertEqual((self.in_hive(), self.writers("t")), (fence, "Skep"))

    def test_a_promoted_table_has_no_past_from_before(self):
        def rows_at(point):
            return "sql", f"SELECT * FROM {self.db}.t FOR {point}"
        self.filled()
        self.replicate()
        for last in range(2):
            before = datetime.now(UTC).strftime("SYSTEM_TIME AS OF '%F %T.%f'")
            self.ctl(*self.move("promote"))
            self.fails("NOT_ENOUGH_HISTORY", *rows_at(before))
            if last:
                self.fails("NOT_ENOUGH_HISTORY", *rows_at("SYSTEM_VERSION AS OF 1"))
            self.sql("INSERT INTO t VALUES (9, 'z')")
            self.ctl(*self.move("failback"))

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
            if count == 6:  # the new definition is not external yet
                self.hms.drop_table(self.db, "t", True)
            elif count in (1, 5):  # a trial is left, or the former definition has been dropped
                self.ctl(*self.move("promote"))
                self.assertEqual(self.in_hive().tableType, "VIRTUAL_VIEW")
            self.ctl(*self.move("failback"))
            self.assertEqual(self.writers("t"), "Hive")
            self.assert_dump(directory, ROWS_WITHOUT_SECOND)
            self.assert_one_table_with_its_grant()
            if finished:
                break
        self.assertEqual(count, 10)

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


class HalfMovedSite(CutoverTest):
    def external(self, name, **definition):
        return self.define(name, stored_as="text", kind="EXTERNAL_TABLE", properties={"EXTERNAL": "TRUE"}, **definition)

    def view(self, name, text, of_trino=False):
        expanded = text
        if of_trino:
            text = base64.b64encode(json.dumps({"originalSql": text, "catalog": "hive", "schema": self.db}).encode()).decode()
            text, expanded = f"/* Presto View: {text} */", "/* Presto View */"
        self.hms.create_table(hive.Table(*reversed(name.split(".")), "owner", partitionKeys=[], parameters={"presto_view": "true"} if of_trino else {},
                                         sd=hive.StorageDescriptor([hive.FieldSchema("k", "int")], serdeInfo=hive.SerDeInfo()),
                                         tableType="VIRTUAL_VIEW", viewOriginalText=text, viewExpandedText=expanded))

    def test_a_promotion_names_exactly_the_views_that_it_breaks(self):
        def warnings(*options):
            done = self.try_ctl(*self.move("promote", *options))
            self.assertEqual(done.returncode, 0, done.stderr)
            return dict(re.findall(r"view \w+\.(\w+) .*(fail in Hive|fail in Skep|Skep's catalog|cannot tell)", done.stderr))
        self.filled()
        web = f"web{self.db}"
        self.hms.create_database(hive.Database(web, parameters={}))
        self.addCleanup(self.hms.drop_database, web, True, True)
        for name, source in [(f"{self.db}.own", f"{self.db}.t"), (f"{web}.direct", f"{self.db}.t"), (f"{web}.indirect", f"{self.db}.own"),
                             (f"{self.db}.outward", f"{web}.constant"), (f"{web}.harmless", f"{self.db}.outward")]:
            self.view(name, "SELECT `{1}`.`k` FROM `{0}`.`{1}`".format(*source.split(".")))
        self.view(f"{web}.constant", f"SELECT length('from {self.db}.t') AS `k`")
        self.view(f"{web}.torn", "SELECT 'k")
        self.view(f"{self.db}.trinos", "SELECT k FROM t", of_trino=True)
        broken = {"direct": "fail in Hive", "indirect": "fail in Hive", "trinos": "Skep's catalog", "torn": "cannot tell"}
        self.assertEqual(warnings("--dry-run"), broken | {"outward": "fail in Skep"})
        self.ctl("replicate", f"{web}.*", "--metastore", self.proxy.uri)
        self.assertEqual(warnings(), broken)
        self.assertEqual(self.sql(f"SELECT count(*) FROM {web}.direct, {web}.indirect, outward").split()[1:], ["9"])

    def test_an_import_does_not_pass_over_a_followed_table(self):
        self.filled()
        command = "import", "--metastore", self.proxy.uri, "--only", self.db
        self.replicate()
        for arguments in command, (*command, "--dry-run"), ("import", self.root):
            self.fails(f"`skepctl promote '{self.db}.*' --metastore {self.proxy.uri}`", *arguments)
        self.ctl("drop", "table", f"{self.db}.t", "--yes")
        for _ in range(2):
            self.ctl(*command)
        self.insert(f"{self.db}.t", [NEW_ROW])
        self.assert_rows(f"{self.db}.t", [*ROWS, NEW_ROW])

    def test_a_truncate_in_hive_spares_external_tables_also_after_an_interruption(self):
        self.external("y", partitioned=True)
        for directory in self.external("x"), self.add_partition("y", "a", self.root / "elsewhere"):
            (directory / "000000_0").write_text("1|a\n")
        self.proxy.before["drop_partitions_req"] = disconnect
        self.assertIn("run this again to finish", self.try_ctl(*self.move("promote")).stderr)
        for _ in range(2):
            self.ctl(*self.move("promote"))
            for name in "xy":
                with contextlib.suppress(hive.MetaException):
                    self.hms.truncate_table(self.db, name)
            self.assertEqual(self.sql("SELECT * FROM x, y").split()[1:], ["1,a,1,a,a"])
            self.ctl(*self.move("failback"))
            (partition,) = self.hms.get_partitions_by_names_req(hive.GetPartitionsByNamesRequest(self.db, "y", ["p=a"])).partitions
            self.assertEqual([self.in_hive("x").sd.location, partition.sd.location], [f"file:{self.root}/x", f"file:{self.root}/elsewhere"])

    def test_a_database_that_overrules_its_tables_keeps_that_setting_but_not_for_the_fences(self):
        def parameters():
            return self.hms.get_database(self.db).parameters
        self.filled()
        self.set_database_parameters(given := {"no_auto_compaction": "false", "team": "a"})
        at_fence = []
        self.proxy.before["alter_table_with_environment_context"] = lambda: at_fence.append(dict(parameters()))
        for _ in range(2):
            self.ctl(*self.move("promote"))
            self.assertEqual(["no_auto_compaction" in one for one in (*at_fence, parameters())], [False, False])
            self.assertIn("{no_auto_compaction=false, team=a}", self.sql(f"DESCRIBE DATABASE EXTENDED {self.db}"))
        self.ctl(*self.move("failback"))
        self.assertEqual(parameters(), given)

    def test_a_failback_names_the_transactions_that_it_waits_for(self):
        self.filled()
        self.ctl(*self.move("promote"))
        self.assertNotIn("wait", self.try_ctl(*self.move("failback", "--dry-run")).stderr)
        for statement, role in ("SELECT * FROM t", "readers of"), ("INSERT INTO t VALUES (9, 'z')", "locks on"):
            with subprocess.Popen([SKEPCTL, "sql"], env=self.env, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as session:
                print(f"USE {self.db}; BEGIN; {statement}; SELECT 'begun';", file=session.stdin, flush=True)
                next(line for line in session.stdout if "begun" in line)
                (txn,) = json.loads(self.ctl("show", "transactions", "--json"))["transactions"]
                if role == "readers of":
                    self.ctl("compact", f"{self.db}.t", "--type", "major", "--wait")
                for options in ["--dry-run"], ["--timeout", "1s"]:
                    self.assertIn(f"{role} {self.db}.t: transaction {txn['txnId']} of ", self.try_ctl(*self.move("failback", *options)).stderr)
                session.communicate("COMMIT;")
            wait_for(lambda: "wait" not in self.try_ctl(*self.move("failback", "--dry-run")).stderr, "the cleaner")
        self.ctl(*self.move("failback"))
        self.assert_dump(self.root / "t", [*ROWS, NEW_ROW])


class FilesOfHive2(CutoverTest):
    def test_a_promoted_table_awaits_its_upgrade(self):
        directory, table = self.define("t"), f"{self.db}.t"
        for write_id, operation, value in (1, 0, "old"), (2, 1, "new"):
            txn = self.begin()
            self.hms.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(self.db, "t", [txn]))
            (delta := directory / f"delta_{write_id:07}_{write_id:07}_0000").mkdir()
            with (delta / "bucket_00000").open("wb") as file, pyorc.Writer(file, EVENT) as writer:
                writer.write((operation, 1, 0, 0, write_id, (1, value)))
            self.commit(txn)
        self.ctl(*self.move("promote"))
        self.assert_rows(table, [{"k": 1, "s": "new"}])
        self.assertIn(f"compact {table} --upgrade", self.try_ctl("sql", f"INSERT INTO {table} VALUES (9, 'z')").stderr)
        self.ctl("compact", self.db, "--upgrade")
        self.insert(table, [NEW_ROW])
        self.assert_rows(table, [{"k": 1, "s": "new"}, NEW_ROW])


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
        self.assertEqual((contents(kept), names_in(other)), (before, [f"base_{GAP + 4}"]))
        self.assert_dump(kept, [*ROWS, NEW_ROW])

    def test_hives_counter_rises_in_steps_or_not_at_all(self):
        for name, gap, properties, steps in ("a", 15_000, {}, 2), ("b", 105_000, {}, 0), ("c", 105_000, {"NO_CLEANUP": "true"}, 11):
            if WITH_HIVE and properties:
                continue  # a second for each step
            self.filled(name)
            self.ctl(*self.move("promote"))
            (self.root / f"far{name}/base_0000001_v{self.txns()[0] + gap:07}").mkdir(parents=True)
            self.ctl("register", "table", f"far{self.db}.{name}", self.root / f"far{name}", "--ddl", self.file("CREATE TABLE t (k int) STORED AS ORC TBLPROPERTIES ('transactional'='true')"))
            self.compact(f"{self.db}.{name}", "major")
            for key, value in properties.items():
                self.sql(f"ALTER TABLE {name} SET TBLPROPERTIES ('{key}' = '{value}')")
            self.proxy.calls.clear()
            self.ctl(*self.move("failback"))
            self.assertEqual((len(self.proxy.arguments("seed_txn_id")), "_v" in names_in(self.root / name)[0]), (steps, steps > 0))
            self.assert_dump(self.root / name, ROWS, name)


class Hive4Cleaner(CutoverTest):
    def test_the_fence_names_no_directory_before_skep_compacts(self):
        self.define("t", partitioned=True)
        for end in "commit", "abort":
            self.write("t", self.root / "t/p=a" if end == "abort" else self.add_partition("t", "a"), end=end, partition="p=a")
        compact = "compact", f"{self.db}.t/p=a", "--type", "major", "--wait"
        self.proxy.before["drop_partitions_req"] = disconnect
        self.assertIn("run this again to finish", self.try_ctl(*self.move("promote")).stderr)
        self.sql("INSERT INTO t VALUES (9, 'z', 'a')")
        self.assertIn(f"delta_{GAP + 3}_{GAP + 3}_0000", names_in(self.root / "t/p=a"))
        self.fails("run `skepctl promote` again", *compact)
        self.ctl(*self.move("promote"))
        self.assertEqual((self.in_hive().sd.location, self.hms.get_partition_names(self.db, "t", -1)), (None, []))
        self.ctl(*compact)
        self.write("t", end="abort")
        self.replicate()
        self.wait_until(lambda: not self.write_ids()[2], "Hive to forget the late writer")

    def test_a_pending_drop_is_in_the_way_until_its_directory_is_gone(self):
        (dropped := self.define("t", partitioned=True) / "p=b").mkdir()
        self.hms.submit_for_cleanup(hive.CompactionRequest(self.db, "t", "p=b", hive.CompactionType.MAJOR, "hive", {"location": f"file:{dropped}"}), 1, 1)
        self.fails("directory of the dropped partition p=b", *self.move("promote"))
        dropped.rmdir()
        self.ctl(*self.move("promote"))
        self.assertEqual([entry.state for entry in self.entries()], ["succeeded"])

    def test_a_fence_of_release_0_5_is_renewed(self):
        self.filled()
        self.grant()
        self.ctl(*self.move("promote"))
        fence = deepcopy(self.in_hive())
        fence.sd.location = fence.parameters.pop("skep.fenced.location")
        self.hms.alter_table_with_environment_context(self.db, "t", fence, hive.EnvironmentContext({"DO_NOT_UPDATE_STATS": "true"}))
        self.assertIn("run this without --dry-run", self.try_ctl(*self.move("promote", "--dry-run")).stderr)
        self.ctl(*self.move("promote"))
        self.ctl(*self.move("promote"))
        self.sql("INSERT INTO t VALUES (9, 'z')")
        self.assertEqual((self.in_hive().sd.location, self.write_ids()[0]), (None, 4))
        self.assertIn(f"delta_{2 * GAP + 5}_{2 * GAP + 5}_0000", names_in(self.root / "t"))
        self.daemon.stop(9)
        self.start_daemon()
        self.assert_rows(f"{self.db}.t", [*ROWS, NEW_ROW])
        self.assert_one_table_with_its_grant()

    def test_a_source_of_hives_replication_is_refused(self):
        self.define("t")
        self.set_database_parameters({"repl.source.for": "policy"})
        self.fails("set its repl.source.for to ''", *self.move("promote", "--dry-run"))
        self.set_database_parameters({"repl.source.for": ""})
        self.ctl(*self.move("promote"))

    def test_a_store_from_before_the_promotion_does_not_lift_a_sealed_fence(self):
        self.filled(second="abort")
        self.define("x", partitioned=True, stored_as="text", kind="EXTERNAL_TABLE", properties={"EXTERNAL": "TRUE"})
        self.add_partition("x", "a")
        self.replicate()
        self.stop_daemon()
        stores = {path: path.read_bytes() for path in self.home.glob("**/skep.db*") if path.is_file()}
        self.start_daemon()
        self.ctl(*self.move("promote"))
        self.stop_daemon()
        for path in self.home.glob("**/skep.db*"):
            path.unlink()
        for path, content in stores.items():
            path.write_bytes(content)
        self.start_daemon()
        for direction in "failback", "promote":
            self.fails("skepctl register table", *self.move(direction))
        self.ctl("drop", "table", f"{self.db}.t", "--yes")
        self.fails("Hive no longer has the directories", *self.move("promote"))
        self.assertEqual(self.writers("t"), "")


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
        self.sql("CREATE TABLE t (k int) STORED AS ORC TBLPROPERTIES ('skep.column.matching' = 'name')")
        self.fails("skep.column.matching; unset that", *self.move("failback"))
        self.sql("ALTER TABLE t UNSET TBLPROPERTIES ('skep.column.matching')")
        self.ctl(*self.move("failback"))
        self.assertEqual(self.writers("t"), "Hive")


class OutsideTheRoots(CutoverTest):
    hive_warehouse = "hive"

    def test_the_advice_leads_to_a_promotion(self):
        for root in self.filled(), self.root:
            self.fails(f"and restart skepd. If the table lies outside that warehouse, add {self.root}.", *self.move("promote", "--dry-run"))
            self.stop_daemon()
            type(self).daemon_options = ("--warehouse.roots", root)
            self.start_daemon()
        self.ctl(*self.move("promote"))
        self.insert(f"{self.db}.t", [NEW_ROW])
        self.daemon.stop(9)
        self.start_daemon()
        self.assert_rows(f"{self.db}.t", [*ROWS, NEW_ROW])
