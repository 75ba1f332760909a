"""A table in a seeded state, with its model and a backup."""

import itertools
import json
import random

from tests.support.daemon.repair_model import Model, Row, encode, join, partition_name, partition_of
from tests.support.harness import wait_for

VALUES = {partition_name(value): value for value in ("a", "b c", "it's \"x\" $y")}


def literal(partition):
    return "'" + VALUES[partition].replace("'", "\\'") + "'"


class Table:
    """Brings a table and its model into a seeded state."""

    def __init__(self, test, seed):
        self.test, self.random, self.name = test, random.Random(seed), f"d.s{seed}"
        self.place = test.place(f"warehouse/d.db/s{seed}")
        self.backups, self.backup = test.place(f"backup{seed}"), {}
        self.story = []
        self.is_acid, self.stored_as = self.random.choice([(True, "ORC")] * 4 + [(False, "ORC"), (False, "PARQUET"), (False, "TEXTFILE")])
        self.partitions = self.random.sample(sorted(VALUES), 2) if self.chance(0.6) else [""]
        self.is_bucketed = self.chance(0.3)
        self.has_hive3_names = test.is_filesystem and self.chance(0.3)
        self.inputs_are = self.random.choice(["in place", "in the trash", "in the trash", "gone"])
        self.model = Model(self.stored_as)
        self.keys = itertools.count(1000)

    def chance(self, probability):
        return self.random.random() < probability

    def ctl(self, *args, stdin=""):
        self.story.append(" ".join(["skepctl", *args, *stdin.splitlines()]))
        return self.test.ctl(*args, stdin=stdin)

    def sql(self, script):
        self.ctl("sql", script)
        self.model.see(self.place.files())

    def build(self):
        self.create()
        steps = [self.insert] * 3 + [self.abort, self.overwrite, self.compact, self.compact, self.compact]
        if self.is_acid:
            steps += [self.update, self.delete, self.delete, self.stream]
        chosen = [self.insert, self.insert, *self.random.choices(steps, k=self.random.randint(1, 6))]
        backup_after = self.random.choice([None, None, len(chosen) - 1, self.random.randrange(len(chosen))])
        for number, step in enumerate(chosen):
            step()
            if number == backup_after:
                self.back_up()

    def create(self):
        properties = {"transactional": "true", "bucketing_version": "1"}
        properties |= {} if self.is_acid else {"transactional_properties": "insert_only"}
        properties |= {"skep.compaction.naming": "hive3"} if self.has_hive3_names else {}
        properties |= {"NO_CLEANUP": "true"} if self.inputs_are == "in place" else {}
        ddl = (f"CREATE TABLE {self.name} (k int, v int) {'PARTITIONED BY (p string) ' * any(self.partitions)}"
               f"{'CLUSTERED BY (k) INTO 2 BUCKETS ' * self.is_bucketed}STORED AS {self.stored_as} "
               f"TBLPROPERTIES ({', '.join(f'{key!r}={value!r}' for key, value in properties.items())})")
        if not self.chance(0.35) or not self.is_acid:
            return self.sql(ddl)
        for partition, name in itertools.product(self.partitions, ("000000_0", "000000_0_copy_1")):
            rows = self.rows_of_first_bucket()
            self.place.put(join(partition, name), encode(self.stored_as, rows))
            self.model.rows |= {key: Row(partition, 0) for key in rows}
            self.model.renumbered.add(partition)
        self.ctl("register", "table", self.name, self.place.uri, "--ddl", "-", stdin=ddl)
        return self.model.see(self.place.files())

    def rows_of_first_bucket(self):
        return [(k, 10) for k in itertools.islice(self.keys, 4) if k % 2 == 0]

    def back_up(self):
        self.story.append("# backup")
        self.put_into_backup({path: content for path, content in self.place.files().items() if ".skep-trash" not in path})

    def put_into_backup(self, files):
        self.backup |= files
        self.backups.add({f"d.db/{self.name[2:]}/{path}": content for path, content in files.items()})

    def new_rows(self, partitions, write_id):
        return {(next(self.keys), 10): Row(partition, write_id) for partition in partitions for _ in range(3)}

    def some_partitions(self):
        return self.partitions if not self.model.committed or self.chance(0.5) else [self.random.choice(self.partitions)]

    def insertion(self, rows):
        values = (f"({k}, {v}{', ' + literal(row.partition) if row.partition else ''})" for (k, v), row in rows.items())
        return f"{self.name} VALUES {', '.join(values)}"

    def insert(self, partitions=None):
        partitions = partitions or self.some_partitions()
        rows = self.new_rows(partitions, self.model.begin(partitions))
        self.model.rows |= rows
        self.sql("INSERT INTO " + self.insertion(rows))

    def abort(self):
        partitions = [self.random.choice(self.partitions)]
        rows = self.new_rows(partitions, self.model.begin(partitions, commits=False))
        self.sql(f"BEGIN; INSERT INTO {self.insertion(rows)}; ROLLBACK")
        if self.inputs_are != "in place":
            name = f"delta_{self.model.next_write_id - 1:07}_"
            wait_for(lambda: not any(name in path and ".skep-trash" not in path for path in self.place.files()), "the cleaner")

    def overwrite(self):
        partition = self.random.choice(self.partitions)
        write_id = self.model.begin([partition])
        self.model.overwrite(partition, write_id)
        if self.chance(0.4):
            return self.sql(f"TRUNCATE TABLE {self.name}" + (partition and f" PARTITION (p={literal(partition)})"))
        rows = self.new_rows([partition], write_id)
        self.model.rows |= rows
        return self.sql("INSERT OVERWRITE TABLE " + self.insertion(rows))

    def delete(self, *, updates=False):
        visible = self.model.visible()
        if not (chosen := self.random.sample(visible, min(len(visible), 2))):
            return
        write_id = self.model.begin(partition for partition, _, _ in chosen)
        for partition, k, v in chosen:
            self.model.rows[k, v].deleted_by = write_id
            if updates:
                self.model.rows[k, v + 1] = Row(partition, write_id)
        action = f"UPDATE {self.name} SET v = v + 1" if updates else f"DELETE FROM {self.name}"
        self.sql(f"{action} WHERE k IN ({', '.join(str(k) for _, k, _ in chosen)})")

    def update(self):
        self.delete(updates=True)

    def stream(self):
        """Two commits in a batch of three write ids. On S3 each has its own delta."""
        partition = self.random.choice(self.partitions)
        rows = self.new_rows([partition], self.model.begin([partition])) | self.new_rows([partition], self.model.begin([partition]))
        self.model.rows |= rows
        if self.test.is_filesystem:
            self.model.begin([partition], commits=False)
        lines = "".join(json.dumps({"k": k, "v": v} | ({"p": VALUES[partition]} if partition else {})) + "\n" for k, v in rows)
        self.ctl("ingest", self.name, "--format", "jsonl", "--commit-every", "3", "--batch-size", "3", stdin=lines)
        self.model.see(self.place.files())

    def await_cleaner(self):
        wait_for(lambda: "READY_FOR_CLEANING" not in self.test.ctl("show", "compactions", self.name, "--json"), "the cleaner")

    def compact(self):
        can_rebalance = self.is_acid and not self.is_bucketed and not self.has_hive3_names
        kind = self.random.choice(["minor", "major", "rebalance"][:2 + can_rebalance])
        before = set(self.model.live_files())
        for _ in self.partitions if kind == "rebalance" else ():
            self.model.begin([])
        self.ctl("compact", self.name, "--wait", "--type", kind, *(["--buckets", "2"] if kind == "rebalance" else []))
        if self.inputs_are != "in place":
            self.await_cleaner()
        self.model.see(self.place.files())
        after = set(self.model.live_files())
        for output in after - before:
            self.model.inputs[output] = {path for path in before - after if partition_of(path) == partition_of(output)}
            if kind == "rebalance":
                self.model.renumbered.add(partition_of(output))
        if self.inputs_are == "gone":
            self.ctl("trash", "empty", self.name, "--yes")
