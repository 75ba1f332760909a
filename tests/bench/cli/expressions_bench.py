#!/usr/bin/env python3
"""Times conditions on a partition key against DuckDB on Parquet, and functions against DuckDB's on a table in its memory.

Usage: expressions_bench.py BUILD_DIR [PATTERN]. The regular expression chooses among the expressions. A function that DuckDB lacks
is only timed. Needs the packages of tests/bench/cli/requirements.txt.
"""

import re
import statistics
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import duckdb
from bench_support import daemon, fetch, report, seconds

if TYPE_CHECKING:
    import skep

ROWS = 500_000
FEW_ROWS = 50_000  # for the functions without a peer
COLUMNS = """i: CAST(hash(id, 1) % 100000 AS INT), n: CAST(hash(id, 2) % 20 + 1 AS INT), b: CAST(1500000000 + hash(id, 3) % 300000000 AS BIGINT),
    x: hash(id, 4) % 100000000 / 997, m: CAST(x AS DECIMAL(12,3)), ts: make_timestamp(b * 1000000), d: CAST(ts AS DATE), tt: CAST(ts AS VARCHAR),
    dt: CAST(d AS VARCHAR), it: CAST(i AS VARCHAR), s: 'Word ' || i || ',other words,' || n, url: 'https://example.org/p/' || i || '?q=' || n,
    page: '<a><b>' || i || '</b></a>', a: [i, n, 3],
    j: CAST(to_json({id: id, name: s, tags: ['x', it], 'user': {age: n, city: 'Town ' || n}, price: m}) AS VARCHAR)"""
CONDITIONS = {"ds = DATE '2023-06-01'": "", "ds >= date_sub('2023-12-26', 6)": "ds >= DATE '2023-12-26' - 6",
              "substr(ds, 1, 7) = '2023-06'": "", "ds LIKE '2023-06-0%'": "", "month(ds) = 6": ""}
# Each expression with DuckDB's, if that is another.
PAIRS = {
    "get_json_object(j, '$.name')": "j ->> '$.name'", "get_json_object(j, '$.user.age')": "j ->> '$.user.age'",
    "get_json_object(j, '$.tags[1]')": "j ->> '$.tags[1]'", "get_json_object(j, '$.user')": "j ->> '$.user'",
    "json_tuple(j, 'id', 'name')": "j ->> 'id', j ->> 'name'",
    "unix_timestamp(ts)": "epoch(ts)", "unix_timestamp(tt)": "epoch(CAST(tt AS TIMESTAMP))",
    "unix_timestamp(tt, 'yyyy-MM-dd HH:mm:ss')": "epoch(strptime(tt, '%Y-%m-%d %H:%M:%S'))",
    "from_unixtime(b)": "strftime(make_timestamp(b * 1000000), '%Y-%m-%d %H:%M:%S')", "date_format(ts, 'yyyy-MM')": "strftime(ts, '%Y-%m')",
    "date_format(d, 'yyyyMMdd')": "strftime(d, '%Y%m%d')", "to_date(ts)": "CAST(ts AS DATE)", "to_date(dt)": "CAST(dt AS DATE)",
    "year(d)": "", "year(ts)": "", "hour(ts)": "", "hour(tt)": "hour(CAST(tt AS TIMESTAMP))", "date_add(d, n)": "d + n",
    "datediff(d, '2020-01-01')": "d - DATE '2020-01-01'", "add_months(d, n)": "CAST(CAST(d + to_months(n) AS DATE) AS VARCHAR)",
    "last_day(d)": "CAST(last_day(d) AS VARCHAR)", "trunc(d, 'MM')": "CAST(CAST(date_trunc('month', d) AS DATE) AS VARCHAR)",
    "floor_hour(ts)": "date_trunc('hour', ts)", "ts + INTERVAL '1' DAY": "", "CAST(tt AS TIMESTAMP)": "", "CAST(ts AS STRING)": "",
    "CAST(d AS STRING)": "", "round(x, 1)": "", "round(x)": "", "bround(x, 1)": "round_even(x, 1)", "round(m, 1)": "", "floor(x)": "",
    "CAST(x AS DECIMAL(12,2))": "", "CAST(m AS DECIMAL(12,1))": "", "CAST(x AS INT)": "", "CAST(b AS INT)": "", "CAST(it AS INT)": "",
    "CAST(it AS DOUBLE)": "", "CAST(i AS STRING)": "", "CAST(x AS STRING)": "", "CAST(m AS STRING)": "", "m / n": "",
    "split(s, ',')[1]": "split(s, ',')[2]", "substr(s, 3, 5)": "", "upper(s)": "", "replace(s, 'o', '0')": "", "instr(s, ',')": "", "lpad(it, 8, '0')": "",
    "concat(s, it)": "", "regexp_extract(s, '([0-9]+)', 1)": "", "regexp_replace(s, '[0-9]', '')": "regexp_replace(s, '[0-9]', '', 'g')",
    "s RLIKE '1,o'": "regexp_matches(s, '1,o')", "levenshtein(it, dt)": "", "md5(s)": "", "sha2(s, 256)": "sha256(s)",
    "printf('%d %s', i, it)": "",
}
# The arguments of the other functions.
CALLS = {
    "x": "abs acos asin atan cbrt ceil ceiling cos cosh degrees exp ln log log10 log2 negative positive radians sign sin sinh sqrt tan tanh "
         "double float int bigint smallint tinyint boolean isnull isnotnull typeof",
    "i": "bin chr hex string", "n": "factorial space", "i, n": "mod pmod pow power shiftleft shiftright shiftrightunsigned greatest least "
         "coalesce nvl nullif array struct map hash murmur_hash", "x, 2": "format_number", "x, 0, 100000, 10": "width_bucket",
    "s": "ascii base64 binary char_length character_length crc32 initcap lcase length lower ltrim mask mask_first_n mask_hash mask_last_n "
         "mask_show_first_n mask_show_last_n octet_length quote reverse rtrim sha sha1 soundex trim ucase", "it": "unhex",
    "base64(s)": "unbase64", "s, ',', ' '": "str_to_map translate", "s, 3": "repeat substring mid", "s, ',', 2": "substring_index",
    "it, s": "find_in_set locate position field", "'-', s, it": "concat_ws", "it, 8, '0'": "rpad", "it, 10, 16": "conv", "n, s, it": "elt",
    "s, 'UTF-16'": "encode", "binary(s), 'UTF-8'": "decode", "s, '0123456789abcdef'": "aes_encrypt aes_decrypt",
    "url, 'HOST'": "parse_url parse_url_tuple", "page, 'a/b/text()'": "xpath xpath_boolean xpath_double xpath_float xpath_int xpath_long "
         "xpath_number xpath_short xpath_string", "d": "day dayofmonth dayofweek month quarter weekofyear", "dt": "date timestamp",
    "ts": "minute second floor_day floor_minute floor_month floor_quarter floor_second floor_week floor_year to_epoch_milli to_unix_timestamp",
    "d, n": "date_sub", "d, 'TU'": "next_day", "ts, d": "months_between", "ts, 'Europe/Berlin'": "from_utc_timestamp to_utc_timestamp",
    "a": "array_compact array_distinct array_max array_min size sort_array explode posexplode", "a, ','": "array_join", "a, 1, 1": "array_slice",
    "a, n": "array_append array_contains array_position array_remove index", "a, array(n)": "array_except array_intersect array_union",
    "map(i, s)": "map_keys map_values", "array(struct(i), struct(n)), 'col1'": "sort_array_by", "array(struct(i))": "inline", "2, i, n": "stack",
    "'k', i": "named_struct", "i > n, i, n": "if", "": "rand uuid",
}
GENERATORS = re.compile(r"json_tuple|parse_url_tuple|explode|posexplode|inline|stack")


def times(work: Callable[[], object], rounds: int = 3) -> list[float]:
    """The first two runs fill the cache."""
    return [seconds(work) for _ in range(rounds + 2)][2:]


def query_of(expression: str, aggregate: str, table: str) -> str:
    names = ["r", "r2"][:2 if expression.startswith(("json_tuple", "posexplode")) else 1]
    items = f"{expression} AS ({', '.join(names)})" if GENERATORS.match(expression) else f"{expression} AS r"
    return f"SELECT {', '.join(f'{aggregate}({name})' for name in names)} FROM (SELECT {items} FROM {table}) q"


def time_conditions(session: "skep.Session", home: Path, chosen: Callable[[str], object]) -> None:
    if not any(map(chosen, CONDITIONS)):
        return
    rows = duckdb.sql("SELECT range id, hash(id) % 1000 / 7 v, CAST(DATE '2023-01-01' + CAST(id % 360 AS INT) AS VARCHAR) ds FROM range(720000)")
    rows.write_parquet(str(home / "days"), partition_by=["ds"])
    session.sql("CREATE TABLE days (id BIGINT, v DOUBLE) PARTITIONED BY (ds STRING)")
    with session.transaction() as txn:
        txn.insert("days", rows.to_arrow_table())
    for ours in filter(chosen, CONDITIONS):
        # Where it is compared as a date, DuckDB takes the key for one.
        files = f"read_parquet('{home}/days/*/*', hive_types_autocast = {not ours.startswith(('substr', 'ds LIKE'))})"
        query = "SELECT count(*), sum(id) FROM {} WHERE {}"
        baseline, work = partial(fetch, query.format(files, CONDITIONS[ours] or ours)), partial(session.sql, query.format("days", ours))
        assert baseline() == [tuple(row.values()) for row in work().to_arrow().to_pylist()], ours
        report(f"360 partitions, {ours}", times(baseline), times(work))


def time_functions(session: "skep.Session", chosen: Callable[[str], object]) -> None:
    duckdb.sql(f"CREATE TABLE t AS SELECT {COLUMNS} FROM range({ROWS}) r(id)")
    for table, rows in (("t", ROWS), ("few", FEW_ROWS)):
        session.sql(f"CREATE TABLE {table} (i INT, n INT, b BIGINT, x DOUBLE, m DECIMAL(12,3), ts TIMESTAMP, d DATE, tt STRING, dt STRING, "
                    "it STRING, s STRING, url STRING, page STRING, a ARRAY<INT>, j STRING)")
        with session.transaction() as txn:
            txn.insert(table, duckdb.sql(f"FROM t LIMIT {rows}").to_arrow_table())
    for ours in filter(chosen, PAIRS):
        theirs = f"SELECT max(COLUMNS(*)) FROM (SELECT {PAIRS[ours] or ours} FROM t)"  # for a count it would compute nothing
        report(ours, times(partial(fetch, theirs)), times(partial(session.sql, query_of(ours, "max", "t"))))
    calls = filter(chosen, (f"{name}({arguments})" for arguments, names in CALLS.items() for name in names.split()))
    costs = [(statistics.median(times(partial(session.sql, query_of(call, "count", "few")), rounds=1)), call) for call in calls]
    for cost, call in sorted(costs, reverse=True):
        print(f"{call:52} {cost / FEW_ROWS * 1e9:5.0f} ns for each row")


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    sys.path.insert(0, str(Path(sys.argv[1], "client/python")))
    import skep

    chosen = re.compile(sys.argv[2] if len(sys.argv) > 2 else "").search
    duckdb.sql("SET enable_progress_bar = false")
    with daemon(Path(sys.argv[1])) as (skepctl, home), skep.connect(skepctl[-1]) as session:
        time_conditions(session, home, chosen)
        time_functions(session, chosen)


if __name__ == "__main__":
    main()
