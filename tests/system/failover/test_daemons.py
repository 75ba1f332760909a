"""The active daemon is killed, paused, stopped or asked to hand over."""

import json
import re
import signal
import socket
from concurrent.futures import ThreadPoolExecutor

from tests.support.daemon.certificates import make_certificate
from tests.support.daemon.secure_daemon import Client
from tests.support.failover.group import Daemon, GroupTest
from tests.support.harness import times_out, wait_for
from tests.support.launcher import SKEPD
from tests.support.ports import free_port


class TakeoverTest(GroupTest):
    def test_transactions_locks_and_streams_outlive_a_kill(self):
        self.start()
        self.sql("CREATE TABLE s (k int)")
        holder, waiter = self.session(), self.session()
        stream = self.spawn(self.skepctl("ingest", "default.s", "--format", "jsonl", "--source", "feed",
                                         "--commit-every", "1", "--timeout", "60s"))
        print('{"k": 1}', file=stream.stdin, flush=True)
        self.execute(holder, "BEGIN", "UPDATE t SET k = k + 1")
        self.send(waiter, "UPDATE t SET k = k * 10")
        wait_for(lambda: self.status().get("waitingLockCount") == "1", "the waiting lock")
        self.a.stop(signal.SIGKILL)
        print('{"k": 2}', file=stream.stdin, flush=True)
        status = self.status()
        self.assertEqual((status["failover"]["name"], status["waitingLockCount"]), ("b", "1"))
        self.execute(holder, "INSERT INTO t VALUES (7)", "COMMIT")
        self.await_reply(waiter)
        output = stream.communicate('{"k": 3}\n')[0]
        self.assertEqual(stream.returncode, 0, output)
        self.assertEqual(self.rows(), [20, 70])
        self.assertEqual(sorted(self.sql("SELECT k FROM s")), ["1", "2", "3"])

    def test_a_paused_daemon_answers_nothing_afterwards(self):
        self.start()
        session, direct = self.session(), Client(self.a.endpoint)
        self.addCleanup(direct.channel.close)
        self.execute(session, "BEGIN", "INSERT INTO t VALUES (2)")
        txn = direct.call("OpenTransactions", count=1, user="u", host="h")[1]["first_txn_id"]
        self.a.send(signal.SIGSTOP)
        with ThreadPoolExecutor() as pool:
            calls = [pool.submit(direct.call, "HeartbeatTransactions", txn_ids=[txn]),
                     pool.submit(direct.call, "GetSnapshot", txn_id=txn),
                     pool.submit(direct.call, "CommitTransaction", txn_id=txn)]
            self.execute(session, "COMMIT")
            self.a.send(signal.SIGCONT)
            self.assertEqual([call.result()[0] for call in calls], ["UNAVAILABLE"] * 3)
        wait_for(self.a.is_standby, "the old daemon to stand by")
        self.assertEqual(self.rows(), [1, 2])
        self.assertEqual(self.ctl("handover"), "a is active\n")
        self.ctl("abort", "transactions", txn, "--yes")

    def test_a_commit_whose_reply_is_lost_succeeds_once(self):
        self.start()
        session = self.session()
        self.execute(session, "BEGIN", "INSERT INTO t VALUES (2)")
        self.postgres.sql("CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.7); RETURN NEW; END';"
                          "CREATE TRIGGER slow BEFORE INSERT ON skep_log FOR EACH ROW EXECUTE FUNCTION slow()")
        self.send(session, "COMMIT")
        wait_for(lambda: self.postgres.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"), "the append")
        self.a.stop(signal.SIGKILL)
        self.postgres.sql("DROP TRIGGER slow ON skep_log")
        self.await_reply(session)
        self.assertEqual(self.rows(), [1, 2])

    def test_compactions_go_on(self):
        self.configure({"compactor.workers": 0})
        self.start()
        self.sql("CREATE TABLE u (k int); INSERT INTO u VALUES (1); INSERT INTO u VALUES (2); INSERT INTO t VALUES (2)")
        direct = Client(self.a.endpoint)
        self.addCleanup(direct.channel.close)
        for table, worker in (("t", "a-1"), ("u", "remote-1")):  # the first is a name of the daemon's own workers
            self.ctl("compact", f"default.{table}", "--type", "major")
            self.assertIn("claim", direct.call("ClaimCompaction", worker=worker)[1])
        self.spawn([SKEPD, "worker", "--server", self.endpoints, "--log.level=critical"])
        self.a.stop(signal.SIGKILL)

        def states():
            return [json.loads(line)["state"] for line in self.ctl("show", "compactions", "-o", "jsonl").splitlines()]

        wait_for(lambda: any(state.endswith(("SUCCEEDED", "CLEANING")) for state in states()), "the compaction of t")
        self.assertEqual(sum(state.endswith("WORKING") for state in states()), 1)
        self.assertEqual(self.rows(), [1, 2])

    def test_handover_and_shutdown_do_not_wait_for_the_lease(self):
        thrift = free_port()
        self.configure({"store.lease": "60s"})
        self.b.settings["thrift.listen"] = thrift
        self.start()
        self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.1", thrift))
        session = self.session()
        self.execute(session, "BEGIN", "INSERT INTO t VALUES (2)")
        self.assertIn("'c' is not a running standby; choose from b", self.try_ctl("handover", "--to", "c").stderr)
        self.assertEqual(self.try_ctl("handover", "--to", "b").stdout, "b is active\n")
        self.assertRegex(self.a.log(), r"audit action=HandOver .*successor=\W+b\W+ outcome=OK")
        wait_for(lambda: "skep_failover_epoch 2" in self.a.get("/metrics")[1], "the old daemon to stand by")
        wait_for(lambda: "thrift.ready" in self.b.log(), "the new daemon's Thrift endpoint")
        socket.create_connection(("127.0.0.1", thrift)).close()
        self.assertRegex(self.ctl("status"), r"active: +b, epoch 2, lease 1m00s\nstandby: +a, ")
        for active, daemon in enumerate(self.daemons):
            self.assertEqual(dict(re.findall(r"^skep_failover_(\w+) (\d+)", daemon.get("/metrics")[1], re.MULTILINE)),
                             {"active": str(active), "epoch": "2", "peers": "1", "blocked": "0", "database_unsafe": "0"})
        self.b.stop()
        self.assertEqual((self.b.exit_code(), self.try_ctl("status").returncode), (0, 0))
        self.execute(session, "COMMIT")
        self.assertEqual(self.rows(), [1, 2])
        wait_for(lambda: "no standby is running" in self.try_ctl("doctor").stdout, "the doctor's warning")
        self.assertIn("no standby is running", self.try_ctl("handover").stderr)

    def test_a_suspended_table_stays_so(self):
        self.start()
        self.b.stop()
        self.a.stop()
        (self.home / "warehouse/default.db/t/delta_0000009_0000009_0000").mkdir()
        self.a.start()
        self.b.start()
        wait_for(lambda: self.postgres.sql("SELECT suspended_tables FROM skep_lease"), "the list of suspended tables")
        self.await_standby()
        self.ctl("handover")
        self.assertIn("TABLE_AHEAD_OF_STORE", self.try_ctl("sql", "INSERT INTO t VALUES (2)").stderr)

    def test_a_daemon_of_another_store_is_never_used(self):
        self.b.settings["store.url"] = ""
        self.a.start()
        session = self.session()
        self.execute(session, "CREATE TABLE t (k int)")
        self.b.start()
        self.a.stop()
        # Not DDL, which fails if it is sent before the session has noticed the stop.
        self.send(session, "INSERT INTO t VALUES (1)")
        self.assertTrue(any(re.search("other_store.*" + self.b.endpoint, line) for line in session.stdout or ()))
        self.a.start()
        self.await_reply(session)
        self.a.stop()
        self.assertEqual(self.sql("SHOW TABLES"), [])
        self.b.stop()
        self.a.start()
        self.assertEqual(self.rows(), [1])


class TlsTest(GroupTest):
    def make_daemons(self):
        return [Daemon(self.home, "a", "127.0.0.1"), Daemon(self.home, "b", "127.0.0.2")]

    def test_each_daemon_has_its_own_certificate(self):
        make_certificate(self.home, "ca")
        for daemon in self.daemons:
            make_certificate(self.home, daemon.name, "ca", alt_name=f"IP:{daemon.endpoint.split(':')[0]}")
            daemon.settings.update({"tls.cert-file": self.home / f"{daemon.name}.crt",
                                    "tls.key-file": self.home / f"{daemon.name}.key", "auth.trusted": "127.0.0.1"})
        self.flags = ["--tls-ca", str(self.home / "ca.crt")]
        self.start()
        session = self.session()
        self.execute(session, "BEGIN", "INSERT INTO t VALUES (2)")
        self.a.stop(signal.SIGKILL)
        self.execute(session, "COMMIT")
        self.assertEqual(self.rows(), [1, 2])
        make_certificate(self.home, "other")
        self.flags = ["--tls-ca", str(self.home / "other.crt")]
        times_out(self.try_ctl, "certificate was not accepted", "status")
