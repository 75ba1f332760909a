"""A point in a table's history: the number of a version, or a time."""

import numbers
from datetime import UTC, datetime, timedelta

from skep import _native
from skep._errors import invalid

AsOf = int | datetime


def check(as_of: object) -> None:
    is_version = isinstance(as_of, numbers.Integral) and not isinstance(as_of, bool) and 0 <= int(as_of) < 2**63
    if not is_version and not (isinstance(as_of, datetime) and as_of.utcoffset() is not None):
        raise invalid(f"as_of takes a version or a datetime with a time zone, not {as_of!r}", field="as_of")


def to_message(as_of: AsOf) -> dict[str, object]:
    return {"time": as_of.astimezone(UTC).isoformat()} if isinstance(as_of, datetime) else {"version": int(as_of)}


def apply(as_of: AsOf, options: _native.ReadOptions) -> None:
    if not isinstance(as_of, datetime):
        options.set_version(int(as_of))
    else:
        options.set_time((as_of - datetime.fromtimestamp(0, UTC)) // timedelta(milliseconds=1))
