"""The commands that must work on every remote warehouse."""

import json
import os
import subprocess
import sys

from tests.support.harness import KINDS, json_lines, only_if, wait_for
from tests.support.launcher import run
from tests.support.storage.remote_harness import RemoteTest
from tests.support.storage.warehouses import USE_REAL_SERVERS

only_on_real_servers = only_if(USE_REAL_SERVERS)

PYTHON_CLIENT = """
import multiprocessing, sys, pyarrow as pa, pyarrow.fs, skep
with skep.connect() as session:
    session.create_table(sys.argv[1], {"k": "int"}, location=sys.argv[2])
    with session.transaction() as txn:
        txn.insert(sys.argv[1], pa.table({"k": [1, 2, 3]}))
        txn.delete(sys.argv[1], where=[("k", "=", 2)])
    with session.transaction(read_only=True) as txn:
        splits = txn.splits(sys.argv[1])
        def show():
            print([k.as_py() for split in splits for k in skep.read_split(split).to_arrow()["k"]], flush=True)
        child = multiprocessing.get_context("fork").Process(target=show)
        child.start()
        child.join()
        show()
"""


def alias_of(uri: str) -> str:
    """Another spelling of the same place, if it has one."""
    if uri.startswith("wasbs:"):
        return uri.replace("wasbs:", "abfss:").replace(".blob.", ".dfs.")
    return uri.replace("s3a:", "s3:").replace("abfss:", "wasbs:").replace(".dfs.", ".blob.")


class TableCases(RemoteTest):
    def test_filesystem_conformance(self) -> None:
        done = self.run_conformance(self.warehouse.root + "-conformance")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"PASSED  \] \d\d tests")

    def test_write_compact_clean_restore_and_purge(self) -> None:
        table = self.table_with(1, 2, 3)
        self.ctl("sql", f"UPDATE {table} SET k = 20 WHERE k = 2; DELETE FROM {table} WHERE k = 3")
        self.compact(table, "minor")
        self.assertRegex(" ".join(self.entries(table)), r"^.skep-trash delete_delta_0+1_0+5_v\d+ delta_0+1_0+5_v\d+$")
        self.assertEqual(self.keys(table), [1, 20])
        self.compact(table, "major")
        trash, base = self.entries(table)
        self.assertEqual(self.entries(table, "/" + base), ["_orc_acid_version", "_skep_inputs", "_skep_outputs", "bucket_00000"])
        self.assertEqual(self.keys(table), [1, 20])
        self.ctl("check", self.uri(table))

        batch = json.loads(self.ctl("trash", "list", table, "--json"))["batches"][0]["batch"]
        self.fails("same filesystem", "trash", "restore", table, batch, "--to", self.home / "restored")
        restored = f"{self.warehouse.root}-restored/{table}"
        self.ctl("trash", "restore", table, batch, "--to", restored)
        self.assertEqual(len(self.ctl("dump", restored).splitlines()), 2)
        self.assertNotIn(batch, self.entries(table, "/" + trash))

        self.ctl("drop", "table", table, "--purge", "--yes")
        wait_for(lambda: table[2:] not in self.warehouse.names(self.warehouse.root + "/d.db"), "the purge")

    def test_an_external_table_is_converted_exported_and_imported(self) -> None:
        for form, kind in (("ORC", "default"), ("PARQUET", "insert_only")):
            table, copy = self.new_name(), self.new_name()
            out = f"{self.warehouse.root}-exports/{table}"
            self.ctl("sql", f"""CREATE DATABASE IF NOT EXISTS d;
                CREATE EXTERNAL TABLE {table} PARTITIONED BY (p) STORED AS {form} AS SELECT 1 AS k, 'a b' AS p;
                ALTER TABLE {table} CONVERT TO ACID TBLPROPERTIES ('transactional_properties' = '{kind}');
                INSERT INTO {table} VALUES (2, 'c'); EXPORT TABLE {table} TO '{out}'; IMPORT TABLE {copy} FROM '{out}'""")
            self.assertEqual(self.keys(copy), [1, 2])
            self.assertIn(self.uri(copy) + "/p=c/", self.ctl("sql", f"SELECT INPUT__FILE__NAME FROM {copy}", "-o", "csv"))

    def test_iceberg_sync(self) -> None:
        for form in ("parquet", "orc"):
            table = self.table_with(1)
            self.insert(table, [{"k": k} for k in range(10)])
            command = ["iceberg", "sync", table, "--to", table + "_ice", "--format", form, "--verify", "--json"]
            self.ctl(*command)
            self.ctl("sql", f"UPDATE {table} SET k = 20 WHERE k = 2")
            result = json.loads(self.ctl(*command))
            self.assertEqual((result["rows"], result["addedRows"], result["deletedRows"]), (11, 1, 1))
            self.assertEqual(self.entries(table + "_ice"), ["_skep", "data", "metadata"])

    def test_minor_compaction_without_deletes_leaves_one_delta(self) -> None:
        table = self.table_with(1, 2)
        self.compact(table, "minor")
        self.assertRegex(" ".join(self.entries(table)), r"^.skep-trash delta_0+1_0+2_v\d+$")

    def test_insert_only_formats(self) -> None:
        for kind in KINDS if USE_REAL_SERVERS else ["parquet"]:
            with self.subTest(kind):
                table = self.create("k int", *KINDS[kind])
                self.ctl("sql", f"INSERT INTO {table} VALUES (1); INSERT INTO {table} VALUES (2)")
                self.compact(table, "major")
                self.assertEqual(self.keys(table), [1, 2])

    def test_partitions_with_awkward_values(self) -> None:
        table = self.create("k int", "--partitioned-by", "p string")
        rows = [{"k": k, "p": p} for k, p in enumerate(["a b+c", "50%/:?#", "é&;=", "plain"])]
        self.insert(table, rows)
        self.assert_rows(table, rows)
        self.assertIn("p=50%25%2F%3A%3F%23", self.entries(table))
        self.ctl("drop", "partition", f"{table}/p=a b+c", "--yes")
        self.assert_rows(table, rows[1:])
        wait_for(lambda: self.entries(table, "/p=a b+c")[:1] == [".skep-trash"], "the cleaner")

    def test_stream_writes_one_file_per_transaction(self) -> None:
        table = self.create("k int")
        self.ctl("ingest", table, "--commit-every", "1", "--batch-size", "10",
                 stdin=json_lines([{"k": 1}, {"k": 2}, {"k": 3}]))
        self.assertEqual(self.entries(table), [f"delta_000000{i}_000000{i}_0000" for i in (1, 2, 3)])
        self.assertEqual(self.keys(table), [1, 2, 3])

    @only_on_real_servers
    def test_file_of_several_parts(self) -> None:
        table = self.table_for_large_input()
        self.ctl("ingest", table, self.large_input())
        self.ctl("sql", f"INSERT INTO {table} VALUES ('last')")
        self.compact(table, "major")
        expected = [f"{row:04}{'x' * 10_000}" for row in range(2200)] + ["last"]
        self.assertTrue([row["s"] for row in self.read(table)] == expected)

    @only_on_real_servers
    def test_table_that_hive_wrote(self) -> None:
        source, table = self.fixture("acid/nation-25k-deletes"), self.new_name()
        for path in source.rglob("*"):
            if path.is_file():
                self.warehouse.put(f"{self.uri(table)}/{path.relative_to(source)}", path.read_bytes())
        rows = self.ctl("dump", source)
        self.assertTrue(self.ctl("dump", self.uri(table)) == rows)
        self.ctl("register", "table", table, self.uri(table))
        self.compact(table, "major")
        self.assertEqual(self.count(table), len(rows.splitlines()))

    def test_copies_between_filesystems(self) -> None:
        table, imported = self.table_with(1, 2), self.new_name()
        copy = f"{self.warehouse.root}-copy"
        self.ctl("compact-dir", self.uri(table), "--output", "local-copy")
        self.ctl("compact-dir", "local-copy", "--output", copy)
        self.assertEqual(self.warehouse.names(copy), ["base_0000002"])
        self.assertEqual(len(self.ctl("dump", copy).splitlines()), 2)
        self.assertIn("rows", self.ctl("orc", copy + "/base_0000002/bucket_00000"))
        inside = alias_of(self.uri(table)) + "/inside"
        self.fails("inside the table", "compact-dir", self.uri(table), "--output", inside)
        self.fails("overlaps the location of", "export", table, inside)
        self.ctl("export", table, f"{self.warehouse.root}-export")
        self.ctl("import", f"{self.warehouse.root}-export", "--as", imported)
        self.assertEqual(self.keys(imported), [1, 2])
        (assessed,) = json.loads(self.ctl("assess", self.uri(table), "--json"))["tables"]
        self.assertEqual((assessed["verdict"], assessed["deltas"], assessed["deltaBytes"] > 0), ("ready", 2, True))

    def test_locations(self) -> None:
        table, local = self.new_name(), self.new_name()
        place = self.warehouse.root + "/chosen"
        self.ctl("sql", f"CREATE TABLE {table} (k int) LOCATION '{place.replace('s3a:', 's3:')}//t/'")
        self.assertIn(place + "/t", self.ctl("describe", "table", table, "--json"))
        create = ("create", "table", local, "--columns", "k int", "--location")
        self.fails("the location of", *create, place + "/t/inside")
        self.fails("outside the warehouse roots", *create, self.warehouse.root + "2/t")
        self.fails("outside the warehouse roots", *create, "webhdfs://127.0.0.1:1/warehouse/t")
        self.fails("unsupported filesystem", *create, "oss://bucket/t")
        self.assertNotIn("hunter", self.fails("contains credentials", *create, "s3a://id:hunter/2@skep/warehouse/t"))
        self.assertNotIn("hunter", (self.home / "log").read_text())
        self.ctl(*create, f"file://{self.home}/warehouse/t")
        self.ctl("sql", f"INSERT INTO {local} VALUES (7); INSERT INTO {table} SELECT * FROM {local}")
        self.assertEqual(self.keys(table), [7])
        self.fails("reads local files", "ingest", table, place + "/rows.csv")

    def test_store_with_remote_tables_passes_its_check(self) -> None:
        self.table_with()
        self.stop_daemon()
        self.addCleanup(self.start_daemon)
        done = run([*self.skepd_command(), "--check-store=deep"])
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    @only_if(os.environ.get("SKEP_PYTHON_PACKAGE"))
    def test_python_client(self) -> None:
        table = self.new_name()
        env = {**self.env, "PYTHONPATH": os.environ["SKEP_PYTHON_PACKAGE"]}
        done = subprocess.run([sys.executable, "-c", PYTHON_CLIENT, table, self.uri(table)], env=env,
                              capture_output=True, encoding="utf-8", timeout=120, check=False)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "[1, 3]\n" * 2, ""))
