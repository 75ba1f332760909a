"""Every kind of table: formats, buckets, overwrite, load, external tables and schema evolution."""

import gzip
import json
import re
import shutil
from pathlib import Path

from tests.support.harness import ALL_TYPES, ALL_VALUES, KINDS, DaemonTest
from tests.support.tables.hive_buckets import HIVE_BUCKETS


class Kinds(DaemonTest):
    def copy(self, source):
        target = self.home / "warehouse" / f"copy{next(self.names)}"
        return self.writable_copy(source, target, ignore=shutil.ignore_patterns(".skep-*"))

    def register(self, directory, ddl, *options):
        table = self.new_name()
        self.ctl("register", "table", table, directory, "--ddl", self.file(ddl), *options)
        return table

    def test_every_type_survives_writing_and_compaction(self):
        for kind, options in KINDS.items():
            with self.subTest(kind):
                table = self.create(ALL_TYPES, *options)
                for row in ALL_VALUES:
                    self.insert(table, [row])
                self.assert_rows(table, ALL_VALUES)
                self.assert_rows(table, [{"k": 2}], "--where", "dt > '2000-01-01'", "--columns", "k")
                self.compact(table, "minor")
                self.insert(table, ALL_VALUES)
                self.compact(table, "major")
                self.assert_rows(table, ALL_VALUES * 2)
                self.assertEqual(len(self.data_files(self.location(table))), 1)

    def test_formats_refuse_what_they_cannot_store(self):
        for format_name, column, value, message in [
            ("text", "string", "a\nb", "escape.delim"),
            ("text", "string", "\\N", "serialization.null.format"),
            ("text", "array<string>", [""], "empty list"),
            ("avro", "timestamp", "2024-01-01 00:00:00.0001", "whole milliseconds"),
            ("avro", "map<int,int>", {"1": 1}, "must be strings"),
            ("parquet", "timestamp", "2024-01-01 00:00:00.000000001", "column v"),
            ("parquet", "uniontype<int,string>", {"0": 1}, "use ORC"),
            ("jsonl", "binary", "x", "use ORC"),
        ]:
            with self.subTest(format=format_name, column=column):
                table = self.create(f"v {column}", "--format", format_name)
                self.fails(message, "ingest", table, stdin=json.dumps({"v": value}))
                self.assertEqual(self.data_files(self.location(table)), [])

    def test_rows_go_to_the_buckets_that_hive_chooses(self):
        for case in HIVE_BUCKETS:
            for version in ("1", "2"):
                with self.subTest(type=case["type"], version=version):
                    table = self.create(f"k int, v {case['type']}", "--clustered-by", case["by"], "--buckets", 31,
                                        "--set", f"bucketing_version={version}")
                    self.insert(table, [{"k": k, "v": value} for k, value in enumerate(case["values"])], "--binary", "text")
                    rows = sorted(self.read(table, "--row-ids"), key=lambda row: row["row"]["k"])
                    self.assertEqual([row["bucket"] >> 16 & 0xFFF for row in rows], case[version])
        table = self.create("v array<int>", "--clustered-by", "v", "--buckets", 2)
        self.fails("no hash", "ingest", table, stdin="v\n[1]\n")

    def test_compaction_keeps_the_buckets_of_an_insert_only_table(self):
        table = self.create("k int", "--format", "text", "--clustered-by", "k", "--buckets", 3)
        directory = self.location(table)

        def buckets():
            return sorted((path[-8:], k) for path in self.data_files(directory)
                          for k in (directory / path).read_text().split())

        for start in (0, 20):
            self.insert(table, [{"k": k} for k in range(start, start + 20)])
        before = buckets()
        self.compact(table, "major")
        self.assertEqual(buckets(), before)
        self.assertEqual(len(self.data_files(directory)), 3)
        self.fails("it is bucketed, so a hash decides each row's file", "compact", table, "--type", "rebalance")

    def test_overwrite_and_truncate_touch_only_their_partitions(self):
        for kind in ("acid", "text"):
            with self.subTest(kind):
                table = self.create("k int", "--partitioned-by", "p int", *KINDS[kind])
                self.insert(table, [{"k": 1, "p": p} for p in (1, 2, 3)])
                self.insert(table, [{"k": 2, "p": 1}], "--overwrite")
                self.fails("use `skepctl truncate table`", "ingest", table, "--overwrite", stdin="k,p\n")
                self.fails("--yes", "truncate", "table", table)
                self.fails("has no partition", "truncate", "table", f"{table}/p=9", "--yes")
                self.ctl("truncate", "table", table, "--dry-run")
                self.ctl("truncate", "table", f"{table}/p=02", "--yes")
                self.assert_rows(table, [{"k": 2, "p": 1}, {"k": 1, "p": 3}])
                self.ctl("truncate", "table", table, "--yes")
                self.assert_rows(table, [])
                self.compact(table, "major")
                self.assertEqual(self.data_files(self.location(table)),
                                 [f"p={p}/base_0000004/000000_0" for p in (1, 2, 3)])

    def test_load_copies_files_that_fit(self):
        source = self.create("k int, s string", *KINDS["orc"])
        self.insert(source, [{"k": 1, "s": "a"}])
        path = self.location(source) / self.data_files(self.location(source))[0]
        table = self.create("k bigint, s string")
        self.ctl("load", table, path, path)
        self.assertEqual([(row["writeid"], row["bucket"]) for row in self.read(table, "--row-ids")],
                         [(1, 536870912), (1, 536936448)])
        self.ctl("load", table, path, "--overwrite")
        self.insert(table, [{"k": 2, "s": "b"}])
        self.compact(table, "major")
        self.assert_rows(table, [{"k": 1, "s": "a"}, {"k": 2, "s": "b"}])
        self.fails("which the table lacks", "load", self.create("k int"), path)
        self.fails("full-ACID events", "load", table, self.location(table) / self.data_files(self.location(table))[0])
        self.fails("is not a text file", "load", self.create("k int", "--format", "text"), path)
        self.fails("bucketed", "load", self.create("k int, s string", "--clustered-by", "k", "--buckets", 2), path)

    def test_text_files_that_cannot_be_joined_are_gathered(self):
        table = self.create("k int", "--format", "text")
        self.ctl("load", table, self.file("1"), self.file(gzip.compress(b"2\n"), ".gz"))
        self.ctl("load", table, self.file("\ufeff3\r\n"), self.file("4\rx\n"))
        self.compact(table, "major")
        self.assert_rows(table, [{"k": k} for k in (1, 2, 3, 4, None)])
        self.assertEqual([Path(path).name for path in self.data_files(self.location(table))],
                         ["000000_0", "000001_0.gz", "000002_0"])
        table = self.create("k int", "--format", "text", "--set", "skip.header.line.count=1")
        self.ctl("load", table, self.file("k\n1\n"))
        self.insert(table, [{"k": 2}])
        self.compact(table, "major")
        self.assert_rows(table, [{"k": 1}, {"k": 2}])

    def test_hives_tables_keep_their_rows_through_compaction(self):
        root = self.fixture("hive-written/4.1.0")
        cases = [*root.glob("f-insert-only-*/1-inserts"), root / "f-load-data-insert-only", root / "l-type-changes",
                 root / "l-evolution/2-rename"]
        for case in cases:
            with self.subTest(str(case)):
                directory = self.copy(case / "table")
                table = self.register(directory, (case / "ddl.sql").read_text())
                contents = sorted((directory / path).read_bytes() for path in self.data_files(directory))
                self.compact(table, "major")
                if re.search("-rc|-seq", case.parent.name):
                    self.assertEqual(sorted((directory / path).read_bytes() for path in self.data_files(directory)),
                                     contents)
                self.assert_rows(table, [json.loads(line)["row"] for line in
                                         (case / "expected.jsonl").read_text().splitlines()])
                self.assertEqual(len(list(directory.glob("[bd]*"))), 1)

    def test_moved_columns_need_a_choice(self):
        source = self.create("a int, b int")
        for _ in range(2):
            self.insert(source, [{"a": 1, "b": 2}])
        ddl = "CREATE TABLE t (b int, a bigint) STORED AS ORC TBLPROPERTIES ('transactional'='true')"
        for matching, row in (("name", {"b": 2, "a": 1}), ("position", {"b": 1, "a": 2})):
            table = self.register(self.copy(self.location(source)), ddl)
            self.fails("skep.column.matching", "read", table)
            self.fails("skep.column.matching", "compact", table, "--type", "major", "--wait")
            self.ctl("set", "properties", table, f"skep.column.matching={matching}")
            self.assert_rows(table, [row] * 2, "--where", f"b = {row['b']}")
            self.compact(table, "major")
            self.ctl("set", "properties", table, "--unset", "skep.column.matching")
            self.assert_rows(table, [row] * 2)

    def test_the_files_decide_whether_the_matching_may_change(self):
        self.insert(source := self.create("a int, b int"), [{"a": 1, "b": 2}])
        ddl = "CREATE TABLE t (x int, b int) STORED AS ORC TBLPROPERTIES ('transactional'='true')"
        table = self.register(self.copy(self.location(source)), ddl)
        by_name = ("set", "properties", table, "skep.column.matching=name")
        self.fails("`x` would lose its values", *by_name)
        self.assertNotIn("force", self.ctl(*by_name, "skep.column.matching.force=true"))
        self.assert_rows(table, [{"x": None, "b": 2}])
        self.ctl("set", "properties", table, "skep.column.matching=position")
        self.assert_rows(table, [{"x": 1, "b": 2}])

    def test_matching_by_name_corrects_a_column_that_another_system_has_dropped(self):
        self.insert(source := self.create("a int, b int, c int"), [{"a": 1, "b": 2, "c": 3}])
        ddl = "CREATE TABLE t (a int, c int) STORED AS ORC TBLPROPERTIES ('transactional'='true')"
        self.ctl("set", "properties", table := self.register(self.copy(self.location(source)), ddl), "skep.column.matching=name")
        self.assert_rows(table, [{"a": 1, "c": 3}])
        swapped = self.register(self.copy(self.location(source)), ddl.replace("c int", "c int, b int"))
        self.ctl("set", "properties", swapped, "skep.column.matching=name")
        self.fails("skep.column.matching.force", "set", "properties", swapped, "skep.column.matching=position")

    def test_the_rows_decide_whether_the_bucketing_version_may_change(self):
        for kind in "acid", "parquet":
            source = self.create("k int", "--clustered-by", "k", "--buckets", 4, *KINDS[kind])
            self.insert(source, [{"k": k} for k in range(50)])
            self.fails("copy the rows", "set", "properties", source, "bucketing_version=1")
            ddl = self.ctl("sql", "-o", "hive", f"SHOW CREATE TABLE {source}").replace("bucketing_version", "other")
            table = self.register(self.copy(self.location(source)), ddl)
            self.assertNotIn("_meta", self.ctl("set", "properties", table, "bucketing_version=2"))
            self.ctl("sql", f"TRUNCATE TABLE {source}; ALTER TABLE {source} SET TBLPROPERTIES ('bucketing_version'='1')")

    def test_original_files_keep_their_bucketing_version(self):
        source = self.new_name()
        self.ctl("sql", f"CREATE DATABASE IF NOT EXISTS d; CREATE EXTERNAL TABLE {source} (k int) CLUSTERED BY (k) INTO 4 BUCKETS STORED AS ORC; "
                        f"INSERT INTO {source} VALUES (1), (2), (3), (4), (5), (6)")
        self.fails("NOT CLUSTERED first", "set", "properties", source, "bucketing_version=1")
        self.ctl("set", "properties", source, "bucketing_version=2", "other=1")
        self.ctl("sql", f"ALTER TABLE {source} SET TBLPROPERTIES ('EXTERNAL'='FALSE', 'transactional'='true')")
        self.fails("copy the rows", "set", "properties", source, "bucketing_version=1")

    def test_a_value_that_outgrew_its_column_is_never_cut(self):
        source = self.create("s string, n struct<a:int>")
        for text in ("ab", "abcdef"):
            self.insert(source, [{"s": text, "n": {"a": 1}}])
        table = self.register(self.copy(self.location(source)), "CREATE TABLE t (s varchar(3), n struct<b:date,A:double>)"
                              " STORED AS ORC TBLPROPERTIES ('transactional'='true')")
        self.assert_rows(table, [{"n": {"b": None, "A": 1.0}}] * 2, "--columns", "n")
        self.fails('"abcdef" does not fit varchar(3)', "read", table)
        self.fails('"abcdef" does not fit varchar(3)', "compact", table, "--type", "major", "--wait")

    def test_external_tables_are_read_and_never_changed(self):
        directory = self.copy(self.fixture("text/partitioned_nation"))
        table = self.register(directory, "CREATE EXTERNAL TABLE t (k bigint, name string, remark string) PARTITIONED BY "
                              "(p_regionkey int) ROW FORMAT DELIMITED FIELDS TERMINATED BY '|'")
        (directory / "p_regionkey=9").mkdir()
        (directory / "p_regionkey=9/new").write_text("99|ATLANTIS\n")
        before = self.data_files(directory)
        self.assertEqual(len(self.read(table)), 16)
        self.assert_rows(table, [{"k": 99, "name": "ATLANTIS", "remark": None, "p_regionkey": 9}], "--where", "k > 50")
        self.fails("external", "ingest", f"{table}/p_regionkey=1", stdin="k\n1\n")
        self.fails("external", "truncate", "table", table, "--yes")
        self.fails("--row-ids", "read", table, "--row-ids")
        self.assertEqual(self.data_files(directory), before)

    def test_a_plain_orc_table_is_converted_in_place(self):
        directory = self.copy(self.fixture("hive-written/4.1.0/h-converted-unbucketed/1-converted/table"))
        ddl = "CREATE TABLE t (id int, name string) STORED AS ORC"
        self.fails("--convert", "register", "table", "d.no", directory, "--ddl", self.file(ddl))
        table = self.register(directory, ddl, "--convert")
        rows = self.read(table) + [{"id": 100, "name": "new"}]
        self.insert(table, rows[-1:])
        self.compact(table, "major")
        self.assert_rows(table, rows)
