"""The connection to a server: transactions, tables, compaction and listings."""

import contextlib
import getpass
import json
import math
import os
import re
import shlex
import sys
import threading
import time
import weakref
from collections.abc import Mapping, Sequence
from typing import Any, Literal, NamedTuple, Self

import pyarrow as pa

from skep import _hive_types, _listings, _native, _write
from skep._as_of import AsOf, to_message
from skep._conditions import Condition
from skep._convert import Converter, Data, open_data, schema_of
from skep._errors import CompactionError, TemporaryError, choose, invalid, skepctl_options
from skep._listings import CompactionInfo, DatabaseInfo, Json, LockInfo, TableInfo, TransactionInfo
from skep._local import LocalWarehouse
from skep._native import CompactionKind
from skep._rows import Rows, TimeUnit
from skep._sql import Connections, SqlResult
from skep._stream import StreamWriter
from skep._transaction import Transaction, as_list

_DEFAULT_ENDPOINT = "unix:/run/skep/skepd.sock"


def connect(
    endpoint: str | list[str] | None = None,
    *,
    user: str | None = None,
    agent: str | None = None,
    timeout: float | None = None,
    lock_timeout: float | None = None,
    tls_ca: str | os.PathLike[str] = "",
    tls_cert: str | os.PathLike[str] = "",
    tls_key: str | os.PathLike[str] = "",
    token_file: str | os.PathLike[str] = "",
    cache_bytes: int = 256 << 20,
) -> "Session":
    """Returns a session. It connects when the first call needs the server.

    Args:
        endpoint: "unix:/path/to/skepd.sock" or "host:port"; for failover several, as a list or with commas. The default
            is $SKEP_ENDPOINT, or else the local socket.
        user: Shown to operators in the listings. The default is the login name.
        agent: Shown likewise. The default is the program's name.
        timeout: Seconds that a call to the server may take, with its retries. The default is 10, and half an hour to register
            remote files.
        lock_timeout: Seconds that a write waits for other writers. The default is 60, and no limit for a stream.
        tls_ca: Turns TLS on, and verifies the server. The default is $SKEP_TLS_CA.
        tls_cert: A client certificate. The default is $SKEP_TLS_CERT.
        tls_key: Its private key. The default is $SKEP_TLS_KEY.
        token_file: A file that holds a token. The default is $SKEP_TOKEN_FILE.
        cache_bytes: For the decoded rows of files that `Transaction.read` reads more than once. 0 keeps none.
    """
    files = [os.fspath(path) for path in (tls_ca, tls_cert, tls_key, token_file)]
    if endpoint is not None and not isinstance(endpoint, str):
        endpoint = ",".join(endpoint)
    usual = os.environ.get("SKEP_ENDPOINT") or _DEFAULT_ENDPOINT
    endpoint = endpoint or usual
    agent = agent or os.path.basename(sys.argv[0]) or "python"
    call_ms, lock_ms = (None if seconds is None else math.ceil(seconds * 1000) for seconds in (timeout, lock_timeout))
    native = _native.connect(endpoint, user or _login_name(), agent, call_ms, lock_ms, *files)
    lock_wait_ms = 60_000 if lock_ms is None else lock_ms
    session = Session(native, endpoint, lock_wait_ms, _native.read_cache(cache_bytes) if cache_bytes > 0 else None)
    skepctl_options[session] = "" if endpoint == usual else f"-e {shlex.quote(endpoint)} "
    return session


def open_warehouse(directory: str | os.PathLike[str], **options: Any) -> "Session":
    """Returns a session on the warehouse in a local directory, which is created if necessary. The options are those of `connect`.

    A private daemon runs until every session on the directory, of any process, has been closed or its process has ended.
    Without the portable wheel, `skepd` must be on the PATH. A process that is killed in a transaction keeps its locks until
    the daemon has run for another 20 seconds.

    The first time, the directory must be on a local disk, and new or empty but for hidden files. It gets the tables in
    `warehouse`, and the daemon's store and log in `skep-store`.

    A copy of a closed directory is independent of its original. It is refused if its settings or its transactional tables
    would make the two share another directory. What Skep has stored about places inside the directory follows a copy or a move.

    A directory that you may not write can be read, unless a writer has it open. `skep-store` is private, and each writer
    makes it so again. Run `chmod -R a+rX` on it before you share it.
    """
    warehouse = LocalWarehouse(directory)
    try:
        session = connect(warehouse.endpoint, **options)
    except BaseException:
        warehouse.close()
        raise
    session._on_close.callback(warehouse.close)
    skepctl_options[session] = f"-e {shlex.quote(os.path.abspath(os.path.expanduser(directory)))} "
    return session


class CacheStats(NamedTuple):
    """The result of `Session.cache_stats`."""

    hits: int
    misses: int
    bytes: int


class Session:
    """A connection to one server, made by `connect`. Threads may share it.

    Tables are named "database.table". As in SQL, a name without a database is in `default`, or in the one that the thread
    has chosen with USE.

    As a context manager, it closes at the end of the block.
    """

    def __init__(self, native: _native.Session, endpoint: str, lock_wait_ms: int, cache: _native.ReadCache | None) -> None:
        self._native = native
        self._cache = cache
        self._lock_wait_ms = lock_wait_ms
        self._connections = Connections(native)
        self._blocks: dict[Transaction, int] = {}
        self._reads: weakref.WeakSet[Transaction] = weakref.WeakSet()
        self._on_close = contextlib.ExitStack()
        self.endpoint = endpoint

    def __repr__(self) -> str:
        return f"<skep.Session {self.endpoint}>"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Ends the session. Transactions that are still open can commit or abort, but not write."""
        with self._on_close:
            skepctl_options.pop(self, None)
            for txn in list(self._reads):
                txn._abort_if_open()
            self._connections.close()
            self._native.close()
            self._cache = None

    def cache_stats(self) -> CacheStats:
        """Counts the files that `Transaction.read` found in the cache and did not. SQL has a cache of its own."""
        return CacheStats(*self._cache.stats()) if self._cache else CacheStats(0, 0, 0)

    def transaction(self, *, read_only: bool = False, serializable: bool = False) -> Transaction:
        """Begins a transaction. A background thread keeps its lease until it ends.

        Since it may still read any table, it delays the cleaning of all of them.
        The commit of a serializable one also conflicts if what it has read has changed since its snapshot.
        """
        return self._begin(read_only=read_only, serializable=serializable, one_table=False)

    def write(
        self,
        table: str,
        data: Data,
        *,
        mode: _write.Mode = "create",
        on: str | Sequence[str] | None = None,
        partition_by: str | Sequence[str] | None = None,
        add_columns: bool = False,
    ) -> int:
        """Writes a frame in a transaction of its own, and returns the number of rows. Every mode creates a missing table.

        Columns are matched and converted as in `Transaction.insert`. A pandas index with labels but no name of its own is
        refused, and so is an empty string in a partition column. A failure leaves no new table, column or row.

        Args:
            mode: "create" refuses an existing table. "overwrite" replaces all rows, and "overwrite_partitions" those of the
                partitions that the frame has rows for. "upsert" updates the rows with the frame's keys, and inserts the others.
            on: The key columns of an upsert. A repeated key is refused, and a null matches nothing.
            partition_by: The partition columns of a new table. An existing one must have the same, if any are given.
            add_columns: Adds the frame's columns that the table lacks, instead of refusing them.
        """
        self._refuse_in_block("use the transaction's methods")
        keys = [name.lower() for name in as_list(partition_by)]
        return _write.write(self, self._qualify(table), open_data(data, keep_labels=True), mode, as_list(on), keys, add_columns)

    def read(
        self,
        table: str,
        *,
        columns: Sequence[str] | None = None,
        where: Sequence[Condition] = (),
        timestamps: TimeUnit = "us",
        as_of: AsOf | None = None,
    ) -> Rows:
        """Reads as `Transaction.read` does, in a snapshot of its own.

        The snapshot lasts, and delays cleaning, until the session is closed or the result and its lazy scans are released.
        """
        self._refuse_in_block("use the transaction's methods")
        self._reads.add(txn := self._begin(read_only=True))
        return txn.read(table, columns=columns, where=where, timestamps=timestamps, as_of=as_of)

    def sql(self, statement: str, parameters: Sequence[object] = (), *, timestamps: TimeUnit = "us") -> SqlResult:
        """Runs one statement of Hive's SQL, in which each `?` stands for the next of `parameters`.

        Outside BEGIN ... COMMIT it is a transaction of its own. BEGIN, USE and SET hold for the calling thread until
        the session is closed. A query or a change is refused inside a `with session.transaction()` block, because it would
        not be part of that transaction. Warnings are `SqlWarning`.

        Pass None for NULL. A float NaN is refused, because pandas also uses it for missing values.

        A parameter that is assigned to a column is refused if it would lose a fraction, some of its text or its time of
        day. That also holds if it passes through a subquery, or a function that leaves it unchanged. Otherwise it is stored
        as its literal would be, so a `timestamp` column gets an aware `datetime` in the session's time zone. There is a
        warning if it is rounded to a `float`, `double` or `decimal`.
        """
        if not re.match(r"(?i)\s*(SHOW|DESC|EXPLAIN|USE|SET)", statement):
            self._refuse_in_block("group statements with BEGIN and COMMIT")
        return self._connections.execute(statement, parameters, timestamps)

    def stream(self, table: str, *, source: str | None = None) -> StreamWriter:
        """Opens a writer for frequent small commits. With a `source`, each commit stores a position with its rows."""
        info = self.table(table := self._qualify(table))
        return StreamWriter(self._native.stream(table, source or ""), Converter(table, info.columns), source, bool(info.partition_by))

    def create_table(
        self,
        table: str,
        schema: pa.Schema | Mapping[str, Any] | Data,
        *,
        partition_by: Sequence[str] = (),
        bucket_by: Sequence[str] = (),
        buckets: int = 0,
        format: Literal["orc", "parquet", "avro", "text"] = "orc",
        location: str | os.PathLike[str] | None = None,
        properties: Mapping[str, str] | None = None,
    ) -> TableInfo:
        """Creates a table, and its database if necessary. ORC tables are full ACID, and the others insert-only.

        `schema` is a mapping such as {"id": "bigint"}, a schema of Arrow or Polars, or a frame, whose rows are not written.
        It includes the partition columns.
        """
        types = schema if isinstance(schema, Mapping) and not hasattr(schema, "to_frame") else None
        if types is not None and all(isinstance(kind, str) for kind in types.values()):
            columns = [(name.lower(), kind) for name, kind in types.items()]
        elif types is not None or isinstance(schema, str):
            raise invalid('give a frame, its schema or Hive type names, such as {"id": "bigint"}', field="schema")
        else:
            columns = _hive_types.columns_of(schema_of(schema))
        place = os.fspath(location) if location else ""
        self._create(
            table := self._qualify(table),
            columns,
            [name.lower() for name in as_list(partition_by)],
            format=format,
            location=os.path.abspath(place) if place and "://" not in place else place,
            properties=dict(properties or {}),
            bucket_columns=as_list(bucket_by),
            bucket_count=buckets,
        )
        return self.table(table)

    def drop_table(self, table: str, *, purge: bool = False) -> None:
        """Removes a table from the catalog. With `purge`, the server deletes its files once no reader needs them."""
        table = self._qualify(table)
        # The drop's own wait cannot be interrupted, so first outwait the table's users in a transaction that can.
        with self._begin() as txn:
            txn.lock(table, exclusive=True)
        self._native.drop_table(table, purge, self._lock_wait_ms)

    def compact(
        self,
        table: str,
        kind: Literal["major", "minor", "rebalance"] = "major",
        *,
        partition: str | None = None,
        wait: bool = True,
        timeout: float | None = None,
    ) -> list[CompactionInfo]:
        """Queues a compaction of one partition, such as "day=2026-10-01", or by default one for each partition.

        With `wait`, returns when the results are visible and raises `CompactionError` if one failed. After `timeout`
        seconds it raises `TemporaryError`, and the compactions go on.

        A partition has one compaction at a time, and a queued one of the same kind is reused. If another is in the way, a
        call that waits lets it end, and then queues its own. Without `wait`, the call returns the other one if that does at
        least as much, and otherwise raises `TemporaryError`.
        """
        table = self._qualify(table)
        native_kind = choose("kind", kind, {member.name.lower(): member for member in CompactionKind})
        if partition is None and self.table(table).partition_by:
            partitions = self.partitions(table)
        else:
            partitions = [partition or ""]
        deadline = math.inf if timeout is None else time.monotonic() + timeout

        def check_deadline(id: int, is_own: bool) -> None:
            if time.monotonic() >= deadline:
                raise _unfinished(self.compaction(id), kind, is_own)

        results = []
        on_wait = check_deadline if wait else None
        outcomes = self._native.compact(table, partitions, native_kind, on_wait)
        listed = {info.id: info for info in self.compactions(table)} if len(outcomes) > 1 else {}
        for id, is_own, succeeded in outcomes:
            results.append(info := listed.get(id) or self.compaction(id))
            if not is_own:
                raise _unfinished(info, kind, is_own)
            if wait and not succeeded:
                message = f"compaction {id} of {info.table} ended as {info.state}: {info.error}".removesuffix(": ")
                raise CompactionError(message, metadata={"compactionId": str(id), "table": info.table})
        return results

    def compaction(self, id: int) -> CompactionInfo:
        """Returns the current state of one compaction."""
        return _listings.compaction(self._call("CompactionService.GetCompaction", compactionId=id)["compaction"])

    def table(self, table: str) -> TableInfo:
        """Returns the definition of one table."""
        return self._describe(table, txn_id=0)

    def databases(self) -> list[DatabaseInfo]:
        """Returns all databases."""
        return [_listings.database(item) for item in self._list("TableService.ListDatabases")["databases"]]

    def tables(self, database: str | None = None) -> list[TableInfo]:
        """Returns the tables and views of one database, or of all."""
        reply = self._list("TableService.ListTables", database=database, withViews=True)
        return [_listings.table(item) for item in reply["tables"]]

    def partitions(self, table: str) -> list[str]:
        """Returns names such as "year=2026/month=10"."""
        info = self.table(table)
        if info.kind == "external" and info.partition_by:  # the server knows only some of these
            with contextlib.closing(Connections(self._native)) as connections:
                listed = connections.execute(f"SHOW PARTITIONS `{info.name.replace('.', '`.`')}`", (), "us")
            return list(listed.to_arrow()[0].to_pylist())
        return list(self._list("TableService.ListPartitions", table=self._name(table))["partitions"])

    def transactions(self, table: str | None = None) -> list[TransactionInfo]:
        """Returns the open transactions, or those that write to `table`."""
        reply = self._list("TransactionService.ListTransactions", table=self._name(table))
        return [_listings.transaction(item) for item in reply["transactions"]]

    def locks(self, table: str | None = None) -> list[LockInfo]:
        """Returns the locks that are held or waited for."""
        return [_listings.lock(item) for item in self._list("LockService.ListLocks", resource=self._name(table))["locks"]]

    def compactions(self, table: str | None = None) -> list[CompactionInfo]:
        """Returns the queued, running and recently finished compactions."""
        reply = self._list("CompactionService.ListCompactions", table=self._name(table))
        return [_listings.compaction(item) for item in reply["compactions"]]

    def _begin(self, *, read_only: bool = False, serializable: bool = False, one_table: bool = True) -> Transaction:
        """With `one_table`, the transaction holds up neither the cleaning nor the sorting of other tables."""
        native = self._native.begin(read_only, serializable, one_table)
        return Transaction(native, self._describe, self._qualify, read_only, self._lock_wait_ms, self._blocks, self._cache)

    def _create(self, table: str, columns: list[tuple[str, str]], keys: list[str], **options: Any) -> None:
        """With a `txn_id`, only that transaction sees the table until it commits."""
        options = {"format": "orc", "location": "", "properties": {}, "bucket_columns": [], "bucket_count": 0, "txn_id": 0, **options}
        self._native.create_table(
            table,
            columns=[(name, kind) for name, kind in columns if name not in keys],
            partition_columns=[(key, choose("partition_by", key, dict(columns))) for key in keys],
            **options,
        )

    def _refuse_in_block(self, advice: str) -> None:
        if any(txn.state == "open" for txn, thread in self._blocks.copy().items() if thread == threading.get_ident()):
            message = "this statement would not be part of the enclosing `with session.transaction()` block"
            raise invalid(f"{message}; {advice}, or use another session", field="statement")

    def _qualify(self, table: str) -> str:
        return table if "." in table else f"{self._connections.database()}.{table}"

    def _name(self, table: str | None) -> Json | None:
        return None if table is None else dict(zip(("database", "table"), _native.parse_table_name(self._qualify(table))))

    def _call(self, method: str, **request: object) -> Any:
        return json.loads(self._native.call(method, json.dumps(request)))

    def _list(self, method: str, **request: object) -> Any:
        return json.loads(self._native.list(method, json.dumps(request)))

    def _describe(self, table: str, txn_id: int, as_of: AsOf | None = None) -> TableInfo:
        if as_of is not None:
            past = self._call("TableService.GetVersion", table=self._name(table), txnId=txn_id, asOf=to_message(as_of))
            return _listings.table(past["table"])
        reply = self._call("TableService.GetTable", name=self._name(table), txnId=txn_id)
        return _listings.table(reply["table"])


def _unfinished(info: CompactionInfo, wanted: str, is_own: bool) -> TemporaryError:
    message = f"compaction {info.id} is still {info.state}"
    if not is_own:
        target = f"{info.table}/{info.partition}".removesuffix("/")
        message = (
            f"no {wanted} compaction of {target} was queued, because the {info.kind} {message}; "
            "ask again when that has ended"
        )
    return TemporaryError(message, metadata={"compactionId": str(info.id)})


def _login_name() -> str:
    try:
        return getpass.getuser()
    except (KeyError, OSError):  # a container's user may have no name
        return str(os.getuid())
