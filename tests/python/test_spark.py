"""The data source on a Spark cluster with two executor processes."""

import datetime
import json
import os
import re
import signal
from pathlib import Path

import skep
import skep.spark
from harness import ALL_TYPES, ALL_VALUES, wait_for
from package_test import PackageTest
from pyspark import TaskContext
from pyspark.sql import SparkSession
from spark_cluster import spark_cluster


class Spark(PackageTest):
    spark: SparkSession

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.spark = cls.enterClassContext(spark_cluster(cls.home, cls.env))

    def four_files(self):
        table = self.table({"k": "bigint", "s": "string"})
        for key in range(4):
            self.append(table, {"k": [key]})
        return table

    def load(self, table, **options):
        return self.spark.read.format("skep").options(**options).load(table)

    def save(self, frame, table, mode="append", **options):
        frame.write.format("skep").mode(mode).options(**options).save(table)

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

    def test_a_snapshot_outlasts_a_compaction_for_its_time(self):
        table = self.four_files()
        frame = self.load(table)
        [compaction] = self.session.compact(table)
        self.assertEqual(self.keys(frame), [0, 1, 2, 3])
        self.assertEqual(self.session.compaction(compaction.id).state, "ready_for_cleaning")
        table = self.four_files()
        self.load(table, snapshot_seconds=1)
        [compaction] = self.session.compact(table)
        wait_for(lambda: self.session.compaction(compaction.id).state == "succeeded", "the cleaner")

    def test_a_table_that_was_read_can_be_replaced(self):
        table = self.four_files()
        self.load(table)
        self.ctl("sql", f"DROP TABLE {table} PURGE; CREATE TABLE {table} (k INT); INSERT INTO {table} VALUES (7)")
        self.assertEqual(self.keys(self.load(table)), [7])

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
        self.assertEqual([Path(name).name for name in self.data_files(self.location(table))], ["bucket_00000", "bucket_00001"])

    def test_failed_job_or_commit_leaves_nothing(self):
        table = self.table({"k": "tinyint"})
        rows = self.spark.range(200, numPartitions=4)
        failing_task = rows.selectExpr("if(id < 150, 1, raise_error('bad row')) AS k")
        self.assertRaisesRegex(Exception, "bad row", self.save, failing_task, table)
        self.assertRaisesRegex(Exception, "1(28|50) does not fit tinyint", self.save, rows.toDF("k"), table)
        self.assertRaisesRegex(Exception, "no column id", self.save, rows, table)
        self.assertEqual(self.values(table), [])
        self.assertEqual(list(self.location(table).rglob("bucket_*")), [])
        self.assertEqual(self.session.transactions(table), [])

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
        self.assertRaisesRegex(Exception, "partitionOverwriteMode", self.save, self.load(table), partitioned, "overwrite")
        self.save(self.load(table), partitioned)
        self.assertEqual(self.session.partitions(partitioned), ["k=0", "k=1"])
        one = self.spark.createDataFrame([("new", 1)], "s string, k long")
        self.save(one, partitioned, "overwrite", partitionOverwriteMode="dynamic")
        self.assert_rows(partitioned, [{"s": None, "k": 0}, {"s": "new", "k": 1}])
        self.save(one, partitioned, "overwrite", partitionOverwriteMode="static")
        self.assert_rows(partitioned, [{"s": "new", "k": 1}])

    def test_a_stream_commits_each_batch_once(self):
        table, source, checkpoint = self.table({"k": "bigint"}), self.home / "source", self.home / "checkpoint"
        source.mkdir()

        def run(*keys):
            for key in keys:
                (source / f"{key}.json").write_text(json.dumps({"k": key}))
            rows = self.spark.readStream.schema("k long").option("maxFilesPerTrigger", 1).json(str(source))
            sink = rows.writeStream.format("skep").option("checkpointLocation", str(checkpoint))
            sink.trigger(availableNow=True).start(table).awaitTermination()

        run(1, 2)
        self.assertEqual(self.values(table), [1, 2])
        # As after a crash between Skep's commit and Spark's.
        for path in (checkpoint / "commits").glob("*1*"):
            path.unlink()
        run(3)
        self.assertEqual(self.values(table), [1, 2, 3])
        self.assertEqual((len(self.entries(table)), self.session.transactions(table)), (3, []))


class KilledDriver(PackageTest):
    def test_only_an_aborted_write_is_left(self):
        table = self.table({"k": "bigint"})
        driver = self.start_python(f"""
            import os, time
            from pyspark import TaskContext
            from spark_cluster import spark_cluster

            def stall_second_task(batches):
                yield from batches
                time.sleep(20 * TaskContext.get().partitionId())

            with spark_cluster("{self.home}", os.environ, "local[2]") as spark:
                print(spark.sparkContext._gateway.proc.pid, flush=True)
                rows = spark.range(100, numPartitions=2).toDF("k").mapInArrow(stall_second_task, "k long")
                rows.write.format("skep").mode("append").save("{table}")""")
        jvm = next(int(line) for line in driver.stdout if line.strip().isdigit())
        wait_for(lambda: list(self.location(table).rglob("bucket_00000")), "the first task")
        [txn] = self.session.transactions(table)
        os.kill(jvm, signal.SIGKILL)
        wait_for(lambda: not list(self.location(table).rglob("bucket_00000")), "the removal of its file")
        wait_for(lambda: not self.session.transactions(table), f"the end of transaction {txn.id}")
        self.assertEqual(self.values(table), [])
