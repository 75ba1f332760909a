#!/usr/bin/env python3
"""The CPU time of an ingest and of a major compaction of 2,000 rows, with 1,000 columns against 100."""

import argparse
import random
import resource
from pathlib import Path

from bench_support import ROUNDS, daemon, ratio, run

ROWS, DELTAS = 2000, 4
TYPES = ["bigint", "string", "double", "decimal(12,2)"]


def cpu_seconds(skepctl: list[str], *arguments: object) -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    run(skepctl, *arguments)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def measure(skepctl: list[str], home: Path, width: int, name: str) -> tuple[float, float]:
    rows, chance = home / f"{width}.csv", random.Random(1)
    if not rows.exists():
        lines = [[f"c{i}" for i in range(width)], *([str(chance.randrange(10**6)) for _ in range(width)] for _ in range(ROWS))]
        rows.write_text("".join(",".join(line) + "\n" for line in lines))
    run(skepctl, "sql", "-q", f"CREATE TABLE {name} ({', '.join(f'c{i} {TYPES[i % len(TYPES)]}' for i in range(width))})")
    ingest = cpu_seconds(skepctl, "ingest", f"default.{name}", rows, "-q", "--batch-size=1", f"--commit-every={ROWS // DELTAS}")
    return ingest, cpu_seconds(skepctl, "compact-dir", next((home / "warehouse").rglob(name)), "--output", home / name, "-q")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    with daemon(parser.parse_args().build) as (skepctl, home):
        rounds = [[measure(skepctl, home, width, f"t{width}_{number}") for width in (100, 1000)] for number in range(ROUNDS)]
    for index, work in enumerate(["ingest", "compaction"]):
        narrow, wide = ([one[side][index] for one in rounds] for side in (0, 1))
        print(f"CPU time of {work}, 1,000 columns / 100: {ratio(wide, narrow)}  {min(wide):.2f} s against {min(narrow):.2f} s")


if __name__ == "__main__":
    main()
