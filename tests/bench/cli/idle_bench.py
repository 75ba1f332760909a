#!/usr/bin/env python3
"""Counts the requests that an idle daemon makes to a mock of S3, without the scrub.

A day is not waited for. It is put together from one sweep of all partitions, which the default settings make once a week, and from a
minute between two sweeps. The baseline is the same sweep every hour, as version 0.4.0 makes it.
"""

import argparse
import os
import sys
import time
from pathlib import Path

from bench_support import run
from restart_bench import LargeS3, warehouse_on_large_s3

FLOOR = 0.05


def requests_in(server: LargeS3, seconds: float) -> int:
    before = server.requests
    time.sleep(seconds)
    return server.requests - before


def await_quiet(server: LargeS3) -> None:
    while requests_in(server, 15) > 30:
        pass


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--partitions", type=int, default=100_000)
    options = parser.parse_args()
    with warehouse_on_large_s3(options.build) as (server, root, skepctl, start):
        os.environ.update(SKEP_SCRUB_ENABLED="false", SKEP_INITIATOR_INTERVAL="10s")  # so that it wakes in the minute
        with start():
            run(skepctl, "sql", "CREATE TABLE seed (k int); INSERT OVERWRITE TABLE seed VALUES (7)")
            with server.lock:
                server.objects.update({key.replace("/seed/", f"/large/p={p}/"): value for key, value in server.objects.items()
                                       if "/seed/" in key for p in range(options.partitions)})
            run(skepctl, "register", "table", "default.large", f"{root}/default.db/large")
            await_quiet(server)
            minute = requests_in(server, 60)
        server.requests = 0
        # At its start the daemon sweeps. The initiator also looks at each partition, but only then.
        os.environ["SKEP_INITIATOR_ENABLED"] = "false"
        with start():
            await_quiet(server)
            sweep = server.requests
    assert sweep >= options.partitions
    day = sweep / 7 + minute * 24 * 60
    ratio = day / (24 * sweep)
    print(f"{sweep} requests in a sweep and {minute} in a minute make {day:.0f} a day: {ratio:.4f} of the baseline (floor {FLOOR}, goal 0.01)")
    sys.exit(0 if ratio <= FLOOR else "below the floor")


if __name__ == "__main__":
    main()
