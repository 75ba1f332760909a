"""A process that holds the transactions of one Spark driver, and ends with it.

Spark runs each step of a Python data source in a process of its own, so none of them can keep a transaction open.
"""

import contextlib
import os
import pickle
import select
import socket
import struct
import subprocess
import sys
import threading
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from skep import _native
from skep._errors import AccessDeniedError, ConflictError, Error
from skep._session import Session, connect
from skep._transaction import Transaction

_SHARED_PIN_SECONDS = 60


def call(method: str, *arguments: object) -> Any:
    """Runs a method of `_Keeper` in the keeper of this process's driver, which is started if necessary."""
    driver = _driver_pid()
    with socket.socket(socket.AF_UNIX) as connection:
        if connection.connect_ex(_address(driver)) != 0:
            _start(driver)
            connection.connect(_address(driver))
        _send(connection, (method, arguments))
        try:
            result = _receive(connection)
        except (EOFError, ConnectionError):
            raise Error("the process that holds Spark's transactions was killed; see whether the job has written") from None
    if isinstance(result, Exception):
        raise result
    return result


@dataclass
class _Pin:
    txn: Transaction
    began: float
    until: float


@dataclass
class _Write:
    session: Session
    table: str
    txn: Transaction
    shared: _native.SharedWrite

    def end(self) -> None:
        self.shared.close()
        self.txn._abort_if_open()


class _Keeper:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._sessions: dict[str, Session] = {}
        self._pins: dict[tuple[str, str], list[_Pin]] = {}  # by endpoint and table, oldest first
        self._writes: dict[str, _Write] = {}

    def pin(self, endpoint: str, table: str, seconds: float) -> None:
        """Keeps the files of the table's present snapshot, and of later ones, from the cleaner."""
        now = time.monotonic()
        with self._lock:
            for pin in self._pins.get((endpoint, table), []):
                if now - pin.began < _SHARED_PIN_SECONDS and pin.txn.state == "open":
                    pin.until = max(pin.until, now + seconds)
                    return
        txn = self._session(endpoint).transaction(read_only=True)
        txn.read(table)
        with self._lock:
            self._pins.setdefault((endpoint, table), []).append(_Pin(txn, now, now + seconds))

    def begin(self, key: str, endpoint: str, table: str, overwrite: bool) -> str:
        """Opens a write in place of any other with this key, and returns the ticket for its tasks."""
        self.abort(key)
        session = self._session(endpoint)
        txn = session.transaction()
        try:
            if overwrite:
                txn.lock(table)
            kind = _native.WriteKind.OVERWRITE if overwrite else _native.WriteKind.INSERT
            write = _Write(session, table, txn, _native.open_shared_write(txn._native, table, kind))
        except BaseException:
            txn._abort_if_open()
            raise
        with self._lock:
            self._writes[key] = write
        return write.shared.ticket()

    def commit(self, key: str, results: list[str], all_partitions: bool, batch: tuple[str, int] | None) -> None:
        """`batch` is a stream's source and the number of its batch, which is dropped if it was committed before."""
        with self._lock:
            write = self._writes.pop(key, None)
        if write is None:
            raise ConflictError("the write's transaction has ended, and no row was written; run the job again")
        try:
            if batch is not None:
                source, number = batch
                with write.session.stream(write.table, source=source) as stream:
                    last = stream.position or ""
                if last and int(last) >= number:
                    return
                _native.move_position(write.txn._native, write.table, source, last, str(number))
            write.shared.finish(results, all_partitions)
            write.txn.commit()
        finally:
            write.end()

    def abort(self, key: str) -> None:
        with self._lock:
            write = self._writes.pop(key, None)
        if write is not None:
            write.end()

    def release_pins(self, now: float) -> None:
        with self._lock:
            ended = [pin for pins in self._pins.values() for pin in pins if pin.until <= now]
            for pins in self._pins.values():
                pins[:] = [pin for pin in pins if pin.until > now]
        for pin in ended:
            with contextlib.suppress(Error):  # its lease ends it then
                pin.txn.commit()

    def close(self) -> None:
        for key in list(self._writes):
            self.abort(key)
        self.release_pins(float("inf"))

    def _session(self, endpoint: str) -> Session:
        with self._lock:
            if endpoint not in self._sessions:
                self._sessions[endpoint] = connect(endpoint, agent="spark")
            return self._sessions[endpoint]


def _driver_pid() -> int:
    """The nearest JVM among this process's ancestors."""
    pid = os.getppid()
    while pid > 0:
        name, _, fields = Path(f"/proc/{pid}/stat").read_text().partition("(")[2].rpartition(")")
        if name == "java":
            return pid
        pid = int(fields.split()[1])
    return os.getppid()


def _address(driver: int) -> str:
    """A name without a file. Containers may share their network, but not their process ids."""
    return f"\0skep-spark-{os.stat('/proc/self/ns/pid').st_ino}-{driver}"


def _check_peer(connection: socket.socket) -> None:
    _, user, _ = struct.unpack("3i", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
    if user != os.geteuid():
        raise AccessDeniedError(f"user {user} has the socket for this Spark driver's transactions")


def _send(connection: socket.socket, message: object) -> None:
    _check_peer(connection)
    connection.sendall(pickle.dumps(message))


def _receive(connection: socket.socket) -> Any:
    _check_peer(connection)
    with connection.makefile("rb") as stream:
        return pickle.load(stream)  # from a process of this user


def _start(driver: int) -> None:
    """Returns when the keeper listens, or has found that another one does."""
    process = subprocess.Popen(
        [sys.executable, "-c", f"from skep._keeper import serve; serve({driver})"],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
        start_new_session=True,  # Spark kills the process groups of its workers
    )
    assert process.stdout is not None
    with process.stdout:
        process.stdout.readline()


def _answer(keeper: _Keeper, connection: socket.socket) -> None:
    with connection, contextlib.suppress(AccessDeniedError, EOFError, ConnectionError):
        method, arguments = _receive(connection)
        try:
            result = getattr(keeper, method)(*arguments)
        except Exception as error:  # noqa: BLE001 - the caller raises it
            result = error
        _send(connection, result)


def serve(driver: int) -> None:
    keeper = _Keeper()
    with socket.socket(socket.AF_UNIX) as listener:
        try:
            listener.bind(_address(driver))
        except OSError:
            time.sleep(0.1)  # until the other keeper listens
            return
        listener.listen()
        driver_ended = os.pidfd_open(driver)
        print(flush=True)
        while driver_ended not in (ready := select.select([listener.fileno(), driver_ended], [], [], 1)[0]):
            if ready:
                threading.Thread(target=_answer, args=(keeper, listener.accept()[0])).start()
            keeper.release_pins(time.monotonic())
    for thread in threading.enumerate():
        if thread is not threading.current_thread():
            thread.join()
    keeper.close()
