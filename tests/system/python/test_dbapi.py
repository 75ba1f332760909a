"""skep.dbapi."""

import datetime
import math
import time
import warnings
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from decimal import Decimal
from unittest import mock

import pandas as pd
import skep
from skep import dbapi
from test_sql import VALUES

from tests.support.harness import ALL_TYPES, ALL_VALUES
from tests.support.python.package_test import PackageTest

TEXTS = ["it's", '"?"', "?", "'); DROP TABLE t; --", "\\'", "%s :a ${env:HOME}", "/* \n # \x00 é", ""]


class DbApiTest(PackageTest):
    def setUp(self):
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("error", dbapi.Warning)
        warnings.filterwarnings("ignore", "pandas only supports SQLAlchemy")
        self.connection = self.connect()
        self.cursor = self.connection.cursor()

    def connect(self, **options):
        return self.enterContext(closing(dbapi.connect(self.session.endpoint, **options)))

    def keys(self, table):
        """What another connection sees."""
        return self.session.sql(f"SELECT k FROM {table} ORDER BY k").to_arrow()["k"].to_pylist()

    def deltas(self, table):
        return len(list(self.location(table).rglob("delta_*")))

    def raises(self, kind, reason, call, *args, **options):
        with self.assertRaises(kind) as raised:
            call(*args, **options)
        self.assertEqual(raised.exception.reason, reason, raised.exception)
        return raised.exception

    def test_the_module(self):
        self.assertEqual((dbapi.apilevel, dbapi.threadsafety, dbapi.paramstyle), ("2.0", 2, "qmark"))
        for name in ("Data", "Operational", "Integrity", "Internal", "Programming", "NotSupported"):
            self.assertEqual(getattr(dbapi, f"{name}Error").__bases__, (dbapi.DatabaseError,))
        self.assertEqual(set(dbapi.Error.__subclasses__()), {dbapi.InterfaceError, dbapi.DatabaseError})
        ticks = time.mktime((2026, 10, 1, 12, 30, 5, 0, 0, -1))
        values = (dbapi.DateFromTicks(ticks), dbapi.TimestampFromTicks(ticks), dbapi.Binary(b"\xff"))
        self.assertEqual(self.cursor.execute("SELECT ?, ?, ?", values).fetchall(),
                         [(dbapi.Date(2026, 10, 1), dbapi.Timestamp(2026, 10, 1, 12, 30, 5), b"\xff")])
        self.assertEqual(dbapi.TimeFromTicks(ticks), dbapi.Time(12, 30, 5))

    def test_a_parameter_is_not_changed_silently(self):
        table = self.table({"k": "int", "s": "varchar(3)", "c": "char(3)", "d": "date", "t": "timestamp", "b": "boolean", "f": "float",
                            "m": "decimal(5,2)"}, {"k": [0]})
        cursor, noon = self.connect(autocommit=True).cursor(), datetime.datetime(2026, 1, 2, 12)
        for column, value in [("k", 1.7), ("k", Decimal("1.5")), ("k", "1.7"), ("s", "abcd"), ("s", 1234), ("d", noon), ("b", 2), ("f", 1e300),
                              ("d", noon.replace(tzinfo=datetime.UTC)), ("d", "2026-01-02 12:00:00"), ("d", " 2026-01-02T00:01"), ("s", 1234.0)]:
            for statement in f"INSERT INTO {table} ({column}) VALUES (?)", f"UPDATE {table} SET {column} = ?":
                with self.subTest(statement, value=value):
                    error = self.raises(dbapi.DataError, "VALUE_OUT_OF_RANGE", cursor.execute, statement, [value])
                    self.raises(dbapi.DataError, "VALUE_OUT_OF_RANGE", cursor.executemany, statement, [[value]] * 1000)
            for statement in (f"INSERT INTO {table} ({column}) SELECT x FROM (SELECT ? AS x UNION ALL SELECT NULL) u",
                              f"UPDATE {table} SET {column} = (SELECT max(x) FROM (SELECT ? AS x) u)",
                              f"UPDATE {table} SET {column} = coalesce(CASE k WHEN k THEN ? END, NULL)",
                              f"MERGE INTO {table} USING (VALUES (?)) v(x) ON true WHEN MATCHED THEN UPDATE SET {column} = if(k = k, v.x, NULL)"):
                with self.subTest(statement, value=value):
                    self.raises(dbapi.DataError, "VALUE_OUT_OF_RANGE", cursor.execute, statement, [value])
            cursor.execute(f"UPDATE {table} SET {column} = {str(error).partition('or write ')[2].splitlines()[0]}", [value])
        for column, value in [("k", 2.0), ("k", "007"), ("s", 12), ("c", "ab    "), ("d", noon.replace(hour=0)), ("t", "2026-01-02 03:04:05.0"),
                              ("t", noon.date()), ("b", 1), ("f", 0.1), ("m", 19.9), ("m", Decimal("1.500")), ("d", "2026-1-2"),
                              ("d", "2026-01-02T00:00:00.000"), ("s", 123.0)]:
            with self.subTest(column, value=value):
                cursor.execute(f"UPDATE {table} SET {column} = ?", [value])
        cursor.execute(f"UPDATE {table} SET s = CASE s WHEN ? THEN 'a' ELSE substr(?, 2) END, k = ? * 2", ["abcd", "abcd", 1.5])
        cursor.execute(f"INSERT INTO {table} (s, k) SELECT nullif(?, 'none'), x FROM (VALUES (?), (?)) v(x) WHERE x = floor(x)", ["none", 1.5, 2.0])
        for column, value in ("f", 1 / 3), ("m", Decimal("1.005")):
            self.assertWarnsRegex(dbapi.Warning, "rounded", cursor.execute, f"UPDATE {table} SET {column} = ?", [value])

    def test_a_parameter_is_stored_as_its_literal(self):
        cursor = self.connect(autocommit=True).cursor()
        cursor.execute("SET hive.local.time.zone=Asia/Tokyo")
        noon = datetime.datetime(2026, 1, 2, 12, tzinfo=datetime.UTC)
        for kind, pairs in {"string": [(value, repr(value)) for value in (12345678.0, 1e15, 0.00012, -2.5, -0.0, 1e16, 1e-5, 7)],
                            "timestamp": [(noon, "TIMESTAMPLOCALTZ '2026-01-02 12:00:00 UTC'")],
                            "decimal(5,2)": [(1.005, "1.005"), (-2.675, "-2.675")]}.items():
            table = self.table({"k": "int", "v": kind})
            with warnings.catch_warnings(action="ignore", category=dbapi.Warning):
                for key, (value, literal) in enumerate(pairs):
                    cursor.execute(f"INSERT INTO {table} VALUES ({key}, {literal}), ({key}, ?)", [value])
                    cursor.execute(f"INSERT INTO {table} SELECT {key}, coalesce(x, NULL) FROM (VALUES (?), (?)) v(x)", [value, value])
                cursor.executemany(f"INSERT INTO {table} VALUES (0, ?)", [pairs[0][:1]] * 1000)
            self.assertEqual(cursor.execute(f"SELECT k, collect_set(v) FROM {table} GROUP BY k HAVING min(v) <> max(v)").fetchall(), [])
        table = self.table({"k": "int", "p": "string"}, partition_by="p")
        cursor.execute(f"INSERT INTO {table} PARTITION (p = ?) VALUES (1)", [12345678.0])
        self.assert_rows(table, [{"k": 1, "p": "12345678"}])

    def test_many_rows_are_stored_as_a_few_are(self):
        columns = {"k": "bigint", "s": "varchar(5)", "x": "double", "m": "decimal(5,2)", "t": "timestamp", "b": "binary", "p": "string"}
        rows = [(k, "é" * (k % 5), k / 3 if k else None, Decimal(k % 100) / 4, datetime.datetime(2026, 1, 2, 3, 4, 5, k), bytes([k % 256]),
                 ["a", "", None][k % 3]) for k in range(1200)]
        many, few = (self.table(columns, partition_by="p") for _ in range(2))
        self.assertEqual(self.cursor.executemany(f"INSERT INTO {many} VALUES (?, ?, ?, ?, ?, ?, ?)", iter(rows)).rowcount, 1200)
        for part in rows[:600], rows[600:]:
            self.cursor.executemany(f"INSERT INTO {few} VALUES (?, ?, ?, ?, ?, ?, ?)", part)
        self.assertEqual(self.keys(many), [])
        self.connection.commit()
        self.assert_rows(many, self.read(few))

    def test_connect(self):
        table = self.table({"k": "int"}, {"k": [1]})
        database, name = table.split(".")
        self.assertEqual(self.connect(database=database).cursor().execute(f"FROM {name} SELECT k").fetchall(), [(1,)])
        self.raises(dbapi.ProgrammingError, "NO_SUCH_DATABASE", self.connect, database="missing")
        self.raises(dbapi.ProgrammingError, "INVALID_REQUEST", self.connect, database="d` --")
        self.raises(dbapi.ProgrammingError, "INVALID_REQUEST", self.connect, timestamps="ms")
        self.assertRaises(dbapi.OperationalError, dbapi.connect, f"unix:{self.home}/missing", timeout=0.05)

    def test_all_types_are_read(self):
        table = self.create(ALL_TYPES)
        self.insert(table, ALL_VALUES)
        query = f"SELECT * FROM {table} WHERE k <> 2 ORDER BY k"
        moment = datetime.datetime.fromisoformat
        first = (1, True, -128, 32767, -(2**63), 0.10000000149011612, 1e300, Decimal("-1234567890123456.7891"),
                 ALL_VALUES[0]["s"], "ñandú", "a  ", datetime.date(1, 1, 1), moment("9999-12-31 23:59:59.999"),
                 [1, None, 3], [("p", 1.5), ("q", None)], {"x": 1, "y": ["u", "w"], "z": moment("2024-02-29 01:02:03.5")})
        self.assertEqual(self.cursor.execute(query).fetchall(), [first, (3, *[None] * 15)])
        self.assertEqual(self.cursor.description[7], ("dc", "decimal(20,4)", None, None, 20, 4, None))
        frame = pd.read_sql(f"{query} LIMIT 1", self.connection, coerce_float=False)
        self.assertEqual((list(frame), tuple(frame.iloc[0])), (list(ALL_VALUES[0]), first))

        self.cursor.execute(f"SELECT *, unhex('00'), ROW__ID, NULL, INTERVAL 1 DAY FROM {table} WHERE false")
        kinds = ("NUMBER", "STRING", "DATETIME", "BINARY", "ROWID")
        found = ["".join(kind[0] for kind in kinds if column[1] == getattr(dbapi, kind)) or "-"
                 for column in self.cursor.description]
        self.assertEqual("".join(found), "NNNNNNNNSSSDD---BRSS")

    def test_all_types_are_bound(self):
        table = self.table({f"c{i}": kind for i, (kind, _) in enumerate(VALUES)})
        row = tuple(value for _, value in VALUES)
        insert = f"INSERT INTO {table} VALUES ({', '.join('?' * len(row))})"
        self.cursor.execute(insert, row)
        self.cursor.executemany(insert, [row, [None] * len(row), row])
        self.cursor.execute(f"SELECT * FROM {table} ORDER BY c0")
        self.assertEqual(self.cursor.fetchall(), [row] * 3 + [(None,) * len(row)])
        self.connection.commit()

    def test_nanoseconds_are_kept_or_refused(self):
        value = pd.Timestamp("2026-10-01 12:00:00.123456789")
        self.assertRaisesRegex(dbapi.DataError, 'timestamps="ns"', self.cursor.execute, "SELECT ?", [value])
        self.assertEqual(self.connect(timestamps="ns").cursor().execute("SELECT ?", [value]).fetchone(), (value,))

    def test_read_sql(self):
        table = self.table({"k": "int", "s": "string"})
        self.cursor.executemany(f"INSERT INTO {table} VALUES (?, ?)", enumerate(TEXTS))
        self.connection.commit()
        self.assert_rows(table, [{"k": k, "s": s} for k, s in enumerate(TEXTS)])
        for k, text in enumerate(TEXTS):
            frame = pd.read_sql(f"SELECT k, '?' AS q FROM {table} WHERE s = ? -- ?", self.connection, params=(text,))
            self.assertEqual(frame.to_dict("records"), [{"k": k, "q": "?"}])
        query = f"SELECT s FROM {table} WHERE k >= ? ORDER BY k"
        chunks = pd.read_sql(query, self.connection, params=[1], chunksize=3)
        self.assertEqual(self.session.transactions(), [])
        self.assertEqual([list(chunk["s"]) for chunk in chunks], [TEXTS[1:4], TEXTS[4:7], TEXTS[7:]])
        self.assertRaisesRegex(dbapi.ProgrammingError, "list or tuple", self.cursor.execute, query, {"k": 1})
        empty = pd.read_sql(query, self.connection, params=[100])
        self.assertEqual((list(empty), len(empty)), (["s"], 0))

    def test_fetching(self):
        table = self.table({"k": "int"}, {"k": range(2500)})
        self.assertEqual((self.cursor.description, self.cursor.rowcount), (None, -1))
        self.assertRaises(dbapi.ProgrammingError, self.cursor.fetchall)
        self.cursor.execute(f"SELECT k, k FROM {table} ORDER BY 1")
        rows = [(k, k) for k in range(2500)]
        self.assertEqual((self.cursor.rowcount, self.cursor.fetchone(), next(self.cursor)), (2500, *rows[:2]))
        self.assertEqual((self.cursor.fetchmany(), self.cursor.fetchmany(0)), (rows[2:3], []))
        self.assertRaises(dbapi.ProgrammingError, self.cursor.fetchmany, -1)
        self.cursor.arraysize = 1500
        self.assertEqual((self.cursor.fetchmany(), self.cursor.fetchall()), (rows[3:1503], rows[1503:]))
        self.assertEqual((self.cursor.fetchone(), self.cursor.fetchall(), list(self.cursor)), (None, [], []))
        self.assertRaises(dbapi.Error, self.cursor.execute, "SELECT missing")
        self.assertRaises(dbapi.ProgrammingError, self.cursor.fetchone)

    def test_every_write_waits_for_the_commit(self):
        table = self.table({"k": "int"}, {"k": [1, 2]})
        other = self.table({"k": "int"}, format="text")
        self.cursor.execute("SET hivevar:verb=INSERT")
        for count, statement in (
                (1, f"insert into {table} values (3)"),
                (1, f"\ufeff# a\n; -- b\r/* c */\xa0INSERT OVERWRITE TABLE {table} SELECT 3;"),
                (2, f"UPDATE`d`.{table[2:]} SET k = 3"),
                (0, f"DELETE FROM {table} WHERE k = 7"),
                (2, (f"MERGE INTO {table} t USING (SELECT 1 AS k UNION ALL SELECT 3) s ON t.k = s.k "
                     "WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (s.k)")),
                (1, f"WITH w AS (SELECT '\\'' AS s) INSERT INTO {table} SELECT 3 FROM w WHERE s <> ''"),
                (1, f"WITH w AS (SELECT 3) ${{verb}} INTO {table} SELECT * FROM w"),
                (4, f"FROM {table} INSERT INTO {table} SELECT k INSERT INTO {other} SELECT k"),
                (-1, f"LOAD DATA LOCAL INPATH '{self.file('3')}' INTO TABLE {other}"),
                (-1, f"TRUNCATE TABLE {table}")):
            with self.subTest(statement):
                self.cursor.execute(statement)
                self.assertEqual((self.cursor.rowcount, self.cursor.description), (count, None))
                self.assertEqual(len(self.session.transactions()), 1)
                self.connection.rollback()
        self.assertRaisesRegex(dbapi.ProgrammingError, "keyword", self.cursor.execute, f"${{verb}} INTO {table} SELECT 3")
        self.assertEqual((self.keys(table), self.keys(other)), ([1, 2], []))

    def test_a_read_leaves_nothing_open(self):
        table = self.new_name()
        for statement in ("CREATE DATABASE IF NOT EXISTS d", f"CREATE TABLE {table} (k int)", f"(SELECT k FROM {table})",
                          "SET hivevar:x=1", f"WITH w AS (SELECT ${{x}} FROM {table}) SELECT * FROM w",
                          f"EXPLAIN DELETE FROM {table}", f"DESCRIBE {table}"):
            self.cursor.execute(statement)
            self.assertEqual(self.session.transactions(), [], statement)
        self.assertRaises(dbapi.ProgrammingError, self.cursor.execute, "WITH w AS (SELECT 'insert') SELECT no FROM w")
        self.append(table, {"k": [1]})
        self.assertEqual(self.cursor.execute(f"SELECT k FROM {table}").fetchall(), [(1,)])
        self.connection.commit()

    def test_a_commit_after_an_error_fails(self):
        table = self.table({"k": "int"})
        self.cursor.execute(f"ALTER TABLE {table} ADD CONSTRAINT positive CHECK (k > 0)")
        insert = f"INSERT INTO {table} VALUES (?)"
        for kind, reason, statement, parameters in (
                (dbapi.IntegrityError, "VALUE_OUT_OF_RANGE", insert, [0]),
                (dbapi.DataError, "VALUE_OUT_OF_RANGE", f"SELECT k + ? FROM {table}", [2**31 - 1]),
                (dbapi.ProgrammingError, "INVALID_REQUEST", insert, [math.nan]),
                (dbapi.ProgrammingError, "INVALID_REQUEST", "ROLLBACK TO SAVEPOINT s", []),
                (dbapi.ProgrammingError, "INVALID_REQUEST", "", []),
                (dbapi.ProgrammingError, "NO_SUCH_TABLE", "SELECT * FROM missing", []),
                (dbapi.ProgrammingError, "OPERATION_NOT_ALLOWED", f"DROP TABLE {table}", []),
                (dbapi.ProgrammingError, "OPERATION_NOT_ALLOWED", "BEGIN", []),
                (dbapi.NotSupportedError, "NOT_SUPPORTED", f"LOCK TABLE {table} SHARED", [])):
            with self.subTest(statement, parameters=parameters):
                self.cursor.execute(insert, [1])
                error = self.raises(kind, reason, self.cursor.execute, statement, parameters)
                self.assertEqual(error.metadata, error.__cause__.metadata)
                self.assertEqual(self.session.transactions(), [])
                self.assertRaisesRegex(dbapi.ProgrammingError, r"call rollback\(\)", self.cursor.execute, insert, [2])
                for _ in range(2):
                    failure = self.raises(dbapi.OperationalError, "TXN_ABORTED", self.connection.commit)
                    self.assertIn(str(error), str(failure))
                self.raises(dbapi.OperationalError, "TXN_ABORTED", self.cursor.execute, "COMMIT")
            self.connection.rollback()
        self.cursor.execute(insert, [3])
        self.assertEqual(self.keys(table), [])
        self.connection.commit()
        self.assertEqual(self.keys(table), [3])

    def test_begin_protects_what_was_read(self):
        table = self.table({"k": "int"}, {"k": [1]})

        def increment(meanwhile):
            self.cursor.execute("BEGIN")
            (k,) = self.cursor.execute(f"SELECT k FROM {table}").fetchone()
            self.session.sql(meanwhile)
            self.cursor.execute(f"UPDATE {table} SET k = ?", [k + 1])
            self.cursor.execute("COMMIT")

        error = self.raises(dbapi.OperationalError, "WRITE_CONFLICT", increment, f"UPDATE {table} SET k = 10")
        self.assertIsInstance(error.__cause__, skep.ConflictError)
        self.raises(dbapi.OperationalError, "WRITE_CONFLICT", self.connection.commit)
        increment("SELECT 1")
        self.assertEqual(self.keys(table), [11])

    def test_an_interrupted_commit_is_not_taken_for_success(self):
        table = self.table({"k": "int"})
        self.cursor.execute(f"INSERT INTO {table} VALUES (1)")
        with mock.patch.object(dbapi, "interruptible", side_effect=KeyboardInterrupt):
            self.assertRaises(KeyboardInterrupt, self.connection.commit)
        self.raises(dbapi.OperationalError, "OUTCOME_UNKNOWN", self.connection.commit)
        self.assertEqual((self.session.transactions(), self.keys(table)), ([], []))

    def test_autocommit(self):
        table = self.table({"k": "int"})
        self.assertIs(self.connection.autocommit, False)
        self.cursor.execute(f"INSERT INTO {table} VALUES (1)")
        self.assertRaisesRegex(dbapi.ProgrammingError, "commit", setattr, self.connection, "autocommit", True)
        self.connection.commit()
        self.connection.autocommit = True
        self.assertRaises(dbapi.Error, self.cursor.execute, f"INSERT INTO {table} VALUES (1, 2)")
        self.cursor.execute(f"INSERT INTO {table} VALUES (2)")
        self.cursor.execute("START TRANSACTION")
        self.cursor.executemany(f"INSERT INTO {table} VALUES (?)", [[3], [4]])
        self.connection.rollback()
        self.assertEqual(self.keys(table), [1, 2])

    def test_an_external_table_needs_autocommit(self):
        table = "default.outside"
        self.cursor.execute(f"CREATE EXTERNAL TABLE {table} (k int) LOCATION '{self.home}/warehouse/outside'")
        insert = f"INSERT INTO {table} VALUES (?)"
        self.assertRaisesRegex(dbapi.ProgrammingError, "with autocommit on", self.cursor.execute, insert, [1])
        self.connection.rollback()
        self.connection.autocommit = True
        self.cursor.executemany(insert, [[1], [2]])
        self.assertEqual(self.keys(table), [1, 2])

    def test_executemany_writes_one_delta(self):
        for statement, text in (
                ("INSERT INTO {} VALUES (?, ?, 'p')", "a"),
                ("-- ?\ninsert into table {} partition (p='?)') (`k`, s) values(? /* ?) */, concat(?, '),(?')) ; -- ?", "a),(?"),
                ("INSERT INTO {} (k,s,p) VALUES (? -- )\n, upper(?), \"'\")", "A")):
            with self.subTest(statement):
                table = self.table({"k": "int", "s": "string", "p": "string"}, partition_by=["p"])
                self.cursor.executemany(statement.format(table), ((k, "a") for k in range(50)))
                self.assertEqual((self.cursor.rowcount, self.deltas(table)), (50, 1))
                self.cursor.execute(f"SELECT k, s FROM {table} ORDER BY k")
                self.assertEqual(self.cursor.fetchall(), [(k, text) for k in range(50)])
                self.connection.commit()

    def test_executemany_converts_each_value_by_itself(self):
        table = self.table({"k": "bigint", "s": "string"})
        self.cursor.executemany(f"INSERT INTO {table} VALUES (?, ?)", [(2**53 + 1, 2), (1.0, Decimal("2.125")), ("2", "x")])
        self.connection.commit()
        self.assert_rows(table, [{"k": 2**53 + 1, "s": "2"}, {"k": 1, "s": "2.125"}, {"k": 2, "s": "x"}])

    def test_executemany_repeats_other_writes(self):
        self.connection.autocommit = True
        for statement, rows, count, keys in (
                ("UPDATE {} SET k = k + 1 WHERE k = ?", [[1], [2], [7]], 2, [3]),
                ("INSERT INTO {} PARTITION (p=?) VALUES (?)", [[1, 2], [2, 3]], 2, [1, 2, 3]),
                ("INSERT INTO {} VALUES (?, 1), (?, 1)", [[2, 3], [4, 5]], 4, [1, 2, 3, 4, 5]),
                ("INSERT INTO {0} SELECT max(k) + ?, 1 FROM {0}", [[1], [1]], 2, [1, 2, 3]),
                ("DELETE FROM {} WHERE k = ?", [], 0, [1])):
            with self.subTest(statement):
                table = self.table({"k": "int", "p": "int"}, {"k": [1], "p": [1]}, partition_by=["p"])
                self.assertEqual(self.cursor.executemany(statement.format(table), rows).rowcount, count)
                self.assertEqual(self.keys(table), keys)
        self.assertRaisesRegex(dbapi.ProgrammingError, "use execute", self.cursor.executemany, "SELECT ?", [[1]])

    def test_executemany_is_all_or_nothing(self):
        self.enterContext(mock.patch("skep._dbapi_statement._BATCH_CHARACTERS", 2 * len("(?, ?)")))
        table = self.table({"k": "int", "s": "string"})
        insert, good = f"INSERT INTO {table} VALUES (?, ?)", [(k, "a") for k in range(5)]
        for autocommit in (False, True):
            self.connection.autocommit = autocommit
            for kind, message, rows in (
                    (dbapi.ProgrammingError, "row 6: .* 2, not 1", [*good, (1,), (2, 3, 4)]),
                    (dbapi.ProgrammingError, "row 6: parameter 1: NaN", [*good, (math.nan, "a")]),
                    (dbapi.DatabaseError, "does not fit int", [*good, (2**40, "a")]),
                    (ZeroDivisionError, "zero", ((1 // k, "a") for k in range(5, -1, -1)))):
                with self.subTest(message, autocommit=autocommit):
                    self.assertRaisesRegex(kind, message, self.cursor.executemany, insert, rows)
                    if not autocommit:
                        self.raises(dbapi.OperationalError, "TXN_ABORTED", self.connection.commit)
                    self.assertEqual((self.session.transactions(), self.keys(table)), ([], []))
        self.assertEqual(self.cursor.executemany(insert, good).rowcount, 5)
        self.assertEqual(self.keys(table), list(range(5)))

    def test_threads_share_the_transaction(self):
        table = self.table({"k": "int"})
        with ThreadPoolExecutor(3) as pool:
            list(pool.map(lambda k: self.connection.cursor().execute(f"INSERT INTO {table} VALUES (?)", [k]), range(6)))
        self.assertEqual(self.keys(table), [])
        self.connection.commit()
        self.assertEqual(self.keys(table), list(range(6)))

    def test_closing(self):
        table = self.table({"k": "int"})
        with self.connection.cursor() as cursor:
            cursor.execute("SELECT 1 AS one")
        self.assertEqual(cursor.description[0].name, "one")
        self.assertRaises(dbapi.InterfaceError, cursor.fetchall)
        self.assertRaises(dbapi.InterfaceError, cursor.execute, "SELECT 1")
        self.cursor.execute(f"INSERT INTO {table} VALUES (1)")
        self.assertWarnsRegex(dbapi.Warning, "rolled back", self.connection.close)
        for call in (self.connection.commit, self.connection.rollback, self.connection.cursor, self.cursor.fetchone):
            self.assertRaises(dbapi.InterfaceError, call)
        self.assertEqual((self.session.transactions(), self.keys(table)), ([], []))

    def test_a_with_block(self):
        table = self.table({"k": "int"})
        insert = f"INSERT INTO {table} VALUES (?)"
        with self.assertRaises(KeyError), self.connect() as connection:
            connection.cursor().execute(insert, [1])
            raise KeyError
        with self.assertRaisesRegex(dbapi.OperationalError, "nothing was committed"), self.connect() as connection:
            connection.cursor().execute(insert, [2])
            self.assertRaises(dbapi.Error, connection.cursor().execute, insert)
        with self.connect() as connection:
            connection.cursor().execute(insert, [3])
        self.assertRaises(dbapi.InterfaceError, connection.cursor)
        self.assertEqual((self.session.transactions(), self.keys(table)), ([], [3]))


class ServerAway(PackageTest):
    def test_an_unanswered_commit_is_not_taken_for_success(self):
        table = self.table({"k": "int"})
        with closing(dbapi.connect(self.session.endpoint, timeout=2)) as connection:
            connection.cursor().execute(f"INSERT INTO {table} VALUES (1)")
            self.stop_daemon()
            for _ in range(2):
                self.assertRaisesRegex(dbapi.OperationalError, "not known.*SHOW TRANSACTIONS", connection.commit)
        self.start_daemon()
        self.assertEqual(self.values(table), [])
