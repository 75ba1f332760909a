"""What the messages of a topic become."""

import datetime
import random
from decimal import Decimal

from brokers import PARTITIONS, KafkaTest

from tests.support.avro_types import LOGICAL_VALUES
from tests.support.harness import ALL_TYPES, ALL_VALUES


def record(**fields):
    return {"type": "record", "name": "R", "fields": [{"name": name, "type": kind} for name, kind in fields.items()]}


class Messages(KafkaTest):
    def sql_table(self, definition):
        table = self.new_name()
        self.ctl("sql", f"CREATE DATABASE IF NOT EXISTS d; CREATE TABLE {table} {definition}")
        return table

    def rejected(self, table):
        query = f"SELECT kafka_offset, CAST(message_value AS STRING) AS v, error FROM {table} ORDER BY kafka_offset"
        return [line.split("\t") for line in self.ctl("sql", query, "-o", "hive").splitlines()]

    def test_json_of_every_type_arrives_once(self):
        table = self.create(ALL_TYPES)
        self.send(*ALL_VALUES[:2])
        self.assertEqual(self.ingest(table, "--dry-run")["rows"], 2)
        self.assertEqual(self.ingest(table)["rows"], 2)
        self.assertEqual(self.ingest(table)["rows"], 0)
        self.send(ALL_VALUES[2], partition=3)
        self.assertEqual(self.ingest(table), {"table": table, "topic": self.topic, "rows": 1, "tombstones": 0,
                                              "rejected": 0, "transactions": 1, "lag": 0, "dryRun": False})
        self.assert_rows(table, ALL_VALUES)

    def test_key_partition_offset_and_time_are_columns(self):
        table = self.sql_table("(k STRING, n INT, p INT, o BIGINT) PARTITIONED BY (day DATE)")
        self.send("1", key="", partition=2, timestamp=86_400_001)
        self.send("2", key='{"a":1}', partition=2, timestamp=1)
        self.send("3", partition=2, timestamp=1)
        self.ingest(table, "--format=csv", "--key-column=k", "--partition-column=p", "--offset-column=o", "--time-column=day")
        self.assert_rows(table, [{"k": "", "n": 1, "p": 2, "o": 0, "day": "1970-01-02"},
                                 {"k": '{"a":1}', "n": 2, "p": 2, "o": 1, "day": "1970-01-01"},
                                 {"k": None, "n": 3, "p": 2, "o": 2, "day": "1970-01-01"}])
        self.refuses("`k` is string, not bigint", table, "--offset-column=k")
        self.refuses("no column `x`", table, "--key-column=x")

    def test_a_message_of_csv_is_one_row(self):
        table, rejects = self.create("n int, s string"), self.new_name()
        self.send('1,"a,b"', '2,"x\ny"\r\n', '3,"open', '4,close"', "5,a\n6,b", "", "7", "8,\n")
        self.ingest(table, "--format=csv", "--reject-table", rejects)
        self.assert_rows(table, [{"n": n, "s": s} for n, s in [(1, "a,b"), (2, "x\ny"), (4, 'close"'), (8, None)]])
        self.assertEqual(sorted(row["kafka_offset"] for row in self.read(rejects)), [2, 4, 5, 6])

    def test_avro_follows_each_messages_schema(self):
        table = self.sql_table("(id BIGINT, price DECIMAL(9,2), seen TIMESTAMP, place STRUCT<city:STRING>, note STRING DEFAULT 'none')")
        old = self.registry.register(record(id="int"))
        place = {"type": "record", "name": "Place", "fields": [{"name": "city", "type": "string"}]}
        new = self.registry.register(record(note=["null", "string"], ID="long", place="Place",
                                            price={"type": "bytes", "logicalType": "decimal", "precision": 5, "scale": 2},
                                            seen={"type": "long", "logicalType": "timestamp-millis"}), [place])
        seen = datetime.datetime(2024, 2, 29, 1, 2, 3, tzinfo=datetime.UTC)
        self.send(old({"id": 1}), new({"ID": 2, "note": None, "place": {"city": "Oslo"}, "price": Decimal("1.25"), "seen": seen}),
                  old({"id": 3}), old({"id": 300})[:-1], b"\0\0\0\0\1\2", {"id": 4})
        rejects = self.new_name()
        self.refuses("for Avro, give --schema-registry", table)
        self.refuses("check the registry's URL", table, "--schema-registry", self.registry.url + "/x", "--reject-table", rejects)
        self.refuses("and schema.registry.ssl.ca.location", table, "--schema-registry", self.registry.url.replace("http", "https"),
                     "--kafka-config", self.file(f"schema.registry.ssl.ca.location={self.home}/no.pem"))
        self.registry.user = "ann:secret"
        self.assertEqual(self.try_ctl(*self.command(table, "--schema-registry", self.registry.url)).returncode, 5)
        config = self.file(f"\ufeff# Ours\r\nschema.registry.url = {self.registry.url}/\r\nbasic.auth.user.info=ann:secret")
        self.ingest(table, "--kafka-config", config, "--reject-table", rejects)
        bare = {"price": None, "seen": None, "place": None, "note": "none"}
        self.assert_rows(table, [{**bare, "id": 1}, {**bare, "id": 3}, {
            "id": 2, "price": "1.25", "seen": "2024-02-29 01:02:03", "place": {"city": "Oslo"}, "note": None}])
        errors = [row["error"] for row in sorted(self.read(rejects), key=lambda row: row["kafka_offset"])]
        for error, expected in zip(errors, ["does not fit the schema", "no such schema", "the id of a schema"], strict=True):
            self.assertIn(expected, error)

    def test_avros_logical_types_keep_their_values(self):
        schema = record(**{name: of for name, (of, _, _) in LOGICAL_VALUES.items()})
        stored, read = ([{name: values[row][part] for name, (_, _, values) in LOGICAL_VALUES.items()} for row in (0, 1)] for part in (0, 1))
        # Debezium's name for a row leads to Connect's rules.
        for serialize in map(self.registry.register, (schema, schema | {"connect.name": "shop.public.orders.Value"})):
            self.send(*map(serialize, stored))
        table = self.new_name()
        self.ingest(table, "--schema-registry", self.registry.url, "--create")
        self.assert_rows(table, read * 2)
        table = self.sql_table("(time_millis INT, nanos BIGINT, uuid BINARY, wide DECIMAL(9,2))")
        self.ingest(table, "--schema-registry", self.registry.url, "--ignore-extra-columns")
        rows = self.ctl("sql", f"SELECT time_millis, nanos, lower(hex(uuid)), wide FROM {table}", "-o", "hive").splitlines()
        self.assertCountEqual(rows, [f"{row['time_millis']}\t{row['nanos']}\t{row['uuid'].hex()}\t{text['wide']}"
                                     for row, text in zip(stored, read)] * 2)

    def test_a_bad_message_stops_the_stream_after_those_before_it(self):
        table = self.create("n int")
        self.send(*({"n": n} for n in range(100)), {"n": "many"}, {"n": 100}, None, {"n": 101}, partition=1)
        self.assertNotIn("--skip-to", self.refuses("partition 1, offset 100", table, "--dry-run"))
        self.refuses("gives up 101 offsets of partition 1, from 0", table, "--dry-run", "--skip-to=1:101")
        for _ in range(2):
            self.assertIn("--skip-to 1:101", self.refuses("partition 1, offset 100: value, column `n`", table))
            self.assertEqual(len(self.read(table)), 100)
        self.assertIn("gives up 1 offset of", self.refuses("offset 102: tombstone", table, "--skip-to=1:101"))
        self.ingest(table, "--skip-to=1:101", "--ignore-tombstones")
        self.assert_rows(table, [{"n": n} for n in range(102)])

    def test_rows_that_the_table_refuses_are_bad_messages(self):
        table = self.sql_table("(n INT NOT NULL CHECK (n < 10), d INT DEFAULT 7) PARTITIONED BY (p STRING)")
        self.send({"n": 1, "p": "a"}, {"n": 2, "p": "x" * 300}, {"p": "a"}, {"n": 3, "p": "a", "d": None}, {"n": 10, "p": "a"},
                  "[1]", {"n": 4, "p": "b", "other": 1})
        self.refuses("offset 1: ", table)
        rejects = self.new_name()
        self.assertEqual(self.ingest(table, "--reject-table", rejects)["rejected"], 5)
        self.assert_rows(table, [{"n": 1, "d": 7, "p": "a"}, {"n": 3, "d": None, "p": "a"}])
        self.assertEqual([row[0] for row in self.rejected(rejects)], ["1", "2", "4", "5", "6"])
        self.assertEqual(self.rejected(rejects)[3][1], "[1]")
        self.refuses("needs the column `topic`", table, "--reject-table", self.create("n int"))

    def test_a_merge_keeps_the_last_message_of_each_key(self):
        framed = self.registry.register("long"), self.registry.register(record(id="long")), self.registry.register(record(v="int"))
        forms = {"text": (str, lambda key, v: {"id": key, "v": v}, []),
                 "integer": (lambda key: key.to_bytes(8), lambda key, v: {"id": key, "v": v}, ["--key-format=integer"]),
                 "json": (lambda key: {"id": key}, lambda _, v: {"v": v}, []),
                 "avro": (lambda key: framed[0](key) if key % 2 else framed[1]({"id": key}), lambda _, v: framed[2]({"v": v}),
                          ["--schema-registry", self.registry.url])}
        for name, (key_of, value_of, options) in forms.items():
            with self.subTest(name):
                dice, model, self.topic = random.Random(name), {}, self.new_topic()
                table = self.sql_table("(id BIGINT) PARTITIONED BY (v INT)")
                for _ in range(3):
                    for key in dice.choices(range(30), k=50):
                        model[key] = dice.choice([None, 1, 2, 3])
                        self.send(model[key] and value_of(key, model[key]), key=key_of(key), partition=key % PARTITIONS)
                    self.ingest(table, "--merge-on=id", "--commit-every=20", *options)
                    self.assert_rows(table, [{"id": key, "v": v} for key, v in model.items() if v])

    def test_a_merge_refuses_a_key_that_is_not_the_rows(self):
        table = self.create("id string, v int")
        self.send({"id": "a", "v": 1}, key='"a"')
        self.send({"id": "b", "v": 2})
        self.refuses("give --key-format", table, "--merge-on=id")
        self.ingest(table, "--merge-on=id", "--key-format=json")
        self.send(None, key='"a"')
        self.refuses("it has no key", table, "--merge-on=id", "--key-format=none")
        self.assertEqual(self.ingest(table, "--merge-on=id", "--key-format=json")["tombstones"], 1)
        self.send({"v": 3})
        self.refuses("cannot be null", table, "--merge-on=id")
        self.assert_rows(table, [{"id": "b", "v": 2}])
        self.refuses("needs a full-ACID table", self.create("id int", "--format=parquet"), "--merge-on=id")

    def test_no_message_decides_how_another_is_read(self):
        table, rejects = self.create("x double, d date"), self.new_name()
        self.send({"x": "1,5", "d": "13/02/2024"}, {"x": "1.234"}, {"d": "01/02/2024"}, {"x": "1,234"}, b'{"x":1}\0{"x":2}')
        self.assertEqual(self.ingest(table, "--reject-table", rejects)["rejected"], 3)
        self.assert_rows(table, [{"x": 1.5, "d": "2024-02-13"}, {"x": 1.234, "d": None}])

    def test_a_key_loses_no_field(self):
        table = self.create("a int, b int")
        self.send({"b": 1}, key={"a": 1, "c": 1})
        self.refuses("add that to --merge-on", table, "--merge-on=a", "--ignore-extra-columns")
        self.refuses("whose column an option fills", table, "--partition-column=b")

    def test_wrong_options_are_refused(self):
        table = self.create("n int")
        for text, message in [("auto.offset.reset=latest", "remove auto.offset.reset"), ("no.such=1", "no.such"),
                              ("# a comment\rpassword", "line 2"), ("a=1\na=2", "set twice"),
                              ('schema.registry.url="http://127.0.0.1"', "schema.registry.url in /"),
                              ("security.protocol=SASL_SSL", "set sasl.mechanism"),
                              (f"security.protocol=SSL\nssl.ca.location={self.home}/no.pem", f"cannot load {self.home}/no.pem")]:
            self.refuses(message, table, "--kafka-config", self.file(text))
        self.refuses("need --schema-registry", table, "--format=avro")
        self.assertNotIn("secret", self.refuses("a password belongs", table, "--schema-registry=http://a:secret@127.0.0.1"))
        self.refuses("beyond the end", table, "--skip-to=0:1")
        self.insert(table, [{"n": 1}], "--source", self.topic)
        self.refuses("not a position in a Kafka topic", table)
