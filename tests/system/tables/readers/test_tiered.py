"""Hive and Trino read partitions of which only the newer deltas were merged, and small ones that were compacted in a group."""

import re

from tests.support.hive.hive_client import Session
from tests.support.hive.trino_client import run_statement
from tests.support.storage.warehouses import real_server
from tests.support.tables.tiered_tables import TieredTest


class ByEngine(TieredTest):
    def uri(self):
        return re.search(r"thrift://[\d.:]+", (self.home / "log").read_text())[0]

    def check(self, query, deletes):
        for seed, kind in enumerate(("acid", "acid", "parquet")):
            for table, keys in self.history(kind, seed, deletes and kind == "acid", rounds=4):
                self.assertEqual(sorted(key for (key,) in query(f"SELECT k FROM {table}")), keys, self.deltas(table))
        table = self.create("k int", "--partitioned-by", "p int")
        rows = [(k, k % 40) for k in range(160)]
        for part in rows[:80], rows[80:]:
            self.insert(table, [{"k": k, "p": p} for k, p in part])
        self.ctl("sql", f"DELETE FROM {table} WHERE k % 7 = 0")
        self.ctl("compact", table, "--type", "major", "--wait")
        self.assertEqual(len(list(self.location(table).glob("p=*/base_*"))), 40)
        self.assertEqual(sorted(map(tuple, query(f"SELECT k, p FROM {table}"))), [row for row in rows if row[0] % 7])


class Hive(ByEngine):
    daemon_options = ("--thrift.listen", "0", "--thrift.serve-trino", "false")

    def test_generated_writes(self):
        hive = self.enterContext(real_server("hive", SKEP_HIVE_METASTORE=self.uri(), SKEP_HIVE_WAREHOUSE=str(self.home / "warehouse")))
        self.check(self.enterContext(Session(hive)).sql, deletes=True)


class Trino(ByEngine):
    daemon_options = ("--thrift.listen", "0")

    def test_generated_writes(self):
        url = self.enterContext(real_server("trino", SKEP_TRINO_METASTORE=self.uri()))["SKEP_TEST_TRINO"]
        self.check(lambda query: run_statement(url, query), deletes=False)
