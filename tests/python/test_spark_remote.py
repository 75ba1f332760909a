"""Spark's executors write to S3 and HDFS: to the mocks, or with SKEP_TEST_REAL_SERVERS=1 to MinIO and Hadoop."""

from remote_harness import RemoteTest
from spark_cluster import spark_cluster
from warehouses import hdfs_warehouse, s3_warehouse


class Writes(RemoteTest):
    def test_append_and_overwrite(self):
        spark = self.enterContext(spark_cluster(self.home, self.env))
        table = self.create("k bigint", "--partitioned-by", "p bigint")
        rows = spark.range(1000, numPartitions=2).selectExpr("id AS k", "id % 2 AS p")
        rows.write.format("skep").mode("append").save(table)
        self.assertEqual(self.keys(table), list(range(1000)))
        self.assertEqual(self.entries(table, "/p=0/delta_0000001_0000001_0000"),
                         ["_orc_acid_version", "bucket_00000", "bucket_00001"])
        kept = spark.read.format("skep").load(table).filter("p = 0 AND k < 10")
        kept.write.format("skep").mode("overwrite").option("partitionOverwriteMode", "dynamic").save(table)
        self.assertEqual(self.keys(table), [key for key in range(1000) if key < 10 or key % 2])
        self.assertEqual(self.entries(table), ["p=0", "p=1"])


class OnS3(Writes):
    @classmethod
    def open_warehouse(cls):
        return cls.enterClassContext(s3_warehouse())


class OnHdfs(Writes):
    @classmethod
    def open_warehouse(cls):
        return cls.enterClassContext(hdfs_warehouse())


del Writes
