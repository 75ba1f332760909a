"""Tables that Hive 2 wrote give Hive's rows, before and after their upgrade."""

import json
import os
import random
import re
import shlex
import shutil
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import skep
from hive2_files import DDL, DELETE, INSERT, UPDATE, write_events, write_history

from tests.support.harness import SKEPCTL, DaemonTest, canonical, wait_for

UPGRADE = "skepctl compact {} --upgrade"


def hive_rows(source):
    """Hive's rows with their ids. Hive 2 reads one timestamp a second earlier than it is stored."""
    text = re.sub(r"(?<=1899-12-31 23:59:)\d\d", lambda second: str(int(second[0]) + 1), (source / "expected.jsonl").read_text())
    return [(tuple(line["row_id"].values()), line["row"]) for line in map(json.loads, text.splitlines())]


class Hive2Case(DaemonTest):
    def place(self, name):
        """Returns the table's name, the arguments that describe its directory, and Hive's ids."""
        source, table = self.fixture("hive2-written/" + name), self.new_name()
        self.writable_copy(source / "table", self.location(table))
        write_ids = (source / "writeids.txt").read_text().splitlines()[0].split()[1]
        ids = sorted(row["id"] for _, row in hive_rows(source))
        return table, (self.location(table), "--ddl", source / "ddl.sql", "--write-ids", write_ids), ids

    def dump(self, *arguments):
        return [((line["writeid"], line["bucket"], line["rowid"]), line["row"]) for line in map(json.loads, self.ctl("dump", *arguments).splitlines())]

    def generate(self, seed, rows, transactions):
        table = self.new_name()
        expected, write_ids = write_history(self.location(table), random.Random(seed), rows, transactions)
        return table, (self.location(table), "--ddl", self.file(DDL), "--write-ids", write_ids), expected

    def ids(self, table):
        return [int(line) for line in self.ctl("sql", "-o", "hive", f"SELECT id FROM {table} ORDER BY id").split()]


class Fixtures(Hive2Case):
    def check_dump(self, expected, *arguments):
        dumped = self.dump(*arguments)
        self.assertEqual(canonical(row for _, row in dumped), canonical(row for _, row in expected))
        # Hive has no ids for the rows of _copy_N files. Until a row has changed, nothing shows that Hive 2 converted a table.
        if any(write_id != 0 for (write_id, _, _), _ in expected) or all(bucket >= 0 for (_, bucket, _), _ in expected):
            self.assertEqual({row["id"]: key for key, row in dumped}, {row["id"]: key for key, row in expected})

    def check_table(self, table, expected):
        self.check_dump(expected, self.location(table))
        rows = [row for _, row in expected]
        self.assert_rows(table, rows)
        with skep.connect(self.env["SKEP_ENDPOINT"]) as session, session.transaction() as txn:
            read = [key for split in txn.splits(table, columns=["id"], split_bytes=1) for key in skep.read_split(split).to_arrow()["id"].to_pylist()]
        self.assertEqual(sorted(read), sorted(row["id"] for row in rows))
        # The older versions of the rows have the first letters.
        column = "name" if "name" in rows[0] else "s"
        self.assertEqual(self.ctl("sql", "-o", "hive", f"SELECT count(*) FROM {table}; SELECT id FROM {table} WHERE {column} < 'g' ORDER BY id").split(),
                         [str(len(rows)), *map(str, sorted(row["id"] for row in rows if row[column] is not None and row[column] < "g"))])

    def take_over(self, source):
        table, (*directory, write_ids), _ = self.place(str(source.relative_to(self.fixture("hive2-written"))))
        expected = hive_rows(source)
        self.check_dump(expected, *directory, write_ids)
        self.ctl("check", *directory, write_ids)
        name, high, _, opened, aborted = write_ids.split(":")
        directory.append(f"{name}:{high}:::{','.join(sorted(filter(None, f'{opened},{aborted}'.split(',')), key=int))}")
        self.ctl("compact-dir", *directory, "--output", self.home / "copies" / table)
        self.check_dump(expected, self.home / "copies" / table, *directory[1:3])
        self.ctl("register", "table", table, *directory)
        self.check_table(table, expected)
        return table, expected

    def test_every_table_before_and_after_the_upgrade(self):
        sources = sorted(path.parent for path in self.fixture("hive2-written").rglob("writeids.txt"))
        self.assertGreater(len(sources), 25)
        (self.home / "copies").mkdir()
        with ThreadPoolExecutor(2) as threads:
            tables = dict(threads.map(self.take_over, sources))
            self.assertEqual(self.ctl("upgrade-check", self.home / "copies"), "")
            self.ctl("compact", "*.*", "--upgrade")
            list(threads.map(self.check_table, tables, tables.values()))
        self.assertEqual(self.ctl("upgrade-check", self.home / "warehouse"), "")
        wait_for(lambda: "READY_FOR_CLEANING" not in self.ctl("show", "compactions", "--json"), "the cleaner")
        files = [path for path in (self.home / "warehouse").rglob("bucket_*") if ".skep-trash" not in path.parts]
        self.assertEqual([path for path in files if not (path.parent / "_orc_acid_version").exists()], [])


class Hive2Test(Hive2Case):
    def test_a_compacted_base_is_read_whatever_its_name(self):
        for name in ("k-aborted-last", "j-streaming/2-major", "h-converted-no-deltas", "s-split-converted/4-major"):
            with self.subTest(name):
                table, directory, ids = self.place(name)
                self.assertEqual(len(self.ctl("dump", *directory).splitlines()), len(ids))
                self.ctl("register", "table", table, *directory)
                self.assertEqual(self.ids(table), ids)
                # Other engines would pass over the base if they were told that its id is aborted.
                _, high, _, _, aborted = self.ctl("show", "snapshot", table, "-o", "hive").strip().split(":")
                self.assertNotIn(high, aborted.split(","))
                self.ctl("sql", f"DELETE FROM {table} WHERE id = {ids[0]}")
                self.assertEqual(self.ids(table), ids[1:])
                self.compact(table, "major")
                self.assertEqual(self.ids(table), ids[1:])

    def test_an_aborted_overwrite_without_its_version_file_stays_aborted(self):
        table = self.create("id int")
        self.ctl("sql", f"INSERT INTO {table} VALUES (1); INSERT OVERWRITE TABLE {table} VALUES (2)")
        copy = shutil.copytree(self.location(table), self.home / "aborted")
        (copy / "base_0000002/_orc_acid_version").unlink()
        for _ in "whole", "torn":
            self.assertNotIn('"id":2', self.ctl("dump", copy, "--write-ids", "d.t:2:::2"))
            (copy / "base_0000002/bucket_00000").write_bytes(b"ORC and no more")

    def test_deletes_of_both_layouts_on_the_same_originals_are_refused(self):
        _, directory, _ = self.place("h-converted/1-updated")
        shutil.copytree(next(self.fixture("acid/originals-with-copies").glob("delete_delta_*")), directory[0] / "delete_delta_0000010_0000010_0000")
        for command in ("dump",), ("compact-dir", "--output", self.home / "mixed"):
            self.fails("as Hive 3 does", *command, *directory[:3], "--write-ids", "d.t:10000001:::")

    def test_deletes_of_other_rows_beside_originals_apply(self):
        table, directory, _ = self.place("s-split/2-minor")
        rows = len(self.ctl("dump", *directory).splitlines())
        shutil.copy(self.fixture("hive2-written/s-split-converted/1-deleted/table/000001_0"), directory[0])
        self.assertEqual(len(self.ctl("dump", *directory).splitlines()), rows + 3)
        self.assertEqual(self.ctl("upgrade-check", self.location(table)), "")

    def test_hive_1s_table_needs_no_definition(self):
        table = self.new_name()
        self.writable_copy(self.fixture("acid/legacy-v1-table"), self.location(table))
        rows = [{"id": 2, "msg": "UPDATED: Streaming to welcome"}, {"id": 3, "msg": "updated"}]
        self.assertEqual([row for _, row in self.dump(self.location(table))], rows)
        self.ctl("register", "table", table, self.location(table))
        self.ctl("compact", table, "--upgrade")
        self.assert_rows(table, [row | {"continent": "Asia", "country": "India"} for row in rows])

    def test_an_early_base_with_deletes(self):
        table = self.new_name()
        write_events(self.location(table) / "base_0000003", [(INSERT, 1, 0, 1, (1, "a")), (DELETE, 1, 1, 3, None), (UPDATE, 1, 2, 2, (3, "c"))])
        self.ctl("register", "table", table, self.location(table), "--ddl", self.file(DDL))
        self.assertEqual(self.ids(table), [1, 3])
        self.ctl("compact", table, "--upgrade")
        self.assertEqual((self.ids(table), self.ctl("upgrade-check", self.location(table))), ([1, 3], ""))

    def test_a_row_id_that_is_inserted_twice_stops_the_upgrade(self):
        directory = self.home / "twice"
        write_events(directory / "delta_0000001_0000001_0000", [(INSERT, 1, number, 1, (number, "a")) for number in range(3)], INSERT)
        write_events(directory / "delta_0000001_0000001_0001", [(INSERT, 1, 2, 1, (9, "b"))], INSERT)
        write_events(directory / "delta_0000002_0000002_0000", [(DELETE, 1, 0, 2, None)], DELETE)
        self.fails("(1,0,2) is also in", "check", directory)
        self.fails("(1,0,2) is inserted again", "compact-dir", directory, "--output", self.home / "once")

    def test_nothing_changes_the_table_before_its_upgrade(self):
        table, directory, ids = self.place("a-updates")
        registered = self.try_ctl("register", "table", table, *directory)
        self.assertIn(UPGRADE.format(table), registered.stdout + registered.stderr)
        files = self.data_files(directory[0])
        for statement in "INSERT INTO {} VALUES (9, 'x')", "DELETE FROM {} WHERE id = 2", "TRUNCATE TABLE {}", "ALTER TABLE {} COMPACT 'minor'":
            self.fails(UPGRADE.format(table), "sql", statement.format(table))
        self.fails(UPGRADE.format(table), "ingest", table, stdin='{"id": 9}')
        self.fails(UPGRADE.format(table), "iceberg", "sync", table, "--to", "d.lake")
        self.fails("only Skep's own commands", "sql", f"ALTER TABLE {table} UNSET TBLPROPERTIES ('_meta.upgrade.pending')")
        self.fails("whole tables", "compact", table, "--upgrade", "--type", "minor")
        self.ctl("compact", table, "--upgrade", "--dry-run")
        advice = self.fails(UPGRADE.format(table), "compact", table, "--type", "major").split("`")[-2]
        self.assertEqual(self.data_files(directory[0]), files)

        self.ctl(*shlex.split(advice)[1:])
        self.ctl("sql", f"UPDATE {table} SET name = 'new' WHERE id = 2; DELETE FROM {table} WHERE id = 3; INSERT INTO {table} VALUES (9, 'x')")
        self.assertEqual(self.ids(table), [key for key in ids if key != 3] + [9])
        wait_for(lambda: not (directory[0] / files[0]).exists(), "the cleaner")
        wait_for(lambda: len(list(directory[0].glob(".skep-trash/**/bucket_*"))) == len(files), "the trash")
        self.assertEqual(sorted(row["id"] for row in self.read(table, "--as-of", "0")), ids)
        changes = self.ctl("sql", "-o", "hive", f"SELECT _change_type, id, name FROM table_changes('{table}', 0, 2) ORDER BY 1, 2")
        self.assertEqual(changes.splitlines(), ["delete\t2\tsecond", "delete\t3\tsecond", "insert\t2\tnew"])
        self.ctl("sql", f"ALTER TABLE {table} EXECUTE ROLLBACK(0)")
        self.assert_rows(table, [row for _, row in hive_rows(self.fixture("hive2-written/a-updates"))])

    def test_updates_that_join_a_registered_table_need_the_upgrade_too(self):
        for command, list_given, late in ((("repair", "--committed", "all"), False, "[2-5]"), (("accept-files",), True, "[3-5]"),
                                          (("repair", "--committed", "all"), False, "2")):
            with self.subTest(command=command, late=late):
                table, (location, *options), ids = self.place("a-updates")
                source = self.fixture("hive2-written/a-updates/table")
                for delta in location.glob("delta_000000[3-5]*" if list_given else "delta_000000[2-5]*"):
                    shutil.rmtree(delta)
                self.ctl("register", "table", table, location, *options[:4 if list_given else 2])
                for delta in source.glob(f"delta_000000{late}*"):
                    self.writable_copy(delta, location / delta.name)
                self.ctl(*command, table, "--yes")
                if late != "2":  # which has only inserts
                    self.fails(UPGRADE.format(table), "sql", f"INSERT INTO {table} VALUES (9, 'x')")
                    self.ctl("compact", table, "--upgrade")
                    self.assertEqual(self.ids(table), ids)
                self.ctl("sql", f"INSERT INTO {table} VALUES (9, 'x')")

    def test_an_export_keeps_the_rows_and_the_need(self):
        table, directory, ids = self.place("c-merge/1-merged")
        self.ctl("register", "table", table, *directory)
        self.ctl("export", table, self.home / "export")
        self.ctl("import", self.home / "export", "--as", copy := self.new_name())
        self.assertEqual(self.ids(copy), ids)
        self.fails(UPGRADE.format(copy), "sql", f"DELETE FROM {copy}")
        self.ctl("sql", f"DROP TABLE {copy}")

    def test_names_for_hive_3(self):
        for name in "h-converted-no-deltas", "e-major/1-uncleaned", "j-streaming/2-major", "e-minor":
            with self.subTest(name):
                table, directory, ids = self.place(name)
                self.ctl("register", "table", table, *directory)
                self.ctl("set", "properties", table, "skep.compaction.naming=hive3")
                self.ctl("compact", table, "--upgrade")
                (base,) = directory[0].glob("base_*/_metadata_acid")
                self.assertRegex(base.parent.name, r"^base_\d{7}$")
                self.assertEqual(self.ids(table), ids)


class LongHistories(Hive2Case):
    def test_filters_bring_back_no_older_version(self):
        table, directory, rows = self.generate(1, 5000, 150)
        self.ctl("check", *directory)
        self.ctl("register", "table", table, *directory)
        for _ in "before", "after":
            self.assert_rows(table, rows)
            self.assert_rows(table, [row for row in rows if row["name"] == "n3"], "--where", 'name = "n3"')
            self.assert_rows(table, [row for row in rows if 900 < row["id"] < 1700], "--where", "id > 900 AND id < 1700")
            # The second time, the rows come from the cache.
            counts = self.ctl("sql", "-o", "hive", f"SELECT count(name) FROM {table} WHERE name LIKE 'u%';" * 3).split()
            self.assertEqual(counts, [str(sum(row["name"][0] == "u" for row in rows))] * 3)
            self.ctl("compact", table, "--upgrade")

    def test_a_thousand_deltas_need_few_files_and_little_memory(self):
        _, directory, rows = self.generate(2, 300, 1000)
        limited = ("import resource, subprocess, sys; resource.setrlimit(resource.RLIMIT_NOFILE, (100, 100));"
                   "subprocess.run(sys.argv[1:], check=True); print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)")
        peak = subprocess.check_output([sys.executable, "-c", limited, SKEPCTL, "compact-dir", *directory, "--output", self.home / "copy"], env=self.env)
        if not os.environ.get("SKEP_SANITIZE"):
            self.assertLess(int(peak.split()[-1]), 144 << 10)
        self.assertEqual(canonical(row for _, row in self.dump(self.home / "copy")), canonical(rows))

    def test_an_upgrade_survives_a_kill(self):
        table, directory, rows = self.generate(3, 300, 100)
        self.ctl("register", "table", table, *directory)
        with subprocess.Popen([SKEPCTL, "compact", table, "--upgrade"], env=self.env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as client:
            wait_for(lambda: any(directory[0].glob(".skep-tmp-*")) or client.poll() is not None, "the upgrade")
            self.daemon.stop(signal.SIGKILL)
            client.kill()
        self.start_daemon()
        self.assert_rows(table, rows)
        self.ctl("compact", table, "--upgrade")
        self.assert_rows(table, rows)
        self.assertEqual(self.ctl("upgrade-check", directory[0]), "")
        self.insert(table, [{"id": -1}])


class Initiator(Hive2Case):
    quick_settings = ("--store.reserve", "1MiB")

    def test_it_leaves_a_table_to_hive_2_until_skep_has_written_to_it(self):
        for name in "a-updates", "a-inserts":
            table, directory, _ = self.place(name)
            self.ctl("register", "table", table, *directory)
            self.assertIn(UPGRADE.format(table), self.ctl("explain", "compaction", table))
        self.insert(table, [{"id": 9}])
        self.assertNotIn(UPGRADE.format(table), self.ctl("explain", "compaction", table))
