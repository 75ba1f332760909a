#!/usr/bin/env python3
"""Times a rebalance in Z-order against delta-rs, and a selective query on each of its columns before and after it.

Usage: sort_bench.py BUILD_DIR [ROWS]. Needs the packages of tests/bench/cli/requirements.txt, and what
tests/support/interop/servers/trino.sh needs. With more than ten million rows it runs once and without delta-rs, for the daemon's
peak. Against delta-rs the floor is 1.2, and for Skep's queries it is 4.
"""

import os
import statistics
import sys
from collections import defaultdict
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import deltalake
import duckdb
from bench_support import report, run, seconds, start_daemon, time_statements

from tests.support.hive.trino_client import run_statement
from tests.support.ports import free_port
from tests.support.storage.warehouses import real_server

ROWS = 10_000_000
COLUMNS = """range AS id, CAST(hash(range, 1) % 1000000 AS INT) AS customer, DATE '2020-01-01' + CAST(hash(range, 2) % 2000 AS INT) AS day,
    hash(range, 3) % 100000 / 7 AS score, 'note ' || hash(range, 4) % 1000003 AS note"""
CONDITIONS = ["customer BETWEEN 123000 AND 123999", "`day` = DATE '2023-03-04'"]


def create_table(session: Any, name: str, count: int, delta_path: Path | None = None) -> None:
    session.sql(f"CREATE TABLE {name} (id BIGINT, customer INT, `day` DATE, score DOUBLE, note STRING) "
                "TBLPROPERTIES ('no_auto_compaction' = 'true')")
    for first in range(0, count, ROWS // 4):
        rows = duckdb.sql(f"SELECT {COLUMNS} FROM range({first}, {min(count, first + ROWS // 4)})").to_arrow_table()
        session.write(name, rows, mode="append")
        if delta_path:
            deltalake.write_deltalake(delta_path, rows, mode="append")


def sort_table(skepctl: list[str], name: str) -> None:
    run(skepctl, "compact", name, "--type", "rebalance", "--order-by", "zorder(customer, day)", "--wait", "-q")


def time_trino(build: Path, connect: Callable[[str], Any], count: int) -> None:
    """With a daemon of its own, so that the other figures are those of the default settings."""
    port = free_port()
    with (start_daemon(build, options=["--thrift.listen", str(port)]) as daemon, connect(daemon.skepctl[-1]) as session,
          real_server("trino", SKEP_TRINO_METASTORE=f"thrift://127.0.0.1:{port}") as trino):
        def time_query(table: str, condition: str) -> float:
            text = f"SELECT count(*), max(score), max(note) FROM {table} WHERE {condition}".replace("`", '"')
            return statistics.median(seconds(partial(run_statement, trino["SKEP_TEST_TRINO"], text)) for _ in range(3))

        for name in "default.plain", "default.ordered":
            create_table(session, name, count)
        sort_table(daemon.skepctl, "default.ordered")
        for condition in CONDITIONS:
            _warm_up, *pairs = ((time_query("default.plain", condition), time_query("default.ordered", condition)) for _ in range(4))
            report(f"{condition}, in Trino", *map(list, zip(*pairs, strict=True)))


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    build = Path(sys.argv[1]).resolve()
    count = int(sys.argv[2]) if len(sys.argv) > 2 else ROWS
    sys.path.insert(0, str(build / "client/python"))
    import skep

    duckdb.sql("SET enable_progress_bar = false")
    times: dict[str, list[float]] = defaultdict(list)
    with start_daemon(build) as daemon, skep.connect(daemon.skepctl[-1]) as session:
        def query(table: str, when: str) -> list[str]:
            """Each runs in a new process, and so without the cache."""
            queries = [f"SELECT count(*), max(score), max(note) FROM {table} WHERE {condition}" for condition in CONDITIONS]
            for condition, text in zip(CONDITIONS, queries, strict=True):
                times[condition + when].append(time_statements(daemon.skepctl, f"SELECT count(*) FROM {table}; {text}")[1])
            return [run(daemon.skepctl, "sql", "-q", text) for text in queries]

        for turn in range(3 if count <= ROWS else 1):
            name, path = f"default.t{turn}", daemon.home / f"delta{turn}"
            create_table(session, name, count, path if count <= ROWS else None)
            before = query(name, "before")
            os.sync()
            times["ours"].append(seconds(partial(sort_table, daemon.skepctl, name)))
            assert query(name, "after") == before
            if count <= ROWS:
                times["theirs"].append(seconds(partial(deltalake.DeltaTable(path).optimize.z_order, ["customer", "day"])))
        print(f"the daemon's peak: {daemon.peak_mib():.0f} MiB; the first sort took {times['ours'][0]:.1f} s")
    if count <= ROWS:
        report("Z-order by two columns / delta-rs", times["theirs"], times["ours"])
    for condition in CONDITIONS:
        report(f"{condition}, after / before", times[condition + "before"], times[condition + "after"])
    if count <= ROWS:
        time_trino(build, skep.connect, count)


if __name__ == "__main__":
    main()
