"""Rows as a source that Polars and Arrow's users scan, asking for the columns and rows that they need.

The caller's library always applies its whole filter. The simple comparisons in it only spare reading.
"""

import contextlib
import operator
import re
from collections.abc import Iterable, Iterator
from typing import Any

import pyarrow as pa
import pyarrow.dataset

from skep._conditions import Condition
from skep._rows import Rows

_OPERATORS = {"==": operator.eq, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}
_COMPARISON = re.compile(r'\((\w+) (==|<=?|>=?) ("[^"\\]*"|-?\d[\d :.Z-]*)\)')


class Dataset(pyarrow.dataset.FileSystemDataset):  # type: ignore[misc]
    """All that scans a dataset calls `scanner`. What reads its fragments instead fails on an empty file."""

    def __init__(self, rows: Rows, filter: Any = None) -> None:
        format = pyarrow.dataset.IpcFileFormat()
        super().__init__([format.make_fragment(pa.py_buffer(b""))], rows.schema, format)
        self._rows, self._filter = rows, filter

    def filter(self, expression: Any) -> "Dataset":
        return Dataset(self._rows, expression if self._filter is None else self._filter & expression)

    def scanner(self, columns: Any = None, filter: Any = None, **options: Any) -> Any:
        filter = self._filter if filter is None else self.filter(filter)._filter
        # Arrow shows the parts of an expression only as text.
        text = "" if filter is None else str(filter)
        is_conjunction = re.fullmatch(r"([()]| and )*", _COMPARISON.sub("", text))
        where = [(name, sign, pa.scalar(value.strip('"'))) for name, sign, value in _COMPARISON.findall(text) if is_conjunction]
        is_list = isinstance(columns, list) and all(isinstance(name, str) for name in columns)
        needed = [name for name in self.schema.names if not is_list or name in columns or name in text or "FieldPath" in text]
        return _Scanner(self._rows._narrow(needed, _exact(where, self.schema)), columns=columns, filter=filter, **options)


class _Scanner:
    """Reads on the caller's thread. Arrow's own scanner reads ahead, and a thread that does so at Python's exit hangs it."""

    def __init__(self, rows: Rows, **options: Any) -> None:
        self._rows = rows
        self._scan = lambda table: pyarrow.dataset.dataset(table).scanner(**options)

    def to_batches(self) -> Iterator[pa.RecordBatch]:
        for batch in self._rows:
            yield from self._scan(batch).to_table().to_batches()

    def to_reader(self) -> pa.RecordBatchReader:
        return pa.RecordBatchReader.from_batches(self._scan(self._rows.schema.empty_table()).projected_schema, self.to_batches())

    def __getattr__(self, name: str) -> Any:
        return getattr(self._scan(self._rows.to_arrow()), name)


def lazy_frame(rows: Rows) -> Any:
    import polars
    from polars.io.plugins import register_io_source

    def scan(columns: list[str] | None, predicate: Any, limit: int | None, _: object) -> Iterator[Any]:
        names = rows.schema.names if columns is None else columns
        tested = [] if predicate is None else predicate.meta.root_names()
        where = [] if predicate is None or limit is not None else _exact(_comparisons(predicate), rows.schema)
        for batch in rows._narrow([name for name in rows.schema.names if name in names or name in tested], where):
            frame = polars.DataFrame(batch.slice(0, limit))  # the limit comes before the filter
            yield (frame if predicate is None else frame.filter(predicate)).select(names)
            if limit is not None and (limit := limit - len(frame)) == 0:
                return

    return register_io_source(scan, schema=polars.DataFrame(rows.schema.empty_table()).schema)


def _comparisons(predicate: Any) -> Iterator[tuple[str, str, pa.Scalar]]:
    import polars

    if len(operands := predicate.meta.pop()) != 2:
        return
    right, left = operands
    if predicate.meta.eq(left & right):
        yield from (*_comparisons(left), *_comparisons(right))
    elif left.meta.is_column() and right.meta.is_literal() and len(value := polars.select(right).to_series()) == 1:
        for sign, compare in _OPERATORS.items():
            if predicate.meta.eq(compare(left, right)):
                yield left.meta.output_name(), sign, value.to_arrow()[0]


def _exact(comparisons: Iterable[tuple[str, str, pa.Scalar]], schema: pa.Schema) -> list[Condition]:
    """Keeps the comparisons with a value that their column can hold."""
    conditions: list[Condition] = []
    for name, sign, value in comparisons:
        with contextlib.suppress(pa.ArrowException, KeyError, OverflowError, ValueError):
            typed = value.cast(schema.field(name).type)
            if typed.is_valid and typed.cast(value.type) == value:
                conditions.append((name, sign, typed.as_py()))
    return conditions
