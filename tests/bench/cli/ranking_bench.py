#!/usr/bin/env python3
"""Times `skepctl explain compaction` on a whole warehouse. For 100,000 partitions the floor is 2 s, and the goal 0.5 s.

Usage: ranking_bench.py BUILD_DIR [TABLES PARTITIONS_OF_EACH DELTAS_OF_EACH]
"""

import json
import sys
from functools import partial
from pathlib import Path

from bench_support import ROUNDS, run, seconds, start_daemon


def main() -> None:
    if len(sys.argv) not in (2, 5):
        sys.exit(__doc__)
    tables, partitions, deltas = map(int, sys.argv[2:] or (100, 1000, 2))
    with start_daemon(Path(sys.argv[1]).resolve(), options=("--initiator.enabled", "false")) as daemon:
        rows = daemon.home / "rows.jsonl"
        rows.write_text("".join(json.dumps({"k": 1, "p": p}) + "\n" for p in range(partitions)))
        for table in range(tables):
            run(daemon.skepctl, "create", "table", f"d.t{table}", "--columns", "k int", "--partitioned-by", "p int")
            for _ in range(deltas):
                run(daemon.skepctl, "ingest", f"d.t{table}", rows, "-q")
        rank = partial(run, daemon.skepctl, "explain", "compaction", "-q")
        assert json.loads(rank("--json", "--limit", 1))["partitionsWithDeltas"] == tables * partitions
        for options in (), ("--where", "p >= 0"):
            times = sorted(seconds(partial(rank, *options)) for _ in range(ROUNDS))
            print(f"ranking {tables * partitions:,} partitions with {deltas} deltas each {' '.join(options)}: "
                  f"{times[ROUNDS // 2]:.2f} s ({times[0]:.2f}-{times[-1]:.2f})", flush=True)


if __name__ == "__main__":
    main()
