#!/usr/bin/env python3
"""Times `skepctl compact --type major --wait` against `cp` + `sync` of the same table, and against Hive's compactor.

With deletes, the limit is what it takes only to inflate the table's blocks and deflate them again. Needs the packages of tests/bench/cli/requirements.txt.
"""

import argparse
import contextlib
import json
import shutil
import statistics
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import duckdb
from bench_support import ROUNDS, Daemon, report, run, seconds, start_daemon
from recompression import time_recompression

COLUMNS = "id BIGINT, name STRING, amount DECIMAL(12,2), ts TIMESTAMP"
DDL = f"CREATE TABLE {{}} ({COLUMNS}) STORED AS ORC TBLPROPERTIES ('transactional'='true')"


@dataclass
class Table:
    name: str
    description: str
    rows: int
    deltas: int
    deletes: bool = False


@dataclass
class Round:
    copying: float
    compacting: float
    cpu: float
    size: int


def write_rows(path: Path, first: int, count: int) -> None:
    duckdb.sql(f"""COPY (
        SELECT CAST(hash(range, 1) >> 24 AS BIGINT) AS id, 'customer-' || hash(range, 2) % 100000000 AS name,
               CAST(CAST(hash(range, 3) % 10000000 AS BIGINT) * 0.01 AS DECIMAL(12,2)) AS amount,
               epoch_ms(1600000000000 + CAST(hash(range, 4) % 150000000000 AS BIGINT)) AS ts
        FROM range({first}, {first + count})) TO '{path}'""")


def make_table_in_hive(hive_run: str, kept: Path, home: Path, table: Table) -> Path:
    """Hive takes minutes, so its table is kept for later runs."""
    if not kept.exists():
        script, count = [DDL.format("t"), "SET hive.stats.column.autogather=false"], table.rows // table.deltas
        for delta in range(table.deltas):
            (rows := home / f"rows{delta}").mkdir()
            write_rows(rows / "rows.parquet", delta * count, count)
            script += [f"CREATE EXTERNAL TABLE r{delta} ({COLUMNS}) STORED AS PARQUET LOCATION '{rows}'", f"INSERT INTO t SELECT * FROM r{delta}"]
        (home / "script.sql").write_text(";\n".join([*script, "DELETE FROM t WHERE id % 100 = 37", ""]))
        run([hive_run], home / "script.sql", home / "written")
        shutil.copytree(next((home / "written").rglob("delete_delta_*")).parent, kept, ignore=shutil.ignore_patterns("*.crc"))
    return shutil.copytree(kept, home / table.name, ignore=None if table.deletes else shutil.ignore_patterns("delete_delta_*"))


def make_table(skepctl: list[str], home: Path, table: Table) -> Path:
    """Returns its directory."""
    write_rows(source := home / "rows.parquet", 0, table.rows)
    run(skepctl, "sql", "-q", DDL.format(table.name))
    run(skepctl, "ingest", f"default.{table.name}", source, "-q", "--batch-size=1",
        f"--commit-every={table.rows // table.deltas}")
    if table.deletes:
        run(skepctl, "sql", "-q", f"DELETE FROM {table.name} WHERE id % 100 = 37")
    return next((home / "warehouse").rglob(table.name))


def copy_and_sync(source: Path, target: Path) -> None:
    run(["cp", "-r"], source, target)
    run(["sync", "-f"], target)


def register_copy(daemon: Daemon, source: Path) -> float:
    """Returns the time of the copy."""
    copy, ddl = daemon.home / "warehouse/copy", daemon.home / "ddl.sql"
    ddl.write_text(DDL.format("t"))
    run(["sync", "-f"], daemon.home)
    copying = seconds(partial(copy_and_sync, source, copy))
    run(daemon.skepctl, "register", "table", "default.t", copy, "--ddl", ddl)
    return copying


def time_compaction(daemon: Daemon, source: Path, cause: str = "") -> Round:
    copying, before = register_copy(daemon, source), daemon.cpu_seconds()
    compacting = seconds(partial(run, daemon.skepctl, "compact", "default.t", "--type=major", "--wait", "-q"))
    cpu = daemon.cpu_seconds() - before
    (compaction,) = json.loads(run(daemon.skepctl, "show", "compactions", "default.t", "--json"))["compactions"]
    assert compaction["state"] == "COMPACTION_STATE_SUCCEEDED", f"the command has not waited for the cleaner: {compaction}"
    if cause:
        daemon.report_background_work(cause)
    copy = daemon.home / "warehouse/copy"
    size = sum(file.stat().st_size for file in copy.glob("base_*/bucket_*"))
    run(daemon.skepctl, "drop", "table", "default.t", "--yes")
    shutil.rmtree(copy)
    return Round(copying, compacting, cpu, size)


def measure(daemons: list[Daemon], table: Table, source: Path, hive_compact: str | None) -> None:
    """A second daemon is an earlier release, which compacts the same files."""
    home = daemons[0].home
    ddl = home / "ddl.sql"
    rounds, limits = [], []
    for _ in range(2 * ROUNDS + 1):
        rounds.append([time_compaction(one, source) for one in daemons])
        if table.deletes:
            limits.append(time_recompression(source.glob("delta_*/bucket_*")))
    current, *earlier = zip(*rounds)
    ours = [one.compacting for one in current]
    report(f"compaction {table.description} / cp + sync", [one.copying for one in current], ours)
    if limits:
        report(f"compaction {table.description} / inflate + deflate", limits, ours)
    print(f"the daemon's CPU time during the command: {statistics.median(one.cpu for one in current):.2f} s")
    time_compaction(daemons[0], source, "the command")
    for theirs in earlier:
        report(f"compaction {table.description} / earlier", [one.compacting for one in theirs], ours)
        print(f"size of its output / earlier: {current[0].size / theirs[0].size:.3f}")
    if hive_compact:
        write_ids = f"default.t:{table.deltas + table.deletes}:9223372036854775807::"
        hive = json.loads(run([hive_compact], source, ddl, write_ids, "major", home / "hive"))["seconds"]
        shutil.rmtree(home / "hive")
        report(f"compaction {table.description} / Hive", [hive] * len(ours), ours)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--rows", type=int, default=10_000_000)
    parser.add_argument("--only", choices=["clean", "deletes", "small"])
    parser.add_argument("--earlier", type=Path, metavar="BUILD", help="an earlier release to compare with")
    parser.add_argument("--hive", metavar="PROGRAM",
                        help='runs Hive\'s compactor as PROGRAM TABLE DDL WRITE_IDS major OUT; prints {"seconds": N}')
    parser.add_argument("--hive-run", metavar="PROGRAM", help="has Hive write the large tables, as PROGRAM SCRIPT WAREHOUSE")
    options = parser.parse_args()
    duckdb.sql("SET enable_progress_bar = false")
    tables = [Table("clean", "without deletes", options.rows, 20),
              Table("deletes", "with 1% deleted", options.rows, 20, deletes=True),
              Table("small", "of small deltas", options.rows // 10, options.rows // 10_000)]
    with contextlib.ExitStack() as stack:
        daemons = [stack.enter_context(start_daemon(build)) for build in (options.build, options.earlier) if build]
        skepctl, home = daemons[0].skepctl, daemons[0].home
        for table in tables:
            if options.only not in (None, table.name):
                continue
            if options.hive_run and table.name != "small":
                source = make_table_in_hive(options.hive_run, options.build / f"benchmarks/hive-{table.rows}", home, table)
            else:
                source = make_table(skepctl, home, table)
                run(skepctl, "drop", "table", f"default.{table.name}", "--yes")  # its files stay, and nothing compacts them
            measure(daemons, table, source, options.hive if table.name != "small" else None)
        print(f"the daemon's peak memory: {daemons[0].peak_mib():.0f} MiB")


if __name__ == "__main__":
    main()
