"""SQLite judges generated SQLAlchemy statements over tables of one name in three databases."""

import random

import skep.sqlalchemy  # noqa: F401
import sqlalchemy as sa
from random_statements import BEFORE, Generator, make_rows, make_table

from tests.support.python.package_test import PackageTest
from tests.support.tables.random_tables import seeds

STATEMENTS = 25  # of each seed


def prepare_sqlite(connection, _):
    connection.execute("PRAGMA case_sensitive_like = true")
    connection.create_function("xor", 2, lambda a, b: None if None in (a, b) else a ^ b)
    connection.create_function("floor_divide", 2, lambda a, b: a // b if a is not None and b else None)


class RandomStatements(PackageTest):
    def test_results_are_those_of_sqlite(self):
        engine, judge = sa.create_engine(f"skep://?endpoint={self.session.endpoint}", isolation_level="AUTOCOMMIT"), sa.create_engine("sqlite://")
        sa.event.listen(judge, "connect", prepare_sqlite)
        self.addCleanup(engine.dispose)
        self.addCleanup(judge.dispose)
        schemas = None, "prod", "stage"
        for schema in schemas[1:]:
            self.session.sql(f"CREATE DATABASE {schema}")
        # The judge's tables have different names, so that it cannot confuse them.
        sides = [(self.enterContext(engine.connect()), [make_table("orders", schema) for schema in schemas]),
                 (self.enterContext(judge.connect()), [make_table(f"orders_of_{schema}") for schema in schemas])]
        for seed in seeds(4, 120):
            for connection, tables in sides:
                chance = random.Random(seed)
                for table in tables:
                    table.drop(connection, checkfirst=True)
                    table.create(connection)
                    connection.execute(table.insert(), make_rows(chance, chance.randrange(3), 6))
            with self.subTest(seed=seed):
                for step in range(seed * STATEMENTS, (seed + 1) * STATEMENTS):
                    self.compare(sides, step)

    def compare(self, sides, step):
        results, texts = [], []
        for is_judge, (connection, tables) in enumerate(sides):
            generator = Generator(step, tables, is_judge)
            statement = generator.write() if step % 4 == 3 else generator.query()
            if is_judge and generator.target is not None:
                BEFORE.drop(connection, checkfirst=True)
                connection.exec_driver_sql(f"CREATE TABLE `{BEFORE.name}` AS SELECT * FROM {generator.target.name}")
            result = connection.execute(statement)
            texts.append(f"{result.context.statement}\n{result.context.parameters}")
            rows = result.all() if statement.is_select else [(result.rowcount,), *connection.execute(statement.table.select())]
            results.append([tuple(row) for row in rows])
        self.assertCountEqual(*results, f"statement {step}:\n" + "\n".join(texts))
