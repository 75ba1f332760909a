#!/usr/bin/env python3
"""Times a rebalance in Z-order against delta-rs, and a selective query on each of its columns before and after it.

Usage: sort_bench.py BUILD_DIR [ROWS]. Needs the packages of tests/bench/cli/requirements.txt, and what
tests/support/interop/servers/trino.sh needs. With more than ten million rows it runs once and without delta-rs, for the daemon's
peak. Against delta-rs the floor is 1.2, and for Skep's queries it is 4.
"""

import os
import socket
import statistics
import sys
from collections import defaultdict
from functools import partial
from pathlib import Path

import deltalake
import duckdb
from bench_support import report, run, seconds, start_daemon, time_statements

from tests.support.hive.trino_client import run_statement
from tests.support.storage.warehouses import real_server

ROWS = 10_000_000
COLUMNS = """range AS id, CAST(hash(range, 1) % 1000000 AS INT) AS customer, DATE '2020-01-01' + CAST(hash(range, 2) % 2000 AS INT) AS day,
    hash(range, 3) % 100000 / 7 AS score, 'note ' || hash(range, 4) % 1000003 AS note"""
CONDITIONS = ["customer BETWEEN 123000 AND 123999", "`day` = DATE '2023-03-04'"]


def time_trino(port: int) -> None:
    """The table `unsorted` has the rows of `t0`, which is sorted."""
    with real_server("trino", SKEP_TRINO_METASTORE=f"thrift://127.0.0.1:{port}") as trino:
        def time_query(table: str, condition: str) -> float:
            text = f"SELECT count(*), max(score), max(note) FROM default.{table} WHERE {condition}".replace("`", '"')
            return statistics.median(seconds(partial(run_statement, trino["SKEP_TEST_TRINO"], text)) for _ in range(3))

        for condition in CONDITIONS:
            _warm_up, *pairs = ((time_query("unsorted", condition), time_query("t0", condition)) for _ in range(4))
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
    with socket.create_server(("127.0.0.1", 0)) as unused:
        port = unused.getsockname()[1]
    with start_daemon(build, options=["--thrift.listen", str(port)]) as daemon, skep.connect(daemon.skepctl[-1]) as session:
        def query(table: str, when: str) -> list[str]:
            """Each runs in a new process, and so without the cache."""
            queries = [f"SELECT count(*), max(score), max(note) FROM {table} WHERE {condition}" for condition in CONDITIONS]
            for condition, text in zip(CONDITIONS, queries, strict=True):
                times[condition + when].append(time_statements(daemon.skepctl, f"SELECT count(*) FROM {table}; {text}")[1])
            return [run(daemon.skepctl, "sql", "-q", text) for text in queries]

        for turn in range(3 if count <= ROWS else 1):
            name, path = f"default.t{turn}", daemon.home / f"delta{turn}"
            session.sql(f"CREATE TABLE {name} (id BIGINT, customer INT, `day` DATE, score DOUBLE, note STRING) "
                        "TBLPROPERTIES ('no_auto_compaction' = 'true')")
            for first in range(0, count, ROWS // 4):
                rows = duckdb.sql(f"SELECT {COLUMNS} FROM range({first}, {min(count, first + ROWS // 4)})").to_arrow_table()
                session.write(name, rows, mode="append")
                if count <= ROWS:
                    deltalake.write_deltalake(path, rows, mode="append")
            if turn == 0 and count <= ROWS:
                session.sql(f"CREATE TABLE default.unsorted AS SELECT * FROM {name}")
            before = query(name, "before")
            os.sync()
            sort = ["compact", name, "--type", "rebalance", "--order-by", "zorder(customer, day)", "--wait", "-q"]
            times["ours"].append(seconds(partial(run, daemon.skepctl, *sort)))
            assert query(name, "after") == before
            if count <= ROWS:
                times["theirs"].append(seconds(partial(deltalake.DeltaTable(path).optimize.z_order, ["customer", "day"])))
        print(f"the daemon's peak: {daemon.peak_mib():.0f} MiB; the first sort took {times['ours'][0]:.1f} s")
        if count <= ROWS:
            time_trino(port)
    if count <= ROWS:
        report("Z-order by two columns / delta-rs", times["theirs"], times["ours"])
    for condition in CONDITIONS:
        report(f"{condition}, after / before", times[condition + "before"], times[condition + "after"])


if __name__ == "__main__":
    main()
