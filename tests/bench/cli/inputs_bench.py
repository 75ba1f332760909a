#!/usr/bin/env python3
"""Times `skepctl ingest` of each kind of input against an earlier release.

Usage: inputs_bench.py BUILD_DIR EARLIER_BUILD_DIR. Needs what kafka_bench.py needs.
"""

import sys
from functools import partial
from pathlib import Path

import duckdb
from bench_support import daemon, report, run, seconds
from ingest_bench import COLUMNS, write_csv
from kafka_bench import produce, real_server

ROUNDS = 7
ROWS = 1_000_000


def prepare_inputs(home: Path, broker: str) -> dict[str, list[object]]:
    write_csv(home / "rows.csv", ROWS)
    for form in ("json", "parquet"):
        duckdb.sql(f"COPY (SELECT * REPLACE (amount::DECIMAL(12,2) AS amount) FROM '{home}/rows.csv') TO '{home}/rows.{form}'")
    inputs: dict[str, list[object]] = {f"a file of {form}": [home / f"rows.{form}"] for form in ("csv", "json", "parquet")}
    for form in ("csv", "json"):
        produce(broker, form, (home / f"rows.{form}").read_bytes().splitlines()[-ROWS:])
        inputs[f"a topic of {form}"] = ["--kafka", broker, "--topic", form, "--format", form, "--until-end"]
    return inputs | {"a topic of json, merged": [*inputs["a topic of json"], "--merge-on=id"]}


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    with daemon(Path(sys.argv[1])) as (current, home), daemon(Path(sys.argv[2])) as (earlier, _), real_server("kafka") as kafka:
        for kind, (name, arguments) in enumerate(prepare_inputs(home, kafka["SKEP_TEST_KAFKA"]).items()):
            ours: list[float] = []
            theirs: list[float] = []
            sides = [(current, ours), (earlier, theirs)]
            for number in range(ROUNDS + 1):  # the first warms the caches
                sides.reverse()
                for skepctl, times in sides:
                    table = f"d.t{kind}_{number}"
                    run(skepctl, "create", "table", table, "--columns", COLUMNS)
                    times.append(seconds(partial(run, skepctl, "ingest", table, "-q", *arguments)))
            report(f"ingest of {name}", theirs[1:], ours[1:])


if __name__ == "__main__":
    main()
