"""skepd worker --metastore-db, beside Hive 3's own initiator and cleaner."""

import getpass
import os
import shutil
import time
from collections.abc import Callable
from pathlib import Path

from hive_types import ttypes as hive

from tests.support.daemon.pool_limits import later_hours, reload_with
from tests.support.hive.hive3_harness import DATABASE, PASSWORD, Hive3Test, sql
from tests.support.hive.metastore_harness import MINOR, ROWS, ROWS_OF_INSERTS, ROWS_WITHOUT_SECOND, names_in
from tests.support.hive.metastore_servers import Proxy, Serialized, disconnect, make_certificate
from tests.support.hive.mock_metastore import MockMetastore


class Writes(Hive3Test):
    def setUp(self) -> None:
        super().setUp()
        self.start_worker(uri=self.direct_uri)

    def test_an_aborted_write_is_left_out_and_forgotten(self) -> None:
        directory = self.filled(second="abort")
        self.compact_and_clean()
        self.wait_until_forgotten()
        self.assertEqual(names_in(directory), ["base_0000004"])
        self.assertIn("compacted", (directory / "base_0000004/_metadata_acid").read_text())
        self.assert_dump(directory, ROWS_WITHOUT_SECOND)

    def test_aborted_writes_above_the_output_do_not_come_back(self) -> None:
        directory = self.define("t")
        for end in ["commit"] * 2 + ["abort"] * 12:  # enough for a range in the list of transactions
            self.write("t", directory, end=end)
        self.compact_and_clean(MINOR)
        self.wait_until_forgotten()
        self.assertEqual(names_in(directory), ["delta_0000001_0000002"])
        self.assert_dump(directory, ROWS_OF_INSERTS)

    def test_an_aborted_overwrite_does_not_replace_the_table(self) -> None:
        directory = self.define("t")
        self.write("t", directory)
        self.write("t", directory, end="abort")
        next(directory.glob("delta_0000002_*")).rename(directory / "base_0000002")
        self.compact_and_clean()
        self.wait_until_forgotten()
        self.assert_dump(directory, ROWS_OF_INSERTS[:2])

    def test_stops_below_an_open_write(self) -> None:
        directory = self.define("t")
        txns = [self.write("t", directory, end=end) for end in ("commit", "commit", "open", "abort")]
        self.request()
        self.wait_for_states("ready for cleaning")
        self.commit(txns[2])
        self.wait_for_states("succeeded")
        self.assertIn("base_0000002", names_in(directory))
        self.assertEqual(self.write_ids(), (4, [], [4]))
        self.assert_dump(directory, [*ROWS, {"k": 2, "s": "b"}])

    def test_nothing_is_cleaned_while_the_first_write_is_open(self) -> None:
        directory = self.define("t")
        for end in ("open", "commit", "abort"):
            self.write("t", directory, end=end)
        self.request()
        self.wait_for_states("attempted")
        self.assertEqual(self.write_ids(), (3, [1], [3]))

    def test_a_partition_elsewhere_keeps_its_run_as_user(self) -> None:
        self.define("t", partitioned=True)
        directory = self.add_partition("t", "é", self.root / "elsewhere")
        for _ in range(4):
            self.write("t", directory, partition="p=é")
        self.request(partition="p=é", runas="etl")
        self.assertEqual(self.wait_for_states("succeeded").runAs, "etl")
        self.assertEqual(names_in(directory), ["base_0000004"])

    def test_serves_hives_initiator(self) -> None:
        directory = self.define("t", properties={"transactional": "true",
                                                 "compactorthreshold.hive.compactor.delta.num.threshold": "1"})
        for _ in range(2):
            self.write("t", directory)
        self.wait_until(lambda: names_in(directory) == ["base_0000002"], "the compaction")

    def test_what_cannot_be_compacted_fails(self) -> None:
        self.define("parts", partitioned=True)
        shutil.rmtree(self.filled("unmounted"))
        next(self.filled("damaged").glob("delta_0000002_*/bucket*")).write_text("not ORC")
        for name, reason in (("parts", "name a partition"), ("unmounted", "unmounted"), ("damaged", "delta_0000002_")):
            self.request(name)
            self.wait_for_states("failed", name=name)
            self.assertRegex(self.log.read_text(), f"compaction.(failed|refused).*reason=.*{reason}")

    def test_waits_for_a_conflicting_lock(self) -> None:
        self.filled()
        self.filled("other")
        txn = self.begin()
        self.lock(txn, "t", hive.LockType.EXCLUSIVE)
        self.request()
        self.compact_and_clean(name="other")
        self.wait_for_log("conflicting lock")
        self.commit(txn)
        self.wait_for_states("succeeded")


class Failures(Hive3Test):
    def setUp(self) -> None:
        super().setUp()
        self.directory = self.filled()
        self.inputs = names_in(self.directory)
        self.request_id = self.request()

    def before_install(self, action: Callable[[], object]) -> None:
        """Runs `action` while a worker waits with a finished output that has no name yet."""
        def hook() -> None:
            if list(self.directory.glob(".skep-tmp-*/base_*/_metadata_acid")):
                action()
            else:
                self.proxy.before["heartbeat"] = hook
        self.proxy.before["heartbeat"] = hook

    def kill_before_install(self) -> None:
        def kill() -> None:
            worker.kill()
            disconnect()
        self.before_install(kill)
        worker = self.start_worker("--name", "one")
        self.assertEqual(worker.wait(60), -9)

    def assert_compacted(self) -> None:
        self.wait_for_states("succeeded")
        self.assertEqual(names_in(self.directory), ["base_0000004"])
        self.assert_dump(self.directory, ROWS)

    def test_a_restarted_worker_starts_over(self) -> None:
        self.kill_before_install()
        self.start_worker("--name", "one")
        self.assert_compacted()
        self.wait_for_log("queued again")

    def test_another_worker_takes_over_when_the_transaction_times_out(self) -> None:
        self.kill_before_install()
        sql(f"UPDATE COMPACTION_QUEUE SET CQ_START = 2 * CQ_START WHERE CQ_ID = {self.request_id}")  # keeps Hive from doing it
        self.start_worker()
        self.assert_compacted()

    def test_a_request_that_loses_two_workers_fails(self) -> None:
        self.kill_before_install()
        self.kill_before_install()
        self.start_worker("--name", "one")
        self.wait_for_states("failed")
        self.assert_dump(self.directory, ROWS)

    def test_an_output_whose_worker_died_after_installing_it_is_used(self) -> None:
        self.kill_before_install()
        next(self.directory.glob(".skep-tmp-*/base_*")).rename(self.directory / "base_0000004")
        self.start_worker("--name", "one")
        self.assert_compacted()

    def test_a_stalled_worker_loses_its_request_to_another(self) -> None:
        def stall() -> None:
            self.start_worker(uri=self.direct_uri)
            self.wait_for_states("succeeded")
        self.before_install(stall)
        self.start_worker()
        self.wait_for_log("compaction.failed")
        self.assert_compacted()

    def test_nothing_is_installed_for_a_request_that_was_taken_back(self) -> None:
        self.before_install(lambda: sql("UPDATE COMPACTION_QUEUE SET CQ_WORKER_ID = 'hive-1', CQ_START = 2 * CQ_START "
                                        f"WHERE CQ_ID = {self.request_id}"))
        worker = self.start_worker()
        self.wait_for_log("taken from this worker")
        self.stop_worker(worker)
        self.assertEqual(names_in(self.directory), self.inputs)
        self.assertEqual(self.wait_for_states("working").workerid, "hive-1")

    def test_a_renewal_moves_the_start_time(self) -> None:
        times = []
        def delay() -> None:
            time.sleep(1.1)  # MariaDB's time is in seconds
            times.append(self.entries()[0].start)
        self.before_install(delay)
        self.start_worker()
        self.assertIn(self.wait_for_states("succeeded").start - times[0], range(1, 60_000))

    def test_a_stopped_worker_puts_its_request_back(self) -> None:
        def stop() -> None:
            worker.terminate()
            self.wait_for_log("worker.stopping")
        self.proxy.after["get_valid_write_ids"] = stop
        worker = self.start_worker()
        self.assertEqual(worker.wait(60), 0)
        self.wait_for_states("initiated")
        self.assertEqual(self.txns()[1], [])

    def test_finished_work_survives_a_lost_connection(self) -> None:
        self.before_install(lambda: sql(
            f"SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE usename = '{self.db}'"
            if DATABASE == "postgres" else f"KILL USER {self.db}"))
        self.start_worker()
        self.assert_compacted()
        self.assertEqual(self.log.read_text().count("compaction.start"), 1)

    def test_each_request_goes_to_one_of_many_workers(self) -> None:
        for name in "abc":
            self.filled(name)
            self.request(name)
        for _ in range(4):
            self.start_worker(uri=self.direct_uri)
        for name in "tabc":
            self.wait_for_states("succeeded", name=name)
        self.assertEqual(self.log.read_text().count("compaction.start"), 4)

    def assert_takes_nothing(self, message: str, *options: object, uri: str | None = None) -> None:
        self.log.write_text("")
        worker = self.start_worker(*options, uri=uri)
        self.wait_for_log(message)
        self.stop_worker(worker)
        self.assertEqual([entry.state for entry in self.entries()], ["initiated"])

    def test_a_wrong_password(self) -> None:
        Path(self.password_file).write_text(PASSWORD + "2")
        self.assert_takes_nothing("its password file")

    def test_a_missing_grant(self) -> None:
        sql(f"REVOKE INSERT ON COMPLETED_COMPACTIONS FROM {self.db}")
        self.assert_takes_nothing("INSERT on COMPLETED_COMPACTIONS")

    def test_another_schema_version(self) -> None:
        update = """UPDATE "VERSION" SET "SCHEMA_VERSION" = '{}'""".replace('"', '"' if DATABASE == "postgres" else "")
        self.addCleanup(sql, update.format("3.1.0"))
        sql(update.format("3.1.3000"))
        self.assert_takes_nothing("schema version is 3.1.3000")
        sql(update.format("3.1.1000"))  # HDP's, which changes none of the tables that the worker uses
        self.start_worker()
        self.assert_compacted()

    def test_the_database_of_another_metastore(self) -> None:
        other = Proxy(Serialized(MockMetastore()))
        self.addCleanup(other.close)
        self.assert_takes_nothing(f"does not show request {self.request_id}", uri=other.uri)

    def test_tls_verifies_the_authority_and_the_host(self) -> None:
        url, authority = self.url, os.environ["SKEP_DATABASE_TLS"]
        self.assert_takes_nothing("certificate", "--metastore-db-ca", make_certificate(self.home / "other.pem"))
        self.url = url.replace("localhost", "127.0.0.1")
        self.assert_takes_nothing("certificate", "--metastore-db-ca", authority)
        self.url = url
        self.start_worker("--metastore-db-ca", authority)
        self.assert_compacted()


class Hours(Hive3Test):
    def test_only_a_manual_request_runs_until_a_reload_opens_them(self) -> None:
        directory = self.filled()
        self.filled("urgent")
        self.request(runas=getpass.getuser())  # as Hive's initiator does
        config = self.file(f'compactor.hours = ["{later_hours()[0]}"]', ".toml")
        worker = self.start_worker("--config", config, uri=self.direct_uri)
        self.compact_and_clean(name="urgent")
        self.assertEqual([entry.state for entry in self.entries()], ["initiated"])
        reload_with(worker, config, budget=["1MiB"])
        self.wait_for_states("succeeded")
        self.assert_dump(directory, ROWS)
