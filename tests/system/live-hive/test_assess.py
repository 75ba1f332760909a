"""skepctl assess on a metastore, and the dry runs that share its checks."""

import json
import shlex
import shutil
import tomllib
from copy import deepcopy

from hive_types import ttypes as hive
from test_cutover import NEW_ROW, CutoverTest
from test_follower import contents

from tests.support.hive.metastore_harness import ROWS, ROWS_WITHOUT_SECOND
from tests.support.hive.mock_metastore import now_ms
from tests.support.launcher import SKEPCTL, run

EXTERNAL = {"stored_as": "text", "kind": "EXTERNAL_TABLE", "properties": {"EXTERNAL": "TRUE"}}


def size_of(*directories):
    return sum(path.stat().st_size for directory in directories for path in directory.glob("bucket_*"))


class AssessTest(CutoverTest):
    def setUp(self):
        super().setUp()
        self.started = {}  # of the transactions that are old
        self.hms.target.get_open_txns_info = lambda: hive.GetOpenTxnsInfoResponse(self.hms.target.get_open_txns_req(None).txn_high_water_mark, [
            hive.TxnInfo(txn, getattr(hive.TxnState, state.upper()), "test", "localhost", startedTime=self.started.get(txn, now_ms()))
            for txn, state in enumerate(self.hms.target.txns) if state != "committed"])

    def try_assess(self, *options):
        """Out of any daemon's reach."""
        return run([SKEPCTL, "assess", self.proxy.uri, *options], env={**self.env, "SKEP_ENDPOINT": f"unix:{self.home}/none"})

    def assess(self, *options):
        done = self.try_assess("--json", *options)
        self.assertIn(done.returncode, (0, 8), done.stderr)
        report = json.loads(done.stdout)
        self.assertEqual(done.returncode, 8 * report["needsWork"])
        self.tables = {table["table"].removeprefix(f"{self.db}."): table for table in report["tables"]}
        return report

    def steps(self):
        return {name: [one["step"] for one in table["obstacles"]] for name, table in self.tables.items()}

    def follow_commands(self, report):
        for command in report["commands"]:
            self.ctl(*shlex.split(command)[1:], "--yes")

    def add_database(self, name):
        self.hms.create_database(hive.Database(name, parameters={}))
        self.addCleanup(self.hms.drop_database, name, False, True)
        self.addCleanup(self.hms.alter_database, name, hive.Database(name, parameters={}))
        return name

    def add_view(self, name, source, is_materialized=False):
        database, table = name.split(".")
        query = "SELECT `k` FROM `{}`.`{}`".format(*source.split("."))
        self.hms.create_table(hive.Table(
            table, database, "owner", sd=hive.StorageDescriptor([hive.FieldSchema("k", "int")], serdeInfo=hive.SerDeInfo()), partitionKeys=[],
            parameters={}, viewOriginalText=query, viewExpandedText=query, tableType="MATERIALIZED_VIEW" if is_materialized else "VIRTUAL_VIEW",
            creationMetadata=hive.CreationMetadata("hive", database, table, {source}) if is_materialized else None))

    def add_obstacles(self):
        """`many` has five at once. Returns words that each one's message has."""
        self.filled("good")
        many = self.define("many", partitioned=True)
        self.write("many", *(self.add_partition("many", name) for name in "ab"))
        for path in many.glob("*/delta*/bucket_00000"):
            path.write_bytes(path.read_bytes()[:-20])
        for name in "cd":
            self.add_partition("many", name, self.root / f"elsewhere_{name}")
        self.write("many", end="open")
        return ["p=a/delta_0000001", "p=b/delta_0000001", "elsewhere_c", "elsewhere_d", "write id 2 is open"]


class Assess(AssessTest):
    def test_a_tidy_site_is_only_read_and_its_commands_move_it(self):
        directory = self.filled()
        self.define("x", **EXTERNAL)
        self.add_view(f"{self.db}.v", f"{self.db}.t")
        before, report = contents(self.root), self.assess()
        self.assertEqual(({table["verdict"] for table in self.tables.values()}, report["needsWork"]), ({"ready"}, False))
        self.assertEqual([method for method, _ in self.proxy.calls if not method.startswith(("get", "show"))], [])
        self.assertEqual(contents(self.root), before)
        self.assertAlmostEqual(report["metastoreCalls"], len(self.proxy.calls), delta=1)  # a connection asks for the version
        self.assertEqual((self.tables["t"]["deltas"], self.tables["t"]["deltaBytes"]), (5, size_of(*directory.iterdir())))
        self.assertEqual(tomllib.loads(report["settings"]), {"warehouse": {"roots": [str(self.root.parent)]}})
        summary = self.try_assess().stdout.splitlines()
        self.assertEqual((summary[-1].strip(), len(summary) <= 24), (report["commands"][-1], True))
        self.follow_commands(report)
        self.assertEqual(self.writers("t"), "Skep")
        self.assert_rows(f"{self.db}.t", ROWS)
        self.assertEqual((self.assess()["commands"], {table["verdict"] for table in self.tables.values()}), ([], {"promoted"}))

    def test_each_obstacle_has_its_step(self):
        self.add_obstacles()
        self.filled("compacting")
        self.request("compacting")
        self.add_view(f"{self.db}.totals", f"{self.db}.good", is_materialized=True)
        (unlisted := self.define("unlisted", partitioned=True) / "p=b").mkdir()
        self.write("unlisted", unlisted)
        self.define("missing").rmdir()
        (self.filled("stray") / "delta_1_x").mkdir()
        ahead = self.filled("ahead")
        shutil.copytree(next(ahead.glob("delta_0000001_*")), ahead / "delta_0000009_0000009_0000")
        self.define("property", properties={"transactional": "true", "compactorthreshold.hive.compactor.delta.num.threshold": "many"})
        self.define("inside", **EXTERNAL, location=f"file:{self.root}/good/inside")
        self.define("handled", **{**EXTERNAL, "properties": {"EXTERNAL": "TRUE", "storage_handler": "x.HBase"}}, inputFormat="x.HBaseInput")
        report = self.assess()
        self.assertEqual(self.steps(), {
            "good": [], "handled": [], "many": ["stop-writers", "fix-partitions", "fix-partitions", "none", "none"], "compacting": ["finish-compactions"],
            "totals": ["drop-view"], "unlisted": ["fix-partitions"], "missing": ["fix-directory"], "stray": ["fix-directory"], "ahead": ["fix-directory"],
            "property": ["fix-properties"], "inside": ["fix-directory"]})
        self.assertEqual([report["totals"][verdict] for verdict in ("ready", "afterStep", "notPossible")], [2, 8, 1])
        self.assertEqual(report["hiveStatements"], [f"DROP MATERIALIZED VIEW `{self.db}`.`totals`;"])
        self.assertNotIn("promote", " ".join(report["commands"]))
        self.assertIn("cannot decode", self.tables["handled"]["notes"][0])
        self.assertRegex(self.try_assess("-o", "wide").stdout, f"{self.db}.stray: .*{self.root}/stray.*delta_1_x")
        imported = json.loads(self.try_ctl("import", "--metastore", self.proxy.uri, "--only", self.db, "--json").stdout)["tables"]
        self.assertEqual({one["table"].split(".")[1] for one in imported if one["outcome"] == "imported"}, {"good", "handled", "totals"})

    def test_a_source_of_replication_holds_back_all_its_tables(self):
        self.define("a")
        self.define("b")
        self.set_database_parameters({"repl.source.for": "standby"})
        self.assess()
        self.assertEqual(self.steps(), {"a": ["end-replication"], "b": ["end-replication"]})

    def test_only_a_whole_database_is_promoted(self):
        self.define("a")
        self.define("b")
        report = self.assess("--only", f"{self.db}.a")
        self.assertEqual((list(self.tables), [command.split()[1] for command in report["commands"]]), (["a"], ["replicate"]))
        self.assertEqual(self.try_assess("--only", "nothing").returncode, 3)

    def test_upkeep(self):
        query, hours_ago = self.begin(), now_ms() - 7_200_000
        self.lock(query, "compacted", hive.LockType.SHARED_READ)
        aborted = next(self.filled("aborted", second="abort").glob("delta_0000002_*"))
        old_abort = self.hms.target.writers[f"{self.db}.aborted"][1]
        inputs = self.compact_in_hive(self.filled())
        for path in self.filled("misread").glob("delete_delta*/bucket_00000"):
            path.rename(path.with_name("bucket_00000_0"))
        self.filled("due", properties={"transactional": "true", "compactorthreshold.hive.compactor.delta.num.threshold": "4"})
        for name, state in ("misread", "failed"), ("misread", "succeeded"), ("due", "failed"), ("due", "failed"):
            last = self.hms.target.entries[self.request(name)]
            last.state, last.errorMessage = state, f"out of memory in {last.id}"
        self.begin()
        self.started.update({query: hours_ago, old_abort: hours_ago})
        report = self.assess()
        self.assertEqual(set(map(len, self.steps().values())), {0})
        fields = "deltas", "duePartitions", "leftovers", "leftoverBytes", "abortedWrites", "smallFiles", "misreadPartitions"
        self.assertEqual({name: [table[field] for field in fields] for name, table in self.tables.items()}, {
            "aborted": [4, 0, 1, size_of(aborted), 1, 4, 0], "t": [0, 0, 5, size_of(*inputs), 0, 0, 0],
            "misread": [5, 0, 0, 0, 0, 5, 1], "due": [5, 1, 0, 0, 0, 5, 0]})
        self.assertEqual(report["failedCompactions"], [{"id": last.id, "object": f"{self.db}.due", "error": last.errorMessage}])
        self.assertEqual([(txn["id"], txn["locks"], txn["delaysCleaningOf"]) for txn in report["oldOpenTransactions"]],
                         [(query, [f"{self.db}.compacted"], [f"{self.db}.t"])])
        self.assertEqual((report["oldAbortedTransactions"]["count"], report["needsWork"]), (1, True))
        self.follow_commands(report)
        self.assert_rows(f"{self.db}.aborted", ROWS_WITHOUT_SECOND)

    def test_a_table_that_the_metastore_refuses_does_not_end_the_run(self):
        def refuse():
            self.proxy.before["get_partition_names"] = refuse
            raise hive.MetaException("Permission denied")
        self.filled()
        self.define("secret", partitioned=True)
        self.proxy.before["get_partition_names"] = refuse
        self.assess()
        self.assertEqual(self.steps(), {"t": [], "secret": ["make-readable"]})
        self.assertIn("Permission denied", self.tables["secret"]["obstacles"][0]["why"])

    def test_a_write_during_the_run_is_no_fault_of_the_directory(self):
        directory = self.define("t")
        self.write("t", directory)
        self.proxy.after["get_valid_write_ids"] = lambda: self.write("t", directory)
        self.assess()
        self.assertEqual((self.steps(), self.tables["t"]["deltas"]), ({"t": ["stop-writers"]}, 1))

    def test_readers_of_views_go_first_and_all_databases_move_at_once(self):
        self.filled()
        top, middle, one, other = (self.add_database(f"{letter}_{self.db}") for letter in "zyxw")
        for view, source in [(f"{top}.v", f"{middle}.v"), (f"{middle}.v", f"{one}.v"), (f"{one}.v", f"{other}.v"),
                             (f"{other}.v", f"{self.db}.t"), (f"{other}.back", f"{one}.v"), (f"{other}.near", f"{other}.v")]:
            self.add_view(view, source)
        self.add_database(f"empty_{self.db}")
        report = self.assess()
        order = [(top, 1), (middle, 2), (other, 3), (one, 3), (self.db, 4)]
        self.assertEqual([(entry["database"], entry["turn"]) for entry in report["databases"]], order)
        self.assertEqual((len(report["crossingViews"]), report["crossingViews"][-1]), (5, {"view": f"{top}.v", "materialized": False, "reads": [f"{middle}.v"]}))
        everything = ["*.*", "--metastore", self.proxy.uri, "--yes"]
        self.assertEqual(self.ctl("replicate", *everything).count(": created"), 7)
        writer, definitions = self.write("t", end="open"), deepcopy(self.hms.target.tables)
        self.add_view(f"{middle}.totals", f"{self.db}.t", is_materialized=True)
        for options in ["--dry-run"], []:
            self.assertRegex(self.fails("", "promote", *everything, *options), f"(?s){middle}.totals cannot.*{self.db}.t cannot")
        self.hms.drop_table(middle, "totals", False)
        self.assertEqual(self.hms.target.tables, definitions)
        self.abort(writer)
        promoted = json.loads(self.ctl("promote", *everything, "--json"))["tables"]
        self.assertEqual(list(dict.fromkeys(name.split(".")[0] for name in promoted)), [name for name, _ in order])
        self.assertEqual(self.ctl("sql", "-q", "-o", "csv", f"SELECT sum(k) AS k FROM {top}.v").split(), ["k", "8"])


class OutsideTheRoots(AssessTest):
    hive_warehouse = "hive"

    @classmethod
    def restart(cls, options):
        cls.stop_daemon()
        cls.daemon_options = options
        cls.start_daemon()

    def test_dry_runs_name_every_obstacle_once(self):
        words = self.add_obstacles()
        for command, expected in [(["import", "--metastore", self.proxy.uri, "--only", "*.*"], words), (self.move("promote"), words), (self.command(), words[:-1])]:
            done = self.try_ctl(*command, "--dry-run")
            text = done.stdout + done.stderr
            self.assertEqual((done.returncode > 0, [text.count(word) for word in expected]), (True, [1] * len(expected)), text)
            self.assertEqual("warehouse root" in text, command[0] != "replicate")

    def test_following_tells_of_tables_that_cannot_be_read(self):
        self.define("handled", **EXTERNAL, inputFormat="x.HBaseInput")
        (path,) = self.filled().glob("delta_0000001*/bucket_00000")
        self.assertEqual(self.replicate("--dry-run"), {"handled": "created", "t": "created"})
        path.write_bytes(path.read_bytes()[:-20])
        self.fails(f"obstacle: {path}", *self.command("--dry-run"))
        self.assertIn(f"{self.db}.handled: {self.root}/handled: Skep cannot decode", self.try_ctl(*self.command()).stderr)

    def test_the_settings_also_name_where_a_link_leads(self):
        (far := self.home / "disk").mkdir()
        self.filled().rename(far / "t")
        (self.root / "t").symlink_to(far / "t")
        report, own = self.assess(), self.daemon_options
        self.addCleanup(self.restart, own)
        self.restart([*own, *(word for root in tomllib.loads(report["settings"])["warehouse"]["roots"] for word in ("--warehouse.roots", root))])
        self.follow_commands(report)
        self.sql("INSERT INTO t VALUES (9, 'z')")
        self.assert_rows(f"{self.db}.t", [*ROWS, NEW_ROW])

    def test_following_all_finds_a_new_database(self):
        self.filled()
        self.command = lambda *options: ["replicate", "*.*", "--metastore", self.proxy.uri, *options]
        self.follow()
        self.add_view(f"{self.add_database(f'new_{self.db}')}.v", f"{self.db}.t")
        self.wait_until(lambda: self.try_ctl("describe", f"new_{self.db}.v").returncode == 0, "the view")
