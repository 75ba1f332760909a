"""Writes SequenceFile and RCFile, for the codecs, sizes and damage that Hive's fixtures lack."""

import bz2
import gzip
import itertools
import struct
import zlib

SYNC = b"\xff\xff\xff\xff0123456789abcdef"
TEXT, BYTES = "org.apache.hadoop.io.Text", "org.apache.hadoop.io.BytesWritable"
TEXT_RCFILE = "ROW FORMAT SERDE 'org.apache.hadoop.hive.serde2.columnar.ColumnarSerDe' STORED AS RCFILE"


def with_arrow(codec):
    def compress(data):
        import pyarrow  # which the suites with Thrift lack

        return pyarrow.compress(data, codec, asbytes=True)
    return compress


def in_blocks(compress, size=256 << 10):
    def frame(data):
        chunks = [compress(data[at:at + size]) for at in range(0, len(data), size)]
        return integers(len(data)) + b"".join(integers(len(chunk)) + chunk for chunk in chunks)
    return frame


def lzo_literals(data):
    """From 1 to 238 bytes."""
    return bytes([17 + len(data)]) + data + b"\x11\0\0"


CODECS = {"DefaultCodec": zlib.compress, "GzipCodec": gzip.compress, "BZip2Codec": bz2.compress, "ZStandardCodec": with_arrow("zstd"),
          "SnappyCodec": in_blocks(with_arrow("snappy")), "Lz4Codec": in_blocks(with_arrow("lz4_raw")),
          "LzoCodec": in_blocks(lzo_literals, 200)}


def integers(*values):
    return struct.pack(f">{len(values)}i", *values)


def vint(value):
    if -112 <= value <= 127:
        return struct.pack("b", value)
    magnitude = ~value if value < 0 else value
    size = (magnitude.bit_length() + 7) // 8
    return struct.pack("b", (-120 if value < 0 else -112) - size) + magnitude.to_bytes(size, "big")


def string(data):
    data = data.encode() if isinstance(data, str) else data
    return vint(len(data)) + data


def timestamp(seconds):
    """A binary cell."""
    if 0 <= seconds < 2 ** 31:
        return integers(seconds)
    return struct.pack(">I", seconds & 0x7FFFFFFF | 2 ** 31) + vint(-1) + vint(seconds >> 31)


def header(start, codec, blocks, metadata):
    flags = bytes([codec is not None]) + (b"" if blocks is None else bytes([blocks]))
    name = b"" if codec is None else string("org.apache.hadoop.io.compress." + codec)
    return start + flags + name + integers(len(metadata)) + b"".join(map(string, itertools.chain(*metadata.items()))) + SYNC[4:]


def groups(rows, size):
    return [rows[at:at + size] for at in range(0, len(rows), size)]


def sequence_parts(lines, codec=None, blocks=False, value_class=TEXT, group_rows=100):
    """The header, and then each block or record."""
    compress, key = CODECS.get(codec, bytes), integers(0)
    parts = [header(b"SEQ\6" + string(BYTES) + string(value_class), codec, blocks, {})]
    for group in groups([string(line) if value_class == TEXT else integers(len(line)) + line for line in lines], group_rows):
        if blocks:
            buffers = vint(len(key)) * len(group), key * len(group), b"".join(vint(len(value)) for value in group), b"".join(group)
            parts.append(SYNC + vint(len(group)) + b"".join(string(compress(buffer)) for buffer in buffers))
        else:
            parts += [SYNC, *(integers(len(key) + len(value), len(key)) + key + value for value in map(compress, group))]
    return parts


def cell_lengths(cells):
    runs = [(length, len(list(run))) for length, run in itertools.groupby(map(len, cells))]
    return b"".join(vint(length) + (vint(~(count - 1)) if count > 1 else b"") for length, count in runs)


def rc_parts(rows, codec=None, first_version=False, group_rows=100):
    """The header, and then each row group. A row is a list of cells."""
    compress, metadata = CODECS.get(codec, bytes), {"hive.io.rcfile.column.number": str(len(rows[0]))}
    classes = b"".join(string(f"org.apache.hadoop.hive.ql.io.RCFile${part}Buffer") for part in ("Key", "Value"))
    parts = [header(b"SEQ\6" + classes, codec, False, metadata) if first_version else header(b"RCF\1", codec, None, metadata)]
    for group in groups(rows, group_rows):
        key, data = vint(len(group)), b""
        for cells in zip(*group, strict=True):
            stored = compress(plain := b"".join(cells))
            key += vint(len(stored)) + vint(len(plain)) + string(cell_lengths(cells))
            data += stored
        stored = compress(key)
        parts.append(SYNC * (len(parts) > 1) + integers(len(key) + len(data), len(key), len(stored)) + stored + data)
    return parts


def sequence_file(lines, *arguments, **options):
    return b"".join(sequence_parts(lines, *arguments, **options))


def rc_file(rows, *arguments, **options):
    return b"".join(rc_parts(rows, *arguments, **options))
