"""Hive 2 and 1 write random histories. Skep reads each step, and after an upgrade so do Hive 4 and Trino."""

import json
import os
import random
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from old_histories import History, parse_row

from tests.support.harness import DaemonTest
from tests.support.hive.hive_client import Session
from tests.support.hive.trino_client import run_statement
from tests.support.storage.warehouses import real_server

LONG = os.environ.get("SKEP_TEST_ALL_SEEDS") == "1"
SEEDS = [int(seed) for seed in os.environ.get("SKEP_READERS_SEEDS", "1 2 3 4 5" if LONG else "1").split()]
TRAITS = {2: ["", "partitioned", "converted copies", "split", "split converted"], 1: ["partitioned", "converted"]}


class Hive2(DaemonTest):
    daemon_options = ("--thrift.listen", "0")
    version = 2

    def check_rows(self, history, rows, wanted=lambda row: True):
        self.assertCountEqual(map(parse_row, rows), filter(wanted, history.rows.values()))

    def check_reader(self, history, query):
        self.check_rows(history, query(f"SELECT * FROM {history.name}"))
        # Older versions of the rows have such names.
        self.check_rows(history, query(f"SELECT * FROM {history.name} WHERE name = 'n1'"), lambda row: row[1] == "n1")

    def skep(self, statement):
        return [line.split("\t") for line in self.ctl("sql", "-o", "hive", statement).splitlines()]

    def write(self, history):
        history.create()
        ddl = self.file("\n".join(history.hive.sql(f"SHOW CREATE TABLE {history.name}")))
        for step in history.steps(10 if LONG else 6):
            with self.subTest(table=history.name, traits=history.traits, step=step):
                directory = (self.home / "warehouse" / history.name.replace(".", ".db/"), "--ddl", ddl, "--write-ids", history.write_ids())
                self.check_rows(history, [json.loads(line)["row"].values() for line in self.ctl("dump", *directory).splitlines()])
                self.ctl("check", *directory)
        self.check_rows(history, [line.split("\t") for line in history.hive.sql(f"SELECT * FROM {history.name}")])

    def import_tables(self, server, histories):
        """An open transaction holds back only the table that it writes."""
        command = ("import", "--metastore", server["SKEP_TEST_METASTORE"])
        busy, *others = histories
        busy.leave_open()
        self.fails("has open ones", *command)
        self.assertEqual(sorted(self.ctl("show", "tables", "-o", "name").split()), sorted(one.name for one in others))
        busy.end("ROLLBACK")
        self.ctl(*command)
        self.fails("cannot be followed", "replicate", "hive2.*", "--metastore", server["SKEP_TEST_METASTORE"], "--dry-run")

    def register_tables(self, histories):
        for history in histories:
            self.ctl("register", "table", history.name, self.home / "warehouse" / history.name.replace(".", ".db/"),
                     "--ddl", self.file("\n".join(history.hive.sql(f"SHOW CREATE TABLE {history.name}"))),
                     "--write-ids", history.write_ids())

    def take_over(self, version):
        with real_server(f"hive{version}", SKEP_HIVE_WAREHOUSE=str(self.home / "warehouse")) as server:
            with Session(server) as hive:
                hive.sql(f"CREATE DATABASE hive{version}")
            histories = [
                self.enterContext(closing(History(server, f"hive{version}.t{seed}_{number}", random.Random(f"{seed} {number}"), version, traits)))
                for seed in SEEDS for number, traits in enumerate(TRAITS[version])]
            for history in histories:
                self.write(history)
            compactions = histories[0].hive.sql("SHOW COMPACTIONS")[1:]
            if any("\tfailed\t" in line for line in compactions):
                print(*compactions, *re.findall(r"(?m)^.*(?:Exception|Error): .*", histories[0].hive.log.read_text())[:5], sep="\n")
            self.assertTrue(any((self.home / "warehouse").rglob("base_*")), compactions)
            if version == 2:
                self.import_tables(server, histories)
            else:
                self.register_tables(histories)
        return histories

    def test_random_histories(self):
        histories = self.take_over(self.version)
        uri = "thrift://" + re.search(r"thrift.ready .*(127.0.0.1:\d+)", (self.home / "log").read_text())[1]
        trino, hive = self.enterContext(ThreadPoolExecutor()).map(self.enterContext, [
            real_server("trino", SKEP_TRINO_METASTORE=uri, SKEP_TRINO_CATALOG="hive.timestamp-precision=MICROSECONDS"),
            real_server("hive", SKEP_HIVE_METASTORE=uri, SKEP_HIVE_WAREHOUSE=str(self.home / "warehouse"))])
        engines = {"Trino": lambda query: run_statement(trino["SKEP_TEST_TRINO"], query), "Hive 4": self.enterContext(Session(hive)).sql}
        for history in histories:
            with self.subTest("before the upgrade", table=history.name):
                self.check_reader(history, self.skep)
                for query in engines.values():
                    with self.assertRaisesRegex(Exception, f"skepctl compact {history.name} --upgrade"):
                        query(f"SELECT * FROM {history.name}")
        self.ctl("compact", "*.*", "--upgrade")
        for history in histories:
            for stage in "upgraded", "changed by Skep":
                for reader, query in {"Skep": self.skep, **engines}.items():
                    # Hive 1 streams into any bucket, which Trino refuses until the rows are rewritten.
                    if (self.version, stage, reader) == (1, "upgraded", "Trino"):
                        continue
                    with self.subTest(stage, table=history.name, reader=reader):
                        self.check_reader(history, query)
                self.skep(f"DELETE FROM {history.name} WHERE k % 3 = 0")
                if self.version == 1:
                    self.skep(f"INSERT OVERWRITE TABLE {history.target()} SELECT * FROM {history.name}")
                history.rows = {key: row for key, row in history.rows.items() if key % 3}


class Hive1(Hive2):
    version = 1
