"""A daemon whose storage does not answer for some tables."""

import shutil
import signal
import subprocess
import threading
import time
from unittest import mock

from tests.support.harness import SKEPCTL, times_out, wait_for
from tests.support.storage.mock_s3 import MockS3, s3_error
from tests.support.storage.mock_server import Reply, Request, Serve
from tests.support.storage.remote_harness import FaultTest
from tests.support.storage.warehouses import Warehouse, path_of, warehouse_on_mock_s3


class SlowStorageTest(FaultTest):
    server: MockS3

    @classmethod
    def open_warehouse(cls) -> Warehouse:
        cls.server = cls.enterClassContext(MockS3())
        return warehouse_on_mock_s3(cls.server)

    def stall_all(self, pattern: str) -> tuple[threading.Event, threading.Event]:
        """Like `stall`, for every matching request."""
        arrived, released = threading.Event(), threading.Event()
        self.addCleanup(released.set)

        def hold(serve: Serve) -> Reply | None:
            arrived.set()
            released.wait()
            return serve()

        self.server.inject(pattern, hold, times=10**6)
        return arrived, released


class ChecksOnDemand(SlowStorageTest):
    def test_a_table_is_served_while_the_sweeper_waits_for_another(self) -> None:
        first, wanted, last = self.table_with(1), self.table_with(2, 3), self.table_with(4)
        dropped = self.table_with(5)
        self.stop_daemon()
        arrived, released = self.stall_all(f"prefix=.*/({first[2:]}|{last[2:]}|{dropped[2:]})/")
        self.start_daemon()
        self.assertTrue(arrived.wait(60))
        self.ctl("sql", f"INSERT INTO {wanted} SELECT k + 10 FROM {wanted}")
        self.assertEqual(self.keys(wanted), [2, 3, 12, 13])
        times_out(self.try_ctl, "has not been checked", "read", first)
        self.assertNotIn("suspendedTables\":[\"", "".join(self.ctl("status", "--json").split()))
        waiting = [self.start_ctl("compact", last, "--type", "major", "--wait"),
                   self.start_ctl("sql", f"DROP TABLE {dropped}"),
                   self.start_ctl("sql", f"UPDATE {first} SET k = 6")]
        released.set()
        self.assertEqual([process.wait() for process in waiting], [0, 0, 0])
        self.assertEqual(self.keys(first), [6])

    def test_a_table_that_is_ahead_is_refused_at_its_first_use(self) -> None:
        first, ahead, last = self.table_with(1), self.table_with(2), self.table_with(3)
        self.stop_daemon()
        stray = path_of(self.uri(ahead))[1:] + "/delta_0000002_0000002_0000/"
        self.server.objects[stray] = b"", 0
        arrived, released = self.stall_all(f"prefix=.*/({first[2:]}|{last[2:]})/")
        self.start_daemon()
        self.assertTrue(arrived.wait(60))
        self.fails("TABLE_AHEAD_OF_STORE", "sql", f"INSERT INTO {ahead} VALUES (4)")
        del self.server.objects[stray]
        released.set()
        wait_for(lambda: self.try_ctl("read", ahead).returncode == 0, "the sweeper")

    def test_a_denied_partition_does_not_hide_that_another_is_ahead(self) -> None:
        self.ctl("sql", "CREATE TABLE parted (k int) PARTITIONED BY (p int); INSERT INTO parted VALUES (1, 1), (2, 2)")
        self.stop_daemon()
        stray = "warehouse/default.db/parted/p=2/delta_0000002_0000002_0000/"
        self.server.objects[stray] = b"", 0
        self.server.inject("/parted/p=1/", lambda _: s3_error(403, "AccessDenied"), times=10**6)
        self.start_daemon()
        insert = ("sql", "INSERT INTO parted VALUES (3, 3)")
        self.fails("TABLE_AHEAD_OF_STORE", *insert)
        wait_for(lambda: "default.parted has writes that Skep does not know" in (self.home / "log").read_text(), "the sweeper")
        del self.server.objects[stray]
        wait_for(lambda: self.try_ctl(*insert).returncode == 0, "the next check")

    def test_a_foreign_delta_in_a_denied_partition_survives_an_aborted_write(self) -> None:
        table = "long" * 30
        self.ctl("sql", f"CREATE TABLE {table} (k int) PARTITIONED BY (p int); INSERT INTO {table} VALUES (1, 1)")
        self.stop_daemon()
        foreign = f"warehouse/default.db/{table}/p=1/delta_0000002_0000002_0000/bucket_00000"
        self.server.objects[foreign] = b"ORC", time.time()
        self.server.inject(f"/{table}/p=1/", lambda _: s3_error(403, "AccessDenied"), times=10**6)
        self.start_daemon()
        self.ctl("sql", f"BEGIN; INSERT INTO {table} VALUES (2, 2); ROLLBACK")
        self.server.faults.clear()
        wait_for(lambda: f"{table} has writes that Skep does not know" in (self.home / "log").read_text(), "the sweeper")
        self.assertIn("was not written by the transaction that got write id 2",
                      self.fails(f"`skepctl repair default.{table}`", "read", f"default.{table}"))
        del self.server.objects[foreign]
        wait_for(lambda: self.try_ctl("read", f"default.{table}").returncode == 0, "the next check")


class ForeignWrites(SlowStorageTest):
    """The sweeper makes only its first pass, so it is the readers and workers that must notice."""

    @classmethod
    def skepd_command(cls) -> list:
        return ["1h" if word == "50ms" else word for word in super().skepd_command()] + ["--compactor.workers", "0"]

    def create_with_foreign_delta(self, table: str) -> str:
        self.ctl("sql", f"CREATE TABLE {table} (k int) PARTITIONED BY (p int); INSERT INTO {table} VALUES (1, 1), (2, 2)")
        foreign = f"warehouse/default.db/{table}/p=1/delta_0000002_0000002_0000/bucket_00000"
        self.server.objects[foreign] = b"ORC", time.time()
        return foreign

    def test_a_read_suspends_a_quiet_table(self) -> None:
        self.create_with_foreign_delta("quiet")
        self.fails("has write id 2", "read", "default.quiet")
        self.fails("TABLE_AHEAD_OF_STORE", "sql", "INSERT INTO quiet VALUES (3, 3)")

    def test_a_write_that_begins_during_the_listing_is_not_foreign(self) -> None:
        table = self.table_with(1)
        for command in (("read", table), ("accept-files", table, "--dry-run")):
            arrived, released = self.stall(f"prefix=.*/{table[2:]}/(&|$)")
            reader = self.start_ctl(*command)
            self.assertTrue(arrived.wait(60))
            self.insert(table, [{"k": 2}])
            released.set()
            self.assertEqual(reader.wait(60), 0)

    def test_a_partition_that_only_the_clients_may_list(self) -> None:
        def deny_daemon(request: Request) -> Reply | None:
            denied = "/private/p=1/" in request.query.get("prefix", "") and "=client/" not in request.headers["authorization"]
            return s3_error(403, "AccessDenied") if denied else MockS3.serve(self.server, request)

        foreign = self.create_with_foreign_delta("private")
        self.stop_daemon()
        self.enterContext(mock.patch.dict(self.env, AWS_ACCESS_KEY_ID="client"))
        with mock.patch.object(self.server, "serve", deny_daemon):
            self.start_daemon()
            self.fails("has write id 2", "read", "default.private")
            self.ctl("sql", "BEGIN; INSERT INTO private VALUES (9, 2); ROLLBACK; INSERT INTO private VALUES (3, 1)")
            self.assertEqual(self.keys("default.private"), [1, 2, 3])
        location = f"{self.warehouse.root}/default.db/private"
        for command in (("check", location), ("read", "default.private"), ("doctor",)):
            self.fails("private/p=1/delta_0000002_0000002_0000 was not written by the transaction that got write id 2", *command)
        self.assertIn(foreign, self.server.objects)
        del self.server.objects[foreign]
        self.ctl("repair", "default.private", "--yes")
        self.assertEqual(self.keys("default.private"), [1, 2, 3])


class Queries(SlowStorageTest):
    def test_partitions_are_opened_together_and_each_file_once(self) -> None:
        self.ctl("sql", "CREATE TABLE spread (k int) PARTITIONED BY (p int); INSERT INTO spread VALUES (1, 1), (2, 2), (3, 3)")
        together = threading.Barrier(3, timeout=60)

        def meet(serve: Serve) -> Reply | None:
            together.wait()
            return serve()

        reads = self.server.inject("GET .*/spread/.*/bucket_00000", meet, times=10**6)
        self.assertEqual(self.ctl("sql", "SELECT sum(k) FROM spread", "-o", "hive"), "6\n")
        self.assertEqual(reads.hits, 3)
        self.ctl("drop", "table", "default.spread", "--yes")
        self.ctl("register", "table", "default.again", self.warehouse.root + "/default.db/spread")
        self.assertEqual(reads.hits, 6)


class LargeTable(SlowStorageTest):
    """The storage refuses a scan of keys, so each partition is listed, as on HDFS."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        inserts = "".join(f"INSERT INTO other VALUES ({k});" for k in (1, 20, 30))
        subprocess.run([SKEPCTL, "sql", "-q", "CREATE TABLE other (k int);" + inserts], env=cls.env, check=True)

    def create_and_stop(self, name: str) -> str:
        table, location = f"default.{name}", f"{self.warehouse.root}/default.db/{name}"
        self.ctl("sql", f"CREATE TABLE {table} (k int) PARTITIONED BY (p int); INSERT INTO {table} VALUES (7, 0)")
        self.ctl("drop", "table", table, "--yes")
        with self.server.lock:
            self.server.objects.update({f"{path_of(location)[1:]}/p={p}/": (b"", 0) for p in range(1001)})
        self.ctl("register", "table", table, location, "--timeout", "2m")
        self.stop_daemon()
        self.server.inject("start-after=", lambda _: s3_error(400, "InvalidArgument"), times=10**6)
        return table

    def add_foreign_delta(self, partition: str, write_id: int = 2) -> None:
        with self.server.lock:
            self.server.objects.update({key.replace("/other/", f"/{partition}/"): value
                                        for key, value in self.server.objects.items() if f"/other/delta_{write_id:07}" in key})

    def markers(self) -> dict:
        with self.server.lock:
            return {key: data for key, (data, _) in self.server.objects.items() if ".skep-warehouse" in key}

    def test_a_registration_outlasts_the_usual_deadline(self) -> None:
        table = self.table_with(1)
        self.ctl("drop", "table", table, "--yes")
        _, released = self.stall_all(f"GET .*/{table[2:]}/.*/bucket_00000")
        self.assertIn("DEADLINE_EXCEEDED", self.try_ctl("register", "table", "d.tried", self.uri(table), "--dry-run", "--timeout", "1s").stderr)
        threading.Timer(11, released.set).start()
        self.ctl("register", "table", "d.late", self.uri(table))
        self.assertEqual(self.keys("d.late"), [1])

    def test_only_a_read_waits_for_the_partitions_that_the_store_does_not_know(self) -> None:
        table = self.create_and_stop("grown")
        self.add_foreign_delta("grown/p=new", 3)
        self.add_foreign_delta("grown/p=twin")  # with the id of the write below, so it suspends nothing
        _, released = self.stall_all("prefix=.*/grown/p=new/(&|$)")
        self.start_daemon()
        self.ctl("sql", f"INSERT INTO {table} VALUES (8, '1')")
        read = ("sql", "-o", "hive", f"SELECT k FROM {table} WHERE p = 'new'")
        times_out(self.try_ctl, "has not been checked", *read)
        released.set()
        self.fails(f"`skepctl repair {table}", *read)
        self.ctl("repair", table, "--committed", "all", "--yes")
        self.assertEqual(self.ctl(*read), "30\n")
        self.assertEqual(self.ctl("sql", "-o", "hive", f"SELECT k FROM {table} WHERE p IN ('1', 'twin') ORDER BY k"), "8\n20\n")
        self.ctl("drop", "table", table, "--yes")

    def test_a_foreign_delta_survives_an_aborted_write_with_its_id(self) -> None:
        table = self.create_and_stop("shared")
        self.add_foreign_delta("shared/p=5")
        _, released = self.stall_all("prefix=.*/shared/p=999/(&|$)")
        self.start_daemon()
        self.ctl("sql", f"BEGIN; INSERT INTO {table} VALUES (8, '1'); ROLLBACK; INSERT INTO {table} VALUES (100, '0')")
        times_out(self.try_ctl, "has not been checked", "compact", f"{table}/p=0", "--type", "major")
        self.assertIn("STORE_BUSY", self.try_ctl("sql", f"DROP TABLE {table}", "--timeout", "8s").stderr)
        self.assertNotIn("EXCLUSIVE", self.ctl("show", "locks"))
        self.daemon.stop(signal.SIGKILL)
        self.start_daemon()
        self.fails("was not written by the transaction that got write id 2", "sql", f"SELECT k FROM {table} WHERE p = '5'")
        released.set()
        self.ctl("repair", table, "--committed", "2", "--yes")
        self.assertEqual(self.ctl("sql", "-o", "hive", f"SELECT sum(k) FROM {table} WHERE p IN ('0', '1', '5')"), "127\n")
        self.ctl("drop", "table", table, "--yes")

    def test_the_first_write_waits_for_the_check_unless_the_store_is_known_to_be_current(self) -> None:
        table = self.create_and_stop("large")
        shutil.copytree(self.home / "store", self.home / "older")
        markers = self.markers()
        _, released = self.stall_all("prefix=.*/p=999/(&|$)")
        self.start_daemon()
        self.ctl("sql", f"INSERT INTO {table} VALUES (8, '998')")
        wait_for(lambda: self.markers() != markers, "the root's next marker")
        self.daemon.stop(signal.SIGKILL)

        shutil.rmtree(self.home / "store")
        (self.home / "older").rename(self.home / "store")
        self.start_daemon()
        self.assertEqual(self.ctl("sql", "-o", "hive", f"SELECT k FROM {table} WHERE p = '0'"), "7\n")
        insert = ("sql", f"INSERT INTO {table} VALUES (9, '0')")
        times_out(self.try_ctl, "has not been checked", *insert)
        released.set()
        self.fails("TABLE_AHEAD_OF_STORE", *insert)
        self.ctl("repair", table, "--committed", "all", "--yes")
        self.ctl(*insert)

        self.stall_all("prefix=[^&]*/large/(&|$)")
        self.assertEqual(self.ctl("sql", "-o", "hive", f"SELECT sum(k) FROM {table} WHERE p IN ('0', '998')"), "24\n")
        self.server.faults.pop()  # only the sweeper may have met it


class Stops(SlowStorageTest):
    @classmethod
    def skepd_command(cls) -> list[object]:
        (cls.home / "skepd.toml").touch()
        return [*super().skepd_command(), "--server.drain-timeout", "100ms", "--config", cls.home / "skepd.toml"]

    def test_the_daemon_exits_although_storage_hangs_since_before_a_reload(self) -> None:
        kept, dropped = self.table_with(1), self.table_with(2)
        arrived, released = self.stall(f"HEAD .*/{dropped[2:]}$")
        self.ctl("drop", "table", dropped, "--yes", "--purge")
        self.assertTrue(arrived.wait(60))
        (self.home / "skepd.toml").write_text('[cleaner]\nretry_base = "2s"\n')
        self.daemon.send_signal(signal.SIGHUP)
        wait_for(lambda: "changed=cleaner.retry_base" in (self.home / "log").read_text(), "the reload")
        self.stop_daemon()
        self.assertIn("daemon.storage_hangs", (self.home / "log").read_text())
        released.set()
        self.start_daemon()
        self.assertEqual(self.keys(kept), [1])
        wait_for(lambda: not self.entries(dropped), "the purge")


class Cleaning(SlowStorageTest):
    def run_while_cleaned(self, script: str) -> str:
        """Compacts the table {busy} while the script waits for the table {slow}."""
        slow, busy = self.new_name(), self.table_with(2, 3)
        self.ctl("sql", f"CREATE TABLE {slow} (k int) PARTITIONED BY (p int); INSERT INTO {slow} VALUES (1, 1)")
        target = self.create("k int")
        self.ctl("sql", f"CREATE VIEW {slow}_view AS SELECT k FROM {slow} UNION ALL SELECT k FROM {busy}")
        wait_for(lambda: any(f"/{target[2:]}/&" in line + "&" for line in self.server.log), "the sweeper")
        arrived, released = self.stall(f"prefix=[^&]*/{slow[2:]}/(&|$)")
        command = [SKEPCTL, "sql", "-q", "-o", "hive", script.format(slow=slow, busy=busy, target=target)]
        with subprocess.Popen(command, env=self.env, stdout=subprocess.PIPE, encoding="utf-8") as statement:
            self.assertTrue(arrived.wait(60))
            self.ctl("compact", busy, "--type", "major", "--wait")
            self.assertIn("transaction", self.ctl("explain", "cleaner", busy))
            self.assertIsNone(statement.poll())
            released.set()
            rows = statement.communicate()[0]
        self.assertEqual(statement.returncode, 0)
        return " ".join(sorted(rows.split()))

    def test_a_statement_outlasts_the_cleaning_of_a_table_that_it_has_not_reached(self) -> None:
        merge = "MERGE INTO {target} t USING {slow}_view s ON t.k = s.k WHEN NOT MATCHED THEN INSERT VALUES (s.k)"
        for script in ("SELECT k FROM {slow}_view",
                       "CREATE TABLE {slow}_copy AS SELECT k FROM {slow}_view; SELECT k FROM {slow}_copy",
                       merge + "; SELECT k FROM {target}",
                       "BEGIN; INSERT INTO {target} SELECT k FROM {slow}_view; SELECT k FROM {target}; COMMIT"):
            with self.subTest(script):
                self.assertEqual(self.run_while_cleaned(script), "1 2 3")
