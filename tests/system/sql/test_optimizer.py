"""The optimizer changes no result. The judges are SQLite, and DuckDB without its optimizer."""

import sqlite3
from contextlib import closing
from random import Random

from query_generator import Generator

from tests.support.harness import json_lines
from tests.support.sql.sql_harness import SqlTest
from tests.support.tables.random_tables import seeds

QUERIES_PER_SEED = 60
ROWS = "CREATE TABLE t (a INT, b INT); INSERT INTO t VALUES (1, 1), (1, 2), (1, NULL), (2, 30), (NULL, NULL);"
# Queries that some version of DuckDB gets wrong. The numbers are those of reports in its tracker.
KNOWN_FAULTS = {
    "SELECT b FROM t WHERE NOT (a = b OR (a IS NULL AND b IS NULL))": [[2], [30]],  # 23685
    "SELECT count(*) FROM t WHERE a * -1 > -2147483647 - 1": [[4]],
    "SELECT count(*) FROM (SELECT 1 k FROM t) x LEFT ANTI JOIN (SELECT 2 k FROM t WHERE a = b + 9) y ON x.k < y.k": [[5]],
    "SELECT DISTINCT a FROM (SELECT x.a FROM t x LEFT JOIN t y ON x.a = y.a ORDER BY a LIMIT 4) z": [[1]],
    "SELECT count(*) FROM t LEFT JOIN (SELECT a FROM (SELECT DISTINCT a FROM t) d LATERAL VIEW explode(array(1, 2)) l AS e) x USING (a)": [[9]],
    "SELECT b, EXISTS (SELECT 1 FROM t y WHERE x.a = y.a AND x.b <> y.b) FROM t x":
        [[1, True], [2, True], [30, False], [None, False], [None, False]],  # 23979
    "SELECT b FROM t x WHERE EXISTS (SELECT 1 FROM (SELECT x.a c, y.a FROM t y WHERE x.b > y.b) z WHERE z.a <> x.b)": [[2], [30]],  # 22267
    "SELECT count(*) FROM (SELECT row_number() OVER (PARTITION BY a ORDER BY nullif(b, 1)) n FROM t) x WHERE n <= 3": [[5]],  # 23677
    "SELECT a FROM t WHERE a = b + 9 QUALIFY row_number() OVER (ORDER BY b) <= 1": [],  # 23675
    "VALUES ((SELECT count(*) FROM t WHERE a = 1)), ((SELECT count(*) FROM t WHERE b = 1))": [[3], [1]],  # 23691
    "SELECT a FROM t WHERE a IS NULL GROUP BY a, b HAVING (a = 1) IS TRUE OR NOT (a = 1) IS TRUE AND NOT (b = 1) IS TRUE": [[None]],  # 25884
    "SELECT date_format(d, 'y') FROM (SELECT date_add('2020-01-01', a) d FROM t) x WHERE trunc(d, 'MM') <> '2020-01-15'": [["2020"]] * 4,  # 24368
    "SELECT (SELECT 7 FROM t y WHERE y.b = x.b HAVING max(a) IS NULL) FROM t x": [[7]] * 2 + [[None]] * 3,
    "SELECT (SELECT max(g) FROM (SELECT grouping(a) g FROM t y WHERE y.b = x.b GROUP BY ROLLUP (a)) z) FROM t x": [[1]] * 5,
    "SELECT DISTINCT b <=> first_value(b) OVER (ROWS BETWEEN CURRENT ROW AND 1 FOLLOWING) FROM t": [[True]],
    "SELECT count(*) FROM (SELECT lead(a) OVER () n FROM (SELECT a FROM t UNION ALL SELECT a FROM t) u) x WHERE n > 0 OR n IS NULL": [[10]],  # 25995
    "SELECT a IN (SELECT b FROM t y WHERE x.a = 2) FROM t x WHERE a IS NULL": [[False]],  # 15238
    "SELECT (SELECT 7 FROM t y WHERE y.b = x.b HAVING 1 = 1) FROM t x": [[7]] * 5,  # 24563
    "SELECT count(*) FROM (SELECT DISTINCT a, b FROM t GROUP BY ROLLUP (b, a, a)) x": [[8]],  # 19616
}
GROUPS = "(SELECT a, sum(b) n FROM t GROUP BY a)"


def beside_summary(groups, summarized=None):
    return f"SELECT x.a, x.n, y.m FROM {groups} x JOIN (SELECT a, max(n) m FROM {summarized or groups} s GROUP BY a) y ON x.a = y.a"


class OptimizerTest(SqlTest):
    def results(self, queries, settings=""):
        """Returns the rows of each query."""
        results = [[]]
        for row in self.sql(settings + "".join(f"{query}; SELECT 'end';\n" for query in queries)):
            if row == ["end"]:
                results.append([])
            else:
                results[-1].append(row)
        return results[:-1]

    def check_seed(self, seed):
        generator = Generator(seed)
        tables = generator.tables()
        self.sql(tables)
        sqlite = self.enterContext(closing(sqlite3.connect(":memory:")))
        sqlite.create_function("rand", 0, lambda: 0.5)
        sqlite.executescript(tables)
        cases = [generator.query() for _ in range(QUERIES_PER_SEED)]
        parts = {True: "{}", False: "NOT ({})", None: "({}) IS NULL"}
        filtered = {truth: self.results(f"{query} WHERE {part.format(condition)}" for query, condition in cases) for truth, part in parts.items()}
        # Every row, with the value that the condition has for it.
        marked = [query.replace("q.*", f"q.*, {condition}") for query, condition in cases]
        judged = 0
        for number, rows in enumerate(self.results(marked, "SET skep.optimizer = false;")):
            with self.subTest(seed=seed, query=marked[number]):
                self.assertCountEqual([[*row, truth] for truth in parts for row in filtered[truth][number]], rows)
                try:
                    expected = sqlite.execute(marked[number].replace("<=>", "IS")).fetchall()
                except sqlite3.OperationalError:
                    continue
                judged += 1
                self.assertCountEqual(map(tuple, rows), expected, "SQLite disagrees")
        self.assertGreater(judged, QUERIES_PER_SEED // 6)

    def test_a_condition_divides_the_rows_that_the_judges_give(self):
        for seed in seeds(1, 20):
            self.setUp()
            self.check_seed(seed)

    def test_large_estimates_under_a_small_limit_change_no_result(self):
        for seed in seeds(1, 20):
            self.setUp()
            generator = Generator(seed)
            self.sql(generator.tables())
            queries = ["{} WHERE {}".format(*generator.query()) for _ in range(QUERIES_PER_SEED // 4)]
            expected = self.results(queries)
            for (table,) in self.sql("SHOW TABLES"):
                self.sql(f"ALTER TABLE {table} UPDATE STATISTICS SET ('numRows'='{30 * 10 ** (6 + seed % 4)}')")
            for query, rows, found in zip(queries, expected, self.results(queries, "SET skep.memory.limit = 150MiB;"), strict=True):
                self.assertCountEqual(found, rows, query)

    def test_grouping_sets_that_merge_the_finest_groups_give_the_same_rows(self):
        dice = Random(1)
        values = {"a INT": range(3), "b BIGINT": [-2**48, 2**48, 7, 1], "s STRING": ["", "a", "a string that is not inlined"],
                  "d DECIMAL(7,2)": ["0.01", "-99999.99", "3.33"], "w DECIMAL(30,4)": ["1" * 26 + ".0001", "-0.5"], "n SMALLINT": range(-1500, 1500),
                  "f DOUBLE": [0.5, 1e6], "day DATE": ["1969-12-31", "2024-02-29"], "flag BOOLEAN": [True, False]}
        names = [column.split()[0] for column in values]
        self.sql(f"CREATE TABLE t ({', '.join(values)})")
        rows = [{name: dice.choice([None, *one]) for name, one in zip(names, values.values())} for _ in range(5000)]
        self.ctl("ingest", f"{self.database}.t", stdin=json_lines(rows))
        self.sql("ANALYZE TABLE t COMPUTE STATISTICS FOR COLUMNS")
        calls = ["count(*)", "count(s)", "count(f)", "min(day)", "max(flag)", "count(DISTINCT a)", "max(s)", "sum(f)", "sum(1)", "min(NULL)"]
        calls += [f"{function}({name})" for function in ("sum", "avg", "min", "max") for name in "abdwn"]
        queries = []
        for _ in range(120):
            x, y, z = dice.sample([*names, "a + 1"], 3)
            groups = dice.choice([f"ROLLUP ({x}, {y}, {z})", f"{x}, {y} WITH CUBE", f"ROLLUP ({x}, {y}, {y})",
                                  f"{x}, {y} GROUPING SETS (({x}, {y}), {y}, {x})", f"{x}, {y} GROUPING SETS ({x}, {y}, ())"])
            where = dice.choice(["true", "true", "a = 9", "a IS NULL", "n = 5", "false"])
            query = f"SELECT {x} x, {y} y, grouping__id g, {dice.choice(calls)} u, {dice.choice(calls)} v FROM t WHERE {where}"
            queries.append(dice.choice([f"{query} GROUP BY {groups}"] * 3 + [
                f"SELECT (SELECT max(u) FROM ({query} AND t.a = o.k GROUP BY {groups}) q) FROM (SELECT explode(array(1, 9)) k) o"]))
        for query, found, expected in zip(queries, self.results(queries), self.results(queries, "SET skep.optimizer = false;"), strict=True):
            self.assertEqual(sorted(map(str, found)), sorted(map(str, expected)), query)
        steps = {("avg(d), avg(n)", "s"): 2, ("sum(f)", "s"): 1, ("max(s)", "s"): 1, ("avg(d)", "n"): 1}
        plans = self.results(f"EXPLAIN SELECT {call} FROM t GROUP BY ROLLUP ({key}, a)" for call, key in steps)
        self.assertEqual([str(plan).count("GROUP_BY") for plan in plans], list(steps.values()))
        plans = self.results(f"EXPLAIN {query}" for query in queries if query.count("SELECT") == 1)
        self.assertGreater(sum(str(plan).count("GROUP_BY") == 2 for plan in plans), 10)

    def test_known_faults(self):
        for (query, expected), rows in zip(KNOWN_FAULTS.items(), self.results(KNOWN_FAULTS, ROWS), strict=True):
            with self.subTest(query):
                self.assertCountEqual(rows, expected)

    def test_the_setting_turns_the_optimizer_off(self):
        explain = "EXPLAIN SELECT * FROM t x, t y WHERE x.a = y.a; SET skep.optimizer"
        plans = self.results([explain, f"SET skep.optimizer = false; {explain}", f"RESET; {explain}"], ROWS)
        self.assertEqual(["HASH_JOIN" in str(plan) for plan in plans], [True, False, True])
        self.assertEqual([plan[-1] for plan in plans], [[f"skep.optimizer={value}"] for value in ("true", "false", "true")])
        self.refused("true or false", "SET skep.optimizer = off")

    def test_restricted_rules_still_find_hash_joins(self):
        queries = ["JOIN t y ON (x.a = y.a OR (x.a IS NULL AND y.a IS NULL)) AND (x.b = y.b OR (x.b IS NULL AND y.b IS NULL))",
                   "WHERE EXISTS (SELECT 1 FROM t y WHERE x.a = y.a)", ", t y WHERE rand() < 0.5 AND x.a = y.a",
                   "LEFT JOIN t y ON coalesce(x.a, -rand()) = y.a", ", t y WHERE upper(x.a) = upper(y.a)"]
        for plan in self.results((f"EXPLAIN SELECT * FROM t x {query}" for query in queries), ROWS):
            self.assertEqual([line.strip() for (line,) in plan if "_JOIN" in line], ["HASH_JOIN"], plan)

    def test_an_estimate_is_not_a_bound(self):
        self.sql(ROWS + "ALTER TABLE t UPDATE STATISTICS SET ('numRows'='1')")
        self.assertEqual(self.sql("SELECT sum(if(x.a = 9, 0.5, 0.666666666666666667)) > 16 FROM t x, t y"), [[True]])
        self.refused("out of range for BIGINT", "SELECT sum(if(a = 9, 0, 4000000000000000000)) FROM t")

    def test_a_correlated_subquery_joins_a_shared_with_name(self):
        queries = (f"""WITH w AS (SELECT DISTINCT a FROM t WHERE a = 1), u AS (SELECT t.a FROM t {join} JOIN w ON t.a = w.a)
                       SELECT (SELECT count(*) FROM u WHERE u.a = w.a) FROM w""" for join in ("FULL", "LEFT SEMI", "LEFT ANTI"))
        self.assertEqual(self.results(queries, ROWS), [[[3]], [[3]], [[0]]])

    def test_a_repeated_subquery_is_computed_once_if_all_its_groups_are_needed(self):
        scans = {beside_summary(GROUPS, GROUPS.replace(" ", "\n  ")): 1,
                 beside_summary(GROUPS).replace("s GROUP", "s WHERE a = 1 GROUP"): 2,
                 f"SELECT * FROM {GROUPS} x, {GROUPS} y WHERE x.a = 1 AND y.a = 2": 2,
                 beside_summary(GROUPS.replace("GROUP", "WHERE rand() < 0.5 GROUP")): 2}
        plans = self.results((f"EXPLAIN {query}" for query in scans), ROWS)
        self.assertEqual([str(plan).count("HIVE_TABLE") for plan in plans], list(scans.values()))

    def test_subqueries_that_only_look_alike_keep_their_rows(self):
        length, named = GROUPS.replace("GROUP", "WHERE b = length('{}') GROUP"), GROUPS.replace("FROM t", "FROM w")
        commented = GROUPS.replace("GROUP", "WHERE b = 1 --{}+ 1\n GROUP")
        shadowed = beside_summary(named).replace("JOIN (", "JOIN (WITH w AS (SELECT 2 a, 7 b) ")
        expected = {beside_summary(length.format(" "), length.format("  ")): [[1, 1, 2]],
                    beside_summary(commented.format(" "), commented.format("\n")): [[1, 1, 2]],
                    f"WITH w AS (SELECT * FROM t) {shadowed}": [[2, 30, 7]],
                    beside_summary(GROUPS).replace("x JOIN", "x (n, a) LEFT JOIN") + " WHERE x.a = 3": [[3, 1, None]]}
        for (query, rows), result in zip(expected.items(), self.results(expected, ROWS), strict=True):
            self.assertCountEqual(result, rows, query)

    def test_a_repeated_subquery_does_not_fail_on_a_value_that_no_use_needs(self):
        self.sql(f"""{ROWS} CREATE TABLE wide AS SELECT a, b, struct(b) r FROM (SELECT a, if(a = 2, 1, 4000000000000000000) b FROM t) x;
                     CREATE VIEW v AS SELECT a, size(map(a, 1)) b FROM t""")
        inputs = ["size(map(a, 1)) n FROM t", "sum(size(map(a, 1))) n FROM t", "sum(b) n FROM v", "sum(wide.b) n FROM wide",
                  "sum(r.col1) n FROM wide", "sum(e) n FROM wide LATERAL VIEW explode(array(b)) l AS e"]
        queries = (beside_summary(f"(SELECT a, {one} GROUP BY a)").replace("max(n)", "count(*)").replace("= y.a", "= 2") for one in inputs)
        self.assertEqual(self.results(queries), [[[2, 1, 1]] * 3] * len(inputs))

    def test_writes_and_views_read_a_repeated_subquery(self):
        query = beside_summary(GROUPS)
        self.sql(f"""{ROWS} CREATE VIEW v AS {query}; CREATE MATERIALIZED VIEW kept DISABLE REWRITE AS {query}; CREATE TABLE u AS {query};
                     FROM ({query}) q INSERT INTO u SELECT a + 2, n, m WHERE a = 1 INSERT INTO t SELECT a, n WHERE a = 2;
                     MERGE INTO u USING ({query}) q ON u.a = q.a WHEN MATCHED THEN UPDATE SET m = q.m;
                     DELETE FROM u WHERE a IN (SELECT a FROM v WHERE m = 3); ALTER MATERIALIZED VIEW kept REBUILD""")
        self.assertEqual(self.results(f"SELECT * FROM {name} ORDER BY a" for name in ("u", "v", "kept")),
                         [[[2, 30, 60], [3, 3, 3]], *[[[1, 3, 3], [2, 60, 60]]] * 2])
