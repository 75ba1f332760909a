"""SQL statements and their results."""

import contextlib
import math
import numbers
import sys
import threading
import warnings
import weakref
from collections.abc import Iterator, Sequence

import pyarrow as pa

from skep import _native
from skep._convert import to_array
from skep._errors import Error, invalid
from skep._interrupt import interruptible
from skep._preview import Preview
from skep._rows import Rows, TimeUnit, is_nanoseconds


class SqlWarning(UserWarning):
    """A statement ran, but something about it may need attention."""


class SqlResult(Rows):
    """The rows of a statement, in its order and in memory. A statement that returns none has no columns.

    Attributes:
        message: What the statement did, for people, such as "2 rows inserted".
        changed_rows: How many rows an INSERT, UPDATE, DELETE or MERGE has changed. None for other statements.
    """

    def __init__(self, batches: Sequence[_native.Batch], message: str, changed_rows: int | None = None) -> None:
        empty, *self._batches = map(pa.record_batch, batches)
        self.schema = empty.schema
        self.message = message
        self.changed_rows = changed_rows

    def __repr__(self) -> str:
        return super().__repr__() if self.schema.names else f"<skep.SqlResult {self.message}>"

    def _preview(self) -> Preview | None:
        return Preview(self.schema, self, sum(batch.num_rows for batch in self)) if self.schema.names else None

    def __iter__(self) -> Iterator[pa.RecordBatch]:
        return iter(self._batches)


class _Connection:
    def __init__(self, session: _native.Session) -> None:
        self.native = _native.open_sql(session)
        self.database = ""  # empty if a statement may have changed it


class Connections:
    """One SQL connection for each thread that uses a session, so that BEGIN, USE and SET concern that thread alone."""

    def __init__(self, session: _native.Session) -> None:
        self._session = session
        self._local = threading.local()
        self._all: weakref.WeakSet[_Connection] = weakref.WeakSet()

    def execute(self, statement: str, parameters: Sequence[object], timestamps: TimeUnit) -> SqlResult:
        if not hasattr(self._local, "connection"):
            self._local.connection = _Connection(self._session)
            self._all.add(self._local.connection)
        native: _native.Sql = self._local.connection.native
        self._local.connection.database = ""
        try:
            row = _parameter_row(parameters)
            nanoseconds = is_nanoseconds(timestamps)
        except Error:
            with contextlib.suppress(Error):  # fails, and so rolls an open transaction back
                native.execute("", _parameter_row(()), False)
            raise
        batches, message, changed_rows, notes = interruptible(
            lambda: native.execute(statement, row, nanoseconds), native.interrupt, until_done=True
        )
        for note in notes:
            warnings.warn(note, SqlWarning, stacklevel=3)
        return SqlResult(batches, message, changed_rows)

    def database(self) -> str:
        """Returns the calling thread's current database."""
        if not hasattr(self._local, "connection"):
            return "default"
        connection: _Connection = self._local.connection
        connection.database = connection.database or str(self.execute("SELECT current_database()", (), "us").to_arrow()[0][0])
        return connection.database

    def close(self) -> None:
        for connection in list(self._all):
            connection.native.close()


def _parameter_row(parameters: Sequence[object]) -> pa.RecordBatch:
    if isinstance(parameters, str | bytes) or not isinstance(parameters, Sequence):
        raise invalid("give the parameters as a list or tuple, with one value for each ?", field="parameters")
    arrays = []
    for number, value in enumerate(parameters, start=1):
        try:
            arrays.append(_parameter(value))
        except (pa.ArrowException, OverflowError, TypeError, ValueError) as error:
            raise invalid(f"parameter {number}: {error}", field="parameters") from error
    return pa.record_batch(arrays, names=[str(index) for index in range(len(arrays))])


def _parameter(value: object) -> pa.Array:
    pandas = sys.modules.get("pandas")  # which another thread may still be importing
    if any(value is getattr(pandas, name, None) for name in ("NA", "NaT")):
        return pa.nulls(1)
    if type(value) is int and -(2**31) <= value < 2**31:  # the type that it would have as a literal
        return pa.array([value], pa.int32())
    if isinstance(value, numbers.Real) and not isinstance(value, numbers.Integral) and math.isnan(value):
        raise ValueError('NaN may stand for a missing value; pass None for NULL, or pyarrow.scalar(float("nan"))')
    return to_array(value)
