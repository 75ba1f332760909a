"""Conditions on partition columns choose what is read and locked, and never change a result."""

import random
import re
from urllib.parse import unquote

from tests.support.harness import times_out
from tests.support.sql.sql_harness import SqlTest
from tests.support.tables.random_tables import seeds

KEYS = "ds STRING, y INT, amount DECIMAL(4,1), code CHAR(3), at TIMESTAMP"
DAYS = ("'2023-01-31'", "'2023-1-5'", "'2024-02-29'", "'a/b%'", "'7'", "NULL")
VALUES = (DAYS, ("-1", "0", "7", "2023", "NULL"), ("0.5", "2.0", "NULL"), ("'a'", "'abc'", "NULL"),
          ("'2023-01-31 00:00:00'", "'2024-02-29 23:59:59.5'", "NULL"))
TESTS = ("ds = DATE '2023-01-05'", "ds < current_date", "ds >= date_sub('2023-02-01', {n})", "year(ds) = y", "ds LIKE '%-0{n}%'",
         "substr(ds, 1, 4) = '2023'", "ds RLIKE '{n}$'", "ds = 7", "ds <=> {day}", "coalesce(ds, 'none') > {day}", "upper(ds) = 'A/B%'",
         "ds IN ({day}, '7')", "ds = {day}", "y * 100 + {n} > 700", "y % 2 = 0", "y IS NULL",
         "y > {n}", "y NOT IN (0, 7)", "if(y = 0, true, 14 div y = 2)", "round(amount) = {n}", "amount * 2 < y", "length(code) = 3",
         "code = 'a  '", "to_date(at) = ds", "hour(at) > {n}", "(y, code) IN ((7, 'a'), (0, 'abc'))", "hash(ds, y) % 3 = 0",
         "array_contains(split(ds, '-'), '01')", "CASE y WHEN 7 THEN code END IS NULL", "is_recent(y)", "is_recent(length(ds) * 300)")
ON_ROWS = ("k % 3 = {n}", "k < y", "rand() < 2", "y IN (SELECT 7)", "is_recent(k * y)")
MACRO = "CREATE TEMPORARY MACRO is_recent(year INT) year > 2000;"
SOURCES = ("{t}", "(SELECT k, ds, y, amount, code, at FROM {t} WHERE k > 1) s",
           "(SELECT k, nvl(ds, '7') ds, y + 7 y, amount, code, at FROM (SELECT * FROM {t}) i) s",
           "(SELECT k, ds, CAST(k AS INT) % 8 y, amount, code, at FROM {t} ORDER BY k LIMIT 30) s",
           "(SELECT count(*) k, ds, max(y) y, amount, code, at FROM {t} GROUP BY ds, amount, code, at) s",
           "others LEFT JOIN {t} ON k = other", "{t} FULL JOIN others ON k = other", "{t} LEFT JOIN others ON k = other",
           "others LEFT JOIN (SELECT k, nvl(ds, '7') ds, nvl(y, 7) y, amount, code, at FROM {t}) s ON k = other",
           "(SELECT k, nvl(ds, '7') ds, nvl(y, 7) y, amount, code, at FROM others LEFT JOIN {t} ON k = other) s",
           "{t} LATERAL VIEW explode(array(1, 2)) e AS twice")
JOINS = (f"SELECT count(*), sum(k) FROM others {kind} JOIN {{t}} ON k = other AND {{c}}" for kind in ("LEFT", "RIGHT", "FULL"))
QUERIES = (*(f"SELECT count(*), sum(k) FROM {source} WHERE {{c}}" for source in SOURCES), *JOINS,
           "SELECT count(*), sum(other) FROM others WHERE NOT EXISTS (SELECT 1 FROM {t} WHERE k = other AND {c})",
           "SELECT count(*), sum(k) FROM {t} WHERE NOT EXISTS (SELECT 1 FROM others WHERE k = other AND {c})")


def random_condition(dice, tests, depth=2):
    if depth == 0 or dice.random() < 0.3:
        return "(" + dice.choice(tests).format(n=dice.randrange(3), day=dice.choice(DAYS)) + ")"
    form = dice.choice(["({} AND {})", "({} AND {})", "({} OR {})", "({} OR {})", "(NOT {})", "({} IS NOT TRUE)"])
    return form.format(random_condition(dice, tests, depth - 1), random_condition(dice, tests, depth - 1))


class GeneratedConditions(SqlTest):
    """`flat` has the rows of `t`, but no partitions."""

    def setUp(self):
        super().setUp()
        dice = random.Random(1)
        partitions = [", ".join(map(dice.choice, VALUES)) for _ in range(20)]
        rows = ", ".join(f"({k}, 0, {partitions[k % 20]})" for k in range(60))
        self.sql(f"""CREATE TABLE t (k INT, v INT) PARTITIONED BY ({KEYS}); CREATE TABLE flat (k INT, v INT, {KEYS});
                     INSERT INTO flat VALUES {rows}; INSERT INTO t SELECT * FROM flat;
                     CREATE TABLE others AS SELECT k * 2 AS other FROM flat""")

    def test_queries(self):
        dice = random.Random(2)
        cases = [(query, random_condition(dice, TESTS + (ON_ROWS[:2] if "AND {c}" in query else ON_ROWS)))
                 for _ in seeds(6, 60) for query in QUERIES]
        pruned, whole = (self.sql(MACRO + "".join(query.format(t=table, c=c) + ";" for query, c in cases)) for table in ("t", "flat"))
        for case, ours, expected in zip(cases, pruned, whole, strict=True):
            self.assertEqual(ours, expected, case)
        self.assertGreater(len({total for _, total in whole}), len(cases) // 10)

    def test_changes(self):
        dice = random.Random(3)
        script = MACRO
        for _ in seeds(8, 60):
            some, others, merged = (random_condition(dice, tests) for tests in (TESTS + ON_ROWS, TESTS + ON_ROWS, TESTS))
            script += f"""BEGIN; UPDATE TABLE_NAME SET v = v + 1 WHERE {some}; DELETE FROM TABLE_NAME WHERE {others};
                          MERGE INTO TABLE_NAME USING others ON k = other AND {merged} WHEN MATCHED THEN UPDATE SET v = v + 2;
                          SELECT count(*), sum(k), sum(v * k) FROM TABLE_NAME; ROLLBACK;"""
        self.assertEqual(self.sql(script.replace("TABLE_NAME", "t")), self.sql(script.replace("TABLE_NAME", "flat")))

    def test_only_the_matching_partitions_are_read_and_locked(self):
        dice = random.Random(4)
        conditions = [random_condition(dice, TESTS) for _ in seeds(30, 200)]
        counts = self.sql(MACRO + "".join(f"SELECT count(DISTINCT struct(ds, y, amount, code, at)) FROM flat WHERE {c};" for c in conditions))
        statements = ("DELETE FROM t WHERE k > 0 AND {}", "SELECT * FROM (SELECT * FROM t) s WHERE k > 0 AND {}")
        for statement in statements:
            lines = self.sql(MACRO + "".join(f"EXPLAIN {statement.format(c)}; SELECT '====';" for c in conditions))
            plans = "\n".join(line for (line,) in lines).split("====")[:-1]
            for condition, (count,), plan in zip(conditions, counts, plans, strict=True):
                self.assertEqual(plan.count("  directory "), count, condition)
                self.assertEqual(plan.count("Lock EXCL_WRITE"), count if statement.startswith("DELETE") else 0, condition)


class Pruning(SqlTest):
    def setUp(self):
        super().setUp()
        self.sql("""CREATE TABLE t (a INT) PARTITIONED BY (ds STRING);
                    INSERT INTO t VALUES (1, '2023-01-01'), (2, '2023-02-01'), (3, '2024-01-01')""")

    def read_by(self, statement):
        return sorted({unquote(name) for name in re.findall(r"directory \./ds=([^/\n]+)", self.explain(statement))})

    def test_views_the_past_and_external_tables(self):
        self.sql("""CREATE VIEW v AS SELECT a, year(ds) y FROM t WHERE month(ds) = 1;
                    CREATE EXTERNAL TABLE e (a INT) PARTITIONED BY (ds STRING); INSERT INTO e SELECT * FROM t""")
        for query in ("SELECT a FROM v WHERE y > 2023", "SELECT a FROM e WHERE year(ds) > 2023",
                      "SELECT a FROM t FOR SYSTEM_VERSION AS OF 1 WHERE year(ds) > 2023",
                      "SELECT a FROM table_changes('t', 0, 1) WHERE year(ds) > 2023 AND _change_type LIKE 'ins%'",
                      "SELECT a FROM (SELECT 3 b) s LEFT JOIN t ON a = b WHERE year(ds) > 2023"):
            with self.subTest(query):
                self.assertEqual((self.sql(query), self.read_by(query)), ([[3]], ["2024-01-01"]))

    def test_the_default_partition_by_its_name(self):
        self.sql("INSERT INTO t VALUES (4, NULL)")
        query = "SELECT a FROM t WHERE ds = '__HIVE_DEFAULT_PARTITION__'"
        self.assertEqual((self.sql(query), self.read_by(query)), ([[4]], ["__HIVE_DEFAULT_PARTITION__"]))

    def test_an_error_counts_only_if_a_row_reaches_it(self):
        self.sql("INSERT INTO t VALUES (4, '2024-01-01 noon')")
        query = "SELECT a FROM t WHERE CAST(ds AS TIMESTAMP) > TIMESTAMP '2023-06-01 00:00:00'"
        self.fails("is not a timestamp", "sql", "-d", self.database, query)
        self.sql("DELETE FROM t WHERE a = 4")
        self.assertEqual(self.sql(query), [[3]])

    def test_a_random_condition_is_evaluated_for_each_row(self):
        self.assertEqual(len(self.read_by("SELECT a FROM t WHERE year(ds) + rand() < 0")), 3)

    def test_writers_of_other_partitions_do_not_wait(self):
        holder = self.start()
        self.send(holder, "BEGIN; UPDATE t SET a = 0 WHERE year(ds) = 2024")
        self.assertEqual(self.try_sql("DELETE FROM t WHERE ds LIKE '2023%'", "--timeout", "60s").returncode, 0)
        times_out(self.try_sql, "was not granted", "DELETE FROM t WHERE ds < current_date")

    def test_a_statement_sees_a_partition_that_appeared_while_it_waited(self):
        holder, waiter = self.start(), self.start()
        self.send(holder, "BEGIN; INSERT INTO t VALUES (4, '2024-01-01'), (5, '2024-02-01')")
        waiter.stdin.write("UPDATE t SET a = a * 10 WHERE year(ds) = 2024;\n")
        waiter.stdin.flush()
        self.wait_for_waiter()
        self.send(holder, "COMMIT")
        self.assertEqual(self.send(waiter, "SELECT a FROM t ORDER BY a"), [[1], [2], [30], [40], [50]])

    def test_a_transaction_conflicts_with_a_partition_that_its_snapshot_lacks(self):
        holder, waiter = self.start(), self.start()
        self.send(waiter, "BEGIN; SELECT * FROM t")
        self.send(holder, "BEGIN; INSERT INTO t VALUES (0, '2024-01-01'), (5, '2024-02-01')")
        waiter.stdin.write("UPDATE t SET a = a * 10 WHERE year(ds) = 2024 AND a > 0;\n")
        waiter.stdin.flush()
        self.wait_for_waiter()
        self.send(holder, "COMMIT")
        self.assertIn("WRITE_CONFLICT", waiter.communicate("COMMIT;")[1])

    def test_a_serializable_transaction_conflicts_with_a_new_partition(self):
        reader = self.start()
        self.assertEqual(self.send(reader, "START TRANSACTION ISOLATION LEVEL SERIALIZABLE; SELECT a FROM t WHERE year(ds) = 2025"), [])
        self.sql("INSERT INTO t VALUES (4, '2025-01-01')")
        self.assertIn("WRITE_CONFLICT", reader.communicate("INSERT INTO t VALUES (5, '2023-01-01'); COMMIT;")[1])
