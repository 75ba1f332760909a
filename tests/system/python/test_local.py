"""skep.open_warehouse starts one daemon for a directory, and leaves none behind."""

import contextlib
import os
import random
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import skep
import skep.dbapi

from tests.support.harness import SKEPCTL, SKEPD, wait_for


def values(session):
    return sorted(session.sql("SELECT k FROM t").to_arrow()["k"].to_pylist())


class Local(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.path = self.home / "lake"
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{Path(SKEPD).parent}:{os.environ['PATH']}", SKEP_STORE_URL="another's"))
        self.addCleanup(wait_for, lambda: not self.daemons(), "the end of the daemon")

    def daemons(self):
        found = []
        for file in Path("/proc").glob("[0-9]*/cmdline"):
            with contextlib.suppress(OSError):
                words = file.read_bytes().split(b"\0")
                if b"--config" in words and bytes(self.home) in words[-2]:
                    found.append(int(file.parent.name))
        return found

    def create(self):
        session = skep.open_warehouse(self.path)
        session.sql("CREATE TABLE t AS SELECT 0 AS k")
        return session

    def test_a_directory_with_hidden_files_opens_by_the_db_api(self):
        self.path.mkdir()
        (self.path / ".gitkeep").touch()
        with self.create() as session:
            connections = [skep.dbapi.connect(place) for place in (self.path, str(self.path))]
            with session.transaction(read_only=True) as txn:
                self.assertEqual(str(rows := txn.read("default.t")), "k\n-\n0\n(1 row)")
            self.assertEqual(str(rows), "<skep.Rows k>")
        for connection in connections:
            with connection:
                self.assertEqual(connection.cursor().execute("SELECT k FROM t").fetchall(), [(0,)])

    def test_sessions_come_and_go_in_any_order(self):
        self.path = self.home / ("é, \"x\" #1" + "y" * 100)
        self.create().close()
        self.assertEqual(self.daemons(), [])

        def insert(k):
            with skep.open_warehouse(self.path) as session:
                session.sql("INSERT INTO t VALUES (?)", [k])
                self.assertEqual(len(self.daemons()), 1)

        count = 200 if os.environ.get("SKEP_TEST_ALL_SEEDS") else 6
        with ThreadPoolExecutor(random.randint(2, 4)) as pool:
            list(pool.map(insert, range(1, count)))
        with skep.open_warehouse(self.path) as session:
            self.assertEqual(values(session), list(range(count)))

    def test_any_process_may_be_killed(self):
        script = "import skep, sys; skep.open_warehouse(sys.argv[1]); print(flush=True); input()"
        with subprocess.Popen([sys.executable, "-c", script, self.path], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as first:
            first.stdout.readline()
            [daemon] = self.daemons()
            session = self.enterContext(self.create())
            first.kill()
        self.assertEqual((values(session), self.daemons()), ([0], [daemon]))
        os.kill(daemon, signal.SIGKILL)
        wait_for(lambda: set(self.daemons()) - {daemon}, "the next daemon")
        self.assertEqual(values(session), [0])
        [holder] = skep._local.LocalWarehouse._open
        holder.kill()
        wait_for(lambda: not self.daemons(), "the end of the daemon")
        with skep.open_warehouse(self.path) as again:
            self.assertEqual(values(again), [0])

    def test_an_open_warehouse_is_removed_and_made_again(self):
        old = self.create()
        shutil.rmtree(self.path)
        with self.create():
            old.close()
            wait_for(lambda: len(self.daemons()) == 1, "the end of the first daemon")
            with skep.open_warehouse(self.path) as session:
                session.sql("INSERT INTO t VALUES (1)")
        with skep.open_warehouse(self.path) as session:
            self.assertEqual(values(session), [0, 1])

    def fill(self):
        """With a path in every part of the store."""
        (settings := self.path / "skep-store/conf.d").mkdir(parents=True)
        (settings / "own.toml").write_text("cleaner.interval = '100ms'")  # for which `erase` waits
        with self.create() as session:
            for statement in ("INSERT INTO t VALUES (1)", "ALTER TABLE t COMPACT 'major' AND WAIT", "CREATE TABLE gone AS SELECT 5 AS k",
                              "DROP TABLE gone", "CREATE EXTERNAL TABLE e (k int) PARTITIONED BY (p int)",
                              f"ALTER TABLE e ADD PARTITION (p = 1) LOCATION '{self.path}/warehouse/own'", "INSERT INTO e VALUES (7, 1)"):
                session.sql(statement)

    def contents(self, directory):
        return {file: hash(file.read_bytes()) for file in directory.rglob("*") if file.is_file()}

    def ctl(self, directory, *arguments, code=0, **options):
        done = subprocess.run([SKEPCTL, "-e", directory, *arguments], capture_output=True, text=True, check=False, timeout=60, **options)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def use_everything(self, directory):
        with skep.open_warehouse(directory) as session:
            self.assertEqual(session.sql("SELECT k FROM t FOR SYSTEM_VERSION AS OF 1 UNION ALL SELECT k FROM e ORDER BY k").to_arrow()[0]
                             .to_pylist(), [0, 7])
            for statement in ("UNDROP TABLE gone", "INSERT INTO t SELECT k FROM gone", "ALTER TABLE t COMPACT 'major' AND WAIT",
                              "INSERT OVERWRITE TABLE e VALUES (8, 1)", "CREATE TABLE more AS SELECT 1 AS k", "DROP TABLE gone PURGE"):
                session.sql(statement)
            self.ctl(directory, "erase", "default.t", "--where", "k = 1", "--yes")
            self.assertEqual(values(session), [0, 5])
            self.ctl(directory, "backup")
            self.ctl(directory, "doctor")

    def test_it_opens_after_a_move(self):
        self.fill()
        self.use_everything(moved := self.path.rename(self.home / "moved"))
        self.assertEqual(list(self.home.iterdir()), [moved])

    def test_a_copy_never_touches_the_original(self):
        self.fill()
        for place in self.home / "lake2", self.path / ".inside":
            copy = shutil.copytree(self.path, place, ignore=shutil.ignore_patterns(".inside"))
            before = self.contents(self.path / "warehouse") | self.contents(self.path / "skep-store")
            self.use_everything(copy)
            self.assertEqual(self.contents(self.path / "warehouse") | self.contents(self.path / "skep-store"), before)
        self.use_everything(self.path)

    def test_a_copy_shares_no_other_directory(self):
        (settings := self.path / "skep-store/conf.d").mkdir(parents=True)
        (self.home / "disk").mkdir()
        (settings / "own.toml").write_text(f"warehouse.roots = ['{self.home}/disk']")
        self.create().close()
        copy = shutil.copytree(self.path, self.home / "copy")
        self.assertRaisesRegex(skep.InvalidArgumentError, "share one of warehouse.roots", skep.open_warehouse, copy)
        shutil.rmtree(copy / "skep-store/conf.d")
        self.assertRaisesRegex(skep.InvalidArgumentError, "share the directory of default.t", skep.open_warehouse, copy)
        with skep.open_warehouse(self.path.rename(self.home / "moved")) as session:
            self.assertEqual(values(session), [0])

    def test_a_read_only_directory_can_be_read(self):
        self.fill()
        moved = self.path.rename(self.home / "moved")
        before = self.contents(moved)
        subprocess.run(["chmod", "-R", "a+rX,a-w", moved], check=True)
        self.addCleanup(subprocess.run, ["chmod", "-R", "u+w", moved], check=True)
        (scratch := self.home / "tmp").mkdir()
        # Root would ignore the permissions.
        plain_user = ["setpriv", "--bounding-set=-dac_override"] if os.geteuid() == 0 else []
        done = subprocess.run([*plain_user, SKEPCTL, "-e", moved, "sql", "-o", "hive", "--continue-on-error",
                               "SELECT sum(k) FROM t; SELECT k FROM e; INSERT INTO t VALUES (2); CREATE VIEW v AS SELECT 1; DROP TABLE t"],
                              env=os.environ | {"TMPDIR": str(scratch)}, capture_output=True, text=True, check=False)
        self.assertEqual((done.stdout, done.stderr.count("read-only directory")), ("1\n7\n", 3), done.stderr)
        self.assertEqual((self.contents(moved), list(scratch.iterdir())), (before, []))

    def test_skepctl_says_why_a_table_is_missing_in_a_mistyped_directory(self):
        self.assertIn("./lkae did not exist", self.ctl("./lkae", "read", "default.t", code=3, cwd=self.home))
        self.assertIn("./DIRECTORY", self.ctl("lake", "read", "default.t", code=1, cwd=self.home))

    def test_the_advice_of_an_error_reaches_the_warehouse(self):
        with self.create() as session, self.assertRaises(skep.NotFoundError) as raised:
            session.read("absent")
        _, *arguments = shlex.split(str(raised.exception).split("`")[1])
        self.assertRegex(subprocess.check_output([SKEPCTL, *arguments], text=True), r"default\b.*\bt\b")

    def test_a_new_warehouse_is_healthy_without_a_backup(self):
        self.create().close()
        done = subprocess.run([SKEPCTL, "-e", self.path, "doctor"], capture_output=True, text=True, check=True)
        self.assertIn("note: the store has no backup", done.stderr)

    def test_skepctl_opens_a_directory(self):
        self.ctl("./lake", "ingest", "default.t", "--create", input="k\n4\n", cwd=self.home)
        self.assertEqual(self.daemons(), [])
        with skep.open_warehouse(self.path) as session:
            self.ctl("lake", "sql", "INSERT INTO t VALUES (5)", cwd=self.home)
            self.assertEqual(values(session), [4, 5])
            self.assertIn("while it was open", self.ctl(moved := self.path.rename(self.home / "moved"), "status", code=1))
            moved.rename(self.path)
        self.assertIn("has files, but no skep-store", self.ctl(self.home, "status", code=1))

    def test_a_pool_of_workers(self):
        self.create().close()
        (script := self.home / "pool.py").write_text("""if True:
            import multiprocessing, sys, skep
            def count(_):
                with skep.open_warehouse(sys.argv[1]) as session:
                    return len(session.sql("SELECT * FROM t").to_arrow())
            def in_pool(method):
                with multiprocessing.get_context(method).Pool(2) as pool:
                    return pool.map(count, range(2))
            if __name__ == "__main__":
                print(in_pool("fork"), count(0))
                try:
                    in_pool("fork")
                except skep.Error as error:
                    print(in_pool(str(error).split('"')[1]))
            """)
        self.assertEqual(subprocess.check_output([sys.executable, "-W", "ignore", script, self.path], text=True), "[1, 1] 1\n[1, 1]\n")

    def test_refusals(self):
        self.create().close()
        copy = shutil.copytree(self.path, self.home / "copy")
        shutil.rmtree(self.path / "skep-store")
        self.assertRaisesRegex(skep.InvalidArgumentError, "has files, but no skep-store", skep.open_warehouse, self.path)
        (copy / "skep-store").rename(self.path / "skep-store")
        settings = self.path / "skep-store/conf.d/own.toml"
        settings.parent.mkdir()
        settings.write_text("txn.timeout = 'soon'")
        self.assertRaisesRegex(skep.Error, "(?s)did not start.*own.toml", skep.open_warehouse, self.path)
        self.assertRaisesRegex(skep.InvalidArgumentError, "File exists", skep.open_warehouse, settings)
        self.assertRaisesRegex(skep.InvalidArgumentError, "skep.connect", skep.open_warehouse, "s3://lake")
        settings.write_text("txn.timeout = '1m'")
        with skep.open_warehouse(self.path) as session:
            self.assertEqual(values(session), [0])
