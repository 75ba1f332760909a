"""Apache Hive 3's metastore on the database SKEP_TEST_DATABASE: postgres or mariadb."""

import atexit
import contextlib
import functools
import logging
import os
import re
import subprocess
import tempfile
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from hive_types import ttypes as hive

from tests.support.hive.metastore_harness import MetastoreTest
from tests.support.hive.metastore_servers import connected, make_certificate, running
from tests.support.paths import ROOT

DATABASE = os.environ.get("SKEP_TEST_DATABASE", "postgres")
PASSWORD = "s3cret @:/ word"
GUIDE = ROOT / "docs/hive3.md"
STACK = contextlib.ExitStack()
atexit.register(STACK.close)
logging.disable()  # the proxy would log each method that Hive 3 lacks


def server(name: str, variable: str) -> str:
    """Starts a server, unless the environment has its variables."""
    if variable not in os.environ:
        os.environ.update(STACK.enter_context(running(name)))
    return os.environ[variable]


def sql(statements: str) -> None:
    """As the database's administrator."""
    subprocess.run(os.environ["SKEP_TEST_SQL"], shell=True, input=statements, text=True, check=True, stdout=subprocess.DEVNULL)


def create_user(name: str) -> str:
    """With the guide's statements, and so with only its grants. Returns the user's URL."""
    title = "PostgreSQL" if DATABASE == "postgres" else "MySQL or MariaDB"
    (statements,) = re.findall(f"-- {title}\n(.*?)```", GUIDE.read_text(), re.DOTALL)
    sql(statements.replace("skep", name).replace("'...'", f"'{PASSWORD}'"))
    url = urlsplit(os.environ[f"SKEP_TEST_{DATABASE.upper()}"])
    return f"{url.scheme}://{name}@localhost:{url.port}{url.path}"


@functools.cache
def start_metastore() -> tuple[Any, str]:
    if "SKEP_DATABASE_TLS" not in os.environ:
        pem = make_certificate(Path(STACK.enter_context(tempfile.TemporaryDirectory())) / "database.pem", "rsa:2048")
        pem.write_text(pem.read_text() + Path(f"{pem}.key").read_text())
        os.environ["SKEP_DATABASE_TLS"] = str(pem)
    server(DATABASE, f"SKEP_TEST_{DATABASE.upper()}")
    uri = server("metastore3", "SKEP_TEST_METASTORE")
    os.environ.update(SKEP_HIVE_METASTORE=uri, SKEP_TRINO_METASTORE=uri)
    return STACK.enter_context(connected(uri)), uri


class Hive3Test(MetastoreTest):
    """Each test also has a database user, named `self.db`."""

    @classmethod
    def open_metastore(cls) -> tuple[Any, str | None]:
        return start_metastore()

    def setUp(self) -> None:
        super().setUp()
        self.url = create_user(self.db)
        self.password_file = self.file(PASSWORD + "\n")
        self.addCleanup(lambda: self.assertNotIn(PASSWORD, self.log.read_text()))

    def queue_flags(self) -> list[object]:
        return ["--metastore-db", self.url, "--metastore-db-password-file", self.password_file]

    def define(self, name: str, **definition: Any) -> Path:
        definition.setdefault("properties", {"transactional": "true", "no_auto_compaction": "true"})
        return super().define(name, **definition)

    def entries(self, name: str = "t") -> list[Any]:
        return [entry for entry in super().entries(name) if (entry.dbname, entry.tablename) == (self.db, name)]

    def txns(self) -> tuple[int, list[int], list[int]]:
        reply = self.hms.get_open_txns()
        return reply.txn_high_water_mark, *self.split(reply.open_txns, reply.abortedBits)

    def compact_and_clean(self, kind: int = hive.CompactionType.MAJOR, name: str = "t", partition: str | None = None) -> None:
        earlier = [entry.state for entry in self.entries(name)]
        self.request(name, kind, partition)
        self.wait_for_states(*earlier, "succeeded", name=name)

    def wait_until_forgotten(self, name: str = "t") -> None:
        self.wait_until(lambda: not self.write_ids(name)[2], "the metastore to forget the aborted writes")
