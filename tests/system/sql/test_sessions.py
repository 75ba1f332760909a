"""Transactions, and sessions that run at the same time."""

import fcntl
import os
import signal
import sys
import termios
import time

from tests.support.harness import only_if, wait_for
from tests.support.sql.sql_harness import SqlTest


class SessionTest(SqlTest):
    def setUp(self):
        super().setUp()
        self.sql("CREATE TABLE a AS SELECT 100 AS n; CREATE TABLE b AS SELECT 0 AS n")

    def totals(self):
        return self.sql("SELECT a.n, b.n FROM a, b")

    def test_a_transaction_spans_tables_and_sees_its_own_writes(self):
        for end, expected in (("ROLLBACK", [[100, 0]]), ("COMMIT", [[90, 10]])):
            session = self.start()
            moved = "BEGIN; UPDATE a SET n = n - 10; UPDATE b SET n = n + 10; SELECT a.n, b.n FROM a, b"
            self.assertEqual(self.send(session, moved), [[90, 10]])
            self.assertEqual(self.totals(), [[100, 0]])
            self.send(session, end)
            self.assertEqual(self.totals(), expected)

    def test_a_reader_keeps_its_snapshot_through_a_compaction(self):
        reader = self.start()
        self.assertEqual(self.send(reader, "START TRANSACTION READ ONLY; SELECT n FROM a"), [[100]])
        self.sql("UPDATE a SET n = 1; ALTER TABLE a COMPACT 'major' AND WAIT; DELETE FROM b")
        self.assertEqual(self.send(reader, "SELECT a.n, b.n FROM a, b; COMMIT; SELECT n FROM a"), [[100, 0], [1]])

    def test_autocommit_writers_queue(self):
        script = """UPDATE a SET n = n + 1; INSERT INTO b VALUES (1); DELETE FROM b WHERE n = 0;
                    MERGE INTO a USING (SELECT 1 one) s ON TRUE WHEN MATCHED THEN UPDATE SET n = n + one;""" * 8
        for session in [self.start(script) for _ in range(4)]:
            self.assertEqual(session.wait(), 0, session.stderr.read())
        self.assertEqual(self.sql("SELECT n FROM a; SELECT sum(n), count(*) FROM b"), [[164], [32, 32]])

    def test_an_insert_waits_for_an_overwrite_and_an_alter(self):
        holder = self.start()
        self.send(holder, "BEGIN; INSERT OVERWRITE TABLE a VALUES (1)")
        alter = self.start("ALTER TABLE a ADD COLUMNS (s STRING)")
        self.wait_for_waiter()
        insert = self.start("INSERT INTO a (n) VALUES (2)")
        wait_for(lambda: sum(lock["state"] == "LOCK_STATE_WAITING" for lock in self.listed("locks")) == 2, "both")
        self.send(holder, "COMMIT")
        self.assertEqual((alter.wait(), insert.wait()), (0, 0), insert.stderr.read())
        self.assertEqual(self.sql("SELECT * FROM a ORDER BY n"), [[1, None], [2, None]])

    def test_a_waiting_change_keeps_its_place_and_can_be_interrupted(self):
        def waiting():
            return {lock["lockId"] for lock in self.listed("locks") if lock["state"] == "LOCK_STATE_WAITING"}

        self.sql("CREATE TABLE c (n INT) PARTITIONED BY (p INT); INSERT INTO c VALUES (1, 1)")
        holder = self.start()
        self.send(holder, "BEGIN; INSERT INTO a VALUES (1); INSERT INTO b VALUES (1); INSERT INTO c VALUES (1, 1)")
        changes = [self.start(statement) for statement in (
            "DROP TABLE a", "ALTER TABLE a ADD COLUMNS (s STRING)", "ALTER TABLE b RENAME TO d",
            "ALTER TABLE c DROP PARTITION (p = 1)", "TRUNCATE TABLE c")]
        wait_for(lambda: len(waiting()) == len(changes), "all changes")
        queue = waiting()
        time.sleep(2.5)
        self.assertEqual(waiting(), queue)
        changes[0].send_signal(signal.SIGINT)
        self.assertIn("interrupted", changes[0].communicate()[1])
        self.assertEqual(len(waiting()), len(changes) - 1)
        self.send(holder, "COMMIT")
        self.assertEqual([change.wait() for change in changes[1:]], [0] * 4)
        self.assertEqual(self.sql("SELECT count(*), count(s) FROM a; SELECT count(*) FROM d"), [[2, 0], [2]])

    def test_a_stale_transaction_cannot_lose_an_update(self):
        session = self.start()
        self.send(session, "BEGIN; SELECT n FROM a")
        self.sql("UPDATE a SET n = n + 1")
        _, error = session.communicate("UPDATE a SET n = n + 10; COMMIT;")
        self.assertIn("WRITE_CONFLICT", error)
        self.assertEqual((session.returncode, self.totals()), (4, [[101, 0]]))

    def test_statements_after_an_error_do_not_commit_by_themselves(self):
        done = self.try_sql("BEGIN; DELETE FROM a; SELECT nope; DELETE FROM b; COMMIT; UPDATE b SET n = 5",
                            "--continue-on-error")
        self.assertIn("end it with ROLLBACK", done.stderr)
        self.assertIn("nothing was committed", done.stderr)
        self.assertEqual((done.returncode, self.totals()), (1, [[100, 5]]))

    def test_a_script_that_ends_inside_a_transaction_fails(self):
        self.fails("ended before COMMIT", "sql", "-d", self.database, "BEGIN; DELETE FROM a")
        self.assertEqual((self.listed("transactions"), self.totals()), ([], [[100, 0]]))

    def test_locks_are_shown_and_their_holder_can_be_aborted(self):
        holder = self.start()
        self.send(holder, "BEGIN; DELETE FROM a")
        self.assertIn("DEADLINE_EXCEEDED", self.try_sql("DELETE FROM a", "--timeout", "1s").stderr)
        waiter = self.start("UPDATE a SET n = n + 1")
        self.wait_for_waiter()
        self.assertRegex(self.try_sql("show locks a extended").stdout, r"(?s)HEARTBEAT.*acquired +EXCL_WRITE.*waiting")
        self.assertEqual(self.try_sql("SHOW LOCKS b").stdout, "")
        self.assertIn("waiting for a lock", waiter.stderr.readline())
        first = self.listed("transactions")[0]["txnId"]
        self.assertIn(f"\n{first}\tOPEN\t", self.try_sql("SHOW TRANSACTIONS", "-o", "hive").stdout)
        self.sql(f"ABORT TRANSACTIONS {first}")
        self.assertEqual(waiter.wait(), 0)
        self.assertIn("TXN_ABORTED", holder.communicate("COMMIT;")[1])
        self.assertEqual(self.totals(), [[101, 0]])
        self.refused("not found: 999999", "ABORT TRANSACTIONS 999999")

    def test_a_failed_query_is_not_listed_as_aborted(self):
        before = self.ctl("show", "transactions", "--state", "aborted", "-o", "name").split()
        self.refused("unknown column", "SELECT nope FROM a")
        self.assertLessEqual(set(self.ctl("show", "transactions", "--state", "aborted", "-o", "name").split()), set(before))

    @only_if(os.environ.get("SKEP_SANITIZE") != "thread")  # ThreadSanitizer delays signals during a futex wait
    def test_a_signal_ends_a_wait_for_a_lock(self):
        holder = self.start()
        self.send(holder, "BEGIN; DELETE FROM a")
        for statement, sent, code in (("DELETE FROM a", signal.SIGINT, 130), ("DROP TABLE a", signal.SIGINT, 130),
                                      ("DELETE FROM a", signal.SIGTERM, -signal.SIGTERM)):
            waiter = self.start(statement)
            self.wait_for_waiter()
            waiter.send_signal(sent)
            self.assertEqual(waiter.wait(timeout=30), code)
            self.assertEqual(len(self.listed("transactions")), 1)
        self.send(holder, "ROLLBACK")
        self.assertEqual(self.totals(), [[100, 0]])

    @only_if(os.environ.get("SKEP_SANITIZE") != "thread")
    def test_a_signal_ends_the_transaction_while_nobody_reads_the_output(self):
        def is_full(pipe):
            waiting = int.from_bytes(fcntl.ioctl(pipe, termios.FIONREAD, bytes(4)), sys.byteorder)
            return waiting >= fcntl.fcntl(pipe, fcntl.F_GETPIPE_SZ)

        # The smaller result is printed only after its query has ended.
        for rows, sent, code in ((200_000, signal.SIGINT, 130), (200_000, signal.SIGTERM, -signal.SIGTERM), (2_000, signal.SIGINT, 130)):
            with self.subTest(rows=rows, sent=sent):
                session = self.start()
                fcntl.fcntl(session.stdout, fcntl.F_SETPIPE_SZ, 1)
                session.stdin.write(f"BEGIN; DELETE FROM b; SELECT repeat('x', 100) FROM a LATERAL VIEW explode(split(space({rows}), ' ')) e; COMMIT;\n")
                session.stdin.flush()
                wait_for(lambda pipe=session.stdout: is_full(pipe), "a full pipe")
                session.send_signal(sent)
                self.assertEqual(session.wait(timeout=60), code)
                self.assertEqual(self.listed("transactions"), [])
                self.assertEqual(self.totals(), [[100, 0]])
