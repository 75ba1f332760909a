"""An input with one reading loads. One with several stops, and each option that the error names gives its reading."""

import gzip
import random
import shlex
import subprocess

from tests.support.harness import SKEPCTL, DaemonTest, json_lines, wait_for

TEXT, STRINGS, AMOUNTS = "k int, s string", "a string, b string", "region string, pieces int, amount int"
SALES, SOLD = "region,pieces,amount\nnorth,2,10\nsouth,5,20\nwest,4,37\n", [["north", 2, 10], ["south", 5, 20], ["west", 4, 37]]
NEW = None  # in place of the columns: the table is created


class ReadingTest(DaemonTest):
    def values(self, columns, text, *options):
        table = self.create(columns) if columns else self.new_name()
        self.ctl("ingest", table, self.file(text), *["--create"] * (not columns), *options)
        return [list(row.values()) for row in self.read(table)]

    def check_loads(self, cases):
        for columns, text, rows, *options in cases:
            with self.subTest(text, options=options):
                self.assertEqual(self.values(columns, text, *options), rows)

    def check_stops(self, cases):
        for columns, text, place, readings, *options in cases:
            with self.subTest(text, options=options):
                table = self.create(columns) if columns else self.new_name()
                error = self.fails(place, "ingest", table, self.file(text), "--create", *options)
                if columns:
                    self.assert_rows(table, [])
                for option, rows in readings.items():
                    self.assertIn(option.split()[0], error)
                    self.assertEqual(self.values(columns, text, *options, *shlex.split(option)), rows)


class Layout(ReadingTest):
    def test_one_reading(self):
        self.check_loads([
            (NEW, "tags\nred\nblue\nred|green\nblue|grey\n", [["red"], ["blue"], ["red|green"], ["blue|grey"]]),
            (NEW, "Report\nid;name\n1;a\n2;b\n", [[1, "a"], [2, "b"]]),
            (NEW, "Report\n\nname,city\nAnn,Oslo\n", [["Ann", "Oslo"]]),
            (NEW, "ann\x01Lee, A\nbob\x01Ng, B\n", [["ann", "Lee, A"], ["bob", "Ng, B"]]),
            (NEW, "1,Ann,41\n2,Bob,7\n", [[1, "Ann", 41], [2, "Bob", 7]]),
            (TEXT, "1\tSmith, John\n2\tDoe, Jane\n", [[1, "Smith, John"], [2, "Doe, Jane"]]),
            (TEXT, "1\tSmith, John\tx\n", [[1, "Smith, John"]], "--no-header", "--ignore-extra-columns"),
            (STRINGS, '1,"a\tb"\n', [["1", "a\tb"]], "--no-header"),
            (TEXT, "1\tx\n2\ta\\\ts\n3\t\\N\n", [[1, "x"], [2, "a\ts"], [3, None]], "--ignore-extra-columns"),
            (TEXT, 'k\ts\n1\t"two\nlines"\n', [[1, "two\nlines"]]),
            ("s string", "s\n-\na\nb\n\n(2 Zeilen betroffen)\n", [["a"], ["b"]]),
            (TEXT, 'k, s\n1, "a,b" \n', [[1, "a,b"]]),
        ])

    def test_several_readings(self):
        self.check_stops([
            (STRINGS, "Doe, Jane;Paris\n", 'line 1: reads as ["Doe", " Jane;Paris"]',
             {"--delimiter ','": [["Doe", " Jane;Paris"]], "--delimiter ';'": [["Doe, Jane", "Paris"]]}, "--no-header"),
            (TEXT, 'k\ts\n1\t""\n2\tNULL\nNULL\tx\n', "line 2", {"--escapes none": [[1, ""], [2, None], [None, "x"]],
                                                                 "--escapes none --no-quoting": [[1, '""'], [2, None], [None, "x"]]}),
            (TEXT, 'k\ts\n1\t"big\n2\t12"\n', "line 2", {"--escapes none": [[1, "big\n2\t12"]],
                                                          "--escapes none --no-quoting": [[1, '"big'], [2, '12"']]}),
            (NEW, "tags\na|b\nc|d\n", "line 2", {"--delimiter ','": [["a|b"], ["c|d"]], "--delimiter '|'": [["c", "d"]]}),
            (NEW, "name\nDoe, Jane\nNg, Bob\n", "line 2", {"--delimiter ';'": [["Doe, Jane"], ["Ng, Bob"]]}),
            (NEW, "region,2023,2024\nnorth,5,7\n", "line 1",
             {"--header-rows 1": [["north", 5, 7]], "--no-header": [["region", 2023, 2024], ["north", 5, 7]]}),
            (NEW, "ann\toslo\nbob\t\\N\n", "line 1", {"--header-rows 1": [["bob", None]], "--no-header": [["ann", "oslo"], ["bob", None]]}),
            (NEW, "Account:,Checking\nOwner:,Ann\n\nday,amount\n2024-01-01,5.5\n", "line 4", {"--skip-lines 3": [["2024-01-01", 5.5]]}),
            (NEW, "name,\nann,x\nbob,\n", "line 2", {"--ignore-extra-columns": [["ann"], ["bob"]]}),
            (NEW, "ann,$5.00\nbob,$7.00\n", "line 1", {"--no-header": [["ann", "$5.00"], ["bob", "$7.00"]]}),
            (AMOUNTS, "area,2023,2024\nnorth,5,7\n", "no header", {"--no-header": [["area", 2023, 2024], ["north", 5, 7]]}),
        ])

    def test_fields_keep_their_places_if_one_becomes_a_partition_column(self):
        self.assertEqual(self.values(NEW, "a,x\nb,y\n", "--no-header", "--partitioned-by", "c1"), [["x", "a"], ["y", "b"]])


class Escapes(ReadingTest):
    def test_one_reading(self):
        self.check_loads([(TEXT, text, [list(row) for row in enumerate(values, 1)]) for text, values in [
            ('k,s\n1,"pipe 5\\""\n2,nut\n3,"bolt 7\\""\n', ['pipe 5"', "nut", 'bolt 7"']),
            ('k,s\n1,"C:\\"\n2,"a\\nb"\n3,\\\\x\n4,CORP\\tom\n', ["C:\\", "a\\nb", "\\\\x", "CORP\\tom"]),
            ('k,s\n1,"a\\\\,b"\n', ["a\\\\,b"]),
            ("k\ts\n1\ta\\tb\n2\t\\N\n", ["a\tb", None]),
            ("k\ts\n1\tC:\\\\new\n", ["C:\\new"]),
            ("k\ts\n1\tC:\\dir\\new\n", ["C:\\dir\\new"]),
            ("k\ts\n1\tC:\\\n2\tD:\\\n", ["C:\\", "D:\\"]),
            ('k\ts\n1\t"a\\n""b"""\n', ['a\\n"b"']),
            ('k\ts\n1\t"big" one\n', ['"big" one']),
            ('k\ts\n1\t"Ann"\n2\t"Bob"\n', ["Ann", "Bob"]),
            ('k\ts\n1\t{"m":"5\\"\\n"}\n', ['{"m":"5\\"\\n"}']),
            ('1\t\\N\n2\t"big"\n', [None, '"big"']),
            ("1,a\\\\b\n2,\\N\n", ["a\\b", None]),
        ]])

    def test_several_readings(self):
        self.check_stops([
            (TEXT, "k\ts\n1\tCORP\\tom\n", 'line 2: reads as ["1", "CORP\\tom"]', {"--escapes none": [[1, "CORP\\tom"]], "--escapes all": [[1, "CORP\tom"]]}),
            (TEXT, "1\t\\N\n2\tC:\\new\n", "line 2", {"--escapes none": [[1, None], [2, "C:\\new"]], "--escapes all": [[1, None], [2, "C:\new"]]}),
            (TEXT, '1,"a\\\\,b"\n', "line 1", {"--escapes none": [[1, "a\\\\,b"]], "--escapes quoted": [[1, "a\\,b"]]}),
            ("k int, a string, b string", '1\t""\tC:\\new\n2\t\\N\tx\n', '["1", """", "C:\\x0aew"] with --escapes all',
             {"--escapes all": [[1, '""', "C:\new"], [2, None, "x"]]}),
            (TEXT, '1\t"big"\n', "line 1", {"--escapes none": [[1, "big"]], "--no-quoting": [[1, '"big"']]}),
            (TEXT, 'k,s\n1,"big" one\n', "line 2: text follows a closing quote", {"--no-quoting": [[1, '"big" one']]}),
        ])


class Nulls(ReadingTest):
    def test_one_reading(self):
        self.check_loads([
            (TEXT, 'k,s\n1,""\n2,\n3,"\\N"\n4,NULL\n5,NA\n', [[1, ""], [2, None], [3, "\\N"], [4, "NULL"], [5, "NA"]]),
            (TEXT, "k\ts\nNULL\t\n1\tNULL\n", [[None, ""], [1, None]]),
            (TEXT, "k\ts\n\tNULL\n1\t\n", [[None, "NULL"], [1, None]]),
            (TEXT, "k,s\n,\\N\n", [[None, "\\N"]]),
            (TEXT, "1\t\n2\t\\N\n", [[1, ""], [2, None]]),
            (TEXT, "k|s\n-|-\n1|\n2|NULL\n\n(2 rows affected)\n", [[1, ""], [2, None]]),
            (TEXT, '"k","s"\nNA,NA\n3,"NA"\n', [[None, None], [3, "NA"]], "--null", "NA"),
            (TEXT, 'k,s\n1,"NULL"\n2,NULL\n', [[1, "NULL"], [2, None]], "--null", "NULL"),
            ("k int", "k\n1\n\n3\n\n", [[1], [None], [3], [None]]),
            ("k int", "k\n1\n3\n\n\n", [[1], [3]]),
            (TEXT, "k,s\n1,\n,\n,a\n", [[1, None], [None, None], [None, "a"]]),
        ])

    def test_several_readings(self):
        self.check_stops([
            (TEXT, "k\ts\n1\tNULL\n", "line 2, column `s`", {"--null NULL": [[1, None]], "--null ''": [[1, "NULL"]]}),
            (TEXT, "k,s\n1,\\N\n2,\n", "line 3", {"--null '\\N'": [[1, None], [2, ""]], "--null ''": [[1, "\\N"], [2, None]]}),
            (TEXT, "k,s\nNA,a\n1,NA\n", "line 2", {"--null NA": [[None, "a"], [1, None]], "--empty-as-null": [[None, "a"], [1, "NA"]]}),
            (TEXT, "1\t\n", "line 1", {"--null '\\N'": [[1, ""]], "--null ''": [[1, None]]}, "--no-header"),
            ("b binary", "b\naGk/\n", "line 2", {"--binary base64": [["base64:aGk/"]], "--binary text": [["base64:YUdrLw=="]]}),
        ])

    def test_the_files_of_one_load_agree(self):
        shown, unshown = self.file("k,s\nNULL,x\n"), self.file("k,s\n2,NULL\n")
        self.ctl("ingest", table := self.create(TEXT), shown, unshown)
        self.fails("--null NULL", "ingest", table, unshown, shown)
        self.ctl("ingest", table, shown, self.file("k,s\n,NULL\n"))
        self.assertEqual([row["s"] for row in self.read(table)], ["x", None, "x", "NULL"])


class Conventions(ReadingTest):
    def test_one_reading(self):
        self.check_loads([
            (NEW, 'tags,weight\n"1,2",1.250\n"3,4",2.500\n', [["1,2", 1.25], ["3,4", 2.5]]),
            ("lat double, price double", "lat;price\n52.52;1,5\n48.1;1,799\n", [[52.52, 1.5], [48.1, 1.799]]),
            ("price double, pieces int", "price;pieces\n1,5;1.250\n", [[1.5, 1250]]),
            ("price double, pieces int", 'price,pieces\n1.5,"1,250"\n', [[1.5, 1250]]),
            ("a date, b date", "a,b\n13/01/2024,01/13/2024\n02/03/2024,02/03/2024\n", [["2024-01-13", "2024-01-13"], ["2024-03-02", "2024-02-03"]]),
            ("a date, b date", "a,b\n13/01/2024,02/03/2024\n", [["2024-01-13", "2024-03-02"]]),
        ])

    def test_several_readings(self):
        self.check_stops([
            ("lat double, price double", "lat;price\n52.52;1,799\n", "can be 1799 or 1.799", {"--decimal point": [[52.52, 1799]]}),
            ("a double, b double", 'a,b\n"1,5",1.250\n', "can be 1.250 or 1250", {"--decimal comma": [[1.5, 1250]]}),
            (NEW, "k\ttags\n1\t1,5\n", "`tags`", {"--decimal comma": [[1, 1.5]], "--decimal point": [[1, "1,5"]]}),
            ("a date", "a\n02/03/2024\n", "can be 2024-03-02 or 2024-02-03", {"--date-order dmy": [["2024-03-02"]]}),
        ])


class RowsThatAreNoData(ReadingTest):
    def test_data_that_looks_like_them(self):
        self.check_loads([
            (NEW, "id,name\n1,BP\n2,Shell\n3,Total\n", [[1, "BP"], [2, "Shell"], [3, "Total"]]),
            (NEW, "id,name\n1,a\n2,b\n3,\n", [[1, "a"], [2, "b"], [3, None]]),
            (NEW, "id,parent,n\n1,a,1\n2,a,1\n4,,2\n", [[1, "a", 1], [2, "a", 1], [4, None, 2]]),
            (NEW, "c,v\n" + "x,10\nx,20\nx,45\n" * 3 + ",101\n", [*[["x", 10], ["x", 20], ["x", 45]] * 3, [None, 101]]),
            (NEW, "a,b\n1,10\n2,20\n3,30\n", [[1, 10], [2, 20], [3, 30]]),
            (AMOUNTS, SALES + "Total,3,50\n", [*SOLD, ["Total", 3, 50]]),
            (NEW, "a,b\nx,y\n-,-\n", [["x", "y"], ["-", "-"]]),
            (NEW, "name,phone\nann,unknown\nbob,555\n", [["ann", "unknown"], ["bob", "555"]]),
            (NEW, "a,b\nx,y\n,--\n", [["x", "y"], [None, "--"]]),
            (NEW, "status\nopen\nStatus\n", [["open"], ["Status"]]),
            (NEW, "code,n\nabc,1\n12,2\n13,3\n", [["abc", 1], ["12", 2], ["13", 3]]),
        ])

    def test_they_are_skipped_if_they_cannot_be_data(self):
        self.check_loads([(columns, text, rows) for columns in (NEW, AMOUNTS) for text, rows in [
            (SALES + SALES, SOLD * 2), (SALES + "\ufeff" + SALES.upper().split("\n")[0] + "\n", SOLD), (SALES + ",,\n,,\n", SOLD),
            (SALES.replace("north", "------,------,------\nnorth"), SOLD),
        ]])

    def test_otherwise_they_stop_the_load(self):
        for columns in NEW, AMOUNTS:
            self.check_stops([
                *((columns, SALES + ",".join(str(value or "") for value in row) + "\n", "line 5", {"--skip-footer 1": SOLD, "--keep-all-rows": [*SOLD, row]})
                  for row in (["Grand total", 11, 67], [None, None, 67], ["Yhteensä", 11, 67], ["Average", None, 22])),
                (columns, SALES + "North total,11,67\neast,1,1\n", "line 5", {}),
                (columns, SALES.replace("north", ",pcs,EUR\nnorth"), "line 2", {"--header-rows 2": SOLD}),
                (columns, SALES + "===,===,===\n", "line 5", {"--skip-footer 1": SOLD}),
                (columns, SALES + "amount,pieces,region\n", "line 5", {}),
                (columns, SALES.replace("west", ",,\nwest"), "line 4", {"--skip-blank-rows": SOLD, "--keep-blank-rows": [*SOLD[:2], [None] * 3, SOLD[2]]}),
            ])
        self.check_stops([
            (STRINGS, "a,b\nx,y\na,b\n", "line 3", {"--keep-all-rows": [["x", "y"], ["a", "b"]]}),
            (STRINGS, "a|b\n-|-\nx|y\n", "line 2", {"--header-rows 2": [["x", "y"]], "--keep-all-rows": [["-", "-"], ["x", "y"]]}),
            (STRINGS, "a,b\nx,y\n", "line 1", {"--keep-all-rows": [["a", "b"], ["x", "y"]]}, "--no-header"),
        ])

    def test_totals_of_reports(self):
        self.check_stops([(NEW, text, "totals", {}) for text in [
            "region,sum\nEast,10\nEast Total,10\nWest,7\nWest,9\nWest Total,16\nGrand Total,26\n",
            "region,city,sum\nEast,a,12.5\nEast,b,3\nEast,,15.5\nWest,c,7\nWest,,7\n,,22.5\n",
            "labels,amount\nEast,25\nann,10\nbob,15\nWest,7\ncy,7\nGrand Total,32\n",
            "name,amount\na,100.00\nb,(15.50)\nc,8.00\nTotal,92.50\n", "name;amount\na;10,00\nb;15,50-\nc;8,00\nSumme;2,50\n",
            "name,n\na,104\nb,251\nc,377\nTotal,733\n", "name,n\na,1.33\nb,1.33\nc,1.33\nTotal,4.00\n", "name,n\na,1\nb,2\nAll,=B2+B3\n",
            "name,share\na,50%\nb,30%\nc,20%\nTotal,100%\n"]])

    def test_totals_that_are_not_the_last_row(self):
        self.check_stops([(NEW, SALES.replace("north", "Total,11,67\nnorth"), "the first row", {"--header-rows 2": SOLD}),
                          (NEW, "region,sum\nEast,10\nEast Total,10\nWest,7\n", "line 3", {}),
                          (NEW, "a,b,sum\nx,a,12\nx,b,3\nx,,15\ny,c,7\ny,,7\n,,22\n", "the subtotals above it", {})])
        self.check_loads([(NEW, SALES.replace("north", "Total,1,6\nnorth"), [["Total", 1, 6], *SOLD])])

    def test_subtotals_without_a_label_or_a_grand_total(self):
        self.check_stops([(NEW, text, "remove the subtotals", {}) for text in [
            "a,b,sum\nx,a,12\nx,b,3\nx,,15\ny,c,7\ny,,7\nz,d,4\nz,e,9\nz,,13\nw,f,1\n",
            "region,item,sum\nN,a,11\nN,b,23\nN,NULL,34\nS,a,5\nS,b,8\nS,NULL,13\n",
            "a,b,sum\nEast,,25\n,ann,10\n,bob,15\nWest,,16\n,cy,7\n,di,9\n",
            "labels;amount\nEast;25,75\nann;10,25\nbob;15,50\nWest;7,10\ncy;7,10\nNorth;31,07\ndi;30,00\ned;1,07\n"]])
        journal = [["bank", "D", 119.25], ["sales", "C", 100.0], ["tax", "C", 19.25], ["bank", "D", 59.53], ["sales", "C", 50.03], ["tax", "C", 9.5]]
        small = [[name, n] for name, n in zip("abcdefg", [1, 2, 3, 4, 1, 5, 2])]
        self.check_loads([(NEW, header + "".join(",".join(map(str, row)) + "\n" for row in rows), rows)
                          for header, rows in [("account,side,amount\n", journal), ("name,n\n", small)]])

    def test_the_rows_of_a_rollup_in_any_order(self):
        rows = ["E,a,110", "E,b,225", "W,a,140", "W,b,57", "N,c,9", "E,,335", "W,NULL,197", "N,,9", ",,541"]
        for seed in range(6):
            lines = random.Random(seed).sample(rows[:9 - seed % 2], 9 - seed % 2)
            self.check_stops([(NEW, "region,item,sum\n" + "\n".join(lines) + "\n", "--keep-all-rows", {})])
        self.check_loads([(NEW, "note,n\n,10\na,10\n,10\nb,10\n", [[None, 10], ["a", 10], [None, 10], ["b", 10]])])

    def test_totals_far_from_both_ends_of_a_large_file(self):
        dice = random.Random(1)
        groups = [[dice.randrange(-2000, 90_000) for _ in range(rows)] for rows in (21_000, 1_500, 34_000, 18_000)]

        def text(before="", after="", last=""):
            def total(form, number):
                return form and form.format(number, sum(groups[number]) / 100) + "\n"

            parts = [total(before, n) + "".join(f"r{n},item {i},{cents / 100:.2f}\n" for i, cents in enumerate(group))
                     + total(after if n < 3 else last, n) for n, group in enumerate(groups)]
            return self.file("region,item,amount\n" + "".join(parts))

        for options in ["--create"], []:
            for place, path in [("line 21002", text(after="r{},Total,{:.2f}")), ("line 21002", text(after="r{},,{:.2f}")),
                                ("line 22503", text(before="r{},,{:.2f}"))]:
                table = self.new_name() if options else self.create("region string, item string, amount double")
                self.assertIn("--keep-all-rows", self.fails(place, "ingest", table, path, *options))
        self.ctl("ingest", table, path, "--keep-all-rows")
        groups[2][9_000] = 10**12  # large, but no sum
        self.ctl("ingest", table, text())
        self.assertEqual(len(self.read(table)), 2 * sum(map(len, groups)) + len(groups))

    def test_totals_in_any_place(self):
        for size in 6, 9_000:
            dice = random.Random(size)
            groups = [[(f"r{n}", f"item {i}", dice.randrange(1, 40), dice.randrange(50_000)) for i in range(size)] for n in range(3)]
            a, b, c = groups

            def total(rows, *labels):
                return [(*labels, *(sum(row[column] for row in rows) for column in (2, 3)))]

            headed = [row for group in groups for row in total(group, group[0][0], "Subtotal") + group]
            layouts = [headed, total(a + b + c, "ALL", "ALL") + headed, a + total(a + b + c, "Total", "Total") + b + c,
                       a + b + c + total(a, "r0", "Total") + total(b, "r1", "Total") + total(c, "r2", "Total"),
                       a + total(a, "", "") + b, a + total(a, "Company", "Company") + b, a + b + total(b, "", "")]
            for number, rows in enumerate(layouts):
                with self.subTest(size=size, layout=number):
                    path = self.file("region,item,pieces,cents\n" + "".join(",".join(map(str, row)) + "\n" for row in rows))
                    self.fails("--keep-all-rows", "ingest", self.new_name(), path, "--create")

    def test_numbers_of_both_signs_add_up_only_by_chance(self):
        for seed, most in enumerate([1, 3, 100, 5_000] * 3):
            dice = random.Random(seed)
            rows = (f"{'' if dice.random() < seed // 4 * 0.15 else f'r{i // 1000}'},{dice.randint(-most, most)}\n" for i in range(20_000))
            self.ctl("ingest", self.new_name(), self.file("k,v\n" + "".join(rows)), "--create")
        self.check_loads([(NEW, "k,n\n" + "".join(f"k{i},{n}\n" for i, n in enumerate(doubling)), [[f"k{i}", n] for i, n in enumerate(doubling)])
                          for doubling in [[1237] + [1237 << i for i in range(12)] + [5]]])

    def test_more_rows_than_the_client_has_counted(self):
        text = "s\n-\none\nline\ntwo\n\n(2 rows affected)\n"
        self.check_stops([("s string", text, "has 3 rows", {"--skip-footer 1": [["one"], ["line"], ["two"]]}, "--null", "NULL")])
        self.check_loads([("s string", text.replace("(2", "(3"), [["one"], ["line"], ["two"]], "--null", "NULL")])

    def test_totals_leave_no_table_and_are_in_no_commit(self):
        path, table = self.file(SALES + ",11,67\n"), self.new_name()
        self.fails("totals", "ingest", table, path, "--create")
        self.fails("NO_SUCH_TABLE", "read", table)
        self.fails("committed 3 rows", "ingest", table := self.create(AMOUNTS), path, "--commit-every", 1)
        self.assertEqual(len(self.read(table)), 3)

    def test_the_options_count_lines_as_they_are(self):
        self.check_loads([(NEW, "Sales\rMay\r" + SALES.replace("\n", "\r"), SOLD, "--skip-lines", 2),
                          (AMOUNTS, SALES.replace("north", ",,\nnorth"), SOLD, "--header-rows", 2)])
        self.fails("do not apply", "ingest", self.create(TEXT), "--skip-footer", 1, stdin='{"k": 1}\n')

    def test_the_footer_of_each_file_is_skipped(self):
        path = self.file(SALES + "\r\nTotal,11,67\r\nPrinted on Monday\r\n\r\n")
        self.ctl("ingest", table := self.new_name(), path, path, "--create", "--skip-footer", 2)
        self.assertEqual([list(row.values()) for row in self.read(table)], SOLD * 2)


class NewTypes(ReadingTest):
    def test_json_keys_do_not_share_a_column(self):
        self.check_stops([(NEW, '{"C++": 1}\n{"C#": 2}\n', "would both be named `c`", {}),
                          (NEW, '{"t": 1}\n{"T": 2}\n', "would both be named `t`", {}), (NEW, '{"k": 1, "": 2}\n', "no letter", {})])
        self.check_loads([(NEW, '{"Order ID": 1}\n{"Order ID": 2}\n', [[1], [2]]),
                          ("order_id int", '{"Order ID": 1}\n{"order-id": 2}\n', [[1], [2]]),
                          ("k int", '{"k": 1, "": 2}\n', [[1]], "--ignore-extra-columns")])

    def test_every_value_of_every_file_counts(self):
        early = "v,pad\n" + f"10115,{'x' * 2000}\n" * 9000  # more than the sample of a stream
        for late, expected in ("02134", "string"), ("5E2", "string"), ("1.5", "double"), ("9" * 19, "decimal(38,0)"):
            for files in [early + late + ",x\n"], ["v,pad\n1,x\n", gzip.compress(f"pad,v\nx,{late}\n".encode())]:
                with self.subTest(late, files=len(files)):
                    done = self.try_ctl("ingest", "d.none", *map(self.file, files), "--create", "--dry-run")
                    self.assertEqual((done.returncode, done.stderr), (0, f"would create d.none (v {expected}, pad string)\n"))

    def test_files_of_two_writers_have_their_own_decimal_marks(self):
        self.fails("--decimal", "ingest", self.new_name(), self.file("k\tv\na\t1.5\n"), self.file("k;v\nc;1,250\n"), "--create")

    def test_a_string_of_json_is_not_null(self):
        self.check_loads([(NEW, json_lines([{"d": "NA"}, {"d": "2024-01-01"}]), [["NA"], ["2024-01-01"]])])

    def test_a_time_is_not_moved_or_cut(self):
        self.check_loads([(NEW, f"at\n{text}\n", [[text]]) for text in ("2024-01-01 23:59:60", "2024-01-01 10:00:00.1234567891")])

    def test_a_late_date_decides_the_order(self):
        rows = self.values(NEW, "day,pad\n" + f"01/02/2024,{'x' * 2000}\n" * 600 + "13/02/2024,x\n")
        self.assertEqual(rows[0][0], "2024-02-01")

    def test_late_members_of_json_count(self):
        rows = [{"n": 1, "pad": "x" * 2000}] * 9000 + [{"n": 0.5, "more": {"a": [1]}}]
        done = self.try_ctl("ingest", "d.none", self.file(json_lines(rows)), "--create", "--dry-run")
        self.assertEqual(done.stderr, "would create d.none (n double, pad string, more struct<a:array<bigint>>)\n")

    def test_a_later_value_of_a_stream_must_fit(self):
        for first, late in ("10115", "02134"), ("0.5", "5E2"), ("0.5", "12345678901234567"), ("true", "1"):
            table = self.new_name()
            with subprocess.Popen([SKEPCTL, "ingest", table, "--create", "--commit-every", "1"], env=self.env,
                                  stdin=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0) as stream:
                stream.stdin.write(f"v\n{first}\n".encode())
                wait_for(lambda table=table: self.try_ctl("read", table, "-o", "jsonl").stdout, "the first row")
                self.assertIn(f'line 3, column `v`: "{late}" would not come back', stream.communicate(f"{late}\n".encode())[1].decode())
            self.fails("leave out --create", "ingest", table, "--create", stdin=f"v\n{late}\n")
            self.assertEqual(len(self.read(table)), 1)
            self.ctl("ingest", table, stdin=f"v\n{late}\n")
