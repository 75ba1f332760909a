"""A point in a table's history: the number of a version, or a time."""

from datetime import UTC, datetime, timedelta

from skep import _native
from skep._errors import invalid

AsOf = int | datetime


def check(as_of: object) -> None:
    is_version = isinstance(as_of, int) and not isinstance(as_of, bool) and 0 <= as_of < 2**63
    if not is_version and not (isinstance(as_of, datetime) and as_of.utcoffset() is not None):
        raise invalid(f"as_of takes a version or a datetime with a time zone, not {as_of!r}", field="as_of")


def to_message(as_of: AsOf) -> dict[str, object]:
    return {"version": as_of} if isinstance(as_of, int) else {"time": as_of.astimezone(UTC).isoformat()}


def apply(as_of: AsOf, options: _native.ReadOptions) -> None:
    if isinstance(as_of, int):
        options.set_version(as_of)
    else:
        options.set_time((as_of - datetime.fromtimestamp(0, UTC)) // timedelta(milliseconds=1))
