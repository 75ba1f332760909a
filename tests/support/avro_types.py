"""Values of the logical types of Avro 1.12."""

import io
import struct
import uuid

import fastavro


def record(name, /, **fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": of} for field, of in fields.items()]}


def logical(base, name, **attributes):
    return {"type": base, "logicalType": name, **attributes}


def fixed(size, name, **attributes):
    return logical("fixed", name, **attributes) | {"name": f"Fixed{size}", "size": size}


def avro_file(schema, rows):
    out = io.BytesIO()
    fastavro.writer(out, schema, rows)
    return out.getvalue()


def big_decimal(unscaled, scale):
    """As Java's BigDecimalConversion writes it."""
    out = io.BytesIO()
    fields = {"unscaled": unscaled.to_bytes(unscaled.bit_length() // 8 + 1, signed=True), "scale": scale}
    fastavro.schemaless_writer(out, record("BigDecimal", unscaled="bytes", scale="int"), fields)
    return out.getvalue()


ID = "123e4567-e89b-12d3-a456-426614174000"
NANOS = [(1704164645123456789, "2024-01-02 03:04:05.123456789"), (-1_000_000_001, "1969-12-31 23:59:58.999999999")]
# The Avro type, the type of a new column, and two values as they are stored and read.
LOGICAL_VALUES: dict = {
    "wide": (logical("bytes", "decimal", precision=64, scale=2), "string", [(b"09", "123.45"), (b"\xfb", "-0.05")]),
    "wide_fixed": (fixed(32, "decimal", precision=76, scale=38), "string",
                   [((10**76 - 1).to_bytes(32), "9" * 38 + "." + "9" * 38), (b"\xff" * 32, "-0." + "0" * 37 + "1")]),
    "big": (logical("bytes", "big-decimal"), "string", [(big_decimal(-(10**40) - 1, 3), f"-{10**37}.001"), (big_decimal(12, -3), "12000")]),
    "duration": (fixed(12, "duration"), "string",
                 [(struct.pack("<3I", 14, 3, 4005), "P14M3DT4.005S"), (b"\xff" * 12, "P4294967295M4294967295DT4294967.295S")]),
    "uuid": (fixed(16, "uuid"), "string", [(uuid.UUID(ID).bytes, ID), (b"0" * 16, str(uuid.UUID(bytes=b"0" * 16)))]),
    "uuid_text": (logical("string", "uuid"), "string", [(ID, ID)] * 2),
    "time_millis": (logical("int", "time-millis"), "string", [(45_296_780, "12:34:56.78"), (0, "00:00:00")]),
    "time_micros": (logical("long", "time-micros"), "string", [(86_399_999_999, "23:59:59.999999"), (1, "00:00:00.000001")]),
    "nanos": (logical("long", "timestamp-nanos"), "timestamp", NANOS),
    "local_nanos": (logical("long", "local-timestamp-nanos"), "timestamp", NANOS),
    "local_micros": (logical("long", "local-timestamp-micros"), "timestamp", [(1, "1970-01-01 00:00:00.000001"), (0, "1970-01-01 00:00:00")]),
    "local_millis": (logical("long", "local-timestamp-millis"), "timestamp", [(1, "1970-01-01 00:00:00.001"), (0, "1970-01-01 00:00:00")]),
}
