"""Large statements run, and those past a limit of docs/limits.md are refused with a short message."""

from tests.support.sql.sql_harness import SqlTest


def nested(pattern, depth, core="k"):
    before, after = pattern.split("@")
    return before * depth + core + after * depth


def chain(link, length):
    """WITH names of which each reads the one before it, as @."""
    names = "".join(f", w{i + 1} AS ({link.replace('@', f'w{i}')})" for i in range(length))
    return f"WITH w0 AS (SELECT k FROM t WHERE k = 1){names} SELECT count(*) FROM w{length}"


class LimitTest(SqlTest):
    def setUp(self):
        super().setUp()
        self.sql("CREATE TABLE t (k INT, s STRING); INSERT INTO t VALUES (1, 'a'), (-1, 'b'), (NULL, 'c')")

    def test_long_conditions(self):
        for word, term, count, expected in (("OR", "k = {}", 20_000, [True, False, None]),
                                            ("AND", "{} <> k", 2000, [False, True, None]),
                                            ("OR", "(k = {} AND s < 'x')", 1000, [True, False, None]),
                                            ("AND", "k < {} + 1", 2000, [False, True, None])):
            with self.subTest(term):
                condition = f" {word} ".join(term.format(i) for i in range(count))
                self.assertEqual(self.sql(f"SELECT {condition} FROM t ORDER BY s"), [[value] for value in expected])
                self.assertEqual(self.sql(f"SELECT k FROM t WHERE {condition}"), [[1 if word == "OR" else -1]])

    def test_long_lists(self):
        self.assertEqual(self.sql(f"""SELECT sum(n) FROM ({" UNION ALL ".join(f"SELECT {i} n" for i in range(120))}) u;
                                      SELECT concat({", ".join(f"'{i}'" for i in range(120))})"""),
                         [[sum(range(120))], ["".join(map(str, range(120)))]])

    def test_nested_calls_do_not_grow_exponentially(self):
        for pattern in ("nullif(@, 0)", "greatest(@, 0)", "1 / (@)", "pmod(1, 1 + @)", "sqrt(@)", "length(initcap(@))",
                        "length(substr('ab', @, 1))", "if(@ BETWEEN 1 AND 2, 1, 0)", "if(@ IN (1, k), 1, 0)",
                        "CASE @ WHEN 0 THEN 0 WHEN 1 THEN 1 END", "if((@, 1) IN ((0, 0), (1, 1)), 1, 0)",
                        "CASE ceil(rand() + 1) WHEN 2 THEN @ END"):
            with self.subTest(pattern):
                self.assertEqual(self.sql(f"SELECT {nested(pattern, 25)} FROM t WHERE k = 1"), [[1]])
        self.assertEqual(self.sql(chain("SELECT k FROM @ UNION SELECT k FROM @", 30)), [[1]])
        self.assertEqual(self.sql(chain("SELECT a.k FROM @ a JOIN @ b ON a.k = b.k WHERE rand() < 2", 40)), [[1]])

    def test_filters_do_not_grow_exponentially_on_their_way_down(self):
        for pattern in ("SELECT if(k > 0, k, 0) k FROM (@) x", "SELECT k FROM (@) x GROUP BY k",
                        "SELECT k, rank() OVER (PARTITION BY k ORDER BY k) r FROM (@) x",
                        "SELECT if(k > 0, k, 0) k FROM (@) x UNION ALL SELECT 0"):
            with self.subTest(pattern):
                self.assertEqual(self.sql(f"SELECT k FROM ({nested(pattern, 40, 'SELECT k FROM t')}) y WHERE k > 0"), [[1]])
        tables, keys = ", ".join(f"t d{i}" for i in range(70)), " AND ".join(f"f.k = d{i}.k * {2 * i + 1} - {2 * i}" for i in range(70))
        self.assertEqual(self.sql(f"SELECT f.s FROM t f, {tables} WHERE {keys}"), [["a"]])
        tables, keys = ", ".join(f"t d{i}" for i in range(39)), " AND ".join(f"d{i}.k * {i} = d{j}.k * {j} + {i - j}"
                                                                             for i in range(39) for j in range(i))
        self.assertIn("HASH_JOIN", self.explain(" UNION ALL ".join([f"SELECT d0.s FROM {tables} WHERE {keys}"] * 3)))

    def test_limits(self):
        cases = [
            ("longer than 64 MiB", "SET hivevar:a=" + "x" * 2**16 + "; SELECT '" + "${a}" * 2**14 + "'"),
            ("more than 5000000 words", "SELECT " + "1," * 2_500_000),
            ("more than 100000 operators", "SELECT 1 FROM t WHERE " + " OR ".join(["isnull(-k)"] * 50_001)),
            ("nested more than 250 deep", "SELECT " + "(" * 50_000),
            ("nested more than 250 deep", "SELECT 1" + "+1" * 50_000),
            ("nested more than 250 deep", "SELECT " + "NOT " * 50_000 + "TRUE"),
            ("nested more than 250 deep", "SELECT * FROM " + "(" * 50_000 + "t"),
            ("nested more than 250 deep", "SELECT 1 FROM t" + ", t" * 50_000),
            ("nested more than 250 deep", "SELECT " + nested("(@" + "*k" * 100 + "+k" * 100 + ")", 40) + " FROM t"),
            ("nested more than 250 deep", chain("SELECT k FROM @", 300)),
            ("nested more than 250 deep", chain("SELECT (SELECT k FROM @)" + " + 1" * 200 + " k", 100)),
            ("nested more than 16 deep", nested("SELECT 1 WHERE EXISTS (@)", 17, "SELECT 1")),
            ("nested more than 16 deep", "SELECT " + nested("(SELECT sum(@))", 7, "1")),
            ("nested more than 12 deep", "SELECT " + nested("array(@)", 30, "1") + " = " + nested("array(@)", 30, "1L")),
            ("more than 20000 subqueries", "SELECT " + nested("(SELECT @ a ORDER BY -a)", 30, "1")),
            ("more than 500 subqueries", "SELECT " + ", ".join(["(SELECT 1)"] * 501)),
            ("more than 20000 subqueries and tables", " UNION ALL ".join(["SELECT 1"] * 20_001)),
            ("more than 500 EXCEPTs", " EXCEPT ".join(["SELECT 1"] * 502)),
            ("more than 20000 columns", chain("SELECT *, * FROM @", 40)),
            ("more than 10000 fields", chain("SELECT (k, k) k FROM @", 40)),
            ("ROLLUP takes at most 64", "SELECT 1 FROM t GROUP BY " + "k, " * 64 + "k WITH ROLLUP"),
            ("the statement is too large", f"SELECT '{'x' * 2**20}' FROM t GROUP BY {''.join(f'k + {i}, ' for i in range(11))} 1 WITH CUBE"),
        ]
        for message, script in cases:
            with self.subTest(script[:60]):
                self.assertLess(len(self.refused(message, script)), 1500)
