"""A newcomer's slips are told the right form, and that form works."""

import re
import shlex

from tests.support.sql.sql_harness import SqlTest

TABLES = """CREATE TABLE t (id INT, name STRING); INSERT INTO t VALUES (1, 'a'); CREATE VIEW v AS SELECT * FROM t;
            CREATE TABLE w (a INT, s STRING, d DATE); INSERT INTO w VALUES (1, 'a', '2026-01-01')"""
UPSERT = "MERGE INTO t USING (SELECT 1 AS id) u ON t.id = u.id WHEN MATCHED THEN UPDATE SET name = 'b'"

# The slip, a part of its error, and a statement that follows the advice.
STATEMENTS = (
    ("ALTER TABLE w ADD x INT", "write ADD COLUMNS (name type)", "ALTER TABLE w ADD COLUMNS (x INT)"),
    ("ALTER TABLE w ADD COLUMNS y INT", "put the columns in parentheses", "ALTER TABLE w ADD COLUMNS (y INT)"),
    ("ALTER TABLE w ADD COLUMN (z INT)", "write ADD COLUMNS (", None),
    ("ALTER TABLE w ADD COLUMN m INT, ADD COLUMN n INT", "write ADD COLUMNS (", "ALTER TABLE w ADD COLUMNS (m INT, n INT)"),
    ("ALTER TABLE w ALTER COLUMN a TYPE BIGINT", "write CHANGE COLUMN old_name new_name type", "ALTER TABLE w CHANGE COLUMN a a BIGINT"),
    ("ALTER TABLE w MODIFY a BIGINT", "write CHANGE COLUMN", None),
    ("ALTER TABLE w DROP COLUMN s", "columns are matched by their position. First run",
     "ALTER TABLE w SET TBLPROPERTIES ('skep.column.matching' = 'name'); ALTER TABLE w DROP COLUMN s"),
    ("RENAME TABLE w TO x", "write ALTER TABLE name RENAME TO", "ALTER TABLE w RENAME TO x"),
    ("CREATE TABLE n (a text)", "unknown type `text`; use `string`", "CREATE TABLE n (a string)"),
    ("CREATE TABLE n (a array<bool>)", "unknown type `bool`; use `boolean`", None),
    ("CREATE TABLE n (a DATETIME)", "use `timestamp`", None),
    ("CREATE TABLE n (a point)", "use one of boolean, tinyint", None),
    ("CREATE TABLE n (a varchar)", "needs a length", "CREATE TABLE n (a varchar(100))"),
    ("CREATE TABLE n (a int(11))", "write only int", None),
    ("CREATE TABLE n (a int[])", "write array<int>", "CREATE TABLE n AS SELECT array(1, 2) AS a"),
    ("CREATE TABLE n (a timestamp with time zone)", "with local time zone", "CREATE TABLE n (a timestamp with local time zone)"),
    ("CREATE TABLE n (a int AUTO_INCREMENT)", "row_number() OVER ()", "INSERT INTO t SELECT row_number() OVER (), uuid() FROM v"),
    ("CREATE TABLE n (a int,)", "remove the comma", None),
    ('CREATE TABLE n ("a" int)', "put a name in backquotes", "CREATE TABLE n (`a` int)"),
    ("CREATE TABLE n (a int, d date) PARTITIONED BY (d)", "its type here", "CREATE TABLE n (a int) PARTITIONED BY (d date)"),
    ("CREATE TABLE n (a int, d date) PARTITIONED BY (d date)", "leave it out of the column list", None),
    ("CREATE TABLE n (a int) PARTITION BY (d date)", "write PARTITIONED BY", None),
    ("CREATE TABLE n (a int) USING parquet", "write STORED AS", "CREATE TABLE n (a int) STORED AS PARQUET"),
    ("CREATE TABLE n (a int) WITH (format = 'ORC')", "TBLPROPERTIES (", "CREATE TABLE n (a int) STORED AS ORC TBLPROPERTIES ('a' = 'b')"),
    ("CREATE TABLE n (a int) STORED AS CSV", "write ROW FORMAT DELIMITED",
     "CREATE TABLE n (a int) ROW FORMAT DELIMITED FIELDS TERMINATED BY ',' STORED AS TEXTFILE"),
    ("CREATE OR REPLACE TABLE n (a int)", "DROP TABLE IF EXISTS", None),
    ("CREATE INDEX i ON t (id)", "skep.cluster.by", "ALTER TABLE t SET TBLPROPERTIES ('skep.cluster.by' = 'id')"),
    ("BEGIN; CREATE TABLE n (a int)", "run it before BEGIN", "CREATE TABLE n (a int); BEGIN; COMMIT"),
    ("DROP TABLE v", "is a view; use DROP VIEW", None),
    ("SELECT id::string FROM t", "write CAST(value AS type)", "SELECT CAST(id AS string) FROM t"),
    ("SELECT * FROM t WHERE id = %s", "write ? for a parameter", None),
    ("SELECT TOP 1 * FROM t", "write LIMIT n", "SELECT * FROM t LIMIT 1"),
    ("SELECT * FROM t FETCH FIRST 1 ROWS ONLY", "write LIMIT n", None),
    ("SELECT * FORM t", "write FROM", None),
    ("SELECT id, FROM t", "remove the comma", None),
    ("SELECT * FROM t WHERE name ILIKE 'A%'", "lower(text) LIKE", "SELECT * FROM t WHERE lower(name) LIKE lower('A%')"),
    ("SELECT * FROM 'rows.csv'", "skepctl ingest", None),
    ("SELECT * FROM default.t", "write DATABASE.TABLE", None),
    ("SELECT now()", "write current_timestamp", "SELECT current_timestamp"),
    ("SELECT string_agg(name, ',') FROM t", "concat_ws(',', collect_list(text))", "SELECT concat_ws(',', collect_list(name)) FROM t"),
    ("SELECT date_trunc('month', current_date)", "trunc(day, 'MM')", "SELECT trunc(current_date, 'MM'), floor_hour(current_timestamp)"),
    ("SELECT date_format(current_date, 'yyyy-MM-ddTHH')", "other text in single quotes",
     "SELECT date_format(current_date, \"yyyy-MM-dd'T'HH\")"),
    ("INSERT INTO t VALUES (1)", "has 1 value, but needs 2, for id, name", None),
    ("INSERT INTO t VALUES (1, 'b') ON CONFLICT DO NOTHING", "use MERGE INTO", UPSERT),
    ("INSERT OR REPLACE INTO t VALUES (1, 'b')", "use MERGE INTO", None),
    ("INSERT INTO t VALUES (1, 'b') RETURNING id", "run a SELECT", None),
    ("UPDATE t SET name = v.name FROM v", "use MERGE INTO", None),
    ("DELETE FROM t USING v", "use MERGE INTO", None),
    ("MERGE INTO t USING v ON t.id = v.id WHEN MATCHED THEN UPDATE SET *", "name each column", None),
    ("MERGE INTO t USING v ON t.id = v.id WHEN NOT MATCHED THEN INSERT *", "name each value", None),
    ("ALTER TABLE t COMPACT 'major' ORDER BY id", "INSERT OVERWRITE and ORDER BY", "INSERT OVERWRITE TABLE t SELECT * FROM t ORDER BY id"),
    ("VACUUM t", "COMPACT 'major'", "ALTER TABLE t COMPACT 'major'"),
    ("COPY t TO 'rows.csv'", "skepctl read", None),
    ("SHOW TABLE t", "one of SHOW MATERIALIZED VIEWS", None),
    ("SELEC 1", "begin with a word such as SELECT", None),
    ("\\dt", "use SHOW TABLES", None),
    ("report.sql", "skepctl sql -f FILE", None),
)

# The arguments, with TABLE for the table, then the exit code, a part of the error, and arguments that follow the advice.
COMMANDS = (
    ("help", 2, "Use 'skepctl --help'", "--help"),
    ("ls", 2, "Use 'skepctl show tables'", "show tables"),
    ("query 'SELECT 1'", 2, "Use 'skepctl sql'", "sql 'SELECT 1'"),
    ("frobnicate", 2, "'skepctl --help' lists the commands", None),
    ("abort 7", 2, "First give one of transactions, compactions", None),
    ("read", 2, "is required (DB.TABLE or DB.TABLE/PARTITION)", None),
    ("read TABLE --columns nope", 1, "`skepctl describe TABLE` lists its columns", "describe TABLE"),
    ("create table TABLE2 --columns 'id int, a text'", 2, "unknown type `text` (at character 11); use `string`", None),
    ("drop table TABLE", 2, "from the catalog", None),
    ("export TABLE out.csv", 2, "`skepctl read TABLE -o csv > out.csv`", "read TABLE -o csv"),
    ("export TABLE out.PARQUET", 2, "-o parquet > out.PARQUET`", None),
    ("export TABLE out.json", 2, "-o jsonl > out.jsonl`", None),
    ("export TABLE out.orc", 2, "end it with a slash", "export TABLE out.orc/"),
    ("import rows.csv", 3, "`skepctl ingest DB.TABLE rows.csv --create`", "ingest TABLE3 rows.csv --create"),
    ("ingest rows.csv TABLE", 3, "name the table first", "ingest TABLE rows.csv"),
    ("load TABLE rows.csv", 1, "`skepctl ingest` converts others", None),
    ("dump TABLE", 3, "takes a directory", None),
    ("-e unix:/nonexistent/skepd.sock status", 6, "as in -e ./lake", "-e ./lake status"),
    ("-e thrift://127.0.0.1:9083 status", 1, "thrift:// is for engines", None),
)


class Messages(SqlTest):
    def assert_error(self, done, codes, part):
        self.assertIn(done.returncode, codes, done.stderr)
        self.assertIn(part, done.stderr)
        self.assertNotRegex(done.stderr, r"docs/|\.md\b|\([A-Z]+-\d+\)|registry|at sequence")

    def test_statements(self):
        self.sql(TABLES)
        for slip, part, mended in STATEMENTS:
            with self.subTest(slip):
                self.assert_error(self.try_sql(slip), (1, 3, 4), part)
                if mended:
                    self.sql(mended + "; DROP TABLE IF EXISTS n")

    def test_commands(self):
        self.sql(TABLES)
        (self.home / "rows.csv").write_text("id,name\n2,b\n")
        table = f"{self.database}.t"
        for slip, code, part, mended in COMMANDS:
            with self.subTest(slip):
                self.assert_error(self.try_ctl(*shlex.split(slip.replace("TABLE", table))), [code],
                                  re.sub(r"(?<!\.)TABLE", table, part))
                if mended:
                    self.ctl(*shlex.split(mended.replace("TABLE", table)))
        self.assertFalse((self.home / "out.csv").exists())

    def test_help_has_the_commands_before_the_options(self):
        text = self.ctl("--help")
        places = [text.index(part) for part in ("-e ./lake", "\n  sql ", "\n  man ", "\nOptions:", "\nExit codes:")]
        self.assertEqual(places, sorted(places))
