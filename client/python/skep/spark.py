"""A PySpark data source for Skep's tables. Every executor needs this package and the warehouse's mounts.

    skep.spark.register(spark)
    orders = spark.read.format("skep").load("sales.orders")
    orders.write.format("skep").mode("append").save("sales.archive")
"""

import json
import os
import shutil
import uuid
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

import pyarrow as pa
from pyspark.sql import DataFrame, SparkSession
from pyspark.sql.datasource import (
    DataSource,
    DataSourceArrowWriter,
    DataSourceReader,
    InputPartition,
    WriterCommitMessage,
)
from pyspark.sql.pandas.types import from_arrow_schema, to_arrow_schema
from pyspark.sql.types import StructType

import skep
from skep._convert import Converter
from skep._errors import invalid

__all__ = ["SkepDataSource", "read", "register"]

_SPLIT_BYTES = 128 << 20


def register(spark: SparkSession) -> None:
    """Makes the format "skep" known to a Spark session."""
    spark.dataSource.register(SkepDataSource)


def read(
    spark: SparkSession,
    txn: skep.Transaction,
    table: str,
    *,
    columns: Sequence[str] | None = None,
    where: Sequence[skep.Condition] = (),
    split_bytes: int = _SPLIT_BYTES,
) -> DataFrame:
    """Returns a DataFrame of the transaction's snapshot. Its files are safe from cleaning while `txn` is open."""
    register(spark)
    plan = _Plan.make(txn, table, columns, where, split_bytes)
    return spark.read.format("skep").schema(plan.schema).option("splits", json.dumps(plan.splits)).load(table)


class SkepDataSource(DataSource):
    """The format "skep". The path is the table's name, and docs/python.md lists the options."""

    _plan: "_Plan | None" = None

    @classmethod
    def name(cls) -> str:
        return "skep"

    def schema(self) -> StructType:
        # Spark calls this once in load() and keeps the object, so every action on the DataFrame has this snapshot.
        self._plan = self._make_plan(json.loads(self.options.get("columns", "null")))
        return self._plan.schema

    def reader(self, schema: StructType) -> DataSourceReader:
        if "splits" in self.options:
            return _Reader(json.loads(self.options["splits"]), schema)
        return _Reader((self._plan or self._make_plan(schema.names)).splits, schema)

    def writer(self, schema: StructType, overwrite: bool) -> DataSourceArrowWriter:
        with skep.connect(self.options.get("endpoint"), agent="spark") as session:
            table = session.table(_table_name(self.options))
        if overwrite and table.partition_by:
            raise invalid(f"{table.name} is partitioned, so Spark can only append to it", table=table.name)
        # Refuses unknown columns and the wrong kind of timestamp before the job runs.
        Converter(table.name, table.columns).batch(pa.RecordBatch.from_pylist([], _arrow_schema(schema)))
        staging = os.path.join(self.options.get("staging", table.location), f".skep-spark-{uuid.uuid4().hex}")
        os.mkdir(staging)
        return _Writer(session.endpoint, table.name, _arrow_schema(schema), overwrite, staging)

    def _make_plan(self, columns: Sequence[str] | None) -> "_Plan":
        where = json.loads(self.options.get("where", "[]"))
        split_bytes = int(self.options.get("split_bytes", _SPLIT_BYTES))
        session = skep.connect(self.options.get("endpoint"), agent="spark")
        with session, session.transaction(read_only=True) as txn:
            return _Plan.make(txn, _table_name(self.options), columns, where, split_bytes)


@dataclass
class _Plan:
    schema: StructType
    splits: list[str]

    @staticmethod
    def make(
        txn: skep.Transaction, table: str, columns: Sequence[str] | None, where: Sequence[skep.Condition], size: int
    ) -> "_Plan":
        schema = from_arrow_schema(txn.read(table, columns=columns).schema, prefer_timestamp_ntz=True)
        return _Plan(schema, txn.splits(table, columns=columns, where=where, split_bytes=size))


class _Reader(DataSourceReader):
    # There is no pushFilters on purpose. Spark 4.3 keeps the partitions of a filtered scan and reuses them for later
    # unfiltered scans of the same DataFrame, which then miss rows.

    def __init__(self, splits: list[str], schema: StructType) -> None:
        self._splits = splits
        self._schema = _arrow_schema(schema)

    def partitions(self) -> list[InputPartition]:
        return [InputPartition(split) for split in self._splits] or [InputPartition(None)]  # Spark needs one

    def read(self, partition: InputPartition) -> Iterator[pa.RecordBatch]:
        if partition.value is None:
            return
        for batch in skep.read_split(partition.value):
            yield batch.rename_columns(self._schema.names).cast(self._schema)


@dataclass
class _StagedFile(WriterCommitMessage):
    path: str


@dataclass
class _Writer(DataSourceArrowWriter):
    """Each task attempt stages a file of its own, and the commit inserts those of the attempts that Spark accepted."""

    endpoint: str
    table: str
    schema: pa.Schema
    overwrite: bool
    staging: str

    def write(self, iterator: Iterator[pa.RecordBatch]) -> _StagedFile:
        path = os.path.join(self.staging, f"{uuid.uuid4().hex}.arrow")
        # The file format's footer makes a truncated file an error, which the stream format would not.
        with pa.ipc.new_file(path, self.schema, options=pa.ipc.IpcWriteOptions(compression="lz4")) as file:
            for batch in iterator:
                file.write_batch(batch.cast(self.schema))
        return _StagedFile(path)

    def commit(self, messages: list[_StagedFile]) -> None:
        try:
            rows = pa.RecordBatchReader.from_batches(self.schema, _staged_batches(messages))
            with skep.connect(self.endpoint, agent="spark") as session, session.transaction() as txn:
                txn.insert(self.table, rows, overwrite=self.overwrite)
        finally:
            self.abort(messages)

    def abort(self, messages: Sequence[_StagedFile | None]) -> None:
        shutil.rmtree(self.staging, ignore_errors=True)


def _staged_batches(files: list[_StagedFile]) -> Iterator[pa.RecordBatch]:
    for staged in files:
        with pa.OSFile(staged.path) as source:
            file = pa.ipc.open_file(source)
            for index in range(file.num_record_batches):
                yield file.get_batch(index)


def _arrow_schema(schema: StructType) -> pa.Schema:
    return to_arrow_schema(schema, timezone="UTC")


def _table_name(options: Mapping[str, str]) -> str:
    if "path" not in options:
        raise invalid('name the table in load() or save(), as in load("sales.orders")', field="path")
    return options["path"]
