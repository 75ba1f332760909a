"""Streams, compaction, the catalog and listings."""

import contextlib
import functools
import pickle
import signal
import threading
import tomllib
import unittest
from pathlib import Path
from unittest import mock

import pyarrow as pa
import skep

from tests.support.harness import wait_for
from tests.support.paths import ROOT
from tests.support.python.package_test import PackageTest


def keys(*values):
    return pa.table({"k": values})


class Streams(PackageTest):
    def test_commits_share_files_and_the_last_is_implicit(self):
        table = self.table({"k": "int"})
        with self.session.stream(table) as stream:
            for key in range(20):
                stream.insert(keys(key))
                stream.commit()
            stream.idle()
            stream.insert(keys(-1))
            stream.abort()
            stream.insert(keys(20))
            self.assertEqual(self.values(table), list(range(20)))
        self.assertEqual(self.values(table), list(range(21)))
        self.assertLess(len(list(self.location(table).glob("delta_*"))), 10)
        self.assertEqual(self.session.transactions(table), [])
        self.assertRaisesRegex(skep.Error, "closed", stream.insert, keys(1))

    def test_resumes_from_the_committed_position(self):
        table = self.table({"k": "int"})
        with self.assertRaisesRegex(skep.Error, "need commit"), self.session.stream(table, source="s") as old:
            self.assertIsNone(old.position)
            old.insert(keys(1))
            old.commit("offset 1")
            old.insert(keys(2))
        with self.session.stream(table, source="s") as new, self.session.stream(table, source="s") as rival:
            self.assertEqual(new.position, "offset 1")
            new.insert(keys(2))
            new.commit("offset 2")
            rival.insert(keys(2))
            self.assertRaises(skep.ConflictError, rival.commit, "offset 2")
        self.assertEqual(self.values(table), [1, 2])

    def test_the_daemon_commits_no_position_that_a_restore_has_put_in_doubt(self):
        table = self.table({"k": "int"})
        self.ctl("set", "properties", table, "_meta.restored_writes=1")
        with self.assertRaisesRegex(skep.Error, "--unset _meta.restored_writes"), self.session.stream(table, source="s") as stream:
            stream.insert(keys(1))
            stream.commit("offset 1")
        self.assertEqual(self.values(table), [])

    def test_outlasts_a_crash_of_the_daemon(self):
        table = self.table({"k": "int"})
        with skep.connect(self.env["SKEP_ENDPOINT"], timeout=120, lock_timeout=0.5) as session, \
                session.stream(table) as stream:
            for step in (lambda: stream.insert(keys(1)), stream.commit):
                self.daemon.kill()
                self.daemon.wait()
                restart = threading.Timer(1, self.start_daemon)
                restart.start()
                try:
                    step()
                finally:
                    restart.join()
        self.assertEqual(self.values(table), [1])

    def test_error_discards_the_uncommitted_rows(self):
        table = self.table({"k": "int"})
        with self.session.stream(table) as stream:
            stream.insert(keys(1))
            self.assertRaises(skep.InvalidArgumentError, stream.insert, keys(1.5))
            stream.insert(keys(2))
        self.assertEqual(self.values(table), [2])


class Compaction(PackageTest):
    def test_compacts_one_partition_or_all(self):
        table = self.table({"k": "int", "p": "int"}, partition_by=["p"])
        for key in range(3):
            self.append(table, {"k": [key, key], "p": [1, 2]})
        [minor] = self.session.compact(table, "minor", partition="p=1")
        self.assertEqual((minor.table, minor.partition, minor.kind), (table, "p=1", "minor"))
        wait_for(lambda: self.session.compaction(minor.id).state == "succeeded", "the cleaner")
        self.append(table, {"k": [3], "p": [1]})
        major = self.session.compact(table)
        self.assertEqual([item.partition for item in major], ["p=1", "p=2"])
        self.assertEqual(len(list(self.location(table).glob("p=*/base_*"))), 2)
        self.assertEqual([item.id for item in self.session.compactions(table)], [item.id for item in [minor, *major]])
        self.assertEqual(self.values(table), [0, 0, 1, 1, 2, 2, 3])

    def test_a_compaction_that_keeps_its_inputs_is_not_an_error(self):
        table = self.table({"k": "int"}, properties={"NO_CLEANUP": "true"})
        for key in range(2):
            self.append(table, {"k": [key]})
        [major] = self.session.compact(table)
        self.assertTrue(major.published)

    def test_nothing_to_do_is_not_an_error(self):
        self.assertTrue(self.session.compact(self.table({"k": "int"}))[0].nothing_to_do)

    def test_failure_is_an_error(self):
        table = self.table({"k": "int"}, {"k": [1]})
        self.append(table, {"k": [2]})
        next(self.location(table).glob("delta_*/bucket_*")).write_bytes(b"not ORC")
        self.assertRaisesRegex(skep.CompactionError, "bucket_0", self.session.compact, table)

    def test_waiting_is_optional_and_can_time_out(self):
        table = self.table({"k": "int"}, {"k": [1]}, properties={"hive.compactor.worker.pool": "unserved"})
        self.assertEqual(self.session.compact(table, wait=False)[0].state, "initiated")
        self.assertRaisesRegex(skep.TemporaryError, "still initiated", self.session.compact, table, timeout=0.05)

    def test_a_queued_compaction_is_not_taken_for_the_one_that_was_asked_for(self):
        table = self.table({"k": "int"}, {"k": [1]}, properties={"hive.compactor.worker.pool": "late"})
        self.append(table, {"k": [2]})
        with self.session.transaction() as txn:
            txn.delete(table, where=[("k", "=", 1)])
        [minor] = self.session.compact(table, "minor", wait=False)
        self.assertEqual(self.session.compact(table, "minor", wait=False), [minor])
        for options in ({"wait": False}, {"timeout": 0}):
            with self.assertRaisesRegex(skep.TemporaryError, f"no major .* the minor compaction {minor.id} is still initiated"):
                self.session.compact(table, **options)
        start_worker = functools.cache(lambda: self.start_remote_worker("--pool", "late"))
        # The worker starts only when the call has met the minor compaction.
        with mock.patch("skep._session.time", monotonic=lambda: start_worker() and 0):
            [major] = self.session.compact(table)
        self.assertEqual((major.kind, major.published, self.session.compaction(minor.id).published), ("major", True, True))


class Catalog(PackageTest):
    def test_create_list_and_drop(self):
        table = self.session.create_table("shop.items", {"k": "int", "p": "string"}, partition_by=["p"],
                                          bucket_by=["k"], buckets=2, properties={"owner": "ann"})
        self.assertEqual((table.kind, table.format, table.partition_by, table.bucket_by, table.buckets),
                         ("full_acid", "orc", ["p"], ["k"], 2))
        self.assertEqual(table.properties["owner"], "ann")
        self.append(table.name, {"k": [1], "p": ["a/b"]})
        self.assertEqual(self.session.tables("shop"), [table])
        self.assertIn(table, self.session.tables())
        self.assertIn(skep.DatabaseInfo("shop", "", 1), self.session.databases())
        self.assertEqual(self.session.partitions(table.name), ["p=a%2Fb"])
        self.assertRaises(skep.AlreadyExistsError, self.session.create_table, table.name, {"k": "int"})
        self.session.drop_table(table.name, purge=True)
        self.assertEqual(self.session.tables("shop"), [])
        wait_for(lambda: not Path(table.location).exists(), "the purge")

    def test_transactions_and_locks(self):
        table = self.table({"k": "int"})
        with skep.connect(self.session.endpoint, user="ann", agent="etl") as session, session.transaction() as txn:
            txn.insert(table, keys(1))
            [listed], [lock] = self.session.transactions(), self.session.locks()
        self.assertEqual((listed.id, listed.user, listed.agent, listed.tables), (txn.id, "ann", "etl", [table]))
        self.assertEqual((lock.transaction_id, lock.table, lock.mode, lock.state, lock.blocked_by),
                         (txn.id, table, "shared_write", "acquired", None))
        self.assertRaisesRegex(skep.Error, "closed", session.tables)

    def test_errors_carry_their_details_through_pickle(self):
        with self.assertRaises(skep.NotFoundError) as caught:
            self.session.drop_table("d.absent")
        copy = pickle.loads(pickle.dumps(caught.exception))
        self.assertEqual((type(copy), copy.reason, copy.metadata["table"]),
                         (skep.NotFoundError, "NO_SUCH_TABLE", "d.absent"))
        self.assertRaises(skep.InvalidArgumentError, self.session.table, "a.b.c")

    def test_absent_server_is_a_temporary_error(self):
        with skep.connect(f"unix:{self.home}/absent", timeout=0.1) as session:
            self.assertRaises(skep.TemporaryError, session.tables)


class Packaging(unittest.TestCase):
    def test_versions_agree(self):
        root = ROOT
        settings = tomllib.loads((root / "pyproject.toml").read_text())
        self.assertEqual(settings["project"]["version"], skep.__version__)
        pins = {pin for pin in settings["build-system"]["requires"] if not pin.startswith("scikit-build-core")}
        self.assertLessEqual(pins, set((root / "deploy/python.txt").read_text().split()))
        self.assertIn((root / "deploy/pyarrow.txt").read_text().split()[0], pins)


class Credentials(PackageTest):
    @classmethod
    def skepd_command(cls):
        (cls.home / "tokens").touch()
        return [*super().skepd_command(), "--auth.enabled", "true", "--auth.token-file", cls.home / "tokens"]

    def replace_tokens(self, client_file):
        """Revokes all tokens and issues one."""
        (self.home / "tokens").write_text("")
        client_file.write_text(self.ctl("token", "create", "etl", "--role", "writer", "--file", "tokens"))
        self.daemon.send_signal(signal.SIGHUP)
        wait_for(lambda: self.try_ctl("status", "--token-file", client_file).returncode == 0, "the reload")

    def test_a_session_follows_its_token_file_and_fails_clearly_once_revoked(self):
        table, token = self.table({"k": "int"}), self.home / "etl.token"
        self.replace_tokens(token)
        with skep.connect(self.env["SKEP_ENDPOINT"], token_file=token) as session:
            txn = session.transaction()
            txn.insert(table, keys(1))
            self.assertIn("etl", self.ctl("show", "transactions"))
            self.replace_tokens(token)

            def accepted():
                with contextlib.suppress(skep.AccessDeniedError):
                    return session.table(table)

            wait_for(accepted, "the client to read its token file")
            txn.commit()
            self.assertEqual(self.values(table), [1])
            self.replace_tokens(self.home / "other.token")
            with self.assertRaisesRegex(skep.AccessDeniedError, "token is not known"):
                session.transaction()


class Cache(PackageTest):
    def test_a_session_keeps_what_it_reads_again(self):
        table = self.table({"k": "bigint"}, {"k": [1, 2, 3]})
        for size, hits in ((1 << 20, 2), (0, 0)):
            with skep.connect(self.env["SKEP_ENDPOINT"], cache_bytes=size) as session, session.transaction() as txn:
                for _ in range(3):
                    self.assertEqual(txn.read(table).to_arrow()["k"].to_pylist(), [1, 2, 3])
                txn.delete(table, where=[("k", "=", 2)])
                self.assertEqual(txn.read(table).to_arrow()["k"].to_pylist(), [1, 3])
                self.assertEqual(session.cache_stats().hits, hits)
                txn.abort()

    def test_a_change_by_row_id_keeps_the_tails_of_files(self):
        table = self.table({"k": "bigint"}, {"k": [1, 2, 3]})
        with self.session.transaction(read_only=True) as txn:
            row = txn.read(table, where=[("k", "=", 2)], row_ids=True).to_arrow()
        with skep.connect(self.env["SKEP_ENDPOINT"]) as session:
            with session.transaction() as txn:
                txn.update_rows(table, row.set_column(0, "k", pa.array([20])))
            self.assertGreater(session.cache_stats().bytes, 0)
        self.assertEqual(self.values(table), [1, 3, 20])
