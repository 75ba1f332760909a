"""Calls that are the first to use a table after a start."""

import shutil
import signal
import threading

from hive_types import ttypes as hive

from tests.support.hive.catalog_harness import CatalogTest
from tests.support.storage.mock_s3 import MockS3, s3_error
from tests.support.storage.remote_harness import FaultTest
from tests.support.storage.warehouses import warehouse_on_mock_s3


class FirstUse(FaultTest, CatalogTest):
    @classmethod
    def open_warehouse(cls):
        cls.server = cls.enterClassContext(MockS3())
        return warehouse_on_mock_s3(cls.server)

    def test_calls_wait_for_the_check_of_their_own_table(self):
        first, read, written, last = (self.table_with(1) for _ in range(4))
        # Whichever of the outer two the sweeper begins with, it stays there.
        self.stop_daemon()
        arrived, _ = self.stall(f"prefix=.*/({first[2:]}|{last[2:]})/")
        _, released = self.stall(f"prefix=.*/{written[2:]}/")
        self.start_daemon()
        self.assertTrue(arrived.wait(60))
        client = self.connect()
        client.flushCache()
        (ids,) = client.get_valid_write_ids(hive.GetValidWriteIdsRequest([read], "")).tblValidWriteIds
        self.assertEqual(ids.writeIdHighWaterMark, 1)
        threading.Timer(1.5, released.set).start()  # later than a single attempt waits
        request = hive.AllocateTableWriteIdsRequest(*written.split("."), [self.open(client)])
        self.assertEqual(client.allocate_table_write_ids(request).txnToWriteIds[0].writeId, 2)

    def large_table(self, name):
        """Has used write id 1. Stops the daemon, and returns the start of the table's keys."""
        self.ctl("sql", f"CREATE TABLE {name} (k int) PARTITIONED BY (p int); INSERT INTO {name} VALUES (7, 0)")
        self.ctl("drop", "table", f"default.{name}", "--yes")
        prefix = f"warehouse/default.db/{name}/"
        with self.server.lock:
            self.server.objects.update({f"{prefix}p={p}/": (b"", 0) for p in range(1001)})
        self.ctl("register", "table", f"default.{name}", f"{self.warehouse.root}/default.db/{name}", "--timeout", "2m")
        self.addCleanup(self.try_ctl, "drop", "table", f"default.{name}", "--yes")
        self.stop_daemon()
        return prefix

    def first_write_id(self, name):
        client = self.connect()
        txn = self.open(client)
        (given,) = client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest("default", name, [txn])).txnToWriteIds
        client.commit_txn(hive.CommitTxnRequest(txn))
        return given.writeId

    def test_a_scan_of_keys_finds_the_next_write_id_in_any_partition(self):
        prefix = self.large_table("shared")
        released = threading.Event()
        self.addCleanup(released.set)
        self.server.inject("delimiter=/&list-type=2&prefix=[^&]*/shared/$", lambda serve: released.wait() and serve(), times=10**6)
        # The first and the last, one at which a range begins, and some that the store does not know.
        for partition in ("p=0", "p=999", sorted(f"p={p}" for p in range(1001))[200], "p=-1", "p=new"):
            foreign = f"{prefix}{partition}/delta_0000002_0000002_0000/bucket_00000"
            self.server.objects[foreign] = b"ORC", 0
            self.start_daemon()
            with self.assertRaisesRegex(hive.MetaException, f"AHEAD_OF_STORE.*{partition}"):
                self.first_write_id("shared")
            self.daemon.stop(signal.SIGKILL)
            del self.server.objects[foreign]
        self.server.log.clear()
        self.start_daemon()
        self.assertEqual(self.first_write_id("shared"), 2)
        self.assertLess(sum("/shared" in line for line in self.server.log), 40)  # the mock's pages have 50 keys
        released.set()

    def test_an_older_store_issues_no_write_id_again(self):
        self.large_table("restored")
        shutil.copytree(self.home / "store", self.home / "older")
        self.start_daemon()
        self.ctl("sql", "INSERT INTO restored VALUES (8, '998')")
        for scan_fails in (False, True):
            self.daemon.stop(signal.SIGKILL)
            shutil.rmtree(self.home / "store")
            shutil.copytree(self.home / "older", self.home / "store")
            if scan_fails:
                self.server.inject("continuation-token=[^&]*p=9.*start-after", lambda _: s3_error(403, "AccessDenied"), times=10**6)
            self.start_daemon()
            with self.assertRaisesRegex(hive.MetaException, "AHEAD_OF_STORE.*p=998"):
                self.first_write_id("restored")
        self.ctl("repair", "default.restored", "--committed", "all", "--yes")
        self.assertGreater(self.first_write_id("restored"), 2)
