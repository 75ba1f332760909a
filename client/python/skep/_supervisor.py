"""Runs the daemon of a local warehouse for as long as a process uses it. This is a program, which does not import the package.

Its arguments are the path of the users' lock and the daemon's command. Its standard input is the daemon's lock.
"""

import ctypes
import fcntl
import os
import signal
import subprocess
import sys
import time

_PR_SET_PDEATHSIG = 1
_POLL_SECONDS = 0.05
_STOP_SECONDS = 60


def try_lock(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _start(command: list[str]) -> "subprocess.Popen[bytes]":
    supervisor = os.getpid()

    def end_with_supervisor() -> None:
        ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGTERM)
        if os.getppid() != supervisor:
            os._exit(1)

    return subprocess.Popen(command, preexec_fn=end_with_supervisor)  # noqa: PLW1509 (there are no threads)


def _supervise(users: int, command: list[str]) -> None:
    daemon = _start(command)
    while os.fstat(users).st_nlink > 0 and not try_lock(users):
        time.sleep(_POLL_SECONDS)
        if daemon.poll() == -signal.SIGKILL:  # as when memory is short; any other end might only repeat itself
            daemon = _start(command)
        elif daemon.returncode is not None:
            return
    if os.fstat(users).st_nlink == 0:  # the directory was removed, and a clean stop would write to its successor
        daemon.kill()
    daemon.terminate()
    try:
        daemon.wait(_STOP_SECONDS)
    except subprocess.TimeoutExpired:
        daemon.kill()
        daemon.wait()


# It may outlive the process that starts it, which therefore is not to be its parent.
if __name__ == "__main__" and os.fork() == 0:
    _supervise(os.open(sys.argv[1], os.O_RDWR), sys.argv[2:])
