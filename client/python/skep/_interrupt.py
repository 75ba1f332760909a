"""Ctrl-C during calls that wait in C++."""

import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import TypeVar

T = TypeVar("T")

_CANCEL_SECONDS = 2  # a lock wait asks the server at least once a second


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
            outcome.set_result(call())
        except Exception as error:  # noqa: BLE001 - result() raises it in the caller's thread
            outcome.set_exception(error)

    thread = threading.Thread(target=run, name="skep-wait", daemon=True)
    try:
        thread.start()
        return outcome.result()
    finally:
        if not outcome.done():
            cancel()
            while until_done and thread.is_alive():
                thread.join(0.05)
                cancel()
            thread.join(_CANCEL_SECONDS)
