"""What Debezium's and Kafka Connect's messages do to a table. Most are real ones, of the statements in debezium.py."""

import base64
import hashlib
import json
import random
import uuid
import zlib
from decimal import Decimal

from brokers import PARTITIONS, KafkaTest
from debezium import recorded_topics

# For Parquet tables, because ORC cannot store the last second before 1970.
KINDS = ("id int, small smallint, big bigint, flag boolean, single float, wide double, price decimal(12,2), exact string, "
         "cash decimal(38,2), name string, raw binary, day date, millis timestamp, micros timestamp, zoned timestamp, "
         "clock string, doc string, tags array<string>, days array<date>, prices array<decimal(6,2)>")
KINDS_ROW = {"small": -32768, "big": 2**63 - 1, "flag": True, "single": 0.1, "wide": "NaN", "price": "-26588.24",
             "exact": "12345678901234567890.0123456789", "cash": "12.5", "name": "Zoë", "raw": "base64:AP8=",
             "day": "1500-03-01", "millis": "1969-12-31 23:59:59.999", "micros": "2023-11-14 22:13:20.123456",
             "zoned": "2023-11-14 22:13:20.123456", "clock": "01:02:03.25", "doc": '{"a": 1}', "tags": ["a", None, ""],
             "days": ["2024-02-29"], "prices": ["1.5", "-0.01"]}
PEOPLE = [{"id": 1, "born": "1990-01-01", "name": "A", "seen": None, "net_worth": None},
          {"id": 4, "born": "1990-01-03", "name": "c", "seen": None, "net_worth": None},
          {"id": 5, "born": "1990-01-05", "name": "e", "seen": "2024-01-31 23:59:00", "net_worth": "0.5"}]
NOTES = "id int, n int, body string, raw binary, numbers array<int>, words array<string>, ids array<string>"
FIRST_NOTE = {"id": 1, "n": 2, "body": "short", "raw": "base64:" + "MTEx" * 1000, "numbers": [1] * 800, "words": ["1" * 3000],
              "ids": ["11111111-1111-1111-1111-111111111111"] * 200}


def kinds(**differences):
    return [{"id": 1, **KINDS_ROW, **differences}, {"id": 2, **KINDS_ROW, **differences}, {"id": 3, **dict.fromkeys(KINDS_ROW)}]


def event(op, **after):
    return {"before": None, "after": after or None, "source": {"table": "t"}, "op": op}


def with_schema(payload, **fields):
    return {"schema": {"type": "struct", "fields": [{"field": name, **kind} for name, kind in fields.items()]}, "payload": payload}


class DebeziumTest(KafkaTest):
    def encode(self, payload):
        if not isinstance(payload, dict):
            return payload
        number = zlib.crc32(payload["schema"].encode()) >> 1
        self.registry.replies[f"/schemas/ids/{number}"] = {"schema": payload["schema"]}
        return b"\0" + number.to_bytes(4) + base64.b64decode(payload["data"])

    def send_records(self, records, form, partitions=PARTITIONS):
        """Returns the options that the form needs."""
        for key, value in (map(self.encode, record[form]) for record in records if form in record):
            key = key.encode() if isinstance(key, str) else key
            self.producer.produce(self.topic, value, key, partition=zlib.crc32(key or b"") % partitions)
        self.assertEqual(self.producer.flush(60), 0)
        return ["--schema-registry", self.registry.url] if form.endswith("avro") else []


class RecordedMessages(DebeziumTest):
    topics = recorded_topics()

    def publish(self, name, form, partitions=1):
        """Partitions deliver in any order, so with several it is open which message is refused first."""
        self.topic = self.new_topic()
        return self.send_records(self.topics[name], form, partitions)

    def columns(self, table):
        lines = self.ctl("sql", f"DESCRIBE {table}", "-o", "hive").splitlines()
        return ", ".join(" ".join(line.split("\t")[:2]) for line in lines)

    def test_a_created_table_holds_each_type(self):
        for form in ("json", "avro"):
            with self.subTest(form):
                table = self.new_name()
                self.ingest(table, "--create", "--stored-as=parquet", "--key-format=none", *self.publish("usual.kinds", form, PARTITIONS))
                self.assertEqual(self.columns(table), KINDS)
                self.assert_rows(table, kinds())

    def test_the_connectors_other_modes_give_the_same_values(self):
        columns = KINDS.replace("exact string", "exact decimal(30,10)")
        for name, form, differences in [
                ("connect.kinds", "flat avro", {"exact": "12345678901234567000", "micros": "2023-11-14 22:13:20.123"}),
                ("text.kinds", "flat json", {"clock": "01:02:03.25Z"}), ("text.kinds", "schemaless", {"clock": "01:02:03.25Z"})]:
            with self.subTest(name, form=form):
                table = self.create(columns, "--format=parquet")
                self.ingest(table, "--key-format=none", *self.publish(name, form, PARTITIONS))
                self.assert_rows(table, kinds(**differences))

    def test_no_unit_or_scale_is_guessed(self):
        table = self.create(KINDS, "--format=parquet")
        self.publish("usual.kinds", "schemaless")
        self.refuses("it has no schema", self.new_name(), "--create")
        self.refuses("give --encoded-as price=scaleN", table)  # "1234" is -26588.24 in base64
        decimals = "--encoded-as=price=scale2,cash=scale2,prices=scale2"
        self.refuses("give --encoded-as millis=millis, micros or nanos", table, decimals)
        self.refuses("--encoded-as takes", table, "--encoded-as=millis=ms")
        self.ingest(table, "--key-format=none", decimals, "--encoded-as=millis=millis,micros=micros")
        self.assert_rows(table, kinds(clock="3723250000"))

    def test_updates_deletes_new_keys_and_new_columns_arrive(self):
        for form in ("json", "avro", "flat json", "flat avro"):
            with self.subTest(form):
                table = self.new_name()
                self.ingest(table, "--create", "--partitioned-by=born", "--merge-on=id,born", *self.publish("usual.people", form))
                self.assert_rows(table, PEOPLE)

    def test_a_column_is_added_only_on_request(self):
        table = self.create("id int, born date, name string")
        options = ["--merge-on=id,born", *self.publish("usual.people", "avro")]
        self.refuses("--add-columns", table, *options)
        self.ingest(table, *options, "--add-columns", "--dry-run")
        self.assertEqual(self.columns(table), "id int, born date, name string")
        self.ingest(table, *options, "--add-columns")
        self.assert_rows(table, PEOPLE)

    def test_keys_and_new_columns_without_schemas(self):
        table = self.create("id int, born date, name string")
        self.publish("usual.people", "schemaless")
        self.refuses("--encoded-as", table, "--merge-on=id,born")
        self.refuses("ALTER TABLE", table, "--merge-on=id,born", "--encoded-as=born=days", "--add-columns")
        self.ctl("sql", f"ALTER TABLE {table} ADD COLUMNS (seen TIMESTAMP, net_worth DECIMAL(9,2))")
        self.ingest(table, "--merge-on=id,born", "--encoded-as=born=days,seen=micros,net_worth=scale2")
        self.assert_rows(table, PEOPLE)

    def test_create_leaves_no_table_if_it_does_not_go_on(self):
        table = self.new_name()
        self.refuses("has no message yet", table, "--create")
        self.publish("usual.people", "json")
        self.refuses("no column `x`", table, "--create", "--merge-on=x")
        self.assertEqual(self.ingest(table, "--create", "--merge-on=id,born", "--dry-run")["rows"], 6)
        self.refuses("--create makes it", table)

    def test_a_large_value_that_an_update_leaves_out_is_kept(self):
        for form, commit in [("avro", "1"), ("json", "1000"), ("flat schemaless", "3")]:
            with self.subTest(form):
                table, rejects = self.create(NOTES), self.new_name()
                options = ["--merge-on=id", "--commit-every", commit, *self.publish("usual.notes", form)]
                self.ingest(table, *options, "--reject-table", rejects)
                self.assert_rows(table, [FIRST_NOTE])
                # The row that got a new key.
                self.assertEqual(["REPLICA IDENTITY FULL" in row["error"] for row in self.read(rejects)], [True])
        table = self.create(NOTES)
        self.refuses("column `body`: Debezium left out the value", table, "--key-format=none")
        self.assertEqual([row["n"] for row in self.read(table)], [0, 0])

    def test_a_table_without_a_primary_key(self):
        table = self.create("page string")
        self.publish("usual.visits", "json")
        self.refuses("it updates a row; give --merge-on", table)
        self.assert_rows(table, [{"page": "a"}] * 2)
        for form in "json", "avro":
            self.ingest(merged := self.create("page string"), "--merge-on=page", *self.publish("usual.visits", form))
            self.assert_rows(merged, [{"page": "b"}])

    def test_a_truncate_is_never_set_aside(self):
        table = self.create("id int")
        options = ["--merge-on=id", "--reject-table", self.new_name(), *self.publish("usual.emptied", "avro")]
        self.assertIn(f"TRUNCATE TABLE {table}, and then give --skip-to 0:2", self.refuses("was truncated", table, *options))
        self.assert_rows(table, [{"id": 1}])
        self.ctl("sql", f"TRUNCATE TABLE {table}")
        self.ingest(table, *options, "--skip-to=0:2")
        self.assert_rows(table, [{"id": 2}])

    def test_a_table_with_columns_for_the_event_gets_it_whole(self):
        for form in ("schemaless", "avro"):
            table = self.create("op string, after struct<id:int>")
            self.ingest(table, "--ignore-extra-columns", *self.publish("usual.emptied", form))
            self.assert_rows(table, [{"op": "c", "after": {"id": 1}}, {"op": "t", "after": None}, {"op": "c", "after": {"id": 2}}])


class MadeMessages(DebeziumTest):
    def errors(self, rejects):
        return [row["error"] for row in sorted(self.read(rejects), key=lambda row: row["kafka_offset"])]

    def test_a_message_that_fills_no_column_is_bad(self):
        table, rejects = self.create("id int, source string, payload string"), self.new_name()
        self.send(event("c", id=1, source="a", payload="b"), {"data": {"id": 1}}, event("u", other=1), event("x", id=1),
                  {**event("u"), "after": '{"id": 1}'}, key={"id": 1})
        self.ingest(table, "--merge-on=id", "--ignore-extra-columns", "--reject-table", rejects)
        self.assert_rows(table, [{"id": 1, "source": "a", "payload": "b"}])
        self.assertIn(f"the table {rejects},", self.ctl("erase", table, "--where", "true", "--dry-run"))
        for error, expected in zip(self.errors(rejects), ["none of its fields", "none of its fields", "not known", "MongoDB"], strict=True):
            self.assertIn(expected, error)
        self.send({}, partition=1)
        self.refuses("it has no fields", table)

    def test_a_column_that_is_added_between_two_commits_is_filled(self):
        table = self.create("id int")
        self.send({"id": 1}, {"id": 2}, {"id": 3})
        self.follow(table, "--merge-on=id", "--ignore-extra-columns", "--commit-every=2,1h")
        self.await_rows(table, 2)
        self.ctl("sql", f"ALTER TABLE {table} ADD COLUMNS (w INT)")
        self.send({"id": 4, "w": 7}, {"id": 5, "w": 7})
        self.await_rows(table, 4)
        self.assertIn({"id": 4, "w": 7}, self.read(table))

    def test_an_unchanged_value_satisfies_the_tables_constraints(self):
        table = self.new_name()
        self.ctl("sql", f"CREATE DATABASE IF NOT EXISTS d; CREATE TABLE {table} (id INT, n INT CHECK (n < 9), body STRING NOT NULL)")
        unchanged = "__debezium_unavailable_value"
        self.send(event("c", id=1, n=0, body="a"), event("u", id=1, n=1, body=unchanged), event("u", id=1, n=9, body=unchanged), key="1")
        self.refuses("offset 2", table, "--merge-on=id")
        self.assert_rows(table, [{"id": 1, "n": 1, "body": "a"}])

    def test_each_form_of_a_chosen_placeholder_keeps_the_value(self):
        table = self.create("id int, s string, raw binary, ids array<string>, reals array<double>, prices array<decimal(6,2)>")
        word, row = b"<toast>", {"id": 1, "s": "a", "ids": ["b"], "reals": [0.5]}
        name = str(uuid.UUID(bytes=hashlib.md5(word).digest(), version=3))
        prices = [base64.b64encode((100 * byte).to_bytes(2)).decode() for byte in word]
        self.send(event("c", **row, raw="00ff", prices=["AJY="]),
                  event("u", id=1, s=word.decode(), raw=word.hex(), ids=[name], reals=[*map(float, word)], prices=prices),
                  event("u", **{**row, "s": "__debezium_unavailable_value"}, raw=word.hex(), prices=prices), key="1")
        self.refuses("hexadecimal digits", table, "--unavailable-value=hex:3")
        self.ingest(table, "--merge-on=id", "--encoded-as=raw=hex,prices=scale2", f"--unavailable-value=hex:{word.hex()}")
        self.assert_rows(table, [{**row, "raw": "base64:AP8=", "prices": ["1.5"]}])

    def test_a_short_placeholder_takes_no_real_value(self):
        table = self.create("id int, s string, words array<string>, price decimal(6,2), raw binary, numbers array<int>")
        options = ["--merge-on=id", "--unavailable-value=?", "--encoded-as=price=scale2", "--binary=hex"]
        self.send(event("c", id=1, s="a", words=["a"], price="AJY=", raw="00ff", numbers=[1]),
                  event("u", id=1, s="3f", words=["63"], price="Pw==", raw="3F", numbers=[63]),
                  event("u", id=1, s="?", words=["?"], price="Pw==", raw="\\x3f", numbers=[63]), key="1")
        for column in ("s", "words"):
            self.refuses(f"give --encoded-as {column}=text", table, *options)
            options.append(f"--encoded-as={column}=text")
        self.ingest(table, *options)
        self.assert_rows(table, [{"id": 1, "s": "3f", "words": ["63"], "price": "0.63", "raw": "base64:AP8=", "numbers": [1]}])

    def test_a_placeholder_in_upper_case_hexadecimal_keeps_the_value(self):
        table, unchanged = self.create("raw binary, s string, id int"), b"__debezium_unavailable_value".hex().upper()
        self.send(event("c", raw="00FF", s="00FF"), event("u", raw=unchanged, s=unchanged), key="1")
        self.ingest(table, "--merge-on=id", "--encoded-as=raw=hex")
        self.assert_rows(table, [{"raw": "base64:AP8=", "s": "00FF", "id": 1}])

    def test_a_key_in_plain_text_is_decoded_as_the_options_say(self):
        for option, suffix, merge_on in [("--binary=hex", "", "id"), ("--encoded-as=id=hex", "", "id"),
                                         ("--binary=hex", ",7", "id,n"), ("--encoded-as=id=hex", ",7", "id,n")]:
            with self.subTest(option=option, merge_on=merge_on):
                self.topic, table = self.new_topic(), self.create("id binary, n int")
                self.send({"n": 7}, key="00ff" + suffix)
                self.send({"id": "01", "n": 7}, None, key="01" + suffix)
                self.ingest(table, "--merge-on", merge_on, option)
                self.assert_rows(table, [{"id": "base64:AP8=", "n": 7}])
        self.topic, table = self.new_topic(), self.create("id binary, n int")
        self.send({"n": 7}, key="00ff")
        self.ingest(table, "--key-column=id", "--binary=hex")
        self.assert_rows(table, [{"id": "base64:AP8=", "n": 7}])

    def test_a_key_may_be_the_bytes_that_the_value_encodes(self):
        for key in (b"\0\xff", b"12"):
            self.topic, table, options = self.new_topic(), self.create("id binary"), ["--merge-on=id", "--binary=hex"]
            self.send({"id": key.hex()}, key=key)
            self.assertRegex(self.refuses("--key-format", table, *options), r"--key-format bytes.*new table")
            self.ingest(table, *options, "--key-format=bytes")
            self.assert_rows(table, [{"id": "base64:" + base64.b64encode(key).decode()}])

    def test_events_without_keys_find_their_rows_by_before(self):
        for options in [], ["--key-format=none"]:
            dice, rows, self.topic, table = random.Random(len(options)), {}, self.new_topic(), self.create("id int, n int")
            for n in range(60):
                old, new = dice.randrange(12), dice.randrange(12)
                before = rows.pop(old, None)
                after = None if new in rows or (before and dice.random() < 0.3) else rows.setdefault(new, {"id": new, "n": n})
                if before or after:
                    self.send({"before": before, "after": after, "op": "c" if not before else "u" if after else "d"})
                if n % 20 == 19:
                    self.ingest(table, "--merge-on=id", *options)
                    self.assert_rows(table, rows.values())
        self.send({"before": {"id": 0}, "op": "d"}, key={"other": 1})
        self.refuses("leave out --key-format none", table, "--merge-on=id", *options)

    def test_other_envelopes_are_refused_by_name(self):
        self.send({"data": [{"id": "101"}], "id": 7, "isDdl": False, "type": "DELETE"})
        self.refuses("change event of Canal", self.create("id int"), "--merge-on=id", "--ignore-extra-columns")

    def test_a_sources_text_does_not_become_null(self):
        for message in (event("c", n="NA"), with_schema({"n": "NA"}, n={"type": "string"})):
            self.topic, table = self.new_topic(), self.create("n int")
            self.send(message)
            self.refuses("change the column to string", table)
            self.ctl("sql", f"ALTER TABLE {table} CHANGE n n STRING")
            self.ingest(table)
            self.assert_rows(table, [{"n": "NA"}])

    def test_base64_without_a_schema_is_not_taken_for_the_bytes(self):
        table = self.create("id binary")
        for value, rows in (({"id": "AP8="}, [{"id": "base64:AP8="}]), (None, [])):
            self.send(value, key={"id": "AP8="})
            self.refuses("give --binary", table, "--merge-on=id")
            self.ingest(table, "--merge-on=id", "--binary=base64")
            self.assert_rows(table, rows)

    def test_text_with_a_schema_is_neither_taken_for_bytes_nor_rounded(self):
        table, text = self.create("raw binary, x double"), {"type": "string"}
        self.send(with_schema({"raw": "AP8="}, raw=text), with_schema({"x": "12345678901234567.89"}, x=text))
        self.refuses("give --binary", table)
        self.refuses("does not fit double exactly", table, "--binary=base64")
        self.assert_rows(table, [{"raw": "base64:AP8=", "x": None}])

    def test_binary_applies_at_any_depth_in_every_kind_of_message(self):
        text = {"type": "string"}
        for option, value in (("hex", "\\x74657374"), ("escaped", "\\x74est"), ("text", "test"), ("base64", "dGVzdA==")):
            self.topic, table = self.new_topic(), self.create("b binary, m map<string,binary>")
            row = {"b": value, "m": {"x": value}}
            self.send(row, event("c", **row), with_schema(row, b=text, m={"type": "map", "keys": text, "values": text}))
            self.ingest(table, f"--binary={option}")
            self.assertEqual(self.ctl("sql", f"SELECT hex(b), hex(m['x']) FROM {table}", "-o", "hive").split(), ["74657374"] * 6)

    def test_an_exact_number_without_a_schema_is_not_rounded(self):
        for value in ("12345678901234567.89", 2**64 - 1):
            self.topic = self.new_topic()
            self.send(event("c", x=value))
            self.refuses("does not fit double exactly", self.create("x double"))

    def test_random_times_and_decimals_keep_their_values(self):
        dice, table, rows = random.Random(1), self.create("n int, t timestamp, d string, m map<int,date>"), []
        for n in range(100):
            seconds, nanos = dice.randrange(-86_400, 86_400), dice.randrange(10**9)
            unscaled, scale = dice.choice([-1, 1]) * dice.randrange(10 ** dice.randrange(1, 70)), dice.randrange(-3, 50)
            raw = base64.b64encode(unscaled.to_bytes(unscaled.bit_length() // 8 + 1, signed=True)).decode()
            self.producer.produce(self.topic, json.dumps(with_schema(
                {"n": n, "t": seconds * 10**9 + nanos, "d": raw, "m": [[n, 1]]}, n={"type": "int32"},
                t={"type": "int64", "name": "io.debezium.time.NanoTimestamp"},
                d={"type": "bytes", "name": "org.apache.kafka.connect.data.Decimal", "parameters": {"scale": str(scale)}},
                m={"type": "map", "keys": {"type": "int32"}, "values": {"type": "int32", "name": "org.apache.kafka.connect.data.Date"}})))
            clock = f"{seconds // 3600 % 24:02}:{seconds // 60 % 60:02}:{seconds % 60:02}.{nanos:09}".rstrip("0")
            rows.append({"n": n, "t": f"{'1969-12-31' if seconds < 0 else '1970-01-01'} {clock}",
                         "d": f"{Decimal(f'{unscaled}e{-scale}'):f}", "m": {str(n): "1970-01-02"}})
        self.send(with_schema({"t": 9223372036825200000}, t={"type": "int64", "name": "io.debezium.time.MicroTimestamp"}))
        rejects = self.new_name()
        self.ingest(table, "--reject-table", rejects)
        self.assert_rows(table, rows)
        self.assertIn("is infinity", self.errors(rejects)[0])

    def test_damaged_events_are_rows_or_bad_messages(self):
        dice, record = random.Random(1), RecordedMessages.topics["usual.kinds"][0]
        for form in ("json", "avro"):
            self.topic, table = self.new_topic(), self.create(KINDS, "--format=parquet")
            whole = self.encode(record[form][1])
            for _ in range(100):
                damaged = bytearray(whole if form == "avro" else whole.encode())
                damaged[dice.randrange(5, len(damaged))] = dice.choice(b'09a"\x01\x7f\xff')
                self.producer.produce(self.topic, bytes(damaged))
            done = self.ingest(table, *self.send_records([record], form), "--key-format=none", "--reject-table", self.new_name())
            self.assertEqual(done["rows"] + done["rejected"], 101)
            self.assertGreater(min(done["rows"], done["rejected"]), 5)

    def test_avro_without_a_change_event_has_connects_types_and_jsons_times(self):
        def serializer(kind):
            return self.registry.register({"type": "record", "name": "R", "fields": [{"name": "t", "type": kind}]})

        table = self.create("t timestamp")
        self.send(serializer({"type": "long", "connect.name": "io.debezium.time.MicroTimestamp"})({"t": 1_700_000_000_123_456}),
                  serializer("string")({"t": "2023-11-15T00:13:20.123456+02:00"}))
        self.ingest(table, "--schema-registry", self.registry.url)
        self.assert_rows(table, [{"t": "2023-11-14 22:13:20.123456"}] * 2)

    def test_plain_avro_makes_a_table_with_the_metadata_columns(self):
        fields = [{"name": "orderId", "type": "long"}, {"name": "note", "type": ["null", "string"]}]
        old, new = (self.registry.register({"type": "record", "name": "R", "fields": fields[:n]}) for n in (1, 2))
        self.send(old({"orderId": 1}), new({"orderId": 2, "note": "a"}), timestamp=86_400_000)
        table = self.new_name()
        options = ["--schema-registry", self.registry.url, "--create", "--time-column=day", "--partitioned-by=day"]
        self.ingest(table, *options)
        self.assert_rows(table, [{"orderid": 1, "note": None, "day": "1970-01-02"}, {"orderid": 2, "note": "a", "day": "1970-01-02"}])

    def test_a_dry_run_checks_rows_with_the_columns_that_it_would_add(self):
        table = self.new_name()
        self.ctl("sql", f"CREATE DATABASE IF NOT EXISTS d; CREATE TABLE {table} (n INT CHECK (n < 9)) PARTITIONED BY (p STRING)")
        types = {"n": {"type": "int32"}, "w": {"type": "int64"}, "p": {"type": "string"}}
        self.send(*(with_schema({"n": n, "w": 1, "p": "a"}, **types) for n in (1, 9)))
        self.assertIn("would add the column `w` bigint", self.refuses("offset 1", table, "--add-columns", "--dry-run"))

    def test_a_row_that_resembles_an_event_is_a_row(self):
        inner = {"type": "record", "name": "B", "fields": [{"name": "id", "type": "int"}]}
        avro = self.registry.register({"type": "record", "name": "A", "fields": [
            {"name": "id", "type": "int"}, {"name": "op", "type": "string"}, {"name": "after", "type": inner}]})
        table, row = self.create("id int, op string"), {"id": 1, "op": "c", "after": {"id": 7}}
        self.send(row, {**row, "source": {"host": "a"}}, {**row, "source": {"connector": "postgresql"}})
        self.ingest(table, "--ignore-extra-columns")
        self.send(avro(row))
        self.ingest(table, "--ignore-extra-columns", "--schema-registry", self.registry.url)
        self.assert_rows(table, [{"id": 1, "op": "c"}] * 3 + [{"id": 7, "op": "c"}])

    def test_columns_beside_the_rows_get_the_events_fields(self):
        table = self.create("id int, op string, ts_ms bigint, source struct<`table`:string>")
        self.send({**event("r", id=1), "ts_ms": 5}, key="1")
        self.send({**event("c"), "after": {"id": 2, "op": None}}, key="2")
        self.send(event("c", id=3), event("d"), key="3")
        self.send(event("c", id=4), {"schema": None, "payload": None}, key="4")
        self.send(event("c", id=5), with_schema(None, id={"type": "int32"}), key="5")
        self.send(event("t"))
        self.refuses("was truncated", table, "--merge-on=id")
        self.assert_rows(table, [{"id": 1, "op": "r", "ts_ms": 5, "source": {"table": "t"}},
                                 {"id": 2, "op": None, "ts_ms": None, "source": {"table": "t"}}])

    def test_encoded_as_applies_where_a_schema_names_no_logical_type(self):
        table, options = self.create("raw binary, t timestamp"), ["--encoded-as=raw=base64,t=millis"]
        avro = self.registry.register({"type": "record", "name": "R", "fields": [{"name": "raw", "type": "string"}, {"name": "t", "type": "long"}]})
        micros = {"type": "int64", "name": "io.debezium.time.MicroTimestamp"}
        self.send(with_schema({"raw": "AP8=", "t": 1000}, raw={"type": "string"}, t={"type": "int64"}),
                  with_schema({"raw": "AP8=", "t": 1_000_000}, raw={"type": "bytes"}, t=micros))
        self.refuses("needs messages in JSON or Avro", table, *options, "--format=csv")
        self.ingest(table, *options)
        self.send(avro({"raw": "AP8=", "t": 1000}))
        self.ingest(table, *options, "--schema-registry", self.registry.url)
        self.assert_rows(table, [{"raw": "base64:AP8=", "t": "1970-01-01 00:00:01"}] * 3)

    def test_errors_advise_encoded_as_for_a_key_and_a_flat_row(self):
        table = self.create("id binary, d date")
        self.send(event("c", id="AP8=", d=1), {"id": "AP8=", "d": 2}, key={"id": "AP8="})
        self.refuses("--encoded-as", table, "--merge-on=id")
        self.refuses("--encoded-as d=days", table, "--merge-on=id", "--encoded-as=id=base64")
        self.ingest(table, "--merge-on=id", "--encoded-as=id=base64,d=days")
        self.assert_rows(table, [{"id": "base64:AP8=", "d": "1970-01-03"}])

    def test_a_document_that_may_be_a_partial_update_erases_no_value(self):
        table = self.create("_id string, name string, city string")
        for fields in {"city": "Oslo"}, {"city": "Bern"}, {"name": "Ann", "city": "Bern"}:
            self.send({"_id": "k", **fields}, {"_id": "k", **fields, "__deleted": False}, key={"id": "k"})
            self.ingest(table, "--merge-on=_id")
        self.send({"_id": "k", "city": "Rome"}, key={"id": "k"})
        for target in table, self.create("_id string, name string, city string"):
            self.refuses("capture.mode", target, "--merge-on=_id", "--reject-table", self.new_name())
            self.assert_rows(target, [{"_id": "k", "name": "Ann", "city": "Bern"}])
        self.ingest(table, "--merge-on=_id", "--whole-documents")
        self.assert_rows(table, [{"_id": "k", "name": None, "city": "Rome"}])

    def test_events_with_a_key_are_appended_only_on_request(self):
        table = self.create("id int")
        self.send(event("c", id=1))
        self.send(event("c", id=2), event("c", id=2), key={"id": 2})
        self.refuses("offset 1: change event: Debezium repeats", table, "--reject-table", self.new_name())
        self.ingest(table, "--key-format=none")
        self.assert_rows(table, [{"id": 1}, {"id": 2}, {"id": 2}])

    def test_a_value_of_a_wider_type_is_not_stored_as_another(self):
        table = self.create("f float, zip int")
        for f, text in [(0.1, "7"), (0.10000000149011612, "7"), (0.123456789012, "007")]:
            self.send(with_schema({"f": f, "zip": text}, f={"type": "double"}, zip={"type": "string"}))
        for column, kind in [("f", "double"), ("zip", "string")]:
            self.assertIn("offset 2", self.refuses(f"change the column to {kind}", table))
            self.ctl("sql", f"ALTER TABLE {table} CHANGE {column} {column} {kind}")
        self.ingest(table)
        self.assertIn({"f": 0.123456789012, "zip": "007"}, self.read(table))

    def test_a_floating_point_column_drops_no_digits_of_an_exact_number(self):
        table = self.create("price float, n double")
        decimal = {"type": "bytes", "name": "org.apache.kafka.connect.data.Decimal", "parameters": {"scale": "2"}}
        for cents, n in [(1990, 0), (123456789012, 2**53 + 1)]:
            price = base64.b64encode(cents.to_bytes(8)).decode()
            self.send(with_schema({"price": price, "n": n}, price=decimal, n={"type": "int64"}))
        for column, kind in [("price", "double"), ("n", "string")]:
            self.assertIn("offset 1", self.refuses(f"change the column to {kind}", table))
            self.ctl("sql", f"ALTER TABLE {table} CHANGE {column} {column} {kind}")
        self.ingest(table)
        self.assertIn({"price": 1234567890.12, "n": str(2**53 + 1)}, self.read(table))

    def test_a_created_column_holds_a_decimal_of_more_than_38_digits(self):
        table = self.new_name()
        wide = {"type": "bytes", "name": "org.apache.kafka.connect.data.Decimal", "parameters": {"scale": "30", "connect.decimal.precision": "65"}}
        self.send(with_schema({"p": base64.b64encode((10**38).to_bytes(17)).decode()}, p=wide))
        self.ingest(table, "--create")
        self.assert_rows(table, [{"p": "100000000." + "0" * 30}])

    def test_no_large_value_is_kept_from_before_a_rejected_update(self):
        table, rejects, unchanged = self.create("id int, n tinyint, body string"), self.new_name(), "__debezium_unavailable_value"

        def update(key, *changes):
            self.send(*(event("u", id=key, n=n, body=body) for n, body in changes), key=str(key))

        def ingest():
            return self.ingest(table, "--merge-on=id", "--reject-table", rejects)["rejected"]

        update(1, (0, "old"), (999, "new"), (1, unchanged))
        update(2, (0, "old"), (999, "new"), (1, "newer"), (2, unchanged))
        update(3, (0, "old"))
        self.assertEqual(ingest(), 3)
        update(1, (2, unchanged))
        update(3, (1, unchanged))
        self.assertEqual(ingest(), 1)
        self.assertIn("rejected message at partition 0", self.errors(rejects)[-1])
        others = [{"id": 2, "n": 2, "body": "newer"}, {"id": 3, "n": 1, "body": "old"}]
        self.assert_rows(table, [{"id": 1, "n": 0, "body": "old"}, *others])
        self.ctl("sql", f"DELETE FROM {rejects} WHERE CAST(message_key AS STRING) = '1'")
        update(1, (3, "new"))
        self.assertEqual(ingest(), 0)
        update(1, (4, unchanged))
        self.assertEqual(ingest(), 0)
        self.assert_rows(table, [{"id": 1, "n": 4, "body": "new"}, *others])
