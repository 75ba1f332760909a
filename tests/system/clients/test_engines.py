"""EngineService, with pyarrow as the engine. tests/system/spark has a real one."""

import base64
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pyarrow as pa
from pyarrow import orc

from tests.support.daemon.other_user import NOBODY, need_root
from tests.support.daemon.secure_daemon import SecureDaemonTest
from tests.support.harness import KINDS, wait_for

FIRST_BUCKET = 1 << 29


class EngineTest(SecureDaemonTest):
    def setUp(self):
        self.engine = self.client("writer")

    def call(self, method, **request):
        code, reply = self.engine.call(method, **request)
        self.assertEqual(code, "OK", reply)
        return reply

    def refuses(self, message, method, **request):
        code, text = self.engine.call(method, **request)
        self.assertNotIn(code, ("OK", "INTERNAL"), text)
        self.assertIn(message, text)

    def begin(self, table):
        """Returns the fields that all requests have."""
        txn = self.call("OpenTransactions", user="engine")["first_txn_id"]
        return {"txn_id": txn, "table": {"database": "d", "table": table[2:]}}

    def stage(self, use, name, **columns):
        path = Path(self.call("BeginWrite", **use)["directory"], name)
        orc.write_table(pa.table(columns), path)
        return {"path": base64.b64encode(name.encode()).decode(), "size": path.stat().st_size}

    def finish(self, use, operation, **request):
        reply = self.call("FinishWrite", **use, operation=f"WRITE_OPERATION_{operation}", **request)
        drops = [{"table": use["table"], "dropped_partitions": reply["dropped_partitions"]}] if "dropped_partitions" in reply else []
        self.call("CommitTransaction", txn_id=use["txn_id"], write_set=[reply["writes"]], alterations=drops)


def paths(files):
    return [file["path"].split("/")[0] for file in files]


class Scans(EngineTest):
    def test_a_snapshot_a_version_and_changes(self):
        table = self.create("k int, v int")
        self.ctl("sql", f"INSERT INTO {table} VALUES (1, 1), (2, 2); DELETE FROM {table} WHERE k = 1; "
                        f"ALTER TABLE {table} ADD COLUMNS (w int)")
        use = self.begin(table)
        self.insert(table, [{"k": 3}])
        scan = use | {"partitions": [""], "columns": [{"name": "w", "type": "int"}, {"name": "v", "type": "int"}]}
        plan = self.call("PlanScan", **scan)
        (group,) = plan["groups"]
        self.assertEqual(paths(group["files"] + group["deletes"]), ["delta_0000001_0000001_0000", "delete_delta_0000002_0000002_0000"])
        self.assertEqual(group["files"][0]["first_row_id"], {"write_id": "1", "bucket": FIRST_BUCKET})
        self.assertEqual(plan["layouts"], [{"positions": [-1, 1]}])
        self.assertNotIn("deletes", self.call("PlanScan", **scan, as_of={"version": 1})["groups"][0])
        deleted, inserted = self.call("PlanScan", **scan, as_of={"version": 3}, changes_after=1)["groups"]
        self.assertEqual((deleted["deleted"], deleted["only"]), (True, group["deletes"]))
        self.assertEqual(paths(inserted["files"]), ["delta_0000003_0000003_0000"])

    def test_a_file_that_a_compaction_missed_is_refused(self):
        table = self.create("k int", *KINDS["text"], "--set", "NO_CLEANUP=true")
        self.ctl("sql", f"INSERT INTO {table} VALUES (1); INSERT INTO {table} VALUES (2)")
        self.ctl("compact", table, "--type", "major", "--wait")
        scan = self.begin(table) | {"partitions": [""]}
        self.assertIn("checksum", self.call("PlanScan", **scan)["groups"][0]["files"][0])
        location = self.location(table)
        (location / "delta_0000002_0000002_0000/000001_0").write_text("3\n")
        # The record shows that no commit wrote it.
        self.assertEqual(len(self.call("PlanScan", **scan)["groups"][0]["files"]), 1)
        self.assert_rows(table, [{"k": 1}, {"k": 2}])
        self.refuses("000001_0 is covered by base_0000002", "PlanScan", **scan, as_of={"version": 2})
        self.call("CommitTransaction", txn_id=scan["txn_id"])

        # A registration takes it for committed.
        ddl = self.file(self.ctl("sql", f"SHOW CREATE TABLE {table}"))
        self.ctl("drop", "table", table, "--yes")
        self.ctl("register", "table", table, location, "--ddl", ddl, "--txns", "all")
        self.refuses("000001_0 is covered by base_0000002", "PlanScan", **self.begin(table), partitions=[""])
        self.fails("000001_0 is covered by base_0000002", "read", table)

    def test_many_partitions_and_callers(self):
        table = self.create("k int", "--partitioned-by", "p int", *KINDS["parquet"])
        self.insert(table, [{"k": p, "p": p} for p in range(60)])
        names = [f"p={p}" for p in range(60)]
        scan = self.begin(table) | {"partitions": names}
        with ThreadPoolExecutor() as pool:
            for plan in pool.map(lambda more: self.call("PlanScan", **scan, **more), [{}, {"as_of": {"version": 1}}] * 3):
                self.assertEqual([group["partition"] for group in plan["groups"]], names)

    def test_bad_requests_and_damage(self):
        table = self.create("k int", "--partitioned-by", "p int")
        self.insert(table, [{"k": 1, "p": 1}])
        scan = self.begin(table) | {"partitions": ["p=1"]}
        for message, change in [("partitions", {"partitions": []}), ("partitions", {"partitions": ["p=1/.."]}),
                                ("q=1", {"partitions": ["q=1"]}), ("replaced", {"expected_table_id": 999}),
                                ("no column `k` of the type date", {"columns": [{"name": "k", "type": "date"}]}),
                                ("as_of", {"changes_after": 0}), ("comes after", {"changes_after": 5, "as_of": {"version": 1}}),
                                ("version", {"changes_after": -2**63, "as_of": {"version": 1}})]:
            self.refuses(message, "PlanScan", **scan | change)
        self.assertEqual(self.client("reader").call("PlanScan", **scan)[0], "PERMISSION_DENIED")
        next(self.location(table).rglob("bucket_00000")).unlink()
        self.refuses("missing", "PlanScan", **scan)

    def test_a_foreign_delta_in_a_quiet_table(self):
        table = self.create("k int")
        self.insert(table, [{"k": 1}])
        (self.location(table) / "delta_0000002_0000002_0000").mkdir()
        self.refuses("has write id 2", "PlanScan", **self.begin(table), partitions=[""])

    def test_deletes_in_the_wrong_buckets_file(self):
        case, table = self.fixture("hive-written/3.1.3/i-load-data/3-minor"), self.new_name()
        directory = self.writable_copy(case / "table", self.home / "warehouse" / table)
        self.ctl("register", "table", table, directory, "--ddl", case / "ddl.sql")
        self.refuses("is of bucket 1, in a file of bucket 0", "PlanScan", **self.begin(table), partitions=[""])


class Writes(EngineTest):
    def test_only_the_named_files_count_also_after_a_restart(self):
        for kind in "orc", "text":
            table = self.create("k bigint", "--partitioned-by", "p int", *KINDS[kind])
            use = self.begin(table)
            self.stage(use, "lost", k=[9])
            files = [{"file": self.stage(use, f"f{k}", k=[k]), "partition_values": [p], "rows": 1} for k, p in [(1, "01"), (2, "")]]
            self.stop_daemon()
            self.start_daemon()
            self.engine = self.client("writer")
            self.finish(use, "INSERT", files=files)
            self.assert_rows(table, [{"k": 1, "p": 1}, {"k": 2, "p": None}])
            self.assertEqual(sorted(path.name for path in self.location(table).iterdir()), ["p=1", "p=__HIVE_DEFAULT_PARTITION__"])

    def test_a_user_whom_a_partition_excludes_cannot_find_its_staged_rows(self):
        def as_nobody(*command):
            return subprocess.run(command, check=False, user=NOBODY.pw_uid, group=NOBODY.pw_gid, extra_groups=[], capture_output=True, cwd="/").stdout
        def access(path):
            return path.stat().st_mode, path.stat().st_gid, {name: os.getxattr(path, name) for name in os.listxattr(path)}
        need_root()
        for acl in [], ["-m", "u:daemon:rwx"], ["-m", "u:daemon:rwx,d:u:daemon:rwx"]:
            table = self.create("k bigint", "--partitioned-by", "p int", *KINDS["orc"])
            self.insert(table, [{"k": 1, "p": 1}, {"k": 2, "p": 2}])
            location = self.location(table)
            for directory in self.home, *location.parents[:2], location, *location.glob("p=*"):
                directory.chmod(0o2775)
            os.chown(location, -1, 1)
            for options in [["-m", "u:nobody:-", location / "p=1"]] + [[*acl, location]] * bool(acl):
                subprocess.run(["setfacl", *options], check=True)
            use = self.begin(table)
            staged = self.stage(use, "000000_1", k=[3])
            directory = Path(self.call("BeginWrite", **use)["directory"])
            self.assertEqual(access(directory), access(next(location.glob(".skep-tmp-*"))))
            self.assertTrue(as_nobody("cat", directory / "000000_1"), "whoever is told the directory can use it")
            found = as_nobody("find", location, "-name", "000000_*").decode().split()
            self.assertEqual([Path(path).relative_to(location).parts[0] for path in found], ["p=2"])
            self.finish(use, "INSERT", files=[{"file": staged, "partition_values": ["1"], "rows": 1}])
            self.assertEqual(sorted(os.listdir(location)), ["p=1", "p=2"])
            self.refuses("never begun", "FinishWrite", **self.begin(table), operation="WRITE_OPERATION_INSERT")

    def test_the_server_removes_the_files_of_a_dead_driver(self):
        table = self.create("k bigint")
        use = self.begin(table)
        self.stage(use, "f", k=[1])
        self.ctl("abort", "transactions", use["txn_id"], "--yes")
        wait_for(lambda: not list(self.location(table).iterdir()), "the sweeper")

    def test_the_deletes_of_all_tasks_are_joined(self):
        table = self.create("k int")
        self.insert(table, [{"k": k} for k in range(4)])
        use = self.begin(table)
        self.finish(use, "DELETE", deletes=[self.stage(use, f"d{row}", partition=[""], write_id=[1], bucket=[FIRST_BUCKET], row=[row])
                                            for row in (3, 1)])
        self.assert_rows(table, [{"k": 0}, {"k": 2}])

    def test_a_row_is_deleted_twice_only_on_request(self):
        table = self.create("k int")
        self.insert(table, [{"k": 0}, {"k": 1}])
        twice = {"partition": [""] * 2, "write_id": [1] * 2, "bucket": [FIRST_BUCKET] * 2, "row": [1] * 2}
        use = self.begin(table)
        self.refuses("named twice", "FinishWrite", **use, operation="WRITE_OPERATION_DELETE", deletes=[self.stage(use, "d", **twice)])
        self.call("AbortTransactions", txn_ids=[use["txn_id"]])
        use = self.begin(table)
        self.finish(use, "DELETE", deletes=[self.stage(use, "d", **twice)], allows_repeated_deletes=True)
        self.assert_rows(table, [{"k": 0}])

    def test_an_overwrite_drops_the_partitions_that_it_empties(self):
        table = self.create("k bigint", "--partitioned-by", "p int", *KINDS["orc"])
        self.insert(table, [{"k": p, "p": p} for p in range(3)])
        for filled, truncated in [("01", ["p=0", "p=1"]), (None, ["p=2"])]:
            use = self.begin(table)
            staged = self.stage(use, "f", k=[7])
            self.finish(use, "OVERWRITE", files=[{"file": staged, "partition_values": [filled], "rows": 1}] if filled else [],
                        truncated_partitions=truncated, drops_emptied_partitions=True)
        self.assert_rows(table, [{"k": 7, "p": 1}])
        history = self.ctl("sql", f"SHOW HISTORY {table}")
        self.assertEqual((history.count("OVERWRITE"), history.count("DROP PARTITION")), (1, 1), history)
        self.assertEqual(self.call("ListPartitions", table=use["table"])["partitions"], ["p=1"])
        self.assertEqual(sorted(path.parts[-3] for path in self.location(table).rglob("_skep_dropped")), ["p=0", "p=2"])

    def test_a_bad_finish_changes_nothing(self):
        table, other = (self.create("k bigint", *KINDS["orc"]) for _ in range(2))
        self.insert(other, [{"k": 1}])
        (foreign,) = self.location(other).rglob("000000_0")
        for message, name, change in [("no plain file", "../x", {}), ("no plain file", "link", {}), ("is not here", "absent", {}),
                                      ("bucket", "f", {"bucket": 4096}), ("partition_values", "f", {"partition_values": ["a"]}),
                                      ("of another", "f", {"bucket": 0})]:
            use = self.begin(table)
            good = {"file": self.stage(use, "f", k=[1]), "rows": 1}
            Path(self.call("BeginWrite", **use)["directory"], "link").symlink_to(foreign)
            bad = {"file": {"path": base64.b64encode(name.encode()).decode(), "size": foreign.stat().st_size}, "rows": 1, "bucket": 1}
            request = use | {"operation": "WRITE_OPERATION_INSERT"}
            self.refuses(message, "FinishWrite", **request, files=[good, bad | change])
            self.refuses("abort it and write again", "FinishWrite", **request, files=[good])
            self.call("AbortTransactions", txn_ids=[use["txn_id"]])
        self.assert_rows(other, [{"k": 1}])
        wait_for(lambda: not list(self.location(table).glob(".skep-tmp*")), "the cleaner")
        self.assertEqual(self.data_files(self.location(table)), [])


class Columns(EngineTest):
    def request(self, table, **columns):
        """Each value is a column's type and its former position."""
        return self.begin(table) | {"columns": [{"name": name, "type": kind} for name, (kind, _) in columns.items()],
                                    "origins": [origin for _, origin in columns.values()]}

    def test_the_definition_and_the_files_decide(self):
        table = self.create("k int, v int", "--partitioned-by", "p int", *KINDS["parquet"])
        swap = {"v": ("int", 0), "k": ("int", 1)}
        self.assertEqual(self.call("CheckColumns", **self.request(table, **swap)), {})
        self.insert(table, [{"k": 1, "v": 2, "p": 1}])
        self.assertEqual(self.call("CheckColumns", **self.request(table, k=("bigint", 0))), {"properties": {"_meta.dropped_columns": "v"}})
        for message, columns in [("`v` would show the values of an earlier column", swap), ("choose a wider type", {"k": ("smallint", 0)}),
                                 ("origins", {}), ("origins", {"k": ("int", 2)}), ("come from `k`", {"k": ("int", 0), "v": ("int", 0)})]:
            self.refuses(message, "CheckColumns", **self.request(table, **columns))
        self.assertEqual(self.client("reader").call("CheckColumns", **self.request(table, **swap))[0], "PERMISSION_DENIED")

    def test_rows_keep_their_bucketing_version(self):
        table = self.create("k int", "--clustered-by", "k", "--buckets", 2)
        self.ctl("sql", f"ALTER TABLE {table} SET TBLPROPERTIES ('bucketing_version' = '1'); INSERT INTO {table} VALUES (1), (2), (3), (4); "
                        f"ALTER TABLE {table} UNSET TBLPROPERTIES ('bucketing_version')")
        self.refuses("copy the rows", "SetTableProperties", name={"database": "d", "table": table[2:]}, set={"bucketing_version": "2"})
