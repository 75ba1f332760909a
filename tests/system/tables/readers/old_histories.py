"""Random histories that Hive 1 or 2 writes: the servers `hive1` and `hive2` of tests/support/interop/servers.sh."""

import datetime
import decimal

from tests.support.hive.hive_client import Session

COLUMNS = {"k": "int", "name": "string", "amount": "decimal(10,2)", "day": "date", "seen": "timestamp"}
PARSERS = (int, str, decimal.Decimal, datetime.date.fromisoformat, datetime.datetime.fromisoformat, str)
PARTITIONS = ("x", "y")


def parse_row(values):
    """A row in any reader's notation. The last parser is that of the partition column."""
    return tuple(None if value in (None, "NULL") else parse(str(value)) for parse, value in zip(PARSERS, values))


def literals(row):
    return ", ".join("NULL" if value is None else f"'{value}'" for value in row)


class History:
    """One table, and the rows that it must have."""

    def __init__(self, server, name, dice, version, traits):
        self.server, self.name, self.dice, self.version, self.traits = server, name, dice, version, traits
        self.hive = Session(server)
        self.rows = {}  # by k
        self.keys = iter(range(1, 10**6))
        self.frozen = set()  # the rows of _copy_N files, which Hive fails to change
        self.partitions = PARTITIONS if "partitioned" in traits else (None,)

    def close(self):
        self.hive.lines.close()

    def create(self):
        columns = ", ".join(f"`{name}` {of}" for name, of in COLUMNS.items())
        self.hive.sql(f"CREATE TABLE {self.name} ({columns}) {'PARTITIONED BY (p string)' * ('partitioned' in self.traits)} "
                      f"CLUSTERED BY (k) INTO {self.dice.randint(1, 3)} BUCKETS STORED AS ORC")
        if "converted" in self.traits:
            self.insert()
        if "copies" in self.traits:
            self.frozen = self.insert()
        split = ", 'transactional_properties'='default'" * ("split" in self.traits)
        self.hive.sql(f"ALTER TABLE {self.name} SET TBLPROPERTIES ('transactional'='true'{split})")
        self.insert()

    def steps(self, count):
        """Yields the name of each step after it."""
        choices = [self.insert, self.update, self.update, self.delete, self.stream, self.minor]
        # Hive loses rows of _copy_N files in a major compaction, and Hive 1 seems to lose other original rows too.
        if not self.frozen and (self.version == 2 or "converted" not in self.traits):
            choices.append(self.major)
        if self.version == 2:
            choices.append(self.roll_back)
            if "split" not in self.traits:  # there, Hive gives the rows of two statements the same ids
                choices += [self.merge, self.several_statements]
        for step in [*self.dice.sample(choices, min(count, len(choices))), self.update, self.delete]:
            step()
            yield step.__name__

    def new_rows(self, partition):
        dice = self.dice
        for _ in range(dice.randint(3, 12)):
            seen = datetime.datetime(1971, 1, 1) + datetime.timedelta(microseconds=dice.randrange(10**15))
            values = (f"n{dice.randrange(5)}", decimal.Decimal(dice.randrange(-10**6, 10**6)) / 100,
                      datetime.date.fromordinal(dice.randrange(600_000, 750_000)), seen)
            yield (next(self.keys), *(value if dice.random() < 0.85 else None for value in values), *[partition] * bool(partition))

    def target(self):
        return self.name + " PARTITION (p)" * ("partitioned" in self.traits)

    def insert(self):
        rows = {row[0]: row for partition in self.partitions for row in self.new_rows(partition)}
        self.hive.sql(f"INSERT INTO TABLE {self.target()} VALUES " + ", ".join(f"({literals(row)})" for row in rows.values()))
        self.rows |= rows
        return set(rows)

    def victims(self, share):
        keys = sorted(self.rows.keys() - self.frozen)
        chosen = self.dice.sample(keys, max(1, int(len(keys) * share)))
        return chosen, f"k IN ({', '.join(map(str, chosen))})"

    def rename(self, keys, name):
        self.rows |= {key: (key, name, *self.rows[key][2:]) for key in keys}

    def update(self):
        keys, condition = self.victims(0.5)
        name = f"u{self.dice.randrange(1000)}"
        self.hive.sql(f"UPDATE {self.name} SET name = '{name}' WHERE {condition}")
        self.rename(keys, name)

    def delete(self):
        keys, condition = self.victims(0.15)
        self.hive.sql(f"DELETE FROM {self.name} WHERE {condition}")
        for key in keys:
            del self.rows[key]

    def merge(self):
        (gone, *changed), _ = self.victims(0.4)
        row = next(self.new_rows(self.partitions[0]))
        values = ", ".join(f"CAST({literals([value])} AS {of})" for value, of in zip(row, [*COLUMNS.values(), "string"]))
        source = f"SELECT explode(array({', '.join(map(str, [gone, *changed, row[0]]))})) AS k"
        self.hive.sql(f"MERGE INTO {self.name} t USING ({source}) s ON t.k = s.k WHEN MATCHED AND s.k = {gone} THEN DELETE "
                      f"WHEN MATCHED THEN UPDATE SET name = 'merged' WHEN NOT MATCHED THEN INSERT VALUES ({values})")
        del self.rows[gone]
        self.rename(changed, "merged")
        self.rows[row[0]] = row

    def control(self, *statements):
        """Hive 2 takes these statements only in its own tests."""
        self.hive.call(["set", "hive.in.test", "true"])
        for statement in statements:
            self.hive.sql(statement)
        self.hive.call(["set", "hive.in.test", "false"])

    def begin(self):
        self.control("SET AUTOCOMMIT false", "START TRANSACTION")

    def end(self, how):
        self.control(how, "SET AUTOCOMMIT true")

    def several_statements(self):
        self.begin()
        for step in self.insert, self.update, self.update, self.delete:
            step()
        self.end("COMMIT")

    def leave_open(self):
        before = dict(self.rows)
        self.begin()
        self.dice.choice([self.update, self.delete])()
        self.rows = before

    def roll_back(self):
        self.leave_open()
        self.end("ROLLBACK")

    def stream(self):
        partition = self.dice.choice(self.partitions)
        unused = int(self.version == 2)  # Hive 1 would leave it open
        self.hive.call(["batch", *self.name.split("."), [partition] * bool(partition), list(COLUMNS), 3 + unused])
        for outcome in self.dice.sample(["commit", "commit", "abort"], 3):
            self.hive.call(["begin"])
            for row in self.new_rows(partition):
                self.hive.call(["write", ",".join("\\N" if value is None else str(value) for value in row[:len(COLUMNS)])])
                if outcome == "commit":
                    self.rows[row[0]] = row
            self.hive.call([outcome])
        self.hive.call(["close"])

    def compact(self, kind):
        """Hive fails to compact some tables, and that is a history too."""
        partition = self.dice.choice(self.partitions)
        clause = f"PARTITION (p='{partition}')" if partition else ""
        self.hive.sql(f"USE {self.name.split('.')[0]}")
        self.hive.sql(f"ALTER TABLE {self.name.split('.')[1]} {clause} COMPACT '{kind}'")
        self.hive.call(["work"])
        if self.dice.random() < 0.7:
            self.hive.call(["clean"])

    def minor(self):
        self.compact("minor")

    def major(self):
        self.compact("major")

    def write_ids(self):
        """As the manual says to make the list."""
        listed = [line.split("\t")[:2] for line in self.hive.sql("SHOW TRANSACTIONS")[1:]]
        opened, aborted = (",".join(sorted((txn for txn, its in listed if its == state), key=int)) for state in ("OPEN", "ABORTED"))
        return f"{self.name}:9999999::{opened}:{aborted}"
