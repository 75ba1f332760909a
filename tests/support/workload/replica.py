"""Keeps a replica of the tables under kills, and turns its states into reads that the model must explain."""

import re
import time
from random import Random

from tests.support.launcher import wait_for
from tests.support.workload.cluster import Cluster
from tests.support.workload.model import Operation, Row, Violation
from tests.support.workload.sql_client import READ_ERRORS, Client, Failed, Round
from tests.support.workload.statements import TABLES, Generator

# Beside those of a reader of the source.
REPLICATION_ERRORS = {"NOT_ENOUGH_HISTORY", "WRITE_CONFLICT", "NO_SUCH_TXN"}


class Replica:
    def __init__(self, source: Cluster, generator: Generator, random: Random) -> None:
        self.source, self.random, self.journal = source, random, source.journal
        (source.home / "replica").mkdir()
        self.cluster = Cluster(source.home / "replica")
        self.cluster.start_daemon()
        self.reader = Client("replica reader", self.cluster, generator, None)
        self.seen: dict[str, list[Row]] = {}
        self.unseen_since = time.monotonic()  # no state that is still to appear is older

    def close(self) -> None:
        self.reader.close()
        self.cluster.close()
        self.cluster.journal.file.close()

    def run(self, current: Round) -> None:
        while not current.over.is_set():
            self.replicate(current, with_faults=True)
            current.over.wait(self.random.uniform(0, 1))

    def replicate(self, current: Round, with_faults: bool = False) -> bool:
        start = time.monotonic()
        process = self.source.start_client("replicate", "replicate", "default.*", "--to", self.cluster.endpoint)
        fault = self.random.choice(["replication", "daemon", "", "", ""]) if with_faults else ""
        strike = start + self.random.uniform(0, 0.5)
        while process.is_running():
            self.read(current)
            if fault and time.monotonic() > strike:
                self.journal.note("replica", f"kills its {fault}", f"replica {fault} kills")
                (process if fault == "replication" else self.cluster.daemon).kill(counted=False)
                if fault == "daemon":
                    self.cluster.start_daemon()
                fault = ""
            time.sleep(0.05)
        output = process.output.read()
        self.journal.note(process.name, output.strip())
        if process.child.wait() != 0:
            self.judge(Failed(process, output), current)
            return False
        process.finish()
        wait_for(lambda: self.read(current, start), "a read of the replica")
        self.unseen_since = time.monotonic()
        return True

    def judge(self, failure: Failed, current: Round) -> None:
        if ahead := re.search(r"cannot replicate (.*): the source has been restored", str(failure)):
            for table in ahead[1].split(", "):
                self.cluster.try_ctl("sql", f"DROP TABLE {table}")
                self.seen.pop(table.removeprefix("default."), None)
        elif failure.reason not in READ_ERRORS | REPLICATION_ERRORS | current.read_errors and not failure.was_paused:
            raise Violation(f"the replication failed: {failure}")

    def read(self, current: Round, replicated_at: float | None = None) -> bool:
        """A state must be the last one, or one that the source has had since. After a replication, one during it."""
        try:
            self.reader.connect()
            self.reader.execute("START TRANSACTION READ ONLY")
            tables = [name for row in self.reader.execute("SHOW TABLES") for name in row.values() if name in TABLES]
            seen = {table: sorted(Row(**row) for row in self.reader.execute(f"SELECT k, v, p FROM {table}")) for table in tables}
            self.reader.execute("COMMIT")
        except Failed as failure:
            if failure.reason in READ_ERRORS | {"NOT_ENOUGH_HISTORY"}:
                return False
            raise Violation(f"a read of the replica failed: {failure}") from None
        if replicated_at or not seen.items() <= self.seen.items():
            operation = Operation(f"the replica at {time.time():.3f}", replicated_at or self.unseen_since, time.monotonic(), seen=seen)
            current.history.append(operation)
            self.journal.note("replica", f"{operation.text}: {seen}", "states of the replica")
            self.seen = seen
        return True

    def audit(self, current: Round) -> None:
        """Nobody may write meanwhile. A sort may still change the row ids, which the next replication follows."""
        def has_same_row_ids() -> bool:
            reads = (site.try_ctl("read", "default.parted", "--row-ids", "-o", "csv") for site in (self.source, self.cluster))
            (source, source_rows), (copy, copy_rows) = ((done.returncode, sorted(done.stdout.splitlines())) for done in reads)
            return source == copy == 0 and source_rows == copy_rows

        wait_for(lambda: self.replicate(current) and self.seen.keys() == set(TABLES) and has_same_row_ids(), "a replication")
