"""What Skep writes while it serves Trino, which reads any directory that has a visible file."""

import json
import os
import re
import shutil
import signal

from hive_types import ttypes as hive

from tests.support.harness import KINDS, wait_for
from tests.support.hive.thrift_client import EndpointTest, lock_request
from tests.support.storage.mock_s3 import MockS3
from tests.support.storage.remote_harness import FaultTest, RemoteTest
from tests.support.storage.warehouses import s3_warehouse, warehouse_on_mock_s3


class OnAFilesystem(EndpointTest):
    def test_outputs_have_hive3_names_whatever_the_table_asks(self):
        table = self.create("k int", "--set", "skep.compaction.naming=hive4")
        self.ctl("sql", f"INSERT INTO {table} VALUES (1); INSERT INTO {table} VALUES (2)")
        self.compact(table, "minor")
        self.assertEqual(self.data_files(self.location(table)), ["delta_0000001_0000002/bucket_00000"])
        self.compact(table, "rebalance")
        self.assertEqual(self.data_files(self.location(table)), ["base_0000003/bucket_00000"])

    def test_a_first_base_that_a_query_cannot_see_follows_an_empty_one(self):
        client = self.connect()
        for statement in ("INSERT OVERWRITE TABLE {} VALUES (3)", "ALTER TABLE {} COMPACT 'rebalance' AND WAIT",
                          "INSERT INTO {0} VALUES (3); ALTER TABLE {0} COMPACT 'major' AND WAIT"):
            table = self.create("k int")
            self.insert(table, [{"k": 1}, {"k": 2}], "--commit-every", 1)
            txn = self.open(client)
            client.lock(lock_request(txn, table))
            self.ctl("sql", statement.format(table))
            self.assertIn("base_00000000/000000_0", self.data_files(self.location(table)), statement)
            self.assertEqual(self.ctl("check", self.location(table)).split(": ")[-1], "0 problems\n")
            client.commit_txn(hive.CommitTxnRequest(txn))
            self.compact(table, "major")
            self.assertEqual(self.data_files(self.location(table)), ["base_0000003/bucket_00000"])

    def test_a_query_gets_the_empty_base_beside_the_overwrite_of_an_engine(self):
        client, table = self.connect(), self.create("k int")
        self.insert(table, [{"k": 1}])
        txn = self.open(client)
        client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(*table.split("."), [txn]))
        shutil.copytree(self.location(table) / "delta_0000001_0000001_0000", self.location(table) / "base_0000002")
        client.get_valid_write_ids(hive.GetValidWriteIdsRequest([table]))
        client.abort_txn(hive.AbortTxnRequest(txn))
        self.assertIn("base_00000000/000000_0", self.data_files(self.location(table)))
        self.assert_rows(table, [{"k": 1}])

    def test_original_files_are_compacted_first_and_never_hidden(self):
        client = self.connect()
        for rebalances in (False, True):
            table = self.new_name()
            self.ctl("sql", f"CREATE DATABASE IF NOT EXISTS d; CREATE EXTERNAL TABLE {table} (k int) STORED AS ORC;"
                            f"INSERT INTO {table} VALUES (2), (1);"
                            f"ALTER TABLE {table} SET TBLPROPERTIES ('EXTERNAL'='FALSE', 'transactional'='true')")
            if rebalances:
                self.compact(table, "rebalance", "--order-by", "k")
                self.assertIn("gives Trino a base", self.ctl("show", "compactions", table, "--json"))
                self.assertEqual(self.read(table), [{"k": 1}, {"k": 2}])
                continue
            txn = self.open(client)
            client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(*table.split("."), [txn]))
            (self.location(table) / "base_0000001").mkdir()
            with self.assertRaisesRegex(hive.MetaException, "after write id 1 has ended"):
                client.get_valid_write_ids(hive.GetValidWriteIdsRequest([table]))
            client.abort_txn(hive.AbortTxnRequest(txn))
            self.assertFalse((self.location(table) / "base_00000000").exists())

    def test_no_delta_mixes_writes_that_an_open_query_sees_with_later_ones(self):
        client, table = self.connect(), self.create("k int")
        self.insert(table, [{"k": 1}])
        txn = self.open(client)
        self.insert(table, [{"k": 2}])
        self.ctl("compact", table, "--type", "minor", "--wait")
        client.commit_txn(hive.CommitTxnRequest(txn))
        wait_for(lambda: self.data_files(self.location(table)) == ["base_0000002/bucket_00000"], "the cleaner")

    def test_a_base_without_rows_has_a_visible_file(self):
        table = self.create("k int")
        self.ctl("sql", f"INSERT INTO {table} VALUES (1); DELETE FROM {table}")
        self.compact(table, "major")
        self.assertEqual(self.data_files(self.location(table)), ["base_0000002/000000_0"])
        for kind in ("acid", "parquet"):
            table = self.create("k int", *KINDS[kind])
            self.ctl("sql", f"INSERT INTO {table} VALUES (1); TRUNCATE TABLE {table}")
            self.assertIn("base_0000002/000000_0", self.data_files(self.location(table)))
            self.assert_rows(table, [])
            self.insert(table, [{"k": 2}])
            self.compact(table, "major")
            self.assert_rows(table, [{"k": 2}])

    def test_a_stream_writes_no_batches(self):
        table = self.create("k int")
        self.insert(table, [{"k": 1}, {"k": 2}], "--commit-every", 1, "--batch-size", 10)
        self.assertEqual(self.data_files(self.location(table)),
                         [f"delta_000000{i}_000000{i}_0000/bucket_00000" for i in (1, 2)])

    def test_a_dropped_partition_has_no_metadata_file(self):
        table = self.create("k int", "--partitioned-by", "p int", "--set", "NO_CLEANUP=true")
        self.insert(table, [{"k": 1, "p": 1}])
        self.ctl("drop", "partition", f"{table}/p=1", "--yes")
        self.assertEqual(sorted(os.listdir(self.location(table) / "p=1/base_0000002")),
                         ["000000_0", "_orc_acid_version", "_skep_dropped"])


class Initiator(EndpointTest):
    @classmethod
    def skepd_command(cls):
        command = super().skepd_command()
        command[command.index("--initiator.enabled") + 1] = "true"
        return [*command, "--initiator.interval", "100ms", "--compactor.delta-num-threshold", "2"]

    def test_a_write_that_names_no_partition_starts_compactions(self):
        client, table, source = self.connect(), self.create("k int", "--partitioned-by", "p int"), self.create("k int")
        client.add_partitions([hive.Partition(["1"], *table.split("."))])
        # Once this is compacted, the initiator has also seen the new partition.
        self.insert(source, [{"k": k} for k in range(3)], "--commit-every", 1)
        wait_for(lambda: "succeeded" in self.ctl("show", "compactions", source), "the initiator")
        for delta in sorted(self.location(source).glob(".skep-trash/*/delta_*")):
            txn = self.open(client)
            client.lock(lock_request(txn, table, operation="INSERT", dynamic=True))
            client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(*table.split("."), [txn]))
            shutil.copytree(delta, self.location(table) / "p=1" / delta.name)
            client.commit_txn(hive.CommitTxnRequest(txn))
        wait_for(lambda: "succeeded" in self.ctl("show", "compactions", table), "a compaction of the partition")
        self.assert_rows(table, [{"k": k, "p": 1} for k in range(3)])


class OnS3(RemoteTest, EndpointTest):
    daemon_options = ("--compactor.workers", "0")

    @classmethod
    def open_warehouse(cls):
        return cls.enterClassContext(s3_warehouse())

    def setUp(self):
        self.start_remote_worker(env=self.env)
        wait_for(lambda: int(json.loads(self.ctl("status", "--json"))["duties"]["activeWorkers"]), "the worker")

    def test_a_minor_compaction_writes_a_base_of_one_file(self):
        table = self.table_with(1, 2)
        self.compact(table, "minor")
        _, base = self.entries(table)
        self.assertRegex(base, r"^base_0000002_v\d+$")
        self.assertEqual(self.entries(table, "/" + base), ["_orc_acid_version", "_skep_inputs", "_skep_outputs", "bucket_00000"])
        self.assertEqual(self.keys(table), [1, 2])

    def test_a_rebalance_writes_several_files_in_place(self):
        table = self.table_with(1, 2, 3)
        self.compact(table, "rebalance", "--buckets", "2", "--order-by", "k DESC")
        self.assertEqual(self.entries(table), [".skep-trash", "base_0000004"])
        self.assertEqual(self.read(table), [{"k": k} for k in (3, 2, 1)])


class SeveralFilesOnS3(FaultTest, EndpointTest):
    daemon_options = ("--compactor.workers", "0")

    @classmethod
    def open_warehouse(cls):
        cls.server = cls.enterClassContext(MockS3())
        return warehouse_on_mock_s3(cls.server)

    def start_worker(self):
        return self.start_remote_worker("--name", "one", "--compactor.resume-size", "1B", env=self.env)

    def queue(self, *options):
        table = self.create("k int", "--clustered-by", "k", "--buckets", 3, *options)
        self.insert(table, [{"k": k} for k in range(40)], "--commit-every", 20)
        self.ctl("compact", table, "--type", "major")
        return table

    def base_files(self, table):
        with self.server.lock:
            return [key for key in self.server.objects if re.search(rf"/{table[2:]}/base_\w+/[^_]", key)]

    def await_success(self, table, rows=40):
        wait_for(lambda: "succeeded" in self.ctl("show", "compactions", table), "the compaction")
        self.assertEqual((self.keys(table), len(self.base_files(table))), (list(range(rows)), 3))
        self.assertNotIn(".skep-tmp", " ".join(self.entries(table)))

    def test_the_files_appear_between_queries_and_a_long_query_does_not_stop_others(self):
        client, table = self.connect(), self.queue()
        client.lock(lock_request(txn := self.open(client), table))
        self.start_worker()
        wait_for(lambda: "WAITING" in self.ctl("show", "locks", "--json"), "the worker's request")
        self.insert(table, [{"k": 40}])
        self.assertEqual(self.base_files(table), [])
        client.commit_txn(hive.CommitTxnRequest(txn))
        self.await_success(table, 41)

    def test_a_query_that_waited_for_a_killed_worker_does_not_read_half_a_base(self):
        client, table = self.connect(), self.queue("--set", "NO_CLEANUP=true")
        self.stall(f"POST .*/{table[2:]}/base_.*/bucket_00001.uploadId")
        worker = self.start_worker()
        wait_for(lambda: len(self.base_files(table)) == 2, "two files")
        lock = client.lock(lock_request(txn := self.open(client), table))
        self.assertEqual(lock.state, hive.LockState.WAITING)
        worker.stop(signal.SIGKILL)
        (entry,) = json.loads(self.ctl("show", "compactions", table, "--json"))["compactions"]
        self.ctl("abort", "transactions", entry["txnId"], "--yes")
        with self.assertRaisesRegex(Exception, "output of an aborted compaction"):
            client.check_lock(hive.CheckLockRequest(lock.lockid))
        client.abort_txn(hive.AbortTxnRequest(txn))
        self.ctl("set", "properties", table, "--unset", "NO_CLEANUP")
        self.start_worker()
        wait_for(lambda: "ready for cleaning" in (shown := self.ctl("show", "compactions", table)) or "succeeded" in shown, "the end")
        self.assertEqual(len(self.base_files(table)), 3)
        self.assertEqual(client.lock(lock_request(txn := self.open(client), table)).state, hive.LockState.ACQUIRED)
        client.abort_txn(hive.AbortTxnRequest(txn))

    def test_no_query_begins_while_a_worker_without_a_claim_could_complete_its_files(self):
        client, table = self.connect(), self.queue("--set", "NO_CLEANUP=true")
        stalls = [self.stall(f"POST .*/{table[2:]}/base_.*/bucket_0000{bucket}.uploadId") for bucket in range(3)]
        self.start_worker()
        self.assertTrue(all(arrived.wait(60) for arrived, _ in stalls))
        (entry,) = json.loads(self.ctl("show", "compactions", table, "--json"))["compactions"]
        self.ctl("cancel", "compaction", entry["compactionId"])
        with self.assertRaisesRegex(Exception, "output of an aborted compaction"):
            client.lock(lock_request(txn := self.open(client), table))
        client.abort_txn(hive.AbortTxnRequest(txn))
        self.ctl("set", "properties", table, "--unset", "NO_CLEANUP")
        for _, released in stalls:
            released.set()
        self.await_success(table)

    def test_a_finished_file_that_is_damaged_is_written_again(self):
        table = self.queue(*KINDS["text"])
        arrived, _ = self.stall(f"PUT .*/{table[2:]}/.skep-tmp.*/base_.*/.*00002")
        worker = self.start_worker()
        self.assertTrue(arrived.wait(60))
        worker.stop(signal.SIGKILL)
        with self.server.lock:
            key = next(key for key in self.server.objects if re.search(rf"/{table[2:]}/.skep-tmp.*/base_\w+/0", key))
            rows, written = self.server.objects[key]
            self.server.objects[key] = rows.replace(b"1", b"7"), written
        with self.start_worker():
            self.await_success(table)

    def test_the_finished_files_outlast_a_kill_and_a_restart(self):
        for kind in "acid", "parquet":
            table = self.queue(*KINDS[kind])
            arrived, _ = self.stall(f"PUT .*/{table[2:]}/.skep-tmp.*/base_.*/.*00002")
            worker = self.start_worker()
            self.assertTrue(arrived.wait(60))
            worker.stop(signal.SIGKILL)
            self.stop_daemon()
            self.start_daemon()
            self.insert(table, [{"k": 40}])
            self.server.log.clear()
            with self.start_worker():
                self.await_success(table, 41)
            self.assertEqual(len([line for line in self.server.log if re.fullmatch(r"PUT .*tmp-\d+/base_\d+/[b0]\w+", line)]), 1)


class WithoutTrino(EndpointTest):
    daemon_options = ("--thrift.serve-trino", "false")

    def test_outputs_have_hive4_names_and_only_hive_reads(self):
        client, table = self.connect(), self.create("k int")
        self.ctl("sql", f"INSERT INTO {table} VALUES (1); INSERT INTO {table} VALUES (2)")
        self.compact(table, "major")
        self.assertRegex(self.data_files(self.location(table))[-1], r"base_\d+_v\d+/bucket_00000")
        request = hive.GetValidWriteIdsRequest([table])
        with self.assertRaisesRegex(hive.MetaException, "set thrift.serve_trino = true"):
            client.get_valid_write_ids(request)
        client.flushCache()
        self.assertEqual(client.get_valid_write_ids(request).tblValidWriteIds[0].writeIdHighWaterMark, 2)
