"""`Session.write`: a frame into a table, which is created or extended in the same transaction."""

import contextlib
import time
from typing import TYPE_CHECKING, Literal, TypeAlias, get_args

import pyarrow as pa
import pyarrow.compute as pc

from skep import _hive_types
from skep._errors import AlreadyExistsError, ConflictError, NotFoundError, choose, invalid
from skep._listings import TableInfo
from skep._native import LockMode
from skep._transaction import Transaction

if TYPE_CHECKING:
    from skep._session import Session

Mode: TypeAlias = Literal["create", "append", "overwrite", "overwrite_partitions", "upsert"]

_NULL_PARTITION = {"", b"", "__HIVE_DEFAULT_PARTITION__", b"__HIVE_DEFAULT_PARTITION__"}


def write(
    session: "Session", table: str, rows: pa.RecordBatchReader, mode: Mode, on: list[str], keys: list[str], add_columns: bool
) -> int:
    choose("mode", mode, dict.fromkeys(get_args(Mode)))
    if bool(on) != (mode == "upsert"):
        raise invalid('mode="upsert" and on=, which names its key columns, go together', field="on")
    names = [name.lower() for name in rows.schema.names]
    if repeated := [name for name in names if names.count(name) > 1]:
        raise invalid(f"several columns are named {repeated[0]}, if case is ignored; rename them", column=repeated[0])
    txn, info = _begin(session, table, rows.schema, mode, keys, set(names if add_columns else ()))
    with txn:
        known = {name.lower() for name in info.columns}
        partition_by = [name.lower() for name in info.partition_by]
        if keys and keys != partition_by:
            message = f"the partition columns of {table} are {info.partition_by}; leave out partition_by, or drop the table"
            raise invalid(message, field="partition_by", table=table)
        if new := [field for field in rows.schema if field.name.lower() not in known]:
            if not add_columns:
                message = f"{table} has no column {new[0].name}; pass add_columns=True to add it"
                raise invalid(message, table=table, column=new[0].name)
            txn._add_columns(table, _hive_types.columns_of(new))
        checked = pa.RecordBatchReader.from_batches(rows.schema, (_check_partitions(batch, partition_by) for batch in rows))
        if mode == "upsert":
            return sum(txn.merge(table, checked, on=on))
        return txn._insert(table, checked, mode.startswith("overwrite"), all_partitions=mode == "overwrite")


def _begin(
    session: "Session", table: str, schema: pa.Schema, mode: Mode, keys: list[str], wanted: set[str]
) -> tuple[Transaction, TableInfo]:
    """Creates or locks the table, so that it keeps its columns. Tries again if another writer creates or alters it first."""
    deadline = time.monotonic() + session._lock_wait_ms / 1000
    while True:
        known = None
        with contextlib.suppress(NotFoundError):
            known = session.table(table).columns
        if known is not None and mode == "create":
            message = f'{table} exists; pass mode="append", "overwrite" or "upsert"'
            raise AlreadyExistsError(message, "ALREADY_EXISTS", {"name": table})
        txn = session._begin()
        try:
            if known is None:
                session._create(table, _hive_types.columns_of(schema), keys, txn_id=txn.id)
            elif wanted - {name.lower() for name in known}:
                txn.lock(table, exclusive=True)  # two writers that strengthened their locks would wait for each other
            else:
                lock = LockMode.SHARED_WRITE if mode == "append" else LockMode.EXCL_WRITE
                txn._lock(table, lock, appends_pass=not mode.startswith("overwrite"))
            return txn, session._describe(table, txn.id)
        except BaseException as error:
            txn._abort_if_open()
            if not isinstance(error, AlreadyExistsError | ConflictError) or time.monotonic() >= deadline:
                raise
        time.sleep(0.05)


def _suspects(values: pa.Array) -> list[object]:
    """The distinct values, or none if their lengths show that they are no names of the null partition."""
    if pa.types.is_string_view(values.type) or pa.types.is_binary_view(values.type):
        # Arrow's unique() takes a null view for an empty one.
        values = values.cast(pa.large_string() if pa.types.is_string_view(values.type) else pa.large_binary())
    if pa.types.is_string(values.type) or pa.types.is_large_string(values.type):
        least, most = (length.as_py() for length in pc.min_max(pc.binary_length(values)).values())
        if least is None or not any(least <= len(name) <= most for name in _NULL_PARTITION):
            return []
    return list(values.unique().to_pylist())


def _check_partitions(batch: pa.RecordBatch, keys: list[str]) -> pa.RecordBatch:
    for name, values in zip(batch.schema.names, batch.columns):
        if name.lower() in keys and (lost := _NULL_PARTITION.intersection(_suspects(values))):
            raise invalid(f"the partition column {name} would store {lost.pop()!r} as null; replace that value", column=name)
    return batch
