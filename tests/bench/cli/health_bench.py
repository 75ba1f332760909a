#!/usr/bin/env python3
"""Times doctor and the status pages on a large warehouse, and commits while they are asked, against an earlier release."""

import argparse
import contextlib
import os
import statistics
import subprocess
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from bench_support import ROUNDS, daemon, report, run, seconds

from tests.support.ports import free_port

SMALL_TABLES = 400
COMMITS = 2000
COMMIT_ROUNDS = 15


class Site:
    def __init__(self, stack: contextlib.ExitStack, build: Path, partitions: int) -> None:
        self.address = f"127.0.0.1:{free_port()}"
        skepctl, self.home = stack.enter_context(daemon(build, options=["--monitor.listen", self.address]))
        self.skepctl = [*skepctl, "--quiet", "--timeout", "1h"]
        run(self.skepctl, "sql", "".join(f"CREATE TABLE s{n} AS SELECT 1 AS k;" for n in range(SMALL_TABLES)))
        seeds = list(self.home.glob("warehouse/default.db/s*/*/bucket*"))
        for number in range(partitions):
            seed = seeds[number % len(seeds)]
            (delta := self.home / f"warehouse/large/p={number}" / seed.parent.name).mkdir(parents=True)
            os.link(seed, delta / seed.name)
        run(self.skepctl, "register", "table", "default.large", self.home / "warehouse/large")
        run(self.skepctl, "sql", "INSERT INTO large VALUES (2, '0')")  # so that it leads the count of deltas
        run(self.skepctl, "backup")
        (self.home / "rows.csv").write_text("k\n" + "1\n" * COMMITS)

    def get(self, path: str) -> str:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{self.address}{path}") as page:
            return str(page.read().decode())

    def doctor(self) -> None:
        quick = ["--quick"] * ("--quick" in run(self.skepctl, "doctor", "--help"))  # the only form of earlier releases
        done = subprocess.run([*self.skepctl, "doctor", *quick], capture_output=True, check=False)
        assert done.returncode in (0, 8), done.stderr

    def commit(self, table: str) -> float:
        run(self.skepctl, "create", "table", table, "--columns", "k int")
        with every_second(lambda: (self.get("/"), self.get("/metrics"))):
            return seconds(lambda: run(self.skepctl, "ingest", table, self.home / "rows.csv", "--commit-every=1", "--batch-size=100"))


@contextlib.contextmanager
def every_second(work: Callable[[], object]) -> Iterator[None]:
    over = threading.Event()

    def repeat() -> None:
        while not over.is_set():
            work()
            over.wait(1)

    (thread := threading.Thread(target=repeat)).start()
    try:
        yield
    finally:
        over.set()
        thread.join()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("earlier", type=Path)
    parser.add_argument("--partitions", type=int, default=100_000)
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        ours, theirs = (Site(stack, build, options.partitions) for build in (options.build, options.earlier))
        run(ours.skepctl, "trash", "limit", "1GiB", "--yes")
        while any('partition="p=' not in site.get("/metrics") for site in (ours, theirs)):  # the first count of deltas
            time.sleep(1)
        report("doctor (floor: 2 s)", *([seconds(site.doctor) for _ in range(ROUNDS)] for site in (theirs, ours)))
        asked = {path: partial(ours.get, path) for path in ("/", "/table?name=default.large", "/metrics")}
        for name, work in (asked | {"show sizes": partial(run, ours.skepctl, "show", "sizes")}).items():
            print(f"{name:52} {statistics.median(seconds(work) for _ in range(ROUNDS)):.3f} s", flush=True)
        times: dict[Site, list[float]] = {theirs: [], ours: []}
        for number in range(COMMIT_ROUNDS):
            for site in (ours, theirs) if number % 2 else (theirs, ours):
                times[site].append(site.commit(f"d.t{number}"))
        report(f"{COMMITS:,} commits (floor: 0.95)", times[theirs], times[ours])


if __name__ == "__main__":
    main()
