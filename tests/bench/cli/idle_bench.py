#!/usr/bin/env python3
"""Counts the requests that an idle daemon makes to a mock of S3, without the scrub.

A day is not waited for. It is put together from one sweep of all partitions, which the default settings make once a week, and from a
minute between two sweeps. The baseline is a listing of each partition every hour.
"""

import argparse
import os
import sys
import tempfile
import time
from pathlib import Path

from bench_support import run
from restart_bench import LargeS3, killed_daemon
from warehouses import environment_without_settings, warehouse_on_mock_s3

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
    with LargeS3() as server, tempfile.TemporaryDirectory() as name:
        home, warehouse = Path(name), warehouse_on_mock_s3(server)
        env = {**environment_without_settings(), **warehouse.env, "SKEP_SCRUB_ENABLED": "false"}
        os.environ.clear()
        os.environ.update(env)
        skepctl = [str(options.build / "client/cli/skepctl"), "-e", f"unix:{home}/socket", "--quiet", "--timeout", "1h"]
        with killed_daemon(options.build, home, warehouse.root):
            run(skepctl, "sql", "CREATE TABLE seed (k int); INSERT OVERWRITE TABLE seed VALUES (7)")
            with server.lock:
                server.objects.update({key.replace("/seed/", f"/large/p={p}/"): value for key, value in server.objects.items()
                                       if "/seed/" in key for p in range(options.partitions)})
            run(skepctl, "register", "table", "default.large", f"{warehouse.root}/default.db/large")
            await_quiet(server)
        server.requests = 0
        # At its start the daemon sweeps. The initiator also looks at each partition, but only then.
        os.environ["SKEP_INITIATOR_ENABLED"] = "false"
        with killed_daemon(options.build, home, warehouse.root):
            await_quiet(server)
            sweep, minute = server.requests, requests_in(server, 60)
    assert sweep >= options.partitions
    day = sweep / 7 + minute * 24 * 60
    ratio = day / (24 * options.partitions)
    print(f"{sweep} requests in a sweep and {minute} in a minute make {day:.0f} a day: {ratio:.4f} of the baseline (floor {FLOOR}, goal 0.01)")
    sys.exit(0 if ratio <= FLOOR else "below the floor")


if __name__ == "__main__":
    main()
