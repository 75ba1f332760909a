"""Transactions: reads and write statements."""

import contextlib
import functools
import itertools
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Literal, NamedTuple, Self, TypeVar, cast

import pyarrow as pa

from skep import _as_of, _conditions, _native, _row_ids
from skep._as_of import AsOf
from skep._conditions import Condition
from skep._convert import Converter, Data, open_data, to_array
from skep._errors import Error, InvalidArgumentError, choose, invalid
from skep._hive_types import ZONED_TIMESTAMP
from skep._interrupt import interruptible
from skep._listings import TableInfo
from skep._native import LockMode, Matched, WriteKind
from skep._rows import ROW_ID, Rows, TimeUnit, is_nanoseconds, read_split, warn_unread

T = TypeVar("T")
State = Literal["open", "committed", "aborted", "unknown"]

# Other libraries compare these as Skep does, unlike floats with their NaN and text of a fixed length.
_PLAIN_TYPES = ("tinyint", "smallint", "int", "bigint", "string", "date", "timestamp", ZONED_TIMESTAMP)
_CHANGE_SPLIT_BYTES = 8 << 20  # the rows of one split are in memory while they are changed


class MergeResult(NamedTuple):
    """The numbers of rows that `Transaction.merge` has changed."""

    inserted: int
    updated: int
    deleted: int


class Transaction:
    """One snapshot of all tables, and writes that become visible together. Made by `Session.transaction`.

    As a context manager it commits if the block succeeds and aborts if it raises. After a statement has failed while
    writing, the transaction can only abort. Ctrl-C during a wait for a lock aborts it.

    Attributes:
        id: The transaction's id, as the listings show it.
    """

    def __init__(
        self,
        native: _native.Transaction,
        describe: Callable[[str, int, AsOf | None], TableInfo],
        qualify: Callable[[str], str],
        read_only: bool,
        lock_wait_ms: int,
        blocks: dict["Transaction", int],
        cache: _native.ReadCache | None,
    ) -> None:
        self._cache = cache
        self._blocks = blocks  # the session's open `with` blocks, and their threads
        self._native = native
        self._describe = describe
        self._qualify = qualify
        self._added: dict[str, dict[str, str]] = {}  # columns by table, of which the server learns at the commit
        self._read_only = read_only
        self._lock_wait_ms = lock_wait_ms
        self._locked: set[tuple[str, LockMode, bool]] = set()
        self._abort_called = False
        self.id: int = native.id()

    def __repr__(self) -> str:
        return f"<skep.Transaction {self.id} {self.state}>"

    def __enter__(self) -> Self:
        self._blocks[self] = threading.get_ident()
        return self

    def __exit__(self, error_type: type[BaseException] | None, *_: object) -> None:
        self._blocks.pop(self, None)
        try:
            if error_type is None and not self._abort_called:
                self.commit()
        finally:
            self._abort_if_open()

    @property
    def state(self) -> State:
        """The state as far as this process knows. It is "unknown" after an `OutcomeUnknownError`."""
        return cast(State, self._native.state().name.lower())

    def commit(self) -> None:
        """Makes all writes visible at once. Raises `ConflictError` if the transaction lost and must be rerun."""
        self._native.commit()

    def abort(self) -> None:
        """Discards all writes. A `with` block then ends without a commit."""
        self._abort_called = True
        self._native.abort()

    def lock(self, table: str, *, exclusive: bool = False) -> None:
        """Keeps other writers out of the table until the transaction ends, and waits for those that are in it.

        Before the first read or write, this also moves the snapshot past their commits. Updates, deletes and merges
        lock by themselves; call this if a plain read comes before them. `exclusive` also excludes read locks.
        """
        self._lock(self._qualify(table), LockMode.EXCLUSIVE if exclusive else LockMode.EXCL_WRITE, appends_pass=False)

    def read(
        self,
        table: str,
        *,
        columns: Sequence[str] | None = None,
        where: Sequence[Condition] = (),
        row_ids: bool = False,
        timestamps: TimeUnit = "us",
        as_of: AsOf | None = None,
    ) -> Rows:
        """Reads the snapshot, with this transaction's own writes.

        Args:
            columns: By default all, with the partition columns last.
            where: Conditions that must all hold.
            row_ids: Adds the column `row__id` for `update_rows` and `delete_rows`. Like SELECT FOR UPDATE, this locks
                the table's rows unless the transaction is read-only.
            timestamps: "us" refuses values with nanoseconds, and "ns" those outside the years 1677 to 2262.
            as_of: Reads a past version instead, or the state at a time that has a time zone.
        """
        table = self._qualify(table)
        if row_ids and as_of is not None:
            raise invalid("past rows cannot be changed; leave out row_ids", field="row_ids")
        if row_ids and not self._read_only:
            self._lock_rows(table, where)
        options = self._read_options(table, columns, where, row_ids, timestamps, as_of=as_of)
        rows = Rows(lambda: self._native.read(table, options, self._cache))
        where = list(where)

        def read_part(names: list[str], more: list[Condition]) -> Rows:
            types = self._describe(table, self.id, as_of).columns
            more = [condition for condition in more if types[condition[0]] in _PLAIN_TYPES]
            return self.read(table, columns=names, where=[*where, *more], timestamps=timestamps, as_of=as_of)

        rows._read_part = None if row_ids else read_part
        return rows

    def splits(
        self,
        table: str,
        *,
        columns: Sequence[str] | None = None,
        where: Sequence[Condition] = (),
        split_bytes: int = 128 << 20,
        as_of: AsOf | None = None,
    ) -> list[str]:
        """Divides a read into parts of about `split_bytes` of files, for `skep.read_split` in any process.

        Keep the transaction open until they are read, or a compaction may remove their files.
        """
        table = self._qualify(table)
        splits, unread = self._native.splits(table, self._read_options(table, columns, where, as_of=as_of), split_bytes)
        warn_unread(unread)
        return splits

    def insert(self, table: str, data: Data, *, overwrite: bool = False) -> int:
        """Appends rows and returns their number. Columns are matched by name, and absent ones get their DEFAULT or null.

        `overwrite` replaces the partitions that the rows belong to, or the whole table if it has no partitions.

        As in Hive, an empty string in a partition column becomes null. From pandas, NaN becomes null unless the column has
        an Arrow dtype, named index levels become columns, and an unnamed index is dropped. A `pandas.Timestamp` keeps its
        nanoseconds, also inside lists and dicts.
        """
        return self._insert(self._qualify(table), open_data(data), overwrite)

    def _insert(self, table: str, rows: pa.RecordBatchReader, overwrite: bool, *, all_partitions: bool = False) -> int:
        count = 0
        with self._statement(table, WriteKind.OVERWRITE if overwrite else WriteKind.INSERT) as writer:
            if all_partitions:
                writer.truncate_all(self._native, table)
            for batch in self._converter(table).batches(rows):
                writer.insert(batch)
                count += len(batch)
        return count

    def delete(self, table: str, *, where: Sequence[Condition]) -> int:
        """Deletes the rows that meet all conditions and returns their number. `where=[]` deletes every row."""
        table = self._qualify(table)
        self._lock_rows(table, where)
        return self._delete(table, self._matching(table, [], where))

    def delete_rows(self, table: str, rows: Data) -> int:
        """Deletes rows that were read from this table with `row_ids=True`, and returns their number.

        The ids are checked as in `update_rows`.
        """
        table = self._qualify(table)
        given = open_data(rows).read_all()
        if len(given) == 0:
            return 0
        wanted = _row_ids.ids_of(given)
        self._lock(table)
        return self._delete(table, [batch for batch, _ in self._find(table, [], wanted)])

    def update(self, table: str, values: Mapping[str, object], *, where: Sequence[Condition]) -> int:
        """Sets columns to constants in the rows that meet all conditions, and returns the number of rows.

        The constants are Python values or pyarrow scalars, and a map needs a scalar. The update is refused if the timestamps
        that it has to read include both nanoseconds and years outside 1677 to 2262.
        """
        table = self._qualify(table)
        self._lock_rows(table, where)
        converter = Converter(table, columns := self._columns(table))
        constants = {name: converter.column(name, to_array(value)) for name, value in values.items()}
        found = self._matching(table, _other_columns(table, columns, constants), where)
        return self._update(table, pa.table(constants), ((batch, pa.repeat(0, len(batch))) for batch in found))

    def update_rows(self, table: str, rows: Data) -> int:
        """Writes back rows that were read from this table with `row_ids=True`, and returns their number.

        The columns of `rows` are set, and the others keep their values.

        The ids of another table are refused. Ids from before a rebalance of any partition raise `ConflictError`, as do ids
        that were read from a replica before its promotion. These checks use the fields `tableid` and `numbering`, which
        SQL's `ROW__ID` lacks.
        """
        table = self._qualify(table)
        given = open_data(rows).read_all()
        if len(given) == 0:
            return 0
        wanted = _row_ids.ids_of(given)
        self._lock(table)
        converter = Converter(table, columns := self._columns(table))
        names = [name for name in given.column_names if name != ROW_ID]
        new = pa.table({name: converter.column(name, given[name].combine_chunks()) for name in names})
        kept = _other_columns(table, columns, names)
        return self._update(table, new, self._find(table, kept, wanted))

    def merge(
        self,
        table: str,
        data: Data,
        *,
        on: str | Sequence[str],
        when_matched: Literal["update", "delete", "ignore"] = "update",
        insert_unmatched: bool = True,
    ) -> MergeResult:
        """Merges rows into the table by the key columns `on`. An update sets the columns that `data` has."""
        table = self._qualify(table)
        action = choose("when_matched", when_matched, {member.name.lower(): member for member in Matched})
        rows = open_data(data).read_all()
        self._lock(table)
        # In one piece, so that the converted rows have one schema.
        converter = self._converter(table)
        source = [converter.batch(batch) for batch in rows.combine_chunks().to_batches()]
        keys = list(map(converter.name, as_list(on)))
        return MergeResult(*self._wait(lambda: self._native.merge(table, source, keys, action, insert_unmatched)))

    def _add_columns(self, table: str, columns: list[tuple[str, str]]) -> None:
        self.lock(table, exclusive=True)
        self._native.add_columns(table, columns)
        self._added[table] = dict(columns)

    def _lock(self, table: str, mode: LockMode = LockMode.EXCL_WRITE, *, appends_pass: bool = True) -> None:
        if (table, mode, appends_pass) not in self._locked:
            self._wait(lambda: self._native.lock(table, mode, appends_pass, self._lock_wait_ms))
            self._locked.add((table, mode, appends_pass))

    def _lock_rows(self, table: str, where: Sequence[Condition]) -> None:
        """The commit conflicts if the snapshot misses a row that this has waited for and that meets the conditions."""
        self._lock(table)
        self._native.check_missed_rows(table, self._read_options(table, None, where))

    def _abort_if_open(self) -> None:
        # A failure here must not hide the error that led here. The lease ends the transaction anyway.
        with contextlib.suppress(Error):
            if self.state == "open":
                self._native.abort()

    def _wait(self, call: Callable[[], T]) -> T:
        return interruptible(call, cancel=self._abort_if_open)

    def _columns(self, table: str) -> dict[str, str]:
        return self._describe(table, self.id, None).columns | self._added.get(table, {})

    def _converter(self, table: str) -> Converter:
        return Converter(table, self._columns(table))

    def _read_options(
        self,
        table: str,
        columns: Sequence[str] | None,
        where: Sequence[Condition],
        row_ids: bool = False,
        timestamps: TimeUnit = "us",
        *,
        as_of: AsOf | None = None,
    ) -> _native.ReadOptions:
        if columns is not None and len(columns) == 0:
            raise invalid("columns is empty; pass None to read all columns", field="columns")
        if as_of is not None:
            _as_of.check(as_of)
        conditions = _conditions.translate(where, self._describe(table, self.id, as_of).columns) if where else []
        options = _native.read_options(as_list(columns or []), conditions, row_ids, is_nanoseconds(timestamps))
        if as_of is not None:
            _as_of.apply(as_of, options)
        return options

    def _at_least_one(self, table: str, columns: list[str]) -> list[str]:
        """A reader needs a column, so without any this takes one whose values always fit."""
        types = self._columns(table)
        return columns or [min(types, key=lambda name: "timestamp" in types[name])]

    def _matching(self, table: str, columns: list[str], where: Sequence[Condition]) -> Iterator[pa.RecordBatch]:
        """Yields the rows with their ids. Their files are chosen before the caller writes any."""
        columns = self._at_least_one(table, columns)
        for split in self.splits(table, columns=columns, where=where, split_bytes=_CHANGE_SPLIT_BYTES):
            yield from _with_exact_timestamps(functools.partial(_read_with_ids, split))

    def _find(self, table: str, columns: list[str], wanted: pa.RecordBatch) -> list[tuple[pa.RecordBatch, pa.Array]]:
        found = _with_exact_timestamps(lambda unit: self._native.find_rows(table, columns, wanted, is_nanoseconds(unit), self._cache))
        return _row_ids.locate(table, wanted, *found)

    @contextlib.contextmanager
    def _statement(self, table: str, kind: WriteKind) -> Iterator[_native.Writer]:
        with contextlib.closing(self._wait(lambda: self._native.write(table, kind))) as writer:
            yield writer
            writer.finish()

    def _delete(self, table: str, found: Iterable[pa.RecordBatch]) -> int:
        count = 0
        if (batches := _unless_empty(found)) is not None:
            with self._statement(table, WriteKind.DELETE) as writer:
                for batch in batches:
                    _delete_batch(writer, batch)
                    count += len(batch)
        return count

    def _update(self, table: str, new: pa.Table, found: Iterable[tuple[pa.RecordBatch, pa.Array]]) -> int:
        """Replaces old rows. Each batch of them comes with the positions of its new values in `new`."""
        changed = {name.lower() for name in new.column_names}
        count = 0
        if (pairs := _unless_empty(found)) is not None:
            with self._statement(table, WriteKind.UPDATE) as writer:
                for old, positions in pairs:
                    _delete_batch(writer, old)
                    rows = new.take(positions)
                    for name in old.schema.names:
                        if name != ROW_ID and name not in changed:
                            rows = rows.append_column(name, old[name])
                    for batch in rows.to_batches():
                        writer.insert(batch)
                    count += len(old)
        return count


def _other_columns(table: str, columns: Iterable[str], names: Iterable[str]) -> list[str]:
    given = {name.lower() for name in names}
    if not given:
        raise invalid("an update needs at least one column to set", table=table)
    return [name for name in columns if name not in given]


def _unless_empty(items: Iterable[T]) -> Iterator[T] | None:
    rest = iter(items)
    first = list(itertools.islice(rest, 1))
    return itertools.chain(first, rest) if first else None


def _read_with_ids(split: str, unit: TimeUnit) -> list[pa.RecordBatch]:
    return list(read_split(split, row_ids=True, timestamps=unit))


def _with_exact_timestamps(read: Callable[[TimeUnit], T]) -> T:
    """Reads with a unit that holds the rows' timestamps."""
    try:
        return read("us")
    except InvalidArgumentError as error:
        if error.reason != "VALUE_OUT_OF_RANGE":
            raise
    return read("ns")


def as_list(names: str | Sequence[str] | None) -> list[str]:
    return [] if names is None else [names] if isinstance(names, str) else list(names)


def _delete_batch(writer: _native.Writer, batch: pa.RecordBatch) -> None:
    """A batch from a reader holds rows of one partition."""
    ids = pa.RecordBatch.from_struct_array(batch[ROW_ID])
    writer.delete(ids["partition"][0].as_py(), ids)
