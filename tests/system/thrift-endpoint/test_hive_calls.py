"""The sequences of calls that Hive's Driver makes."""

import shutil
import signal
import subprocess

from hive_types import ttypes as hive
from thrift.Thrift import TApplicationException

from tests.support.harness import SKEPCTL, wait_for
from tests.support.hive.catalog_harness import CatalogTest
from tests.support.hive.thrift_client import lock_request, table_of


class HiveCalls(CatalogTest):
    def setUp(self):
        self.client = self.connect()
        self.client.flushCache()

    def allocate(self, txn, name):
        request = hive.AllocateTableWriteIdsRequest(*name.split("."), [txn])
        return self.client.allocate_table_write_ids(request).txnToWriteIds[0].writeId

    def commit(self, txn):
        self.client.commit_txn(hive.CommitTxnRequest(txn))

    def txn_list(self, own):
        listed = [str(txn) for txn in self.client.get_open_txns_req().open_txns if txn < own]
        return f"{own}:{listed[0] if listed else 2**63 - 1}:{','.join(listed)}:"

    def valid(self, name, txns):
        (ids,) = self.client.get_valid_write_ids(hive.GetValidWriteIdsRequest([name], txns)).tblValidWriteIds
        return [one for one in range(1, ids.writeIdHighWaterMark + 1) if one not in ids.invalidWriteIds]

    def test_write_ids_follow_the_callers_list_of_transactions(self):
        name = self.create("k int")
        self.insert(name, [{"k": 1}])
        earlier, own = self.open(self.client), self.open(self.client)
        txns = self.txn_list(own)
        self.assertEqual((self.allocate(earlier, name), self.allocate(own, name)), (2, 3))
        self.commit(earlier)
        self.insert(name, [{"k": 2}])
        self.assertEqual((self.valid(name, txns), self.valid(name, None)), ([1, 3], [1, 2, 4]))
        self.restart()
        self.assertRaisesRegex(hive.MetaException, "SNAPSHOT_TOO_OLD", self.valid, name, txns)
        self.commit(own)

    def test_a_later_commit_is_hidden_in_all_of_its_tables(self):
        names = [self.create("k int") for _ in range(3)]
        earlier, own = self.open(self.client), self.open(self.client)
        txns = self.txn_list(own)
        for name in names:
            self.allocate(earlier, name)
        self.commit(earlier)
        self.assertEqual([self.valid(name, txns) for name in names], [[], [], []])
        self.commit(own)

    def test_create_table_as_writes_first_and_shows_its_rows_at_the_commit(self):
        source = self.create("k int")
        self.insert(source, [{"k": 1}])
        for commits in (True, False):
            name, txn, rival = self.new_name(), self.open(self.client), self.open(self.client)
            self.assertEqual(self.valid(name, self.txn_list(txn)), [])
            table = table_of(name, writeId=self.allocate(txn, name))
            self.assertRaisesRegex(hive.MetaException, "is creating", self.allocate, rival, name)
            self.assertRaisesRegex(hive.AlreadyExistsException, "is creating", self.client.create_table, table_of(name))
            self.commit(rival)
            table = self.client.translate_table_dryrun(hive.CreateTableRequest(table))
            self.client.lock(lock_request(txn, name, "EXCL_WRITE", "INSERT"))
            shutil.copytree(self.location(source), table.sd.location.removeprefix("file:"))
            self.client.create_table_req(hive.CreateTableRequest(table))
            self.assert_rows(name, [])
            if commits:
                self.commit(txn)
            else:
                self.client.abort_txn(hive.AbortTxnRequest(txn))
            self.assert_rows(name, [{"k": 1}] * commits)

    def test_hive_3_is_known_by_its_lookup_after_a_reconnection(self):
        name, planner = self.new_name(), self.connect()
        txn, self.client = self.open(planner), self.connect()
        self.assertRaisesRegex(Exception, "NO_SUCH_TABLE", self.allocate, self.open(self.connect()), name)
        self.assertRaises(hive.NoSuchObjectException, planner.get_table_req, hive.GetTableRequest(*name.split("."), catName="hive"))
        self.assertEqual(self.allocate(txn, name), 1)
        self.commit(txn)

    def test_ddl_under_the_callers_lock_does_not_conflict_with_its_transaction(self):
        name, renamed = self.create("k int", "--partitioned-by", "p int"), self.new_name()
        self.insert(name, [{"k": 1, "p": 1}, {"k": 2, "p": 2}])
        widened = self.get(name)
        widened.tableName = renamed.split(".")[1]
        widened.sd.cols.append(hive.FieldSchema("n", "int"))
        drop = hive.DropPartitionsRequest(*name.split("."), hive.RequestPartsSpec(["p=1"]), True)
        for call, arguments in ((self.client.drop_partitions_req, [drop]), (self.client.alter_table, [*name.split("."), widened])):
            txn = self.open(self.client)
            self.allocate(txn, name)
            self.client.lock(lock_request(txn, name, "EXCLUSIVE", "NO_TXN"))
            call(*arguments)
            self.commit(txn)
        self.assert_rows(renamed, [{"k": 2, "n": None, "p": 2}])
        txn = self.open(self.client)
        self.client.lock(lock_request(txn, renamed, "EXCLUSIVE", "NO_TXN"))
        self.client.drop_table_req(hive.DropTableRequest(*renamed.split("."), True))
        self.commit(txn)
        self.assertRaises(hive.NoSuchObjectException, self.get, renamed)

    def test_truncate_takes_effect_with_the_callers_commit(self):
        name = self.create("k int")
        self.insert(name, [{"k": 1}])
        for commits in (False, True):
            txn = self.open(self.client)
            self.client.lock(lock_request(txn, name, "EXCLUSIVE", "NO_TXN"))
            self.client.truncate_table_req(hive.TruncateTableRequest(*name.split("."), None, self.allocate(txn, name)))
            if commits:
                self.commit(txn)
            else:
                self.client.abort_txn(hive.AbortTxnRequest(txn))
            self.assert_rows(name, [] if commits else [{"k": 1}])

    def test_an_overwrite_may_add_its_partitions(self):
        name, txn = self.create("k int", "--partitioned-by", "p int", "--format", "parquet"), self.open(self.client)
        self.client.lock(lock_request(txn, name, "EXCLUSIVE", "UPDATE"))
        self.allocate(txn, name)
        self.client.add_partition(hive.Partition(["1"], *name.split(".")))
        self.commit(txn)
        self.assertEqual(self.valid(name, None), [1])

    def test_a_statement_learns_that_it_must_start_again(self):
        name = self.create("k int")
        self.insert(name, [{"k": 1}])
        for other, outdated in (("INSERT INTO {} VALUES (2)", False), ("UPDATE {} SET k = 3", True)):
            txn = self.open(self.client)
            self.ctl("sql", other.format(name))
            self.client.lock(lock_request(txn, name, "EXCL_WRITE", "UPDATE"))
            self.assertEqual(self.client.get_latest_txnid_in_conflict(txn) > txn, outdated)
            self.client.abort_txn(hive.AbortTxnRequest(txn))

    def test_an_expression_that_is_not_understood_loses_and_drops_no_partition(self):
        parts = self.create("k int", "--partitioned-by", "p int").split(".")
        self.client.add_partition(hive.Partition(["1"], *parts))
        request = hive.PartitionsByExprRequest(*parts, b"\1\2", maxParts=0)
        for_hive_4 = self.client.get_partitions_spec_by_expr(request)
        self.assertTrue(for_hive_4.hasUnknownPartitions)
        self.assertEqual([one.values for one in for_hive_4.partitionsSpec[0].partitionList.partitions], [["1"]])
        with self.assertRaises(TApplicationException) as raised:
            self.client.get_partitions_by_expr(request)
        self.assertEqual(raised.exception.type, TApplicationException.UNKNOWN_METHOD)
        drop = hive.DropPartitionsRequest(*parts, hive.RequestPartsSpec(exprs=[hive.DropPartitionsExpr(b"\1\2")]), True)
        self.assertRaises(hive.MetaException, self.client.drop_partitions_req, drop)
        self.assertEqual(self.client.get_partition_names(*parts, -1), ["p=1"])

    def test_locks_transactions_and_compactions_are_listed(self):
        name = self.create("k int")
        for k in (1, 2):
            self.insert(name, [{"k": k}])
        self.compact(name, "major")
        (compaction,) = self.client.show_compact(hive.ShowCompactRequest(dbName="d", tbName=name.split(".")[1])).compacts
        self.assertEqual((compaction.type, compaction.state, compaction.hightestWriteId), (hive.CompactionType.MAJOR, "succeeded", 2))
        holder, waiter = self.open(self.client), self.open(self.client)
        held = self.client.lock(lock_request(holder, name, "EXCLUSIVE", "NO_TXN")).lockid
        self.client.lock(lock_request(waiter, name))
        self.assertEqual([(lock.txnid, lock.state, lock.blockedByExtId)
                          for lock in self.client.show_locks(hive.ShowLocksRequest(*name.split("."))).locks],
                         [(holder, hive.LockState.ACQUIRED, None), (waiter, hive.LockState.WAITING, held)])
        self.client.abort_txn(hive.AbortTxnRequest(waiter))
        states = {txn.id: txn.state for txn in self.client.get_open_txns_info().open_txns}
        self.assertEqual((states[holder], states[waiter]), (hive.TxnState.OPEN, hive.TxnState.ABORTED))
        self.commit(holder)

    def test_an_iceberg_sync_stops_waiting_for_hives_lock_when_interrupted(self):
        table = self.create("k int")
        sync = ["iceberg", "sync", table, "--to", table + "_ice", "--metastore", f"thrift://127.0.0.1:{self.port()}"]
        self.ctl(*sync)
        self.insert(table, [{"k": 1}])
        holder = self.open(self.client)
        self.client.lock(lock_request(holder, table + "_ice"))
        with subprocess.Popen([SKEPCTL, *sync, "--timeout=100s"], env=self.env) as waiting:
            wait_for(lambda: len(list(self.location(table + "_ice").glob("metadata/*.metadata.json"))) == 2, "the sync's files")
            waiting.send_signal(signal.SIGINT)
        self.assertEqual(waiting.returncode, 130)
        self.commit(holder)
        self.assertIn("published 1 row", self.ctl(*sync))
