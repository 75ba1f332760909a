"""Files that other programs write with their defaults load to the same values, or the error names the option."""

import ctypes
import datetime
import itertools
import shlex
import subprocess
from decimal import Decimal
from pathlib import Path

import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq

from tests.support.harness import DaemonTest
from tests.support.paths import ROOT, SERVERS

HERE = Path(__file__).parent

STRINGS = ["plain", 'pipe 5"', '"big" one', '"big"', '""', "a,b", "a\nb", "a\tb", "C:\\dir\\new", 'x\\"y, z\\', "", None,
           "NULL", " p\r\b ", "é名"]
COLUMNS = "id int, s string, b boolean, d double, m decimal(12,3), day date, ts timestamp"
ROWS = [{"id": i, "s": s, "b": i % 2 == 0, "d": 0.1 * i, "m": "-12345.678", "day": "2024-02-29",
         "ts": "2024-01-31 10:00:00.123456"} for i, s in enumerate(STRINGS)]
ROWS.append({**dict.fromkeys(ROWS[0]), "id": len(ROWS)})


def arrow_rows():
    table = pa.Table.from_pylist(ROWS)
    types = {"m": pa.decimal128(12, 3), "day": pa.date32(), "ts": pa.timestamp("us")}
    return table.cast(pa.schema([(field.name, types.get(field.name, field.type)) for field in table.schema]))


def sql_values(text_of):
    """ROWS for an INSERT. `text_of` gives the literal for a string's bytes in hexadecimal."""
    def literal(name, value):
        if value is None:
            return "NULL"
        return text_of(value.encode().hex()) if name == "s" else repr(value)
    return ", ".join(f"({', '.join(literal(*item) for item in row.items())})" for row in ROWS)


class WriterTest(DaemonTest):
    def loads(self, path, *options, rows=ROWS, columns=COLUMNS):
        table = self.create(columns)
        self.ctl("ingest", table, path, *options)
        self.assert_rows(table, rows)

    def needs(self, option, path, *options, rows=ROWS, columns=COLUMNS):
        """The error names the option, with which the file then loads."""
        name, *value = option.split()
        message = self.fails(name, "ingest", self.create(columns), path, *options)
        self.assertIn(" ".join(value), message)
        self.loads(path, *options, name, *value, rows=rows, columns=columns)


class Libraries(WriterTest):
    def duckdb(self, script):
        library = ctypes.CDLL(str(ROOT / "build/deps/duckdb/libduckdb.so"))
        database, connection = ctypes.c_void_p(), ctypes.c_void_p()
        self.assertEqual(library.duckdb_open(None, ctypes.byref(database)), 0)
        self.addCleanup(library.duckdb_close, ctypes.byref(database))
        self.assertEqual(library.duckdb_connect(database, ctypes.byref(connection)), 0)
        self.addCleanup(library.duckdb_disconnect, ctypes.byref(connection))
        script = f"SET autoinstall_known_extensions = false; {script}"
        self.assertEqual(library.duckdb_query(connection, script.encode(), None), 0, script)

    def test_pandas(self):
        frame = arrow_rows().to_pandas()
        frame.to_csv(path := self.file(""))
        # It writes the empty string as it writes None.
        self.needs("--ignore-extra-columns", path, rows=[{**row, "s": row["s"] or None} for row in ROWS])
        frame.to_parquet(path)
        self.loads(path)
        pd.DataFrame({"ts": frame["ts"]}).to_json(path, orient="records", lines=True, date_format="epoch")
        self.fails('date_format="iso"', "ingest", self.create(COLUMNS), path)
        pd.DataFrame({"x": [b"\0\xff'\\A\n"]}).to_csv(path, index=False)
        self.needs("--binary escaped", path, rows=[{"x": "base64:AP8nXEEK"}], columns="x binary")

    def test_no_orient_of_pandas_is_taken_for_one_row(self):
        frame = pd.DataFrame({"k": [1, 2], "s": ["a", "b"]})
        whole = [data.to_json(orient=orient) for data in (frame, frame[::-1]) for orient in ("columns", "index", "split", "table")]
        whole += [frame.to_json(orient=orient, index=False) for orient in ("split", "table")]
        whole += [frame["s"].to_json(orient=orient) for orient in ("index", "split", "table")]
        for text in whole:
            self.fails('orient="records", lines=True', "ingest", self.new_name(), "--create", stdin=text)
        for text in (frame.to_json(orient="records"), frame[["s"]].to_json(orient="values"), frame["s"].to_json(orient="values")):
            self.fails("each line must hold one object", "ingest", self.new_name(), "--create", stdin=text)
        self.ctl("ingest", table := self.new_name(), "--create", stdin=frame.to_json(orient="records", lines=True))
        self.assert_rows(table, [{"k": 1, "s": "a"}, {"k": 2, "s": "b"}])
        self.loads(self.file(frame.astype(str).to_json(orient="split", index=False)),
                   columns="columns array<string>, data array<array<string>>", rows=[{"columns": ["k", "s"], "data": [["1", "a"], ["2", "b"]]}])
        self.ctl("ingest", table := self.new_name(), "--create", stdin='{"columns": ["a"], "data": [1, 2]}')
        self.assert_rows(table, [{"columns": ["a"], "data": [1, 2]}])

    def test_polars(self):
        frame = pl.DataFrame(arrow_rows())
        for write in (frame.write_csv, frame.write_ndjson, frame.write_parquet):
            write(path := self.file(""))
            self.loads(path)
        frame.write_parquet(path := self.home / "polars", partition_by="b")
        self.loads(path)

    def test_duckdb(self):
        out = self.home / "duckdb"
        out.mkdir()
        values = sql_values(lambda digits: f"decode(unhex('{digits}'))")
        self.duckdb(f"""CREATE TABLE t ({COLUMNS}); INSERT INTO t VALUES {values};
            COPY t TO '{out}/t.csv'; COPY t TO '{out}/t.tsv' (DELIMITER '\t'); COPY t TO '{out}/t.json';
            COPY t TO '{out}/t.csv.zst'; COPY t TO '{out}/t.parquet'; COPY t TO '{out}/days' (PARTITION_BY (day, b));
            COPY (SELECT unnest(['nan', '-inf', '1.5'])::DOUBLE AS d, 'NaN, "NaN"' AS s) TO '{out}/nan.json';
            COPY (SELECT '\\x00\\xFFA'::BLOB AS x) TO '{out}/blob.csv';
            COPY (SELECT u, [u] AS us, TIME '10:00:00.5' AS t, 18446744073709551615::UBIGINT AS big, INTERVAL 1 DAY AS i
                  FROM (SELECT '00112233-4455-6677-8899-aabbccddeeff'::UUID AS u)) TO '{out}/types.parquet'""")
        for name in ("t.csv", "t.tsv", "t.json", "t.csv.zst", "t.parquet", "days"):
            with self.subTest(name):
                self.loads(out / name)
        self.ctl("ingest", table := self.new_name(), out / "nan.json", "--create")
        self.assert_rows(table, [{"d": d, "s": 'NaN, "NaN"'} for d in ("NaN", "-Infinity", 1.5)])
        self.needs("--binary escaped", out / "blob.csv", rows=[{"x": "base64:AP9B"}], columns="x binary")
        uuid = "00112233-4455-6677-8899-aabbccddeeff"
        self.loads(out / "types.parquet", "--ignore-extra-columns",
                   columns="u string, us array<string>, t string, big decimal(20,0)",
                   rows=[{"u": uuid, "us": [uuid], "t": "10:00:00.5", "big": str(2**64 - 1)}])
        self.loads(out / "types.parquet", "--ignore-extra-columns", columns="u binary",
                   rows=[{"u": "base64:ABEiM0RVZneImaq7zN3u/w=="}])
        self.fails("INTERVAL", "ingest", self.new_name(), out / "types.parquet", "--create")

    def test_parquet_is_read_by_its_own_types(self):
        columns = {
            "vec": (pa.array([[1.5, 2.5]], pa.list_(pa.float32(), 2)), [1.5, 2.5]),
            "view": (pa.array(["ann"], pa.string_view()), "ann"),
            "price": (pa.array([Decimal("1.25")], pa.decimal64(9, 2)), "1.25"),
            "wide": (pa.array([Decimal("1.25")], pa.decimal256(20, 2)), "1.25"),
            "day": (pa.array([datetime.date(2024, 1, 31)], pa.date64()), "2024-01-31"),
            "category": (pa.array(["x"]).dictionary_encode(), "x"),
            "half": (pa.array([1.5], pa.float32()).cast(pa.float16()), 1.5),
            "small": (pa.array([7], pa.uint64()), 7),
            "times": (pa.array([[("a", datetime.time(1, 2, 3)), ("b", None)]], pa.map_(pa.string(), pa.time32("s"))),
                      {"a": "01:02:03", "b": None}),
            "both": (pa.array([{"k": 1, "at": 1}], pa.struct([("k", pa.int8()), ("at", pa.time64("ns"))])),
                     {"k": 1, "at": "00:00:00.000000001"}),
        }
        pq.write_table(pa.table({name: array for name, (array, _) in columns.items()}), path := self.file(""))
        self.ctl("ingest", table := self.new_name(), path, "--create")
        self.assert_rows(table, [{name: value for name, (_, value) in columns.items()}])


class RecordedSpark(WriterTest):
    def test_strings(self):
        values = ["".join(chosen) for count in range(4) for chosen in itertools.product('a\\",\n', repeat=count)]
        values += [None, " p ", "#c", "\\N", "NULL", "a\tb", "a\rb", "C:\\dir\\", "C:\\dir, x", "é名", 'pipe 5"']
        # Spark trims what it writes, but chooses the quotes before that.
        rows = [{"id": i, "s": value and value.strip()} for i, value in enumerate(values)]
        self.loads(HERE / "spark/strings.csv", "--null", "", rows=rows, columns="id int, s string")

    def test_types(self):
        columns = "id int, b boolean, l bigint, d double, m decimal(12,3), day date, ts timestamp, x binary, ntz timestamp"
        rows = [{"id": 1, "b": True, "l": 2**63 - 1, "d": 1e300, "m": "-12345.678", "day": "2024-02-29",
                 "ts": "2024-01-31 10:00:00.123", "x": "base64:AP9B", "ntz": "2024-01-31 10:00:00.123"},
                {"id": 2, "b": False, "l": -1, "d": "NaN", "m": "0", "day": "0001-01-01", "ts": "1969-12-31 23:00:00",
                 "x": "base64:", "ntz": "0001-01-01 00:00:00"}]
        rows.append({**dict.fromkeys(rows[0]), "id": 3, "d": "-Infinity"})
        self.needs("--binary hex", HERE / "spark/types.csv", "--no-header", rows=rows, columns=columns)
        columns += ", a array<int>, mp map<string,int>, st struct<x:int>"
        for row, nested in zip(rows, (([1, None], {"k": 1}, {"x": 1}), ([], {}, None), (None,) * 3), strict=True):
            row.update(zip(("a", "mp", "st"), nested, strict=True))
        self.fails("base64 (Spark's JSON)", "ingest", self.create(columns), HERE / "spark/types.jsonl")
        self.loads(HERE / "spark/types.jsonl", "--binary", "base64", rows=rows, columns=columns)
        rows[0]["ntz"] += "456"
        self.loads(HERE / "spark/types.parquet", rows=rows, columns=columns)


class Dumps(WriterTest):
    def test_an_escaped_path_beside_stray_quotes_and_the_word_null(self):
        values = ['"big" one', '""', "NULL", "C:\\dir\\new", None]
        text = "".join(f"{i}\t{s}\n" for i, s in enumerate([*values[:3], "C:\\\\dir\\\\new", "\\N"]))
        self.loads(self.file(text, ".tsv"), "--no-header", columns="id int, s string", rows=[{"id": i, "s": s} for i, s in enumerate(values)])


class Servers(WriterTest):
    def test_postgresql(self):
        from tests.support.failover.postgres_server import Postgres

        server = Postgres()
        self.addCleanup(server.close)
        values = sql_values(lambda digits: f"convert_from('\\x{digits}', 'UTF8')")
        columns = COLUMNS.replace("string", "text").replace("double", "float8").replace("timestamp", "timestamptz")
        server.sql(f"SET timezone = UTC; CREATE TABLE t ({columns}); INSERT INTO t VALUES {values}")
        for form in ("", "CSV"):
            server.sql(f"SET timezone = 'Asia/Kolkata'; COPY t TO '{server.home}/t' {form}")
            self.loads(server.home / "t")
            server.sql(f"COPY (SELECT '\\x00ff41'::bytea, TIMESTAMPTZ '0001-01-02 00:00:00Z') TO '{server.home}/t' {form}")
            self.needs("--binary hex", server.home / "t", "--no-header", "--escapes", "none" if form else "all", columns="x binary, ts timestamp",
                       rows=[{"x": "base64:AP9B", "ts": "0001-01-02 00:00:00"}])

    def test_mariadb(self):
        def servers(command):
            return subprocess.run([SERVERS, command, "mariadb"], check=True, text=True,
                                  env={**self.env, "SKEP_SERVER_STATE": str(self.home / "servers")},
                                  stdout=subprocess.PIPE).stdout

        self.addCleanup(servers, "stop")
        variables = dict(word.split("=", 1) for word in shlex.split(servers("start")) if word != "export")
        values = sql_values(lambda digits: f"X'{digits}'")
        columns = COLUMNS.replace("string", "text CHARSET utf8mb4").replace("timestamp", "datetime(6)")
        script = f"""CREATE TABLE t ({columns}); INSERT INTO t VALUES {values};
            SELECT * FROM t INTO OUTFILE '{self.home}/t.tsv';
            SELECT * FROM t INTO OUTFILE '{self.home}/t.csv' FIELDS TERMINATED BY ',' OPTIONALLY ENCLOSED BY '"';
            SELECT 1, 'a' UNION SELECT 2, X'00ff0a5c' INTO OUTFILE '{self.home}/blob'"""
        subprocess.run([*shlex.split(variables["SKEP_TEST_SQL"]), "--execute", script], check=True)
        self.loads(self.home / "t.tsv")
        self.loads(self.home / "t.csv")
        select = [*shlex.split(variables["SKEP_TEST_SQL"]), "--column-names", "--default-character-set=utf8mb4", "--execute", "SELECT * FROM t"]
        batch = self.file(subprocess.check_output([*select, "--batch"]))
        self.loads(batch, "--null", "NULL", "--no-quoting", rows=[{**row, "s": None} if row["s"] == "NULL" else row for row in ROWS])
        self.fails("mysql --batch", "ingest", self.new_name(), self.file(subprocess.check_output([*select, "--table"])), "--create")
        self.loads(self.home / "blob", "--no-header", "--escapes", "all", columns="id int, x binary",
                   rows=[{"id": 1, "x": "base64:YQ=="}, {"id": 2, "x": "base64:AP8KXA=="}])
