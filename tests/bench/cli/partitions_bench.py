#!/usr/bin/env python3
"""Time and peak memory of statements that write many partitions under a hard limit of 1,024 open files.

Usage: partitions_bench.py BUILD_DIR [PARTITIONS [ROWS]]. The rows come in random order.
"""

import os
import random
import resource
import subprocess
import sys
import time
from pathlib import Path

from bench_support import daemon

OPEN_FILES = 1024


def write_csv(path: Path, partitions: int, rows: int) -> None:
    dice = random.Random(1)
    with path.open("w") as out:
        out.write("id,note,day\n")
        for row in range(rows):
            out.write(f"{row},{dice.getrandbits(320):x},{dice.randrange(partitions)}\n")


def measure(name: str, command: list[str]) -> None:
    start = time.perf_counter()
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        sys.exit(f"{name} failed")
    print(f"{name:16} {time.perf_counter() - start:7.1f} s {usage.ru_maxrss >> 10:6} MiB", flush=True)


def main() -> None:
    if len(sys.argv) not in (2, 3, 4):
        sys.exit(__doc__)
    partitions = int(sys.argv[2]) if len(sys.argv) > 2 else 20_000
    rows = int(sys.argv[3]) if len(sys.argv) > 3 else 5_000_000
    resource.setrlimit(resource.RLIMIT_NOFILE, (OPEN_FILES, OPEN_FILES))
    with daemon(Path(sys.argv[1])) as (skepctl, home):
        source = home / "rows.csv"
        write_csv(source, partitions, rows)
        print(f"{partitions:,} partitions, {rows:,} rows, {source.stat().st_size >> 20} MiB of CSV")
        sql = [*skepctl, "sql", "-q"]
        subprocess.run([*sql, "CREATE TABLE t (id BIGINT, note STRING) PARTITIONED BY (day INT)"], check=True)
        measure("ingest", [*skepctl, "ingest", "default.t", str(source)])
        measure("SELECT", [*sql, "SELECT max(note) FROM t"])
        measure("UPDATE all rows", [*sql, "UPDATE t SET id = id + 1"])


if __name__ == "__main__":
    main()
