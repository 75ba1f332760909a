"""Trino and Hive's Java client, with Skep as their only metastore."""

import itertools
import os
import shutil
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from hive_types import ttypes as hive

from tests.support.harness import SKEPCTL, DaemonTest, wait_for
from tests.support.hive.java_client import run_transactions
from tests.support.hive.layouts import LayoutTest
from tests.support.hive.metastore_servers import running
from tests.support.hive.streaming import streaming
from tests.support.hive.thrift_client import EndpointTest
from tests.support.hive.trino_client import TrinoError, run_statement, s3_properties
from tests.support.storage.remote_harness import RemoteTest
from tests.support.storage.warehouses import hdfs_warehouse, s3_warehouse


class JavaClient(EndpointTest):
    def test_open_lock_allocate_commit(self):
        table = self.create("k int")
        commits, _ = run_transactions(f"thrift://127.0.0.1:{self.port()}", table, 4, 0, 2, "lock")
        (ids,) = self.connect().get_valid_write_ids(hive.GetValidWriteIdsRequest([table])).tblValidWriteIds
        self.assertGreater(commits, 0)
        self.assertEqual((ids.writeIdHighWaterMark, ids.invalidWriteIds), (commits, []))


class TrinoCases(EndpointTest):
    url: str

    @classmethod
    def catalog_properties(cls):
        return []

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        env = {"SKEP_TRINO_METASTORE": f"thrift://127.0.0.1:{cls.port()}",
               "SKEP_TRINO_CATALOG": "\n".join(["hive.metastore.thrift.client.max-retries=1", *cls.catalog_properties()])}
        cls.url = cls.enterClassContext(running("trino", env=env))["SKEP_TEST_TRINO"]
        run_statement(cls.url, "CREATE SCHEMA d")

    def entries(self, table, below=""):
        return sorted(os.listdir(f"{self.location(table)}{below}"))

    def sql(self, statement):
        return run_statement(self.url, statement)

    def new_table(self, options=", partitioned_by = ARRAY['p']"):
        table = self.new_name()
        self.sql(f"CREATE TABLE {table} (k int, v int, p varchar) WITH (transactional = true{options})")
        return table

    def assert_both_read(self, table, rows):
        self.assertEqual(self.sql(f"SELECT * FROM {table} ORDER BY k"), rows)
        self.assert_rows(table, [dict(zip("kvp", row, strict=True)) for row in rows])

    def test_statements_with_compactions_in_between(self):
        for options in (", partitioned_by = ARRAY['p']", ""):
            table = self.new_table(options)
            self.sql(f"INSERT INTO {table} VALUES (1, 0, 'a'), (2, 0, 'a'), (3, 0, 'b/c')")
            self.sql(f"INSERT INTO {table} VALUES (4, 0, 'a'), (5, 0, 'b/c'), (6, 0, NULL)")
            self.compact(table, "minor")
            self.assertIn(".skep-trash", self.entries(table, "/p=a" if options else ""))
            self.assertEqual(self.sql(f"SELECT count(*) FROM {table}"), [[6]])
            self.sql(f"UPDATE {table} SET v = 1 WHERE k IN (1, 3)")
            self.sql(f"DELETE FROM {table} WHERE k = 2")
            rows = [[1, 1, "a"], [3, 1, "b/c"], [4, 0, "a"], [5, 0, "b/c"], [6, 0, None]]
            self.assert_both_read(table, rows)
            self.compact(table, "minor")
            self.assert_both_read(table, rows)
            self.sql(f"MERGE INTO {table} t USING (VALUES (1, 7), (4, -1), (8, 8)) s(k, v) ON t.k = s.k "
                     "WHEN MATCHED AND s.v < 0 THEN DELETE WHEN MATCHED THEN UPDATE SET v = s.v "
                     "WHEN NOT MATCHED THEN INSERT VALUES (s.k, s.v, 'new')")
            rows = [[1, 7, "a"], [3, 1, "b/c"], [5, 0, "b/c"], [6, 0, None], [8, 8, "new"]]
            self.assert_both_read(table, rows)
            self.compact(table, "major")
            self.assertRegex(" ".join(self.entries(table, "/p=a" if options else "")), r"^.skep-trash base_\w+$")
            self.ctl("sql", f"UPDATE {table} SET v = 9 WHERE k = 3")
            self.sql(f"DELETE FROM {table} WHERE k > 3")
            self.assert_both_read(table, [[1, 7, "a"], [3, 9, "b/c"]])
            self.assertEqual(self.sql(f"SELECT k FROM {table} WHERE p = 'b/c'"), [[3]])

    def test_its_writes_are_versions_and_it_reads_a_rollback(self):
        for options in (", partitioned_by = ARRAY['p']", ""):
            table, states = self.new_table(options), [[]]
            for statement in ("INSERT INTO {} VALUES (1, 0, 'a'), (2, 0, 'b')", "UPDATE {} SET v = 1",
                              "DELETE FROM {} WHERE k = 2", "INSERT INTO {} VALUES (3, 0, 'c')"):
                self.sql(statement.format(table))
                states.append(self.sql(f"SELECT * FROM {table} ORDER BY k"))
            self.compact(table, "major")
            changes = f"SELECT _version, _change_type, k, v FROM table_changes('{table}', 1, 4) ORDER BY 1, 2, 3"
            self.assertEqual(self.ctl("sql", changes, "-o", "csv").split()[1:],
                             ["2,delete,1,0", "2,delete,2,0", "2,insert,1,1", "2,insert,2,1", "3,delete,2,1", "4,insert,3,0"])
            for version in (1, 4, 0, 3, 2):
                self.ctl("sql", f"ALTER TABLE {table} EXECUTE ROLLBACK({version})")
                self.assert_both_read(table, states[version])
            self.sql(f"DELETE FROM {table} WHERE k = 1")
            self.assert_both_read(table, [[2, 1, "b"]])

    def test_create_table_as_select(self):
        for options in (", partitioned_by = ARRAY['p']", ""):
            table = self.new_name()
            self.sql(f"CREATE TABLE {table} WITH (transactional = true{options}) AS "
                     "SELECT k, 0 v, cast(p AS varchar) p FROM (VALUES (1, 'a'), (2, 'a'), (3, 'b')) s(k, p)")
            self.sql(f"UPDATE {table} SET v = 1 WHERE k = 2")
            rows = [[1, 0, "a"], [2, 1, "a"], [3, 0, "b"]]
            self.assert_both_read(table, rows)
            self.compact(table, "major")
            self.assert_both_read(table, rows)

    def test_a_table_is_rebuilt_under_another_name_and_renamed(self):
        for options in ("transactional = true", "format = 'ORC'"):
            table = self.new_name()
            for key in range(3):
                self.sql(f"CREATE TABLE {table}_tmp WITH ({options}, partitioned_by = ARRAY['p']) AS "
                         f"SELECT {key} k, 0 v, CAST('a' AS varchar) p")
                self.sql(f"DROP TABLE IF EXISTS {table}")
                self.sql(f"ALTER TABLE {table}_tmp RENAME TO {table}")
                self.sql(f"INSERT INTO {table} VALUES (9, {key}, 'b')")
                self.assert_both_read(table, [[key, 0, "a"], [9, key, "b"]])

    def test_a_base_without_rows_hides_what_the_cleaner_has_not_removed(self):
        for options in ("", ", bucketed_by = ARRAY['k'], bucket_count = 2"):
            table = self.new_table(options)
            self.ctl("set", "properties", table, "NO_CLEANUP=true")
            self.sql(f"INSERT INTO {table} VALUES (1, 0, 'a'), (2, 0, 'a')")
            self.ctl("truncate", "table", table, "--yes")
            self.assert_both_read(table, [])
            self.sql(f"INSERT INTO {table} VALUES (3, 0, 'a')")
            self.assert_both_read(table, [[3, 0, "a"]])

    def test_it_reads_beside_an_open_overwrite_of_deltas(self):
        for options in ("", ", bucketed_by = ARRAY['k'], bucket_count = 2", ", partitioned_by = ARRAY['p']"):
            table = self.new_table(options)
            self.sql(f"INSERT INTO {table} VALUES (1, 0, 'a'), (2, 0, 'a')")
            with subprocess.Popen([SKEPCTL, "sql", "-q", "-o", "csv", "--no-headers"], env=self.env, text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE) as writer:
                print(f"BEGIN; INSERT OVERWRITE TABLE {table} VALUES (3, 0, 'a'); SELECT 'written';", file=writer.stdin, flush=True)
                self.assertEqual(writer.stdout.readline(), "written\n")
                self.assert_both_read(table, [[1, 0, "a"], [2, 0, "a"]])
                writer.communicate("COMMIT;")
            self.assert_both_read(table, [[3, 0, "a"]])

    def test_every_answer_is_right_while_the_table_is_clustered(self):
        count, table, finished = 60_000, self.new_table(), threading.Event()
        rows = [{"k": k, "v": k * 7919 % count, "p": "ab"[k % 2]} for k in range(count)]
        self.insert(table, rows, "--commit-every", count // 3)
        self.ctl("set", "properties", table, "skep.cluster.by=zorder(k, v)")

        def read(query, answer):
            for queries in itertools.count(1):
                self.assertEqual(self.sql(query), answer)
                if finished.is_set():
                    return queries

        # Each update changes rows that these queries see, but not the answers.
        queries = {f"SELECT count(*), count(DISTINCT k), sum(abs(v)) FROM {table}": [[count, count, count * (count - 1) // 2]],
                   f"SELECT abs(v) FROM {table} WHERE k BETWEEN 500 AND 509 ORDER BY k": [[row["v"]] for row in rows[500:510]]}
        with ThreadPoolExecutor(3) as pool:
            readers = [pool.submit(read, *one) for one in queries.items()]
            try:
                for step in range(2):
                    sort = pool.submit(self.ctl, "compact", table, "--type", "rebalance", "--wait")
                    self.sql(f"UPDATE {table} SET v = -v WHERE k % 100 = {step}")
                    sort.result()
                self.compact(table, "rebalance", "--file-size", "64KiB")
            finally:
                finished.set()
            self.assertGreater(sum(reader.result() for reader in readers), 4)
        self.assertGreater(self.sql(f'SELECT count(DISTINCT "$path") FROM {table}')[0][0], 2)
        with self.assertRaisesRegex(TrinoError, "would lose the deletes"):
            self.sql(f"DELETE FROM {table} WHERE v <= 0")
        self.ctl("sql", f"DELETE FROM {table} WHERE v <= 0")
        self.assertEqual(self.sql(f"SELECT count(*) FROM {table}"), [[count - count // 50]])

    def test_concurrent_updates_lose_no_row_while_skep_compacts_and_cleans(self):
        table = self.new_table()
        self.sql(f"INSERT INTO {table} SELECT k, 0, cast(k % 2 AS varchar) FROM UNNEST(sequence(1, 1000)) s(k)")
        finished, conflicts = threading.Event(), []
        base_cleaned = "Failed to read .*/_metadata_acid"  # Trino opens it in replaced bases too

        def update():
            for _ in range(4):
                while True:
                    try:
                        self.sql(f"UPDATE {table} SET v = v + 1")
                        break
                    except TrinoError as error:
                        self.assertRegex(str(error), f"WRITE_CONFLICT|TXN_ABORTED|{base_cleaned}")
                        conflicts.append(error)

        def read():
            while not finished.is_set():
                try:
                    self.assertEqual(self.sql(f"SELECT count(*), count(DISTINCT k), max(v) - min(v) FROM {table}"),
                                     [[1000, 1000, 0]])
                except TrinoError as error:
                    self.assertRegex(str(error), base_cleaned)

        def compact():
            for kind in itertools.cycle(("minor", "minor", "minor", "major")):
                if finished.wait(0.5):
                    return
                self.try_ctl("compact", table, "--type", kind, "--wait")

        with ThreadPoolExecutor(4) as pool:
            others = [pool.submit(read), pool.submit(compact)]
            try:
                for writer in [pool.submit(update) for _ in range(2)]:
                    writer.result()
            finally:
                finished.set()
            for other in others:
                other.result()
        self.assertTrue(conflicts)
        self.assertIn("succeeded", self.ctl("show", "compactions", table))
        self.assert_both_read(table, [[k, 8, str(k % 2)] for k in range(1, 1001)])


class Local(TrinoCases, LayoutTest):
    def test_catalog(self):
        table, renamed = self.new_table(), self.new_name()
        self.sql(f"INSERT INTO {table} VALUES (1, 1, 'a')")
        self.sql(f"COMMENT ON TABLE {table} IS 'orders'")
        self.sql(f"ALTER TABLE {table} RENAME TO {renamed}")
        self.assertIn(["d"], self.sql("SHOW SCHEMAS"))
        self.assertIn([renamed.split(".")[1]], self.sql("SHOW TABLES FROM d"))
        self.assertIn("COMMENT 'orders'", self.sql(f"SHOW CREATE TABLE {renamed}")[0][0])
        self.assert_both_read(renamed, [[1, 1, "a"]])
        self.sql(f"ALTER TABLE {renamed} ADD COLUMN n int")
        self.sql(f"INSERT INTO {renamed} VALUES (2, 2, 5, 'a')")
        self.assertEqual(self.sql(f"SELECT k, n FROM {renamed} ORDER BY k"), [[1, None], [2, 5]])
        self.sql(f"DROP TABLE {renamed}")
        self.sql(f"CREATE TABLE {table} (k int) WITH (transactional = true)")
        self.sql(f"ALTER TABLE {table} RENAME TO {renamed}")
        run_statement(self.url, f"CREATE TABLE {table} (k int) WITH (transactional = true)",
                      "hive.delegate_transactional_managed_table_location_to_metastore=true")
        self.sql(f"INSERT INTO {table} VALUES 1")
        self.assertEqual((self.read(table), self.read(renamed)), ([{"k": 1}], []))

    def test_it_writes_beside_a_stream(self):
        table = self.new_table()
        with streaming(self, table, "today") as streamed:
            self.sql(f"INSERT INTO {table} VALUES (1, 0, 'old'), (2, 0, 'old'), (3, 0, 'today')")
            self.sql(f"UPDATE {table} SET v = 1 WHERE k = 1")
            self.sql(f"DELETE FROM {table} WHERE k = 2")
            self.sql(f"UPDATE {table} SET v = 2 WHERE k = 3")
            self.ctl("sql", f"UPDATE {table} SET v = v + 5 WHERE p = 'old'")
        self.assert_both_read(table, [[1, 6, "old"], [3, 2, "today"], *streamed])

    def test_it_reads_a_replica_and_writes_it_once_promoted(self):
        site = type("Source", (DaemonTest,), {})
        self.addCleanup(site.doClassCleanups)
        site.setUpClass()
        source, table = site(), self.new_name()
        source.ctl("sql", f"CREATE DATABASE d; CREATE TABLE {table} (k int, v int) PARTITIONED BY (p string)")
        for statement, compaction in (("INSERT INTO {} VALUES (1, 0, 'a'), (2, 0, 'a'), (3, 0, 'b')", ""),
                                      ("UPDATE {} SET v = 1 WHERE k = 1", "minor"),
                                      ("INSERT INTO {} VALUES (4, 0, 'a')", "major"),
                                      ("DELETE FROM {} WHERE k = 2", "rebalance"),
                                      ("ALTER TABLE {} DROP PARTITION (p = 'b')", "")):
            source.ctl("sql", statement.format(table))
            if compaction:
                source.compact(f"{table}/p=a", compaction)
            source.ctl("replicate", table, "--to", self.env["SKEP_ENDPOINT"])
            self.assert_both_read(table, sorted(list(row.values()) for row in source.read(table)))
        with self.assertRaisesRegex(TrinoError, "it is a replica"):
            self.sql(f"DELETE FROM {table} WHERE k = 4")
        # Trino leaves that transaction open, which would hold up the cleaner in other tests.
        client = self.connect()
        for txn in client.get_open_txns_info().open_txns:
            if txn.state == hive.TxnState.OPEN:
                client.commit_txn(hive.CommitTxnRequest(txn.id))
        self.ctl("promote", table, "--yes")
        self.sql(f"DELETE FROM {table} WHERE k = 4")
        self.assert_both_read(table, [[1, 1, "a"]])

    def test_a_dropped_partition_is_written_again(self):
        table = self.new_table()
        self.ctl("set", "properties", table, "NO_CLEANUP=true")
        self.sql(f"INSERT INTO {table} VALUES (1, 0, 'a')")
        self.ctl("drop", "partition", f"{table}/p=a", "--yes")
        self.sql(f"INSERT INTO {table} VALUES (2, 0, 'a')")
        self.assert_both_read(table, [[2, 0, "a"]])

    def test_an_aborted_write_is_not_read(self):
        table, client = self.new_table(), self.connect()
        self.sql(f"INSERT INTO {table} VALUES (1, 0, 'a')")
        txn = self.open(client)
        client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(*table.split("."), [txn]))
        partition = self.location(table) / "p=a"
        shutil.copytree(next(partition.glob("delta_*")), partition / "delta_0000002_0000002_0000")
        self.assert_both_read(table, [[1, 0, "a"]])
        client.abort_txn(hive.AbortTxnRequest(txn))
        wait_for(lambda: not (partition / "delta_0000002_0000002_0000").exists(), "the sweeper")
        self.assert_both_read(table, [[1, 0, "a"]])

    def assert_refused(self, cause, statement):
        with self.assertRaisesRegex(TrinoError, cause):
            self.sql(statement)

    def test_hive4_deletes_are_refused_until_they_are_compacted(self):
        table = self.hive4_table(manual=True)
        for statement in (f"SELECT * FROM {table}", f"UPDATE {table} SET k = k + 1",
                          f"SELECT k FROM {table} WHERE p = 2 UNION ALL SELECT k FROM {table} WHERE p = 1",
                          f"SELECT k FROM {table} WHERE p = 1 UNION ALL SELECT k FROM {table} WHERE p = 2"):
            self.assert_refused("attempt suffix", statement)
        self.assertEqual(self.sql(f"SELECT k FROM {table} WHERE p = 2 ORDER BY k"), [[1], [2]])
        self.sql(f"INSERT INTO {table} VALUES (3, 1)")
        self.ctl("set", "properties", table, "NO_AUTO_COMPACTION=false")
        self.assertEqual(self.when_served(f"SELECT k FROM {table} WHERE p = 1 ORDER BY k"), [[1], [3]])

    def when_served(self, statement):
        for _ in range(60):
            try:
                return self.sql(statement)
            except TrinoError as error:
                self.assertIn("after compaction", str(error))
        return self.fail("still refused")

    def test_a_batch_is_never_read_with_uncommitted_rows(self):
        client = self.connect()
        table, txns = self.open_batch(client)
        query = f"SELECT k FROM {table} ORDER BY k"
        self.assertEqual(self.sql(query), [])
        client.commit_txn(hive.CommitTxnRequest(txns[0]))
        self.assert_refused("a stream's batch", query)
        client.abort_txn(hive.AbortTxnRequest(txns[1]))
        client.commit_txn(hive.CommitTxnRequest(txns[2]))
        self.assertEqual(self.when_served(query), [[1], [3]])

    def test_an_iceberg_table_gets_a_column_and_each_insert_counts_once(self):
        table = f"iceberg.{self.new_name()}"
        self.sql(f"CREATE TABLE {table} (k int)")
        self.sql(f"INSERT INTO {table} VALUES 1")
        self.sql(f"ALTER TABLE {table} ADD COLUMN n int")
        self.sql(f"INSERT INTO {table} VALUES (2, 2)")
        self.sql(f"ALTER TABLE {table} RENAME COLUMN n TO m")
        self.sql(f"INSERT INTO {table} VALUES (3, 3)")
        self.assertEqual(self.sql(f"SELECT k, m FROM {table} ORDER BY k"), [[1, None], [2, 2], [3, 3]])


class OnHdfs(RemoteTest, TrinoCases):
    @classmethod
    def open_warehouse(cls):
        return cls.enterClassContext(hdfs_warehouse(real=True))


class OnS3(RemoteTest, TrinoCases):
    @classmethod
    def open_warehouse(cls):
        return cls.enterClassContext(s3_warehouse(real=True))

    @classmethod
    def catalog_properties(cls):
        return s3_properties(cls.env)


del TrinoCases
