"""A call to the endpoint takes effect whole or not at all."""

import json
from concurrent.futures import ThreadPoolExecutor

from hive_types import ttypes as hive
from thrift.Thrift import TException

from tests.support.hive.thrift_client import EndpointTest, lock_request, table_of, table_request


class WholeCalls(EndpointTest):
    def setUp(self):
        self.client = self.connect()

    def get(self, name):
        return self.client.get_table_req(table_request(name)).table

    def widened(self, name, column="n", **properties):
        table = self.get(name)
        table.sd.cols.append(hive.FieldSchema(column, "int"))
        table.parameters |= {"metadata_location": "second", **properties}
        return table

    def visible_state(self, name):
        return (self.client.get_table_meta("*", "*", []), self.client.get_all_databases(), self.get(name),
                self.client.get_partition_names(*name.split("."), -1), sorted(self.home.glob("warehouse/*.db/**/*")),
                self.client.get_valid_write_ids(hive.GetValidWriteIdsRequest([name])),
                [lock["lockId"] for lock in json.loads(self.ctl("show", "locks", "--json")).get("locks", [])])

    def test_alter_table_works_under_the_lock_of_its_caller(self):
        for external, in_txn in ((True, False), (False, False), (False, True)):
            name = self.create("k int", *["--external"] * external)
            txn = self.open(self.client) if in_txn else None
            lock = self.client.lock(lock_request(txn, name, "EXCLUSIVE", "NO_TXN"))
            wanted = self.widened(name)
            self.connect().alter_table(*name.split("."), wanted)
            self.assertEqual(self.get(name), wanted)
            if in_txn:
                self.client.commit_txn(hive.CommitTxnRequest(txn))
            else:
                self.client.unlock(hive.UnlockRequest(lock.lockid))
        self.daemon.kill()
        self.daemon.wait()
        self.start_daemon()
        self.client = self.connect()
        self.assertEqual(self.get(name), wanted)

    def test_calls_that_time_out_on_a_lock_change_nothing(self):
        name, reader = self.create("k int"), self.open(self.client)
        self.client.lock(lock_request(reader, name))
        before = self.visible_state(name)
        wanted, (database, table) = self.widened(name), name.split(".")
        with ThreadPoolExecutor() as pool:
            for call in (pool.submit(self.connect().alter_table, database, table, wanted),
                         pool.submit(self.connect().drop_table, database, table, True)):
                self.assertIn("is in use", str(call.exception()))
        self.assertEqual(self.visible_state(name), before)
        self.client.commit_txn(hive.CommitTxnRequest(reader))

    def test_calls_that_are_refused_in_part_change_nothing(self):
        client, other = self.client, self.create("k int")
        name = self.create("k int", "--partitioned-by", "p int", "--set", "NO_CLEANUP=true")
        parts = name.split(".")
        txn, ended = self.open(client), self.open(client)
        client.abort_txn(hive.AbortTxnRequest(ended))
        client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(*other.split("."), [txn]))  # or the refused lock would end it
        renamed, twice, locks = self.widened(name), table_of("d.fresh"), lock_request(txn, name, "SHARED_WRITE", "INSERT")
        renamed.tableName = other.split(".")[1]
        twice.sd.cols *= 2
        locks.component.append(hive.LockComponent(hive.LockType.SHARED_WRITE, hive.LockLevel.PARTITION, *parts, "q=1"))
        alter = client.alter_table
        attempts: tuple = (
            (alter, *parts, renamed),
            (alter, *parts, self.widened(name, column="p")),
            (alter, *parts, self.widened(name, **{"orc.compress": "unknown"})),
            (client.drop_table, *parts, True),
            (client.create_table, twice),
            (client.create_table, table_of("d.fresh", parameters={"transactional": "true", "orc.compress": "unknown"})),
            (client.add_partitions, [hive.Partition([value], *parts) for value in ("1", "x")]),
            (client.add_dynamic_partitions,
             hive.AddDynamicPartitions(txn, 1, *parts, ["p=1", "q=1"], hive.DataOperationType.INSERT)),
            (client.allocate_table_write_ids, hive.AllocateTableWriteIdsRequest(*parts, [txn, ended])),
            (client.lock, locks),
        )
        before = self.visible_state(name)
        for number, (call, *arguments) in enumerate(attempts):
            with self.subTest(number=number, call=call.__name__):
                self.assertRaises(TException, call, *arguments)
                self.assertEqual(self.visible_state(name), before)
        client.commit_txn(hive.CommitTxnRequest(txn))
        self.assertEqual(self.visible_state(name), before)
