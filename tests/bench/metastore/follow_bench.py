#!/usr/bin/python3
"""Times `skepctl replicate --metastore` against Hive 4's metastore on PostgreSQL.

`round` has 1,000 tables of 100 partitions, and times rounds after one commit. `read` times a query on a replica, and on a
table of Skep's own with the same files.
"""

import argparse
import itertools
import os
import shutil
import signal
import statistics
import subprocess
import sys
import time
import unittest
from pathlib import Path

PARSER = argparse.ArgumentParser(description=__doc__)
PARSER.add_argument("build_directory", type=Path)
PARSER.add_argument("--case", action="append", choices=["round", "read"], help="may be repeated; by default both run")
PARSER.add_argument("--earlier", type=Path, metavar="BUILD", help="an earlier release, whose rounds take turns with ours")
ARGUMENTS = PARSER.parse_args()
BUILD = ARGUMENTS.build_directory.resolve()
os.environ.update(SKEPD=f"{BUILD}/server/daemon/skepd", SKEPCTL=f"{BUILD}/client/cli/skepctl")
sys.path.append(f"{BUILD}/tests/support/hive")

from tests.bench.cli.bench_support import daemon, report
from tests.bench.metastore.many_partitions import add_partitions
from tests.support.harness import SKEPCTL
from tests.support.hive.metastore_harness import MetastoreTest
from tests.support.hive.metastore_servers import connected, running

TABLES, PARTITIONS, RUNS = 1000, 100, 7


def spread(values):
    return f"{statistics.median(values):.2f} ({min(values):.2f}-{max(values):.2f})"


class Follow(MetastoreTest):
    quick_settings = ()

    hive_warehouse = "hive"

    @classmethod
    def open_metastore(cls):
        cls.postgres = cls.enterClassContext(running("postgres"))
        uri = cls.enterClassContext(running("metastore", "postgres", cls.postgres))["SKEP_TEST_METASTORE"]
        return cls.enterClassContext(connected(uri)), uri

    def setUp(self):
        self.create_database()
        self.replicate = ["replicate", f"{self.db}.*", "--metastore", self.direct_uri]

    def test_round(self):
        for table in range(TABLES):
            directory = self.define(f"many{table}", partitioned=True)
            for partition in range(PARTITIONS):
                (directory / f"p={partition + 1}").mkdir()
        add_partitions(self.postgres, 1, PARTITIONS)
        commands = [[SKEPCTL]]
        if ARGUMENTS.earlier:
            commands.append(self.enterContext(daemon(ARGUMENTS.earlier))[0])
        followers = [self.start_follower(command) for command in commands]
        tables = (f"many{number}" for number in itertools.count())
        ours, *theirs = zip(*([self.time_round(follower, tables) for follower in followers] for _ in range(RUNS)), strict=True)
        print(f"a round after one commit: {spread(ours)} s (at most 5)")
        for earlier in theirs:
            report("a round / the earlier build (floor 0.9)", earlier, ours)

    def start_follower(self, skepctl):
        """It is stopped between its turns."""
        start = time.monotonic()
        follower = self.enterContext(subprocess.Popen([*skepctl, *self.replicate, "--every", "1ms"], text=True, env=self.env, stdout=subprocess.PIPE))
        self.addCleanup(follower.kill)
        self.assertIn("created", [follower.stdout.readline() for _ in range(TABLES)][-1])
        print(f"first round of {skepctl[0]}: {time.monotonic() - start:.0f} s")
        follower.send_signal(signal.SIGSTOP)
        return follower

    def time_round(self, follower, tables):
        """One round follows another, and reads its write ids last. So it finds the commit that is made as it begins."""
        follower.send_signal(signal.SIGCONT)
        ends = []
        for table in itertools.islice(tables, 2):
            self.write(table, self.root / f"{table}/p=1", partition="p=1")
            next(line for line in follower.stdout if f".{table}: updated" in line)
            ends.append(time.monotonic())
        follower.send_signal(signal.SIGSTOP)
        return ends[1] - ends[0]

    def test_read(self):
        self.ctl("sql", "CREATE TABLE d.own (k int, s string) PARTITIONED BY (p string);"
                        "CREATE TABLE d.n AS SELECT pos FROM (SELECT posexplode(split(space(999), ' '))) t;" +
                 "INSERT INTO d.own SELECT a.pos * 1000 + b.pos, concat('s', b.pos), a.pos % 20 FROM d.n a, d.n b;" * 10 +
                 "DELETE FROM d.own WHERE k % 100 = 0")
        self.define("t", partitioned=True)
        for directory in self.location("d.own").glob("p=*"):
            shutil.copytree(directory, self.add_partition("t", directory.name[2:]), dirs_exist_ok=True)
        for _ in range(11):
            self.write("t")
        self.ctl(*self.replicate)
        answers = set()

        def seconds(table):
            start = time.monotonic()
            answers.add(self.ctl("sql", "-q", f"SELECT count(*), sum(k), max(s) FROM {table}"))
            return time.monotonic() - start
        print(f"speed of a replica / an own table: {spread([seconds('d.own') / seconds(f'{self.db}.t') for _ in range(3 * RUNS)])} (at least 0.9)")
        self.assertEqual(len(answers), 1)


unittest.main(argv=[sys.argv[0], *(f"Follow.test_{case}" for case in ARGUMENTS.case or ["read", "round"])])
