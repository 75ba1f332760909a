#!/usr/bin/env python3
"""Times the 22 queries of TPC-H on ACID tables after a refresh, against DuckDB on Parquet files of the same rows.

The refresh inserts 1% of the orders and deletes another 1%, with their line items. Both sides use zstd. This is not
an audited TPC-H result. Needs the packages of tests/bench/cli/requirements.txt.
"""

import argparse
import json
import math
import statistics
import sys
from decimal import Decimal
from functools import partial
from pathlib import Path

import duckdb
from bench_support import daemon, fetch, report, run, seconds, time_statements

ROUNDS = 3
QUERIES = Path(__file__).with_name("tpch.sql").read_text().split("\n\n")[1:]
TABLES = ["region", "nation", "supplier", "customer", "part", "partsupp", "orders", "lineitem"]
ORDER_KEYS = {"orders": "o_orderkey", "lineitem": "l_orderkey"}
INSERTED, DELETED = "{} % 100 = 2", "{} % 100 = 1"


def load(skepctl: list[str], home: Path, table: str) -> None:
    def select(name: str, condition: str) -> Path:
        path = home / f"{name}.parquet"
        duckdb.sql(f"COPY (FROM '{home}/generated/{table}.parquet' WHERE {condition}) TO '{path}' (COMPRESSION zstd)")
        return path

    key = ORDER_KEYS.get(table)
    live = select(table, "NOT " + DELETED.format(key) if key else "true")
    columns = duckdb.sql(f"DESCRIBE '{live}'").fetchall()
    definitions = ", ".join(f"{name} {kind.replace('VARCHAR', 'STRING')}" for name, kind, *_ in columns)
    run(skepctl, "sql", "-q", f"CREATE TABLE {table} ({definitions}) TBLPROPERTIES ('orc.compress'='ZSTD')")
    first = select("rows", "NOT " + INSERTED.format(key)) if key else live
    run(skepctl, "ingest", f"default.{table}", first, "--overwrite", "-q")
    if key:
        run(skepctl, "ingest", f"default.{table}", select("rows", INSERTED.format(key)), "-q")
        run(skepctl, "sql", "-q", f"DELETE FROM {table} WHERE {DELETED.format(key)}")


def is_same(ours: object, theirs: object) -> bool:
    """Where Hive's quotients are decimals of a fixed scale, DuckDB's are doubles."""
    if isinstance(theirs, float):
        return math.isclose(float(str(ours)), theirs, abs_tol=1e-6)
    return Decimal(str(ours)) == theirs if isinstance(theirs, Decimal) else str(ours) == str(theirs)


def check_answer(skepctl: list[str], number: int, query: str) -> None:
    ours = [list(json.loads(line).values()) for line in run(skepctl, "sql", query, "-o", "jsonl").splitlines()]
    theirs = fetch(query)
    if len(ours) != len(theirs) or not all(all(map(is_same, *rows)) for rows in zip(ours, theirs)):
        sys.exit(f"the answers to query {number} differ")


def measure(skepctl: list[str], home: Path) -> None:
    for table in TABLES:
        duckdb.sql(f"CREATE VIEW {table} AS FROM '{home}/{table}.parquet'")
    medians = []
    for number, query in enumerate(QUERIES, start=1):
        check_answer(skepctl, number, query)
        theirs = [seconds(partial(fetch, query)) for _ in range(ROUNDS)]
        first = time_statements(skepctl, "SET skep.cache.size = 0;" + query * ROUNDS)[1:]
        again = time_statements(skepctl, query * (ROUNDS + 2))[2:]
        medians.append([statistics.median(times) for times in (theirs, first, again)])
        print(f"query {number:2}: DuckDB {{:.3f}} s, Skep {{:.3f}} s, from the cache {{:.3f}} s".format(*medians[-1]))
    theirs, first, again = ([statistics.geometric_mean(times)] for times in zip(*medians))
    report("TPC-H / DuckDB on Parquet", theirs, first)
    report("TPC-H from the cache / DuckDB on Parquet", theirs, again)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--scale", default="1")
    options = parser.parse_args()
    duckdb.sql("SET enable_progress_bar = false")
    with daemon(options.build) as (skepctl, home):
        run([str(Path(sys.executable).with_name("tpchgen-cli"))], "parquet", "-s", options.scale, "-o", home / "generated")
        for table in TABLES:
            load(skepctl, home, table)
        measure(skepctl, home)


if __name__ == "__main__":
    main()
