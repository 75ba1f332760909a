"""What the benchmarks of skepctl share."""

import contextlib
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

ROUNDS = 5


@contextlib.contextmanager
def daemon(build: Path, root: str = "") -> Iterator[tuple[list[str], Path]]:
    """Yields the command line of skepctl, and a temporary directory, which by default holds the warehouse."""
    with tempfile.TemporaryDirectory() as name:
        home = Path(name)
        (home / "warehouse").mkdir()
        endpoint = f"unix:{home}/socket"
        with subprocess.Popen(
            [build / "server/daemon/skepd", "--server.listen", endpoint, "--store.path", home / "skep.db",
             "--warehouse.roots", root or home / "warehouse", "--initiator.enabled", "false"],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
        ) as process:
            try:
                yield [str(build / "client/cli/skepctl"), "-e", endpoint], home
            finally:
                process.terminate()


def seconds(work: Callable[[], object]) -> float:
    start = time.perf_counter()
    work()
    return time.perf_counter() - start


def ratio(baseline: list[float], ours: list[float]) -> str:
    """The median and the range of our speed over the baseline's."""
    ratios = sorted(theirs / mine for theirs, mine in zip(baseline, ours, strict=True))
    return f"{statistics.median(ratios):5.2f} ({ratios[0]:.2f}-{ratios[-1]:.2f})"
