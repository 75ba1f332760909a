#!/usr/bin/env python3
"""Times `skepctl iceberg sync` against `cp` + `sync`, against Trino's CREATE TABLE AS, and after small changes.

Needs the packages of tests/bench/cli/requirements.txt, and what tests/support/interop/servers/trino.sh needs.
"""

import argparse
import shutil
from functools import partial
from pathlib import Path

import duckdb
from bench_support import ROUNDS, daemon, peak_mib, report, run, seconds
from compact_bench import Table, copy_and_sync, make_table

from tests.support.hive.trino_client import run_statement
from tests.support.ports import free_port
from tests.support.storage.warehouses import real_server


def sync_command(table: str, *options: str) -> list[str]:
    return ["iceberg", "sync", f"default.{table}", "--to", "default.published", *options]


def forget_target(skepctl: list[str], source: Path) -> None:
    run(skepctl, "sql", "-q", "DROP TABLE IF EXISTS published")
    for directory in source.parents[1].rglob("published"):
        shutil.rmtree(directory)
    run(["sync", "-f"], source)


def change_one_percent(skepctl: list[str], table: str, number: int) -> None:
    run(skepctl, "sql", "-q", f"UPDATE {table} SET amount = 0 WHERE id % 100 = {number}")


def time_trino(port: int) -> list[float]:
    with real_server("trino", SKEP_TRINO_METASTORE=f"thrift://127.0.0.1:{port}") as trino:
        statements = [f"CREATE TABLE iceberg.default.copy{number} AS SELECT id, name, amount, CAST(ts AS timestamp(6)) ts "
                      "FROM hive.default.t" for number in range(ROUNDS + 1)]
        return [seconds(partial(run_statement, trino["SKEP_TEST_TRINO"], one)) for one in statements][1:]


def measure(skepctl: list[str], home: Path, rows: int, port: int) -> None:
    source = make_table(skepctl, home, Table("t", "", rows, 20))
    copies, as_orc, as_parquet, again = [], [], [], []
    for _ in range(ROUNDS):
        forget_target(skepctl, source)
        copies.append(seconds(partial(copy_and_sync, source, home / "copy")))
        shutil.rmtree(home / "copy")
        as_orc.append(seconds(partial(run, skepctl, *sync_command("t", "--format=orc"))))
    report("first sync as ORC / cp + sync", copies, as_orc)
    theirs = time_trino(port) if port else []
    for number in range(ROUNDS):
        forget_target(skepctl, source)
        as_parquet.append(seconds(partial(run, skepctl, *sync_command("t"))))
        change_one_percent(skepctl, "t", number)
        again.append(seconds(partial(run, skepctl, *sync_command("t"))))
    if theirs:
        report("first sync as Parquet / Trino", theirs, as_parquet)
    report("first sync as Parquet / a sync after 1% changed", again, as_parquet)
    forget_target(skepctl, source)


def measure_memory(skepctl: list[str], home: Path, rows: int) -> None:
    source = make_table(skepctl, home, Table("large", "", rows, 20, deletes=True))
    for form in ("orc", "parquet"):
        forget_target(skepctl, source)
        print(f"first sync of {rows:,} rows as {form}: peak "
              f"{peak_mib([*skepctl, *sync_command('large', '--format', form)]):.0f} MiB", flush=True)
    change_one_percent(skepctl, "large", 0)
    print(f"after 1% changed, with --verify: peak {peak_mib([*skepctl, *sync_command('large', '--verify')]):.0f} MiB")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--rows", type=int, default=10_000_000)
    parser.add_argument("--skip", nargs="*", choices=["trino", "memory"], default=[])
    options = parser.parse_args()
    duckdb.sql("SET enable_progress_bar = false")
    port = free_port()
    with daemon(options.build, options=["--thrift.listen", str(port)]) as (skepctl, home):
        measure(skepctl, home, options.rows, 0 if "trino" in options.skip else port)
        if "memory" not in options.skip:
            measure_memory(skepctl, home, 10 * options.rows)


if __name__ == "__main__":
    main()
