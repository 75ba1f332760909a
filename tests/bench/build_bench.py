#!/usr/bin/env python3
"""Times builds and tests in new clones of the last commit and of an earlier one.

The figures are CPU time with an empty ccache, and include the downloads of pinned libraries. A shared machine's speed can change
by half within minutes, so two builds take turns of a few seconds. Tests have time limits, and run one after the other.
"""

import argparse
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TURN_SECONDS = 3
COMMANDS = {
    "quickstart": ["deploy/quickstart.sh"],
    "tests": ["tests/run.sh"],
    "portable": ["deploy/package.sh", "--portable"],
    "pip": [sys.executable, "-m", "pip", "install", "--no-deps", "--target", "build/pip", "."],
}
# A file of each large batch, and the suite of its module.
EDITS = {
    "storage/table/scan.cc": "storage_table_test",
    "storage/compact/plan.cc": "storage_compact_test",
    "storage/format/orc/tail.cc": "storage_format_test",
    "storage/format/data_format.cc": "storage_format_test",
    "storage/meta/log/record.cc": "storage_meta_test",
    "server/state/requests.cc": "server_state_test",
    "server/duties/cleaner.cc": "server_duties_test",
    "server/rpc/lock_service.cc": "server_rpc_test",
    "server/daemon/daemon.cc": "server_daemon_test",
    "client/session/lock_wait.cc": "client_session_test",
    "client/kafka/consumer.cc": "client_kafka_iceberg_test",
}


class Clone:
    def __init__(self, directory: Path, commit: str) -> None:
        self.path, self.log, self.commit = directory / commit, directory / f"{commit}.log", commit
        self.env = {"SKEP_FIXTURES": str(ROOT.parent / "shared/fixtures"), **os.environ, "CCACHE_DIR": f"{self.path}.ccache"}
        if not self.path.exists():
            subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, self.path], check=True)
            subprocess.run(["git", "-C", self.path, "checkout", "--quiet", commit], check=True)

    def start(self, command: list[str]) -> None:
        with self.log.open("w") as log:
            self.process = subprocess.Popen(command, cwd=self.path, env=self.env, stdout=log, stderr=log, start_new_session=True)

    def signal(self, name: str) -> None:
        subprocess.run(["pkill", f"-{name}", "--session", str(self.process.pid)], check=False)

    def cpu_seconds(self, options: int = 0) -> float | None:
        """None if the command still runs."""
        pid, status, usage = os.wait4(self.process.pid, options)
        if pid == 0:
            return None
        self.process.returncode = status
        if status != 0:
            print(self.log.read_text()[-4000:])
            sys.exit(f"{self.process.args} failed in {self.path}")
        return usage.ru_utime + usage.ru_stime


def time_in_turns(clones: list[Clone], command: list[str]) -> dict[Clone, float]:
    seconds: dict[Clone, float] = {}
    for clone in clones:
        clone.start(command)
        clone.signal("STOP")
    try:
        while running := [clone for clone in clones if clone not in seconds]:
            for clone in running:
                clone.signal("CONT")
                time.sleep(TURN_SECONDS)
                if len(running) > 1:
                    clone.signal("STOP")
                if (used := clone.cpu_seconds(os.WNOHANG)) is not None:
                    seconds[clone] = used
    finally:
        for clone in clones:
            clone.signal("KILL")
    return seconds


def time_edits(clone: Clone) -> None:
    for file, suite in EDITS.items():
        subprocess.run(["tests/run.sh", suite], cwd=clone.path, env=clone.env, check=True, capture_output=True)
        with (clone.path / file).open("a") as source:
            source.write(f"static_assert({time.time_ns()} > 0);\n")
        start = time.monotonic()
        clone.start(["tests/run.sh", suite])
        clone.cpu_seconds()
        print(f"edit of {file} to the result of {suite}: {time.monotonic() - start:.0f} s by the clock", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("works", nargs="+", choices=[*COMMANDS, "edit"], help="in this order; tests is meant to follow quickstart")
    parser.add_argument("--earlier", metavar="COMMIT", help="without it, only the last commit is timed")
    parser.add_argument("--directory", type=Path, help="keeps the clones there, and uses those of an earlier run")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        clones = [Clone((options.directory or Path(temporary)).resolve(), commit) for commit in ("HEAD", options.earlier) if commit]
        for work in options.works:
            if work == "edit":
                time_edits(clones[0])
                continue
            seconds: dict[Clone, float] = {}
            for group in [[clone] for clone in clones] if work == "tests" else [clones]:
                seconds |= time_in_turns(group, COMMANDS[work])
            ratio = f"; ratio {seconds[clones[0]] / seconds[clones[1]]:.2f}" if options.earlier else ""
            print(f"{work}: {', '.join(f'{clone.commit} {seconds[clone]:.0f} s' for clone in clones)}{ratio}", flush=True)


if __name__ == "__main__":
    main()
