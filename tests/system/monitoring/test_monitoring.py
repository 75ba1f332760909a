"""Metrics, health checks, the status page and the log of transactions."""

import html
import re

from tests.support.daemon.monitor_harness import MARKUP, MonitorTest
from tests.support.harness import wait_for
from tests.support.launcher import SKEPD, run
from tests.support.paths import ROOT


class EndpointTest(MonitorTest):
    def test_health(self):
        self.assertEqual([self.get("/livez"), self.get("/readyz")], ["ok\n", "ok\n"])

    def test_port_in_use_is_refused(self):
        (self.home / "other").mkdir()
        done = run([SKEPD, "--server.listen", f"unix:{self.home}/other/socket", "--store.path",
                    self.home / "other/skep.db", "--store.reserve", "1MiB", "--monitor.listen", self.url()[7:]])
        self.assertEqual(done.returncode, 69)
        self.assertIn("in use; change monitor.listen", done.stderr)

    def test_transactions_are_counted_and_logged(self):
        self.sql("CREATE TABLE t (k int)")
        before = self.metrics()
        session = self.start()
        self.send(session, "BEGIN; INSERT INTO t VALUES (1)")
        txn = self.listed("transactions")[-1]["txnId"]
        self.assertGreater(self.metrics()["skep_txn_oldest_open_age_seconds"], 0)
        self.send(session, "COMMIT; BEGIN; INSERT INTO t VALUES (2); ROLLBACK")
        after = self.metrics()
        for name, growth in (("skep_write_ids_allocated_total", 2), ('skep_txn_aborts_total{reason="user"}', 1)):
            self.assertEqual(after[name] - before[name], growth, name)
        self.assertGreater(after["skep_txn_committed_total"], before["skep_txn_committed_total"])
        wait_for(lambda: f"txn.commit txn_id={txn}\n" in self.log(), "the commit's log line")
        self.assertIn(f"txn.open txn_id={txn} ", self.log())

    def test_deltas_follow_writes_and_compactions(self):
        table = f"{self.database}.t"
        deltas = f'skep_partition_deltas{{table="{table}",partition="p=1"}}'
        self.sql("CREATE TABLE t (k int) PARTITIONED BY (p int); INSERT INTO t VALUES (1, 1);"
                 "INSERT INTO t VALUES (2, 1); DELETE FROM t WHERE k = 1")
        wait_for(lambda: self.metrics().get(deltas) == 3, "three deltas")
        before = self.metrics()
        self.sql("ALTER TABLE t PARTITION (p=1) COMPACT 'major' AND WAIT")
        wait_for(lambda: deltas not in self.metrics(), "no deltas")
        succeeded = 'skep_compaction_finished_total{result="succeeded"}'
        wait_for(lambda: self.metrics()[succeeded] == before[succeeded] + 1, "the cleaner")

    def test_failed_compaction_is_counted_and_shown(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)")
        next((self.home / f"warehouse/{self.database}.db/t").glob("delta*/bucket*")).write_bytes(b"ORC" * 99)
        self.try_ctl("compact", f"{self.database}.t", "--type", "major", "--wait")
        self.assertEqual(self.metrics()['skep_compaction_finished_total{result="failed"}'], 1)
        self.assertRegex(self.get("/"), rf"bucket_00000.*\n<p>compaction \d+ of {self.database}\.t failed, and needs the repair")
        self.assertRegex(self.get(f"/table?name={self.database}.t"), r"<td>major</td><td>failed</td>.*bucket_00000")
        self.fails(f"of {self.database}.t failed", "doctor")

    def test_page_shows_wait_chains_and_escapes_names(self):
        first = self.make_wait_chain()
        page = self.get("/")
        self.assertNotIn("<img", page)
        self.assertIn(f"/s={html.escape(MARKUP)}</a>", page)
        self.assertRegex(page, rf"holds \w+ on {self.database}\.b → .* holds \w+ on {self.database}\.a</td>")
        self.send(first, "ROLLBACK")
        wait_for(lambda: not self.listed("locks"), "the other sessions")

    def test_documents_name_the_metrics_that_exist(self):
        served = set(re.findall(r"^# TYPE (\w+)", self.get("/metrics"), re.MULTILINE))
        served.add("skep_tls_certificate_expiry_timestamp_seconds")  # only with TLS; see test_security
        # Only with store.url; see tests/system/failover.
        served |= {f"skep_failover_{name}" for name in ("active", "epoch", "peers", "blocked", "database_unsafe")}

        def named(path):
            return set(re.findall(r"\b(?:skep|process)_\w+", (ROOT / path).read_text()))

        self.assertEqual(named("docs/internals/metrics.md"), served)
        self.assertLessEqual(named("deploy/monitoring/alerts.yml") | named("deploy/monitoring/dashboard.json"), served)


class ChartTest(MonitorTest):
    def bars(self, title):
        (chart,) = re.findall(rf'<svg role="img" aria-label="{title}".*', self.get("/"))
        return [int(value) for value in re.findall(r"min ago: (\d+)", chart)]

    def test_charts_count_commits_lock_waits_and_deltas(self):
        self.assertEqual(self.bars("Lock waits per minute"), [])
        self.sql("CREATE TABLE t (k int);" + 4 * "INSERT INTO t VALUES (1);")
        wait_for(lambda: self.bars("Most deltas in a partition")[-1:] == [4], "four deltas")
        self.assertEqual(sum(self.bars("Commits per minute")), self.metrics()["skep_txn_committed_total"])
        first = self.make_wait_chain()
        self.assertIn("<dt>Waiting locks</dt><dd>2 ", self.get("/"))
        self.send(first, "ROLLBACK")
        wait_for(lambda: not self.listed("locks"), "the other sessions")
        self.assertEqual(sum(self.bars("Lock waits per minute")), 2)


class AbortLogTest(MonitorTest):
    daemon_options = ("--monitor.listen", "127.0.0.1:0", "--txn.timeout", "3s")

    def test_expired_lease_is_logged(self):
        self.sql("CREATE TABLE t (k int)")
        session = self.start()
        self.send(session, "BEGIN; INSERT INTO t VALUES (1)")
        session.kill()
        wait_for(lambda: re.search(rf"warn +txn.lease_expired .*tables={self.database}\.t", self.log()), "the expiry")
        self.assertNotIn("txn.open", self.log())

    def test_deadlock_victim_is_logged(self):
        self.sql("CREATE TABLE a (k int); CREATE TABLE b (k int); INSERT INTO a VALUES (1); INSERT INTO b VALUES (1)")
        sessions = {"a": self.start(), "b": self.start()}
        for table, session in sessions.items():
            self.send(session, f"BEGIN; UPDATE {table} SET k = 2")
        for table, session in zip("ba", sessions.values(), strict=True):
            session.stdin.write(f"UPDATE {table} SET k = 3; COMMIT;\n")
            session.stdin.close()
        self.assertEqual(sorted(session.wait() == 0 for session in sessions.values()), [False, True])
        wait_for(lambda: "txn.deadlock_victim" in self.log(), "the victim's log line")
