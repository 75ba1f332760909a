"""`Session.write`: a frame into a table in one call."""

import datetime
import decimal
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import duckdb
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import skep

from tests.support.python.package_test import PackageTest

UTC = datetime.UTC


class FrameTest(PackageTest):
    def made(self, data, **options):
        self.session.write(table := self.new_name(), pa.table(data) if isinstance(data, dict) else data, **options)
        return table

    def rows(self, table):
        return sorted((tuple(row.values()) for row in self.read(table)), key=str)

    def assert_refused(self, pattern, table, data, **options):
        with self.assertRaisesRegex(skep.Error, pattern):
            self.session.write(table, pa.table(data) if isinstance(data, dict) else data, **options)


class ModeTest(FrameTest):
    def test_every_kind_of_frame_in_every_mode(self):
        kinds = {"pandas": pd.DataFrame, "Polars": pl.DataFrame, "lazy": pl.LazyFrame, "Arrow": pa.table, "batch": pa.record_batch,
                 "reader": lambda data: pa.table(data).to_reader(), "DuckDB": lambda data: duckdb.from_arrow(pa.table(data))}
        for name, frame in kinds.items():
            with self.subTest(name):
                table = self.made(frame({"k": [1, 2], "v": ["a", "b"]}))
                self.assertEqual(self.session.write(table, frame({"V": ["c"], "k": [3]}), mode="append"), 1)
                wider = frame({"k": [3, 4], "n": [30, 40]})
                self.assertEqual(self.session.write(table, wider, mode="upsert", on="k", add_columns=True), 2)
                self.assertEqual(self.rows(table), [(1, "a", None), (2, "b", None), (3, "c", 30), (4, None, 40)])
                self.session.write(table, frame({"k": [9]}), mode="overwrite")
                self.assertEqual(self.rows(table), [(9, None, None)])

    def test_every_mode_creates_a_missing_table(self):
        for mode in ("create", "append", "overwrite", "overwrite_partitions", "upsert"):
            with self.subTest(mode):
                table = self.made({"P": ["x", None], "k": [1, 2]}, mode=mode, on=["k"] * (mode == "upsert"), partition_by="P")
                self.assertEqual(self.rows(table), [(1, "x"), (2, None)])
                self.assertEqual(self.session.table(table).partition_by, ["p"])

    def test_a_second_run_does_not_double_the_rows(self):
        table = self.made({"k": [1]})
        with self.assertRaisesRegex(skep.AlreadyExistsError, 'mode="append"'):
            self.session.write(table, pa.table({"k": [1]}))
        self.assertEqual(self.values(table), [1])

    def test_an_overwrite_replaces_all_partitions_unless_told_otherwise(self):
        table = self.made({"k": [1, 2, 3], "p": ["a", "b", None]}, partition_by="p")
        self.session.write(table, pa.table({"k": [4], "p": ["a"]}), mode="overwrite_partitions")
        self.assertEqual(self.values(table), [2, 3, 4])
        self.session.write(table, pa.table({"k": [5, 6], "p": ["a", "c"]}), mode="overwrite", partition_by=["p"])
        self.assertEqual(self.values(table), [5, 6])

    def test_an_empty_frame_creates_and_empties(self):
        frame = pd.DataFrame({"k": [1], "p": ["a"]})
        table = self.made(frame[:0], partition_by="p")
        self.assertEqual(self.session.table(table).columns, {"k": "bigint", "p": "string"})
        self.session.write(table, frame, mode="append")
        self.assertEqual(self.session.write(table, frame[:0].assign(n=1), mode="upsert", on="k", add_columns=True), 0)
        self.assertEqual(self.rows(table), [(1, None, "a")])
        self.session.write(table, frame[:0], mode="overwrite")
        self.assertEqual(self.rows(table), [])

    def test_arguments_that_disagree(self):
        table = self.made({"k": [1], "p": [1]})
        self.assert_refused("mode must be one of", table, {"k": [2]}, mode="replace")
        self.assert_refused("go together", table, {"k": [2]}, mode="upsert")
        self.assert_refused("go together", table, {"k": [2]}, mode="append", on="k")
        self.assert_refused("leave out partition_by", table, {"k": [2], "p": [1]}, mode="overwrite", partition_by="p")
        self.assert_refused("add_columns=True", table, {"k": [2], "n": [1]}, mode="append")
        with self.session.transaction():
            self.assert_refused("would not be part", table, {"k": [2]}, mode="append")
        self.assertEqual(self.rows(table), [(1, 1)])

    def test_a_table_is_overwritten_from_itself(self):
        table = self.made({"k": [1, 2]})
        lazy = self.session.read(table).to_lazy_frame().with_columns(n=pl.col("k") * 2)
        self.session.write(table, lazy, mode="overwrite", add_columns=True)
        dataset = self.session.read(table).to_dataset()
        self.session.write(table, duckdb.from_arrow(dataset).select("k, n + 1 AS n, 0 AS m"), mode="overwrite", add_columns=True)
        self.assertEqual(self.rows(table), [(1, 3, 0), (2, 5, 0)])


class FailureTest(FrameTest):
    def test_a_failed_write_leaves_no_table(self):
        def broken():
            yield pa.record_batch({"k": [1]})
            raise OSError("the source broke")

        table = self.new_name()
        self.assert_refused("does not fit bigint", table, {"k": pa.array([1, 2**63], pa.uint64())})
        self.assert_refused("one source row per key", table, {"k": [1, 1]}, mode="upsert", on="k")
        with self.assertRaisesRegex(OSError, "the source broke"):
            self.session.write(table, pa.RecordBatchReader.from_batches(pa.schema({"k": pa.int64()}), broken()))
        self.assertRaises(skep.NotFoundError, self.session.table, table)
        self.session.write(table, pa.table({"k": pa.array([2**63 - 1], pa.uint64())}))
        self.assertEqual(self.values(table), [2**63 - 1])

    def test_a_failed_write_adds_no_column_and_removes_no_row(self):
        table = self.made({"k": [1]})
        self.assert_refused("does not fit", table, {"k": [2], "n": pa.array([2**63], pa.uint64())}, mode="overwrite", add_columns=True)
        self.assert_refused("one source row per key", table, {"k": [1, 1], "n": [1, 2]}, mode="upsert", on="k", add_columns=True)
        self.assertEqual(self.read(table), [{"k": 1}])

    def test_an_added_column_comes_with_its_version(self):
        table = self.made({"k": [1]})
        self.session.write(table, pa.table({"k": [2], "n": [5]}), mode="append", add_columns=True)
        self.session.compact(table)
        both = [{"k": 1, "n": None}, {"k": 2, "n": 5}]
        first, second = self.session.sql(f"SHOW HISTORY {table}").to_arrow()["committed_at"].to_pylist()
        for as_of, expected in ((1, [{"k": 1}]), (first, [{"k": 1}]), (2, both), (second, both), (None, both)):
            self.assertEqual(self.session.read(table, as_of=as_of).to_arrow().sort_by("k").to_pylist(), expected)
        self.assertEqual(self.session.sql(f"SELECT n FROM table_changes('{table}', 1, 2)").to_arrow()[0].to_pylist(), [5])

    def test_writers_create_and_extend_one_table_together(self):
        start = threading.Barrier(4)

        def write(table, k, **options):
            start.wait()
            return self.session.write(table, pa.table({"k": [k], f"c{k % 2}": [k]}), add_columns=True, **options)

        for mode, on in (("append", ()), ("upsert", "k")):
            with self.subTest(mode), ThreadPoolExecutor(4) as pool:
                self.assertEqual(sum(pool.map(partial(write, table := self.new_name(), mode=mode, on=on), range(4))), 4)
                self.assertEqual(sorted((row["k"], row[f"c{row['k'] % 2}"]) for row in self.read(table)), [(k, k) for k in range(4)])

    def test_an_overwrite_replaces_the_partition_that_it_has_waited_for(self):
        table = self.made({"k": [1], "p": [1]}, partition_by="p")
        with ThreadPoolExecutor(1) as pool, self.session.transaction() as txn:
            txn.insert(table, pa.table({"k": [2], "p": [2]}))
            overwrite = pool.submit(self.session.write, table, pa.table({"k": [3], "p": [3]}), mode="overwrite")
            while not overwrite.done() and all(lock.state != "waiting" for lock in self.session.locks(table)):
                pass
        overwrite.result()
        self.assertEqual(self.values(table), [3])


class ValueTest(FrameTest):
    def test_pandas_values_come_back(self):
        instant = pd.Timestamp("2026-10-01 12:00:00.123456789", tz="Asia/Tokyo")
        frame = pd.DataFrame({"Unit Price": [1.5, np.nan], "n": pd.array([2**62 + 1, None], "Int64"), "u": np.array([255, 0], "uint8"),
                              "c": pd.Categorical(["a", None]), "z": [instant, pd.NaT], "d": [datetime.date(2026, 1, 2), None], 7: "x"})
        table = self.made(frame)
        self.assertEqual(self.session.read(table, timestamps="ns").to_arrow().to_pydict(), {
            "unit price": [1.5, None], "n": [2**62 + 1, None], "u": [255, 0], "c": ["a", None], "z": [instant, None],
            "d": [datetime.date(2026, 1, 2), None], "7": ["x", "x"]})

    def test_polars_values_come_back(self):
        frame = pl.DataFrame({"f": [float("nan"), None], "e": pl.Series(["a", None], dtype=pl.Enum(["a"])), "l": [["x"], None],
                              "s": [{"a": 1}, None], "p": pl.Series(["x", "y"], dtype=pl.Categorical)})
        back = self.session.read(self.made(frame, partition_by="p")).to_polars().sort("p")
        self.assertTrue(back.equals(frame.cast({"e": pl.String, "p": pl.String})), back)

    def test_an_index_is_kept_or_is_only_row_numbers(self):
        frame = pd.DataFrame({"k": [1, 2], "v": [3, 4]})
        for harmless in (frame[::-1], frame.set_index("k"), frame.set_index("k", drop=False), frame.set_index("k", append=True)):
            self.assertEqual(self.rows(self.made(harmless)), [(1, 3), (2, 4)])
        labelled = frame.set_axis(["a", "b"])
        for lossy in (labelled, frame.set_axis(pd.date_range("2026", periods=2)), frame.rename_axis("k")):
            self.assert_refused("rename_axis", self.new_name(), lossy)
        self.assertEqual(self.rows(self.made(labelled.rename_axis("name"))), [("a", 1, 3), ("b", 2, 4)])

    def test_what_would_change_is_refused(self):
        day, noon = datetime.date(2026, 1, 1), datetime.datetime(2026, 1, 1, 12)
        for pattern, frame in (("several columns", pd.DataFrame([[1, 2]], columns=["a", "a"])),
                               ("several columns", pd.DataFrame({"a": [1], "A": [2]})),
                               ("mixes dates and times", pd.DataFrame({"a": [day, noon]})),
                               ("with and without a zone", pd.DataFrame({"a": [noon, noon.replace(tzinfo=UTC)]})),
                               ("mixes dates and times", pd.DataFrame({"a": [[day, noon]]})),
                               ("with and without a zone", pd.DataFrame({"a": [{"t": noon}, {"t": noon.replace(tzinfo=UTC)}]})),
                               ("mixes dates and numbers", pd.DataFrame({"a": [day, None]}).fillna(0)),
                               ("mixes dates and numbers", pd.DataFrame({"a": [noon, 45000]})),
                               ("too large", pd.DataFrame({"a": [2**70]})),
                               ("no type for column a", pd.DataFrame({"a": [pd.Timedelta(1)]})),
                               ("shows its type", pd.DataFrame({"a": [None]}))):
            with self.subTest(pattern):
                self.assert_refused(pattern, self.new_name(), frame)
        self.assertEqual(self.values(self.made(pd.DataFrame({"k": [day, noon.replace(hour=0)]}))), ["2026-01-01"] * 2)

    def test_a_missing_date_is_not_a_number(self):
        table = self.made(pd.DataFrame({"k": [datetime.date(2026, 1, 1), None, np.nan, pd.NaT, pd.NA]}))
        self.assertEqual(self.rows(table), [("2026-01-01",)] + [(None,)] * 4)

    def test_an_object_is_not_stored_as_its_address(self):
        frame = pl.DataFrame({"k": pl.Series([range(2)], dtype=pl.Object)})
        for objects in (frame, frame.lazy()):
            self.assert_refused("map_elements", self.new_name(), objects)
        self.assertEqual(self.values(self.made(frame.select(pl.col("k").map_elements(str, pl.String)))), ["range(0, 2)"])

    def test_a_period_is_not_stored_as_its_number(self):
        periods = pd.DataFrame({"k": pd.period_range("2026", periods=1, freq="M")})
        self.assert_refused("pandas.period", self.table({"k": "bigint"}), periods, mode="append")

    def test_a_capital_outside_ascii_names_the_same_column(self):
        self.session.sql("CREATE TABLE accents (`Été` bigint)")
        for table in ("default.accents", self.new_name()):
            for mode, on in (("append", ()), ("upsert", "Été")):
                self.session.write(table, pa.table({"Été": [1]}), mode=mode, on=on, add_columns=True)
            self.assertEqual(self.rows(table), [(1,)])

    def test_a_renamed_column_is_dropped_as_the_error_advises(self):
        table = self.made({"a": [1], "b": [2], "c": [3]})
        self.session.sql(f"ALTER TABLE {table} CHANGE COLUMN b x bigint")
        with self.assertRaises(skep.Error) as raised:
            self.session.sql(drop := f"ALTER TABLE {table} DROP COLUMN x")
        for statement in (*re.search(r"(INSERT .*)\. Then run (.*)", str(raised.exception)).groups(), drop):
            self.session.sql(statement)
        self.assertEqual(self.read(table), [{"a": 1, "c": 3}])

    def test_a_column_of_nulls_fits_a_known_column(self):
        table = self.made({"k": [1], "v": ["a"]})
        self.session.write(table, pd.DataFrame({"k": [1], "v": [None]}), mode="upsert", on="k")
        self.assertEqual(self.rows(table), [(1, None)])

    def test_a_partition_value_does_not_become_null(self):
        for value in ("", "__HIVE_DEFAULT_PARTITION__"):
            for frame in (pd.DataFrame({"k": [1], "p": pd.Categorical([value])}), pl.DataFrame({"k": [1], "p": [value]})):
                self.assert_refused("as null", self.new_name(), frame, partition_by="p")
        self.assert_refused("as null", self.new_name(), {"k": [1], "p": [b""]}, partition_by="p")
        unused = pd.DataFrame({"k": [1], "p": pd.Categorical([" "], categories=["", " "])})
        self.assertEqual(self.rows(self.made(unused, partition_by="p")), [(1, " ")])
        self.assertEqual(self.rows(self.made(pl.DataFrame({"k": [1, 2], "p": ["a", None]}), partition_by="p")), [(1, "a"), (2, None)])

    def test_what_is_no_table_is_refused_with_advice(self):
        for series in pd.Series([1], name="k"), pl.Series("k", [1]):
            self.assert_refused("to_frame", self.new_name(), series)
            self.assertEqual(self.rows(self.made(series.to_frame())), [(1,)])
        self.assert_refused("Arrow's types", self.new_name(), pl.DataFrame({"k": pl.Series([1], dtype=pl.Int128)}))

    def test_the_first_decimals_do_not_limit_later_ones(self):
        table = self.made(pd.DataFrame({"v": [decimal.Decimal("1.5")]}), partition_by=None, on=None)
        self.session.write(table, pd.DataFrame({"v": [decimal.Decimal("12345.5")]}), mode="append")
        self.assertEqual(self.rows(table), [("1.5",), ("12345.5",)])

    def test_slices_of_large_strings_keep_their_values(self):
        texts = pa.array(["", "", "ab", "ü", "", None, "z"], pa.large_string())
        for part in texts[:2], texts[2:5], texts[3:]:
            self.assertEqual([row["v"] for row in self.read(self.made({"v": part}))], part.to_pylist())

    def test_a_sum_from_duckdb_fits_a_bigint(self):
        table = self.table({"k": "bigint"})
        self.session.write(table, duckdb.sql(f"SELECT sum(x) AS k FROM (VALUES ({2**62}), (1)) t(x)"), mode="append")
        for value in (2**63, decimal.Decimal("1.5")):
            self.assert_refused("column k", table, duckdb.sql(f"SELECT sum({value}) AS k"), mode="append")
        self.assertEqual(self.values(table), [2**62 + 1])

    def test_a_frame_or_its_schema_defines_a_table(self):
        frame = pl.DataFrame({"K": [1], "s": ["a"]})
        for schema in (frame, frame.lazy(), frame.schema, frame.to_pandas().set_index("K"), duckdb.from_arrow(frame.to_arrow())):
            info = self.session.create_table(self.new_name(), schema)
            self.assertEqual((info.columns, self.read(info.name)), ({"k": "bigint", "s": "string"}, []))


class NameTest(FrameTest):
    def test_a_name_means_what_it_does_in_sql(self):
        with skep.connect(self.env["SKEP_ENDPOINT"]) as session:
            session.write("bare", pa.table({"k": [1]}))
            session.write("other.bare", pa.table({"k": [2]}))
            with session.transaction() as txn:
                txn.insert("bare", pa.table({"k": [3]}))
                txn.update("bare", {"k": 4}, where=[("k", "=", 3)])
            session.compact("bare")
            session.sql("USE other")
            session.write("bare", pa.table({"k": [5]}), mode="overwrite")
            self.assertEqual((self.values("default.bare"), self.values("other.bare")), ([1, 4], [5]))
            session.drop_table("bare")
            self.assertEqual(session.tables("other"), [])

    def test_a_dropped_table_is_made_again(self):
        table = self.made({"k": [0]})
        for k, purge in enumerate((False, True, False), start=1):
            held = self.session.read(table)
            self.session.drop_table(table, purge=purge)
            self.session.write(table, pa.table({"k": [k]}))
            self.assertEqual((held.to_arrow()["k"].to_pylist(), self.values(table)), ([k - 1], [k]))
