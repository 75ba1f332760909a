#!/usr/bin/python3
"""Times `skepctl assess` on Hive 4's metastore with PostgreSQL, and on the same warehouse as a directory.

There are 1,000 tables, first with 10 partitions each and then with 100. Each partition has one delta. For the larger size the
floor is 60 s and the goal 15 s, in at most 500 MiB, and it may cost twelve times as much as the smaller.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import time
import unittest
from pathlib import Path

PARSER = argparse.ArgumentParser(description=__doc__)
PARSER.add_argument("build_directory", type=Path)
PARSER.add_argument("--tables", type=int, default=1000)
PARSER.add_argument("--rounds", type=int, default=5)
PARSER.add_argument("--promote", action="store_true", help="also compare the estimated pause with a real promotion")
PARSER.add_argument("--html", type=Path, help="where to leave the last report")
ARGUMENTS = PARSER.parse_args()
BUILD = ARGUMENTS.build_directory.resolve()
os.environ.update(SKEPD=f"{BUILD}/server/daemon/skepd", SKEPCTL=f"{BUILD}/client/cli/skepctl")
sys.path.append(f"{BUILD}/tests/support/hive")

from hive_types import ttypes as hive

from tests.bench.metastore.many_partitions import add_partitions
from tests.support.harness import SKEPCTL
from tests.support.hive.metastore_harness import MetastoreTest
from tests.support.hive.metastore_servers import connected, running


class Assess(MetastoreTest):
    quick_settings = ()

    @classmethod
    def open_metastore(cls):
        cls.postgres = cls.enterClassContext(running("postgres"))
        uri = cls.enterClassContext(running("metastore", "postgres", cls.postgres))["SKEP_TEST_METASTORE"]
        return cls.enterClassContext(connected(uri)), uri

    def setUp(self):
        self.create_database()

    def run_once(self, source, partitions):
        command = [SKEPCTL, "assess", source, "--json", "-q", "--html", ARGUMENTS.html or self.home / "report.html"]
        start = time.monotonic()
        with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
            text = process.stdout.read()
            usage = os.wait4(process.pid, 0)[2]
        seconds, report = time.monotonic() - start, json.loads(text)
        self.assertEqual((report["totals"]["ready"], report["totals"]["deltas"]), (ARGUMENTS.tables, partitions))
        return seconds, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, report["metastoreCalls"], report["totals"]["storageCalls"]

    def measure(self, name, source, partitions):
        runs = sorted(self.run_once(source, partitions) for _ in range(ARGUMENTS.rounds))
        seconds, cpu, peak, to_metastore, to_storage = runs[len(runs) // 2]
        print(f"{name}, {partitions:,} partitions: {seconds:.1f} s ({runs[0][0]:.1f}-{runs[-1][0]:.1f}), {cpu:.1f} s of CPU, {peak:.0f} MiB; "
              f"for each table {to_metastore / ARGUMENTS.tables:.2f} calls to the metastore and {to_storage / ARGUMENTS.tables:.0f} to storage", flush=True)
        return seconds

    def test_sizes(self):
        (delta,) = self.location("d.source").glob("delta_0000001_*")
        directories, times, txn = [], [], self.begin()
        for number in range(ARGUMENTS.tables):
            directories.append(self.define(f"many{number}", partitioned=True))
            self.hms.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(self.db, f"many{number}", [txn]))
        self.commit(txn)
        for first, last in (1, 10), (11, 100):
            for directory in directories:
                own = shutil.copytree(delta, self.home / f"{directory.name}_{first}")  # a file can have only so many links
                for partition in range(first, last + 1):
                    shutil.copytree(own, directory / f"p={partition}" / delta.name, copy_function=os.link)
            add_partitions(self.postgres, first, last)
            times.append([self.measure(*source, last * ARGUMENTS.tables) for source in (("directory", self.root), ("metastore", self.direct_uri))])
        print("time for ten times the partitions: {:.1f} times for the directory, {:.1f} for the metastore".format(*(b / a for a, b in zip(*times, strict=True))))
        if ARGUMENTS.promote:
            self.compare_pause()

    def compare_pause(self):
        (database,) = json.loads(self.try_ctl("assess", self.direct_uri, "--json").stdout)["databases"]
        arguments = f"{self.db}.*", "--metastore", self.direct_uri, "--yes", "-q"
        subprocess.run([SKEPCTL, "replicate", *arguments], env=self.env, stdout=subprocess.DEVNULL, check=True)
        start = time.monotonic()
        subprocess.run([SKEPCTL, "promote", *arguments], env=self.env, stdout=subprocess.DEVNULL, check=True)
        print(f"the promotion took {time.monotonic() - start:.0f} s, and the estimate was {database['pauseSeconds']:.0f} s")


unittest.main(argv=sys.argv[:1])
