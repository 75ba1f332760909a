#!/usr/bin/env python3
"""Times two inserts into many small partitions, and their compaction with its cleaning, against delta-rs.

Usage: small_partitions_bench.py BUILD_DIR [PARTITIONS]. Needs the packages of tests/bench/cli/requirements.txt.
For the inserts the floor is 0.6 and the goal 1.5, and for the compaction they are 0.8 and 2. delta-rs syncs nothing,
and does not remove the replaced files. partitions_bench.py measures the memory of an UPDATE.
"""

import os
import sys
from collections import defaultdict
from collections.abc import Callable
from functools import partial
from pathlib import Path

import deltalake
import pyarrow as pa
from bench_support import report, run, seconds, start_daemon

ROUNDS = 3
ROWS_PER_PARTITION = 50


def settled_seconds(work: Callable[[], object]) -> float:
    os.sync()  # neither pays for what the other has left in the page cache
    return seconds(work)


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    build = Path(sys.argv[1]).resolve()
    partitions = int(sys.argv[2]) if len(sys.argv) > 2 else 2000
    sys.path.insert(0, str(build / "client/python"))
    import skep

    ids = range(partitions * ROWS_PER_PARTITION)
    rows = pa.table({"id": ids, "note": [f"note {i}" for i in ids], "day": pa.array([i % partitions for i in ids], pa.int32())})
    times: dict[str, list[float]] = defaultdict(list)
    with start_daemon(build) as daemon, skep.connect(daemon.skepctl[-1]) as session:
        for turn in range(ROUNDS):
            name, path = f"default.t{turn}", daemon.home / f"delta{turn}"
            session.sql(f"CREATE TABLE {name} (id BIGINT, note STRING) PARTITIONED BY (day INT)")
            ours = partial(session.write, name, rows, mode="append")
            theirs = partial(deltalake.write_deltalake, path, rows, partition_by=["day"], mode="append")
            times["insert"].append(settled_seconds(ours) + settled_seconds(ours))
            times["their insert"].append(settled_seconds(theirs) + settled_seconds(theirs))
            times["compact"].append(settled_seconds(partial(run, daemon.skepctl, "compact", name, "--type", "major", "--wait", "-q")))
            times["their compact"].append(settled_seconds(deltalake.DeltaTable(path).optimize.compact))
            assert session.sql(f"SELECT count(*) FROM {name}").to_arrow()[0].to_pylist() == [2 * len(ids)]
            assert [one.state for one in session.compactions(name)] == ["succeeded"] * partitions
            assert len(deltalake.DeltaTable(path).file_uris()) == partitions
    report(f"two inserts into {partitions:,} partitions / delta-rs", times["their insert"], times["insert"])
    report(f"compacting {partitions:,} partitions / delta-rs", times["their compact"], times["compact"])


if __name__ == "__main__":
    main()
