"""Runs a program without loading it anew for each command; programs/fork_server.cc has the protocol.

Each command still has a process of its own, which begins at `main`.
"""

import atexit
import contextlib
import io
import os
import resource
import select
import selectors
import signal
import socket
import struct
import subprocess
import time
from collections import defaultdict
from collections.abc import Mapping, Sequence
from pathlib import Path

LIBRARY = os.environ.get("SKEP_FORK_SERVER")
# These take effect before `main`.
LOADER_VARIABLES = ("LD_", "GLIBC_", "MALLOC_", "MIMALLOC_", "ARROW_")


class ForkServer:
    """Runs one command at a time."""

    def __init__(self, program: str) -> None:
        self.socket, theirs = socket.socketpair()
        with theirs:
            self.process = subprocess.Popen([program], stdin=theirs, stdout=subprocess.DEVNULL,
                                            env={"LD_PRELOAD": str(LIBRARY), "LD_BIND_NOW": "1"})
        atexit.register(self.close)

    def close(self) -> None:
        self.socket.close()
        with contextlib.suppress(subprocess.TimeoutExpired):  # a thread's command may still run
            self.process.wait(1)

    def reply(self) -> int:
        return struct.unpack("i", self.socket.recv(4, socket.MSG_WAITALL))[0]

    def run(self, words: Sequence[str], text: str, timeout: float) -> tuple[int, str, str]:
        pipes = os.pipe(), os.pipe()[::-1], os.pipe()[::-1]
        with open(os.memfd_create("command"), "wb", buffering=0) as file:
            file.write(b"".join(os.fsencode(word) + b"\0" for word in words))
            socket.send_fds(self.socket, [b"."], [*(theirs for theirs, _ in pipes), file.fileno()])
        for theirs, _ in pipes:
            os.close(theirs)
        child = self.reply()
        try:
            output, errors = communicate(*(ours for _, ours in pipes), text.encode(), timeout)
        except BaseException:
            os.kill(child, signal.SIGKILL)
            raise
        return os.waitstatus_to_exitcode(self.reply()), output, errors


def communicate(stdin: int, stdout: int, stderr: int, data: bytes, timeout: float) -> tuple[str, str]:
    """As Popen.communicate with text. Closes the descriptors."""
    deadline, rest = time.monotonic() + timeout, memoryview(data)
    received = {stdout: io.BytesIO(), stderr: io.BytesIO()}
    with selectors.PollSelector() as selector:
        selector.register(stdin, selectors.EVENT_WRITE)
        for stream in received:
            selector.register(stream, selectors.EVENT_READ)
        while selector.get_map():
            if not (ready := selector.select(deadline - time.monotonic())):
                raise TimeoutError
            for key, _ in ready:
                if key.fd in received:
                    goes_on = received[key.fd].write(os.read(key.fd, 1 << 16)) > 0
                else:
                    try:
                        goes_on = len(rest := rest[os.write(stdin, rest[:select.PIPE_BUF]):]) > 0
                    except BrokenPipeError:
                        goes_on = False
                if not goes_on:
                    selector.unregister(key.fd)
                    os.close(key.fd)
    output, errors = (io.TextIOWrapper(io.BytesIO(one.getvalue()), encoding="utf-8").read() for one in received.values())
    return output, errors


def inherited_state() -> tuple[object, ...]:
    """A command gets these from its server, so that must have been started with the same."""
    umask = Path("/proc/self/status").read_text().partition("Umask:")[2].split()[0]
    limits = (resource.RLIMIT_AS, resource.RLIMIT_FSIZE, resource.RLIMIT_NOFILE, resource.RLIMIT_STACK)
    return os.getpid(), os.geteuid(), umask, frozenset(os.sched_getaffinity(0)), *map(resource.getrlimit, limits)


_idle: defaultdict[tuple[object, ...], list[ForkServer]] = defaultdict(list)


def can_run(env: Mapping[str, str]) -> bool:
    return LIBRARY is not None and not any(name.startswith(LOADER_VARIABLES) for name in env)


def run(command: list[str], text: str, env: Mapping[str, str], cwd: object, timeout: float) -> subprocess.CompletedProcess[str]:
    """As subprocess.run. Threads may call it at the same time."""
    idle = _idle[command[0], *inherited_state()]
    try:
        server = idle.pop()
    except IndexError:
        server = ForkServer(command[0])
    words = [os.path.abspath(str(cwd)), str(len(command)), *command, *(f"{name}={value}" for name, value in env.items())]
    try:
        result = server.run(words, text, timeout)
    except TimeoutError:
        raise subprocess.TimeoutExpired(command, timeout) from None
    idle.append(server)
    return subprocess.CompletedProcess(command, *result)
