"""What generated files do not show: refusals, warnings, settings, and what Skep writes."""

import bz2
import gzip
import json
import shutil
import zlib
from pathlib import Path

import pyarrow as pa
import pyarrow.orc
from untidy_avro import COLOUR, HASH, TIMESTAMP, avro_file, record
from untidy_parquet import parquet_file
from untidy_text import SERDE, hadoop_blocks

from tests.support.harness import canonical, json_lines
from tests.support.tables.files_harness import FilesTest

INSERT_ONLY = "'transactional'='true', 'transactional_properties'='insert_only'"
SCHEMA = json.dumps(record("shop.Order", ("orderId", "int"), ("colour", [COLOUR, "null"]), ("digest", HASH),
                           ("note", ["int", "null", "string"]), ("lines", {"type": "array", "items": record("Line", ("n", "long"))})))
ORDERS = [{"orderid": 1, "colour": "BLUE", "digest": "base64:YWI=", "note": {"1": "x"}, "lines": [{"n": 2}]},
          {"orderid": 2, "colour": None, "digest": "base64:Y2Q=", "note": None, "lines": []}]
TEXTS = [{"a": 'x,"y"\\', "b": ""}, {"a": "", "b": " |é "}, {"a": '"', "b": None}]


class Written(FilesTest):
    def managed(self, definition):
        table = self.new_name()
        self.ctl("sql", f"CREATE DATABASE IF NOT EXISTS d; CREATE TABLE {table} {definition}")
        return table

    def written_tables(self):
        """Yields a table, its definition and its rows."""
        for definition, rows in (
                (f"STORED AS AVRO TBLPROPERTIES ({INSERT_ONLY}, 'avro.schema.literal'='{SCHEMA}')", ORDERS),
                (f"STORED AS AVRO TBLPROPERTIES ({INSERT_ONLY}, 'avro.schema.url'='file:{self.file(SCHEMA)}')", ORDERS),
                (f"(a string, b string) {SERDE}OpenCSVSerde' TBLPROPERTIES ({INSERT_ONLY})", TEXTS),
                (f"(a string, b string) {SERDE}MultiDelimitSerDe' WITH SERDEPROPERTIES ('field.delim'='||') TBLPROPERTIES ({INSERT_ONLY})",
                 TEXTS)):
            table = self.managed(definition)
            for row in rows:
                self.insert(table, [row])
            self.compact(table, "major")
            yield table, definition, rows
        yield self.upgraded_from_hive_2()
        yield self.compressed_with_lzo()

    def compressed_with_lzo(self):
        table = self.new_name()
        definition = "(k int, s string) STORED AS ORC TBLPROPERTIES ('transactional'='true', 'orc.compress'='LZO')"
        (delta := self.location(table) / "delta_0000001_0000001_0000").mkdir(parents=True)
        shutil.copyfile(Path(__file__).parent / "lzo.orc", delta / "bucket_00000_0")
        self.ctl("register", "table", table, self.location(table), "--ddl", self.file(f"CREATE TABLE t {definition}"))
        rows = [{"k": k, "s": f"row number {k % 7}{'x' * k}"} for k in range(301)]
        self.insert(table, rows[-1:])
        self.compact(table, "major")
        return table, definition, rows

    def upgraded_from_hive_2(self):
        table, definition = self.new_name(), "(id int, msg string) STORED AS ORC TBLPROPERTIES ('transactional'='true')"
        for file in self.fixture("acid/legacy-v1-table").rglob("bucket_00000"):
            if file.parent.name in ("base_0000006", "delta_0000007_0000007", "delta_0000008_0000008"):
                (self.location(table) / file.parent.name).mkdir(parents=True)
                shutil.copyfile(file, self.location(table) / file.parent.name / file.name)
        self.ctl("register", "table", table, self.location(table), "--ddl", self.file(f"CREATE TABLE t {definition}"))
        self.ctl("sql", f"DELETE FROM {table} WHERE id = 3")
        rows = [{"id": 2, "msg": "UPDATED: Streaming to welcome"}, {"id": 4, "msg": "Testing Insert"}]
        self.assert_rows(table, rows)
        self.compact(table, "major")
        return table, definition, rows


class ReadByHive(Written):
    def test_what_skep_writes(self):
        tables = list(self.written_tables())
        answers = self.read_by_hive([(self.location(table), f"CREATE TABLE t {definition}",
                                      self.ctl("show", "snapshot", table, "-o", "hive").strip()) for table, definition, _ in tables])
        self.assertEqual([canonical(rows) for rows in answers], [canonical(rows) for *_, rows in tables])


class Formats(Written):
    def test_what_skep_writes_reads_back_and_the_rest_is_refused(self):
        tables = list(self.written_tables())
        for table, _, rows in tables:
            self.assert_rows(table, rows)
        for index, change, message in ((0, {"orderid": None}, "does not allow NULL"), (0, {"colour": "X"}, "RED, BLUE"),
                                       (1, {"digest": "abc"}, "exactly 2 bytes"), (2, {"a": None}, "has no NULL"),
                                       (2, {"a": "\n"}, "no line break"), (3, {"a": "x|"}, "would be split")):
            table, _, rows = tables[index]
            self.fails(message, "ingest", table, stdin=json_lines([rows[0] | change]))

    def test_another_format_is_named_and_damage_is_still_damage(self):
        files = {"text": b"1\n" * 20, "parquet": parquet_file({"k": [1]}), "avro": avro_file(record("r", ("k", "int")), [{"k": 1}])}
        for declared in ("orc", "parquet", "avro"):
            for stored, data in files.items():
                table = self.external(f"(k int) STORED AS {declared}", "", data[:-3] if stored == declared else data)
                self.fails("CORRUPT_FILE" if stored == declared else f"in the format {stored}, not {declared}", "read", table)
        self.fails("end its name with .gz", "read", self.external("(k int)", "", gzip.compress(b"1")))
        self.fails("UTF-16", "read", self.external("(k int)", "", "1".encode("utf-16")))
        self.fails("NOT_SUPPORTED", "read", self.external("(k double) STORED AS JSONFILE", "", b'{"k": NaN}'))
        self.fails("not a JSON object", "read", self.external("(k int) STORED AS JSONFILE", "", b"1,a\n"))

    def test_json_that_only_java_takes(self):
        lines = (r'{"s": "\ud83d cut \uDE00\ud83d\ude00 \\ud83d", "d": 1e400}', '{"s": 1e400, "other": -1e400}',
                 '{"other": ' + "[" * 500 + "]" * 500 + "}")
        table = self.external("(s string, d double) STORED AS JSONFILE", "", "\n".join(lines).encode())
        self.assert_rows(table, [{"s": "? cut ?\U0001f600 \\ud83d", "d": "Infinity"}, {"s": "1E+400", "d": None}, {"s": None, "d": None}])
        self.fails("not UTF-8", "read", self.external("(s string) STORED AS JSONFILE", "", b'{"s": "\xe9"}'))

    def test_a_file_of_nothing_but_nulls_gives_a_warning(self):
        for stored, data, warns in (("TEXTFILE", b"1:2\n", True), ("TEXTFILE", b"x\x012\n", False), ("TEXTFILE", b"\\N\x01\n", False),
                                    ("JSONFILE", b'{"x": 1}', True), ("JSONFILE", b'{"a": null}', False)):
            table = self.external(f"(a int, b int) STORED AS {stored}", "", data)
            for command in (("read", table), ("sql", f"SELECT * FROM {table}")):
                self.assertEqual(self.try_ctl(*command).stderr.count("000000_0 has no field"), warns, (data, command))
        table = self.external("(a int, b int) STORED AS TEXTFILE", "", b"1,2\n")
        self.assertIn("000000_0 has ',' between its fields", self.try_ctl("read", table).stderr)

    def test_a_load_does_not_turn_text_into_nulls(self):
        for columns, text in ("a int, b string", "1,ann"), ("a string, b int", "ann|1"), ("a string, b date", "ann 2024-01-31"):
            table, path = self.managed(f"({columns}) STORED AS TEXTFILE"), self.file(text + "\n")
            self.fails("skepctl ingest", "load", table, path)
            self.fails("the table's delimiter", "sql", f"LOAD DATA LOCAL INPATH '{path}' INTO TABLE {table}")
            self.assert_rows(table, [])
        self.fails("has no field that fits", "load", self.managed("(a int) STORED AS JSONFILE"), self.file('{"x": 1}'))
        table = self.managed("(line string, n int) STORED AS TEXTFILE")
        self.ctl("load", table, self.file("user 5 came\ndisk is full\nuser has left\n"))
        self.assertEqual(len(self.read(table)), 3)

    def test_a_few_fields_that_fit_do_not_hide_another_delimiter(self):
        table = self.managed("(id int, v string, n int) ROW FORMAT DELIMITED FIELDS TERMINATED BY ','")
        for text in "1,a,2\n2;b;3\n3;c;4\n", "1|Doe, Jane|2\n":
            self.fails("between its fields", "load", table, self.file(text))
        self.ctl("load", table, self.file("1,a|b|c\n"))
        self.assert_rows(table, [{"id": 1, "v": "a|b|c", "n": None}])
        table = self.managed("(a string, b string, n double) ROW FORMAT DELIMITED FIELDS TERMINATED BY ','")
        self.fails("between its fields", "load", table, self.file("a;b;2,5\n"))

    def test_new_delimiters_must_fit_the_files(self):
        table = self.managed("(a string, b array<string>) STORED AS TEXTFILE")
        self.ctl("set", "properties", table, "field.delim=;")
        self.insert(table, rows := [{"a": "x", "b": ["y", "z"]}])
        self.fails("`b` would lose its values", "sql", f"ALTER TABLE {table} SET SERDEPROPERTIES ('field.delim' = ',')")
        self.fails("`b` would lose its values", "sql", f"ALTER TABLE {table} UNSET TBLPROPERTIES ('field.delim')")
        self.fails("`b` would show other values", "set", "properties", table, "collection.delim=#")
        self.ctl("set", "properties", table, "escape.delim=\\")
        self.assert_rows(table, rows)
        self.ctl("sql", f"ALTER TABLE {table} SET SERDEPROPERTIES ('collection.delim' = '#', 'skep.column.matching.force' = 'true')")
        self.assert_rows(table, [{"a": "x", "b": ["y\x02z"]}])
        self.ctl("load", table := self.managed("(a string, b string) STORED AS TEXTFILE"), self.file("x,y\n"))
        self.ctl("set", "properties", table, "field.delim=,")
        self.assert_rows(table, [{"a": "x", "b": "y"}])

    def test_only_a_header_can_be_skipped_afterwards(self):
        skip = "skip.header.line.count=1"
        for columns, header in ("a string, b int", "Name,Age"), ("a string, b string", "A,other"):
            table = self.managed(f"({columns}) ROW FORMAT DELIMITED FIELDS TERMINATED BY ','")
            self.ctl("load", table, self.file(f"{header}\nx,1\n"))
            self.ctl("set", "properties", table, skip)
            self.fails("row 1 would be hidden", "set", "properties", table, "skip.header.line.count=2")
            self.fails("last row would be hidden", "set", "properties", table, "skip.footer.line.count=1")
            self.assertEqual([row["a"] for row in self.read(table)], ["x"])
        self.ctl("set", "properties", table, "skip.footer.line.count=1", "skep.column.matching.force=true")
        self.assert_rows(table, [])

    def test_a_missing_avro_schema_blanks_no_field(self):
        def schema(*field):
            return record("r", ("s", record("inner", field)))
        new = json.dumps(schema("name", "string", ("aliases", ["nm"])))
        for stored in "nm", "name":
            path = self.file(new)
            data = avro_file(schema(stored, "string"), [{"s": {stored: "ann"}}])
            table = self.external(f"STORED AS AVRO TBLPROPERTIES ('avro.schema.url'='file:{path}')", "", data)
            path.unlink()
            if stored == "nm":
                self.fails("lacks `name`", "read", table)
                self.ctl("set", "properties", table, f"avro.schema.url=file:{self.file(new)}")
            self.assert_rows(table, [{"s": {"name": "ann"}}])

    def test_an_external_table_with_a_log_is_read_only_on_request(self):
        for log in "_delta_log/0.json", "nested/.hoodie/hoodie.properties", "../metadata/v1.metadata.json":
            table, data = self.new_name(), self.home / f"lake{next(self.names)}" / "data"
            for path in data / "000000_0", data / log:
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text("1\n")
            self.ctl("sql", f"CREATE DATABASE IF NOT EXISTS d; CREATE EXTERNAL TABLE {table} (k int) LOCATION '{data}'")
            self.fails("a log decides", "read", table)
            self.ctl("set", "properties", table, "skep.ignore.foreign.log=true")
            self.assert_rows(table, [{"k": 1}])

    def test_a_cut_file_does_not_pass_for_a_shorter_one(self):
        text = "".join(f"{k * k}\n" for k in range(300)).encode()
        files = [("TEXTFILE", suffix, compress(text)) for suffix, compress in (
            (".gz", gzip.compress), (".deflate", zlib.compress), (".bz2", bz2.compress), (".snappy", hadoop_blocks("snappy")),
            (".zst", lambda data: pa.compress(data, "zstd", asbytes=True)))]
        files.append(("AVRO", "", avro_file(record("r", ("k", "int")), [{"k": k} for k in range(300)], codec="deflate")))
        for stored, suffix, data in files:
            table = self.external(f"(k int) STORED AS {stored}", suffix, data)
            for length in len(data) // 2, len(data) - 1:
                (self.location(table) / f"000000_0{suffix}").write_bytes(data[:length])
                self.fails("CORRUPT_FILE", "read", table)
        self.fails("cut.gz", "load", self.managed(f"(k string) {SERDE}OpenCSVSerde'"), self.file(files[0][2][:-9], "cut.gz"))

    def test_a_parquet_column_that_runs_out_is_not_the_end_of_the_file(self):
        data = parquet_file({"k": pa.array(range(9), pa.int32())}, use_dictionary=False)
        # The only page becomes an index page, which readers pass over.
        self.assertEqual(data[4:6], b"\x15\x00")
        self.fails("CORRUPT_FILE", "read", self.external("(k int) STORED AS PARQUET", "", data[:5] + b"\x02" + data[6:]))

    def test_only_a_needed_column_blocks_a_file(self):
        for stored, data in (("JSONFILE", b'{"k": 1, "v": "x"}'), ("PARQUET", parquet_file({"k": [1], "v": pa.array([1], pa.time64("us"))})),
                             ("AVRO", avro_file(record("r", ("v", ["int", "string"]), ("k", "int")), [{"k": 1, "v": "x"}]))):
            table = self.external(f"(k int, v date) STORED AS {stored} TBLPROPERTIES ('parquet.compression'='LZO')", "", data)
            self.assert_rows(table, [{"k": 1}], "--columns", "k")
            self.fails("column `v`", "read", table)

    def test_orc_with_an_undeclared_field_and_a_bad_property_for_writing(self):
        pyarrow.orc.write_table(pa.table({"s": [{"a": 1, "b": 2}]}), path := self.file(""))
        table = self.external("(s struct<a:bigint>) STORED AS ORC TBLPROPERTIES ('orc.compress'='BROTLI')", "", path.read_bytes())
        self.assert_rows(table, [{"s": {"a": 1}}])

    def test_the_default_zone_applies_where_hive_would_use_its_own(self):
        naive, instant = ({"t": pa.array([0], pa.timestamp("ms", zone))} for zone in (None, "UTC"))
        schema, int96 = record("r", ("t", TIMESTAMP)), {"use_deprecated_int96_timestamps": True}
        for stored, data, hour in (("AVRO", avro_file(schema, [{"t": 0}]), 9),
                                   ("AVRO", avro_file(schema, [{"t": 0}], metadata={"writer.time.zone": "Europe/Paris"}), 1),
                                   ("PARQUET", parquet_file(naive), 0), ("PARQUET", parquet_file(instant), 9),
                                   ("PARQUET", parquet_file(naive, **int96), 0), ("PARQUET", parquet_file(naive, java=True, **int96), 9)):
            table = self.external(f"(t timestamp) STORED AS {stored} TBLPROPERTIES ('skep.timezone.default'='Asia/Tokyo')", "", data)
            self.assert_rows(table, [{"t": f"1970-01-01 0{hour}:00:00"}])

    def test_parquet_without_types_for_nulls_and_with_booleans_as_text(self):
        data = parquet_file({"a": [[]], "s": [{"x": None}], "b": [True]})
        self.assert_rows(self.external("(a array<int>, s struct<x:date>, b string) STORED AS PARQUET", "", data),
                         [{"a": [], "s": {"x": None}, "b": "true"}])

    def test_spark_3_says_when_it_counts_julian_days(self):
        for key, day in (("org.apache.spark.legacyDateTime", "1000-01-01"), ("other", "1000-01-06")):
            data = parquet_file({"d": pa.array([-354280], pa.date32())}, {"org.apache.spark.version": "3.5.0", key: ""}, java=True)
            self.assert_rows(self.external("(d date) STORED AS PARQUET", "", data), [{"d": day}])

    def test_avro_with_xz_and_a_default_record(self):
        schema = record("r", ("k", "int"), ("m", record("s", ("a", "int", ("default", 1))), ("default", {})))
        data = avro_file(record("r", ("k", "int")), [{"k": 1}], codec="xz")
        table = self.external(f"STORED AS AVRO TBLPROPERTIES ('avro.schema.literal'='{json.dumps(schema)}')", "", data)
        self.assert_rows(table, [{"k": 1, "m": {"a": 1}}])

    def test_a_large_xz_block_and_one_that_has_become_zeros(self):
        rows = [{"s": "a" * 300_000}, {"s": "b"}]
        data = avro_file(record("r", ("s", "string")), rows, codec="xz")
        self.assert_rows(self.external("(s string) STORED AS AVRO", "", data), rows)
        self.fails("liblzma", "read", self.external("(s string) STORED AS AVRO", "", data.replace(b"\xfd7zXZ", bytes(5))))

    def test_lz4_text(self):
        text = "".join(f"{k}\n" for k in range(300)).encode()
        data = hadoop_blocks("lz4_raw")(text)
        self.assert_rows(self.external("(k int)", ".lz4", data), [{"k": k} for k in range(300)])
        self.fails("truncated", "read", self.external("(k int)", ".lz4", data[:-1]))
        self.fails("another tool", "read", self.external("(k int)", ".lz4", pa.compress(text, "lz4", asbytes=True)))

    def test_load_data_expands_wildcards(self):
        for k, name in enumerate(("in/1/a.csv", "in/1/b.txt", "in/1/_c.csv", "in/2/d.tsv", "in/3/e.csv")):
            (self.home / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / name).write_text(f"{k}\n")
        table = self.managed("(k int) STORED AS TEXTFILE")
        self.ctl("sql", f"LOAD DATA INPATH 'in/[12]/*.{{csv,tsv}}' INTO TABLE {table}")
        self.assert_rows(table, [{"k": 0}, {"k": 3}])
        self.fails("does not exist", "sql", f"LOAD DATA INPATH 'in/*.none' INTO TABLE {table}")

    def test_csv_reads_back(self):
        values = (None, "", " ", "NULL", "a,b", 'q"\n', "x;y", "=1")
        for columns, rows in (("a string", [{"a": a} for a in values]),
                              ("a string, b string", [{"a": a, "b": b} for a in values for b in values])):
            source, copy = self.create(columns), self.create(columns)
            self.insert(source, rows)
            self.ctl("ingest", copy, "--null", "\\N", stdin=self.ctl("read", source, "-o", "csv", "--null", "\\N"))
            self.assert_rows(copy, rows)
            self.fails("would read back as NULL", "read", source, "-o", "csv", "--null", "NULL")
            self.fails("only to -o csv", "read", source, "-o", "tsv", "--null", "NULL")

    def test_formulas_stay_text(self):
        self.ctl("create", "database", "sheet", "--comment", "=1+1")
        self.assertIn(",'=1+1", self.ctl("show", "databases", "-o", "csv", "--escape-formulas"))
        query = ("sql", "SELECT '@a', '-x', -1", "-o", "csv", "--no-headers")
        self.assertEqual((self.ctl(*query), self.ctl(*query, "--escape-formulas")), ("@a,-x,-1\n", "'@a,'-x,-1\n"))
        self.assertEqual(self.ctl("sql", "SELECT 1 AS `=a`", "-o", "csv", "--escape-formulas"), "'=a\n1\n")

    def test_json_errors_name_their_cause(self):
        table = self.create("k double")
        for text, cause in (('// note\n{"k": 1}', "no comments"),
                            ('{"k": 1} # note', "no comments"), ('{"k": 1}\r{"k": 2}\r', "CR alone"),
                            ('{"k": 1, }', "no comma"), ('{name: 1}', "double quotes"), ('{"k": "\\ud83d"}', "half a character"),
                            ('{"k": "a\tb"}', "control character"), ('{"k": "a\r\n', "ends before"), ('{"k": 1', "ends before")):
            self.fails(cause, "ingest", table, self.file(text, ".jsonl"))
