"""A client that runs random operations through skepctl and records what it is told."""

import json
import math
import re
import signal
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from random import Random

from tests.support.workload.cluster import LEASE, Cluster, Process
from tests.support.workload.model import Change, Operation, Row, Violation
from tests.support.workload.statements import FIRST_KEY, FULL_ACID, TABLES, Generator, Statement

KILLED = "KILLED"
# After these, a commit that was sent may or may not have happened. Any other error says that it did not.
NO_ANSWER = {KILLED, "UNAVAILABLE", "DEADLINE_EXCEEDED", "REQUEST_ID_EXPIRED", "OUTCOME_UNKNOWN"}
# A read may fail in no other way, unless it outlived its lease and its files were cleaned.
READ_ERRORS = NO_ANSWER | {"NO_SUCH_TABLE", "TXN_ABORTED", "SNAPSHOT_TOO_OLD", "STORE_BUSY"}
NEVER = {"TABLE_AHEAD_OF_STORE", "CORRUPT_STORE"}
FAULT_RATE = 0.3
CHUNK_ROWS = 3


def json_lines(rows: frozenset[Row]) -> str:
    return "".join(json.dumps(row._asdict()) + "\n" for row in sorted(rows))


class Failed(Exception):
    """skepctl ended with an error, or was killed."""

    def __init__(self, process: Process, output: str) -> None:
        code = process.finish()
        named = re.search(r"^skepctl: .*?: ([A-Z_]+): ", output, re.MULTILINE)
        self.reason = KILLED if process.was_killed else named[1] if named else f"exit code {code}"
        self.was_paused = process.was_paused
        super().__init__(f"{process.name} {self.reason}: {output.strip()}")
        if self.reason in NEVER or (code < 0 and code != -signal.SIGKILL):
            raise Violation(str(self))


@dataclass
class Round:
    """A stretch of the workload that is checked as a whole."""

    may_change_tables: bool = True  # a restore would undo what the archive has yet to get
    read_errors: frozenset[str] = frozenset()  # beside READ_ERRORS
    over: threading.Event = field(default_factory=threading.Event)
    history: list[Operation] = field(default_factory=list)


class Client:
    def __init__(self, name: str, cluster: Cluster, generator: Generator, faults: Random | None) -> None:
        self.name, self.cluster, self.generate, self.faults = name, cluster, generator, faults
        self.random = generator.random
        self.journal = cluster.journal
        self.round = Round()
        self.session: Process | None = None
        self.durations: dict[str, float] = {}  # the shortest of each kind of operation

    def run(self, current: Round, stall_first: bool) -> None:
        self.round = current
        generate, choice = self.generate, self.random.choice
        if stall_first:
            self.outlive_table(choice(TABLES))
        weights: dict[Callable[[], object], float] = {
            lambda: self.write([generate.write(choice(TABLES))]): 24,
            lambda: self.write(generate.transaction()): 20,
            lambda: self.write([generate.overwrite(choice(TABLES))]): 3,
            lambda: self.write([generate.alter_partition()]): 4,
            lambda: self.stream(choice(TABLES)): 7,
            lambda: self.read(self.random.sample(TABLES, self.random.randint(1, 3))): 20,
            lambda: self.read(TABLES, repeat=True): 5,
            self.compact: 7,
            lambda: self.update_from_old_snapshot(choice(FULL_ACID)): 4,
            lambda: self.compact_during_insert(choice(TABLES)): 3,
        }
        if current.may_change_tables:
            weights[lambda: self.write([generate.alter_table(choice(TABLES))])] = 2
            weights[lambda: self.recreate(choice(TABLES))] = 2
            weights[lambda: self.outlive_table(choice(TABLES))] = 0.5
        while not current.over.is_set():
            self.random.choices(list(weights), list(weights.values()))[0]()

    def close(self) -> None:
        if self.session:
            self.session.kill(counted=False)
            self.session.finish()
            self.session = None

    def connect(self) -> Process:
        if self.session and not self.session.is_running():
            self.close()
        if not self.session:
            self.session = self.cluster.start_client(self.name, "sql", "-o", "jsonl", "--timing")
            self.execute("SET skep.threads = 1")
        return self.session

    def execute(self, sql: str) -> list[dict]:
        """Returns the rows. The session ends at its first error."""
        session = self.session
        assert session
        self.journal.note(session.name, sql)
        session.send(sql + ";\n")
        rows, messages = [], ""
        for line in session.output:
            if line.startswith("{") and line.endswith("}\n"):
                rows.append(json.loads(line))
            elif line.startswith("Time: "):
                return rows
            else:
                messages += line
        self.session = None
        raise Failed(session, messages)

    @contextmanager
    def exposed(self, process: Process, kind: str) -> Iterator[None]:
        """Sometimes kills or pauses the process, at a random moment of the operation."""
        start, done = time.monotonic(), threading.Event()
        if self.faults and self.faults.random() < FAULT_RATE:
            delay = self.faults.uniform(0, 1.5 * self.durations.get(kind, 0.05))
            pause = self.faults.uniform(1.2, 2.5) * LEASE if self.faults.random() < 0.15 else 0

            def strike() -> None:
                if not done.wait(delay):
                    process.pause(pause) if pause else process.kill()

            self.journal.spawn(strike)
        try:
            yield
            self.durations[kind] = min(time.monotonic() - start, 1.1 * self.durations.get(kind, 0.05))
        finally:
            done.set()

    def record(self, operation: Operation, outcome: str, detail: object = "") -> None:
        self.journal.note(self.name, f"{outcome}: {operation.text} {detail}", outcome)
        if outcome in ("commits", "reads"):
            operation.end = time.monotonic()
        if outcome in ("commits", "reads", "unknown outcomes"):
            self.round.history.append(operation)

    def begin(self, text: str, changes: Sequence[Change] = ()) -> Operation:
        return Operation(f"#{next(self.generate.keys) - FIRST_KEY} ({text[:60]})", time.monotonic(), math.inf, list(changes))

    def write(self, statements: list[Statement], after_first: Callable[[], object] = lambda: None) -> bool:
        """Runs one transaction, and returns whether it is known to have committed."""
        script = [statement.sql for statement in statements]
        if len(script) > 1:
            script = ["BEGIN", *script, "ROLLBACK" if self.random.random() < 0.15 else "COMMIT"]
        operation = self.begin(statements[0].sql, [statement.change for statement in statements])
        may_have_committed = False
        try:
            with self.exposed(self.connect(), script[0].split()[0]):
                for sql in script:
                    may_have_committed = len(script) == 1 or sql == "COMMIT"
                    self.execute(sql)
                    if sql is statements[0].sql:
                        after_first()
        except Failed as failure:
            unknown = may_have_committed and failure.reason in NO_ANSWER
            self.record(operation, "unknown outcomes" if unknown else f"aborts ({failure.reason})", failure)
            return False
        self.record(operation, "commits" if may_have_committed else "rollbacks")
        return may_have_committed

    def write_aside(self, statement: Statement) -> None:
        """Runs a statement in a second session."""
        other = Client(f"{self.name} aside", self.cluster, self.generate, None)
        other.round = self.round
        try:
            other.write([statement])
        finally:
            other.close()

    def write_around(self, statements: list[Statement], other_work: Callable[[], object]) -> None:
        """Starts the work after the first statement. It may queue behind DDL that waits for this transaction."""
        threads = []

        def start() -> None:
            threads.append(self.journal.spawn(other_work))
            threads[0].join(LEASE)

        self.write(statements, start)
        for thread in threads:
            thread.join()

    def update_from_old_snapshot(self, table: str) -> None:
        """Locks make updates take turns, so they conflict only if a snapshot is older than the lock."""
        update = self.generate.update(table)
        self.write_around([self.generate.count(table), update], lambda: self.write_aside(update))

    def compact_during_insert(self, table: str) -> None:
        later, kind = self.generate.insert(table), self.random.choice(["minor", "major"])

        def overtake() -> None:
            self.write_aside(later)
            self.cluster.try_ctl("compact", f"default.{table}", "--type", kind, "--pool", "default", "--wait",
                                 "--timeout", "1s")

        self.write_around([self.generate.insert(table), self.generate.count(table)], overtake)

    def wait_briefly(self, condition: Callable[[], object], seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while not condition() and time.monotonic() < deadline:
            time.sleep(0.05)

    def recreate(self, table: str, await_purge: bool = False) -> None:
        """Only after the purge does the new table get the same directory."""
        self.generate.known.pop(table, None)
        any(self.write([self.generate.drop(table)]) for _ in range(2))
        if await_purge:
            self.wait_briefly(lambda: not self.cluster.has_directory(table), 4 * LEASE)
        any(self.write([self.generate.create(table)]) for _ in range(3))

    def outlive_table(self, table: str) -> None:
        """A writer with an early write id sleeps until a new table in its directory has used that id."""
        self.recreate(table, await_purge=True)
        rows = self.generate.new_rows(CHUNK_ROWS)
        operation = self.begin(f"stalled ingest into {table}", [Change(table, inserted=rows)])
        process = self.cluster.start_client(self.name, "ingest", f"default.{table}", "--format", "jsonl",
                                            "--commit-every", "1h")
        process.send(json_lines(rows))
        time.sleep(self.random.uniform(0.3, 1.5))
        process.stop()
        self.recreate(table, await_purge=True)
        for _ in range(2):
            self.write([self.generate.insert(table)])
        process.resume()
        self.finish_ingest(process, [operation])

    def read(self, tables: Sequence[str], repeat: bool = False) -> dict[str, list[Row]] | None:
        """With `repeat`, reads twice in one transaction, while compaction and cleaning go on."""
        sql = " UNION ALL ".join(f"SELECT '{table}' AS t, k, v, p FROM {table}" for table in tables)
        operation = self.begin("read of " + ", ".join(tables))

        def select() -> dict[str, list[Row]]:
            rows = self.execute(sql)
            return {table: sorted(Row(row["k"], row["v"], row["p"]) for row in rows if row["t"] == table)
                    for table in tables}

        try:
            with self.exposed(self.connect(), f"read {repeat}"):
                if repeat:
                    self.execute("START TRANSACTION READ ONLY")
                operation.seen = seen = select()
                self.record(operation, "reads", {table: [tuple(row) for row in seen[table]] for table in tables})
                for table in tables:
                    self.generate.known[table] = [row.k for row in seen[table]]
                if repeat:
                    time.sleep(self.random.uniform(0, 0.5))
                    if (again := select()) != seen:
                        raise Violation(f"the snapshot of {operation.text} changed from {seen} to {again}")
                    self.execute("COMMIT")
                return seen
        except Failed as failure:
            is_late = time.monotonic() - operation.start > 2 * LEASE
            if failure.reason not in READ_ERRORS | self.round.read_errors and not (
                    failure.was_paused or (failure.reason == "NOT_ENOUGH_HISTORY" and is_late)):
                raise Violation(f"{operation.text} failed: {failure}") from None
            self.record(operation, f"failed reads ({failure.reason})", failure)
            return None

    def stream(self, table: str) -> None:
        """Ingests a few transactions, and replays the input once if that fails."""
        source = f"s{next(self.generate.keys) - FIRST_KEY}"
        chunks = [self.generate.new_rows(CHUNK_ROWS) for _ in range(self.random.randint(2, 4))]
        if not self.try_stream(table, source, chunks) and not self.round.over.is_set():
            self.try_stream(table, source, chunks)

    def try_stream(self, table: str, source: str, chunks: list[frozenset[Row]]) -> bool:
        process = self.cluster.start_client(
            self.name, "ingest", f"default.{table}", "--format", "jsonl", "--source", source,
            "--commit-every", str(CHUNK_ROWS), "--batch-size", str(self.random.choice([1, 2, 5])))
        operations = []
        with self.exposed(process, "stream"):
            for number, rows in enumerate(chunks):
                if not process.is_running():
                    break
                change = Change(table, inserted=rows, chunk=(source, number))
                operations.append(self.begin(f"transaction {number} of stream {source} into {table}", [change]))
                self.journal.note(process.name, f"{operations[-1].text} {[tuple(row) for row in sorted(rows)]}")
                process.send(json_lines(rows))
                time.sleep(self.random.uniform(0, 0.06))
            return self.finish_ingest(process, operations)

    def finish_ingest(self, process: Process, operations: list[Operation]) -> bool:
        process.input.close()
        output = process.output.read()
        succeeded = process.finish() == 0
        failure = "" if succeeded else Failed(process, output)
        for operation in operations:
            self.record(operation, "commits" if succeeded else "unknown outcomes", failure)
        return succeeded

    def compact(self) -> None:
        table = self.random.choice(TABLES)
        kind = self.random.choice(["minor", "major", "rebalance"] if table in ("flat", "parted") else ["minor", "major"])
        buckets = ["--buckets", str(self.random.randint(1, 3))] if kind == "rebalance" else []
        self.cluster.try_ctl("compact", f"default.{table}", "--type", kind, *buckets)
