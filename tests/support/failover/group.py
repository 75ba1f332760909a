"""Two daemons on one PostgreSQL, and clients that know both."""

import json
import os
import shutil
import signal
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from tests.support.failover.postgres_server import Postgres
from tests.support.launcher import SKEPCTL, Skepd, command_with, run, wait_for
from tests.support.ports import free_port

LEASE = 2  # seconds


class Daemon:
    def __init__(self, home: Path, name: str, host: str = "127.0.0.1") -> None:
        self.name, self.home = name, home / name
        self.home.mkdir()
        self.endpoint, self.monitor = f"{host}:{free_port()}", f"127.0.0.1:{free_port()}"
        self.settings: dict[str, object] = {
            "server.name": name, "server.listen": self.endpoint, "monitor.listen": self.monitor,
            "store.path": self.home / "skep.db", "store.lease": f"{LEASE}s", "warehouse.roots": home / "warehouse",
            "initiator.enabled": "false", "cleaner.interval": "100ms"}
        self.process: Skepd | None = None

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return run([*command_with(self.settings), *arguments])

    def start(self) -> None:
        self.process = Skepd(command_with(self.settings), self.home / "log")
        self.process.await_ready(lambda: self.get("/livez")[0] == 200)

    def exit_code(self) -> int | None:
        return self.process.poll() if self.process else 0

    def send(self, number: signal.Signals) -> None:
        assert self.process
        self.process.send_signal(number)
        if number == signal.SIGSTOP:  # its threads run on until one of them has taken the signal
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def stop(self, number: signal.Signals = signal.SIGTERM) -> None:
        if self.process:
            self.process.stop(number)

    def log(self) -> str:
        return (self.home / "log").read_text()

    def get(self, path: str) -> tuple[int, str]:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(f"http://{self.monitor}{path}", timeout=30) as reply:
                return reply.status, reply.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read().decode()
        except OSError:
            return 0, ""

    def is_active(self) -> bool:
        return self.get("/readyz")[0] == 200

    def is_standby(self) -> bool:
        return self.get("/readyz") == (503, "standby\n")


class GroupTest(unittest.TestCase):
    def setUp(self) -> None:
        self.home = Path(tempfile.mkdtemp(prefix="skep-failover-")).resolve()
        self.addCleanup(shutil.rmtree, self.home)
        (self.home / "warehouse").mkdir()
        self.postgres = self.add_postgres()
        self.a, self.b = self.daemons = self.make_daemons()
        self.configure({"store.url": self.postgres.url()})
        self.flags: list[str] = []
        self.addCleanup(self.stop_and_check_logs)

    def make_daemons(self) -> list[Daemon]:
        return [Daemon(self.home, "a"), Daemon(self.home, "b")]

    def stop_and_check_logs(self) -> None:
        for daemon in self.daemons:
            daemon.stop(signal.SIGKILL)
            self.assertNotIn("Sanitizer", daemon.log() if daemon.process else "")

    def add_postgres(self, primary: Postgres | None = None) -> Postgres:
        server = Postgres(primary=primary)
        self.addCleanup(server.close)
        return server

    def configure(self, settings: dict[str, object]) -> None:
        for daemon in self.daemons:
            daemon.settings.update(settings)

    def start(self) -> None:
        """Leaves `a` active, with the table t and its row 1."""
        self.a.start()
        wait_for(self.a.is_active, "the first daemon")
        self.b.start()
        self.sql("CREATE TABLE t (k int); INSERT INTO t VALUES (1)")
        self.await_standby()

    def await_standby(self) -> None:
        def has_followed() -> bool:
            return any(peer.get("running") and int(peer.get("commitSeq", 0)) >= seq
                       for peer in self.status()["failover"].get("peers", []))

        seq = int(self.status()["commitSeq"])
        wait_for(has_followed, "a standby that has caught up")

    @property
    def endpoints(self) -> str:
        return ",".join(daemon.endpoint for daemon in self.daemons)

    def skepctl(self, *arguments: str) -> list[str]:
        return [SKEPCTL, "--endpoint", self.endpoints, *self.flags, *arguments]

    def try_ctl(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return run(self.skepctl(*arguments))

    def ctl(self, *arguments: str) -> str:
        done = self.try_ctl(*arguments, "--timeout", "60s")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def sql(self, script: str) -> list[str]:
        return self.ctl("sql", "-o", "hive", script).split()

    def rows(self) -> list[int]:
        return sorted(map(int, self.sql("SELECT k FROM t")))

    def status(self) -> dict:
        return json.loads(self.ctl("status", "--json"))

    def spawn(self, command: list[str]) -> subprocess.Popen[str]:
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def session(self) -> subprocess.Popen[str]:
        return self.spawn(self.skepctl("sql", "-o", "hive", "--timing", "--timeout", "60s"))

    def send(self, session: subprocess.Popen[str], statement: str) -> None:
        assert session.stdin
        session.stdin.write(statement + ";\n")
        session.stdin.flush()

    def await_reply(self, session: subprocess.Popen[str]) -> None:
        lines = ""
        for line in session.stdout or ():
            if line.startswith("Time: "):
                return
            lines += line
        self.fail(lines)

    def execute(self, session: subprocess.Popen[str], *statements: str) -> None:
        for statement in statements:
            self.send(session, statement)
            self.await_reply(session)

    def assert_refuses(self, daemon: Daemon, message: str, *arguments: str) -> None:
        done = daemon.run(*arguments)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, message)

    def assert_runs(self, daemon: Daemon, *arguments: str) -> str:
        done = daemon.run(*arguments)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout
