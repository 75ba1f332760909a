#!/usr/bin/env python3
"""Measures the peak memory of a join, an aggregate, a sort and a window over many times the memory limit.

TMPDIR needs room for about three times the data. Needs the packages of tests/bench/cli/requirements.txt.
"""

import argparse
import subprocess
import time
from pathlib import Path

import duckdb
from bench_support import daemon, peak_mib, run
from query_suite import create_table

ROW_BYTES = 256
NOTE_BYTES = ROW_BYTES - 8
# Each counts the rows, and needs all of their bytes to do so.
QUERIES = {
    "join": "SELECT count(if(a.note = b.note, 1, NULL)) n FROM t a JOIN t b ON a.id = b.id",
    "aggregate": "SELECT sum(n) n FROM (SELECT count(*) n FROM t GROUP BY id, note) g",
    "sort": "SELECT count(note) n FROM (SELECT note FROM t ORDER BY id LIMIT 2000000000) s",
    "window": "SELECT count(if(r > 0, note, NULL)) n FROM (SELECT note, rank() OVER (PARTITION BY id % 100000 ORDER BY id) r FROM t) w",
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--limit", type=int, default=512, help="the memory limit in MiB")
    parser.add_argument("--times", type=int, default=20, help="the size of the data, in limits")
    parser.add_argument("--only", nargs="+", choices=QUERIES, default=list(QUERIES))
    options = parser.parse_args()
    duckdb.sql("SET enable_progress_bar = false")
    rows = (options.times * options.limit << 20) // ROW_BYTES
    with daemon(options.build) as (skepctl, home):
        duckdb.sql(f"""COPY (SELECT range * 2654435761 % 4294967296 AS id, 1000 + range % 9000 || repeat('x', {NOTE_BYTES - 4}) AS note
                             FROM range({rows})) TO '{home}/rows.parquet'""")
        create_table(skepctl, "t", home / "rows.parquet")
        for name in options.only:
            start = time.perf_counter()
            script = f"SET skep.memory.limit = {options.limit}MiB; CREATE TABLE of_{name} AS {QUERIES[name]}"
            try:
                peak = peak_mib([*skepctl, "sql", "-q", script])
            except subprocess.CalledProcessError:
                print(f"{name:10} {rows:,} rows: failed", flush=True)
                continue
            print(f"{name:10} {rows:,} rows: peak {peak:.0f} MiB, {peak / options.limit:.2f} of the limit, "
                  f"{time.perf_counter() - start:.0f} s", flush=True)
            assert int(run(skepctl, "sql", "-q", "-o", "hive", f"SELECT n FROM of_{name}")) == rows, "rows were lost or doubled"


if __name__ == "__main__":
    main()
