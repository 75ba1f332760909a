#!/usr/bin/python3
"""Open, allocate and commit from Hive's Java client: Skep against Hive's metastore on PostgreSQL.

Usage: endpoint_bench.py BUILD_DIRECTORY
"""

import os
import sys
import unittest
from pathlib import Path

BUILD = Path(sys.argv.pop()).resolve() if len(sys.argv) == 2 else sys.exit(__doc__)
TESTS = Path(__file__).parents[2]
os.environ.update(SKEPD=f"{BUILD}/server/daemon/skepd", SKEPCTL=f"{BUILD}/client/cli/skepctl")
sys.path += [f"{top}/{name}" for top in (TESTS, BUILD / "tests") for name in ("tables", "metastore", "thrift")]

from java_client import run_transactions
from metastore_servers import running
from thrift.transport.TSocket import TSocket
from thrift_client import EndpointTest, table_of

THREADS = 64
WARM_UP_SECONDS = 20
SECONDS = 15


class Benchmark(EndpointTest):
    def rate(self, port: int) -> float:
        self.connect(TSocket("127.0.0.1", port)).create_table(table_of("default.t"))
        commits, seconds = run_transactions(f"thrift://127.0.0.1:{port}", "default.t", THREADS, WARM_UP_SECONDS, SECONDS)
        return commits / seconds

    def test_transactions(self) -> None:
        own = self.rate(self.port())
        with running("postgres") as postgres, running("metastore", "postgres", postgres) as metastore:
            hive = self.rate(int(metastore["SKEP_TEST_METASTORE"].rsplit(":", 1)[1]))
        print(f"transactions per second: skepd {own:.0f}, Hive {hive:.0f}, ratio {own / hive:.1f} (floor 20, goal 50)")


if __name__ == "__main__":
    unittest.main()
