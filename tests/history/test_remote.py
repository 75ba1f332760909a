"""History on S3 and HDFS."""

import tempfile
from concurrent.futures import ThreadPoolExecutor

from harness import wait_for
from history_case import HistoryCase
from mock_s3 import MockS3, s3_error
from mock_webhdfs import MockWebHdfs
from remote_harness import FaultTest
from warehouses import warehouse_on_mock_hdfs, warehouse_on_mock_s3


class OnHdfs(FaultTest, HistoryCase):
    @classmethod
    def open_warehouse(cls):
        cls.server = cls.enterClassContext(MockWebHdfs())
        return warehouse_on_mock_hdfs(cls.server, cls.enterClassContext(tempfile.TemporaryDirectory()))

    def names_in(self, below=""):
        return self.warehouse.names(f"{self.warehouse.root}/{self.database}.db{below}")

    def drop(self):
        self.sql("DROP TABLE t")
        wait_for(lambda: "t" not in self.names_in(), "the trash")

    def test_from_a_mistake_to_an_erasure(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p int); INSERT INTO t VALUES (1, 1), (2, 1); DELETE FROM t")
        self.clean()
        self.drop()
        self.sql("UNDROP TABLE t; ALTER TABLE t EXECUTE ROLLBACK(1)")
        self.assert_history([[], [[1, 1], [2, 1]]] * 2)
        self.ctl("erase", self.table, "--where", "k = 1", "--yes")
        wait_for(lambda: len(self.names_in("/t/p=1")) == 1, "the removal of the empty trash")
        self.assertEqual(self.sql("SELECT k FROM t"), [[2]])

    def test_a_repeated_rollback_writes_nothing(self):
        self.sql("CREATE TABLE t AS SELECT 1 AS k; DELETE FROM t; ALTER TABLE t EXECUTE ROLLBACK(1)")
        self.clean()
        self.assertIn("already", self.said("ALTER TABLE t EXECUTE ROLLBACK(1)"))


class OnS3(OnHdfs):
    @classmethod
    def open_warehouse(cls):
        cls.server = cls.enterClassContext(MockS3())
        return warehouse_on_mock_s3(cls.server)

    def test_a_read_follows_its_files_into_the_trash(self):
        self.sql("CREATE TABLE t AS SELECT 1 AS k; DELETE FROM t")
        holder = self.start()
        self.send(holder, "BEGIN")
        self.ctl("compact", self.table, "--type=major", "--wait")
        arrived, release = self.stall(rf"^GET [^?]*{self.database}\.db/t/delta_[^?]*bucket")
        with ThreadPoolExecutor() as pool:
            reading = pool.submit(self.at, 1)
            wait_for(arrived.is_set, "the read")
            self.send(holder, "COMMIT")
            wait_for(lambda: not any("delta" in name for name in self.names_in("/t")), "the cleaner")
            release.set()
            self.assertEqual(reading.result(), [[1]])

    def test_an_undrop_that_breaks_off_is_finished(self):
        self.sql("CREATE TABLE t AS SELECT 1 AS k; INSERT INTO t VALUES (2)")
        self.drop()
        self.server.inject(rf"^PUT [^?]*{self.database}\.db/t/delta_0000002[^?]*bucket", lambda serve: s3_error(403, "AccessDenied"))
        self.assertEqual(self.sql("UNDROP TABLE t; SELECT sum(k) FROM t"), [[3]])


class ExpiryOnS3(FaultTest, HistoryCase):
    daemon_options = (*FaultTest.daemon_options, "--cleaner.trash-retention", "1s")

    @classmethod
    def open_warehouse(cls):
        cls.server = cls.enterClassContext(MockS3())
        return warehouse_on_mock_s3(cls.server)

    def test_the_trash_of_a_table_that_is_dropped_with_its_files_expires(self):
        def names():
            return self.warehouse.names(f"{self.warehouse.root}/{self.database}.db/t")

        self.sql("CREATE TABLE t (k int) TBLPROPERTIES ('skep.history.retention' = '1h'); INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)")
        self.clean()
        trash, base = sorted(names())
        self.assertEqual(trash, ".skep-trash")
        self.sql("ALTER TABLE t SET TBLPROPERTIES ('skep.history.retention' = '3s')")  # which outlasts the drop
        self.ctl("drop", "table", self.table, "--yes")
        wait_for(lambda: list(names()) == [base], "the expiry")
