"""What the clients of databases export loads to the same values, or a message names the option that it needs."""

import itertools
import os
import random
import shlex
from collections.abc import Callable
from typing import NamedTuple

from tests.support.harness import DaemonTest, canonical, json_lines

SEEDS = range(60 if os.environ.get("SKEP_TEST_ALL_SEEDS") == "1" else 2)
TYPES = {"k": "bigint", "name": "string", "age": "bigint", "city": "string"}
STRINGS = ["Ann", "New York", "Lee, Ann", "", "", None, None, '"big"', '"big" one', 'pipe 5"', "C:\\new", "a\\\\b", " x ", "é名", "a|b"]


class Export(NamedTuple):
    delimiter: str
    null: str
    options: list  # those that a message may ask for
    header: str = ""  # the pattern of a name
    newline: str = "\n"
    spell: Callable = str
    top: str = ""
    bottom: str = ""
    underline: bool = False

    def text(self, rows):
        lines = [[self.header.format(name) for name in rows[0]]] if self.header else []
        lines += [["-" * len(name) for name in rows[0]]] if self.underline else []
        lines += [[self.null if value is None else self.spell(value) if isinstance(value, str) else str(value)
                   for value in row.values()] for row in rows]
        text = self.top + "".join(self.delimiter.join(line) + "\n" for line in lines) + self.bottom.format(len(rows))
        return text.replace("\n", self.newline)


def escaped(text):
    return text.replace("\\", "\\\\")


def quoted(text):
    return '"' + text.replace('"', '""') + '"'


RAW = ["--null NULL", "--no-quoting", "--escapes none"]
EXPORTS = {
    "hive": Export("\t", "NULL", ["--no-header", *RAW, "--null '\\N'"]),
    "hive directory": Export("\x01", "\\N", ["--no-header"]),
    "beeline csv2": Export(",", "NULL", RAW, header="t.{}"),
    "beeline tsv2": Export("\t", "NULL", RAW, header="t.{}"),
    "mysql --batch": Export("\t", "NULL", ["--null NULL", "--no-quoting", "--escapes all"], header="{}", spell=escaped),
    "mysql outfile": Export("\t", "\\N", ["--no-header", "--null '\\N'", "--escapes all"], spell=escaped),
    "bcp": Export("\t", "", ["--no-header", "--no-quoting", "--escapes none"], newline="\r\n", spell=lambda text: text or "\0"),
    "sqlcmd -W": Export("|", "NULL", RAW, header="{}", newline="\r\n", underline=True, bottom="\n({} rows affected)\n"),
    "ssms": Export(",", "NULL", ["--no-header", *RAW], newline="\r\n", top="\ufeff"),
    "sqlplus csv": Export(",", "", ["--escapes none"], header='"{}"', spell=quoted, top="\n", bottom="\n{} rows selected.\n\n"),
}


def random_rows(rng, export):
    # Without quotes a value cannot have the delimiter, and Oracle has no empty string.
    pool = [s for s in STRINGS if (s != "" if export.spell is quoted else export.delimiter not in (s or ""))]
    pool = rng.sample(pool, 3)
    rows = [{"k": k, "name": rng.choice(pool), "age": rng.choice([7, 41, 63, None]) if k else 5, "city": rng.choice(pool)}
            for k in range(rng.randint(2, 6))]
    rng.shuffle(rows)
    return rows


class Exports(DaemonTest):
    def warns(self, message, *args):
        done = self.try_ctl(*args)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(message, done.stderr)

    def follow_advice(self, export, rows, table):
        """Creates a table if `table` is None."""
        path, given = self.file(export.text(rows)), []
        while True:
            target = table or self.new_name()
            done = self.try_ctl("ingest", target, path, "--overwrite" if table else "--create", *given)
            found = [list(row.values()) for row in self.read(target)] if done.returncode == 0 else []
            if canonical(found) == canonical(list(row.values()) for row in rows):
                return
            named = [option for option in export.options if option in done.stderr and option.split()[0] not in given]
            self.assertTrue(named, f"{path.read_bytes()} with {given} gave {found}: {done.stderr}")
            given += shlex.split(named[0])

    def test_the_messages_lead_to_the_exported_values(self):
        table = self.create(", ".join(f"{name} {kind}" for name, kind in TYPES.items()))
        for name, export in EXPORTS.items():
            for seed in SEEDS:
                with self.subTest(name, seed=seed):
                    self.follow_advice(export, random_rows(random.Random(f"{name} {seed}"), export), table if seed % 2 else None)

    def test_text_for_a_screen_is_refused(self):
        table = self.create("name string")
        for text, option in [
            ("+------+-----------+\n| t.k  |  t.name   |\n+------+-----------+\n| 1    | Lee, Ann  |\n+------+-----------+\n", "--outputformat=tsv2"),
            ("\n\t K NAME\n---------- ----------\n\t 1 Lee, Ann\n\t 2 Ng, Bob\n\n", "SET MARKUP CSV ON"),
            (f"\n\t K\n----------\nNAME\n{'-' * 80}\n\t 1\nLee, Ann\n\n", "SET MARKUP CSV ON"),
            ("\nNAME\n----------\nAnn\n", "SET MARKUP CSV ON"),
            ('SQL> select k, name from t;\n\n"K","NAME"\n1,"Ann"\n\nSQL> spool off\n', "sqlplus -S"),
            ("k           name \r\n----------- -----\r\n          1 Ann  \r\n\r\n(1 rows affected)\r\n", "sqlcmd -W -s"),
            ("k          ,name \n-----------,-----\n          1,Ann  \n", "sqlcmd -W -s"),
        ]:
            for target in [table], [self.new_name(), "--create"], [self.new_name(), "--create", "--no-header"]:
                with self.subTest(text, target=target):
                    self.fails(option, "ingest", *target, stdin=text)
        self.fails("--header-rows 2", "ingest", table, self.file("\nNAME\n----------\nAnn\n"), "--delimiter", ",")
        self.ctl("ingest", table, self.file("SQL> exit\nbye\n"), "--no-header")
        self.assert_rows(table, [{"name": "SQL> exit"}, {"name": "bye"}])

    def test_one_column_from_sqlcmd(self):
        raw = shlex.split(" ".join(RAW) + " --keep-blank-rows")
        for names, header, options in itertools.product((["Ann", "", "Bob"], [f"n{i}" for i in range(300_000)]), (True, False), ([], raw)):
            if len(names) > 3 and not (header and options):
                continue
            with self.subTest(len(names), header=header, options=options):
                lines = ["name", "----"] * header + names + ["", f"({len(names)} rows affected)", ""]
                table = self.create("name string")
                self.ctl("ingest", table, self.file("\r\n".join(lines)), *options, *["--no-header"] * (not header))
                self.assertEqual(sorted(self.ctl("sql", "-o", "hive", f"SELECT name FROM {table}").split("\n")[:-1]),
                                 sorted(names))
        table = self.create("s string")
        self.ctl("ingest", table, self.file("s\n(3 rows affected)\nx\n3 rows selected.\n"))
        self.assertEqual(len(self.read(table)), 3)

    def test_headers_of_hive(self):
        table = self.create("id int, name string, n int")
        for header in "t.id,t.name,n", "t.id,u.name,_c2", "_c0,_c1,_c2", "_u1.id,_u1._c1,_u1.n", "id,t.name,t.n":
            self.ctl("ingest", table, "--overwrite", stdin=header + "\n1,Ann,2\n")
            self.assert_rows(table, [{"id": 1, "name": "Ann", "n": 2}])
        self.fails("--ignore-extra-columns", "ingest", table, stdin="t.id,t.name,n,remark\n3,Bob,4,x\n")
        for text in "t.id,t.name,n,remark\n3,Bob,4,x\n", "id,name,n,owner.id\n3,Bob,4,9\n":
            self.ctl("ingest", table, "--overwrite", "--ignore-extra-columns", stdin=text)
            self.assert_rows(table, [{"id": 3, "name": "Bob", "n": 4}])
        self.fails("named twice", "ingest", table, stdin="a.id,b.id\n1,2\n")
        self.fails("_c1", "ingest", table, stdin="name,_c1,id\nAnn,2,1\n")

    def test_a_prefix_is_no_part_of_another_columns_name(self):
        table = self.create("id int, uid int, name string")
        for text, row in [("u.id,u.uid,u.name\n1,500,a\n", (1, 500, "a")), ("u.id,u.name\n1,a\n", (1, None, "a")),
                          ("id,u.id,name\n1,500,a\n", (1, 500, "a"))]:
            self.ctl("ingest", table, "--overwrite", stdin=text)
            self.assert_rows(table, [dict(zip(("id", "uid", "name"), row, strict=True))])
        self.warns("if it is `id`", "ingest", table, self.file("u.id,name\n1,a\n"))

    def test_one_raw_column_keeps_its_commas(self):
        self.ctl("ingest", table := self.create("s string"), *shlex.split(" ".join(RAW)), stdin="t.s\na,b\nNULL\n")
        self.ctl("ingest", table, "--no-header", *shlex.split(" ".join(RAW)), stdin="x,\ny,z\n")
        self.assert_rows(table, [{"s": "a,b"}, {"s": None}, {"s": "x,"}, {"s": "y,z"}])

    def test_one_raw_column_keeps_its_trailing_tabs(self):
        raw = shlex.split(" ".join(RAW) + " --keep-blank-rows")
        values = ["a\t", "", "b", "\t", "NULL\t\t"]
        for header, options in ("s\n", []), ("", ["--no-header"]):
            self.ctl("ingest", table := self.create("s string"), *raw, *options, stdin=header + "\n".join(values) + "\n")
            self.assert_rows(table, [{"s": value} for value in values])
        self.fails("2 fields", "ingest", table, *raw, "--no-header", stdin="a\tb\n")

    def test_the_header_of_sqlcmd_is_no_row_without_a_word(self):
        table, path = self.create("id string, name string"), self.file("cust|nm\n----|--\n1|a\n")
        self.fails("Give --no-header if it is a row", "ingest", table, path)
        self.fails("looks like a rule", "ingest", table, path, "--no-header")

    def test_files_that_are_stored_as_they_are_give_the_same_warnings(self):
        event = json_lines([{"data": [{"id": 1}], "id": 7, "isDdl": False, "type": "DELETE"}])
        for storage, text, warning in [("ROW FORMAT DELIMITED FIELDS TERMINATED BY ','", "1,a\n" * 400_000 + "9.91214E+15,b\n", "9.91214E+15"),
                                       ("STORED AS JSONFILE", event, "change event of Canal")]:
            self.ctl("sql", f"CREATE TABLE {(table := self.new_name())} (id decimal(20,0), s string) {storage}")
            self.warns(warning, "load", table, self.file(text))
            self.warns(warning, "sql", f"LOAD DATA LOCAL INPATH '{self.file(text)}' INTO TABLE {table}")
        self.warns("none is applied", "ingest", self.new_name(), self.file(event), "--create")

    def test_text_without_a_byte_order_mark_needs_its_encoding(self):
        for encoding in "UTF-16LE", "UTF-16BE":
            (path := self.home / encoding).write_text("k,s\n1,a\n", encoding)
            self.fails("is not UTF-8 text", "ingest", table := self.create("k int, s string"), path)
            self.ctl("ingest", table, path, "--encoding", encoding)
            self.assert_rows(table, [{"k": 1, "s": "a"}])
            self.fails("UTF-16", "sql", "-f", path)
            self.ctl("sql", f"CREATE TABLE {(text := self.new_name())} (k int, s string) STORED AS TEXTFILE")
            self.fails("UTF-16", "load", text, path)
            path.write_text("Привет\nмир\n", encoding)
            self.fails("UTF-16", "load", text, path)
        self.ctl("sql", f"CREATE TABLE {(text := self.new_name())} (k int, s string) ROW FORMAT DELIMITED FIELDS TERMINATED BY '\\000'")
        self.ctl("load", text, self.file("1\0a\0\n"))
        self.assert_rows(text, [{"k": 1, "s": "a"}])
        path.write_text("SELECT 1;\n", "UTF-16")
        self.fails("UTF-16", "sql", "-f", path)

    def test_values_as_hive_prints_them(self):
        table = self.create("m map<int,double>, u uniontype<int,string>, z timestamp, a array<binary>")
        text = 'm\tu\tz\ta\n{1:NaN,-2:1.0E10}\t{1:"a:b, {c"}\t2024-07-01 10:00:00.5 Europe/Oslo\t[AB,,7]\n'
        self.warns("nested binary", "ingest", table, self.file(text), "--binary", "text")
        self.assert_rows(table, [{"m": {"1": "NaN", "-2": 1e10}, "u": {"1": "a:b, {c"}, "z": "2024-07-01 08:00:00.5",
                                  "a": ["base64:QUI=", "base64:", "base64:Nw=="]}])
        self.fails("SET TIME ZONE", "ingest", table, stdin="z\n2024-10-27 02:30:00.0 Europe/Oslo\n")
        self.fails("as JSON", "ingest", self.create("a array<string>"), "--format=tsv", stdin="a\n[x, y]\n")
        self.fails("base64(COLUMN)", "ingest", self.create("b binary"), self.file("b\nA\ufffd\n"))

    def test_a_rounded_id_is_no_number(self):
        path = self.file("id\n1\n9.91214E+15\n")
        for kind in "bigint", "decimal(20,0)":
            self.fails("last digits", "ingest", self.create(f"id {kind}"), path)
        self.warns("last digits", "ingest", table := self.new_name(), path, "--create")
        self.assert_rows(table, [{"id": "1"}, {"id": "9.91214E+15"}])
        for kind, text in ("double", "9.91214E+15"), ("bigint", "1.5E+03"), ("bigint", "1.23456789012E+11"), ("string", "TYPE+12"):
            done = self.try_ctl("ingest", self.create(f"id {kind}"), stdin=f"id\n{text}\n")
            self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_ctrl_a_in_values(self):
        message = "8=FIX.4.2\x019=65\x0135=A\x01"
        self.ctl("ingest", table := self.create("k int, message string"), "--no-header", stdin=f"1,{message}\n")
        self.assert_rows(table, [{"k": 1, "message": message}])
        self.fails("--delimiter", "ingest", table := self.create("message string"), "--no-header", stdin=message + "\n")
        self.ctl("ingest", table, "--no-header", "--delimiter", ",", stdin=message + "\n")
        self.assert_rows(table, [{"message": message}])

    def test_files_of_a_table_with_a_log_are_refused(self):
        for log, data in ("_delta_log/0.json", "ab"), (".hoodie/hoodie.properties", "2024/01"), ("metadata/v1.metadata.json", "data/0101"):
            with self.subTest(log):
                root, table = self.home / f"lake{next(self.names)}", self.create("k int", "--format", "jsonl")
                for path in root / log, root / data / "part":
                    path.parent.mkdir(parents=True)
                    path.write_text('{"k": 1}\n')
                self.fails("name the files", "ingest", table, root)
                for command in (("ingest", table, path.relative_to(self.home)), ("ingest", table, path.parent), ("load", table, path),
                                ("sql", f"LOAD DATA LOCAL INPATH '{path.parent}' INTO TABLE {table}")):
                    self.fails(f"{root / log.split('/')[0]} shows that a log decides", *command)
                self.assert_rows(table, [])
                (root / log).rename(root / log.split("/")[0] / "other")
                if data.startswith("data"):
                    self.ctl("ingest", table, path)

    def test_change_events_are_not_stored_as_rows(self):
        table, row = self.create("id int, name string, type string"), {"id": 101, "name": "bolt"}
        for writer, event in [
            ("Canal", {"data": [row], "id": 7, "isDdl": False, "type": "DELETE"}), ("Canal", {"data": [row], "type": "INSERT"}),
            ("Canal", {"data": None, "id": 8, "isDdl": True, "type": "ALTER"}),
            ("Maxwell", {"database": "d", "table": "t", "type": "delete", "data": row}),
            ("GoldenGate", {"table": "T", "op_type": "U", "after": {"ID": 101}}),
            ("GoldenGate", {"op_type": "D", "op_ts": "x", "pos": "1", **row}),
            ("Debezium", {"before": row, "after": None, "op": "d"}),
        ]:
            for options in [], ["--ignore-extra-columns"]:
                self.fails(f"change event of {writer}", "ingest", table, *options, stdin=json_lines([event]))
        self.insert(table, [{"id": 1, "type": "update", "data": row}], "--ignore-extra-columns")
        self.assert_rows(table, [{"id": 1, "name": None, "type": "update"}])
        event = {"database": "d", "table": "t", "type": "delete", "data": row}
        self.insert(kept := self.new_name(), [event], "--create")
        self.insert(kept, [event | {"xid": 4}], "--ignore-extra-columns")
        self.assert_rows(kept, [event] * 2)
        self.insert(audit := self.create("`table` string, type string"), [event], "--ignore-extra-columns")
        self.assert_rows(audit, [{"table": "t", "type": "delete"}])

    def test_dashes_in_titles_and_values_are_no_screen_layout(self):
        table = self.create("a string, b string")
        for text, value in ("Sales\n-----\na,b\nx,y\n", "y"), ('a,b\nx,"\nk v\n-- --\n"\n', "\nk v\n-- --\n"):
            self.ctl("ingest", table, "--overwrite", stdin=text)
            self.assertEqual([row["b"] for row in self.read(table)], [value])

    def test_the_empty_fields_of_bcp_are_in_no_doubt(self):
        table = self.create("k int, s string")
        self.assertNotIn("warning", self.try_ctl("ingest", table, "--no-header", stdin="1\t\0\r\n2\t\r\n").stderr)
        self.assert_rows(table, [{"k": 1, "s": ""}, {"k": 2, "s": None}])

    def test_what_cannot_be_read_names_the_exporters_option(self):
        table = self.create("s string, day date")
        self.fails("--outputformat=tsv2", "ingest", table, stdin="t.s,t.day\nLee, Ann,2024-01-31\n")
        self.fails("line 4: 1 field", "ingest", table, stdin="s,day\na,\n\n(1 row affected)\ns,day\n")
        self.ctl("ingest", table, stdin="t.s, t.day, \na, 2024-01-31, \n")
        self.assert_rows(table, [{"s": "a", "day": "2024-01-31"}])
        oracle = self.file('"S","DAY"\n"a","17-Dec-80"\n')
        self.fails("NLS_DATE_FORMAT", "ingest", table, oracle)
        self.warns("day string", "ingest", self.new_name(), oracle, "--create")

    def test_types_of_sql_server(self):
        table = self.create("b boolean, m decimal(9,4), ts timestamp, utc timestamp, x binary")
        path = self.file("1\t-.5000\t2024-01-31 10:00:00.1234567\t2024-01-31 10:00:00.0000000 +01:00\t00FF41\r\n")
        self.fails("--binary hex", "ingest", table, path, "--no-header")
        self.ctl("ingest", table, path, "--no-header", "--binary", "hex")
        self.assert_rows(table, [{"b": True, "m": "-0.5", "ts": "2024-01-31 10:00:00.1234567", "utc": "2024-01-31 09:00:00", "x": "base64:AP9B"}])

    def test_bytes_and_arrays_of_a_hive_directory(self):
        path = self.file("AP9B\x01a\x02b\n")
        self.warns("LOAD DATA", "ingest", table := self.create("x binary, a string"), path, "--no-header")
        self.assert_rows(table, [{"x": "base64:AP9B", "a": "a\x02b"}])
        self.fails("LOAD DATA", "ingest", table := self.create("x binary, a array<string>"), path, "--no-header")
        self.ctl("sql", f"LOAD DATA LOCAL INPATH '{path}' INTO TABLE {table}")
        self.assert_rows(table, [{"x": "base64:AP9B", "a": ["a", "b"]}])

    def test_load_warns_of_another_delimiter(self):
        self.ctl("sql", "CREATE DATABASE IF NOT EXISTS d")
        for storage, own, other in [("", "\x01", ","), ("CLUSTERED BY (k) INTO 2 BUCKETS", "\x01", "\t"),
                                    ("ROW FORMAT DELIMITED FIELDS TERMINATED BY ','", ",", "\x01"),
                                    ("ROW FORMAT SERDE 'org.apache.hadoop.hive.serde2.OpenCSVSerde'", ",", ";")]:
            with self.subTest(storage):
                table, path = self.new_name(), self.file(f"a{other}1\nb{other}2\n")
                load = f"LOAD DATA LOCAL INPATH '{{}}' INTO TABLE {table}"
                self.warns("the table's delimiter is", "sql", f"CREATE TABLE {table} (s string, k string) {storage} STORED AS TEXTFILE; " + load.format(path))
                if "BUCKETS" not in storage:
                    self.warns("skepctl ingest", "load", table, path)
                self.assertEqual({row["s"]: row["k"] for row in self.read(table)}, {f"a{other}1": None, f"b{other}2": None})
                self.ctl("ingest", table, path, "--no-header", "--overwrite")
                self.ctl("sql", load.format(self.file(f"c{own}3\nshort\n")))
                self.assertEqual({row["s"]: row["k"] for row in self.read(table)}, {"a": "1", "b": "2", "c": "3", "short": None})

    def test_a_merge_refuses_a_repeated_new_key(self):
        merge = ("ingest", self.create("k int, s string"), self.file("k,s\n2,a\n1,b\n2,c\n"), "--merge-on", "k")
        for options in [], ["--dry-run"], ["--when-matched", "ignore"]:
            self.assertRegex(self.fails("k=2", *merge, *options), "line 2 and .*line 4: more than one row")
        self.ctl(*merge, "--when-not-matched", "ignore")
        self.assert_rows(merge[1], [])


class EarlierBehaviour(DaemonTest):
    def test_no_path_partitions(self):
        (inner := self.home / "run=7/day=1").mkdir(parents=True)
        (inner / "rows.csv").write_text("k\n5\n")
        for path, row in (inner / "rows.csv", {"k": 5}), (inner.parent, {"k": 5, "day": 1}):
            self.ctl("ingest", table := self.new_name(), path, "--create", "--no-path-partitions")
            self.assert_rows(table, [row])

    def test_empty_as_null(self):
        table = self.create("a string, b string")
        self.insert(table, [{"a": "x", "b": ""}, {"a": None, "b": None}])
        for command in ("read", table), ("sql", f"SELECT * FROM {table}"):
            self.assertEqual(self.ctl(*command, "-o", "tsv", "--empty-as-null"), "a\tb\nx\t\n\t\n")
            self.assertEqual(self.ctl(*command, "-o", "csv", "--empty-as-null"), 'a,b\nx,\n"",\n')
        for text in 'a,b\nx,""\ny,"\\N"\n', 'a\tb\nx\t""\ny\t\n', "a\tb\nx\t\ny\t\\N\n":
            self.ctl("ingest", table, "--overwrite", "--empty-as-null", stdin=text)
            self.assert_rows(table, [{"a": "x", "b": None}, {"a": "y", "b": None}])
        self.fails("excludes --null", "ingest", table, "--empty-as-null", "--null", "NA")
