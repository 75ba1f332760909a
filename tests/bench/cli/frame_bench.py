#!/usr/bin/env python3
"""Times `Session.write` of a million rows against delta-rs's `write_deltalake`. The floor is 1, and the goal 2.

Usage: frame_bench.py BUILD_DIR, which has the Python package. Needs the packages of tests/bench/cli/requirements.txt.
"""

import sys
from functools import partial
from pathlib import Path

import deltalake
import pyarrow as pa
from bench_support import ROUNDS, report, seconds, start_daemon
from python_bench import ROWS, make_frame


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    build = Path(sys.argv[1]).resolve()
    sys.path.insert(0, str(build / "client/python"))
    import skep

    frame = make_frame()
    table = pa.Table.from_pandas(frame)
    cases = [("pandas, new table", frame, "create", None), ("Arrow, new table", table, "create", None),
             ("pandas, new table of 3 partitions", frame, "create", ["status"]), ("pandas, append", frame, "append", None),
             ("pandas, overwrite", frame, "overwrite", None)]
    with start_daemon(build) as daemon, skep.connect(daemon.skepctl[-1]) as session:
        for number, (title, data, mode, keys) in enumerate(cases):
            ours, theirs = [], []
            for turn in range(ROUNDS + 1):  # the first warms both up
                name = f"t{number}_{turn if mode == 'create' else 0}"
                ours.append(seconds(partial(session.write, name, data, mode=mode, partition_by=keys or ())))
                theirs.append(seconds(partial(deltalake.write_deltalake, daemon.home / name, data, partition_by=keys,
                                              mode="error" if mode == "create" else mode)))
            (count,) = session.sql(f"SELECT count(*) FROM {name}").to_arrow()[0].to_pylist()
            assert count == deltalake.DeltaTable(daemon.home / name).count() == ROWS * (ROUNDS + 1 if mode == "append" else 1)
            report(f"{title} / write_deltalake", theirs[1:], ours[1:])


if __name__ == "__main__":
    main()
