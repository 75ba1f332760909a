"""The metastore endpoint, called as Trino and Hive's client call it."""

import contextlib
import os
import shutil
import socket
import struct
import threading
from datetime import UTC, datetime, timedelta
from pathlib import Path

from hive_types import ttypes as hive
from thrift.Thrift import TApplicationException

from tests.support.harness import KINDS, json_lines, only_if
from tests.support.hive.thrift_client import EndpointTest, lock_request, table_of, table_request
from tests.support.launcher import SKEPD, run


class Transactions(EndpointTest):
    def write(self, client, table, operation):
        txn = self.open(client)
        self.assertEqual(client.lock(lock_request(txn, table, operation=operation, dynamic=True)).state,
                         hive.LockState.ACQUIRED)
        client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(*table.split("."), [txn]))
        return txn

    def test_lists_show_open_and_aborted_writes(self):
        table, client = self.create("k int"), self.connect()
        txns = [self.write(client, table, "INSERT") for _ in range(11)]
        for txn in (txns[0], txns[9]):
            client.commit_txn(hive.CommitTxnRequest(txn))
        client.abort_txn(hive.AbortTxnRequest(txns[1]))
        client.abort_txns(hive.AbortTxnsRequest([txns[10]]))
        (ids,) = client.get_valid_write_ids(hive.GetValidWriteIdsRequest([table])).tblValidWriteIds
        self.assertEqual(ids, hive.TableValidWriteIds(table, 11, [2, 3, 4, 5, 6, 7, 8, 9, 11], 3, b"\x01\x01"))
        listed = client.get_open_txns()
        self.assertEqual([txn for txn in listed.open_txns if txn in txns], txns[1:9] + txns[10:])
        beat = client.heartbeat_txn_range(hive.HeartbeatTxnRangeRequest(txns[0], txns[2]))
        self.assertEqual((beat.aborted, beat.nosuch), ({txns[1]}, {txns[0]}))
        self.assertRaises(hive.TxnAbortedException, client.heartbeat, hive.HeartbeatRequest(txnid=txns[1]))
        self.assertRaises(hive.TxnAbortedException, client.commit_txn, hive.CommitTxnRequest(txns[1]))
        self.assertRaises(hive.NoSuchTxnException, client.abort_txn, hive.AbortTxnRequest(txns[0]))
        self.assertRaises(hive.NoSuchTxnException, client.commit_txn, hive.CommitTxnRequest(10**9))
        self.assertEqual(client.get_config_value("metastore.txn.timeout", "1"), "300s")

    def test_a_table_whose_columns_trino_would_mismatch_has_no_list(self):
        client = self.connect()
        for kind, matching, served in (("acid", "name", False), ("acid", "position", True),
                                       ("parquet", "name", True), ("parquet", "position", False)):
            table = self.create("k int", *KINDS[kind], "--set", f"skep.column.matching={matching}")
            with contextlib.nullcontext() if served else self.assertRaisesRegex(hive.MetaException, f"by {matching}"):
                client.get_valid_write_ids(hive.GetValidWriteIdsRequest([table]))

    def test_text_whose_escapes_trino_would_misread_is_not_served(self):
        client, escape = self.connect(), ["--format", "text", "--set", "escape.delim=\\"]
        for columns, options, cause in (("s array<string>", KINDS["text"], "line breaks"), ("k int", KINDS["text"], ""),
                                        ("m map<int,string>", escape, "split a map"), ("s string", escape, "")):
            request = lock_request(self.open(client), self.create(columns, *options))
            with self.assertRaisesRegex(TApplicationException, cause) if cause else contextlib.nullcontext():
                client.lock(request)
            client.abort_txn(hive.AbortTxnRequest(request.txnid))

    def test_timestamps_are_written_as_trino_reads_them_or_refused(self):
        good = [{"a": [{"t": f"{day} 00:00:00{fraction}"}]} for day, fraction in (
            ("1000-03-01", ""), ("1899-12-31", ".001"), ("1970-01-01", ".000001"))]
        table = self.create("a array<struct<t:timestamp>>")
        self.insert(table, good)
        for fraction in ("000999", "000000001"):
            bad = {"a": [None, {"t": f"1899-12-31 00:00:00.{fraction}"}]}
            self.assertIn("line 4", self.fails("a second early", "ingest", table, stdin=json_lines([*good, bad])))
        self.assert_rows(table, good)

        gregorian = (datetime(1000, 3, 1, tzinfo=UTC) - datetime(1970, 1, 1, tzinfo=UTC)) // timedelta(microseconds=1)
        for options, is_int64 in (([], True), (["--set", "skep.parquet.timestamp=int96"], False)):
            table = self.create("a array<struct<t:timestamp>>", *KINDS["parquet"], *options)
            self.insert(table, good)
            self.assert_rows(table, good)
            (name,) = self.data_files(self.location(table))
            self.assertEqual(struct.pack("<q", gregorian) in (self.location(table) / name).read_bytes(), is_int64)

    def test_struct_fields_keep_their_spelling_and_have_no_quotes(self):
        client, name, text = self.connect(), self.new_name(), "array<struct<firstName:int,US$:struct<two Words:date>>>"
        self.create("k int")  # creates the database
        table = table_of(name)
        table.sd.cols[0].type = text
        client.create_table(table)
        self.assertEqual(client.get_table_req(table_request(name)).table.sd.cols[0].type, text)
        self.assertIn("array<struct<firstName:int,`US$`:struct<`two Words`:date>>>", self.ctl("describe", "table", name))

    def test_type_changes_that_trino_would_misread_are_refused(self):
        for kind, old, new, value in (("avro", "decimal(5,2)", "decimal(9,4)", "1.5"), ("parquet", "smallint", "float", 7),
                                      ("avro", "date", "timestamp", "2024-02-29"), ("text", "date", "timestamp", "2024-02-29"),
                                      ("acid", "char(4)", "string", "a"), ("acid", "double", "string", "NaN"),
                                      ("avro", "decimal(5,2)", "string", "1.5"), ("text", "string", "binary", "a")):
            table = self.create(f"k int, a {old}, b struct<x:{old}>", *KINDS[kind])
            self.ctl("alter", "table", table, "--change-columns", f"a {new}", "--dry-run")
            self.insert(table, [{"k": 1, "a": value, "b": {"x": value}}])
            for change in (f"a {new}", f"b struct<X:{new}>"):
                self.fails("Trino would read wrong values", "alter", "table", table, "--change-columns", change)
            self.ctl("alter", "table", table, "--change-columns", "k bigint")

    def test_the_second_update_fails_even_if_it_announces_only_a_new_partition(self):
        table, client = self.create("k int", "--partitioned-by", "p int"), self.connect()
        first, second, insert = (self.write(client, table, operation) for operation in ("UPDATE", "UPDATE", "INSERT"))
        for txn, partition in ((first, "p=1"), (second, "p=2")):
            client.add_dynamic_partitions(
                hive.AddDynamicPartitions(txn, 1, *table.split("."), [partition], hive.DataOperationType.UPDATE))
        client.commit_txn(hive.CommitTxnRequest(first))
        with self.assertRaisesRegex(hive.TxnAbortedException, "WRITE_CONFLICT"):
            client.commit_txn(hive.CommitTxnRequest(second))
        client.commit_txn(hive.CommitTxnRequest(insert))
        self.assertEqual(client.get_partition_names(*table.split("."), -1), ["p=1"])

    def test_an_update_conflicts_with_one_by_skepctl(self):
        table, client = self.create("k int"), self.connect()
        self.insert(table, [{"k": 1}])
        txn = self.open(client)
        self.ctl("sql", f"UPDATE {table} SET k = 2")
        client.lock(lock_request(txn, table, operation="DELETE"))
        self.assertRaises(hive.TxnAbortedException, client.commit_txn, hive.CommitTxnRequest(txn))

    def test_a_writers_shared_read_lock_waits_for_an_exclusive_writer(self):
        table, client = self.create("k int"), self.connect()
        holder, writer, reader = (self.open(client) for _ in range(3))
        held = client.lock(lock_request(holder, table, "EXCL_WRITE"))
        self.assertEqual(client.lock(lock_request(reader, table)).state, hive.LockState.ACQUIRED)
        waiting = client.lock(lock_request(writer, table, operation="INSERT"))
        check = hive.CheckLockRequest(waiting.lockid)
        self.assertEqual((waiting.state, client.check_lock(check).state), (hive.LockState.WAITING,) * 2)
        self.assertRaises(hive.TxnOpenException, client.unlock, hive.UnlockRequest(held.lockid))
        client.commit_txn(hive.CommitTxnRequest(holder))
        self.assertEqual(client.check_lock(check).state, hive.LockState.ACQUIRED)

    def test_a_transaction_survives_a_kill_and_an_idle_connection_does_not_delay_a_stop(self):
        table = self.create("k int")
        txn = self.write(self.connect(), table, "INSERT")
        self.daemon.kill()
        self.daemon.wait()
        self.start_daemon()
        self.connect().commit_txn(hive.CommitTxnRequest(txn))
        self.stop_daemon()
        self.start_daemon()
        (ids,) = self.connect().get_valid_write_ids(hive.GetValidWriteIdsRequest([table])).tblValidWriteIds
        self.assertEqual((ids.writeIdHighWaterMark, ids.invalidWriteIds), (1, []))


class Status(EndpointTest):
    def test_it_names_the_endpoint(self):
        self.assertRegex(self.ctl("status"), rf"\nmetastore: +thrift://127\.0\.0\.1:{self.port()}\n")


class Catalog(EndpointTest):
    def get(self, client, name):
        return client.get_table_req(table_request(name)).table

    def test_databases(self):
        client = self.connect()
        client.create_database(hive.Database("Shop", "a comment"))
        self.assertRaises(hive.AlreadyExistsException, client.create_database, hive.Database("shop"))
        database = client.get_database("@hive#SHOP")
        self.assertEqual((database.description, database.locationUri), ("a comment", f"file:{self.home}/warehouse/shop.db"))
        self.assertEqual(client.get_databases("@hive#x|sh.*"), ["shop"])
        client.drop_database("shop", True, False)
        self.assertRaises(hive.NoSuchObjectException, client.get_database, "shop")

    def test_a_table_is_created_altered_renamed_and_dropped(self):
        client, name, renamed = self.connect(), self.new_name(), self.new_name()
        client.create_table(table_of(name))
        self.assertRaises(hive.AlreadyExistsException, client.create_table, table_of(name))
        stale = self.get(client, name)
        self.ctl("ingest", name, "--source", "feed", "--commit-every", "1", self.file('{"k": 1}\n', ".jsonl"))
        before = self.get(client, name).parameters
        stale.parameters |= {"numRows": "7", "comment": "new", **{key: "0" for key in before if key.startswith("_meta")}}
        client.alter_table_req(hive.AlterTableRequest(*name.split("."), stale))
        self.assertEqual(self.get(client, name).parameters, {**before, "comment": "new", "numRows": "7"})
        stale.tableName = renamed.split(".")[1]
        client.alter_table(*name.split("."), stale)
        self.assert_rows(renamed, [{"k": 1}])
        self.assertEqual(client.get_table_meta("d", stale.tableName, []),
                         [hive.TableMeta("d", stale.tableName, "MANAGED_TABLE", "new", "hive")])
        stale.sd.cols = [hive.FieldSchema("k", "tinyint")]
        with self.assertRaisesRegex(hive.MetaException, "choose a wider type"):
            client.alter_table(*renamed.split("."), stale)
        client.drop_table(*renamed.split("."), True)
        self.assertFalse(self.location(name).exists() or self.location(renamed).exists())
        for missing in (renamed, "d.t$partitions"):
            self.assertRaises(hive.NoSuchObjectException, self.get, client, missing)

    def test_create_waits_briefly_for_a_dropped_table_to_free_its_location(self):
        client, reader, name = self.connect(), self.connect(), self.new_name()
        client.create_table(table_of(name))
        older = hive.CommitTxnRequest(self.open(reader))
        table = self.get(client, name)
        client.drop_table(*name.split("."), False)
        with self.assertRaisesRegex(hive.MetaException, "which was dropped"):
            client.create_table(table)
        commit = threading.Timer(0.1, reader.commit_txn, [older])
        commit.start()
        client.create_table(table)
        commit.join()
        self.assert_rows(name, [])

    def test_a_drop_keeps_the_files_of_a_table_that_is_not_registered(self):
        client, name = self.connect(), self.new_name()
        client.create_table(table_of(name, parameters={}))
        delta = self.location(name) / "t/delta_0000001_0000001_0000"
        delta.mkdir(parents=True)
        client.drop_table(*name.split("."), True)
        self.assertTrue(delta.exists())

    def test_columns_can_be_added_unless_one_was_dropped(self):
        client, name = self.connect(), self.create("k int, s string")
        self.insert(name, [{"k": 1, "s": "a"}])
        table = self.get(client, name)
        table.sd.cols[0].comment = "the key"
        table.sd.cols.append(hive.FieldSchema("n", "int"))
        client.alter_table(*name.split("."), table)
        self.assert_rows(name, [{"k": 1, "s": "a", "n": None}])
        self.assertEqual(client.get_fields(*name.split("."))[0].comment, "the key")
        self.ctl("alter", "table", name, "--drop-column", "s", "--drop-column", "n", "--yes")
        with self.assertRaisesRegex(hive.MetaException, "the new `s` would show the values"):
            client.alter_table(*name.split("."), table)

    def test_only_trino_may_create_a_table_over_files(self):
        client, source, name = self.connect(), self.create("k int", *KINDS["orc"]), self.new_name()
        self.insert(source, [{"k": 1}])
        self.location(name).mkdir()
        shutil.copy(next(self.location(source).glob("delta_*/000000_0")), self.location(name))
        with self.assertRaisesRegex(hive.MetaException, "is not empty"):
            client.create_table(table_of(name, parameters={"transactional": "true", "trino_query_id": "1"}))
        table = table_of(name)
        table.sd.location = f"file:{self.location(name)}"
        with self.assertRaisesRegex(hive.MetaException, "is not empty"):
            client.create_table(table)
        table.parameters["trino_query_id"] = "1"
        client.create_table(table)
        self.assert_rows(name, [{"k": 1}])

    def test_tables_that_skep_cannot_keep_are_refused(self):
        client, outside = self.connect(), table_of(self.new_name())
        outside.sd.location = f"file:{self.home}/store/t"
        for message, table in (("LOCATION_NOT_ALLOWED", outside), ("INVALID_REQUEST", table_of("d.a b"))):
            with self.assertRaisesRegex(hive.MetaException, message):
                client.create_table(table)

    def test_partitions(self):
        client, table = self.connect(), self.create("k int", "--partitioned-by", "a string, b int").split(".")
        client.add_partitions([hive.Partition(values, *table) for values in (["x/y", "1"], ["x/y", "2"], ["z", "1"])])
        client.add_partitions([hive.Partition(["z", "1"], *table)])
        names = ["a=x%2Fy/b=1", "a=x%2Fy/b=2", "a=z/b=1"]
        self.assertEqual(client.get_partition_names(*table, -1), names)
        self.assertEqual(client.get_partition_names_ps(*table, ["", "1"], -1), [names[0], names[2]])
        self.assertEqual(client.get_partition_names_ps(*table, ["x/y"], 1), names[:1])
        partition = client.get_partition(*table, ["x/y", "2"])
        self.assertEqual(partition.sd.location, f"file:{self.location('.'.join(table))}/{names[1]}")
        self.assertEqual(client.get_partitions_by_names(*table, ["a=q/b=1", names[1]]), [partition])
        self.assertRaises(hive.NoSuchObjectException, client.get_partition, *table, ["q", "1"])
        client.alter_partition(*table, partition)
        partition.sd.location = "/elsewhere"
        self.assertRaises(hive.MetaException, client.alter_partition, *table, partition)
        self.assertRaises(hive.MetaException, client.add_partitions, [partition])
        self.assertTrue(client.compact2(hive.CompactionRequest(*table, names[0], hive.CompactionType.MAJOR)).accepted)


def message(name, arguments=b""):
    return struct.pack(">Ii", 0x80010001, len(name)) + name + bytes(4) + arguments + b"\0"


class Limits(EndpointTest):
    daemon_options = ("--thrift.max-message", "1MiB")

    def exchange(self, request):
        with socket.create_connection(("127.0.0.1", self.port()), timeout=60) as connection:
            with contextlib.suppress(ConnectionError):
                connection.sendall(request)
                return connection.recv(1 << 16)
            return b""

    def test_an_unknown_method_keeps_the_connection(self):
        client = self.connect()
        client._oprot.trans.write(message(b"get_role_names", b"\x0b\0\1\0\0\0\1x"))
        client._oprot.trans.flush()
        with self.assertRaises(TApplicationException) as raised:
            client.recv_get_all_databases()
        self.assertEqual(raised.exception.type, TApplicationException.UNKNOWN_METHOD)
        self.assertEqual(client.get_all_databases(), ["default"])

    def test_a_message_over_a_limit_closes_the_connection(self):
        def nested(depth):
            return message(b"get_all_databases", b"\x0c\0\x09" * depth + bytes(depth))

        def strings(count):
            return message(b"get_all_databases", (b"\x0b\0\x09" + struct.pack(">i", 1000) + bytes(1000)) * count)

        def groups(count):
            return message(b"set_ugi", b"\x0f\0\2\x0b" + struct.pack(">i", count) + bytes(4 * count))

        for make, within, beyond in ((nested, 20, 100_000), (strings, 1000, 1100), (groups, 100_000, 100_001)):
            with self.subTest(make.__name__):
                self.assertEqual(self.exchange(make(within))[:4], b"\x80\x01\0\2")
                self.assertIn(self.exchange(make(beyond))[:4], (b"", b"\x80\x01\0\3"))  # a reset may overtake the exception
        self.assertEqual((self.home / "log").read_text().count("thrift.request_refused"), 3)
        for request in (message(b"add_partitions", b"\x0f\0\1\x0c\x01\0\0\0"),
                        message(b"add_partitions", b"\x0f\0\1\x0c" + struct.pack(">i", 5000) + bytes(5000)),
                        message(b"get_database", b"\x0b\0\1\x7f\xff\xff\xff")):
            self.assertIn(b"a request may have 1048576 bytes", self.exchange(request))
        self.assertEqual(self.exchange(b"GET / HTTP/1.1\r\n\r\n"), b"")
        self.assertEqual(self.connect().get_all_databases(), ["default"])

    @only_if("ASAN_OPTIONS" not in os.environ and "TSAN_OPTIONS" not in os.environ)  # their threads are large
    def test_lengths_without_their_bytes_take_no_memory(self):
        def peak():
            return int(Path(f"/proc/{self.daemon.pid}/status").read_text().split("VmHWM:")[1].split()[0]) >> 10

        before = peak()
        for request in (message(b"get_database", b"\x0b\0\1" + struct.pack(">i", 1_000_000)),
                        message(b"add_partitions", b"\x0f\0\1\x0c" + struct.pack(">i", 100_000)),
                        struct.pack(">Ii", 0x80010001, 1_000_000)):
            for _ in range(60):
                self.enterContext(socket.create_connection(("127.0.0.1", self.port()))).sendall(request)
        self.assertEqual(self.connect().get_all_databases(), ["default"])
        self.assertLess(peak() - before, 50)

    def test_a_port_in_use_and_unsafe_settings_stop_the_start(self):
        for code, options in ((69, ("--thrift.listen", str(self.port()))),
                              (64, ("--thrift.listen", "0", "--auth.enabled", "true"))):
            done = run([SKEPD, "--server.listen", "127.0.0.1:0", "--store.path", self.home / "other.db",
                        "--store.reserve", "1MiB", *options])
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn("thrift.listen", done.stderr)
