"""Starts skepd as a daemon, a worker or a command. SKEPD and SKEPCTL in the environment name the programs."""

import contextlib
import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any

from tests.support import fork_server

SKEPD, SKEPCTL = os.environ["SKEPD"], os.environ["SKEPCTL"]
PATIENCE = 120.0  # seconds, for anything that must end, on a loaded machine

# `erase` reports the temporary rows of any client with the same TMPDIR, so each test's programs get their own.
_TEMPORARY = tempfile.TemporaryDirectory(prefix="skep-", ignore_cleanup_errors=True)
os.chmod(_TEMPORARY.name, 0o1777)
os.environ["TMPDIR"] = _TEMPORARY.name


def wait_for(condition: Callable[..., object], what: str) -> None:
    deadline = time.monotonic() + PATIENCE
    while True:
        # A listing fails if the daemon removes a directory meanwhile.
        with contextlib.suppress(FileNotFoundError):
            if condition():
                return
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.02)


def command_with(settings: Mapping[str, object]) -> list[str]:
    """The command line of a daemon. A setting whose value is "" keeps its default."""
    return [SKEPD, *(f"--{key}={value}" for key, value in settings.items() if value != "")]


def run(command: Iterable[object], **options: Any) -> subprocess.CompletedProcess[str]:
    """Runs a program to its end, and captures its output."""
    words, env = list(map(str, command)), options.get("env") or os.environ
    if words[0] == SKEPCTL and options.keys() <= {"input", "env", "cwd"} and fork_server.can_run(env):
        return fork_server.run(words, options.get("input") or "", env, options.get("cwd") or ".", PATIENCE)
    return subprocess.run(words, capture_output=True, encoding="utf-8", timeout=PATIENCE, check=False, **options)


class Skepd(subprocess.Popen[bytes]):
    """A running daemon or worker that appends its output to `log`. Leaving a `with` block stops it."""

    def __init__(self, command: Iterable[object], log: Path, **options: Any) -> None:
        self.log = log
        with log.open("a") as file:
            super().__init__(list(map(str, command)), stdout=file, stderr=file, **options)

    def __exit__(self, *_: object) -> None:
        self.stop()

    def end_of_log(self) -> str:
        return self.log.read_text()[-4000:]

    def await_ready(self, is_ready: Callable[[], object]) -> None:
        """Fails at once if the process ends."""
        wait_for(lambda: self.poll() is not None or is_ready(), "the start of skepd")
        assert self.returncode is None, self.end_of_log()

    def stop(self, number: signal.Signals = signal.SIGTERM) -> int:
        """Returns the exit code. A process that does not end is killed, and fails the test."""
        self.send_signal(number)
        try:
            return self.wait(PATIENCE)
        finally:
            self.kill()
