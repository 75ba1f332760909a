"""Random statements, each with what it does to the model."""

import itertools
from random import Random
from typing import NamedTuple

from tests.support.workload.model import Change, Row

TABLES = ("parted", "flat", "plain")
FULL_ACID = ("parted", "flat")
PARTITIONED = ("parted", "plain")
PARTITIONS = range(3)
FIRST_KEY = 79 * 10**7 * 2**24  # so that a key can be told in any file, as digits or as bytes


class Statement(NamedTuple):
    sql: str
    change: Change


def values(rows: frozenset[Row]) -> str:
    return "VALUES " + ", ".join(str(tuple(row)) for row in sorted(rows))


def listed(keys: frozenset[int]) -> str:
    return ", ".join(map(str, sorted(keys)))


class Generator:
    """Updates and deletes name only keys that a finished read has shown.

    No concurrent insert can match them, so snapshot isolation gives these statements a serial order.
    """

    def __init__(self, random: Random, keys: "itertools.count[int]", known: dict[str, list[int]]) -> None:
        self.random, self.keys, self.known = random, keys, known

    def new_rows(self, count: int) -> frozenset[Row]:
        return frozenset(Row(next(self.keys), 0, self.random.choice(PARTITIONS)) for _ in range(count))

    def old_keys(self, table: str) -> frozenset[int]:
        """Prefers the oldest rows, so that transactions conflict."""
        known = self.known.get(table) or [0]
        return frozenset([self.random.choice(known[:2]), *self.random.choices(known, k=2)])

    def insert(self, table: str) -> Statement:
        rows = self.new_rows(self.random.randint(1, 6))
        return Statement(f"INSERT INTO {table} {values(rows)}", Change(table, inserted=rows))

    def count(self, table: str) -> Statement:
        return Statement(f"SELECT count(*) FROM {table}", Change(table))

    def update(self, table: str) -> Statement:
        keys = self.old_keys(table)
        return Statement(f"UPDATE {table} SET v = v + 1 WHERE k IN ({listed(keys)})", Change(table, incremented=keys))

    def delete(self, table: str) -> Statement:
        keys = self.old_keys(table)
        return Statement(f"DELETE FROM {table} WHERE k IN ({listed(keys)})", Change(table, deleted=keys))

    def merge(self, table: str) -> Statement:
        deleted, *updated = self.old_keys(table)
        rows = self.new_rows(2)
        source = [(deleted, 0, "d"), *((key, 0, "u") for key in updated), *((row.k, row.p, "i") for row in rows)]
        selects = " UNION ALL ".join(f"SELECT {k} AS k, {p} AS p, '{action}' AS a" for k, p, action in source)
        return Statement(
            f"MERGE INTO {table} t USING ({selects}) s ON t.k = s.k WHEN MATCHED AND s.a = 'u' THEN UPDATE SET "
            "v = t.v + 1 WHEN MATCHED AND s.a = 'd' THEN DELETE WHEN NOT MATCHED AND s.a = 'i' THEN INSERT "
            "VALUES (s.k, 0, s.p)",
            Change(table, deleted=frozenset([deleted]), incremented=frozenset(updated), inserted=rows))

    def insert_absent(self, table: str) -> Statement:
        """Reads its table. The MERGE names one partition, and may insert into others."""
        rows = self.new_rows(2)
        source = "(" + " UNION ALL ".join(f"SELECT {row.k} AS k, 0 AS v, {row.p} AS p" for row in rows) + ") s"
        return Statement(self.random.choice([
            f"INSERT INTO {table} SELECT * FROM {source} WHERE s.k NOT IN (SELECT k FROM {table})",
            f"MERGE INTO {table} t USING {source} ON t.k = s.k AND t.p = {min(rows).p} WHEN NOT MATCHED THEN INSERT VALUES (s.k, s.v, s.p)",
        ]), Change(table, inserted=rows))

    def overwrite(self, table: str) -> Statement:
        if self.random.random() < 0.2:
            return Statement(f"TRUNCATE TABLE {table}", Change(table, cleared=frozenset(PARTITIONS)))
        rows = self.new_rows(2)
        cleared = frozenset(row.p for row in rows) if table in PARTITIONED else frozenset(PARTITIONS)
        return Statement(f"INSERT OVERWRITE TABLE {table} {values(rows)}",
                         Change(table, cleared=cleared, inserted=rows))

    def write(self, table: str) -> Statement:
        """A statement that the same transaction may follow with others on the table."""
        if table not in FULL_ACID:
            return self.insert(table)
        return self.random.choice([self.insert, self.insert, self.update, self.update, self.delete, self.merge, self.insert_absent])(table)

    def transaction(self) -> list[Statement]:
        tables = self.random.choices(TABLES, k=self.random.randint(2, 3))
        return [self.overwrite(table) if tables.count(table) == 1 and self.random.random() < 0.08
                else self.write(table) for table in tables]

    def alter_partition(self) -> Statement:
        table, p = self.random.choice(PARTITIONED), self.random.choice(PARTITIONS)
        if self.random.random() < 0.3:
            return Statement(f"ALTER TABLE {table} ADD IF NOT EXISTS PARTITION (p = {p})", Change(table))
        return Statement(f"ALTER TABLE {table} DROP IF EXISTS PARTITION (p = {p})",
                         Change(table, cleared=frozenset([p])))

    def alter_table(self, table: str) -> Statement:
        action = self.random.choice(["CHANGE COLUMN v v BIGINT", f"SET TBLPROPERTIES ('note' = '{next(self.keys) - FIRST_KEY}')"])
        return Statement(f"ALTER TABLE {table} {action}", Change(table))

    def drop(self, table: str) -> Statement:
        return Statement(f"DROP TABLE IF EXISTS {table}", Change(table, "drop"))

    def create(self, table: str) -> Statement:
        choice = self.random.choice
        properties = {"hive.compactor.worker.pool": choice(["default", "remote"])}
        if table == "flat":
            layout = "(k BIGINT, v INT, p INT)"
        elif table == "parted":
            layout = "(k BIGINT, v INT) PARTITIONED BY (p INT)" + choice(["", " CLUSTERED BY (k) INTO 2 BUCKETS"])
        else:
            layout = "(k BIGINT, v INT) PARTITIONED BY (p INT) STORED AS " + choice(
                ["ORC", "PARQUET", "AVRO", "TEXTFILE"])
            properties["transactional_properties"] = "insert_only"
        if "transactional_properties" not in properties and "BUCKETS" not in layout:
            properties["skep.cluster.by"] = choice(["k", "zorder(k, v)"])
        if self.random.random() < 0.2:
            properties["skep.compaction.naming"] = "hive3"
        if self.random.random() < 0.8:
            properties["skep.history.retention"] = "1d"
        pairs = ", ".join(f"'{key}' = '{value}'" for key, value in properties.items())
        return Statement(f"CREATE TABLE IF NOT EXISTS {table} {layout} TBLPROPERTIES ({pairs})",
                         Change(table, "create"))
