"""Generated tables, written as other programs write them, load to the same values or not at all."""

import csv
import datetime
import io
import os
import random
import re
import shlex
from decimal import Decimal
from functools import partial

import pandas as pd

from tests.support.harness import DaemonTest

SEEDS = range(int(os.environ.get("SKEP_TEST_READINGS", "150" if os.environ.get("SKEP_TEST_ALL_SEEDS") == "1" else "2")))
WORDS = ["Ann", "New York", "Lee, Ann", 'pipe 5"', '"big" one', "CORP\\tom", "C:\\Users\\new", "a;b", "red|green", "two\nlines",
         "é名", "Total", "1,2", "-", ""]
CODES = ["02134", "10115", "32E0134", "5E2", "007", "+4915112345"]


def amount(dice):
    digits = dice.choice([2, 3])
    return Decimal(dice.randint(-10 ** (digits + 1), 10 ** dice.randint(digits + 1, digits + 6))).scaleb(-digits)


# By name: the type, and a function that draws a value.
KINDS = {
    "pieces": ("bigint", lambda dice: dice.randint(0, 10 ** dice.randint(1, 7))),
    "account": ("bigint", lambda dice: dice.randint(10**17, 10**18)),
    "price": ("decimal(18,3)", amount),
    "weight": ("decimal(18,3)", lambda dice: Decimal(dice.randint(1000, 9999)).scaleb(-3)),
    "day": ("date", lambda dice: datetime.date(2024, 1, 1) + datetime.timedelta(dice.randrange(365))),
    "paid": ("boolean", lambda dice: dice.random() < 0.5),
    "code": ("string", lambda dice: dice.choice(CODES)),
    "name": ("string", lambda dice: dice.choice(WORDS)),
    "city": ("string", lambda dice: dice.choice(WORDS[:3])),
}


def random_table(dice):
    names = ["id", *dice.sample(sorted(KINDS), dice.randint(1, 5))]
    share_of_nulls = dice.choice([0, 0.2])
    rows = [[101 + row] + [None if row > 1 and dice.random() < share_of_nulls else KINDS[name][1](dice) for name in names[1:]]
            for row in range(dice.choice([4, 12, 80]))]
    for column, words in ("code", ["02134"]), ("name", ["Bob"]):  # so that they are strings, and only this row shows it
        if column in names:
            rows[-1][names.index(column)] = words[0]
    return names, rows


def with_evidence(names, rows):
    """With a column and a row that show a reader the decimal mark, the date order, the escapes and the spelling of NULL."""
    clear = {"id": 900, "price": Decimal("0.5"), "weight": Decimal("0.5"), "day": datetime.date(2024, 1, 31), "name": "C:\\Users\\new"}
    return [*names, "stock"], [[*row, 7] for row in rows] + [[clear.get(name, rows[0][i]) for i, name in enumerate(names)] + [None]]


def without(characters, rows, empty):
    """The rows with only such strings as a program can write. `empty` stands for the empty string."""
    def fit(value):
        return value if not isinstance(value, str) else re.sub(f"[{characters}]", "_", value) or empty
    return [[fit(value) for value in row] for row in rows]


def excel(delimiter, point, thousands, dates, encoding, names, rows, dice):
    rows = without("\0", rows, None)
    grouped = dice.random() < 0.3

    def cell(value):
        if isinstance(value, Decimal):
            return format(value, ",f" if grouped else "f").translate(str.maketrans({",": thousands, ".": point}))
        return value.strftime(dates) if isinstance(value, datetime.date) else str(value).upper() if isinstance(value, bool) else value
    text = io.StringIO()
    csv.writer(text, delimiter=delimiter).writerows([names] + [[cell(value) for value in row] for row in rows])
    options = {"--delimiter": "tab" if delimiter == "\t" else delimiter, "--decimal": "point" if point == "." else "comma", "--escapes": "none",
               "--date-order": "mdy" if "%d/%Y" in dates.replace("-", "") else "dmy", "--null": ""}
    return text.getvalue().encode(encoding), rows, options


def rfc_4180(names, rows, dice):
    rows, text = without("\0", rows, None), io.StringIO()
    csv.writer(text, quoting=dice.choice([csv.QUOTE_MINIMAL, csv.QUOTE_ALL, csv.QUOTE_NONNUMERIC])).writerows([names, *rows])
    return text.getvalue(), rows, {}


def with_pandas(delimiter, names, rows, _):
    rows = without("\0", rows, None)
    text = pd.DataFrame(rows, columns=names, dtype=object).to_csv(index=False, sep=delimiter)
    return text, rows, {} if delimiter == "," else {"--escapes": "none", "--decimal": "point"}


def lines(rows, delimiter, null, spell=str, newline="\n"):
    return "".join(delimiter.join(null if value is None else str(value).lower() if isinstance(value, bool) else spell(str(value))
                                  for value in row) + newline for row in rows)


def hive(_names, rows, _):
    rows = without("\n", rows, "")
    return lines(rows, "\x01", "\\N"), rows, {"--no-header": None, "--decimal": "point"}


def escaped(line_feed, text):
    return text.replace("\\", "\\\\").replace("\n", line_feed)


def mysql_outfile(_names, rows, _):
    options = {"--no-header": None, "--null": "\\N", "--escapes": "all", "--delimiter": "tab", "--decimal": "point"}
    return lines(rows, "\t", "\\N", partial(escaped, "\\\n")), rows, options


def mysql_batch(names, rows, _):
    # Without any NULL it writes an empty string just as pandas writes NULL.
    rows = without("\0", rows, "" if any(None in row for row in rows) else "_")
    return lines([names, *rows], "\t", "NULL", partial(escaped, "\\n")), rows, {"--null": "NULL", "--escapes": "all", "--decimal": "point"}


def sqlcmd(names, rows, _):
    rows = without("\n|", rows, "")
    text = lines([names, ["-" * len(name) for name in names], *rows], "|", "NULL", newline="\r\n") + f"\r\n({len(rows)} rows affected)\r\n"
    return text, rows, {"--decimal": "point"}


PLAIN = {"RFC 4180": rfc_4180, "pandas": partial(with_pandas, ",")}
OTHERS = {
    "Excel, United States": partial(excel, ",", ".", ",", "%-m/%-d/%Y", "utf-8-sig"),
    "Excel, Britain": partial(excel, ",", ".", ",", "%d/%m/%Y", "utf-8-sig"),
    "Excel, Germany": partial(excel, ";", ",", ".", "%d.%m.%Y", "utf-8-sig"),
    "Excel, France": partial(excel, ";", ",", "\u202f", "%d/%m/%Y", "utf-8-sig"),
    "Excel, Switzerland": partial(excel, ";", ".", "\u2019", "%d.%m.%Y", "utf-8-sig"),
    "Excel, Germany, as text": partial(excel, "\t", ",", ".", "%d.%m.%Y", "utf-16"),
    "pandas with tabs": partial(with_pandas, "\t"), "Hive": hive, "MySQL's INTO OUTFILE": mysql_outfile, "mysql --batch": mysql_batch,
    "sqlcmd": sqlcmd,
}


def as_written(value, like):
    """A value that `read` has printed, in the type of the one that was written."""
    if value is None or like is None or isinstance(like, str | bool):
        return value
    if isinstance(like, datetime.date):
        return datetime.date.fromisoformat(value)
    return Decimal(str(value)) if re.fullmatch(r"[-\d.]+", str(value)) else value


class GeneratedTables(DaemonTest):
    def load(self, writer, seed, create, unambiguous=False):
        """Returns the options that the errors asked for."""
        dice = random.Random(seed)
        names, rows = with_evidence(*random_table(dice)) if unambiguous else random_table(dice)
        content, rows, options = writer(names, rows, dice)
        table = self.new_name() if create else self.create(", ".join(f"{name} {KINDS.get(name, ['int'])[0]}" for name in names))
        path, given = self.file(content), {}
        while True:
            words = [word for option in given.items() for word in option if word is not None]
            done = self.try_ctl("ingest", table, path, *["--create"] * create, *words)
            if done.returncode == 0:
                break
            self.assertIn("No rows were committed", done.stderr)
            named = [option for option in options if option in done.stderr and option not in given]
            self.assertTrue(named, f"{content[:2000]!r} with {shlex.join(words)}: {done.stderr}")
            given[named[0]] = options[named[0]]
        found = sorted((list(row.values()) for row in self.read(table)), key=lambda row: row[0])
        self.assertEqual([[as_written(*pair) for pair in zip(got, row, strict=True)] for got, row in zip(found, rows, strict=True)], rows,
                         f"{content[:2000]!r} with {given}")
        return given

    def test_plain_files_need_no_option(self):
        for name, writer in PLAIN.items():
            for seed in SEEDS:
                with self.subTest(name, seed=seed):
                    self.assertEqual(self.load(writer, f"{name} {seed}", seed % 2 == 0), {})

    def test_other_files_load_or_name_the_option(self):
        for name, writer in OTHERS.items():
            for seed in SEEDS:
                with self.subTest(name, seed=seed):
                    self.load(writer, f"{name} {seed}", seed % 2 == 0)

    def test_unambiguous_files_hardly_need_an_option(self):
        options = [(name, seed, self.load(writer, f"{name} {seed}", seed % 2 == 0, unambiguous=True))
                   for name, writer in OTHERS.items() for seed in SEEDS]
        stops = [one for one in options if one[2]]
        self.assertLessEqual(len(stops), 0.05 * len(options), stops)
        print(f"{len(stops)} of {len(options)} needed an option: {stops}")
