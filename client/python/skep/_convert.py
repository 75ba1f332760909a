"""Turns the caller's data into record batches that the C++ writer accepts, without changing a value.

The writer itself checks the ranges of integers, decimals and timestamps. It takes few Arrow types for each column type,
though, and cuts long strings as Hive does.
"""

import datetime
import math
import numbers
import sys
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Protocol, TypeAlias

import pyarrow as pa
import pyarrow.compute as pc

from skep import _hive_types
from skep._errors import InvalidArgumentError, invalid
from skep._hive_types import HiveType
from skep._rows import Rows

_BATCH_ROWS = 65_536  # Ctrl-C is noticed between batches


class ArrowStream(Protocol):
    def __arrow_c_stream__(self, requested_schema: Any = None) -> object: ...


class ArrowArray(Protocol):
    def __arrow_c_array__(self, requested_schema: Any = None) -> tuple[object, object]: ...


Data: TypeAlias = ArrowStream | ArrowArray
"""Rows to write: a pyarrow table, batch or reader, a frame of pandas, Polars or DuckDB, or any other Arrow producer."""


def open_data(data: Data, *, keep_labels: bool = False) -> pa.RecordBatchReader:
    # These two pass their exceptions on unchanged, whereas a C stream keeps only the message.
    if isinstance(data, pa.RecordBatchReader):
        return data
    if isinstance(data, Rows):
        return data.to_reader()
    if _is_a(data, "pandas", "DataFrame"):
        return _from_pandas(data, keep_labels).to_reader()
    if _is_a(data, "polars", "LazyFrame"):
        data = data.collect()  # type: ignore[union-attr]
    for name, dtype in data.schema.items() if _is_a(data, "polars", "DataFrame") else ():  # type: ignore[union-attr]
        if dtype.is_object():  # Polars would export the objects' addresses
            raise invalid(f"column {name} holds Python objects; convert them with map_elements", column=name)
    if hasattr(data, "__arrow_c_stream__"):
        try:
            return pa.RecordBatchReader.from_stream(data)
        except pa.ArrowInvalid as error:
            advice = "use its to_frame()" if hasattr(data, "to_frame") else "give a table whose columns have Arrow's types"
            raise invalid(f"cannot read this {type(data).__name__} as rows ({error}); {advice}") from error
    if hasattr(data, "__arrow_c_array__"):
        return pa.Table.from_batches([pa.record_batch(data)]).to_reader()
    raise TypeError(f"expected a DataFrame or Arrow data, such as pyarrow.table(...), not {type(data).__name__}")


def schema_of(source: Any) -> pa.Schema:
    """Returns the schema of a frame, or what Arrow makes of another library's schema."""
    is_frame = hasattr(source, "__arrow_c_stream__") or _is_a(source, "polars", "LazyFrame")
    if _is_a(source, "polars", "Schema"):
        return pa.table(source.to_frame()).schema
    return open_data(source).schema if is_frame else pa.schema(source)


def _is_a(value: object, module: str, name: str) -> bool:
    return isinstance(value, getattr(sys.modules.get(module), name, ()))  # another thread may still be importing it


def _from_pandas(frame: Any, keep_labels: bool) -> pa.Table:
    """Named index levels become columns. The others are dropped, or with `keep_labels` refused unless that loses nothing."""
    import pandas

    if frame.columns.has_duplicates:
        raise invalid(f"several columns are named {frame.columns[frame.columns.duplicated()][0]}; rename them")
    for level, name in enumerate(frame.index.names if keep_labels and len(frame) > 0 else ()):
        labels = frame.index.get_level_values(level)
        if labels.dtype.kind not in "iu" if name is None else name in frame and not labels.equals(pandas.Index(frame[name])):
            raise invalid("the index has labels, but no name of its own; use rename_axis(NAME) or reset_index(drop=True)")
    levels = [name for name in frame.index.names if name is not None and name not in frame.columns]
    frame = frame.reset_index(levels) if levels else frame.copy(deep=False)
    for name, values in frame.items():
        if values.dtype == object and pandas.api.types.infer_dtype(values) == "datetime":
            frame[name] = values.infer_objects()
    try:
        table = pa.Table.from_pandas(frame, preserve_index=False)
    except (pa.ArrowInvalid, pa.ArrowTypeError, OverflowError) as error:
        raise invalid("; ".join(map(str, error.args))) from error
    for index, (field, (_, values)) in enumerate(zip(table.schema, frame.items())):
        if values.dtype == object and pa.types.is_decimal128(field.type):  # later frames may have larger numbers
            table = table.set_column(index, field.name, table[index].cast(pa.decimal128(38, field.type.scale)))
        elif values.dtype == object and (exact := _exact_type(field.type, values, f"column {field.name}")) != field.type:
            table = table.set_column(index, field.name, _exact_array(values, exact, f"column {field.name}"))
    return table


def _check_alike(inferred: pa.DataType, values: list[Any], what: str) -> None:
    """pyarrow takes the type of the first date or time, cuts or shifts the others to fit it, and counts numbers from 1970."""
    others = [value for value in values if type(value) is not datetime.date and type(value).__name__ != "NaTType"]
    times = [value for value in others if isinstance(value, datetime.datetime)]
    if len(times) < len(others) and any(isinstance(value, numbers.Real) and not math.isnan(value) for value in others):
        raise invalid(f"{what} mixes dates and numbers; use None for a missing date")
    if pa.types.is_date(inferred) and any(time.timetz() != datetime.time() for time in times):
        raise invalid(f"{what} mixes dates and times; convert it with pandas.to_datetime")
    if len({time.tzinfo is None for time in times}) > 1:
        raise invalid(f"{what} mixes times with and without a zone; give each one")


def to_array(value: object) -> pa.Array:
    """Returns an array that holds one Python value or pyarrow scalar."""
    if isinstance(value, pa.Scalar):
        return pa.repeat(value, 1)
    array = pa.array([value])
    exact = _exact_type(array.type, [value], "a value")
    return array if exact == array.type else _exact_array([value], exact, "a value")


def _exact_type(inferred: pa.DataType, values: Iterable[Any], what: str) -> pa.DataType:
    """Corrects the type that pyarrow infers for Python objects, which drops the nanoseconds of a pandas.Timestamp."""
    if "timestamp" not in str(inferred) and "date32" not in str(inferred):
        return inferred
    if pa.types.is_struct(inferred):
        records = [dict(value) for value in values if isinstance(value, Iterable)]
        return pa.struct(
            field.with_type(_exact_type(field.type, [record.get(field.name) for record in records], what)) for field in inferred
        )
    if pa.types.is_list(inferred):
        elements = (element for value in values if isinstance(value, Iterable) for element in value)
        return pa.list_(_exact_type(inferred.value_type, elements, what))
    _check_alike(inferred, values := list(values), what)
    has_nanoseconds = any(getattr(value, "nanosecond", 0) > 0 for value in values)
    return pa.timestamp("ns", inferred.tz) if has_nanoseconds else inferred


def _exact_array(values: Iterable[Any], exact: pa.DataType, what: str) -> pa.Array:
    try:
        return pa.array(values, exact)
    except (pa.ArrowInvalid, OverflowError) as error:
        message = f"{what} has both nanoseconds and a year outside 1677 to 2262; round the times to microseconds"
        raise InvalidArgumentError(message, "VALUE_OUT_OF_RANGE") from error


class Converter:
    """Converts rows for a table, given its columns and their Hive types."""

    def __init__(self, table: str, columns: Mapping[str, str]) -> None:
        self._table = table
        self._types = {name.lower(): _hive_types.parse(text) for name, text in columns.items()}
        self._names = {name.lower(): name for name in columns}

    def name(self, given: str) -> str:
        """Returns the table's spelling of a column, because the writer ignores only the case of ASCII."""
        return self._names.get(given.lower(), given)

    def batches(self, reader: pa.RecordBatchReader) -> Iterator[pa.RecordBatch]:
        for batch in reader:
            for start in range(0, batch.num_rows, _BATCH_ROWS):
                yield self.batch(batch.slice(start, _BATCH_ROWS))

    def batch(self, batch: pa.RecordBatch) -> pa.RecordBatch:
        names = batch.schema.names
        return pa.record_batch([self.column(name, values) for name, values in zip(names, batch.columns)], list(map(self.name, names)))

    def column(self, name: str, values: pa.Array) -> pa.Array:
        if name.lower() not in self._types:
            raise invalid(f"{self._table} has no column {name}", table=self._table, column=name)
        try:
            return _convert(values, self._types[name.lower()])
        except (ValueError, pa.ArrowNotImplementedError) as error:
            message = f"cannot write column {name} of {self._table}: {error}"
            raise InvalidArgumentError(message, "VALUE_OUT_OF_RANGE", {"table": self._table, "column": name}) from None


def _convert(array: pa.Array, to: HiveType) -> pa.Array:
    """Raises ValueError if a value would change. Types that do not fit at all are left for the writer to refuse."""
    if array.null_count == len(array) and len(array) > 0:
        return pa.nulls(len(array))  # pandas has to guess the type of such a column
    if getattr(array.type, "extension_name", "").startswith("pandas."):  # the writer would see a period's number
        raise ValueError(f"Hive has no type for {array.type.extension_name}; cast it")
    if pa.types.is_dictionary(array.type):
        return _convert(_without_views(array.dictionary).take(array.indices), to)
    if pa.types.is_struct(array.type) and to.kind == "struct":
        return _convert_struct(array, to)
    if pa.types.is_map(array.type) and to.kind == "map":
        return _convert_map(array.cast(pa.list_(pa.struct([array.type.key_field, array.type.item_field]))), to)
    if _hive_types.is_list(array.type) and to.kind == "map":
        return _convert_map(array, to)
    if _hive_types.is_list(array.type) and to.kind == "array":
        elements = _convert(array.flatten(), to.children[0])
        return pa.ListArray.from_arrays(_offsets(array), elements, mask=array.is_null())
    return _convert_scalars(_without_views(array), to)


def _without_views(array: pa.Array) -> pa.Array:
    if pa.types.is_string_view(array.type):
        return array.cast(pa.large_string())
    if pa.types.is_binary_view(array.type) or pa.types.is_fixed_size_binary(array.type):
        return array.cast(pa.large_binary())
    return array


def _offsets(lists: pa.Array) -> pa.Array:
    """Returns the offsets of the lists in `lists.flatten()`."""
    ends = pc.cumulative_sum_checked(pc.list_value_length(lists).fill_null(0).cast(pa.int32()))
    return pa.concat_arrays([pa.array([0], pa.int32()), ends])


def _convert_struct(array: pa.StructArray, to: HiveType) -> pa.Array:
    types = {name.lower(): child for name, child in zip(to.field_names, to.children)}
    names = [child.name for child in array.type]
    children = [
        _convert(child, types[name.lower()]) if name.lower() in types else child
        for name, child in zip(names, array.flatten())
    ]
    return pa.StructArray.from_arrays(children, names, mask=array.is_null())


def _convert_map(lists: pa.Array, to: HiveType) -> pa.Array:
    entries = lists.flatten()
    if not pa.types.is_struct(entries.type) or entries.type.num_fields != 2:
        return lists
    keys, items = (_convert(part, kind) for part, kind in zip(entries.flatten(), to.children))
    if keys.null_count > 0:
        raise ValueError("a map has a null key")
    return pa.MapArray.from_arrays(_offsets(lists), keys, items, mask=lists.is_null())


def _convert_scalars(array: pa.Array, to: HiveType) -> pa.Array:
    source = array.type
    is_integer, is_float = pa.types.is_integer(source), pa.types.is_floating(source)
    match to.kind:
        case "tinyint" | "smallint" | "int" | "bigint" if is_float:  # pandas' integers with missing values
            return array.cast(pa.int64())
        case "tinyint" | "smallint" | "int" | "bigint" if pa.types.is_decimal(source):  # DuckDB's sum of integers
            return array.cast(pa.int64())
        case "double" if is_integer:
            return array.cast(pa.float64())
        case "float" if is_integer:
            return array.cast(pa.float32())
        case "float" if pa.types.is_float64(source):
            return _to_float32(array)
        case "decimal" if is_integer or is_float:
            # The shortest text of a float is the number that was meant: 19.9, not 19.899999999999999.
            return array.cast(pa.string()).cast(pa.decimal128(*to.sizes))
        case "decimal" if pa.types.is_decimal(source) and not pa.types.is_decimal128(source):
            return array.cast(pa.decimal128(*to.sizes))
        case "date" if pa.types.is_timestamp(source) and not source.tz:  # pandas has no date type
            days = array.cast(pa.date32())
            _require(pc.equal(days.cast(source), array), array, "has a time of day, which a date cannot hold")
            return days
        case "date" if pa.types.is_date64(source):
            return array.cast(pa.date32())
        case "string" if pa.types.is_large_string(source) and array.nbytes < 2**31:  # the writer would copy them one by one
            return _to_string(array)
        case "char" | "varchar" if pa.types.is_string(source) or pa.types.is_large_string(source):
            text = pc.utf8_rtrim(array, " ") if to.kind == "char" else array
            limit = to.sizes[0]
            _require(pc.less_equal(pc.utf8_length(text), limit), array, f"is longer than {to.kind}({limit})")
        case "timestamp" if pa.types.is_timestamp(source) and source.tz:
            raise ValueError("it holds local times, but the values have a time zone; convert them and remove the zone")
        case _hive_types.ZONED_TIMESTAMP if pa.types.is_timestamp(source) and not source.tz:
            raise ValueError("it holds instants, but the values have no time zone; give them one")
    return array


def _to_string(large: pa.Array) -> pa.Array:
    """Shares the text if it can. Arrow's cast would also convert the offsets before a slice, which may begin beyond 2 GiB."""
    if len(large) == 0 or large.null_count > 0 or large.get_total_buffer_size() >= 2**31:
        return pa.concat_arrays([large]).cast(pa.string())
    _, offsets, text = large.buffers()
    narrow = pa.Array.from_buffers(pa.int64(), len(large) + 1, [None, offsets], offset=large.offset).cast(pa.int32())
    return pa.Array.from_buffers(pa.string(), len(large), [None, narrow.buffers()[1], text])


def _to_float32(doubles: pa.Array) -> pa.Array:
    """Accepts a double that the float equals, or prints as: 0.1, but not 0.123456789."""
    floats = doubles.cast(pa.float32())
    exact = pc.or_(pc.equal(floats.cast(pa.float64()), doubles), pc.is_nan(doubles))
    prints_alike = pc.equal(floats.cast(pa.string()).cast(pa.float64()), doubles)
    _require(pc.or_(exact, prints_alike), doubles, "does not fit a float; cast it to float32 to round it")
    return floats


def _require(fits: pa.BooleanArray, values: pa.Array, problem: str) -> None:
    row = pc.index(fits, False).as_py()
    if row >= 0:
        raise ValueError(f"'{values[row]!s:.60}' {problem}")
