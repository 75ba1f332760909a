"""`dump` with a write-id list that the table's compactions contradict."""

from harness import DaemonTest


class DumpTest(DaemonTest):
    def written(self, second_write):
        table = self.create("k int")
        self.ctl("sql", f"INSERT INTO {table} VALUES (1), (2); {second_write.format(table)}; INSERT INTO {table} VALUES (3)")
        return table, ("dump", self.location(table), "--write-ids", f"{table}:3:::2")

    def test_a_merged_write_cannot_be_left_out(self):
        for write in ("UPDATE {} SET k = 0", "DELETE FROM {} WHERE k = 1", "INSERT INTO {} VALUES (0)"):
            with self.subTest(write):
                table, dump = self.written(write)
                rows = self.ctl(*dump)
                self.compact(table, "minor")
                self.assertEqual(self.ctl(*dump), rows)
                table, dump = self.written(write)
                self.compact(table, "major")
                self.fails("write id 2 is listed as aborted", *dump)

    def test_its_rows_show_it_if_the_manifest_does_not(self):
        table, dump = self.written("UPDATE {} SET k = 0")
        self.compact(table, "minor")
        self.compact(table, "major")
        self.assertIn("write id 2 is listed as aborted", self.try_ctl(*dump).stderr)

    def test_a_write_that_did_abort_is_no_obstacle(self):
        table, dump = self.written("BEGIN; INSERT INTO {} VALUES (0); ROLLBACK")
        self.compact(table, "major")
        done = self.try_ctl(*dump)
        self.assertEqual((done.returncode, done.stderr, len(done.stdout.splitlines())), (0, "", 3))
