"""Acts as a second Unix user. Needs root."""

import ctypes
import os
import pwd
import socket

from tests.support.harness import skip

NOBODY = pwd.getpwnam("nobody")


def need_root():
    if os.geteuid() != 0:
        skip("switching users needs root")


def connect_as_nobody(port, host="127.0.0.1"):
    """The kernel takes a socket's owner from the filesystem user of the thread that makes it."""
    libc = ctypes.CDLL(None)
    libc.setfsuid(NOBODY.pw_uid)
    try:
        connection = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET)
    finally:
        libc.setfsuid(0)
    connection.connect((host, port))
    return connection
