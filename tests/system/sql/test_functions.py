"""Functions on generated values, against Python's decimal, datetime and json."""

import json
import random
from datetime import UTC, datetime, timedelta
from decimal import ROUND_DOWN, ROUND_HALF_EVEN, ROUND_HALF_UP, Context, Decimal

from tests.support.harness import json_lines
from tests.support.sql.sql_harness import SqlTest
from tests.support.tables.random_tables import seeds


def random_double(dice):
    """Many lie on or beside a point at which rounding changes."""
    value = float(f"{dice.randrange(10 ** dice.randint(1, 17))}{dice.choice(['', '5'])}e{dice.randint(-18, 0)}")
    return dice.choice([1, -1]) * value * dice.choice([1, 1, 1 + 2**-52, 1 - 2**-53])


def random_json(dice, depth=3):
    if depth == 0 or dice.random() < 0.2:
        return dice.choice([None, True, -12, 10**25, "", "plain", 'a"\\}', "é\n😀"])
    values = [random_json(dice, depth - 1) for _ in range(dice.randrange(4))]
    return values if dice.random() < 0.3 else {dice.choice(["a", "b", "ab", "é"]): value for value in values}


def as_hive_prints(value):
    return value if value is None or isinstance(value, str) else json.dumps(value, separators=(",", ":"), ensure_ascii=False)


class Functions(SqlTest):
    def compute(self, kind, values, expressions):
        self.sql(f"CREATE TABLE t (k INT, x {kind})")
        self.ctl("ingest", f"{self.database}.t", stdin=json_lines([{"k": k, "x": x} for k, x in enumerate(values)]))
        return self.sql(f"SELECT {', '.join(expressions)} FROM t ORDER BY k")

    def test_a_double_is_rounded_as_its_shortest_decimal(self):
        dice = random.Random(1)
        values = [random_double(dice) for _ in seeds(3000, 100_000)]
        modes = {"round(x, {})": ROUND_HALF_UP, "bround(x, {})": ROUND_HALF_EVEN, "trunc(x, {})": ROUND_DOWN,
                 "CAST(CAST(x AS DECIMAL(38,{})) AS DOUBLE)": ROUND_HALF_UP}
        cases = [(form, digits) for form in modes for digits in (0, 1, 2, 7, 15)]
        for value, row in zip(values, self.compute("DOUBLE", values, [form.format(digits) for form, digits in cases]), strict=True):
            expected = [float(Decimal(repr(value)).quantize(Decimal(10) ** -digits, modes[form], Context(prec=60))) for form, digits in cases]
            self.assertEqual(row, expected, value)

    def test_times_are_printed_and_parsed(self):
        dice, epoch = random.Random(2), datetime(1970, 1, 1, tzinfo=UTC)
        values = [dice.randrange(-30 * 10**9, 250 * 10**9) // dice.choice([1, 100]) for _ in seeds(2000, 50_000)]
        pattern = "'EEE d MMMM yyyy DDD hh:mm:ss a'"
        rows = self.compute("BIGINT", values, [
            "from_unixtime(x)", f"date_format(from_unixtime(x), {pattern})", "unix_timestamp(from_unixtime(x))",
            "unix_timestamp(CAST(from_unixtime(x) AS TIMESTAMP))", f"unix_timestamp(from_unixtime(x, {pattern}), {pattern})",
            "hour(from_unixtime(x, 'H:mm:ss'))"])
        for value, row in zip(values, rows, strict=True):
            time = epoch + timedelta(seconds=value)
            self.assertEqual(row, [f"{time:%Y-%m-%d %H:%M:%S}", f"{time:%a} {time.day} {time:%B %Y %j %I:%M:%S %p}", value, value, value, time.hour])

    def test_members_of_whole_and_damaged_documents(self):
        dice, texts = random.Random(3), []
        for _ in seeds(3000, 50_000):
            text = json.dumps({"a": random_json(dice), "b": random_json(dice)}, ensure_ascii=dice.random() < 0.5, indent=dice.choice([None, 1]))
            place = dice.choice([at for at, symbol in enumerate(text) if symbol in "{}[]:,"])
            texts.append(dice.choice([text, text, text[:place], text[:place] + text[place + 1:]]))
        rows = self.compute("STRING", texts, ["get_json_object(x, '$')", "get_json_object(x, '$.a')", "get_json_object(x, '$.b[1]')"])
        members = self.sql("SELECT b FROM t LATERAL VIEW json_tuple(x, 'b') j AS b ORDER BY k")
        for text, row, member in zip(texts, rows, members, strict=True):
            try:
                whole = json.JSONDecoder().raw_decode(text.lstrip())[0]
            except ValueError:
                whole = None
            document = whole if isinstance(whole, dict) else {}
            b = document.get("b")
            expected = [document or None, document.get("a"), b[1] if isinstance(b, list) and len(b) > 1 else None, b]
            self.assertEqual(row + member, list(map(as_hive_prints, expected)), text)
