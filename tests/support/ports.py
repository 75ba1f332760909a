"""Ports for the servers of tests and benchmarks."""

import os
import socket
from contextlib import suppress


def free_port() -> int:
    """Below the range from which outgoing connections take theirs, since a standby binds its port late."""
    while True:
        port = 10_000 + int.from_bytes(os.urandom(2), "big") % 20_000
        with socket.socket() as probe, suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port
