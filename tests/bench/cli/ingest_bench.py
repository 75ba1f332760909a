#!/usr/bin/env python3
"""Times `skepctl ingest` against pyarrow's CSV to ORC, and frequent commits against one.

Usage: ingest_bench.py BUILD_DIR [ROWS]. Needs the packages of tests/bench/cli/requirements.txt.
"""

import os
import random
import sys
import time
from functools import partial
from pathlib import Path

import pyarrow as pa
from bench_support import ROUNDS, daemon, report, run, seconds
from pyarrow import csv, orc

COLUMNS = "id bigint, status string, note string, amount decimal(12,2), score double, at timestamp"
ARROW_TYPES = {"amount": pa.decimal128(12, 2), "at": pa.timestamp("us")}


def write_csv(path: Path, rows: int) -> None:
    dice = random.Random(1)
    with path.open("w") as out:
        out.write("id,status,note,amount,score,at\n")
        for row in range(rows):
            at = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(1_700_000_000 + dice.randrange(10**7)))
            out.write(f"{row},{dice.choice(['NEW', 'PAID', 'SHIPPED'])},note {dice.getrandbits(40):x},"
                      f"{dice.randrange(10**7) / 100:.2f},{dice.random():.6f},{at}\n")


def convert_with_arrow(source: Path, target: Path) -> None:
    table = csv.read_csv(source, convert_options=csv.ConvertOptions(column_types=ARROW_TYPES))
    orc.write_table(table, target, compression="zlib")
    with target.open("rb") as written:
        os.fsync(written.fileno())


def measure(skepctl: list[str], home: Path, rows: int) -> None:
    source = home / "rows.csv"
    write_csv(source, rows)
    run(skepctl, "create", "table", "d.t", "--columns", COLUMNS)
    arrow, bulk, batched = [], [], []
    for _ in range(ROUNDS):
        arrow.append(seconds(partial(convert_with_arrow, source, home / "rows.orc")))
        bulk.append(seconds(partial(run, skepctl, "ingest", "d.t", source)))
        batched.append(seconds(partial(run, skepctl, "ingest", "d.t", source, "--commit-every", "1000")))
    print(f"{rows:,} rows, {source.stat().st_size >> 20} MiB of CSV")
    report("CSV ingest / pyarrow", arrow, bulk)
    report("commit every 1000 rows / one commit", bulk, batched)


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    with daemon(Path(sys.argv[1])) as (skepctl, home):
        measure(skepctl, home, int(sys.argv[2]) if len(sys.argv) == 3 else 1_000_000)


if __name__ == "__main__":
    main()
