"""Macros, seeded random values, the names of files, and directories that are no partitions."""

import itertools
from pathlib import Path

from tests.support.sql.sql_harness import SqlTest


def java_doubles(seed, count):
    """By the specification of java.util.Random."""
    states = list(itertools.accumulate(range(2 * count), lambda state, _: (state * 0x5DEECE66D + 11) % 2**48,
                                       initial=(seed ^ 0x5DEECE66D) % 2**48))
    return [((high >> 22 << 27) + (low >> 21)) / 2**53 for high, low in zip(states[1::2], states[2::2], strict=True)]


class AddColumnTest(SqlTest):
    def test_one_column_is_added(self):
        self.assertEqual(self.sql("""
            CREATE TABLE t (k INT); INSERT INTO t VALUES (1); ALTER TABLE t ADD COLUMN n DECIMAL(3,1) DEFAULT 2.5 COMMENT 'new';
            INSERT INTO t (k) VALUES (2); SELECT k, n FROM t ORDER BY k"""), [[1, None], [2, "2.5"]])


class MacroTest(SqlTest):
    def test_arguments_are_converted_and_computed_once(self):
        self.assertEqual(self.sql("""
            CREATE TEMPORARY MACRO answer() 42;
            CREATE TEMPORARY MACRO Twice(x INT) x + x;
            CREATE TEMPORARY MACRO zero(x DOUBLE) x - x;
            CREATE TEMPORARY MACRO label(s STRING, n DECIMAL(4,1)) concat(s, ':', n, ':', twice(answer()));
            CREATE TEMPORARY MACRO twice(x INT) x * 3;
            SELECT twice('4'), twice(1.9), twice(NULL), zero(rand()), twice((SELECT 2)), label(1, 2.55);
            SELECT twice(x), twice(count(*)) FROM (SELECT explode(array(1, 1, 2)) x) q GROUP BY twice(x) ORDER BY 1;
            DROP TEMPORARY MACRO twice; DROP TEMPORARY MACRO IF EXISTS twice; SELECT label('a', 1.5)"""),
                         [[12, 3, None, 0.0, 6, "1:2.6:84"], [3, 6], [6, 3], ["a:1.5:84"]])

    def test_an_ignored_argument_still_aggregates(self):
        self.assertEqual(self.sql("""
            CREATE TABLE t (k INT); INSERT INTO t VALUES (1), (1), (2); CREATE TEMPORARY MACRO z(x INT) 7;
            SELECT z(sum(k)) FROM t; SELECT z(sum(k)) FROM t WHERE k > 2; SELECT z(sum(k)) FROM t HAVING z(max(k)) = 7;
            SELECT z(sum(k)) FROM t HAVING false; SELECT z(sum(k)) + k FROM t GROUP BY k ORDER BY 1"""), [[7], [7], [7], [8], [9]])
        self.assertEqual(self.sql("SELECT typeof(max(k)) FROM t; SELECT likeany(max('a'), NULL) FROM t"), [["int"], [None]])
        self.assertEqual(self.sql("SELECT typeof(count(*)), (SELECT count(*) FROM t) FROM t"), [["bigint", 3]])

    def test_a_macro_is_listed(self):
        self.assertEqual(self.sql("CREATE TEMPORARY MACRO sqr(x INT) x * x; SHOW FUNCTIONS LIKE 'sq*'"), [["sqr"], ["sqrt"]])

    def test_a_macro_of_constants_names_a_partition(self):
        self.assertEqual(self.sql("""
            CREATE TABLE t (k INT) PARTITIONED BY (d DATE); CREATE TEMPORARY MACRO before(d STRING) date_sub(d, 1);
            INSERT INTO t PARTITION (d=before('2024-03-01')) VALUES (1); SELECT * FROM t WHERE d = before('2024-03-01')"""),
                         [[1, "2024-02-29"]])

    def test_refusals(self):
        self.sql("CREATE TABLE t (k INT)")
        define = "CREATE TEMPORARY MACRO f(x INT) x + 1;"
        doubling = "".join(f"CREATE TEMPORARY MACRO f(x INT) f(x + CAST(rand() AS INT)) + {i};" for i in range(20))
        for message, script in (("unknown column `k`", "CREATE TEMPORARY MACRO g(x INT) k"),
                                ("function g is not supported", "CREATE TEMPORARY MACRO g(x INT) g(x)"),
                                ("sum is not allowed here", "CREATE TEMPORARY MACRO g(x INT) sum(x)"),
                                ("cannot have a subquery", "CREATE TEMPORARY MACRO g() 1 + (SELECT 1)"),
                                ("two parameters named", "CREATE TEMPORARY MACRO g(x INT, x INT) 1"),
                                ("built-in function", "CREATE TEMPORARY MACRO isnull(x INT) x"),
                                ("takes 1 argument", "SELECT f(1, 2)"),
                                ("function f is not supported", "DROP TEMPORARY MACRO f; SELECT f(1)"),
                                ("a view cannot use the macro f", "CREATE VIEW v AS SELECT f(k) n FROM t"),
                                ("a view cannot use the macro f", "CREATE MATERIALIZED VIEW v AS SELECT f(k) n FROM t"),
                                ("function f is not supported", "ALTER TABLE t ADD CONSTRAINT c CHECK (f(k) > 0)"),
                                ("call each other more than 12 deep", doubling)):
            with self.subTest(script):
                self.refused(message, define + script)


class ScanTest(SqlTest):
    def test_rand_with_a_seed_gives_javas_sequence(self):
        self.assertEqual(self.sql("SELECT rand(42), rand(NULL), rand(-1L)"),
                         [[0.7275636800328681, 0.730967787376657, *java_doubles(-1, 1)]])
        self.sql("CREATE TABLE t (k INT) PARTITIONED BY (p INT);"
                 "INSERT INTO t SELECT k, k DIV 1000 FROM (SELECT posexplode(split(space(4999), ' ')) AS (k, s)) q")
        values = java_doubles(7, 5000)
        rows = self.sql("SET skep.threads=3; SELECT k, rand(7), rand(7) FROM t ORDER BY k; SET skep.threads")
        self.assertEqual(rows, [[k, value, value] for k, value in enumerate(values)] + [["skep.threads=3"]])
        self.assertEqual(self.sql("SELECT sum(k) FROM t WHERE rand(7) < 0.1;" * 3),
                         [[sum(k for k, value in enumerate(values) if value < 0.1)]] * 3)
        self.assertEqual(self.sql("SELECT count(*) FROM t WHERE rand(7) BETWEEN 0.2 AND 0.3"),
                         [[sum(0.2 <= value <= 0.3 for value in values)]])
        self.refused("an integer", "SELECT rand('x')")

    def test_the_file_of_each_row(self):
        for table, clauses in (("acid", "TABLE acid"), ("plain", "EXTERNAL TABLE plain")):
            self.sql(f"CREATE {clauses} (k INT) PARTITIONED BY (p INT);"
                     f"INSERT INTO {table} VALUES (1, 1), (2, 1), (3, 2); INSERT INTO {table} VALUES (4, 1)")
            rows = self.sql(f"SELECT INPUT__FILE__NAME, count(*), max(p) FROM {table} GROUP BY INPUT__FILE__NAME ORDER BY min(k)")
            self.assertEqual([row[1:] for row in rows], [[2, 1], [1, 2], [1, 1]])
            for name, _, partition in rows:
                self.assertRegex(name, f"^file:/.*/{table}/p={partition}/")
                self.assertTrue(Path(name.removeprefix("file:")).is_file())
            self.assertEqual(self.sql(f"SELECT * FROM {table} t WHERE t.input__file__name = '{rows[1][0]}'"), [[3, 2]])
        self.assertEqual(self.sql("DELETE FROM acid WHERE k = 1; DELETE FROM acid WHERE INPUT__FILE__NAME LIKE '%/p=2/%';"
                                  "CREATE MATERIALIZED VIEW m AS SELECT k, p FROM acid;"
                                  "SELECT k FROM acid WHERE INPUT__FILE__NAME LIKE '%/acid/%' ORDER BY k"), [[2], [4]])
        self.refused("only tables have it", "SELECT INPUT__FILE__NAME FROM (SELECT k FROM acid) q")
        self.refused("names of files", "CREATE MATERIALIZED VIEW n AS SELECT INPUT__FILE__NAME f FROM acid")

    def test_a_stray_directory_is_reported_and_stops_no_query(self):
        top = self.home / self.new_name()
        strays = ("backup", "other=1/b=x", "a=1.bak/b=x", "a=1/tmp", "a=1/c=x")
        for number, directory in enumerate(("a=1/b=x", *strays)):
            (top / directory).mkdir(parents=True)
            (top / directory / "000000_0").write_text(f"{number}\n")
        self.sql(f"CREATE EXTERNAL TABLE t (k INT) PARTITIONED BY (a INT, b STRING) LOCATION '{top}'")
        self.assertEqual(self.sql("SELECT * FROM t; SELECT k FROM t WHERE a = 1; SHOW PARTITIONS t"), [[0, 1, "x"], [0], ["a=1/b=x"]])
        self.assertEqual(self.said("SELECT * FROM t").count("is outside the table's partitions"), len(strays))
        self.assertEqual(self.sql("INSERT OVERWRITE TABLE t VALUES (7, 1, 'x'); SELECT k FROM t"), [[7]])
        self.assertTrue(all((top / directory / "000000_0").exists() for directory in strays))
