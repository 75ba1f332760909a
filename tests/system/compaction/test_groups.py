"""Many small partitions are compacted and cleaned in groups, in which each has its own outcome."""

import json
import os
import signal
import subprocess
from collections import Counter
from unittest.mock import patch

from tests.support.daemon.damage import flip
from tests.support.harness import wait_for
from tests.support.sql.sql_harness import SqlTest

PARTITIONS = 40


class GroupTest(SqlTest):
    def fill(self):
        table = self.create("k int", "--partitioned-by", "p int")
        rows = [{"k": k, "p": k % PARTITIONS} for k in range(3 * PARTITIONS)]
        self.insert(table, rows[:PARTITIONS])
        self.insert(table, rows[PARTITIONS:])
        self.ctl("sql", f"DELETE FROM {table} WHERE k % 7 = 0")
        return table, [row for row in rows if row["k"] % 7]

    def states(self, table):
        listed = self.ctl("show", "compactions", table, "--limit", "1000", "-o", "jsonl")
        return Counter(json.loads(line)["state"].removeprefix("COMPACTION_STATE_") for line in listed.splitlines())

    def queue_and_stop(self, table, kind):
        """The next daemon finds all of them queued, and so claims one group."""
        self.stop_daemon()
        with patch.object(type(self), "daemon_options", ("--compactor.workers", "0")):
            self.start_daemon()
        self.ctl("compact", table, "--type", kind)
        self.stop_daemon()

    def test_a_kill_loses_nothing(self):
        for kind, point in [("major", "step:verified:20"), ("major", "step:installed:20"), ("major", "step:published:1"),
                            ("minor", "step:delete-delta-installed:5"), ("major", "removal:50")]:
            with self.subTest(point):
                table, rows = self.fill()
                self.queue_and_stop(table, kind)
                done = subprocess.run([os.environ["SKEPD_CRASH"], *self.skepd_command()[1:]], capture_output=True, check=False,
                                      env={**os.environ, "SKEP_TEST_CRASH": point}, timeout=300)
                self.start_daemon()
                self.assertEqual(done.returncode, -signal.SIGKILL)
                self.assert_rows(table, rows)
                wait_for(lambda table=table: self.states(table) == {"SUCCEEDED": PARTITIONS}, "the compactions")
                self.assert_rows(table, rows)
                self.assertIn(" 0 problems", self.ctl("check", self.location(table)))

    def test_writes_to_more_partitions_than_stay_open(self):
        table = self.create("k int, note string", "--partitioned-by", "p int")
        sizes = [30_000 if p % 97 == 96 else 1 + p % 5 for p in range(300)]  # the large ones come in several pieces
        lines = [f"{k},{k:050},{p}\n" for k in range(max(sizes)) for p in range(300) if k < sizes[p]]
        self.ctl("ingest", table, self.file("k,note,p\n" + "".join(lines), ".csv"))
        self.assertIn(f"{len(lines)} rows updated", self.said(f"UPDATE {table} SET k = k + 1").replace(",", ""))
        self.assertEqual(self.sql(f"SELECT p, count(*), sum(k) FROM {table} GROUP BY p ORDER BY p"),
                         [[p, size, size * (size + 1) // 2] for p, size in enumerate(sizes)])
        self.assertEqual(len(self.data_files(self.location(table))), 3 * len(sizes))

    def test_a_damaged_partition_fails_alone(self):
        table, rows = self.fill()
        flip(min((self.location(table) / "p=11").glob("delta_*/bucket_*")))
        before = self.data_files(self.location(table) / "p=11")
        self.queue_and_stop(table, "major")
        self.start_daemon()
        wait_for(lambda: self.states(table) == {"SUCCEEDED": PARTITIONS - 1, "FAILED": 1}, "the compactions")
        self.assertEqual(self.data_files(self.location(table) / "p=11"), before)
        self.assertEqual(self.sql(f"SELECT k FROM {table} WHERE p <> 11 ORDER BY k"),
                         [[row["k"]] for row in rows if row["p"] != 11])

    def test_a_partition_that_cannot_be_cleaned_waits_alone(self):
        table, rows = self.fill()
        reader = self.start()
        self.send(reader, f"BEGIN; SELECT count(*) FROM {table}")
        self.ctl("compact", table, "--type", "major", "--wait")
        (min((self.location(table) / "p=11").glob("delta_*")) / "stray").write_text("not Skep's")
        self.send(reader, "COMMIT")
        wait_for(lambda: self.states(table) == {"SUCCEEDED": PARTITIONS - 1, "READY_FOR_CLEANING": 1}, "the cleaner")
        self.assert_rows(table, rows)

    def test_requests_keep_to_the_limit_of_calls_in_flight(self):
        self.stop_daemon()
        with patch.object(type(self), "daemon_options", ("--server.max-in-flight-per-client", "2")):
            self.start_daemon()
        self.addCleanup(self.start_daemon)
        self.addCleanup(self.stop_daemon)
        table, rows = self.fill()
        self.ctl("compact", table, "--type", "major", "--wait")
        self.assertEqual(len(list(self.location(table).glob("p=*/base_*"))), PARTITIONS)
        self.assert_rows(table, rows)

    def test_the_wait_reports_each_outcome(self):
        table, _ = self.fill()
        flip(min((self.location(table) / "p=11").glob("delta_*/bucket_*")))
        done = self.try_ctl("compact", table, "--type", "major", "--wait", "--json")
        self.assertEqual(done.returncode, 1)
        ended = {one["compaction"]["partition"]: one["compaction"]["state"] for one in json.loads(done.stdout)["compactions"]}
        self.assertEqual(ended.pop("p=11"), "COMPACTION_STATE_FAILED")
        self.assertEqual(len(ended), PARTITIONS - 1)
        self.assertLessEqual(set(ended.values()), {"COMPACTION_STATE_SUCCEEDED", "COMPACTION_STATE_READY_FOR_CLEANING"})
        self.fails("did not succeed", "sql", f"ALTER TABLE {table} COMPACT 'major' AND WAIT")
