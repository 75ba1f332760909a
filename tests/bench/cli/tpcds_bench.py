#!/usr/bin/env python3
"""Times the 99 queries of TPC-DS on ACID tables, against DuckDB on Parquet files of the same rows.

DuckDB's extension generates the rows and the queries. This is not an audited TPC-DS result. Needs the
packages of tests/bench/cli/requirements.txt. A later run with the same --data needs no extension, so it can use
another version of DuckDB.
"""

import argparse
import json
from pathlib import Path

import duckdb
from bench_support import daemon, fetch, peak_mib
from query_suite import (
    NO_CACHE,
    check_answers,
    compare_releases,
    compare_speed,
    create_table,
    in_hive_sql,
    load_extension,
)


def generate(directory: Path, scale: str, codec: str) -> None:
    directory.mkdir(parents=True)
    load_extension("tpcds")
    queries = [query for (query,) in fetch("SELECT query FROM tpcds_queries() ORDER BY query_nr")]
    (directory / "queries.json").write_text(json.dumps(queries))
    duckdb.sql(f"ATTACH '{directory}/rows.db' AS made; CALL dsdgen(sf = {scale}, catalog = 'made')").fetchall()
    for (table,) in fetch("SHOW TABLES FROM made"):
        duckdb.sql(f"COPY made.{table} TO '{directory}/{table}.parquet' (COMPRESSION {codec})")
    duckdb.sql("DETACH made")
    (directory / "rows.db").unlink()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--scale", default="1")
    parser.add_argument("--data", type=Path, metavar="DIRECTORY", help="keeps the generated files for later runs")
    parser.add_argument("--zstd", action="store_true", help="writes both sides with zstd, and is timed against DuckDB without the cache")
    parser.add_argument("--limit", metavar="SIZE", help="measures the peak memory under this limit, instead of the speed")
    parser.add_argument("--earlier", type=Path, metavar="BUILD", help="compares the speed with that release, instead of DuckDB")
    options = parser.parse_args()
    duckdb.sql("SET enable_progress_bar = false")
    codec, clauses = ("zstd", "TBLPROPERTIES ('orc.compress' = 'zstd')") if options.zstd else ("snappy", "")
    with daemon(options.build) as (skepctl, home):
        data = (options.data or home) / codec
        if not data.exists():
            generate(data, options.scale, codec)
        queries: list[str] = json.loads((data / "queries.json").read_text())
        for file in data.glob("*.parquet"):
            create_table(skepctl, file.stem, file, clauses)
            duckdb.sql(f"CREATE VIEW {file.stem} AS FROM '{file}'")
        settings = f"SET skep.memory.limit = {options.limit};" if options.limit else ""
        if options.limit:
            (home / "all.sql").write_text(settings + "".join(map(in_hive_sql, queries)))
            print(f"peak memory: {peak_mib([*skepctl, 'sql', '-q', '-f', str(home / 'all.sql')]):.0f} MiB")
        check_answers(skepctl, queries, settings)
        if options.earlier:
            with daemon(options.earlier) as (earlier, _):
                for file in data.glob("*.parquet"):
                    create_table(earlier, file.stem, file, clauses)
                compare_releases(skepctl, earlier, "TPC-DS", queries)
        elif options.zstd and not options.limit:
            compare_speed(skepctl, "TPC-DS with zstd, without the cache", queries, NO_CACHE)
        elif not options.limit:
            compare_speed(skepctl, "TPC-DS", queries)


if __name__ == "__main__":
    main()
