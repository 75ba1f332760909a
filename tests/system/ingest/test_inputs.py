"""Inputs as people save them give the clean file's rows, or an error that names the cause."""

import gzip
import json

from tests.support.harness import DaemonTest

COLUMNS = "order_id int, name string, amount decimal(10,2), day date"
CLEAN = "order_id,name,amount,day\n1,Zoë,1234.5,2024-01-31\n2,,7,2024-02-01\n"
ROWS: list = [
    {"order_id": 1, "name": "Zoë", "amount": "1234.5", "day": "2024-01-31"},
    {"order_id": 2, "name": None, "amount": "7", "day": "2024-02-01"},
]


def dates(first, second):
    return CLEAN.replace("2024-01-31", first).replace("2024-02-01", second)


SAME_ROWS = {
    "clean": CLEAN,
    "no final newline": CLEAN[:-1],
    "BOM": "\ufeff" + CLEAN,
    "CRLF": CLEAN.replace("\n", "\r\n"),
    "CR": CLEAN.replace("\n", "\r"),
    "UTF-16 with tabs": CLEAN.replace(",", "\t").encode("utf-16"),
    "gzip in two members": gzip.compress(CLEAN[:30].encode()) + gzip.compress(CLEAN[30:].encode()),
    "semicolons": CLEAN.replace(",", ";"),
    "pipes": CLEAN.replace(",", "|"),
    "space after commas": CLEAN.replace(",", ", "),
    "trailing delimiter": CLEAN.replace("\n", ",\n"),
    "trailing delimiter in rows": CLEAN.replace("31\n", "31,\n"),
    "all quoted": "".join('"' + line.replace(",", '","') + '"\n' for line in CLEAN.splitlines()),
    "header spelling": CLEAN.replace("order_id,name", "Order ID, NAME "),
    "blank rows": "\n" + CLEAN.replace("\n2", "\n\n  \n2") + ",,,\n,,,\n\n",
    "title": "Orders, first quarter\n\n" + CLEAN,
    "padded title": "Orders,,,\n,,,\n" + CLEAN,
    "sep line": "sep=;\n" + CLEAN.replace(",", ";"),
    "decimal comma": CLEAN.replace(",", ";").replace("1234.5", "1.234,50"),
    "thousands": CLEAN.replace("1234.5", '"1,234.5"'),
    "exponent": CLEAN.replace("1234.5", "1.2345E+03"),
    "day first": dates("31/01/2024", "01/02/2024"),
    "month first": dates("1/31/2024", "2/1/2024"),
    "dots": dates("31.01.2024", "1.2.2024"),
    "month names": dates("31 Jan 2024", '"February 1, 2024"'),
    "slashes": dates("2024/1/31", "2024/02/01"),
    "JSON lines": "".join(json.dumps(row) + "\r\n\n" for row in ROWS).replace('"7"', "7").replace('"1234.5"', "1234.5"),
}

ERRORS = {
    'line 3, column `order_id`: "x" is not a valid int': CLEAN.replace("\n2", "\nx"),
    "line 6, column `amount`": CLEAN.replace("Zoë", '"Z\no\r\në"').replace("\n2,,7", "\n\n2,,seven"),
    '"3000000000" does not fit int': CLEAN.replace("\n2", "\n3000000000"),
    '"7.001" does not fit decimal(10,2)': CLEAN.replace(",7,", ",7.001,"),
    '"2024-02-30" is not a valid date': dates("2024-01-31", "2024-02-30"),
    '"2024-02-01 10:00:00" does not fit date': dates("2024-01-31", "2024-02-01 10:00:00"),
    "give --date-order": dates("01/02/2024", "03/04/2024"),
    "with the day first": dates("31/01/2024", "01/31/2024"),
    '"31/01/24" is not a valid date': dates("31/01/24", "01/02/24"),
    "can be 1234 or 1.234; give --decimal": CLEAN.replace("1234.5", '"1,234"'),
    "can be 1.230 or 1230; give --decimal": CLEAN.replace(",", ";").replace("1234.5", "1.230"),
    "line 2: 5 fields where the header has 4": CLEAN.replace("Zoë", "Smith, Zoë"),
    "line 4: 1 field where the header has 4": CLEAN + "Total\n",
    "line 2: a quote is not closed": CLEAN.replace("2024-01-31", '"2024-01-31'),
    'line 1: the table has no column "nom"': CLEAN.replace("name", "nom"),
    "`name` is named twice": CLEAN.replace("amount", "NAME"),
    "Give --no-header": "Nr,Kunde,Betrag,Tag\n" + CLEAN.split("\n", 1)[1],
    "give --encoding": CLEAN.encode("latin-1"),
    "save it as CSV": b"PK\x03\x04\x00\x00",
    "truncated": gzip.compress(CLEAN.encode())[:-12],
    'line 2: the table has no column "z"': '{"order_id":1}\n{"z":1}\n',
    "line 2, column `name`: an array is not": '{"order_id":1}\n{"name":[1]}\n',
    "each line must hold one object": '[\n{"order_id":1}\n]\n',
}


class Inputs(DaemonTest):
    def test_spellings_give_the_same_rows(self):
        table = self.create(COLUMNS)
        for name, content in SAME_ROWS.items():
            with self.subTest(name):
                self.ctl("ingest", table, self.file(content), "--overwrite")
                self.assert_rows(table, ROWS)

    def test_spellings_give_the_same_inferred_table(self):
        rows = [{**ROWS[0], "amount": 1234.5}, {**ROWS[1], "amount": 7.0}]
        for name, content in SAME_ROWS.items():
            with self.subTest(name):
                table = self.new_name()
                self.ctl("ingest", table, self.file(content), "--create")
                self.assert_rows(table, rows)

    def test_errors_name_the_cause_and_commit_nothing(self):
        table = self.create(COLUMNS)
        for message, content in ERRORS.items():
            with self.subTest(message):
                self.assertIn("No rows were committed", self.fails(message, "ingest", table, self.file(content)))
        self.assert_rows(table, [])

    def test_rows_past_a_limit_are_refused_with_their_line(self):
        def long_row(start, filler):
            """A gzip file with a row of 4 GiB."""
            return gzip.compress(start) + gzip.compress(filler * (16 << 20)) * 256

        table = self.create(COLUMNS)
        for message, content in [
            ("line 3: the row is longer than the limit of 64 MiB", long_row(b"name\na\n", b"x")),
            ("line 4: the row is longer than the limit of 64 MiB", long_row(b'name\na\n\n"', b"\n")),
            ("line 2: the first row is longer than the limit of 1 MiB", long_row(b"\n", b"x")),
            ("line 1: the row is longer than the limit of 64 MiB", long_row(b"", b" ")),
            ("line 2: the line is longer than the limit of 64 MiB", long_row(b'{}\n{"name":"', b"x")),
            ("line 2: the row has more than 65536 fields", "name\n" + "," * 65536 + "\n"),
        ]:
            with self.subTest(message):
                path = self.file(content)
                self.fails(f"{path}, {message}", "ingest", table, path)
        self.fails("line 2 is longer than the limit of 256 MiB", "load", self.create("s string", "--format", "text"),
                   self.file(long_row(b"a\n", b"x"), ".gz"))
        self.assert_rows(table, [])

    def test_rows_after_more_blank_lines_than_the_sample_holds_are_loaded(self):
        table = self.create(COLUMNS)
        self.ctl("ingest", table, self.file((" " * 1000 + "\n") * 2000 + CLEAN))
        self.assert_rows(table, ROWS)

    def test_a_header_that_lacks_a_name_is_not_taken_for_a_title(self):
        self.fails("line 2: 3 fields where the header has 2", "ingest", self.new_name(), "--create",
                   stdin="name,city\nann,london,uk\nbob,paris,fr\ncarl,rome,it\n")

    def test_options_settle_what_is_ambiguous(self):
        table = self.create(COLUMNS)
        for content, options, column, values in [
            (dates("01/02/2024", "03/04/2024"), ["--date-order", "mdy"], "day", ["2024-01-02", "2024-03-04"]),
            (CLEAN.replace("1234.5", '"1,234"'), ["--decimal", "point"], "amount", ["1234", "7"]),
            (CLEAN.encode("cp1252"), ["--encoding", "windows-1252"], "name", ["Zoë", None]),
            (CLEAN.replace("Zoë", "NULL"), ["--null", "NULL"], "name", [None, ""]),
            (CLEAN.replace("Zoë", '"Z'), ["--no-quoting"], "name", ['"Z', None]),
            (CLEAN.split("\n", 1)[1], ["--no-header"], "order_id", [1, 2]),
            (CLEAN.replace("name", "nom"), ["--ignore-extra-columns"], "name", [None, None]),
        ]:
            with self.subTest(options):
                self.ctl("ingest", table, self.file(content), "--overwrite", *options)
                self.assertEqual([row[column] for row in self.read(table)], values)

    def test_inferred_types_keep_the_values(self):
        for values, expected in [
            (["true", "FALSE", ""], "boolean"),
            (["1", "NA", "-9223372036854775808"], "bigint"),
            (["9223372036854775808"], "decimal(38,0)"),
            (["0.30000000000000004", "1e3"], "double"),
            (["123456789012345678.25"], "decimal(38,2)"),
            (["007", "1"], "string"),
            (["+4915112345"], "string"),
            (["192.168.100.200"], "string"),
            (["2024-01-31", "2024-01-31T10:00:00+02:00"], "timestamp"),
            (["", ""], "string"),
        ]:
            with self.subTest(values):
                content = "k,v\n" + "".join(f"1,{value}\n" for value in values)
                done = self.try_ctl("ingest", "d.none", self.file(content), "--create", "--dry-run")
                self.assertIn(f"would create d.none (k bigint, v {expected})", done.stderr)
                self.assertEqual(done.returncode, 0, done.stderr)
        self.fails("NO_SUCH_TABLE", "read", "d.none")

    def test_nested_json_is_inferred_and_survives_csv(self):
        table = self.new_name()
        rows = [{"id": "7", "tags": ["a"], "at": {"x": 1.5, "when": "2024-01-31 10:00:00.123456789"}},
                {"id": "8", "tags": [], "at": None}]
        self.insert(table, rows, "--create")
        self.assert_rows(table, rows)
        self.ctl("ingest", table, "--overwrite", stdin=self.ctl("read", table, "-o", "csv"))
        self.assert_rows(table, rows)

    def test_a_json_object_that_matches_no_column_is_refused(self):
        command = ["ingest", self.create("id int"), "--ignore-extra-columns"]
        good = '{"id": 1, "x": 2}\n{}\n'
        self.fails('line 3: none of its fields, such as "data"', *command, stdin=good + '{"data": {"id": 3}}\n')
        self.ctl(*command, stdin=good)
        self.assert_rows(command[1], [{"id": 1}, {"id": None}])

    def test_lines_are_counted_across_blocks(self):
        table = self.create("k int, s string")
        content = "k,s\r\n" + '1,"a\r\nb"\r\n\r\n2,c\r\n' * 100_000 + "x,d\r\n"
        self.fails("line 400002, column `k`", "ingest", table, self.file(content))

    def test_files_of_other_writers(self):
        cases: list = [
            ("parquet/alltypes_plain.parquet", 8, {"id": 4, "timestamp_col": "2009-03-01 00:00:00"}),
            ("parquet/int64_decimal.parquet", 24, {"value": "1"}),
            ("parquet/list_columns.parquet", 3, {"int64_list": [1, 2, 3]}),
            ("parquet/nested_maps.snappy.parquet", 6, {"a": {"a": {"1": True, "2": False}}}),
            ("avro/weather-deflate.avro", 5, {"station": "011990-99999", "time": -619524000000}),
            ("avro/weather-snappy.avro", 5, {"temp": 0}),
            ("avro/weather-zstd.avro", 5, {"temp": 0}),
            ("avro/hive-dec.avro", 10, {"value": "234.79"}),
            ("avro/impala-date_tbl.avro", 4, {}),
            ("orc/hive/part.orc", 26, {"p_partkey": 121152}),
        ]
        for name, count, first in cases:
            path = self.fixture(name)
            with self.subTest(name):
                table = self.new_name()
                self.ctl("ingest", table, path, "--create")
                rows = self.read(table)
                self.assertEqual(len(rows), count)
                self.assertEqual({key: rows[0][key] for key in first}, first)

    def test_binary_inputs_are_checked_value_by_value(self):
        parquet = self.fixture("parquet/int64_decimal.parquet")
        self.fails('row 10, column `value`: "10" does not fit', "ingest", self.create("value decimal(1,0)"), parquet)
        for name in ("parquet/hive-part.parquet", "avro/hive-episodes.avro"):
            cut = self.file(self.fixture(name).read_bytes()[:-20])
            self.assertNotIn("backup", self.fails(cut.name, "ingest", self.new_name(), cut, "--create"))
