#!/usr/bin/env python3
"""Times work that the other benchmarks leave out, against DuckDB or cp, at one size and at ten times that.

Prints Skep's speed over the peer's at the larger size, and how much longer Skep takes there. The worst comes last.
Needs the Python package in BUILD, and the packages of tests/bench/cli/requirements.txt.
"""

import argparse
import itertools
import re
import subprocess
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

import duckdb
import fastavro
import pyarrow as pa
import pyarrow.orc
import pyarrow.parquet
from bench_support import run, seconds, start_daemon

ROUNDS = 3  # the fastest counts
ROUND_SECONDS = 1.5  # no round follows a longer one
FLAT = "i AS id, 'key-' || hash(i) AS name, (i % 1000)::INT AS amount, i / 7 AS score, DATE '2020-01-01' + (i % 999)::INT AS day"
NESTED = "i AS id, [i, i + 1, i + 2] AS items, {'a': i, 'b': 'x' || i % 97} AS pair, MAP {'k': i % 5} AS tags"
SCAN = "SELECT count(*), sum(id), max(name), sum(amount) FROM {t}"

Pair = tuple[Callable[[], object], Callable[[], object]]  # Skep's work and the peer's, which must return the same


class Site:
    """A daemon and a DuckDB file, which get the same tables. Skep keeps no cache, so that a round costs what the first does."""

    def __init__(self, skepctl: list[str], home: Path) -> None:
        import skep  # main has put it on the path

        self.ctl = partial(run, [*skepctl, "--quiet"])
        self.home = home
        self.skep = skep.connect(skepctl[-1], cache_bytes=0)
        self.skep.sql("SET skep.cache.size = 0")
        self.duck = duckdb.connect(home / "peer.duckdb")
        self.names = (f"t{number}" for number in itertools.count())

    def rows(self, count: int, columns: str = FLAT) -> pa.Table:
        return self.duck.sql(f"SELECT {columns} FROM range({count}) r(i)").to_arrow_table()

    def table(self, rows: pa.Table, partition_by: tuple[str, ...] = ()) -> str:
        name = next(self.names)
        self.skep.write(f"default.{name}", rows, partition_by=partition_by)
        self.duck.from_arrow(rows).create(name)
        return name

    def ours(self, statement: str) -> list[tuple[object, ...]]:
        result = self.skep.sql(statement).to_arrow()
        return list(zip(*(column.to_pylist() for column in result.columns)))

    def theirs(self, statement: str) -> list[tuple[object, ...]]:
        return self.duck.execute(statement).fetchall()

    def both(self, *statements: str) -> Pair:
        """Compares the results of the last one."""
        return lambda: [self.ours(text) for text in statements][-1], lambda: [self.theirs(text) for text in statements][-1]

    def counted(self, table: str, ours: Callable[[], object], theirs: Callable[[], object]) -> Pair:
        our_count, their_count = self.both(f"SELECT count(*) FROM {table}")
        return lambda: (ours(), our_count())[1], lambda: (theirs(), their_count())[1]

    def directory(self, table: str) -> Path:
        return self.home / "warehouse/default.db" / table


def create_and_drop(site: Site, count: int) -> Pair:
    return site.both(*(f"CREATE TABLE brief{i} (k int, s string)" for i in range(count)),
                     *(f"DROP TABLE brief{i}" for i in range(count)), "SELECT 1")


def list_tables(site: Site, count: int, by_skepctl: bool) -> Pair:
    database = next(site.names)
    for create in site.both(f"CREATE SCHEMA {database}", *(f"CREATE TABLE {database}.t{i} (k int)" for i in range(count))):
        create()
    listing = (lambda: site.ctl("show", "tables", database, "--no-headers").splitlines()) if by_skepctl else partial(site.skep.tables, database)
    return lambda: len(listing()), lambda: len(site.theirs(f"FROM duckdb_tables() WHERE schema_name = '{database}'"))


def query(site: Site, count: int, text: str, columns: str = FLAT, stored_as: str = "orc") -> Pair:
    """The peer reads Parquet."""
    name = next(site.names)
    file = site.home / f"{name}.parquet"
    pyarrow.parquet.write_table(site.rows(count, columns), file)
    site.ctl("ingest", f"default.{name}", file, "--create", "--stored-as", stored_as)
    return partial(site.ours, text.format(t=name)), partial(site.theirs, text.format(t=f"'{file}'"))


def change(site: Site, count: int, text: str) -> Pair:
    name = site.table(site.rows(count))
    return site.both(*text.format(t=name).split(";"), f"SELECT count(*), sum(amount) FROM {name}")


def wide_update(site: Site, count: int) -> Pair:
    name = site.table(site.rows(1000, ", ".join(f"i + {c} AS c{c}" for c in range(count))))
    return site.both(f"UPDATE {name} SET c1 = c1 + 1 WHERE c0 = 7", f"SELECT sum(c1) FROM {name}")


def long_values(site: Site, count: int) -> Pair:
    return change(site, 1, "INSERT INTO {t} VALUES " + ", ".join(f"({i}, 'n{i}', {i}, 0.5, '2020-01-01')" for i in range(count)))


def long_in_list(site: Site, count: int) -> Pair:
    return query(site, 100_000, f"SELECT count(*) FROM {{t}} WHERE id IN ({', '.join(str(7 * i) for i in range(count))})")


def analyze(site: Site, count: int) -> Pair:
    name = site.table(site.rows(count))
    return site.counted(name, partial(site.ours, f"ANALYZE TABLE {name} COMPUTE STATISTICS FOR COLUMNS"), partial(site.theirs, f"ANALYZE {name}"))


def write_avro(rows: pa.Table, file: Path) -> None:
    types = {"id": "long", "name": "string", "amount": "int", "score": "double", "day": {"type": "int", "logicalType": "date"}}
    with file.open("wb") as out:
        fastavro.writer(out, {"type": "record", "name": "r", "fields": [{"name": n, "type": t} for n, t in types.items()]}, rows.to_pylist())


def load(site: Site, count: int, form: str, columns: str = FLAT, files: int = 1) -> Pair:
    """The peer loads the same rows from Parquet."""
    rows = site.rows(count // files, columns)
    name = site.table(rows[:0])
    (folder := site.home / name).mkdir()
    writers = {"parquet": pyarrow.parquet.write_table, "orc": pyarrow.orc.write_table, "avro": write_avro}
    for suffix, number in itertools.product({form, "parquet"}, range(files)):
        writers[suffix](rows, folder / f"{number}.{suffix}")
    return site.counted(name, partial(site.ctl, "ingest", f"default.{name}", *folder.glob(f"*.{form}")),
                        partial(site.theirs, f"INSERT INTO {name} FROM '{folder}/*.parquet'"))


def upsert(site: Site, count: int) -> Pair:
    name = site.table(site.rows(count))
    site.duck.register("changes", changes := site.rows(count // 10, FLAT.replace("hash(i)", "hash(i * 20)")))
    return site.counted(name, partial(site.skep.write, f"default.{name}", changes, mode="upsert", on="name"),
                        partial(site.theirs, f"MERGE INTO {name} USING changes USING (name) WHEN MATCHED THEN UPDATE WHEN NOT MATCHED THEN INSERT"))


def to_pandas(site: Site, count: int, columns: str) -> Pair:
    name = site.table(site.rows(count, columns))
    return lambda: site.skep.read(f"default.{name}").to_pandas().shape, lambda: site.duck.table(name).df().shape


def export_and_import(site: Site, count: int, partitioned: bool) -> Pair:
    name = site.table(site.rows(count, f"{FLAT}, i // 1000 AS p"), ("p",) if partitioned else ())

    def ours() -> None:
        copy = next(site.names)
        site.ctl("export", f"default.{name}", site.home / copy)
        site.ctl("import", site.home / copy, "--as", f"default.{copy}")

    def theirs() -> None:
        for _ in range(2):
            subprocess.run(["cp", "-r", site.directory(name), copy := site.home / next(site.names)], check=True)
            subprocess.run(["sync", "--file-system", copy], check=True)

    return ours, theirs


# The smaller size, and what prepares the work.
WORK: dict[str, tuple[int, Callable[[Site, int], Pair]]] = {
    "skepctl: show N tables": (100, partial(list_tables, by_skepctl=True)),
    "skepctl: ingest N rows of Parquet": (100_000, partial(load, form="parquet")),
    "skepctl: ingest N rows of ORC": (100_000, partial(load, form="orc")),
    "skepctl: ingest N rows of Avro": (30_000, partial(load, form="avro")),
    "skepctl: ingest N nested rows": (50_000, partial(load, form="parquet", columns=NESTED)),
    "skepctl: ingest N rows in 200 files": (20_000, partial(load, form="parquet", files=200)),
    "skepctl: export and import N rows / cp": (200_000, partial(export_and_import, partitioned=False)),
    "skepctl: the same in N / 1,000 partitions / cp": (30_000, partial(export_and_import, partitioned=True)),
    "SQL: create and drop N tables": (20, create_and_drop),
    **{f"SQL: scan N rows of {form}": (100_000, partial(query, text=SCAN, stored_as=form.lower())) for form in ("Parquet", "Avro", "text")},
    "SQL: scan N nested rows": (100_000, partial(query, text="SELECT sum(pair.a), max(pair.b), sum(tags['k']) FROM {t}", columns=NESTED)),
    "SQL: count N rows": (100_000, partial(query, text="SELECT count(*) FROM {t}")),
    "SQL: the top 10 of N rows": (100_000, partial(query, text="SELECT * FROM {t} ORDER BY name LIMIT 10")),
    "SQL: IN with N values": (1_000, long_in_list),
    "SQL: INSERT with N rows of VALUES": (500, long_values),
    "SQL: UPDATE of all N rows": (100_000, partial(change, text="UPDATE {t} SET amount = amount + 1")),
    "SQL: DELETE and INSERT a tenth of N rows": (100_000, partial(
        change, text="DELETE FROM {t} WHERE id % 10 = 0; INSERT INTO {t} SELECT id - 1, name, amount, score, day FROM {t} WHERE id % 10 = 1")),
    "SQL: UPDATE of one row with N columns": (60, wide_update),
    "SQL: ANALYZE of N rows": (100_000, analyze),
    "Python: list N tables": (100, partial(list_tables, by_skepctl=False)),
    "Python: upsert a tenth of N rows by a string": (100_000, upsert),
    "Python: N rows to pandas": (100_000, partial(to_pandas, columns=FLAT)),
    "Python: N nested rows to pandas": (10_000, partial(to_pandas, columns=NESTED)),
}


def compare(work: Pair) -> tuple[float, float]:
    """The seconds of Skep and of the peer."""
    times: list[list[float]] = []
    results: list[object] = []
    while len(times) < ROUNDS and (not times or sum(times[-1]) < ROUND_SECONDS):
        times.append([seconds(lambda side=side: results.append(side())) for side in work])
        assert results[-2] == results[-1], results[-2:]
    ours, theirs = map(min, zip(*times))
    return ours, theirs


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("pattern", nargs="?", default="", help="only the work whose name has this regular expression")
    options = parser.parse_args()
    sys.path.insert(0, str(options.build / "client/python"))
    lines = []
    for name, (size, prepare) in WORK.items():
        if not re.search(options.pattern, name):
            continue
        with start_daemon(options.build) as daemon:
            site = Site(daemon.skepctl, daemon.home)
            with site.skep, site.duck:
                (small, _), (ours, theirs) = (compare(prepare(site, count)) for count in (size, 10 * size))
        lines.append((theirs / ours, f"{name:48} {10 * size:9,} {ours:8.3f} {theirs:8.3f} {theirs / ours:6.2f} {ours / small:7.1f}"))
        print(lines[-1][1], file=sys.stderr, flush=True)
    print(f"{'work':48} {'N':>9} {'Skep, s':>8} {'peer, s':>8} {'ratio':>6} {'growth':>7}")
    print(*(line for _, line in sorted(lines, reverse=True)), sep="\n")


if __name__ == "__main__":
    main()
