"""No copy of a table's rows is more open than the table. The kernel judges, by opening the files as other users."""

import os
import shutil
import subprocess
import time

from tests.support.harness import SKEPCTL, DaemonTest, only_if, run, wait_for

GROUP, NAMED = 61100, 61004
USERS = {"nobody": (65534, 65534), "member": (61003, GROUP), "named": (NAMED, NAMED)}
EVERYBODY = set(USERS)
# By the name of a table, who may read it. The database of the last two is closed, and they are not.
READERS = {"open": EVERYBODY, "private": set(), "team": {"member"}, "listed": {"named"}, "hidden": set(), "shared": {"member"}}
DATABASES = {"hidden": "vault", "shared": "crew"}
OWNS_FILES = "TBLPROPERTIES ('external.table.purge' = 'true')"


def files_in(directory):
    return sorted(os.path.join(parent, name) for parent, _, names in os.walk(directory) for name in names)


def opened_by(user, files):
    uid, gid = USERS[user]
    script = 'for file; do if true <"$file"; then echo "$file"; fi; done'
    return subprocess.run(["sh", "-c", script, "sh", *files], user=uid, group=gid, extra_groups=[], cwd="/",
                          capture_output=True, text=True, check=True).stdout.splitlines()


def close(directory, kind):
    if kind in ("private", "hidden"):
        directory.chmod(0o700)
    elif kind in ("team", "shared"):
        os.chown(directory, -1, GROUP)
        directory.chmod(0o750)
    elif kind == "listed":
        directory.chmod(0o700)
        subprocess.run(["setfacl", "-m", f"u:{NAMED}:rx", directory], check=True)


def close_files(directory, kind):
    """Leaves the directories as they are."""
    for file in files_in(directory):
        os.chown(file, -1, GROUP if kind == "team" else -1)
        os.chmod(file, 0o640 if kind == "team" else 0o600)


class Site(DaemonTest):
    @classmethod
    def start_daemon(cls):
        for directory in (cls.home, cls.home / "store", cls.home / "warehouse"):
            directory.chmod(0o755)
        super().start_daemon()


@only_if(os.geteuid() == 0)
class UsualUmask(Site):
    umask = 0o022

    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(os.umask, os.umask(cls.umask))
        super().setUpClass()
        cls.out = cls.home / "tmp"
        cls.out.mkdir()
        cls.out.chmod(0o1777)
        cls.env["TMPDIR"] = str(cls.out)
        has_acls = shutil.which("setfacl") and run(["setfacl", "-m", "u:0:rx", cls.home / "socket"]).returncode == 0
        cls.kinds = [kind for kind in READERS if has_acls or kind != "listed"]
        done = cls.try_ctl("sql", "CREATE DATABASE d; CREATE DATABASE vault; CREATE DATABASE crew")
        assert done.returncode == 0, done.stderr

    def sql(self, *statements):
        return self.ctl("sql", "-q", "; ".join(statements))

    def location(self, table):
        return self.home / "warehouse" / table.replace(".", ".db/")

    def tables(self, definition="TABLE {} (k int)", rows="(1)"):
        """One table of each kind."""
        tables = {kind: f"{DATABASES.get(kind, 'd')}.{kind}{next(self.names)}" for kind in self.kinds}
        self.sql(*(f"CREATE {definition.format(table)}" for table in tables.values()))
        for kind, table in tables.items():
            self.location(table).mkdir(exist_ok=True)
            close(self.location(table).parent if kind in DATABASES else self.location(table), kind)
        self.sql(*(f"INSERT INTO {table} VALUES {rows}" for table in tables.values()))
        return tables

    def with_private_partition(self, words="TABLE"):
        """Of its partitions p=1 is private, and p=2 is open."""
        table = self.new_name()
        self.sql(f"CREATE {words} {table} (k int) PARTITIONED BY (p int)", f"INSERT INTO {table} VALUES (1, 1), (2, 2)")
        close(self.location(table) / "p=1", "private")
        return table

    def assert_readers(self, directory, readers):
        """These users can open every file, and the others none."""
        files = files_in(directory)
        self.assertTrue(files, directory)
        for user in USERS:
            self.assertEqual(opened_by(user, files), files if user in readers else [], f"{user} in {directory}")

    def assert_output(self, directory, readers):
        self.assert_readers(directory, readers if self.umask == 0o022 else set())
        self.assertEqual(directory.stat().st_mode & 0o1022, 0)

    def test_output_follows_the_table_and_the_umask(self):
        for kind, table in self.tables().items():
            export, copy, result = (self.out / f"{table}-{name}" for name in ("export", "copy", "result"))
            self.sql(f"EXPORT TABLE {table} TO '{export}'", f"INSERT OVERWRITE DIRECTORY '{result}' SELECT * FROM {table}")
            self.ctl("compact-dir", self.location(table), "--output", copy)
            for directory in (export, copy, result):
                self.assert_output(directory, READERS[kind])

    def test_moves_views_and_iceberg_copies_follow_the_table(self):
        for kind, table in self.tables().items():
            view, copy, moved = (self.new_name() for _ in range(3))
            self.sql(f"CREATE MATERIALIZED VIEW {view} AS SELECT k FROM {table}")
            self.ctl("iceberg", "sync", table, "--to", copy)
            self.ctl("move", "table", table, self.location(moved))
            self.sql(f"INSERT INTO {table} VALUES (2)", f"ALTER MATERIALIZED VIEW {view} REBUILD")
            self.ctl("iceberg", "sync", table, "--to", copy)
            for name in (view, copy, moved):
                self.assert_readers(self.location(name), READERS[kind])

    def assert_copies(self, table, readers):
        view, copy, moved = (self.new_name() for _ in range(3))
        export, result = (self.out / f"{table}-{name}" for name in ("export", "result"))
        self.assert_readers(self.location(table), readers)
        self.sql(f"EXPORT TABLE {table} TO '{export}'", f"INSERT OVERWRITE DIRECTORY '{result}' SELECT * FROM {table}",
                 f"CREATE MATERIALIZED VIEW {view} AS SELECT k FROM {table}")
        self.ctl("iceberg", "sync", table, "--to", copy)
        self.ctl("move", "table", table, self.location(moved))
        for directory in (export / "_data", result):
            self.assert_output(directory, readers)
        for name in (view, copy, moved):
            self.assert_readers(self.location(name), readers)

    def test_copies_follow_closed_files_and_deltas_in_an_open_directory(self):
        for kind, definition, closes in (("private", "(k int, p int)", close_files), ("team", "(k int, p int)", close_files),
                                         ("team", "(k int) PARTITIONED BY (p int)", close_files),
                                         ("team", "(k int, p int)", lambda table, kind: close(next(table.glob("delta_*")), kind))):
            with self.subTest(kind=kind, definition=definition):
                table = self.new_name()
                self.sql(f"CREATE TABLE {table} {definition}", f"INSERT INTO {table} VALUES (1, 1)")
                closes(self.location(table), kind)
                self.assert_copies(table, READERS[kind])

    def test_copies_of_an_external_table_follow_its_data_files_alone(self):
        for kind in ("open", "team"):
            table, moved, result = self.new_name(), self.new_name(), self.out / f"external{next(self.names)}"
            self.sql(f"CREATE EXTERNAL TABLE {table} (k int)", f"INSERT INTO {table} VALUES (1)")
            if kind != "open":
                close_files(self.location(table), kind)
            for name, content in (("_SUCCESS", "x"), (".part.crc", "x"), ("empty", "")):
                (self.location(table) / name).write_text(content)
                (self.location(table) / name).chmod(0o600)
            self.sql(f"INSERT OVERWRITE DIRECTORY '{result}' SELECT * FROM {table}")
            self.ctl("move", "table", table, self.location(moved))
            self.assert_output(result, READERS[kind])
            self.assert_readers(self.location(moved), READERS[kind])

    def test_an_acl_on_the_directories_and_the_files_stays(self):
        if "listed" in self.kinds:
            table = self.create("k int")
            self.insert(table, [{"k": 1}])
            subprocess.run(["setfacl", "-R", "-m", f"g::-,o::-,u:{NAMED}:rX", self.location(table)], check=True)
            self.assert_copies(table, {"named"})

    def test_a_move_stops_at_files_of_another_group(self):
        table, moved = self.create("k int"), self.location(self.new_name())
        self.insert(table, [{"k": 1}])
        close_files(self.location(table), "team")
        os.chown(self.location(table), -1, NAMED)
        self.location(table).chmod(0o750)
        self.fails("give the directory and all in it the same group", "move", "table", table, moved)
        subprocess.run(["chgrp", "-R", str(GROUP), self.location(table)], check=True)
        self.ctl("move", "table", table, moved)
        self.assert_readers(moved, {"member"})

    def test_a_view_admits_only_who_may_read_all_its_tables(self):
        tables = self.tables()
        for first, second in (("open", "team"), ("team", "shared"), ("team", "private"), ("hidden", "open")):
            view, result = self.new_name(), self.out / f"both{next(self.names)}"
            join = f"FROM {tables[first]} a JOIN {tables[second]} b ON a.k = b.k"
            self.sql(f"CREATE MATERIALIZED VIEW {view} AS SELECT a.k {join}",
                     f"{join} INSERT OVERWRITE DIRECTORY '{result}' SELECT a.k INSERT OVERWRITE DIRECTORY '{result}b' SELECT b.k")
            self.assert_readers(self.location(view), READERS[first] & READERS[second])
            self.assert_output(result, READERS[first] & READERS[second])

    def test_a_temporary_table_stands_for_its_sources(self):
        for kind, table in self.tables().items():
            for fill in (f"CREATE TEMPORARY TABLE a AS SELECT * FROM {table}",
                         (f"CREATE TEMPORARY TABLE a (k int); MERGE INTO a USING {table} s ON a.k = s.k "
                          "WHEN NOT MATCHED THEN INSERT VALUES (s.k)")):
                result = self.out / f"temporary{next(self.names)}"
                self.sql(fill, "CREATE TEMPORARY TABLE b (k int); INSERT INTO b SELECT * FROM a",
                         f"INSERT OVERWRITE DIRECTORY '{result}' SELECT * FROM b")
                self.assert_output(result, READERS[kind])

    def test_a_move_stops_if_it_cannot_keep_the_readers_of_two_groups(self):
        database = f"two{next(self.names)}"
        table, above = f"{database}.t", self.home / "warehouse" / f"{database}-new"
        self.sql(f"CREATE DATABASE {database}", f"CREATE TABLE {table} (k int)", f"INSERT INTO {table} VALUES (1)")
        above.mkdir()
        above.chmod(0o755)

        def close_to(directory, group):
            os.chown(directory, -1, group)
            directory.chmod(0o2770)

        close_to(self.location(table), GROUP)
        close_to(self.location(table).parent, NAMED)
        for options in (("--dry-run",), ()):
            self.fails("admit different groups", "move", "table", table, above / "t", *options)
            self.fails("admit different groups", "move", "database", database, above, *options)
            self.fails("admit different groups", "move", "warehouse", self.location(table).parent, above, *options)
        self.assertEqual(list(above.iterdir()), [])
        close_to(above, NAMED)
        self.ctl("move", "table", table, above / "t")
        self.assertEqual(((above / "t").stat().st_gid, (above / "t").stat().st_mode & 0o777), (GROUP, 0o770))

    def test_new_tables_of_a_moved_database_are_as_private_as_before(self):
        for kind in ("open", "team"):
            database = f"moved{next(self.names)}"
            destination = self.home / "warehouse" / f"{database}-new"
            self.sql(f"CREATE DATABASE {database}", f"CREATE TABLE {database}.t AS SELECT 1 k")
            close(self.location(f"{database}.t").parent, kind)
            self.ctl("move", "database", database, destination)
            self.sql(f"CREATE TABLE {database}.later AS SELECT * FROM {database}.t")
            self.assert_readers(destination, READERS[kind])

    def test_a_moved_warehouse_keeps_each_database_as_closed_as_before(self):
        old, new = (self.home / "warehouse" / f"root{next(self.names)}" for _ in range(2))
        databases = {kind: f"{kind}{next(self.names)}" for kind in ("open", "private", "team")}
        for root in (old, new):
            root.mkdir()
            root.chmod(0o755)
        for kind, name in databases.items():
            self.sql(f"CREATE DATABASE {name}", f"CREATE TABLE {name}.t AS SELECT 1 k")
            self.ctl("move", "database", name, old / name)
            (old / name / "notes").write_text("A private file does not close its database.")
            (old / name / "notes").chmod(0o600)
            close(old / name, kind)
        self.ctl("move", "warehouse", old, new)
        for kind, name in databases.items():
            self.sql(f"CREATE TABLE {name}.later AS SELECT * FROM {name}.t")
            for table in ("t", "later"):
                self.assert_readers(new / name / table, READERS[kind])

    def test_a_copy_is_closed_after_its_table_and_never_opened(self):
        table, view, copy = self.create("k int"), self.new_name(), self.new_name()
        self.sql(f"CREATE MATERIALIZED VIEW {view} AS SELECT k FROM {table}")
        for mode, readers in ((0o755, EVERYBODY), (0o700, set()), (0o755, set())):
            self.location(table).chmod(mode)
            self.sql(f"INSERT INTO {table} VALUES (1)", f"ALTER MATERIALIZED VIEW {view} REBUILD")
            self.ctl("iceberg", "sync", table, "--to", copy)
            for name in (view, copy):
                self.assert_readers(self.location(name), readers)

    def test_replicas_follow_the_table(self):
        site = type("Target", (Site,), {})
        self.addCleanup(site.doClassCleanups)
        site.setUpClass()
        tables, partitioned = self.tables(), self.with_private_partition()
        closed = self.create("k int")
        self.insert(closed, [{"k": 1}])
        close_files(self.location(closed), "team")
        self.ctl("replicate", *tables.values(), partitioned, closed, "--to", site.env["SKEP_ENDPOINT"])
        replicas = site.home / "warehouse"
        self.assert_readers(replicas / closed.replace(".", ".db/"), {"member"})
        for kind, table in tables.items():
            self.assert_readers(replicas / table.replace(".", ".db/"), READERS[kind])
        self.assert_partitions(replicas / partitioned.replace(".", ".db/"))

    def assert_partitions(self, directory, check=None):
        (check or self.assert_readers)(directory / "p=1", set())
        (check or self.assert_readers)(directory / "p=2", EVERYBODY)

    def test_a_private_partition_stays_private(self):
        table = self.with_private_partition()
        view, copy, moved = (self.new_name() for _ in range(3))
        export, compacted, result = (self.out / f"{table}-{name}" for name in ("export", "copy", "result"))
        self.sql(f"EXPORT TABLE {table} TO '{export}'", f"CREATE MATERIALIZED VIEW {view} AS SELECT k FROM {table}",
                 *(f"INSERT OVERWRITE DIRECTORY '{result}/p={p}' SELECT k FROM {table} WHERE p = {p}" for p in (1, 2)))
        self.ctl("compact-dir", self.location(table), "--output", compacted)
        self.ctl("iceberg", "sync", table, "--to", copy)
        self.ctl("move", "table", table, self.location(moved))
        for directory in (export / "_data", compacted, result):
            self.assert_partitions(directory, self.assert_output)
        self.assert_partitions(self.location(moved))
        for name in (view, copy):
            self.assert_readers(self.location(name), set())

    def test_a_renamed_partition_keeps_its_readers(self):
        for words in ("TABLE", "EXTERNAL TABLE"):
            table = self.new_name()
            self.sql(f"CREATE {words} {table} (k int) PARTITIONED BY (p int, q int) {OWNS_FILES}",
                     f"INSERT INTO {table} VALUES (1, 1, 1), (2, 2, 2)")
            close(self.location(table) / "p=1", "team")
            self.sql(*(f"ALTER TABLE {table} PARTITION (p = {n}, q = {n}) RENAME TO PARTITION (p = 3, q = {n})" for n in (1, 2)))
            self.assert_readers(self.location(table) / "p=3/q=1", {"member"})
            self.assert_readers(self.location(table) / "p=3/q=2", EVERYBODY)

    def test_the_trash_and_what_is_restored_from_it_follow_the_table(self):
        tables = self.tables("EXTERNAL TABLE {} (k int) PARTITIONED BY (p int) " + OWNS_FILES, "(1, 1)")
        for kind, table in tables.items():
            self.sql(f"ALTER TABLE {table} DROP PARTITION (p = 1)")
            database, name = self.location(table).parent, self.location(table).name
            (dropped,) = database.glob(f".skep-trash/*/{name}")
            self.assert_readers(dropped, READERS[kind])
            # The first exists, and must stay as it is.
            to = self.out if kind != "shared" else self.out / "restored"
            self.ctl("trash", "restore", database, dropped.parent.name, "--to", to)
            (self.assert_readers if to == self.out else self.assert_output)(to / name, READERS[kind])
        self.assertEqual(self.out.stat().st_mode & 0o7777, 0o1777)

    def test_what_a_repair_sets_aside_follows_its_partition(self):
        table = self.with_private_partition()
        for file in self.location(table).glob("p=*/delta_*/bucket_*"):
            file.write_bytes(file.read_bytes()[:-1])
        self.ctl("repair", table, "--accept-loss", "--yes")
        self.assertTrue(list(self.location(table).glob("p=1/.skep-trash/set-aside/**/bucket_*")))
        self.assert_partitions(self.location(table))

    def test_rows_are_staged_as_privately_as_their_partition(self):
        table = self.with_private_partition("EXTERNAL TABLE")
        self.sql(f"INSERT OVERWRITE TABLE {table} VALUES (3, 1), (4, 2)")
        # A file keeps the mode with which it was staged.
        self.assertEqual({os.stat(file).st_mode & 0o77 for file in files_in(self.location(table) / "p=1")}, {0})
        self.assert_partitions(self.location(table))

    def test_spilled_rows_are_private(self):
        table, scratch = self.create("n int"), self.out / "spill"
        scratch.mkdir()
        scratch.chmod(0o1777)
        self.insert(table, [{"n": n} for n in range(1000)])
        rows = f"SELECT concat(a.n, '-', b.n, repeat('x', 300)) s FROM {table} a, {table} b"
        query = f"SET skep.memory.limit = 128MB; SELECT max(r) FROM (SELECT row_number() OVER (ORDER BY s) r FROM ({rows}) x) y"
        with subprocess.Popen([SKEPCTL, "sql", "-q", query], env={**self.env, "TMPDIR": str(scratch)}) as process:
            while process.poll() is None and not files_in(scratch):
                time.sleep(0.01)
            process.kill()
        self.assert_readers(scratch, set())

    def test_the_store_and_its_backups_are_private_and_older_ones_become_so(self):
        store = self.home / "store"
        self.ctl("backup")
        self.assert_readers(store, set())
        self.stop_daemon()
        subprocess.run(["chmod", "-R", "a+rX", store], check=True)
        (store / "skep.lock").unlink()
        self.start_daemon()
        wait_for(lambda: not opened_by("nobody", files_in(store)), "private files")
        self.assertEqual((store / "skep.db").stat().st_mode & 0o777, 0o640)
        self.ctl("backup")


@only_if(os.geteuid() == 0)
class StrictUmask(UsualUmask or Site):
    umask = 0o077
    test_spilled_rows_are_private = None  # this umask would hide a fault
