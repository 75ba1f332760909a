"""Input past a limit of docs/limits.md is refused within little memory and CPU time, and large input below it passes."""

import os
import random
import re
import sys

from tests.support.harness import SKEPCTL, DaemonTest, json_lines, run

# A sanitizer reserves terabytes of addresses, and is many times slower.
SANITIZED = "ASAN_OPTIONS" in os.environ or "TSAN_OPTIONS" in os.environ
LIMITS = "-t 600" if SANITIZED else "-t 30 -v 4000000"
ENDLESS = "tr '\\0' x </dev/zero"
TOO_LONG = "the statement is longer than 64 MiB"


def joined(count, word="JOIN"):
    return "SELECT a0.k FROM t a0" + "".join(f" {word} t a{i + 1} ON a{i}.k = a{i + 1}.k" for i in range(count))


class InputLimits(DaemonTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        assert cls.try_ctl("sql", "CREATE TABLE t (k INT); INSERT INTO t VALUES (1)").returncode == 0

    def limited(self, *command, text="", source="cat"):
        """Pipes the output of the shell command `source`, which gets `text`, into `command`."""
        # Each thread and each arena of malloc takes addresses, so their number must not follow the machine's.
        cores = ",".join(map(str, sorted(os.sched_getaffinity(0))[:2]))
        script = f'{{ {source}; }} 2>/dev/null | {{ ulimit -c 0 {LIMITS}; exec taskset -c {cores} "$@"; }}'
        return run(["bash", "-c", script, "-", *command], input=text, env={**self.env, "MALLOC_ARENA_MAX": "2"})

    def passes(self, *args, **given):
        done = self.limited(SKEPCTL, *args, **given)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def refuses(self, message, *args, **given):
        done = self.limited(SKEPCTL, *args, **given)
        self.assertEqual((done.returncode, done.stdout), (1, ""), done.stderr)
        self.assertIn(message, done.stderr)
        self.assertLess(len(done.stderr), 1500)

    def sql(self, text):
        return self.passes("sql", "-q", "-o", "hive", text=text).split()

    def test_endless_lines(self):
        self.refuses("line 1: " + TOO_LONG, "sql", source=ENDLESS)
        self.refuses("longer than 256 MiB", "read-splits", source=ENDLESS)
        self.refuses("64 MiB", "ingest", "default.t", "--format", "csv", source="echo k; echo 1; " + ENDLESS)
        self.refuses("64 MiB", "ingest", "default.t", source="""printf '{"k": "'; """ + ENDLESS)

    def test_the_rest_of_a_long_statement_does_not_run(self):
        lines = ["SELECT '", "x" * 2**20, "x" * (63 << 20), "'; SELECT 1;", "SELECT 2;"]
        self.refuses(TOO_LONG, "sql", "--continue-on-error", text="\n".join(lines))

    def test_long_sql_passes(self):
        self.assertEqual(self.sql(f"SELECT length('{'x' * 2_000_000}')"), ["2000000"])
        self.assertEqual(self.sql(f"SELECT k FROM t WHERE k IN ({', '.join(map(str, range(20_000)))})"), ["1"])

    def test_statements_on_one_line(self):
        line = "SET hivevar:a=é; " * 10_000
        self.refuses(f"line 2, column {len(line) + 8}: ", "sql", text=f"\n{line}SELECT missing")
        self.refuses("line 2, column 2: ", "sql", text="SET hivevar:a=1; SELECT\n missing")

    def test_sql_past_a_limit(self):
        for message, text in (
                ("nested more than 250 deep", "SELECT " + "CASE WHEN true THEN " * 50_000),
                ("more than 20000 subqueries and tables", "SELECT 1" + " UNION ALL SELECT 1" * 30_000),
                ("more than 500 INTERSECTs", "SELECT 1" + " INTERSECT SELECT 1" * 10_000),
                ("more than 5000 joins", " INTERSECT ".join(["(SELECT 1" + " INTERSECT SELECT 1" * 100 + ")"] * 100)),
                ("more than 5000 joins", " UNION ALL ".join([joined(10, "LEFT JOIN")] * 501)),
                ("more than 5000 joins", " UNION ALL ".join(["SELECT (SELECT 1)"] * 5001)),
                ("more than 150 inner joins", joined(151)),
                ("more than 150 inner joins", "SELECT k FROM t WHERE " + " AND ".join(["k IN (SELECT k FROM t)"] * 151))):
            with self.subTest(text[:60]):
                self.refuses(message, "sql", text=text)

    def test_generated_sql_passes(self):
        self.assertEqual(self.sql(f"""SELECT count(*) FROM (SELECT 1{" UNION ALL SELECT 1" * 3000}) u;
                                      SELECT 1{" INTERSECT SELECT 1" * 200};
                                      {joined(150)} LEFT JOIN ({joined(20)}) b ON b.k = a0.k"""),
                         ["3001", "1", "1"])

    def test_sql_through_python(self):
        program = """import skep
with skep.connect() as session:
    for text in ("SELECT 1" + " " * 300_000_000, "SELECT " + "(" * 100_000):
        try:
            session.sql(text)
        except skep.Error as error:
            print(error)"""
        done = self.limited(sys.executable, "-c", program)
        self.assertRegex(done.stdout, f"(?s){TOO_LONG}.*nested more than 250 deep", done.stderr)

    def test_like_does_not_try_every_position(self):
        pattern = "%a" * 30 + "_b"
        self.assertEqual(self.sql(f"""SELECT s LIKE '{pattern}', s LIKE p, s LIKE ANY ('{pattern}', p), concat(s, 'b') LIKE p,
                                             s LIKE '{"%a" * 30}%b', s LIKE '{"%a" * 30}\\0', s LIKE '{"%a" * 30}\\%'
                                      FROM (SELECT repeat('a', 200 * k) s, repeat('{pattern}', k) p FROM t) x"""),
                         ["false", "false", "false", "true", "false", "false", "false"])
        self.refuses("LIKE needs too many steps", "sql",
                     text="SELECT repeat('a', 100000 * k) LIKE concat('%', repeat('a', 50000), 'b') FROM t")

    def test_like_agrees_with_a_regular_expression(self):
        draw = random.Random(1)
        rows = [{"s": "".join(draw.choices("aaéè%_\\\n", k=draw.randrange(5))),
                 "p": "".join(draw.choices("aé%%_\\", k=draw.randrange(6)))} for _ in range(5000)]
        for row in rows:
            parts = re.findall(r"\\[%_]|.", row["p"])
            regex = "".join({"%": ".*", "_": "."}.get(part, re.escape(part[-1])) for part in parts)
            row["matches"] = re.fullmatch(regex, row["s"], re.DOTALL) is not None
        table = self.create("s string, p string, matches boolean")
        self.insert(table, rows)
        self.assertEqual(self.sql(f"SELECT s, p FROM {table} WHERE (s LIKE p) <> matches"), [])
        patterns = sorted({row["p"] for row in rows if len(row["p"]) < 4})
        literals = ["'" + pattern.replace("\\", "\\u005c") + "'" for pattern in patterns]
        tests = ", ".join(f"IF(p = {literal}, s LIKE {literal}, NULL)" for literal in literals)
        self.assertEqual(self.sql(f"SELECT s, p FROM {table} WHERE coalesce({tests}) <> matches"), [])

    def test_json_with_too_many_keys(self):
        for rows in ([{f"k{i}": 1} for i in range(20_000)],
                     [{"a": {"b": [{f"k{i}": 1}]}} for i in range(20_000)],
                     [{f"a{i % 100}": {f"k{i}": 1}} for i in range(100_001)]):
            self.refuses("different keys", "ingest", self.new_name(), self.file(json_lines(rows)), "--create")
        wide = {"a": [{f"k{i}": 1} for i in range(3000)] + [{}] * 100_000}
        self.refuses("more than 50000000 fields", "ingest", self.new_name(), self.file(json_lines([wide])), "--create")

    def test_sparse_json_passes(self):
        keys = {f"k{i}": 1 for i in range(3000)}
        for rows in ([keys] + [{}] * 10_000, [{"a": [keys]}] + [{"a": [{}] * 1000}] * 10):
            table = self.new_name()
            self.passes("ingest", table, self.file(json_lines(rows)), "--create")
            self.assertEqual(self.sql(f"SELECT count(*) FROM {table}"), [str(len(rows))])
