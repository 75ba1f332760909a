"""Untidy databases on a real metastore. The assessment must name exactly their flaws, and its commands must move them.

SKEP_TEST_SEED is the first seed, and SKEP_TEST_SEEDS their number.
"""

import json
import os
import re
import shlex
import time
from collections import Counter
from copy import deepcopy

from cutover_model import FIRST_SEED, Database, SiteTest
from hive_site import IS_HIVE3, poll, sql
from hive_types import ttypes as hive

from tests.support.hive import hive_files
from tests.support.launcher import SKEPCTL, SKEPD, run

SEEDS = int(os.environ.get("SKEP_TEST_SEEDS", "48" if os.environ.get("SKEP_TEST_ALL_SEEDS") == "1" else "10"))
FIGURES = "deltas", "deltaBytes", "duePartitions", "leftovers", "leftoverBytes", "misreadPartitions"


def bytes_in(directories):
    return sum(path.stat().st_size for directory in directories for path in hive_files.visible(directory))


def make_old(txn):
    sql(f'UPDATE "TXNS" SET "TXN_STARTED" = "TXN_STARTED" - 7200000 WHERE "TXN_ID" = {txn}')


class UntidyDatabase(Database):
    """Each flaw notes its step, and how an operator would take it."""

    def __init__(self, test, seed):
        super().__init__(test, seed)
        self.obstacles = {}  # by table: the steps, each with the function that takes it
        self.misread, self.failed, self.compacted, self.views = set(), set(), set(), {}
        self.old_aborts = 0
        self.is_compacting = False

    def build(self):
        for number in range(self.chance.randint(2, 4)):
            self.create_in_hive(name := f"t{number}", self.chance.choice(["acid", "acid", "insert_only"]), self.chance.random() < 0.5)
            self.obstacles[name] = []
            for partition in "ab" if self.tables[name].is_partitioned else [None]:
                for _ in range(self.chance.choice([1, 2, 3, 11])):
                    self.insert_in_hive(name, partition)
        self.create_in_hive("logs", "external")
        self.query = self.hive.begin_query(self.transactional())
        make_old(self.query)
        for name in self.transactional():
            self.chance.choice([self.abort, self.compact, self.fail_to_compact, self.delete_as_hive4])(name, self.place(name))
        flaws = [self.leave_open, self.queue_compaction, self.scatter, self.hide_partition, self.add_stray, self.damage, self.materialize]
        for name in self.transactional():
            for flaw in self.chance.sample(flaws, self.chance.choice([0, 0, 0, 1, 1, 2])):
                flaw(name, self.place(name))

    def place(self, name):
        return "a" if self.tables[name].is_partitioned else None

    def abort(self, name, partition):
        write, _ = self.begin_insert(name, partition, self.new_rows("aborted"))
        self.hive.abort(write.txn)
        make_old(write.txn)
        self.old_aborts += 1

    def compact(self, name, partition):
        if IS_HIVE3 and partition:  # its cleaner would not wait for the query's lock on the table
            return
        self.hive.request_compaction(name, partition)
        self.hive.finish(self.hive.claim())
        self.compacted.add(name)
        self.insert_in_hive(name, partition)
        if IS_HIVE3:
            self.obstacles[name].append(("finish-compactions", lambda: None))

    def fail_to_compact(self, name, partition):
        self.hive.request_compaction(name, partition)
        self.hive.fail(self.hive.claim(), with_output=False)
        self.failed.add(f"{self.name}.{name}{f'/p={partition}' * bool(partition)}")

    def delete_as_hive4(self, name, partition):
        if self.tables[name].kind != "acid":
            return
        directory = self.hive.directory(name, partition)
        key, row = min(self.hive.read(name, directory).items())
        write = self.hive.begin_write(name, partition, operation=hive.DataOperationType.DELETE)
        hive_files.write_delete(directory, write.id, [key])
        (path,) = directory.glob("delete_delta*/bucket_00000")
        path.rename(path.with_name("bucket_00000_0"))
        self.hive.commit(write.txn)
        self.tables[name].rows[partition].remove(row)
        self.misread.add(name)

    def leave_open(self, name, partition):
        write, _ = self.begin_insert(name, partition, rows := self.new_rows("open"))
        self.obstacles[name].append(("stop-writers", lambda: (self.hive.commit(write.txn), self.tables[name].rows[partition].extend(rows))))

    def queue_compaction(self, name, partition):
        if self.is_compacting or name in self.compacted:
            return
        self.is_compacting = True
        self.hive.request_compaction(name, partition)
        self.obstacles[name].append(("finish-compactions", lambda: self.hive.fail(self.hive.claim(), with_output=False)))

    def scatter(self, name, partition):
        if not partition:
            return
        storage = deepcopy(self.hive.table(name).sd)
        storage.location += "_elsewhere"
        self.hive.hms.add_partition(hive.Partition(["far"], self.name, name, sd=storage, parameters={}))
        self.obstacles[name].append(("fix-partitions", lambda: self.hive.drop_partition(name, "far", is_soft=False)))

    def hide_partition(self, name, partition):
        if not partition:
            return
        self.hive.commit(self.begin_insert(name, "hidden", rows := self.new_rows("hidden"))[0].txn)
        self.obstacles[name].append(("fix-partitions", lambda: (self.hive.add_partition(name, "hidden"), self.tables[name].rows.update(hidden=rows))))

    def add_stray(self, name, partition):
        if partition:
            self.hive.add_partition(name, "stray")
            self.tables[name].rows["stray"] = []
            (stray := self.hive.directory(name, "stray") / "delta_copy").mkdir(parents=True)
            self.obstacles[name].append(("fix-directory", stray.rmdir))

    def damage(self, name, partition):
        if self.tables[name].kind != "acid" or not partition:
            return
        self.insert_in_hive(name, "damaged")
        (path,) = self.hive.directory(name, "damaged").glob("*/bucket_00000")
        intact = path.read_bytes()
        path.write_bytes(intact[:-20])
        self.obstacles[name].append(("none", lambda: path.write_bytes(intact)))

    def materialize(self, name, _partition):
        self.hive.create_view(f"totals_of_{name}", f"{self.name}.{name}", "materialized")
        self.obstacles[f"totals_of_{name}"] = [("drop-view", lambda: None)]  # the report has the statement

    def read_from(self, other):
        self.hive.create_view(name := f"from_{other.name}", f"{other.name}.t0")
        self.views[name] = other

    def figures(self, name):
        """By Hive's rules, and without Skep."""
        figures, txns, top = Counter(), self.hive.txns(), self.hive.directory(name)
        ids = self.hive.write_ids(name, txns)
        for directory in hive_files.visible(top) if self.tables[name].is_partitioned else [top]:
            if directory.name == "p=stray":
                continue
            chosen = hive_files.select(directory, ids, None if IS_HIVE3 else txns)
            deltas = [one.path for one in chosen if one.kind != "base"]
            base_bytes = bytes_in(one.path for one in chosen if one.kind == "base")
            left = [one.path for one in map(hive_files.parse, hive_files.visible(directory)) if one not in chosen and one.last not in ids.open]
            figures.update(deltas=len(deltas), deltaBytes=bytes_in(deltas) * (directory.name != "p=damaged"), leftovers=len(left),
                           leftoverBytes=bytes_in(left), duePartitions=int(len(deltas) > 10 or 0 < base_bytes < 10 * bytes_in(deltas)))
        figures.update(misreadPartitions=int(name in self.misread))
        return {field: figures[field] for field in FIGURES}

    def take_steps(self, steps):
        for pending in self.obstacles.values():
            for step, take in [one for one in pending if one[0] in steps]:
                take()
                pending.remove((step, take))


class RandomAssessment(SiteTest):
    @classmethod
    def skepd_command(cls):
        """All that the daemon knows of Hive comes from a report."""
        settings = cls.home / "skepd.toml"
        return [SKEPD, "--server.listen", cls.env["SKEP_ENDPOINT"], "--store.path", cls.home / "store/skep.db",
                *(["--config", settings] if settings.exists() else ["--warehouse.roots", cls.home / "warehouse"])]

    def assess(self):
        done = run([SKEPCTL, "assess", os.environ["SKEP_TEST_METASTORE"], "--only", ",".join(self.databases), "--json",
                    "--html", os.environ.get("SKEP_TEST_PAGE", self.home / "report.html")], env={**self.env, "SKEP_ENDPOINT": f"unix:{self.home}/none"})
        self.assertIn(done.returncode, (0, 8), done.stderr)
        return json.loads(done.stdout)

    def check_obstacles(self, report):
        found = {table["table"]: sorted(one["step"] for one in table["obstacles"]) for table in report["tables"] if table["obstacles"]}
        self.assertEqual(found, {f"{one.name}.{name}": sorted(step for step, _ in steps)
                                 for one in self.databases.values() for name, steps in one.obstacles.items() if steps}, report["tables"])

    def check_findings(self, report):
        databases, tables = self.databases.values(), {table["table"]: table for table in report["tables"]}
        for one in databases:
            for name in one.transactional():
                self.assertEqual({field: tables[f"{one.name}.{name}"][field] for field in FIGURES}, one.figures(name), one.report())
        self.assertEqual({entry["object"] for entry in report["failedCompactions"]}, set().union(*(one.failed for one in databases)))
        self.assertGreaterEqual(report["oldAbortedTransactions"]["count"], sum(one.old_aborts for one in databases))  # of any database
        old = {txn["id"]: txn for txn in report["oldOpenTransactions"]}
        self.assertEqual(set(old), {one.query for one in databases})
        for one in databases:
            self.assertEqual(old[one.query]["locks"], [f"{one.name}.{name}" for name in one.transactional()])
            self.assertLessEqual({f"{one.name}.{name}" for name in one.compacted}, set(old[one.query]["delaysCleaningOf"]))
        self.assertEqual({view["view"]: view["reads"] for view in report["crossingViews"]},
                         {f"{one.name}.{name}": [f"{other.name}.t0"] for one in databases for name, other in one.views.items()})
        turns = {entry["database"]: entry["turn"] for entry in report["databases"]}
        self.assertTrue(all(turns[one.name] < turns[other.name] for one in databases for other in one.views.values()), turns)

    def follow(self, report):
        """Returns the databases that the commands have promoted."""
        for statement in report["hiveStatements"]:
            database, view = re.fullmatch(r"DROP MATERIALIZED VIEW `(\w+)`.`(\w+)`;", statement).groups()
            self.databases[database].hive.hms.drop_table(database, view, True)
            del self.databases[database].obstacles[view]
        self.stop_daemon()
        (self.home / "skepd.toml").write_text(report["settings"])
        self.start_daemon()
        pauses, promoted = {entry["database"]: entry["pauseSeconds"] for entry in report["databases"]}, set()
        for words in map(shlex.split, report["commands"]):
            began, done = time.monotonic(), self.try_ctl(*words[1:], "--yes")
            self.assertIn(done.returncode, (0, 8) if words[1] == "replicate" else (0,), done.stderr)
            if words[1] == "promote":
                promoted.add(name := words[2].removesuffix(".*"))
                print(f"{name} was promoted in {time.monotonic() - began:.1f} s, and the estimate was {pauses[name]:.1f} s")
                self.databases[name].check_skep()
                self.databases[name].check_fences()
        return promoted

    def test_the_report_is_exact_and_its_commands_move_every_ready_table(self):
        databases = [UntidyDatabase(self, seed) for seed in range(FIRST_SEED, FIRST_SEED + SEEDS)]
        self.databases = {one.name: one for one in databases}
        for one in databases:
            one.build()
        ranked = sorted(databases, key=lambda one: one.chance.random())
        for rank, one in enumerate(ranked):
            for other in one.chance.sample(ranked[:rank], min(rank, one.chance.choice([0, 1, 2]))):
                one.read_from(other)
        report = self.assess()
        print(f"steps: { {step['step']: len(step['tables']) for step in report['steps']} }")
        self.check_obstacles(report)
        self.check_findings(report)

        for one in databases:
            one.take_steps({"stop-writers", "finish-compactions"})
            one.hive.commit(one.query)
        ready = {one.name for one in databases if not any(one.obstacles.values())}
        if IS_HIVE3:
            poll(lambda: not any(one.hive.unfinished() for one in databases), "Hive's cleaner")
        self.assertEqual(self.follow(report), ready)

        self.check_obstacles(report := self.assess())
        for one in databases:
            one.take_steps({step["step"] for step in report["steps"]})
        self.check_obstacles(report := self.assess())
        self.assertEqual(self.follow(report) if report["commands"] else set(), set(self.databases) - ready)
        self.assertEqual({table["verdict"] for table in self.assess()["tables"]}, {"promoted"})
        self.assert_no_problems(databases)
