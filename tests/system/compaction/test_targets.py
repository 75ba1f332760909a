"""Compacting, explaining and cancelling by database, pattern, partial partition and condition."""

import json
import shlex
import subprocess

from tests.support.daemon.replica_case import ReplicaCase
from tests.support.harness import SKEPCTL, DaemonTest, run, wait_for


class TargetTest(DaemonTest):
    def setUp(self):
        self.db = f"db{next(self.names)}x"
        self.sql(f"CREATE DATABASE {self.db}")

    def sql(self, text):
        return self.ctl("sql", text)

    def table(self, name, inserts, *partitions, db=None):
        """Each of the partitions, which are pairs of y and m, gets so many deltas."""
        table = f"{db or self.db}.{name}"
        rows = ", ".join(f"(1, {y}, {m})" for y, m in partitions) or "(1)"
        self.sql(f"CREATE TABLE {table} (k int) {'PARTITIONED BY (y int, m int)' * bool(partitions)};"
                 + f"INSERT INTO {table} VALUES {rows};" * inserts)
        return table

    def json(self, *args):
        return json.loads(self.ctl(*args, "--json"))

    def ranking(self, *args):
        return self.json("explain", "compaction", *(args or [self.db]))

    def queued(self, *args):
        return [f"{one['table'].split('.')[1]}/{one['partition']}".rstrip("/") for one in self.json("compact", *args)["compactions"]]

    def states(self):
        return [one["state"].removeprefix("COMPACTION_STATE_") for one in self.json("show", "compactions", self.db)["compactions"]]

    def set_off(self, value):
        self.sql(f"ALTER DATABASE {self.db} SET DBPROPERTIES ('no_auto_compaction' = '{value}')")


class WithoutWorkers(TargetTest):
    daemon_options = ("--compactor.workers", "0")

    def test_the_queue_is_listed_by_the_pattern_that_filled_it(self):
        def shown(pattern):
            return sorted(f"{one['table']['table']}/{one['partition']}".rstrip("/") for one in self.json("show", "compactions", pattern)["compactions"])
        self.table("orders", 1, (1, 1), (2, 1))
        self.table("items", 1)
        self.sql(f"CREATE DATABASE other{self.db}")
        self.queued(self.table("orders", 1, db=f"other{self.db}"), "--type", "major")
        queued = sorted(self.queued(f"{self.db}.*", "--type", "major"))
        self.assertEqual([shown(f"{self.db}.*"), len(queued)], [queued, 3])
        self.assertEqual(shown(f"*{self.db}.o*"), ["orders", "orders/y=1/m=1", "orders/y=2/m=1"])
        self.assertEqual(shown(f"{self.db}.*/y=2"), ["orders/y=2/m=1"])
        self.fails("no database or transactional table matches", "show", "compactions", "missing.*")

    def test_a_condition_that_does_not_suit_a_table_passes_over_it(self):
        self.sql(f"""USE {self.db}; CREATE TABLE texts (k int) PARTITIONED BY (m string); INSERT INTO texts VALUES (1, '9'), (2, '10');
                     CREATE TABLE days (k int) PARTITIONED BY (m date); INSERT INTO days VALUES (1, '2026-01-01')""")
        self.table("numbers", 1, (1, 9), (1, 10))
        done = self.try_ctl("compact", self.db, "--where", "m >= 10", "--type", "major", "--json")
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, "(?s)days.*not a valid date.*texts.*write '10'")
        self.assertEqual([one["partition"] for one in json.loads(done.stdout)["compactions"]], ["y=1/m=10"])
        self.assertEqual(len(self.json("show", "compactions", f"{self.db}.numbers/m=10")["compactions"]), 1)
        self.assertEqual(self.ctl("show", "compactions", f"{self.db}.numbers/m=9", "-o", "jsonl"), "")
        self.fails("write '10'", "read", f"{self.db}.texts", "--where", "m BETWEEN '1' AND 10")
        self.assertEqual(self.ctl("read", f"{self.db}.texts", "--where", "m IN ('9') AND k < 2", "-o", "csv"), "k,m\n1,9\n")
        self.sql(f"USE {self.db}; CREATE TABLE old (s string); INSERT INTO old VALUES ('09'); ALTER TABLE old CHANGE s r string; INSERT INTO old VALUES ('9')")
        self.fails("write '9'", "read", f"{self.db}.old", "--as-of", "1", "--where", "s = 9")
        self.assertEqual(self.queued(f"{self.db}.texts", "--where", "m >= '10'", "--type", "major"), ["texts/m=10", "texts/m=9"])

    def test_what_would_be_ignored_is_refused(self):
        table = self.table("t", 2)
        self.fails("--limit only", "compact", table, "--type", "major", "--limit", "1")
        self.fails("--limit only", "cancel", "compaction", table, "--limit", "1")
        self.fails("csv", "compact", table, "--type", "major", "-o", "csv")
        self.sql(f"CREATE EXTERNAL TABLE {self.db}.x (k int) PARTITIONED BY (p int); INSERT INTO {self.db}.x VALUES (1, 1)")
        self.fails("not transactional", "compact", f"{self.db}.x", "--type", "major")
        self.fails("not transactional", "explain", "compaction", f"{self.db}.x")
        options = "--type rebalance --order-by 'k DESC' --pool big --wait"
        self.fails(options, "compact", table, *shlex.split(options))
        self.ctl("cancel", "compaction", table)
        self.ctl("compact", table, "--type", "major", "--pool", "big")
        self.assertIn("in pool big; to move it", self.ctl("compact", table, "--type", "major", "--pool", "default"))

    def test_each_form_of_target_selects_the_same_for_all_commands(self):
        orders = self.table("orders", 2, (2025, 1), (2025, 10), (2026, 1), ("NULL", 2))
        self.table("plain", 2)
        self.sql(f"CREATE EXTERNAL TABLE {self.db}.outer_t (k int); CREATE VIEW {self.db}.v AS SELECT 1 AS k")
        a, b, c, null = (f"orders/y={y}/m={m}" for y, m in ((2025, 1), (2025, 10), (2026, 1), ("__HIVE_DEFAULT_PARTITION__", 2)))
        for target, expected in (
            ([self.db.upper()], [a, b, c, null, "plain"]),
            ([f"{self.db[:-1]}?.p*"], ["plain"]),
            ([f"{orders}/y=2025"], [a, b]),
            ([f"{orders}/m=01"], [a, c]),
            ([f"{orders}/y=2025/m=1"], [a]),
            ([f"{orders}/m=1/y=2025"], [a]),
            ([f"{self.db}/y=__HIVE_DEFAULT_PARTITION__"], [null]),
            ([self.db, "--where", "M > 2"], [b]),
            ([f"{orders}/y=2025", "--where", "m IN (1, 2)"], [a]),
            ([orders, "--where", "y < 2000"], []),
        ):
            with self.subTest(target):
                explained = self.ranking(*target)
                self.assertEqual(sorted(one["partition"] for one in explained.get("needs", explained.get("entries"))),
                                 sorted(name.partition("/")[2] for name in expected))
                self.assertEqual(len(self.json("compact", *target, "--type", "major", "--dry-run")["plans"]), len(expected))
                self.assertEqual(self.queued(*target, "--type", "major"), expected)
                self.ctl("compact", self.db, "--type", "major")
                self.assertEqual(self.ctl("cancel", "compaction", *target, "--dry-run").count("would be"), len(expected))
                self.assertEqual(len(self.json("cancel", "compaction", *target)["compactions"]), len(expected))
                self.assertEqual(self.states().count("INITIATED"), 5 - len(expected))
                self.ctl("cancel", "compaction", "*.*")
                self.assertEqual(set(self.states()), {"CANCELLED"})

    def test_a_wrong_target_changes_nothing(self):
        self.table("a", 2)
        orders = self.table("orders", 2, (2025, 1))
        for message, *target in (
            ("no database or transactional table matches", "nowhere"),
            ("no database or transactional table matches", f"{self.db}.x*"),
            ("has no partition column k", self.db, "--where", "k = 1"),
            ("has no partition column day", f"{orders}/day=1"),
            ("matches no partition", f"{orders}/y=1999"),
            ("soon", self.db, "--where", "y = 'soon'"),
            ("joined by AND", self.db, "--where", "y = 1 OR y = 2"),
            ("it is empty", self.db, "--where", ""),
            ("it is empty", ""),
        ):
            with self.subTest(target):
                self.fails(message, "compact", *target, "--type", "major")
        self.fails("--due", "compact", self.db)
        self.fails("not an id", "cancel", "compaction", "1", "--where", "y = 1")
        self.assertEqual(self.states(), [])
        self.sql(f"CREATE DATABASE {self.db}_empty")
        self.assertEqual(self.queued(f"{self.db}_empty", "--type", "major"), [])

    def test_a_refused_table_does_not_stop_the_others(self):
        self.ctl("create", "table", f"{self.db}.a", "--columns", "k int", "--format", "parquet")
        self.table("b", 2)
        self.fails(f"compact {self.db}.a", "compact", self.db, "--type", "rebalance")
        self.assertEqual(self.states(), ["INITIATED"])

    def test_the_ranking_weighs_reads_agrees_with_the_initiator_and_needs_no_storage(self):
        many, few = self.table("many", 12, (1, 1)), self.table("few", 3)
        self.table("none", 0)
        self.assertEqual([need["table"]["table"] for need in self.ranking()["needs"]], ["many", "few"])
        self.sql(f"SELECT * FROM {few};" * 80)
        ranking = self.ranking()
        self.assertEqual([need["table"]["table"] for need in ranking["needs"]], ["few", "many"])
        for need, table in zip(ranking["needs"], (few, many), strict=True):
            [entry] = self.ranking(table)["entries"]
            self.assertEqual([need[key] for key in ("due", "deltaCount", "deltaBytes")],
                             [entry[key] for key in ("decision", "deltaCount", "deltaBytes")])
        self.assertEqual(ranking["due"], {"partitions": 1, "rewriteBytes": int(ranking["needs"][1]["deltaBytes"])})
        self.assertEqual(self.ranking(self.db, "--limit", "1"), {**ranking, "needs": ranking["needs"][:1]})
        directory = self.home / f"warehouse/{self.db}.db"
        directory.rename(self.home / "away")
        self.assertEqual(self.ranking(), ranking)
        (self.home / "away").rename(directory)
        self.stop_daemon()
        self.start_daemon()
        self.assertEqual(self.ranking()["due"], ranking["due"])

    def test_an_open_write_holds_back_what_is_due_but_not_the_cost(self):
        table = self.table("t", 1)
        with subprocess.Popen([SKEPCTL, "sql", "-q"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, env=self.env, text=True) as writer:
            print(f"BEGIN; INSERT INTO {table} VALUES (2);", file=writer.stdin, flush=True)
            wait_for(lambda: any(self.home.glob(f"warehouse/{self.db}.db/t/delta_0000002_*")), "the open write")
            self.sql(f"INSERT INTO {table} VALUES (3);" * 11)
            ranking = self.ranking()
            self.assertEqual((ranking["needs"][0]["deltaCount"], ranking["due"]["partitions"]), ("12", 0))
            writer.communicate("COMMIT;")
        self.assertEqual(self.ranking()["due"]["partitions"], 1)

    def test_due_takes_the_costliest_first_and_leaves_what_is_held_back(self):
        for name, inserts in ("a", 11), ("b", 2), ("c", 14), ("off", 11):
            self.table(name, inserts)
        self.ctl("set", "properties", f"{self.db}.off", "NO_AUTO_COMPACTION=true")
        self.assertEqual(self.ranking()["heldBack"]["partitions"], 1)
        self.assertEqual(self.queued(self.db, "--due"), ["c", "a"])
        self.assertEqual(self.queued(self.db, "--due"), ["c", "a"])
        self.assertEqual(len(self.states()), 2)
        self.set_off("false")
        self.assertEqual(self.queued(self.db, "--due"), ["c", "a", "off"])

    def test_the_pool_is_that_of_the_request_the_table_or_the_database(self):
        self.sql(f"ALTER DATABASE {self.db} SET DBPROPERTIES ('hive.compactor.worker.pool' = 'Night')")
        asked, own, _ = (self.table(name, 2) for name in "abc")
        self.ctl("set", "properties", own, "hive.compactor.worker.pool=default")
        self.ctl("compact", asked, "--type", "major", "--pool", "big")
        self.ctl("compact", self.db, "--type", "major")
        self.assertEqual([one["pool"] for one in self.json("show", "compactions", self.db)["compactions"]], ["big", "", "night"])

    def test_a_table_that_is_dropped_does_not_end_the_wait_for_the_others(self):
        gone, _ = self.table("a", 2), self.table("b", 2)
        self.start_remote_worker("--name", "elsewhere", "--pool", "other")
        wait_for(lambda: "elsewhere" in self.ctl("show", "workers"), "the worker")
        with subprocess.Popen([SKEPCTL, "compact", self.db, "--type", "major", "--wait"], env=self.env, text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as waiting:
            wait_for(lambda: len(self.states()) == 2, "the requests")
            self.sql(f"DROP TABLE {gone}")
            self.start_remote_worker("--name", "here")
            self.assertIn("1 compacted, 1 with nothing to do, 0 failed", waiting.communicate()[1])
        self.assertEqual(waiting.returncode, 0)


class LargePartitions(TargetTest):
    daemon_options = ("--compactor.large-partition", "1B")

    def test_one_that_is_being_written_is_due_as_for_the_initiator(self):
        table = self.table("t", 0)
        self.sql(f"INSERT OVERWRITE TABLE {table} VALUES (0)")
        for inserts, due in (2, "UNSPECIFIED"), (7, "MINOR"):
            self.sql(f"INSERT INTO {table} VALUES (1);" * inserts)
            self.assertEqual([self.ranking()["needs"][0]["due"], self.ranking(table)["entries"][0]["decision"]],
                             [f"COMPACTION_TYPE_{due}"] * 2)


class WithWorkers(TargetTest):
    def test_waiting_for_many_ends_with_a_summary(self):
        table = self.table("t", 11, *((1, m) for m in range(25)))
        self.table("u", 11)
        done = self.try_ctl("compact", self.db, "--due", "--wait")
        self.assertEqual((done.returncode, done.stdout), (0, ""), done.stderr)
        self.assertRegex(done.stderr, r"\nafter .*: 26 compacted, 0 with nothing to do, 0 failed, .* rewritten\n$")
        self.assertEqual((self.ranking()["needs"], self.queued(self.db, "--due")), ([], []))
        self.assertEqual(len(self.read(table)), 11 * 25)

    def test_the_ranking_has_every_page(self):
        self.table("t", 1, *((1, m) for m in range(1001)))
        self.assertEqual(len({need["partition"] for need in self.ranking()["needs"]}), 1001)
        self.assertEqual(self.ctl("explain", "compaction", self.db, "--no-headers").count("\n"), 20)


class WithInitiator(TargetTest):
    quick_settings = ("--store.reserve", "1MiB", "--initiator.interval", "100ms", "--cleaner.interval", "50ms")

    def test_a_database_turns_automatic_compaction_off_and_on(self):
        self.fails(f"for {self.db}; it takes true or false", "sql", f"ALTER DATABASE {self.db} SET DBPROPERTIES ('no_auto_compaction' = 'yes')")
        self.fails("true or false", "sql", "CREATE DATABASE control WITH DBPROPERTIES ('no_auto_compaction' = 'yes')")
        self.fails("other letter case", "sql", f"ALTER DATABASE {self.db} SET DBPROPERTIES ('no_auto_compaction' = 'true', 'NO_AUTO_COMPACTION' = 'false')")
        self.sql(f"ALTER DATABASE {self.db} SET DBPROPERTIES ('NO_AUTO_COMPACTION' = 'false')")
        self.set_off("TRUE")
        self.assertEqual([self.ctl("sql", "-o", "csv", f"DESCRIBE DATABASE EXTENDED {name}").split()[1].split(",")[-1] for name in (self.db, "default")],
                         ["{no_auto_compaction=TRUE}", '""'])
        table = self.table("t", 12, (1, 1))
        self.table("u", 12)
        self.ctl("set", "properties", table, "NO_AUTO_COMPACTION=false")
        self.sql("CREATE DATABASE control")
        control = self.table("t", 12, db="control")
        wait_for(lambda: "SUCCEEDED" in self.ctl("show", "compactions", control, "--json"), "the initiator")
        self.assertEqual(self.states(), [])
        self.assertIn("the database has NO_AUTO_COMPACTION=true", self.ctl("explain", "compaction", table))
        self.set_off("false")
        wait_for(lambda: self.states() == ["SUCCEEDED"] * 2, "the compactions")

    def test_a_table_is_compacted_once_it_no_longer_opts_out(self):
        table = f"{self.db}.t"
        self.sql(f"CREATE TABLE {table} (k int) PARTITIONED BY (p int) TBLPROPERTIES ('no_auto_compaction' = 'true');"
                 + f"INSERT INTO {table} VALUES (1, 1);" * 12)
        control = self.table("control", 12)
        wait_for(lambda: "SUCCEEDED" in self.ctl("show", "compactions", control, "--json"), "the initiator")
        self.ctl("set", "properties", table, "no_auto_compaction=false")
        wait_for(lambda: "SUCCEEDED" in self.ctl("show", "compactions", table, "--json"), "the compaction")


class Replicas(ReplicaCase):
    def test_a_replica_is_ranked_but_not_compacted(self):
        self.sql("CREATE TABLE many (k int);" + "INSERT INTO many VALUES (1);" * 11)
        self.replicate()
        self.assertRegex(self.target.ctl("explain", "compaction", self.database), r"\.many .* major .* it is a replica")
        for choice in "--due", "--type=major":
            self.assertEqual(self.target.ctl("compact", self.database, choice), "")
        self.target.fails("replica", "compact", f"{self.database}.many", "--type=major")


class WithRoles(TargetTest):
    daemon_options = ("--compactor.workers", "0")

    @classmethod
    def skepd_command(cls):
        tokens = cls.home / "tokens"
        (cls.home / "token").write_text(run([SKEPCTL, "token", "create", "ann", "--role", "none", "--file", tokens]).stdout)
        return [*super().skepd_command(), "--auth.enabled", "true", "--auth.token-file", tokens,
                "--auth.grants", "own:operator:ann,seen:reader:ann"]

    def test_a_pattern_reaches_only_what_the_roles_allow(self):
        self.sql("CREATE DATABASE own; CREATE DATABASE seen")
        for db in "own", "seen", self.db:
            self.table("t", 11, db=db)
        as_ann = "--token-file", self.home / "token"
        self.assertEqual([need["table"]["database"] for need in self.ranking("*.*", *as_ann)["needs"]], ["own", "seen"])
        self.assertEqual(self.try_ctl("explain", "compaction", self.db, *as_ann).returncode, 5)
        done = self.try_ctl("compact", "*.*", "--due", *as_ann)
        self.assertEqual((done.returncode, done.stdout), (5, "compaction 1: major of own.t, queued\n"))
        self.assertIn("on the database seen", done.stderr)
        self.ctl("compact", "*.*", "--due")
        done = self.try_ctl("cancel", "compaction", "*.*", *as_ann)
        self.assertEqual((done.returncode, done.stdout, self.states()), (5, "compaction 1 cancelled\n", ["INITIATED"]))
