#!/usr/bin/env python3
"""Times loads of text, into an existing table and with --create, against an earlier release.

Usage: load_bench.py BUILD_DIR EARLIER_BUILD_DIR. Both builds should have the same preset.
"""

import csv
import itertools
import json
import random
import sys
from functools import partial
from pathlib import Path

from bench_support import ROUNDS, report, run, seconds, start_daemon
from ingest_bench import COLUMNS, write_csv

NAMES = (f"d.t{number}" for number in itertools.count())


def write_spreadsheet(path: Path, rows: int) -> None:
    dice = random.Random(2)
    with path.open("w", encoding="utf-8-sig", newline="") as out:
        writer = csv.writer(out, delimiter=";")
        writer.writerow(["ID", "Status", "Note", "Amount", "Score", "At"])
        for row in range(rows):
            writer.writerow([row, dice.choice(["neu", "bezahlt", ""]), f'Kunde {dice.randrange(5000)}; Rohr 5"',
                             f"{dice.randrange(10**7) / 100:.2f}".replace(".", ","), str(dice.random()).replace(".", ","),
                             f"{dice.randint(1, 28):02}.{dice.randint(1, 12):02}.2024 10:{dice.randrange(60):02}"])


def write_json(path: Path, rows: int) -> None:
    dice = random.Random(3)
    with path.open("w") as out:
        for row in range(rows):
            print(json.dumps({"id": row, "status": dice.choice(["NEW", "PAID"]), "score": dice.random()}), file=out)


def load(skepctl: list[str], path: Path, create: bool) -> float:
    table = next(NAMES)
    if not create:
        run(skepctl, "create", "table", table, "--columns", COLUMNS)
    return seconds(partial(run, skepctl, "ingest", "-q", table, path, *["--create"] * create))


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    with start_daemon(Path(sys.argv[1])) as current:
        earlier = [str(Path(sys.argv[2]) / "client/cli/skepctl"), *current.skepctl[1:]]
        path = current.home / "rows"
        for name, write, rows in [("CSV", write_csv, 100), ("CSV", write_csv, 1_000_000), ("CSV", write_csv, 5_000_000),
                                  ("a German spreadsheet", write_spreadsheet, 300_000), ("JSON", write_json, 1_000_000)]:
            write(path, rows)
            for create in False, True:
                times = [(load(earlier, path, create), load(current.skepctl, path, create)) for _ in range(ROUNDS)]
                report(f"{rows:,} rows of {name}{', --create' * create}", [pair[0] for pair in times], [pair[1] for pair in times])


if __name__ == "__main__":
    main()
