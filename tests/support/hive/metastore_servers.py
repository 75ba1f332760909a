"""Apache Hive's metastore, and a Thrift server in front of any metastore."""

import contextlib
import os
import select
import shlex
import shutil
import socket
import socketserver
import ssl
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from hive_setup import Setup
from hive_setup.ttypes import NewTable
from thrift.protocol.TBinaryProtocol import TBinaryProtocol
from thrift.Thrift import TApplicationException
from thrift.transport.TSocket import TSocket
from thrift.transport.TTransport import TBufferedTransport, TTransportException

from tests.support.paths import SERVERS

HIVESERVER_CAPABILITIES = ["EXTWRITE", "EXTREAD", "HIVEBUCKET2", "HIVEFULLACIDREAD", "HIVEFULLACIDWRITE", "HIVECACHEINVALIDATE",
                           "HIVEMANAGESTATS", "HIVEMANAGEDINSERTWRITE", "HIVEMANAGEDINSERTREAD", "HIVESQL", "HIVEMQT", "HIVEONLYMQTWRITE"]


@contextlib.contextmanager
def running(name: str, options: str = "", env: dict[str, str] | None = None) -> Iterator[dict[str, str]]:
    """Starts a server of servers.sh and yields its variables."""
    # A TemporaryDirectory would remove itself at exit, with the pid file, before the server is stopped.
    state = tempfile.mkdtemp(prefix="skep-")
    env = {**os.environ, **(env or {}), "SKEP_SERVER_STATE": state, "SKEP_METASTORE_WITH": options}
    try:
        text = subprocess.run([SERVERS, "start", name], env=env, stdout=subprocess.PIPE, text=True, check=True).stdout
        yield dict(word.split("=", 1) for word in shlex.split(text) if word != "export")
    finally:
        subprocess.run([SERVERS, "stop", name], env=env, check=True)
        shutil.rmtree(state)


def make_certificate(path: Path, key: str = "ed25519") -> Path:
    """Self-signed, for localhost. Its key is in PATH.key."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", key, "-noenc", "-subj", "/CN=localhost", "-addext",
                    "subjectAltName=DNS:localhost", "-keyout", f"{path}.key", "-out", path], check=True, capture_output=True)
    return path


def protocol_of(connection: socket.socket) -> Any:
    transport = TSocket()
    transport.setHandle(connection)
    return TBinaryProtocol(TBufferedTransport(transport))


class Serialized:
    """Lets several threads share a client or the mock."""

    def __init__(self, target: Any) -> None:
        self.target, self.mutex = target, threading.Lock()

    def __getattr__(self, method: str) -> Callable[..., Any]:
        def call(*arguments: Any) -> Any:
            with self.mutex:
                return getattr(self.target, method)(*arguments)
        return call


@contextlib.contextmanager
def connected(uri: str) -> Iterator[Any]:
    with socket.create_connection(("127.0.0.1", int(uri.rsplit(":", 1)[1]))) as connection:
        yield Serialized(Setup.Client(protocol_of(connection)))


def create_table(client: Any, table: Any) -> None:
    """As HiveServer2 does. Hive 4 creates a transactional table only for a client that says it can write one."""
    try:
        client.create_table_req(NewTable(table, HIVESERVER_CAPABILITIES))
    except TApplicationException as error:
        if error.type != TApplicationException.UNKNOWN_METHOD:
            raise
        client.create_table(table)  # Hive 3


def disconnect() -> None:
    """As a hook of Proxy: closes the connection instead of going on."""
    raise TTransportException(TTransportException.END_OF_FILE, "closed by the test")


class Relay(socketserver.ThreadingTCPServer):
    """Passes connections on to `port`. While it `is_cut`, it ends each one that sends anything."""

    daemon_threads = True

    def __init__(self, port: int = 0) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.port, self.is_cut = port, False

    def passes(self, _data: bytes) -> bool:
        return not self.is_cut

    def finish_request(self, request: Any, client_address: Any) -> None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as server:
            while (data := (source := select.select([request, server], [], [])[0][0]).recv(1 << 16)) and self.passes(data):
                (server if source is request else request).sendall(data)


class Proxy(socketserver.ThreadingTCPServer):
    """Serves `backend` on loopback. A hook in `before` or `after` runs once, around the next call of its method."""

    daemon_threads = True

    def __init__(self, backend: Any, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.backend, self.tls = backend, tls
        self.before: dict[str, Callable[[], object]] = {}
        self.after: dict[str, Callable[[], object]] = {}
        self.calls: list[tuple[str, tuple[Any, ...]]] = []
        self.uri = f"thrift://localhost:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=(0.01,)).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def arguments(self, method: str) -> list[tuple[Any, ...]]:
        return [arguments for name, arguments in self.calls if name == method]

    def finish_request(self, request: Any, client_address: Any) -> None:
        with (contextlib.suppress(TTransportException, OSError),
              self.tls.wrap_socket(request, server_side=True) if self.tls else request as connection):
            protocol, processor = protocol_of(connection), Setup.Processor(self)
            while True:
                processor.process(protocol, protocol)

    def set_ugi(self, _user: str, groups: list[str]) -> list[str]:
        return groups  # the backend's connection is shared, and takes this call only once

    def __getattr__(self, method: str) -> Callable[..., Any]:
        def call(*arguments: Any) -> Any:
            self.before.pop(method, lambda: None)()
            result = getattr(self.backend, method)(*arguments)
            self.calls.append((method, arguments))
            self.after.pop(method, lambda: None)()
            return result
        return call
