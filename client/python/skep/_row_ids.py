"""Finds the rows that the caller names by their ids."""

import pyarrow as pa
import pyarrow.compute as pc

from skep._errors import ConflictError, invalid
from skep._native import Batch
from skep._rows import ROW_ID

_KEYS = {"writeid": pa.int64(), "bucketid": pa.int32(), "rowid": pa.int64(), "partition": pa.string()}


def ids_of(rows: pa.Table) -> pa.RecordBatch:
    """Returns the parts of the ids as columns."""
    if ROW_ID not in rows.column_names:
        raise invalid(f"the rows have no column {ROW_ID}; read them with row_ids=True", column=ROW_ID)
    try:
        # By name, because a DataFrame may have reordered or widened the fields.
        parts = {name: pc.struct_field(rows[ROW_ID], name).cast(kind) for name, kind in _KEYS.items()}
        for name in ("tableid", "numbering"):  # ids from SQL lack them
            if rows[ROW_ID].type.get_field_index(name) >= 0:
                parts[name] = pc.struct_field(rows[ROW_ID], name).cast(pa.int64())
    except (pa.ArrowException, TypeError) as error:
        raise invalid(f"column {ROW_ID} does not hold row ids: {error}", column=ROW_ID) from None
    if any(part.null_count > 0 for part in parts.values()):
        raise invalid(f"column {ROW_ID} has nulls; new rows must be inserted", column=ROW_ID)
    return pa.record_batch({name: part.combine_chunks() for name, part in parts.items()})


def locate(table: str, wanted: pa.RecordBatch, table_id: int, numbering: int, found: list[Batch]) -> list[tuple[pa.RecordBatch, pa.Array]]:
    """Returns the result of `find_rows` as batches with their ids, each with the rows' positions in `wanted`.

    Refuses ids from another table or from before a rebalance, which name unrelated rows. Raises ConflictError if a row is
    gone. Updating it would otherwise bring it back or duplicate it.
    """
    if (row := _first_unlike(wanted, "tableid", table_id)) >= 0:
        raise invalid(
            f"the {ROW_ID} of row {row} is not from {table}, but from another table or a dropped one of that name; "
            f"read the rows from {table}, or use merge to match them by a key",
            table=table,
            column=ROW_ID,
        )
    if _first_unlike(wanted, "numbering", numbering) >= 0:
        message = f"the row ids are from before a rebalance or promotion of {table}, or from another server; read the rows again"
        raise ConflictError(message, "WRITE_CONFLICT", {"table": table})
    batches = list(map(pa.record_batch, found))
    if (missing := len(wanted) - sum(map(len, batches))) > 0:
        message = f"{missing} of the rows were updated or deleted in {table} since they were read; read them again"
        raise ConflictError(message, "WRITE_CONFLICT", {"table": table})
    ids = wanted.to_struct_array()
    return [(batch.set_column(batch.num_columns - 1, ROW_ID, ids.take(batch[ROW_ID])), batch[ROW_ID]) for batch in batches]


def _first_unlike(ids: pa.RecordBatch, field: str, value: int) -> int:
    """Returns the number of the first id whose field has another value, or -1."""
    return int(pc.index(pc.equal(ids[field], value), False).as_py()) if field in ids.column_names else -1
