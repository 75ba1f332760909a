"""What Skep writes while it serves Trino, which reads any directory that has a visible file."""

import json
import os
import subprocess

from harness import KINDS, wait_for
from remote_harness import RemoteTest
from thrift_client import EndpointTest
from warehouses import s3_warehouse


class OnAFilesystem(EndpointTest):
    def test_outputs_have_hive3_names_whatever_the_table_asks(self):
        table = self.create("k int", "--set", "skep.compaction.naming=hive4")
        self.ctl("sql", f"INSERT INTO {table} VALUES (1); INSERT INTO {table} VALUES (2)")
        self.compact(table, "minor")
        self.assertEqual(self.data_files(self.location(table)), ["delta_0000001_0000002/bucket_00000"])
        self.fails("thrift.listen", "compact", table, "--type", "rebalance")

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


class OnS3(RemoteTest, EndpointTest):
    daemon_options = ("--compactor.workers", "0")

    @classmethod
    def open_warehouse(cls):
        return cls.enterClassContext(s3_warehouse())

    def setUp(self):
        command = [os.environ["SKEPD"], "worker", "--server", self.env["SKEP_ENDPOINT"]]
        worker = self.enterContext(subprocess.Popen(command, env=self.env, stderr=subprocess.DEVNULL))
        self.addCleanup(worker.terminate)
        wait_for(lambda: int(json.loads(self.ctl("status", "--json"))["duties"]["activeWorkers"]), "the worker")

    def test_a_minor_compaction_writes_a_base_of_one_file(self):
        table = self.table_with(1, 2)
        self.compact(table, "minor")
        _, base = self.entries(table)
        self.assertRegex(base, r"^base_0000002_v\d+$")
        self.assertEqual(self.entries(table, "/" + base), ["_orc_acid_version", "_skep_inputs", "bucket_00000"])
        self.assertEqual(self.keys(table), [1, 2])

    def test_an_output_of_several_files_is_refused(self):
        table = self.create("k int", "--clustered-by", "k", "--buckets", 2)
        for _ in range(2):
            self.insert(table, [{"k": k} for k in range(10)])
        self.try_ctl("compact", table, "--type", "major", "--wait")
        (entry,) = json.loads(self.ctl("show", "compactions", table, "--json"))["compactions"]
        self.assertRegex(json.dumps(entry), "REFUSED.*output of 2 files")
        self.assertEqual(len(self.entries(table)), 2)
