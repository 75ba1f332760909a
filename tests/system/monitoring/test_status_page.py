"""What the status page answers, and whether its commands work."""

import contextlib
import getpass
import html
import re
import shlex
import sqlite3

from tests.support.daemon.monitor_harness import MARKUP, MonitorTest
from tests.support.daemon.secure_daemon import Client, lock_on
from tests.support.harness import wait_for


class PageCase(MonitorTest):
    def section(self, title):
        return self.get("/").split(f"<h2>{title}</h2>")[1].split("</section>")[0]

    def run_command_in(self, text, *options):
        (line,) = re.findall("<pre>(.*)</pre>", text)
        for command in html.unescape(line).split(" && "):
            self.ctl(*shlex.split(command)[1:], *options)


class Blocking(PageCase):
    def test_the_command_ends_the_head_of_a_chain(self):
        self.make_wait_chain()
        self.ctl("backup")
        self.assertIn("<b>Locks are waiting</b>", self.get("/"))
        holder = next(lock["txnId"] for lock in self.listed("locks") if lock["resource"]["table"] == "a")
        text = self.section("Who blocks whom")
        self.assertEqual(re.findall(r"on \w+\.(\w), behind transaction (\d+) ", text), [("a", holder), ("b", holder)])
        self.run_command_in(text, "--yes")
        wait_for(lambda: "<b>Healthy</b>" in self.get("/"), "the other sessions")

    def test_the_command_ends_all_holders_in_and_outside_transactions(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        client = Client(self.env["SKEP_ENDPOINT"])
        self.addCleanup(client.channel.close)
        client.call("AcquireLocks", user=MARKUP, components=lock_on(f"{self.database}.t", "SHARED_READ"))
        for _ in range(2):
            self.send(self.start(), "BEGIN; INSERT INTO t VALUES (2)")
        drop = self.start("DROP TABLE t")
        self.wait_for_waiter()
        text = self.section("Who blocks whom")
        self.assertIn(f"({html.escape(MARKUP)}) and 2 more", text)
        self.run_command_in(text, "--yes")
        self.assertEqual(drop.wait(), 0)


class Compaction(PageCase):
    daemon_options = (*PageCase.daemon_options, "--compactor.delta-num-threshold", "2")

    def test_the_command_compacts_what_is_due_even_while_a_reader_keeps_the_deltas(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p int); INSERT INTO t VALUES (1, 1);" + 3 * "INSERT INTO t VALUES (1, 2);")
        reader = self.start()
        self.send(reader, "BEGIN; SELECT * FROM t")
        wait_for(lambda: "/p=2</a></td><td>3</td><td>2</td><td>major</td>" in self.section("What needs compaction"), "p=2")
        text = self.section("What needs compaction")
        self.assertRegex(text, r"1 partition, with .* to rewrite.*Counted \d+s ago")
        self.assertNotIn("p=1", text)
        self.run_command_in(text, "--wait")
        wait_for(lambda: "Nothing is due" in self.get("/"), "the next count")
        self.assertEqual([one["state"] for one in self.listed("compactions")], ["COMPACTION_STATE_READY_FOR_CLEANING"])
        self.send(reader, "COMMIT")
        wait_for(lambda: "/p=2</a></td><td>major</td><td>succeeded" in self.section("Newest finished compactions"), "the cleaner")

    def test_there_is_no_command_for_what_is_held_back(self):
        self.sql("CREATE TABLE t (k int) TBLPROPERTIES ('no_auto_compaction'='true');" + 3 * "INSERT INTO t VALUES (1);")
        wait_for(lambda: "major, but" in self.section("What needs compaction"), "the count")
        self.assertNotIn("<pre>", self.section("What needs compaction"))
        self.sql("DROP TABLE t")
        wait_for(lambda: "Nothing is due" in self.get("/"), "the next count")

    def test_the_last_of_many_partitions_is_ranked_and_listed_first(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p int);"
                 "INSERT INTO t SELECT 1, 1000 + pos FROM (SELECT posexplode(split(space(299), ' '))) n;"
                 + 2 * "INSERT INTO t VALUES (1, 1299);")
        wait_for(lambda: "/p=1299<" in self.section("What needs compaction"), "the count")
        self.compact(f"{self.database}.t/p=1000", "major")
        self.assertRegex(self.get(f"/table?name={self.database}.t"), r"(?s)/p=1000</a>.*refused.*</th></tr>\n<tr><td>p=1299<")
        self.sql("DROP TABLE t")
        wait_for(lambda: "Nothing is due" in self.get("/"), "the next count")


class UnrecordedFiles(PageCase):
    def test_the_ranking_says_that_it_is_incomplete_until_they_are_recorded(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        location = self.home / f"warehouse/{self.database}.db/t"
        self.stop_daemon()
        with contextlib.closing(sqlite3.connect(self.home / "store/skep.db")) as store, store:
            store.execute("DELETE FROM files")  # as an upgrade from an early release leaves it
            store.execute("UPDATE tables SET files_recorded = 0")
        away = location.rename(self.home / "away")  # so that nothing can be recorded
        self.start_daemon()
        wait_for(lambda: f"incomplete, because the files of {self.database}.t are" in self.section("What needs compaction"), "the count")
        self.assertNotIn("Nothing is due", self.get("/"))
        self.stop_daemon()
        away.rename(location)
        self.start_daemon()
        wait_for(lambda: "Nothing is due" in self.get("/"), "the record")
        self.assertNotIn("incomplete", self.section("What needs compaction"))


class Tables(PageCase):
    def test_a_part_of_a_name_finds_tables_of_every_kind(self):
        self.sql("CREATE TABLE orders (k int); CREATE EXTERNAL TABLE old_orders (k int) STORED AS ORC; CREATE TABLE t (k int)")
        self.assertEqual(re.findall(r"\.(\w+)</a></td><td>(\w+)", self.get("/table?name=Orders")),
                         [("old_orders", "external"), ("orders", "full_acid")])
        self.assertIn(f"{self.database}.t</a>", self.get("/table"))
        self.assertRegex(self.get("/table?name=%22%3E%3Cb%3E"), r'(?s)value="&quot;&gt;&lt;b&gt;".*None\.')

    def test_a_page_refreshes_or_has_a_form_and_says_what_it_shows(self):
        self.sql("CREATE TABLE t (k int)")
        table = f"{self.database}.t"
        for path, title in (("/", "Status"), ("/table", "Tables"), (f"/table?name={table}", table)):
            page = self.get(path)
            self.assertFalse("<input" in page and '"refresh"' in page, path)
            self.assertRegex(page, rf"(?s)<title>{title} – Skep on .*:\d\d UTC")

    def test_an_accepted_loss_ends_the_finding_and_names_its_user(self):
        table = f"{self.database}.t"
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)")
        next((self.home / f"warehouse/{self.database}.db/t").glob("delta*/bucket*")).unlink()
        self.try_ctl("doctor")
        page = self.get(f"/table?name={table}")
        self.run_command_in(page, re.findall(r"Without one, add <code>(.*?)<", page)[0], "--yes")
        page = self.get(f"/table?name={table}")
        self.assertNotIn("Findings", page)
        self.assertIn(f"<td>{getpass.getuser()}</td><td>ACCEPT FILES</td>", page)
