"""The keys of a join reach the scan of its other side, and large joins run in shares. Neither changes a row."""

import random
import re
import sqlite3

from test_scans import COLUMNS, random_row

from tests.support.harness import json_lines
from tests.support.sql.sql_harness import SqlTest

KEYS = ["k", "t", "d", "w", "s", "c", "day", "at", "p", "b"]
SOURCES = ["t", "t", "(SELECT * FROM t WHERE t > 100)", "(SELECT * FROM t UNION ALL SELECT * FROM few)",
           "(SELECT * FROM t ORDER BY k LIMIT 20000)", "(SELECT t.* FROM t LEFT JOIN few ON t.k = few.k)",
           "(SELECT t.* FROM t FULL JOIN few ON t.k = few.k)", "(SELECT t.* FROM t RIGHT JOIN few ON t.t = few.t)"]
JOINS = ["{a} JOIN {x} ON {on}", "{a} JOIN {x} ON {on}", "{a} LEFT JOIN {x} ON {on}", "{x} LEFT JOIN {a} ON {on}",
         "{a} FULL JOIN {x} ON {on}", "{a} LEFT SEMI JOIN {x} ON {on}", "{a} WHERE NOT EXISTS (SELECT 1 FROM {x} WHERE {on})"]
DIGEST = "count(*), sum(a.k), sum(hash(a.d, a.w, a.s, a.c, a.day, a.at))"


def random_join(dice):
    """A query, and the same with keys that cannot be traced to a scan."""
    pairs = [dice.choice([(key, key) for key in KEYS[:-2]] + [("t", "k"), ("k", "t"), ("d", "t"), ("s", "c")])]
    pairs += [(key, key) for key in dice.sample(KEYS, dice.randrange(2))]
    equals = dice.choice(["=", "=", "<=>"])
    few = f"(SELECT * FROM few WHERE {dice.choice(['true', 'true', 'k % 9 = 1', 'p = 1', 'k = -1', 's IS NULL'])}) x"
    forms = [f"SELECT {DIGEST} FROM {join};" for join in JOINS]
    forms += ["SELECT count(*), sum(k) FROM {x} WHERE " + word + " (SELECT 1 FROM {a} WHERE {on});" for word in ("EXISTS", "NOT EXISTS")]
    form, source = dice.choice(forms), dice.choice(SOURCES) + " a"
    return [form.format(a=source, x=few, on=" AND ".join(f"{key.format(left)} {equals} x.{right}" for left, right in pairs))
            for key in ("a.{}", "if(a.k = -5, NULL, a.{})")]


class JoinKeys(SqlTest):
    def fill(self, rows):
        dice = random.Random(1)
        for table, keys in (("t", range(rows)), ("few", [*range(20), *dice.sample(range(20, rows + 500), 100)])):
            self.sql(f"CREATE TABLE {table} ({COLUMNS}) PARTITIONED BY (p INT) TBLPROPERTIES ('orc.row.index.stride'='1000')")
            self.ctl("ingest", f"{self.database}.{table}", stdin=json_lines([random_row(dice, key) for key in keys]))
        self.sql("DELETE FROM t WHERE k % 97 = 3 AND p = 0")

    def test_generated_joins_give_the_rows_that_duckdb_alone_gives(self):
        self.fill(36_000)
        self.assertEqual(self.sql(f"SELECT {DIGEST} FROM t a JOIN t x ON a.k = x.k"), self.sql(f"SELECT {DIGEST} FROM t a"))
        dice = random.Random(2)
        queries, plain = zip(*(random_join(dice) for _ in range(70)))
        self.assertGreater(len(re.findall(r"passed_to_scan", self.explain("EXPLAIN ".join(queries)))), 20)
        expected = self.sql("SET skep.cache.size = 0;" + "".join(plain))
        for size in ("0", "1GB"):
            rows = self.sql(f"SET skep.cache.size = {size};" + "".join(queries))
            self.assertEqual(list(zip(queries, rows)), list(zip(queries, expected)))

    def test_a_small_table_is_the_build_side_and_the_rows_are_those_of_sqlite(self):
        dice, judge = random.Random(4), sqlite3.connect(":memory:")
        self.addCleanup(judge.close)
        tables = {"days": [(k, k // 50, k % 7) for k in range(5000)],
                  "items": [(k if k % 50 else None, k % 11, k % 5) for k in range(400)],
                  "sales": [(dice.randrange(200), dice.choice([None, *range(420)]), k % 5) for k in range(3000)]}
        for name, rows in tables.items():
            for execute in (self.sql, judge.execute):
                execute(f"CREATE TABLE {name} (k INT, a INT, b INT)")
            judge.executemany(f"INSERT INTO {name} VALUES (?, ?, ?)", rows)
            self.ctl("ingest", f"{self.database}.{name}", stdin=json_lines([dict(zip("kab", row)) for row in rows]))
        star = "FROM sales s JOIN days d ON s.k = d.k AND d.a = 1 JOIN items i ON "
        self.assertIn("a = passed_to_scan(k)", self.explain(f"SELECT i.a {star} s.a = i.k"))
        keys = ["s.a = i.k", "s.a IS NOT DISTINCT FROM i.k", "s.a = i.k AND s.b = i.b", "s.a = i.k AND s.b + i.a > d.b"]
        above = ["", "WHERE i.a = 3 OR d.b = 2", "LEFT JOIN items j ON j.k = i.a + d.b", "JOIN items j ON j.k = s.k",
                 "WHERE EXISTS (SELECT 1 FROM items j WHERE j.k = i.a AND j.b < d.b)", "UNION SELECT a, b FROM items"]
        queries = []
        for _ in range(40):
            x, y = dice.sample([f"{table}.{column}" for table in "sdi" for column in "kab"], 2)
            queries.append(f"SELECT count(*), sum(x), sum(x * y) FROM (SELECT {x} x, {y} y {star} {dice.choice(keys)} {dice.choice(above)}) q;")
        self.assertEqual(list(zip(queries, self.sql("".join(queries)))), [(query, list(judge.execute(query).fetchone())) for query in queries])

    def test_keys_reach_a_scan_through_an_equal_column(self):
        self.fill(6000)
        dice = random.Random(6)
        queries = []
        for _ in range(60):
            left, right = dice.choice([(key, key) for key in ("k", "d", "w", "s", "day")] + [("t", "k"), ("k", "t"), ("d", "t")])
            join = dice.choice(["JOIN", "JOIN", "JOIN", "LEFT JOIN", "RIGHT JOIN"])
            compare = dice.choice([f"= b.{right}", f"= b.{right}", f"<=> b.{right}", f"= b.{right} AND a.p <> b.p", f"< b.{right} AND a.k = b.k"])
            inner = f"SELECT b.{right} v FROM t a {join} few b ON a.{left} {compare}"
            queries.append(f"""SELECT count(*), sum(k) FROM (SELECT * FROM few WHERE k % 9 = {dice.randrange(10)} OR k < 3) x
                               WHERE {dice.choice(['', '', 'NOT'])} EXISTS (SELECT 1 FROM ({inner}) y WHERE v {dice.choice(['=', '<=>'])} x.{right});""")
        expected = self.sql("SET skep.optimizer = false;" + "".join(queries))
        self.assertEqual(list(zip(queries, self.sql("SET skep.cache.size = 0;" + "".join(queries)))), list(zip(queries, expected)))
        plan = self.explain("SELECT k FROM few x WHERE p = 1 AND k IN (SELECT b.t FROM t a JOIN few b ON a.t = b.t)")
        self.assertEqual(plan.count("passed_to_scan"), 2, plan)

    def test_joins_in_shares_give_the_rows_of_whole_ones(self):
        self.fill(2000)
        dice = random.Random(3)
        queries = [random_join(dice)[0] for _ in range(30)]
        queries.append("SELECT count(*) FROM t WHERE s NOT IN (SELECT s FROM few);")
        expected = self.sql("".join(queries))
        for table in ("t", "few"):
            self.sql(f"ALTER TABLE {table} UPDATE STATISTICS SET ('numRows'='20000000')")
        limit = "SET skep.memory.limit = 200MiB; SET skep.threads = 2;"
        self.assertIn("UNION", str(self.sql(limit + "EXPLAIN SELECT * FROM t JOIN few ON t.k = few.k")))
        self.assertEqual(list(zip(queries, self.sql(limit + "".join(queries)))), list(zip(queries, expected)))

    def test_shares_of_nested_joins_do_not_multiply(self):
        self.sql("CREATE TABLE t (k string); INSERT INTO t VALUES ('a'), ('b'); ALTER TABLE t UPDATE STATISTICS SET ('numRows'='500000000')")
        joins = "".join(f" JOIN t r{i + 1} ON r{i + 1}.k = r{i}.k" for i in range(6))
        self.assertEqual(self.sql(f"SET skep.memory.limit = 256MiB; SELECT count(*) FROM t r0{joins}"), [[2]])

    def test_consecutive_and_repeated_keys_up_to_the_end_of_their_type(self):
        for kind, end in (("INT", 2**31), ("BIGINT", 2**63)):
            self.sql(f"DROP TABLE IF EXISTS t; CREATE TABLE t (k {kind})")
            self.ctl("ingest", f"{self.database}.t", stdin=json_lines([{"k": key} for key in range(end - 100, end)]))
            for offsets in ([3, 2, 1], [4, 3, 2], [4, 4, 2]):
                keys = [end - offset for offset in offsets]
                query = f"SELECT t.k FROM t JOIN (SELECT explode(array{tuple(keys)}) k) x ON t.k = x.k ORDER BY t.k"
                self.assertEqual(self.sql(query), [[key] for key in keys])

    def damage_values(self, directory):
        """Leaves the first and the last stripes readable."""
        (file,) = (self.home / f"warehouse/{self.database}.db/{directory}").glob("delta*/bucket*")
        data = file.read_bytes()
        third = len(data) // 3
        file.write_bytes(data[:third] + bytes(third) + data[2 * third:])

    def test_changes_by_key_read_only_the_stripes_that_can_hold_them(self):
        dice = random.Random(4)
        for kind, form in (("BIGINT", "{}"), ("STRING", "key {:06}"), ("DECIMAL(38,0)", "{}")):
            with self.subTest(kind):
                self.sql(f"DROP TABLE IF EXISTS c; CREATE TABLE c (k {kind})")
                table = f"t{next(self.names)}"
                self.sql(f"CREATE TABLE {table} (k {kind}, v BIGINT) TBLPROPERTIES ('orc.stripe.size'='65536')")
                rows = "".join(f"{form.format(key)},{dice.getrandbits(60)}\n" for key in range(100_000))
                self.ctl("ingest", f"{self.database}.{table}", stdin="k,v\n" + rows)
                self.damage_values(table)
                first, last = form.format(3), form.format(99_990)
                self.ctl("ingest", f"{self.database}.{table}", "--merge-on", "k", stdin=f"k,v\n{first},1\n{last},2\n")
                self.assertEqual(self.sql(f"""
                    INSERT INTO c VALUES ('{first}'), ('{last}'), (NULL);
                    MERGE INTO {table} t USING c ON t.k = c.k WHEN MATCHED THEN UPDATE SET v = v + 10
                        WHEN NOT MATCHED THEN INSERT VALUES (c.k, 0);
                    UPDATE {table} SET v = v + 100 WHERE k IN (SELECT k FROM c);
                    SELECT v FROM {table} JOIN c USING (k) ORDER BY v;
                    DELETE FROM {table} WHERE k IN (SELECT k FROM c);
                    SELECT count(*) FROM {table}"""), [[111], [112], [99_999]])
                self.refused("CORRUPT_FILE", f"SELECT max(k) FROM {table}")

    def test_a_join_reads_only_the_partitions_of_its_keys(self):
        dice = random.Random(5)
        self.sql("CREATE TABLE t (v DOUBLE) PARTITIONED BY (p STRING); CREATE TABLE c AS SELECT explode(array('a', 'c')) p")
        self.ctl("ingest", f"{self.database}.t", stdin=json_lines([{"v": dice.random(), "p": p} for p in "abc" * 3000]))
        self.damage_values("t/p=b")
        self.assertEqual(self.sql("SELECT count(v) FROM t JOIN c ON t.p = c.p"), [[6000]])
        self.refused("CORRUPT_FILE", "SELECT sum(v) FROM t")

    def test_estimates_follow_the_range_of_the_files(self):
        self.sql("CREATE TABLE t (k INT)")
        self.ctl("ingest", f"{self.database}.t", stdin=json_lines([{"k": key} for key in range(10_000)]))
        estimates = [int(re.findall(r"Cardinality: (\d+)", self.explain(f"SELECT * FROM t WHERE k < {end}"))[0]) for end in (10, 9000)]
        self.assertLess(estimates[0], 500)
        self.assertGreater(estimates[1], 8000)
