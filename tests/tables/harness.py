"""A daemon on a temporary directory, and skepctl against it."""

import contextlib
import itertools
import json
import os
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

SKEPCTL = os.environ["SKEPCTL"]
FIXTURES = Path(os.environ.get("SKEP_FIXTURES", Path(__file__).parents[3] / "shared/fixtures"))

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


def json_lines(rows):
    return "".join(json.dumps(row) + "\n" for row in rows)


def canonical(rows):
    return sorted(json.dumps(row, sort_keys=True) for row in rows)


def wait_for(condition, what):
    deadline = time.monotonic() + 60
    while True:
        # A listing fails if the daemon removes a directory meanwhile.
        with contextlib.suppress(FileNotFoundError):
            if condition():
                return
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.02)


class DaemonTest(unittest.TestCase):
    """One daemon per class; each test makes its own tables."""

    maxDiff = None
    home: Path
    env: dict
    daemon: subprocess.Popen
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
        return [os.environ["SKEPD"], "--server.listen", cls.env["SKEP_ENDPOINT"], "--store.path",
                cls.home / "store/skep.db", "--warehouse.roots", cls.home / "warehouse", "--store.reserve", "1MiB",
                "--initiator.enabled", "false", "--cleaner.interval", "50ms", *cls.daemon_options]

    @classmethod
    def start_daemon(cls):
        with open(cls.home / "log", "a") as log:
            cls.daemon = subprocess.Popen(cls.skepd_command(), stdout=log, stderr=log)
        wait_for(lambda: (cls.home / "socket").exists() and cls.try_ctl("status").returncode == 0, "skepd")

    @classmethod
    def stop_daemon(cls):
        cls.daemon.terminate()
        assert cls.daemon.wait() == 0, (cls.home / "log").read_text()[-4000:]

    @classmethod
    def try_ctl(cls, *args, stdin=""):
        return subprocess.run([SKEPCTL, *map(str, args)], input=stdin, env=cls.env, cwd=cls.home, timeout=120,
                              capture_output=True, encoding="utf-8", check=False)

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

    def compact(self, table, kind):
        """Compacts, and waits for the cleaner."""
        self.ctl("compact", table, "--type", kind, "--wait")
        wait_for(lambda: "READY_FOR_CLEANING" not in self.ctl("show", "compactions", table, "--json"), "the cleaner")

    def fixture(self, name):
        if not FIXTURES.is_dir():
            print("[  SKIPPED ] no fixtures: set SKEP_FIXTURES")
            self.skipTest("no fixtures")
        return FIXTURES / name
