"""SQLAlchemy, pandas and Polars on the dialect, and the public suites for dialects and for the DB-API."""

import datetime
import subprocess
import sys
import warnings
from decimal import Decimal
from pathlib import Path

import dbapi20
import pandas as pd
import polars as pl
import polars.testing
import skep.dbapi
import skep.sqlalchemy
import sqlalchemy as sa

from tests.support.launcher import SKEPD, run
from tests.support.paths import ROOT
from tests.support.python.package_test import PackageTest
from tests.support.transcript import BLOCK


class Compliance(PackageTest, dbapi20.DatabaseAPI20Test):
    """PEP 249 leaves open whether a transaction can create tables, so this has autocommit."""

    driver = skep.dbapi
    insert = dbapi20.DatabaseAPI20Test.insert
    connect_kw_args = {"autocommit": True}  # noqa: RUF012

    def setUp(self):
        self.connect_args = (self.session.endpoint,)
        self.enterContext(warnings.catch_warnings(action="ignore", category=skep.SqlWarning))

    def test_nextset(self):
        self.assertFalse(hasattr(skep.dbapi.Cursor, "nextset"))

    def test_setoutputsize(self):
        with self._connect() as connection:
            (cursor := connection.cursor()).setoutputsize(1)
            self.assertEqual(cursor.execute("SELECT 'long'").fetchall(), [("long",)])

    def test_non_idempotent_close(self):
        """As with sqlite3, a connection can be closed twice."""
        (connection := self._connect()).close()
        connection.close()
        self.assertRaises(skep.dbapi.InterfaceError, connection.cursor)


class Frames(PackageTest):
    def setUp(self):
        self.url = f"skep:///d?endpoint={self.session.endpoint}"
        self.session.sql("CREATE DATABASE IF NOT EXISTS d")
        self.engine = sa.create_engine(self.url)
        self.addCleanup(self.engine.dispose)

    def test_pandas_writes_and_reads(self):
        for name, count, method in ("few", 3, None), ("many", 3000, None), ("whole", 3000, skep.sqlalchemy.insert_frame):
            times = pd.date_range("2026-03-28", periods=count, freq="37min", unit="us")
            frame = pd.DataFrame({"Big": range(2**40, 2**40 + count), "ratio": [k / 7 if k else None for k in range(count)],
                                  "select": [f"it's \\ {k}" for k in range(count)], "flag": [k % 2 == 0 for k in range(count)],
                                  "at": times, "instant": times.tz_localize("Asia/Tokyo"), "day": times.date})
            self.assertEqual(frame.to_sql(name, self.engine, method=method), count)
            self.assertEqual(self.read(f"d.{name}")[0]["instant"][:19], "2026-03-27 15:00:00")
            self.assertEqual(len(self.session.sql(f"SHOW HISTORY d.{name}").to_arrow()), 1)
            expected = frame.rename(columns=str.lower).assign(instant=frame.instant.dt.tz_convert("UTC"), day=pd.to_datetime(frame.day))
            read = pd.read_sql(name, self.engine, index_col="index").sort_index().rename_axis(None)
            pd.testing.assert_frame_equal(read, expected, check_dtype=False)
            self.assertRaisesRegex(ValueError, "already exists", frame.to_sql, name, self.engine)
            frame.to_sql(name, self.engine, if_exists="append", chunksize=2000, method=method)
            self.assertEqual(len(self.read(f"d.{name}")), 2 * count)
            frame[["Big"]].head(1).to_sql(name, self.engine, if_exists="replace", index=False)
            self.assert_rows(f"d.{name}", [{"big": 2**40}])

    def test_a_failed_to_sql_adds_no_row(self):
        table = self.table({"k": "int"}).split(".")
        frame = pd.DataFrame({"k": [*range(2500), 1.5]})
        with self.assertRaisesRegex(sa.exc.DataError, "would store the parameter"):
            frame.to_sql(table[1], self.engine, schema=table[0], if_exists="append", index=False, chunksize=1000)
        self.assert_rows(".".join(table), [])

    def test_to_sql_keeps_nanoseconds(self):
        times = pd.to_datetime(["2026-01-02 03:04:05.123456789", None])
        frame = pd.DataFrame({"k": [1, 2], "at": times, "instant": times.tz_localize("UTC"),
                              "arrow": pd.array(times, "timestamp[ns][pyarrow]")}, times.rename("key"))
        for method in None, "multi", skep.sqlalchemy.insert_frame:
            frame.to_sql("fine", self.engine, if_exists="replace", method=method)
            read = pd.read_sql("SELECT * FROM fine ORDER BY k", f"{self.url}&timestamps=ns", index_col="key")
            pd.testing.assert_frame_equal(read, frame.astype({"arrow": times.dtype}))
        self.assertRaisesRegex(pd.errors.DatabaseError, "timestamps", pd.read_sql, "SELECT * FROM fine", self.engine)
        frame[["at"]].to_sql("other", other := sa.create_engine("sqlite://"), index=False)
        self.assertEqual(pd.read_sql("other", other)["at"][0], times[0].floor("us"))

    def test_to_sql_keeps_the_digits_of_an_id(self):
        table = self.table({"k": "string"})
        pd.DataFrame({"k": [12345678, None]}).to_sql(table.split(".")[1], self.engine, if_exists="append", index=False)
        self.assert_rows(table, [{"k": "12345678"}, {"k": None}])

    def test_a_table_with_capitals_is_replaced_and_read(self):
        for keys in [1], [2]:
            pd.DataFrame({"k": keys}).to_sql("Mixed", self.engine, if_exists="replace", index=False)
            self.assertEqual(list(pd.read_sql("Mixed", self.engine).k), keys)

    def test_polars_writes_and_reads(self):
        frame = pl.DataFrame({"k": [1, None], "s": ["a", None], "at": [datetime.datetime(2026, 1, 2, 3, 4, 5, 6), None]})
        frame.write_database("d.polar", self.url)
        polars.testing.assert_frame_equal(pl.read_database("SELECT * FROM polar ORDER BY k", self.engine), frame)

    def test_the_example_of_the_manual(self):
        [example] = (body for mark, _, body in BLOCK.findall((ROOT / "docs/python.md").read_text()) if mark == "not run, needs SQLAlchemy")
        done = run([sys.executable, "-c", example], cwd=self.home, env={**self.env, "PATH": str(Path(SKEPD).parent)})
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.ctl("-e", self.home / "lake", "sql", "-o", "hive", "SELECT * FROM parts JOIN more USING (id)"), "1\n")

    def test_reflection(self):
        self.session.sql("CREATE TABLE d.rich (id int NOT NULL COMMENT 'key', amount decimal(9,2) DEFAULT 1, tags array<string>, "
                         "CONSTRAINT pk PRIMARY KEY (id) DISABLE) COMMENT 'about' PARTITIONED BY (day date)")
        table = sa.Table("rich", sa.MetaData(), autoload_with=self.engine)
        self.assertEqual([(one.name, str(one.type), one.nullable, one.primary_key, one.comment) for one in table.c],
                         [("id", "INTEGER", False, True, "key"), ("amount", "DECIMAL(9, 2)", True, False, None),
                          ("tags", "NULL", True, False, None), ("day", "DATE", True, False, None)])
        self.assertEqual(table.comment, "about")
        with self.engine.begin() as connection:
            connection.execute(table.insert(), {"id": 1, "day": datetime.date(2026, 1, 2)})
            self.assertFalse(sa.inspect(connection).has_table("t", "nowhere"))
            connection.execute(table.update().values(amount=table.c.amount + Decimal("0.5")))
        self.assert_rows("d.rich", [{"id": 1, "amount": "1.5", "tags": None, "day": "2026-01-02"}])


class Dialect(PackageTest):
    def test_tables_of_one_name_stay_apart(self):
        engine = sa.create_engine(f"skep://?endpoint={self.session.endpoint}")
        self.addCleanup(engine.dispose)
        for database in "prod", "stage":
            self.session.sql(f"CREATE DATABASE {database}")
        for schemas in ("prod", "stage"), (None, "stage"), ("prod", None):
            target, other = (sa.Table("orders", sa.MetaData(), sa.Column("id", sa.Integer), schema=name) for name in schemas)
            for table, values in (target, "(1), (2), (3)"), (other, "(3), (4)"):
                self.session.sql(f"CREATE TABLE IF NOT EXISTS {table} (id INT)")
                self.session.sql(f"INSERT OVERWRITE TABLE {table} VALUES {values}")
            with self.subTest(schemas), engine.begin() as connection:
                joined = sa.select(target.c.id, other.c.id).join(other, other.c.id == target.c.id + 1).order_by(target.c.id)
                self.assertEqual(connection.execute(joined).all(), [(2, 3), (3, 4)])
                connection.execute(sa.update(target).where(sa.exists().where(other.c.id == target.c.id + 2)).values(id=target.c.id + 10))
                connection.execute(sa.delete(target).where(sa.exists().where(other.c.id == target.c.id)))
                self.assertCountEqual(connection.scalars(sa.select(target.c.id)), [11, 12])

    def test_the_autocommit_of_the_url_outlasts_the_pool(self):
        table = self.table({"k": "int"})
        engine = sa.create_engine(f"skep://?autocommit=true&endpoint={self.session.endpoint}")
        self.addCleanup(engine.dispose)
        for key, options in enumerate([{}, {"isolation_level": "AUTOCOMMIT"}, {}]):
            with engine.connect().execution_options(**options) as connection:
                connection.exec_driver_sql(f"INSERT INTO {table} VALUES ({key})")
        self.assertEqual(self.values(table), [0, 1, 2])

    def engine(self, **options):
        engine = sa.create_engine(f"skep://?endpoint={self.session.endpoint}", **options)
        self.addCleanup(engine.dispose)
        return engine

    def test_a_snapshot_begins_with_the_first_read(self):
        table = self.table({"k": "int"}, {"k": [100]})
        select, plain = sa.text(f"SELECT k FROM {table}"), self.engine(pool_size=1)
        for engine in self.engine(isolation_level="SNAPSHOT"), plain.execution_options(isolation_level="SNAPSHOT"):
            with self.assertRaises(sa.exc.OperationalError) as caught, engine.begin() as connection:
                self.assertEqual(connection.get_isolation_level(), "SNAPSHOT")
                before = connection.scalar(select)
                self.session.sql(f"UPDATE {table} SET k = k + 50")
                self.assertEqual(connection.scalar(select), before)
                connection.execute(sa.text(f"UPDATE {table} SET k = :k"), {"k": before - 10})
            self.assertEqual((caught.exception.orig.reason, self.values(table)), ("WRITE_CONFLICT", [before + 50]))
            pd.DataFrame({"k": [1]}).to_sql("isolated", engine, if_exists="replace", index=False)
            self.assertEqual(list(pd.read_sql("isolated", engine).k), [1])
            self.assertEqual(self.session.transactions(), [])
        with plain.connect() as connection:
            self.assertEqual((connection.get_isolation_level(), connection.scalar(select)), ("READ COMMITTED", 200))
            self.assertEqual(self.session.transactions(), [])

    def test_serializable_refuses_a_write_after_a_stale_read(self):
        read, written = self.table({"k": "int"}), self.table({"k": "int"})
        with self.assertRaises(sa.exc.OperationalError), self.engine(isolation_level="SERIALIZABLE").begin() as connection:
            connection.exec_driver_sql(f"SELECT k FROM {read}")
            self.append(read, {"k": [1]})
            connection.exec_driver_sql(f"INSERT INTO {written} VALUES (1)")
        self.assertEqual(self.values(written), [])

    def test_arithmetic_agrees_with_pythons(self):
        hour, noon, day = datetime.timedelta(hours=1, microseconds=5), datetime.datetime(2026, 1, 2, 12), datetime.date(2026, 3, 1)
        at, span, big = sa.literal(noon), sa.literal(hour), 2**62 + 3
        instant = noon.replace(tzinfo=datetime.timezone(datetime.timedelta(hours=-3)))
        cases = [(at - hour, noon - hour), (span + at, noon + hour), (at + span + span, noon + 2 * hour), (at - (span - hour * 3), noon + 2 * hour),
                 (at - (at + hour), -hour), (span + span, 2 * hour), (at - (noon - 2 * hour) > hour, True), (sa.func.now() - hour > noon, True),
                 (sa.extract("day", at - (noon - 50 * hour)), 2), (sa.literal(instant) + hour, instant + hour),
                 (sa.literal(day) - noon.date(), 58), (sa.literal(day) + datetime.timedelta(days=1), datetime.datetime(2026, 3, 2)),
                 (sa.literal(big) // 2, big // 2), (sa.literal(-big) // (big - 1), -2), (sa.literal(1).bitwise_lshift(40), 2**40),
                 (-sa.literal(-5, literal_execute=True), 5), (sa.literal(-1e20) // 2, -5e19), (-7 // (sa.literal(1.5) + 0.5) * 2, -8),
                 *((sa.literal(value, literal_execute=True), value) for value in (day, noon, instant))]
        with self.engine().connect() as connection:
            for expression, expected in cases:
                with self.subTest(str(expression)):
                    self.assertEqual(connection.scalar(sa.select(expression)), expected)

    def test_sqlalchemys_suite(self):
        self.session.sql("CREATE DATABASE test_schema")
        self.session.sql("CREATE DATABASE test_schema_2")
        command = [sys.executable, "-B", "-m", "pytest", "-q", "--tb=short", f"--dburi=skep://?endpoint={self.session.endpoint}"]
        done = subprocess.run(command, cwd=Path(__file__).parent / "suites", capture_output=True, text=True, check=False)
        print(done.stdout.splitlines()[-1:])
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
