"""What a statement of one row asks of the daemon."""

import re
from collections import Counter

from tests.support.daemon.monitor_harness import MonitorTest
from tests.support.harness import wait_for

REPEATS = 10
EVERY = ["OpenTransactions", "GetTable", "CommitTransaction"]
READING = ["GetSnapshot", "GetValidWriteIds", "GetFiles"]
WRITING = ["AcquireLocks", "AcquireLocks", "AllocateWriteIds"]


class RoundTripTest(MonitorTest):
    def setUp(self):
        super().setUp()
        self.session = self.start()
        self.send(self.session, "CREATE TABLE t (k INT) TBLPROPERTIES ('NO_AUTO_COMPACTION'='true'); INSERT INTO t VALUES (0)")

    def counts(self):
        """The calls by method and the syncs of the log, once the metrics show all that has happened."""
        def read():
            metrics = self.metrics()
            calls: Counter = Counter()
            for name, value in metrics.items():
                if method := re.match(r'skep_rpc_calls_total{method="(?:[^"]*[./])?(\w+)"', name):
                    calls[method[1]] += int(value)
            return calls, metrics['skep_store_batches_total{result="written"}']

        before = read()[0]["ListLocks"]
        self.send(self.session, "USE " + self.database)
        self.listed("locks")
        wait_for(lambda: read()[0]["ListLocks"] > before, "new metrics")
        return read()

    def test_calls_and_syncs_of_each_statement(self):
        for statement, methods, syncs in (("SELECT * FROM t WHERE k < 0", EVERY + READING, 2),
                                          ("INSERT INTO t VALUES (1)", EVERY + WRITING, 4),
                                          ("UPDATE t SET k = k - 1 WHERE k < 1", EVERY + READING + WRITING, 4),
                                          ("DELETE FROM t WHERE k = 1", EVERY + READING + WRITING, 4)):
            with self.subTest(statement):
                calls_before, syncs_before = self.counts()
                self.send(self.session, ";".join([statement] * REPEATS))
                calls, syncs_after = self.counts()
                # What only the counting or a timer causes comes less often.
                self.assertEqual({method: count for method, count in (calls - calls_before).items() if count >= REPEATS},
                                 Counter(methods * REPEATS))
                self.assertLessEqual((syncs_after - syncs_before) // REPEATS, syncs)

    def test_a_query_leaves_no_transaction_behind(self):
        before = self.listed("transactions")
        self.assertEqual(len(self.send(self.session, ";".join(["SELECT * FROM t WHERE k < 0; SHOW TRANSACTIONS"] * REPEATS))),
                         len(before) * REPEATS)
        self.assertEqual(self.sql("SELECT * FROM t"), [[0]])
        self.assertEqual(self.listed("transactions"), before)
