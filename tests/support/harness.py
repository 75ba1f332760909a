"""A daemon on a temporary directory, and skepctl against it."""

import itertools
import json
import os
import shutil
import tempfile
import unittest
from pathlib import Path

from tests.support.launcher import SKEPCTL, SKEPD, Skepd, run, wait_for
from tests.support.paths import ROOT

FIXTURES = Path(os.environ.get("SKEP_FIXTURES", ROOT.parent / "shared/fixtures"))

# Table options by name.
KINDS = {
    "acid": [],
    "orc": ["--set", "transactional_properties=insert_only"],
    "parquet": ["--format", "parquet"],
    "avro": ["--format", "avro"],
    "jsonl": ["--format", "jsonl"],
    "text": ["--format", "text", "--set", "escape.delim=\\", "--set", "serialization.escape.crlf=true"],
}

# Values that every format can store, as `read` prints them.
ALL_TYPES = (
    "k int, b boolean, t tinyint, sm smallint, l bigint, f float, d double, dc decimal(20,4), s string, "
    "v varchar(5), c char(3), dt date, ts timestamp, a array<int>, m map<string,double>, "
    "st struct<x:int,y:array<string>,z:timestamp>"
)
ALL_VALUES: list = [
    {"k": 1, "b": True, "t": -128, "sm": 32767, "l": -(2**63), "f": 0.1, "d": 1e300, "dc": "-1234567890123456.7891",
     "s": 'é "q"\n\\ \x01,', "v": "ñandú", "c": "a  ", "dt": "0001-01-01", "ts": "9999-12-31 23:59:59.999",
     "a": [1, None, 3], "m": {"p": 1.5, "q": None}, "st": {"x": 1, "y": ["u", "w"], "z": "2024-02-29 01:02:03.5"}},
    {"k": 2, "b": False, "t": 0, "sm": -1, "l": 2**63 - 1, "f": "NaN", "d": -2.5e-7, "dc": "0", "s": "", "v": "x",
     "c": "abc", "dt": "2024-02-29", "ts": "1000-01-01 12:00:00", "a": [], "m": {},
     "st": {"x": None, "y": None, "z": None}},
]
ALL_VALUES.append({**dict.fromkeys(ALL_VALUES[0]), "k": 3})


def only_if(applies):
    """Leaves out a test or class that makes no sense in this configuration. CI fails on one that is skipped."""
    return lambda test: test if applies else None


def skip(reason):
    """Skips the test, and prints why for tests/skipped.sh."""
    print(f"[  SKIPPED ] {reason}", flush=True)
    raise unittest.SkipTest(reason)


def times_out(try_ctl, message, *args):
    """Checks that a command waits until its --timeout and then fails with `message`.

    The timeout also limits the command's earlier calls, so on a slow machine a longer one is tried.
    """
    for timeout in ("300ms", "3s", "20s"):
        done = try_ctl(*args, "--timeout", timeout)
        assert done.returncode != 0, f"{args} did not wait"
        if message in done.stderr:
            return done
    raise AssertionError(f"{message!r} is not in {done.stderr!r}")


def json_lines(rows):
    return "".join(json.dumps(row) + "\n" for row in rows)


def canonical(rows):
    return sorted(json.dumps(row, sort_keys=True) for row in rows)


class DaemonTest(unittest.TestCase):
    """One daemon per class; each test makes its own tables."""

    maxDiff = None
    home: Path
    env: dict
    daemon: Skepd
    quick_settings: tuple = ("--store.reserve", "1MiB", "--initiator.enabled", "false", "--cleaner.interval", "50ms")
    daemon_options: tuple = ()
    names = itertools.count()

    @classmethod
    def setUpClass(cls):
        cls.home = Path(tempfile.mkdtemp(prefix="skep-")).resolve()
        cls.addClassCleanup(shutil.rmtree, cls.home)
        for name in ("store", "warehouse"):
            (cls.home / name).mkdir()
        cls.env = {**os.environ, "SKEP_ENDPOINT": f"unix:{cls.home}/socket"}
        cls.addClassCleanup(cls.stop_daemon)
        cls.start_daemon()

    @classmethod
    def skepd_command(cls):
        return [SKEPD, "--server.listen", cls.env["SKEP_ENDPOINT"], "--store.path",
                cls.home / "store/skep.db", "--warehouse.roots", cls.home / "warehouse", *cls.quick_settings, *cls.daemon_options]

    @classmethod
    def start_daemon(cls):
        """Afterwards the log has the ports of this start. The socket answers before that."""
        log = cls.home / "log"
        earlier = log.stat().st_size if log.exists() else 0
        cls.daemon = Skepd(cls.skepd_command(), log)
        cls.daemon.await_ready(lambda: b"daemon.ready" in log.read_bytes()[earlier:])

    @classmethod
    def stop_daemon(cls):
        assert cls.daemon.stop() == 0, cls.daemon.end_of_log()

    def start_remote_worker(self, *options, server=None, **popen):
        """Starts a compaction worker for the rest of the test."""
        command = [SKEPD, "worker", "--server", server or self.env["SKEP_ENDPOINT"], *options]
        return self.enterContext(Skepd(command, self.home / "worker.log", **popen))

    @classmethod
    def try_ctl(cls, *args, stdin=""):
        return run([SKEPCTL, *args], input=stdin, env=cls.env, cwd=cls.home)

    def ctl(self, *args, stdin=""):
        done = self.try_ctl(*args, stdin=stdin)
        self.assertEqual(done.returncode, 0, f"{args}: {done.stderr}{done.stdout}")
        return done.stdout

    def fails(self, message, *args, stdin=""):
        done = self.try_ctl(*args, stdin=stdin)
        self.assertIn(done.returncode, (1, 2, 3, 4, 8), f"{args}: {done.stderr}")
        self.assertIn(message, done.stderr + done.stdout)
        return done.stderr

    def new_name(self):
        return f"d.t{next(self.names)}"

    def create(self, columns, *options):
        table = self.new_name()
        self.ctl("create", "table", table, "--columns", columns, *options)
        return table

    def file(self, content, suffix=""):
        path = self.home / f"input{next(self.names)}{suffix}"
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        return path

    def insert(self, table, rows, *options):
        self.ctl("ingest", table, *options, stdin=json_lines(rows))

    def read(self, table, *options):
        return [json.loads(line) for line in self.ctl("read", table, "-o", "jsonl", *options).split("\n") if line]

    def assert_rows(self, table, rows, *options):
        self.assertEqual(canonical(self.read(table, *options)), canonical(rows))

    def location(self, table):
        return self.home / "warehouse/d.db" / table.split(".")[1]

    def data_files(self, directory):
        # Unlike rglob, os.walk passes over a directory that the cleaner has just removed.
        paths = (Path(parent, name).relative_to(directory) for parent, _, names in os.walk(directory) for name in names)
        return sorted(str(path) for path in paths if not any(part[0] in "._" for part in path.parts))

    def compact(self, table, kind, *options):
        """Compacts, and waits for the cleaner."""
        self.ctl("compact", table, "--type", kind, "--wait", *options)
        wait_for(lambda: "READY_FOR_CLEANING" not in self.ctl("show", "compactions", table, "--json"), "the cleaner")

    def fixture(self, name):
        if not (FIXTURES / "hive-written").is_dir():
            skip("no fixtures")
        return FIXTURES / name

    @staticmethod
    def writable_copy(source, target, **options):
        shutil.copytree(source, target, **options)
        for path in [target, *target.rglob("*")]:
            path.chmod(path.stat().st_mode | 0o200)
        return target
