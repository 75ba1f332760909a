"""Reloading, and the commands that only operators use."""

import json
import signal
import subprocess
import tomllib

from tests.support.harness import SKEPCTL, wait_for
from tests.support.launcher import SKEPD
from tests.support.sql.sql_harness import SqlTest


def hive_site(**properties):
    entries = (f"<property><name>{name.replace('_', '.')}</name><value>{value}</value></property>"
               for name, value in properties.items())
    return "<?xml version='1.0'?>\n<configuration>" + "\n".join(entries) + "</configuration>"


class ReloadTest(SqlTest):
    @classmethod
    def skepd_command(cls):
        (cls.home / "skepd.toml").touch()
        return [*super().skepd_command(), "--config", cls.home / "skepd.toml"]

    def reload(self, configuration, event):
        seen = len((self.home / "log").read_text())
        (self.home / "skepd.toml").write_text(configuration)
        self.daemon.send_signal(signal.SIGHUP)
        wait_for(lambda: event in (self.home / "log").read_text()[seen:], event)
        return (self.home / "log").read_text()[seen:]

    def workers(self):
        return int(json.loads(self.ctl("status", "--json"))["duties"].get("workers", 0))

    def test_reload_applies_what_it_can_and_keeps_transactions(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)")
        session = self.start()
        self.send(session, "BEGIN; INSERT INTO t VALUES (3)")
        log = self.reload('[compactor]\nworkers = 0\n[txn]\ntimeout = "77s"\n', "config.reloaded")
        self.assertRegex(log, r"config.needs_restart keys=txn.timeout\n")
        self.assertEqual(self.workers(), 0)
        self.assertIn("workres", self.reload("[compactor]\nworkres = 3\n", "config.reload_failed"))
        self.assertEqual(self.workers(), 0)
        self.send(session, "COMMIT")
        self.ctl("compact", f"{self.database}.t", "--type", "major")
        self.assertEqual(self.sql("SELECT count(*) FROM t"), [[3]])
        self.assertEqual([row["state"] for row in self.listed("compactions")], ["COMPACTION_STATE_INITIATED"])
        self.reload("[compactor]\nworkers = 2\n", "config.reloaded")
        self.assertEqual(self.workers(), 2)
        wait_for(lambda: "SUCCEEDED" in self.ctl("show", "compactions", "--json"), "the compaction")
        self.assertEqual(self.sql("SELECT sum(k) FROM t"), [[6]])

    def test_a_log_file_that_cannot_be_opened_is_refused(self):
        self.assertIn("log.target", self.reload(f'[log]\ntarget = "{self.home}"\n', "config.reload_failed"))
        for options, code in (([], 73), (["--check-config"], 78)):
            done = subprocess.run([*self.skepd_command(), *options], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, code)
            self.assertIn("log.target", done.stderr)
        log = self.home / "rotated"
        (self.home / "skepd.toml").write_text(f'[log]\ntarget = "{log}"\n')
        self.daemon.send_signal(signal.SIGHUP)
        wait_for(lambda: log.exists() and "config.reloaded" in log.read_text(), "the new log")
        old = log.rename(self.home / "rotated.1")
        log.mkdir()
        self.daemon.send_signal(signal.SIGUSR1)
        wait_for(lambda: "log.reopen_failed" in old.read_text(), "the error in the old log")
        self.reload("", "config.reloaded")

    def test_a_new_backup_directory_is_private(self):
        self.reload(f'[backup]\ndirectory = "{self.home}/new"\n', "config.reloaded")
        self.ctl("backup")
        self.assertEqual((self.home / "new").stat().st_mode & 0o007, 0)

    def test_an_unusable_backup_directory_is_named(self):
        self.reload(f'[backup]\ndirectory = "{self.home}/log/below"\n', "config.reloaded")
        self.fails("check backup.directory", "backup")


class CommandTest(SqlTest):
    def test_waiting_is_shown_and_explained(self):
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        holder = self.start()
        self.send(holder, "BEGIN; UPDATE t SET k = 2")
        self.start("UPDATE t SET k = 3")
        self.wait_for_waiter()
        waiter = next(lock for lock in self.listed("locks") if lock["state"] == "LOCK_STATE_WAITING")
        self.assertIn(f"{self.database}.t (lock {waiter['lockId']}, behind ", self.ctl("show", "transactions"))
        for command in ("explain", "describe"):
            self.assertRegex(self.ctl(command, "transaction", waiter["txnId"]),
                             rf"(?s)transaction {waiter['txnId']} is open.*lock {waiter['lockId']} .*{self.database}\.t")
        titles = self.ctl("show", "locks", "-o", "wide").splitlines()[0].split()
        for words in ("SHOW LOCKS EXTENDED", f"Show locks {self.database}.t Extended"):
            self.assertEqual(self.ctl(*words.split()).splitlines()[0].split(), titles)
        self.send(holder, "COMMIT")
        wait_for(lambda: not self.listed("locks"), "the second update")

    def test_unknown_names_in_filters_are_reported(self):
        self.sql("CREATE TABLE orders (k int)")
        table = f"{self.database}.orders"
        self.assertIn(f"there is no database orders; did you mean {table}?",
                      self.try_ctl("show", "locks", "orders").stderr)
        self.assertIn(f"there is no table {table}x", self.try_ctl("show", "compactions", table + "x").stderr)
        self.assertIn("has no partition column day", self.try_ctl("show", "locks", table + "/day=1").stderr)
        self.assertNotIn("there is no", self.try_ctl("show", "locks", table).stderr)
        self.assertEqual(self.ctl("describe", table, "--json"), self.ctl("show", "table", table, "--json"))

    def test_a_file_in_the_way_of_a_location_is_reported(self):
        file = self.home / "warehouse/file"
        file.write_text("kept")
        for location in (file, file / "t"):
            self.fails("LOCATION_NOT_ALLOWED", "create", "table", "d.t", "--columns", "k int", "--location", location)
            self.refused("in the way", f"CREATE EXTERNAL TABLE IF NOT EXISTS t (k int) LOCATION '{location}'")
        self.assertEqual(file.read_text(), "kept")

    def test_doctor_asks_for_a_backup(self):
        self.sql("CREATE TABLE t (k int)")
        self.fails("the store has no backup", "doctor")
        self.ctl("backup")
        self.assertEqual(self.ctl("doctor"), "no problems found\n")

    def test_watch_prints_changes(self):
        watch = self.enterContext(subprocess.Popen([SKEPCTL, "show", "tables", self.database, "--watch=100ms"],
                                                   env=self.env, stdout=subprocess.PIPE, text=True))
        self.addCleanup(watch.kill)
        self.sql("CREATE TABLE watched (k int)")
        assert watch.stdout
        self.assertTrue(any("watched" in line for line in watch.stdout))
        self.fails("--watch is for", "backup", "--watch")

    def test_completion_and_manual_follow_the_commands(self):
        script = self.ctl("completion", "bash") + """
            function=$(complete -p skepctl | sed 's/.*-F \\([^ ]*\\).*/\\1/')
            COMP_WORDS=(skepctl show tra) COMP_CWORD=2
            $function skepctl tra show
            echo "${COMPREPLY[@]}"
        """
        self.assertEqual(subprocess.check_output(["bash", "-c", script], text=True).split(), ["transactions"])
        self.assertIn("skepctl explain transaction", self.ctl("man"))

    def test_converted_configuration_is_accepted(self):
        site = hive_site(hive_txn_timeout="600", metastore_compactor_worker_threads=" 4 ", hive_compactor_worker_threads=1,
                         hive_compactor_cleaner_run_interval="5000ms", hive_compactor_delta_pct_threshold="0.2f",
                         hive_metastore_warehouse_dir=f"file://{self.home}/warehouse", hive_compactor_job_queue="q",
                         hive_compactor_check_interval="0",
                         hive_txn_manager="org.apache.hadoop.hive.ql.lockmgr.DbTxnManager",
                         hive_lock_manager="org.apache.hadoop.hive.ql.lockmgr.zookeeper.ZooKeeperHiveLockManager")
        done = self.try_ctl("convert-config", self.file(site))
        self.assertEqual(tomllib.loads(done.stdout), {
            "txn": {"timeout": "600s"}, "compactor": {"workers": 4, "delta_pct_threshold": 0.2},
            "cleaner": {"interval": "5000ms"}, "warehouse": {"roots": [f"{self.home}/warehouse"]}})
        self.assertIn("set initiator.interval yourself", done.stderr)
        self.assertIn("hive.compactor.job.queue has no equivalent", done.stderr)
        subprocess.run([SKEPD, "--check-config", "--config", self.file(done.stdout), "--store.path",
                        self.home / "other.db", "--server.listen", f"unix:{self.home}/other"], check=True)

    def test_conversion_keeps_what_protects_the_metastore(self):
        def convert(**properties):
            return self.ctl("convert-config", self.file(hive_site(**properties)))

        self.assertEqual(tomllib.loads(convert(hive_metastore_sasl_enabled="false", hive_metastore_use_SSL="FALSE")), {})
        self.assertEqual(tomllib.loads(convert(metastore_sasl_enabled="true", hive_metastore_kerberos_keytab_file="/etc/hive.keytab")),
                         {"thrift": {"keytab": "/etc/hive.keytab"}})
        self.assertIn("keytab", convert(metastore_authentication="KERBEROS"))
        for properties, missing in (({"hive_metastore_use_SSL": "true"}, "/etc/skep/server."),
                                    ({"metastore_authentication": "LDAP"}, "thrift.keytab")):
            done = subprocess.run([SKEPD, "--check-config", "--config", self.file(convert(**properties)), "--thrift.listen", "0",
                                   "--store.path", self.home / "other.db"], capture_output=True, text=True, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(missing, done.stderr)

    def test_conversion_expands_variables(self):
        site = hive_site(base="/data/${env.SKEP_UNSET:-lake}", which="base", hive_metastore_warehouse_dir="${${which}}/w",
                         hive_metastore_warehouse_external_dir="/x/${env:SKEP_ENDPOINT}", n=7,
                         hive_txn_timeout="${hiveconf:n}0", hive_max_open_txns="${hive.max.open.txns}",
                         hive_compactor_check_interval="${missing}")
        done = self.try_ctl("convert-config", self.file(site))
        self.assertEqual(tomllib.loads(done.stdout), {
            "txn": {"timeout": "70s"}, "warehouse": {"roots": ["/data/lake/w", "/x/" + self.env["SKEP_ENDPOINT"]]}})
        self.assertEqual(done.stderr.count("undefined or refers to itself"), 2)

    def test_conversion_warns_if_nothing_would_be_compacted(self):
        for off in ({"hive_compactor_worker_threads": 0}, {"hive_compactor_initiator_on": "false"}):
            self.assertIn("would compact nothing", self.try_ctl("convert-config", self.file(hive_site(**off))).stderr)

    def test_other_lock_managers_and_bad_files_are_refused(self):
        for manager in ("ZooKeeperHiveLockManager", "EmbeddedLockManager"):
            self.fails(manager, "convert-config", self.file(hive_site(hive_lock_manager="org.apache." + manager)))
        self.fails("line 2", "convert-config", self.file("<configuration>\n<property></configuration>"))
        self.fails("expected a <configuration>", "convert-config", self.file("<project/>"))
