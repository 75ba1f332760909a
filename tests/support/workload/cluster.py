"""The processes of a workload, their faults, and the operator who restores a backup."""

import json
import re
import shutil
import signal
import sqlite3
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from tests.support.launcher import PATIENCE, SKEPCTL, SKEPD, command_with, run, wait_for
from tests.support.workload.model import Violation

LEASE = 1.0  # seconds; the shortest txn.timeout
WORKER_LEASE = 30.0  # the shortest compactor.worker_lease


class Journal:
    """The file `history` and the totals of a run. Thread-safe."""

    def __init__(self, path: Path) -> None:
        self.file = path.open("w", buffering=1)
        self.lock = threading.Lock()
        self.counts: Counter[str] = Counter()
        self.failures: list[BaseException] = []

    def note(self, who: str, text: str, count: str = "") -> None:
        with self.lock:
            now = time.time()  # as in skepd's log
            self.file.write(f"{time.strftime('%H:%M:%S', time.gmtime(now))}.{int(now % 1 * 1000):03} {who}: {text}\n")
            if count:
                self.counts[count] += 1

    def kills(self) -> int:
        return sum(self.counts[f"{role} kills"] for role in ("daemon", "worker", "client"))

    def spawn(self, work: Callable[[], object]) -> threading.Thread:
        """Starts a thread whose exception fails the run."""
        def guarded() -> None:
            try:
                work()
            except Exception as error:  # noqa: BLE001
                self.failures.append(error)

        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        return thread


class Process:
    """A child with pipes to its input and from both of its outputs."""

    def __init__(self, journal: Journal, role: str, name: str, command: list[str]) -> None:
        self.journal, self.role = journal, role
        self.child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                      bufsize=0)
        assert self.child.stdin and self.child.stdout
        self.input = self.child.stdin
        self.output = open(self.child.stdout.fileno(), errors="replace", closefd=False)  # noqa: SIM115
        self.name = f"{name}[{self.child.pid}]"
        self.lock = threading.Lock()
        self.pauses = 0
        self.was_paused = False
        self.was_killed = False

    def is_running(self) -> bool:
        return not self.was_killed and self.child.poll() is None

    def send(self, text: str) -> None:
        try:
            self.input.write(text.encode())
        except BrokenPipeError:
            pass  # the reader of its output finds out

    def kill(self, counted: bool = True) -> None:
        with self.lock:
            if self.is_running():
                self.was_killed = True
                self.child.kill()
                if counted:
                    self.journal.note(self.name, "kill -9", f"{self.role} kills")
        self.child.wait()

    def stop(self) -> None:
        with self.lock:
            self.pauses += 1
            self.was_paused = True
            self.child.send_signal(signal.SIGSTOP)
        self.journal.note(self.name, "SIGSTOP", f"{self.role} pauses")

    def resume(self) -> None:
        with self.lock:
            self.pauses -= 1
            if self.pauses == 0:
                self.child.send_signal(signal.SIGCONT)
                self.journal.note(self.name, "SIGCONT")

    def pause(self, seconds: float) -> None:
        self.stop()
        time.sleep(seconds)
        self.resume()

    def finish(self) -> int:
        """Waits for the end of the process, and closes its pipes."""
        code = self.child.wait()
        with self.child:
            self.output.close()
        return code


class Server(Process):
    """A daemon or a worker, whose log goes to a file and can trigger a fault."""

    def __init__(self, journal: Journal, role: str, name: str, command: list[str], log: Path) -> None:
        super().__init__(journal, role, name, command)
        self.command = command
        self.ready = threading.Event()
        self.trigger: tuple[str, Callable[[], None]] | None = None
        self.reader = journal.spawn(lambda: self.follow(log))

    def follow(self, log: Path) -> None:
        with log.open("a", buffering=1) as file:
            for line in self.output:
                if (trigger := self.trigger) and re.search(trigger[0], line):
                    trigger[1]()
                file.write(line)
                if re.search(r" (daemon\.ready|daemon\.standby|worker\.start) ", line):
                    self.ready.set()
                if " compaction.done " in line:
                    self.journal.note(self.name, line.split(maxsplit=2)[2].strip(), "compactions")
        code = self.finish()
        self.ready.set()
        if code == -signal.SIGKILL and not self.was_killed and any("--store.url" in word for word in self.command):
            self.journal.note(self.name, "its lease ended while it removed a file", "daemons killed by their lease")
        elif not self.was_killed:
            raise Violation(f"{self.name} ended by itself with status {code}; see {log}")

    def wait_for_line(self, pattern: str, seconds: float) -> bool:
        logged = threading.Event()
        self.trigger = (pattern, logged.set)
        return logged.wait(seconds)


def parse_ids(text: str) -> set[int]:
    """Parses "5,7-9"."""
    ranges = ([int(bound) for bound in part.split("-")] for part in text.split(","))
    return {number for bounds in ranges for number in range(bounds[0], bounds[-1] + 1)}


def format_ids(ids: set[int]) -> str:
    firsts, lasts = (sorted(number for number in ids if number + step not in ids) for step in (-1, 1))
    return ",".join(f"{first}-{last}" for first, last in zip(firsts, lasts))


class Cluster:
    def __init__(self, home: Path) -> None:
        self.home = home
        self.journal = Journal(home / "history")
        self.store = home / "store"
        self.roots = [home / "warehouse", home / "other-warehouse"]
        for directory in (self.store, *self.roots):
            directory.mkdir()
        self.endpoint = f"unix:{home}/socket"
        self.backup = ""  # the newest
        self.processes: list[Process] = []
        self.lock = threading.Lock()

    @property
    def warehouse(self) -> Path:
        return self.roots[0]

    def close(self) -> None:
        for process in self.running():
            process.kill(counted=False)

    def running(self, role: str = "") -> list[Process]:
        with self.lock:
            self.processes = [process for process in self.processes if process.is_running()]
            return [process for process in self.processes if role in ("", process.role)]

    def add(self, process: Process) -> None:
        with self.lock:
            self.processes.append(process)

    def directory(self, table: str) -> Path:
        return self.warehouse / "default.db" / table

    def has_directory(self, table: str) -> bool:
        return self.directory(table).exists()

    def make_directory(self, location: str) -> None:
        Path(location).mkdir()

    def remove_directory(self, location: str) -> None:
        shutil.rmtree(location, ignore_errors=True)

    def gather_files(self) -> None:
        """Afterwards the warehouse's files are below `home`, where `local_path` says."""

    def local_path(self, location: str) -> Path:
        return Path(location)

    def settings(self, store: Path) -> dict[str, object]:
        return {
            "server.listen": self.endpoint, "store.path": store / "skep.db", "store.reserve": "1MiB",
            "warehouse.roots": ",".join(map(str, self.roots)),
            "backup.directory": self.home / "backup", "backup.keep": 20,
            "txn.timeout": f"{LEASE:.0f}s", "txn.reaper-interval": "1s",
            "initiator.interval": "300ms", "compactor.delta-num-threshold": 4, "compactor.delta-pct-threshold": 6,
            "compactor.workers": 1, "compactor.threads": 1, "compactor.worker-lease": f"{WORKER_LEASE:.0f}s",
            "compactor.failed-threshold": 1000, "compactor.pool-timeout": "1s", "compactor.cluster-after": "100ms",
            "cleaner.interval": "100ms", "cleaner.retry-base": "1s", "cleaner.trash-retention": "0s",
        }

    def skepd(self, store: Path) -> list[str]:
        return command_with(self.settings(store))

    def start_daemon(self) -> None:
        self.daemon = Server(self.journal, "daemon", "daemon", self.skepd(self.store), self.home / "daemon.log")
        self.add(self.daemon)
        if not self.daemon.ready.wait(PATIENCE) or not self.daemon.is_running():
            raise Violation(f"the daemon did not start; see {self.home / 'daemon.log'}")

    def start_worker(self, name: str) -> Server:
        command = [SKEPD, "worker", "--server", self.endpoint, "--name", name, "--pool", "remote",
                   "--compactor.workers=1", "--compactor.threads=1"]
        worker = Server(self.journal, "worker", name, command, self.home / "worker.log")
        self.add(worker)
        return worker

    def skepctl(self, *arguments: str) -> list[str]:
        return [SKEPCTL, "--endpoint", self.endpoint, *arguments]

    def start_client(self, name: str, *arguments: str) -> Process:
        client = Process(self.journal, "client", name, self.skepctl(*arguments, "--timeout", "60s"))
        self.add(client)
        return client

    def try_ctl(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        done = run(self.skepctl(*arguments))
        self.journal.note("operator", f"{' '.join(arguments)} -> {done.returncode} {done.stderr.strip()}")
        return done

    def back_up(self) -> bool:
        done = self.try_ctl("backup", "--json")
        if done.returncode == 0:
            self.backup = json.loads(done.stdout)["path"]
        return done.returncode == 0

    def await_archive(self) -> None:
        def status() -> dict:
            return json.loads(self.try_ctl("status", "--json").stdout)

        seq = int(status()["commitSeq"])
        wait_for(lambda: int(status().get("archive", {}).get("commitSeq", 0)) >= seq, "the archive")

    def end_client_transactions(self) -> None:
        """Afterwards no commit of a dead client can take effect."""
        def none_left() -> bool:
            listed = self.try_ctl("show", "transactions", "-o", "jsonl")
            ids = [txn["txnId"] for txn in map(json.loads, listed.stdout.splitlines())
                   if txn["state"].endswith("OPEN") and "COMPACTION" not in txn["type"]]
            return listed.returncode == 0 and (
                not ids or self.try_ctl("abort", "transactions", *ids, "--yes").returncode == 0)

        wait_for(none_left, "the end of all transactions")

    def restore(self, lose_store: bool) -> None:
        """Restores as an operator would who knows what committed, but says so only when asked."""
        backup = self.backup
        for old in (self.home / "crashed-store", *self.store.glob("skep.db-replaced-*")):
            shutil.rmtree(old, ignore_errors=True)
        crashed = shutil.copytree(self.store, self.home / "crashed-store")
        if lose_store:
            shutil.rmtree(self.store)
            self.store.mkdir()
        command = [*self.skepd(self.store), "restore", backup]
        done = run(command)
        if done.returncode != 0 and "--committed or --aborted" in done.stderr:
            self.journal.note("operator", done.stderr)
            done = run(command + self.answer(done.stderr, crashed))
        self.journal.note("operator", f"restore {backup}\n{done.stdout}{done.stderr}",
                          "restores without the store" if lose_store else "restores")
        if done.returncode != 0:
            raise Violation(f"the restore failed: {done.stderr}")
        for missing in re.findall(r"(\S+) is missing; if the partition was dropped", done.stdout):
            self.make_directory(missing)
        for left in re.findall(r"was dropped; (\S+) is not purged", done.stdout):
            self.remove_directory(left)
        (self.store / "skep.db-restored").unlink()

    def answer(self, questions: str, crashed: Path) -> list[str]:
        checked = run([*self.skepd(crashed), "--check-store=deep"])  # applies the log
        if checked.returncode != 0:
            raise Violation(f"the store is damaged after a kill: {checked.stdout}{checked.stderr}")
        answers = []
        with closing(sqlite3.connect(crashed / "skep.db")) as store:
            for table, txn in re.findall(r"--committed or --aborted default\.(\w+)=v(\d+)", questions):
                unfinished = store.execute(
                    "SELECT 1 FROM aborted_transactions WHERE ?1 BETWEEN first_txn_id AND last_txn_id UNION "
                    "SELECT 1 FROM open_transactions WHERE txn_id = ?1", [int(txn)]).fetchall()
                answers.append(f"{'--aborted' if unfinished else '--committed'}=default.{table}=v{txn}")
            for table, ids in re.findall(r"--committed or --aborted default\.(\w+)=(\d\S*)", questions):
                table_id, next_id = store.execute(
                    "SELECT table_id, next_write_id FROM tables WHERE table_name = ? AND table_id NOT IN "
                    "(SELECT table_id FROM dropped_tables)", [table]).fetchone()
                others = store.execute(
                    "SELECT first_write_id, last_write_id FROM aborted_write_ids WHERE table_id = ?1 UNION "
                    "SELECT write_id, write_id FROM open_write_ids WHERE table_id = ?1", [table_id]).fetchall()
                asked = parse_ids(ids)
                committed = {number for number in asked
                             if number < next_id and not any(first <= number <= last for first, last in others)}
                for flag, answer in (("--committed", committed), ("--aborted", asked - committed)):
                    if answer:
                        answers.append(f"{flag}=default.{table}={format_ids(answer)}")
        self.journal.note("operator", " ".join(answers))
        return answers
