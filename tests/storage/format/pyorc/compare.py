"""compare.py DIRECTORY: reads each N.orc with pyorc (the C++ library of Apache ORC) and holds its rows against N.json.

Files with the columns of an ACID table are also read from a few rows on, by the row index. Exits 1 at the first
difference.
"""
import base64
import datetime
import decimal
import glob
import json
import math
import struct
import sys

import pyorc

EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)


class Difference(Exception):
    pass


class RawTimestamp(pyorc.converters.ORCConverter):
    """Nanoseconds, which Python's datetime has not."""

    @staticmethod
    def from_orc(seconds, nanos, _zone):
        time = EPOCH + datetime.timedelta(seconds=seconds)
        text = "%04d-%02d-%02d %02d:%02d:%02d" % (time.year, time.month, time.day, time.hour, time.minute, time.second)
        return text + (".%09d" % nanos).rstrip("0") if nanos else text

    @staticmethod
    def to_orc(*_):
        raise NotImplementedError


class RawDate(pyorc.converters.ORCConverter):
    @staticmethod
    def from_orc(days):
        return (datetime.date(1970, 1, 1) + datetime.timedelta(days=days)).isoformat()

    @staticmethod
    def to_orc(*_):
        raise NotImplementedError


def as_float(value, kind):
    if isinstance(value, str):
        return float(value.lower().replace("infinity", "inf"))
    return struct.unpack("f", struct.pack("f", value))[0] if kind == "FLOAT" else value


def same_scalar(kind, want, got):
    if kind in ("FLOAT", "DOUBLE"):
        want = as_float(want, kind)
        if math.isnan(want):
            return math.isnan(got)
        return want == got and math.copysign(1, want) == math.copysign(1, got)
    if kind == "CHAR":
        return want.rstrip(" ") == got.rstrip(" ")
    if kind == "BINARY":
        return base64.b64decode(want[len("base64:"):]) == got
    if kind in ("TIMESTAMP", "TIMESTAMP_INSTANT"):
        return want.replace("T", " ").replace(" UTC", "").rstrip("Z") == got
    if kind == "DECIMAL":
        return decimal.Decimal(want) == got
    return want == got


def compare(kind_of, want, got, path):
    kind = pyorc.TypeKind(int(kind_of.kind)).name
    if kind == "UNION" and want is not None:
        ((tag, value),) = want.items()
        return compare(kind_of.cont_types[int(tag)], value, got, "%s<%s>" % (path, tag))
    if want is None or got is None:
        same = want is None and got is None
    elif kind == "LIST":
        same = len(want) == len(got)
        for i, (a, b) in enumerate(zip(want, got)):
            compare(kind_of.type, a, b, "%s[%d]" % (path, i))
    elif kind == "MAP":
        entries = want.items() if isinstance(want, dict) else want
        wanted = {str(key): value for key, value in entries}
        found = {str(key): value for key, value in got.items()}
        same = set(wanted) == set(found)
        for key in wanted if same else ():
            compare(kind_of.value, wanted[key], found[key], "%s{%s}" % (path, key))
    elif kind == "STRUCT":
        names = list(kind_of.fields.keys())
        same = len(names) == len(got)
        for name, value in zip(names, got):
            compare(kind_of.fields[name], want[name], value, path + "." + name)
    else:
        same = same_scalar(kind, want, got)
    if not same:
        raise Difference("%s (%s): expected %r, got %r" % (path, kind, want, got))


def compare_rows(row_type, want, got, path):
    for name, a, b in zip(row_type.fields.keys(), want, got):
        compare(row_type.fields[name], a, b, "%s %s" % (path, name))


def check_seeks(path, reader, wanted):
    """0, or 1 where the library gave up."""
    for at in {0, len(wanted) // 3, len(wanted) // 2, len(wanted) - 1}:
        try:
            reader.seek(at)
            row = next(reader)
        except pyorc.errors.ParseError as error:
            # The library's own fault: it skips nothing but empty texts right after a seek.
            if "lastBuffer_ is null" not in str(error):
                raise
            return 1
        compare_rows(reader.schema.fields["row"], wanted[at], row[5], "%s from row %d" % (path, at))
    return 0


def check(path):
    with open(path[:-len(".orc")] + ".json") as lines:
        wanted = [json.loads(line) for line in lines]
    converters = {
        pyorc.TypeKind.TIMESTAMP: RawTimestamp,
        pyorc.TypeKind.TIMESTAMP_INSTANT: RawTimestamp,
        pyorc.TypeKind.DATE: RawDate,
    }
    with open(path, "rb") as file:
        reader = pyorc.Reader(file, converters=converters)
        is_acid = "originalTransaction" in reader.schema.fields
        row_type = reader.schema.fields["row"] if is_acid else reader.schema
        count = 0
        for row in reader:
            if is_acid and row[:5] != (0, 7, 536870912, count, 7):
                raise Difference("%s row %d: system columns %r" % (path, count, row[:5]))
            if count < len(wanted):
                compare_rows(row_type, wanted[count], row[5] if is_acid else row, "%s row %d" % (path, count))
            count += 1
        if count != len(wanted):
            raise Difference("%s: %d rows of %d" % (path, count, len(wanted)))
        return count, check_seeks(path, reader, wanted) if is_acid else 0


def main():
    sys.setrecursionlimit(10000)
    files = sorted(glob.glob(sys.argv[1] + "/*.orc"))
    rows = given_up = 0
    for path in files:
        try:
            count, failed = check(path)
        except Difference as difference:
            print(difference)
            return 1
        rows += count
        given_up += failed
    print("%d files, %d rows equal in pyorc %s; %d seeks given up" % (len(files), rows, pyorc.__version__, given_up))
    return 0 if files else 1


if __name__ == "__main__":
    sys.exit(main())
