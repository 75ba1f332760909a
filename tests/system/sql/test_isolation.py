"""Serializable transactions, and the locks of writes that name their partitions."""

import random

from tests.support.harness import times_out
from tests.support.sql.sql_harness import SqlTest

SNAPSHOT = "START TRANSACTION"
SERIALIZABLE = "START TRANSACTION ISOLATION LEVEL SERIALIZABLE"


class IsolationTest(SqlTest):
    def setUp(self):
        super().setUp()
        self.sql("""CREATE TABLE doctors (on_call BOOLEAN) PARTITIONED BY (id INT); INSERT INTO doctors VALUES (true, 1), (true, 2);
                    CREATE TABLE bookings (who STRING) PARTITIONED BY (room INT); CREATE TABLE log (a INT)""")

    def commits(self, session):
        error = session.communicate("COMMIT;")[1]
        self.assertEqual("WRITE_CONFLICT" in error and "it has read" in error, session.returncode != 0, error)
        return session.returncode == 0

    def race(self, begin, read, first_write, second_write):
        """Both sessions read, write and commit in turn. Returns what they read, and whether the second committed."""
        first, second = self.start(), self.start()
        seen = self.send(first, f"{begin}; {read}") + self.send(second, f"{begin}; {read}")
        self.send(first, first_write + "; COMMIT")
        self.send(second, second_write)
        return seen, self.commits(second)

    def test_write_skew(self):
        on_call, leave = "SELECT count(*) FROM doctors WHERE on_call", "UPDATE doctors SET on_call = false WHERE id = {}"
        for begin, committed, left in ((SNAPSHOT, True, 0), (SERIALIZABLE, False, 1)):
            self.sql("UPDATE doctors SET on_call = true")
            self.assertEqual(self.race(begin, on_call, leave.format(1), leave.format(2)), ([[2], [2]], committed))
            self.assertEqual(self.sql(on_call), [[left]])

    def test_phantoms(self):
        for room, where in enumerate(("room = {0}", "room BETWEEN {0} AND {0}", "who = 'w{0}'")):
            for offset, begin, committed in ((0, SNAPSHOT, True), (10, SERIALIZABLE, False)):
                booked = f"SELECT count(*) FROM bookings WHERE {where.format(room + offset)}"
                book = f"INSERT INTO bookings VALUES ('w{room + offset}', {room + offset})"
                self.assertEqual(self.race(begin, booked, book, book), ([[0], [0]], committed))
                self.assertEqual(self.sql(booked), [[2 if committed else 1]])

    def test_what_counts_as_a_change_of_what_was_read(self):
        self.sql("CREATE MATERIALIZED VIEW v AS SELECT count(*) AS n FROM doctors")
        for read, change, committed in (
                ("SELECT count(*) FROM doctors", "INSERT INTO doctors VALUES (true, 3)", False),
                ("SELECT * FROM doctors WHERE id IN (1, 7)", "DELETE FROM doctors WHERE id = 2", True),
                ("SELECT * FROM doctors WHERE id IN (1, 7)", "INSERT INTO doctors VALUES (true, 7)", False),
                ("SELECT * FROM doctors WHERE id IS NULL", "INSERT INTO doctors VALUES (true, NULL)", False),
                ("SELECT * FROM doctors", "ALTER TABLE doctors COMPACT 'major' AND WAIT", True),
                ("SELECT * FROM doctors", "BEGIN; DELETE FROM doctors; ROLLBACK", True),
                ("SELECT * FROM doctors WHERE id = 1", "ALTER TABLE doctors DROP PARTITION (id = 1)", False),
                ("SHOW PARTITIONS doctors", "ALTER TABLE doctors ADD PARTITION (id = 8)", False),
                ("SELECT * FROM doctors WHERE id = 3", "ALTER TABLE doctors ADD COLUMNS (a INT)", False),
                ("SELECT * FROM bookings", "DROP TABLE bookings", False)):
            with self.subTest(change):
                session = self.start()
                self.send(session, f"{SERIALIZABLE}; {read}; INSERT INTO log VALUES (1)")
                self.sql(change)
                self.assertEqual(self.commits(session), committed)

    def test_what_a_committed_transaction_read_is_still_true_at_its_commit(self):
        rng = random.Random(0)
        outcomes: list = []
        running: list = []
        reads = ("room = {0}", "room IN ({0}, {1})", "room = '0{0}'", "room = {0}.0", "room = {0} OR room = {1}", "room > {0}",
                 "room = {0} AND who = 'a'", "room IS NULL", "room <=> {0}", "room = {0} + 1")
        writes = ("INSERT INTO bookings VALUES ('a', {0})", "INSERT INTO bookings VALUES ('b', NULL)", "DELETE FROM bookings WHERE room = {0}",
                  "UPDATE bookings SET who = concat(who, 'x') WHERE room = {0}", "INSERT OVERWRITE TABLE bookings PARTITION (room = {0}) VALUES ('a')",
                  "INSERT INTO log VALUES (1)")
        observer = self.start()
        while len(outcomes) < 60:
            if len(running) < 3:
                read = f"SELECT * FROM bookings WHERE {rng.choice(reads).format(*rng.sample(range(4), 2))} ORDER BY 1, 2"
                session = self.start()
                running.append((session, read, self.send(session, f"{SERIALIZABLE}; {read}")))
                continue
            session, read, seen = running.pop(rng.randrange(3))
            now = self.send(observer, read)
            error = session.communicate(f"{rng.choice(writes).format(rng.randrange(4))}; COMMIT;")[1]
            outcomes.append(session.returncode == 0)
            if outcomes[-1]:
                self.assertEqual(seen, now, read)
            else:
                self.assertIn("WRITE_CONFLICT", error)
        self.assertTrue(10 < sum(outcomes) < 55, sum(outcomes))

    def test_a_restart_forgets_no_change(self):
        session = self.start()
        self.send(session, f"{SERIALIZABLE}; SELECT * FROM doctors; INSERT INTO log VALUES (1)")
        self.sql("DELETE FROM doctors WHERE id = 1")
        self.stop_daemon()
        self.start_daemon()
        self.assertFalse(self.commits(session))

    def test_a_read_only_one_never_fails_and_external_tables_are_refused(self):
        session = self.start()
        self.send(session, f"{SERIALIZABLE}, READ ONLY; SELECT * FROM doctors")
        self.sql("DELETE FROM doctors; CREATE EXTERNAL TABLE e (a INT)")
        self.assertTrue(self.commits(session))
        self.refused("cannot tell whether the external table", f"{SERIALIZABLE}; SELECT * FROM e")

    def test_writers_of_different_partitions_do_not_queue(self):
        self.sql("""CREATE TABLE t (a INT) PARTITIONED BY (day INT, hour INT); INSERT INTO t VALUES (1, 1, 0), (2, 2, 0), (3, 3, 0)""")
        holder = self.start()
        self.send(holder, "BEGIN; UPDATE t SET a = a + 10 WHERE day = 1")
        for statement, waits in (
                ("UPDATE t SET a = a + 20 WHERE day = 2 AND hour = 0", False), ("DELETE FROM t WHERE day > 2", False),
                ("INSERT INTO t PARTITION (day = 4, hour = 0) VALUES (0)", False), ("DELETE FROM t WHERE day > 9", False),
                ("INSERT OVERWRITE TABLE t PARTITION (day = 4, hour = 0) VALUES (4)", False),
                ("TRUNCATE TABLE t PARTITION (day = 3, hour = 0)", False),
                ("MERGE INTO t USING (SELECT 4 k) s ON a = k AND day = 4 WHEN MATCHED THEN UPDATE SET a = 44", False),
                ("DELETE FROM t WHERE day < 2", True), ("DELETE FROM t WHERE a = 2", True), ("INSERT INTO t VALUES (5, 1, 0)", False)):
            with self.subTest(statement):
                if waits:
                    times_out(self.try_sql, "was not granted", statement)
                else:
                    done = self.try_sql(statement, "--timeout", "60s")
                    self.assertEqual(done.returncode, 0, done.stderr)
        waiter = self.start()
        waiter.stdin.write("UPDATE t SET a = a * 2 WHERE day = 1;\n")
        waiter.stdin.flush()
        self.wait_for_waiter()
        self.send(holder, "COMMIT")
        self.assertEqual(self.send(waiter, "SELECT a, day FROM t ORDER BY day, a"), [[10, 1], [22, 1], [22, 2], [44, 4]])
