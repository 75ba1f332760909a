"""Generated programs run on a transactional table and on a Parquet table of Spark's own, which must agree after each step."""

import random

from random_tables import seeds
from spark_harness import SparkTest, new_session

STEPS = 12
VALUES = {
    "boolean": ["true", "false"],
    "tinyint": ["-128Y", "7Y"],
    "smallint": ["32767S", "0S"],
    "int": ["-1", "2147483647", "3Y"],
    "bigint": ["-9223372036854775808L", "5"],
    "float": ["0.1F", "float('NaN')", "-0.0F"],
    "double": ["1e300", "double('-Infinity')", "2"],
    "decimal(7,2)": ["1.50", "-99999.99", "0.005"],
    "decimal(38,18)": ["12345678901234567890.123456789012345678", "0"],
    "string": ["'a'", "'é/%= :'", "'😀'", "' A '"],
    "varchar(3)": ["'abc'", "'é'"],
    "char(3)": ["'a'", "'abc'", "'a '"],
    "binary": ["X'00FF'", "X''"],
    "date": ["DATE '2024-02-29'", "DATE '1969-12-31'", "DATE '9999-12-31'"],
    "timestamp_ntz": ["TIMESTAMP_NTZ '2024-03-10 02:30:00.000001'", "TIMESTAMP '2024-11-03 08:30:00Z'", "TIMESTAMP_NTZ '1900-01-01 00:00:00'"],
    "array<string>": ["array('', NULL)", "array()"],
    "map<int,array<date>>": ["map(1, array(DATE '2000-01-01'), 2, NULL)", "map()"],
    "struct<A:int,`b c`:string>": ["named_struct('A', 1, 'b c', 'x')", "named_struct('A', NULL, 'b c', NULL)"],
}
KEY_VALUES = {"int": ["1", "-2", "NULL"], "string": ["'a'", "'B'", "'x/y=%'", "NULL"], "date": ["DATE '2024-01-01'", "DATE '1900-01-01'"]}
NAMES = ["Mixed", "with space", "select", "é", "_under", "1st", "a-b", "row", "operation", "bucket"]
ZONES = ["UTC", "America/Los_Angeles", "Asia/Kolkata"]


class Program:
    """Each method whose name begins with step_ changes both tables. `id` is unique, and the partition columns come last."""

    def __init__(self, test, seed):
        self.test, self.random, self.next_id = test, random.Random(seed), 0
        self.sessions = [new_session(endpoint=test.tcp()) for _ in range(2)]
        for session in self.sessions:
            session.conf.set("spark.sql.session.timeZone", self.random.choice(ZONES))
        self.acid, self.plain = test.new_name(), test.new_name()
        self.unused = [f"`{name}`" for name in self.random.sample(NAMES, len(NAMES))]
        self.data = {self.unused.pop(): kind for kind in self.random.sample(sorted(VALUES), 6)}
        self.keys = {f"p{i}": self.random.choice(sorted(KEY_VALUES)) for i in range(seed % 3)}
        # Spark removes the partitions that a static overwrite has emptied, and Skep keeps them, as it does after a DELETE.
        self.emptied = set()
        self.log = []
        self.use(self.sessions[0])
        columns = ", ".join(f"{name} {kind}" for name, kind in (self.data | self.keys).items())
        layout = f"PARTITIONED BY ({', '.join(self.keys)})" if self.keys else ""
        buckets = self.random.choice(["", "CLUSTERED BY (id) INTO 2 BUCKETS"])
        self.run(f"CREATE TABLE {self.acid} (id int, {columns}) USING acid {layout} {buckets}")
        self.run(f"CREATE TABLE {self.plain} (id int, {columns}) USING parquet {layout}")

    def use(self, session):
        self.spark = session
        session._jvm.SparkSession.setActiveSession(session._jsparkSession)

    def run(self, statement):
        self.log.append(statement)
        return self.spark.sql(statement)

    def both(self, statement):
        for table in self.plain, self.acid:
            self.run(statement.replace("$", table))

    def value(self, kind):
        return self.random.choice([*VALUES[kind], "NULL"])

    def rows(self, keys, ids=None):
        """A query with the data columns and these partition columns."""
        self.next_id += 3
        selects = []
        for row_id in ids or range(self.next_id - 3, self.next_id):
            cells = [(name, kind, self.value(kind)) for name, kind in self.data.items()]
            cells += [(name, self.keys[name], self.random.choice(KEY_VALUES[self.keys[name]])) for name in keys]
            selects.append(f"SELECT {row_id} id, " + ", ".join(f"CAST({value} AS {kind}) {name}" for name, kind, value in cells))
        return f"SELECT /*+ COALESCE(1) */ * FROM ({' UNION ALL '.join(selects)})"

    def partition(self, count):
        values = {name: self.random.choice([one for one in KEY_VALUES[kind] if one != "NULL"]) for name, kind in self.keys.items()}
        return ", ".join(f"{name} = {value}" for name, value in list(values.items())[:count])

    def target(self):
        """A PARTITION clause, which may be empty, and the partition columns that it leaves to the query."""
        count = self.random.randint(0, len(self.keys))
        dynamic = list(self.keys)[count:]
        return f"PARTITION ({', '.join([self.partition(count), *dynamic])})" if count else "", dynamic

    def set_mode(self, mode=None):
        self.run(f"SET spark.sql.sources.partitionOverwriteMode={mode or self.random.choice(['static', 'dynamic'])}")
        self.emptied |= self.partitions(self.acid)

    def step_insert(self):
        clause, dynamic = self.target()
        self.both(f"INSERT INTO $ {clause} {self.rows(dynamic)}")

    def step_insert_by_name(self):
        names = self.random.sample(["id", *self.data, *self.keys], 1 + len(self.data) + len(self.keys))
        self.both(f"INSERT INTO $ BY NAME SELECT {', '.join(names)} FROM ({self.rows(self.keys)})")

    def step_overwrite(self):
        self.set_mode()
        clause, dynamic = self.target()
        self.both(f"INSERT OVERWRITE $ {clause} {self.rows(dynamic)}")

    def step_data_frame(self):
        self.set_mode()
        frame, overwrites = self.run(self.rows(self.keys)), self.random.random() < 0.5
        for table in self.plain, self.acid:
            frame.write.insertInto(table, overwrites)

    def step_add_column(self):
        if self.unused:
            name, kind = self.unused.pop(), self.random.choice(sorted(VALUES))
            self.both(f"ALTER TABLE $ ADD COLUMNS ({name} {kind})")
            self.data[name] = kind

    def step_partitions(self):
        if self.keys:
            partition = f"PARTITION ({self.partition(len(self.keys))})"
            self.both(f"ALTER TABLE $ ADD IF NOT EXISTS {partition}")
            self.both(self.random.choice([f"TRUNCATE TABLE $ {partition}", f"ALTER TABLE $ DROP {partition}"]))

    def step_compact(self):
        self.log.append(statement := f"ALTER TABLE {self.acid} COMPACT '{self.random.choice(['minor', 'major'])}' AND WAIT")
        self.test.ctl("sql", statement)

    def change(self, statement, result):
        """Spark cannot change the rows of its own table, so that is overwritten with the result of a query."""
        self.set_mode("static")
        self.run(result.replace("$", self.plain)).localCheckpoint().write.insertInto(self.plain, True)
        self.run(statement.replace("$", self.acid))

    def condition(self):
        name, kind = self.random.choice(list((self.data | self.keys).items()))
        values = KEY_VALUES[kind] if name in self.keys else VALUES[kind]
        comparable = "<" not in kind and kind != "char(3)"
        test = f"{self.random.choice(['=', '<', '>=', '<=>'])} {self.random.choice(values)}" if comparable else "IS NULL"
        return f"({name} {test} OR id % 5 = 0)"

    def step_delete(self):
        condition = self.condition()
        self.change(f"DELETE FROM $ WHERE {condition}", f"SELECT * FROM $ WHERE {condition} IS NOT TRUE")

    def step_update(self):
        condition, (name, kind) = self.condition(), self.random.choice(list((self.data | self.keys).items()))
        value = f"CAST({self.random.choice(KEY_VALUES[kind]) if name in self.keys else self.value(kind)} AS {kind})"
        columns = (f"if({condition}, {value}, {name})" if one == name else one for one in self.data | self.keys)
        self.change(f"UPDATE $ SET {name} = {value} WHERE {condition}", f"SELECT id, {', '.join(columns)} FROM $")

    def step_merge(self):
        source = self.rows(self.keys, range(self.next_id - 2, self.next_id + 2))
        self.change(f"MERGE INTO $ t USING ({source}) s ON t.id = s.id WHEN MATCHED AND s.id % 2 = 0 THEN DELETE "
                    "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *",
                    f"WITH s AS ({source}) SELECT * FROM $ ANTI JOIN s USING (id) UNION ALL "
                    "SELECT * FROM s ANTI JOIN (SELECT id FROM $ WHERE id % 2 = 0) USING (id)")

    def partitions(self, table):
        listed = self.spark.sql(f"SHOW PARTITIONS {table}").collect() if self.keys else []
        return {row[0].replace("__HIVE_DEFAULT_PARTITION__", "null") for row in listed}

    def state(self, table):
        columns = (f"rtrim({name})" if kind == "char(3)" else name for name, kind in (self.data | self.keys).items())
        rows = self.spark.sql(f"SELECT id, to_json(struct({', '.join(columns)})) FROM {table}").collect()
        return [(field.name.lower(), field.dataType.simpleString()) for field in self.spark.table(table).schema], sorted(rows)

    def step(self):
        self.use(self.random.choice(self.sessions))
        self.spark.catalog.refreshTable(self.plain)
        getattr(self, self.random.choice([name for name in dir(self) if name.startswith("step_")]) if self.next_id else "step_insert")()
        self.test.assertEqual(self.state(self.acid), self.state(self.plain))
        self.test.assertEqual(self.partitions(self.acid) - self.emptied, self.partitions(self.plain) - self.emptied)
        self.test.assertLessEqual(self.partitions(self.plain), self.partitions(self.acid))


class Programs(SparkTest):
    def test_spark_agrees(self):
        for seed in seeds(3, 30):
            with self.subTest(seed=seed):
                program = Program(self, seed)
                try:
                    for _ in range(STEPS):
                        program.step()
                except Exception as error:
                    error.add_note(";\n".join(program.log))
                    raise
