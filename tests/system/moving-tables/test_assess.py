"""skepctl assess on a warehouse's directory, and its web page."""

import json
import os
import re
import shlex
import shutil
from html.parser import HTMLParser

from tests.support.harness import DaemonTest
from tests.support.launcher import SKEPCTL, run, wait_for

HOSTILE = ["<img src=x onerror=alert(1)>", "\"'><script>alert(1)<", "a&amp;b", "\x1b[31mred", "{0} %s", "$(touch x)"]


class Page(HTMLParser):
    def __init__(self, text):
        super().__init__()
        self.tags, self.attributes, self.texts = [], set(), []
        self.feed(text)

    def handle_starttag(self, tag, attrs):
        self.tags.append(tag)
        self.attributes.update(name for name, _ in attrs)

    def handle_data(self, data):
        self.texts.append(data)


class Assess(DaemonTest):
    def setUp(self):
        self.db = f"w{next(self.names)}"
        self.root = self.home / f"warehouse/{self.db}.db"

    def unregistered(self, name, writes=2, *options):
        table = f"{self.db}.{name}"
        self.ctl("create", "table", table, "--columns", "k int", *options)
        for k in range(writes):
            self.insert(table, [{"k": k, "p": p} for p in "ab"] if "--partitioned-by" in options else [{"k": k}])
        self.ctl("drop", "table", table, "--yes")
        return self.root / name

    def assess(self, *arguments):
        done = run([SKEPCTL, "assess", *arguments, "--json"], env={**self.env, "SKEP_ENDPOINT": f"unix:{self.home}/none"})
        self.assertIn(done.returncode, (0, 8), done.stderr)
        report = json.loads(done.stdout)
        self.assertEqual(done.returncode, 8 * report["needsWork"])
        self.steps = {table["table"].split(".", 1)[1]: [one["step"] for one in table["obstacles"]] for table in report["tables"]}
        return report

    def damage(self, directory):
        for path in directory.glob("*/delta_0000001*/bucket_00000"):
            path.write_bytes(path.read_bytes()[:-20])
        return directory

    def test_what_is_ready_is_imported_by_the_reports_command(self):
        self.unregistered("good")
        self.assertFalse(self.assess(self.root)["needsWork"])
        self.unregistered("due", 11)
        self.assertIn(f"{self.db}.due: 1 partition due for compaction\n", self.try_ctl("assess", self.root, "-o", "wide").stdout)
        self.unregistered("parquet", 1, "--format", "parquet")
        self.damage(self.unregistered("damaged", 1, "--partitioned-by", "p string"))
        (self.unregistered("stray") / "base_x").mkdir()
        (self.root / "plain").mkdir()
        report = self.assess(self.root)
        expected = {"good": [], "due": [], "parquet": ["give-ddl"], "plain": ["give-ddl"], "damaged": ["none", "none"], "stray": ["fix-directory"]}
        self.assertEqual((self.steps, report["totals"]["duePartitions"]), (expected, 1))
        ddl = self.file("CREATE TABLE parquet (k int) STORED AS PARQUET TBLPROPERTIES ('transactional'='true', 'transactional_properties'='insert_only');\n"
                        f"CREATE EXTERNAL TABLE plain (k int);\nCREATE EXTERNAL TABLE {self.db}.gone (k int)")
        (command,) = self.assess(self.root, "--ddl", ddl)["commands"]
        self.assertEqual(self.steps, {**expected, "parquet": [], "plain": [], "gone": ["give-ddl"]})
        self.try_ctl(*shlex.split(command)[1:])
        self.assertEqual(self.ctl("show", "tables", self.db, "-o", "name").split(), [f"{self.db}.{name}" for name in ("due", "good", "parquet", "plain")])

    def test_a_dry_run_outside_the_roots_names_the_other_obstacles(self):
        copy = shutil.copytree(self.damage(self.unregistered("t", 1, "--partitioned-by", "p string")), self.home / f"other/{self.db}.db/t")
        self.assertRegex(self.try_ctl("import", copy.parent, "--only", "*.*", "--dry-run").stdout, r"outside the warehouse roots.*\n  .*p=a/delta.*\n  .*p=b/delta")

    def test_a_directory_that_cannot_be_listed_is_a_finding(self):
        self.unregistered("good")
        (loop := self.unregistered("loop") / "again").symlink_to(loop.parent)
        self.assess(self.root)
        self.assertEqual(self.steps, {"good": [], "loop": ["fix-directory"]})

    def test_the_upgrade_of_a_table_of_hive_2_comes_after_its_import(self):
        self.root.mkdir()
        fixture = self.fixture("hive2-written/a-updates")
        self.writable_copy(fixture / "table", self.root / "old")
        report = self.assess(self.root, "--ddl", self.file(re.sub("LOCATION\\s+'.*'", f"LOCATION '{self.root}/old'", (fixture / "ddl.sql").read_text())))
        (table,) = report["tables"]
        self.assertEqual(list(self.steps.values()), [["upgrade"]])
        for command in report["commands"]:
            self.ctl(*shlex.split(command)[1:])
        wait_for(lambda: self.try_ctl("sql", f"DELETE FROM {table['table']}").returncode == 0, "the upgrade")

    def test_hive_2s_inserts_need_an_upgrade_for_trino(self):
        self.root.mkdir()
        self.writable_copy(self.fixture("hive2-written/a-inserts/table"), self.root / "old")
        self.assertIn(f"skepctl compact {self.db}.old --upgrade", self.assess(self.root)["commands"])

    def test_a_link_does_not_take_the_place_of_its_table(self):
        (self.root / "current").symlink_to(self.unregistered("orders"))
        lists = "--write-ids", self.file(f"{self.db}.orders:2:::2")
        self.assess(self.root, *lists)
        self.assertEqual(self.steps, {"current": ["fix-directory"], "orders": []})
        self.try_ctl("import", self.root, *lists)
        self.assertEqual(self.ctl("show", "tables", self.db, "-o", "name").split(), [f"{self.db}.orders"])
        self.assert_rows(f"{self.db}.orders", [{"k": 0}])

    def test_a_stray_file_and_a_plain_table_have_a_way_out(self):
        (notes := self.unregistered("t") / "notes.txt").write_text("hello")
        (self.root / "plain").mkdir()
        ddl = "CREATE TABLE t (k int) STORED AS ORC TBLPROPERTIES ('transactional'='true');\nCREATE {} TABLE plain (k int) STORED AS RCFILE"
        report = self.assess(self.root, "--ddl", self.file(ddl.format("")))
        self.assertEqual(self.steps, {"t": ["fix-directory"], "plain": ["give-ddl"]})
        self.assertTrue(report["tables"][0]["obstacles"][0]["why"].endswith("write CREATE EXTERNAL TABLE in its DDL"))
        notes.unlink()
        self.assertFalse(self.assess(self.root, "--ddl", self.file(ddl.format("EXTERNAL")))["needsWork"])

    def test_the_page_goes_into_no_table(self):
        table = self.unregistered("t")
        self.fails("give --html a file elsewhere", "assess", self.root, "--html", table / "report.html")
        self.unregistered("u")
        self.fails("give --html a file elsewhere", "assess", self.root, "--only", "*.u", "--html", table / "report.html")
        self.ctl("assess", self.root, "--only", "*.u", "--html", self.root / "report.html")
        self.ctl("assess", self.root, "--html", self.root / "report.html")
        self.assertEqual(list(self.root.rglob("*.html")), [self.root / "report.html"])

    def test_the_page_shows_hostile_names_as_text(self):
        source, warehouse, page = self.unregistered("t"), self.home / "<b>&warehouse", self.home / "report.html"
        for name in [*HOSTILE, os.fsdecode(b"\xff\xfe")]:
            shutil.copytree(source, warehouse / f"{name.replace('=', '')}.db" / name)
        report = self.assess(warehouse, "--html", page)
        self.assertEqual(list(self.steps.values()), [["give-ddl"]] * 7)
        parsed = Page(page.read_text())
        self.assertLessEqual({table["table"] for table in report["tables"]}, set(parsed.texts))
        self.assertEqual((parsed.tags.count("script"), {"img", "link"} & set(parsed.tags), {"src", "href", "onerror"} & parsed.attributes), (1, set(), set()))
        self.assertNotIn("\x1b", page.read_text() + self.try_ctl("assess", warehouse, "-o", "wide").stdout)

    def test_bad_arguments(self):
        self.unregistered("t")
        self.fails("give a metastore", "assess")
        self.fails("for a directory", "assess", "thrift://localhost:1", "--txns", "all")
        self.fails("does not exist; create it", "assess", self.root, "--html", self.home / "missing/report.html")
        self.fails("give --html another", "assess", self.root, "--html", self.home)
        self.assertEqual(self.try_ctl("assess", self.home / "missing").returncode, 3)
