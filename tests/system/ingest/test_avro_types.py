"""Avro's logical types, as fastavro writes them, in ingest and in Avro tables."""

import datetime
import io
import json

import fastavro

from tests.support.avro_types import LOGICAL_VALUES, avro_file, big_decimal, logical, record
from tests.support.harness import DaemonTest

TYPES = {name: of for name, (of, _, _) in LOGICAL_VALUES.items()}
STORED = [{name: values[row][0] for name, (_, _, values) in LOGICAL_VALUES.items()} for row in range(2)]
READ = [{name: values[row][1] for name, (_, _, values) in LOGICAL_VALUES.items()} for row in range(2)]
COLUMNS = {name: column for name, (_, column, _) in LOGICAL_VALUES.items()}
WIDE = logical("bytes", "decimal", precision=64, scale=2)


class AvroTypes(DaemonTest):
    def avro(self, types, rows):
        return self.file(avro_file(record("Row", **types), rows), ".avro")

    def table_of(self, path, columns="", properties=""):
        """An Avro table that has the file as it is."""
        table = self.new_name()
        directory = self.home / "warehouse" / table
        directory.mkdir()
        (directory / "000000_0").write_bytes(path.read_bytes())
        self.ctl("sql", f"CREATE DATABASE IF NOT EXISTS d; CREATE EXTERNAL TABLE {table} {columns} STORED AS AVRO "
                        f"LOCATION '{directory}' {properties}")
        return table

    def rows_of(self, table):
        return [json.loads(line) for line in self.ctl("sql", f"SELECT * FROM {table}", "-o", "jsonl").splitlines()]

    def test_create_keeps_every_value(self):
        table, path = self.new_name(), self.avro(TYPES, STORED)
        self.ctl("ingest", table, path, "--create")
        described = (line.split("\t") for line in self.ctl("sql", f"DESCRIBE {table}", "-o", "hive").splitlines())
        self.assertEqual({name: column for name, column, _ in described}, COLUMNS)
        self.ctl("ingest", table, path)
        self.assert_rows(table, READ * 2)

    def test_early_dates_are_in_the_calendar_of_their_writer(self):
        schema = record("Row", day=logical("int", "date"))
        for metadata, expected in ({}, "0001-01-01"), ({"writer.time.zone": "UTC"}, "0001-01-03"), ({"writer.proleptic": "false"}, "0001-01-03"):
            fastavro.writer(out := io.BytesIO(), schema, [{"day": datetime.date(1, 1, 1)}], metadata=metadata)
            self.ctl("ingest", table := self.new_name(), self.file(out.getvalue()), "--create")
            self.assert_rows(table, [{"day": expected}])

    def test_create_does_not_mix_numbers_with_times(self):
        numbers, times = (self.avro({"v": of}, [{"v": 1}]) for of in ("long", logical("long", "timestamp-micros")))
        self.fails("in an earlier file", "ingest", self.new_name(), numbers, times, "--create")

    def test_nested_values_are_kept(self):
        inner = record("Inner", **{name: ["null", of] for name, of in TYPES.items()})
        path = self.avro({"v": {"type": "map", "values": {"type": "array", "items": inner}}}, [{"v": {"k": [*STORED, dict.fromkeys(TYPES)]}}])
        table = self.new_name()
        self.ctl("ingest", table, path, "--create")
        self.assert_rows(table, [{"v": {"k": [*READ, dict.fromkeys(TYPES)]}}])

    def test_a_decimal_fits_its_column_exactly_or_is_refused(self):
        for of, store in (WIDE, lambda n: n.to_bytes(40, signed=True)), (logical("bytes", "big-decimal"), lambda n: big_decimal(n, 2)):
            table = self.create("v decimal(9,2)")
            self.ctl("ingest", table, self.avro({"v": of}, [{"v": store(12345)}, {"v": store(-55)}]))
            self.fails("100000000.00", "ingest", table, self.avro({"v": of}, [{"v": store(10**10)}]))
            self.fails("123.45", "ingest", self.create("v decimal(9,1)"), self.avro({"v": of}, [{"v": store(12345)}]))
            self.fails("123.45", "ingest", self.create("v bigint"), self.avro({"v": of}, [{"v": store(12345)}]))
            self.fails("column `v`: not a decimal of 1 to 76 digits", "ingest", table, self.avro({"v": of}, [{"v": store(10**80)}]))
            self.assert_rows(table, [{"v": "123.45"}, {"v": "-0.55"}])
        self.fails("not a valid big-decimal", "ingest", table, self.avro({"v": logical("bytes", "big-decimal")}, [{"v": b"123"}]))

    def test_integer_and_binary_columns_get_what_is_stored(self):
        names = "time_millis", "time_micros", "nanos", "uuid", "duration"
        inner = record("Inner", **{name: TYPES[name] for name in (*names, "wide")}, either=[TYPES["time_millis"], "long"])
        path = self.avro({"v": {"type": "array", "items": inner}}, [{"v": [STORED[0] | {"either": 1500}]}])
        table = self.create("v array<struct<time_millis:int,time_micros:bigint,nanos:bigint,uuid:binary,duration:binary,wide:string,"
                            "either:uniontype<string,bigint>>>")
        self.ctl("ingest", table, path)
        fields = "v[0].time_millis, v[0].time_micros, v[0].nanos, lower(hex(v[0].uuid)), lower(hex(v[0].duration)), v[0].wide"
        self.assertEqual(self.ctl("sql", f"SELECT {fields} FROM {table}", "-o", "hive").split(),
                         [*(str(STORED[0][name]) for name in names[:3]), *(STORED[0][name].hex() for name in names[3:]), READ[0]["wide"]])
        self.assertIn("00:00:01.5", str(self.read(table)[0]["v"][0]["either"]))

    def test_an_unknown_or_misplaced_logical_type_is_ignored(self):
        types = {"a": logical("long", "time-millis"), "b": logical("int", "timestamp-nanos"), "c": logical("long", "fortnights"),
                 "d": logical("string", "big-decimal")}
        row, table = {"a": 1, "b": 2, "c": 3, "d": "4e1"}, self.new_name()
        self.ctl("ingest", table, self.avro(types, [row]), "--create")
        self.assert_rows(table, [row])

    def test_a_table_reads_what_its_columns_declare(self):
        columns = ", ".join(f"`{name}` {column}" for name, column in COLUMNS.items())
        self.assertEqual(self.rows_of(self.table_of(self.avro(TYPES, STORED), f"({columns})")), READ)
        path = self.avro({"v": ["null", WIDE]}, [{"v": (12345).to_bytes(2)}])
        self.assertEqual(self.rows_of(self.table_of(path, "(v decimal(9,2))")), [{"v": "123.45"}])
        self.fails("123.45 does not fit decimal(3,2)", "sql", f"SELECT v FROM {self.table_of(path, '(v decimal(3,2))')}")

    def test_a_table_with_hives_columns_keeps_the_stored_values_through_a_compaction(self):
        types = {name: of for name, of in TYPES.items() if name != "wide"}  # Hive refuses that schema
        properties = f"TBLPROPERTIES ('avro.schema.literal'='{json.dumps(record('Row', **types))}'"
        source, table = self.table_of(self.avro(types, STORED), properties=properties + ")"), self.new_name()
        rows = self.rows_of(source)
        for name in "time_millis", "time_micros", "nanos", "local_nanos":
            self.assertEqual([row[name] for row in rows], [row[name] for row in STORED])
        self.ctl("sql", f"CREATE TABLE {table} STORED AS AVRO {properties}, 'transactional'='true', 'transactional_properties'='insert_only');"
                        f"INSERT INTO {table} SELECT * FROM {source}")
        self.ctl("ingest", table, self.avro(types, STORED))
        self.compact(table, "major")
        self.assertCountEqual(self.rows_of(table), rows * 2)
