"""Dialects, compression and directories in the input of `skepctl ingest`."""

import bz2
import gzip
import lzma

import pyarrow as pa

from tests.support.harness import DaemonTest

COMPRESSORS = {"gzip": gzip.compress, "bzip2": bz2.compress, "xz": lzma.compress,
               "zstd": lambda data: pa.compress(data, "zstd", asbytes=True),
               "lz4": lambda data: pa.compress(data, "lz4", asbytes=True)}
PLAIN_ROWS = "0,x\n" * 400_000  # more than the sample


class Dialects(DaemonTest):
    def test_no_header_is_taken_for_a_title(self):
        for text, rows in [("n\tcity\nA, J\tOslo\t\nB, K\tRome\t\n", [{"n": "A, J", "city": "Oslo"}, {"n": "B, K", "city": "Rome"}]),
                           ("n\tcity\t\nA\tOslo\nB\tRome\n", [{"n": "A", "city": "Oslo"}, {"n": "B", "city": "Rome"}]),
                           (",,Report\nk,n,city\n1,A,Oslo\n", [{"k": 1, "n": "A", "city": "Oslo"}]),
                           (",city\nann,Oslo\nbob,Rome\n", [{"city": "Oslo"}, {"city": "Rome"}]),
                           (",,city\nno,ann,Oslo\nno,bob,Moss\n", [{"city": "Oslo"}, {"city": "Moss"}]),
                           (",,city\n0,a,Oslo\n1,b,Rome\n", [{"city": "Oslo"}, {"city": "Rome"}])]:
            table = self.new_name()
            self.ctl("ingest", table, self.file(text), "--create", "--ignore-extra-columns")
            self.assert_rows(table, rows)

    def test_quotes_as_text_do_not_prove_escapes(self):
        padding = f"0\t{'x' * 20_000}\n" * 100
        path = self.file(f'k\ts\n1\t"big" one\n{padding}2\tC:\\new\n')
        arguments = ("ingest", table := self.create("k int, s string"), path)
        self.fails("line 103: reads as", *arguments)
        self.ctl(*arguments, "--escapes", "none", "--no-quoting")
        self.assert_rows(table, [{"k": 2, "s": "C:\\new"}], "--where", "k = 2")

    def test_the_first_escape_may_come_late(self):
        table = self.create("k int, s string")
        self.ctl("ingest", table, self.file(f'k,s\n{PLAIN_ROWS}1,"5\\""\n1,"7\\""\n'))
        self.assert_rows(table, [{"k": 1, "s": '5"'}, {"k": 1, "s": '7"'}], "--where", "k = 1")
        self.fails("line 400003: a backslash begins no known escape", "ingest", table, "--dry-run",
                   self.file(f'k,s\n1,"5\\""\n{PLAIN_ROWS}1,"C:\\dir"\n'))

    def test_a_source_skips_no_rows_that_went_to_another_partition(self):
        table = self.create("k int", "--partitioned-by", "p int")
        self.ctl("ingest", f"{table}/p=1", "--source", "s", stdin="k\n1\n")
        self.fails("went to another partition", "ingest", f"{table}/p=2", "--source", "s", stdin="k\n1\n2\n")
        self.ctl("ingest", f"{table}/p=01", "--source", "s", stdin="k\n1\n2\n")
        self.assert_rows(table, [{"k": 1, "p": 1}, {"k": 2, "p": 1}])

    def test_a_source_goes_on_where_a_quoted_empty_string_was_null(self):
        table = self.create("k int, s string")
        self.ctl("ingest", table, "--source", "s", stdin="k,s\n1,\n2,\n")
        position = self.ctl("sql", "-o", "hive", f"SHOW TBLPROPERTIES {table} ('_meta.ingest.s')").split()
        self.ctl("set", "properties", table, "_meta.ingest.s=" + " ".join(position[-4:-1]))  # as such a release stored it
        self.assertIn("skipped 2 rows", self.ctl("ingest", table, "--source", "s", stdin='k,s\n1,""\n2,""\n3,""\n'))
        self.assertIn("skipped 3 rows", self.ctl("ingest", table, "--source", "s", stdin='k,s\n1,""\n2,""\n3,""\n4,d\n'))
        self.assertEqual(sorted(row["k"] for row in self.read(table)), [1, 2, 3, 4])

    def test_a_source_goes_on_where_blank_rows_were_skipped(self):
        table = self.create("k int, s string")
        committed = "k\ts\n1\t\\N\n2\tb\n3\tc\n"
        self.ctl("ingest", table, "--source", "s", stdin=committed)
        resume, text = ("ingest", table, "--source", "s", "--null", "\\N"), committed.replace("2", "\t\n2") + "4\td\n"
        self.fails("--escapes none --skip-blank-rows", *resume, stdin=text)
        self.ctl(*resume, "--escapes", "none", "--skip-blank-rows", stdin=text)
        self.assertEqual(sorted(row["k"] for row in self.read(table)), [1, 2, 3, 4])


class Compression(DaemonTest):
    def test_streams_are_read_whole_or_refused(self):
        table = self.create("k int, s string")
        long = "y" * 600_000  # several blocks of output from one of input
        for name, compress in COMPRESSORS.items():
            with self.subTest(name):
                first, second = compress(f"k,s\n1,{long}\n2,".encode()), compress(b"b\n")
                padding = b"\0" * 4 if name == "xz" else b""
                self.ctl("ingest", table, self.file(compress(b"") + first + padding + second + padding), "--overwrite")
                self.assert_rows(table, [{"k": 1, "s": long}, {"k": 2, "s": "b"}])
                for data in (first[:len(first) // 2], first + second[:-1], first + second[:2]):
                    self.fails(f"the {name} data is truncated", "ingest", table, self.file(data))
                self.fails(f"damaged {name} data", "ingest", table, self.file(first + b"this is no stream at all"))

    def test_text_may_begin_like_a_signature(self):
        self.ctl("ingest", table := self.create("s string"), "--no-header", stdin="BZh9")
        self.assert_rows(table, [{"s": "BZh9"}])


class Directories(DaemonTest):
    def tree(self, files):
        root = self.home / f"tree{next(self.names)}"
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        return root

    def test_directories_supply_values(self):
        root = self.tree({"_SUCCESS": "x", "dt=2024-01-31/_K=a%2Fb c%3D%25é+/part-0": "",
                          "dt=2024-01-31/_K=a%2Fb c%3D%25é+/part-1": "id\n1\n",
                          "dt=2024-01-31/_K=a%2Fb c%3D%25é+/.part-1.crc": "x",
                          "dt=__HIVE_DEFAULT_PARTITION__/_K=NA/part-0": '{"id": 2}\n'})
        rows = [{"id": 1, "dt": "2024-01-31", "_k": "a/b c=%é+"}, {"id": 2, "dt": None, "_k": "NA"}]
        done = self.try_ctl("ingest", table := self.new_name(), root, "--create")
        self.assertIn("(id bigint) partitioned by (dt date, _k string)", done.stderr)
        self.assert_rows(table, rows)
        self.ctl("ingest", table, *root.glob("*/*/part-*"))
        self.assert_rows(table, rows * 2)
        plain = self.create("_k string, id int, dt date")
        self.ctl("ingest", plain, root)
        self.ctl("ingest", plain, root, "--merge-on", "id,_k")
        self.assert_rows(plain, rows)
        self.fails("--ignore-extra-columns", "ingest", self.create("id int, dt date"), root)
        self.fails('its directory for `dt`: "2024-01-31"', "ingest", self.create("id int, dt int, _k string"), root)

    def test_the_file_and_the_command_come_before_the_directory(self):
        table = self.create("id int", "--partitioned-by", "p int")
        root = self.tree({"other=1/p=1/short": "1\n", "other=1/p=1/whole": "2,7\n"}) / "other=1/p=1"
        self.ctl("ingest", table, root, "--no-header")
        self.ctl("ingest", f"{table}/p=9", root / "short", "--no-header")
        self.assert_rows(table, [{"id": 1, "p": 1}, {"id": 2, "p": 7}, {"id": 1, "p": 9}])

    def test_files_without_rows_do_not_decide_the_types(self):
        root = self.tree({"_SUCCESS": "", "p=1/part-0": "id\n", "p=1/part-1": "id\n1\n"})
        for inputs in ([root], [root / "_SUCCESS", root / "p=1"]):
            done = self.try_ctl("ingest", table := self.new_name(), *inputs, "--create")
            self.assertIn("(id bigint) partitioned by (p bigint)", done.stderr)
            self.assert_rows(table, [{"id": 1, "p": 1}])

    def test_empty_lines_below_a_header_do_not_decide_the_types(self):
        root = self.tree({"part-0": "id,n\n\n", "part-1": "id,n\n1,2\n"})
        self.assertIn("(id bigint, n bigint)", self.try_ctl("ingest", self.new_name(), root, "--create").stderr)

    def test_a_source_tells_directories_apart(self):
        table = self.create("id int", "--partitioned-by", "p int")
        root = self.tree({"p=1/a": "id\n1\n", "p=2/a": "id\n1\n"})
        self.ctl("ingest", table, root / "p=1", "--source", "s")
        self.fails("first row differs", "ingest", table, root / "p=2", "--source", "s")
        self.ctl("ingest", table, root, "--source", "s")
        self.assert_rows(table, [{"id": 1, "p": 1}, {"id": 1, "p": 2}])

    def test_a_further_field_does_not_silently_replace_the_directory(self):
        table = self.create("id int", "--partitioned-by", "p int")
        root = self.tree({"p=1/ended": "1|\n", "p=1/wide": "2|7\n"})
        done = self.try_ctl("ingest", table, root, "--no-header", "--delimiter", "|")
        self.assertIn("wide, line 1: `p` is taken from field 2", done.stderr)
        self.assert_rows(table, [{"id": 1, "p": 1}, {"id": 2, "p": 7}])

    def test_a_directory_whose_files_are_not_just_rows_is_refused(self):
        table = self.create("id int")
        for name, message in (("delta_0000001_0000001/a", "KEY=VALUE"), ("_delta_log/0.json", "a log decides"),
                              ("_temporary/0", "still writing"), ("p=1/p=2/a", "twice")):
            self.fails(message, "ingest", table, self.tree({"a": "id\n1\n", name: "id\n1\n"}))
        self.fails("a log decides", "ingest", table, self.tree({"p=1/a": "id\n1\n", "_delta_log/0.json": "{}"}) / "p=1")
        self.fails("only hidden or empty files", "ingest", table, self.tree({"_SUCCESS": ""}))
        self.assert_rows(table, [])
