"""The `where` argument: conditions as tuples, translated to the text that the C++ reader takes."""

import datetime
import decimal
import math
import numbers
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, TypeAlias

from skep._errors import choose, invalid
from skep._hive_types import ZONED_TIMESTAMP
from skep._native import Comparison

Condition: TypeAlias = tuple[str, str, Any] | tuple[str, str]
"""For example ("id", ">", 3), ("id", "in", [1, 2]), ("id", "between", (1, 9)) or ("id", "is null").

The operators are `=`, `!=`, `<`, `<=`, `>`, `>=`, `in`, `not in`, `between`, `is null` and `is not null`.
"""

_OPERATORS = {
    "=": Comparison.EQUAL,
    "==": Comparison.EQUAL,
    "!=": Comparison.NOT_EQUAL,
    "<": Comparison.LESS,
    "<=": Comparison.LESS_OR_EQUAL,
    ">": Comparison.GREATER,
    ">=": Comparison.GREATER_OR_EQUAL,
    "in": Comparison.IN,
    "not in": Comparison.NOT_EQUAL,
    "between": Comparison.BETWEEN,
    "is null": Comparison.IS_NULL,
    "is not null": Comparison.IS_NOT_NULL,
}


def translate(where: Sequence[Condition], types: Mapping[str, str]) -> list[tuple[str, Comparison, list[str]]]:
    """`types` maps the table's columns to their Hive types."""
    result: list[tuple[str, Comparison, list[str]]] = []
    for condition in where:
        if not isinstance(condition, tuple | list) or len(condition) not in (2, 3):
            raise invalid(f'where takes a list of conditions like ("id", ">", 3), not {where!r}', field="where")
        column, operator, *values = condition
        comparison = choose("the operator", operator.lower(), _OPERATORS)
        if values and operator.lower() in ("in", "not in", "between"):
            if isinstance(values[0], str | bytes) or not isinstance(values[0], Iterable):
                raise invalid(f"'{operator}' on {column} takes a list of values", field="where", column=column)
            values = list(values[0])
            if not values and comparison == Comparison.NOT_EQUAL:  # matches everything
                continue
            if not values and comparison == Comparison.IN:  # matches nothing
                result += [(column, Comparison.IS_NULL, []), (column, Comparison.IS_NOT_NULL, [])]
                continue
        hive_type = types.get(column.lower(), "")
        result.append((column, comparison, [_literal(value, column, hive_type) for value in values]))
    return result


def _literal(value: object, column: str, hive_type: str) -> str:
    if hasattr(value, "as_py"):  # a pyarrow scalar
        value = value.as_py()
    match value:
        case datetime.datetime():
            if (value.tzinfo is not None) != (hive_type == ZONED_TIMESTAMP):
                zone = "a" if value.tzinfo else "no"
                raise invalid(f"cannot compare {column} with a time that has {zone} zone", field="where", column=column)
            text = str(value.astimezone(datetime.UTC).replace(tzinfo=None) if value.tzinfo else value)
            if hive_type == "date":
                text = text.removesuffix(" 00:00:00")
        case decimal.Decimal():
            text = format(value, "f")
        case float() if math.isinf(value):
            text = "Infinity" if value > 0 else "-Infinity"
        case str() | numbers.Real() | datetime.date():
            text = str(value)
        case None:
            raise invalid(f'nothing equals NULL; use ("{column}", "is null")', field="where", column=column)
        case _:
            raise invalid(f"cannot compare {column} with a {type(value).__name__}", field="where", column=column)
    return text
