#!/usr/bin/env python3
"""Times the first uses of a small and a large table after a restart, on a mock of S3 that delays each request."""

import argparse
import bisect
import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from bench_support import run, seconds

from tests.support.ports import free_port
from tests.support.storage.mock_s3 import MockS3, document, element
from tests.support.storage.mock_server import Reply, Request
from tests.support.storage.warehouses import environment_without_settings, warehouse_on_mock_s3

FLOOR = 2.0  # seconds from `daemon.ready` to the rows of the small table
WRITE_FLOOR = 4
ENGINE_FLOOR = 10  # seconds until an engine has its first write id


class LargeS3(MockS3):
    """Has pages of 1,000 keys, as S3 has, and lists through an index."""

    def __init__(self) -> None:
        self.latency = 0.0
        self.requests = 0
        self.index: list[str] = []
        super().__init__()

    def dispatch(self, line: str, request: Request) -> Reply | None:
        time.sleep(self.latency)
        with self.lock:
            self.requests += 1
            return self.serve(request)

    def serve_object(self, request: Request, key: str) -> Reply:
        existed, reply = key in self.objects, super().serve_object(request, key)
        if key in self.objects and not existed:
            bisect.insort(self.index, key)
        elif existed and key not in self.objects:
            del self.index[bisect.bisect_left(self.index, key)]
        return reply

    def list_objects(self, query: dict[str, str]) -> Reply:
        if len(self.index) != len(self.objects):  # after a change in bulk
            self.index = sorted(self.objects)
        prefix, limit = query.get("prefix", ""), int(query.get("max-keys", 1000))
        at = max(bisect.bisect_left(self.index, query.get("continuation-token", prefix)),
                 bisect.bisect_right(self.index, query.get("start-after", "")))
        entries: list[str] = []
        while at < len(self.index) and (key := self.index[at]).startswith(prefix):
            if len(entries) == limit:
                return document("ListBucketResult", *entries, IsTruncated="true", NextContinuationToken=key)
            if query.get("delimiter") and (slash := key.find("/", len(prefix))) >= 0:
                entries.append(element("CommonPrefixes", Prefix=key[: slash + 1]))
                at = bisect.bisect_left(self.index, key[:slash] + "0")  # "0" follows "/"
            else:
                entries.append(element("Contents", Key=key, Size=len(self.objects[key][0])))
                at += 1
        return document("ListBucketResult", *entries)


@contextlib.contextmanager
def killed_daemon(build: Path, home: Path, root: str, *options: str) -> Iterator[None]:
    """Enters when the daemon is ready."""
    command = [build / "server/daemon/skepd", "--server.listen", f"unix:{home}/socket", "--store.path", home / "skep.db",
               "--warehouse.roots", root, *options]
    with subprocess.Popen(list(map(str, command)), stderr=subprocess.PIPE, text=True) as process:
        assert process.stderr is not None
        if not any("daemon.ready" in line for line in process.stderr):
            sys.exit("skepd did not start")
        reader = threading.Thread(target=process.stderr.read)
        reader.start()
        try:
            yield
        finally:
            process.send_signal(signal.SIGKILL)
            reader.join()


@contextlib.contextmanager
def warehouse_on_large_s3(build: Path) -> Iterator[tuple]:
    """Yields the mock, the warehouse's root, the command of skepctl and what starts a daemon. Replaces the environment."""
    with LargeS3() as server, tempfile.TemporaryDirectory() as name:
        home, warehouse = Path(name), warehouse_on_mock_s3(server)
        env = {**environment_without_settings(), **warehouse.env}
        os.environ.clear()
        os.environ.update(env)
        skepctl = [str(build / "client/cli/skepctl"), "-e", f"unix:{home}/socket", "--quiet", "--timeout", "1h"]
        yield server, warehouse.root, skepctl, partial(killed_daemon, build, home, warehouse.root)


def fill(server: LargeS3, skepctl: list[str], root: str, partitions: int) -> None:
    """All partitions but one are empty, which costs a check no less. Registering makes their column a string."""
    run(skepctl, "sql", "CREATE TABLE seed (k int) PARTITIONED BY (p int); INSERT INTO seed VALUES (7, 0)")
    run(skepctl, "drop", "table", "default.seed", "--yes")
    with server.lock:
        for key in [key for key in server.objects if "/seed/" in key]:
            server.objects[key.replace("/seed/", "/large/")] = server.objects[key]
        server.objects.update({f"warehouse/default.db/large/p={p}/": (b"", 0) for p in range(partitions)})
    run(skepctl, "register", "table", "default.large", f"{root}/default.db/large")
    assert len(run(skepctl, "sql", "-o", "hive", "SHOW PARTITIONS large").split()) == partitions
    run(skepctl, "sql", "CREATE TABLE small (k int); INSERT INTO small VALUES (7)")


def add_deltas(server: LargeS3) -> None:
    """Gives every partition the keys of the first. The store has no record of them, but the check must pass over them."""
    first = "warehouse/default.db/large/p=0/"
    with server.lock:
        delta = {key.removeprefix(first): value for key, value in server.objects.items() if key.startswith(first)}
        partitions = [key for key in server.objects if key.startswith(first[:-2]) and key.count("/") == first.count("/")]
        server.objects.update({partition + name: value for partition in partitions for name, value in delta.items()})
        server.index = sorted(server.objects)


def allocate_as_engine(build: Path, port: int) -> None:
    """Gets a write id of the large table from the metastore endpoint, as Hive and Trino do before they write."""
    sys.path.append(str(build / "tests/support/hive"))
    from hive_endpoint import MetastoreService
    from hive_types import ttypes as hive
    from thrift.protocol.TBinaryProtocol import TBinaryProtocol
    from thrift.transport.TSocket import TSocket

    with contextlib.closing(TSocket("127.0.0.1", port)) as transport:
        transport.open()
        client = MetastoreService.Client(TBinaryProtocol(transport))
        txns = client.open_txns(hive.OpenTxnRequest(1, "bench", "localhost")).txn_ids
        assert client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest("default", "large", txns)).txnToWriteIds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--partitions", type=int, default=100_000)
    parser.add_argument("--latency-ms", type=float, default=20)
    options = parser.parse_args()
    with warehouse_on_large_s3(options.build) as (server, root, skepctl, start):

        def use(what: str, statement: str, expected: str) -> float:
            rows: list[str] = []
            took = seconds(lambda: rows.append(run(skepctl, "sql", "-o", "hive", statement).strip()))
            assert rows == [expected], rows
            print(f"{what:60} {took:7.2f} s", flush=True)
            return took

        with start():
            fill(server, skepctl, root, options.partitions)
        server.latency = options.latency_ms / 1000
        print(f"after a restart, with {options.partitions:,} partitions and {options.latency_ms:g} ms per request:")
        with start():
            small = use(f"read the small table (floor: {FLOOR} s)", "SELECT k FROM small", "7")
        with start():
            use("read one partition of the large table", "SELECT k FROM large WHERE p = '0'", "7")
            busy = use("then read the small table, while the large one is checked", "SELECT k FROM small", "7")
        with start():
            small_write = use("write the small table", "INSERT INTO small VALUES (8)", "")
        with start():
            ratio = use("write one partition of the large table", "INSERT INTO large VALUES (8, '1')", "") / small_write
        port = free_port()

        def allocate(what: str) -> float:
            requests, took = server.requests, seconds(lambda: allocate_as_engine(options.build, port))
            print(f"{what:60} {took:7.2f} s, {server.requests - requests:,} requests", flush=True)
            return took

        with start("--thrift.listen", str(port)):
            engine = allocate(f"an engine's first write id of the large table (floor: {ENGINE_FLOOR} s)")
            allocate("and its second")
        add_deltas(server)
        with start("--thrift.listen", str(port)):
            engine = max(engine, allocate("its first, with a delta in each partition"))
    print(f"first write, large / small: {ratio:.2f} (floor {WRITE_FLOOR}, goal 2)")
    sys.exit(0 if max(small, busy) <= FLOOR and ratio <= WRITE_FLOOR and engine <= ENGINE_FLOOR else "below the floor")


if __name__ == "__main__":
    main()
