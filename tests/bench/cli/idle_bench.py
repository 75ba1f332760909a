#!/usr/bin/env python3
"""Counts the requests that an idle daemon makes to a mock of S3, without the scrub.

A day is not waited for. It is put together from one sweep of all partitions, which is made every `cleaner.quiet_interval`, and from a
minute between two sweeps. The baseline is a build of version 0.4.0, which sweeps every hour.
"""

import argparse
import os
import sys
import time
import tomllib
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


def sweeps_per_day(build: Path) -> float:
    settings = tomllib.loads(run([str(build / "server/daemon/skepd")], "--print-config"))
    interval = settings["cleaner"].get("quiet_interval", "1h")
    return {"d": 1, "h": 24}[interval[-1]] / int(interval[:-1])


def requests_per_day(build: Path, partitions: int) -> float:
    with warehouse_on_large_s3(build) as (server, root, skepctl, start):
        sweeps = sweeps_per_day(build)
        # The initiator is to wake in the minute.
        os.environ.update(SKEP_SCRUB_ENABLED="false", SKEP_INITIATOR_ENABLED="true", SKEP_INITIATOR_INTERVAL="10s")
        with start():
            run(skepctl, "sql", "CREATE TABLE seed (k int); INSERT OVERWRITE TABLE seed VALUES (7)")
            with server.lock:
                server.objects.update({key.replace("/seed/", f"/large/p={p}/"): value for key, value in server.objects.items()
                                       if "/seed/" in key for p in range(partitions)})
            run(skepctl, "register", "table", "default.large", f"{root}/default.db/large")
            await_quiet(server)
            minute = requests_in(server, 60)
        server.requests = 0
        # At its start the daemon sweeps. The initiator also looks at each partition, but only then.
        os.environ["SKEP_INITIATOR_ENABLED"] = "false"
        with start():
            await_quiet(server)
            sweep = server.requests
    assert sweep >= partitions
    day = sweep * sweeps + minute * 24 * 60
    print(f"{build}: {sweep} requests in a sweep and {minute} in a minute make {day:.0f} a day", flush=True)
    return day


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("earlier", type=Path, help="a build of version 0.4.0")
    parser.add_argument("--partitions", type=int, default=100_000)
    options = parser.parse_args()
    ratio = requests_per_day(options.build, options.partitions) / requests_per_day(options.earlier, options.partitions)
    print(f"requests in an idle day / the earlier build: {ratio:.4f} (floor {FLOOR}, goal 0.01)")
    sys.exit(0 if ratio <= FLOOR else "below the floor")


if __name__ == "__main__":
    main()
