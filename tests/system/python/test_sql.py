"""Session.sql."""

import datetime
import decimal
import math
import os
import signal
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import pandas as pd
import pyarrow as pa
import skep
from skep._preview import Preview

from tests.support.harness import wait_for
from tests.support.python.package_test import PackageTest

VALUES = [
    ("boolean", True), ("int", -(2**31)), ("bigint", 2**63 - 1), ("double", 0.1), ("double", -math.inf), ("double", 1e300),
    ("decimal(6,3)", decimal.Decimal("-0.050")), ("date", datetime.date(1, 1, 1)), ("binary", b"\x00\xff'\\"),
    ("string", "it's ?; -- ${hivevar:x} \\n \r\n \x00 é"), ("string", ""), ("int", None),
    ("timestamp", datetime.datetime.fromisoformat("2026-10-01 12:30:00.000005")),
    ("timestamp with local time zone", datetime.datetime.fromisoformat("2026-10-01 12:30:00+02:00")),
]


class Sql(PackageTest):
    def rows(self, statement, *parameters):
        return [list(row.values()) for row in self.session.sql(statement, parameters).to_arrow().to_pylist()]

    def test_parameters_limit_the_rows(self):
        query = "SELECT k FROM (SELECT explode(array(1, 2, 3, 4)) k) t WHERE k > ? ORDER BY k LIMIT "
        self.assertEqual(self.rows(query + "?", 1, 2), [[2], [3]])
        self.assertEqual(self.rows(query + "? OFFSET ?", 0, 2**40, 3), [[4]])
        self.assertEqual(self.rows(query + "?, ?", 0, 1, 2), [[2], [3]])
        for count in -1, 1.5, "2", None, True:
            self.assertRaisesRegex(skep.Error, "integer of 0 or more", self.rows, query + "?", 0, count)

    def test_a_result_prints_as_a_table_and_stays_usable(self):
        result = self.session.sql("SELECT 7 id, ? name, CAST(NULL AS date) day UNION ALL SELECT 10, '漢字', NULL ORDER BY id", ["<b>\n\x1b"])
        with mock.patch.dict(os.environ, COLUMNS="80"):
            self.assertEqual(str(result).splitlines(), [
                "id  name       day",
                "--  ---------  ----",
                " 7  <b>\\n\\x1b  NULL",
                "10  漢字       NULL",
                "(2 rows)"])
        self.assertIn("<td>&lt;b&gt;\\n\\x1b</td>", result._repr_html_())
        self.assertEqual(result.to_arrow()["id"].to_pylist(), [7, 10])

    def test_a_large_result_is_cut_to_a_screen(self):
        result = self.session.sql("SELECT pos, repeat('x', 99) a, repeat('y', 99) b FROM (SELECT posexplode(split(space(4999), ' '))) t")
        with mock.patch.dict(os.environ, COLUMNS="60"):
            lines = str(result).splitlines()
        self.assertEqual((len(lines), lines[-1]), (23, "(20 of 5,000 rows, 2 of 3 columns)"))
        self.assertLessEqual(max(map(len, lines)), 60)
        self.assertIn("10000-01-01", Preview((far := pa.table({"d": pa.array([2932897], pa.date32())})).schema, far.to_batches()).text())

    def test_a_read_of_the_past(self):
        for statement in ("CREATE TABLE default.past AS SELECT 1 AS k", "UPDATE default.past SET k = 2"):
            self.session.sql(statement)
        time = self.session.sql("SHOW HISTORY default.past").to_arrow()["committed_at"][0].as_py()
        with self.session.transaction(read_only=True) as txn:
            self.assertRaises(skep.InvalidArgumentError, txn.read, "default.past", as_of=time.replace(tzinfo=None))
            for as_of in (1, time):
                (split,) = txn.splits("default.past", as_of=as_of)
                for rows in (txn.read("default.past", where=[("k", "<", 5)], as_of=as_of), skep.read_split(split)):
                    self.assertEqual(rows.to_arrow().to_pylist(), [{"k": 1}])

    def test_a_parameter_is_stored_and_found_unchanged(self):
        for kind, value in VALUES:
            with self.subTest(kind=kind, value=value):
                table = self.table({"v": kind})
                self.assertIn("1 row", self.session.sql(f"INSERT INTO {table} VALUES (?)", [value]).message)
                self.assertEqual(self.rows(f"SELECT v FROM {table} WHERE v <=> ?", value), [[value]])

    def test_a_result_counts_the_changed_rows(self):
        table = self.table({"k": "int"})
        statements = (f"INSERT INTO {table} VALUES (1), (2)", f"DELETE FROM {table} WHERE k = 3", f"SELECT * FROM {table}")
        self.assertEqual([self.session.sql(statement).changed_rows for statement in statements], [2, 0, None])

    def test_a_statement_is_refused_in_a_block_that_it_would_not_be_part_of(self):
        table = self.table({"k": "int"})
        with self.session.transaction(), self.assertRaisesRegex(skep.InvalidArgumentError, "BEGIN and COMMIT"):
            self.session.sql(f"INSERT INTO {table} VALUES (1)")
        self.assertEqual(self.rows(f"SELECT count(*) FROM {table}"), [[0]])

    def test_parameters_must_match_the_statement(self):
        table = self.table({"k": "int"})
        for message, statement, parameters in (
                ("no parameter was given", "SELECT ?, ?", [1]),
                ("takes 1 of the 2", f"INSERT INTO {table} VALUES (?)", [1, 2]),
                ("takes 0 of the 1", "SELECT '?'", [1]),
                ("parameter 2: it has the nested type", "SELECT ?, ?", [1, [1]]),
                ("parameter 1", "SELECT ?", [2**70]),
                ("None for NULL", f"INSERT INTO {table} VALUES (?)", [math.nan]),
                ("takes 1 of the 2", "WITH w AS (SELECT ? AS k) SELECT k FROM w", [1, 2]),
                ("cannot choose a column", f"SELECT k FROM {table} ORDER BY ?", [1]),
                ("cannot choose a column", f"SELECT k FROM {table} GROUP BY ?", [1]),
                ("takes no parameters", "SET hivevar:x=?", [1]),
                ("as a list", "SELECT ?", "a"),
                ("cannot have parameters", f"CREATE MATERIALIZED VIEW v AS SELECT k FROM {table} WHERE k = ?", [1]),
                ("2 statements", f"INSERT INTO {table} VALUES (1); SELECT 1", [])):
            with self.subTest(statement), self.assertRaisesRegex(skep.InvalidArgumentError, message):
                self.session.sql(statement, parameters)
        self.assertEqual(self.values(table), [])

    def test_parameters_are_taken_in_the_order_of_the_text(self):
        for query in ("WITH w AS (SELECT ? AS a) SELECT a, ? FROM w", "FROM (SELECT ? AS a) w SELECT a, ?"):
            self.assertEqual(self.rows(query, 1, 2), [[1, 2]])

    def test_subqueries_with_the_same_text_have_their_own_parameters(self):
        self.session.sql("CREATE TABLE repeated AS SELECT explode(array(1, 2)) AS a")
        groups = "(SELECT a FROM repeated WHERE a = ? GROUP BY a)"
        self.assertEqual(self.rows(f"SELECT x.a, y.a AS b FROM {groups} x, (SELECT a FROM {groups} s GROUP BY a) y", 1, 2), [[1, 2]])

    def test_a_refused_parameter_rolls_the_transaction_back(self):
        table = self.table({"k": "int"})
        self.session.sql("BEGIN")
        self.session.sql(f"INSERT INTO {table} VALUES (1)")
        self.assertRaisesRegex(skep.Error, "NaN", self.session.sql, f"INSERT INTO {table} VALUES (?)", [math.nan])
        self.assertRaisesRegex(skep.Error, "nothing was committed", self.session.sql, "COMMIT")
        self.assertEqual(self.values(table), [])

    def test_missing_values_of_pandas_are_null(self):
        self.assertEqual(self.rows("SELECT ? IS NULL, ? IS NULL, ? IS NULL", pd.NA, pd.NaT, pa.scalar(math.nan)), [[True, True, False]])

    def test_every_result_has_a_schema(self):
        table = self.table({"k": "int", "s": "struct<a:date>"})
        self.assertEqual(self.session.sql(f"SELECT * FROM {table};").to_arrow().schema,
                         pa.schema({"k": pa.int32(), "s": pa.struct({"a": pa.date32()})}))
        self.assertEqual(self.session.sql(f"INSERT INTO {table} (k) VALUES (1), (2)").schema.names, [])
        self.assertEqual(self.rows(f"DESCRIBE {table}")[0], ["k", "int", ""])
        self.session.sql(f"ALTER TABLE {table} COMPACT 'major' AND WAIT")
        [compaction] = self.session.sql(f"SHOW COMPACTIONS {table}").to_arrow().to_pylist()
        self.assertEqual((compaction["type"], compaction["partname"], compaction["highestwriteid"]), ("MAJOR", None, 1))
        with self.session.transaction() as txn:
            txn.lock(table)
            [lock] = self.session.sql(f"SHOW LOCKS {table}").to_arrow().to_pylist()
            self.assertEqual((lock["transaction_id"], lock["lock_state"], lock["blocked_by"]), (txn.id, "ACQUIRED", None))
            self.assertLess(abs(datetime.datetime.now(datetime.UTC) - lock["acquired_at"]).total_seconds(), 600)
            self.assertIn([txn.id, "OPEN"], [row[:2] for row in self.rows("SHOW TRANSACTIONS")])

    def test_nanoseconds_are_not_lost(self):
        query = "SELECT TIMESTAMP '1970-01-01 00:00:00.000000007'"
        self.assertRaisesRegex(skep.Error, 'timestamps="ns"', self.session.sql, query)
        self.assertEqual(self.session.sql(query, timestamps="ns").to_arrow()[0][0].value, 7)

    def test_a_transaction_belongs_to_its_thread(self):
        table = self.table({"k": "int"})
        self.session.sql("BEGIN")
        self.session.sql(f"INSERT INTO {table} VALUES (1)")
        with ThreadPoolExecutor() as pool:
            self.assertEqual(pool.submit(self.rows, f"SELECT k FROM {table}").result(), [])
        self.assertEqual(self.rows(f"SELECT k FROM {table}"), [[1]])
        self.assertRaises(skep.Error, self.session.sql, "SELECT ?")
        self.assertRaisesRegex(skep.Error, "nothing was committed", self.session.sql, "COMMIT")
        self.assertEqual(self.values(table), [])

    def test_closing_the_session_rolls_back(self):
        table = self.table({"k": "int"})
        with skep.connect(self.session.endpoint) as session:
            session.sql("BEGIN")
            session.sql(f"INSERT INTO {table} VALUES (1)")
            self.assertWarnsRegex(skep.SqlWarning, "no effect", session.sql, "SET hive.exec.parallel=true")
        self.assertEqual((self.session.transactions(table), self.values(table)), ([], []))
        self.assertRaisesRegex(skep.Error, "closed", session.sql, "SELECT 1")

    def test_ctrl_c_ends_a_wait_for_a_lock(self):
        table = self.table({"k": "int"}, {"k": [1]})
        with self.session.transaction() as txn:
            txn.lock(table)
            process = self.start_python("""
                import sys, skep
                session = skep.connect()
                try:
                    session.sql(f"DELETE FROM {sys.argv[1]}")
                except KeyboardInterrupt:
                    print(session.sql(f"SELECT k FROM {sys.argv[1]}").to_arrow().to_pylist())
                """, table)
            wait_for(lambda: len(self.session.locks(table)) > 1, "the waiting lock")
            process.send_signal(signal.SIGINT)
            self.assertEqual(self.output_of(process), ["[{'k': 1}]"])
