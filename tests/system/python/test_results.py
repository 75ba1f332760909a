"""The ways out of a table: lazy scans, Parquet files and past versions."""

import datetime
import decimal
import io
import subprocess
import tempfile
from pathlib import Path
from unittest import mock

import duckdb
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq
import skep

from tests.support.python.package_test import PackageTest

INSTANT = datetime.datetime(2026, 10, 1, 12, 0, 0, 123456, datetime.UTC)
DAY = INSTANT.date()
ROWS = pa.table({
    "k": pa.array([1, 2, 3, 4], pa.int8()),
    "s": ["a", '(k > 3)"', "", None],
    "f": [1.0, float("nan"), -0.0, None],
    "c": ["a  ", "b  ", "c  ", None],
    "z": [INSTANT + datetime.timedelta(hours=n) for n in range(4)],
    "day": [DAY, DAY, DAY + datetime.timedelta(1), None],
})


class LazyTest(PackageTest):
    def setUp(self):
        columns = {"k": "tinyint", "s": "string", "f": "double", "c": "char(3)", "z": "timestamp with local time zone", "day": "date"}
        self.name = self.table(columns, ROWS, partition_by=["day"])
        self.rows = self.session.read(self.name)

    def reads(self):
        return mock.patch.object(skep.Transaction, "read", autospec=True, side_effect=skep.Transaction.read)

    def test_polars_gets_what_it_would_from_memory(self):
        lazy, eager = self.rows.to_lazy_frame(), self.rows.to_polars()
        k, s, f, c, z, day = map(pl.col, ROWS.column_names)
        for test in (k > 1, (k >= 2) & (k < 4), (k == 1) | (k == 4), ~(k > 2), k < 300, k > 1.5, pl.lit(2) < k, k < f, s == "", s >= "a",
                     s.is_null(), f > 5, f == 0, c > "a", c == "a", z > INSTANT, z <= INSTANT, day == DAY, day < INSTANT.replace(tzinfo=None)):
            with self.subTest(str(test)):
                self.assertEqual(sorted(lazy.filter(test).select("k").collect()["k"]), sorted(eager.filter(test)["k"]))
        for query in (lambda frame: frame.select(pl.len()), lambda frame: frame.head(2).filter(k > 1), lambda frame: frame.head(0),
                      lambda frame: frame.filter(k > 1).head(1), lambda frame: frame.join(frame, on="k").select("z", "k").sort("k")):
            self.assertTrue(query(lazy).collect().equals(query(eager)))

    def test_duckdb_gets_what_it_would_from_memory(self):
        with duckdb.connect() as db:
            db.register("lazy", self.rows.to_dataset()).register("eager", self.rows.to_arrow())
            for test in ("true", "k > 1", "k >= 2 AND k < 4", "k = 1 OR k = 4", "k <> 2", "k > 1.5", "s = ''", """s = '(k > 3)"'""",
                         "s <= '(k > 3)'", "s IN ('a', '')", "s IS NULL", "f = 0", "c > 'a'", f"z > '{INSTANT}'", f"day = '{DAY}'",
                         "k IN (SELECT k + 1 FROM {0})"):
                with self.subTest(test):
                    query = f"SELECT k, (SELECT count(*) FROM {{0}}) FROM {{0}} WHERE {test} ORDER BY k"
                    self.assertEqual(db.sql(query.format("lazy")).fetchall(), db.sql(query.format("eager")).fetchall())

    def test_arrow_scans_the_dataset(self):
        dataset = self.rows.to_dataset()
        self.assertEqual(dataset.count_rows(filter=~(pc.field("k") > 1)), 1)
        self.assertEqual(dataset.to_table(columns=["s"], filter=pc.field(0) == 1).to_pydict(), {"s": ["a"]})
        self.assertEqual(dataset.to_table(columns={"n": pc.field("k") * 2}, filter=pc.field("s") == "a").to_pydict(), {"n": [2]})
        middle = dataset.filter(pc.field("k") > 1).filter(pc.field("k") < 4)
        self.assertEqual((middle.count_rows(), duckdb.from_arrow(middle).filter("k <> 2").select("k").fetchall()), (2, [(3,)]))

    def test_columns_and_comparisons_are_pushed_down(self):
        lazy, dataset = self.rows.to_lazy_frame(), self.rows.to_dataset()
        for scan in (lazy.filter(pl.col("z") > INSTANT, pl.col("day") == DAY).select("k").collect,
                     duckdb.from_arrow(dataset).filter(f"z > '{INSTANT}' AND day = '{DAY}'").select("k").fetchall):
            with self.reads() as read:
                self.assertEqual(len(scan()), 1)
            self.assertEqual(read.call_args.kwargs["columns"], ["k", "z", "day"])
            self.assertCountEqual(read.call_args.kwargs["where"], [("z", ">", INSTANT), ("day", "==", DAY)])

    def test_a_scan_keeps_its_snapshot_and_its_conditions(self):
        rows = self.session.read(self.name, columns=["k"], where=[("s", "not in", ["a", ""])])
        lazy, dataset = rows.to_lazy_frame(), rows.to_dataset()
        del rows
        for _ in range(2):
            self.session.write(self.name, ROWS.slice(0, 1), mode="overwrite")
            self.session.compact(self.name)
            self.assertEqual((lazy.collect().rows(), duckdb.from_arrow(dataset).fetchall()), ([(2,)], [(2,)]))
        self.session.sql(f"ALTER TABLE {self.name} ADD COLUMN n int")
        self.assertRaises(skep.ConflictError, lazy.collect)

    def test_the_snapshot_ends_with_its_last_user(self):
        before = {txn.id for txn in self.session.transactions()}
        lazy = self.session.read(self.name).to_lazy_frame()
        self.assertEqual((len(lazy.collect()), len({txn.id for txn in self.session.transactions()} - before)), (4, 1))
        del lazy
        self.assertLessEqual({txn.id for txn in self.session.transactions()}, before)

    def test_python_exits_after_a_scan_that_stopped_early(self):
        self.session.write(name := self.new_name(), pa.table({"k": np.arange(1_000_000)}))
        for scan in ("rows.to_lazy_frame().filter(polars.col('k') > 0).head(1).collect(engine='streaming')",
                     "duckdb.from_arrow(rows.to_dataset()).limit(1).fetchall()", "duckdb.from_arrow(rows).limit(1).fetchall()"):
            with self.subTest(scan):
                script = f"import duckdb, polars, skep; rows = skep.connect().read('{name}'); print(len({scan}))"
                self.assertEqual(self.output_of(self.start_python(script)), ["1"])

    def test_not_in(self):
        for column, values, expected in (("k", [], [1, 2, 3, 4]), ("k", [1], [2, 3, 4]), ("k", range(2, 100), [1]), ("day", [DAY, DAY], [3])):
            self.assertCountEqual(self.session.read(self.name, where=[(column, "not in", values)]).to_arrow()["k"].to_pylist(), expected)

    def test_a_result_of_sql_is_scanned(self):
        result = self.session.sql(f"SELECT k, s FROM {self.name}")
        self.assertEqual(result.to_lazy_frame().filter(pl.col("k") == 1).select("s").collect().rows(), [("a",)])
        self.assertEqual(duckdb.from_arrow(result.to_dataset()).filter("k = 1").select("s").fetchall(), [("a",)])


class ParquetTest(PackageTest):
    DATA = pa.table({"k": [1, 2], "z": [INSTANT, None], "t": [datetime.datetime(1500, 1, 1), None], "l": [[INSTANT], None],
                     "m": [decimal.Decimal("1.50"), None], "p": ["a", "b"]})

    def setUp(self):
        self.session.write(name := self.new_name(), self.DATA, partition_by="p")
        self.name = name
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def export(self, *arguments):
        return subprocess.run([self.env["SKEPCTL"], "-o", "parquet", *arguments], env=self.env, capture_output=True, check=False)

    def exported(self, *arguments):
        done = self.export(*arguments)
        self.assertEqual(done.returncode, 0, done.stderr)
        return pq.read_table(io.BytesIO(done.stdout))

    def assert_same(self, table):
        self.assertEqual(table.sort_by("k").to_pylist(), self.DATA.to_pylist())

    def test_one_call_writes_a_result(self):
        for rows in (self.session.read(self.name), self.session.sql(f"SELECT * FROM {self.name}")):
            rows.to_parquet(self.directory / "rows.parquet", compression="zstd")
            self.assert_same(pq.read_table(self.directory / "rows.parquet"))
        self.session.read(self.name, where=[("k", ">", 2)]).to_parquet(self.directory / "rows.parquet")
        self.assertEqual(pq.read_table(self.directory / "rows.parquet").shape, (0, 6))

    def test_columns_of_one_name_are_refused(self):
        self.assertIn(b"rename them with AS", self.export("sql", "SELECT 1 k, 2 k").stderr)
        path = self.directory / "rows.parquet"
        self.assertRaisesRegex(skep.InvalidArgumentError, "with AS", self.session.sql("SELECT 1 AS k, 2 AS k").to_parquet, path)
        self.session.sql("SELECT 1 AS k, 2 AS n").to_parquet(path)
        self.assertEqual(pl.read_parquet(path).rows(), [(1, 2)])

    def test_nanoseconds_are_kept_or_stop_the_export(self):
        self.session.write(name := self.new_name(), frame := pd.DataFrame({"t": [pd.Timestamp(1, tz="UTC")]}))
        (path := self.directory / "rows.parquet").write_text("earlier")
        with self.assertRaisesRegex(skep.InvalidArgumentError, 'timestamps="ns"'):
            self.session.read(name).to_parquet(path)
        self.assertEqual((list(self.directory.iterdir()), path.read_text()), ([path], "earlier"))
        self.session.read(name, timestamps="ns").to_parquet(path)
        self.assertTrue(pd.read_parquet(path).equals(frame))
        refused = self.export("read", name)
        self.assertIn(b"has nanoseconds", refused.stderr)
        self.assertIn(b"cast it to a string", refused.stderr)
        self.assertIn(":00.000000001", self.exported("sql", f"SELECT CAST(t AS STRING) AS t FROM {name}")["t"][0].as_py())
        self.assertRaises(pa.ArrowInvalid, pq.read_table, io.BytesIO(refused.stdout))

    def test_skepctl_writes_a_result(self):
        self.assert_same(self.exported("read", self.name))
        self.assert_same(self.exported("sql", f"SET TIME ZONE 'Asia/Tokyo'; SELECT * FROM {self.name}"))
        self.assertEqual(self.exported("read", self.name, "--columns", "z", "--where", "k > 0", "--limit", "1").shape, (1, 1))
        self.assertEqual(self.exported("sql", f"SELECT k, NULL AS n FROM {self.name} WHERE false").shape, (0, 2))
        self.assertIn("state", self.exported("sql", "SHOW TRANSACTIONS").column_names)

    def test_skepctl_refuses_what_is_no_single_file(self):
        for text, *arguments in (("one result", "sql", "SELECT 1; SELECT 2"), ("--echo", "sql", "--echo", "SELECT 1"),
                                 ("--row-ids", "read", self.name, "--row-ids"), ("for sql and read", "show", "tables")):
            done = self.export(*arguments)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(text, done.stderr.decode())

    def test_a_directory_gets_instants(self):
        self.session.sql(f"INSERT OVERWRITE DIRECTORY '{self.directory}/out' STORED AS PARQUET SELECT * FROM {self.name}")
        self.assert_same(pq.read_table(self.directory / "out"))
        self.session.sql(f"CREATE EXTERNAL TABLE {(name := self.new_name())} (k bigint, z timestamp with local time zone) "
                         f"STORED AS PARQUET LOCATION '{self.directory}/out'")
        self.assertEqual(self.session.sql(f"SELECT z FROM {name} WHERE k = 1").to_arrow()[0].to_pylist(), [INSTANT])


class PastTest(PackageTest):
    def test_a_row_of_the_history_names_its_version(self):
        table = self.table({"k": "int"}, {"k": [1]})
        self.session.sql("SET TIME ZONE 'Asia/Tokyo'")
        self.append(table, {"k": [2]})
        history = self.session.sql(f"SHOW HISTORY {table}").to_pandas(types_mapper=None).set_index("version", drop=False)
        self.assertIsInstance(history["version"][1], np.int64)
        for as_of in (history["version"][1], history["committed_at"][1]):
            self.assertEqual(self.session.read(table, where=[("k", ">", 0)], as_of=as_of).to_arrow()["k"].to_pylist(), [1])
        past = self.session.sql(f"SELECT k FROM {table} FOR SYSTEM_TIME AS OF ?", [history["committed_at"][1]])
        self.assertEqual(past.to_arrow()["k"].to_pylist(), [1])
