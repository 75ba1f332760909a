"""Python values to and from Arrow, a column at a time: the parameters of many plain INSERTs, and results."""

import datetime
import decimal
from collections.abc import Callable, Mapping, Sequence
from operator import itemgetter
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from skep import _hive_types
from skep._convert import Converter
from skep._errors import InvalidArgumentError

# For these, SQL would store the same values.
_PYTHON_TYPES: dict[str, tuple[type, ...]] = {
    **dict.fromkeys(("tinyint", "smallint", "int", "bigint"), (int,)),
    **dict.fromkeys(("float", "double"), (float, int)),
    **dict.fromkeys(("string", "varchar", "char"), (str,)),
    "boolean": (bool,),
    "binary": (bytes,),
    "date": (datetime.date,),
    "decimal": (decimal.Decimal, int, float),
}


def to_batch(table: str, columns: Mapping[str, str], rows: Sequence[Any]) -> pa.RecordBatch | None:
    """`columns` has the Hive type for each value of a row. Returns None if only SQL can convert or refuse a value."""
    if not set(map(type, rows)) <= {tuple, list} or set(map(len, rows)) != {len(columns)}:
        return None
    try:
        arrays = [_to_array(list(map(itemgetter(index), rows)), _hive_types.parse(kind).kind)
                  for index, kind in enumerate(columns.values())]
        return Converter(table, columns).batch(pa.record_batch(arrays, list(columns)))
    except (InvalidArgumentError, pa.ArrowException, OverflowError, TypeError, ValueError):
        return None


def _to_array(values: list[Any], kind: str) -> pa.Array:
    types = set(map(type, values)) - {type(None)}
    if kind.startswith("timestamp") and all(issubclass(one, datetime.datetime) for one in types):
        times = [value for value in values if value is not None]
        # pyarrow would give all of them the first one's zone, and drop the nanoseconds of pandas.
        if len({time.tzinfo is None for time in times}) > 1 or (
                types != {datetime.datetime} and any(getattr(time, "nanosecond", 0) for time in times)):
            raise ValueError(kind)
    elif not types.issubset(_PYTHON_TYPES.get(kind, ())):
        raise TypeError(kind)
    array = pa.array(values)
    if float in types and pc.any(pc.is_nan(array)).as_py():
        raise ValueError("NaN")
    return array


def to_python(values: pa.ChunkedArray) -> list[Any]:
    """Returns what `to_pylist` does. For dates, times and decimals, the way through text is several times faster."""
    kind = values.type
    parse: Callable[[str], object]
    if pa.types.is_decimal(kind):
        parse = decimal.Decimal
    elif pa.types.is_date32(kind):
        parse = datetime.date.fromisoformat
    elif kind == pa.timestamp("us"):
        parse = datetime.datetime.fromisoformat
    elif kind == pa.timestamp("us", "UTC"):
        zone = pa.scalar(0, kind).as_py().tzinfo
        return [time and time.replace(tzinfo=zone) for time in to_python(values.cast(pa.timestamp("us")))]
    else:
        return list(values.to_pylist())
    texts = values.cast(pa.string()).to_pylist()
    return [text and parse(text) for text in texts] if values.null_count else list(map(parse, texts))
