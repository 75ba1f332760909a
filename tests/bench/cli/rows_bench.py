#!/usr/bin/env python3
"""Times small changes and large results against DuckDB on a database file, and the change feed against a scan.

Usage: rows_bench.py BUILD_DIR [changes|statements|results|feed]... Needs the packages of tests/bench/cli/requirements.txt.
"""

import itertools
import random
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import duckdb
import pyarrow as pa
from bench_support import ROUNDS, Daemon, report, seconds, start_daemon

ROWS = 1_000_000
COLUMNS = "(id bigint, status string, note string, score double, amount decimal(12,2), placed timestamp)"
GENERATE = f"""SELECT range AS id, ['NEW', 'PAID', 'SHIPPED'][range % 3 + 1] AS status, 'note ' || hash(range) % 1000000007 AS note,
    hash(range) % 100000 / 7 AS score, CAST(hash(range) % 1000000 / 100 AS decimal(12,2)) AS amount,
    make_timestamp(CAST(1700000000 + hash(range) % 10000000 AS bigint) * 1000000) AS placed FROM range({ROWS})"""


class Bench:
    def __init__(self, daemon: Daemon) -> None:
        import skep.dbapi

        self.daemon = daemon
        self.session = skep.connect(daemon.skepctl[2])
        self.ours = skep.dbapi.connect(daemon.skepctl[2], autocommit=True).cursor()
        self.theirs = duckdb.connect(daemon.home / "file.duckdb")
        self.rows = self.theirs.sql(GENERATE).to_arrow_table()
        dice = random.Random(1)
        self.keys = iter(dice.sample(range(ROWS), 10_000))

    def create(self, name: str, properties: str = "") -> None:
        self.ours.execute(f"CREATE TABLE {name} {COLUMNS} {properties}")
        with self.session.transaction() as txn:
            txn.insert(name, self.rows)
        self.theirs.execute(f"CREATE TABLE {name} AS {GENERATE}; CHECKPOINT")

    def compare(self, name: str, theirs: Callable[[], object], ours: Callable[[], object]) -> None:
        baseline, mine = zip(*[(seconds(theirs), seconds(ours)) for _ in range(ROUNDS)])
        report(name, list(baseline), list(mine))

    def compare_cursors(self, name: str, work: Callable[[Any], object]) -> None:
        self.compare(f"{name} / DuckDB", partial(work, self.theirs), partial(work, self.ours))

    def changes(self) -> None:
        def write_back() -> None:
            with self.session.transaction() as txn:
                txn.update_rows("changed", next(rows))

        def update_many(cursor: Any) -> None:
            cursor.execute("BEGIN")
            cursor.executemany("UPDATE changed SET status = ? WHERE id = ?", [("LOST", next(self.keys)) for _ in range(200)])
            cursor.execute("COMMIT")

        self.create("changed")
        with self.session.transaction(read_only=True) as txn:
            where = [("id", "in", list(itertools.islice(self.keys, ROUNDS)))]
            found = txn.read("changed", columns=["status"], where=where, row_ids=True).to_arrow()
        rows = (found.slice(row, 1).set_column(0, "status", pa.array(["LOST"])) for row in range(ROUNDS))
        self.compare("update_rows, one row in a million / DuckDB",
                     lambda: self.theirs.execute("UPDATE changed SET status = 'LOST' WHERE id = ?", [next(self.keys)]), write_back)
        self.compare_cursors("executemany of 200 UPDATEs", update_many)

    def statements(self) -> None:
        def repeat(statement: str, cursor: Any) -> None:
            for key in itertools.islice(self.keys, 4):
                result = cursor.execute(statement, [key])
                if statement.startswith("SELECT"):
                    result.fetchall()

        self.create("single")
        for statement in ("SELECT * FROM single WHERE id = ?", "INSERT INTO single (id, status) VALUES (?, 'NEW')",
                          "UPDATE single SET score = score + 1 WHERE id = ?", "DELETE FROM single WHERE id = ?"):
            self.compare_cursors(f"4 one-row {statement.split()[0]}s", partial(repeat, statement))

    def results(self) -> None:
        def export(*arguments: str) -> None:
            with (self.daemon.home / "ours").open("wb") as file:
                subprocess.run([*self.daemon.skepctl, *arguments], stdout=file, check=True)

        self.create("large")
        query = "SELECT * FROM large"
        for ours, theirs in ("csv", "csv"), ("jsonl", "json"):
            copy = partial(self.theirs.execute, f"COPY large TO '{self.daemon.home}/theirs' (FORMAT {theirs})")
            self.compare(f"a million rows by sql -o {ours} / DuckDB", copy, partial(export, "-o", ours, "sql", query))
            self.compare(f"a million rows by read -o {ours} / DuckDB", copy, partial(export, "-o", ours, "read", "default.large"))
        self.compare("a million rows as Arrow / DuckDB", lambda: self.theirs.sql(query).to_arrow_table(), lambda: self.session.sql(query).to_arrow())
        self.compare_cursors("a million rows as tuples", lambda cursor: cursor.execute(query).fetchall())

    def feed(self) -> None:
        self.create("followed", "TBLPROPERTIES ('no_auto_compaction' = 'true')")
        with self.session.transaction(read_only=True) as txn:
            where = [("id", "in", list(itertools.islice(self.keys, 500)))]
            found = txn.read("followed", columns=["status"], where=where, row_ids=True).to_arrow()
        for row in random.Random(1).sample(range(500), 500):
            with self.session.transaction() as txn:
                txn.update_rows("followed", found.slice(row, 1))
        self.compare("table_changes over 1,000 deltas / a scan", lambda: self.session.sql("SELECT * FROM followed").to_arrow(),
                     lambda: self.session.sql("SELECT * FROM table_changes('followed', 1, 501)").to_arrow())


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    build = Path(sys.argv[1]).resolve()
    sys.path.insert(0, str(build / "client/python"))
    with start_daemon(build) as daemon:
        while not (daemon.home / "socket").exists():
            time.sleep(0.01)
        bench = Bench(daemon)
        for part in sys.argv[2:] or ("changes", "statements", "results", "feed"):
            getattr(bench, part)()


if __name__ == "__main__":
    main()
