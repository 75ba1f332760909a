"""Each problem shows alike in doctor, on the status page and in the metrics."""

import html
import json
import re
import shlex
import shutil

from tests.support.daemon.monitor_harness import MARKUP, MonitorTest
from tests.support.daemon.secure_daemon import Client
from tests.support.harness import wait_for
from tests.support.launcher import SKEPD, run
from tests.support.paths import ROOT


class HealthCase(MonitorTest):
    def findings(self, *options):
        return [one["problem"] for one in json.loads(self.try_ctl("doctor", "--json", *options).stdout)["findings"]]

    def count(self, check):
        return self.metrics()[f'skep_health_findings{{check="{check}"}}']

    def assert_found(self, check, text):
        wait_for(lambda: self.count(check) == 1, check)
        self.assertEqual(sum(text in problem for problem in self.findings()), 1)
        self.assertIn(text, html.unescape(self.get("/").split("<h2>Findings")[1].split("<h2>")[0]))

    def commands(self, table):
        return [shlex.split(html.unescape(one)) for one in re.findall("<pre>(.*)</pre>", self.get(f"/table?name={table}"))]


class Checks(HealthCase):
    def test_every_check_has_an_alert_and_is_in_the_manual(self):
        checks = set(re.findall(r'check="(\w+)"', self.get("/metrics")))
        rules = re.findall(r'check=~?"([\w|]+)"', (ROOT / "deploy/monitoring/alerts.yml").read_text())
        # The alerts for these have labels that only other metrics give.
        self.assertEqual({*"|".join(rules).split("|"), "unrecognized_root", "failed_compaction", "stalled_queue"}, checks)
        self.assertLessEqual(checks, set(re.findall(r"`(\w+)`", (ROOT / "docs/monitoring.md").read_text())))

    def test_only_a_quick_doctor_leaves_a_large_table_to_the_daemon(self):
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p string); INSERT INTO t VALUES (1, 'x')")
        place, table = self.home / f"warehouse/{self.database}.db/t", f"{self.database}.t"
        self.ctl("drop", "table", table, "--yes")
        for number in range(1000):
            (place / f"p={number:03}").mkdir()
        self.ctl("register", "table", table, place)
        wait_for(lambda: " in 1 file and 1001 partitions" in self.get(f"/table?name={table}"), "the record of files")
        self.assertIn("for 1 table, this shows only", self.try_ctl("doctor", "--quick").stderr)
        (lost := next(place.glob("p=x/*/bucket*"))).unlink()
        self.assertIn(str(lost), "".join(self.findings()))
        self.assert_found("damaged_files", str(lost))
        link = re.findall(r'href="([^"]*)">Earlier', self.get(f"/table?name={table}"))[0]
        self.assertEqual(re.findall(r"<td>p=(\d+)", self.get("/" + html.unescape(link))), list(map(str, range(900, 800, -1))))
        self.sql("DROP TABLE t PURGE")

    def test_only_its_own_files_leave_a_dropped_partition(self):
        self.sql("""CREATE EXTERNAL TABLE t (k int) PARTITIONED BY (p int) STORED AS ORC; INSERT INTO t VALUES (1, 1);
                    ALTER TABLE t CONVERT TO ACID""")
        self.findings()
        original = self.home / f"warehouse/{self.database}.db/t/p=1/000000_0"
        reader = self.start()
        self.send(reader, "START TRANSACTION READ ONLY; SELECT 1")
        self.sql("ALTER TABLE t DROP PARTITION (p = 1)")
        shutil.copy(original, stray := original.with_name("000001_0"))
        self.send(reader, "COMMIT")
        self.assert_found("leftover_files", f"{original.parent} was dropped")
        self.assertEqual(self.commands(f"{self.database}.t"), [["skepctl", "repair", f"{self.database}.t/p=1"]])
        self.assertEqual((original.exists(), self.sql("SELECT * FROM t FOR SYSTEM_VERSION AS OF 0")), (False, [[1, 1]]))
        stray.unlink()
        wait_for(lambda: self.count("leftover_files") == 0, "the purger")

    def test_the_command_ends_its_finding(self):
        table = f"{self.database}.t"
        self.sql("CREATE TABLE t (k int) TBLPROPERTIES ('skep.erase.within'='28d', 'no_cleanup'='true')")
        self.assert_found("blocked_erasure", "NO_CLEANUP")
        ((_, *arguments),) = self.commands(table)
        self.ctl(*arguments)
        self.assertEqual(self.count("blocked_erasure"), 0)

    def test_the_page_of_a_table(self):
        table = f"{self.database}.t"
        insert = f"INSERT INTO t VALUES (1, '{MARKUP}');"
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (s string);" + 2 * insert)
        self.compact(table, "major")
        self.sql(insert)
        (size,) = json.loads(self.ctl("show", "sizes", table, "--json"))["uses"]
        for part, field in (("files", "bytes"), ("trash", "trashBytes")):
            self.assertEqual(self.metrics()[f'skep_table_bytes{{table="{table}",part="{part}"}}'], int(size[field]))
        page = self.get(f"/table?name={table.upper()}")
        self.assertNotIn("<img", page)
        self.assertRegex(page, rf"(?s)major</td><td>succeeded.*<td>s={html.escape(MARKUP)}</td><td>1</td>.*<td>3</td>.*INSERT")


class LostFiles(HealthCase):
    def test_they_are_one_cause_with_a_command_for_each_partition(self):
        table, cities = f"{self.database}.t", ("<b>", "New York", "Oslo")
        insert = "INSERT INTO t VALUES " + ", ".join(f"(1, '{city}')" for city in cities) + ";"
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (city string);" + 2 * insert)
        self.ctl("backup")
        self.assertIn("<b>Healthy</b>", self.get("/"))
        lost = list((self.home / f"warehouse/{self.database}.db/t").glob("*/delta_0000001*/bucket*"))
        for file in lost:
            file.unlink()
        self.try_ctl("compact", table, "--type", "major", "--wait")
        wait_for(lambda: (self.count("damaged_files"), self.count("failed_compaction")) == (3, 3), "the findings")
        page = self.get("/")
        self.assertIn('<b>Not healthy</b> <a href="#findings">1 critical problem, 0 warnings', page)
        findings = page.split("<h2>Findings")[1].split("<h2>")[0]
        self.assertEqual([findings.count(html.escape(str(file))) for file in lost], [1, 1, 1])
        self.assertEqual(self.commands(table), [["skepctl", "repair", f"{table}/city={city}"] for city in cities])
        client = Client(self.env["SKEP_ENDPOINT"])
        self.addCleanup(client.channel.close)
        self.assertEqual([(one["severity"], shlex.split(one["command"])) for one in client.call("CheckHealth")[1]["findings"][:3]],
                         [("critical", command) for command in self.commands(table)])


class SlowScrub(HealthCase):
    daemon_options = (*HealthCase.daemon_options, "--scrub.rate", "1KiB", "--scrub.interval", "1s")

    def test_a_scrub_that_cannot_finish_in_time(self):
        (delta := self.home / "warehouse/t/delta_0000001_0000001_0000").mkdir(parents=True)
        with (delta / "000000_0").open("wb") as file:
            file.write(b"a\n" * 100_000)
            file.truncate(100_000_000)
        ddl = "CREATE TABLE t (s string) STORED AS TEXTFILE TBLPROPERTIES ('transactional'='true','transactional_properties'='insert_only')"
        self.ctl("register", "table", "d.t", delta.parent, "--ddl", self.file(ddl))
        self.assert_found("scrub_behind", "100.0 MB are due, which takes at least 27h07m")
        self.assertRegex(self.try_ctl("doctor", "--json").stdout, "above the present 1.* per second.* unless scrub.max_rate is set")


class LargeForTheScrub(HealthCase):
    daemon_options = (*HealthCase.daemon_options, "--scrub.rate", "1KiB", "--scrub.interval", "1d")

    def test_it_says_so_before_anything_is_due_and_the_advice_helps(self):
        self.sql("CREATE TABLE t (k int) CLUSTERED BY (k) INTO 400 BUCKETS;"
                 "INSERT INTO t SELECT pos FROM (SELECT posexplode(split(space(4000), ' '))) n")
        self.stop_daemon()
        self.start_daemon()  # instead of waiting for the next pass
        self.assert_found("scrub_behind", "cannot finish within")
        self.stop_daemon()
        type(self).daemon_options += ("--scrub.max-rate", "2KiB")
        self.start_daemon()
        wait_for(lambda: "Scrub: up to date" in self.get("/"), "the first pass")
        self.assertNotIn("scrub", " ".join(self.findings()))


class LostStore(HealthCase):
    def lose_store(self):
        self.stop_daemon()
        (self.home / "store").rename(self.home / f"lost{next(self.names)}")
        (self.home / "store").mkdir()
        self.start_daemon()
        self.fails("the marker of another store", "sql", "CREATE TABLE u (k int)")
        self.fails("the marker of another store", "backup")
        self.assert_found("foreign_store", "skepd restore")

    def test_an_empty_store_refuses_the_warehouse_until_the_advice_is_followed(self):
        self.sql("CREATE TABLE t AS SELECT 1 AS k")
        backup = shutil.copy(json.loads(self.ctl("backup", "--json"))["path"], self.home)
        self.lose_store()
        self.stop_daemon()
        done = run([SKEPD, "restore", backup, *self.skepd_command()[1:]])
        self.assertEqual(done.returncode, 0, done.stderr)
        self.start_daemon()
        self.assertEqual(self.sql("SELECT * FROM t"), [[1]])
        self.lose_store()
        self.ctl("import", self.home / "warehouse", "--dry-run")
        self.fails("the marker of another store", "sql", "CREATE TABLE u (k int)")
        self.assertIn("marked by another store", self.ctl("import", self.home / "warehouse"))
        self.sql("CREATE TABLE u (k int)")
        self.assertEqual((self.sql("SELECT * FROM t"), self.count("foreign_store")), ([[1]], 0))
