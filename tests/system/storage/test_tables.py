"""The same commands on S3 and HDFS: on mocks, or with SKEP_TEST_REAL_SERVERS=1 on MinIO and Hadoop."""

import os
from typing import cast
from unittest import mock

from tests.support.launcher import SKEPD, Skepd
from tests.support.storage.table_cases import TableCases, only_on_real_servers
from tests.support.storage.warehouses import (
    HdfsWarehouse,
    S3Warehouse,
    Warehouse,
    hdfs_warehouse,
    path_of,
    s3_warehouse,
)


class S3Tables(TableCases):
    @classmethod
    def open_warehouse(cls) -> Warehouse:
        return cls.enterClassContext(s3_warehouse())

    def tearDown(self) -> None:
        self.assertEqual(cast(S3Warehouse, self.warehouse).uploads(), [])

    def test_an_external_location_with_another_scheme_is_the_same_place(self) -> None:
        table, other = self.new_name(), self.new_name()
        place = self.uri(table).replace("s3a:", "s3:")
        self.ctl("sql", "CREATE DATABASE IF NOT EXISTS d")
        self.ctl("sql", f"CREATE EXTERNAL TABLE {table} (k int) STORED AS ORC LOCATION '{place}'; "
                        f"INSERT INTO {table} VALUES (1); ALTER TABLE {table} CONVERT TO ACID")
        self.fails("the location of", "sql", f"CREATE EXTERNAL TABLE {other} (k int) LOCATION '{place}'")
        self.ctl("sql", f"CREATE EXTERNAL TABLE {other} (k int) PARTITIONED BY (p int)")
        for change in ("SET", "ADD PARTITION (p = 1)"):
            self.fails("the location of", "sql", f"ALTER TABLE {other} {change} LOCATION '{place}'")
        self.assertEqual(self.keys(table), [1])

    def test_a_partition_below_its_table_may_have_another_scheme(self) -> None:
        table = self.new_name()
        place = self.uri(table).replace("s3a:", "s3:")
        self.ctl("sql", f"""CREATE DATABASE IF NOT EXISTS d;
            CREATE EXTERNAL TABLE {table} (k int) PARTITIONED BY (p int) LOCATION '{place}';
            ALTER TABLE {table} ADD PARTITION (p = 3) LOCATION '{place}/2026/03'; INSERT INTO {table} VALUES (1, 3)""")
        self.assertEqual((self.keys(table), len(self.entries(table, "/2026/03"))), ([1], 1))

    def test_hive3_names_are_refused(self) -> None:
        table = self.table_with(1, 2)
        self.ctl("set", "properties", table, "skep.compaction.naming=hive3")
        self.try_ctl("compact", table, "--type", "major", "--wait")
        self.assertIn("skep.compaction.naming=hive4", self.ctl("show", "compactions", table, "--json"))
        self.assertEqual(len(self.entries(table)), 2)

    @only_on_real_servers
    def test_server_deletes_only_the_marker_of_a_directory(self) -> None:
        """RemoveEmptyDirectory relies on this."""
        s3, table = cast(S3Warehouse, self.warehouse), self.table_with(1)
        s3.request(f"{path_of(self.uri(table))}/{self.entries(table)[0]}/", "--request", "DELETE")
        self.assertEqual(self.keys(table), [1])

    def test_doctor_accepts_an_unused_root_but_not_a_missing_bucket(self) -> None:
        self.stop_daemon()
        self.addCleanup(self.start_daemon)
        for root, code in ((self.warehouse.root + "-unused", 0), ("s3://no-such-bucket/w", 8)):
            command = [SKEPD, "--server.listen", self.env["SKEP_ENDPOINT"], "--warehouse.roots", root,
                       "--store.path", self.home / "store/other.db", "--store.reserve", "1MiB"]
            with Skepd(command, self.home / "other.log") as daemon:
                daemon.await_ready(lambda: self.try_ctl("status").returncode == 0)
                done = self.try_ctl("doctor")
            self.assertEqual(done.returncode, code, done.stdout)

    def test_missing_bucket(self) -> None:
        self.fails("s3://no-such-bucket/t", "check", "s3://no-such-bucket/t")
        self.fails("the bucket does not exist", "export", self.table_with(), "s3://no-such-bucket/t")


class HdfsTables(TableCases):
    @classmethod
    def open_warehouse(cls) -> Warehouse:
        return cls.enterClassContext(hdfs_warehouse())

    def test_hive3_names(self) -> None:
        table = self.table_with(1, 2)
        self.ctl("set", "properties", table, "skep.compaction.naming=hive3")
        self.compact(table, "major")
        self.assertEqual(self.entries(table), [".skep-trash", "base_0000002"])

    def test_new_files_get_the_mode_of_the_table(self) -> None:
        hdfs, table = cast(HdfsWarehouse, self.warehouse), self.new_name()
        hdfs.request(self.uri(table), "op=MKDIRS&permission=770", "--request", "PUT")
        self.ctl("create", "table", table, "--columns", "k int")
        self.insert(table, [{"k": 1}])
        [(delta, status)] = hdfs.statuses(self.uri(table)).items()
        self.assertEqual(status["permission"], "770")
        self.assertEqual({file["permission"] for file in hdfs.statuses(f"{self.uri(table)}/{delta}").values()}, {"660"})

    def test_a_move_keeps_the_mode_and_the_acl(self) -> None:
        hdfs, table, moved = cast(HdfsWarehouse, self.warehouse), self.table_with(1), self.uri(self.new_name())
        for query in ("op=SETPERMISSION&permission=750", "op=MODIFYACLENTRIES&aclspec=user:trino:r-x,default:user:trino:r-x"):
            hdfs.request(self.uri(table), query, "--request", "PUT")
        self.ctl("move", "table", table, moved)
        self.assertEqual({status["permission"] for status in hdfs.statuses(moved).values()}, {"750"})
        self.assertIn(b'"user:trino:r-x"', hdfs.request(moved, "op=GETACLSTATUS"))

    def test_webhdfs_scheme_needs_no_configuration(self) -> None:
        address = cast(HdfsWarehouse, self.warehouse).url.removeprefix("http://")
        uri = f"webhdfs://{address}/warehouse/d.db/{self.table_with(5)[2:]}"
        with mock.patch.dict(self.env, HADOOP_CONF_DIR=os.devnull):
            self.fails("give --write-ids", "dump", uri)  # the server knows the table by another name
            self.assertIn('"k":5', self.ctl("dump", uri, "--write-ids", "all"))


del TableCases
