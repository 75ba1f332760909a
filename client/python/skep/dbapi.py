"""A connection as PEP 249 defines it, for pandas.read_sql, Airflow's DbApiHook and other users of the DB-API.

    with skep.dbapi.connect() as connection:
        connection.cursor().execute("UPDATE sales.orders SET status = ? WHERE id = ?", ["PAID", 7])

Parameters are written `?`, and are bound as in `Session.sql`. The public compliance suite passes with `autocommit`. Where
PEP 249 leaves a choice, a connection can be closed twice, and a cursor has no `nextset` or `callproc`.
"""

import contextlib
import datetime
import itertools
import os
import re
import threading
import time
import warnings
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, Literal, NamedTuple, Self, TypeAlias, cast

import pyarrow as pa

from skep import _dbapi_changes, _dbapi_rows, _errors, _hive_types, _native, _session
from skep._convert import Converter, Data, open_data
from skep._dbapi_errors import (
    DatabaseError,
    DataError,
    Error,
    IntegrityError,
    InterfaceError,
    InternalError,
    NotSupportedError,
    OperationalError,
    ProgrammingError,
    translate,
)
from skep._dbapi_statement import Statement, converted
from skep._interrupt import interruptible
from skep._rows import TimeUnit, is_nanoseconds
from skep._sql import SqlResult, SqlWarning, _parameter_row

__all__ = [
    "BINARY",
    "DATETIME",
    "NUMBER",
    "ROWID",
    "STRING",
    "Binary",
    "Column",
    "Connection",
    "Cursor",
    "DataError",
    "DatabaseError",
    "Date",
    "DateFromTicks",
    "Error",
    "IntegrityError",
    "InterfaceError",
    "InternalError",
    "NotSupportedError",
    "OperationalError",
    "ProgrammingError",
    "Time",
    "TimeFromTicks",
    "Timestamp",
    "TimestampFromTicks",
    "Warning",
    "apilevel",
    "connect",
    "paramstyle",
    "threadsafety",
]

apilevel = "2.0"
threadsafety = 2  # threads may share a connection, but not a cursor
paramstyle = "qmark"

Warning = SqlWarning

Row: TypeAlias = tuple[Any, ...]

_NO_PARAMETERS = _parameter_row(())
_ROWS_AT_ONCE = 8192  # that a cursor turns into Python objects
_BULK_ROWS = range(1000, 250_000)  # for which `executemany` writes one Arrow batch


class _TypeObject:
    """Equals the type codes of several Hive types."""

    def __init__(self, *kinds: str) -> None:
        self._kinds = kinds

    def __eq__(self, other: object) -> bool:
        return other.partition("(")[0] in self._kinds if isinstance(other, str) else other is self

    def __hash__(self) -> int:
        return hash(self._kinds)


STRING = _TypeObject("string")
BINARY = _TypeObject("binary")
NUMBER = _TypeObject("boolean", "tinyint", "smallint", "int", "bigint", "float", "double", "decimal")
DATETIME = _TypeObject("date", "timestamp", _hive_types.ZONED_TIMESTAMP)
ROWID = _TypeObject("struct<`writeid`:bigint,`bucketid`:int,`rowid`:bigint>")

Binary = bytes
Date = datetime.date
Time = datetime.time  # Hive has no such type, so it is refused as a parameter
Timestamp = datetime.datetime


def DateFromTicks(ticks: float) -> datetime.date:
    """Returns the local date."""
    return Date(*time.localtime(ticks)[:3])


def TimeFromTicks(ticks: float) -> datetime.time:
    """Returns the local time of day."""
    return TimestampFromTicks(ticks).time()


def TimestampFromTicks(ticks: float) -> datetime.datetime:
    """Returns the local time, without a zone."""
    return Timestamp.fromtimestamp(ticks)


class Column(NamedTuple):
    """An item of `Cursor.description`. The type code is a Hive type's name; `char` and `varchar` are "string"."""

    name: str
    type_code: str
    display_size: None = None
    internal_size: None = None
    precision: int | None = None
    scale: int | None = None
    null_ok: None = None


def connect(
    endpoint: str | list[str] | os.PathLike[str] | None = None,
    *,
    database: str = "default",
    autocommit: bool = False,
    timestamps: TimeUnit = "us",
    **options: Any,
) -> "Connection":
    """Connects to a server, or opens a local warehouse. `options` are those of `skep.connect`.

    Args:
        endpoint: As for `skep.connect`, or a directory as for `skep.open_warehouse`. Write a new one as "./lake".
        database: For table names without one, until USE changes it.
        autocommit: Whether each write commits by itself.
        timestamps: With "ns", timestamps are `pandas.Timestamp` and keep their nanoseconds, which "us" refuses.
    """
    if not re.fullmatch(r"\w+", database):
        raise ProgrammingError(f"{database!r} is not the name of a database", "INVALID_REQUEST", {"field": "database"})
    try:
        with contextlib.ExitStack() as on_error:
            session = on_error.enter_context(_open_session(endpoint, options))
            connection = Connection(session, _native.open_sql(session._native), autocommit, is_nanoseconds(timestamps))
            on_error.callback(connection.close)
            session.databases()  # a wrong endpoint or credential should fail here
            connection.cursor().execute(f"USE `{database}`")
            on_error.pop_all()
            return connection
    except Error:
        raise
    except _errors.Error as error:
        raise translate(error) from error


def _open_session(place: str | list[str] | os.PathLike[str] | None, options: dict[str, Any]) -> _session.Session:
    if isinstance(place, os.PathLike):
        return _session.open_warehouse(place, **options)
    # Every endpoint has a colon. A bare name that is no directory is more likely a host without its port.
    if isinstance(place, str) and ":" not in place and ("/" in place or os.path.isdir(place)):
        return _session.open_warehouse(place, **options)
    return _session.connect(place, **options)


class Connection:
    """Made by `connect`. A `with` block commits, or rolls back on an exception, and then closes it.

    A transaction begins with the first statement that changes rows, or with BEGIN. A query before that has a snapshot
    of its own and leaves nothing open, because an open transaction holds back the cleaner, and readers such as pandas
    never commit. Any error rolls the transaction back; statements and `commit` then fail until `rollback` is called.

    A conflict is an `OperationalError` whose `__cause__` is the `ConflictError`. Threads can share a connection, and then
    share its transaction.
    """

    def __getattr__(self, name: str) -> type[Exception]:
        """The module's exceptions, as PEP 249 suggests."""
        if name in __all__ and name.endswith(("Error", "Warning")):
            return cast(type[Exception], globals()[name])
        raise AttributeError(f"a Connection has no attribute {name!r}")

    def __init__(self, session: _session.Session, sql: _native.Sql, autocommit: bool, nanoseconds: bool) -> None:
        self._session = session
        self._sql = sql
        self._autocommit = autocommit
        self._nanoseconds = nanoseconds
        self._isolation: str | None = None  # SQLAlchemy's level, if a query begins a transaction too
        self._lock = threading.RLock()
        # Only in "open" does `_sql` have a transaction. "failed" lasts until a commit or rollback. "commit failed"
        # lasts until the next statement or rollback, so that repeating the commit does not look like success.
        self._state: Literal["idle", "open", "failed", "commit failed", "closed"] = "idle"
        self._failure = Error("")  # what `commit` raises in the two failed states

    def __enter__(self) -> Self:
        self._check_open()
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        with self._lock:
            try:
                if kind is None and self._state in ("open", "failed"):
                    self.commit()
            finally:
                self._close()

    @property
    def autocommit(self) -> bool:
        """Whether a write outside BEGIN ... COMMIT commits by itself. It cannot change during a transaction."""
        return self._autocommit

    @autocommit.setter
    def autocommit(self, on: bool) -> None:
        with self._lock:
            self._check_open()
            if bool(on) != self._autocommit and self._state in ("open", "failed"):
                message = "autocommit cannot change during a transaction; call commit() or rollback() first"
                raise ProgrammingError(message, "OPERATION_NOT_ALLOWED", {"operation": "autocommit"})
            self._autocommit = bool(on)

    def cursor(self) -> "Cursor":
        """Returns a new cursor, for use by one thread."""
        self._check_open()
        return Cursor(self)

    def commit(self) -> None:
        """Commits the transaction, if there is one. Raises `OperationalError` if an error has rolled it back.

        A commit that fails with OUTCOME_UNKNOWN cannot be repeated. Once the transaction has ended, read the table to see
        whether it took effect.
        """
        with self._lock:
            self._check_open()
            if self._state in ("failed", "commit failed"):
                self._state = "commit failed"
                raise self._failure
            if self._state == "open":
                self._state = "commit failed"
                self._failure = OperationalError(
                    "the commit was interrupted; read the table to see whether it took effect", "OUTCOME_UNKNOWN"
                )
                try:
                    with self._rolling_back_on_error():
                        self._send("COMMIT")
                except Error as error:
                    self._failure = error
                    raise
                self._state = "idle"

    def rollback(self) -> None:
        """Discards the transaction, if there is one."""
        with self._lock:
            self._check_open()
            was_open, self._state = self._state == "open", "idle"
            if was_open:
                with self._rolling_back_on_error():
                    self._send("ROLLBACK")

    def close(self) -> None:
        """Closes the connection and its cursors. An open transaction is rolled back, with a warning."""
        with self._lock:
            was_open = self._state == "open"
            self._close()
        if was_open:
            warnings.warn("the open transaction was rolled back; call commit() before close()", SqlWarning, stacklevel=2)

    def _close(self) -> None:
        self._state = "closed"
        self._sql.close()
        self._session.close()

    def _check_open(self) -> None:
        if self._state == "closed":
            raise InterfaceError("the connection is closed; open another", "OPERATION_NOT_ALLOWED", {"operation": "use"})

    def _execute(self, text: str, parameters: Sequence[object]) -> SqlResult | None:
        with self._lock, self._rolling_back_on_error():
            statement = Statement(text)
            if statement.ends_transaction and not parameters:
                (self.commit if statement.keyword == "COMMIT" else self.rollback)()
                return None
            self._start_statement()
            is_isolated = statement.is_query and self._isolation is not None
            begins = (statement.may_write or is_isolated) and self._state == "idle" and not self._autocommit
            if begins:
                self._begin()
            result = self._send(text, _parameter_row(parameters))
            if statement.keyword in ("BEGIN", "START"):
                self._state = "open"
            elif statement.keyword in ("COMMIT", "ROLLBACK"):
                self._state = "idle"
            elif begins and result.schema.names and not is_isolated:  # a query after all
                self.commit()
            return result

    def _execute_many(self, text: str, parameter_sets: Iterable[Sequence[object]]) -> int:
        with self._lock:
            alone = self._autocommit and self._state in ("idle", "commit failed")
            try:
                with self._rolling_back_on_error():
                    self._start_statement()
                    statement = Statement(text)
                    if not statement.may_write:
                        raise _errors.invalid("executemany is for statements that change rows; use execute")
                    if self._state == "idle" and not alone:
                        self._begin()
                    calls = self._calls(statement, parameter_sets)
                    first = list(itertools.islice(calls, 2))
                    if alone and len(first) > 1:  # without BEGIN, a single statement can write an external table
                        self._begin()
                    counts = [call() for call in itertools.chain(first, calls)]
                    if alone:
                        self.commit()
                    return -1 if -1 in counts else sum(counts)
            finally:
                if alone and self._state != "closed":
                    self._state = "idle"

    def _calls(self, statement: Statement, parameter_sets: Iterable[Sequence[object]]) -> Iterator[Callable[[], int]]:
        """Each runs one statement, and returns the rows that it has changed."""

        def send(text: str, parameters: pa.RecordBatch) -> int:
            result = self._send(text, parameters)
            if result.schema.names:
                raise _errors.invalid("executemany would discard the rows of this query; use execute")
            return _rows_changed(result)

        plain, rest, number = statement.plain_insert(), iter(parameter_sets), 1
        # An iterator may yield the same list each time, with other values.
        rest = rest if isinstance(parameter_sets, Sequence) else (tuple(row) if type(row) is list else row for row in rest)
        while plain and len(rows := list(itertools.islice(rest, _BULK_ROWS.stop))) > 0:
            batch = self._to_batch(*plain, rows) if len(rows) >= _BULK_ROWS.start else None
            if batch is not None:
                yield partial(self._send_rows, plain[0], batch)
            else:
                yield from (partial(send, *call) for call in statement.for_each(rows, number))
            number += len(rows)
        if statement.keyword in ("UPDATE", "DELETE"):
            yield from (partial(send, *call) for call in _dbapi_changes.merged(statement, converted(rest, 1), self._column_types))
        else:
            yield from (partial(send, *call) for call in statement.for_each(rest))

    def _to_batch(self, table: str, listed: list[str] | None, width: int, rows: Sequence[object]) -> pa.RecordBatch | None:
        types = self._column_types(table)
        columns = {name: types[name] for name in listed or types if name in types}
        return _dbapi_rows.to_batch(table, columns, rows) if len(columns) == len(listed or types) == width else None

    def _column_types(self, table: str) -> dict[str, str]:
        rows = self._send(f"DESCRIBE {table}").to_arrow().to_pylist()
        return {row["col_name"]: row["data_type"] for row in rows if row["data_type"]}

    def _send_rows(self, table: str, batch: pa.RecordBatch) -> int:
        return interruptible(lambda: self._sql.insert(table, batch), self._sql.interrupt, until_done=True)

    def _insert(self, table: str, data: Data) -> int:
        """One statement that appends the rows as `Transaction.insert` does. `table` is a name as SQL has it."""
        with self._lock, self._rolling_back_on_error():
            self._start_statement()
            if self._state == "idle" and not self._autocommit:
                self._begin()
            converter = Converter(table, self._column_types(table))
            batches = open_data(data).read_all().combine_chunks().to_batches()
            return sum(self._send_rows(table, converter.batch(batch)) for batch in batches)

    def _start_statement(self) -> None:
        self._check_open()
        if self._state == "failed":
            message = "the transaction was rolled back after an error; call rollback() before the next statement"
            raise ProgrammingError(message, "OPERATION_NOT_ALLOWED", {"operation": "execute"})
        if self._state == "commit failed":
            self._state = "idle"

    def _begin(self) -> None:
        self._state = "open"
        self._send(f"BEGIN ISOLATION LEVEL {self._isolation or 'SNAPSHOT'}")

    def _send(self, text: str, parameters: pa.RecordBatch = _NO_PARAMETERS) -> SqlResult:
        batches, message, changed_rows, notes = interruptible(
            lambda: self._sql.execute(text, parameters, self._nanoseconds), self._sql.interrupt, until_done=True
        )
        for note in notes:
            warnings.warn(note, SqlWarning, stacklevel=4)
        return SqlResult(batches, message, changed_rows)

    @contextlib.contextmanager
    def _rolling_back_on_error(self) -> Iterator[None]:
        """Also for errors that `_sql` has not seen, such as Ctrl-C or one in the caller's iterator."""
        try:
            yield
        except BaseException as error:
            if self._state == "open":
                self._state = "failed"
                cause = str(error) or type(error).__name__
                message = f"nothing was committed: the transaction was rolled back after an error: {cause}"
                self._failure = OperationalError(message, "TXN_ABORTED")
                self._failure.__cause__ = error
            with contextlib.suppress(_errors.Error):  # the server aborts it when its lease ends
                self._sql.execute("ROLLBACK", _NO_PARAMETERS, False)
            if isinstance(error, _errors.Error) and not isinstance(error, Error):
                raise translate(error) from error
            raise


class Cursor:
    """Runs statements and holds the last result, in memory. Its rows can still be fetched after a commit or rollback.

    Attributes:
        description: The result's columns, or None if the statement returns no rows.
        rowcount: The rows that a query returned, or that INSERT, UPDATE, DELETE or MERGE changed. Otherwise -1.
        arraysize: The default of `fetchmany`.
    """

    lastrowid = None

    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self.arraysize = 1
        self.description: tuple[Column, ...] | None = None
        self.rowcount = -1
        self._closed = False
        self._rows: deque[Row] = deque()
        self._rest: pa.Table | None = None  # what follows `_rows`

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Row:
        row = self.fetchone()
        if row is None:
            raise StopIteration
        return row

    def close(self) -> None:
        """Frees the result. The transaction goes on."""
        self._closed = True
        self._rows, self._rest = deque(), None

    def execute(self, operation: str, parameters: Sequence[object] | None = None) -> Self:
        """Runs one statement, in which each `?` stands for the next of `parameters`."""
        self._reset()
        if parameters is None or (isinstance(parameters, Mapping) and not parameters):
            parameters = ()
        result = self.connection._execute(operation, parameters)
        if result is not None and result.schema.names:
            self._rest = result.to_arrow()
            self.description = tuple(map(_describe, result.schema))
            self.rowcount = self._rest.num_rows
        elif result is not None:
            self.rowcount = _rows_changed(result)
        return self

    def executemany(self, operation: str, seq_of_parameters: Iterable[Sequence[object]]) -> Self:
        """Runs a write for each set of parameters, in one transaction, also with autocommit.

        An INSERT INTO whose placeholders are all in one row of VALUES adds thousands of rows with each statement, and so
        with each delta. It is fastest if the values have their columns' types.

        An UPDATE or DELETE without subqueries runs for hundreds of rows with each statement if its WHERE consists of simple
        comparisons joined by AND, and one of them is `column = ?` on an integer, string or date column that it does not set.
        The result is that of running them in order.

        Any other write, such as one with a `?` in PARTITION, runs once for each row, and a transaction can write to a table
        4,096 times.
        """
        self._reset()
        self.rowcount = self.connection._execute_many(operation, seq_of_parameters)
        return self

    def fetchone(self) -> Row | None:
        """Returns the next row, or None after the last."""
        if self._rows and self.connection._state != "closed":
            return self._rows.popleft()
        rows = self.fetchmany(1)
        return rows[0] if rows else None

    def fetchmany(self, size: int | None = None) -> list[Row]:
        """Returns up to `size` rows, by default `arraysize`."""
        self._check_open()
        size = self.arraysize if size is None else size
        if self._rest is None:
            raise ProgrammingError("there is no result to fetch; execute a query first", "OPERATION_NOT_ALLOWED")
        if size < 0:
            raise ProgrammingError(f"cannot fetch {size} rows; use fetchall", "INVALID_REQUEST", {"field": "size"})
        while len(self._rows) < size and self._rest.num_rows > 0:
            part = self._rest.slice(0, _ROWS_AT_ONCE)
            self._rows.extend(zip(*map(_to_python, part.column_names, part.columns)))
            self._rest = self._rest.slice(part.num_rows)
        if size < len(self._rows):
            return [self._rows.popleft() for _ in range(size)]
        rows, self._rows = list(self._rows), deque()
        return rows

    def fetchall(self) -> list[Row]:
        """Returns the remaining rows."""
        return self.fetchmany(max(self.rowcount, 0))

    def setinputsizes(self, sizes: object) -> None:
        """Does nothing, as PEP 249 allows."""

    def setoutputsize(self, size: int, column: int | None = None) -> None:
        """Does nothing, as PEP 249 allows."""

    def _check_open(self) -> None:
        self.connection._check_open()
        if self._closed:
            raise InterfaceError("the cursor is closed; open another", "OPERATION_NOT_ALLOWED", {"operation": "use"})

    def _reset(self) -> None:
        self._check_open()
        self.description, self.rowcount = None, -1
        self._rows, self._rest = deque(), None


def _describe(field: pa.Field) -> Column:
    digits = (field.type.precision, field.type.scale) if pa.types.is_decimal(field.type) else (None, None)
    return Column(field.name, _hive_types.name_of(field.type, field.name), None, None, *digits)


def _rows_changed(result: SqlResult) -> int:
    return -1 if result.changed_rows is None else result.changed_rows


def _to_python(name: str, values: pa.ChunkedArray) -> list[Any]:
    try:
        return _dbapi_rows.to_python(values)
    except (OverflowError, ValueError) as error:
        message = f"Python cannot hold a value of column {name}: {error}; CAST it to a string"
        raise DataError(message, "VALUE_OUT_OF_RANGE", {"column": name}) from error
