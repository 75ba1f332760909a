#!/usr/bin/env python3
"""Runs the benchmarks of docs/benchmarks.md and RESULTS.md, and draws the chart.

The output of each is kept in BUILD/benchmarks, so that some can be run again for the chart. Needs the packages of
tests/bench/cli/requirements.txt, and a release build with SKEP_BUILD_TESTS and SKEP_BUILD_PYTHON.
"""

import argparse
import os
import subprocess
import sys
from pathlib import Path

from chart import draw_chart

HERE = Path(__file__).resolve().parent


def commands(options: argparse.Namespace) -> dict[str, list[object]]:
    def script(name: str, *arguments: object) -> list[object]:
        return [sys.executable, HERE / f"{name}_bench.py", options.build, *arguments]

    def on_system_python(name: str, *arguments: object) -> list[object]:
        return script(name, *arguments)[1:]  # which has Debian's Thrift

    def program(name: str, *arguments: object) -> list[object]:
        return [options.build / "tests/bench" / f"{name}_bench", *arguments]

    def hive(path: str | None) -> list[str]:
        return ["--hive", path] if path else []

    return {
        "compact": script("cli/compact", *hive(options.hive_compact), *(["--hive-run", options.hive_run] if options.hive_run else []),
                          *(["--earlier", options.earlier] if options.earlier else [])),
        "sql": script("cli/sql", *hive(options.hive_run)),
        **{name: script(f"cli/{name}") for name in ("tpch", "tpcds", "distant", "keyed", "spill", "wide")},
        **{name: script(f"cli/{name}") for name in ("small_partitions", "expressions", "rows", "survey", "sort", "ranking", "hadoop")},
        "upgrade": script("cli/upgrade", options.build / "hive2-table"),
        "assess": on_system_python("metastore/assess"),
        "past": script("cli/past"),
        "ingest": script("cli/ingest"),
        "python": script("cli/python"),
        "frames": script("cli/frame"),
        "kafka": script("cli/kafka"),
        "iceberg": script("cli/iceberg"),
        "memory": script("cli/memory"),
        "partitions": script("cli/partitions", 20_000, 1_000_000),
        "restart": on_system_python("cli/restart"),
        "writers": script("cli/writers"),
        "spark_jar": [HERE.parent / "system/spark/run.sh", "3.5.6", *script("cli/spark_jar")],
        "storage": script("cli/storage"),
        **({name: script(f"cli/{name}", options.earlier) for name in ("release", "load", "inputs", "health", "idle")} if options.earlier else {}),
        "metastore": on_system_python("metastore/metastore", "postgres"),
        "endpoint": on_system_python("metastore/endpoint"),
        "failover": on_system_python("metastore/failover"),
        "policy": program("policy/policy"),
        "scan": program("scan/scan"),
        **{name: program(f"orc/{name}") for name in ("orc", "orc_write", "orc_memory")},
        **{name: program("rpc/core", "--only", name)
           for name in ("calls", "sessions", "open", "locks", "history", "security", "overload")},
        "store": program("store/store"),
    }


def run_and_keep(command: list[object], output: Path) -> bool:
    with subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE, text=True) as process, output.open("w") as kept:
        assert process.stdout is not None
        for line in process.stdout:
            print(line, end="", flush=True)
            kept.write(line)
    return process.returncode == 0


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("names", nargs="*", help="the benchmarks to run; by default all, or none with --chart")
    parser.add_argument("--earlier", metavar="BUILD", help="an earlier release to compare with")
    parser.add_argument("--hive-compact", metavar="PROGRAM", help="see cli/compact_bench.py")
    parser.add_argument("--hive-run", metavar="PROGRAM", help="see cli/sql_bench.py")
    parser.add_argument("--chart", type=Path, metavar="FILE", help="draws the kept results, as SVG or PNG")
    options = parser.parse_intermixed_args()
    known = commands(options)
    if unknown := set(options.names) - set(known):
        parser.error(f"unknown benchmark {min(unknown)}; choose from {', '.join(known)}")
    # The benchmarks import tests.support.
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, (str(HERE.parents[1]), os.environ.get("PYTHONPATH"))))
    results = options.build / "benchmarks"
    results.mkdir(exist_ok=True)
    failed = []
    for name in options.names or ([] if options.chart else known):
        print(f"== {name}", flush=True)
        if not run_and_keep(known[name], results / f"{name}.txt"):
            failed.append(name)
    if options.chart:
        draw_chart("".join(path.read_text() for path in results.glob("*.txt")), options.chart)
    if failed:
        sys.exit(f"failed, or below a floor: {', '.join(failed)}")


if __name__ == "__main__":
    main()
