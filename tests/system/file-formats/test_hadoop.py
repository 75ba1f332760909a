"""SequenceFile and RCFile. Hive itself judges generated rows in tests/system/replace-metastore/test_hadoop_formats.py."""

import json
import re
from datetime import date, datetime
from random import Random
from zoneinfo import ZoneInfo

import skep

from tests.support.harness import canonical
from tests.support.iceberg.sync_harness import ALL_LOSSES, SyncTest
from tests.support.tables import hadoop_files as files
from tests.support.tables.files_harness import FilesTest
from tests.support.tables.hadoop_files import TEXT_RCFILE, rc_file, sequence_file, vint

COLUMNS = "(k int, s string, nothing string)"
INSERT_ONLY = "TBLPROPERTIES ('transactional'='true', 'transactional_properties'='insert_only')"
HIVE_2_IN_UTC = "'skep.rcfile.timezone'='UTC', 'skep.rcfile.proleptic.gregorian'='false'"


def generated(count):
    """Rows of COLUMNS, and their lines, text cells and binary cells."""
    dice = Random(count)
    rows = [{"k": dice.randrange(-10 ** 6, 10 ** 6), "s": "é\n" * dice.choice((0, 1, 1, 90)), "nothing": None} for _ in range(count)]
    text = [[b"%d" % row["k"], row["s"].encode(), b"\\N"] for row in rows]
    return rows, list(map(b"\x01".join, text)), text, [[vint(row["k"]), row["s"].encode() or b"\xbf", b""] for row in rows]


class Hadoop(FilesTest, SyncTest):
    def test_what_hive_2_wrote_is_read_converted_and_published(self):
        for name in "p-seq", "p-seq-block", "p-rc-text", "p-rc-binary":
            with self.subTest(name):
                case, table, copy = self.fixture("hive2-written/" + name), self.new_name(), self.new_name()
                rows = [json.loads(line)["row"] for line in (case / "expected.jsonl").read_text().splitlines()]
                ddl = (case / "ddl.sql").read_text()
                if name == "p-rc-binary":
                    ddl = ddl.replace("TBLPROPERTIES (", f"TBLPROPERTIES ({HIVE_2_IN_UTC},")
                # As an upgrade to HDP 3 leaves it.
                managed = self.new_name()
                delta = self.writable_copy(case / "table", self.location(managed) / "delta_0000001_0000001_0000")
                upgraded = delta.parent, "--ddl", self.file(ddl.replace("TBLPROPERTIES (", INSERT_ONLY[:-1] + ","))
                self.assertEqual(canonical(json.loads(line)["row"] for line in self.ctl("dump", *upgraded).splitlines()), canonical(rows))
                self.ctl("check", *upgraded)
                self.ctl("register", "table", managed, *upgraded)
                self.assertEqual(self.assert_synced(managed, ALL_LOSSES)["rows"], len(rows))
                delta = self.writable_copy(delta, self.home / name / delta.name)
                (delta / "000000_0").write_bytes((delta / "000000_0").read_bytes()[:-1])
                self.fails("000000_0: truncated", "check", delta.parent, *upgraded[1:])

                directory = self.writable_copy(case / "table", self.location(table))
                self.ctl("register", "table", table, directory, "--ddl", self.file(ddl.replace("CREATE TABLE", "CREATE EXTERNAL TABLE")))
                self.assert_rows(table, rows)
                self.assert_rows(table, [{"ch": row["ch"], "id": row["id"]} for row in rows[5:]], "--columns=ch,id", "--where=id > 5")
                with skep.connect(self.env["SKEP_ENDPOINT"]) as session:
                    self.assertEqual(session.sql(f"SELECT s FROM {table} ORDER BY id").to_arrow()["s"].to_pylist(), [row["s"] for row in rows])
                self.fails("STORED AS ORC AS SELECT", "sql", f"INSERT OVERWRITE TABLE {table} SELECT * FROM {table}")
                self.ctl("sql", f"CREATE TABLE {copy} STORED AS ORC AS SELECT * FROM {table}")
                self.assert_rows(copy, rows)
                self.refuses("AS SELECT", table)

    def test_every_codec_and_layout(self):
        rows, lines, text, binary = generated(250)
        for stored, contents in (
                ("STORED AS SEQUENCEFILE", [sequence_file(lines, value_class=files.BYTES), sequence_file([]),
                                            *(sequence_file(lines, codec, blocks) for codec in files.CODECS for blocks in (False, True))]),
                (TEXT_RCFILE, [rc_file(text, codec) for codec in (None, *files.CODECS)]),
                ("STORED AS RCFILE", [rc_file(binary, codec, old) for codec in (None, *files.CODECS) for old in (False, True)])):
            with self.subTest(stored):
                table = self.external(f"{COLUMNS} {stored}", "", b"")
                for index, data in enumerate(contents):
                    (self.location(table) / f"{index}.deflate").write_bytes(data)  # the suffix means nothing
                expected = rows * sum(data != sequence_file([]) for data in contents)
                self.assert_rows(table, expected)
                self.assertEqual(int(self.ctl("sql", "-o", "hive", f"SELECT count(*) FROM {table}")), len(expected))
        self.fails("LzopCodec", "read", self.external(f"{COLUMNS} STORED AS RCFILE", "", rc_file(binary, "LzopCodec")))

    def test_batches_end_within_groups_and_blocks(self):
        rows, lines, _, binary = generated(20_000)
        for stored, data in (("SEQUENCEFILE", sequence_file(lines, "SnappyCodec", True, group_rows=7000)), ("RCFILE", rc_file(binary, group_rows=7000))):
            self.assertEqual(self.read(self.external(f"{COLUMNS} STORED AS {stored}", "", data)), rows)

    def test_the_definition_may_have_other_columns_and_serdes(self):
        wide = rc_file([[vint(1), b"\x03" + vint(2) + vint(3), b"x"]])
        self.assert_rows(self.external("(k bigint, r struct<a:int>) STORED AS RCFILE", "", wide), [{"k": 1, "r": {"a": 2}}])
        self.assert_rows(self.external("(k int, r struct<a:int,b:int,c:date>, s string, n int) STORED AS RCFILE", "", wide),
                         [{"k": 1, "r": {"a": 2, "b": 3, "c": None}, "s": "x", "n": None}])
        decimals = rc_file([[vint(scale) + files.string(digits.to_bytes(2, "big", signed=True))] for scale, digits in ((3, -1235), (-1, 9), (0, 100))])
        self.assert_rows(self.external("(d decimal(4,2)) STORED AS RCFILE", "", decimals), [{"d": "-1.24"}, {"d": "90"}, {"d": None}])
        serde = "ROW FORMAT SERDE 'org.apache.hadoop.hive.serde2.{}' STORED AS SEQUENCEFILE"
        self.assert_rows(self.external(f"(k int) {serde.format('JsonSerDe')} TBLPROPERTIES ('skip.header.line.count'='1')", "",
                                       sequence_file([b"k", b'{"k":\n1}'])), [{"k": 1}])
        self.fails("cannot decode", "read", self.external(f"(k int) {serde.format('lazybinary.LazyBinarySerDe')}", "", sequence_file([b"\1\1"])))
        self.fails("IntWritable", "read", self.external("(k int) STORED AS SEQUENCEFILE", "", sequence_file([b""], value_class="IntWritable")))
        self.fails("another type or SerDe", "read", self.external("(k int) STORED AS RCFILE", "", rc_file([[b"12"]])))
        self.assertIn("has no field that fits", self.try_ctl("read", self.external(f"(k int) {TEXT_RCFILE}", "", rc_file([[vint(300)]]))).stderr)
        for stored, data in ("RCFILE", sequence_file([b"1"])), ("SEQUENCEFILE", wide), ("SEQUENCEFILE", b"1\n2\n3\n"):
            self.fails("check the format", "read", self.external(f"(k int) STORED AS {stored}", "", data))

    def test_times_that_depend_on_the_writer_need_a_property(self):
        def set_property(text):
            self.ctl("sql", f"ALTER TABLE {table} SET TBLPROPERTIES ({text})")

        walls = [datetime(2024, 1, 15, 12), datetime(2024, 7, 15, 12), datetime(1950, 1, 1)]
        instants = [int(wall.replace(tzinfo=ZoneInfo("America/New_York")).timestamp()) for wall in walls]
        early = (date(1500, 3, 11) - date(1970, 1, 1)).days  # 1 March in the Julian calendar
        table = self.external("(t timestamp, recent date, early date, never timestamp) STORED AS RCFILE", "",
                              rc_file([[files.timestamp(instant), vint(1), vint(early), b""] for instant in instants]))
        self.assert_rows(table, [{"recent": "1970-01-02", "never": None}] * 3, "--columns=recent,never")
        self.assertIn("000000_0: column `t`", self.fails("skep.rcfile.timezone", "read", table))
        set_property("'skep.rcfile.timezone'='Mars/Olympus'")
        self.fails("a time zone such as", "read", table)
        set_property("'skep.rcfile.timezone'='America/New_York'")
        self.assert_rows(table, [{"t": str(wall)} for wall in walls], "--columns=t")
        self.fails("skep.rcfile.proleptic.gregorian", "read", table)
        for proleptic, day in ("false", "1500-03-01"), ("true", "1500-03-11"):
            set_property(f"'skep.rcfile.proleptic.gregorian'='{proleptic}'")
            self.assert_rows(table, [{"early": day}] * 3, "--columns=early")

    def test_a_cut_or_damaged_file_is_named(self):
        _, lines, _, binary = generated(6)
        dice = Random(0)
        for stored, parts in (("SEQUENCEFILE", files.sequence_parts(lines)), ("RCFILE", files.rc_parts(binary, group_rows=3)),
                              ("SEQUENCEFILE", files.sequence_parts(lines, "DefaultCodec", True, group_rows=3)),
                              ("RCFILE", files.rc_parts(binary, "SnappyCodec", group_rows=3))):
            table, whole, start = self.external(f"{COLUMNS} STORED AS {stored}", "", b""), b"".join(parts), b"".join(parts[:-1])
            cuts = [whole[:-1], parts[0][:-1], *(start + parts[-1][:dice.randrange(1, len(parts[-1]))] for _ in range(3))]
            huge = start + parts[-1].replace(files.SYNC, files.SYNC + b"\x7f\xff\xff\xf0") if files.SYNC in parts[-1] else start + b"\x7f" * 9
            for data in *cuts, huge, whole.replace(files.SYNC, files.SYNC[:-1] + b"?"):
                (self.location(table) / "000000_0").write_bytes(data)
                for command in ("read", table), ("sql", f"SELECT count(*) FROM {table}"):
                    self.assertRegex(self.fails("CORRUPT_FILE", *command), re.escape(f"{self.location(table)}/000000_0: truncated or damaged"))

    def test_an_insert_only_table_takes_whole_files_and_keeps_their_types(self):
        rows, lines, _, binary = generated(5)
        table = self.new_name()
        self.ctl("sql", f"CREATE DATABASE IF NOT EXISTS d; CREATE TABLE {table} {COLUMNS} STORED AS RCFILE {INSERT_ONLY}")
        for _ in range(2):
            self.ctl("load", table, self.file(rc_file(binary)))
        self.fails("truncated or damaged", "load", table, self.file(rc_file(binary)[:-1]))
        self.fails("check the format", "load", table, self.file(sequence_file(lines)))
        self.fails("STORED AS ORC AS SELECT", "ingest", table, stdin='{"k": 1}')
        self.fails("would be misread", "sql", f"ALTER TABLE {table} CHANGE k k string")
        self.fails("rely on its delimiters and row format", "sql",
                   f"ALTER TABLE {table} SET TBLPROPERTIES ('serialization.lib'='org.apache.hadoop.hive.serde2.columnar.ColumnarSerDe')")
        self.ctl("sql", f"ALTER TABLE {table} CHANGE k k bigint")
        self.compact(table, "major")
        self.assert_rows(table, rows * 2)

    def test_a_file_is_loaded_into_orc_with_its_classes(self):
        rows, _, _, binary = generated(5)
        table, path = self.create(COLUMNS[1:-1]), self.file(rc_file(binary))
        load = f"LOAD DATA LOCAL INPATH '{path}' INTO TABLE {table}"
        self.fails("external table", "ingest", table, path)
        self.fails("INPUTFORMAT and SERDE", "sql", load)
        self.ctl("sql", f"{load} INPUTFORMAT 'org.apache.hadoop.hive.ql.io.RCFileInputFormat' "
                        "SERDE 'org.apache.hadoop.hive.serde2.columnar.LazyBinaryColumnarSerDe'")
        self.assert_rows(table, rows)

    def test_old_partitions_keep_their_format_when_the_table_turns_to_orc(self):
        table = self.new_name()
        (self.location(table) / "p=1").mkdir(parents=True)
        (self.location(table) / "p=1/000000_0").write_bytes(rc_file([[files.timestamp(60)]]))
        self.ctl("sql", f"""CREATE DATABASE IF NOT EXISTS d;
            CREATE EXTERNAL TABLE {table} (t timestamp) PARTITIONED BY (p int) STORED AS RCFILE LOCATION '{self.location(table)}';
            ALTER TABLE {table} SET FILEFORMAT ORC; INSERT INTO {table} PARTITION (p = 2) VALUES ('2024-01-01 00:00:00');
            ALTER TABLE {table} SET TBLPROPERTIES ({HIVE_2_IN_UTC})""")
        self.assert_rows(table, [{"t": "1970-01-01 00:01:00", "p": 1}, {"t": "2024-01-01 00:00:00", "p": 2}])
        self.ctl("sql", f"ALTER TABLE {table} PARTITION (p = 1) SET SERDEPROPERTIES ('skep.rcfile.timezone'='Asia/Tokyo')")
        self.assert_rows(table, [{"t": "1970-01-01 09:01:00", "p": 1}], "--where=p = 1")
