#!/usr/bin/env python3
"""PostgreSQL servers for tests. As a program it writes the URL of one to FILE, and serves until its input ends."""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tests.support.ports import free_port

DEBIAN_BIN = max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), key=lambda path: float(path.parts[-3]), default=None)
BIN = Path(DEBIAN_BIN or shutil.which("initdb")).parent
AS_OWNER = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.geteuid() == 0 else []


class Postgres:
    """The user `skep` owns the database `skep`, and is no superuser."""

    def __init__(self, host: str = "127.0.0.1", primary: "Postgres | None" = None, port: int = 0) -> None:
        self.host, self.port = host, port or free_port()
        self.home = Path(tempfile.mkdtemp(prefix="skep-postgres-"))
        self.data = self.home / "data"
        if AS_OWNER:
            shutil.chown(self.home, "nobody")
        if primary:
            self.tool("pg_basebackup", "-h", primary.host, "-p", primary.port, "-U", "postgres", "-D", self.data,
                      "--write-recovery-conf", "--checkpoint=fast", "--no-sync")
            self.start()
            return
        self.tool("initdb", "--auth=trust", "--username=postgres", "--no-sync", "--encoding=UTF8", "--locale=C", self.data)
        (self.data / "pg_hba.conf").write_text("host all all all trust\nhost replication all all trust\n")
        self.start()
        self.sql("CREATE USER skep", "postgres")
        self.sql("CREATE DATABASE skep OWNER skep", "postgres")

    def tool(self, name: str, *arguments: object) -> str:
        done = subprocess.run([*AS_OWNER, str(BIN / name), *map(str, arguments)], cwd=self.home, capture_output=True,
                              text=True, timeout=120, check=False)
        assert done.returncode == 0, f"{name}: {done.stderr}"
        return done.stdout.strip()

    def sql(self, statement: str, database: str = "skep") -> str:
        return self.tool("psql", "-XqAt", "-h", self.host, "-p", self.port, "-U", "postgres", "-c", statement, database)

    def url(self, *others: "Postgres", database: str = "skep") -> str:
        return f"postgresql://skep@{','.join(f'{one.host}:{one.port}' for one in (self, *others))}/{database}"

    def set(self, name: str, value: str) -> None:
        self.sql(f"ALTER SYSTEM SET {name} = '{value}'")
        self.sql("SELECT pg_reload_conf()")

    def start(self) -> None:
        with (self.home / "log").open("a") as log:
            self.process = subprocess.Popen(
                [*AS_OWNER, str(BIN / "postgres"), "-D", str(self.data), "-h", self.host, "-p", str(self.port), "-k", ""],
                cwd=self.home, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        while subprocess.run([BIN / "pg_isready", "-qh", self.host, "-p", str(self.port)], check=False).returncode:
            assert self.process.poll() is None, (self.home / "log").read_text()
            time.sleep(0.02)

    def crash(self) -> None:
        self.process.send_signal(signal.SIGQUIT)
        self.process.wait()

    def await_replica(self, state: str) -> None:
        """`state` is "sync" or "async"."""
        while self.sql("SELECT sync_state FROM pg_stat_replication WHERE state = 'streaming'") != state:
            time.sleep(0.02)

    def promote(self) -> None:
        self.sql("SELECT pg_promote()")
        self.set("synchronous_standby_names", "")

    def close(self) -> None:
        self.crash()
        shutil.rmtree(self.home, ignore_errors=True)


if __name__ == "__main__":
    server = Postgres()
    try:
        server.set("fsync", "off")
        server.sql("ALTER USER skep CREATEDB")
        Path(sys.argv[1] + ".new").write_text(server.url(database=""))
        Path(sys.argv[1] + ".new").rename(sys.argv[1])
        sys.stdin.read()
    finally:
        server.close()
