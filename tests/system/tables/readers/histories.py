"""Takes a generated table through everything that writes files."""

from tests.support.harness import KINDS, DaemonTest


class Writer(DaemonTest):
    """A daemon without the Thrift endpoint, which would forbid a stream's batches."""

    def history(self, table, dice):
        """Yields the name of each step, the table's name, and the keys of the rows that it has then."""
        settings = (f"--set={key}={value}" for key, value in table.properties.items())
        name = self.create(", ".join(f"{column} {of}" for column, of in table.columns.items()), *KINDS[table.kind], *settings)
        rows = [dict(zip(table.columns, row, strict=True)) for row in table.rows]
        self.insert(name, rows[:table.loaded])
        yield "write", name, set(range(table.loaded))
        self.insert(name, rows[table.loaded:], f"--commit-every={(len(rows) - table.loaded + 1) // 2}", "--batch-size=2")
        keys = set(range(len(rows)))
        yield "stream", name, keys

        def remove_some():
            """Returns a condition for a row at the edge of a group, and for a stretch."""
            edge = dice.randrange(3) * table.group_rows + dice.randint(-1, 1)
            first = dice.randrange(len(rows))
            last = first + dice.choice([0, 7, 511])
            keys.difference_update([edge], range(first, last + 1))
            return f"k = {edge} OR k BETWEEN {first} AND {last}"

        acid = table.kind == "acid"
        for _ in range(2 * acid):
            self.ctl("sql", f"DELETE FROM {name} WHERE {remove_some()}")
        self.compact(name, "minor")
        yield "minor", name, keys
        if not acid:  # a lone delta would stay as it is
            self.ctl("sql", f"INSERT OVERWRITE TABLE {name} SELECT * FROM {name} WHERE k < {table.loaded} ORDER BY k")
            self.insert(name, rows[table.loaded:])
        self.compact(name, "major")
        yield "major", name, keys
        if acid:
            self.ctl("sql", f"DELETE FROM {name} WHERE k = {min(keys)}")
            keys.remove(min(keys))
            self.compact(name, "major")
            yield "cut", name, keys
            self.compact(name, "rebalance", "--buckets=2", *dice.choice([(), ("--order-by=k DESC",)]))
            yield "rebalance", name, keys
        self.ctl("erase", name, "--yes", "--where", remove_some())
        yield "erase", name, keys
