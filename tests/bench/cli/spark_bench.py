#!/usr/bin/env python3
"""Times a Spark write with two tasks against one, on a cluster of two executors on this host.

Usage: spark_bench.py BUILD_DIR [ROWS]. The build needs SKEP_BUILD_PYTHON, and `deploy/setup-python.sh --spark`.
"""

import os
import sys
from functools import partial
from pathlib import Path

from bench_support import ROUNDS, daemon, report, run, seconds

ROOT = Path(__file__).resolve().parents[3]
COLUMNS = {"id": "bigint", "name": "string", "amount": "decimal(12,2)"}
VALUES = ["xxhash64(id) AS id", "concat('customer-', hash(id, 1)) AS name",
          "CAST(hash(id, 2) % 100000 AS DECIMAL(12,2)) AS amount"]


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    build, rows = Path(sys.argv[1]).resolve(), int(sys.argv[2]) if len(sys.argv) == 3 else 20_000_000
    paths = [str(path) for path in (build / "client/python", ROOT / "tests/python", ROOT / "build/deps/python",
                                    ROOT / "build/deps/spark")]
    sys.path[:0] = paths
    from spark_cluster import spark_cluster

    with daemon(build) as (skepctl, home):
        run(skepctl, "create", "table", "d.t", "--columns", ", ".join(map(" ".join, COLUMNS.items())))
        with spark_cluster(home, {"SKEP_ENDPOINT": skepctl[-1], "PYTHONPATH": os.pathsep.join(paths)}) as spark:
            def write(tasks: int) -> None:
                spark.range(rows, numPartitions=tasks).selectExpr(VALUES).write.format("skep").mode("append").save("d.t")

            write(2)  # warms the executors up
            one, two = zip(*((seconds(partial(write, 1)), seconds(partial(write, 2))) for _ in range(ROUNDS)))
        report("Spark write, two tasks / one", list(one), list(two))


if __name__ == "__main__":
    main()
