"""The result of a read."""

import atexit
import os
import threading
import time
import warnings
import weakref
from collections.abc import Callable, Iterable, Iterator
from typing import TYPE_CHECKING, Any, Literal, TypeAlias

import pyarrow as pa

from skep import _native
from skep._conditions import Condition
from skep._errors import Error, UnreadFileWarning, choose, invalid
from skep._preview import Preview

if TYPE_CHECKING:
    import pandas
    import polars
    from pyarrow import dataset

TimeUnit: TypeAlias = Literal["us", "ns"]

_scans: weakref.WeakSet[Any] = weakref.WeakSet()  # of `_batches`
_exiting = threading.Event()

ROW_ID = "row__id"
"""The column that `row_ids=True` adds."""


class Rows:
    """The rows of a table or split, in no defined order.

    Each use reads the files again, so the rows of a transaction must be used while it is open. Iteration yields
    `pyarrow.RecordBatch` objects, and libraries that know the Arrow PyCapsule interface accept the object itself.

    Attributes:
        schema: The columns, as a `pyarrow.Schema`.
    """

    _read_part: Callable[[list[str], list[Condition]], "Rows"] | None = None

    def __init__(self, open_reader: Callable[[], _native.Reader]) -> None:
        self._open_reader = open_reader
        self.schema: pa.Schema = pa.record_batch(open_reader().empty_batch()).schema

    def __repr__(self) -> str:
        preview = self._preview()
        return f"<skep.Rows {', '.join(self.schema.names)}>" if preview is None else preview.text()

    def _repr_html_(self) -> str | None:
        preview = self._preview()
        return None if preview is None else preview.html()

    def _preview(self) -> Preview | None:
        try:
            return Preview(self.schema, self)
        except Error:  # as after the end of the transaction
            return None

    def __iter__(self) -> Iterator[pa.RecordBatch]:
        _scans.add(scan := _batches(self._open_reader()))
        return scan

    def __arrow_c_stream__(self, requested_schema: object = None) -> object:
        return self.to_reader().__arrow_c_stream__(requested_schema)

    def to_reader(self) -> pa.RecordBatchReader:
        """Returns a stream that holds one batch in memory at a time."""
        return pa.RecordBatchReader.from_batches(self.schema, iter(self))

    def to_arrow(self) -> pa.Table:
        """Returns all rows as a pyarrow table."""
        return pa.Table.from_batches(self, self.schema)

    def to_pandas(self, **options: Any) -> "pandas.DataFrame":
        """Returns a DataFrame with Arrow dtypes, because NumPy's would turn integers with nulls into floats.

        `options` go to `pyarrow.Table.to_pandas`. Pass `types_mapper=None` for NumPy dtypes.
        """
        import pandas

        return self.to_arrow().to_pandas(**{"types_mapper": pandas.ArrowDtype, **options})

    def to_polars(self) -> "polars.DataFrame":
        """Returns all rows as a Polars DataFrame."""
        import polars

        return polars.DataFrame(self.to_arrow())

    def to_lazy_frame(self) -> "polars.LazyFrame":
        """Returns a Polars LazyFrame, which reads only the columns and, for simple filters, the rows that a query needs."""
        from skep._lazy import lazy_frame

        return lazy_frame(self)

    def to_dataset(self) -> "dataset.Dataset":
        """Returns a dataset that DuckDB scans in the same way. It has no fragments to read, so use `scanner` or `to_table`."""
        from skep._lazy import Dataset

        return Dataset(self)

    def to_parquet(self, path: str | os.PathLike[str], **options: Any) -> None:
        """Collects all rows and writes them to a Parquet file. `options` go to `pyarrow.parquet.write_table`."""
        import pyarrow.parquet

        if repeated := [name for name in self.schema.names if self.schema.names.count(name) > 1]:  # pandas and Polars refuse the file
            raise invalid(f"several columns are named {repeated[0]}; rename them with AS", column=repeated[0])
        pyarrow.parquet.write_table(self.to_arrow(), path, **options)

    def _narrow(self, columns: list[str], where: list[Condition]) -> "Rows":
        """Returns at least these columns, of at least the rows that meet the conditions."""
        return self._read_part(columns or self.schema.names[:1], where) if self._read_part else self


def read_split(split: str, *, row_ids: bool = False, timestamps: TimeUnit = "us") -> Rows:
    """Reads one result of `Transaction.splits`. It needs the table's files but no server."""
    options = _native.read_options([], [], row_ids, is_nanoseconds(timestamps))
    return Rows(lambda: _native.open_split(split, options))


def is_nanoseconds(unit: TimeUnit) -> bool:
    return choose("timestamps", unit, {"us": False, "ns": True})


def warn_unread(messages: Iterable[str]) -> None:
    for message in messages:
        warnings.warn(message, UnreadFileWarning, stacklevel=3)


def _batches(reader: _native.Reader) -> Iterator[pa.RecordBatch]:
    while not _exiting.is_set():
        batch = reader.next()
        warn_unread(reader.take_warnings())
        if batch is None:
            return
        yield pa.record_batch(batch)
    raise Error("the read was stopped, because Python is exiting")


@atexit.register
def _stop_scans() -> None:
    """Polars and Arrow read ahead on their own threads, which crash or hang an interpreter that ends beneath them."""
    _exiting.set()
    for _ in range(100 if _scans else 0):
        time.sleep(0.05)
        if not any(scan.gi_running for scan in list(_scans)):
            break
    _exiting.clear()
