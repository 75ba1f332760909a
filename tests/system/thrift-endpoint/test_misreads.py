"""The endpoint refuses what Trino would misread, and has it compacted."""

import json
import shlex
import shutil
import sqlite3
import time
from contextlib import closing

from hive_types import ttypes as hive
from thrift.Thrift import TApplicationException

from tests.support.harness import wait_for
from tests.support.hive.layouts import LayoutTest
from tests.support.hive.thrift_client import EndpointTest, lock_request
from tests.support.storage.mock_s3 import MockS3
from tests.support.storage.remote_harness import FaultTest
from tests.support.storage.warehouses import warehouse_on_mock_s3

REPAIRED = [{"k": 1, "p": 1}, {"k": 1, "p": 2}, {"k": 2, "p": 2}]


class ReadTest(EndpointTest):
    def setUp(self):
        self.client = self.connect()

    def refusal(self, table):
        try:
            self.client.get_valid_write_ids(hive.GetValidWriteIdsRequest([table]))
        except hive.MetaException as error:
            return error.message
        return ""


class ReadsOnS3(FaultTest, ReadTest):
    @classmethod
    def open_warehouse(cls):
        cls.server = cls.enterClassContext(MockS3())
        return warehouse_on_mock_s3(cls.server)

    def test_a_file_that_vanishes_after_a_quick_check_is_noticed(self):
        table = self.table_with(1, 2)
        self.assertEqual(self.refusal(table), "")
        del self.server.objects[f"warehouse/d.db/{table[2:]}/delta_0000001_0000001_0000/bucket_00000"]
        wait_for(lambda: "is missing" in self.refusal(table), "another check")

    def test_a_slow_check_is_not_repeated_at_once(self):
        table = self.table_with(1)
        listing = f"prefix=.*/{table[2:]}/delta_"
        slow = self.server.inject(listing, lambda serve: time.sleep(1) or serve(), times=100)
        self.assertEqual(self.refusal(table), "")

        def reads_without_listing():
            listings = slow.hits
            self.assertEqual(self.refusal(table), "")
            return slow.hits == listings

        wait_for(reads_without_listing, "a read at a time when the sweeper does not list the table")


class Reads(LayoutTest, ReadTest):
    def compactions(self, table):
        return json.loads(self.ctl("show", "compactions", table, "--json")).get("compactions", [])

    def lock_partition(self, txn, table, partition):
        request = lock_request(txn, table)
        request.component[0].level, request.component[0].partitionname = hive.LockLevel.PARTITION, partition
        return self.client.lock(request)

    def test_delete_files_with_an_attempt_suffix_are_compacted(self):
        table = self.hive4_table()
        self.assertRegex(self.refusal(table), rf"{table}/p=1 .*delete_delta_\w+/bucket_00000_0.* after compaction \d")
        wait_for(lambda: not self.refusal(table), "the compaction")
        self.assertEqual([entry["partition"] for entry in self.compactions(table)], ["p=1"])
        self.assert_rows(table, REPAIRED)

    def test_rows_outside_the_first_file_are_read_but_not_changed(self):
        def scan(table, partition, operation):
            txn, read = self.open(self.client), lock_request(0, table)
            read.txnid, read.component[0].partitionname = txn, partition
            try:
                self.client.lock(lock_request(txn, table, operation=operation))
                self.client.lock(read)
                return self.refusal(table)
            except TApplicationException as error:
                return error.message
            finally:
                self.client.abort_txn(hive.AbortTxnRequest(txn))

        table = self.create("k int", "--partitioned-by", "p int")
        bucketed = self.create("k int", "--partitioned-by", "p int", "--clustered-by", "k", "--buckets", "2")
        for one in (table, bucketed):
            self.insert(one, [{"k": k, "p": k // 10} for k in range(20)])
        self.compact(f"{table}/p=1", "rebalance", "--buckets", "2")
        for harmless in ((table, "p=0", "UPDATE"), (table, "p=1", "INSERT"), (table, "p=1", "SELECT"), (bucketed, "p=1", "DELETE")):
            self.assertEqual(scan(*harmless), "", harmless)
        advice = scan(table, "p=1", "DELETE")
        self.assertIn("would lose the deletes for base_0000002/bucket_00001", advice)
        self.ctl(*shlex.split(advice.split("`")[-2])[1:])
        self.assertEqual(scan(table, "p=1", "DELETE"), "")

    def test_avro_fields_with_capitals_are_refused(self):
        self.assertIn("`who`", self.refusal(self.create("who struct<firstName:string>", "--format", "avro")))
        self.assertEqual(self.refusal(self.create("who struct<name:string>", "--format", "avro")), "")

    def test_a_missing_delta_stops_reads_of_its_partition(self):
        table = self.create("k int", "--partitioned-by", "p int")
        self.insert(table, [{"k": 1, "p": 1}, {"k": 1, "p": 2}])
        (delta,) = (self.location(table) / "p=1").glob("delta_*")
        shutil.rmtree(delta)
        self.assertIn(f"{delta} is missing", self.refusal(table))
        reader = self.open(self.client)
        self.lock_partition(reader, table, "p=2")
        self.assertEqual(self.refusal(table), "")
        with self.assertRaisesRegex(TApplicationException, "is missing"):
            self.lock_partition(reader, table, "p=1")
        self.client.abort_txn(hive.AbortTxnRequest(reader))

    def test_a_foreign_delta_in_a_quiet_table_suspends_it(self):
        table = self.create("k int")
        self.insert(table, [{"k": 1}])
        foreign = self.location(table) / "delta_0000002_0000002_0000"
        foreign.mkdir()
        self.assertIn(f"{foreign} has write id 2", self.refusal(table))
        foreign.rmdir()
        wait_for(lambda: not self.refusal(table), "the next check")

    def test_a_file_that_is_known_to_be_damaged_stops_reads_until_it_is_repaired(self):
        table = self.create("k int", "--format", "text")
        self.insert(table, [{"k": 1}])
        (file,) = self.location(table).glob("delta_*/0*")
        file.write_text("2\n")
        self.fails(str(file), "check", self.location(table))
        self.assertIn(f"{file} has damaged", self.refusal(table))
        file.write_text("1\n")
        self.ctl("accept-files", table, "--dry-run")
        self.assertEqual(self.refusal(table), "")

    def test_other_partitions_are_served_and_writers_go_on(self):
        table = self.hive4_table(manual=True)
        reader, writer = self.open(self.client), self.open(self.client)
        self.lock_partition(reader, table, "p=2")
        self.assertEqual(self.refusal(table), "")
        # The same query scans the table again, with the write ids that it has.
        with self.assertRaisesRegex(TApplicationException, "attempt suffix"):
            self.lock_partition(reader, table, "p=1")
        self.assertEqual(self.refusal(table), "", "the refused lock was not taken")
        self.client.lock(lock_request(writer, table, operation="INSERT"))
        self.client.get_partition(*table.split("."), ["1"])
        self.client.commit_txn(hive.CommitTxnRequest(writer))
        with self.assertRaisesRegex(TApplicationException, f"skepctl compact {table}/p=1 --type major"):
            self.lock_partition(reader, table, "p=01")
        self.client.commit_txn(hive.CommitTxnRequest(reader))
        self.assertEqual(self.compactions(table), [])

    def test_a_batch_is_refused_while_it_is_partly_committed(self):
        table, txns = self.open_batch(self.client)
        self.assertEqual(self.refusal(table), "")
        for txn in txns[:2]:
            self.client.commit_txn(hive.CommitTxnRequest(txn))
            self.assertRegex(self.refusal(table), "delta_0000001_0000003.* after write id . has ended")
        self.client.commit_txn(hive.CommitTxnRequest(txns[2]))
        self.assertEqual((self.refusal(table), self.compactions(table)), ("", []))

    def test_a_batch_with_an_aborted_write_is_compacted(self):
        for aborted in range(3):
            table, txns = self.open_batch(self.client, "--set", "NO_CLEANUP=true")
            self.client.abort_txn(hive.AbortTxnRequest(txns.pop(aborted)))
            for txn in txns:
                self.client.commit_txn(hive.CommitTxnRequest(txn))
            self.assertRegex(self.refusal(table), "aborted or uncommitted rows.* after compaction")
            wait_for(lambda table=table: not self.refusal(table), "the compaction")
            self.assert_rows(table, [{"k": k + 1} for k in range(3) if k != aborted])

    def is_recorded(self, table):
        with closing(sqlite3.connect(f"file:{self.home}/store/skep.db?mode=ro", uri=True)) as store:
            return store.execute("SELECT 1 FROM files JOIN tables USING (table_id) WHERE table_name = ?",
                                 [table.split(".")[1]]).fetchall()

    def test_a_streams_file_may_be_closed_after_its_commit(self):
        source, client = self.create("k int"), self.connect()
        self.insert(source, [{"k": 1}])
        whole = next(self.location(source).glob("delta_*/bucket_00000")).read_bytes()
        for flushed in (0, len(whole) - 1):
            table, txn = self.create("k int"), self.open(client)
            client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(*table.split("."), [txn]))
            file = self.location(table) / "delta_0000001_0000001/bucket_00000"
            file.parent.mkdir()
            file.write_bytes(whole[:flushed])
            client.commit_txn(hive.CommitTxnRequest(txn))
            wait_for(lambda table=table: self.is_recorded(table), "the sweeper")
            file.write_bytes(whole)
            self.assert_rows(table, [{"k": 1}])
        file.write_bytes(whole[:10])
        self.assertIn(f"`skepctl repair {table}`", self.fails(f"{file} has 10 bytes instead of", "read", table))

    def test_a_compacted_delta_may_span_an_aborted_write(self):
        table = self.create("k int")
        self.insert(table, [{"k": 1}])
        txn = self.open(self.client)
        self.client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(*table.split("."), [txn]))
        self.client.abort_txn(hive.AbortTxnRequest(txn))
        self.insert(table, [{"k": 3}])
        self.compact(table, "minor")
        self.assertEqual((self.data_files(self.location(table)), self.refusal(table)),
                         (["delta_0000001_0000003/bucket_00000"], ""))

    def test_outputs_that_trino_cannot_tell_from_live_ones_are_refused(self):
        for end, cause in (("abort_txn", "aborted compaction"), ("commit_txn", "the same rows")):
            table, txns = self.open_batch(self.client, "--set", "NO_CLEANUP=true")
            compactor = self.open(self.client)
            batch = self.location(table) / "delta_0000001_0000003"
            shutil.copytree(batch, f"{batch}_v{compactor:07}")
            # It ends first. Once the batch is on record, the copy would be refused as a stray directory instead.
            getattr(self.client, end)((hive.AbortTxnRequest if end == "abort_txn" else hive.CommitTxnRequest)(compactor))
            for txn in txns:
                self.client.commit_txn(hive.CommitTxnRequest(txn))
            self.assertIn(cause, self.refusal(table))


class Initiator(LayoutTest):
    @classmethod
    def skepd_command(cls):
        command = super().skepd_command()
        command[command.index("--initiator.enabled") + 1] = "true"
        return [*command, "--initiator.interval", "100ms"]

    def test_compacts_before_any_query_asks(self):
        client, registered = self.connect(), self.hive4_table()
        streamed, txns = self.open_batch(client)
        client.commit_txn(hive.CommitTxnRequest(txns[0]))
        wait_for(lambda: "succeeded" in self.ctl("show", "compactions", registered), "the initiator")
        client.abort_txns(hive.AbortTxnsRequest(txns[1:]))
        wait_for(lambda: "succeeded" in self.ctl("show", "compactions", streamed), "the initiator")
        client.get_valid_write_ids(hive.GetValidWriteIdsRequest([registered, streamed]))
        self.assert_rows(registered, REPAIRED)
        self.assert_rows(streamed, [{"k": 1}])
