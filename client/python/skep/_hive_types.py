"""Hive's type names: parsing the server's, and naming Arrow types."""

import re
from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass, field

import pyarrow as pa

from skep._errors import invalid

ZONED_TIMESTAMP = "timestamp with local time zone"

_TOKEN = re.compile(r"`.*?`(?=:)|[<>(),:]|[^<>(),:]+", re.DOTALL)

# Unsigned integers take the next wider type. A bigint refuses values above 2**63 when they are inserted.
_ARROW_SCALARS = {
    "boolean": [pa.bool_()],
    "tinyint": [pa.int8()],
    "smallint": [pa.int16(), pa.uint8()],
    "int": [pa.int32(), pa.uint16()],
    "bigint": [pa.int64(), pa.uint32(), pa.uint64()],
    "float": [pa.float32()],
    "double": [pa.float64()],
    "string": [pa.string(), pa.large_string(), pa.string_view()],
    "binary": [pa.binary(), pa.large_binary(), pa.binary_view()],
    "date": [pa.date32(), pa.date64()],
}


@dataclass
class HiveType:
    kind: str  # "bigint", "varchar", "array"
    sizes: list[int] = field(default_factory=list)  # the length, or precision and scale
    children: list["HiveType"] = field(default_factory=list)
    field_names: list[str] = field(default_factory=list)  # of a struct's children


def parse(text: str) -> HiveType:
    """Parses a type in the canonical spelling that the server sends."""
    return _parse(deque(_TOKEN.findall(text)))


def _parse(tokens: deque[str]) -> HiveType:
    result = HiveType(tokens.popleft())
    if tokens and tokens[0] == "(":
        while tokens.popleft() != ")":
            result.sizes.append(int(tokens.popleft()))
    elif tokens and tokens[0] == "<":
        while tokens.popleft() != ">":
            if tokens[0] == ">":  # a struct without fields
                continue
            if result.kind == "struct":
                result.field_names.append(tokens.popleft().removeprefix("`").removesuffix("`"))
                tokens.popleft()  # the colon
            result.children.append(_parse(tokens))
    return result


def is_list(arrow: pa.DataType) -> bool:
    kinds = (pa.ListType, pa.LargeListType, pa.FixedSizeListType, pa.ListViewType, pa.LargeListViewType)
    return isinstance(arrow, kinds)


def columns_of(fields: Iterable[pa.Field]) -> list[tuple[str, str]]:
    return [(field.name.lower(), name_of(field.type, field.name)) for field in fields]


def name_of(arrow: pa.DataType, column: str) -> str:
    """Returns the Hive type that holds values of an Arrow type."""
    if pa.types.is_dictionary(arrow):
        return name_of(arrow.value_type, column)
    if pa.types.is_map(arrow):
        return f"map<{name_of(arrow.key_type, column)},{name_of(arrow.item_type, column)}>"
    if is_list(arrow):
        return f"array<{name_of(arrow.value_type, column)}>"
    if pa.types.is_struct(arrow):
        return "struct<" + ",".join(f"`{child.name}`:{name_of(child.type, column)}" for child in arrow) + ">"
    if pa.types.is_decimal(arrow):
        return f"decimal({arrow.precision},{arrow.scale})"
    if pa.types.is_timestamp(arrow):
        return ZONED_TIMESTAMP if arrow.tz else "timestamp"
    if pa.types.is_fixed_size_binary(arrow):
        return "binary"
    for name, scalars in _ARROW_SCALARS.items():
        if arrow in scalars:
            return name
    if pa.types.is_null(arrow):
        raise invalid(f"column {column} has no value that shows its type; cast it, or create the table first", column=column)
    raise invalid(f"Hive has no type for column {column}, which is {arrow}; cast it", column=column)
