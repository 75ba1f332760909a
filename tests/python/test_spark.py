"""The data source on a local Spark with two task slots. Needs Java 17 or newer."""

import datetime
import json
import os
import re
import sys
from pathlib import Path
from unittest import mock

import skep
import skep.spark
from harness import ALL_TYPES, ALL_VALUES, wait_for
from package_test import PackageTest
from pyspark import TaskContext
from pyspark.sql import SparkSession


class Spark(PackageTest):
    spark: SparkSession

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        environment = {**cls.env, "SPARK_LOCAL_IP": "127.0.0.1", "PYSPARK_PYTHON": sys.executable}
        cls.enterClassContext(mock.patch.dict(os.environ, environment))
        settings = {
            "spark.driver.host": "127.0.0.1",
            "spark.driver.bindAddress": "127.0.0.1",
            "spark.ui.enabled": "false",
            "spark.ui.showConsoleProgress": "false",
            "spark.log.level": "OFF",
            "spark.sql.warehouse.dir": str(cls.home / "spark"),
            "spark.sql.shuffle.partitions": "2",
            "spark.sql.session.timeZone": "Asia/Tokyo",
        }
        # Two attempts for each task.
        cls.spark = cls.enterClassContext(SparkSession.builder.master("local[2,2]").config(map=settings).getOrCreate())
        skep.spark.register(cls.spark)

    def four_files(self):
        table = self.table({"k": "bigint", "s": "string"})
        for key in range(4):
            self.append(table, {"k": [key]})
        return table

    def load(self, table, **options):
        return self.spark.read.format("skep").options(**options).load(table)

    def save(self, frame, table, mode="append"):
        frame.write.format("skep").mode(mode).save(table)

    def keys(self, frame):
        return sorted(row.k for row in frame.collect())

    def entries(self, table):
        return sorted(path.name for path in self.location(table).iterdir())

    def test_every_action_reads_the_snapshot_of_load(self):
        table = self.four_files()
        frame = self.load(table, split_bytes=1)
        with self.session.transaction() as txn:
            txn.update(table, {"k": 9}, where=[("k", "=", 0)])
        self.assertEqual(frame.rdd.getNumPartitions(), 4)
        self.assertEqual(self.keys(frame.filter("k > 2")), [3])
        self.assertEqual(self.keys(frame), [0, 1, 2, 3])
        self.assertEqual(self.keys(self.load(table)), [1, 2, 3, 9])

    def test_held_transaction_keeps_the_files_through_a_compaction(self):
        table = self.four_files()
        with self.session.transaction(read_only=True) as txn:
            frame = skep.spark.read(self.spark, txn, table, columns=["k"], where=[("k", ">", 0)], split_bytes=1)
            with self.session.transaction() as writer:
                writer.delete(table, where=[("k", "=", 3)])
            [compaction] = self.session.compact(table)
            self.assertEqual((frame.columns, self.keys(frame)), (["k"], [1, 2, 3]))
        wait_for(lambda: self.session.compaction(compaction.id).state == "succeeded", "the cleaner")
        self.assertRaisesRegex(Exception, "ConflictError", frame.collect)

    def test_columns_and_conditions_as_options(self):
        table = self.four_files()
        frame = self.load(table, columns='["k"]', where=json.dumps([["k", "in", [1, 3]]]))
        self.assertEqual((frame.columns, self.keys(frame)), (["k"], [1, 3]))
        self.assertEqual(self.keys(self.spark.read.format("skep").schema("K int").load(table).toDF("k")), [0, 1, 2, 3])

    def test_empty_table(self):
        frame = self.load(self.table({"k": "int"}))
        self.assertEqual((frame.dtypes, frame.count()), ([("k", "int")], 0))

    def test_all_types_survive_a_copy(self):
        columns = ALL_TYPES + ", z timestamp with local time zone, bi binary"
        source, copy = self.create(columns), self.create(columns)
        self.insert(source, ALL_VALUES)
        self.append(source, {"z": [datetime.datetime(2026, 10, 1, tzinfo=datetime.UTC)], "bi": [b"\xff"]})
        self.save(self.load(source), copy)
        self.assert_rows(copy, self.read(source))

    def test_append_is_one_transaction_despite_retries(self):
        markers = self.home

        def fail_first_attempt(batches):
            yield from batches
            task = TaskContext.get()
            (markers / f"attempt-{task.partitionId()}-{task.attemptNumber()}").touch()
            if task.attemptNumber() == 0:
                raise RuntimeError("lost after its rows were sent")

        table = self.table({"k": "bigint"})
        frame = self.spark.range(60_000, numPartitions=2).toDF("k").mapInArrow(fail_first_attempt, "k long")
        self.save(frame, table)
        self.assertEqual(len(list(markers.glob("attempt-*"))), 4)
        self.assertTrue(self.values(table) == list(range(60_000)))
        self.assertEqual(self.entries(table), ["delta_0000001_0000001_0000"])

    def test_failed_job_or_commit_leaves_nothing(self):
        table = self.table({"k": "tinyint"})
        rows = self.spark.range(200, numPartitions=4)
        failing_task = rows.selectExpr("if(id < 150, 1, raise_error('bad row')) AS k")
        self.assertRaisesRegex(Exception, "bad row", self.save, failing_task, table)
        self.assertRaisesRegex(Exception, "128 does not fit tinyint", self.save, rows.toDF("k"), table)
        self.assertRaisesRegex(Exception, "no column id", self.save, rows, table)
        self.assertEqual(self.values(table), [])
        self.assertEqual(list(self.location(table).glob(".skep-spark-*")), [])

    def test_examples_of_the_manual(self):
        manual = (Path(__file__).parents[2] / "docs/python.md").read_text()
        examples = "\n".join(re.findall(r"```python\n(.*?)```", manual, re.DOTALL))
        exec(examples, {"spark": self.spark})  # noqa: S102
        self.assert_rows("sales.orders", [{"id": 1, "status": "sent", "day": "2026-10-01"}] * 2)

    def test_overwrite(self):
        table = self.four_files()
        self.save(self.load(table).filter("k < 2"), table, "overwrite")
        self.assertEqual(self.values(table), [0, 1])
        partitioned = self.table({"s": "string", "k": "bigint"}, partition_by=["k"])
        self.assertRaisesRegex(Exception, "only append", self.save, self.load(table), partitioned, "overwrite")
        self.save(self.load(table), partitioned)
        self.assertEqual(self.session.partitions(partitioned), ["k=0", "k=1"])
