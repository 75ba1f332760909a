"""Trino forgets the transaction of a write that it could not begin, but goes on sending its heartbeats."""

import json

from hive_types import ttypes as hive
from thrift.Thrift import TException

from tests.support.hive.thrift_client import EndpointTest, lock_request


class RefusedWrites(EndpointTest):
    def setUp(self):
        self.client, self.table = self.connect(), self.create("k int")

    def held(self):
        """The transactions that are open or have a lock."""
        return {int(one["txnId"]) for what in ("transactions", "locks") for one in json.loads(self.ctl("show", what, "--json")).get(what, [])}

    def allocate(self, txn):
        return self.client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(*self.table.split("."), [txn]))

    def test_a_refused_write_id_ends_the_transaction_and_its_lock(self):
        self.ctl("set", "properties", self.table, "skep.read.only=true")
        self.client.lock(lock_request(txn := self.open(self.client), self.table, operation="INSERT"))
        with self.assertRaisesRegex(hive.MetaException, "it is read-only"):
            self.allocate(txn)
        self.assertEqual(self.client.heartbeat_txn_range(hive.HeartbeatTxnRangeRequest(txn, txn)).aborted, {txn})
        self.assertEqual(self.held(), set())
        self.ctl("drop", "table", self.table, "--yes")

    def test_a_refused_lock_ends_the_transaction_and_gives_the_reason(self):
        txn = self.open(self.client, txn_type=hive.TxnType.READ_ONLY)
        with self.assertRaisesRegex(hive.TxnAbortedException, "OPERATION_NOT_ALLOWED"):
            self.client.lock(lock_request(txn, self.table, operation="INSERT"))
        self.assertEqual(self.held(), set())

    def test_a_writer_that_gives_up_waiting_leaves_nothing(self):
        holder, writer, reader = (self.open(self.client) for _ in range(3))
        self.client.lock(lock_request(holder, self.table, "EXCLUSIVE", "NO_TXN"))
        for txn, operation in (writer, "INSERT"), (reader, "NO_TXN"):
            lock = self.client.lock(lock_request(txn, self.table, operation=operation))
            self.assertEqual(lock.state, hive.LockState.WAITING)
            self.client.unlock(hive.UnlockRequest(lock.lockid))
        self.assertEqual(self.held(), {holder, reader})
        self.client.abort_txns(hive.AbortTxnsRequest([holder, reader]))

    def test_a_refused_read_and_hives_own_write_keep_their_transactions(self):
        with self.assertRaises(TException):
            self.client.lock(lock_request(reader := self.open(self.client), "d.missing"))
        self.ctl("set", "properties", self.table, "skep.read.only=true")
        self.client.flushCache()  # as only Hive does
        with self.assertRaisesRegex(hive.MetaException, "it is read-only"):
            self.allocate(writer := self.open(self.client))
        self.assertEqual(self.held(), {reader, writer})
        self.client.abort_txns(hive.AbortTxnsRequest([reader, writer]))
