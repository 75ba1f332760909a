"""Directories that a user names for output, where they belong to a table."""

import json

from harness import wait_for
from sql_harness import SqlTest


class Destinations(SqlTest):
    def setUp(self):
        super().setUp()
        self.sql("CREATE TABLE a (k INT); CREATE TABLE b (k INT); INSERT INTO a VALUES (1); INSERT INTO a VALUES (2); "
                 "INSERT INTO b VALUES (3)")
        self.a, self.b = f"{self.database}.a", f"{self.database}.b"
        self.directory = self.home / "warehouse" / f"{self.database}.db/b"
        self.link = self.home / f"{self.database}-link"
        self.link.symlink_to(self.directory)
        self.compact(self.a, "major")
        (batch,) = json.loads(self.ctl("trash", "list", self.a, "--json"))["batches"]
        self.restore = ("trash", "restore", self.a, batch["batch"], "--to")

    def writers(self, place):
        return [("export", self.a, place), (*self.restore, place), ("sql", f"EXPORT TABLE {self.a} TO '{place}'"),
                ("sql", f"INSERT OVERWRITE DIRECTORY '{place}' SELECT * FROM {self.a}"),
                ("compact-dir", self.directory.with_name("a"), "--output", place)]

    def test_a_live_table_gets_no_files(self):
        for command in [*self.writers(self.directory / "in"), *self.writers(self.link / "in"), (*self.restore, self.link)]:
            self.assertIn("choose another directory", self.fails(self.b, *command))
        self.assertEqual(len(list(self.directory.glob("[!._]*"))), 1)
        self.ctl("export", self.a, self.directory / "_hidden")
        self.assertEqual(self.sql("SELECT * FROM b"), [[3]])

    def test_nor_does_one_that_awaits_its_purge(self):
        reader = self.start()
        self.send(reader, "BEGIN; SELECT * FROM a")
        self.sql("DROP TABLE b PURGE")
        for command in self.writers(self.link / "_in"):
            self.fails(f"{self.b}, which was dropped", *command)
        self.send(reader, "COMMIT")
        wait_for(lambda: not self.directory.exists() and self.try_ctl("export", self.a, self.directory).returncode == 0, "the purge")

    def test_nor_does_the_trash(self):
        self.fails("the trash, which expires", "export", self.b, self.directory.parent / ".skep-trash/batch/in")

    def test_without_the_server_there_is_a_warning(self):
        done = self.try_ctl("-e", f"unix:{self.home}/none", "trash", "restore", self.directory.with_name("a"), *self.restore[3:],
                            self.home / "restored")
        self.assertEqual((done.returncode, "no server could say" in done.stderr), (0, True), done.stderr)
        for place, warns in ((self.home / "copy", False), (self.link / "copy", True)):
            done = self.try_ctl("-e", f"unix:{self.home}/none", "compact-dir", self.directory.with_name("a"), "--output", place)
            self.assertEqual((done.returncode, "looks like a table" in done.stderr), (0, warns), done.stderr)

    def test_an_overwrite_spares_another_partition_in_its_directory(self):
        self.sql("CREATE EXTERNAL TABLE e (k INT) PARTITIONED BY (p INT) TBLPROPERTIES ('skep.partitions' = 'catalog'); "
                 "INSERT INTO e VALUES (1, 1); ALTER TABLE e ADD PARTITION (p = 2) LOCATION 'p=1'")
        self.refused("holds the files of p=1; give one of the two partitions another directory", "INSERT OVERWRITE TABLE e PARTITION (p = 2) VALUES (2)")
        self.sql("ALTER TABLE e PARTITION (p = 2) SET LOCATION 'other'; INSERT OVERWRITE TABLE e PARTITION (p = 2) VALUES (2)")
        self.assertEqual(self.sql("SELECT * FROM e ORDER BY 1"), [[1, 1], [2, 2]])

    def test_load_data_never_advises_removing_the_tables_own_files(self):
        self.sql(f"CREATE EXTERNAL TABLE e (k INT) LOCATION '{self.link}-e'; INSERT INTO e VALUES (1)")
        (self.home / "own").symlink_to(f"{self.link}-e")
        self.assertNotIn("remove them", self.said(f"LOAD DATA INPATH '{self.home}/own' INTO TABLE e"))
        self.assertIn("remove them", self.said(f"LOAD DATA INPATH '{self.file('2')}' INTO TABLE e"))
