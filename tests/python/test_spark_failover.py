"""Spark with the addresses of two daemons."""

import os
import signal

from group import GroupTest
from spark_cluster import spark_cluster


class SparkFailoverTest(GroupTest):
    def test_a_write_and_a_snapshot_outlive_a_kill(self):
        self.start()
        assert self.a.process
        active = self.a.process.pid

        def kill_midway(batches):
            for batch in batches:
                yield batch
                os.kill(active, signal.SIGKILL)

        with spark_cluster(self.home, os.environ) as spark:
            before = spark.read.format("skep").option("endpoint", self.endpoints).load("default.t")
            rows = spark.range(2, 10, numPartitions=2).selectExpr("CAST(id AS INT) k").mapInArrow(kill_midway, "k int")
            rows.write.format("skep").mode("append").option("endpoint", self.endpoints).save("default.t")
            self.assertEqual([row.k for row in before.collect()], [1])
        self.assertTrue(self.b.is_active())
        self.assertEqual(self.rows(), list(range(1, 10)))
