"""Ctrl-C during calls that wait in C++."""

import os
import threading
from collections.abc import Callable
from concurrent.futures import Future, wait
from queue import SimpleQueue
from typing import TypeVar

T = TypeVar("T")

_CANCEL_SECONDS = 2  # a lock wait asks the server at least once a second

# The queues of the threads that have nothing to do. A new thread would start with cold allocators, which slows a small statement.
_idle: list[SimpleQueue[Callable[[], None]]] = []
os.register_at_fork(after_in_child=_idle.clear)


def _serve(jobs: SimpleQueue[Callable[[], None]]) -> None:
    while True:
        jobs.get()()


def _take_thread() -> SimpleQueue[Callable[[], None]]:
    if _idle:
        return _idle.pop()
    jobs: SimpleQueue[Callable[[], None]] = SimpleQueue()
    threading.Thread(target=_serve, args=[jobs], name="skep-wait", daemon=True).start()
    return jobs


def interruptible(call: Callable[[], T], cancel: Callable[[], None], *, until_done: bool = False) -> T:
    """Returns `call()`. If a signal handler raises meanwhile, calls `cancel` and passes the exception on.

    Python runs signal handlers only on the main thread and only between bytecodes, so the call needs another thread.
    With `until_done`, `cancel` is repeated until the call has ended.
    """
    if threading.current_thread() is not threading.main_thread():
        return call()
    outcome: Future[T] = Future()

    def run() -> None:
        try:
            if outcome.set_running_or_notify_cancel():
                outcome.set_result(call())
        except Exception as error:  # noqa: BLE001 - result() raises it in the caller's thread
            outcome.set_exception(error)
        _idle.append(jobs)

    try:
        jobs = _take_thread()
        jobs.put(run)
        return outcome.result()
    finally:
        if not outcome.done():
            has_started = not outcome.cancel()
            cancel()
            while has_started and wait([outcome], 0.05 if until_done else _CANCEL_SECONDS).not_done and until_done:
                cancel()
