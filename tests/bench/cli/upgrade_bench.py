#!/usr/bin/env python3
"""Times the upgrade of a table that Hive 2.3 wrote against Hive 2.3's major compaction, and a scan before it against one after it.

One row in a hundred is updated. Hive compacts once, on all cores. Needs the packages of tests/bench/cli/requirements.txt, and what
tests/support/interop/servers/hive2.sh needs.
"""

import argparse
import shutil
import statistics
import tempfile
from functools import partial
from os import cpu_count
from pathlib import Path

import duckdb
from bench_support import ROUNDS, peak_mib, report, run, seconds, start_daemon, time_statements

from tests.support.hive.hive_client import Session
from tests.support.storage.warehouses import real_server

COLUMNS = "id BIGINT, name STRING, amount DECIMAL(12,2), ts TIMESTAMP"
DDL = f"CREATE TABLE t ({COLUMNS}) CLUSTERED BY (id) INTO 2 BUCKETS STORED AS ORC TBLPROPERTIES ('transactional'='true')"
SCAN = "SELECT count(*), max(id), max(name), sum(amount), max(ts) FROM t"


def write_in_hive(kept: Path, rows: int) -> None:
    """Leaves the table in `kept`, beside the seconds of Hive's compaction."""
    with (tempfile.TemporaryDirectory() as home,
          real_server("hive2", SKEP_HIVE_WAREHOUSE=home, SKEP_HIVE_COMPILER="4") as server, Session(server) as hive):
        (source := Path(home, "source")).mkdir()
        duckdb.sql(f"""COPY (
            SELECT range, 'customer-' || hash(range, 2) % 100000000, CAST(CAST(hash(range, 3) % 10000000 AS BIGINT) * 0.01 AS DECIMAL(12,2)),
                   epoch_ms(1600000000000 + CAST(hash(range, 4) % 150000000000 AS BIGINT))
            FROM range({rows})) TO '{source}/rows.csv' (HEADER false)""")
        hive.sql(f"CREATE EXTERNAL TABLE source ({COLUMNS}) ROW FORMAT DELIMITED FIELDS TERMINATED BY ',' LOCATION '{source}'")
        hive.sql(DDL)
        hive.sql("INSERT INTO t SELECT * FROM source")
        hive.sql("UPDATE t SET name = 'updated' WHERE id % 101 = 37")
        shutil.copytree(Path(home, "t"), kept / "t", dirs_exist_ok=True)
        hive.sql("ALTER TABLE t COMPACT 'major'")
        hive.call(["set", "mapreduce.local.map.tasks.maximum", str(cpu_count())])
        took = seconds(partial(hive.call, ["work"]))
        assert any(Path(home, "t").glob("base_*/bucket_00001")), "Hive's compaction failed"
        (kept / "seconds").write_text(str(took))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("kept", type=Path, help="Hive takes minutes, so its table and time stay in this directory for later runs")
    parser.add_argument("--rows", type=int, default=10_000_000)
    options = parser.parse_args()
    if not (options.kept / "seconds").exists():
        write_in_hive(options.kept, options.rows)
    upgrades, before, after = [], [], []
    with start_daemon(options.build) as daemon:
        skepctl, table, ddl = daemon.skepctl, daemon.home / "warehouse/t", daemon.home / "ddl.sql"
        ddl.write_text(DDL)

        def time_scan() -> float:
            return statistics.median(time_statements(skepctl, SCAN)[0] for _ in range(3))

        for _ in range(ROUNDS):
            shutil.copytree(options.kept / "t", table)
            run(["sync", "-f"], table)
            run(skepctl, "register", "table", "default.t", table, "--ddl", ddl, "-q")
            answer = run(skepctl, "sql", "-q", SCAN)
            before.append(time_scan())
            upgrades.append(seconds(partial(run, skepctl, "compact", "default.t", "--upgrade", "-q")))
            after.append(time_scan())
            assert run(skepctl, "sql", "-q", SCAN) == answer
            run(skepctl, "sql", "-q", "DROP TABLE t")
            table = table.with_name(table.name + "t")
        report("upgrade / Hive 2's major compaction", [float((options.kept / "seconds").read_text())] * ROUNDS, upgrades)
        report("scan before / after the upgrade", after, before)
        copy = [*skepctl, "compact-dir", str(options.kept / "t"), "--ddl", str(ddl), "--output", str(daemon.home / "copy"), "-q"]
        print(f"peak memory of compact-dir: {peak_mib(copy):.0f} MiB")


if __name__ == "__main__":
    main()
