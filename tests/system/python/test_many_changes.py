"""Generated changes by `executemany` and by row ids, and the change feed that they leave."""

import random
import sqlite3
from collections import Counter
from contextlib import closing
from decimal import Decimal
from unittest import mock

import pyarrow as pa
import skep
from skep import dbapi

from tests.support.python.package_test import PackageTest

NO_COMPACTION = {"no_auto_compaction": "true"}
# Each letter is a parameter: a key, a name, a partition or a value.
STATEMENTS = {
    "UPDATE {} SET v = v * 2 % 1000 + ? WHERE k = ?": "vk",
    "UPDATE {} AS a SET v = ?, s = coalesce(?, s) -- ?\n WHERE a.k = ? AND v <> 3 AND p = ?;": "vskp",
    "UPDATE {} SET v = v + 1 WHERE `k`=? AND v=?": "kv",
    "UPDATE {} SET `K` = ? WHERE k = ?": "kk",
    "UPDATE {} SET k /* = */ = k + 1, v = ? WHERE k = ? AND s = ?": "vks",
    "UPDATE {} SET v = ? WHERE k = ? OR v = ?": "vkv",
    "UPDATE {0} SET v = (SELECT max(v) FROM {0}) % 50 + ? WHERE k = ?": "vk",
    "UPDATE {} SET s = ? WHERE p = ? AND k >= ? AND s IS NOT NULL": "spk",
    "DELETE FROM {} WHERE s = ? AND v < ? AND s <> 'b AND c'": "sv",
    "DELETE FROM {} WHERE k = ? AND v = 1": "k",
}


class ExecuteMany(PackageTest):
    def setUp(self):
        self.cursor = self.enterContext(closing(dbapi.connect(self.session.endpoint, autocommit=True))).cursor()

    def test_sqlite_agrees(self):
        dice = random.Random(1)
        choices = {"k": range(12), "s": ["a", "A", "a ", "it's", None], "p": ["x", "y"], "v": [0, 1, 2, 3, None]}
        table = self.table({"k": "int", "s": "string", "v": "int", "p": "string"}, partition_by="p", properties=NO_COMPACTION)
        judge = self.enterContext(closing(sqlite3.connect(":memory:")))
        judge.execute("CREATE TABLE t (k, s, v, p)")

        def run(statement, letters, count, nulls):
            rows = [[dice.choice([one for one in choices[letter] if nulls or one is not None]) for letter in letters] for _ in range(count)]
            self.assertEqual(self.cursor.executemany(statement.format(table), iter(rows)).rowcount,
                             judge.executemany(statement.format("t"), rows).rowcount, (statement, rows))
            self.assertEqual(Counter(self.cursor.execute(f"SELECT * FROM {table}")), Counter(judge.execute("SELECT * FROM t")), (statement, rows))

        self.enterContext(mock.patch.multiple("skep._dbapi_changes", _RUNS_SORTED=7, _CLAUSE_CHARACTERS=400))
        for nulls in (False, True):
            run("INSERT INTO {} VALUES (?, ?, ?, ?)", "ksvp", 40, nulls=True)
            for statement, letters in STATEMENTS.items():
                run(statement, letters, 10, nulls)

    def test_changes_by_key_share_their_deltas(self):
        table = self.table({"k": "bigint", "v": "int"}, {"k": range(300), "v": [0] * 300}, properties=NO_COMPACTION)
        self.assertEqual(self.cursor.executemany(f"UPDATE {table} SET v = v + ? WHERE k = ?", [(1, k % 100) for k in range(201)]).rowcount, 201)
        self.assertEqual(self.cursor.executemany(f"DELETE FROM {table} WHERE k = ?", [(k,) for k in range(100, 400)]).rowcount, 200)
        self.assertEqual(len(list(self.location(table).glob("delete_delta_*"))), 5)
        self.assertEqual(self.values(table, "v"), [2] * 99 + [3])

    def test_each_value_is_converted_by_itself(self):
        table = self.table({"k": "int", "n": "bigint", "s": "string"}, {"k": range(4)})
        update = f"UPDATE {table} SET n = ?, s = ? WHERE k = ?"
        self.cursor.executemany(update, [(0, "", 0), (2**53 + 1, 2, 1), (1.0, Decimal("2.125"), 2), ("2", "x", 3)])
        self.assertEqual(self.cursor.executemany(f"UPDATE {table} SET n = n + 1 WHERE k = ?", [[0], [0], ["0"], [0.0]]).rowcount, 4)
        self.assertRaisesRegex(dbapi.DataError, "1.5", self.cursor.executemany, update, [(7, "", 0), (7, "", 1), (1.5, "", 2)])
        self.assertRaisesRegex(dbapi.ProgrammingError, "parameter", self.cursor.executemany, update, [(7, "", 0), (7, 1), (7, "", 2, 3)])
        self.assertEqual(self.cursor.execute(f"SELECT n, s FROM {table} ORDER BY k").fetchall(), [(4, ""), (2**53 + 1, "2"), (1, "2.125"), (2, "x")])


class ChangesByRowId(PackageTest):
    def test_the_rows_and_the_feed_follow_a_dictionary(self):
        dice = random.Random(2)
        names = ["a/b", "é", None]
        rows = {k: (k, 0, names[k % 20 % 3] if k % 20 < 3 else "large") for k in range(180_000)}
        table = self.table({"k": "int", "v": "int", "p": "string"}, dict(zip("kvp", zip(*rows.values()))), partition_by="p",
                           properties=NO_COMPACTION)
        expected = []
        favourites = dice.sample(range(len(rows)), 30)
        for version in range(2, 26):
            keys = sorted(rows.keys() & dice.sample(favourites, 4) | {dice.choice(list(rows))})
            with self.session.transaction() as txn:
                found = txn.read(table, columns=["k"], where=[("k", "in", keys)], row_ids=True).to_arrow().sort_by([("k", "descending")])
                expected += [(*rows[k], "delete", version) for k in keys]
                if version % 6 == 0:
                    self.assertEqual(txn.delete_rows(table, found), len(keys))
                    rows = {k: row for k, row in rows.items() if k not in keys}
                else:
                    self.assertEqual(txn.update_rows(table, found.drop_columns("k").append_column("v", pa.repeat(version, len(keys)))), len(keys))
                    rows |= {k: (k, version, rows[k][2]) for k in keys}
                    expected += [(*rows[k], "insert", version) for k in keys]
                self.assertRaises(skep.ConflictError, txn.delete_rows, table, found[:1])
            if version in (10, 18):
                self.session.compact(table, kind="major" if version == 10 else "minor", wait=True)
        self.assertTrue(sorted(self.session.sql(f"SELECT * FROM {table}").to_polars().rows()) == sorted(rows.values()))
        feed = self.session.sql(f"SELECT k, v, p, _change_type, _version FROM table_changes('{table}', 1, 25)")
        self.assertEqual(Counter(feed.to_polars().rows()), Counter(expected))
        feed = self.session.sql(f"SELECT k, v, p, _change_type, _version FROM table_changes('{table}', 1, 25) WHERE _version > 3 AND k > 90000")
        self.assertEqual(Counter(feed.to_polars().rows()), Counter(row for row in expected if row[4] > 3 and row[0] > 90_000))

    def test_the_feed_reports_a_row_once_that_is_deleted_twice(self):
        table = self.table({"k": "int"}, {"k": range(10)}, properties=NO_COMPACTION)
        with self.session.transaction(read_only=True) as txn:
            ids = pa.RecordBatch.from_struct_array(txn.read(table, row_ids=True).to_arrow()[skep.ROW_ID].combine_chunks())
        for start in range(9):
            with self.session.transaction() as txn, txn._statement(table, skep._native.WriteKind.DELETE) as writer:
                writer.delete("", ids[start : start + 2])
        for first in (1, 8):
            feed = self.session.sql(f"SELECT k, _version FROM table_changes('{table}', {first}, 10) ORDER BY k").to_polars().rows()
            self.assertEqual(feed, [(k, max(k + 1, 2)) for k in range(10) if max(k + 1, 2) > first])
