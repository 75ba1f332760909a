"""Tables in the first ACID layout, written by ORC's own library, that are larger than those which Hive wrote."""

import pyorc

EVENT = "struct<operation:int,originalTransaction:bigint,bucket:int,rowId:bigint,currentTransaction:bigint,row:struct<{}>>"
INSERT, UPDATE, DELETE = range(3)
COLUMNS = {INSERT: "_col0:int,_col1:string", UPDATE: "_col1:int,_col2:string", DELETE: "", None: "id:int,name:string"}
DDL = "CREATE TABLE t (id int, name string) CLUSTERED BY (id) INTO 1 BUCKETS STORED AS ORC TBLPROPERTIES ('transactional'='true')"


def write_events(directory, events, operation=None, **options):
    """An event is (operation, first transaction, row id, transaction, row). Without `operation`, a compactor wrote them."""
    directory.mkdir(parents=True)
    with open(directory / "bucket_00000", "wb") as file, pyorc.Writer(file, EVENT.format(COLUMNS[operation]), **options) as writer:
        writer.writerows((kind, first, 0, number, txn, row)
                         for kind, first, number, txn, row in sorted(events, key=lambda event: (*event[1:3], -event[3])))


def write_history(table, dice, rows, transactions):
    """Returns the rows and the list of write ids. The first tenth of the transactions have had a minor compaction."""
    live, aborted, merged = {(1, number): (number, f"n{number % 7}") for number in range(rows)}, [], []
    write_events(table / "base_0000001", [(INSERT, *key, 1, row) for key, row in live.items()], stripe_size=1 << 14, row_index_stride=500)
    for txn in range(2, transactions + 1):
        after, is_merged = dict(live), txn <= transactions // 10
        for statement in range(2 if not is_merged and txn % 5 == 0 else 1):
            operation = dice.choice([INSERT, UPDATE, UPDATE, UPDATE, DELETE]) if statement == 0 else UPDATE
            # A few rows change again and again.
            keys = ([(txn, number) for number in range(5)] if operation == INSERT
                    else {*dice.sample(list(after), 5), *list(after)[-2:]})
            changes = {key: (after.get(key, [txn * rows + key[1]])[0], f"u{txn}.{statement}") for key in keys}
            events = [(operation, *key, txn, None if operation == DELETE else row) for key, row in changes.items()]
            after = {key: row for key, row in (after | changes).items() if operation != DELETE or key not in keys}
            if is_merged:
                merged += events
            else:
                write_events(table / f"delta_{txn:07}_{txn:07}_{statement:04}", events, operation, compression=pyorc.CompressionKind.NONE)
        if is_merged or dice.random() < 0.9:
            live = after
        else:
            aborted.append(txn)
    write_events(table / f"delta_0000002_{transactions // 10:07}", merged, row_index_stride=0)
    return [{"id": key, "name": name} for key, name in live.values()], f"d.t:{transactions}:::{','.join(map(str, aborted))}"
