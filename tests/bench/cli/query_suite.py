"""What the benchmarks of TPC-H and TPC-DS share. DuckDB must have a view for each of Skep's tables."""

import importlib.resources
import json
import math
import statistics
import sys
from decimal import Decimal
from functools import partial
from pathlib import Path

import duckdb
from bench_support import fetch, report, run, seconds, time_statements

ROUNDS = 3
NO_CACHE = "SET skep.cache.size = 0;"


def load_extension(name: str) -> None:
    package = Path(str(importlib.resources.files(f"duckdb_extension_{name}")))
    duckdb.sql(f"LOAD '{next(package.rglob('*.duckdb_extension'))}'")


def create_table(skepctl: list[str], table: str, rows: Path, clauses: str = "") -> None:
    columns = duckdb.sql(f"DESCRIBE '{rows}'").fetchall()
    definitions = ", ".join(f"{name} {kind.replace('VARCHAR', 'STRING')}" for name, kind, *_ in columns)
    run(skepctl, "sql", "-q", f"CREATE TABLE {table} ({definitions}) {clauses}")
    run(skepctl, "ingest", f"default.{table}", rows, "--overwrite", "-q")


def in_hive_sql(query: str) -> str:
    return query.replace('"', "`").strip().rstrip(";") + ";"


def is_same(ours: object, theirs: object) -> bool:
    """Where Hive's quotients are decimals of a fixed scale, DuckDB's are doubles. Hive divides by zero to NULL."""
    if ours is None:
        return theirs is None or (isinstance(theirs, float) and not math.isfinite(theirs))
    if isinstance(theirs, float):
        return math.isclose(float(str(ours)), theirs, abs_tol=1e-6)
    return Decimal(str(ours)) == theirs if isinstance(theirs, Decimal) else str(ours) == str(theirs)


def answers_agree(skepctl: list[str], query: str, settings: str = "") -> bool:
    lines = run(skepctl, "sql", "-q", "-o", "jsonl", settings + in_hive_sql(query)).splitlines()
    ours = [[value for _, value in json.loads(line, object_pairs_hook=list)] for line in lines]
    theirs = fetch(query)
    return len(ours) == len(theirs) and all(all(map(is_same, *rows)) for rows in zip(ours, theirs))


def check_answers(skepctl: list[str], queries: list[str], settings: str = "") -> None:
    duckdb.sql("SET default_null_order = 'nulls_last_on_asc_first_on_desc'")  # as in Hive
    differing = [number for number, query in enumerate(queries, start=1) if not answers_agree(skepctl, query, settings)]
    if differing:
        sys.exit(f"the answers to these queries differ: {differing}")


def compare_releases(skepctl: list[str], earlier: list[str], name: str, queries: list[str]) -> None:
    ours: list[float] = []
    theirs: list[float] = []
    sides = [(skepctl, ours), (earlier, theirs)]
    for number, query in enumerate(queries, start=1):
        sides.reverse()
        for program, medians in sides:
            medians.append(statistics.median(time_statements(program, in_hive_sql(query))[0] for _ in range(ROUNDS)))
        print(f"query {number:2}: earlier {theirs[-1]:.3f} s, now {ours[-1]:.3f} s", flush=True)
    report(f"{name} / the earlier release", [statistics.geometric_mean(theirs)], [statistics.geometric_mean(ours)])


def compare_speed(skepctl: list[str], name: str, queries: list[str], settings: str = "") -> None:
    """In each round, one session runs each query once."""
    script = settings + "".join(map(in_hive_sql, queries))
    rounds = [([seconds(partial(fetch, query)) for query in queries], time_statements(skepctl, script)[-len(queries):])
              for _ in range(ROUNDS)]
    medians = []
    for index in range(len(queries)):
        theirs, ours = (statistics.median(one[side][index] for one in rounds) for side in (0, 1))
        medians.append((theirs, ours, index + 1))
        print(f"query {index + 1:2}: DuckDB {theirs:.3f} s, Skep {ours:.3f} s", flush=True)
    report(f"{name} / DuckDB on Parquet", *([statistics.geometric_mean(one[side] for one in medians)] for side in (0, 1)))
    theirs, ours, number = min(medians, key=lambda one: one[0] / one[1])
    report(f"its slowest query, {number}", [theirs], [ours])
