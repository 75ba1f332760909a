#!/usr/bin/env python3
"""Times the reading of a past version, and of the changes of an update, against a scan of a current table.

Usage: past_bench.py BUILD_DIR
"""

import sys
import time
from pathlib import Path

from bench_support import ROUNDS, daemon, report, run, time_statements

ROWS = 10_000_000
QUERY = "SELECT count(*), sum(k), sum(n), max(s) FROM {}"


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    with daemon(Path(sys.argv[1])) as (skepctl, home):
        with (home / "rows.csv").open("w") as file:
            file.write("k,n,s\n")
            file.writelines(f"{k},{k * 31 % 9973},note {k * 7919 % 1000003}\n" for k in range(ROWS))
        for table in ("kept", "changed"):
            run(skepctl, "sql", f"CREATE TABLE {table} (k BIGINT, n INT, s STRING)")
            run(skepctl, "ingest", f"default.{table}", home / "rows.csv")
        run(skepctl, "sql", f"UPDATE changed SET n = 0 WHERE k >= {ROWS // 2} AND k < {ROWS // 2 + ROWS // 100};"
                            "UPDATE changed SET n = 1 WHERE k % 100 = 0")
        run(skepctl, "compact", "default.changed", "--type", "major", "--wait")
        while any(home.glob("warehouse/*/changed/delta_*")):
            time.sleep(0.1)
        for name, source, rows in (("a version in the trash", "changed FOR SYSTEM_VERSION AS OF 1", ROWS),
                                   ("changes of 1% of the rows, adjacent", "table_changes('changed', 1, 2)", ROWS // 50),
                                   ("changes of every hundredth row", "table_changes('changed', 2, 3)", ROWS // 50)):
            assert int(run(skepctl, "sql", QUERY.format(source), "-o", "hive").split()[0]) == rows, name
            scans, ours = [], []
            for _ in range(ROUNDS):
                scans += time_statements(skepctl, QUERY.format("kept"))
                ours += time_statements(skepctl, QUERY.format(source))
            report(f"{name} / a scan", scans, ours)


if __name__ == "__main__":
    main()
