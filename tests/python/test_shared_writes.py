"""Writes by several tasks, as Spark makes them, without Spark."""

import contextlib

import pyarrow as pa
import skep
from harness import wait_for
from package_test import PackageTest
from skep import _native

LAYOUTS: list[dict] = [{}, {"partition_by": ["p"]}, {"bucket_by": ["k"], "buckets": 3},
                       {"bucket_by": ["k"], "buckets": 2, "partition_by": ["p"]}]


def run_task(ticket, task, keys):
    with contextlib.closing(_native.open_task(ticket, task)) as writer:
        writer.insert(pa.record_batch({"k": pa.array(keys, pa.int32()), "p": [str(key % 2) for key in keys]}))
        return writer.finish()


def write_in_tasks(session, table, tasks, overwrite=False):
    """`tasks` maps numbers to keys. Each has a second attempt, which is not used."""
    kind = _native.WriteKind.OVERWRITE if overwrite else _native.WriteKind.INSERT
    with session.transaction() as txn, contextlib.closing(_native.open_shared_write(txn._native, table, kind)) as write:
        results = [run_task(write.ticket(), task, keys) for task, keys in list(tasks.items()) * 2]
        write.finish(results[:len(tasks)], overwrite)


class SharedWrites(PackageTest):
    def test_every_layout_takes_appends_overwrites_and_later_changes(self):
        for options in [{**layout, "format": name} for layout in LAYOUTS for name in ("orc", "parquet")]:
            with self.subTest(options):
                table = self.table({"k": "int", "p": "string"}, **options)
                last = 4095 if "buckets" in options else 4096  # 4096 shares a bucket with task 0
                write_in_tasks(self.session, table, {0: range(10), 1: [], last: range(10, 20)})
                self.assertEqual(self.values(table), list(range(20)))
                write_in_tasks(self.session, table, {last: range(0, 20, 2), 0: range(20, 40, 2)}, overwrite=True)
                expected = list(range(0, 40, 2))
                if options["format"] == "orc":
                    self.ctl("sql", f"DELETE FROM {table} WHERE k IN (0, 38)")
                    expected = expected[1:-1]
                    self.ctl("check", self.location(table))
                self.assertEqual(self.values(table), expected)
                self.compact(table, "major")
                self.assertEqual(self.values(table), expected)
                self.assertEqual(list(self.location(table).glob(".skep-tmp-*")), [])

    def test_tasks_enforce_constraints(self):
        table = self.new_name()
        self.ctl("sql", f"CREATE DATABASE IF NOT EXISTS d; "
                        f"CREATE TABLE {table} (k INT CHECK (k < 5), p STRING, u STRING DEFAULT 'none')")
        self.assertRaisesRegex(skep.Error, "violates", write_in_tasks, self.session, table, {0: [1], 1: [5]})
        write_in_tasks(self.session, table, {0: [1]})
        self.assert_rows(table, [{"k": 1, "p": "1", "u": "none"}])

    def test_doubtful_results_are_refused(self):
        table = self.table({"k": "int", "p": "string"})

        def lose_file(ticket):
            result = run_task(ticket, 0, [1])
            next(self.location(table).rglob("bucket_00000")).unlink()
            return [result]

        for message, make_results in {"two results": lambda ticket: [run_task(ticket, 0, [1]) for _ in range(2)],
                                      "one version": lambda ticket: [run_task(ticket, 0, [1]).replace("bucket", "b")],
                                      "same mounts": lose_file}.items():
            with self.subTest(message), self.assertRaisesRegex(skep.Error, message), self.session.transaction() as txn:
                write = _native.open_shared_write(txn._native, table, _native.WriteKind.INSERT)
                with contextlib.closing(write):
                    ticket = write.ticket()
                    write.finish(make_results(ticket), False)
        self.assertRaisesRegex(skep.Error, "the write has ended", run_task, ticket, 0, [1])
        self.assertEqual(self.values(table), [])

    def test_the_server_removes_the_files_of_a_dead_driver(self):
        table = self.table({"k": "int", "p": "string"}, partition_by=["p"])
        driver = self.start_python("""
            import sys, time, skep
            txn = skep.connect().transaction()
            write = skep._native.open_shared_write(txn._native, sys.argv[1], skep._native.WriteKind.INSERT)
            print(txn.id, write.ticket(), flush=True)
            time.sleep(50)""", table)
        txn, ticket = driver.stdout.readline().split(" ", 1)
        run_task(ticket, 0, [1, 2])
        driver.kill()
        self.assertEqual(len(list(self.location(table).rglob("bucket_00000"))), 2)
        self.ctl("abort", "transactions", txn, "--yes")
        wait_for(lambda: not list(self.location(table).iterdir()), "the sweeper")
