"""import, export and upgrade-check."""

import json
import shutil
import subprocess

from tests.support.harness import ALL_TYPES, ALL_VALUES, KINDS, SKEPCTL, DaemonTest, wait_for


class Warehouse(DaemonTest):
    def unregistered(self, name, rows, *options):
        """Leaves a table's directory in the warehouse, one write per row."""
        self.ctl("create", "table", name, "--columns", "k int", *options)
        for row in rows:
            self.insert(name, [row])
        self.ctl("drop", "table", name, "--yes")

    def outcomes(self, *args):
        done = self.try_ctl("import", *args, "--json")
        self.assertIn(done.returncode, (0, 8), done.stderr)
        return {entry["table"]: entry["outcome"] for entry in json.loads(done.stdout)["tables"]}

    def test_import_a_warehouse(self):
        self.unregistered("w.acid", [{"k": 1}, {"k": 2}])
        self.unregistered("w.mm", [{"k": 3}], "--format", "parquet")
        warehouse = self.home / "warehouse"
        plain = warehouse / "w.db/plain"
        plain.mkdir()
        (plain / "000000_0").write_text("4\n")
        self.assertEqual(self.outcomes(warehouse, "--only", "w", "--dry-run"),
                         {"w.acid": "imported", "w.mm": "failed", "w.plain": "skipped"})
        self.assertEqual(self.ctl("show", "tables", "w", "-o", "name"), "")

        ddl = self.file("CREATE TABLE mm (k int) STORED AS PARQUET TBLPROPERTIES ('transactional'='true',\n"
                        "'transactional_properties'='insert_only');\nCREATE VIEW v AS SELECT 1;\n"
                        "CREATE EXTERNAL TABLE w.ext (k int) LOCATION 'hdfs://nn/hive/w.db/plain';\n")
        self.fails("names no table", "import", warehouse, "--write-ids", self.file("w.acdi:2:::2\n"))
        self.fails("line 2", "import", warehouse, "--ddl", self.file("CREATE TABLE a (k int);\nCREATE TABLE b (k"))
        options = [warehouse / "w.db", "--ddl", ddl, "--write-ids", self.file("\ufeff# lists\r\nw.acid:2:::2\r\n")]
        tables = ["w.acid", "w.mm", "w.ext"]
        self.assertEqual(self.outcomes(*options), {"": "skipped", **dict.fromkeys(tables, "imported")})
        self.assertEqual(self.outcomes(*options), {"": "skipped", **dict.fromkeys(tables, "present")})
        self.assertEqual([self.read(table) for table in tables], [[{"k": 1}], [{"k": 3}], [{"k": 4}]])
        bucketed = self.file("CREATE TABLE w.acid (k int) CLUSTERED BY (k) INTO 4 BUCKETS STORED AS ORC TBLPROPERTIES ('transactional'='true')")
        self.assertIn("buckets differ", self.ctl("import", warehouse, "--only", "w.acid", "--ddl", bucketed))

    def test_import_knows_a_renamed_table_by_its_directory(self):
        self.ctl("create", "table", "r.a", "--columns", "k int")
        self.ctl("rename", "table", "r.a", "r.b")
        self.ctl("create", "table", "r.a", "--columns", "k int")
        self.assertEqual(self.outcomes(self.home / "warehouse/r.db"), {"r.a": "present", "r.b": "present"})
        self.insert("r.a", [{"k": 1}])
        self.ctl("drop", "table", "r.a", "--yes")
        wait_for(lambda: self.outcomes(self.home / "warehouse/r.db").get("r.a") == "imported", "the import of a.v1")
        self.assertEqual(self.read("r.a"), [{"k": 1}])

    def test_import_does_not_guess_between_numbered_directories(self):
        database = self.home / "warehouse/n.db"
        for key, name in enumerate(("t", "t.v1")):
            self.unregistered(f"origin.t{key}", [{"k": key}])
            shutil.copytree(self.home / f"warehouse/origin.db/t{key}", database / name)
        self.assertIn("import the right directory by itself", self.try_ctl("import", database, "--json").stdout)
        self.assertEqual(self.outcomes(database / "t.v1"), {"n.t": "imported"})
        self.assertEqual(self.read("n.t"), [{"k": 1}])
        self.ctl("register", "table", "n.old", database / "t")
        self.assertEqual(self.outcomes(database), {"n.t": "present", "n.old": "present"})

    def test_an_empty_numbered_directory_is_no_rival(self):
        self.unregistered("e.t", [{"k": 1}])
        (self.home / "warehouse/e.db/t.v1").mkdir()
        self.ctl("import", self.home / "warehouse/e.db")
        self.assertEqual(self.read("e.t"), [{"k": 1}])

    def test_an_aborted_write_that_was_cleaned_needs_no_list(self):
        place = self.home / "warehouse/c.db/t"
        self.ctl("sql", "CREATE DATABASE c; USE c; CREATE TABLE t (k INT); INSERT INTO t VALUES (1);"
                        "BEGIN; INSERT INTO t VALUES (2); ROLLBACK; INSERT INTO t VALUES (3)")
        wait_for(lambda: not any(place.glob("delta_0000002_*")), "the cleaner")
        self.ctl("drop", "table", "c.t", "--yes")
        self.ctl("register", "table", "c.t", place)
        self.assertEqual(self.read("c.t"), [{"k": 1}, {"k": 3}])

    def export(self, table):
        directory = self.home / f"export{next(self.names)}"
        self.ctl("export", table, directory)
        return directory

    def test_another_server_imports_an_export(self):
        class Other(DaemonTest):
            pass

        Other.setUpClass()
        self.addCleanup(Other.doClassCleanups)
        other = Other()
        for kind, options in KINDS.items():
            with self.subTest(kind):
                table = self.create(ALL_TYPES, "--partitioned-by", "p int", "--clustered-by", "k", "--buckets", 2, *options)
                for _ in range(2):
                    self.insert(table, [{**row, "p": p} for row in ALL_VALUES for p in (1, 2, 3)])
                self.compact(f"{table}/p=1", "major")
                self.ctl("truncate", "table", f"{table}/p=2", "--yes")
                ids = ["--row-ids"] if kind == "acid" else []
                if ids:
                    self.insert(table, [{"k": 1, "s": "new"}], "--merge-on", "k")
                other.ctl("import", self.export(table))
                other.assert_rows(table, self.read(table, *ids), *ids)
                other.insert(table, [{"k": 9, "p": 2}])
                other.compact(table, "major")
                self.assertEqual(len(other.read(table)), 13)

    def test_many_partitions_are_exported_and_imported(self):
        rows = [{"k": k, "p": k} for k in range(40)]  # enough to be synced together
        self.ctl("sql", "CREATE TABLE parted (k int) PARTITIONED BY (p int)")
        self.insert("default.parted", rows)
        self.ctl("export", "default.parted", self.home / "parted.export")
        self.ctl("import", self.home / "parted.export", "--as", "default.parted_copy")
        self.assertCountEqual(self.read("default.parted_copy"), rows)

    def test_an_export_leaves_out_what_an_open_stream_has_not_committed(self):
        table, copy = self.create("k int"), self.new_name()
        with subprocess.Popen([SKEPCTL, "ingest", table, "--commit-every", "2", "--batch-size", "9"], env=self.env,
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, bufsize=0) as stream:
            assert stream.stdin
            stream.stdin.write(b"k\n1\n2\n3\n")
            wait_for(lambda: self.read(table), "a commit")
            export = self.export(table)
        self.ctl("import", export, "--as", copy)
        self.insert(copy, [{"k": 7}])
        self.assert_rows(copy, [{"k": 1}, {"k": 2}, {"k": 7}])

    def test_a_damaged_export_imports_nothing(self):
        table, copy = self.create("k int"), self.new_name()
        self.insert(table, [{"k": 1}])
        export = self.export(table)
        self.fails("not an empty directory", "export", table, export)
        self.fails("exists", "import", export)
        self.fails("overlaps", "import", export, "--as", copy, "--location", self.location(table) / "in")
        manifest = export / "_skep_export.json"
        text = manifest.read_text()
        manifest.write_text(text.replace("delta_", "../delta_"))
        self.fails("not inside the export", "import", export, "--as", copy)
        manifest.unlink()
        self.fails("incomplete", "import", export, "--as", copy)
        manifest.write_text(text)
        data = next(export.rglob("bucket_00000"))
        data.write_bytes(data.read_bytes()[::-1])
        for options in ([], ["--dry-run"]):
            self.fails("was changed", "import", export, "--as", copy, *options)
        self.assertFalse(self.location(copy).exists())
        self.assertEqual(list(self.location(table).parent.glob(".skep-import*")), [])

    def test_upgrade_check(self):
        warehouse = self.home / "hive2"
        old = self.writable_copy(self.fixture("acid/legacy-v1-table"), warehouse / "geo.db/people")
        self.writable_copy(self.fixture("acid/three-inserts"), warehouse / "inserts")
        done = self.try_ctl("upgrade-check", warehouse)
        self.assertEqual(done.returncode, 8, done.stderr)
        self.assertEqual([line for line in done.stdout.splitlines() if not line.startswith("#")], ["skepctl compact geo.people --upgrade"])
        self.assertEqual(self.ctl("upgrade-check", warehouse, "--only", "default.*"), "")
        for delta in old.glob("*/*/delta*"):
            shutil.copytree(delta, self.home / "bases" / f"t{delta.name[-2:]}" / "base_0000020")
        done = self.try_ctl("upgrade-check", self.home / "bases")
        self.assertEqual((done.returncode, done.stdout.splitlines()[1:]), (8, ["skepctl compact default.t10 --upgrade"]), done.stderr)
        partition = old / "continent=Asia/country=India"
        next(partition.glob("delta*/bucket_00000")).write_text("ORC, cut short")
        self.fails("not checked", "upgrade-check", warehouse)
        (partition / "base_0000006").rename(partition / "base_0000010")  # as after a major compaction
        done = self.try_ctl("upgrade-check", warehouse)
        self.assertEqual((done.returncode, done.stdout), (0, ""))
        self.assertNotIn("warning", done.stderr)
