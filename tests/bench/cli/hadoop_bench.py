#!/usr/bin/env python3
"""Times scans of SequenceFile and RCFile against scans of the same rows as text with the same codec. The floor is 0.7, the goal 1.

Usage: hadoop_bench.py BUILD_DIR [MILLIONS_OF_ROWS]
"""

import struct
import sys
import time
from datetime import UTC, datetime
from pathlib import Path
from random import Random

from bench_support import ROUNDS, report, run, start_daemon, time_statements

from tests.support.tables import hadoop_files as files

DISTINCT_ROWS = 50_000  # about one of Hive's row groups; a file repeats them
COLUMNS = "(id bigint, status string, note string, score double, amount decimal(12,2), placed timestamp)"
QUERIES = {"all columns": "count(*), sum(id), max(status), max(note), max(score), sum(amount), max(placed)", "one column": "sum(id)"}
SUFFIXES = {None: "", "SnappyCodec": ".snappy", "DefaultCodec": ".deflate"}


def generate() -> tuple[list[list[bytes]], list[list[bytes]]]:
    """The cells as text and in binary."""
    dice, text, binary = Random(1), [], []
    for key in range(DISTINCT_ROWS):
        strings = [dice.choice((b"NEW", b"PAID", b"SHIPPED")), b"note %d" % dice.randrange(10 ** 9)]
        score, cents, placed = dice.randrange(100_000) / 7, dice.randrange(10 ** 6), 1_700_000_000 + dice.randrange(10 ** 7)
        text.append([b"%d" % key, *strings, repr(score).encode(), b"%d.%02d" % divmod(cents, 100),
                     f"{datetime.fromtimestamp(placed, UTC):%F %T}".encode()])
        binary.append([files.vint(key), *strings, struct.pack(">d", score), files.vint(2) + files.string(cents.to_bytes(3, "big")),
                       files.timestamp(placed)])
    return text, binary


def layouts(codec: str | None) -> dict[str, tuple[str, list[bytes]]]:
    """The clause of each format, its header and its other parts."""
    text, binary = generate()
    lines = list(map(b"\x01".join, text))
    return {"text": ("", [b"", files.CODECS.get(codec, bytes)(b"\n".join(lines) + b"\n")]),
            "SequenceFile": ("STORED AS SEQUENCEFILE", files.sequence_parts(lines, codec, codec is not None, group_rows=DISTINCT_ROWS // 4)),
            "text RCFile": (files.TEXT_RCFILE, files.rc_parts(text, codec, group_rows=DISTINCT_ROWS)),
            "binary RCFile": ("STORED AS RCFILE", files.rc_parts(binary, codec, group_rows=DISTINCT_ROWS))}


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    repeats = int(sys.argv[2] if len(sys.argv) > 2 else 2) * 1_000_000 // DISTINCT_ROWS
    with start_daemon(Path(sys.argv[1]).resolve()) as daemon:
        while not (daemon.home / "socket").exists():
            time.sleep(0.01)
        for codec, suffix in SUFFIXES.items():
            tables = {}
            for name, (clause, (header, *parts)) in layouts(codec).items():
                table = tables[name] = f"{name}_{codec}".replace(" ", "_").lower()
                (directory := daemon.home / "warehouse" / table).mkdir()
                (directory / f"000000_0{suffix}").write_bytes(header + b"".join(parts) * repeats)
                run(daemon.skepctl, "sql", f"CREATE EXTERNAL TABLE {table} {COLUMNS} {clause} LOCATION '{directory}' "
                                           "TBLPROPERTIES ('skep.rcfile.timezone'='UTC')")
            for title, items in QUERIES.items():
                queries = {name: f"SELECT {items} FROM {table}" for name, table in tables.items()}
                assert len({run(daemon.skepctl, "sql", query) for query in queries.values()}) == 1
                # Each query has a new process, and so an empty cache.
                rounds = [{name: time_statements(daemon.skepctl, query)[0] for name, query in queries.items()} for _ in range(ROUNDS)]
                for name in list(tables)[1:]:
                    report(f"{name}, {codec or 'no codec'}, {title} / text", [one["text"] for one in rounds], [one[name] for one in rounds])


if __name__ == "__main__":
    main()
