"""Transactions, reads and write statements."""

import datetime
import decimal
from concurrent.futures import ThreadPoolExecutor

import pandas as pd
import polars as pl
import pyarrow as pa
import skep

from tests.support.harness import wait_for
from tests.support.python.package_test import PackageTest


class Transactions(PackageTest):
    def test_commit_shows_the_writes_to_all_tables_at_once(self):
        first, second = self.table({"k": "int"}), self.table({"k": "int"})
        with self.session.transaction() as txn:
            self.assertEqual(txn.insert(first, pa.table({"k": [1, 2]})), 2)
            txn.insert(second, txn.read(first))
            self.assertEqual((self.values(first), self.values(second), txn.state), ([], [], "open"))
        self.assertEqual((self.values(first), self.values(second), txn.state), ([1, 2], [1, 2], "committed"))

    def test_a_rebalance_waits_for_a_transaction_that_has_used_only_another_table(self):
        other, table = self.table({"k": "int"}), self.table({"k": "int"})
        for k in 1, 2:
            self.session.write(table, pa.table({"k": [k]}), mode="append")
        with self.session.transaction() as txn:
            txn.insert(other, pa.table({"k": [1]}))
            with self.assertRaises(skep.TemporaryError):
                self.session.compact(table, "rebalance", timeout=0.5)
            self.assertIn(f"transaction {txn.id} ", self.session.compactions(table)[0].error)
            txn.delete_rows(table, txn.read(table, where=[("k", "=", 1)], row_ids=True).to_arrow())
        self.session.compact(table, "rebalance")
        self.assertEqual(self.values(table), [2])

    def test_a_table_that_is_first_used_after_its_compaction_has_its_snapshot(self):
        other, table = self.table({"k": "int"}), self.table({"k": "int"})
        self.session.write(table, pa.table({"k": [1]}), mode="append")
        with self.session.transaction(read_only=True) as txn:
            txn.read(other).to_arrow()
            self.ctl("sql", f"INSERT INTO {table} VALUES (2)")
            self.session.compact(table)
            wait_for(lambda: f"transaction {txn.id} " in self.ctl("explain", "cleaner", table), "the cleaner")
            self.assertEqual(txn.read(table).to_arrow()["k"].to_pylist(), [1])

    def test_the_cleaner_tells_that_it_waits_for_the_lease_of_an_aborted_reader(self):
        table = self.table({"k": "int"}, {"k": [1]})
        with self.assertRaises(skep.ConflictError), self.session.transaction(read_only=True) as txn:
            txn.read(table).to_arrow()
            self.ctl("sql", f"INSERT INTO {table} VALUES (2)")
            self.session.compact(table)
            self.assertIn("open since", self.ctl("explain", "cleaner", table))
            self.ctl("abort", "transactions", str(txn.id), "--yes")
            explained = self.ctl("explain", "cleaner", table)
        self.assertIn("(aborted; cleaning resumes by itself", explained)
        self.assertNotIn("open since", explained)

    def test_a_rebalance_does_not_wait_for_a_stream_into_another_table(self):
        other, table = self.table({"k": "int"}), self.table({"k": "int"})
        self.session.write(table, pa.table({"k": [1]}), mode="append")
        with self.session.stream(other) as stream:
            stream.insert(pa.table({"k": [1]}))
            self.session.compact(table, "rebalance", timeout=60)
        self.assertEqual((self.values(other), self.values(table)), ([1], [1]))

    def test_exception_aborts(self):
        table = self.table({"k": "int"})
        with self.assertRaises(KeyError), self.session.transaction() as txn:
            txn.insert(table, pa.table({"k": [1]}))
            raise KeyError
        self.assertEqual((txn.state, self.values(table), self.session.locks(table)), ("aborted", [], []))

    def test_abort_ends_the_block_quietly(self):
        table = self.table({"k": "int"})
        with self.session.transaction() as txn:
            txn.insert(table, pa.table({"k": [1]}))
            txn.abort()
        self.assertEqual(self.values(table), [])

    def test_abort_by_an_operator_is_an_error(self):
        with self.assertRaises(skep.ConflictError) as caught, self.session.transaction() as txn:
            self.session._call("TransactionService.AbortTransactions", txnIds=[txn.id])
        self.assertEqual(caught.exception.reason, "TXN_ABORTED")

    def test_half_written_statement_cannot_commit(self):
        def batches():
            yield pa.record_batch({"k": [1]})
            raise KeyError

        table = self.table({"k": "bigint"})
        with self.assertRaises(skep.Error), self.session.transaction() as txn, self.assertRaises(KeyError):
            txn.insert(table, pa.RecordBatchReader.from_batches(pa.schema({"k": pa.int64()}), batches()))
        self.assertEqual((txn.state, self.values(table)), ("aborted", []))

    def test_snapshot_does_not_move_and_ends_with_the_transaction(self):
        table = self.table({"k": "int"}, {"k": [1]})
        with self.session.transaction(read_only=True) as txn:
            self.append(table, {"k": [2]})
            rows = txn.read(table)
            self.assertEqual(rows.to_arrow().to_pydict(), {"k": [1]})
            self.assertRaisesRegex(skep.Error, "read-only", txn.insert, table, rows)
        self.assertRaisesRegex(skep.Error, "is committed", rows.to_arrow)

    def test_update_after_a_stale_read_conflicts(self):
        table = self.table({"k": "int"}, {"k": [1]})
        with self.assertRaises(skep.ConflictError) as caught, self.session.transaction() as loser:
            loser.read(table).to_arrow()
            with self.session.transaction() as winner:
                winner.update(table, {"k": 2}, where=[])
            loser.update(table, {"k": 3}, where=[])
        self.assertEqual(caught.exception.reason, "WRITE_CONFLICT")
        self.assertEqual(caught.exception.metadata["winnerTxnId"], str(winner.id))
        self.assertEqual(self.values(table), [2])

    def test_a_serializable_transaction_conflicts_with_a_change_of_what_it_read(self):
        read, written = self.table({"k": "int"}), self.table({"k": "int"})

        def race(serializable):
            with self.session.transaction(serializable=serializable) as txn:
                txn.insert(written, pa.table({"k": [txn.read(read).to_arrow().num_rows]}))
                with self.session.transaction() as other:
                    other.insert(read, pa.table({"k": [1]}))

        race(False)
        self.assertRaises(skep.ConflictError, race, True)
        self.assertEqual(self.values(written), [0])

    def test_writes_keep_the_constraints(self):
        table = self.table({"k": "int", "v": "int"})
        self.session.sql(f"ALTER TABLE {table} CHANGE v v int DEFAULT 7 CHECK (v > k)")
        with self.session.transaction() as txn:
            txn.insert(table, pa.table({"k": [1]}))
        for write in (lambda txn: txn.insert(table, pa.table({"k": [8]})), lambda txn: txn.update(table, {"v": 0}, where=[])):
            with self.assertRaisesRegex(skep.Error, "CHECK"), self.session.transaction() as txn:
                write(txn)
        self.assertEqual(self.read(table), [{"k": 1, "v": 7}])

    def test_updaters_queue(self):
        def increment(txn):
            rows = txn.read(table, row_ids=True).to_polars()
            txn.update_rows(table, rows.with_columns(pl.col("k") + 1))
            txn.commit()

        table = self.table({"k": "int"}, {"k": [0]})
        first, second = self.session.transaction(), self.session.transaction()
        first.lock(table)
        with ThreadPoolExecutor() as pool:
            waiter = pool.submit(increment, second)
            wait_for(lambda: len(self.session.locks(table)) == 2, "the second writer")
            increment(first)
            waiter.result()
        self.assertEqual(self.values(table), [2])

    def test_lock_timeout_is_temporary(self):
        table = self.table({"k": "int"})
        with self.session.transaction() as holder, skep.connect(self.session.endpoint, lock_timeout=0) as hasty:
            holder.lock(table)
            with self.assertRaisesRegex(skep.TemporaryError, f"transaction {holder.id}"), hasty.transaction() as txn:
                txn.insert(table, pa.table({"k": [1]}))


class Reads(PackageTest):
    def test_conditions(self):
        noon = pd.Timestamp("2026-10-01 12:00:00.000000001")
        table = self.table(
            {"k": "int", "s": "string", "f": "double", "n": "decimal(9,8)", "ts": "timestamp",
             "z": "timestamp with local time zone", "ok": "boolean", "day": "date"},
            pd.DataFrame({"k": [1, 2, 3], "s": ["a", "é", None], "f": [0.1, 1e-9, 1e999],
                          "n": [1e-8, 0, 1], "ts": [noon, noon.floor("s"), None],
                          "z": [noon.tz_localize("UTC"), None, None], "ok": [True, False, False],
                          "day": pd.to_datetime(["2026-10-01", "2026-10-02", "2026-10-02"])}),
            partition_by="day")
        cases: list = [
            ([("k", ">", 1), ("K", "<=", pa.scalar(2))], [2]),
            ([("k", "in", {1, 3})], [1, 3]),
            ([("k", "in", pd.Series([2]).to_numpy())], [2]),
            ([("k", "in", [])], []),
            ([("k", "between", (2, 9))], [2, 3]),
            ([("s", "!=", "a")], [2]),
            ([("s", "is null")], [3]),
            ([("s", "IS NOT NULL")], [1, 2]),
            ([("f", "in", [1e-9, float("inf")])], [2, 3]),
            ([("n", "=", decimal.Decimal("1E-8"))], [1]),
            ([("ts", ">=", noon)], [1]),
            ([("z", "=", noon.tz_localize("UTC").tz_convert("Asia/Tokyo"))], [1]),
            ([("ok", "==", True)], [1]),
            ([("day", "=", datetime.date(2026, 10, 2))], [2, 3]),
            ([("day", "<", pd.Timestamp("2026-10-02"))], [1]),
        ]
        wrong: list = [("k", ">", 1), [("k", "~", 1)], [("k", "=", None)], [("k", "=", "x")], [("nope", "=", 1)],
                       [("s", "in", "abc")], [("z", "=", noon)], [("k", "=")], "k > 1"]
        with self.session.transaction(read_only=True) as txn:
            for where, keys in cases:
                with self.subTest(where):
                    self.assertEqual(sorted(txn.read(table, columns=["k"], where=where).to_polars()["k"]), keys)
            for where in wrong:
                with self.subTest(where), self.assertRaises(skep.InvalidArgumentError):
                    txn.read(table, columns=["k"], where=where).to_arrow()

    def test_every_consumer_gets_exact_values(self):
        expected = {"k": [2**62 + 1, None]}
        table = self.table({"k": "bigint"}, expected)
        with self.session.transaction(read_only=True) as txn:
            rows = txn.read(table)
            self.assertEqual(pa.table(rows).to_pydict(), expected)
            self.assertEqual(pl.DataFrame(rows).to_dict(as_series=False), expected)
            self.assertEqual(rows.to_polars().to_dict(as_series=False), expected)
            self.assertEqual(rows.to_pandas().k.tolist(), [2**62 + 1, pd.NA])
            self.assertEqual([batch.to_pydict() for batch in rows], [expected])

    def test_empty_table_has_its_schema(self):
        table = self.table({"p": "string", "k": "int"}, partition_by=["p"])
        with self.session.transaction() as txn:
            rows = txn.read(table, row_ids=True)
            self.assertEqual(list(rows.to_pandas().columns), ["k", "p", skep.ROW_ID])
            self.assertEqual(rows.to_polars().shape, (0, 3))
            self.assertEqual((txn.update_rows(table, rows), txn.delete(table, where=[])), (0, 0))

    def test_stray_file_is_a_warning(self):
        table = self.table({"k": "int"}, {"k": [1]})
        (self.location(table) / "_notes").write_text("rows?")
        with self.session.transaction(read_only=True) as txn, self.assertWarnsRegex(skep.UnreadFileWarning, "_notes"):
            txn.read(table).to_arrow()


class Writes(PackageTest):
    def partitioned(self):
        """Both partitions have rows with the same three numbers as their ids."""
        rows = {"k": [1, 2, 3, 4], "s": ["a", "b", "c", "d"], "p": ["x", "x", "y/z", "y/z"]}
        return self.table({"k": "int", "s": "string", "p": "string"}, rows, partition_by=["p"])

    def tuples(self, table):
        return sorted(tuple(row.values()) for row in self.read(table))

    def test_update_and_delete_by_condition(self):
        table = self.partitioned()
        with self.session.transaction() as txn:
            self.assertEqual(txn.update(table, {"S": None}, where=[("k", "in", [1, 4])]), 2)
            self.assertEqual(txn.update(table, {"p": "new"}, where=[("k", "=", 1)]), 1)
            self.assertEqual(txn.delete(table, where=[("s", "=", "c")]), 1)
        self.assertEqual(self.tuples(table), [(1, None, "new"), (2, "b", "x"), (4, None, "y/z")])

    def test_update_and_delete_by_rows(self):
        for options in ({}, {"types_mapper": None}):
            table = self.partitioned()
            with self.subTest(options), self.session.transaction() as txn:
                frame = txn.read(table, columns=["k"], row_ids=True).to_pandas(**options).sort_values("k")[::-1]
                self.assertEqual(txn.update_rows(table, frame[frame.k > 1].assign(k=lambda rows: rows.k * 10)), 3)
                self.assertEqual(txn.delete_rows(table, txn.read(table, where=[("k", "=", 30)], row_ids=True)), 1)
            self.assertEqual(self.tuples(table), [(1, "a", "x"), (20, "b", "x"), (40, "d", "y/z")])

    def test_update_of_many_batches(self):
        keys = range(70_000)
        table = self.table({"k": "int", "twice": "int"}, {"k": keys}, bucket_by=["k"], buckets=2)
        with self.session.transaction() as txn:
            rows = txn.read(table, row_ids=True).to_polars().sort("k", descending=True).filter(pl.col("k") % 3 > 0)
            txn.update_rows(table, rows.select(skep.ROW_ID, twice=pl.col("k") * 2))
            result = txn.read(table).to_polars().sort("k")
        self.assertTrue(result.rows() == [(k, 2 * k if k % 3 else None) for k in keys])

    def test_stale_repeated_or_absent_ids_are_refused(self):
        table = self.partitioned()
        with self.session.transaction() as txn:
            rows = txn.read(table, row_ids=True).to_arrow()
            txn.update(table, {"s": "new"}, where=[("k", "=", 1)])
        before = self.tuples(table)
        fresh = rows.sort_by("k").slice(1)
        cases = [(rows, skep.ConflictError), (pa.concat_tables([fresh, fresh]), skep.InvalidArgumentError),
                 (rows.drop_columns(skep.ROW_ID), skep.InvalidArgumentError)]
        for given, error in cases:
            for statement in (skep.Transaction.update_rows, skep.Transaction.delete_rows):
                with self.subTest(statement), self.assertRaises(error), self.session.transaction() as txn:
                    statement(txn, table, given)
        self.assertEqual(self.tuples(table), before)

    def test_ids_of_another_table_are_refused(self):
        table, other = self.partitioned(), self.partitioned()
        before = self.tuples(table)
        with self.session.transaction() as txn:
            own, rows = txn.read(table, row_ids=True).to_arrow(), txn.read(other, row_ids=True)
            for given in (rows, rows.to_pandas(), rows.to_pandas(types_mapper=None), rows.to_polars(),
                          skep.read_split(txn.splits(other)[0], row_ids=True), pa.concat_tables([own[:1], rows.to_arrow()[1:]])):
                for statement in (txn.update_rows, txn.delete_rows):
                    self.assertRaisesRegex(skep.InvalidArgumentError, "from another table", statement, table, given)
            from_split = skep.read_split(txn.splits(table)[0], row_ids=True).to_arrow()
        self.assertEqual(self.tuples(table), before)
        renamed = self.new_name()
        self.session.sql(f"ALTER TABLE {table} RENAME TO {renamed}")
        self.session.sql(f"ALTER TABLE {other} RENAME TO {table}")
        with self.session.transaction() as txn:
            self.assertRaisesRegex(skep.InvalidArgumentError, "from another table", txn.delete_rows, table, own)
            self.assertEqual(txn.delete_rows(renamed, from_split), len(from_split))

    def test_ids_from_before_a_rebalance_are_refused(self):
        table = self.table({"k": "int"}, {"k": [1, 2, 3]})

        def ids_of_one(txn):
            where = [("k", "=", 1)]
            return [txn.read(table, where=where, row_ids=True).to_arrow(),
                    skep.read_split(txn.splits(table, where=where)[0], row_ids=True).to_arrow()]

        for order in ("DESC", "ASC"):
            with self.session.transaction(read_only=True) as early:
                kept = ids_of_one(early)
                self.ctl("sql", f"ALTER TABLE {table} COMPACT 'rebalance' AND WAIT ORDER BY k {order}")
                kept += ids_of_one(early)
            with self.session.transaction() as txn:
                for given in kept:
                    for statement in (txn.update_rows, txn.delete_rows):
                        self.assertRaisesRegex(skep.ConflictError, "rebalance", statement, table, given)
        with self.session.transaction() as txn:
            fresh, from_split = ids_of_one(txn)
            txn.insert(table, pa.table({"k": [4]}))
        self.assertEqual(fresh, from_split)
        self.session.compact(table, kind="major", wait=True)
        with self.session.transaction() as txn:
            txn.delete_rows(table, fresh)
        self.assertEqual(self.values(table), [2, 3, 4])

    def test_ids_from_another_server_or_from_before_a_promotion_are_refused(self):
        source, target = sites = [type("Site", (PackageTest,), {})() for _ in range(2)]
        for site in sites:
            self.addCleanup(site.doClassCleanups)
            site.setUpClass()

        def ids_of_one(site):
            with site.session.transaction(read_only=True) as txn:
                return txn.read(table, where=[("k", "=", 1)], row_ids=True).to_arrow()

        table = source.table({"k": "int"}, {"k": [1, 2, 3]})
        source.ctl("replicate", table, "--to", target.env["SKEP_ENDPOINT"])
        kept = [ids_of_one(site) for site in sites]
        source.ctl("sql", f"ALTER TABLE {table} COMPACT 'rebalance' AND WAIT ORDER BY k DESC")
        source.ctl("replicate", table, "--to", target.env["SKEP_ENDPOINT"])
        target.ctl("promote", table, "--yes")
        with target.session.transaction() as txn:
            for given in kept:
                self.assertRaisesRegex(skep.ConflictError, "read the rows again", txn.delete_rows, table, given)
            txn.delete_rows(table, ids_of_one(target))
        self.assertEqual(target.values(table), [2, 3])

    def test_ids_that_name_no_table_are_accepted(self):
        table = self.table({"k": "int"}, {"k": [1, 2]})
        with self.session.transaction() as txn:
            txn.delete_rows(table, pa.table({skep.ROW_ID: [{"writeid": 1, "bucketid": 1 << 29, "rowid": 0, "partition": ""}]}))
        self.assertEqual(self.values(table), [2])

    def test_nested_nanoseconds_are_kept_or_refused(self):
        fine, late = "2026-10-01 12:00:00.123456789", "9999-12-31 00:00:00"
        shapes = {"array<timestamp>": lambda time: [None, time(fine)],
                  "struct<a:timestamp,b:timestamp>": lambda time: {"a": time(fine), "b": time(late)},
                  "array<struct<a:array<timestamp>>>": lambda time: [None, {"a": None}, {"a": [time(fine)]}]}
        for kind, make in shapes.items():
            with self.subTest(kind):
                table = self.table({"k": "int", "v": kind})
                with self.session.transaction() as txn:
                    txn.insert(table, pd.DataFrame({"k": [1, 2, 3], "v": [None, make(pd.Timestamp), float("nan")]}))
                    txn.update(table, {"v": make(pd.Timestamp)}, where=[("k", "=", 1)])
                self.assert_rows(table, [{"k": 1, "v": make(str)}, {"k": 2, "v": make(str)}, {"k": 3, "v": None}])
        both = [pd.Timestamp(fine), pd.Timestamp(late)]
        for kind, values in (("timestamp", both), ("array<timestamp>", [both])):
            with self.subTest(kind), self.assertRaisesRegex(skep.InvalidArgumentError, "column v has both nanoseconds"):
                self.append(self.table({"v": kind}), pd.DataFrame({"v": pd.Series(values, dtype=object)}))

    def test_update_keeps_timestamps_exactly_or_refuses(self):
        rows = [{"k": 1, "ts": "2026-10-01 12:00:00.123456789"}, {"k": 2, "ts": "9999-12-31 23:59:59.999999"}]
        table = self.table({"ts": "timestamp", "k": "int"})
        self.insert(table, rows)
        with self.session.transaction() as txn:
            self.assertRaises(skep.InvalidArgumentError, txn.update, table, {"k": 0}, where=[])
            txn.update(table, {"k": 10}, where=[("k", "=", 1)])
            txn.update(table, {"k": 20}, where=[("k", "=", 2)])
        self.assert_rows(table, [{**rows[0], "k": 10}, {**rows[1], "k": 20}])
        with self.session.transaction() as txn:
            txn.update(table, {"ts": pd.Timestamp("2000-01-01 00:00:00.000000007")}, where=[])
        self.assertEqual(self.values(table, "ts"), ["2000-01-01 00:00:00.000000007"] * 2)

    def test_merge(self):
        table = self.partitioned()
        with self.session.transaction() as txn:
            self.assertEqual(txn.merge(table, pl.DataFrame({"k": [1, 5], "p": ["w", "w"]}), on="k"), (1, 1, 0))
            gone = pa.table({"k": [2, 3, 9]})
            self.assertEqual(txn.merge(table, gone, on=["k"], when_matched="delete", insert_unmatched=False).deleted, 2)
        self.assertEqual(self.tuples(table), [(1, "a", "w"), (4, "d", "y/z"), (5, None, "w")])

    def test_overwrite_replaces_the_partitions_that_it_touches(self):
        table = self.partitioned()
        with self.session.transaction() as txn:
            txn.insert(table, pa.record_batch({"k": [9], "p": ["x"]}), overwrite=True)
        self.assertEqual(self.values(table), [3, 4, 9])

    def test_insert_does_not_read_its_own_output(self):
        table = self.table({"k": "int", "p": "int"}, partition_by=["p"])
        with self.session.transaction() as txn:
            txn.insert(table, pa.table({"k": [1, 2], "p": [1, 2]}))
            rows = txn.read(table)
            moved = (batch.set_column(1, "p", pa.array([2], pa.int32())) for batch in rows)
            self.assertEqual(txn.insert(table, pa.RecordBatchReader.from_batches(rows.schema, moved)), 2)
        self.assertEqual(self.tuples(table), [(1, 1), (1, 2), (2, 2), (2, 2)])

    def test_insert_only_table_has_no_row_ids(self):
        table = self.table({"k": "int"}, {"k": [1]}, format="parquet")
        with self.session.transaction() as txn:
            self.assertRaisesRegex(skep.Error, "full-ACID", txn.delete, table, where=[])
            self.assertEqual(txn.read(table).to_arrow().to_pydict(), {"k": [1]})
