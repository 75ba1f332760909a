"""Stands between a client and a server on loopback, counts the requests and delays each."""

import contextlib
import re
import socket
import socketserver
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any
from urllib.parse import urlsplit

CLOUD_DELAY_MS = 20
REQUEST_LINE = re.compile(rb"(GET|HEAD|PUT|POST|DELETE) /")


class DelayingProxy(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, url: str) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.target = "127.0.0.1", urlsplit(url).port or 80
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.delay = 0.0
        self.requests: list[bytes] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: Any, _address: Any) -> None:
        with socket.create_connection(self.target) as server:
            threading.Thread(target=self.relay, args=(server, request), daemon=True).start()
            self.relay(request, server)

    def relay(self, source: socket.socket, target: socket.socket) -> None:
        buffer = memoryview(bytearray(256 << 10))
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while size := source.recv_into(buffer):
                if line := REQUEST_LINE.match(buffer[:size]):
                    self.requests.append(line[1])
                    time.sleep(self.delay)
                target.sendall(buffer[:size])
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def count(self, work: Callable[[], object]) -> int:
        self.requests.clear()
        work()
        return len(self.requests)


@contextlib.contextmanager
def distant_url(url: str) -> Iterator[str]:
    """Runs a proxy in a process of its own, because pyarrow makes some requests with the interpreter's lock held."""
    with subprocess.Popen([sys.executable, __file__, url], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        yield "http://" + process.stdout.readline().strip()


if __name__ == "__main__":
    proxy = DelayingProxy(sys.argv[1])
    proxy.delay = CLOUD_DELAY_MS / 1000
    print(proxy.address, flush=True)
    sys.stdin.read()
