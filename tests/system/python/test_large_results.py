"""Results of many batches, in each form."""

import csv
import datetime
import io
import json
import random
from contextlib import closing
from decimal import Decimal

import pyarrow as pa
from skep import dbapi

from tests.support.python.package_test import PackageTest


class LargeResults(PackageTest):
    def test_each_form_has_the_rows(self):
        dice = random.Random(1)
        makers = (lambda: dice.choice(["a", 'b,"c"', "é\n", "d" * 99]),
                  lambda: Decimal(dice.randrange(-(10 ** dice.randrange(1, 25)), 10**6)).scaleb(-4),
                  lambda: datetime.date.fromordinal(dice.randrange(1, 3_000_000)),
                  lambda: datetime.datetime.min + datetime.timedelta(seconds=dice.randrange(10**11)))
        rows = [(k, *(make() if dice.random() < 0.9 else None for make in makers)) for k in range(30_000)]
        columns = {"k": "int", "s": "string", "m": "decimal(30,4)", "d": "date", "t": "timestamp"}
        table = self.table(columns, pa.table(dict(zip(columns, zip(*rows)))))
        query = f"SELECT * FROM {table} ORDER BY k"
        texts = [[row[0], *(None if value is None else str(value) for value in row[1:])] for row in rows]
        with closing(dbapi.connect(self.session.endpoint)) as connection:
            self.assertTrue(connection.cursor().execute(query).fetchall() == rows)
        self.assertTrue([list(row.values()) for row in json.loads(self.ctl("sql", "-o", "json", query))] == texts)
        lines = list(csv.reader(io.StringIO(self.ctl("sql", "-o", "csv", query))))
        self.assertTrue(lines == [list(columns), *(["" if value is None else str(value) for value in row] for row in texts)])
        self.fails("row 20001, column `f`", "sql", "-o", "csv", f"SELECT s, if(k < 20000, 'a', '=f(1)') AS f FROM {table} ORDER BY k")
